/* The commands as a user runs them: results go to standard output, and errors go to standard error with a remedy. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "command_table.h"
#include "scratch.h"
#include "usher/cli/command.h"
#include "usher/migrate/rules/preflight_findings.h"
#include "usher/reasons/reason.h"
#include "usher/util/error.h"

static char stdout_text[256 * 1024], stderr_text[64 * 1024];

static int redirect(int fd, const char *path)
{
    int kept = dup(fd), file = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_true(kept >= 0 && file >= 0 && dup2(file, fd) == fd);
    close(file);
    return kept;
}

static void restore(int fd, int kept)
{
    dup2(kept, fd);
    close(kept);
}

/* `arguments` are separated by spaces. `@` in them stands for the test's directory. */
static enum usher_exit run(const char *name, const char *folder, const char *arguments)
{
    static char text[4096];
    const struct command *command = command_find(name);
    char *argv[16] = {NULL};
    const char *out = scratch_path("%s/.out", folder), *err = scratch_path("%s/.err", folder), *rest = arguments;
    int argc = 0, kept_out, kept_err;
    enum usher_exit result;
    size_t used = (size_t)snprintf(text, sizeof text, "%s ", name);

    for (; *rest != '\0'; rest++) {
        if (rest[0] == '@')
            used += (size_t)snprintf(text + used, sizeof text - used, "%s", folder);
        else
            text[used++] = *rest;
    }
    text[used] = '\0';
    for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " "))
        argv[argc++] = word;
    fflush(stdout);
    kept_out = redirect(STDOUT_FILENO, out);
    kept_err = redirect(STDERR_FILENO, err);
    result = command->run(command, argc, argv);
    fflush(stdout);
    restore(STDOUT_FILENO, kept_out);
    restore(STDERR_FILENO, kept_err);
    scratch_read(out, stdout_text, sizeof stdout_text);
    scratch_read(err, stderr_text, sizeof stderr_text);
    return result;
}

static void errors_are_reported_with_a_remedy(void **state)
{
    static const struct {
        const char *command;
        const char *arguments;
        enum usher_exit exit;
        const char *message;
    } rows[] = {
        {"version", "x", USHER_EXIT_USAGE, "usage: etcd-usher version"},
        {"install", "", USHER_EXIT_USAGE, "usage: etcd-usher install [--wait] DIR"},
        {"install", "@/file", USHER_EXIT_FAILED, "/file is not a directory"},
        {"explain", "", USHER_EXIT_USAGE, "usage: etcd-usher explain"},
        {"explain", "--reason", USHER_EXIT_USAGE, "usage: etcd-usher explain"},
        {"explain", "an unknown error", USHER_EXIT_USAGE, "none of the errors in docs/troubleshooting.md"},
        {"explain", "@/none.json", USHER_EXIT_USAGE, "/none.json: no such file"},
        {"explain", "@", USHER_EXIT_USAGE, "is not a regular file"},
        {"explain", "@/file", USHER_EXIT_USAGE, "/file: invalid facts file: '[' or '{' expected near 'no' (line 1)"},
        {"explain", "@/word.json", USHER_EXIT_USAGE, "unknown, none, ids, remains, torn, unreadable"},
        {"status", "--plan-dir=@", USHER_EXIT_FAILED, "--plan-dir"},
        {"leave", "--plan-dir=@", USHER_EXIT_FAILED, "/control.sock"},
        {"status", "--plan-dir", USHER_EXIT_USAGE, ": --plan-dir needs a value"},
        {"init", "--plan-dir=@ --data-dir=@", USHER_EXIT_USAGE, "--endpoints is missing"},
        {"remove-member", "", USHER_EXIT_USAGE, "MEMBER is missing"},
        {"remove-member", "--other-side vm-1", USHER_EXIT_USAGE, "--other-side cannot be combined"},
        {"remove-member", "vm-1 --set-record=here", USHER_EXIT_USAGE, "file:PATH with an absolute path"},
        {"sidecar", "--plan-dir=@ --data-dir=@ --peer-url=http://a:1 --listen=2383", USHER_EXIT_USAGE,
         "--listen: '2383'"},
    };

    scratch_write(scratch_path("%s/file", (const char *)*state), "no JSON", 7);
    scratch_write(scratch_path("%s/word.json", (const char *)*state), "{\"version\": 1, \"wal\": \"x\"}", 26);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum usher_exit exit = run(rows[i].command, *state, rows[i].arguments);
        if (exit != rows[i].exit || strstr(stderr_text, rows[i].message) == NULL || stdout_text[0] != '\0')
            fail_msg("%s: exit %d\n%s%s", rows[i].arguments, (int)exit, stdout_text, stderr_text);
    }
}

static void facts_are_explained_from_a_file_and_a_pipe(void **state)
{
    const char *path = scratch_path("%s/facts.json", (const char *)*state);
    int kept;

    scratch_write(path, "{\"version\": 1}", 14);
    assert_int_equal(run("explain", *state, "@/facts.json"), USHER_EXIT_DONE);
    assert_non_null(strstr(stdout_text, "decision: wait\nreason:   "));
    kept = dup(STDIN_FILENO);
    assert_non_null(freopen(path, "re", stdin));
    assert_int_equal(run("explain", *state, "-"), USHER_EXIT_DONE);
    assert_non_null(strstr(stdout_text, "decision: wait\nreason:   "));
    restore(STDIN_FILENO, kept);
    assert_int_equal(run("explain", *state, "voter-away"), USHER_EXIT_DONE);
    assert_non_null(strstr(stdout_text, reason_sentence(REASON_VOTER_AWAY)));
    assert_non_null(strstr(stdout_text, reason_remedy(REASON_VOTER_AWAY)));
    assert_int_equal(run("explain", *state, "145"), USHER_EXIT_DONE);
    assert_int_equal(run("explain", *state, "--reasons"), USHER_EXIT_DONE);
    assert_non_null(strstr(stdout_text, "| number | name |"));
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, scratch_make, scratch_remove)
static void every_preflight_check_is_explained(void **state)
{
    struct finding check;
    size_t count = 0;

    for (; preflight_check_at(count, &check); count++)
        if (check.sentence != NULL && (run("explain", *state, check.name) != USHER_EXIT_DONE ||
                                       strstr(stdout_text, check.sentence) == NULL || strchr(stdout_text, '{') != NULL))
            fail_msg("%s: %s%s", check.name, stdout_text, stderr_text);
    assert_true(count >= 65);
    assert_int_equal(run("explain", *state, "not-known"), USHER_EXIT_DONE); /* the last row of --reach */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(errors_are_reported_with_a_remedy),
        ROW(facts_are_explained_from_a_file_and_a_pipe),
        ROW(every_preflight_check_is_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
