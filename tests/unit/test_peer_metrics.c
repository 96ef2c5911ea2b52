/* What silence between two reads of etcd's metrics means: for a learner that is to be promoted, and for a member that
 * answers nobody. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/peer_metrics.h"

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

static void only_bytes_that_grow_are_heard(void **state)
{
    struct traffic_watch watch = {0};

    (void)state;
    assert_int_equal(read_at(&watch, LEADER, bytes(10), 0), TRI_NO); /* the first read */
    assert_int_equal(read_at(&watch, LEADER, bytes(10), 100), TRI_NO);
    assert_int_equal(read_at(&watch, LEADER, bytes(11), 200), TRI_YES);
    assert_int_equal(read_at(&watch, LEADER, bytes(11), 200 + TRAFFIC_FRESH_MS), TRI_YES);
    assert_int_equal(read_at(&watch, LEADER, bytes(11), 201 + TRAFFIC_FRESH_MS), TRI_NO);
    assert_int_equal(read_at(&watch, LEADER, bytes(12), 202 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS),
                     TRI_NO); /* more than then: when? */
    assert_int_equal(read_at(&watch, LEADER, bytes(13), 203 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS), TRI_YES);
    assert_int_equal(read_at(&watch, LEADER + 1, bytes(14), 204 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS),
                     TRI_NO); /* another one counts */
    assert_int_equal(read_at(&watch, LEADER + 1, bytes(5), 205 + TRAFFIC_FRESH_MS + TRAFFIC_GAP_MS),
                     TRI_NO); /* it began anew */
}

static void what_metrics_do_not_tell(void **state)
{
    struct traffic_watch watch = {0};

    (void)state;
    assert_int_equal(read_at(&watch, LEADER, (struct peer_metrics){0}, 0), TRI_UNKNOWN);
    assert_int_equal(read_at(&watch, LEADER, (struct peer_metrics){.was_read = true, .shows_connected = true}, 1),
                     TRI_UNKNOWN);
    assert_int_equal(read_at(&watch, LEADER, (struct peer_metrics){.was_read = true}, 2), TRI_NO);
}

static void silence_takes_two_rounds_of_one_term(void **state)
{
    const struct member_id id = {LEARNER}, other = {LEARNER + 1};
    const struct peer_metrics ten = bytes(10), eleven = bytes(11), unread = {0};
    struct traffic_counters none = {.raft_term = TERM}, ear = {.raft_term = TERM};

    (void)state;
    peer_metrics_store(&ear, id, &ten);
    peer_metrics_store(&ear, other, &unread);
    assert_true(peer_metrics_had_no_traffic(&ear, TERM, id, &ten));
    assert_false(peer_metrics_had_no_traffic(&ear, TERM, id, &eleven));
    assert_false(peer_metrics_had_no_traffic(&ear, TERM, id, &unread));
    assert_false(peer_metrics_had_no_traffic(&ear, TERM, other, &ten));
    assert_false(peer_metrics_had_no_traffic(&ear, TERM + 1, id, &ten));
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
        cmocka_unit_test(only_bytes_that_grow_are_heard),
        cmocka_unit_test(what_metrics_do_not_tell),
        cmocka_unit_test(silence_takes_two_rounds_of_one_term),
        cmocka_unit_test(a_learner_that_never_ran_starts_at_zero_bytes),
        cmocka_unit_test(a_failed_read_resets_the_watch),
        cmocka_unit_test(only_successful_reads_are_stored_up_to_the_limit),
    };
    return cmocka_run_group_tests_name("peer_metrics", tests, NULL, NULL);
}
