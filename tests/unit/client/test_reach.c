/* Reachability of URLs: one result for all addresses of a name, REACH_UNKNOWN if nothing is known, and no overrun of
 * the deadline. */
#include <dlfcn.h>
#include <netdb.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "fake_tls.h"
#include "http_bench.h"
#include "scratch.h"
#include "usher/client/etcd/reach.h"

static atomic_bool name_server_responds;

/* Resolves this test's host names. Numeric addresses go to the real resolver. */
int getaddrinfo(const char *node, const char *service, const struct addrinfo *hints, struct addrinfo **out)
{
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    int status;

    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (hints != NULL && (hints->ai_flags & AI_NUMERICHOST) != 0)
        return real(node, service, hints, out);
    if (strcmp(node, "slow.test") == 0)
        FAKE_AWAIT(name_server_responds);
    if (strcmp(node, "two.test") != 0)
        return strcmp(node, "none.test") == 0 ? EAI_NONAME : EAI_AGAIN;
    status = real("127.0.0.2", service, hints, out);
    return status != 0 ? status : real("127.0.0.1", service, hints, &(*out)->ai_next);
}

static enum reach reach_one(const char *url, int limit_ms)
{
    enum reach reach = REACH_UNKNOWN;

    etcd_reach(&url, 1, deadline_in_ms(limit_ms), &reach);
    return reach;
}

static void accepted_refused_and_timed_out_are_distinguished(void **state)
{
    struct fake_server server;
    char refusing[64], hole_url[64], slash[80];
    int fillers[BLACK_HOLE_FILLERS], hole = fake_black_hole(hole_url, fillers);

    (void)state;
    fake_server_start(&server, say_and_stay, "");
    snprintf(refusing, sizeof refusing, "http://127.0.0.1:%d", fake_refusing_port());
    snprintf(slash, sizeof slash, "%s/", server.url);
    assert_int_equal(reach_one(server.url, LONG_MS), REACH_ACCEPTS);
    assert_int_equal(reach_one(slash, LONG_MS), REACH_ACCEPTS);
    assert_int_equal(reach_one(refusing, LONG_MS), REACH_REFUSED);
    fake_clock_allow(SHORT_MS);
    assert_int_equal(reach_one(hole_url, SHORT_MS), REACH_TIMEOUT);
    fake_server_stop(&server);
    close(hole);
    for (int i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
}

/* One reachable address is enough. If the name server fails or does not respond, the result is unknown. */
static void host_names_are_resolved(void **state)
{
    struct fake_server server;
    char url[64];

    (void)state;
    fake_server_start(&server, say_and_stay, "");
    snprintf(url, sizeof url, "http://two.test%.20s", strrchr(server.url, ':'));
    assert_int_equal(reach_one(url, LONG_MS), REACH_ACCEPTS); /* 127.0.0.2 refuses */
    fake_server_stop_listening(&server);
    assert_int_equal(reach_one(url, LONG_MS), REACH_REFUSED);
    fake_server_stop(&server);
    assert_int_equal(reach_one("http://none.test:1", LONG_MS), REACH_NO_NAME);
    assert_int_equal(reach_one("http://fails.test:1", LONG_MS), REACH_UNKNOWN);
    fake_clock_allow(SHORT_MS);
    assert_int_equal(reach_one("http://slow.test:1", SHORT_MS), REACH_UNKNOWN);
    fake_clock_allow(0);
    name_server_responds = true;
}

/* A peer port that requires a client certificate counts as reachable: the probe makes no handshake and sends nothing.
 */
static void a_tls_port_is_reachable_without_a_handshake(void **state)
{
    static const struct fake_tls_reply never = {.status = 200, .body = "no"};
    struct fake_tls tls;
    char url[80];

    fake_tls_start(&tls, scratch_path("%s/ca.crt", (const char *)*state), "127.0.0.1", &never, 1);
    SSL_CTX_set_verify(tls.context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    snprintf(url, sizeof url, "https://127.0.0.1:%u", fake_tls_port(&tls));
    assert_int_equal(reach_one(url, LONG_MS), REACH_ACCEPTS);
    fake_tls_stop(&tls);
    assert_int_equal(atomic_load(&tls.server.requests), 0);
}

static void ipv6_addresses_are_probed(void **state)
{
    struct sockaddr_in6 address = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    socklen_t length = sizeof address;
    int listener = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char url[64];

    (void)state;
    if (listener < 0 || bind(listener, (struct sockaddr *)&address, sizeof address) != 0) {
        if (listener >= 0)
            close(listener);
        skip();
    }
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &length), 0);
    snprintf(url, sizeof url, "http://[::1]:%d", ntohs(address.sin6_port));
    assert_int_equal(reach_one(url, LONG_MS), REACH_REFUSED);
    assert_int_equal(listen(listener, 4), 0);
    assert_int_equal(reach_one(url, LONG_MS), REACH_ACCEPTS);
    close(listener);
}

static void an_invalid_url_is_unknown(void **state)
{
    static const char *const urls[] = {
        "", "http://", "http://a", "a:2380", "http://a:", "http://:123456", "http://127.0.0.1:99999", "unix:///x:1"};

    (void)state;
    for (size_t i = 0; i < sizeof urls / sizeof urls[0]; i++)
        if (reach_one(urls[i], SHORT_MS) != REACH_UNKNOWN)
            fail_msg("'%s' is known to be %d", urls[i], (int)reach_one(urls[i], SHORT_MS));
}

/* An unresponsive URL does not delay the others. URLs beyond the limit are unknown. */
static void urls_are_probed_in_parallel(void **state)
{
    static const char *urls[REACH_URLS_MAX + 1];
    static enum reach reach[REACH_URLS_MAX + 1];
    char refusing[64], hole_url[64];
    int fillers[BLACK_HOLE_FILLERS], hole = fake_black_hole(hole_url, fillers);
    int64_t began_ms = monotonic_ms();

    (void)state;
    snprintf(refusing, sizeof refusing, "http://127.0.0.1:%d", fake_refusing_port());
    for (size_t i = 0; i <= REACH_URLS_MAX; i++)
        urls[i] = i % 2 == 0 ? refusing : hole_url;
    fake_clock_allow(SHORT_MS);
    etcd_reach(urls, REACH_URLS_MAX + 1, deadline_in_ms(SHORT_MS), reach);
    assert_int_equal(monotonic_ms() - began_ms, SHORT_MS);
    for (size_t i = 0; i < REACH_URLS_MAX; i++)
        assert_int_equal(reach[i], i % 2 == 0 ? REACH_REFUSED : REACH_TIMEOUT);
    assert_int_equal(reach[REACH_URLS_MAX], REACH_UNKNOWN);
    close(hole);
    for (int i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
}

/* Through a proxy, the result would describe the proxy and not the peer. */
static void no_proxy_is_used(void **state)
{
    struct fake_server proxy;
    char refusing[64];

    (void)state;
    fake_server_start(&proxy, answer_each, NULL);
    assert_int_equal(setenv("http_proxy", proxy.url, 1), 0);
    assert_int_equal(setenv("ALL_PROXY", proxy.url, 1), 0);
    snprintf(refusing, sizeof refusing, "http://127.0.0.1:%d", fake_refusing_port());
    assert_int_equal(reach_one(refusing, LONG_MS), REACH_REFUSED);
    unsetenv("http_proxy");
    unsetenv("ALL_PROXY");
    fake_server_stop(&proxy);
    assert_int_equal(atomic_load(&proxy.connections), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepted_refused_and_timed_out_are_distinguished),
        cmocka_unit_test(host_names_are_resolved),
        cmocka_unit_test_setup_teardown(a_tls_port_is_reachable_without_a_handshake, scratch_make, scratch_remove),
        cmocka_unit_test(ipv6_addresses_are_probed),
        cmocka_unit_test(an_invalid_url_is_unknown),
        cmocka_unit_test(urls_are_probed_in_parallel),
        cmocka_unit_test(no_proxy_is_used),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
