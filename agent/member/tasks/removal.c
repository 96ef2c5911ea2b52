/* Removes our own member: waits for our turn, and makes the call. */
#include <stdlib.h>

#include "leave.h"
#include "member/join/launcher_link.h"
#include "member/tasks/rules/removal_steps.h"
#include "usher/destructive/destructive.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/grace.h"
#include "usher/member/tasks/task.h"

enum { CALL_LEAST_MS = 1000, WATCH_MS = 1000, WATCH_EVERY_MS = 20, DRAIN_MS = 500, DRAIN_EVERY_MS = 2 };

void leaving_call_remove(struct leaving *leaving, const struct iteration *iteration, const char *address,
                         struct member_id id, struct etcd_answer *out)
{
    const struct world *world = iteration->usher->world;
    int64_t timeout_ms =
        removal_timeout_ms(observe_election_timeout_ms(iteration->usher), leaving->removal.unanswered, WRITE_CALL_MS);

    world->destructive->remove(world->self, address, id, grace_call_deadline(iteration, CALL_LEAST_MS, timeout_ms),
                               out);
    if (out->outcome == CALL_UNKNOWN)
        leaving->removal.unanswered++;
}

static void report_step(struct leaving *leaving, const struct iteration *iteration, const char *action,
                        enum reason reason)
{
    leaving->last.reason = reason;
    iteration_report(iteration, action, reason, NULL);
    if (leaving->removals_tried == 0)
        leaving_report_step(leaving, iteration, reason_sentence(reason));
}

/* A request that reaches a member after its removal fails. On SIGTERM, etcd finishes its requests and tells its clients
 * to reconnect. Our stream keeps it voting meanwhile, in case another member fails before the removal. */
static void drain_etcd(const struct iteration *iteration, const struct leave_facts *leave)
{
    const struct world *world = iteration->usher->world;
    const struct settings *settings = iteration->usher->settings;
    /* The decision to drain holds for as long as its member list is recent. */
    struct deadline deadline = deadline_in_ms(LEAVE_LIST_FRESH_MS - leave->list_age_ms);

    if (!etcd_stop_is_possible(settings->plan_dir))
        return;
    if (!world->etcd.hold_stream(world->self, settings->local_endpoint, deadline) ||
        !etcd_stop_request(settings->plan_dir)) {
        world->etcd.release_stream(world->self);
        log_warn("cannot drain etcd: it did not accept a stream or the signal; requests in progress may fail");
        return;
    }
    log_info("draining etcd: it sends its clients to the other members, and votes until it is removed");
    deadline = deadline_in_ms(DRAIN_MS);
    while (world->network.port_accepts(world->self, settings->local_endpoint, deadline) == TRI_YES &&
           !deadline_is_over(deadline))
        if (world->clock.wait(world->self, deadline_in_ms(DRAIN_EVERY_MS)))
            break;
}

/* A removed etcd fails every request for up to a second, and after SIGTERM it waits for open watches. Closing its
 * connections sends its clients to the other members at once, and nothing will read its data again. */
static void kill_removed_etcd(const struct iteration *iteration, const struct leave_facts *leave)
{
    if (!removal_kills_etcd(leave) || !etcd_kill_request(iteration->usher->settings->plan_dir))
        return;
    log_info("killed the removed etcd, so that its clients reconnect to the other members");
    iteration_again_in(iteration, 1);
}

/* Sends the removal through another member while our etcd runs: with two voters, there is no quorum once it stops. */
static void remove_ourselves(struct leaving *leaving, const struct iteration *iteration,
                             const struct leave_facts *leave)
{
    struct usher *usher = iteration->usher;
    const char *address = usher_some_voter(usher, iteration->id);
    struct etcd_answer answer = {0};
    struct usher_error err = {0};

    report_step(leaving, iteration, "remove", leaving->last.reason);
    leaving->removals_tried++;
    if (address == NULL) {
        log_warn("cannot remove this member yet: no other voter responds; retrying");
        return;
    }
    if (removal_drains_etcd(leave))
        drain_etcd(iteration, leave);
    leaving_call_remove(leaving, iteration, address, iteration->id, &answer);
    if (answer.outcome == CALL_OK || answer.outcome == CALL_UNKNOWN)
        iteration_change_state(iteration, MEMBER_STATE_REMOVAL_ASKED);
    if (answer.outcome == CALL_OK) {
        usher->counters.removals++;
        leaving->acknowledged_removal = iteration->id;
        /* Mark the data before our etcd learns of the removal, because the pod may terminate when etcd exits. */
        if (!apply_state_left(usher, iteration->cluster, iteration->id, &err))
            log_failure(LOG_LEVEL_ERROR, &err, "cannot mark the removed member's data as stale");
        kill_removed_etcd(iteration, leave);
    } else if (answer.refusal == REFUSAL_UNHEALTHY_CLUSTER) {
        leaving->removal.has_awaited_turn = false; /* the members ahead were probably refused too, and are not stuck */
        leaving_report_step(leaving, iteration,
                            "retrying the removal: etcd requires a quorum that has been connected for 5 s (etcdserver: "
                            "unhealthy cluster)");
    } else {
        leaving_report_step(leaving, iteration, answer.message);
    }
}

/* Returns once the leader's member list has changed, or after WATCH_MS. A poll would also reach the member ahead, whose
 * etcd panics on a status request that coincides with its removal. */
static void watch_member_list(const struct iteration *iteration, const struct leave_facts *leave)
{
    const struct world *world = iteration->usher->world;
    const char *address = usher_address_of(iteration->usher, leave->cluster.leader);
    struct deadline deadline = grace_call_deadline(iteration, WATCH_EVERY_MS, WATCH_MS);
    struct member_list *list = malloc(sizeof *list);
    struct cluster_id cluster;
    struct member_id from;

    while (list != NULL && address != NULL && deadline_left_ms(deadline) > 0 &&
           world->etcd.read_local_members(world->self, address, deadline, &cluster, &from, list) &&
           list->count == leave->cluster.view->list.count)
        if (world->clock.wait(world->self, deadline_in_ms(WATCH_EVERY_MS)))
            break;
    free(list);
}

static void await_turn(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *leave)
{
    if (!leaving->removal.has_awaited_turn)
        leaving->removal.turn_since_ms = iteration_now_ms(iteration);
    leaving->removal.has_awaited_turn = true;
    report_step(leaving, iteration, "wait", REASON_LEAVE_TURN);
    if (!removal_awaits_leader(leave)) /* the member list does not show a leadership transfer */
        watch_member_list(iteration, leave);
}

void leaving_remove(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *leave)
{
    const struct removal *removal = &leaving->removal;
    int64_t waited_ms = removal->has_awaited_turn ? iteration_now_ms(iteration) - removal->turn_since_ms : 0;

    if (removal_awaits_turn(leave, waited_ms))
        await_turn(leaving, iteration, leave);
    else
        remove_ourselves(leaving, iteration, leave);
}
