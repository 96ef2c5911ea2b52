/* Each change of how our member stands, and all that it leaves alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/sidecar/member_state.h"

/* One letter for each field that is set, in the struct's order. */
static const char *letters(const struct standing *standing)
{
    static const char names[] = "alwjsrop";
    static char text[sizeof names];
    const bool fields[] = {standing->removal_was_asked,
                           standing->has_left,
                           standing->was_removed,
                           standing->rejoins,
                           standing->start_is_settled,
                           standing->is_recorded,
                           standing->other_cluster_is_recorded,
                           standing->pod_ends};
    size_t length = 0;

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        if (fields[i])
            text[length++] = names[i];
    text[length] = '\0';
    return text;
}

static void each_change_sets_its_own(void **state)
{
    static const struct {
        enum standing_change change;
        const char *from_nothing, *from_all;
    } rows[] = {
        {STANDING_UNCHANGED, "", "alwjsrop"},
        {STANDING_REMOVAL_ASKED, "a", "alwjsrop"},
        {STANDING_REMOVAL_OVER, "", "lwjsrop"},
        {STANDING_LEFT, "l", "alsrop"},
        {STANDING_REMOVED, "w", "awsrop"},
        {STANDING_REMOVED_BEFORE, "wj", "awjsrop"},
        {STANDING_JOINS, "", "alsrop"},
        {STANDING_FOUNDS, "", "alsop"},
        {STANDING_START_SETTLED, "s", "alwjsrop"},
        {STANDING_START_OPEN, "", "alwjrop"},
        {STANDING_RECORDED, "r", "alwjsrop"},
        {STANDING_OTHER_RECORDED, "o", "alwjsop"},
        {STANDING_OTHER_GONE, "", "alwjsrp"},
        {STANDING_POD_ENDS, "p", "alwjsrop"},
        {STANDING_POD_STAYS, "", "alwjsro"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct standing nothing = {0}, all = {true, true, true, true, true, true, true, true};
        standing_change(&nothing, rows[i].change);
        if (strcmp(letters(&nothing), rows[i].from_nothing) != 0)
            fail_msg("change %d makes \"%s\" of nothing", (int)rows[i].change, letters(&nothing));
        standing_change(&all, rows[i].change);
        if (strcmp(letters(&all), rows[i].from_all) != 0)
            fail_msg("change %d makes \"%s\" of all", (int)rows[i].change, letters(&all));
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_change_sets_its_own)};
    return cmocka_run_group_tests_name("standing", tests, NULL, NULL);
}
