/* Tests the detection of the first traffic from a learner that has been watched since before its etcd first ran. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "usher/cluster/peer_metrics.h"

enum { LEARNER = 3, LEADER = 1 };

static struct traffic_watch watch;

static enum tri read_at(uint64_t leader, uint64_t received, int64_t now_ms)
{
    const struct peer_metrics reading = {
        .was_read = true, .shows_connected = true, .received_bytes = received, .has_received_bytes = true};

    return peer_metrics_judge_traffic(&watch, (struct member_id){leader}, (struct member_id){LEARNER}, &reading,
                                      now_ms);
}

static int set_up(void **state)
{
    (void)state;
    peer_metrics_begin_watch(&watch, (struct member_id){LEARNER}, 1000);
    return 0;
}

static void the_first_received_bytes_are_recent_traffic(void **state)
{
    (void)state;
    assert_int_equal(read_at(LEADER, 0, 1100), TRI_NO);
    assert_int_equal(read_at(LEADER, 7, 1200), TRI_YES);
}

static void bytes_read_after_a_gap_may_be_old(void **state)
{
    (void)state;
    assert_int_equal(read_at(LEADER, 7, 1001 + TRAFFIC_GAP_MS), TRI_NO);
}

static void bytes_at_a_new_leader_may_be_old(void **state)
{
    (void)state;
    assert_int_equal(read_at(LEADER, 0, 1100), TRI_NO);
    assert_int_equal(read_at(LEADER + 1, 7, 1200), TRI_NO);
}

static void a_watch_applies_to_only_one_learner(void **state)
{
    (void)state;
    peer_metrics_begin_watch(&watch, (struct member_id){LEARNER + 1}, 1000);
    assert_int_equal(read_at(LEADER, 7, 1100), TRI_NO);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
    const struct CMUnitTest tests[] = {
        TEST(the_first_received_bytes_are_recent_traffic),
        TEST(bytes_read_after_a_gap_may_be_old),
        TEST(bytes_at_a_new_leader_may_be_old),
        TEST(a_watch_applies_to_only_one_learner),
    };
    return cmocka_run_group_tests_name("peer_metrics_new_learner", tests, NULL, NULL);
}
