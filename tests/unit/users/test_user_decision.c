/* The tables of agent/users/rules/README.md. The first row that fits a combination of facts decides it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "users/rules/user_decision.h"

/* The facts that are true or false. */
enum {
    LISTED = 1 << 0,
    LABEL = 1 << 1,
    ALONE = 1 << 2,
    RECORD = 1 << 3,
    FIRST_PASS = 1 << 4,
    RESTORED = 1 << 5,
    SOLE = 1 << 6,
    JOINED = 1 << 7,
    PASSWORD_MATCHES = 1 << 8,
    PASSWORD_DIFFERS = 1 << 9,
    HELD = 1 << 10,
    FORMER = 1 << 11,
    COMBINATIONS = 1 << 12,
    OURS = COMBINATIONS, /* follows from the others */
};

enum { ANY_ORIGIN = -1 };

static const struct {
    unsigned with, without;
} ours_rows[] = {
    {HELD, 0},
    {LABEL, RECORD},
    {LISTED | ALONE, 0},
    {LISTED | FORMER, PASSWORD_DIFFERS},
    {LISTED | LABEL, PASSWORD_DIFFERS | JOINED},
    {FORMER | RESTORED, LISTED},
    {ALONE | SOLE, LISTED},
    {ALONE | FIRST_PASS | LABEL, LISTED | JOINED},
};

static const struct row {
    const char *name;
    int origin;
    unsigned with, without;
    enum user_action action;
} rows[] = {
    {"etcd did not respond", USER_ORIGIN_UNKNOWN, 0, 0, USER_LEAVE},
    {"missing", USER_ABSENT, LISTED, 0, USER_CREATE},
    {"ours, with another password", USER_MANAGED, LISTED | OURS | PASSWORD_DIFFERS, 0, USER_SET_PASSWORD},
    {"ours", USER_MANAGED, LISTED | OURS, 0, USER_UPDATE},
    {"another site's, with another password", USER_MANAGED, LISTED | PASSWORD_DIFFERS, 0, USER_REFUSE_PASSWORD},
    {"another site's", USER_MANAGED, LISTED, 0, USER_LEAVE},
    {"interrupted creation", USER_WITHOUT_ROLES, LISTED | PASSWORD_MATCHES, 0, USER_UPDATE},
    {"an administrator's", ANY_ORIGIN, LISTED, 0, USER_REFUSE_FOREIGN},
    {"unlisted, ours", USER_MANAGED, OURS, 0, USER_DELETE},
    {"unlisted, our role without its user", ANY_ORIGIN, OURS, 0, USER_DELETE_ROLE},
    {"unlisted, of a site without voters", USER_MANAGED, ALONE, 0, USER_REFUSE_DELETE},
    {"unlisted, perhaps older than the claims", USER_MANAGED, FIRST_PASS | LABEL, JOINED, USER_POSTPONE},
    {"unlisted, another site's", ANY_ORIGIN, 0, 0, USER_LEAVE},
};

static bool fits(unsigned bits, unsigned with, unsigned without) { return (bits & (with | without)) == with; }

static struct user_facts facts_of(int origin, unsigned bits)
{
    struct user_facts facts = {.site = {.has_only_our_voters = fits(bits, ALONE, 0),
                                        .has_record = fits(bits, RECORD, 0),
                                        .is_first_pass = fits(bits, FIRST_PASS, 0),
                                        .is_after_restore = fits(bits, RESTORED, 0),
                                        .is_sole_manager = fits(bits, SOLE, 0),
                                        .has_joined = fits(bits, JOINED, 0)},
                               .origin = (enum user_origin)origin,
                               .is_listed = fits(bits, LISTED, 0),
                               .has_our_label = fits(bits, LABEL, 0)};

    if ((bits & (PASSWORD_MATCHES | PASSWORD_DIFFERS)) != 0)
        facts.password_matches = fits(bits, PASSWORD_MATCHES, 0) ? TRI_YES : TRI_NO;
    if ((bits & (HELD | FORMER)) != 0)
        facts.claim = fits(bits, HELD, 0) ? CLAIM_HELD : CLAIM_FORMER;
    return facts;
}

static void check(int origin, unsigned bits)
{
    const struct user_facts facts = facts_of(origin, bits);
    const struct row *row = rows;

    for (size_t i = 0; i < sizeof ours_rows / sizeof ours_rows[0]; i++)
        bits |= fits(bits, ours_rows[i].with, ours_rows[i].without) ? OURS : 0;
    while ((row->origin != ANY_ORIGIN && row->origin != origin) || !fits(bits, row->with, row->without))
        row++;
    if (user_decide(&facts) != row->action)
        fail_msg("%s (facts %#x): action %d, expected %d", row->name, bits, (int)user_decide(&facts), (int)row->action);
}

static void every_combination_of_facts_follows_its_row(void **state)
{
    (void)state;
    for (int origin = USER_ORIGIN_UNKNOWN; origin <= USER_MANAGED; origin++)
        for (unsigned bits = 0; bits < COMBINATIONS; bits++)
            if (!fits(bits, HELD | FORMER, 0) && !fits(bits, PASSWORD_MATCHES | PASSWORD_DIFFERS, 0))
                check(origin, bits);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_combination_of_facts_follows_its_row)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
