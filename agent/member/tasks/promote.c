/* Takes our member from learner to ready voter. A learner polls its own and the leader's status, and asks the leader to
 * promote it. A voter is ready once the others reach its advertised peer URL. That check costs a few reads after each
 * start of etcd, and none afterwards. */
#include <string.h>

#include "member/join/launcher_link.h"
#include "member_poll.h"
#include "usher/member/entry_points.h"
#include "usher/member/survey.h"
#include "usher/member/tasks/own_disk.h"
#include "usher/member/tasks/task.h"
#include "usher/volume/data_dir.h"

enum { STATUS_MS = 1000, NOOP_AFTER_MS = 500, NOOP_EVERY_MS = 3000 };
enum { REPORT_AFTER_MS = 5000, SOON_MS = 50, LATER_MS = 1000, APPLIED_SOON_MS = 5, LONG_MS = 20 * 1000 };

struct promote_memory {
    bool disk_was_judged;         /* before the promotion */
    struct disk_report slow_disk; /* the cause of a long wait; zeroed = not found slow */
    int64_t judge_disk_at_ms;     /* for that; 0 = no wait has begun */
    struct promote_progress progress;
    struct promote_decision last;
    struct leader_watch leader;
    struct reached reached; /* reachability of our member, as learner and as voter */
    int64_t noop_at_ms;     /* earliest time for the next no-op entry */
    bool stall_was_reported;
};

/* A learner's etcd serves no requests until it has its initial data. Estimate the progress from the bytes on our disk,
 * and from the voters' status in this poll. */
static void read_first_progress(const struct iteration *iteration, struct promote_facts *facts)
{
    const struct cluster_view *view = &iteration->usher->view;

    facts->disk_bytes = data_dir_snap_bytes(iteration->usher->settings->data_dir);
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (endpoint->state != ENDPOINT_SERVING || !cluster_id_equals(endpoint->cluster, iteration->cluster) ||
            endpoint->raft_index <= facts->leader_committed)
            continue;
        facts->leader_committed = endpoint->raft_index;
        facts->leader_db_bytes = endpoint->db_size_bytes;
    }
}

static bool etcd_runs(const struct iteration *iteration)
{
    return iteration->own.port_accepts == TRI_YES || iteration->usher->facts.etcd_runs_here == TRI_YES;
}

/* Since 3.6, an etcd that received its data as a snapshot of more than 5,000 entries answers "too many requests" until
 * the Raft log gets another entry. In an idle cluster that never happens (measured: 10 of 11 joins hung until the next
 * write). Listing the alarms appends an entry without changing anything. */
static void propose_noop(struct promote_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    const char *address = usher_some_voter(usher, iteration->id);
    int64_t idle_ms = memory->last.idle_ms;
    struct etcd_answer answer = {0};

    if (iteration->membership != MEMBERSHIP_LEARNER || !etcd_runs(iteration) || idle_ms < NOOP_AFTER_MS ||
        now_ms < memory->noop_at_ms || address == NULL)
        return;
    /* Back off: the cause may be different. */
    memory->noop_at_ms = now_ms + (idle_ms > NOOP_EVERY_MS ? idle_ms : NOOP_EVERY_MS);
    world->etcd.propose_noop(world->self, address, deadline_in_ms(STATUS_MS), &answer);
    log_debug("this learner is not progressing: listing the alarms at %s to append a Raft entry (%s)", address,
              answer.outcome == CALL_OK ? "done" : answer.message);
}

/* The peer metrics are read once at the start, as a baseline, and then only when the learner has nearly caught up. */
static bool needs_peer_metrics(const struct promote_memory *memory, const struct iteration *iteration)
{
    return memory->progress.in_sync_in_a_row > 0 ||
           (memory->last.is_measured && memory->last.entries_to_go <= PROMOTE_NEAR_ENTRIES) ||
           !member_id_equals(memory->leader.traffic.learner, iteration->id) || memory->leader.traffic.never_ran;
}

static void describe_progress(const struct promote_decision *last, const struct iteration *iteration,
                              struct message *message)
{
    char last_exit[EXIT_LOG_BYTES] = "";

    if (last->is_measured)
        message_seen(message, "%u %%, %llu entries to go", last->percent, (unsigned long long)last->entries_to_go);
    else
        message_seen(message, "no received data was observed");
    message_seen(message, "; %s", reason_sentence(last->reason));
    if (!iteration->own.answered)
        exit_log_read(iteration->usher->settings, last_exit);
    if (last_exit[0] != '\0')
        message_seen(message, "; etcd's last exit: %s", last_exit);
}

/* The members log such a rejection, and the learner's etcd sees only a closed connection. */
static void advise_on_peer_tls(const struct promote_decision *last, const struct iteration *iteration,
                               struct message *message)
{
    const struct url_list *urls = &iteration->usher->settings->join.peer_urls;

    if (!last->is_measured && urls->count > 0 && url_is_https(urls->url[0]))
        message_next(message, ". If the leader logs \"rejected connection\", check this member's peer certificate: a "
                              "wildcard name needs a reverse DNS (PTR) record (docs/troubleshooting.md)");
}

/* Reports a stall once when it begins, with name, duration and progress, and once when it ends. */
static void report_stall(struct promote_memory *memory, const struct iteration *iteration)
{
    const struct promote_decision *last = &memory->last;
    enum reason cause = last->reason;
    char hex[ID_TEXT_BYTES], denied[DENIED_BYTES];
    struct message message;

    if (last->is_stalled == memory->stall_was_reported)
        return;
    memory->stall_was_reported = last->is_stalled;
    id_to_hex(iteration->id.value, hex);
    if (!last->is_stalled) {
        if (iteration->membership == MEMBERSHIP_LEARNER)
            log_line(LOG_LEVEL_INFO, reason_name(last->reason), "learner %s is making progress again", hex);
        return;
    }
    if (etcd_runs(iteration)) /* an unreachable learner receives no data */
        (void)reached_ask(&memory->reached, iteration, iteration->id);
    reached_name_denied(&memory->reached, iteration, denied);
    message_set(&message, "learner %s (%.100s) has made no progress for %lld s", hex,
                iteration->usher->settings->join.name, (long long)(last->idle_ms / 1000));
    describe_progress(last, iteration, &message);
    if (denied[0] != '\0') {
        message_seen(&message, "; %s is unreachable from %s", memory->reached.url, denied);
        cause = REASON_LEARNER_UNREACHED;
    }
    message_next(&message, "%s",
                 reason_has_remedy(cause) ? reason_remedy(cause) : "check the etcd logs of this pod and of the leader");
    advise_on_peer_tls(last, iteration, &message);
    usher_warn(iteration->usher, last->reason, "LearnerStalled", &message);
}

/* Our etcd learns of the promotion half a round trip after the leader, and until then rejects a voter's poll. */
static bool wait_until_voter(const struct iteration *iteration)
{
    const char *own = iteration->usher->settings->local_endpoint;
    const struct world *world = iteration->usher->world;
    struct deadline until = deadline_in_ms(STATUS_MS);
    struct etcd_status status = {.is_learner = true};
    bool is_known = false;

    do
        is_known = survey_status(world, own, until, &status);
    while ((!is_known || status.is_learner) && deadline_left_ms(until) > 0 &&
           !world->clock.wait(world->self, deadline_in_ms(APPLIED_SOON_MS)));
    return is_known && !status.is_learner;
}

/* The member ID is new, so any traffic from it counts, without a baseline. */
static void watch_traffic_if_never_started(struct promote_memory *memory, const struct iteration *iteration,
                                           int64_t now_ms)
{
    const struct member *ours = member_list_find(&iteration->usher->view.list, iteration->id);

    if (iteration->own.port_accepts == TRI_NO && iteration->usher->facts.wal.state == WAL_NONE && ours != NULL &&
        !member_is_started(ours))
        peer_metrics_begin_watch(&memory->leader.traffic, iteration->id, now_ms);
}

static void promote_now(struct promote_memory *memory, const struct iteration *iteration)
{
    struct usher *usher = iteration->usher;
    struct etcd_answer answer;

    if (!memory->disk_was_judged)
        (void)disk_warn_about_learner(iteration, "promoting this learner may slow down writes");
    memory->disk_was_judged = true;
    progress_promote(iteration, &memory->leader, iteration->id, &answer);
    if (answer.outcome == CALL_OK) {
        usher->counters.promotions++;
        log_line(LOG_LEVEL_INFO, reason_name(REASON_PROMOTE), "this learner was promoted to a voter");
        usher_event_text(usher, false, "Promoted", "this learner was promoted to a voter");
        if (wait_until_voter(iteration))
            iteration_poll_local_next(iteration);
    } else {
        log_line(LOG_LEVEL_INFO, reason_name(REASON_PROMOTE),
                 "promoting this learner failed: %s; reading the member list again", answer.message);
    }
    iteration_again_in(iteration, answer.outcome == CALL_OK ? 1 : PROMOTE_NEAR_MS);
}

/* A learner that has caught up can still wait forever. After a long wait, reports which voters cannot reach its URL. */
static void describe_wait(struct promote_memory *memory, const struct iteration *iteration, int64_t now_ms,
                          struct message *out)
{
    struct reached *reached = &memory->reached;

    message_clear(out);
    if (memory->last.reason != REASON_LEARNER_UNREACHED || reached->denied_count == 0 ||
        now_ms - reached->since_ms < LONG_MS)
        return;
    reached_describe(reached, iteration, memory->last.reason, out);
    if (!reached->was_reported)
        log_action(LOG_LEVEL_WARN, "wait", memory->last.reason, out);
    reached->was_reported = true;
}

/* Under writes, a learner with a slow disk makes progress and never catches up, so it is not reported as stalled. */
static void name_slow_disk(struct promote_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    bool is_first = memory->judge_disk_at_ms == 0;

    if (iteration->membership == MEMBERSHIP_VOTER)
        memory->slow_disk = (struct disk_report){0};
    if (memory->slow_disk.state == DISK_SLOW || iteration->membership != MEMBERSHIP_LEARNER ||
        memory->last.action == PROMOTE_NOW || now_ms < memory->judge_disk_at_ms)
        return;
    memory->judge_disk_at_ms = now_ms + LONG_MS;
    if (!is_first)
        memory->slow_disk = disk_warn_about_learner(iteration, "this learner may never catch up");
}

static void promote(struct promote_memory *memory, const struct iteration *iteration)
{
    struct message message;
    struct usher *usher = iteration->usher;
    struct promote_facts facts = {.samples_wanted = usher->settings->promote_samples};
    bool list_is_read = iteration_has_member_list(iteration);
    bool was_done = memory->last.action == PROMOTE_DONE;
    bool can_ask = iteration->own.port_accepts == TRI_YES;
    struct member_poll member_poll;

    if (was_done && iteration->membership == MEMBERSHIP_VOTER &&
        !(iteration->own.answered && iteration->own.is_learner))
        return;
    if (iteration->state.pod_is_terminating) /* do not promote a member that is about to stop */
        return;
    if (list_is_read)
        facts.list_shows_learner = iteration->membership == MEMBERSHIP_LEARNER ? TRI_YES : TRI_NO;
    facts.now_ms = iteration_now_ms(iteration);
    if (facts.list_shows_learner == TRI_YES)
        watch_traffic_if_never_started(memory, iteration, facts.now_ms);
    member_poll_begin(&member_poll, iteration->id, usher->settings->local_endpoint);
    if (facts.list_shows_learner == TRI_YES && needs_peer_metrics(memory, iteration))
        member_poll_add_voters(&member_poll, iteration);
    if (can_ask)
        progress_read(iteration, &memory->leader, &member_poll, &facts);
    if (!facts.own_answers)
        read_first_progress(iteration, &facts);
    if (member_poll.reads_metrics && facts.own_answers && facts.leader_answers) {
        facts.leader_has_traffic = progress_leader_has_traffic(iteration, &memory->leader, &member_poll, &facts);
        facts.is_reached = reached_evaluate(&memory->reached, iteration, &member_poll);
    }
    memory->last = promote_decide(&memory->progress, &facts);
    report_stall(memory, iteration);
    propose_noop(memory, iteration, facts.now_ms);
    if (!can_ask)
        return; /* etcd is down: other tasks pace and report that */
    name_slow_disk(memory, iteration, facts.now_ms);
    describe_wait(memory, iteration, facts.now_ms, &message);
    iteration_report(iteration,
                     memory->last.action == PROMOTE_NOW    ? "promote"
                     : memory->last.action == PROMOTE_DONE ? "serve"
                                                           : "wait",
                     memory->last.reason, &message);
    if (memory->last.action == PROMOTE_NOW)
        promote_now(memory, iteration);
    else if (facts.list_shows_learner == TRI_YES && memory->last.again_in_ms == PROMOTE_NEAR_MS)
        iteration_rerun_task_at(iteration, facts.leader_read_at_ms + PROMOTE_NEAR_MS);
    else if (memory->last.again_in_ms > 0)
        iteration_again_in(iteration, memory->last.again_in_ms);
}

static void check_reachability(struct promote_memory *memory, const struct iteration *iteration)
{
    struct reached *reached = &memory->reached;
    int64_t asked_for_ms;
    struct message message;

    if (iteration->own.port_accepts == TRI_NO) /* check again after etcd's next start */
        *reached = (struct reached){0};
    if (!iteration_is_serving_voter(iteration) || reached->is_shown || iteration->is_stopping ||
        iteration->access != REASON_UNKNOWN)
        return;
    if (reached_ask(reached, iteration, iteration->id) == TRI_YES) {
        if (reached->was_reported)
            iteration_report(iteration, "serve", REASON_IS_VOTER, NULL);
        return;
    }
    asked_for_ms = iteration_now_ms(iteration) - reached->since_ms;
    if (asked_for_ms >= REPORT_AFTER_MS) {
        reached->was_reported = true;
        reached_describe(reached, iteration, REASON_UNREADY_UNREACHED, &message);
        iteration_report(iteration, "wait", REASON_UNREADY_UNREACHED, &message);
    }
    iteration_again_in(iteration, asked_for_ms < REPORT_AFTER_MS ? SOON_MS : LATER_MS);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct promote_memory *memory = own;

    if ((iteration->own.port_accepts == TRI_YES || iteration->membership == MEMBERSHIP_LEARNER) &&
        iteration->membership != MEMBERSHIP_NONE)
        promote(memory, iteration);
    check_reachability(memory, iteration);
}

static void report(const void *own, struct report *out)
{
    const struct promote_memory *memory = own;

    out->promote = memory->last;
    out->learner_disk = memory->slow_disk;
    out->is_reached = memory->reached.is_shown;
}

const struct sidecar_task task_promote = {run_iteration, report, sizeof(struct promote_memory)};
