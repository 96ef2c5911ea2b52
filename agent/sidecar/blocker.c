/* Warns about a learner that was added but never started, because it blocks the next join. Every voter's sidecar logs
 * the warning, since any of the others may be down. Only the leader's sidecar emits the event. */
#include "usher/core/sidecar/promote_decision.h"
#include "usher/sidecar/task.h"

struct memory {
    struct member_id reported; /* the learner that was reported */
};

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;
    struct usher *usher = iteration->usher;
    const struct learner_watch *watch = &usher->other_learner;
    char text[LEARNER_TEXT_BYTES], hex[ID_TEXT_BYTES];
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
    id_to_hex(watch->id.value, hex);
    message_set(&message, "a learner that never started blocks new members from joining");
    message_seen(&message, "%s", text);
    message_next(&message, "start its pod, or remove it with `etcd-usher remove-member %s`", hex);
    log_message(LOG_LEVEL_WARN, NULL, &message);
    if (iteration_is_leader(iteration))
        usher_event(usher, true, "LearnerBlocks", message.text);
}

const struct sidecar_task task_blocker = {run_iteration, NULL, sizeof(struct memory)};
