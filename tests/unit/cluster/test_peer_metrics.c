/* Tests how two reads of etcd's peer metrics show traffic or its absence, for a learner that awaits promotion and for
 * an unresponsive member. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/cluster/peer_metrics.h"

enum { LEARNER = 3, LEADER = 1, TERM = 7 };

static struct peer_metrics bytes(uint64_t received)
{
    return (struct peer_metrics){
        .was_read = true, .shows_connected = true, .received_bytes = received, .has_received_bytes = true};
}

static enum tri read_at(struct traffic_watch *watch, uint64_t leader, struct peer_metrics reading, int64_t now_ms)
{
    return peer_metrics_judge_traffic(watch, (struct member_id){leader}, (struct member_id){LEARNER}, &reading, now_ms);
}

static void only_a_growing_counter_shows_traffic(void **state)
{
    struct traffic_watch watch = {0};

    (void)state;
    assert_int_equal(read_at(&watch, LEADER, bytes(10), 0), TRI_NO); /* the first read */
    assert_int_equal(read_at(&watch, LEADER, bytes(10), 100), TRI_NO);
    assert_int_equal(read_at(&watch, LEADER, bytes(11), 200), TRI_YES);
    assert_int_equal(read_at(&watch, LEADER, bytes(11), 200 + TRAFFIC_FRESH_MS), TRI_YES);
    assert_int_equal(read_at(&watch, LEADER, bytes(11), 201 + TRAFFIC_FRESH_MS), TRI_NO);
    assert_int_equal(read_at(&watch, LEADER, bytes(12), 202 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS),
                     TRI_NO); /* the counter grew, but the previous read is too old to tell when */
    assert_int_equal(read_at(&watch, LEADER, bytes(13), 203 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS), TRI_YES);
    assert_int_equal(read_at(&watch, LEADER + 1, bytes(14), 204 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS),
                     TRI_NO); /* the counter of another leader */
    assert_int_equal(read_at(&watch, LEADER + 1, bytes(5), 205 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS),
                     TRI_NO); /* the counter was reset */
}

static void missing_metrics_never_show_traffic(void **state)
{
    struct traffic_watch watch = {0};

    (void)state;
    assert_int_equal(read_at(&watch, LEADER, (struct peer_metrics){0}, 0), TRI_UNKNOWN);
    assert_int_equal(read_at(&watch, LEADER, (struct peer_metrics){.was_read = true, .shows_connected = true}, 1),
                     TRI_UNKNOWN);
    assert_int_equal(read_at(&watch, LEADER, (struct peer_metrics){.was_read = true}, 2), TRI_NO);
}

static void no_traffic_requires_two_reads_in_one_term(void **state)
{
    const struct member_id id = {LEARNER}, other = {LEARNER + 1};
    const struct peer_metrics ten = bytes(10), eleven = bytes(11), unread = {0};
    struct traffic_counters none = {.raft_term = TERM}, counters = {.raft_term = TERM};

    (void)state;
    peer_metrics_store(&counters, id, &ten);
    peer_metrics_store(&counters, other, &unread);
    assert_true(peer_metrics_had_no_traffic(&counters, TERM, id, &ten));
    assert_false(peer_metrics_had_no_traffic(&counters, TERM, id, &eleven));
    assert_false(peer_metrics_had_no_traffic(&counters, TERM, id, &unread));
    assert_false(peer_metrics_had_no_traffic(&counters, TERM, other, &ten));
    assert_false(peer_metrics_had_no_traffic(&counters, TERM + 1, id, &ten));
    assert_false(peer_metrics_had_no_traffic(&none, TERM, id, &ten));
}

static void a_learner_that_never_ran_starts_at_zero_bytes(void **state)
{
    struct traffic_watch watch = {0};

    (void)state;
    peer_metrics_begin_watch(&watch, (struct member_id){LEARNER}, 1000);
    assert_int_equal(read_at(&watch, LEADER, bytes(1), 6000), TRI_YES);
    peer_metrics_begin_watch(&watch, (struct member_id){LEARNER}, 1000);
    assert_int_equal(read_at(&watch, LEADER, bytes(1), 6001), TRI_NO);
}

static void a_failed_read_resets_the_watch(void **state)
{
    struct traffic_watch watch = {0};

    (void)state;
    assert_int_equal(read_at(&watch, LEADER, bytes(10), 0), TRI_NO);
    assert_int_equal(read_at(&watch, LEADER, (struct peer_metrics){0}, 100), TRI_UNKNOWN);
    assert_int_equal(read_at(&watch, LEADER, bytes(11), 200), TRI_NO);
}

static void only_successful_reads_are_stored_up_to_the_limit(void **state)
{
    const struct peer_metrics ten = bytes(10), unread = {0};
    struct traffic_counters counters = {0};

    (void)state;
    peer_metrics_store(&counters, (struct member_id){LEARNER}, &unread);
    assert_int_equal(counters.count, 0);
    for (uint64_t id = 1; id <= 33; id++)
        peer_metrics_store(&counters, (struct member_id){id}, &ten);
    assert_int_equal(counters.count, 32);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_growing_counter_shows_traffic),
        cmocka_unit_test(missing_metrics_never_show_traffic),
        cmocka_unit_test(no_traffic_requires_two_reads_in_one_term),
        cmocka_unit_test(a_learner_that_never_ran_starts_at_zero_bytes),
        cmocka_unit_test(a_failed_read_resets_the_watch),
        cmocka_unit_test(only_successful_reads_are_stored_up_to_the_limit),
    };
    return cmocka_run_group_tests_name("peer_metrics", tests, NULL, NULL);
}
