#include "snapshot_scheduled.h"

#include <inttypes.h>
#include <stdlib.h>

#include "backup/rules/schedule_decision.h"
#include "usher/backup/rules/lineage.h"
#include "usher/backup/snapshot/snapshot_location.h"
#include "usher/member/join/observe.h"
#include "usher/member/restore/restore.h"

enum { PRINT_EVERY_MS = 1000, LIST_MS = 15 * 1000 };

static void print_progress(struct scheduled_run *run)
{
    char size[32];

    run->printed_at_ms = monotonic_ms();
    admin_print(run->admin, JOB_PROGRESS_PREFIX "%s %.300s, after %s", run->activity, run->target->path,
                snapshot_size_text(run->target->bytes, size));
}

void scheduled_begin(struct scheduled_run *run, const char *activity)
{
    if (!run->admin->settings->is_scheduled)
        return;
    run->activity = activity;
    print_progress(run);
}

void scheduled_note_progress(void *self)
{
    struct scheduled_run *run = self;

    if (run->activity != NULL && monotonic_ms() - run->printed_at_ms >= PRINT_EVERY_MS)
        print_progress(run);
}

static void describe_foreign(struct scheduled_run *run, const struct location_facts *facts,
                             const struct store_entry *foreign, uint64_t reached)
{
    struct bounded_text command USHER_CLEANUP(bounded_text_done) = {.max_bytes = MESSAGE_BYTES};
    bool has_segments = reached > foreign->name.revision;

    restore_add_backup_command(&command, run->admin->settings, foreign->location, has_segments ? reached : 0);
    message_seen(&run->warning, "this is cluster %" PRIx64 " at revision %" PRIu64 "; %s %s revision %" PRIu64,
                 facts->cluster.value, facts->revision, foreign->location,
                 has_segments ? "and its segments have" : "has", reached);
    message_next(&run->warning,
                 "if this cluster should have that data, run %s. Otherwise set "
                 "--snapshot-to (chart: snapshots.to) to a location of its own",
                 bounded_text_c(&command));
}

/* A command with a snapshot's name would choose one history, which may be that of a lost site that has run again. */
static void describe_fork(struct scheduled_run *run, const struct location_facts *facts, size_t histories)
{
    message_seen(&run->warning,
                 "this is cluster %" PRIx64 " at revision %" PRIu64 "; the location has %zu other histories",
                 facts->cluster.value, facts->revision, histories);
    message_next(&run->warning, "if this cluster should have one of them, restore the location with --from-cluster=ID "
                                "(docs/backup-histories.md). Otherwise set --snapshot-to "
                                "(chart: snapshots.to) to a location of its own");
}

/* The latest snapshot may be of a replaced cluster that has run again. Returns the head's instead, if it has one. */
static size_t prefer_head(const struct lineage_cluster *head, const struct store_entry *entries, size_t count,
                          size_t latest)
{
    if (head == NULL || cluster_id_equals(entries[latest].name.cluster, head->id))
        return latest;
    for (size_t i = count; i-- > 0;)
        if (cluster_id_equals(entries[i].name.cluster, head->id) && entries[i].name.revision > EMPTY_REVISION)
            return i;
    return latest;
}

static bool judge(struct scheduled_run *run, const struct location_facts *facts, const struct store_entry *entries,
                  size_t count, const struct timeline *segments, struct usher_error *err)
{
    struct snapshot_name *names = calloc(count + 1, sizeof *names);
    enum location_verdict verdict;
    size_t at = 0;
    const struct lineage *lineage = store_listed_lineage(run->target->store);
    size_t histories = lineage_count_other_heads(lineage, facts->cluster);

    if (names == NULL)
        return usher_error_set(err, "out of memory");
    for (size_t i = 0; i < count; i++) {
        if (entries[i].is_copy)
            continue;
        names[i] = entries[i].name;
        if (names[i].revision == EMPTY_REVISION) /* until its second snapshot, a new cluster's data is in segments */
            names[i].revision = timeline_reach(segments, names[i].cluster, EMPTY_REVISION);
    }
    verdict = snapshot_series_judge(facts, names, count, &at);
    free(names);
    if (verdict == LOCATION_OURS)
        return true;
    message_set(&run->warning, "%s",
                reason_sentence(verdict == LOCATION_SHARED ? REASON_STORE_SHARED : REASON_STORE_FOREIGN));
    at = prefer_head(lineage_other_head(lineage, facts->cluster), entries, count, at);
    if (histories > 1)
        describe_fork(run, facts, histories);
    else
        describe_foreign(run, facts, &entries[at],
                         timeline_reach(segments, entries[at].name.cluster, entries[at].name.revision));
    if (verdict == LOCATION_SHARED)
        return true;
    usher_error_message(err, &run->warning);
    return false;
}

bool scheduled_check_location(struct scheduled_run *run, const struct endpoint_view *member, struct usher_error *err)
{
    struct usher *usher = &run->admin->usher;
    const struct location_facts facts = {.cluster = member->cluster,
                                         .revision = member->revision,
                                         .was_restored = cluster_view_was_restored(&usher->view),
                                         .record = &usher->record};
    struct store_limits limits;
    struct store_entry *entries = NULL;
    struct timeline segments = {0};
    struct usher_error why = {0};
    size_t count = 0;
    bool is_listed, is_accepted;

    if (!usher->settings->is_scheduled || !snapshot_target_is_series(run->target))
        return true;
    scheduled_begin(run, "checking");
    observe_record(usher);
    if (cluster_id_equals(usher->record.snapshot.cluster, member->cluster) &&
        schedule_is_stored_in(&usher->record.snapshot, run->target->path) &&
        location_server_may_equal(usher->record.snapshot.server,
                                  location_server_id(run->target->path, usher->settings->s3.endpoint)))
        return true;
    limits = snapshot_limits(run->admin, deadline_in_ms(LIST_MS));
    /* Write-only credentials are recommended, so a location that cannot be listed must not stop the backups. */
    is_listed = store_list(run->target->store, &limits, &entries, &count, &why);
    if (is_listed && count > 0 &&
        (facts.revision == EMPTY_REVISION || !cluster_id_equals(entries[count - 1].name.cluster, facts.cluster)))
        is_listed = timeline_list(run->target->store, &limits, TIMELINE_TAILS, &segments, &why);
    is_accepted = judge(run, &facts, entries, count, &segments, err);
    if (!is_listed && facts.revision == EMPTY_REVISION)
        admin_print(run->admin,
                    "warning: this cluster is empty, and it is unknown whether the location holds another cluster's "
                    "backups: %s",
                    why.text);
    timeline_free(&segments);
    free(entries);
    return is_accepted;
}
