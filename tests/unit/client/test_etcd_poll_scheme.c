/* A poll reports http used for an https port and the reverse, but does not report this for an etcd that has only
 * exited. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "fake_tls.h"
#include "scratch.h"
#include "usher/client/etcd/etcd_client.h"

enum { POLL_MS = 20 * 1000 };

/* Like etcd, it closes a connection that begins with a TLS handshake. */
static void answer_plainly(struct fake_server *server, int connection)
{
    enum { TLS_HANDSHAKE = 22 };
    char request[FAKE_REQUEST_BYTES], first = 0;

    if (recv(connection, &first, 1, MSG_PEEK) == 1 && first == TLS_HANDSHAKE)
        return;
    if (fake_read(server, connection, request) && server->self != NULL)
        (void)fake_send(connection, server->self);
}

static struct cluster_view *poll_url(const char *url)
{
    static struct settings settings;
    struct cluster_view *view = calloc(1, sizeof *view);
    struct etcd_client client;
    struct poll_request request = {.address_count = 1, .addresses[0].text = url};

    assert_non_null(view);
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    assert_true(etcd_client_poll(&client, &request, deadline_in_ms(POLL_MS), view, NULL));
    etcd_client_done(&client);
    return view;
}

static void check(const char *what, const char *url, enum reason access)
{
    struct cluster_view *view = poll_url(url);

    if (view->access != access || view->live != LIVE_NO_QUORUM)
        fail_msg("%s: %s, %d, %s", what, reason_name(view->access), (int)view->live, view->endpoints[0].problem);
    free(view);
}

static void http_to_a_tls_port_is_reported(void **state)
{
    static const struct fake_tls_reply version = {.status = 200, .body = "{}"};
    struct fake_tls tls;
    char url[80];

    fake_tls_start(&tls, scratch_path("%s/ca.crt", (const char *)*state), "127.0.0.1", &version, 1);
    snprintf(url, sizeof url, "http://127.0.0.1:%u", fake_tls_port(&tls));
    check("http to TLS", url, REASON_ACCESS_WANTS_TLS);
    fake_tls_stop(&tls);
}

static void https_to_a_plain_port_is_reported(void **state)
{
    static const struct {
        const char *what, *scheme, *response;
        enum reason access;
    } rows[] = {
        {"https to an etcd without TLS", "https", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}",
         REASON_ACCESS_WITHOUT_TLS},
        {"a TLS port that rejects plain HTTP with 400", "https",
         "HTTP/1.1 400 Bad Request\r\nContent-Length: 2\r\n\r\nno", REASON_UNKNOWN},
        {"http to an etcd that exits", "http", NULL, REASON_UNKNOWN},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fake_server server;
        char url[80];
        fake_server_start(&server, answer_plainly, (void *)(uintptr_t)rows[i].response);
        snprintf(url, sizeof url, "%s%s", rows[i].scheme, strstr(server.url, "://"));
        check(rows[i].what, url, rows[i].access);
        fake_server_stop(&server);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(http_to_a_tls_port_is_reported, scratch_make, scratch_remove),
        cmocka_unit_test(https_to_a_plain_port_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
