/*
 * --leader-side=ours: transfers the leadership back to the site where the clients are. Makes no requests while the
 * leader is in our site, or in another site with the same setting.
 */
#include "usher/core/sidecar/leader_site_decision.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"
#include "usher/util/log.h"
#include "usher/util/text_parts.h"

enum { ASK_MS = 1000, TRANSFER_MS = 3000, ASK_AGAIN_MS = 15 * 1000, COOLDOWN_MS = 10 * 60 * 1000 };

struct memory {
    struct member_id leader; /* as last seen */
    uint64_t raft_term;
    int64_t since_ms; /* since when this leader and term have lasted */
    bool is_settled;  /* this leader may stay */
    bool is_warned;
    int64_t again_at_ms;
};

static bool can_lead(const struct turn *turn)
{
    return turn->usher->settings->wants_to_lead && turn->usher->world->told_ends != NULL &&
           turn->membership == MEMBERSHIP_VOTER && turn->own.has_quorum && iteration_is_listed(turn) &&
           !turn->is_stopping && !turn->standing.pod_ends;
}

static void watch(struct memory *memory, const struct turn *turn, int64_t now_ms)
{
    if (member_id_equals(memory->leader, turn->own.leader) && memory->raft_term == turn->own.raft_term)
        return;
    memory->leader = turn->own.leader;
    memory->raft_term = turn->own.raft_term;
    memory->since_ms = now_ms;
    memory->is_settled = memory->is_warned = false;
}

static enum lead_verdict judge(const struct memory *memory, const struct turn *turn, int64_t now_ms)
{
    struct usher *usher = turn->usher;
    struct leave_facts seen = {.view = &usher->view, .ours = turn->id, .cluster = turn->cluster};
    struct told_end told[MEMBERS_MAX] = {{.was_heard = false}};
    struct lead_facts facts = {.seen = &seen, .told = told, .led_for_ms = now_ms - memory->since_ms};

    iteration_poll_all(turn);
    seen.leader = turn->own.leader;
    observe_health(usher, &seen.health);
    usher->world->told_ends(usher->world->self, &usher->view.list, deadline_in_ms(ASK_MS), told);
    return lead_decide(&facts);
}

/* Only the leader can transfer the leadership. */
static void transfer_to_us(const struct turn *turn, struct member_id leader)
{
    struct usher *usher = turn->usher;
    const char *address = usher_address_of(usher, leader);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return;
    iteration_report(turn, "move-leader", REASON_LEAD_COMES_BACK, "");
    usher->world->move_leader(usher->world->self, address, turn->id, deadline_in_ms(TRANSFER_MS), &answer);
    if (answer.outcome == CALL_OK)
        usher->counters.leader_moves++;
    else
        log_warn("the leadership transfer to this member failed: %s", answer.message);
}

static void warn(struct memory *memory)
{
    if (!memory->is_warned)
        log_warn("not transferring the leadership to this site, although --leader-side=ours is set" TEXT_SEEN
                 "the leader's agent does not report whether its site has the same setting" TEXT_NEXT
                 "allow connections from here to that agent's --listen port (2383 by default)");
    memory->is_warned = true;
}

/* Pauses after every attempt, even a successful one: a site that keeps losing the leadership should not have it. */
static void take_turn(void *own, const struct turn *turn)
{
    struct memory *memory = own;
    int64_t now_ms = turn->usher->world->now_ms(turn->usher->world->self);
    enum lead_verdict verdict;

    if (!can_lead(turn)) {
        memory->leader.value = 0;
        return;
    }
    watch(memory, turn, now_ms);
    if (memory->is_settled || member_id_equals(memory->leader, turn->id) || now_ms - memory->since_ms < LEAD_CALM_MS ||
        now_ms < memory->again_at_ms)
        return;
    verdict = judge(memory, turn, now_ms);
    memory->is_settled = verdict == LEAD_STAYS;
    memory->again_at_ms = now_ms + (verdict == LEAD_COMES ? COOLDOWN_MS : ASK_AGAIN_MS);
    if (verdict == LEAD_UNTOLD)
        warn(memory);
    if (verdict == LEAD_COMES && member_id_equals(memory->leader, turn->own.leader))
        transfer_to_us(turn, memory->leader);
}

const struct duty duty_lead = {take_turn, NULL, sizeof(struct memory)};
