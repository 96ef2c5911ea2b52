/* When a restore test passes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "backup/rules/restore_test_decision.h"

static const struct fetched_backup current = {
    .cluster = {7}, .live_cluster = {7}, .revision = 50, .live_revision = 50, .snapshot_every_ms = 1000};

static void only_a_continuous_backup_is_awaited(void **state)
{
    (void)state;
    assert_int_equal(restore_test_lag_limit_ms(0), 0);
    assert_int_equal(restore_test_lag_limit_ms(10000), 90000);
}

static void the_backup_must_be_known_to_be_of_the_live_cluster(void **state)
{
    struct fetched_backup backup = current;

    (void)state;
    backup.cluster.value = 8;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_RESTORE_TEST_OTHER_CLUSTER);
    assert_int_equal(restore_test_object_to_backup(&(struct fetched_backup){0}), REASON_RESTORE_TEST_OTHER_CLUSTER);
}

static void a_continuous_backup_must_have_every_earlier_write(void **state)
{
    struct fetched_backup backup = current;

    (void)state;
    backup.is_continuous = true;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_UNKNOWN);
    backup.live_revision++;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_RESTORE_TEST_BEHIND);
}

static void a_snapshot_that_lacks_writes_may_be_two_intervals_old(void **state)
{
    struct fetched_backup backup = current;

    (void)state;
    backup.age_ms = 2001;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_UNKNOWN);
    backup.live_revision++;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_RESTORE_TEST_BEHIND);
    backup.age_ms = -2001;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_RESTORE_TEST_BEHIND);
    backup.age_ms = 2000;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_UNKNOWN);
    backup.snapshot_every_ms = 0;
    assert_int_equal(restore_test_object_to_backup(&backup), REASON_UNKNOWN);
}

static void only_a_compaction_explains_additional_keys(void **state)
{
    static const struct {
        struct key_comparison keys;
        enum reason expected;
    } rows[] = {
        {{.live = 3, .matched = 3, .restored = 3, .served = 3}, REASON_RESTORE_TEST_PASSED},
        {{.live = 3, .matched = 2, .restored = 3, .served = 3}, REASON_RESTORE_TEST_DIFFERS},
        {{.live = 3, .matched = 3, .restored = 3, .served = 2}, REASON_RESTORE_TEST_DIFFERS},
        {{.live = 3, .matched = 3, .restored = 4, .served = 4}, REASON_RESTORE_TEST_DIFFERS},
        {{.live = 3, .matched = 3, .restored = 4, .served = 4, .is_compacted = true},
         REASON_RESTORE_TEST_PARTLY_COMPARED},
        {{.live = 3, .matched = 2, .restored = 4, .served = 4, .is_compacted = true}, REASON_RESTORE_TEST_DIFFERS},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_int_equal(restore_test_judge_keys(&rows[i].keys), rows[i].expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_continuous_backup_is_awaited),
        cmocka_unit_test(the_backup_must_be_known_to_be_of_the_live_cluster),
        cmocka_unit_test(a_continuous_backup_must_have_every_earlier_write),
        cmocka_unit_test(a_snapshot_that_lacks_writes_may_be_two_intervals_old),
        cmocka_unit_test(only_a_compaction_explains_additional_keys),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
