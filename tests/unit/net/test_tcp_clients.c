/* Counting etcd's clients, from a recorded /proc/net and from malformed text. */
#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "scratch.h"
#include "usher/util/net_clients.h"

static const struct tcp_ports ports = {.client = 2379, .peer = 2380};

static void assert_client(const struct tcp_clients *clients, size_t position, const char *address, uint32_t connections)
{
    uint8_t wanted[TCP_ADDRESS_BYTES];

    assert_int_equal(inet_pton(AF_INET6, address, wanted), 1);
    assert_memory_equal(clients->clients[position].address, wanted, sizeof wanted);
    assert_int_equal(clients->clients[position].connections, connections);
}

/* Recorded on Linux, in a pod with the addresses 10.9.0.1 and fd00:9::1. It has connections from two clients, a member
 * and its agent, loopback and the pod itself, and probes on another port. */
static void clients_are_distinguished_from_members(void **state)
{
    struct tcp_clients clients;

    (void)state;
    net_clients_read(USHER_TESTS_DIR "/unit/proc-net", &ports, &clients);
    assert_true(clients.was_read);
    assert_int_equal(clients.count, 2);
    assert_int_equal(clients.connections, 5);
    assert_client(&clients, 0, "::ffff:10.9.0.7", 3);
    assert_client(&clients, 1, "fd00:9::7", 2);
}

static void a_failed_read_is_not_zero_clients(void **state)
{
    const struct tcp_ports none = {.peer = 2380};
    struct tcp_clients clients;

    net_clients_read(*state, &ports, &clients);
    assert_false(clients.was_read);
    net_clients_read(USHER_TESTS_DIR "/unit/proc-net", &none, &clients);
    assert_false(clients.was_read);
}

#define LINE(remote, state)                                                                                            \
    "   0: 0100090A:094B " remote " " state " 00000000:00000000 00:00000000 00000000 0 0 1 1 0 20 4 30 10 -1\n"

static void malformed_text_is_skipped(void **state)
{
    static const char *const malformed[] = {
        "",
        "\n\n\n",
        "  sl  local_address rem_address   st\n",
        ":\n",
        "0:\n",
        "0: \n",
        "0: 0100090A\n",
        "0: 0100090A:094B\n",
        "0: 0100090A:094B 0700090A:D431\n",
        "0: 0100090A:094B 0700090A:D431 \n",
        "0: 0100090A:094B 0700090A:D431 0\n",
        "0:0100090A:094B 0700090A:D431 01 \n", /* a space is missing */
        LINE("0700090A:D43", "01"),
        LINE("0700090A:", "01"),
        LINE("G", "01"),
        LINE("0200007F:D431", "01"), /* loopback */
        LINE("0700090:D431", "01"),
        LINE("0700090G:D431", "01"),
        LINE("0700090a:D431", "01"),
        LINE("-700090A:D431", "01"),
        LINE("0700090A0700090A:D431", "01"),
        LINE("0700090A:D431", "0A"), /* LISTEN */
        LINE("0700090A:D431", "06"), /* TIME_WAIT */
        LINE("0700090A:D431", "1"),
        "0: 0100090A:094B 0700090A:D431 01", /* an incomplete line */
    };

    (void)state;
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
        struct tcp_clients clients = {0};
        size_t length = strlen(malformed[i]), consumed = tcp_clients_parse(&clients, &ports, malformed[i], length);
        const char *end = strrchr(malformed[i], '\n');
        if (clients.count != 0 || clients.connections != 0 ||
            consumed != (end != NULL ? (size_t)(end - malformed[i]) + 1 : 0))
            fail_msg("row %zu: %zu clients, %zu bytes taken: %s", i, clients.count, consumed, malformed[i]);
    }
}

static void a_nul_byte_is_not_a_digit(void **state)
{
    static const char text[] = "0: 0100090A:094B 0700090\0:D431 01 \n0: 0100090A:094B 0700090A:D43\0 01 \n";
    struct tcp_clients clients = {0};

    (void)state;
    assert_int_equal(tcp_clients_parse(&clients, &ports, text, sizeof text - 1), sizeof text - 1);
    assert_int_equal(clients.count, 0);
}

/* If etcd listens on all addresses, its IPv4 clients appear in /proc/net/tcp6, otherwise in /proc/net/tcp. */
static void an_ipv4_client_is_the_same_in_both_tables(void **state)
{
    static const char text[] =
        LINE("0700090A:D431",
             "01") "   1: 0000000000000000FFFF00000100090A:094B 0000000000000000FFFF00000700090A:D432 01 \n";
    struct tcp_clients clients = {0};

    (void)state;
    tcp_clients_parse(&clients, &ports, text, strlen(text));
    assert_int_equal(clients.count, 1);
    assert_client(&clients, 0, "::ffff:10.9.0.7", 2);
}

static void connections_beyond_the_address_limit_are_counted(void **state)
{
    struct tcp_clients clients = {0};
    char line[256];

    (void)state;
    for (unsigned i = 0; i < 10 * TCP_CLIENTS_MAX; i++) {
        snprintf(line, sizeof line, "%u: 0100090A:094B %08X:D431 01 \n", i, 0x0200000Au + (i << 16));
        assert_int_equal(tcp_clients_parse(&clients, &ports, line, strlen(line)), strlen(line));
    }
    tcp_clients_finish(&clients);
    assert_int_equal(clients.count, TCP_CLIENTS_MAX);
    assert_int_equal(clients.connections, 10 * TCP_CLIENTS_MAX);
}

/* A file without a newline, and a file that exceeds the read limit. */
static void reading_a_huge_file_is_bounded(void **state)
{
    static char text[NET_CLIENTS_FILE_BYTES + 1000 * 1000];
    const char *line = LINE("0700090A:D431", "01");
    struct tcp_clients clients;

    memset(text, 'A', sizeof text);
    scratch_write(scratch_path("%s/tcp", (const char *)*state), text, sizeof text);
    net_clients_read(*state, &ports, &clients);
    assert_true(clients.was_read && clients.count == 0);
    for (size_t at = 0; at + strlen(line) < sizeof text; at += strlen(line))
        memcpy(text + at, line, strlen(line));
    scratch_write(scratch_path("%s/tcp", (const char *)*state), text, sizeof text);
    net_clients_read(*state, &ports, &clients);
    assert_int_equal(clients.count, 1);
    assert_in_range(clients.connections, NET_CLIENTS_FILE_BYTES / strlen(line) - 1,
                    (NET_CLIENTS_FILE_BYTES + 16 * 1024) / strlen(line));
}

static void the_count_is_cached_for_a_second(void **state)
{
    static const char two[] = LINE("0700090A:D431", "01") LINE("0700090A:D432", "01");
    struct net_clients_cache cache = {0};

    scratch_write(scratch_path("%s/tcp", (const char *)*state), two, strlen(two) / 2);
    net_clients_refresh(&cache, *state, &(struct tcp_ports){0}, 0);
    assert_false(cache.clients.was_read);
    net_clients_refresh(&cache, *state, &ports, 0); /* as soon as the ports are known */
    assert_int_equal(cache.clients.connections, 1);
    scratch_write(scratch_path("%s/tcp", (const char *)*state), two, strlen(two));
    net_clients_refresh(&cache, *state, &ports, NET_CLIENTS_CACHE_MS - 1);
    assert_int_equal(cache.clients.connections, 1);
    net_clients_refresh(&cache, *state, &ports, NET_CLIENTS_CACHE_MS);
    assert_int_equal(cache.clients.connections, 2);
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, scratch_make, scratch_remove)
/* Clients with equal counts keep their order. Array entries beyond `count` may hold anything. */
static void clients_are_sorted_by_their_connections(void **state)
{
    static const uint8_t hosts[] = {7, 7, 7, 8, 9, 9, 10};
    struct tcp_clients clients = {.clients = {{.connections = 9, .is_member = true}}};

    (void)state;
    for (size_t i = 0; i < sizeof hosts; i++) {
        char line[64];
        snprintf(line, sizeof line, "0: 0100090A:094B %02X00090A:D431 01 \n", hosts[i]);
        tcp_clients_parse(&clients, &ports, line, strlen(line));
    }
    tcp_clients_finish(&clients);
    assert_int_equal(clients.count, 4);
    assert_client(&clients, 0, "::ffff:10.9.0.7", 3);
    assert_client(&clients, 1, "::ffff:10.9.0.9", 2);
    assert_client(&clients, 2, "::ffff:10.9.0.8", 1);
    assert_client(&clients, 3, "::ffff:10.9.0.10", 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(clients_are_distinguished_from_members),
        ROW(a_failed_read_is_not_zero_clients),
        cmocka_unit_test(malformed_text_is_skipped),
        cmocka_unit_test(a_nul_byte_is_not_a_digit),
        cmocka_unit_test(an_ipv4_client_is_the_same_in_both_tables),
        cmocka_unit_test(clients_are_sorted_by_their_connections),
        cmocka_unit_test(connections_beyond_the_address_limit_are_counted),
        ROW(reading_a_huge_file_is_bounded),
        ROW(the_count_is_cached_for_a_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
