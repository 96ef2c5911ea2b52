/* Parsing etcd's flags from a command line or the environment, and reading a certificate that a flag names. */
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "scratch.h"
#include "usher/cluster/etcd_flags.h"
#include "usher/util/certificate.h"

static void command_line_arguments_are_parsed(void **state)
{
    static const struct {
        const char *argument, *next;
        enum etcd_flag flag;
        const char *value;
    } rows[] = {
        {"--heartbeat-interval=150", "x", FLAG_HEARTBEAT, "150"},
        {"--heartbeat-interval", "150", FLAG_HEARTBEAT, "150"},
        {"-heartbeat-interval=150", NULL, FLAG_HEARTBEAT, "150"},
        {"--heartbeat-interval", NULL, FLAG_HEARTBEAT, ""},
        {"heartbeat-interval=150", NULL, FLAG_HEARTBEAT, ""},
        {"--heartbeat-interval-x=150", NULL, FLAG_HEARTBEAT, ""},
        {"--heartbeat=150", NULL, FLAG_HEARTBEAT, ""},
        {"--auth-token=jwt,pub-key=/a=b", NULL, FLAG_AUTH_TOKEN, "jwt,pub-key=/a=b"},
        {"--peer-cert-file=/c", NULL, FLAG_SERVER_CERTIFICATE, ""},
        {"--cert-file=/c", NULL, FLAG_SERVER_CERTIFICATE, "/c"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct etcd_flags flags = {0};
        etcd_flags_parse_argument(&flags, rows[i].argument, rows[i].next);
        assert_string_equal(etcd_flags_value(&flags, rows[i].flag), rows[i].value);
    }
}

/* The values are from `etcd --help` of 3.4 to 3.7. */
static void each_flag_has_its_name_and_default(void **state)
{
    static const struct {
        enum etcd_flag flag;
        const char *name, *default_value;
    } rows[] = {
        {FLAG_HEARTBEAT, "heartbeat-interval", "100"},
        {FLAG_ELECTION, "election-timeout", "1000"},
        {FLAG_MAX_REQUEST, "max-request-bytes", "1572864"},
        {FLAG_MAX_OPERATIONS, "max-txn-ops", "128"},
        {FLAG_COMPACTION_MODE, "auto-compaction-mode", "periodic"},
        {FLAG_COMPACTION_RETENTION, "auto-compaction-retention", "0"},
        {FLAG_AUTH_TOKEN, "auth-token", "simple"},
        {FLAG_QUOTA, "quota-backend-bytes", "0"},
        {FLAG_PEER_CERTIFICATE, "peer-cert-file", ""},
        {FLAG_PEER_KEY, "peer-key-file", ""},
        {FLAG_PEER_CA, "peer-trusted-ca-file", ""},
        {FLAG_SERVER_CERTIFICATE, "cert-file", ""},
    };

    (void)state;
    assert_int_equal(sizeof rows / sizeof rows[0], FLAGS);
    for (size_t i = 0; i < FLAGS; i++) {
        assert_string_equal(etcd_flag_name(rows[i].flag), rows[i].name);
        assert_string_equal(etcd_flag_default(rows[i].flag), rows[i].default_value);
    }
}

static void missing_and_invalid_values_fall_back(void **state)
{
    struct etcd_flags some = {0}, whole = {.is_whole = true}, other = {.is_whole = true};
    char longest[2 * FLAG_VALUE_BYTES] = "--auth-token=";

    (void)state;
    assert_string_equal(etcd_flags_value(&some, FLAG_ELECTION), "");
    assert_string_equal(etcd_flags_value(&whole, FLAG_ELECTION), "1000");
    assert_int_equal(etcd_flags_number(&some, FLAG_ELECTION, 7), 7);
    assert_false(etcd_flags_differ(&some, &whole, FLAG_ELECTION)); /* unknown is not different */
    etcd_flags_parse_argument(&other, "--election-timeout=1000", NULL);
    assert_false(etcd_flags_differ(&other, &whole, FLAG_ELECTION));
    etcd_flags_parse_argument(&other, "--election-timeout=2000", NULL);
    assert_true(etcd_flags_differ(&other, &whole, FLAG_ELECTION));
    etcd_flags_parse_argument(&other, "--quota-backend-bytes=-1", NULL);
    assert_int_equal(etcd_flags_number(&other, FLAG_QUOTA, 0), -1);
    etcd_flags_parse_argument(&other, "--quota-backend-bytes=8GB", NULL);
    assert_int_equal(etcd_flags_number(&other, FLAG_QUOTA, 5), 5);
    memset(longest + strlen(longest), 'a', sizeof longest - strlen(longest) - 1);
    etcd_flags_parse_argument(&other, longest, NULL);
    assert_int_equal(strlen(other.value[FLAG_AUTH_TOKEN]), FLAG_VALUE_BYTES - 1);
}

static void variables_are_parsed_and_a_config_file_hides_flags(void **state)
{
    static const struct {
        const char *text;
        enum etcd_flag flag;
        const char *value;
    } rows[] = {
        {"ETCD_HEARTBEAT_INTERVAL=150", FLAG_HEARTBEAT, "150"},
        {"ETCD_PEER_CERT_FILE=/a_B=c", FLAG_PEER_CERTIFICATE, "/a_B=c"},
        {"ETCD_HEARTBEAT_INTERVAL", FLAG_HEARTBEAT, ""},
        {"XETCD_HEARTBEAT_INTERVAL=150", FLAG_HEARTBEAT, ""},
        {"ETCDXHEARTBEAT_INTERVAL=150", FLAG_HEARTBEAT, ""},
        {"etcd_heartbeat_interval=150", FLAG_HEARTBEAT, ""},
    };
    struct etcd_flags file = {.is_whole = true};
    char longest[4 * FLAG_VALUE_BYTES] = "ETCD_AUTH_TOKEN=";

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct etcd_flags flags = {0};
        etcd_flags_parse_variable(&flags, rows[i].text);
        assert_string_equal(etcd_flags_value(&flags, rows[i].flag), rows[i].value);
    }
    memset(longest + strlen(longest), 'a', sizeof longest - strlen(longest) - 1);
    etcd_flags_parse_variable(&file, longest);
    assert_string_equal(etcd_flags_value(&file, FLAG_AUTH_TOKEN), "simple");
    etcd_flags_parse_command_line(&file, " --heartbeat-interval=150\t --config-file /etc/etcd.yaml ");
    assert_false(file.is_whole);
    assert_string_equal(etcd_flags_value(&file, FLAG_HEARTBEAT), ""); /* etcd ignores flags with --config-file */
    assert_int_equal(etcd_flags_quota(&file), 0);
}

static void the_backend_quota_is_parsed(void **state)
{
    static const struct {
        const char *text;
        bool is_whole;
        int64_t bytes;
    } rows[] = {
        {"", true, ETCD_DEFAULT_QUOTA_BYTES},
        {"", false, 0},
        {"--quota-backend-bytes=0", false, ETCD_DEFAULT_QUOTA_BYTES},
        {"--quota-backend-bytes=-1", false, INT64_MAX},
        {"--quota-backend-bytes=8589934592", false, INT64_C(8589934592)},
        {"--quota-backend-bytes=$(QUOTA)", true, 0},
        {"--quota-backend-bytes=8GiB", true, 0},
        {"--quota-backend-bytes=999999999999999999", true, INT64_C(999999999999999999)},
        {"--quota-backend-bytes 5", true, 5},
        {" --name a\t --quota-backend-bytes  \t 50 --debug", true, 50},
        {"--quota-backend-bytes=9999999999999999999", true, 0}, /* overflows int64_t */
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct etcd_flags flags = {.is_whole = rows[i].is_whole};
        etcd_flags_parse_command_line(&flags, rows[i].text);
        assert_true(etcd_flags_quota(&flags) == rows[i].bytes);
    }
}

/* Settings that make etcd bootstrap or join a different cluster than the planned one. As in etcd, an empty or disabled
 * setting has no effect. */
static void settings_that_override_the_plan_are_detected(void **state)
{
    static const struct {
        const char *argument, *next;
        bool overrides_plan;
    } rows[] = {
        {"--force-new-cluster", NULL, true},
        {"--force-new-cluster", "false", true}, /* a boolean flag takes no separate value */
        {"--force-new-cluster=false", NULL, false},
        {"-force-new-cluster=0", NULL, false},
        {"--discovery", "https://x/token", true},
        {"--discovery-endpoints", "x", true},
        {"--discovery-endpoints", "", false}, /* a chart renders an unset value like this */
        {"--discovery=", "x", false},
        {"--discovery-srv=example.org", NULL, true},
        {"--discovery-endpoints=http://x", NULL, true},
        {"--discovery-token=x", NULL, true},
        {"--discovery-fallback=proxy", NULL, false}, /* no effect by itself */
        {"--discovery-srv", "", false},
        {"--discovery-token", "", false},
        {"--proxy", "off", false},
        {"--proxy=off", NULL, false},
        {"--proxy=on", NULL, true},
        {"discovery=x", NULL, false},
        {"ETCD_DISCOVERY=x", NULL, true},
        {"ETCD_DISCOVERY=", NULL, false},
        {"ETCD_DISCOVERY", NULL, false},
        {"ETCD_DISCOVERY_ENDPOINTS=x", NULL, true},
        {"ETCD_DISCOVERY_TOKEN=x", NULL, true},
        {"ETCD_DISCOVERY_SRV=x", NULL, true},
        {"ETCD_FORCE_NEW_CLUSTER=false", NULL, false},
        {"ETCD_FORCE_NEW_CLUSTER=true", NULL, true},
        {"ETCD_PROXY=off", NULL, false},
        {"XETCD_DISCOVERY=x", NULL, false},
    };
    char longest[4 * FLAG_VALUE_BYTES] = "ETCD_DISCOVERY=";

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (rows[i].overrides_plan != (strchr(rows[i].argument, 'E') != NULL
                                           ? etcd_variable_overrides_plan(rows[i].argument)
                                           : etcd_flag_overrides_plan(rows[i].argument, rows[i].next)))
            fail_msg("%s", rows[i].argument);
    memset(longest + strlen(longest), 'a', sizeof longest - strlen(longest) - 1);
    assert_true(etcd_variable_overrides_plan(longest));
    assert_true(etcd_config_is_planned("/run/x/etcd.json", "/run/x") &&
                etcd_config_is_planned("/run/x//etcd.json", "/run/x/"));
    assert_false(etcd_config_is_planned("/etc/etcd.json", "/run/x") ||
                 etcd_config_is_planned("/run/xetcd.json", "/run/x") || etcd_config_is_planned("/run/x", "/run/x") ||
                 etcd_config_is_planned("", "/run/x"));
}

static void write_certificate(const char *path, const char *names, long valid_for_s)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, names);
    FILE *file = fopen(path, "we");

    assert_true(key != NULL && certificate != NULL && extension != NULL && file != NULL);
    X509_set_version(certificate, 2);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -7200);
    X509_gmtime_adj(X509_getm_notAfter(certificate), valid_for_s);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                               (const unsigned char *)"common.test", -1, -1, 0);
    X509_set_pubkey(certificate, key);
    assert_int_equal(X509_add_ext(certificate, extension, -1), 1);
    assert_true(X509_sign(certificate, key, EVP_sha256()) > 0 && PEM_write_X509(file, certificate) == 1);
    fclose(file);
    X509_EXTENSION_free(extension);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

static void a_certificate_reports_its_hosts_and_expiry(void **state)
{
    static const struct {
        const char *host;
        enum tri holds;
    } rows[] = {
        {"etcd-0.east.test", TRI_YES},
        {"etcd-1.east.test", TRI_YES},
        {"east.test", TRI_NO},
        {"etcd-0.west.test", TRI_NO},
        {"10.0.0.1", TRI_YES},
        {"10.0.0.2", TRI_NO},
        {"fd00::1", TRI_YES},
        {"common.test", TRI_NO}, /* Go ignores the common name */
        {"", TRI_UNKNOWN},
    };
    const char *path = scratch_path("%s/peer.crt", (char *)*state);
    struct certificate_facts facts;

    write_certificate(path, "DNS:*.east.test,IP:10.0.0.1,IP:fd00::1", 2 * 24 * 3600);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        certificate_read(path, rows[i].host, &facts);
        assert_int_equal(facts.state, CERTIFICATE_READ);
        assert_int_equal(facts.holds_host, rows[i].holds);
        assert_in_range(facts.left_s, 24 * 3600, 2 * 24 * 3600);
    }
    write_certificate(path, "DNS:a", -60);
    certificate_read(path, "a", &facts);
    assert_true(facts.state == CERTIFICATE_READ && facts.left_s < 0);
    scratch_write(path, "no certificate", 14);
    certificate_read(path, "a", &facts);
    assert_true(facts.state == CERTIFICATE_UNREADABLE && facts.problem[0] != '\0');
    certificate_read("/nobody/has/it", "a", &facts);
    assert_true(facts.state == CERTIFICATE_UNREADABLE && facts.problem[0] != '\0');
}

static void a_later_value_replaces_an_earlier_one(void **state)
{
    struct etcd_flags flags = {0};

    (void)state;
    etcd_flags_parse_variable(&flags, "ETCD_ELECTION_TIMEOUT=10000");
    etcd_flags_parse_command_line(&flags, "--election-timeout=500");
    assert_string_equal(etcd_flags_value(&flags, FLAG_ELECTION), "500");
}

static void values_of_one_character_are_compared(void **state)
{
    struct etcd_flags a = {0}, b = {0};

    (void)state;
    etcd_flags_parse_argument(&a, "--auto-compaction-retention=1", NULL);
    etcd_flags_parse_argument(&b, "--auto-compaction-retention=2", NULL);
    assert_true(etcd_flags_differ(&a, &b, FLAG_COMPACTION_RETENTION));
}

static void long_values_are_truncated_and_overlong_variables_ignored(void **state)
{
    char text[1024];

    (void)state;
    for (int length = 511; length <= 513; length++) {
        struct etcd_flags variable = {0}, argument = {0};
        snprintf(text, sizeof text, "ETCD_AUTH_TOKEN=%0*d", length - 16, 0);
        etcd_flags_parse_variable(&variable, text);
        assert_int_equal(strlen(etcd_flags_value(&variable, FLAG_AUTH_TOKEN)), length == 511 ? 255 : 0);
        snprintf(text, sizeof text, "--auth-token=%0*d --max-txn-ops 7", length - 13, 0);
        etcd_flags_parse_command_line(&argument, text);
        assert_int_equal(strlen(etcd_flags_value(&argument, FLAG_AUTH_TOKEN)), 255);
        assert_string_equal(etcd_flags_value(&argument, FLAG_MAX_OPERATIONS), "7");
    }
}

static void the_plan_directory_can_be_the_root(void **state)
{
    static const char path[] = "/etcd.json";

    (void)state;
    assert_true(etcd_config_is_planned(path, "/"));
    assert_true(etcd_config_is_planned(path, "//"));
    assert_false(etcd_config_is_planned(path + 1, "/"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_flag_has_its_name_and_default),
        cmocka_unit_test(command_line_arguments_are_parsed),
        cmocka_unit_test(missing_and_invalid_values_fall_back),
        cmocka_unit_test(variables_are_parsed_and_a_config_file_hides_flags),
        cmocka_unit_test(settings_that_override_the_plan_are_detected),
        cmocka_unit_test(the_backend_quota_is_parsed),
        cmocka_unit_test_setup_teardown(a_certificate_reports_its_hosts_and_expiry, scratch_make, scratch_remove),
        cmocka_unit_test(a_later_value_replaces_an_earlier_one),
        cmocka_unit_test(values_of_one_character_are_compared),
        cmocka_unit_test(long_values_are_truncated_and_overlong_variables_ignored),
        cmocka_unit_test(the_plan_directory_can_be_the_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
