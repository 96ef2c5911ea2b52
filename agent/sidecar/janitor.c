/*
 * The janitor (--janitor-after): the leader's sidecar removes any dead member. It requests every member's status a few
 * times in that period, and never calls the Kubernetes API.
 */
#include <stdio.h>

#include "dead.h"
#include "usher/core/sidecar/janitor_decision.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"

struct memory {
    struct dead_removal removal;
    struct ear ear; /* peer traffic counters from the last check */
};

static bool is_applicable(const struct turn *turn)
{
    const struct usher *usher = turn->usher;

    return usher->settings->janitor_after_ms > 0 && turn->membership == MEMBERSHIP_VOTER && turn->own.answered &&
           turn->own.has_quorum && member_id_equals(turn->own.leader, turn->id) && !turn->is_stopping &&
           !turn->standing.other_cluster_is_recorded && cluster_id_equals(usher->view.cluster, turn->cluster);
}

/* An unresponsive member counts as down only if our etcd has also received no traffic from it since the last check. */
static void check_peer_traffic(struct memory *memory, const struct turn *turn, bool is_down[MEMBERS_MAX])
{
    const struct world *world = turn->usher->world;
    const char *own = turn->usher->settings->local_endpoint;
    const struct member_list *list = &turn->usher->view.list;
    struct ear before = memory->ear;

    memory->ear = (struct ear){.raft_term = turn->own.raft_term};
    for (size_t i = 0; i < list->count; i++) {
        struct member_id id = list->members[i].id;
        struct gauge_reading reading = {0};
        if (!is_down[i])
            continue;
        world->gauges(world->self, &own, 1, id, deadline_in_ms(GAUGE_READ_MS), &reading);
        is_down[i] = ear_heard_nothing(&before, turn->own.raft_term, id, &reading);
        ear_note(&memory->ear, id, &reading);
    }
}

static struct dead_decision check(void *own, const struct turn *turn, enum gauge_verdict gauge,
                                  struct member_id *out_target)
{
    struct memory *memory = own;
    struct usher *usher = turn->usher;
    struct janitor_facts facts = {
        .dead = {.view = &usher->view, .gauge = gauge, .now_ms = usher->world->now_ms(usher->world->self)},
        .ours = turn->id,
        .leader = turn->own.leader,
        .min_voters = usher->settings->min_voters};

    dead_find_down(turn, false, facts.is_down);
    check_peer_traffic(memory, turn, facts.is_down);
    *out_target = janitor_choose(&memory->removal.watch, &facts);
    if (gauge == GAUGE_DOWN)
        observe_health(usher, &facts.dead.health);
    return janitor_decide(&memory->removal.watch, *out_target, &facts, usher->settings->janitor_after_ms);
}

static void name_member(const void *own, const struct turn *turn, struct member_id target, char out_name[NAME_BYTES])
{
    const struct member *member = member_list_find(&turn->usher->view.list, target);

    (void)own;
    snprintf(out_name, NAME_BYTES, "%s", member == NULL || member->name[0] == '\0' ? "no name" : member->name);
}

static bool read_nothing(const struct turn *turn)
{
    (void)turn;
    return true;
}

static void take_turn(void *own, const struct turn *turn)
{
    struct memory *memory = own;
    const struct dead_kind kind = {
        .memory = memory,
        .is_applicable = is_applicable,
        .read_again = read_nothing,
        .check = check,
        .name = name_member,
        .why = "it was unreachable for longer than --janitor-after",
        .event = "DeadMemberRemoved",
        .remove = REASON_JANITOR_REMOVE,
        .after_ms = turn->usher->settings->janitor_after_ms,
    };

    dead_run(&memory->removal, &kind, turn);
}

const struct duty duty_janitor = {take_turn, NULL, sizeof(struct memory)};
