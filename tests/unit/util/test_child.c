/* Child processes: captured output, termination, and file descriptors that must not be inherited. */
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

#include "fake_clock.h"
#include "usher/util/child.h"

static struct child child;
static const struct child_options captured = {.input_fd = -1, .output_fd = -1};

static void run(const char *script, int64_t limit_ms)
{
    char text[256];
    char *const argv[] = {"sh", "-c", text, NULL}, *const environment[] = {"WORD=from the environment", NULL};
    struct usher_error err = {0};

    snprintf(text, sizeof text, "%s", script);
    if (!child_start(&child, "/bin/sh", argv, environment, &captured, deadline_in_ms(limit_ms), &err))
        fail_msg("%s", err.text);
}

static void wait_for_exit(void) { FAKE_AWAIT(child_has_exited(&child)); }

static void wait_for_output(void)
{
    FAKE_AWAIT(child_has_exited(&child) || child.output.bytes > 0);
    assert_false(child_has_exited(&child));
}

static void output_is_captured(void **state)
{
    (void)state;
    run("echo \"$WORD\"; echo trouble >&2", 60 * 1000);
    wait_for_exit();
    assert_true(child_succeeded(&child));
    assert_string_equal(child.output.text, "from the environment\n");
    assert_string_equal(child.errors.text, "trouble\n");
    assert_true(child_has_exited(&child));
}

/* The output exceeds both the pipe and the capture buffer. The child does not block, and the end is kept.
 */
static void excess_output_is_truncated(void **state)
{
    (void)state;
    run("i=0; while [ $i -lt 20000 ]; do echo \"line $i\"; echo \"line $i\" >&2; i=$((i+1)); done; echo the last >&2; "
        "exit 3",
        60 * 1000);
    wait_for_exit();
    assert_false(child_succeeded(&child));
    assert_string_equal(child.output.text + child.output.bytes - 11, "line 19999\n");
    assert_string_equal(child.errors.text + child.errors.bytes - 9, "the last\n");
}

static void it_is_terminated_at_the_deadline(void **state)
{
    (void)state;
    run("trap 'echo told; exit 0' TERM; echo up; while :; do sleep 0.01; done", 60 * 1000);
    wait_for_output();
    child.deadline = deadline_in_ms(0);
    wait_for_exit();
    assert_true(child.is_terminating);
    assert_string_equal(child.output.text, "up\ntold\n");
}

static void it_is_killed_if_it_ignores_sigterm(void **state)
{
    (void)state;
    run("trap '' TERM; echo up; while :; do sleep 0.01; done", 60 * 1000);
    wait_for_output();
    child_terminate(&child);
    child.deadline = deadline_in_ms(0); /* as if CHILD_KILL_AFTER_MS had passed */
    child_done(&child);
    assert_false(child_succeeded(&child));
    child_done(&child);
}

static void it_inherits_no_descriptors(void **state)
{
    int ends[2];
    char byte;

    (void)state;
    assert_int_equal(pipe2(ends, O_NONBLOCK), 0); /* without O_CLOEXEC, as a library might do */
    run("echo up; exec sleep 60", 60 * 1000);
    wait_for_output();
    close(ends[1]);
    assert_int_equal(read(ends[0], &byte, 1), 0); /* EOF: no other process holds the write end */
    close(ends[0]);
    child_done(&child);
}

static void a_missing_program_fails(void **state)
{
    char *const nothing[] = {NULL};
    struct usher_error err = {0};

    (void)state;
    assert_true(child_start(&child, "/nowhere", nothing, nothing, &captured, deadline_in_ms(60 * 1000), &err));
    wait_for_exit();
    assert_false(child_succeeded(&child));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(output_is_captured),
        cmocka_unit_test(excess_output_is_truncated),
        cmocka_unit_test(it_is_terminated_at_the_deadline),
        cmocka_unit_test(it_is_killed_if_it_ignores_sigterm),
        cmocka_unit_test(it_inherits_no_descriptors),
        cmocka_unit_test(a_missing_program_fails),
    };
    return cmocka_run_group_tests_name("child", tests, NULL, NULL);
}
