/* The alarms in an endpoint's status. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "usher/cluster/alarms.h"

static void types_are_spelled_as_in_etcd(void **state)
{
    (void)state;
    assert_string_equal(alarm_type_name(ALARM_NO_SPACE), "NOSPACE");
    assert_string_equal(alarm_type_name(ALARM_CORRUPT), "CORRUPT");
    assert_string_equal(alarm_type_name(ALARM_UNKNOWN), "NONE");
}

static void alarms_are_unknown_without_a_status(void **state)
{
    static const struct endpoint_view with_status = {.version = "3.6.17"}, without_status = {.version = "\0stale"};

    (void)state;
    assert_true(alarm_list_of(&with_status).is_known);
    assert_false(alarm_list_of(&without_status).is_known);
}

static void alarms_are_counted_and_found_by_type(void **state)
{
    static const struct endpoint_view endpoint = {.corrupt = {1, {{0xa1}}}, .no_space = {2, {{0xa2}, {0xa3}}}};
    const struct alarm_list list = alarm_list_of(&endpoint);

    (void)state;
    assert_int_equal(alarm_list_count(&list, ALARM_CORRUPT), 1);
    assert_int_equal(alarm_list_count(&list, ALARM_NO_SPACE), 2);
    assert_true(alarm_list_has(&list, ALARM_CORRUPT, (struct member_id){0xa1}));
    assert_true(alarm_list_has(&list, ALARM_NO_SPACE, (struct member_id){0xa3}));
    assert_false(alarm_list_has(&list, ALARM_NO_SPACE, (struct member_id){0xa1}));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(types_are_spelled_as_in_etcd),
        cmocka_unit_test(alarms_are_unknown_without_a_status),
        cmocka_unit_test(alarms_are_counted_and_found_by_type),
    };
    return cmocka_run_group_tests_name("alarms", tests, NULL, NULL);
}
