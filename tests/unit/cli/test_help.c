/* --help fits 100 columns, lists exactly the flags that a command accepts, and has examples that parse. Nothing is run.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "command_table.h"
#include "settings/settings_parse.h"
#include "usher/cli/command.h"

/* The command's help, or the overview if `command` is NULL. Valid until the next call. */
static const char *help_with(const struct command *command, enum help_detail detail)
{
    static char text[64 * 1024];
    FILE *memory = fmemopen(text, sizeof text, "w");

    assert_non_null(memory);
    if (command != NULL)
        help_print_command(memory, command, detail);
    else
        help_print_overview(memory, detail);
    assert_int_equal(fclose(memory), 0);
    return text;
}

static const char *help_of(const struct command *command) { return help_with(command, HELP_COMPLETE); }

static unsigned count_flag(const char *help, const char *flag)
{
    char start[80];
    unsigned count = 0;

    snprintf(start, sizeof start, "\n  --%s ", flag);
    for (const char *at = help; (at = strstr(at, start)) != NULL; at++)
        count++;
    return count;
}

static void assert_fits(const char *help)
{
    for (const char *line = help; *line != '\0'; line += strcspn(line, "\n") + 1)
        if (strcspn(line, "\n") > 100)
            fail_msg("too long: %.*s", (int)strcspn(line, "\n"), line);
}

static void no_line_exceeds_100_columns(void **state)
{
    (void)state;
    for (size_t i = 0; i <= command_count; i++) {
        const struct command *command = i < command_count ? &command_table[i] : NULL;
        assert_fits(help_with(command, HELP_SHORT));
        assert_fits(help_with(command, HELP_COMPLETE));
    }
}

/* docs/reference/flags.md is generated from the help, so this also makes it complete. */
static void each_accepted_flag_is_listed_once(void **state)
{
    bool is_listed[SPELLINGS_MAX] = {false};

    (void)state;
    for (const struct command *command = command_table; command < command_table + command_count; command++) {
        const char *help = help_of(command);
        for (size_t i = 0; i < spelling_count() && command->settings != SETTINGS_FOR_UNKNOWN; i++) {
            bool is_accepted = setting_is_for(command->settings, &settings_table[i % setting_count]);
            if (spelling_at(i) != NULL && count_flag(help, spelling_at(i)) != is_accepted)
                fail_msg("%s lists --%s %u times", command->name, spelling_at(i), count_flag(help, spelling_at(i)));
            is_listed[i] |= is_accepted;
        }
    }
    for (size_t i = 0; i < setting_count; i++)
        if (!is_listed[i])
            fail_msg("no command lists --%s", settings_table[i].flag);
}

static void each_own_flag_is_accepted(void **state)
{
    (void)state;
    for (const struct command *command = command_table; command < command_table + command_count; command++) {
        const char *rest = command->settings != SETTINGS_FOR_UNKNOWN ? command->flags : "";
        char name[ENTRY_BYTES];
        while (parse_next_entry(&rest, " ", name))
            if (setting_find(name) == NULL || !setting_is_for(command->settings, setting_find(name)))
                fail_msg("%s does not accept its own flag --%s", command->name, name);
    }
}

static void the_rows_of_a_group_are_adjacent(void **state)
{
    (void)state;
    for (size_t i = 1; i < setting_count; i++)
        for (size_t k = 0; k < i && settings_table[i].group != settings_table[i - 1].group; k++)
            if (settings_table[k].group == settings_table[i].group)
                fail_msg("--%s is apart from its group", settings_table[i].flag);
}

static void own_flags_come_first(void **state)
{
    (void)state;
    assert_non_null(strstr(help_of(command_find("defrag")), "\n\nflags:\n  --keep N "));
    assert_true(strstr(help_of(command_find("defrag")), "\nflags:") <
                strstr(help_of(command_find("defrag")), "\nconnection flags:"));
}

/* Parses the example with the environment variables that the agent's container has. */
static void assert_parses(const struct command *command, char *example)
{
    static char kubernetes[] = "KUBERNETES_SERVICE_HOST=localhost", record[] = "USHER_SET_RECORD=configmap:etcd",
                peer[] = "USHER_PEER_URL=http://localhost:2380", endpoints[] = "USHER_ENDPOINTS=http://localhost:2379",
                space[] = "POD_NAMESPACE=test";
    static struct settings settings;
    char *environment[] = {kubernetes, record, peer, endpoints, space, NULL}, *argv[16] = {NULL}, *rest;
    struct usher_error err = {0};
    int argc = 0;

    for (char *word = strtok_r(example, " ", &rest); word != NULL && argc < 15; word = strtok_r(NULL, " ", &rest))
        argv[argc++] = word;
    assert_true(argc >= 2);
    assert_string_equal(argv[0], "etcd-usher");
    assert_string_equal(argv[1], command->name);
    memset(&settings, 0, sizeof settings);
    if (command->settings != SETTINGS_FOR_UNKNOWN &&
        !settings_read(command->settings, argc - 1, argv + 1, environment, &settings, &err))
        fail_msg("an example of %s: %s", command->name, err.text);
}

/* tests/packages/test_help.py runs the examples of the commands that parse their own arguments. */
static void every_example_parses(void **state)
{
    (void)state;
    for (const struct command *command = command_table; command < command_table + command_count; command++) {
        char examples[2048], *rest;
        assert_non_null(command->examples);
        snprintf(examples, sizeof examples, "%s", command->examples);
        for (char *line = strtok_r(examples, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
            if (line[0] != '#')
                assert_parses(command, line);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_line_exceeds_100_columns), cmocka_unit_test(each_accepted_flag_is_listed_once),
        cmocka_unit_test(each_own_flag_is_accepted),   cmocka_unit_test(the_rows_of_a_group_are_adjacent),
        cmocka_unit_test(own_flags_come_first),        cmocka_unit_test(every_example_parses),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
