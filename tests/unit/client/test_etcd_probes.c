/* The preflight probes: which service answers on a port, its clock skew, and the flags that a member was started with.
 * Also the placeholder listener that preflight opens so that the other site can probe it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "fake_tls.h"
#include "http_bench.h"
#include "scratch.h"
#include "usher/client/etcd/probes.h"
#include "usher/world/port_holder.h"

static struct settings settings;
static struct etcd_client client;

static struct port_answer probe(const char *url, int limit_ms)
{
    struct port_answer answer;

    etcd_probe_ports(&client, &url, 1, NULL, deadline_in_ms(limit_ms), &answer);
    return answer;
}

static struct port_answer probe_with_reply(const char *reply)
{
    struct fake_server server;
    struct port_answer answer;
    char text[1024];

    snprintf(text, sizeof text, "%s", reply);
    fake_server_start(&server, say_after_request, text);
    answer = probe(server.url, LONG_MS);
    assert_memory_equal(server.last_request, "GET /version HTTP/1.1\r\n", strlen("GET /version HTTP/1.1\r\n"));
    fake_server_stop(&server);
    return answer;
}

static void the_service_is_identified_by_its_reply(void **state)
{
    static const struct {
        const char *reply;
        enum port_result word;
    } rows[] = {
        {"HTTP/1.0 200 x\r\n\r\n{\"etcdserver\":\"3.6.14\",\"etcdcluster\":\"3.6.0\"}", PORT_ETCD},
        {"HTTP/1.0 200 x\r\n\r\n{\"" PREFLIGHT_GREETING_KEY "\":\"etcd-0\"}", PORT_PREFLIGHT},
        {"HTTP/1.0 200 x\r\n\r\n{\"" PREFLIGHT_GREETING_KEY "\":7}", PORT_OTHER},
        {"HTTP/1.0 400 x\r\n\r\nClient sent an HTTP request to an HTTPS server.\n", PORT_OTHER},
        {"HTTP/1.0 200 x\r\n\r\n[\"etcdserver\"]", PORT_OTHER},
        {"", PORT_NO_REPLY},
    };
    char url[64];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (probe_with_reply(rows[i].reply).result != rows[i].word)
            fail_msg("%s", rows[i].reply);
    assert_string_equal(probe_with_reply(rows[1].reply).text, "etcd-0");
    snprintf(url, sizeof url, "http://127.0.0.1:%d", fake_refusing_port());
    assert_int_equal(probe(url, LONG_MS).result, PORT_NO_REPLY);
}

static void an_untrusted_server_is_reported(void **state)
{
    static const struct fake_tls_reply reply = {.status = 200, .body = "{\"etcdserver\":\"3.6.14\"}"};
    static char own[PATH_BYTES], other[PATH_BYTES];
    struct fake_tls tls, untrusted;
    struct tls_files files = {own, "", ""};
    struct port_answer answer;
    char url[64];
    const char *target = url;

    snprintf(own, sizeof own, "%s/own.crt", (char *)*state);
    snprintf(other, sizeof other, "%s/other.crt", (char *)*state);
    fake_tls_start(&tls, own, "127.0.0.1", &reply, 1);
    fake_tls_start(&untrusted, other, "127.0.0.1", &reply, 1);
    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(&tls));
    etcd_probe_ports(&client, &target, 1, &files, deadline_in_ms(LONG_MS), &answer);
    assert_int_equal(answer.result, PORT_ETCD);
    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(&untrusted));
    etcd_probe_ports(&client, &target, 1, &files, deadline_in_ms(LONG_MS), &answer);
    assert_int_equal(answer.result, PORT_SERVER_UNTRUSTED);
    fake_tls_stop(&untrusted);
    fake_tls_stop(&tls);
}

/* The Date header has whole seconds, and the round trip takes time: only skew beyond both uncertainties counts. */
static void clock_skew_excludes_the_uncertainty(void **state)
{
    static const struct {
        int64_t date_s, now_ms, took_ms, off_ms;
    } rows[] = {
        {1000, 1000999, 10, 0},    {1000, 1001500, 600, 0},   {1000, 1001500, 100, -400},
        {1003, 1000500, 10, 2500}, {1000, 1009000, 0, -8000}, {0, 1000000, 10, 0},
    };
    char reply[256], date[64];
    struct tm then;
    time_t late = time(NULL) + 3600;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_int_equal(etcd_clock_off_ms(rows[i].date_s, rows[i].now_ms, rows[i].took_ms), rows[i].off_ms);
    assert_true(strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&late, &then)) > 0);
    snprintf(reply, sizeof reply, "HTTP/1.0 200 x\r\nDate: %s\r\n\r\n{\"etcdserver\":\"3.6.14\"}", date);
    assert_int_equal(probe_with_reply(reply).clock_skew_ms, 3600 * 1000);
    assert_int_equal(probe_with_reply("HTTP/1.0 200 x\r\n\r\n{\"etcdserver\":\"3.6.14\"}").clock_skew_ms, 0);
}

static struct member_settings read_command(const char *text)
{
    struct member_settings member = {.quota_bytes = 1};

    if (!etcd_read_command(text, strlen(text), &member))
        member.quota_bytes = -1;
    return member;
}

static void flags_are_read_from_the_command_line(void **state)
{
    struct member_settings member = read_command(
        "{\"cmdline\": [\"etcd\",\"--name\",\"a\",\"--heartbeat-interval\",\"150\",\"--quota-backend-bytes=5\"],"
        "\"memstats\": {\"Alloc\":18446744073709551615}}");

    (void)state;
    assert_true(!member.is_bitnami && member.quota_bytes == 1);
    assert_int_equal(etcd_flags_number(&member.flags, FLAG_HEARTBEAT, 0), 150);
    assert_int_equal(etcd_flags_number(&member.flags, FLAG_ELECTION, 0),
                     0); /* not the default: ETCD_ELECTION_TIMEOUT may be set */
    member = read_command("{\"cmdline\": [\"/opt/bitnami/etcd/bin/etcd\"]}");
    assert_true(!member.flags.is_whole &&
                member.is_bitnami); /* it is configured by environment variables, which are not visible */
    assert_false(read_command("{\"cmdline\": [\"etcd\",\"--config-file=/etc/etcd.yaml\"]}").flags.is_whole);
    assert_int_equal(read_command("{}").quota_bytes, -1);
    assert_int_equal(read_command("404 page not found\n").quota_bytes, -1);
}

static void a_held_port_answers_and_records_its_clients(void **state)
{
    struct port_holder *holder = NULL, *second = NULL;
    struct resolved_url resolved = {.count = 1};
    char url[64], callers[4][RESOLVED_ADDRESS_BYTES];
    bool is_taken = false;

    (void)state;
    snprintf(resolved.address[0], RESOLVED_ADDRESS_BYTES, "127.0.0.1:%d", fake_refusing_port());
    snprintf(url, sizeof url, "http://%.40s", resolved.address[0]);
    assert_true(
        port_holder_new(url, &resolved, "{\"" PREFLIGHT_GREETING_KEY "\":\"etcd-0\"}", &holder, &is_taken, NULL));
    assert_int_equal(port_holder_callers(holder, callers, 4), 0);
    for (int i = 0; i < 2; i++) {
        struct port_answer answer = probe(url, LONG_MS);
        assert_int_equal(answer.result, PORT_PREFLIGHT);
        assert_string_equal(answer.text, "etcd-0");
    }
    assert_int_equal(port_holder_callers(holder, callers, 4), 1);
    assert_string_equal(callers[0], "127.0.0.1");
    assert_int_equal(port_holder_callers(holder, callers, 4), 0);
    assert_false(port_holder_new(url, &resolved, "{}", &second, &is_taken, NULL));
    assert_true(is_taken);
    port_holder_free(holder);
    snprintf(resolved.address[0], RESOLVED_ADDRESS_BYTES, "192.0.2.1%.8s",
             strrchr(url, ':')); /* a load balancer's address, not a local one */
    assert_true(port_holder_new(url, &resolved, "{\"" PREFLIGHT_GREETING_KEY "\":\"all\"}", &holder, &is_taken, NULL));
    assert_string_equal(probe(url, LONG_MS).text, "all");
    port_holder_free(holder);
}

static int set_up(void **state)
{
    return scratch_make(state) == 0 && etcd_client_init(&client, &settings, -1, NULL) ? 0 : -1;
}

static int tear_down(void **state)
{
    etcd_client_done(&client);
    return scratch_remove(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_service_is_identified_by_its_reply, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_untrusted_server_is_reported, set_up, tear_down),
        cmocka_unit_test_setup_teardown(clock_skew_excludes_the_uncertainty, set_up, tear_down),
        cmocka_unit_test(flags_are_read_from_the_command_line),
        cmocka_unit_test_setup_teardown(a_held_port_answers_and_records_its_clients, set_up, tear_down),
    };
    return cmocka_run_group_tests_name("etcd_probes", tests, NULL, NULL);
}
