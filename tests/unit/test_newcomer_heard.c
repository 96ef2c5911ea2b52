/* The first words of a learner that was seen before its etcd ever ran. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/peer_metrics.h"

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

static void what_is_heard_now_it_says_now(void **state)
{
    (void)state;
    assert_int_equal(read_at(LEADER, 0, 1100), TRI_NO);
    assert_int_equal(read_at(LEADER, 7, 1200), TRI_YES);
}

static void after_a_gap_it_may_have_been_long_ago(void **state)
{
    (void)state;
    assert_int_equal(read_at(LEADER, 7, 1001 + TRAFFIC_GAP_MS), TRI_NO);
}

static void another_leader_may_have_heard_it_before(void **state)
{
    (void)state;
    assert_int_equal(read_at(LEADER, 0, 1100), TRI_NO);
    assert_int_equal(read_at(LEADER + 1, 7, 1200), TRI_NO);
}

static void another_learner_is_another_question(void **state)
{
    (void)state;
    peer_metrics_begin_watch(&watch, (struct member_id){LEARNER + 1}, 1000);
    assert_int_equal(read_at(LEADER, 7, 1100), TRI_NO);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
    const struct CMUnitTest tests[] = {
        TEST(what_is_heard_now_it_says_now),
        TEST(after_a_gap_it_may_have_been_long_ago),
        TEST(another_leader_may_have_heard_it_before),
        TEST(another_learner_is_another_question),
    };
    return cmocka_run_group_tests_name("newcomer_heard", tests, NULL, NULL);
}
