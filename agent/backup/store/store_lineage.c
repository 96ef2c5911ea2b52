#include "store_lineage.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "backup/continuous/timeline_parts.h"
#include "backup/store/s3/s3.h"
#include "objects.h"
#include "usher/util/bounded_text.h"
#include "usher/util/utc_time.h"

/* --- names -------------------------------------------------------------------------------------------------------- */
void marker_name_write(const struct lineage_marker *marker, char out_text[MARKER_NAME_BYTES])
{
    const struct cluster_origin *origin = &marker->origin;
    char time[UTC_TIME_BYTES];

    snprintf(out_text, MARKER_NAME_BYTES, "%016" PRIx64 "-%s", marker->cluster.value,
             utc_time_text(marker->at_s, UTC_COMPACT, time));
    if (cluster_id_is_known(origin->replaced))
        text_append(out_text, MARKER_NAME_BYTES, "-", "replaces-%016" PRIx64, origin->replaced.value);
    if (cluster_id_is_known(origin->source))
        text_append(out_text, MARKER_NAME_BYTES, "-", "from-%016" PRIx64 "-%s", origin->source.value,
                    utc_time_text(origin->restored_at_s, UTC_COMPACT, time));
    if (marker->is_copy)
        text_append(out_text, MARKER_NAME_BYTES, "-", "copy");
}

/* These return the rest of the text; NULL if it does not match, or if `text` is NULL. */
static const char *skip(const char *text, const char *word)
{
    return text != NULL && strncmp(text, word, strlen(word)) == 0 ? text + strlen(word) : NULL;
}

static const char *read_time(const char *text, int64_t *out_s)
{
    text = skip(text, "-");
    return text != NULL ? utc_time_read_compact(text, out_s) : NULL;
}

static const char *read_id(const char *text, struct cluster_id *out)
{
    char *end = NULL;

    out->value = strtoull(text, &end, 16);
    return end;
}

/* The parsed name is formatted again and must match exactly, so the parser itself can be lenient. */
bool marker_name_read(const char *text, struct lineage_marker *out)
{
    struct lineage_marker marker = {0};
    struct cluster_origin *origin = &marker.origin;
    char again[MARKER_NAME_BYTES];
    const char *at = read_time(read_id(text, &marker.cluster), &marker.at_s), *id = skip(at, "-replaces-");

    at = id != NULL ? read_id(id, &origin->replaced) : at;
    id = skip(at, "-from-");
    at = id != NULL ? read_time(read_id(id, &origin->source), &origin->restored_at_s) : at;
    marker.is_copy = skip(at, "-copy") != NULL;
    marker_name_write(&marker, again);
    at = skip(text, again);
    if (at == NULL || (strcmp(at, ".gz") != 0 && strcmp(at, ".gz.age") != 0) || marker.at_s <= 0 ||
        !cluster_id_is_known(marker.cluster) || !cluster_origin_is_known(origin))
        return false;
    *out = marker;
    return true;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */
/* A snapshot may follow, whose messages and retries must not depend on this write. */
bool store_write_marker(struct store *store, const struct lineage_marker *marker, const struct store_limits *limits,
                        struct usher_error *err)
{
    const struct s3_write_mode mode = store->s3 != NULL ? store->s3->mode : (struct s3_write_mode){0};
    char name[MARKER_NAME_BYTES], written[sizeof store->written];
    bool is_written;

    memcpy(written, store->written, sizeof written);
    marker_name_write(marker, name);
    text_append(name, sizeof name, "", "%s", store_object_suffix(store));
    is_written = store_object_write(store, LINEAGE_FOLDER, name, -1, 0, limits, err);
    /* store_written() still names the snapshot that the marker accompanies. */
    memcpy(store->written, written, sizeof written);
    if (store->s3 != NULL)
        store->s3->mode = mode;
    return is_written;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */
void store_set_own_cluster(struct store *store, struct cluster_id cluster, const struct set_record *record)
{
    store->reader.own = cluster;
    store->reader.restore = lineage_last_restore(record);
    store->restore_count = lineage_recorded_restores(record, cluster, store->restores);
}

static bool refuse_too_many(struct usher_error *err)
{
    usher_error_set(err, "the backup location has the files of more than %d clusters", LINEAGE_MAX);
    return usher_error_next(err, "give the full name of a snapshot. Delete the files of clusters that you no longer "
                                 "need, with their markers in " LINEAGE_FOLDER "/");
}

static bool add_marker(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct lineage_marker marker;

    if (item->is_folder || !marker_name_read(item->name, &marker))
        return true;
    marker.stored_s = folder_item_stored_s(item);
    return lineage_add_marker(self, &marker) || refuse_too_many(err);
}

static bool add_to_lineage(const struct store *store, const struct timeline *timeline)
{
    bool has_room = true;

    for (size_t i = 0; has_room && i < store->restore_count; i++)
        has_room = lineage_add_marker(store->lineage, &store->restores[i]);
    return has_room && timeline_add_to_lineage(timeline, store->lineage);
}

bool store_read_lineage(struct store *store, const struct name_list *snapshots, struct usher_error *err)
{
    const struct store_limits limits = store->limits;
    struct timeline timeline = {0};
    bool is_read;

    free(store->lineage);
    store->choice = (struct lineage_choice){0};
    store->lineage = calloc(1, sizeof *store->lineage);
    if (store->lineage == NULL)
        return usher_error_set(err, "out of memory");
    is_read = store_object_list(store, LINEAGE_FOLDER,
                                &(struct folder_visitor){.prefix = "", .self = store->lineage, .visit = add_marker},
                                &limits, err) &&
              timeline_set_snapshots(&timeline, snapshots->names, snapshots->count, err) &&
              timeline_list_for_lineage(store, &limits, &timeline, err) &&
              (add_to_lineage(store, &timeline) || refuse_too_many(err));
    timeline_free(&timeline);
    if (is_read)
        lineage_judge(store->lineage);
    return is_read;
}
