/* Settings that follow from etcd's own variables. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/settings/settings.h"

static struct settings settings;
static struct usher_error err;

/* The first variable with a given name wins. */
static bool read_with(const char *first, const char *second)
{
    char variables[][200] = {"", "", "ETCD_NAME=a", "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://a:2380",
                             "ETCD_ADVERTISE_CLIENT_URLS=https://a:2379"};
    char *environment[] = {variables[0], variables[1], variables[2], variables[3], variables[4], NULL};
    char program[] = "sidecar", *argv[] = {program, NULL};

    snprintf(variables[0], sizeof variables[0], "%s", first);
    snprintf(variables[1], sizeof variables[1], "%s", second);
    memset(&settings, 0, sizeof settings);
    return settings_read(SETTINGS_FOR_SIDECAR, 1, argv, environment, &settings, &err);
}

static void the_local_endpoint_follows_the_listen_urls(void **state)
{
    static const struct {
        const char *listeners, *endpoint, *server_name;
        bool is_known;
    } rows[] = {
        {"", "https://127.0.0.1:2379", "", false},
        {"unix://a:2379,nonsense,https://10.0.0.1", "https://127.0.0.1:2379", "", false},
        {"https://[::1]:2379, https://localhost:2379", "https://127.0.0.1:2379", "", true},
        {"https://[::]:2379", "https://127.0.0.1:2379", "", true},
        {"https://10.0.0.1:2379,https://0.0.0.0:4001", "https://127.0.0.1:4001", "a", true},
        {"http://127.0.0.1:2379,https://10.0.0.1:2379", "https://10.0.0.1:2379", "a", true},
        {"https://[fd00::1]:2379,https://10.0.0.1:2379", "https://[fd00::1]:2379", "a", true},
        {"http://:2379", "http://127.0.0.1:2379", "", true},
    };
    char variable[200];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(variable, sizeof variable, "ETCD_LISTEN_CLIENT_URLS=%s", rows[i].listeners);
        assert_true(read_with(variable, ""));
        assert_string_equal(settings.local_endpoint, rows[i].endpoint);
        assert_string_equal(settings.local_server_name, rows[i].server_name);
        assert_int_equal(settings.local_endpoint_is_known, rows[i].is_known);
        assert_true(read_with(variable, "USHER_LOCAL_ENDPOINT=http://given:1"));
        assert_string_equal(settings.local_endpoint, "http://given:1");
    }
}

static void the_initial_cluster_completes_the_endpoints(void **state)
{
    static const char members[] =
        "ETCD_INITIAL_CLUSTER=a=http://x:2380,y=https://a:2380,b=http://b:2380,z,u=unix://u:1,c=http://[fd00::3]:32380";
    static const struct {
        const char *variable;
        size_t count;
    } rows[] = {
        {"", 2},
        {"ETCDCTL_ENDPOINTS=localhost:2379", 3},
        {"USHER_ENDPOINTS=https://a:2379,http://localhost:2379", 4},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_true(read_with(members, rows[i].variable));
        assert_int_equal(settings.endpoint_count, rows[i].count);
        assert_string_equal(settings.endpoints[rows[i].count - 2], "https://b:2379");
        assert_string_equal(settings.endpoints[rows[i].count - 1], "https://[fd00::3]:32379");
        assert_int_equal(settings.listed_peer_count, 2);
        assert_string_equal(settings.listed_peers[0], "http://b:2380");
    }
    assert_true(read_with(members, "ETCDCTL_ENDPOINTS=b:2379"));
    assert_int_equal(settings.endpoint_count, 1);
    assert_int_equal(settings.listed_peer_count, 2);
    assert_true(read_with(members, "USHER_ENDPOINTS=https://d:2379"));
    assert_int_equal(settings.endpoint_count, 1);
    assert_int_equal(settings.listed_peer_count, 0);
}

static void missing_brackets_are_named(void **state)
{
    static const char *const variables[] = {"USHER_PEER_URL=http://fd00::1:2380", "USHER_ENDPOINTS=b:2379,fd00::1:2379",
                                            "USHER_LOCAL_ENDPOINT=http://::1:2379"};

    (void)state;
    for (size_t i = 0; i < sizeof variables / sizeof variables[0]; i++) {
        assert_false(read_with(variables[i], ""));
        assert_non_null(strstr(err.text, "brackets"));
    }
    assert_false(read_with("USHER_PEER_URL=http://[fd00::1]", "USHER_CLIENT_URL=http://a:1:2379"));
    assert_null(strstr(err.text, "brackets"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_local_endpoint_follows_the_listen_urls),
        cmocka_unit_test(the_initial_cluster_completes_the_endpoints),
        cmocka_unit_test(missing_brackets_are_named),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
