/* The table of agent/users/rules/README.md, Application users. Each row is checked with every value of the facts that
 * it leaves open. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "users/rules/user_decision.h"

enum { ANY = -1 };

static const struct row {
    const char *name;
    enum user_origin origin;
    int is_listed, password_matches, has_only_our_voters;
    enum user_action action;
} rows[] = {
    {"etcd did not respond", USER_ORIGIN_UNKNOWN, ANY, ANY, ANY, USER_LEAVE},
    {"missing", USER_ABSENT, true, ANY, ANY, USER_CREATE},
    {"ours", USER_OURS, true, TRI_YES, ANY, USER_UPDATE},
    {"ours, authentication is disabled", USER_OURS, true, TRI_UNKNOWN, ANY, USER_UPDATE},
    {"ours, with another password", USER_OURS, true, TRI_NO, ANY, USER_SET_PASSWORD},
    {"interrupted creation", USER_WITHOUT_ROLES, true, TRI_YES, ANY, USER_UPDATE},
    {"no roles, another password", USER_WITHOUT_ROLES, true, TRI_NO, ANY, USER_REFUSE_FOREIGN},
    {"no roles, unknown password", USER_WITHOUT_ROLES, true, TRI_UNKNOWN, ANY, USER_REFUSE_FOREIGN},
    {"foreign", USER_FOREIGN, true, ANY, ANY, USER_REFUSE_FOREIGN},
    {"the other owner has left", USER_OF_OTHER_OWNER, true, TRI_YES, true, USER_UPDATE},
    {"the other owner may run", USER_OF_OTHER_OWNER, true, TRI_YES, false, USER_AWAIT_OWNER},
    {"other owner, unknown password", USER_OF_OTHER_OWNER, true, TRI_UNKNOWN, ANY, USER_AWAIT_OWNER},
    {"other owner, another password", USER_OF_OTHER_OWNER, true, TRI_NO, ANY, USER_REFUSE_PASSWORD},
    {"unlisted, ours", USER_OURS, false, ANY, ANY, USER_DELETE},
    {"unlisted, missing", USER_ABSENT, false, ANY, ANY, USER_DELETE_ROLE},
    {"unlisted, no roles", USER_WITHOUT_ROLES, false, ANY, ANY, USER_DELETE_ROLE},
    {"unlisted, foreign", USER_FOREIGN, false, ANY, ANY, USER_DELETE_ROLE},
    {"unlisted, other owner", USER_OF_OTHER_OWNER, false, ANY, ANY, USER_DELETE_ROLE},
};

static bool fits(int wanted, int value) { return wanted == ANY || wanted == value; }

static void check(const struct user_facts *facts)
{
    size_t matches = 0;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct row *row = &rows[i];
        if (row->origin != facts->origin || !fits(row->is_listed, facts->is_listed) ||
            !fits(row->password_matches, (int)facts->password_matches) ||
            !fits(row->has_only_our_voters, facts->has_only_our_voters))
            continue;
        matches++;
        if (user_decide(facts) != row->action)
            fail_msg("%s: action %d, expected %d", row->name, (int)user_decide(facts), (int)row->action);
    }
    assert_int_equal(matches, 1);
}

static void every_combination_of_facts_follows_its_row(void **state)
{
    const enum tri passwords[] = {TRI_UNKNOWN, TRI_NO, TRI_YES};

    (void)state;
    for (int origin = USER_ORIGIN_UNKNOWN; origin <= USER_OF_OTHER_OWNER; origin++)
        for (unsigned bits = 0; bits < 4 * 3; bits++)
            check(&(struct user_facts){.origin = (enum user_origin)origin,
                                       .is_listed = (bits & 1) != 0,
                                       .has_only_our_voters = (bits & 2) != 0,
                                       .password_matches = passwords[bits / 4]});
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_combination_of_facts_follows_its_row)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
