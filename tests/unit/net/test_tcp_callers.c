/* Inbound connections to the peer port, and their age: a recorded /proc/net, and connections that open, persist and
 * reconnect. */
#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/util/net_clients.h"

enum { PEER_PORT = 2383, NOW_MS = 1000 };

static struct tcp_callers known;

static int64_t held_ms(const char *address, int64_t now_ms)
{
    uint8_t bytes[TCP_ADDRESS_BYTES];

    assert_int_equal(inet_pton(AF_INET6, address, bytes), 1);
    return tcp_callers_held_ms(&known, bytes, now_ms);
}

static void observe(const char *text, int64_t now_ms)
{
    struct tcp_callers now = {0};

    assert_int_equal(tcp_callers_parse(&now, 0x94C, text, strlen(text)), strlen(text));
    tcp_callers_update(&known, &now, now_ms);
}

static int set_up(void **state)
{
    (void)state;
    known = (struct tcp_callers){0};
    return 0;
}

#define LINE(ours, remote, state, inode)                                                                               \
    "   0: " ours " " remote " " state " 00000000:00000000 00:00000000 00000000     0        0 " inode                 \
    " 1 0 20 4 30 10 -1\n"
#define INBOUND(remote) LINE("0100090A:094C", remote, "01", "823300")

/* A connection that is still in the accept queue has inode 0, and does not count. */
static void unaccepted_connections_do_not_count(void **state)
{
    struct tcp_callers callers;

    (void)state;
    net_callers_read(USHER_TESTS_DIR "/unit/proc-net", PEER_PORT, &callers);
    assert_int_equal(callers.count, 0);
    net_callers_read(USHER_TESTS_DIR "/unit/proc-net", 0, &callers);
    assert_int_equal(callers.count, 0);
    observe(LINE("0100090A:094C", "0700090A:D431", "01", "0"), NOW_MS);
    assert_int_equal(known.count, 0);
    observe(INBOUND("0700090A:D431"), NOW_MS);
    assert_int_equal(known.count, 1);
}

static void only_established_inbound_connections_count(void **state)
{
    static const char *const lines[] = {
        LINE("0100090A:094B", "0700090A:D431", "01", "5"), /* another port of ours */
        LINE("0100090A:D431", "0700090A:094C", "01", "5"), /* an outbound connection */
        LINE("0100090A:094C", "0700090A:D431", "08", "5"), /* CLOSE_WAIT */
        "0: 0100090A:094C 0700090A:D431 01\n",
        "0: 0100090A:094C 0700090A:D431 01 0 0 0 0 0 \n",
        LINE("0100090A:094C", "0700090A:D431", "01", "x"),
        "\n",
    };

    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        observe(lines[i], NOW_MS);
        if (known.count != 0)
            fail_msg("row %zu counts: %s", i, lines[i]);
    }
}

/* If a certificate is rejected, each connection closes, and the next one has another source port. */
static void only_a_persistent_connection_ages(void **state)
{
    (void)state;
    assert_int_equal(held_ms("::ffff:10.9.0.7", NOW_MS), -1);
    observe(INBOUND("0700090A:D431"), NOW_MS);
    assert_int_equal(held_ms("::ffff:10.9.0.7", NOW_MS), 0);
    observe(INBOUND("0700090A:D432") INBOUND("0800090A:D431"), NOW_MS + 100);
    assert_int_equal(held_ms("::ffff:10.9.0.7", NOW_MS + 100), 0);
    observe(INBOUND("0700090A:D433") INBOUND("0700090A:D432"), NOW_MS + 200);
    assert_int_equal(held_ms("::ffff:10.9.0.7", NOW_MS + 300), 200);
    assert_int_equal(held_ms("::ffff:10.9.0.8", NOW_MS + 300), -1);
}

static void connections_beyond_the_limit_are_ignored(void **state)
{
    char text[(TCP_CALLERS_MAX + 8) * 128], *end = text;

    (void)state;
    for (unsigned i = 0; i < TCP_CALLERS_MAX + 8; i++)
        end += snprintf(end, 128, "0: 0100090A:094C 0700090A:%04X 01 0 0 0 0 0 7\n", 1000 + i);
    observe(text, NOW_MS);
    assert_int_equal(known.count, TCP_CALLERS_MAX);
}

static void any_port_and_inode_above_zero_count(void **state)
{
    static const char text[] =
        LINE("0100090A:0001", "0700090A:D431", "01", "1") LINE("0100090A:0001", "0700090A:D432", "01", "9");

    (void)state;
    known.of[0].since_ms = 5;
    tcp_callers_parse(&known, 1, text, strlen(text));
    assert_int_equal(known.count, 2);
    assert_int_equal(known.of[0].since_ms, 0);
}

static void the_oldest_connection_gives_the_age(void **state)
{
    (void)state;
    observe(INBOUND("0700090A:D431"), 1000);
    observe(INBOUND("0700090A:D431") INBOUND("0700090A:D432"), 1200);
    assert_int_equal(held_ms("::ffff:10.9.0.7", 1300), 300);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
    const struct CMUnitTest tests[] = {
        TEST(unaccepted_connections_do_not_count), TEST(only_established_inbound_connections_count),
        TEST(only_a_persistent_connection_ages),   TEST(any_port_and_inode_above_zero_count),
        TEST(the_oldest_connection_gives_the_age), TEST(connections_beyond_the_limit_are_ignored),
    };
    return cmocka_run_group_tests_name("tcp_callers", tests, NULL, NULL);
}
