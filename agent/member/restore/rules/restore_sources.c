#include "usher/member/restore/rules/restore_sources.h"

#include <string.h>

struct cluster_id restore_target_cluster(const struct set_record *record)
{
    if (record->state == RECORD_CLUSTER)
        return record->cluster;
    if (!set_record_awaits_restore(record))
        return (struct cluster_id){0};
    return set_record_replaced(record, record->restore.replaces) && record->restore.id[0] != '\0'
               ? record->restore.replaces
               : record->forgotten[record->forgotten_count - 1];
}

void restore_sources_add(struct restore_sources *sources, const struct restore_source *source)
{
    for (size_t i = 0; i < sources->count; i++)
        if (!source->is_volume && strcmp(sources->list[i].name, source->name) == 0)
            return;
    if (source->revision > 0 && sources->count < RESTORE_SOURCES_MAX)
        sources->list[sources->count++] = *source;
}

void restore_sources_gather(const struct rescue_facts *volumes, const struct set_record *record,
                            struct restore_sources *out)
{
    const struct taken_snapshot *last = &record->snapshot;
    struct restore_source source;

    out->count = 0;
    for (size_t i = 0; i < volumes->list.count; i++) {
        const struct member *member = &volumes->list.members[i];
        const struct url_list *urls = member->peer_urls.count > 0 ? &member->peer_urls : &member->client_urls;
        bool is_ours = record->state != RECORD_CLUSTER || set_record_has_id(record, member->id) || urls->count == 0;
        source = (struct restore_source){.is_volume = true,
                                         .cluster = restore_target_cluster(record),
                                         .revision = volumes->revisions[i],
                                         .at_s = volumes->quorum_at_s[i]};
        memcpy(source.name, is_ours ? member->name : urls->url[0], is_ours ? NAME_BYTES : URL_BYTES);
        restore_sources_add(out, &source);
    }
    source = (struct restore_source){.cluster = last->cluster, .revision = last->revision, .at_s = last->at_s};
    memcpy(source.name, last->location, sizeof source.name);
    restore_sources_add(out, &source);
}

static bool is_of_another_cluster(const struct set_record *record, const struct restore_source *source)
{
    return cluster_id_differs(source->cluster, restore_target_cluster(record));
}

/* Revisions do not order two clusters: they may be unrelated, and etcd before 3.5.10 cannot raise them in a restore. */
bool restore_source_is_newer(const struct set_record *record, const struct restore_source *source,
                             const struct restore_source *chosen)
{
    if (is_of_another_cluster(record, source) != is_of_another_cluster(record, chosen))
        return is_of_another_cluster(record, chosen);
    return source->revision > chosen->revision;
}

const struct restore_source *restore_sources_newest(const struct restore_sources *sources,
                                                    const struct set_record *record)
{
    const struct restore_source *newest = NULL;

    for (size_t i = 0; i < sources->count; i++)
        if (newest == NULL || restore_source_is_newer(record, &sources->list[i], newest))
            newest = &sources->list[i];
    return newest;
}
