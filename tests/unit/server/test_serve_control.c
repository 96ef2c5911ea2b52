/* Both ends of the control socket: the agent's client against its server, and each against a misbehaving peer. */
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "scratch.h"
#include "serve_bench.h"

/* One call of control_ask, in its own thread. */
struct call {
    const char *plan_dir, *line;
    int64_t limit_ms;
    bool is_answered;
    struct control_verdict verdict;
    struct bounded_text text;
    struct usher_error err;
    unsigned progress_lines;
    char progress[256];
    pthread_t thread;
};

static void on_progress(void *self, const char *text)
{
    struct call *call = self;
    call->progress_lines++;
    snprintf(call->progress, sizeof call->progress, "%s", text);
}

static void *run_call(void *self)
{
    struct call *call = self;
    call->is_answered = control_ask(call->plan_dir, call->line, deadline_in_ms(call->limit_ms), on_progress, call,
                                    &call->verdict, &call->text, &call->err);
    return NULL;
}

static void start_call(struct call *call, const char *plan_dir, const char *line, int64_t limit_ms)
{
    memset(call, 0, sizeof *call);
    call->plan_dir = plan_dir;
    call->line = line;
    call->limit_ms = limit_ms;
    bounded_text_init(&call->text, CONTROL_ANSWER_BYTES);
    assert_int_equal(pthread_create(&call->thread, NULL, run_call, call), 0);
}

static void finish_call(struct call *call) { assert_int_equal(pthread_join(call->thread, NULL), 0); }

static void call_now(struct call *call, const char *plan_dir, const char *line)
{
    start_call(call, plan_dir, line, GENEROUS_MS);
    finish_call(call);
}

static void status_is_returned(void **state)
{
    struct serve_bench *bench = *state;
    struct call call;

    assert_int_equal(scratch_mode(scratch_path("%s/" CONTROL_SOCKET_NAME, bench->plan_dir)), 0660);
    serve_bench_publish_well(bench);
    call_now(&call, bench->plan_dir, CONTROL_STATUS);
    assert_true(call.is_answered);
    assert_int_equal(call.verdict.exit, USHER_EXIT_DONE);
    assert_string_equal(call.verdict.reason, "status");
    assert_non_null(strstr(bounded_text_c(&call.text), "\"name\":\"etcd-0\""));
    assert_int_equal(bounded_text_c(&call.text)[0], '{');
    bounded_text_done(&call.text);
}

static void a_leave_request_gets_its_verdict(void **state)
{
    static const struct {
        const char *line;
        enum leave_asked how;
        enum usher_exit exit;
    } rows[] = {{CONTROL_LEAVE_ADMIN, LEAVE_ASKED_ADMIN, USHER_EXIT_DONE},
                {CONTROL_LEAVE_HOOK, LEAVE_ASKED_HOOK, USHER_EXIT_REFUSED}};
    struct serve_bench *bench = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct call call;
        start_call(&call, bench->plan_dir, rows[i].line, GENEROUS_MS);
        assert_int_equal(serve_bench_await_asked(bench), rows[i].how);
        leave_request_report(bench->leave, "moving\nthe leader");
        http_get_well(bench, "/version", &(struct http_reply){0});
        leave_request_done(bench->leave, rows[i].exit, REASON_STAY_UNPROVEN, "it stays\r\ndone 0 forged", false);
        finish_call(&call);
        assert_true(call.is_answered);
        assert_int_equal(call.verdict.exit, rows[i].exit);
        assert_string_equal(call.verdict.reason, reason_name(REASON_STAY_UNPROVEN));
        assert_string_equal(bounded_text_c(&call.text),
                            "it stays  done 0 forged"); /* one line, so no verdict can be injected */
        assert_true(call.progress_lines <= 1);          /* the verdict may arrive first */
        if (call.progress_lines == 1)
            assert_string_equal(call.progress, "moving the leader");
        bounded_text_done(&call.text);
    }
}

static void an_unknown_request_is_a_usage_error(void **state)
{
    static const char *const lines[] = {"", "leave", "leave asked ", "LEAVE ASKED", "status please", "leave evaluate"};
    struct serve_bench *bench = *state;
    enum leave_asked how;

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct call call;
        call_now(&call, bench->plan_dir, lines[i]);
        assert_true(call.is_answered);
        assert_int_equal(call.verdict.exit, USHER_EXIT_USAGE);
        assert_string_equal(call.verdict.reason, "unknown");
        assert_non_null(strstr(bounded_text_c(&call.text), "leave asked, leave evaluate exec-hook, status"));
        bounded_text_done(&call.text);
    }
    assert_false(leave_request_pending(bench->leave, &how));
}

static void a_sidecar_exit_is_reported(void **state)
{
    struct serve_bench *bench = *state;
    struct call call;

    start_call(&call, bench->plan_dir, CONTROL_LEAVE_ADMIN, GENEROUS_MS);
    (void)serve_bench_await_asked(bench);
    serve_bench_restart(bench, 200);
    finish_call(&call);
    assert_true(call.is_answered);
    assert_int_equal(call.verdict.exit, USHER_EXIT_FAILED);
    assert_non_null(strstr(bounded_text_c(&call.text), "the sidecar is exiting"));
    bounded_text_done(&call.text);
    start_call(&call, bench->plan_dir, CONTROL_LEAVE_ADMIN, GENEROUS_MS);
    (void)serve_bench_await_asked(bench);
    fake_clock_advance(200); /* without a verdict */
    finish_call(&call);
    assert_true(call.is_answered);
    assert_int_equal(call.verdict.exit, USHER_EXIT_TIMEOUT);
    assert_non_null(strstr(bounded_text_c(&call.text), "timed out"));
    bounded_text_done(&call.text);
}

/* Otherwise a second sidecar with the same plan directory would receive leave requests meant for the first. */
static void a_running_sidecars_socket_is_not_taken(void **state)
{
    struct serve_bench *bench = *state;
    struct usher_error err = {0};
    struct control *second = NULL;
    struct call call;

    assert_false(control_new(&(struct serve_parts){.version = "second", .plan_dir = bench->plan_dir}, &second, &err));
    assert_non_null(strstr(err.text, "another etcd-usher is using this --plan-dir"));
    serve_bench_publish_well(bench);
    call_now(&call, bench->plan_dir, CONTROL_STATUS);
    assert_true(call.is_answered);
    bounded_text_done(&call.text);
}

/* -- A misbehaving client -- */

static int connect_to(const char *plan_dir)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof address.sun_path, "%s/" CONTROL_SOCKET_NAME, plan_dir);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static bool status_is_answered(const char *plan_dir)
{
    struct call call;

    call_now(&call, plan_dir, CONTROL_STATUS);
    bounded_text_done(&call.text);
    return call.is_answered;
}

static void misbehaving_clients_do_no_harm(void **state)
{
    struct serve_bench *bench = *state;
    char text[4096], longest[CONTROL_REQUEST_BYTES + 1];
    int held[CONTROL_CLIENTS_MAX], fd;

    memset(longest, 'x', sizeof longest - 1);
    longest[sizeof longest - 1] = '\0';
    fd = connect_to(bench->plan_dir);
    raw_send(fd, longest); /* no newline, and no space left for one */
    assert_true(raw_read(fd, text, sizeof text, NULL));
    assert_string_equal(text, "");
    close(fd);
    fd = connect_to(bench->plan_dir); /* in pieces */
    raw_send(fd, "sta");
    raw_send(fd, "tus\nand more");
    assert_true(raw_read(fd, text, sizeof text, NULL) || strncmp(text, "done 0 status {", 15) == 0);
    assert_memory_equal(text, "done 0 status {", 15);
    close(fd);
    for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        held[i] = connect_to(bench->plan_dir);
        raw_send(held[i], "half a li");
    }
    fd = connect_to(bench->plan_dir); /* one too many */
    assert_true(raw_read(fd, text, sizeof text, NULL));
    close(fd);
    for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++)
        close(held[i]);
    /* The connections are released, but a new client may still find the server full for a moment. */
    FAKE_AWAIT(status_is_answered(bench->plan_dir));
}

/* A client that disconnects does not cancel its request, and other waiting clients still get the verdict. */
static void a_disconnect_does_not_cancel_the_request(void **state)
{
    struct serve_bench *bench = *state;
    struct call call;
    int fd = connect_to(bench->plan_dir);

    raw_send(fd, CONTROL_LEAVE_ADMIN "\n");
    assert_int_equal(serve_bench_await_asked(bench), LEAVE_ASKED_ADMIN);
    close(fd);
    leave_request_done(bench->leave, USHER_EXIT_DONE, REASON_LEFT, "it has left", true);
    call_now(&call, bench->plan_dir, CONTROL_LEAVE_HOOK);
    assert_true(call.is_answered);
    assert_string_equal(bounded_text_c(&call.text), "it has left");
    bounded_text_done(&call.text);
}

/* -- A misbehaving sidecar -- */

static int listen_in(const char *plan_dir)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof address.sun_path, "%s/" CONTROL_SOCKET_NAME, plan_dir);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (const struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(fd, 4), 0);
    return fd;
}

static void a_malformed_response_is_not_a_verdict(void **state)
{
    static const struct {
        const char *answer, *message;
    } rows[] = {
        {"", "check the member list"},
        {"progress it goes on\n", "closed the connection"},
        {"done 0 left it has left", "closed the connection"}, /* an incomplete line */
        {"done\n", "closed the connection"},
        {"done 7 left text\n", "has no exit code: '7 left text'"},
        {"done x\n", "has no exit code: 'x'"},
        {"done 0 \n", "has no reason: '0 '"},
        {"done 0 a-reason-of-more-than-sixty-three-letters-is-none-of-ours-whatever-it-says x\n", "has no reason"},
    };
    int listening = listen_in(*state);

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct call call;
        char line[64];
        int fd;
        start_call(&call, *state, CONTROL_STATUS, GENEROUS_MS);
        fd = accept(listening, NULL, NULL);
        assert_true(fd >= 0);
        assert_false(raw_read(fd, line, sizeof line, "status\n"));
        raw_send(fd, rows[i].answer);
        close(fd);
        finish_call(&call);
        if (call.is_answered || strstr(call.err.text, rows[i].message) == NULL)
            fail_msg("'%s': %s", rows[i].answer, call.err.text);
        assert_int_equal(call.err.exit, USHER_EXIT_FAILED);
        bounded_text_done(&call.text);
    }
    close(listening);
}

static void an_unanswered_call_times_out(void **state)
{
    struct call call;
    int listening = listen_in(*state);

    fake_clock_allow(100);
    start_call(&call, *state, CONTROL_LEAVE_ADMIN,
               100); /* the kernel queues the connection, but it is never accepted */
    finish_call(&call);
    assert_false(call.is_answered);
    assert_int_equal(call.err.exit, USHER_EXIT_TIMEOUT);
    assert_non_null(strstr(call.err.text, "may still carry out the request"));
    bounded_text_done(&call.text);
    close(listening);
    call_now(&call, *state, CONTROL_STATUS); /* the socket file remains, but has no listener */
    assert_false(call.is_answered);
    assert_non_null(strstr(call.err.text, "cannot connect to the sidecar at "));
    assert_non_null(strstr(call.err.text, "Connection refused"));
    bounded_text_done(&call.text);
    call_now(&call, scratch_path("%s/absent", (const char *)*state), CONTROL_STATUS);
    assert_non_null(strstr(call.err.text, "Seen: No such file or directory. Next: start the sidecar"));
    assert_int_equal(call.err.exit, USHER_EXIT_FAILED);
    bounded_text_done(&call.text);
}

/* The message must not lead a user who only lacks permission to restart a running sidecar. */
static void a_permission_error_has_its_own_remedy(void **state)
{
    struct call call;
    bool is_root = geteuid() == 0;

    assert_int_equal(chmod(*state, 0), 0);
    assert_true(!is_root || seteuid(65534) == 0);
    call_now(&call, *state, CONTROL_STATUS);
    assert_true(!is_root || seteuid(0) == 0);
    assert_int_equal(chmod(*state, 0700), 0);
    assert_non_null(strstr(call.err.text, ". Next: run the command as root"));
    bounded_text_done(&call.text);
}

static void a_stale_socket_is_replaced(void **state)
{
    struct serve_bench *bench = *state;
    struct status_board *board = bench->board;
    struct serve_parts parts = {
        .listen = "", .plan_dir = NULL, .version = "v", .board = board, .leave = bench->leave, .leave_limit_ms = 1000};
    struct usher_error err = {.text = ""};
    struct serve *serve = NULL;
    const char *plan_dir = scratch_path("%s/second", bench->plan_dir),
               *deep = scratch_path("%s/%0120d", bench->plan_dir, 1);

    scratch_mkdir(plan_dir);
    close(listen_in(plan_dir));
    parts.plan_dir = plan_dir;
    if (!serve_start(&parts, &serve, &err))
        fail_msg("%s", err.text);
    assert_int_equal(serve_port(serve), 0);
    serve_stop(serve);
    assert_false(scratch_exists(scratch_path("%s/" CONTROL_SOCKET_NAME, plan_dir)));
    parts.plan_dir = deep;
    assert_false(serve_start(&parts, &serve, &err));
    assert_non_null(strstr(err.text, "is too long for a socket (at most 107 bytes); choose a shorter one"));
    parts.plan_dir = scratch_path("%s/absent", bench->plan_dir);
    assert_false(serve_start(&parts, &serve, &err));
    assert_non_null(strstr(err.text, "cannot open the control socket"));
    parts.listen = "2383";
    assert_false(serve_start(&parts, &serve, &err));
    assert_int_equal(err.exit, USHER_EXIT_USAGE);
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, serve_bench_start, serve_bench_stop)
#define ALONE(test) cmocka_unit_test_setup_teardown(test, scratch_make, scratch_remove)
int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(status_is_returned),
        ROW(a_leave_request_gets_its_verdict),
        ROW(an_unknown_request_is_a_usage_error),
        ROW(a_sidecar_exit_is_reported),
        ROW(a_running_sidecars_socket_is_not_taken),
        ROW(misbehaving_clients_do_no_harm),
        ROW(a_disconnect_does_not_cancel_the_request),
        ALONE(a_malformed_response_is_not_a_verdict),
        ALONE(an_unanswered_call_times_out),
        ALONE(a_permission_error_has_its_own_remedy),
        ROW(a_stale_socket_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
