/* The parts of server/ that need no socket: the listen address, probe verdicts, and which leave evaluation answers
 * which caller. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/server/leave_request.h"
#include "usher/status/probe_verdict.h"
#include "usher/status/published_status.h"
#include "usher/util/deadline.h"
#include "usher/util/listen_address.h"

static void listen_addresses_are_parsed(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool is_good, is_ipv6;
        const char *host;
        unsigned port;
    } rows[] = {
        {":2383", true, false, "", 2383},
        {"127.0.0.1:2383", true, false, "127.0.0.1", 2383},
        {"0.0.0.0:1", true, false, "0.0.0.0", 1},
        {"[::1]:65535", true, true, "::1", 65535},
        {"[::]:0", true, true, "::", 0},
        {"", false, false, "", 0},
        {"2383", false, false, "", 0},
        {":", false, false, "", 0},
        {":65536", false, false, "", 0},
        {":-1", false, false, "", 0},
        {": 80", false, false, "", 0},
        {"::1:2383", false, false, "", 0},
        {"[::1:2383", false, false, "", 0},
        {"[]:2383", false, false, "", 0},
        {"[127.0.0.1]:2383", false, false, "", 0},
        {"localhost:2383", false, false, "", 0},
        {"127.0.0.1:", false, false, "", 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct listen_address address = {.host = "untouched"};
        struct usher_error err = {.exit = USHER_EXIT_FAILED};
        bool is_good = listen_address_parse(rows[i].text, &address, &err);
        if (is_good != rows[i].is_good)
            fail_msg("'%s' was %s", rows[i].text, is_good ? "taken" : "refused");
        if (!is_good) {
            assert_int_equal(err.exit, USHER_EXIT_USAGE);
            assert_string_equal(address.host, "untouched");
            continue;
        }
        assert_string_equal(address.host, rows[i].host);
        assert_int_equal(address.is_ipv6, rows[i].is_ipv6);
        assert_int_equal(address.port, rows[i].port);
    }
}

static void fill_healthy(struct published_status *published, int64_t now_ms)
{
    published_status_init(published);
    published->health = (struct health_facts){.last_iteration_at_ms = now_ms,
                                              .quorum_read_at_ms = now_ms,
                                              .port_accepted_at_ms = now_ms,
                                              .etcd_expected_since_ms = now_ms,
                                              .is_voter = true,
                                              .is_reached = true,
                                              .bootstrap_is_recorded = true,
                                              .plan_was_written = true};
}

static void assert_text(const struct published_status *published, enum probe probe, int64_t now_ms, bool is_verbose,
                        const char *expected)
{
    struct bounded_text text;
    bounded_text_init(&text, 8192);
    probe_text(&published->health, probe, now_ms, is_verbose, &text);
    if (!strstr(bounded_text_c(&text), expected))
        fail_msg("expected '%s' in:\n%s", expected, bounded_text_c(&text));
    bounded_text_done(&text);
}

static void readiness_without_a_quorum_does_not_pass_the_quorum_check(void **state)
{
    (void)state;
    struct published_status published;
    fill_healthy(&published, 1000);
    published.health.was_voter = published.health.peers_are_not_created = true;
    published.health.peers_seen_missing_at_ms = 6000;
    assert_text(&published, PROBE_READY, 7000, true, "readyz check passed");
    assert_text(&published, PROBE_READY, 7000, true, "[-]quorum-read failed: ");
}

static void probes_fail_when_the_status_is_stale(void **state)
{
    (void)state;
    struct published_status published;
    fill_healthy(&published, 1000);
    for (enum probe probe = PROBE_LIVE; probe < PROBES; probe++)
        assert_int_equal(probe_judge(&published.health, probe, 1000), 0);
    /* Nothing more is published. After 3 s the member is not ready, and after a minute not live. */
    assert_int_not_equal(probe_judge(&published.health, PROBE_READY, 1000 + 3000), 0);
    assert_int_equal(probe_judge(&published.health, PROBE_LIVE, 1000 + 59 * 1000), 0);
    assert_int_not_equal(probe_judge(&published.health, PROBE_LIVE, 1000 + 61 * 1000), 0);
    assert_int_not_equal(probe_judge(&published.health, PROBE_ETCD_LIVE, 1000 + 61 * 1000), 0);
    published.health.etcd_expected_since_ms = -1; /* etcd is held back */
    assert_int_equal(probe_judge(&published.health, PROBE_ETCD_LIVE, 1000 + 61 * 1000), 0);
    assert_text(&published, PROBE_READY, 1000 + 3000, false, "[-]quorum-read failed: ");
    assert_text(&published, PROBE_READY, 1000 + 3000, false, "[+]voter ok\n");
    assert_text(&published, PROBE_READY, 1000 + 3000, false, "readyz check failed\n");
    assert_text(&published, PROBE_READY, 1000, true, "readyz check passed\n");
    assert_text(&published, PROBE_READY, 1000, false, "ok\n");
}

static void each_check_fails_independently(void **state)
{
    (void)state;
    struct published_status published;
    fill_healthy(&published, 1000);
    published.health.is_voter = false;
    published.health.is_learner = true;
    assert_text(&published, PROBE_READY, 1000, false, "[-]voter failed: this member is still a learner\n");
    fill_healthy(&published, 1000);
    published.health.was_removed = true;
    assert_text(&published, PROBE_READY, 1000, false, "[-]seat failed: ");
    assert_text(&published, PROBE_READY, 1000, false, "[+]quorum-read ok");
    fill_healthy(&published, 1000);
    published.health.bootstrap_is_recorded = false;
    assert_text(&published, PROBE_READY, 1000, false, "[-]founding-recorded failed: ");
    published_status_init(&published);
    assert_text(&published, PROBE_STARTUP, 1000, false, "[-]plan failed: ");
    for (enum probe probe = PROBE_LIVE; probe < PROBE_ETCD_LIVE; probe++)
        assert_int_not_equal(probe_judge(&published.health, probe, 1000), 0);
}

static struct leave_request *new_request(void)
{
    struct leave_request *request = NULL;
    struct usher_error err;
    assert_true(leave_request_new(NULL, &request, &err));
    return request;
}

static void concurrent_callers_share_one_evaluation(void **state)
{
    (void)state;
    struct leave_request *request = new_request();
    struct leave_verdict verdict;
    enum leave_asked how = LEAVE_NOT_ASKED;
    assert_false(leave_request_pending(request, &how));
    uint64_t first = leave_request_ask(request, LEAVE_ASKED_HTTP),
             second = leave_request_ask(request, LEAVE_ASKED_HOOK);
    assert_false(leave_request_verdict(request, first, &verdict));
    assert_true(leave_request_pending(request, &how));
    assert_int_equal(how, LEAVE_ASKED_HOOK);
    leave_request_done(request, USHER_EXIT_DONE, REASON_STAY_UNPROVEN, "stays\nhere", false);
    assert_true(leave_request_verdict(request, first, &verdict));
    assert_true(leave_request_verdict(request, second, &verdict));
    assert_string_equal(verdict.text, "stays here"); /* one line */
    assert_false(leave_request_pending(request, &how));
    leave_request_free(request);
}

static void an_evaluation_does_not_answer_a_later_request(void **state)
{
    (void)state;
    struct leave_request *request = new_request();
    struct leave_verdict verdict;
    enum leave_asked how = LEAVE_NOT_ASKED;
    uint64_t early = leave_request_ask(request, LEAVE_ASKED_HTTP);
    assert_true(leave_request_pending(request, &how));
    uint64_t late = leave_request_ask(request, LEAVE_ASKED_ADMIN);
    leave_request_done(request, USHER_EXIT_DONE, REASON_STAY_NOT_DELETED, "stays", false);
    assert_true(leave_request_verdict(request, early, &verdict));
    assert_false(leave_request_verdict(request, late, &verdict));
    assert_true(leave_request_pending(request, &how));
    assert_int_equal(how, LEAVE_ASKED_ADMIN);
    leave_request_free(request);
}

static void only_a_completed_leave_is_cached(void **state)
{
    (void)state;
    struct leave_request *request = new_request();
    struct leave_verdict verdict;
    enum leave_asked how = LEAVE_NOT_ASKED;
    (void)leave_request_ask(request, LEAVE_ASKED_HTTP);
    assert_true(leave_request_pending(request, &how));
    leave_request_done(request, USHER_EXIT_DONE, REASON_STAY_UNPROVEN, "stays", false);
    uint64_t again = leave_request_ask(request, LEAVE_ASKED_HTTP);
    assert_false(leave_request_verdict(request, again,
                                       &verdict)); /* a cached STAY would keep a terminating member in the cluster */
    assert_true(leave_request_pending(request, &how));
    leave_request_done(request, USHER_EXIT_DONE, REASON_LEFT, "left", true);
    assert_true(leave_request_verdict(request, leave_request_ask(request, LEAVE_ASKED_ADMIN), &verdict));
    assert_int_equal(verdict.reason, REASON_LEFT);
    assert_false(leave_request_pending(request, &how));
    leave_request_free(request);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(listen_addresses_are_parsed),
        cmocka_unit_test(readiness_without_a_quorum_does_not_pass_the_quorum_check),
        cmocka_unit_test(probes_fail_when_the_status_is_stale),
        cmocka_unit_test(each_check_fails_independently),
        cmocka_unit_test(concurrent_callers_share_one_evaluation),
        cmocka_unit_test(an_evaluation_does_not_answer_a_later_request),
        cmocka_unit_test(only_a_completed_leave_is_cached),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
