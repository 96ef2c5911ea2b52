/* Carries out what timeline_plan.h decides: resolves the target, and then folds or replays the history. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/rules/target_decision.h"
#include "timeline_parts.h"
#include "usher/backup/fold/snapshot_history.h"

/* --- from a target to a cluster and a revision -------------------------------------------------------------------- */
/* Reads the times in a segment. */
struct scan {
    int64_t target_ms;
    uint64_t before;   /* the last revision that was received before the target; 0 = none */
    bool has_passed;   /* a change at or after the target has come */
    bool is_late;      /* the first of those may have been made before the target */
    int64_t passed_ms; /* its time */
    int64_t time_ms;   /* of `before`; 0 = unknown */
};

static bool scan_change(void *self, const struct change *change, struct usher_error *err)
{
    struct scan *scan = self;

    (void)err;
    if (!scan->has_passed) {
        scan->is_late = change->is_late;
        scan->passed_ms = change->time_ms;
    }
    scan->has_passed |= change->time_ms >= scan->target_ms;
    if (scan->has_passed && scan->before == change->revision) /* a revision is restored completely or not at all */
        scan->before--;
    if (!scan->has_passed) {
        scan->before = change->revision;
        scan->time_ms = change->is_late ? 0 : change->time_ms;
    }
    return true;
}

static bool accept_end(struct backup *backup, struct usher_error *err)
{
    const struct timeline_request *request = &backup->request;
    const struct store *store = request->store;
    struct backup_end facts = {.cluster = backup->goal.cluster,
                               .revision = backup->goal.revision,
                               .time_s = request->target.time_ms / 1000,
                               .reader = store->reader,
                               .own_revision = request->own_revision,
                               .confirmed = request->confirmed,
                               .has_quorum = request->has_quorum,
                               .is_exact = !backup->is_single && !backup->shows_times};
    enum end_verdict verdict;

    facts.may_have_been_replaced = !backup->is_single && cluster_id_differs(facts.cluster, store->choice.head->id) &&
                                   !lineage_was_current(store->lineage, facts.cluster, facts.time_s);
    verdict = target_judge_end(&facts);
    if (verdict == END_NOT_UPLOADED)
        return backup_refuse_not_uploaded(backup, err);
    if (verdict == END_DIVERGED)
        return backup_refuse_ahead(backup, err);
    if (verdict == END_OF_AN_ANCESTOR)
        return backup_refuse_between_clusters(backup, err);
    if (verdict == END_UNKNOWN)
        backup_warn_of_end(backup);
    return true;
}

static bool scan_for_time(struct backup *backup, struct usher_error *err)
{
    struct timeline_goal *goal = &backup->goal;
    struct timeline_moment moment = timeline_locate(&backup->timeline, goal->cluster, goal->time, 0);

    while (moment.next != NULL) {
        struct scan scan = {.target_ms = backup->request.target.time_ms};
        const struct change_sink sink = {&scan, scan_change, NULL};
        bool is_read = backup_read_segment(backup, moment.next, moment.existed + 1, UINT64_MAX, &sink, err);
        if (!is_read && !moment.next->is_unreadable)
            return false;
        if (is_read && scan.has_passed && !scan.is_late) {
            enum tri is_after = timeline_is_change_after(&backup->timeline, moment.next, scan.passed_ms / 1000,
                                                         goal->time, unix_ms() / 1000);
            goal->revision = timeline_last_before(&moment, scan.before);
            if (is_after == TRI_YES)
                return goal->revision > 0 || backup_refuse_time(backup, moment.existed, err);
            if (is_after == TRI_UNKNOWN)
                return backup_refuse_clock(backup, goal->revision, err);
            scan = (struct scan){.before = moment.next->last};
        }
        /* Another member may have received the same change in time. */
        moment.next->lacks_time = is_read && scan.has_passed;
        backup->has_late_changes |= moment.next->lacks_time;
        moment = timeline_locate(&backup->timeline, goal->cluster, goal->time,
                                 is_read && scan.before > 0 ? scan.before : moment.before);
    }
    goal->revision = moment.existed;
    if (!backup->result.has_segments || moment.existed == 0 || moment.has_later)
        return backup_refuse_time(backup, moment.existed, err);
    return moment.is_confirmed || accept_end(backup, err);
}

/* The side of a split brain that was given up has files from after the restore, and retention holds them longer. */
static bool is_time_of_successor(const struct backup *backup)
{
    const struct store *store = backup->request.store;

    return !backup->is_single && !backup->shows_times &&
           cluster_id_differs(backup->goal.cluster, store->choice.head->id) &&
           lineage_was_replaced(store->lineage, backup->goal.cluster, backup->request.target.time_ms / 1000);
}

static bool resolve_time(struct backup *backup, struct usher_error *err)
{
    const struct timeline_goal *goal = &backup->goal;

    if (is_time_of_successor(backup))
        return backup_refuse_between_clusters(backup, err);
    if (!backup_list_time(backup, err) || !scan_for_time(backup, err))
        return false;
    return !timeline_may_be_after(&backup->timeline, goal->cluster, goal->revision, goal->time) ||
           backup_refuse_clock(backup, goal->revision, err);
}

static struct timeline_choice choose_for_revision(const struct backup *backup)
{
    const struct timeline_request *request = &backup->request;
    const struct revision_target target = {
        .revision = request->target.revision,
        .head = request->store->choice.head->id,
        .is_named = cluster_id_is_known(request->store->reader.named),
        .is_own = backup->result.is_own_history,
        .prefers_own = request->prefers_own_cluster,
        .own_start = lineage_start_revision(&request->store->reader.restore, request->own_revision),
        .own_revision = request->own_revision};

    return target_choose_cluster(&backup->timeline, &target);
}

static struct timeline_choice choose_cluster(const struct backup *backup, uint64_t first)
{
    const struct timeline_request *request = &backup->request;
    const struct store *store = request->store;
    struct cluster_id latest;

    if (backup->is_single)
        return (struct timeline_choice){.cluster = backup->timeline.snapshots[0].name.cluster};
    if (request->reads_only_own_cluster)
        return (struct timeline_choice){.cluster = store->reader.own};
    latest = store->choice.latest->id;
    if (request->target.revision > 0)
        return choose_for_revision(backup);
    if (request->target.time_ms > 0)
        return timeline_choose_by_time(&backup->timeline, backup->goal.time, latest);
    if (first > 0)
        return timeline_choose_by_revision(&backup->timeline, first, latest);
    return (struct timeline_choice){.cluster = latest};
}

/* `first` is the revision at which a replay starts, or 0. */
static bool resolve(struct backup *backup, uint64_t first, struct usher_error *err)
{
    const struct timeline_request *request = &backup->request;
    struct timeline_goal *goal = &backup->goal;
    struct timeline_choice choice;

    goal->time = snapshot_time_from_unix(request->target.time_ms / 1000);
    choice = choose_cluster(backup, first);
    if (request->target.time_ms > 0 && !backup->is_single && !cluster_id_is_known(choice.rival))
        choice.rival = timeline_parallel_past(&backup->timeline, request->store->lineage, choice.cluster, goal->time);
    if (cluster_id_is_known(choice.rival))
        return backup_refuse_rivals(backup, choice, err);
    backup_select_cluster(backup, choice.cluster);
    goal->is_minimum = !backup_has_target(backup);
    goal->revision =
        goal->is_minimum ? timeline_extent_of(&backup->timeline, goal->cluster).newest : request->target.revision;
    if (request->target.time_ms > 0 && !resolve_time(backup, err))
        return false;
    if (request->confirmed > 0 && request->confirmed < goal->revision && request->target.revision == 0) {
        goal->revision = request->confirmed;
        goal->is_minimum = false;
    }
    return true;
}

/* Reads snapshots until one reaches the goal, and leaves that at backup->path. */
static bool find_base(struct backup *backup, struct usher_error *err)
{
    for (;;) {
        const struct timeline_plan plan = timeline_plan(&backup->timeline, &backup->goal);
        enum reason reason;
        if (plan.base == NULL)
            return backup_refuse_plan(backup, &plan, err);
        if (plan.base == backup->copied)
            break;
        if (backup_read_snapshot(backup, plan.base, err)) {
            if (!backup_list_revisions(backup, plan.base->name.revision, backup->goal.revision, err))
                return false;
            continue;
        }
        reason = usher_error_is_out_of_memory(err) ? REASON_UNKNOWN : backup->request.store->result.reason;
        if (reason == REASON_STORE_INCOMPLETE || reason == REASON_STORE_DAMAGED || reason == REASON_STORE_UNSUPPORTED)
            backup_advise_earlier(backup, plan.base, err);
        return false;
    }
    if (backup->goal.is_minimum && (backup->copied->revision > backup->goal.revision || !backup->result.has_segments))
        backup->goal.revision = backup->copied->revision;
    return true;
}

static struct backup *begin(const struct timeline_request *request, struct usher_error *err)
{
    struct backup *backup = calloc(1, sizeof *backup);

    if (backup == NULL)
        usher_error_set(err, "out of memory");
    else
        backup->request = *request;
    return backup;
}

static void end(struct backup *backup)
{
    if (backup->path[0] != '\0')
        (void)unlink(backup->path);
    backup_close(backup);
    free(backup);
}

/* --- times for display -------------------------------------------------------------------------------------------- */
/* 0 = unknown, or not before `until_ms`. */
static int64_t time_in_segment(struct backup *backup, struct timeline_segment *segment, uint64_t revision,
                               int64_t until_ms)
{
    struct scan scan = {.target_ms = until_ms};
    const struct change_sink sink = {&scan, scan_change, NULL};
    struct usher_error ignored;

    return backup_read_segment(backup, segment, revision, revision, &sink, &ignored) ? scan.time_ms : 0;
}

/* Like timeline_chain_next(). After a handover, several segments have the next revision, and only one member may have
 * received it in time. That takes extra reads, so a fold does without it. */
static struct timeline_segment *next_with_time(struct backup *backup, struct timeline_chain *chain)
{
    struct timeline *timeline = &backup->timeline;
    uint64_t revision = chain->reached + 1;
    struct timeline_segment *chosen = timeline_chain_next(timeline, chain);

    for (size_t i = chain->cursor; chosen != NULL && i < timeline->segment_count; i++) {
        struct timeline_segment *other = &timeline->segments[i];
        if (!cluster_id_equals(other->cluster, chain->cluster) || other->first > revision)
            break;
        if (other == chosen || other->last < revision || other->is_unreadable)
            continue;
        if (time_in_segment(backup, chosen, revision, INT64_MAX) > 0 || chosen->is_unreadable)
            break;
        if (time_in_segment(backup, other, revision, INT64_MAX) > 0) {
            chain->reached = other->last;
            return other;
        }
    }
    return chosen;
}

/* --- the fold ----------------------------------------------------------------------------------------------------- */
static bool replay_segments(void *self, uint64_t first, uint64_t last, const struct change_sink *sink,
                            struct usher_error *err)
{
    struct backup *backup = self;
    struct timeline_chain chain = {.cluster = backup->goal.cluster, .reached = first - 1};

    for (backup->result.segment_count = 0; chain.reached < last; backup->result.segment_count++) {
        uint64_t next = chain.reached + 1;
        struct timeline_segment *segment =
            backup->shows_times ? next_with_time(backup, &chain) : timeline_chain_next(&backup->timeline, &chain);
        if (segment == NULL)
            return backup_refuse_replay(backup, next, 0, err);
        if (!backup_read_segment(backup, segment, next, last, sink, err))
            return false;
    }
    return true;
}

static bool is_cancelled(void *self, struct usher_error *err)
{
    const struct backup *backup = self;

    return store_should_abort(backup->request.limits, err);
}

static bool fold(struct backup *backup, struct usher_error *err)
{
    uint64_t base = backup->copied->revision, target = backup->goal.revision;
    const struct change_source later = {backup, replay_segments};
    const struct change_sink discard = {&(struct scan){0}, scan_change, NULL};
    const struct fold_request request = {.base_path = backup->path,
                                         .later = target > base ? &later : NULL,
                                         .revision = target,
                                         .out_path = backup->path,
                                         .cancel = {backup, is_cancelled},
                                         .out_unknown_ttls = &backup->result.unknown_ttls};

    backup->result.segment_count = 0;
    backup->result.revision = target;
    backup->result.newest = timeline_extent_of(&backup->timeline, backup->goal.cluster).newest;
    backup->result.is_folded = target != base;
    if (backup->path[0] == '\0')
        return replay_segments(backup, base + 1, target, &discard, err);
    return target == base || snapshot_fold(&request, err);
}

/* Each corrupt segment leads to a new plan, without it. */
static bool build(struct backup *backup, struct usher_error *err)
{
    size_t unreadable_count;

    do {
        unreadable_count = backup->unreadable_count;
        if (find_base(backup, err) && backup_check_one_history(backup, err) && fold(backup, err))
            return true;
    } while (backup->unreadable_count > unreadable_count);
    return false;
}

/* The time is only shown, so it stays unknown if its segment cannot be read, or was received after the target. */
static void read_time(struct backup *backup)
{
    uint64_t revision = backup->result.revision;
    struct timeline_chain chain = {.cluster = backup->goal.cluster, .reached = revision - 1};
    struct timeline_segment *segment = next_with_time(backup, &chain);
    int64_t target_ms = backup->request.target.time_ms;

    if (segment != NULL)
        backup->result.time_ms = time_in_segment(backup, segment, revision, target_ms > 0 ? target_ms : INT64_MAX);
}

bool timeline_fetch(const struct timeline_request *request, const char *path, struct timeline_result *out,
                    struct usher_error *err)
{
    struct backup *backup = begin(request, err);
    bool is_done;

    if (backup == NULL)
        return false;
    if (path != NULL)
        snprintf(backup->path, sizeof backup->path, "%s.base", path);
    is_done = backup_open(backup, err) && resolve(backup, 0, err) && build(backup, err) &&
              (path == NULL || rename(backup->path, path) == 0 ||
               usher_error_errno(err, errno, "cannot rename %s", backup->path));
    backup_warn_of_other_history(backup);
    if (!is_done && backup->refusal != REASON_UNKNOWN && backup->result.other_history[0] != '\0')
        usher_error_seen(err, "; %s", backup->result.other_history);
    if (is_done) {
        read_time(backup);
        if (path != NULL && backup->is_single && !backup_has_target(backup))
            backup_find_continuation(backup);
        backup->result.last_write_s = timeline_extent_of(&backup->timeline, backup->goal.cluster).ended_s;
        request->store->result = backup->result.stored;
        *out = backup->result;
    }
    end(backup);
    return is_done;
}

bool timeline_rewind(const char *path, const char *label, uint64_t revision, const struct store_limits *limits,
                     struct timeline_result *out, struct usher_error *err)
{
    struct snapshot_history history;
    struct timeline_snapshot snapshot = {0};
    struct backup backup = {.request = {.limits = limits, .target.revision = revision},
                            .is_single = true,
                            .timeline = {.snapshots = &snapshot, .snapshot_count = 1},
                            .goal.revision = revision,
                            .copied = &snapshot};

    if (!snapshot_history_read(path, &history, err))
        return false;
    snapshot.revision = backup.result.base_revision = history.revision;
    snapshot.compacted = history.compacted;
    snprintf(backup.path, sizeof backup.path, "%s", path);
    snprintf(backup.result.base, sizeof backup.result.base, "%s", label);
    if (!build(&backup, err))
        return false;
    *out = backup.result;
    return true;
}

/* --- the survey --------------------------------------------------------------------------------------------------- */
static bool plan_from_names(struct backup *backup, struct timeline_survey *out, struct usher_error *err)
{
    struct timeline *timeline = &backup->timeline;
    struct timeline_snapshot *base = timeline_plan(timeline, &backup->goal).base;
    const struct timeline_snapshot *oldest = timeline_oldest_snapshot(timeline, backup->goal.cluster);
    struct timeline_plan plan;
    struct timeline_span range;

    if (base == NULL || oldest == NULL || base->name.is_truncated)
        return backup_refuse_truncated(backup, base, err);
    range = timeline_range_from(timeline, base);
    *out = (struct timeline_survey){.oldest = oldest->name.revision,
                                    .newest = range.last,
                                    .oldest_s = backup_date_s(oldest->name.time, oldest->name.stored_s),
                                    .newest_s = backup_time_s(range.last_time)};
    if (range.last_time == base->name.time)
        out->newest_s = backup_date_s(base->name.time, base->name.stored_s);
    base->revision = base->name.revision;
    plan = timeline_plan(timeline, &backup->goal);
    return plan.base != NULL || backup_refuse_plan(backup, &plan, err);
}

bool timeline_survey(const struct timeline_request *request, struct timeline_survey *out, struct usher_error *err)
{
    struct backup *backup = begin(request, err);
    const struct store *store = request->store;
    struct timeline_survey survey = {0};
    struct usher_error why = {0};
    bool is_open;

    if (backup == NULL)
        return false;
    is_open = backup_open(backup, &why);
    if (!is_open || !resolve(backup, 0, &why) || !plan_from_names(backup, &survey, &why))
        survey.refusal = why.message;
    end(backup);
    if (!is_open && store->result.reason != REASON_STORE_NOT_FOUND && store->result.reason != REASON_STORE_AMBIGUOUS)
        return usher_error_message(err, &why.message);
    *out = survey;
    return true;
}

/* --- the replay --------------------------------------------------------------------------------------------------- */
/* Copies a snapshot that has the changes of `revision`. */
static bool find_history(struct backup *backup, uint64_t revision, struct usher_error *err)
{
    struct timeline_snapshot *snapshot;

    while ((snapshot = timeline_history_of(&backup->timeline, backup->goal.cluster, revision)) != backup->copied &&
           snapshot != NULL)
        if (!backup_read_snapshot(backup, snapshot, err))
            return false;
    if (snapshot != NULL)
        return true;
    return backup_refuse_replay(
        backup, revision,
        backup->copied != NULL && backup->copied->compacted >= revision ? backup->copied->compacted + 1 : 0, err);
}

/* Segments come first, because they have the times. */
static bool replay_from(struct backup *backup, uint64_t first, const struct change_sink *sink, struct usher_error *err)
{
    const struct timeline_goal *goal = &backup->goal;
    char path[32];

    for (uint64_t last; first <= goal->revision; first = last + 1) {
        last = timeline_reach(&backup->timeline, goal->cluster, first - 1);
        last = last < goal->revision ? last : goal->revision;
        if (last >= first) {
            if (!replay_segments(backup, first, last, sink, err))
                return false;
            continue;
        }
        if (!find_history(backup, first, err))
            return false;
        last = timeline_gap_end(&backup->timeline, goal->cluster, first);
        last = last < backup->copied->revision ? last : backup->copied->revision;
        last = last < goal->revision ? last : goal->revision;
        snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(backup->hidden));
        if (!snapshot_history_replay(path, first, last, sink, err))
            return false;
    }
    return true;
}

/* The revision after the last one that the names show to be earlier than the time; 0 = they show none. */
static bool find_first_after(struct backup *backup, int64_t time_s, uint64_t *out, struct usher_error *err)
{
    const struct timeline_goal *goal = &backup->goal;
    uint64_t time = snapshot_time_from_unix(time_s), existed;

    if (!backup_list_revisions(backup, timeline_snapshot_before(&backup->timeline, goal->cluster, time), goal->revision,
                               err))
        return false;
    existed = timeline_locate(&backup->timeline, goal->cluster, time, 0).existed;
    *out = existed > 0 ? existed + 1 : 0;
    return true;
}

/* The start of the recent changes before the goal; 0 = all are recent, or no segment has the goal. */
static bool find_recent(struct backup *backup, uint64_t *out, struct usher_error *err)
{
    const struct timeline_goal *goal = &backup->goal;
    struct timeline_chain chain = {.cluster = goal->cluster, .reached = goal->revision - 1};
    const struct timeline_segment *last;
    uint64_t by_count = goal->revision > TIMELINE_RECENT_REVISIONS ? goal->revision - TIMELINE_RECENT_REVISIONS + 1 : 0;

    *out = 0;
    if (!backup_list_revisions(backup, goal->revision, goal->revision, err))
        return false;
    last = timeline_chain_next(&backup->timeline, &chain);
    if (last != NULL && !find_first_after(backup, snapshot_time_to_unix(last->time) - TIMELINE_RECENT_S, out, err))
        return false;
    *out = by_count < *out ? by_count : *out;
    return true;
}

/* Of the listed files. No snapshot is downloaded if the segments reach the target. */
static bool find_oldest(struct backup *backup, uint64_t *out, struct usher_error *err)
{
    const struct timeline_goal *goal = &backup->goal;
    uint64_t compacted;

    *out = timeline_run_start(&backup->timeline, goal->cluster, goal->revision);
    if (*out > 0)
        return true;
    if (!find_base(backup, err))
        return false;
    compacted = backup->copied->compacted > EMPTY_REVISION ? backup->copied->compacted : EMPTY_REVISION;
    *out = timeline_run_start(&backup->timeline, goal->cluster, compacted);
    *out = *out > 0 ? *out : compacted + 1;
    return true;
}

/* A gap after a start that the user gave is an error. Any other start is after the last gap. */
static bool find_start(struct backup *backup, struct history_target from, struct timeline_start *out,
                       struct usher_error *err)
{
    uint64_t first = from.revision, recent = 0, oldest = 0;

    if (from.time_ms > 0 && !find_first_after(backup, from.time_ms / 1000, &first, err))
        return false;
    out->is_later = from.time_ms > 0 && first == 0;
    if (out->is_later) {
        oldest = timeline_extent_of(&backup->timeline, backup->goal.cluster).oldest;
        first = timeline_run_start(&backup->timeline, backup->goal.cluster, oldest) > 0 ? oldest : oldest + 1;
    }
    if (first > 0) {
        out->revision = first > EMPTY_REVISION ? first : EMPTY_REVISION + 1;
        return backup_list_revisions(backup, out->revision, backup->goal.revision, err);
    }
    if (!find_recent(backup, &recent, err) || !find_oldest(backup, &oldest, err))
        return false;
    out->revision = recent > oldest ? recent : oldest;
    return true;
}

bool timeline_replay(const struct timeline_request *request, struct history_target from, const char *directory,
                     const struct change_sink *sink, struct timeline_start *out_start, struct usher_error *err)
{
    struct backup *backup = begin(request, err);
    struct timeline_start start = {0};
    size_t unreadable_count;
    bool is_done;

    if (backup == NULL)
        return false;
    snprintf(backup->path, sizeof backup->path, "%s/.usher-history-%ld.db", directory, (long)getpid());
    backup->hides_copy = backup->shows_times = true;
    is_done = backup_open(backup, err) && resolve(backup, from.revision, err) && find_start(backup, from, &start, err);
    unreadable_count = backup->unreadable_count;
    is_done = is_done && replay_from(backup, start.revision, sink, err);
    if (!is_done && backup->unreadable_count > unreadable_count) /* its checksum comes after its changes */
        usher_error_next(err, "do not rely on what was listed from that file. Move it out of the location, and run "
                              "this again: other files may have the same changes");
    if (is_done)
        *out_start = start;
    end(backup);
    return is_done;
}
