/* Which member bootstraps a restored cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "restore/rules/restore_choice.h"

enum { PODS = 3, STATES = 3 * 2 * 2 };

static struct restore_members members = {.list.count = PODS};

static void set(size_t index, unsigned minor, bool tries_restores, bool is_serving)
{
    members.of[index] = (struct member_facts){
        .is_ours = true,
        .is_serving = is_serving,
        .applied_index = 7,
        .abilities = {.tries_restores = tries_restores, .etcd_version = {minor > 0 ? 3 : 0, minor, 0}}};
}

static void the_order_is_version_trial_service_and_the_local_pod(void **state)
{
    (void)state;
    set(0, 6, true, true), set(1, 6, true, true), set(2, 6, true, true);
    assert_int_equal(restore_choose_for_snapshot(&members, 1), 1);
    set(1, 6, true, false);
    assert_int_equal(restore_choose_for_snapshot(&members, 1), 0);
    set(0, 6, false, true), set(2, 0, true, true);
    assert_int_equal(restore_choose_for_snapshot(&members, 0), 1);
    set(2, 5, true, false);
    assert_int_equal(restore_choose_for_snapshot(&members, 0), 2);
    set(2, 5, false, true);
    assert_int_equal(restore_choose_for_snapshot(&members, 0), 1);
    assert_int_equal(restore_choose_volume(&members, 0), 2);
    members.of[0].applied_index++;
    assert_int_equal(restore_choose_volume(&members, 1), 0);
    members.of[0].is_gone = true;
    members.of[2].is_ours = false;
    assert_int_equal(restore_choose_volume(&members, 0), 1);
}

static void one_redirection_is_enough(void **state)
{
    static const unsigned minors[] = {0, 5, 6};

    (void)state;
    for (unsigned all = 0; all < STATES * STATES * STATES; all++) {
        for (unsigned i = 0, rest = all; i < PODS; i++, rest /= STATES)
            set(i, minors[rest % 3], rest / 3 % 2 == 1, rest / 6 % 2 == 1);
        for (size_t local = 0; local < PODS; local++) {
            size_t chosen = restore_choose_for_snapshot(&members, local);
            size_t volume = restore_choose_volume(&members, local);
            assert_int_equal(restore_choose_for_snapshot(&members, chosen), chosen);
            assert_int_equal(restore_choose_volume(&members, volume), volume);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_order_is_version_trial_service_and_the_local_pod),
        cmocka_unit_test(one_redirection_is_enough),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
