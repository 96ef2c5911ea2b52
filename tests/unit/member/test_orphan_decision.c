/* Tests which unpromoted learner (orphan) of the local StatefulSet a sidecar promotes, and when
 * (agent/member/tasks/rules/README.md, Promote). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "usher/member/tasks/rules/promote_decision.h"

enum { LEARNER = 0xb1, AFTER_MS = 30000 };

/* The fixture's cluster, plus a started learner that the set record lists as pod-0. */
static struct bench *bench_with_learner(void)
{
    struct bench *bench = bench_new();
    struct member *learner = bench_member(bench, LEARNER, 4);

    learner->is_learner = true;
    bench_recorded(bench);
    bench->record.slots[0].id.value = LEARNER;
    return bench;
}

static uint64_t chosen(const struct bench *bench)
{
    return orphan_choose(&bench->view, &bench->record, (struct member_id){BENCH_OURS + 1}).value;
}

static void a_learner_of_our_record_is_chosen(void **state)
{
    struct bench *bench = bench_with_learner();

    (void)state;
    assert_int_equal(chosen(bench), LEARNER);
    free(bench);
}

static void other_members_are_never_chosen(void **state)
{
    struct bench *bench = bench_with_learner();

    (void)state;
    bench->record.slots[0].id.value = BENCH_OURS; /* the learner belongs to another StatefulSet */
    assert_int_equal(chosen(bench), 0);
    bench->record.slots[0].id.value = LEARNER;
    bench->record.cluster.value = BENCH_OTHER_CLUSTER; /* the set record is for another cluster */
    assert_int_equal(chosen(bench), 0);
    bench->record.cluster.value = BENCH_CLUSTER;
    bench->record.state = RECORD_UNREADABLE;
    assert_int_equal(chosen(bench), 0);
    bench->record.state = RECORD_CLUSTER;
    bench->view.live = LIVE_NO_QUORUM;
    assert_int_equal(chosen(bench), 0);
    bench->view.live = LIVE_REACHABLE;
    bench->view.list.members[3].client_urls.count = 0; /* never started */
    assert_int_equal(chosen(bench), 0);
    bench->view.list.members[3].client_urls.count = 1;
    bench->view.list.members[3].is_learner = false;
    assert_int_equal(chosen(bench), 0);
    free(bench);
}

static void our_own_learner_is_not_an_orphan(void **state)
{
    struct bench *bench = bench_with_learner();

    (void)state;
    assert_int_equal(orphan_choose(&bench->view, &bench->record, (struct member_id){LEARNER}).value, 0);
    free(bench);
}

/* A poll in which the orphan has applied what the leader had committed. */
static struct promote_facts in_sync_at(int64_t now_ms)
{
    return (struct promote_facts){
        .list_shows_learner = TRI_YES,
        .own_answers = true,
        .own_is_learner = true,
        .own_leader = {BENCH_OURS + 1},
        .own_applied = 100,
        .own_read_at_ms = now_ms,
        .leader_answers = true,
        .leader_committed = 100,
        .leader_read_at_ms = now_ms,
        .is_reached = TRI_YES,
        .samples_wanted = 2,
        .now_ms = now_ms,
    };
}

static struct promote_decision poll_at(struct orphan_watch *watch, int64_t now_ms, enum tri is_reached)
{
    struct promote_facts facts = in_sync_at(now_ms);

    facts.is_reached = is_reached;
    return orphan_decide(watch, (struct member_id){LEARNER}, &facts, AFTER_MS);
}

static void the_learners_own_sidecar_gets_time_to_promote_it(void **state)
{
    struct orphan_watch watch = {0};
    struct promote_decision decision;

    (void)state;
    for (int64_t at = 0; at < AFTER_MS + 1000; at += 1000)
        assert_int_equal(poll_at(&watch, at, TRI_YES).action, PROMOTE_WAIT);
    decision = poll_at(&watch, AFTER_MS + 1000, TRI_YES);
    assert_int_equal(decision.action, PROMOTE_NOW);
    assert_int_equal(decision.reason, REASON_PROMOTE_ORPHAN);
}

static void reachability_is_checked_only_when_promotion_is_due(void **state)
{
    struct orphan_watch watch = {0};

    (void)state;
    for (int64_t at = 0; at < AFTER_MS + 1000; at += 1000)
        assert_int_not_equal(poll_at(&watch, at, TRI_UNKNOWN).reason, REASON_LEARNER_UNREACHED);
    assert_int_equal(poll_at(&watch, AFTER_MS + 1000, TRI_UNKNOWN).reason, REASON_LEARNER_UNREACHED);
    assert_int_equal(poll_at(&watch, AFTER_MS + 1000, TRI_NO).action, PROMOTE_WAIT);
}

/* If the leader receives no traffic from a learner that is due, the learner stays due and is promoted once traffic
 * resumes. */
static void missing_traffic_delays_promotion_but_keeps_the_timer(void **state)
{
    struct orphan_watch watch = {0};
    struct promote_facts facts = in_sync_at(AFTER_MS + 1000);

    (void)state;
    for (int64_t at = 0; at <= AFTER_MS; at += 1000)
        (void)poll_at(&watch, at, TRI_UNKNOWN);
    facts.leader_has_traffic = TRI_NO;
    assert_int_equal(orphan_decide(&watch, (struct member_id){LEARNER}, &facts, AFTER_MS).action, PROMOTE_WAIT);
    facts = in_sync_at(AFTER_MS + 2000);
    facts.leader_has_traffic = TRI_YES;
    assert_int_equal(orphan_decide(&watch, (struct member_id){LEARNER}, &facts, AFTER_MS).action, PROMOTE_NOW);
}

/* A stopped learner is unresponsive and is never promoted. Its timer restarts when it responds again. */
static void a_stopped_learner_is_not_promoted(void **state)
{
    struct orphan_watch watch = {0};
    struct promote_facts unresponsive = in_sync_at(AFTER_MS * 2);

    (void)state;
    for (int64_t at = 0; at <= AFTER_MS; at += 1000)
        (void)poll_at(&watch, at, TRI_YES);
    unresponsive.own_answers = false;
    assert_int_equal(orphan_decide(&watch, (struct member_id){LEARNER}, &unresponsive, AFTER_MS).action, PROMOTE_WAIT);
    for (int64_t at = 1000; at <= AFTER_MS; at += 1000)
        assert_int_equal(poll_at(&watch, AFTER_MS * 2 + at, TRI_YES).action, PROMOTE_WAIT);
}

static void another_learner_restarts_the_timer(void **state)
{
    struct orphan_watch watch = {0};
    struct promote_facts facts = in_sync_at(AFTER_MS * 2);

    (void)state;
    for (int64_t at = 0; at <= AFTER_MS; at += 1000)
        (void)poll_at(&watch, at, TRI_YES);
    assert_int_equal(orphan_decide(&watch, (struct member_id){LEARNER + 1}, &facts, AFTER_MS).action, PROMOTE_WAIT);
    assert_int_equal(watch.target.value, LEARNER + 1);
}

static void the_first_member_of_the_list_can_be_chosen(void **state)
{
    struct bench *bench = bench_with_learner();

    (void)state;
    bench->view.list.members[0] = bench->view.list.members[--bench->view.list.count];
    assert_int_equal(chosen(bench), LEARNER);
    free(bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_learner_of_our_record_is_chosen),
        cmocka_unit_test(other_members_are_never_chosen),
        cmocka_unit_test(our_own_learner_is_not_an_orphan),
        cmocka_unit_test(the_learners_own_sidecar_gets_time_to_promote_it),
        cmocka_unit_test(reachability_is_checked_only_when_promotion_is_due),
        cmocka_unit_test(a_stopped_learner_is_not_promoted),
        cmocka_unit_test(another_learner_restarts_the_timer),
        cmocka_unit_test(missing_traffic_delays_promotion_but_keeps_the_timer),
        cmocka_unit_test(the_first_member_of_the_list_can_be_chosen),
    };
    return cmocka_run_group_tests_name("orphan_decision", tests, NULL, NULL);
}
