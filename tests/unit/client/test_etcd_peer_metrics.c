/* Reading the status of several members and their peer metrics about one member, in a single round trip. The servers
 * are fake etcds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "fake_server.h"
#include "usher/client/etcd/etcd_client.h"

enum { TARGET = 0xb0, LIMIT_MS = 20 * 1000, ROUND_MS = 300, REQUESTS = 3 };

#define STATUS "{\"header\":{\"cluster_id\":\"10\",\"member_id\":\"1\"},\"version\":\"3.6.14\",\"leader\":\"1\"}"
#define METRICS                                                                                                        \
    "etcd_network_active_peers{Local=\"1\",Remote=\"b0\"} 1\n"                                                         \
    "etcd_network_peer_received_bytes_total{From=\"b0\"} 77\netcd_server_has_leader 1\n"

static atomic_int arrived, released;

/* Responds only once all requests have arrived, so sequential requests would get no response. */
static void serve_as_etcd(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request)) {
        if (++arrived == REQUESTS) {
            fake_clock_advance(ROUND_MS);
            released = 1;
        }
        if (fake_wait_for(server, &released, 1))
            (void)fake_reply(connection, 200, strstr(request, "GET /metrics") == request ? METRICS : STATUS);
    }
}

static void one_round_trip_reads_status_and_metrics(void **state)
{
    static struct settings settings;
    struct member_query queries[2] = {{.source = STATUS_FROM_REQUEST},
                                      {.source = STATUS_FROM_REQUEST, .about = {TARGET}}};
    struct fake_server servers[2];
    struct etcd_client client;

    (void)state;
    for (int i = 0; i < 2; i++) {
        fake_server_start(&servers[i], serve_as_etcd, NULL);
        queries[i].address = servers[i].url;
    }
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    etcd_client_ask(&client, queries, 2, deadline_in_ms(LIMIT_MS));
    assert_true(queries[0].responded == TRI_YES && queries[1].responded == TRI_YES &&
                queries[1].status.member.value == 1);
    assert_false(queries[0].metrics.was_read); /* the target has no peer metrics about itself */
    assert_int_equal(atomic_load(&servers[0].requests), 1);
    assert_true(queries[1].metrics.was_read && queries[1].metrics.shows_connected &&
                queries[1].metrics.received_bytes == 77);
    assert_int_equal(queries[1].metrics.response_ms, ROUND_MS);
    assert_true(queries[1].metrics.is_here);
    assert_memory_equal(queries[1].metrics.address, "\0\0\0\0\0\0\0\0\0\0\xff\xff\x7f\0\0\x01", TCP_ADDRESS_BYTES);
    etcd_client_done(&client);
    for (int i = 0; i < 2; i++)
        fake_server_stop(&servers[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(one_round_trip_reads_status_and_metrics)};
    return cmocka_run_group_tests_name("etcd_peer_metrics", tests, NULL, NULL);
}
