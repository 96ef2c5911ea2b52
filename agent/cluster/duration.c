#include "usher/cluster/duration.h"

#include <stdbool.h>

static int64_t capped(int64_t value) { return value > DURATION_MAX_MS ? DURATION_MAX_MS + 1 : value; }

static bool is_digit(char c) { return c >= '0' && c <= '9'; }

/* Returns 0 if it is not a unit. */
static int64_t seconds_in(char unit)
{
    switch (unit) {
    case 's': return 1;
    case 'm': return 60;
    case 'h': return 60 * 60;
    case 'd': return 24 * 60 * 60;
    default: return 0;
    }
}

int64_t duration_ms(const char *text)
{
    const char *at = text;
    int64_t sum_ms = 0;

    while (*at == '0')
        at++;
    if (at > text && *at == '\0')
        return 0;
    at = text;
    do {
        int64_t whole = 0, thousandths = 0;
        if (!is_digit(*at))
            return -1;
        while (is_digit(*at))
            whole = capped(whole * 10 + (*at++ - '0'));
        if (at[0] == 'm' && at[1] == 's') {
            sum_ms = capped(sum_ms + whole);
            at += 2;
            continue;
        }
        if (at[0] == '.' && is_digit(at[1]))
            at++;
        for (int64_t place = 100; place > 0 && is_digit(*at); place /= 10)
            thousandths += place * (*at++ - '0');
        if (seconds_in(*at) == 0)
            return -1;
        sum_ms = capped(sum_ms + capped(whole * 1000 + thousandths) * seconds_in(*at++));
    } while (*at != '\0');
    return sum_ms;
}
