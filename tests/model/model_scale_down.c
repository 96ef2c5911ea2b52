/* Checks a scale-down in which any agent may fail, for every cluster of up to seven voters. The agent of etcd-0 stands
 * for all that stay: they decide alike, but may choose different targets at the same moment. */
#include <stdio.h>
#include <string.h>

#include "member/tasks/rules/removal_steps.h"
#include "member/tasks/rules/scale_down_decision.h"
#include "rules.h"

enum { FIRST_ID = 0xa0, CLUSTER = 0xc1, VOTERS_MAX = 7, LONG_MS = 3600 * 1000 };

static struct {
    unsigned listed, serving; /* sets of ordinals, one bit each */
    int replicas;
    struct cluster_view view;
    struct set_record record;
    struct stateful_set_facts set;
    struct cluster_facts cluster;
} s;

static bool has(unsigned ordinals, int ordinal) { return (ordinals >> ordinal & 1U) != 0; }
static struct member_id id_of(int ordinal) { return (struct member_id){FIRST_ID + (uint64_t)ordinal}; }
static bool has_quorum(unsigned voters)
{
    return 2 * __builtin_popcount(voters & s.serving) > __builtin_popcount(voters);
}

static void describe(const void *unused)
{
    (void)unused;
    printf("listed %#x, serving %#x, replicas %d\n", s.listed, s.serving, s.replicas);
}

static void add_voter(int ordinal)
{
    size_t at = s.view.list.count++;
    struct record_slot *slot = &s.record.slots[s.record.slot_count++];

    s.view.list.members[at] = (struct member){.id = id_of(ordinal), .client_urls.count = 1};
    slot->id = id_of(ordinal);
    snprintf(slot->name, NAME_BYTES, "etcd-%d", ordinal);
    s.cluster.health.is_healthy[at] = has(s.serving, ordinal);
    if (has(s.serving, ordinal))
        s.view.endpoints[s.view.endpoint_count++] =
            (struct endpoint_view){.state = ENDPOINT_SERVING, .cluster = {CLUSTER}, .member = id_of(ordinal)};
}

static void build(unsigned listed)
{
    s.listed = listed;
    s.view.list.count = s.view.endpoint_count = s.record.slot_count = 0;
    s.view.live = has_quorum(listed) ? LIVE_REACHABLE : LIVE_UNKNOWN;
    s.view.cluster.value = s.record.cluster.value = CLUSTER;
    s.record.state = RECORD_CLUSTER;
    s.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd", .uid = "set", .replicas = s.replicas};
    s.cluster = (struct cluster_facts){.view = &s.view,
                                       .cluster = {CLUSTER},
                                       .ours = id_of(0),
                                       .leader = id_of(0),
                                       .record = &s.record,
                                       .set = &s.set};
    for (int ordinal = 0; ordinal < VOTERS_MAX; ordinal++)
        if (has(listed, ordinal))
            add_voter(ordinal);
}

static bool is_removed_by_another(int ordinal, bool is_terminating)
{
    const struct scale_down_facts facts = {
        .cluster = s.cluster,
        .policy = LEAVE_PROVEN,
        .our_uid = "ours",
        .own_pod = {.answer = API_FOUND, .uid = "ours", .set_name = "etcd", .set_uid = "set"},
        .target = id_of(ordinal),
        .pod = {.answer = API_FOUND, .is_deleted = is_terminating, .set_uid = "set", .ordinal = ordinal},
        .may_remove_dead = true};

    return scale_down_decide(&facts).action == SCALE_DOWN_REMOVE;
}

static bool removes_itself(int ordinal)
{
    struct leave_facts facts = {.cluster = s.cluster,
                                .policy = LEAVE_PROVEN,
                                .asked = LEAVE_ASKED_HOOK,
                                .proof = s.replicas == 0        ? PROOF_PAUSED
                                         : ordinal < s.replicas ? PROOF_NONE
                                                                : PROOF_WILL_NOT_RETURN,
                                .ordinal = ordinal};

    facts.cluster.ours = id_of(ordinal);
    return leave_decide(&facts).action == LEAVE_REMOVE && !removal_awaits_turn(&facts, LONG_MS);
}

/* All agents decide on the same member list, and etcd applies any subset of their removals. */
static void check_simultaneous_removals(void)
{
    unsigned removed = 0;

    for (int ordinal = 0; has(s.listed, ordinal); ordinal++) {
        rule_check(SCALE_DOWN_PROVEN, !is_removed_by_another(ordinal, false), describe, NULL);
        if (s.replicas == 0 || ordinal < s.replicas)
            rule_check(SCALE_DOWN_PROVEN, !is_removed_by_another(ordinal, true), describe, NULL);
        if (is_removed_by_another(ordinal, true) || removes_itself(ordinal))
            removed |= 1U << ordinal;
    }
    for (unsigned applied = removed; applied != 0; applied = (applied - 1) & removed)
        rule_check(SCALE_DOWN_TOGETHER, has_quorum(s.listed & ~applied), describe, NULL);
}

static void check_completion(void)
{
    unsigned staying = (1U << s.replicas) - 1;

    if (!has_quorum(s.listed) || !has_quorum(staying))
        return;
    for (int round = 0; round < VOTERS_MAX; round++)
        for (int ordinal = VOTERS_MAX - 1; ordinal > 0; ordinal--)
            if (is_removed_by_another(ordinal, true))
                build(s.listed & ~(1U << ordinal));
    rule_check(SCALE_DOWN_COMPLETES, s.listed == staying, describe, NULL);
}

void model_scale_down(void)
{
    for (int voters = 1; voters <= VOTERS_MAX; voters++)
        for (s.serving = 1; s.serving < 1U << voters; s.serving += 2)
            for (s.replicas = 0; s.replicas <= voters; s.replicas++) {
                build((1U << voters) - 1);
                rules_states++;
                check_simultaneous_removals();
                check_completion();
            }
}
