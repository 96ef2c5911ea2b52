/* --leader-side=ours: transfers the leadership back to the site where the clients are. Makes no requests while the
 * leader is in our site, or in another site with the same setting. */
#include "maintain/rules/leader_site_decision.h"
#include "usher/maintain/entry_points.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/task.h"

enum { ASK_MS = 1000, TRANSFER_MS = 1500, ASK_AGAIN_MS = 15 * 1000 };

struct leader_site_memory {
    struct member_id leader; /* as last seen */
    uint64_t raft_term;
    int64_t since_ms; /* since when this leader and term have lasted */
    bool is_settled;  /* this leader may stay */
    bool is_warned;
    int64_t again_at_ms;
};

static bool can_lead(const struct iteration *iteration)
{
    return iteration->usher->settings->wants_to_lead && iteration_is_serving_voter(iteration) &&
           iteration_is_listed(iteration) && !iteration->is_stopping && !iteration->state.pod_is_terminating;
}

static void watch(struct leader_site_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    if (member_id_equals(memory->leader, iteration->own.leader) && memory->raft_term == iteration->own.raft_term)
        return;
    memory->leader = iteration->own.leader;
    memory->raft_term = iteration->own.raft_term;
    memory->since_ms = now_ms;
    memory->is_settled = memory->is_warned = false;
}

static enum leader_site_verdict decide(const struct leader_site_memory *memory, const struct iteration *iteration,
                                       int64_t now_ms)
{
    struct usher *usher = iteration->usher;
    struct cluster_facts seen = iteration_poll_all(iteration);
    struct agent_report reports[MEMBERS_MAX];
    struct leader_site_facts facts = {.seen = &seen, .reports = reports, .leader_stable_ms = now_ms - memory->since_ms};

    survey_agents(usher->world, &usher->view.list, usher_deadline(usher, ASK_MS), reports);
    return leader_site_decide(&facts);
}

/* Only the leader can transfer the leadership. */
static void transfer_to_us(const struct iteration *iteration, struct member_id leader)
{
    struct usher *usher = iteration->usher;
    const char *address = usher_address_of(usher, leader);
    struct etcd_answer answer = {0};

    if (address == NULL)
        return;
    iteration_report(iteration, "move-leader", REASON_LEAD_COMES_BACK, NULL);
    usher->world->etcd.move_leader(usher->world->self, address, iteration->id, usher_deadline(usher, TRANSFER_MS),
                                   &answer);
    if (answer.outcome == CALL_OK)
        usher->counters.leader_moves++;
    else
        log_warn("the leadership transfer to this member failed: %s", answer.message);
}

static void warn_once(struct leader_site_memory *memory)
{
    struct message message;

    if (memory->is_warned)
        return;
    memory->is_warned = true;
    message_set(&message, "not transferring the leadership to this site, although --leader-side=ours is set");
    message_seen(&message, "the leader's agent does not report whether its site has the same setting");
    message_next(&message, "allow connections from here to that agent's --listen port (2383 by default)");
    log_message(LOG_LEVEL_WARN, NULL, &message);
}

/* Pauses after every attempt, even a successful one: a site that keeps losing the leadership should not have it. */
static void run_iteration(void *own, const struct iteration *iteration)
{
    struct leader_site_memory *memory = own;
    int64_t now_ms = iteration_now_ms(iteration);
    enum leader_site_verdict verdict;

    if (!can_lead(iteration)) {
        memory->leader.value = 0;
        return;
    }
    watch(memory, iteration, now_ms);
    if (memory->is_settled || member_id_equals(memory->leader, iteration->id) ||
        now_ms - memory->since_ms < LEADER_SITE_STABLE_MS || now_ms < memory->again_at_ms)
        return;
    verdict = decide(memory, iteration, now_ms);
    memory->is_settled = verdict == LEADER_SITE_KEEP;
    memory->again_at_ms = now_ms + (verdict == LEADER_SITE_TRANSFER ? LEADER_TRANSFER_PAUSE_MS : ASK_AGAIN_MS);
    if (verdict == LEADER_SITE_UNREPORTED)
        warn_once(memory);
    if (verdict == LEADER_SITE_TRANSFER && member_id_equals(memory->leader, iteration->own.leader))
        transfer_to_us(iteration, memory->leader);
}

const struct sidecar_task task_leader_site = {run_iteration, NULL, sizeof(struct leader_site_memory)};
