/* The parts of the reasons' texts that programs depend on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/reasons/reason.h"

static bool ends_with(const char *text, const char *end)
{
    return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

static void installed_plugins_find_their_phrases(void **state)
{
    static const struct {
        enum reason reason;
        const char *phrase;
    } rows[] = {
        {REASON_VERIFY_SAME, "all voters hold the same keys"},
        /* In a rollback, the plugin swaps these two. */
        {REASON_MOVE_DONE, "new side"},
        {REASON_MOVE_GROW, "new side"},
        {REASON_MOVE_JOINING, "new side"},
        {REASON_MOVE_LEADER, "new side"},
        {REASON_MOVE_CLIENTS, "new side"},
        {REASON_MOVE_NOT_HEALTHY, "old side"},
        {REASON_MOVE_LEAVE, "old side"},
        {REASON_MOVE_LEAVING, "old side"},
        {REASON_MOVE_OFF, "old side"},
        {REASON_MOVE_SOURCE_AWAY, "old side"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (strstr(reason_sentence(rows[i].reason), rows[i].phrase) == NULL)
            fail_msg("%s lacks \"%s\"", reason_name(rows[i].reason), rows[i].phrase);
}

/* A step that has succeeded must not print a "Next:". */
static void completed_commands_have_the_remedy_nothing(void **state)
{
    static const enum reason reasons[] = {REASON_UNKNOWN,       REASON_READY,       REASON_LEFT,     REASON_SHRINK_DONE,
                                          REASON_HANDOVER_DONE, REASON_VERIFY_SAME, REASON_MOVE_DONE};

    (void)state;
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++)
        assert_string_equal(reason_remedy(reasons[i]), "nothing");
}

static void restore_can_append_the_members_to_gone(void **state)
{
    (void)state;
    assert_true(ends_with(reason_remedy(REASON_RESTORE_UNREACHABLE), "--gone"));
}

/* `etcdctl user add` prompts for the password, which fails in etcd's image, or takes it on the command line. */
static void authentication_is_enabled_by_the_agent(void **state)
{
    const char *remedy = reason_remedy(REASON_AUTH_DISABLED);

    (void)state;
    assert_non_null(strstr(remedy, "--enable-auth"));
    assert_non_null(strstr(remedy, "auth.autoEnable"));
    assert_null(strstr(remedy, "user add"));
}

static void every_declared_reason_is_listed_with_its_name(void **state)
{
    static const struct {
        enum reason reason;
        const char *name;
    } declared[] = {
#define X(number, symbol, name, ...) {REASON_##symbol, name},
        USHER_REASONS(X)
#undef X
    };
    const unsigned count = sizeof declared / sizeof declared[0];

    (void)state;
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(reason_at(i), declared[i].reason);
        assert_string_equal(reason_name(declared[i].reason), declared[i].name);
    }
    assert_int_equal(reason_at(count), REASON_UNKNOWN);
    assert_string_equal(reason_name(REASON_UNKNOWN), "unknown");
}

/* Other agents and the plugin see only the text, in /status, so it must agree with the property. */
static void a_remedy_that_needs_no_action_is_marked(void **state)
{
    (void)state;
    for (unsigned i = 0; reason_at(i) != REASON_UNKNOWN; i++) {
        enum reason reason = reason_at(i);
        const char *remedy = reason_remedy(reason);
        if (reason_has_remedy(reason) == (strcmp(remedy, "nothing") == 0) ||
            reason_needs_action(reason) == (strncmp(remedy, "nothing", strlen("nothing")) == 0))
            fail_msg("%s: NO_REMEDY or NO_ACTION does not match \"%s\"", reason_name(reason), remedy);
    }
    assert_false(reason_has_remedy(REASON_UNKNOWN) || reason_needs_action(REASON_UNKNOWN));
}

/* No value of --cacert verifies the certificates that the members generate for themselves. */
static void an_untrusted_server_may_use_auto_tls(void **state)
{
    (void)state;
    assert_non_null(strstr(reason_remedy(REASON_ACCESS_THEIR_CERTIFICATE), "--auto-tls"));
}

static void the_reasons_of_an_outage_name_a_command(void **state)
{
    static const enum reason reasons[] = {REASON_VOTER_AWAY, REASON_NAME_UNKNOWN, REASON_LEARNER_BEFORE_US,
                                          REASON_LEAVE_NO_QUORUM, REASON_LEAVE_QUORUM};

    (void)state;
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++)
        assert_non_null(strstr(reason_remedy(reasons[i]), "`etcd-usher remove-member`"));
    assert_non_null(strstr(reason_remedy(REASON_NO_QUORUM_WAIT), "`etcd-usher status`"));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(installed_plugins_find_their_phrases),
        cmocka_unit_test(completed_commands_have_the_remedy_nothing),
        cmocka_unit_test(restore_can_append_the_members_to_gone),
        cmocka_unit_test(authentication_is_enabled_by_the_agent),
        cmocka_unit_test(every_declared_reason_is_listed_with_its_name),
        cmocka_unit_test(a_remedy_that_needs_no_action_is_marked),
        cmocka_unit_test(an_untrusted_server_may_use_auto_tls),
        cmocka_unit_test(the_reasons_of_an_outage_name_a_command),
    };
    return cmocka_run_group_tests_name("reason", tests, NULL, NULL);
}
