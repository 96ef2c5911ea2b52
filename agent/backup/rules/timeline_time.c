/* Which revision a time stands for. Revisions give the order, so a time that contradicts them is not trusted. */
#include "usher/backup/rules/timeline_plan.h"

#include "arrival.h"

enum {
    ACCURACY_S = ARRIVAL_TOLERANCE_MS / 1000, /* that the manual promises for the time of a change */
    FOREIGN_SKEW_S = 60, /* between a member's clock and that of the store, or of the machine that reads */
};

static uint64_t higher(uint64_t a, uint64_t b) { return a > b ? a : b; }

static bool was_stored_before(const struct timeline_segment *segment, uint64_t time)
{
    return segment->stored_s > 0 && segment->stored_s < backup_time_s(time);
}

/* A revision that was shipped twice counts with its earlier time. Once a change is known to be later than `time`, the
 * segments after it do not count, whatever the clock of their shipper said. */
static uint64_t received_before(const struct timeline *timeline, struct cluster_id cluster, uint64_t time,
                                uint64_t before)
{
    uint64_t late = 0;

    for (size_t i = 0; i < timeline->segment_count; i++) {
        const struct timeline_segment *segment = &timeline->segments[i];
        if (!cluster_id_equals(segment->cluster, cluster))
            continue;
        if (late > before && segment->first > late)
            break;
        if (segment->time < time)
            before = higher(before, segment->last);
        else if (late <= before)
            late = segment->last;
    }
    return before;
}

/* Of those that contain the next revision, the one that received it first. */
static struct timeline_segment *segment_after(const struct timeline *timeline, struct cluster_id cluster,
                                              uint64_t revision)
{
    struct timeline_segment *best = NULL;

    for (size_t i = 0; i < timeline->segment_count; i++) {
        struct timeline_segment *segment = &timeline->segments[i];
        if (cluster_id_equals(segment->cluster, cluster) && segment->last > revision && !segment->is_unreadable &&
            !segment->lacks_time && (best == NULL || (segment->first <= revision + 1 && segment->time < best->time)))
            best = segment;
    }
    return best;
}

/* Either the file was copied, or the member's clock was behind. */
static bool was_stored_later(const struct snapshot_name *name)
{
    return name->stored_s > 0 && name->stored_s >= backup_time_s(name->time) + FOREIGN_SKEW_S;
}

/* A doubtful name counts only if no later snapshot contradicts it, and no segment has a better time for its revision.
 */
static bool was_taken_before(const struct timeline *timeline, const struct snapshot_name *name, uint64_t time)
{
    if (name->time >= time)
        return false;
    if (!was_stored_later(name) || name->stored_s < backup_time_s(time))
        return true;
    for (size_t i = 0; i < timeline->snapshot_count; i++) {
        const struct snapshot_name *other = &timeline->snapshots[i].name;
        if (!cluster_id_equals(other->cluster, name->cluster) || other->time <= name->time)
            continue;
        if (snapshot_went_back(name, other) ||
            (other->revision == name->revision && other->stored_s < name->stored_s && !was_stored_later(other)))
            return false;
    }
    return timeline_run_start(timeline, name->cluster, name->revision) == 0;
}

struct timeline_moment timeline_locate(const struct timeline *timeline, struct cluster_id cluster, uint64_t time,
                                       uint64_t before)
{
    struct timeline_moment moment = {.before = received_before(timeline, cluster, time, before)};

    moment.existed = moment.before;
    for (size_t i = timeline->snapshot_count; i-- > 0;) {
        const struct snapshot_name *name = &timeline->snapshots[i].name;
        if (!cluster_id_equals(name->cluster, cluster))
            continue;
        if (name->revision > moment.existed && was_taken_before(timeline, name, time))
            moment.existed = name->revision;
        moment.is_confirmed |= !name->is_future && name->revision >= moment.before &&
                               backup_date_s(name->time, name->stored_s) > backup_time_s(time);
    }
    moment.next = segment_after(timeline, cluster, moment.existed);
    moment.has_later = timeline_extent_of(timeline, cluster).newest > moment.existed;
    return moment;
}

uint64_t timeline_last_before(const struct timeline_moment *moment, uint64_t seen)
{
    uint64_t last = higher(higher(seen, moment->before), moment->next->first - 1);

    return seen > 0 || last <= moment->existed ? higher(last, moment->existed) : 0;
}

/* --- clock steps -------------------------------------------------------------------------------------------------- */
static bool is_ahead_of_store(const struct timeline_segment *segment)
{
    return segment->stored_s > 0 && backup_time_s(segment->time) - FOREIGN_SKEW_S > segment->stored_s;
}

/* A later segment that is dated before the earlier ones too is wrong itself, and contradicts nothing. */
enum tri timeline_is_change_after(const struct timeline *timeline, const struct timeline_segment *segment,
                                  int64_t change_s, uint64_t time, int64_t now_s)
{
    bool is_contradicted = change_s > now_s + FOREIGN_SKEW_S;
    bool is_store_behind = false;
    uint64_t previous_time = 0;

    for (size_t i = 0; i < timeline->segment_count && !is_contradicted; i++) {
        const struct timeline_segment *other = &timeline->segments[i];
        if (!cluster_id_equals(other->cluster, segment->cluster))
            continue;
        if (other->last < segment->first && other->time < time) {
            previous_time = higher(previous_time, other->time);
            is_store_behind = is_ahead_of_store(other);
        }
        is_contradicted = other->first > segment->last && other->time >= previous_time &&
                          backup_time_s(other->time) + ACCURACY_S < change_s;
    }
    if (is_contradicted)
        return was_stored_before(segment, time) ? TRI_NO : TRI_UNKNOWN;
    /* The store's date alone does not tell which of the two clocks was wrong. */
    return was_stored_before(segment, time) && is_ahead_of_store(segment) && !is_store_behind ? TRI_UNKNOWN : TRI_YES;
}

/* A backlog is read again later, so a segment does not count if the next one overlaps it. */
static bool is_dated_before_lower_revision(const struct timeline *timeline, const struct timeline_segment *segment)
{
    int64_t latest_s = backup_time_s(segment->time) + ACCURACY_S;
    struct timeline_chain chain = {.cluster = segment->cluster};
    const struct timeline_segment *later = NULL;

    for (size_t i = 0; i < timeline->snapshot_count; i++) {
        const struct snapshot_name *name = &timeline->snapshots[i].name;
        if (cluster_id_equals(name->cluster, segment->cluster) && name->revision < segment->first && !name->is_future &&
            backup_date_s(name->time, name->stored_s) > latest_s)
            return true;
    }
    while (chain.reached < segment->first - 1) {
        const struct timeline_segment *other = timeline_chain_next(timeline, &chain);
        if (later != NULL && (other == NULL || other->first > later->last))
            return true;
        later = other != NULL && backup_date_s(other->time, other->stored_s) > latest_s ? other : NULL;
        if (other == NULL)
            chain.reached = timeline_gap_end(timeline, chain.cluster, chain.reached + 1);
    }
    return later != NULL && later->last < segment->first;
}

bool timeline_may_be_after(const struct timeline *timeline, struct cluster_id cluster, uint64_t revision, uint64_t time)
{
    const struct timeline_segment *earliest = NULL;

    for (size_t i = 0; i < timeline->segment_count; i++) {
        const struct timeline_segment *segment = &timeline->segments[i];
        if (cluster_id_equals(segment->cluster, cluster) && segment->first <= revision && segment->last >= revision &&
            (earliest == NULL || segment->time < earliest->time))
            earliest = segment;
    }
    if (earliest == NULL || was_stored_before(earliest, time))
        return false;
    /* Before the oldest snapshot, retention may have deleted the files that would contradict it. */
    if (earliest->stored_s > 0 && earliest->stored_s >= backup_time_s(earliest->time) + FOREIGN_SKEW_S &&
        timeline_snapshot_before(timeline, cluster, time) == 0)
        return true;
    return is_dated_before_lower_revision(timeline, earliest);
}
