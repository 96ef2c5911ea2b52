/* Tests the promotion of a learner to a voter: first single polls, then sequences of polls. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "usher/member/tasks/rules/promote_decision.h"

/* A learner that is in sync, has a leader and may be promoted. One sample is enough. */
static struct promote_facts good(void)
{
    return (struct promote_facts){
        .list_shows_learner = TRI_YES,
        .own_answers = true,
        .own_is_learner = true,
        .own_leader = {7},
        .own_applied = 100,
        .own_read_at_ms = 5010,
        .leader_answers = true,
        .leader_committed = 100,
        .leader_read_at_ms = 5000,
        .is_reached = TRI_YES,
        .samples_wanted = 1,
        .now_ms = 5010,
    };
}

struct row {
    const char *name;
    void (*modify)(struct promote_facts *facts);
    enum promote_action action;
    enum reason reason;
    int64_t again_in_ms;
};

static void in_sync(struct promote_facts *f) { (void)f; }
static void zeroed(struct promote_facts *f) { *f = (struct promote_facts){0}; }
static void list_unread(struct promote_facts *f) { f->list_shows_learner = TRI_UNKNOWN; }
static void voter(struct promote_facts *f) { f->list_shows_learner = TRI_NO, f->own_is_learner = false; }
static void voter_by_list_alone(struct promote_facts *f) { f->list_shows_learner = TRI_NO; }
static void unresponsive_voter(struct promote_facts *f) { voter(f), f->own_answers = false; }
static void local_unresponsive(struct promote_facts *f) { f->own_answers = false; }
static void leader_unresponsive(struct promote_facts *f) { f->leader_answers = false; }
static void local_has_no_leader(struct promote_facts *f) { f->own_leader.value = 0; }
static void one_behind(struct promote_facts *f) { f->own_applied = 99; }
static void late_by_one(struct promote_facts *f) { f->own_read_at_ms = 6001; }
static void just_in_time(struct promote_facts *f) { f->own_read_at_ms = 6000; }
static void leader_has_traffic(struct promote_facts *f) { f->leader_has_traffic = TRI_YES; }
static void leader_has_no_traffic(struct promote_facts *f) { f->leader_has_traffic = TRI_NO; }
static void unreachable(struct promote_facts *f) { f->is_reached = TRI_NO; }
static void reachability_unknown(struct promote_facts *f) { f->is_reached = TRI_UNKNOWN; }
static void two_samples_wanted(struct promote_facts *f) { f->samples_wanted = 2; }
static void zero_samples_wanted(struct promote_facts *f) { f->samples_wanted = 0; }

/* clang-format off */
#define ROW(modify, action, reason, again_in_ms) {#modify, modify, PROMOTE_##action, REASON_##reason, again_in_ms}
/* clang-format on */
static const struct row rows[] = {
    ROW(in_sync, NOW, PROMOTE, 0),
    ROW(zeroed, WAIT, LIST_UNREAD, PROMOTE_FAR_MS),
    ROW(list_unread, WAIT, LIST_UNREAD, PROMOTE_FAR_MS),
    ROW(voter, DONE, IS_VOTER, 0),
    ROW(voter_by_list_alone, WAIT, VOTER_UNCONFIRMED, PROMOTE_NEAR_MS),
    ROW(unresponsive_voter, WAIT, VOTER_UNCONFIRMED, PROMOTE_NEAR_MS),
    ROW(local_unresponsive, WAIT, LEARNER_NOT_STARTED, PROMOTE_FAR_MS / 2),
    ROW(leader_unresponsive, WAIT, LEADER_UNSEEN, PROMOTE_FAR_MS / 2),
    ROW(local_has_no_leader, WAIT, LEADER_UNSEEN, PROMOTE_FAR_MS / 2),
    ROW(one_behind, WAIT, CATCHING_UP, PROMOTE_NEAR_MS),
    ROW(late_by_one, WAIT, CATCHING_UP, PROMOTE_NEAR_MS),
    ROW(just_in_time, NOW, PROMOTE, 0),
    ROW(leader_has_traffic, NOW, PROMOTE, 0),
    ROW(leader_has_no_traffic, WAIT, LEARNER_UNHEARD, PROMOTE_NEAR_MS),
    ROW(unreachable, WAIT, LEARNER_UNREACHED, PROMOTE_NEAR_MS),
    ROW(reachability_unknown, WAIT, LEARNER_UNREACHED, PROMOTE_NEAR_MS),
    ROW(two_samples_wanted, WAIT, CATCHING_UP, PROMOTE_NEAR_MS),
    ROW(zero_samples_wanted, WAIT, CATCHING_UP, PROMOTE_NEAR_MS),
};

static void each_row_decides(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct promote_progress progress = {0};
        struct promote_facts facts = good();
        struct promote_decision decision;
        rows[i].modify(&facts);
        decision = promote_decide(&progress, &facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason ||
            decision.again_in_ms != rows[i].again_in_ms)
            fail_msg("%s: %d, %s, again in %d ms", rows[i].name, (int)decision.action, reason_name(decision.reason),
                     (int)decision.again_in_ms);
    }
}

/* Runs one poll, 100 ms after the previous one, with the facts changed by `modify`. */
static enum promote_action poll(struct promote_progress *progress, unsigned at, void (*modify)(struct promote_facts *))
{
    struct promote_facts facts = good();

    two_samples_wanted(&facts);
    facts.leader_read_at_ms += 100 * (int64_t)at;
    facts.own_read_at_ms = facts.now_ms = facts.leader_read_at_ms + 10;
    modify(&facts);
    return promote_decide(progress, &facts).action;
}

static void promotion_requires_two_consecutive_samples(void **state)
{
    struct promote_progress progress = {0};

    (void)state;
    assert_int_equal(poll(&progress, 0, in_sync), PROMOTE_WAIT);
    assert_int_equal(poll(&progress, 1, in_sync), PROMOTE_NOW);
}

/* Any incomplete poll resets the count of consecutive samples. */
static void an_incomplete_poll_resets_the_samples(void **state)
{
    static void (*const gaps[])(struct promote_facts *) = {local_unresponsive, leader_unresponsive, local_has_no_leader,
                                                           list_unread, voter_by_list_alone};
    (void)state;
    for (size_t i = 0; i < sizeof gaps / sizeof gaps[0]; i++) {
        struct promote_progress progress = {0};
        assert_int_equal(poll(&progress, 0, in_sync), PROMOTE_WAIT);
        assert_int_equal(poll(&progress, 1, gaps[i]), PROMOTE_WAIT);
        assert_int_equal(poll(&progress, 2, in_sync), PROMOTE_WAIT);
        assert_int_equal(poll(&progress, 3, in_sync), PROMOTE_NOW);
    }
}

static void a_short_silence_after_progress_is_no_new_reason(void **state)
{
    struct promote_progress progress = {0};
    struct promote_facts facts = good();

    (void)state;
    one_behind(&facts);
    assert_int_equal(promote_decide(&progress, &facts).reason, REASON_CATCHING_UP);
    local_unresponsive(&facts);
    facts.now_ms += PROMOTE_PAUSE_MS - 1;
    assert_int_equal(promote_decide(&progress, &facts).reason, REASON_CATCHING_UP);
    facts.now_ms++;
    assert_int_equal(promote_decide(&progress, &facts).reason, REASON_LEARNER_NOT_STARTED);
}

/* Under steady writes, the leader is always slightly ahead. The learner must reach an earlier commit index of the
 * leader within a second. */
static void a_learner_catches_up_under_steady_writes(void **state)
{
    struct promote_progress progress = {0};
    enum promote_action action = PROMOTE_WAIT;

    (void)state;
    for (unsigned at = 0; at < 10 && action == PROMOTE_WAIT; at++) {
        struct promote_facts facts = good();
        facts.samples_wanted = 2;
        facts.leader_committed = 1000 + 100 * at;
        facts.own_applied = facts.leader_committed - 150;
        facts.leader_read_at_ms += 200 * (int64_t)at;
        facts.own_read_at_ms = facts.now_ms = facts.leader_read_at_ms;
        action = promote_decide(&progress, &facts).action;
    }
    assert_int_equal(action, PROMOTE_NOW);
}

static void reaching_the_commit_index_too_late_resets_the_samples(void **state)
{
    struct promote_progress progress = {0};

    (void)state;
    assert_int_equal(poll(&progress, 0, in_sync), PROMOTE_WAIT);
    assert_int_equal(poll(&progress, 1, one_behind), PROMOTE_WAIT);
    assert_int_equal(poll(&progress, 20, in_sync), PROMOTE_WAIT); /* 1.9 s after the commit index was read */
    assert_int_equal(poll(&progress, 21, in_sync), PROMOTE_WAIT);
    assert_int_equal(poll(&progress, 22, in_sync), PROMOTE_NOW);
}

static void progress_is_reported(void **state)
{
    struct promote_progress progress = {0};
    struct promote_facts facts = good();
    struct promote_decision decision;

    (void)state;
    facts.leader_committed = 20000;
    facts.own_applied = 10000;
    facts.leader_db_bytes = 3000;
    facts.own_db_bytes = 1000;
    decision = promote_decide(&progress, &facts);
    assert_int_equal(decision.again_in_ms, PROMOTE_FAR_MS);
    facts.own_applied = 15000;
    facts.now_ms += 1000;
    decision = promote_decide(&progress, &facts);
    assert_true(decision.is_measured);
    assert_int_equal(decision.entries_to_go, 5000);
    assert_int_equal(decision.bytes_to_go, 2000);
    assert_int_equal(decision.again_in_ms, PROMOTE_NEAR_MS);
    assert_int_equal(decision.percent, 75);
    assert_false(decision.is_by_bytes);
    assert_int_equal(decision.eta_ms, 1000);
    assert_false(decision.is_stalled);
    facts.now_ms += PROMOTE_STALLED_AFTER_MS - 1;
    assert_false(promote_decide(&progress, &facts).is_stalled);
    facts.now_ms += 1;
    assert_true(promote_decide(&progress, &facts).is_stalled);
    facts.own_applied++;
    assert_false(promote_decide(&progress, &facts).is_stalled);
}

/* Runs a poll `at_ms` after the first, for a learner that has applied half of the entries. */
static struct promote_decision poll_half_way(struct promote_progress *progress, int64_t at_ms,
                                             void (*modify)(struct promote_facts *))
{
    struct promote_facts facts = good();

    facts.own_applied = 50;
    facts.leader_read_at_ms += at_ms;
    facts.own_read_at_ms = facts.now_ms = facts.leader_read_at_ms + 10;
    modify(&facts);
    return promote_decide(progress, &facts);
}

/* Any failing poll counts as a stall: a stopped etcd, an unreachable leader or an unreadable member list. */
static void failing_polls_count_as_a_stall(void **state)
{
    static void (*const failures[])(struct promote_facts *) = {local_unresponsive, leader_unresponsive,
                                                               local_has_no_leader, list_unread};

    (void)state;
    for (size_t i = 0; i < sizeof failures / sizeof failures[0]; i++) {
        struct promote_progress progress = {0};
        struct promote_decision decision;
        (void)poll_half_way(&progress, 0, in_sync);
        assert_false(poll_half_way(&progress, PROMOTE_STALLED_AFTER_MS - 1, failures[i]).is_stalled);
        decision = poll_half_way(&progress, PROMOTE_STALLED_AFTER_MS, failures[i]);
        assert_true(decision.is_stalled);
        assert_int_equal(decision.idle_ms, PROMOTE_STALLED_AFTER_MS);
        assert_true(decision.is_measured); /* as last seen */
        assert_int_equal(decision.entries_to_go, 50);
        assert_int_equal(decision.eta_ms, -1);
    }
}

/* A learner that was never measured is not reported as "0 entries to go". */
static void a_learner_that_never_responded_is_not_measured(void **state)
{
    struct promote_progress progress = {0};

    (void)state;
    assert_false(poll_half_way(&progress, 0, local_unresponsive).is_measured);
    assert_false(poll_half_way(&progress, PROMOTE_STALLED_AFTER_MS - 1, local_unresponsive).is_stalled);
    assert_true(poll_half_way(&progress, PROMOTE_STALLED_AFTER_MS, local_unresponsive).is_stalled);
    assert_false(poll_half_way(&progress, PROMOTE_STALLED_AFTER_MS + 1, in_sync)
                     .is_stalled); /* etcd has started, which counts as progress */
}

/* etcd serves no requests until it has its initial data, so the bytes on disk measure its progress. */
static void disk_growth_counts_as_progress(void **state)
{
    struct promote_progress progress = {0};
    struct promote_facts facts = good();
    struct promote_decision decision;

    (void)state;
    facts.own_answers = facts.leader_answers = false;
    facts.leader_db_bytes = 4000000;
    facts.leader_committed = 1000;
    assert_false(promote_decide(&progress, &facts).is_measured);
    facts.disk_bytes = 1000000;
    facts.now_ms += PROMOTE_STALLED_AFTER_MS;
    assert_false(promote_decide(&progress, &facts).is_stalled);
    facts.disk_bytes = 2000000;
    facts.now_ms += PROMOTE_STALLED_AFTER_MS;
    decision = promote_decide(&progress, &facts);
    assert_false(decision.is_stalled);
    assert_true(decision.is_measured);
    assert_in_range(decision.percent, 49, 50);
    assert_true(decision.is_by_bytes);
    assert_in_range(decision.entries_to_go, 500, 510);
    assert_int_equal(decision.bytes_to_go, 2000000);
    assert_int_equal(decision.eta_ms, 2 * PROMOTE_STALLED_AFTER_MS);
    facts.disk_bytes = 1500000; /* a crash lost some data, which is not progress */
    facts.now_ms += PROMOTE_STALLED_AFTER_MS;
    assert_true(promote_decide(&progress, &facts).is_stalled);
    facts.disk_bytes = 9000000;
    assert_int_equal(promote_decide(&progress, &facts).percent, 99);
    assert_int_equal(promote_decide(&progress, &facts).bytes_to_go, 0);
    facts.leader_db_bytes = 0; /* without the leader's database size, the remainder is unknown */
    assert_false(promote_decide(&progress, &facts).is_measured);
}

/* A learner is partitioned from the leader in an idle cluster: it has no entries to apply, but the leader receives no
 * traffic from it. */
static void a_learner_without_traffic_stalls(void **state)
{
    struct promote_progress progress = {0};

    (void)state;
    for (unsigned at = 0; at < PROMOTE_STALLED_AFTER_MS / 100; at++)
        assert_int_equal(poll(&progress, at, leader_has_no_traffic), PROMOTE_WAIT);
    struct promote_facts facts = good();
    facts.now_ms += PROMOTE_STALLED_AFTER_MS;
    facts.leader_has_traffic = TRI_NO;
    assert_true(promote_decide(&progress, &facts).is_stalled);
    facts.leader_has_traffic = TRI_YES;
    assert_false(promote_decide(&progress, &facts).is_stalled);
}

static void a_voter_does_not_stall(void **state)
{
    struct promote_progress progress = {0};

    (void)state;
    assert_int_equal(poll(&progress, 0, voter), PROMOTE_DONE);
    assert_false(poll_half_way(&progress, PROMOTE_STALLED_AFTER_MS * 2, list_unread).is_stalled);
    (void)poll(&progress, 1, in_sync);
    assert_int_equal(poll(&progress, 2, voter), PROMOTE_DONE);
    assert_false(poll_half_way(&progress, PROMOTE_STALLED_AFTER_MS * 2, list_unread).is_stalled);
}

static void estimates_from_the_raft_index(void **state)
{
    static const struct {
        const char *name;
        uint64_t first_applied, applied, committed;
        int64_t after_ms, own_db_bytes; /* the leader has 3000 bytes */
        unsigned percent;
        int64_t entries_to_go, bytes_to_go, eta_ms;
    } cases[] = {
        {"caught up", 50, 100, 100, 1000, 1000, 100, 0, 0, 0},
        {"one entry to go", 2, 3, 4, 1, 1000, 75, 1, 2000, 1},
        {"a larger database than the leader's", 25, 50, 100, 1000, 4000, 50, 50, 0, 2000},
        {"nothing was applied", 50, 50, 100, 1000, 1000, 50, 50, 2000, -1},
        {"no time has passed", 25, 50, 100, 0, 1000, 50, 50, 2000, -1},
        {"nothing is committed", 0, 0, 0, 1000, 1000, 0, 0, 0, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct promote_progress progress = {0};
        struct promote_facts facts = good();
        struct promote_decision got;
        facts.leader_committed = cases[i].committed;
        facts.leader_db_bytes = 3000;
        facts.own_db_bytes = cases[i].own_db_bytes;
        facts.own_applied = cases[i].first_applied;
        (void)promote_decide(&progress, &facts);
        facts.own_applied = cases[i].applied;
        facts.now_ms += cases[i].after_ms;
        got = promote_decide(&progress, &facts);
        if (got.percent != cases[i].percent || (int64_t)got.entries_to_go != cases[i].entries_to_go ||
            got.bytes_to_go != cases[i].bytes_to_go || got.eta_ms != cases[i].eta_ms)
            fail_msg("%s: %u%%, %d bytes, %d ms", cases[i].name, got.percent, (int)got.bytes_to_go, (int)got.eta_ms);
        facts.leader_answers = false; /* a failed poll has no ETA */
        assert_int_equal(promote_decide(&progress, &facts).eta_ms, -1);
    }
}

static void an_eta_from_the_disk_needs_growth_and_time(void **state)
{
    static const struct {
        int64_t grown_bytes, after_ms, eta_ms;
    } cases[] = {{1, 1, 99}, {0, 1000, -1}, {50, 0, -1}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct promote_progress progress = {0};
        struct promote_facts facts = {
            .list_shows_learner = TRI_YES, .leader_committed = 1, .leader_db_bytes = 100100, .disk_bytes = 100000};
        (void)promote_decide(&progress, &facts);
        facts.disk_bytes += cases[i].grown_bytes;
        facts.now_ms += cases[i].after_ms;
        assert_int_equal(promote_decide(&progress, &facts).eta_ms, cases[i].eta_ms);
    }
}

static void disk_growth_is_no_progress_once_etcd_has_responded(void **state)
{
    struct promote_progress progress = {0};
    struct promote_facts facts = good();

    (void)state;
    (void)promote_decide(&progress, &facts);
    facts.own_answers = false;
    facts.disk_bytes = 1000;
    facts.now_ms += 30000;
    assert_true(promote_decide(&progress, &facts).is_stalled);
}

static void loading_a_large_snapshot_is_no_stall(void **state)
{
    struct promote_progress progress = {0};
    struct promote_facts facts = good();

    (void)state;
    facts.own_answers = false;
    facts.disk_bytes = INT64_C(9000000000);
    (void)promote_decide(&progress, &facts);
    facts.now_ms += 329999;
    assert_false(promote_decide(&progress, &facts).is_stalled);
    facts.now_ms += 1;
    assert_true(promote_decide(&progress, &facts).is_stalled);

    facts.own_answers = true; /* it has loaded the snapshot */
    assert_false(promote_decide(&progress, &facts).is_stalled);
    facts.own_answers = false;
    facts.now_ms += PROMOTE_STALLED_AFTER_MS;
    assert_true(promote_decide(&progress, &facts).is_stalled);
}

/* In a new cluster, the leader's database is no larger than an empty one. */
static void the_database_that_etcd_creates_is_not_received_data(void **state)
{
    struct promote_progress progress = {0};
    struct promote_facts facts = {
        .list_shows_learner = TRI_YES, .leader_committed = 9, .leader_db_bytes = 20480, .disk_bytes = 20480};

    (void)state;
    assert_false(promote_decide(&progress, &facts).is_measured);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_row_decides),
        cmocka_unit_test(promotion_requires_two_consecutive_samples),
        cmocka_unit_test(an_incomplete_poll_resets_the_samples),
        cmocka_unit_test(a_short_silence_after_progress_is_no_new_reason),
        cmocka_unit_test(a_learner_catches_up_under_steady_writes),
        cmocka_unit_test(reaching_the_commit_index_too_late_resets_the_samples),
        cmocka_unit_test(progress_is_reported),
        cmocka_unit_test(failing_polls_count_as_a_stall),
        cmocka_unit_test(a_learner_that_never_responded_is_not_measured),
        cmocka_unit_test(loading_a_large_snapshot_is_no_stall),
        cmocka_unit_test(disk_growth_counts_as_progress),
        cmocka_unit_test(a_learner_without_traffic_stalls),
        cmocka_unit_test(a_voter_does_not_stall),
        cmocka_unit_test(estimates_from_the_raft_index),
        cmocka_unit_test(an_eta_from_the_disk_needs_growth_and_time),
        cmocka_unit_test(disk_growth_is_no_progress_once_etcd_has_responded),
        cmocka_unit_test(the_database_that_etcd_creates_is_not_received_data),
    };
    return cmocka_run_group_tests_name("promote_decision", tests, NULL, NULL);
}
