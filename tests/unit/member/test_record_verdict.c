/* Tests how a running member interprets the set record, and when its membership counts as lost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "usher/member/tasks/rules/record_verdict.h"

enum { OURS = 0xc1, OTHER = 0xc2 };

static enum record_verdict judge(enum record_state state, uint64_t recorded, uint64_t forgotten, uint64_t ours)
{
    struct set_record record = {.state = state, .cluster.value = recorded};

    record.forgotten[0].value = forgotten;
    record.forgotten_count = forgotten != 0 ? 1 : 0;
    return record_judge(&record, (struct cluster_id){ours});
}

static void the_record_is_compared_with_our_cluster_id(void **state)
{
    (void)state;
    assert_int_equal(judge(RECORD_CLUSTER, OURS, 0, OURS), RECORD_ACCEPTS_OURS);
    assert_int_equal(judge(RECORD_EMPTY, 0, 0, OURS), RECORD_ACCEPTS_OURS);
    assert_int_equal(judge(RECORD_CLAIMED, 0, 0, OURS), RECORD_ACCEPTS_OURS);
    assert_int_equal(judge(RECORD_CLUSTER, OTHER, 0, OURS), RECORD_NAMES_ANOTHER);
    assert_int_equal(judge(RECORD_CLUSTER, OTHER, OURS, OURS), RECORD_FORGOT_OURS);
    assert_int_equal(judge(RECORD_EMPTY, 0, OURS, OURS), RECORD_FORGOT_OURS);
    assert_int_equal(judge(RECORD_UNREADABLE, OTHER, 0, OURS), RECORD_INCONCLUSIVE);
    assert_int_equal(judge(RECORD_UNKNOWN, 0, 0, OURS), RECORD_INCONCLUSIVE);
    assert_int_equal(judge(RECORD_NOT_CONFIGURED, 0, 0, OURS), RECORD_INCONCLUSIVE);
    assert_int_equal(judge(RECORD_CLUSTER, OTHER, 0, 0), RECORD_INCONCLUSIVE);
}

static void a_conflict_lasts_until_the_record_accepts_our_cluster(void **state)
{
    (void)state;
    assert_true(record_still_names_another(false, RECORD_NAMES_ANOTHER));
    assert_true(record_still_names_another(true, RECORD_NAMES_ANOTHER));
    assert_true(record_still_names_another(true, RECORD_INCONCLUSIVE));
    assert_true(record_still_names_another(true, RECORD_FORGOT_OURS));
    assert_false(record_still_names_another(true, RECORD_ACCEPTS_OURS));
    assert_false(record_still_names_another(false, RECORD_INCONCLUSIVE));
    assert_false(record_still_names_another(false, RECORD_FORGOT_OURS));
}

static void only_an_unconfirmed_bootstrap_member_stops(void **state)
{
    (void)state;
    assert_true(bootstrap_is_unconfirmed("nonce", false));
    assert_false(bootstrap_is_unconfirmed("nonce", true));
    assert_false(bootstrap_is_unconfirmed("", false));
    assert_true(bootstrap_must_stop(RECORD_NAMES_ANOTHER, true));
    assert_false(
        bootstrap_must_stop(RECORD_NAMES_ANOTHER, false)); /* the record was edited: a serving member keeps running */
    assert_false(bootstrap_must_stop(RECORD_INCONCLUSIVE, true));
    assert_false(bootstrap_must_stop(RECORD_ACCEPTS_OURS, true));
}

static void membership_is_lost_when_a_fresh_list_omits_a_started_member(void **state)
{
    const struct membership_facts lost = {.list_is_fresh = true, .etcd_answers = true};
    struct membership_facts changed;

    (void)state;
    assert_true(membership_is_lost(&lost));
    assert_false(membership_is_lost(&(struct membership_facts){0}));
    changed = lost, changed.list_is_fresh = false;
    assert_false(membership_is_lost(&changed));
    changed = lost, changed.is_listed = true;
    assert_false(membership_is_lost(&changed));
    changed = lost, changed.is_settled = true;
    assert_false(membership_is_lost(&changed));
    changed = (struct membership_facts){.list_is_fresh = true, .plan_says_start = true};
    assert_false(membership_is_lost(&changed)); /* never started: it joins again */
    changed.has_ids = true;
    assert_true(membership_is_lost(&changed));
    changed.has_ids = false, changed.removal_was_asked = true;
    assert_true(membership_is_lost(&changed));
    changed.plan_says_start = false;
    assert_false(membership_is_lost(&changed));
}

static void a_nonce_of_any_length_marks_a_bootstrap(void **state)
{
    (void)state;
    assert_true(bootstrap_is_unconfirmed("n", false));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_record_is_compared_with_our_cluster_id),
        cmocka_unit_test(a_conflict_lasts_until_the_record_accepts_our_cluster),
        cmocka_unit_test(only_an_unconfirmed_bootstrap_member_stops),
        cmocka_unit_test(membership_is_lost_when_a_fresh_list_omits_a_started_member),
        cmocka_unit_test(a_nonce_of_any_length_marks_a_bootstrap),
    };
    return cmocka_run_group_tests_name("record_verdict", tests, NULL, NULL);
}
