/* Unix time as text. The forms are part of stored names and of released JSON fields. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "usher/util/utc_time.h"

enum { MOMENT_S = 1798761599, UNCHANGED = 7 }; /* the last second of 2026 */

static void each_form_is_written(void **state)
{
    char text[UTC_TIME_BYTES];

    (void)state;
    assert_string_equal(utc_time_text(MOMENT_S, UTC_RFC3339, text), "2026-12-31T23:59:59Z");
    assert_string_equal(utc_time_text(MOMENT_S, UTC_COMPACT, text), "20261231T235959Z");
    assert_string_equal(utc_time_text(MOMENT_S, UTC_DIGITS, text), "20261231235959");
    assert_string_equal(utc_time_text(MOMENT_S, UTC_MINUTES, text), "2026-12-31 23:59 UTC");
    assert_string_equal(utc_time_text_ms((int64_t)MOMENT_S * 1000 + 20, text), "2026-12-31T23:59:59.020Z");
    assert_string_equal(utc_time_text_ms(0, text), "1970-01-01T00:00:00.000Z");
    assert_string_equal(utc_time_text_ms(INT64_MAX, text), "292278994-08-17T07:12:55.807Z");
}

static void a_time_that_cannot_be_represented_is_empty(void **state)
{
    char text[UTC_TIME_BYTES] = "old";

    (void)state;
    assert_string_equal(utc_time_text(INT64_MAX, UTC_RFC3339, text), "");
    assert_string_equal(utc_time_text(MOMENT_S, UTC_FORM_UNKNOWN, text), "");
    assert_string_equal(utc_time_text_ms(-1, text), "");
}

static void a_time_is_read_at_the_start_of_a_text(void **state)
{
    int64_t time_s = UNCHANGED;

    (void)state;
    assert_null(utc_time_read("2026-12-31", &time_s));
    assert_null(utc_time_read_compact("20261231T235959", &time_s));
    assert_int_equal(time_s, UNCHANGED);
    assert_string_equal(utc_time_read("2026-12-31T23:59:59.000Z", &time_s), ".000Z");
    assert_int_equal(time_s, MOMENT_S);
    assert_string_equal(utc_time_read_compact("20261231T235958Z-stale", &time_s), "-stale");
    assert_int_equal(time_s, MOMENT_S - 1);
}

static void rfc3339_needs_a_zone_and_nothing_after_it(void **state)
{
    static const struct {
        const char *text;
        int64_t time_s;
    } rows[] = {
        {"2026-12-31T23:59:59Z", MOMENT_S},      {"2026-12-31T23:59:59.123456+00:00", MOMENT_S},
        {"2027-01-01T01:59:59+02:00", MOMENT_S}, {"2026-12-31T23:59:59", UNCHANGED},
        {"2026-12-31T23:59:59Zulu", UNCHANGED},  {"", UNCHANGED},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int64_t time_s = UNCHANGED;
        if (utc_time_parse_rfc3339(rows[i].text, &time_s) != (rows[i].time_s != UNCHANGED) || time_s != rows[i].time_s)
            fail_msg("%s", rows[i].text);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_form_is_written),
        cmocka_unit_test(a_time_that_cannot_be_represented_is_empty),
        cmocka_unit_test(a_time_is_read_at_the_start_of_a_text),
        cmocka_unit_test(rfc3339_needs_a_zone_and_nothing_after_it),
    };
    return cmocka_run_group_tests_name("utc_time", tests, NULL, NULL);
}
