#include "usher/backup/rules/lineage.h"

#include "usher/backup/rules/snapshot_series.h"
#include "usher/cluster/record_restore.h"

enum {
    USUAL_BUMP = 1000 * 1000 * 1000, /* the default of --restore-bump */
    CLOCK_SKEW_S = 60,               /* between the nodes of one set, which are expected to use NTP */
};

static int64_t later(int64_t a, int64_t b) { return a > b ? a : b; }
static int64_t earlier(int64_t a, int64_t b) { return a < b ? a : b; }

/* Returns `count` if the cluster is not listed. */
static size_t index_of(const struct lineage *lineage, struct cluster_id cluster)
{
    size_t at = 0;

    while (at < lineage->count && !cluster_id_equals(lineage->of[at].id, cluster))
        at++;
    return at;
}

static struct lineage_cluster *find_or_add(struct lineage *lineage, struct cluster_id cluster)
{
    size_t at = index_of(lineage, cluster);

    if (at == LINEAGE_MAX || !cluster_id_is_known(cluster))
        return NULL;
    if (at == lineage->count)
        lineage->of[lineage->count++].id = cluster;
    return &lineage->of[at];
}

static void note_revision(struct lineage_cluster *cluster, const struct lineage_file *file)
{
    if (file->revision > cluster->newest) {
        cluster->newest = file->revision;
        cluster->older_file_s = cluster->last_write_s;
        cluster->newest_file = *file;
    } else if (file->revision < cluster->newest) {
        cluster->older_file_s = later(cluster->older_file_s, file->at_s);
    } else if (file->is_segment == cluster->newest_file.is_segment ? file->at_s < cluster->newest_file.at_s
                                                                   : file->is_segment) {
        cluster->newest_file = *file;
    }
}

bool lineage_add_file(struct lineage *lineage, const struct lineage_file *file)
{
    struct lineage_cluster *entry = find_or_add(lineage, file->cluster);

    if (entry == NULL)
        return !cluster_id_is_known(file->cluster);
    note_revision(entry, file);
    if (!entry->has_files || file->revision < entry->oldest)
        entry->oldest = file->revision;
    if (!entry->has_files || file->at_s < entry->first_write_s)
        entry->first_write_s = file->at_s;
    entry->last_write_s = later(entry->last_write_s, file->at_s);
    if (!file->is_segment)
        entry->last_snapshot_s = later(entry->last_snapshot_s, file->at_s);
    entry->has_files = true;
    return true;
}

static bool add_if_known(struct lineage *lineage, struct cluster_id cluster)
{
    return !cluster_id_is_known(cluster) || find_or_add(lineage, cluster) != NULL;
}

bool lineage_add_marker(struct lineage *lineage, const struct lineage_marker *marker)
{
    struct lineage_cluster *entry = find_or_add(lineage, marker->cluster);

    if (entry == NULL || !add_if_known(lineage, marker->origin.replaced) ||
        !add_if_known(lineage, marker->origin.source))
        return false;
    (void)cluster_origin_merge(&entry->origin, &marker->origin);
    entry->restored_at_s = later(entry->restored_at_s, later(marker->origin.restored_at_s, marker->replaced_at_s));
    if (marker->stored_s > 0 && (entry->marked_s == 0 || marker->stored_s < entry->marked_s))
        entry->marked_s = marker->stored_s;
    entry->is_marked_as_copy |= marker->is_copy;
    return true;
}

/* --- the judgement ------------------------------------------------------------------------------------------------ */
/* A restore that is dated in the future would hide all that its parent saves until then. The store's clock may be the
 * wrong one, so the cluster's last change keeps the later date, and a new cluster asks. */
static void date_restore(struct lineage_cluster *cluster)
{
    if (cluster->marked_s == 0)
        return;
    cluster->restored_at_s = earlier(cluster->restored_at_s, cluster->marked_s);
    cluster->origin.restored_at_s = earlier(cluster->origin.restored_at_s, cluster->marked_s);
}

/* A snapshot does not tell when its revision was written: a lost site that returns saves changes that are days old.
 * No change is earlier than a lower revision, or than its cluster, whatever its clock said. */
static void date_last_change(struct lineage_cluster *cluster)
{
    const struct lineage_file *file = &cluster->newest_file;

    if (!cluster->has_files)
        return;
    cluster->changed_after_s = file->is_segment ? file->at_s : earlier(cluster->older_file_s, file->at_s);
    cluster->changed_by_s = later(file->at_s, later(cluster->older_file_s, cluster->origin.restored_at_s));
}

/* A segment that is uploaded again does not count: a lost site does that as soon as it returns. */
static int64_t last_active_s(const struct lineage_cluster *cluster)
{
    return later(cluster->last_snapshot_s, cluster->changed_by_s);
}

/* There is no marker after a restore by an agent before 2276eb0b, or from a file with another name. Such a cluster
 * begins a revision bump above the one that ended before it. */
static void infer_source(struct lineage *lineage, struct lineage_cluster *cluster)
{
    struct lineage_cluster *previous = NULL;

    for (struct lineage_cluster *one = lineage->of; one < lineage->of + lineage->count; one++)
        if (one->has_files && one->first_write_s < cluster->first_write_s &&
            (previous == NULL || one->last_write_s > previous->last_write_s))
            previous = one;
    if (previous == NULL || previous->last_write_s > cluster->first_write_s ||
        cluster->oldest / USUAL_BUMP != previous->newest / USUAL_BUMP + 1 ||
        cluster->oldest < previous->newest + USUAL_BUMP)
        return;
    cluster->source = previous;
    cluster->left_source_s = cluster->first_write_s;
}

static void link_origin(struct lineage *lineage, struct lineage_cluster *cluster)
{
    if (cluster_id_differs(cluster->origin.replaced, cluster->id))
        cluster->replaced = find_or_add(lineage, cluster->origin.replaced);
    if (cluster_id_differs(cluster->origin.source, cluster->id))
        cluster->source = find_or_add(lineage, cluster->origin.source);
    cluster->left_source_s = cluster->origin.restored_at_s;
    if (!cluster_origin_is_known(&cluster->origin))
        infer_source(lineage, cluster);
}

/* Anyone who may write to the location can name a cycle, so every walk over the ancestors counts its steps. */
static bool is_or_replaced(const struct lineage *lineage, const struct lineage_cluster *cluster,
                           const struct lineage_cluster *other)
{
    for (size_t steps = 0; cluster != NULL && steps < lineage->count; steps++, cluster = cluster->replaced)
        if (cluster == other)
            return true;
    return false;
}

/* True if the data of `descendant` comes from `original`, or from a cluster that `original` has replaced. */
static bool comes_from(const struct lineage *lineage, const struct lineage_cluster *descendant,
                       const struct lineage_cluster *original)
{
    for (size_t steps = 0; descendant != NULL && steps < lineage->count; steps++) {
        if (is_or_replaced(lineage, original, descendant))
            return true;
        descendant = descendant->source != NULL ? descendant->source : descendant->replaced;
    }
    return false;
}

/* Production may be restored from its own copy, and is still production. A source without files here, such as one in
 * another location, says nothing about this one. */
static void find_parent(const struct lineage *lineage, struct lineage_cluster *cluster)
{
    const struct lineage_cluster *source = cluster->source;
    bool has_foreign_data = source != NULL && source->has_files && !comes_from(lineage, source, cluster);

    cluster->parent = has_foreign_data || cluster->replaced == NULL ? cluster->source : cluster->replaced;
}

static void extend_life_of_predecessors(const struct lineage *lineage, struct lineage_cluster *cluster)
{
    int64_t alive_s = last_active_s(cluster);

    for (size_t steps = 0; cluster != NULL && steps < lineage->count; steps++) {
        cluster->alive_s = later(cluster->alive_s, alive_s);
        cluster = cluster->parent == cluster->replaced ? cluster->parent : NULL;
    }
}

static bool has_branched_off(const struct lineage_cluster *cluster)
{
    const struct lineage_cluster *source = cluster->source;

    return source != NULL && source == cluster->parent &&
           source->alive_s > (cluster->is_marked_as_copy ? 0 : cluster->left_source_s);
}

static bool descends_from_a_branch(const struct lineage *lineage, const struct lineage_cluster *cluster)
{
    for (size_t steps = 0; cluster != NULL && steps < lineage->count; steps++, cluster = cluster->parent)
        if (has_branched_off(cluster))
            return true;
    return false;
}

/* Returns true if it was not known to be an ancestor. */
static bool note_ancestor(struct lineage_cluster *ancestor, bool went_on)
{
    bool is_new = !ancestor->is_ancestor;

    ancestor->is_ancestor = true;
    ancestor->is_continued |= !went_on;
    return is_new;
}

/* Either sign shows a split brain: the replaced cluster has later changes, or a site has rejoined it. A set records
 * that join as a replacement too, so each of the two has replaced the other. */
static bool did_replaced_go_on(const struct lineage *lineage, const struct lineage_cluster *successor)
{
    const struct lineage_cluster *replaced = successor->replaced;

    return (successor->has_files && replaced->changed_by_s > successor->first_write_s + CLOCK_SKEW_S) ||
           is_or_replaced(lineage, replaced, successor);
}

static bool note_ancestors(const struct lineage *lineage, const struct lineage_cluster *cluster)
{
    bool has_found = false;

    if (cluster->replaced != NULL)
        has_found |= note_ancestor(cluster->replaced, did_replaced_go_on(lineage, cluster));
    if (cluster->source != NULL)
        has_found |= note_ancestor(cluster->source, cluster->is_marked_as_copy ||
                                                        last_active_s(cluster->source) > cluster->left_source_s);
    return has_found;
}

/* As after an install that lacked --restore-from, and was repeated. */
static bool was_abandoned_empty(const struct lineage *lineage, const struct lineage_cluster *cluster)
{
    for (size_t i = 0; cluster->newest == EMPTY_REVISION && i < lineage->count; i++)
        if (lineage->of[i].first_write_s > cluster->last_write_s)
            return true;
    return false;
}

void lineage_judge(struct lineage *lineage)
{
    const struct lineage_cluster *end = lineage->of + lineage->count;

    for (struct lineage_cluster *one = lineage->of; one < end; one++) {
        date_last_change(one);
        date_restore(one);
        link_origin(lineage, one);
    }
    for (struct lineage_cluster *one = lineage->of; one < end; one++)
        find_parent(lineage, one);
    for (struct lineage_cluster *one = lineage->of; one < end; one++)
        extend_life_of_predecessors(lineage, one);
    for (struct lineage_cluster *one = lineage->of; one < end; one++) {
        one->is_copy = descends_from_a_branch(lineage, one);
        one->is_continued = was_abandoned_empty(lineage, one);
    }
    for (bool has_found = true; has_found;) {
        has_found = false;
        for (const struct lineage_cluster *one = lineage->of; one < end; one++)
            if (one->has_files || one->is_ancestor)
                has_found |= note_ancestors(lineage, one);
    }
}

/* --- questions ---------------------------------------------------------------------------------------------------- */
const struct lineage_cluster *lineage_find(const struct lineage *lineage, struct cluster_id cluster)
{
    size_t at = lineage != NULL ? index_of(lineage, cluster) : 0;

    return lineage != NULL && at < lineage->count ? &lineage->of[at] : NULL;
}

bool lineage_is_copy(const struct lineage *lineage, struct cluster_id cluster)
{
    const struct lineage_cluster *entry = lineage_find(lineage, cluster);

    return entry != NULL && entry->is_copy;
}

const struct lineage_cluster *lineage_other_head(const struct lineage *lineage, struct cluster_id cluster)
{
    const struct lineage_cluster *latest = NULL;

    for (size_t i = 0; lineage != NULL && i < lineage->count; i++) {
        const struct lineage_cluster *other = &lineage->of[i];
        if (lineage_is_head(other) && !cluster_id_equals(other->id, cluster) &&
            (latest == NULL || other->last_write_s > latest->last_write_s))
            latest = other;
    }
    return latest;
}

size_t lineage_count_other_heads(const struct lineage *lineage, struct cluster_id cluster)
{
    size_t count = 0;

    for (size_t i = 0; lineage != NULL && i < lineage->count; i++)
        if (lineage_is_head(&lineage->of[i]) && !cluster_id_equals(lineage->of[i].id, cluster))
            count++;
    return count;
}

/* --- the choice --------------------------------------------------------------------------------------------------- */
/* Until its first snapshot, a cluster has only the backups of the one that it replaced. If another cluster continues
 * those, this one has left the location. */
static const struct lineage_cluster *latest_own(const struct lineage *lineage, const struct lineage_cluster *own)
{
    const struct lineage_cluster *cluster = own;

    for (size_t steps = 0; cluster != NULL && steps < lineage->count; steps++) {
        if (cluster->has_files)
            return cluster == own || lineage_is_head(cluster) ? cluster : NULL;
        cluster = cluster->parent == cluster->replaced ? cluster->parent : NULL;
    }
    return NULL;
}

static bool has_outlived(const struct lineage *lineage, const struct lineage_cluster *original,
                         const struct lineage_cluster *other)
{
    return !original->is_copy && other->is_copy && original->changed_after_s > other->changed_by_s &&
           comes_from(lineage, other, original);
}

static bool has_rival(const struct lineage *lineage, const struct lineage_cluster *head, bool accepts_fork)
{
    for (const struct lineage_cluster *other = lineage->of; other < lineage->of + lineage->count; other++)
        if (other != head && lineage_is_head(other) && !(accepts_fork && has_outlived(lineage, head, other)))
            return true;
    return false;
}

static int64_t last_change_of_others_s(const struct lineage *lineage, const struct lineage_cluster *head)
{
    int64_t last_s = 0;

    for (const struct lineage_cluster *other = lineage->of; other < lineage->of + lineage->count; other++)
        if (other != head && lineage_is_head(other))
            last_s = later(last_s, other->changed_by_s);
    return last_s;
}

/* An empty cluster, as after a reinstall, must not choose its own backup if another one exists. */
struct lineage_choice lineage_choose(const struct lineage *lineage, struct lineage_reader reader)
{
    const struct lineage_cluster *named = lineage_find(lineage, reader.named), *own = lineage_find(lineage, reader.own);
    const struct lineage_cluster *latest = latest_own(lineage, own);
    bool is_outside = !cluster_id_is_known(reader.own) && !reader.is_member;

    if (cluster_id_is_known(reader.named))
        return named != NULL && named->has_files ? (struct lineage_choice){named, named, 0}
                                                 : (struct lineage_choice){0};
    if (latest != NULL && latest->newest == EMPTY_REVISION && lineage_other_head(lineage, latest->id) != NULL)
        return (struct lineage_choice){0};
    if (latest != NULL)
        return (struct lineage_choice){own, latest, 0};
    for (const struct lineage_cluster *one = lineage->of; one < lineage->of + lineage->count; one++)
        if (lineage_is_head(one) && !has_rival(lineage, one, is_outside))
            return (struct lineage_choice){one, one, last_change_of_others_s(lineage, one)};
    return (struct lineage_choice){0};
}

/* A copy, or a cluster that has replaced `original` at another site. */
static bool has_forked_from(const struct lineage *lineage, const struct lineage_cluster *head,
                            const struct lineage_cluster *original)
{
    if (is_or_replaced(lineage, original, head))
        return false;
    return is_or_replaced(lineage, head, original) || (head->is_copy && comes_from(lineage, head, original));
}

/* A lost site that has run again is no longer continued, so it must prove that it has the last change. */
struct cluster_id lineage_possible_recovery(const struct lineage *lineage, struct cluster_id cluster,
                                            bool has_unread_segments)
{
    const struct lineage_cluster *own = lineage_find(lineage, cluster), *latest = NULL;

    for (size_t i = 0; own != NULL && i < lineage->count; i++) {
        const struct lineage_cluster *other = &lineage->of[i];
        bool may_be_later = has_forked_from(lineage, other, own) &&
                            (has_unread_segments || other->changed_by_s >= own->changed_after_s);

        if (other == own || !lineage_is_head(other) || !comes_from(lineage, other, own))
            continue;
        if ((own->is_continued || may_be_later) && (latest == NULL || other->changed_by_s > latest->changed_by_s))
            latest = other;
    }
    return latest != NULL ? latest->id : (struct cluster_id){0};
}

int64_t lineage_copies_changed_s(const struct lineage *lineage, const struct lineage_cluster *original)
{
    int64_t last_s = 0;

    for (const struct lineage_cluster *other = lineage->of; other < lineage->of + lineage->count; other++)
        if (lineage_is_head(other) && has_forked_from(lineage, other, original))
            last_s = later(last_s, other->changed_by_s);
    return last_s;
}

bool lineage_reads_own_to_end(const struct lineage_cluster *head, const struct lineage_reader *reader, int64_t until_s)
{
    return cluster_id_equals(head->id, reader->own) && !cluster_id_is_known(reader->named) &&
           until_s > head->last_write_s;
}

static bool select_until(struct lineage_cluster *cluster, int64_t until_s)
{
    if (cluster == NULL || cluster->selected_until_s >= until_s)
        return false;
    cluster->selected_until_s = until_s;
    return true;
}

/* The writes that a restore in place gave up stay in the history, so that it can be undone. Two clusters that have
 * replaced each other were a split brain, and stay apart. */
void lineage_select(struct lineage *lineage, struct cluster_id head)
{
    for (size_t i = 0; i < lineage->count; i++)
        lineage->of[i].selected_until_s = cluster_id_equals(lineage->of[i].id, head) ? INT64_MAX : 0;
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (const struct lineage_cluster *one = lineage->of; one < lineage->of + lineage->count; one++) {
            if (!is_or_replaced(lineage, one->replaced, one))
                has_grown |= select_until(one->replaced, one->selected_until_s);
            has_grown |= select_until(one->source, earlier(one->selected_until_s, one->left_source_s));
        }
    }
}

bool lineage_was_current(const struct lineage *lineage, struct cluster_id ancestor, int64_t at_s)
{
    for (const struct lineage_cluster *one = lineage->of; one < lineage->of + lineage->count; one++)
        if (one->selected_until_s > 0 && one->restored_at_s >= at_s &&
            (cluster_id_equals(one->origin.source, ancestor) || cluster_id_equals(one->origin.replaced, ancestor)))
            return true;
    return false;
}

bool lineage_was_replaced(const struct lineage *lineage, struct cluster_id ancestor, int64_t at_s)
{
    for (const struct lineage_cluster *one = lineage->of; one < lineage->of + lineage->count; one++) {
        int64_t by_s = one->restored_at_s > 0 ? one->restored_at_s : one->marked_s;
        if (one->selected_until_s > 0 && by_s > 0 && by_s < at_s && cluster_id_equals(one->origin.replaced, ancestor))
            return true;
    }
    return false;
}

/* --- what the set record knows ------------------------------------------------------------------------------------ */
struct last_restore lineage_last_restore(const struct set_record *record)
{
    const struct restore_request *request = &record->restore;
    struct last_restore restore = {.replaced = request->replaces, .revision = request->revision};

    if (!set_record_replaced(record, request->replaces))
        return (struct last_restore){0};
    for (size_t i = 0; i < request->member_count; i++)
        if (request->members[i].revision > restore.replaced_revision)
            restore.replaced_revision = request->members[i].revision;
    return restore;
}

uint64_t lineage_start_revision(const struct last_restore *restore, uint64_t revision)
{
    uint64_t raised = restore->revision + USUAL_BUMP;

    return restore->revision > 0 && revision >= raised ? raised : restore->revision;
}

size_t lineage_recorded_restores(const struct set_record *record, struct cluster_id cluster,
                                 struct lineage_marker out[FORGOTTEN_MAX])
{
    size_t at = 0, count = 0;

    while (at < record->forgotten_count && !cluster_id_equals(record->forgotten[at], cluster))
        at++;
    if (at == record->forgotten_count && !cluster_id_equals(record->cluster, cluster))
        return 0;
    for (; at > 0 && set_record_replaced(record, record->forgotten[at - 1]); at--) {
        out[count++] = (struct lineage_marker){.cluster = cluster, .origin.replaced = record->forgotten[at - 1]};
        cluster = record->forgotten[at - 1];
    }
    if (count > 0 && cluster_id_equals(record->restore.replaces, out[0].origin.replaced)) {
        const struct cluster_origin origin = lineage_recorded_origin(record, out[0].cluster);
        (void)cluster_origin_merge(&out[0].origin, &origin);
        out[0].replaced_at_s = record->restore.at_s;
    }
    return count;
}

/* The permit forget= after a restore leaves the list `replaced` as it is, and adds to `forgotten`. */
struct cluster_origin lineage_recorded_origin(const struct set_record *record, struct cluster_id cluster)
{
    enum restore_phase phase = set_record_restore_phase(record);
    struct cluster_id source = snapshot_cluster_in_name(record->restore.location);
    struct cluster_origin origin = {0};

    if (record->state != RECORD_CLUSTER || !cluster_id_equals(record->cluster, cluster) ||
        record->forgotten_count == 0 || !set_record_replaced(record, record->forgotten[record->forgotten_count - 1]))
        return origin;
    origin.replaced = record->forgotten[record->forgotten_count - 1];
    if ((phase == RESTORE_PHASE_JOINING || phase == RESTORE_PHASE_COMPLETE) && cluster_id_differs(source, cluster) &&
        !set_record_replaced(record, source) && record->restore.at_s > 0) {
        origin.source = source;
        origin.restored_at_s = record->restore.at_s;
    }
    return origin;
}
