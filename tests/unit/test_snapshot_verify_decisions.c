/* Whom a snapshot is read from, and when all members hold the same. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/operate/snapshot_decision.h"
#include "usher/core/operate/verify_decision.h"

enum { CLUSTER = 0xc1, MEMBERS = 4, FIRST = 0xabc0 };

static struct cluster_view *view;
static struct cluster_facts facts;
static struct verify_facts verify;

/* Three voters that agree, the first one leads; and a learner. */
static int set_up(void **state)
{
    (void)state;
    view = calloc(1, sizeof *view);
    facts = (struct cluster_facts){.view = view, .cluster = {CLUSTER}, .leader = {FIRST}};
    verify = (struct verify_facts){.view = view, .revision = 70};
    *view = (struct cluster_view){
        .live = LIVE_REACHABLE, .cluster = {CLUSTER}, .endpoint_count = MEMBERS, .list.count = MEMBERS};
    for (size_t i = 0; i < MEMBERS; i++) {
        bool is_learner = i == 3;
        view->list.members[i] = (struct member){.id = {FIRST + i}, .is_learner = is_learner, .peer_urls.count = 1};
        snprintf(view->list.members[i].peer_urls.url[0], URL_BYTES, "http://etcd-%zu:2380", i);
        view->endpoints[i] = (struct endpoint_view){.state = is_learner ? ENDPOINT_LEARNER : ENDPOINT_SERVING,
                                                    .cluster = {CLUSTER},
                                                    .member = {FIRST + i},
                                                    .leader = {FIRST},
                                                    .is_learner = is_learner,
                                                    .raft_index = 5000,
                                                    .raft_applied_index = 5000,
                                                    .revision = 70};
        facts.health.is_healthy[i] = true;
        verify.has_same_list[i] = is_learner ? TRI_UNKNOWN : TRI_YES;
        verify.keys[i] =
            (struct key_hash){.answer = is_learner ? KEYS_UNKNOWN : KEYS_HASHED, .hash = 0x77, .compacted = 5};
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(view);
    return 0;
}

static void check(struct admin_decision decision, enum admin_action action, enum reason reason, uint64_t target)
{
    if (decision.action != action || decision.reason != reason || decision.target.value != target)
        fail_msg("%d, %s, %llx", (int)decision.action, reason_name(decision.reason),
                 (unsigned long long)decision.target.value);
}

static const struct member_id anybody = {0}, second = {FIRST + 1}, third = {FIRST + 2}, learner = {FIRST + 3};

/* --- whom a snapshot is read from
 * -------------------------------------------------------------------------------------------------------- */
static struct admin_decision read_from(struct member_id from)
{
    return snapshot_decide(&facts, &(struct snapshot_request){.from = from});
}

static void the_one_that_has_most_and_does_not_lead(void **state)
{
    (void)state;
    view->endpoints[1].raft_applied_index = 4990;
    check(read_from(anybody), ADMIN_READ, REASON_SNAPSHOT_READ, third.value);
    view->endpoints[2].raft_applied_index = 4980;
    check(read_from(anybody), ADMIN_READ, REASON_SNAPSHOT_READ, second.value);
    facts.health.is_healthy[1] = false;
    view->endpoints[2].raft_applied_index = 100; /* far behind */
    check(read_from(anybody), ADMIN_READ, REASON_SNAPSHOT_READ, FIRST);
    facts.health.is_healthy[0] = false;
    check(read_from(anybody), ADMIN_WAIT, REASON_SNAPSHOT_NOBODY_FIT, 0);
}

static void or_who_is_named(void **state)
{
    (void)state;
    check(read_from((struct member_id){FIRST}), ADMIN_READ, REASON_SNAPSHOT_READ, FIRST);
    check(read_from(learner), ADMIN_REFUSE, REASON_SNAPSHOT_LEARNER, learner.value);
    check(read_from((struct member_id){0x99}), ADMIN_REFUSE, REASON_ORDER_NO_SUCH_MEMBER, 0x99);
    view->endpoints[1].raft_applied_index = 100;
    check(read_from(second), ADMIN_WAIT, REASON_SNAPSHOT_NOT_FIT, second.value);
}

static void a_copy_of_wrong_data_is_worth_nothing(void **state)
{
    (void)state;
    view->endpoints[0].is_corrupt = true;
    for (uint64_t about = 0; about <= third.value; about += about == 0 ? FIRST : 1) {
        view->endpoints[0].corrupt_member.value = about;
        check(read_from(anybody), ADMIN_REFUSE, REASON_SNAPSHOT_CORRUPT, 0);
        check(snapshot_decide(&facts, &(struct snapshot_request){.from = second, .joins_series = true}), ADMIN_REFUSE,
              REASON_SNAPSHOT_CORRUPT, 0);
        check(read_from(second), ADMIN_READ, REASON_SNAPSHOT_READ, second.value);
        assert_false(snapshot_is_fit(&facts, &view->list.members[1]));
    }
}

static void a_damaged_member_is_passed_over(void **state)
{
    struct snapshot_request request = {.damaged_count = 1, .damaged = {second, third, {FIRST}}};

    (void)state;
    check(snapshot_decide(&facts, &request), ADMIN_READ, REASON_SNAPSHOT_READ, third.value);
    request.damaged_count++;
    check(snapshot_decide(&facts, &request), ADMIN_READ, REASON_SNAPSHOT_READ, FIRST);
    request.damaged_count++;
    check(snapshot_decide(&facts, &request), ADMIN_REFUSE, REASON_SNAPSHOT_DAMAGED, FIRST);
}

static void without_a_quorum_only_who_is_named(void **state)
{
    (void)state;
    view->live = LIVE_NO_QUORUM;
    check(read_from(anybody), ADMIN_WAIT, REASON_SNAPSHOT_NO_QUORUM, 0);
    check(read_from(second), ADMIN_READ, REASON_SNAPSHOT_NO_QUORUM, second.value);
    check(read_from((struct member_id){0x99}), ADMIN_WAIT, REASON_SNAPSHOT_NO_QUORUM, 0);
    view->access = REASON_ACCESS_NO_USER; /* it lives, and does not let us in */
    check(read_from(second), ADMIN_WAIT, REASON_ACCESS_NO_USER, 0);
    view->access = REASON_UNKNOWN;
    view->live = LIVE_UNREACHABLE;
    check(read_from(second), ADMIN_WAIT, REASON_ORDER_NO_QUORUM, 0);
    view->live = LIVE_REACHABLE;
    view->access = REASON_ACCESS_NOT_ROOT;
    check(read_from(second), ADMIN_REFUSE, REASON_ACCESS_NOT_ROOT, 0);
}

/* --- do all hold the same?
 * --------------------------------------------------------------------------------------------------------------- */
static void all_that_was_asked_agrees(void **state)
{
    (void)state;
    check(verify_awaits(&verify), ADMIN_UNKNOWN, REASON_UNKNOWN, 0);
    check(verify_decide(&verify), ADMIN_DONE, REASON_VERIFY_SAME, 0);
}

static void who_differs_is_named(void **state)
{
    (void)state;
    verify.keys[2].hash++;
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_ONE_DIFFERS, third.value);
    assert_true(verify_is_odd(&verify, 2) && !verify_is_odd(&verify, 1) && !verify_is_odd(&verify, 3));
    verify.keys[1].hash--; /* three opinions */
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_KEYS_DIFFER, 0);
    verify.keys[1].answer = KEYS_UNKNOWN; /* two that answered, and each is another */
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_KEYS_DIFFER, 0);
}

/* What is not compared is never the same, whoever it is. */
static void nor_is_silence_a_yes(void **state)
{
    (void)state;
    view->list.count = 3; /* all voters */
    for (size_t i = 0; i < view->list.count; i++) {
        verify.keys[i].answer = KEYS_UNKNOWN;
        check(verify_decide(&verify), ADMIN_UNKNOWN, REASON_VERIFY_NOT_READ, FIRST + i);
        verify.keys[i].answer = KEYS_HASHED;
    }
    verify.keys[1].answer = KEYS_NOT_OFFERED;
    check(verify_decide(&verify), ADMIN_UNKNOWN, REASON_VERIFY_NOT_OFFERED, second.value);
    verify.keys[1].answer = KEYS_UNKNOWN;
    check(verify_decide(&verify), ADMIN_UNKNOWN, REASON_VERIFY_NOT_READ, second.value);
    verify.keys[1].answer = KEYS_HASHED;
    verify.keys[1].compacted = 6; /* and then hashes differ without any harm */
    verify.keys[1].hash++;
    check(verify_decide(&verify), ADMIN_UNKNOWN, REASON_VERIFY_NOT_READ, second.value);
    memset(verify.keys, 0, sizeof verify.keys);
    check(verify_decide(&verify), ADMIN_UNKNOWN, REASON_VERIFY_NOT_READ, third.value);
    view->access = REASON_ACCESS_NOT_ROOT;
    check(verify_decide(&verify), ADMIN_UNKNOWN, REASON_ACCESS_NOT_ROOT, 0);
}

static void what_may_pass_is_waited_for(void **state)
{
    (void)state;
    view->endpoints[1].revision = 69;
    check(verify_awaits(&verify), ADMIN_WAIT, REASON_VERIFY_BEHIND, second.value);
    check(verify_decide(&verify), ADMIN_WAIT, REASON_VERIFY_BEHIND, second.value);
    view->endpoints[1].state = ENDPOINT_NO_QUORUM;
    check(verify_decide(&verify), ADMIN_WAIT, REASON_VERIFY_SILENT, second.value);
    verify.keys[2].hash++; /* a difference is no matter of patience */
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_ONE_DIFFERS, third.value);
    view->live = LIVE_NO_QUORUM;
    check(verify_decide(&verify), ADMIN_WAIT, REASON_ORDER_NO_QUORUM, 0);
}

static void what_else_must_agree(void **state)
{
    (void)state;
    view->endpoints[2].no_space.count = 1;
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_ALARM, 0);
    verify.has_same_list[1] = TRI_NO;
    check(verify_awaits(&verify), ADMIN_WAIT, REASON_VERIFY_LISTS_DIFFER, second.value);
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_LISTS_DIFFER, second.value);
    verify.has_other_cluster = true;
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_TWO_CLUSTERS, 0);
}

static void when_lists_agree(void **state)
{
    struct member_list *other = malloc(sizeof *other);

    (void)state;
    assert_non_null(other);
    *other = view->list;
    other->members[0] = view->list.members[1]; /* the order does not count */
    other->members[1] = view->list.members[0];
    assert_true(verify_lists_agree(&view->list, other));
    other->members[3].is_learner = false;
    assert_false(verify_lists_agree(&view->list, other));
    other->members[3].is_learner = true;
    other->members[3].peer_urls.url[0][9] = 'x';
    assert_false(verify_lists_agree(&view->list, other));
    other->count = 3;
    assert_false(verify_lists_agree(&view->list, other));
    assert_false(verify_lists_agree(other, &view->list));
    free(other);
}

static void the_leader_is_read_last_wherever_it_is_listed(void **state)
{
    (void)state;
    view->list.count = 3;
    facts.leader = third;
    view->endpoints[0].raft_applied_index = view->endpoints[1].raft_applied_index = 4990;
    check(read_from(anybody), ADMIN_READ, REASON_SNAPSHOT_READ, FIRST);
    facts.health.is_healthy[0] = facts.health.is_healthy[1] = false;
    check(read_from(anybody), ADMIN_READ, REASON_SNAPSHOT_READ, third.value);
}

static void a_list_without_candidates_is_refused_only_for_damage(void **state)
{
    (void)state;
    view->list.count = 1;
    check(snapshot_decide(&facts, &(struct snapshot_request){.damaged_count = 1, .damaged = {{FIRST}}}), ADMIN_REFUSE,
          REASON_SNAPSHOT_DAMAGED, FIRST);
    view->list.members[0].is_learner = true;
    check(read_from(anybody), ADMIN_WAIT, REASON_SNAPSHOT_NOBODY_FIT, 0);
}

static void a_corrupt_alarm_counts_unless_it_is_of_another_cluster(void **state)
{
    (void)state;
    view->endpoints[3].is_corrupt = true;
    check(read_from(anybody), ADMIN_REFUSE, REASON_SNAPSHOT_CORRUPT, 0);
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_ALARM, 0);
    view->endpoints[3].cluster.value = CLUSTER + 1;
    check(read_from(anybody), ADMIN_READ, REASON_SNAPSHOT_READ, second.value);
}

static void every_voter_is_compared(void **state)
{
    static struct member_list other;

    (void)state;
    view->list.count = 3;
    for (size_t i = 0; i < 3; i++) {
        verify.has_same_list[i] = TRI_NO;
        check(verify_awaits(&verify), ADMIN_WAIT, REASON_VERIFY_LISTS_DIFFER, FIRST + i);
        check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_LISTS_DIFFER, FIRST + i);
        verify.has_same_list[i] = TRI_YES;
        verify.keys[i].hash++;
        check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_ONE_DIFFERS, FIRST + i);
        verify.keys[i].hash--;
        other = view->list;
        other.members[i].id.value = 0x99;
        assert_false(verify_lists_agree(&view->list, &other));
    }
}

static void a_member_is_blamed_only_against_a_majority(void **state)
{
    (void)state;
    view->list.count = 2;
    verify.keys[1].hash++;
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_KEYS_DIFFER, 0);
    assert_true(verify_is_odd(&verify, 0) && verify_is_odd(&verify, 1));
    view->list.count = 3;
    verify.keys[2].compacted++; /* its hash cannot break the tie */
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_KEYS_DIFFER, 0);
    view->list.count = 5;
    view->list.members[3].is_learner = false;
    view->list.members[4].id.value = FIRST + 4;
    verify.keys[2] = verify.keys[3] = verify.keys[0];
    verify.keys[4] = verify.keys[1];
    check(verify_decide(&verify), ADMIN_REFUSE, REASON_VERIFY_ONE_DIFFERS, second.value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_one_that_has_most_and_does_not_lead, set_up, tear_down),
        cmocka_unit_test_setup_teardown(or_who_is_named, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_copy_of_wrong_data_is_worth_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_damaged_member_is_passed_over, set_up, tear_down),
        cmocka_unit_test_setup_teardown(without_a_quorum_only_who_is_named, set_up, tear_down),
        cmocka_unit_test_setup_teardown(all_that_was_asked_agrees, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_differs_is_named, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nor_is_silence_a_yes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_may_pass_is_waited_for, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_else_must_agree, set_up, tear_down),
        cmocka_unit_test_setup_teardown(when_lists_agree, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_leader_is_read_last_wherever_it_is_listed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_list_without_candidates_is_refused_only_for_damage, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_corrupt_alarm_counts_unless_it_is_of_another_cluster, set_up, tear_down),
        cmocka_unit_test_setup_teardown(every_voter_is_compared, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_member_is_blamed_only_against_a_majority, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
