/* Probes, status and metrics over real sockets, with a real client and with misbehaving ones. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "scratch.h"
#include "serve_bench.h"

static struct http_reply reply;

static void assert_reply(const char *path, long status, const char *type, const char *content)
{
    if (reply.status != status || strcmp(reply.type, type) != 0 || strstr(reply.body, content) == NULL)
        fail_msg("%s: %ld (%s)\n%s", path, reply.status, reply.type, reply.body);
}

#define TEXT "text/plain; charset=utf-8"
#define JSON "application/json"
#define METRICS "text/plain; version=0.0.4; charset=utf-8"

static void a_healthy_member_serves_every_path(void **state)
{
    static const struct {
        const char *path, *type, *content;
        bool is_exact;
    } rows[] = {
        {"/livez", TEXT, "ok\n", true},
        {"/readyz", TEXT, "ok\n", true},
        {"/healthz", TEXT, "ok\n", true},
        {"/startupz", TEXT, "ok\n", true},
        {"/etcd/livez", TEXT, "ok\n", true},
        {"/readyz?verbose", TEXT, "[+]quorum-read ok\n", false},
        {"/readyz?verbose", TEXT, "readyz check passed\n", false},
        {"/readyz?verbose=1&timeout=5s", TEXT, "readyz check passed\n", false},
        {"/livez?verbose", TEXT, "livez check passed\n", false},
        {"/etcd/livez?verbose", TEXT, "etcd/livez check passed\n", false},
        {"/status", JSON, "\"name\": \"etcd-0\"", false},
        {"/metrics", METRICS, "\netcd_usher_startup_done 1\n", false},
        {"/version", JSON, "{\"etcd-usher\":\"1.2.3-test\"}\n", true},
        {"/", TEXT, "/prestop", false},
    };
    struct serve_bench *bench = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        http_get_well(bench, rows[i].path, &reply);
        assert_reply(rows[i].path, 200, rows[i].type, rows[i].content);
        if (rows[i].is_exact)
            assert_string_equal(reply.body, rows[i].content);
    }
    http_get(bench, "/status", &reply);
    json_t *status = json_loads(reply.body, JSON_REJECT_DUPLICATES, NULL);
    assert_string_equal(json_string_value(json_object_get(status, "member_id")), "a0");
    json_decref(status);
}

static bool is_poll_requested(const struct serve_bench *bench)
{
    struct pollfd poll_fd = {.fd = status_board_round_fd(bench->board), .events = POLLIN};
    return poll(&poll_fd, 1, 0) == 1;
}

/* The other members are polled for users and for scripts that request the full status, but never for a probe,
 * Prometheus or another sidecar. */
static void only_a_full_status_request_triggers_a_poll(void **state)
{
    static const char *const cheap[] = {"/readyz", "/readyz?verbose", "/metrics", "/version", "/status?own", "/"};
    struct serve_bench *bench = *state;
    char page[32 * 1024];
    int browser;

    for (size_t i = 0; i < sizeof cheap / sizeof cheap[0]; i++) {
        http_get_well(bench, cheap[i], &reply);
        if (is_poll_requested(bench))
            fail_msg("%s triggers a poll", cheap[i]);
    }
    browser = raw_connect(bench, 1);
    raw_send(browser, "GET / HTTP/1.1\r\nHost: x\r\nAccept: text/html,*/*\r\n\r\n");
    assert_false(raw_read(browser, page, sizeof page, "</html>"));
    assert_non_null(strstr(page, "etcd-0 is ready"));
    close(browser);
    assert_true(is_poll_requested(bench));
    serve_bench_restart(bench, GENEROUS_MS);
    http_get_well(bench, "/status", &reply);
    assert_true(is_poll_requested(bench));
}

static void probes_fail_before_the_first_iteration(void **state)
{
    struct serve_bench *bench = *state;

    http_get(bench, "/readyz", &reply);
    assert_reply("/readyz", 503, TEXT, "readyz check failed\n");
    assert_non_null(strstr(reply.body, "[-]quorum-read failed: "));
    http_get(bench, "/startupz", &reply);
    assert_reply("/startupz", 503, TEXT, "[-]plan failed: ");
    http_get(bench, "/livez", &reply);
    assert_int_equal(reply.status, 503);
    http_get(bench, "/status", &reply);
    assert_reply("/status", 200, JSON, "\"membership\": \"unknown\"");
    http_get_well(bench, "/readyz", &reply);
    assert_reply("/readyz", 200, TEXT, "ok\n"); /* the cached response is not stale */
}

static void other_methods_and_paths_are_rejected(void **state)
{
    struct serve_bench *bench = *state;
    static const char *const methods[] = {"POST", "PUT", "DELETE", "OPTIONS", "NONSENSE"};

    http_ask(bench, "HEAD", "/version", 1, &reply);
    assert_reply("HEAD", 200, JSON, "");
    assert_int_equal(reply.body_bytes, 0);
    http_ask(bench, "HEAD", "/startupz", 1, &reply);
    assert_int_equal(reply.status, 503);
    http_ask(bench, "HEAD", "/nowhere", 1, &reply);
    assert_int_equal(reply.status, 404);
    http_ask(bench, "HEAD", "/prestop", 1, &reply); /* HEAD must not remove a member */
    assert_int_equal(reply.status, 405);
    assert_string_equal(reply.allow, "GET");
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        enum leave_asked how;
        http_ask(bench, methods[i], "/prestop", 1, &reply);
        assert_reply(methods[i], 405, TEXT, "GET or HEAD");
        assert_string_equal(reply.allow, "GET, HEAD");
        assert_false(leave_request_pending(bench->leave, &how));
    }
    http_get(bench, "/nowhere", &reply);
    assert_reply("/nowhere", 404, TEXT, "/readyz ");
    http_get(bench, "/readyz/", &reply);
    assert_int_equal(reply.status, 404);
    http_get(bench, "/metrics", &reply);
    assert_non_null(strstr(reply.body, "etcd_usher_http_not_found_total 3\n"));
    assert_non_null(strstr(reply.body, "etcd_usher_http_bad_methods_total 6\n"));
}

static void odd_requests_do_no_harm(void **state)
{
    struct serve_bench *bench = *state;
    static char path[12 * 1024];
    char text[4096];
    int fd;

    memset(path, 'x', sizeof path - 1);
    path[0] = '/';
    http_get(bench, path, &reply);
    if (reply.status != 414 && reply.status != 431)
        fail_msg("a path of %zu bytes: %ld", sizeof path, reply.status);
    path[5000] = '\0';
    http_get(bench, path, &reply);
    assert_int_equal(reply.status, 404);
    fd = raw_connect(bench, 1);
    raw_send(fd, "nonsense\r\n\r\n");
    assert_true(raw_read(fd, text, sizeof text, NULL));
    close(fd);
    fd = raw_connect(bench, 1); /* the body of a GET is discarded, and the connection stays open */
    raw_send(fd, "GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nbodyGET /version HTTP/1.1\r\nHost: x\r\n\r\n");
    assert_false(raw_read(fd, text, sizeof text, "1.2.3-test"));
    assert_memory_equal(text, "HTTP/1.1 200", 12);
    close(fd);
    fd = raw_connect(bench, 1);
    close(fd);
    http_get_well(bench, "/livez", &reply);
    assert_reply("/livez", 200, TEXT, "ok\n");
}

/* -- /prestop -- */

struct caller {
    const struct serve_bench *bench;
    struct http_reply reply;
    pthread_t thread;
};

static void *ask_prestop(void *self)
{
    struct caller *caller = self;
    http_get(caller->bench, "/prestop", &caller->reply);
    return NULL;
}

static struct caller *start_prestop(struct serve_bench *bench)
{
    struct caller *caller = calloc(1, sizeof *caller);

    assert_non_null(caller);
    caller->bench = bench;
    assert_int_equal(pthread_create(&caller->thread, NULL, ask_prestop, caller), 0);
    return caller;
}

static void end_prestop(struct caller *caller, long status, const char *content)
{
    assert_int_equal(pthread_join(caller->thread, NULL), 0);
    reply = caller->reply;
    free(caller);
    assert_reply("/prestop", status, TEXT, content);
}

static void prestop_hangs_while_probes_answer(void **state)
{
    static const struct {
        enum usher_exit exit;
        long status;
    } rows[] = {{USHER_EXIT_DONE, 200}, {USHER_EXIT_REFUSED, 409}, {USHER_EXIT_FAILED, 503}, {USHER_EXIT_TIMEOUT, 503}};
    struct serve_bench *bench = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct caller *first = start_prestop(bench);
        assert_int_equal(serve_bench_await_asked(bench), LEAVE_ASKED_HTTP);
        for (int probe = 0; probe < 5; probe++) {
            http_get_well(bench, "/readyz", &reply);
            assert_reply("/readyz", 200, TEXT, "ok\n");
        }
        leave_request_report(bench->leave, "moving the leader");
        leave_request_done(bench->leave, rows[i].exit, REASON_STAY_UNPROVEN, "it stays", false);
        end_prestop(first, rows[i].status, "it stays\nreason: ");
    }
}

static void prestop_times_out_without_a_verdict(void **state)
{
    struct serve_bench *bench = *state;
    struct caller *caller;

    serve_bench_restart(bench, 300);
    caller = start_prestop(bench);
    (void)serve_bench_await_asked(bench);
    http_get(bench, "/version", &reply); /* the server has one thread, so it has now started the timeout */
    fake_clock_advance(300);
    end_prestop(caller, 503, "timed out");
    assert_non_null(strstr(reply.body, "check /status"));
}

/* There is one caller more than the limit. The last to arrive is refused at once, and the others get the verdict. */
static void callers_beyond_the_limit_are_refused(void **state)
{
    struct serve_bench *bench = *state;
    struct pollfd caller[HTTP_PRESTOPS_MAX + 1];
    char text[4096];
    size_t refused = 0;

    for (size_t i = 0; i < HTTP_PRESTOPS_MAX + 1; i++) {
        caller[i] = (struct pollfd){.fd = raw_connect(bench, 2), .events = POLLIN};
        raw_send(caller[i].fd, "GET /prestop HTTP/1.1\r\nHost: x\r\n\r\n");
    }
    assert_int_equal(poll(caller, HTTP_PRESTOPS_MAX + 1, GENEROUS_MS), 1);
    while (caller[refused].revents == 0)
        refused++;
    assert_false(raw_read(caller[refused].fd, text, sizeof text, "too many requests"));
    assert_int_equal(serve_bench_await_asked(bench), LEAVE_ASKED_HTTP);
    leave_request_done(bench->leave, USHER_EXIT_DONE, REASON_LEFT, "it has left", true);
    for (size_t i = 0; i < HTTP_PRESTOPS_MAX + 1; i++) {
        if (i != refused)
            assert_false(raw_read(caller[i].fd, text, sizeof text, "it has left"));
        close(caller[i].fd);
    }
    http_get(bench, "/prestop", &reply); /* the verdict is reusable, so it is returned at once */
    assert_reply("/prestop", 200, TEXT, "it has left");
}

static void a_waiting_caller_is_answered_on_exit(void **state)
{
    struct serve_bench *bench = *state;
    struct caller *caller = start_prestop(bench);

    (void)serve_bench_await_asked(bench);
    serve_bench_restart(bench, GENEROUS_MS);
    end_prestop(caller, 503, "the sidecar is exiting");
}

/* -- Connection limits -- */

static void one_address_cannot_use_every_connection(void **state)
{
    struct serve_bench *bench = *state;
    int held[HTTP_PER_ADDRESS_MAX], beyond;
    char text[4096];

    for (size_t i = 0; i < HTTP_PER_ADDRESS_MAX; i++) {
        held[i] = raw_connect(bench, 3);
        raw_send(held[i], "GET /version HTTP/1.1\r\nHost: x\r\n\r\n");
        assert_false(raw_read(held[i], text, sizeof text, "1.2.3-test"));
    }
    beyond = raw_connect(bench, 3);
    assert_true(raw_read(beyond, text, sizeof text, NULL)); /* closed without an answer */
    assert_string_equal(text, "");
    close(beyond);
    http_ask(bench, "GET", "/version", 4, &reply);
    assert_reply("/version", 200, JSON, "1.2.3-test");
    for (size_t i = 0; i < HTTP_PER_ADDRESS_MAX; i++)
        close(held[i]);
}

/* More clients than the connection limit send half a request. No address exceeds its own limit. */
static void many_slow_clients_do_not_block_probes(void **state)
{
    enum { ADDRESSES = 40, EACH = 10, CROWD = ADDRESSES * EACH };
    _Static_assert((int)CROWD > (int)HTTP_CONNECTIONS_MAX && (int)EACH < (int)HTTP_PER_ADDRESS_MAX,
                   "the total limit is exceeded, and no address limit");
    struct serve_bench *bench = *state;
    int held[CROWD];

    for (size_t i = 0; i < CROWD; i++) {
        held[i] = raw_connect(bench, 10 + (unsigned)(i % ADDRESSES));
        raw_send(held[i], "GET /livez HTTP/1.1\r\nHost: x\r\nX-Slow: ");
    }
    http_get_well(bench, "/readyz", &reply);
    assert_reply("/readyz", 200, TEXT, "ok\n");
    for (size_t i = 0; i < CROWD; i++)
        close(held[i]);
    http_get_well(bench, "/readyz", &reply); /* also when they all disconnect at once */
    assert_reply("/readyz", 200, TEXT, "ok\n");
}

/* Many connections are held by clients that send one byte at a time. Each byte resets an idle timeout, so only a time
 * limit on the whole request helps. */
static void slow_clients_are_cut_off(void **state)
{
    enum { ADDRESSES = 8, EACH = 13, SLOW = ADDRESSES * EACH };
    _Static_assert((int)SLOW < (int)HTTP_CROWDED_AT, "no connection is evicted");
    _Static_assert((int)EACH < (int)HTTP_PER_ADDRESS_MAX, "no address is refused");
    static const char request[] = "GET /livez HTTP/1.1\r\nHost: x\r\nX-Slow: ";
    struct serve_bench *bench = *state;
    int64_t began_ms = monotonic_ms();
    int held[SLOW];
    size_t cut = 0;
    unsigned long counted = 0;
    const char *counter;

    for (size_t i = 0; i < SLOW; i++)
        held[i] = raw_connect(bench, 10 + (unsigned)(i % ADDRESSES));
    for (size_t pass = 0; cut < SLOW; pass++) {
        const char byte[2] = {pass < sizeof request - 1 ? request[pass] : 'x', '\0'};
        char text[4096];
        assert_true(monotonic_ms() - began_ms < 2 * HTTP_REQUEST_MS);
        for (size_t i = 0; i < SLOW; i++) {
            if (held[i] < 0)
                continue;
            raw_send(held[i], byte);
            if (recv(held[i], text, sizeof text, MSG_DONTWAIT) != 0)
                continue;
            assert_true(monotonic_ms() - began_ms >= HTTP_REQUEST_MS);
            close(held[i]);
            held[i] = -1;
            cut++;
        }
        http_get_well(bench, "/readyz", &reply); /* other clients are served meanwhile */
        assert_reply("/readyz", 200, TEXT, "ok\n");
        fake_clock_advance(500);
    }
    http_get(bench, "/metrics", &reply);
    counter = strstr(reply.body, "\netcd_usher_http_cut_off_total ");
    assert_non_null(counter);
    assert_int_equal(sscanf(counter, " etcd_usher_http_cut_off_total %lu", &counted), 1);
    assert_int_equal(counted, SLOW);
}

/* -- Metrics -- */

static void assert_promtool_passes(const char *metrics, size_t length, const char *folder)
{
    char command[1024], output[4096];
    FILE *tool;
    int status;
    size_t output_bytes;

    scratch_write(scratch_path("%s/metrics", folder), metrics, length);
    snprintf(command, sizeof command, "promtool check metrics <'%s/metrics' 2>&1", folder);
    tool = popen(command, "re");
    assert_non_null(tool);
    output_bytes = fread(output, 1, sizeof output - 1, tool);
    output[output_bytes] = '\0';
    status = pclose(tool);
    if (status != 0 || output_bytes != 0)
        fail_msg("promtool check metrics (package prometheus, `make deps`): exit %d\n%s", WEXITSTATUS(status), output);
}

static void metrics_pass_promtool(void **state)
{
    struct serve_bench *bench = *state;
    struct published_status *full = calloc(1, sizeof *full);

    assert_non_null(full);
    http_get(bench, "/metrics", &reply); /* nothing is known yet */
    assert_reply("/metrics", 200, METRICS, "\netcd_usher_ready 0\n");
    assert_reply("/metrics", 200, METRICS, "\netcd_usher_refused{reason=\"none\"} 0\n");
    assert_reply("/metrics", 200, METRICS, "\netcd_usher_client_connections NaN\n");
    assert_promtool_passes(reply.body, reply.body_bytes, bench->plan_dir);
    serve_bench_publish_well(bench);
    status_board_read(bench->board, full);
    full->membership = MEMBERSHIP_LEARNER;
    full->learner.is_known = true;
    full->learner.fraction = 0.5;
    full->waiting_for = REASON_STAY_UNPROVEN;
    full->plan = PLAN_REFUSED;
    full->last_reason = REASON_COPY_LIVES;
    full->ports.client = bench->port; /* as if this were etcd's client port */
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        struct published_member *member = &full->members[full->member_count++];
        *member = (struct published_member){
            .id = {i + 1}, .is_started = true, .signs.response = RESPONSE_SERVES, .db_size_bytes = 1 << 20};
        snprintf(member->name, sizeof member->name, "a\"b\\c\n-\xff%zu", i);
        snprintf(member->version, sizeof member->version, "3.%zu.\"\n", i);
    }
    full->counters.adds = UINT64_MAX;
    published_status_add_warning(full, &(struct message){.text = "a warning"});
    status_board_publish(bench->board, full);
    http_get(bench, "/metrics", &reply);
    assert_reply("/metrics", 200, METRICS, "\netcd_usher_refused{reason=\"copy-lives\"} 1\n");
    assert_reply("/metrics", 200, METRICS,
                 "\netcd_usher_client_connections 0\n"); /* local connections are not counted */
    assert_promtool_passes(reply.body, reply.body_bytes, bench->plan_dir);
    http_get(bench, "/status",
             &reply); /* a name from etcd that is not UTF-8 affects one value, not the whole response */
    assert_reply("/status", 200, JSON, "\\n-?7\"");
    assert_null(strstr(reply.body, "\"clients\": null"));
    http_get(bench, "/status?own&uncounted", &reply);
    assert_non_null(strstr(reply.body, "\"clients\": null"));
    free(full);
}

static void assert_tolerance(struct serve_bench *bench, enum member_response second, enum member_response third,
                             const char *expected)
{
    struct published_status *three = calloc(1, sizeof *three);

    assert_non_null(three);
    serve_bench_publish_well(bench);
    status_board_read(bench->board, three);
    three->member_count = 3;
    for (size_t i = 0; i < 3; i++)
        three->members[i] = (struct published_member){.id = {i + 1},
                                                      .is_started = true,
                                                      .signs.response = i == 0   ? RESPONSE_SERVES
                                                                        : i == 1 ? second
                                                                                 : third};
    status_board_publish(bench->board, three);
    free(three);
    http_get(bench, "/metrics", &reply);
    assert_reply("/metrics", 200, METRICS, expected);
}

/* Without the Kubernetes API, a healthy voter does not poll the others. If they counted as down, EtcdNoFaultTolerance
 * would fire forever. */
static void an_unpolled_member_does_not_count_as_down(void **state)
{
    assert_tolerance(*state, RESPONSE_SERVES, RESPONSE_SERVES, "\netcd_usher_fault_tolerance_voters 1\n");
    assert_tolerance(*state, RESPONSE_SERVES, RESPONSE_NONE, "\netcd_usher_fault_tolerance_voters 0\n");
    assert_tolerance(*state, RESPONSE_UNKNOWN, RESPONSE_UNKNOWN, "\netcd_usher_fault_tolerance_voters NaN\n");
}

/* Each letter is a member, and selects the domain of its peer URL and so its site. "w" and "e" are voters, "W" and "E"
 * learners. */
static void assert_side_has_quorum(struct serve_bench *bench, const char *members, bool expected)
{
    struct published_status *cluster = calloc(1, sizeof *cluster);

    assert_non_null(cluster);
    serve_bench_publish_well(bench);
    status_board_read(bench->board, cluster);
    cluster->member_count = strlen(members);
    for (size_t i = 0; i < cluster->member_count; i++) {
        struct published_member *member = &cluster->members[i];
        *member = (struct published_member){.id = {i + 1}, .is_learner = members[i] < 'a'};
        snprintf(member->peer_url, URL_BYTES, "http://etcd-%zu.etcd.%c.example:2380", i, members[i] | 0x20);
    }
    status_board_publish(bench->board, cluster);
    free(cluster);
    http_get(bench, "/metrics", &reply);
    assert_reply("/metrics", 200, METRICS,
                 expected ? "\netcd_usher_side_has_quorum 1\n" : "\netcd_usher_side_has_quorum 0\n");
}

/* Each letter is a member's node. Lower case is a voter, upper case a learner, and ? a voter on an unknown node. */
static void publish_nodes(struct serve_bench *bench, const char *nodes)
{
    struct published_status *cluster = calloc(1, sizeof *cluster);

    assert_non_null(cluster);
    serve_bench_publish_well(bench);
    status_board_read(bench->board, cluster);
    cluster->member_count = strlen(nodes);
    for (size_t i = 0; i < cluster->member_count; i++) {
        cluster->members[i] = (struct published_member){.id = {i + 1}, .is_learner = nodes[i] < 'a' && nodes[i] != '?'};
        cluster->members[i].node[0] = (char)(nodes[i] == '?' ? 0 : nodes[i] | 0x20);
    }
    status_board_publish(bench->board, cluster);
    free(cluster);
}

static void a_node_whose_loss_costs_the_quorum_is_named(void **state)
{
    static const struct {
        const char *nodes, *sample; /* NULL = absent */
    } rows[] = {
        {"abb", "\"b\"} 1"},
        {"aaa", "\"a\"} 1"},
        {"a?a", "\"a\"} 1"},
        {"abca", "\"a\"} 1"},
        {"abc", "\"none\"} 0"},
        {"aa", "\"none\"} 0"},
        {"aabbc", "\"none\"} 0"},
        {"abcA", "\"none\"} 0"},
        {"ab?", NULL},
        {"", NULL},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        static const char series[] = "\netcd_usher_node_has_quorum{node_name=";
        const char *found;
        publish_nodes(*state, rows[i].nodes);
        http_get(*state, "/metrics", &reply);
        found = strstr(reply.body, series);
        if (rows[i].sample == NULL
                ? found != NULL
                : found == NULL || strncmp(found + strlen(series), rows[i].sample, strlen(rows[i].sample)) != 0)
            fail_msg("the nodes %s", rows[i].nodes);
    }
}

static void a_site_that_has_a_quorum_alone_is_reported(void **state)
{
    static const char *const have_it[] = {"wwe", "eww", "wwwee", "wwweeE"}, *const have_none[] = {
                                                                                "",     "w",     "www",  "wwwE",
                                                                                "we",   "wen",   "wwen", "wween",
                                                                                "wwee", "wwweee"};

    for (size_t i = 0; i < sizeof have_it / sizeof have_it[0]; i++)
        assert_side_has_quorum(*state, have_it[i], true);
    for (size_t i = 0; i < sizeof have_none / sizeof have_none[0]; i++)
        assert_side_has_quorum(*state, have_none[i], false);
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, serve_bench_start, serve_bench_stop)
int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(a_healthy_member_serves_every_path),
        ROW(an_unpolled_member_does_not_count_as_down),
        ROW(probes_fail_before_the_first_iteration),
        ROW(other_methods_and_paths_are_rejected),
        ROW(odd_requests_do_no_harm),
        ROW(prestop_hangs_while_probes_answer),
        ROW(prestop_times_out_without_a_verdict),
        ROW(callers_beyond_the_limit_are_refused),
        ROW(a_waiting_caller_is_answered_on_exit),
        ROW(one_address_cannot_use_every_connection),
        ROW(many_slow_clients_do_not_block_probes),
        ROW(slow_clients_are_cut_off),
        ROW(metrics_pass_promtool),
        ROW(only_a_full_status_request_triggers_a_poll),
        ROW(a_site_that_has_a_quorum_alone_is_reported),
        ROW(a_node_whose_loss_costs_the_quorum_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
