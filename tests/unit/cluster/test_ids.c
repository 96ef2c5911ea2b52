/* Member and cluster IDs. Zero means unknown, and is neither equal to nor different from any ID. The text form is
 * hexadecimal, as in etcd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/cluster/ids.h"

static void an_unknown_id_is_neither_equal_nor_different(void **state)
{
    const struct member_id unknown = {0}, a = {0xa0}, b = {0xb0};
    const struct cluster_id nowhere = {0}, here = {0xa0}, there = {0xb0};

    (void)state;
    assert_false(member_id_equals(unknown, unknown));
    assert_false(member_id_equals(unknown, a));
    assert_false(member_id_equals(a, b));
    assert_true(member_id_equals(a, a));
    assert_false(cluster_id_equals(nowhere, nowhere));
    assert_true(cluster_id_equals(here, here));
    assert_false(cluster_id_differs(nowhere, here)); /* not known to differ */
    assert_false(cluster_id_differs(here, nowhere));
    assert_false(cluster_id_differs(here, here));
    assert_true(cluster_id_differs(here, there));
}

static void hex_survives_a_round_trip(void **state)
{
    const uint64_t values[] = {1, 0xa0, 0x7fffffffffffffffULL, 0x8000000000000000ULL, UINT64_MAX};
    char text[ID_TEXT_BYTES];
    uint64_t back;

    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        id_to_hex(values[i], text);
        assert_true(id_from_hex(text, &back));
        assert_true(back == values[i]);
    }
}

static void invalid_ids_are_rejected(void **state)
{
    const char *const bad[] = {"",  "0", "xyz", "-1", " a0", "a0 ", "10000000000000000", "0xa0", "10000000000000001",
                               "G", "@"};
    uint64_t value;

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_false(id_from_hex(bad[i], &value) && value != 0);
}

static void hex_is_read_in_either_case_and_written_in_lower_case(void **state)
{
    char text[ID_TEXT_BYTES] = "xxxxxxxxxxxxxxxx";
    uint64_t value = 0;

    (void)state;
    assert_true(id_from_hex("00ABCDEF09af", &value));
    assert_int_equal(value, 0xabcdef09af);
    id_to_hex(value, text);
    assert_string_equal(text, "abcdef09af");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unknown_id_is_neither_equal_nor_different),
        cmocka_unit_test(hex_survives_a_round_trip),
        cmocka_unit_test(invalid_ids_are_rejected),
        cmocka_unit_test(hex_is_read_in_either_case_and_written_in_lower_case),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
