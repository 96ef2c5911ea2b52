#include "dead.h"

#include <string.h>

#include "usher/core/sidecar/member_owner.h"
#include "usher/join/apply.h"
#include "usher/join/ask_members.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"

enum {
    STATUS_MS = 1000,
    ROUNDS_IN_AFTER = 10,
    ROUND_LEAST_MS = 5000,
    ROUND_MOST_MS = 30 * 1000,
    PEER_METRICS_MS = 10 * 1000
};

bool dead_find_down(const struct iteration *iteration, bool only_ours, bool out_is_down[MEMBERS_MAX])
{
    const struct stateful_set_facts set = stateful_set_named(iteration->usher->settings->pod_name);
    const struct member_owners book = {
        .record = &iteration->usher->record, .set = &set, .peer_urls = &iteration->usher->settings->join.peer_urls};
    const struct usher *usher = iteration->usher;
    const struct member_list *list = &usher->view.list;
    struct member_answers answers;
    bool some_down = false;

    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        out_is_down[i] =
            !member_id_equals(member->id, iteration->id) && (!only_ours || member_owner_may_be_our_set(&book, member));
    }
    ask_members(usher->world, &usher->view, out_is_down, deadline_in_ms(STATUS_MS), &answers);
    for (size_t i = 0; i < list->count; i++) {
        out_is_down[i] &= answers.address[i] == NULL;
        some_down |= out_is_down[i];
    }
    return some_down;
}

static void log_decision(struct dead_removal *removal, enum reason reason)
{
    if (reason != removal->reported && reason != REASON_UNKNOWN)
        log_line(LOG_LEVEL_INFO, reason_name(reason), "%s: %s", removal->name, reason_sentence(reason));
    removal->reported = reason;
}

static void report_removed(struct dead_removal *removal, const struct dead_kind *kind,
                           const struct iteration *iteration, struct member_id id, const char *name)
{
    char hex[ID_TEXT_BYTES];
    struct message message;

    removal->asked = (struct member_id){0};
    iteration->usher->counters.removals++;
    id_to_hex(id.value, hex);
    message_set(&message, "member %s (%.200s) was removed: %s", hex, name, kind->why);
    usher_warn(iteration->usher, kind->remove, kind->event, message.text);
}

static void remove_dead(struct dead_removal *removal, const struct dead_kind *kind, const struct iteration *iteration,
                        struct member_id target)
{
    struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    struct etcd_answer answer = {0};
    char hex[ID_TEXT_BYTES];

    id_to_hex(target.value, hex);
    world->etcd.remove(world->self, usher->settings->local_endpoint, target, deadline_in_ms(WRITE_CALL_MS), &answer);
    if (answer.outcome != CALL_OK) {
        log_line(LOG_LEVEL_INFO, reason_name(kind->remove), "removing member %s failed: %s", hex, answer.message);
        if (answer.outcome == CALL_UNKNOWN) {
            removal->asked = target;
            memcpy(removal->asked_name, removal->name, sizeof removal->name);
        }
        return;
    }
    removal->watch = (struct dead_watch){0}; /* one removal at a time: the next member's timer starts now */
    report_removed(removal, kind, iteration, target, removal->name);
}

static void set_due(struct dead_removal *removal, const struct iteration *iteration, bool is_due)
{
    removal->is_due = is_due;
    iteration_set_wide_poll(iteration, is_due);
}

/* Runs when a removal is due. Reads the peer metrics twice, polling all members meanwhile, and then checks everything
 * again right before the removal. */
static void read_peer_metrics(struct dead_removal *removal, const struct dead_kind *kind,
                              const struct iteration *iteration, int64_t now_ms)
{
    struct usher *usher = iteration->usher;
    struct member_id asked = removal->watch.target, target = asked; /* the metrics are only about `asked` */
    bool is_second = peer_connectivity_is_second(&removal->gauge, asked, now_ms);
    enum peer_connectivity gauge = connectivity_watch_read(&removal->gauge, usher->world, &usher->view, asked,
                                                           deadline_in_ms(PEER_METRICS_READ_MS));
    struct dead_decision decision;

    if (gauge == CONNECTIVITY_CONNECTED && !is_second && kind->trusts_traffic_counter)
        gauge = CONNECTIVITY_UNKNOWN;
    set_due(removal, iteration, gauge == CONNECTIVITY_UNKNOWN && now_ms - removal->watch.seen_ms < PEER_METRICS_MS);
    if (gauge == CONNECTIVITY_CONNECTED)
        removal->watch = (struct dead_watch){0};
    if (gauge != CONNECTIVITY_DISCONNECTED)
        return;
    iteration_poll_again(iteration); /* the quorum rule needs a fresh member list */
    if ((kind->needs_record && !iteration_read_record(iteration)) || !kind->is_applicable(iteration))
        return;
    decision = kind->check(kind->memory, iteration, gauge, &target);
    log_decision(removal, decision.reason);
    if (decision.action == DEAD_REMOVE && member_id_equals(target, asked))
        remove_dead(removal, kind, iteration, target);
}

static int64_t round_ms(int64_t after_ms)
{
    int64_t part_ms = after_ms / ROUNDS_IN_AFTER;

    return part_ms < ROUND_LEAST_MS ? ROUND_LEAST_MS : part_ms > ROUND_MOST_MS ? ROUND_MOST_MS : part_ms;
}

void dead_run(struct dead_removal *removal, const struct dead_kind *kind, const struct iteration *iteration)
{
    int64_t now_ms = iteration_now_ms(iteration);
    struct dead_decision decision;
    struct member_id target;

    if (!kind->is_applicable(iteration)) {
        set_due(removal, iteration, false);
        return;
    }
    if (member_id_is_known(removal->asked) && member_list_find(&iteration->usher->view.list, removal->asked) == NULL)
        report_removed(removal, kind, iteration, removal->asked, removal->asked_name);
    if (kind->is_urgent && removal->again_at_ms > now_ms + ROUND_LEAST_MS)
        removal->again_at_ms = now_ms + ROUND_LEAST_MS;
    if (removal->is_due) {
        read_peer_metrics(removal, kind, iteration, now_ms);
        return;
    }
    if (removal->again_at_ms > now_ms)
        return;
    removal->again_at_ms = now_ms + round_ms(kind->is_urgent ? 0 : kind->after_ms);
    decision = kind->check(kind->memory, iteration, CONNECTIVITY_UNKNOWN, &target);
    log_decision(removal, decision.reason);
    set_due(removal, iteration, decision.action == DEAD_READ_PEER_METRICS);
}
