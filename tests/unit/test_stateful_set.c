/* What a StatefulSet wants, and the ordinals in the names of its pods. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/member_owner.h"

static void a_pod_name_is_the_set_name_and_a_decimal_ordinal(void **state)
{
    static const struct {
        const char *set, *pod;
        int64_t ordinal;
    } rows[] = {{"etcd", "etcd-0", 0},
                {"etcd", "etcd-10", 10},
                {"etcd", "etcd-109", 109},
                {"e", "e-1", 1},
                {"etcd", "etcd-2147483647", 2147483647},
                {"etcd", "etcd-2147483650", -1},
                {"etcd", "etcd-01", -1},
                {"etcd", "etcd-", -1},
                {"etcd", "etcd-1x", -1},
                {"etcd", "etcd_1", -1},
                {"etcd", "etcx-1", -1},
                {"", "-1", -1}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (stateful_set_ordinal(rows[i].set, rows[i].pod) != rows[i].ordinal)
            fail_msg("%s in the set %s", rows[i].pod, rows[i].set);
}

static void a_set_name_that_does_not_fit_is_unknown(void **state)
{
    char pod[300];

    (void)state;
    assert_int_equal(stateful_set_named("etcd").name[0], '\0');
    snprintf(pod, sizeof pod, "%0255d-1", 0);
    assert_int_equal(stateful_set_named(pod).name[254], '0');
    snprintf(pod, sizeof pod, "%0256d-1", 0);
    assert_int_equal(stateful_set_named(pod).name[0], '\0');
}

static void only_a_known_range_excludes_an_ordinal(void **state)
{
    static const struct {
        int64_t start, replicas, ordinal;
        enum tri excludes;
    } rows[] = {{0, 1, 0, TRI_NO},
                {0, 1, 1, TRI_YES},
                {0, 0, 1, TRI_UNKNOWN},
                {-1, 1, 1, TRI_UNKNOWN},
                {0, 1, -1, TRI_UNKNOWN}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct stateful_set_facts set = {.answer = API_FOUND, .start = rows[i].start, .replicas = rows[i].replicas};
        if (stateful_set_excludes(&set, rows[i].ordinal) != rows[i].excludes)
            fail_msg("row %zu", i);
    }
}

static void an_ordered_set_waits_for_us_while_it_has_pods_to_create(void **state)
{
    struct stateful_set_facts set = {.answer = API_FOUND, .is_ordered = true, .replicas = 3};

    (void)state;
    for (set.created = -1; set.created <= 3; set.created++)
        assert_int_equal(stateful_set_waits_for_us(&set), set.created != -1 && set.created != 3);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_name_is_the_set_name_and_a_decimal_ordinal),
        cmocka_unit_test(a_set_name_that_does_not_fit_is_unknown),
        cmocka_unit_test(only_a_known_range_excludes_an_ordinal),
        cmocka_unit_test(an_ordered_set_waits_for_us_while_it_has_pods_to_create),
    };
    return cmocka_run_group_tests_name("stateful_set", tests, NULL, NULL);
}
