/* The real I/O interface: a local failure must not be taken as evidence about other members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "http_bench.h"
#include "usher/world/real_world.h"

static struct settings settings;
static struct real_world real;
static struct cluster_view view;
static struct wake *wake;

static int set_up(void **state)
{
    (void)state;
    return wake_new(&wake, NULL) && real_world_init(&real, &settings, wake, NULL) ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    real_world_done(&real);
    wake_free(wake);
    wake = NULL;
    return 0;
}

/* Makes every further open() or socket() fail. Returns the previous limit. */
static rlim_t exhaust_descriptors(void)
{
    struct rlimit limit;
    rlim_t before;
    int next = dup(0);

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    before = limit.rlim_cur;
    limit.rlim_cur = (rlim_t)next;
    close(next);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    return before;
}

static void restore_descriptor_limit(rlim_t before)
{
    struct rlimit limit;

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = before;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

static void poll_url(const char *url)
{
    struct poll_request request = {.address_count = 1, .addresses = {{.text = url}}};

    assert_true(real.world.etcd.poll(real.world.self, &request, deadline_in_ms(LONG_MS), &view, NULL));
    assert_int_equal(view.endpoint_count, 1);
}

/* A pod that mistook its own lack of sockets for unreachable peers would bootstrap a second cluster. */
static void without_a_socket_reachability_is_unknown(void **state)
{
    char url[64];
    rlim_t before;
    enum tri port;

    (void)state;
    snprintf(url, sizeof url, "http://127.0.0.1:%d", fake_refusing_port());
    poll_url(url);
    assert_int_equal(view.endpoints[0].state, ENDPOINT_UNREACHABLE);
    assert_int_equal(view.live, LIVE_UNREACHABLE);
    assert_int_equal(real.world.network.port_accepts(real.world.self, url, deadline_in_ms(LONG_MS)), TRI_NO);
    before = exhaust_descriptors();
    poll_url(url);
    port = real.world.network.port_accepts(real.world.self, url, deadline_in_ms(LONG_MS));
    restore_descriptor_limit(before);
    assert_int_equal(view.endpoints[0].state, ENDPOINT_UNKNOWN);
    assert_int_equal(view.live, LIVE_NO_QUORUM);
    assert_int_equal(port, TRI_UNKNOWN);
}

/* The bootstrap decision relies on "connection refused". A timeout and an unknown host name are different results. */
static void refused_and_unresponsive_are_distinguished(void **state)
{
    struct fake_server silent;
    char refusing[64], hole_url[64];
    int fillers[BLACK_HOLE_FILLERS], hole = fake_black_hole(hole_url, fillers);
    struct poll_request request = {.address_count = 2, .addresses = {{.text = refusing}, {.text = hole_url}}};

    (void)state;
    snprintf(refusing, sizeof refusing, "http://127.0.0.1:%d", fake_refusing_port());
    fake_clock_allow(SHORT_MS);
    assert_true(real.world.etcd.poll(real.world.self, &request, deadline_in_ms(SHORT_MS), &view, NULL));
    assert_int_equal(view.live, LIVE_UNREACHABLE);
    assert_int_equal(view.endpoints[0].reach, REACH_REFUSED);
    assert_int_equal(view.endpoints[1].reach, REACH_TIMEOUT);
    fake_server_start(&silent, say_and_stay, "");
    request.addresses[0].text = silent.url;
    fake_clock_allow(SHORT_MS);
    assert_true(real.world.etcd.poll(real.world.self, &request, deadline_in_ms(SHORT_MS), &view, NULL));
    assert_int_equal(view.endpoints[0].state, ENDPOINT_NO_QUORUM);
    assert_int_equal(view.endpoints[0].reach, REACH_ACCEPTS);
    fake_server_stop(&silent);
    close(hole);
    for (int i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
}

/* A pod without a token cannot use the Kubernetes API. Waiting for the API would block the bootstrap forever. */
static void without_a_token_there_is_no_kubernetes_api(void **state)
{
    (void)state;
    setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1", 1);
    snprintf(settings.pod_namespace, sizeof settings.pod_namespace, "db");
    settings.in_kubernetes = true;
    snprintf(settings.service_account_dir, PATH_BYTES, "/dev/null/none");
    for (unsigned is_mounted = 0; is_mounted < 2; is_mounted++) {
        snprintf(settings.service_account_dir, PATH_BYTES, is_mounted ? "/dev/null/unreadable" : "/nobody/mounted/it");
        assert_int_equal(set_up(state), 0);
        assert_int_equal(real.world.has_kubernetes, is_mounted);
        tear_down(state);
    }
    settings = (struct settings){0};
    unsetenv("KUBERNETES_SERVICE_HOST");
}

static void a_raw_request_cannot_change_the_membership_or_compact(void **state)
{
    static const char *const paths[] = {"/v3/cluster/member/remove", "/v3/kv/compaction", "/v2/members",
                                        "/v3/auth/../cluster/member/remove", "/v3/kv/range"};

    (void)state;
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        struct plain_response response = {0};
        bool is_refused;

        real.world.maintenance.raw_request(real.world.self, "http://127.0.0.1:1", paths[i], "{}", deadline_in_ms(0),
                                           &response);
        is_refused = strstr(bounded_text_c(&response.text), "may not be sent") != NULL;
        assert_int_equal(is_refused, strcmp(paths[i], "/v3/kv/range") != 0);
        assert_int_equal(response.status, 0);
        bounded_text_done(&response.text);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(without_a_socket_reachability_is_unknown, set_up, tear_down),
        cmocka_unit_test_setup_teardown(refused_and_unresponsive_are_distinguished, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_raw_request_cannot_change_the_membership_or_compact, set_up, tear_down),
        cmocka_unit_test(without_a_token_there_is_no_kubernetes_api),
    };
    return cmocka_run_group_tests_name("real_world", tests, NULL, NULL);
}
