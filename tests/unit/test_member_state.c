/* Each change of how our member stands, and all that it leaves alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/sidecar/iteration.h"

/* One letter for each field that is set, in the struct's order. */
static const char *letters(const struct member_state *standing)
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
                           standing->pod_is_terminating};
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
        enum member_state_change change;
        const char *from_nothing, *from_all;
    } rows[] = {
        {MEMBER_STATE_UNCHANGED, "", "alwjsrop"},
        {MEMBER_STATE_REMOVAL_ASKED, "a", "alwjsrop"},
        {MEMBER_STATE_REMOVAL_OVER, "", "lwjsrop"},
        {MEMBER_STATE_LEFT, "l", "alsrop"},
        {MEMBER_STATE_REMOVED, "w", "awsrop"},
        {MEMBER_STATE_REMOVED_BEFORE, "wj", "awjsrop"},
        {MEMBER_STATE_JOINS, "", "alsrop"},
        {MEMBER_STATE_BOOTSTRAPS, "", "alsop"},
        {MEMBER_STATE_START_SETTLED, "s", "alwjsrop"},
        {MEMBER_STATE_START_OPEN, "", "alwjrop"},
        {MEMBER_STATE_RECORDED, "r", "alwjsrop"},
        {MEMBER_STATE_OTHER_RECORDED, "o", "alwjsop"},
        {MEMBER_STATE_OTHER_GONE, "", "alwjsrp"},
        {MEMBER_STATE_POD_TERMINATES, "p", "alwjsrop"},
        {MEMBER_STATE_POD_STAYS, "", "alwjsro"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct member_state nothing = {0}, all = {true, true, true, true, true, true, true, true};
        member_state_change(&nothing, rows[i].change);
        if (strcmp(letters(&nothing), rows[i].from_nothing) != 0)
            fail_msg("change %d makes \"%s\" of nothing", (int)rows[i].change, letters(&nothing));
        member_state_change(&all, rows[i].change);
        if (strcmp(letters(&all), rows[i].from_all) != 0)
            fail_msg("change %d makes \"%s\" of all", (int)rows[i].change, letters(&all));
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_change_sets_its_own)};
    return cmocka_run_group_tests_name("member_state", tests, NULL, NULL);
}
