/* The tasks that watch another pod's learner. */
#include <inttypes.h>

#include "member_poll.h"
#include "usher/member/entry_points.h"
#include "usher/member/tasks/task.h"

/* --- an unpromoted learner --- */
/* Runs on voters, and promotes an orphan: a learner of our set that its own agent does not promote. Sends no requests
 * to etcd while there is no such learner. */

enum { UNRECORDED_MS = 5000 };

struct orphan_memory {
    struct orphan_watch watch;
    struct leader_watch leader;
    struct reached reached;
};

static void promote(const struct orphan_memory *memory, const struct iteration *iteration, struct member_id orphan)
{
    struct usher *usher = iteration->usher;
    struct etcd_answer answer;

    progress_promote(iteration, &memory->leader, orphan, &answer);
    if (answer.outcome == CALL_OK) {
        usher->counters.promotions++;
        log_line(LOG_LEVEL_INFO, reason_name(REASON_PROMOTE_ORPHAN),
                 "promoted learner %" PRIx64 ", which its own agent had not promoted", orphan.value);
    } else {
        log_line(LOG_LEVEL_INFO, reason_name(REASON_PROMOTE_ORPHAN), "promoting learner %" PRIx64 " failed: %s",
                 orphan.value, answer.message);
    }
}

/* A new member is written to the set record after it was added, so a copy read in between lacks it. For a learner that
 * is not in our copy, read the record again after a few seconds, and then whenever the learner's age has doubled:
 * learners of other sets never appear in it. */
static void reread_record(const struct iteration *iteration)
{
    struct usher *usher = iteration->usher;
    const struct learner_watch *learner = &usher->other_learner;
    int64_t now_ms = iteration_now_ms(iteration), age_ms = now_ms - learner->since_ms;

    if (!member_id_is_known(learner->id) || usher->record.state != RECORD_CLUSTER ||
        set_record_has_id(&usher->record, learner->id) || age_ms < UNRECORDED_MS ||
        now_ms - usher->observed.record_read_at_ms < age_ms / 2 || iteration->record_again_at_ms <= now_ms)
        return;
    iteration_update_record_at(iteration, now_ms); /* that is, in the next iteration */
}

static void run_orphan(void *own, const struct iteration *iteration)
{
    struct orphan_memory *memory = own;
    struct usher *usher = iteration->usher;
    struct promote_facts facts = {.samples_wanted = usher->settings->promote_samples};
    struct promote_decision decision;
    struct member_id orphan;
    struct member_poll member_poll;

    if (!usher->settings->promotes_orphans || !iteration_is_serving_voter(iteration) ||
        !cluster_id_equals(usher->view.cluster, iteration->cluster))
        return;
    orphan = orphan_choose(&usher->view, &usher->record, iteration->id);
    if (!member_id_is_known(orphan)) {
        reread_record(iteration);
        memory->watch = (struct orphan_watch){0};
        return;
    }
    facts.list_shows_learner = TRI_YES;
    member_poll_begin(&member_poll, orphan, usher_address_of(usher, orphan));
    progress_read(iteration, &memory->leader, &member_poll, &facts);
    decision = orphan_decide(&memory->watch, orphan, &facts, usher->settings->orphan_after_ms);
    if (decision.reason == REASON_LEARNER_UNREACHED) { /* promotion is due: only now query the other voters */
        member_poll_add_voters(&member_poll, iteration);
        member_poll_run(&member_poll, iteration);
        facts.leader_has_traffic = progress_leader_has_traffic(iteration, &memory->leader, &member_poll, &facts);
        facts.is_reached = reached_evaluate(&memory->reached, iteration, &member_poll);
        decision = orphan_decide(&memory->watch, orphan, &facts, usher->settings->orphan_after_ms);
    }
    if (decision.action == PROMOTE_NOW)
        promote(memory, iteration, orphan);
}

const struct sidecar_task task_orphan = {run_orphan, NULL, sizeof(struct orphan_memory)};

/* --- a learner that never started --- */
/* Warns about a learner that was added but never started, because it blocks the next join. Every voter's sidecar logs
 * the warning, since any of the others may be down. Only the leader's sidecar emits the event. */

struct blocker_memory {
    struct member_id reported; /* the learner that was reported */
};

static void run_blocker(void *own, const struct iteration *iteration)
{
    struct blocker_memory *memory = own;
    struct usher *usher = iteration->usher;
    const struct learner_watch *watch = &usher->other_learner;
    char text[LEARNER_TEXT_BYTES];
    struct message message;

    if (!member_id_is_known(watch->id) || watch->is_started) {
        memory->reported = (struct member_id){0};
        return;
    }
    if (member_id_equals(memory->reported, watch->id) || iteration->membership != MEMBERSHIP_VOTER ||
        iteration_now_ms(iteration) - watch->since_ms < PROMOTE_STALLED_AFTER_MS)
        return;
    memory->reported = watch->id;
    usher_describe_learner(usher, text, sizeof text);
    message_set(&message, "a learner that never started blocks new members from joining");
    message_seen(&message, "%s", text);
    message_next(&message, "start its pod, or remove it with `etcd-usher remove-member %" PRIx64 "`", watch->id.value);
    log_message(LOG_LEVEL_WARN, NULL, &message);
    if (iteration_is_leader(iteration))
        usher_event(usher, true, "LearnerBlocks", &message);
}

const struct sidecar_task task_blocker = {run_blocker, NULL, sizeof(struct blocker_memory)};
