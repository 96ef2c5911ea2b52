/* What answers at a port, whose clock it has, how a member was started; and a port of ours that is held open for the
 * other side. */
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
#include "usher/etcd/probes.h"
#include "usher/serve/port_holder.h"

static struct settings settings;
static struct etcd_client client;

static struct port_answer ask(const char *url, int limit_ms)
{
    struct port_answer answer;

    etcd_probe_ports(&client, &url, 1, NULL, deadline_in_ms(limit_ms), &answer);
    return answer;
}

static struct port_answer hear(const char *reply)
{
    struct fake_server server;
    struct port_answer answer;
    char text[1024];

    snprintf(text, sizeof text, "%s", reply);
    fake_server_start(&server, say_after_request, text);
    answer = ask(server.url, LONG_MS);
    assert_memory_equal(server.last_request, "GET /version HTTP/1.1\r\n", strlen("GET /version HTTP/1.1\r\n"));
    fake_server_stop(&server);
    return answer;
}

static void who_answers(void **state)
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
        {"", PORT_SILENT},
    };
    char url[64];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (hear(rows[i].reply).word != rows[i].word)
            fail_msg("%s", rows[i].reply);
    assert_string_equal(hear(rows[1].reply).text, "etcd-0");
    snprintf(url, sizeof url, "http://127.0.0.1:%d", fake_refusing_port());
    assert_int_equal(ask(url, LONG_MS).word, PORT_SILENT);
}

static void who_is_trusted(void **state)
{
    static const struct fake_tls_reply reply = {.status = 200, .body = "{\"etcdserver\":\"3.6.14\"}"};
    static char own[PATH_BYTES], other[PATH_BYTES];
    struct fake_tls tls, stranger;
    struct tls_files files = {own, "", ""};
    struct port_answer answer;
    char url[64];
    const char *asked = url;

    snprintf(own, sizeof own, "%s/own.crt", (char *)*state);
    snprintf(other, sizeof other, "%s/other.crt", (char *)*state);
    fake_tls_start(&tls, own, "127.0.0.1", &reply, 1);
    fake_tls_start(&stranger, other, "127.0.0.1", &reply, 1);
    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(&tls));
    etcd_probe_ports(&client, &asked, 1, &files, deadline_in_ms(LONG_MS), &answer);
    assert_int_equal(answer.word, PORT_ETCD);
    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(&stranger));
    etcd_probe_ports(&client, &asked, 1, &files, deadline_in_ms(LONG_MS), &answer);
    assert_int_equal(answer.word, PORT_SERVER_UNTRUSTED);
    fake_tls_stop(&stranger);
    fake_tls_stop(&tls);
}

/* A Date has whole seconds, and the way takes its time: only what is sure counts. */
static void clocks(void **state)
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
    assert_in_range(hear(reply).clock_skew_ms, 3500 * 1000, 3601 * 1000);
    assert_int_equal(hear("HTTP/1.0 200 x\r\n\r\n{\"etcdserver\":\"3.6.14\"}").clock_skew_ms, 0);
}

static struct member_settings read_command(const char *text)
{
    struct member_settings how = {.quota_bytes = 1};

    if (!etcd_read_command(text, strlen(text), &how))
        how.quota_bytes = -1;
    return how;
}

static void how_a_member_was_started(void **state)
{
    struct member_settings how = read_command(
        "{\"cmdline\": [\"etcd\",\"--name\",\"a\",\"--heartbeat-interval\",\"150\",\"--quota-backend-bytes=5\"],"
        "\"memstats\": {\"Alloc\":18446744073709551615}}");

    (void)state;
    assert_true(!how.is_bitnami && how.quota_bytes == 1);
    assert_int_equal(etcd_flags_number(&how.flags, FLAG_HEARTBEAT, 0), 150);
    assert_int_equal(etcd_flags_number(&how.flags, FLAG_ELECTION, 0),
                     0); /* not the default: ETCD_ELECTION_TIMEOUT may be set */
    how = read_command("{\"cmdline\": [\"/opt/bitnami/etcd/bin/etcd\"]}");
    assert_true(!how.flags.is_whole && how.is_bitnami); /* its settings are variables, which nobody sees */
    assert_false(read_command("{\"cmdline\": [\"etcd\",\"--config-file=/etc/etcd.yaml\"]}").flags.is_whole);
    assert_int_equal(read_command("{}").quota_bytes, -1);
    assert_int_equal(read_command("404 page not found\n").quota_bytes, -1);
}

static void a_port_that_is_held(void **state)
{
    struct port_holder *holder = NULL, *second = NULL;
    struct resolved_url place = {.count = 1};
    char url[64], callers[4][RESOLVED_ADDRESS_BYTES];
    bool is_taken = false;

    (void)state;
    snprintf(place.address[0], RESOLVED_ADDRESS_BYTES, "127.0.0.1:%d", fake_refusing_port());
    snprintf(url, sizeof url, "http://%.40s", place.address[0]);
    assert_true(port_holder_new(url, &place, "{\"" PREFLIGHT_GREETING_KEY "\":\"etcd-0\"}", &holder, &is_taken, NULL));
    assert_int_equal(port_holder_callers(holder, callers, 4), 0);
    for (int i = 0; i < 2; i++) {
        struct port_answer answer = ask(url, LONG_MS);
        assert_int_equal(answer.word, PORT_PREFLIGHT);
        assert_string_equal(answer.text, "etcd-0");
    }
    assert_int_equal(port_holder_callers(holder, callers, 4), 1);
    assert_string_equal(callers[0], "127.0.0.1");
    assert_int_equal(port_holder_callers(holder, callers, 4), 0);
    assert_false(port_holder_new(url, &place, "{}", &second, &is_taken, NULL));
    assert_true(is_taken);
    port_holder_free(holder);
    snprintf(place.address[0], RESOLVED_ADDRESS_BYTES, "192.0.2.1%.8s",
             strrchr(url, ':')); /* a balancer's address: nobody here has it */
    assert_true(port_holder_new(url, &place, "{\"" PREFLIGHT_GREETING_KEY "\":\"all\"}", &holder, &is_taken, NULL));
    assert_string_equal(ask(url, LONG_MS).text, "all");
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
        cmocka_unit_test_setup_teardown(who_answers, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_is_trusted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(clocks, set_up, tear_down),
        cmocka_unit_test(how_a_member_was_started),
        cmocka_unit_test_setup_teardown(a_port_that_is_held, set_up, tear_down),
    };
    return cmocka_run_group_tests_name("ask_ports", tests, NULL, NULL);
}
