/* The parts of Raft that an agent can observe: the leader, the commit index, and the length of each member's log.
 * Configuration changes are committed entries, and are checked as in etcd 3.5 (server/etcdserver/server.go:
 * AddMember, PromoteMember, RemoveMember; membership/cluster.go). */
#include "sim.h"

#include <string.h>

enum { HEALTH_MS = 5000, ELECTION_MS = 1000, LATE_FOR_MS = 10000 };
enum { VOTER_ENTRIES_A_S = 100000, WRITES_A_S = 100, SNAPSHOT_LAG_PERCENT = 90 };

struct sim_etcd sim_etcd;
struct sim_cluster *const first_cluster = &sim_etcd.clusters[0];

void etcd_init(void)
{
    memset(&sim_etcd, 0, sizeof sim_etcd);
    for (int i = 0; i < CLUSTERS_MAX; i++)
        sim_etcd.clusters[i].leader = -1;
    for (int i = 0; i < SLOTS; i++)
        for (int j = 0; j < SLOTS; j++)
            sim_etcd.linked_since_ms[i][j] = -1;
}

struct sim_member *etcd_member(struct member_id id)
{
    for (struct sim_cluster *cluster = sim_etcd.clusters; cluster < sim_etcd.clusters + sim_etcd.bootstrapped;
         cluster++)
        for (size_t i = 0; i < cluster->count; i++)
            if (member_id_equals(cluster->members[i].id, id))
                return &cluster->members[i];
    return NULL;
}

struct sim_cluster *etcd_cluster(struct cluster_id id)
{
    for (unsigned i = 0; i < sim_etcd.bootstrapped; i++)
        if (cluster_id_equals(sim_etcd.clusters[i].id, id))
            return &sim_etcd.clusters[i];
    return NULL;
}

struct sim_member *etcd_member_at(struct sim_cluster *cluster, int slot)
{
    for (size_t i = 0; i < cluster->count; i++)
        if (cluster->members[i].slot == slot)
            return &cluster->members[i];
    return NULL;
}

bool etcd_answers(int slot)
{
    const struct sim_process *process = &sim_etcd.processes[slot];
    return process->is_running && sim_now_ms() >= process->ports_at_ms;
}

int etcd_slot_running(struct member_id id)
{
    for (int slot = 0; slot < SLOTS; slot++)
        if (sim_etcd.processes[slot].is_running && member_id_equals(sim_etcd.processes[slot].id, id))
            return slot;
    return -1;
}

bool etcd_was_removed(struct member_id id)
{
    for (const struct sim_cluster *cluster = sim_etcd.clusters; cluster < sim_etcd.clusters + sim_etcd.bootstrapped;
         cluster++)
        for (size_t i = 0; i < cluster->removed_count; i++)
            if (member_id_equals(cluster->removed[i], id))
                return true;
    return false;
}

static struct sim_log *log_of(struct member_id id)
{
    for (size_t i = sim_etcd.log_count; i-- > 0;)
        if (sim_etcd.logs[i].id.value == id.value)
            return &sim_etcd.logs[i];
    if (sim_etcd.log_count == REMOVED_MAX)
        rules_broken("%d members were added", REMOVED_MAX);
    sim_etcd.logs[sim_etcd.log_count] = (struct sim_log){.id = id};
    return &sim_etcd.logs[sim_etcd.log_count++];
}

int64_t *etcd_logged(struct member_id id) { return &log_of(id)->logged; }
int64_t *etcd_applied(struct member_id id) { return &log_of(id)->applied; }
uint64_t etcd_revision(struct sim_data data) { return (uint64_t)(data.cluster->base_revision + data.index); }

struct sim_data etcd_data(int slot)
{
    return (struct sim_data){sim_etcd.processes[slot].cluster, *etcd_applied(sim_etcd.processes[slot].id)};
}

static bool are_linked(int a, int b) { return etcd_answers(a) && etcd_answers(b) && (a == b || pods_are_linked(a, b)); }

static size_t voter_count(const struct sim_cluster *cluster)
{
    size_t voters = 0;

    for (size_t i = 0; i < cluster->count; i++)
        voters += cluster->members[i].is_learner ? 0 : 1;
    return voters;
}

static bool is_voter(int slot)
{
    const struct sim_member *member = etcd_member(sim_etcd.processes[slot].id);
    return member != NULL && !member->is_learner;
}

/* Counts the voters that have been connected to the process at `slot` since `since_ms`, including itself. */
static size_t voters_linked(int slot, int64_t since_ms)
{
    const struct sim_cluster *cluster = sim_etcd.processes[slot].cluster;
    size_t linked = 0;

    for (size_t i = 0; i < cluster->count; i++) {
        int other = etcd_slot_running(cluster->members[i].id);
        if (cluster->members[i].is_learner || other < 0)
            continue;
        if (other == slot ||
            (sim_etcd.linked_since_ms[slot][other] >= 0 && sim_etcd.linked_since_ms[slot][other] <= since_ms))
            linked++;
    }
    return linked;
}

bool etcd_has_quorum(int slot)
{
    const struct sim_cluster *cluster = sim_etcd.processes[slot].cluster;

    return etcd_answers(slot) && cluster->leader >= 0 && sim_etcd.processes[cluster->leader].cluster == cluster &&
           are_linked(slot, cluster->leader) && etcd_member(sim_etcd.processes[slot].id) != NULL;
}

bool etcd_voters_healthy(const struct sim_cluster *cluster)
{
    return cluster->leader >= 0 && sim_etcd.processes[cluster->leader].cluster == cluster &&
           voters_linked(cluster->leader, sim_now_ms()) == voter_count(cluster);
}

static void note_links(void)
{
    for (int i = 0; i < SLOTS; i++)
        for (int j = 0; j < SLOTS; j++) {
            int64_t *since_ms = &sim_etcd.linked_since_ms[i][j];
            if (i == j || !are_linked(i, j))
                *since_ms = -1;
            else if (*since_ms < 0)
                *since_ms = sim_now_ms();
        }
}

static bool can_lead(const struct sim_cluster *cluster, int slot)
{
    int64_t logged;
    size_t votes = 0;

    if (!etcd_answers(slot) || sim_etcd.processes[slot].cluster != cluster || !is_voter(slot))
        return false;
    logged = *etcd_logged(sim_etcd.processes[slot].id);
    for (size_t i = 0; i < cluster->count; i++) {
        int other = etcd_slot_running(cluster->members[i].id);
        if (!cluster->members[i].is_learner && other >= 0 && are_linked(slot, other) &&
            *etcd_logged(cluster->members[i].id) <= logged)
            votes++;
    }
    return votes > voter_count(cluster) / 2;
}

static void set_leader(struct sim_cluster *cluster, int slot)
{
    cluster->leader = slot;
    cluster->leader_since_ms = sim_now_ms();
    cluster->term++;
    if (slot >= 0 && *etcd_logged(sim_etcd.processes[slot].id) < cluster->commit)
        rules_broken("I12: a leader was elected that lacks acknowledged writes");
}

bool etcd_move_leader(struct sim_cluster *cluster, struct member_id to)
{
    int slot = etcd_slot_running(to);

    if (slot < 0 || sim_etcd.processes[slot].cluster != cluster || !is_voter(slot) || cluster->leader < 0 ||
        !are_linked(slot, cluster->leader) || *etcd_logged(to) < *etcd_logged(sim_etcd.processes[cluster->leader].id))
        return false;
    set_leader(cluster, slot);
    sim_counts.leader_transfers++;
    return true;
}

static void elect(struct sim_cluster *cluster)
{
    int first = (int)rng_between(0, SLOTS - 1);

    if (cluster->leader >= 0 &&
        (!etcd_answers(cluster->leader) || sim_etcd.processes[cluster->leader].cluster != cluster ||
         !is_voter(cluster->leader) || voters_linked(cluster->leader, sim_now_ms()) <= voter_count(cluster) / 2)) {
        cluster->leader = -1;
        cluster->leader_lost_ms = sim_now_ms();
    }
    if (cluster->leader >= 0 || sim_now_ms() - cluster->leader_lost_ms < ELECTION_MS)
        return;
    for (int i = 0; i < SLOTS; i++)
        if (can_lead(cluster, (first + i) % SLOTS)) {
            set_leader(cluster, (first + i) % SLOTS);
            return;
        }
}

static void commit_what_a_majority_has(struct sim_cluster *cluster)
{
    int64_t best = cluster->commit;

    for (size_t i = 0; i < cluster->count; i++) {
        int64_t candidate = *etcd_logged(cluster->members[i].id);
        size_t have = 0;
        for (size_t j = 0; j < cluster->count; j++)
            have += !cluster->members[j].is_learner && *etcd_logged(cluster->members[j].id) >= candidate ? 1 : 0;
        if (have > voter_count(cluster) / 2 && candidate > best)
            best = candidate;
    }
    cluster->commit = best;
}

static void apply_committed(const struct sim_cluster *cluster, struct member_id id)
{
    struct sim_log *log = log_of(id);

    log->applied = log->logged < cluster->commit ? log->logged : cluster->commit;
}

static void replicate(struct sim_cluster *cluster, int64_t step_ms)
{
    int leader = cluster->leader;
    int64_t *head;

    if (leader < 0)
        return;
    head = etcd_logged(sim_etcd.processes[leader].id);
    *head += WRITES_A_S * step_ms / 1000;
    for (size_t i = 0; i < cluster->count; i++) {
        struct sim_member *member = &cluster->members[i];
        int slot = etcd_slot_running(member->id);
        int64_t *logged = etcd_logged(member->id),
                rate = member->is_learner ? rng_between(500, 20000) : VOTER_ENTRIES_A_S;
        if (slot < 0 || !are_linked(leader, slot))
            continue;
        *logged = *logged + rate * step_ms / 1000 < *head ? *logged + rate * step_ms / 1000 : *head;
        member->is_started = member->is_started || *logged >= member->added_at_index;
        apply_committed(cluster, member->id); /* a follower learns of a commit with the next message */
        sim_etcd.processes[slot].is_mute = false;
        sim_etcd.received[leader][slot]++;
        sim_etcd.received[slot][leader]++;
    }
    commit_what_a_majority_has(cluster);
    apply_committed(cluster, sim_etcd.processes[leader].id);
}

/* etcd learns from its peers that it was removed, and exits. */
static void stop_removed(const struct sim_cluster *cluster)
{
    for (int slot = 0; slot < SLOTS; slot++)
        if (sim_etcd.processes[slot].is_running && sim_etcd.processes[slot].cluster == cluster &&
            etcd_was_removed(sim_etcd.processes[slot].id) && cluster->leader >= 0 && are_linked(slot, cluster->leader))
            etcd_stop(slot);
}

static void apply_late(struct sim_cluster *cluster)
{
    for (size_t i = 0; i < LATE_MAX; i++) {
        struct late_change *late = &cluster->late[i];
        if (late->change == 0 || sim_now_ms() < late->at_ms)
            continue;
        if (cluster->leader >= 0)
            etcd_change(cluster->leader, late->change, late->id, late->slot, late->asked_by, true);
        if (cluster->leader >= 0 || sim_now_ms() - late->at_ms > LATE_FOR_MS)
            late->change = 0;
    }
}

static bool has_process(const struct sim_cluster *cluster)
{
    for (int slot = 0; slot < SLOTS; slot++)
        if (sim_etcd.processes[slot].cluster == cluster)
            return true;
    return false;
}

void etcd_tick(int64_t step_ms)
{
    note_links();
    for (struct sim_cluster *cluster = first_cluster;
         cluster == first_cluster || cluster < sim_etcd.clusters + sim_etcd.bootstrapped; cluster++) {
        if (sim_has_restores && cluster->leader < 0 && !has_process(cluster))
            continue;
        elect(cluster);
        replicate(cluster, step_ms);
        apply_late(cluster);
        stop_removed(cluster);
    }
}

static void apply_add(struct sim_cluster *cluster, int peer_slot, struct etcd_answer *answer)
{
    struct sim_member *member = &cluster->members[cluster->count++];
    int64_t *head = etcd_logged(sim_etcd.processes[cluster->leader].id);

    *member = (struct sim_member){.id = {rng_next() | 1},
                                  .slot = peer_slot,
                                  .is_learner = true,
                                  .added_at_index = ++*head,
                                  .added_at_ms = sim_now_ms()};
    answer->added = member->id;
    sim_counts.adds++;
    sim_trace("etcd: slot %d was added as %llx", peer_slot, (unsigned long long)member->id.value);
}

static void apply_remove(struct sim_cluster *cluster, struct sim_member *member, int asked_by)
{
    struct sim_member removed = *member;

    rules_removed(member, asked_by);
    memmove(member, member + 1, (size_t)(&cluster->members[cluster->count] - (member + 1)) * sizeof *member);
    cluster->count--;
    cluster->removed[cluster->removed_count++] = removed.id;
    sim_counts.removals++;
    sim_trace("etcd: %llx (slot %d) was removed, asked by slot %d", (unsigned long long)removed.id.value, removed.slot,
              asked_by);
    if (!removed.is_learner)
        rules_changed_voters(cluster, "a removal");
}

static size_t started_voters(const struct sim_cluster *cluster, struct member_id without)
{
    size_t started = 0;

    for (size_t i = 0; i < cluster->count; i++)
        started += !cluster->members[i].is_learner && cluster->members[i].is_started &&
                   !member_id_equals(cluster->members[i].id, without);
    return started;
}

static enum etcd_refusal refuse_add(struct sim_cluster *cluster, int slot, int peer_slot)
{
    if (etcd_member_at(cluster, peer_slot) != NULL)
        return REFUSAL_PEER_URL_EXISTS;
    if (voters_linked(slot, sim_now_ms() - HEALTH_MS) != voter_count(cluster))
        return REFUSAL_UNHEALTHY_CLUSTER;
    return voter_count(cluster) != cluster->count ? REFUSAL_TOO_MANY_LEARNERS : REFUSAL_UNKNOWN;
}

static enum etcd_refusal refuse_promote(const struct sim_cluster *cluster, const struct sim_member *member)
{
    int64_t head = *etcd_logged(sim_etcd.processes[cluster->leader].id);

    if (member == NULL)
        return REFUSAL_MEMBER_NOT_FOUND;
    if (!member->is_learner)
        return REFUSAL_NOT_A_LEARNER;
    if (*etcd_logged(member->id) < head * SNAPSHOT_LAG_PERCENT / 100)
        return REFUSAL_LEARNER_NOT_READY;
    return started_voters(cluster, (struct member_id){0}) + 1 < (voter_count(cluster) + 1) / 2 + 1
               ? REFUSAL_NOT_ENOUGH_STARTED
               : REFUSAL_UNKNOWN;
}

static enum etcd_refusal refuse_remove(const struct sim_cluster *cluster, int slot, const struct sim_member *member)
{
    int target;

    if (member == NULL)
        return REFUSAL_MEMBER_NOT_FOUND;
    if (member->is_learner)
        return REFUSAL_UNKNOWN;
    if (started_voters(cluster, member->id) < (voter_count(cluster) - 1) / 2 + 1)
        return REFUSAL_NOT_ENOUGH_STARTED;
    target = etcd_slot_running(member->id);
    if (target < 0 || (target != slot && sim_etcd.linked_since_ms[slot][target] < 0))
        return REFUSAL_UNKNOWN; /* the member is down, so it is safe to remove */
    return voters_linked(slot, sim_now_ms() - HEALTH_MS) < 2 + (voter_count(cluster) - 1) / 2
               ? REFUSAL_UNHEALTHY_CLUSTER
               : REFUSAL_UNKNOWN;
}

/* A configuration change is a log entry. It is committed when a majority of the previous voters has the log up to
 * it. Returns false if the leader reaches too few of them. */
static bool commit_all(struct sim_cluster *cluster)
{
    int64_t head = *etcd_logged(sim_etcd.processes[cluster->leader].id);

    for (;;) {
        int64_t *next = NULL;
        size_t have = 0;
        for (size_t i = 0; i < cluster->count; i++) {
            const struct sim_member *member = &cluster->members[i];
            int64_t *logged = etcd_logged(member->id);
            int at = etcd_slot_running(member->id);
            if (member->is_learner)
                continue;
            if (*logged >= head)
                have++;
            else if (at >= 0 && are_linked(cluster->leader, at) && (next == NULL || *logged > *next))
                next = logged;
        }
        if (have > voter_count(cluster) / 2)
            break;
        if (next == NULL)
            return false;
        *next = head;
    }
    cluster->commit = head;
    return true;
}

struct etcd_answer etcd_change(int slot, enum change change, struct member_id id, int peer_slot, int asked_by,
                               bool is_applied)
{
    struct sim_cluster *cluster = sim_etcd.processes[slot].cluster;
    struct etcd_answer answer = {.outcome = CALL_REFUSED, .cluster = cluster->id, .message = "etcdserver: refused"};
    struct sim_member *member = etcd_member(id);

    if (member != NULL && member != etcd_member_at(cluster, member->slot)) /* of another cluster */
        member = NULL;
    answer.refusal = change == CHANGE_ADD       ? refuse_add(cluster, slot, peer_slot)
                     : change == CHANGE_PROMOTE ? refuse_promote(cluster, member)
                                                : refuse_remove(cluster, slot, member);
    if (answer.refusal != REFUSAL_UNKNOWN)
        return answer;
    answer.outcome = CALL_OK;
    answer.message[0] = '\0';
    if (!is_applied)
        return answer;
    if (!commit_all(cluster)) {
        answer.outcome = CALL_UNKNOWN;
        return answer;
    }
    if (change == CHANGE_ADD) {
        apply_add(cluster, peer_slot, &answer);
    } else if (change == CHANGE_REMOVE) {
        apply_remove(cluster, member, asked_by);
    } else {
        member->is_learner = false;
        cluster->voter_slots |= 1u << member->slot;
        sim_counts.promotions++;
        sim_trace("etcd: %llx (slot %d) is a voter now", (unsigned long long)id.value, member->slot);
        rules_changed_voters(cluster, "a promotion");
    }
    return answer;
}
