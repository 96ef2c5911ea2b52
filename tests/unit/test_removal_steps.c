/* Tests the turns of a scale-down. Each row states how its facts differ from a scale-down from five
 * healthy voters to three, in which we are etcd-4, and etcd-0 leads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "usher/core/sidecar/removal_steps.h"

enum { VOTERS = 5, CLUSTER = 0xc1 };

struct fixture {
    int64_t waited_ms;
    struct leave_facts leave;
    struct cluster_view view;
    struct set_record record;
    struct stateful_set_facts set;
};

static void we_are(struct fixture *f, int64_t ordinal)
{
    f->leave.ordinal = ordinal;
    f->leave.cluster.ours.value = (uint64_t)ordinal + 1;
}

static struct fixture *fixture_new(void)
{
    struct fixture *f = calloc(1, sizeof *f);

    if (f == NULL)
        abort();
    f->view.live = LIVE_REACHABLE;
    f->view.cluster.value = CLUSTER;
    f->view.list.count = f->view.endpoint_count = f->record.slot_count = VOTERS;
    f->record.state = RECORD_CLUSTER;
    f->set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd", .replicas = 3};
    f->leave = (struct leave_facts){
        .cluster = {.view = &f->view, .record = &f->record, .set = &f->set, .cluster = {CLUSTER}, .leader = {1}},
        .policy = LEAVE_PROVEN,
        .asked = LEAVE_ASKED_HOOK,
        .proof = PROOF_WILL_NOT_RETURN,
        .client_port_accepts = TRI_YES};
    for (size_t i = 0; i < VOTERS; i++) {
        f->view.list.members[i].id.value = f->view.endpoints[i].member.value = f->record.slots[i].id.value = i + 1;
        f->view.endpoints[i].cluster.value = CLUSTER;
        f->view.endpoints[i].state = ENDPOINT_SERVING;
        snprintf(f->record.slots[i].name, NAME_BYTES, "etcd-%zu", i);
    }
    we_are(f, 4);
    return f;
}

static void plain(struct fixture *f) { (void)f; }
static void second(struct fixture *f) { we_are(f, 3), f->waited_ms = 999; }
static void no_list(struct fixture *f) { second(f), f->view.live = LIVE_NO_QUORUM; }
static void first_is_gone(struct fixture *f) { second(f), f->view.list.count = 4; }
static void first_is_stuck(struct fixture *f) { second(f), f->waited_ms = 1000; }
static void stuck_slow_cluster(struct fixture *f) { first_is_stuck(f), f->leave.election_timeout_ms = 5000; }
static void third(struct fixture *f) { first_is_stuck(f), f->set.replicas = 2, we_are(f, 2); }
static void second_at_deadline(struct fixture *f) { second(f), f->leave.is_deadline_over = true; }
static void second_by_admin(struct fixture *f) { second(f), f->leave.asked = LEAVE_ASKED_ADMIN; }
static void higher_stay(struct fixture *f) { f->set.start = 2, we_are(f, 1), f->leave.cluster.leader.value = 0; }
static void we_lead(struct fixture *f) { f->leave.cluster.leader = f->leave.cluster.ours; }
static void leader_leaves(struct fixture *f) { f->leave.cluster.leader.value = 4; }
static void leader_leaves_later(struct fixture *f) { leader_leaves(f), f->set.is_ordered = true; }

static const struct {
    const char *name;
    void (*modify)(struct fixture *fixture);
    bool waits;
} rows[] = {
    {"the highest ordinal", plain, false},
    {"we still lead", we_lead, false},
    {"a higher ordinal goes first", second, true},
    {"no member list", no_list, false},
    {"it has been removed", first_is_gone, false},
    {"it is dead or stuck", first_is_stuck, false},
    {"it gets longer with a longer election timeout", stuck_slow_cluster, true},
    {"each member ahead gets its own time", third, true},
    {"nothing waits at the deadline", second_at_deadline, false},
    {"an admin command does not wait", second_by_admin, false},
    {"higher ordinals that stay are not waited for", higher_stay, false},
    {"a scaled-down leader transfers the leadership first", leader_leaves, true},
    {"with OrderedReady it terminates after us", leader_leaves_later, false},
};

static void each_row_gets_its_step(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fixture *fixture = fixture_new();
        bool waits;
        rows[i].modify(fixture);
        waits = removal_awaits_turn(&fixture->leave, fixture->waited_ms);
        free(fixture);
        if (waits != rows[i].waits)
            fail_msg("%s", rows[i].name);
    }
}

static void the_timeout_starts_at_an_election_timeout_and_doubles(void **state)
{
    (void)state;
    assert_int_equal(removal_timeout_ms(0, 0, 7000), 1000);
    assert_int_equal(removal_timeout_ms(2500, 0, 7000), 2500);
    assert_int_equal(removal_timeout_ms(1000, 2, 7000), 4000);
    assert_int_equal(removal_timeout_ms(1000, 3, 7000), 7000);
    assert_int_equal(removal_timeout_ms(1000, 1000, 7000), 7000);
    assert_int_equal(removal_timeout_ms(50000, 0, 7000), 7000);
}

static void only_a_follower_in_a_terminating_pod_is_killed(void **state)
{
    struct leave_facts facts = {
        .asked = LEAVE_ASKED_HOOK, .pod_is_deleted = TRI_YES, .cluster = {.ours = {1}, .leader = {2}}};
    struct leave_facts spared[] = {facts, facts, facts, facts};

    (void)state;
    assert_true(removal_kills_etcd(&facts));
    spared[0].asked = LEAVE_ASKED_ADMIN;
    spared[1].pod_is_deleted = TRI_UNKNOWN;
    spared[2].cluster.leader = facts.cluster.ours;
    spared[3].cluster.leader = (struct member_id){0};
    for (size_t i = 0; i < sizeof spared / sizeof spared[0]; i++)
        assert_false(removal_kills_etcd(&spared[i]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_row_gets_its_step),
                                       cmocka_unit_test(only_a_follower_in_a_terminating_pod_is_killed),
                                       cmocka_unit_test(the_timeout_starts_at_an_election_timeout_and_doubles)};
    return cmocka_run_group_tests_name("removal_steps", tests, NULL, NULL);
}
