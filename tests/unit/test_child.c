/* A process beside ours: what it says, how it ends, and what it does not inherit. */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "usher/util/child.h"

static struct child child;

static void run(const char *script, int64_t limit_ms)
{
    char text[256];
    char *const words[] = {"sh", "-c", text, NULL}, *const environment[] = {"WORD=from the environment", NULL};
    struct usher_error err = {0};

    snprintf(text, sizeof text, "%s", script);
    if (!child_start(&child, "/bin/sh", words, environment, deadline_in_ms(limit_ms), &err))
        fail_msg("%s", err.text);
}

static void wait_for_end(void)
{
    while (!child_has_exited(&child))
        usleep(2000);
}

static void what_it_says_is_heard(void **state)
{
    (void)state;
    run("echo \"$WORD\"; echo trouble >&2", 60 * 1000);
    wait_for_end();
    assert_true(child_succeeded(&child));
    assert_string_equal(child.output, "from the environment\n");
    assert_string_equal(child.errors, "trouble\n");
    assert_true(child_has_exited(&child));
}

/* More than a pipe holds, and than is kept: it does not hang, and its last words stay. */
static void one_that_talks_too_much(void **state)
{
    (void)state;
    run("i=0; while [ $i -lt 20000 ]; do echo \"line $i\"; echo \"line $i\" >&2; i=$((i+1)); done; echo the last >&2; "
        "exit 3",
        60 * 1000);
    wait_for_end();
    assert_false(child_succeeded(&child));
    assert_memory_equal(child.output, "line 0\n", 7);
    assert_string_equal(child.errors + child.errors_bytes - 9, "the last\n");
}

static void at_the_deadline_it_ends(void **state)
{
    (void)state;
    run("trap 'echo told; exit 0' TERM; echo up; while :; do sleep 0.01; done", 60 * 1000);
    while (child.output_bytes == 0)
        assert_false(child_has_exited(&child));
    child.deadline = deadline_in_ms(0);
    wait_for_end();
    assert_true(child.is_terminating);
    assert_string_equal(child.output, "up\ntold\n");
}

static void one_that_does_not_listen_is_killed(void **state)
{
    (void)state;
    run("trap '' TERM; echo up; while :; do sleep 0.01; done", 60 * 1000);
    while (child.output_bytes == 0)
        assert_false(child_has_exited(&child));
    child_terminate(&child);
    child.deadline = deadline_in_ms(0); /* CHILD_KILL_AFTER_MS are over */
    child_done(&child);
    assert_false(child_succeeded(&child));
    child_done(&child);
}

static void it_holds_none_of_our_descriptors(void **state)
{
    int ends[2];
    char byte;

    (void)state;
    assert_int_equal(pipe(ends), 0); /* without O_CLOEXEC, as a library may do it */
    run("echo up; exec sleep 60", 60 * 1000);
    while (child.output_bytes == 0)
        assert_false(child_has_exited(&child));
    close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 0); /* nobody else can write there */
    close(ends[0]);
    child_done(&child);
}

static void a_program_that_is_not_there(void **state)
{
    char *const nothing[] = {NULL};
    struct usher_error err = {0};

    (void)state;
    assert_true(child_start(&child, "/nowhere", nothing, nothing, deadline_in_ms(60 * 1000), &err));
    wait_for_end();
    assert_false(child_succeeded(&child));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_it_says_is_heard),
        cmocka_unit_test(one_that_talks_too_much),
        cmocka_unit_test(at_the_deadline_it_ends),
        cmocka_unit_test(one_that_does_not_listen_is_killed),
        cmocka_unit_test(it_holds_none_of_our_descriptors),
        cmocka_unit_test(a_program_that_is_not_there),
    };
    return cmocka_run_group_tests_name("child", tests, NULL, NULL);
}
