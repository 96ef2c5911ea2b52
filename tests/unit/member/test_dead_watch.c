/* Tests that automatic removal (the janitor and ghost tasks) removes dead members and never a live one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/member/entry_points.h"

enum { SECOND_MS = 1000, LAST = 3, AFTER_S = 60 };

static struct fake_world fake;
static struct sidecar sidecar;
static bool is_connected[LAST + 1]; /* to its peers, whether or not its client URL is reachable */
static bool metric_is_stale;
static uint64_t received_bytes[LAST + 1];

static void read_peer_metrics(void *self, const char *const *addresses, size_t count, struct member_id target,
                              struct deadline deadline, struct peer_metrics *out)
{
    (void)self;
    (void)addresses;
    (void)deadline;
    for (size_t i = 0; i < count; i++)
        out[i] = (struct peer_metrics){.was_read = true,
                                       .shows_connected = metric_is_stale || is_connected[target.value - 1],
                                       .has_received_bytes = true,
                                       .received_bytes = received_bytes[target.value - 1]};
}

/* Four voters. The last one is the member under test. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, LAST + 1);
    fake.settings.janitor_after_ms = AFTER_S * SECOND_MS;
    fake.settings.min_voters = 2;
    fake.members.read_peer_metrics = read_peer_metrics;
    fake_world_sidecar(&fake, &sidecar);
    metric_is_stale = false;
    for (size_t i = 0; i <= LAST; i++)
        is_connected[i] = true;
    return 0;
}

static void run_janitor(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        fake_world_take(&sidecar, &task_janitor);
        fake.jumped_ms += SECOND_MS;
        for (size_t k = 0; k <= LAST; k++)
            received_bytes[k] += is_connected[k] ? 1000 : 0;
    }
}

static void set_leading(bool leads)
{
    fake.view.endpoints[0].raft_term = ++sidecar.iteration.own.raft_term;
    for (size_t i = 0; i < fake.view.endpoint_count; i++)
        fake.view.endpoints[i].leader.value = leads ? 1 : 2;
    sidecar.iteration.own.leader = fake.view.endpoints[0].leader;
}

static void set_running(size_t index, bool is_up)
{
    fake.view.endpoint_count = is_up ? LAST + 1 : index; /* later members receive only status requests */
    sidecar.usher.view = fake.view;
    fake.answers_status[index] = is_connected[index] = is_up;
}

static void a_dead_member_is_removed_after_the_delay(void **state)
{
    (void)state;
    set_running(LAST, false);
    run_janitor(AFTER_S);
    assert_int_equal(fake.removals, 0);
    run_janitor(20);
    assert_int_equal(fake.removals, 1);
}

/* The member is down for 8 s, up for over a minute under another leader, then down for 8 s. */
static void losing_leadership_restarts_the_timer(void **state)
{
    (void)state;
    set_running(LAST, false);
    run_janitor(8);
    set_leading(false);
    set_running(LAST, true);
    memset(is_connected, 0, sizeof is_connected); /* a follower receives no traffic from other followers */
    run_janitor(80);
    memset(is_connected, 1, sizeof is_connected);
    set_leading(true);
    set_running(LAST, false);
    run_janitor(8);
    assert_int_equal(fake.removals, 0);
}

static void a_pause_of_the_sidecar_restarts_the_timer(void **state)
{
    (void)state;
    set_running(LAST, false);
    run_janitor(8);
    fake.jumped_ms += 80 * SECOND_MS;
    received_bytes[LAST] += 1000; /* it was up meanwhile */
    run_janitor(8);
    assert_int_equal(fake.removals, 0);
}

/* The agent cannot use the member's client URL (another network or other certificates), but its peers are connected to
 * it. The member takes 8 s to restart. Each round shifts the restart, so that it can coincide with the end of the
 * delay. */
static void a_member_that_only_peers_reach_is_kept(void **state)
{
    (void)state;
    set_running(LAST, false);
    is_connected[LAST] = true;
    for (int i = 0; i < 30; i++) {
        run_janitor(AFTER_S - i);
        is_connected[LAST] = false;
        run_janitor(8);
        is_connected[LAST] = true;
        run_janitor(5);
    }
    assert_int_equal(fake.removals, 0);
}

/* A member that only its peers can reach does not prevent the removal of a dead member. */
static void a_member_that_only_peers_reach_does_not_block_removals(void **state)
{
    (void)state;
    set_running(LAST, false);
    set_running(LAST - 1, false);
    fake.view.endpoint_count = LAST - 1;
    sidecar.usher.view = fake.view;
    is_connected[LAST - 1] = true;
    fake.settings.min_voters = 1;
    fake.view.list.members[LAST - 1].is_learner = true;
    sidecar.usher.view = fake.view;
    run_janitor(2 * AFTER_S);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.removed.value, LAST + 1);
}

/* Since etcd 3.6, the peer connection metric may show a dead member as connected forever. The same reading can mean
 * that only the member's link to the leader is broken. The member therefore counts as dead only if its pod is gone. */
static void a_possibly_stale_metric_requires_a_deleted_pod(void **state)
{
    (void)state;
    for (size_t i = 0; i < fake.view.endpoint_count; i++)
        snprintf(fake.view.endpoints[i].version, sizeof fake.view.endpoints[i].version, "3.6.4");
    set_running(LAST, false);
    metric_is_stale = true;
    run_janitor(4 * AFTER_S);
    assert_int_equal(fake.removals, 0);
    fake.set.replicas = LAST;
    for (int i = 0; i < 340; i++) {
        fake_world_take(&sidecar, &task_ghost);
        fake.jumped_ms += SECOND_MS;
    }
    assert_int_equal(fake.removals, 1);
}

static void a_removal_with_a_lost_response_is_reported_once(void **state)
{
    (void)state;
    set_running(LAST, false);
    fake.answer.outcome = CALL_UNKNOWN;
    while (fake.removals == 0)
        run_janitor(1);
    fake.view.list.count = LAST; /* it was applied */
    sidecar.usher.view = fake.view;
    run_janitor(30);
    assert_int_equal(fake.removals, 1);
    assert_string_equal(fake.last_event, "DeadMemberRemoved");
    assert_int_equal(sidecar.usher.counters.removals, 1);
}

/* The peer metrics were read for the first member, which disappears from the member list just before its removal. They
 * must not justify removing the second member. */
static void peer_metrics_apply_to_one_member_only(void **state)
{
    (void)state;
    fake.settings.ghost_after_ms = 0;
    fake.set.replicas = 2;
    set_running(LAST, false);
    set_running(LAST - 1, false);
    for (int i = 0; i < 3; i++) {
        fake_world_take(&sidecar, &task_ghost);
        fake.jumped_ms += SECOND_MS;
    }
    assert_int_equal(fake.removals, 0);
    fake.view.list.members[2] = fake.view.list.members[3]; /* another sidecar was quicker */
    fake.view.list.count--;
    is_connected[LAST] = true;
    fake_world_take(&sidecar, &task_ghost);
    assert_int_equal(fake.removals, 0);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_dead_member_is_removed_after_the_delay),
        TEST(losing_leadership_restarts_the_timer),
        TEST(a_pause_of_the_sidecar_restarts_the_timer),
        TEST(a_member_that_only_peers_reach_is_kept),
        TEST(a_member_that_only_peers_reach_does_not_block_removals),
        TEST(a_possibly_stale_metric_requires_a_deleted_pod),
        TEST(a_removal_with_a_lost_response_is_reported_once),
        TEST(peer_metrics_apply_to_one_member_only),
    };
    return cmocka_run_group_tests_name("dead_watch", tests, NULL, NULL);
}
