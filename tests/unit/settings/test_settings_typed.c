/* Values with artifacts from files, editors and shells. Each is either read as intended or gives an error that names
 * the cause. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/settings/settings.h"

static struct settings settings;

static bool read_variable(const char *variable, struct usher_error *err)
{
    char name[] = "USHER_NAME=a", peer[] = "USHER_PEER_URL=http://a:2380",
         endpoints[] = "USHER_ENDPOINTS=http://b:2379", text[200], program[] = "x";
    char *environment[] = {text, name, peer, endpoints, NULL},
         *argv[] = {program, NULL}; /* the first variable with a given name wins */

    snprintf(text, sizeof text, "%s", variable);
    memset(&settings, 0, sizeof settings);
    *err = (struct usher_error){.text = ""};
    return settings_read(SETTINGS_FOR_SIDECAR, 1, argv, environment, &settings, err);
}

static void letter_case_does_not_matter(void **state)
{
    struct usher_error err;

    (void)state;
    assert_true(read_variable("USHER_LEAVE=Never", &err));
    assert_int_equal(settings.leave, LEAVE_NEVER);
    assert_true(read_variable("USHER_WITH_INIT=True", &err));
    assert_true(settings.with_init);
}

static void the_cause_is_named(void **state)
{
    static const struct {
        const char *variable, *cause;
    } rows[] = {
        {"USHER_PEER_URL=http://a:2380\r", "Windows line ending"},
        {"USHER_LEAVE=asked\r", "Windows line ending"},
        {"USHER_NAME=a\r", "Windows line ending"},
        {"USHER_PEER_URL=\"http://a:2380\"", "quotes"},
        {"USHER_LEAVE='asked'", "quotes"},
        {"USHER_ENDPOINTS=\xef\xbb\xbfhttp://b:2379", "byte-order mark"},
        {"USHER_LEAVE=asked ", "whitespace"},
        {"USHER_ENDPOINTS=\xef\xbb\xbfhost:2379", "byte-order mark"},
        {"USHER_ENDPOINTS=\"b:2379\"", "quotes"},
        {"USHER_GHOST_AFTER=1h30m\r", "Windows line ending"},
    };
    struct usher_error err;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (read_variable(rows[i].variable, &err) || strstr(err.text, rows[i].cause) == NULL)
            fail_msg("%s: %s", rows[i].variable, err.text);
    assert_false(read_variable("USHER_LEAVE=sometimes", &err));
    assert_null(strchr(err.text, ';'));
}

static void durations_are_sums_of_terms(void **state)
{
    static const struct {
        const char *text;
        int64_t ms;
    } rows[] = {{"00", 0},           {"007s", 7000},    {"1h30m", 5400000},     {"1.5h", 5400000},
                {"1h0m0s", 3600000}, {"1d", 86400000},  {"1d12h", 129600000},   {"0.001s", 1},
                {"1m5ms", 60005},    {"1.025m", 61500}, {"3650d", 315360000000}};
    static const char *const refused[] = {"",
                                          "90",
                                          "1h30",
                                          "h",
                                          "1hm",
                                          ".5h",
                                          "1.h",
                                          "1.5",
                                          "1,5h",
                                          "1.2.3s",
                                          "0.0001s",
                                          "1.5ms",
                                          "1e3s",
                                          "0x10s",
                                          "+1s",
                                          "1h-5m",
                                          "1h 30m",
                                          "1H",
                                          "1M",
                                          "30min",
                                          "1w",
                                          "5us",
                                          "3650d1ms",
                                          "3650.001d",
                                          "18446744073709551617s",
                                          "106751991168d",
                                          "9223372036854775807ms1ms"};
    int64_t ms;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (!duration_parse(rows[i].text, &ms, NULL) || ms != rows[i].ms)
            fail_msg("%s", rows[i].text);
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        if (duration_parse(refused[i], &ms, NULL))
            fail_msg("%s", refused[i]);
}

static void off_may_be_spelled_as_yaml_reads_it(void **state)
{
    static const char *const rows[] = {"USHER_JANITOR_AFTER=false", "USHER_DEFRAG_AT=Off", "USHER_SNAPSHOT_EVERY=false",
                                       "USHER_SNAPSHOT_CHANGES=OFF"};
    struct usher_error err;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (!read_variable(rows[i], &err))
            fail_msg("%s", err.text);
}

static void an_endpoint_without_a_scheme_uses_tls_if_anything_does(void **state)
{
    static const struct {
        const char *variable, *scheme;
    } rows[] = {
        {"ETCDCTL_USER=root:secret", "http"},
        {"ETCDCTL_INSECURE_TRANSPORT=true", "http"},
        {"ETCDCTL_INSECURE_SKIP_TLS_VERIFY=false", "http"},
        {"ETCDCTL_CACERT=/ca", "https"},
        {"ETCDCTL_CERT=/cert", "https"},
        {"USHER_TLS_SERVER_NAME=etcd", "https"},
        {"USHER_REMOTE_CACERT=/ca", "https"},
        {"USHER_CLIENT_URL=https://a:2379", "https"},
        {"USHER_REMOTE_ENDPOINTS=r:2379,https://s:2379", "https"},
        {"ETCDCTL_INSECURE_TRANSPORT=false", "https"},
        {"ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true", "https"},
    };
    char program[] = "verify", local[] = "--local-endpoint=localhost:2379", remote[] = "USHER_REMOTE_ENDPOINTS=r:2379",
         key[] = "ETCDCTL_KEY=/key",
         endpoints[] = "ETCDCTL_ENDPOINTS=b:2379,\r\n[fd00::1]:2379\nhttp://c:2379,dns:d:2379\n", text[64],
         url[URL_BYTES];
    char *argv[] = {program, local, NULL};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *environment[] = {text, endpoints, remote, strstr(rows[i].variable, "_CERT=") != NULL ? key : NULL, NULL};
        const char *found[] = {settings.endpoints[0], settings.endpoints[1], settings.remote_endpoints[0],
                               settings.local_endpoint};
        const char *hosts[] = {"b", "[fd00::1]", "r", "localhost"};

        snprintf(text, sizeof text, "%s", rows[i].variable);
        memset(&settings, 0, sizeof settings);
        assert_true(settings_read(SETTINGS_FOR_VERIFY, 2, argv, environment, &settings, NULL));
        for (size_t k = 0; k < sizeof hosts / sizeof hosts[0]; k++) {
            snprintf(url, sizeof url, "%s://%s:2379", rows[i].scheme, hosts[k]);
            if (strcmp(found[k], url) != 0)
                fail_msg("%s: %s", rows[i].variable, found[k]);
        }
        assert_string_equal(settings.endpoints[2], "http://c:2379");
        assert_string_equal(settings.endpoints[3], "dns:d:2379");
    }
}

/* Other programs use these variables too. A value that is invalid for S3 must not keep a member from starting. */
static void invalid_s3_variables_do_not_block_the_start(void **state)
{
    struct usher_error err;

    (void)state;
    assert_true(read_variable("AWS_REGION=\xef\xbb\xbf"
                              "eu-central-1\n",
                              &err));
    assert_string_equal(settings.s3.region, "eu-central-1");
    assert_true(read_variable("AWS_ENDPOINT_URL= no\xff URL\r\n", &err));
    assert_string_equal(settings.s3.endpoint, "no\xff URL");
}

/* An empty --dest-prefix differs from an unset one: it strips --prefix from the keys. */
static void import_v2_flags_are_parsed(void **state)
{
    char program[] = "import-v2", prefix[] = "--prefix=/old/",
         dest[] = "--dest-prefix=", transformer[] = "--transformer=./mine", moved[] = "--writers-moved",
         endpoints[] = "--endpoints=http://a:2379", no_slash[] = "--prefix=old/";
    char *argv[] = {program, endpoints, prefix, transformer, moved, dest, NULL}, *environment[] = {NULL};
    struct usher_error err = {0};

    (void)state;
    for (int argc = 5; argc <= 6; argc++) {
        memset(&settings, 0, sizeof settings);
        assert_true(settings_read(SETTINGS_FOR_IMPORT_V2, argc, argv, environment, &settings, &err));
        assert_string_equal(settings.prefix, "/old/");
        assert_string_equal(settings.transformer, "./mine");
        assert_true(settings.writers_moved);
        assert_int_equal(settings.has_dest_prefix, argc == 6);
    }
    argv[2] = no_slash;
    assert_false(settings_read(SETTINGS_FOR_IMPORT_V2, 5, argv, environment, &settings, &err));
    assert_non_null(strstr(err.text, "starts with \"/\""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(letter_case_does_not_matter),
                                       cmocka_unit_test(the_cause_is_named),
                                       cmocka_unit_test(durations_are_sums_of_terms),
                                       cmocka_unit_test(off_may_be_spelled_as_yaml_reads_it),
                                       cmocka_unit_test(an_endpoint_without_a_scheme_uses_tls_if_anything_does),
                                       cmocka_unit_test(invalid_s3_variables_do_not_block_the_start),
                                       cmocka_unit_test(import_v2_flags_are_parsed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
