/* Tests the automatic removal of dead members (task_janitor): which requests the leader's sidecar makes, and when it
 * removes a member. */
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

enum { SECOND_MS = 1000, LAST = 3, AFTER_S = 600 };

static struct fake_world fake;
static struct sidecar sidecar;

/* Four voters. The last one belongs to another set and is dead. */
static void begin(const char *directory)
{
    fake_world_init(&fake, directory, LAST + 1);
    fake.settings.janitor_after_ms = AFTER_S * SECOND_MS;
    fake.settings.min_voters = 3;
    fake.record.slot_count = LAST;
    fake.answers_status[LAST] = false;
    fake.view.endpoint_count = LAST;
    fake_world_sidecar(&fake, &sidecar);
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    begin(*state);
    return 0;
}

static void run_for(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        fake_world_take(&sidecar, &task_janitor);
        fake.jumped_ms += SECOND_MS;
    }
}

static void a_dead_member_is_removed(void **state)
{
    (void)state;
    sidecar.iteration.own.raft_term = fake.view.endpoints[0].raft_term = 7;
    run_for(AFTER_S - 1);
    assert_int_equal(fake.removals, 0);
    run_for(45);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.removed.value, LAST + 1);
    assert_string_equal(fake.last_event, "DeadMemberRemoved");
    assert_non_null(strstr(fake.last_event_text, "member 4 (etcd-3) was removed"));
    assert_in_range(fake.metric_reads, 23, 27); /* the local metrics in each round, plus all members' metrics twice */
    assert_int_equal(fake.own_pod_reads + fake.set_reads + fake.record_reads, 0);
}

static void members_are_removed_one_at_a_time(void **state)
{
    (void)state;
    fake.settings.min_voters = 1;
    fake.answers_status[LAST - 1] = false;
    run_for(AFTER_S + 45);
    assert_int_equal(fake.removals, 1);
    fake.view.list.members[2] = fake.view.list.members[3]; /* one member is removed; the other is still dead */
    fake.view.list.count--;
    fake.answers_status[2] = false;
    sidecar.usher.view = fake.view;
    run_for(AFTER_S - 60);
    assert_int_equal(fake.removals, 1);
    run_for(120);
    assert_int_equal(fake.removals, 2);
}

static void a_response_resets_the_timer(void **state)
{
    (void)state;
    run_for(AFTER_S - 60);
    fake.answers_status[LAST] = true;
    run_for(40);
    fake.answers_status[LAST] = false;
    run_for(AFTER_S - 60);
    assert_int_equal(fake.removals, 0);
    run_for(120);
    assert_int_equal(fake.removals, 1);
}

static void connected_or_unreadable_peer_metrics_block_the_removal(void **state)
{
    (void)state;
    fake.shows_connected = true;
    run_for(2000);
    assert_int_equal(fake.removals, 0);
    fake.shows_connected = false;
    fake.metrics_unread = true;
    run_for(2000);
    assert_int_equal(fake.removals, 0);
}

static void an_already_removed_member_is_not_removed_again(void **state)
{
    (void)state;
    fake.view.list.count = LAST; /* our cached member list still has it */
    run_for(1000);
    assert_int_equal(fake.removals, 0);
}

static void a_leader_change_cancels_the_removal(void **state)
{
    (void)state;
    while (fake.metric_reads == 0)
        run_for(1);
    sidecar.iteration.own.leader.value = 2;
    for (size_t i = 0; i < fake.view.endpoint_count; i++)
        fake.view.endpoints[i].leader.value = 2;
    run_for(2000);
    assert_int_equal(fake.removals, 0);
}

static void an_ineligible_sidecar_makes_no_requests(void **state)
{
    static const enum {
        OFF,
        LEARNER,
        NO_QUORUM,
        NO_LEADER,
        STOPPING,
        OTHER_CLUSTER
    } cases[] = {OFF, LEARNER, NO_QUORUM, NO_LEADER, STOPPING, OTHER_CLUSTER};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(*state);
        if (cases[i] == OFF)
            fake.settings.janitor_after_ms = 0;
        if (cases[i] == LEARNER)
            sidecar.iteration.membership = MEMBERSHIP_LEARNER;
        if (cases[i] == NO_LEADER)
            sidecar.iteration.own.leader.value = 0;
        sidecar.iteration.own.has_quorum = cases[i] != NO_QUORUM;
        sidecar.iteration.is_stopping = cases[i] == STOPPING;
        sidecar.iteration.state.other_cluster_is_recorded = cases[i] == OTHER_CLUSTER;
        run_for(2000);
        assert_int_equal(fake.status_calls + fake.metric_reads + fake.removals, 0);
    }
}

static void traffic_from_the_first_member_of_the_list_keeps_it(void **state)
{
    (void)state;
    fake.answers_status[0] = false;
    fake.answers_status[LAST] = true;
    fake.bytes_a_read = 1;
    sidecar.iteration.id.value = sidecar.iteration.own.leader.value = 2;
    for (int i = 0; i < 2 * AFTER_S; i++) {
        run_for(1);
        assert_false(sidecar.polls_all[sidecar.task_index]); /* no removal is due */
    }
}

static void the_member_list_of_another_cluster_is_ignored(void **state)
{
    (void)state;
    sidecar.usher.view.cluster.value = 9;
    run_for(1);
    assert_int_equal(fake.status_calls, 0);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_dead_member_is_removed),
        TEST(members_are_removed_one_at_a_time),
        TEST(a_response_resets_the_timer),
        TEST(connected_or_unreadable_peer_metrics_block_the_removal),
        TEST(an_already_removed_member_is_not_removed_again),
        TEST(a_leader_change_cancels_the_removal),
        TEST(an_ineligible_sidecar_makes_no_requests),
        TEST(traffic_from_the_first_member_of_the_list_keeps_it),
        TEST(the_member_list_of_another_cluster_is_ignored),
    };
    return cmocka_run_group_tests_name("sidecar_dead_auto_removal", tests, NULL, NULL);
}
