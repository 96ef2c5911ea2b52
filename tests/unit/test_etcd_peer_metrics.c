/* Reading the status of several members and their peer metrics about one member, in a single round trip. The servers
 * are fake etcds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "fake_server.h"
#include "usher/etcd/etcd_client.h"

enum { TARGET = 0xb0, LIMIT_MS = 20 * 1000, ROUND_MS = 300 };

#define STATUS "{\"header\":{\"cluster_id\":\"10\",\"member_id\":\"1\"},\"version\":\"3.6.14\",\"leader\":\"1\"}"
#define METRICS                                                                                                        \
    "etcd_network_active_peers{Local=\"1\",Remote=\"b0\"} 1\n"                                                         \
    "etcd_network_peer_received_bytes_total{From=\"b0\"} 77\netcd_server_has_leader 1\n"

/* Every response is delayed, so the delays of sequential requests add up. */
static void serve_as_etcd(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request) && fake_sleep(server, ROUND_MS))
        (void)fake_reply(connection, 200, strstr(request, "GET /metrics") == request ? METRICS : STATUS);
}

static void one_round_trip_reads_status_and_metrics(void **state)
{
    static struct settings settings;
    struct etcd_status statuses[2];
    struct peer_metrics metrics[2] = {0};
    struct fake_server servers[2];
    const char *addresses[2];
    struct etcd_client client;
    bool known[2];
    int64_t took_ms;

    (void)state;
    for (int i = 0; i < 2; i++) {
        fake_server_start(&servers[i], serve_as_etcd, NULL);
        addresses[i] = servers[i].url;
    }
    assert_true(etcd_client_init(&client, &settings, -1, NULL));
    took_ms = monotonic_ms();
    etcd_client_statuses_with_peer_metrics(&client, addresses, 2, (struct member_id){TARGET}, deadline_in_ms(LIMIT_MS),
                                           statuses, known, metrics);
    took_ms = monotonic_ms() - took_ms;
    assert_true(known[0] && known[1] && statuses[1].member.value == 1);
    assert_false(metrics[0].was_read); /* the target has no peer metrics about itself */
    assert_int_equal(atomic_load(&servers[0].requests), 1);
    assert_true(metrics[1].was_read && metrics[1].shows_connected && metrics[1].received_bytes == 77);
    assert_in_range(metrics[1].response_ms, ROUND_MS, took_ms);
    assert_true(metrics[1].is_here);
    assert_memory_equal(metrics[1].address, "\0\0\0\0\0\0\0\0\0\0\xff\xff\x7f\0\0\x01", TCP_ADDRESS_BYTES);
    etcd_client_done(&client);
    for (int i = 0; i < 2; i++)
        fake_server_stop(&servers[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(one_round_trip_reads_status_and_metrics)};
    return cmocka_run_group_tests_name("etcd_peer_metrics", tests, NULL, NULL);
}
