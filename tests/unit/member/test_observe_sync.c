/* Tests which voters count as in sync before a member is added as a voter. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "join_bench.h"
#include "member/join/observe_needs.h"
#include "scratch.h"
#include "usher/member/join/observe.h"

/* A voter's status. A voter with ID 0 does not respond. */
struct reported {
    uint64_t id, applied, leader;
};

static struct fake_world fake;
static struct usher usher;
static struct bench *bench;
static const struct reported *reported;

static void fake_statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                          struct etcd_status *out, bool *known)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        const struct reported *voter = &reported[addresses[i][strlen("http://")] - '0'];
        known[i] = voter->id != 0;
        out[i] = (struct etcd_status){
            .member = {voter->id}, .leader = {voter->leader}, .raft_index = 9000, .raft_applied_index = voter->applied};
    }
}

/* Three members of etcd 3.3, and a pod that is none of them. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.members.read_statuses = fake_statuses;
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, NULL);
    bench = bench_new();
    usher.view = fake.view;
    for (size_t i = 0; i < 3; i++) {
        bench_set(usher.view.list.members[i].version, VERSION_BYTES, "3.3.27");
        usher.view.list.members[i].was_asked_version = true;
    }
    usher.facts = bench->facts;
    usher.facts.view = &usher.view;
    return 0;
}

static int tear_down(void **state)
{
    free(bench);
    return scratch_remove(state);
}

static void only_caught_up_voters_with_a_leader_are_in_sync(void **state)
{
    static const struct {
        const char *name;
        struct reported reported[3];
        size_t in_sync;
    } rows[] = {
        {"all", {{1, 9000, 1}, {2, 9000, 1}, {3, 9000, 1}}, 3},
        {"a voter may lag by a few entries while clients write", {{1, 8000, 1}, {2, 7999, 1}, {3, 9000, 1}}, 2},
        {"a voter must have a leader", {{1, 9000, 1}, {2, 9000, 0}, {3, 9000, 1}}, 2},
        {"a voter without a leader may have the highest index", {{1, 7000, 1}, {2, 9000, 0}, {3, 7000, 1}}, 0},
        {"a voter must respond", {{1, 9000, 1}, {0, 0, 0}, {0, 0, 0}}, 1},
        {"a voter must respond with its own ID", {{1, 9000, 1}, {2, 9000, 1}, {2, 9000, 1}}, 2},
        {"no voter responds", {{0, 0, 0}, {0, 0, 0}, {0, 0, 0}}, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        reported = rows[i].reported;
        usher.facts.sync_is_asked = false; /* each poll starts with fresh facts */
        observe_needed_facts(&usher, JOIN_FACT_SYNC - 1);
        if (!usher.facts.sync_is_asked || usher.facts.voters_in_sync != rows[i].in_sync)
            fail_msg("%s: %zu are in sync", rows[i].name, usher.facts.voters_in_sync);
    }
}

/* A learner does not vote, so adding it does not raise the quorum. */
static void sync_is_not_checked_before_adding_a_learner(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        bench_set(usher.view.list.members[i].version, VERSION_BYTES, "3.5.21");
    reported = NULL;
    observe_needed_facts(&usher, JOIN_FACT_SYNC - 1);
    assert_false(usher.facts.sync_is_asked);
    assert_int_equal(join_decide(&usher.facts).reason, REASON_ADD_LEARNER);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    static const struct CMUnitTest tests[] = {TEST(only_caught_up_voters_with_a_leader_are_in_sync),
                                              TEST(sync_is_not_checked_before_adding_a_learner)};
    return cmocka_run_group_tests_name("observe_sync", tests, NULL, NULL);
}
