/* When to warn that a certificate expires. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "usher/cluster/certificate_times.h"

static void the_warning_starts_two_weeks_or_a_tenth_of_the_lifetime_before_expiry(void **state)
{
    enum { DAY_S = 24 * 3600 };
    static const struct {
        struct certificate_times times;
        int64_t warn_from_s;
    } rows[] = {
        {{.from_s = 1000 * DAY_S, .until_s = 1010 * DAY_S}, 1009 * DAY_S},
        {{.from_s = 1000 * DAY_S, .until_s = 1130 * DAY_S}, 1117 * DAY_S},
        {{.from_s = 1000 * DAY_S, .until_s = 1150 * DAY_S}, 1136 * DAY_S},
        {{.from_s = 0, .until_s = 0}, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_int_equal(certificate_warn_from_s(&rows[i].times), rows[i].warn_from_s);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_warning_starts_two_weeks_or_a_tenth_of_the_lifetime_before_expiry),
    };
    return cmocka_run_group_tests_name("certificate_times", tests, NULL, NULL);
}
