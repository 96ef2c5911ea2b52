/* The etcd versions with known serious bugs, and the upgrades that are recommended for them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/cluster/known_bad.h"
#include "usher/cluster/version.h"

static void each_bad_version_names_its_bug(void **state)
{
    static const struct {
        const char *version, *issue; /* NULL = no known bug */
    } rows[] = {
        {"3.5.0", "13766"},  {"3.5.2", "13766"},   {"3.5.3", "14370"},
        {"3.5.4", "14370"},  {"3.5.5", "14733"},   {"3.5.6", "20653"},
        {"3.5.22", "20653"}, {"3.5.23", "19557"},  {"3.5.25", "19557"},
        {"3.5.26", "20418"}, {"3.5.27", "20418"},  {"3.5.28", "22401"},
        {"3.5.35", NULL},    {"3.4.3", "14370"},   {"3.4.20", "14370"},
        {"3.4.21", "14648"}, {"3.4.22", "20653"},  {"3.4.37", "20653"},
        {"3.4.38", "20418"}, {"3.4.41", "20418"},  {"3.4.42", NULL},
        {"3.6.0", "20340"},  {"3.6.3", "20340"},   {"3.6.4", "20653"},
        {"3.6.5", "20418"},  {"3.6.8", "20418"},   {"3.6.9", "22401"},
        {"3.5.34", "22401"}, {"3.6.15", NULL},     {"3.6.14", "22401"},
        {"3.7.1", "22401"},  {"3.7.2", NULL},      {"3.5.2+git", "13766"},
        {"v3.5.2", "13766"}, {"3.5.2-0", "13766"}, {"3.50.2", NULL},
        {"", NULL},          {"3.5", NULL},        {"nonsense", NULL},
        {"3.5.x", NULL},     {"4.5.2", NULL},      {"3.5.9999999999", NULL},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct known_bug *bug = known_bad_etcd(rows[i].version);
        char text[512] = "nothing";
        if (bug != NULL)
            snprintf(text, sizeof text, "%s; %s", bug->description, bug->remedy);
        if ((bug == NULL) != (rows[i].issue == NULL) || (bug != NULL && strstr(text, rows[i].issue) == NULL))
            fail_msg("%s: %s", rows[i].version, text);
    }
}

/* The recommended version has no known bug and can be upgraded directly to the next minor version. */
static void the_recommended_version_needs_no_further_patch(void **state)
{
    static const char *const versions[] = {"3.4.0", "3.5.0", "3.5.27", "3.6.0", "3.6.8", "3.7.0"};

    (void)state;
    for (size_t i = 0; i < sizeof versions / sizeof versions[0]; i++) {
        const char *advice = strstr(known_bad_etcd(versions[i])->remedy, "use ");
        char version[16];
        assert_non_null(advice);
        snprintf(version, sizeof version, "%.*s", (int)strcspn(advice + 4, " "), advice + 4);
        assert_null(known_bad_etcd(version));
        assert_true(etcd_has(version_parse(version), ETCD_READY_FOR_NEXT));
    }
}

static void a_caution_applies_until_a_release_fixes_it(void **state)
{
    (void)state;
    assert_non_null(known_caution_etcd("3.4.44"));
    assert_non_null(known_caution_etcd("3.6.14"));
    assert_null(known_caution_etcd("3.7.0"));
    assert_null(known_caution_etcd(""));
}

static void bugs_of_defragmentation_and_member_update_end_with_their_fixes(void **state)
{
    static const struct {
        const char *version;
        bool has_defrag_bug, has_update_bug;
    } rows[] = {
        {"3.4.23", true, true},   {"3.5.30", true, true}, {"3.5.31", true, false}, {"3.5.36", true, false},
        {"3.5.37", false, false}, {"3.6.11", true, true}, {"3.6.12", true, false}, {"3.6.17", true, false},
        {"3.6.18", false, false}, {"3.7.4", true, false}, {"3.7.5", false, false}, {"", false, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if ((known_defrag_bug_etcd(rows[i].version) != NULL) != rows[i].has_defrag_bug ||
            (known_update_bug_etcd(rows[i].version) != NULL) != rows[i].has_update_bug)
            fail_msg("%s", rows[i].version);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_bad_version_names_its_bug),
        cmocka_unit_test(the_recommended_version_needs_no_further_patch),
        cmocka_unit_test(a_caution_applies_until_a_release_fixes_it),
        cmocka_unit_test(bugs_of_defragmentation_and_member_update_end_with_their_fixes),
    };
    return cmocka_run_group_tests_name("known_bad", tests, NULL, NULL);
}
