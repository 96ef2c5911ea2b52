#include "join_loop.h"

#include "member/messages/network_cause.h"
#include "peer_urls.h"
#include "rules/join_rows.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"
#include "usher/member/join/question.h"
#include "usher/member/messages/message.h"
#include "usher/member/messages/wait_details.h"
#include "usher/member/restore/restore.h"
#include "usher/util/log.h"
#include "usher/volume/wal_header.h"

enum { WAIT_LINE_EVERY_MS = 10 * 1000, UNDO_ADD_MS = 3000 };

static void write_lock_message(struct usher *usher)
{
    struct message *message = &usher->progress.message;

    message_set(message, "%s", reason_sentence(REASON_ETCD_LIVES_UNPLANNED));
    message_seen(message, "another process holds the lock on %s/member/snap/db", usher->settings->data_dir);
    message_next(message,
                 "if that is this member's etcd, check that it listens at %s (--local-endpoint). Otherwise stop the "
                 "etcd that is still running on this volume. On network storage such as NFS, a failed node keeps its "
                 "lock until the server releases it. Do not delete or replace the file",
                 usher->settings->local_endpoint);
}

static void write_message(struct usher *usher, const struct join_decision *decision)
{
    char wait_details[WAIT_DETAILS_BYTES];
    struct message_details details = {
        .wal_problem = usher->observed.wal_problem.text,
        .data_dir_detail = usher->facts.data_dir_state == DATA_DIR_GOOD ? "" : usher->observed.data_dir_detail,
        .record_problem = usher->observed.record_problem.text,
        .state_file_problem = usher->observed.state_file_problem.text,
        .set_record = usher->settings->set_record,
        .data_dir = usher->settings->data_dir,
        .pod_namespace = usher->settings->pod_namespace,
        .wait_details = wait_details,
        .restore_advice = decision->reason == REASON_NO_SNAPSHOT ? usher->observed.fetch.remedy : NULL,
    };

    if (decision->reason == REASON_ETCD_LIVES_UNPLANNED && wal_etcd_holds_lock(usher->settings->data_dir) == TRI_YES) {
        write_lock_message(usher);
        return;
    }
    wait_details_describe(usher, decision, wait_details, sizeof wait_details);
    if (decision->reason == REASON_LEARNER_BEFORE_US)
        details.gone_learner = usher_probe_learner(usher);
    if (join_needs_restore(&usher->facts, decision))
        details.restore_advice = restore_advice(usher);
    message_for_join(&usher->facts, decision, &details, &usher->progress.message);
    network_cause_explain(usher, decision, &usher->progress.message);
}

/* Saves the facts for `etcd-usher explain`, once per decision. Best effort: nothing else depends on them. */
static void save_facts(struct usher *usher, const struct join_decision *decision)
{
    struct usher_error err = {0};

    /* With KEEP, etcd is running, so nothing was observed. */
    if (usher->progress.facts_saved_for == decision->reason || decision->action == JOIN_KEEP)
        return;
    usher->progress.facts_saved_for = decision->reason;
    if (!plan_save_facts(usher->settings, &usher->facts, &err))
        log_failure(LOG_LEVEL_WARN, &err,
                    "cannot save the facts of this decision for `etcd-usher explain`; continuing without them");
}

/* Times consecutive decisions that observe: J3, J14 and R0c for 10 s, and J13 at another address for minutes. */
static void update_observation_timer(struct usher *usher, const struct join_decision *decision)
{
    bool is_observing = decision->reason == REASON_COPY_CONNECTED_WAIT ||
                        decision->reason == REASON_LOST_UNPROVEN_WAIT || decision->reason == REASON_COPY_CONNECTED ||
                        decision->reason == REASON_LOST_UNPROVEN || decision->reason == REASON_LOST_ELSEWHERE_WAIT ||
                        decision->reason == REASON_NOBODY_CALLS || decision->reason == REASON_ETCD_IS_TRIED;
    bool awaits_record = decision->reason == REASON_CLUSTERS_DISAGREE && join_has_data_without_record(&usher->facts);

    if (!is_observing && !awaits_record)
        usher->progress.observing_since_ms = -1;
    else if (usher->progress.observing_since_ms < 0)
        usher->progress.observing_since_ms = world_now_ms(usher->world);
}

/* Nothing outside the volumes records that the cluster exists, so the same flag could bootstrap another. */
static void warn_of_bootstrap_once(const struct join_settings *settings)
{
    struct message warning;

    if (settings->bootstrap != BOOTSTRAP_ONCE || settings->has_set_record)
        return;
    message_set(&warning, "--bootstrap=once:%s is still set", settings->bootstrap_once_name);
    message_next(&warning, "change it to never: if that member loses its volume while all others are down, it would "
                           "bootstrap a second cluster");
    log_message(LOG_LEVEL_WARN, NULL, &warning);
}

/* Logs each decision once: until etcd's container exists, a sidecar makes the same decision twice a second. A refusal
 * is repeated once if it can name a permit only later. */
static void log_decision(struct usher *usher, const struct join_decision *decision)
{
    enum log_level level = decision->action == JOIN_REFUSE ? LOG_LEVEL_ERROR : LOG_LEVEL_INFO;
    bool has_permit = decision->would_help.kind != PERMIT_UNKNOWN;
    struct message line = usher->progress.message;

    if (usher->progress.last_logged == decision->reason && (usher->progress.last_logged_had_permit || !has_permit))
        return;
    usher->progress.last_logged = decision->reason;
    usher->progress.last_logged_had_permit = has_permit;
    message_prepend(&line, "%s: ", join_action_name(decision->action));
    /* `init` exits after a refusal, and then only its log can tell `kubectl usher approve` the question. */
    log_message_with_fields(level, reason_name(decision->reason), question_fields(usher->settings, decision), &line);
    if (decision->action == JOIN_REFUSE)
        usher_event(usher, true, "JoinRefused", &usher->progress.message);
    if (decision->action == JOIN_START)
        warn_of_bootstrap_once(&usher->settings->join);
}

/* Logs a new wait immediately, and a continuing one every 10 s with its duration. */
static void log_wait(struct usher *usher, enum reason reason)
{
    int64_t now_ms = world_now_ms(usher->world);
    struct message line = usher->progress.message;

    usher->counters.waits++;
    usher->progress.last_logged = REASON_UNKNOWN;
    if (usher->progress.waiting_for != reason) {
        usher->progress.waiting_for = reason;
        usher->progress.waiting_since_ms = now_ms;
    } else if (now_ms - usher->progress.last_wait_line_ms < WAIT_LINE_EVERY_MS) {
        return;
    } else if (usher->progress.last_wait_line_ms == usher->progress.waiting_since_ms &&
               message_misses_expected_cluster(&usher->facts, reason)) {
        /* Once, with the second line: by then, members that started together with this one respond. */
        usher_event(usher, true, "ClusterMissing", &usher->progress.message);
    }
    usher->progress.last_wait_line_ms = now_ms;
    message_prepend(&line, "waiting for %lld s: ", (long long)((now_ms - usher->progress.waiting_since_ms) / 1000));
    log_message(LOG_LEVEL_INFO, reason_name(reason), &line);
}

/* Reports a failed call as the current wait, which is also the message for a timeout. */
static void log_failed_call(struct usher *usher, enum reason reason, const struct usher_error *err)
{
    enum reason last_logged = usher->progress.last_logged;

    usher->progress.message = err->message;
    log_wait(usher, reason);
    usher->progress.last_logged = last_logged; /* do not log the same decision again */
}

static bool settle_call(struct usher *usher, enum apply_result result, const struct join_decision *decision,
                        const struct usher_error *err)
{
    if (result == APPLY_AMBIGUOUS)
        log_failed_call(usher, REASON_CALL_AMBIGUOUS, err);
    else if (result == APPLY_REFUSED && decision->action == JOIN_ADD && usher->applied.learners_refused > 0)
        log_failed_call(usher, REASON_LEARNER_BEFORE_US, err); /* the reason of the next decisions too */
    else if (result == APPLY_REFUSED && decision->action == JOIN_ADD && usher->applied.is_unhealthy)
        log_failed_call(usher, REASON_VOTER_AWAY, err);
    else if (result != APPLY_DONE)
        log_failed_call(usher, decision->reason, err);
    return result != APPLY_FAILED;
}

/* Pods that are created together wait for each other's agents and for their turn. Most of those waits are short. */
static int64_t next_poll_ms(const struct usher *usher, const struct join_decision *decision)
{
    enum { SHORT_WAIT_MS = 2000, SHORT_POLL_MS = 75 };
    bool may_be_short = decision->reason == REASON_LEARNER_BEFORE_US || decision->reason == REASON_SILENT_ENDPOINTS;

    return may_be_short && world_now_ms(usher->world) - usher->progress.waiting_since_ms < SHORT_WAIT_MS
               ? SHORT_POLL_MS
               : decision->again_in_ms;
}

/* Changes our entry before etcd starts, so that no connection to the former URL can hide a wrong one. Returns true if
 * the start must wait, also for a member list that shows the update. With a plan, etcd may start at any moment. */
static bool updates_peer_urls_first(struct usher *usher, const struct join_decision *start)
{
    struct url_facts facts = peer_urls_facts(usher, start->cluster, start->target);
    const char *address = usher_some_voter(usher, start->target);
    int64_t now_ms = world_now_ms(usher->world);
    enum url_action action;

    if (usher->facts.has_plan || address == NULL || !url_entry_is_stale(&facts))
        return false;
    if (usher->progress.url_stale_since_ms < 0)
        usher->progress.url_stale_since_ms = now_ms;
    observe_proxy(usher);
    facts.is_proxied = usher->facts.proxied.variable[0] != '\0';
    peer_urls_observe(usher, &usher->progress.links, &facts);
    action = url_decide_before_start(&facts, now_ms - usher->progress.url_stale_since_ms).action;
    if (action == URL_UPDATE)
        peer_urls_update(usher, address, start->target, false);
    return action != URL_NOTHING;
}

bool join_iteration(struct usher *usher, struct join_iteration *out_iteration, struct usher_error *err)
{
    struct join_iteration iteration = {0};
    const struct join_decision *decision = &iteration.decision;
    enum apply_result result;
    bool is_wait, is_step;

    observe_join(usher);
    iteration.decision = join_decide(&usher->facts);
    if (decision->reason == REASON_START_LISTED && updates_peer_urls_first(usher, decision))
        iteration.decision = join_wait(REASON_UPDATE_URLS, JOIN_AGAIN_MS);
    update_observation_timer(usher, decision);
    write_message(usher, decision);
    question_publish(usher, decision, &usher->progress.message);
    is_step = join_action_mutates(decision->action) && decision->action != JOIN_BOOTSTRAP;
    if (!is_step)
        save_facts(usher, decision);
    is_wait = decision->action == JOIN_WAIT;
    usher->progress.is_held = is_wait || decision->action == JOIN_REFUSE || decision->action == JOIN_HOLD_REMOVED;
    if (!is_wait)
        log_decision(usher, decision);
    else
        log_wait(usher, decision->reason);
    result = apply_join(usher, decision, &iteration.again_in_ms, err);
    if (is_step && result != APPLY_DONE)
        save_facts(usher, decision); /* after a successful step, the next decision saves its own */
    if (!settle_call(usher, result, decision, err))
        return false;
    if (!is_wait && result == APPLY_DONE)
        usher->progress.waiting_for = REASON_UNKNOWN;
    iteration.is_refused = decision->action == JOIN_REFUSE;
    iteration.is_finished =
        result == APPLY_DONE &&
        (decision->action == JOIN_START || decision->action == JOIN_START_JOINING ||
         decision->action == JOIN_BOOTSTRAP || decision->action == JOIN_KEEP || decision->action == JOIN_HOLD_REMOVED);
    if (is_wait)
        iteration.again_in_ms = next_poll_ms(usher, decision);
    *out_iteration = iteration;
    return true;
}

void join_report_lock(struct usher *usher)
{
    write_lock_message(usher);
    log_wait(usher, REASON_ETCD_LIVES_UNPLANNED);
}

void join_end_wait(struct usher *usher) { usher->progress.waiting_for = REASON_UNKNOWN; }

void join_clear_message(struct usher *usher) { message_clear(&usher->progress.message); }

static enum usher_exit stopped(struct usher *usher, struct usher_error *err)
{
    struct usher_error problem = {0};

    if (!apply_undo_add(usher, deadline_in_ms(UNDO_ADD_MS), &problem))
        log_failure(LOG_LEVEL_WARN, &problem, "cannot remove the member that this start added");
    usher_error_set(err, "the agent was told to stop before etcd could start");
    usher_error_seen(err, "this start left no entry in the member list, unless a warning above says so");
    return USHER_EXIT_FAILED;
}

/* If every pod waits in its init container, no sidecar runs that could give this advice. */
static void advise(struct usher *usher, int64_t *quorum_at_ms, int64_t *line_at_ms)
{
    int64_t now_ms = world_now_ms(usher->world);

    if (usher->view.live == LIVE_REACHABLE || usher->view.access != REASON_UNKNOWN)
        *quorum_at_ms = now_ms;
    (void)restore_advise_in_outage(usher, now_ms - *quorum_at_ms, line_at_ms);
}

enum usher_exit join_run(struct usher *usher, struct deadline deadline, struct usher_error *err)
{
    const struct world *world = usher->world;
    int64_t quorum_at_ms = world_now_ms(world), advice_line_at_ms = 0;

    for (;;) {
        struct join_iteration iteration = {0};
        if (!join_iteration(usher, &iteration, err))
            iteration.again_in_ms = 1000;
        /* The launcher runs the trial of a restore, and starts only after `init`. The sidecar continues from there. */
        else if (iteration.is_finished || iteration.decision.reason == REASON_RESTORE_TRYING)
            return USHER_EXIT_DONE;
        else if (iteration.is_refused) {
            usher_error_message(err, &usher->progress.message);
            return USHER_EXIT_REFUSED;
        }
        if (world->clock.is_stopping(world->self))
            return stopped(usher, err);
        if (deadline_is_over(deadline)) {
            usher_error_message(err, &usher->progress.message);
            usher_error_wrap(err, "timed out waiting");
            return USHER_EXIT_TIMEOUT;
        }
        restore_withdraw_if_overdue(usher);
        advise(usher, &quorum_at_ms, &advice_line_at_ms);
        if (iteration.again_in_ms > 0)
            world->clock.wait(world->self, deadline_earlier(deadline, deadline_in_ms(iteration.again_in_ms)));
        if (world->clock.is_stopping(world->self))
            return stopped(usher, err);
    }
}
