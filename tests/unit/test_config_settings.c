/* --render-config against etcd's own sources: each flag of 3.5 to 3.7 lands in a field that this version has, in the
 * form that it wants, or is refused by its name. `etcd-settings` is made by make-etcd-settings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../../agent/join/config_settings.h"
#include "scratch.h"

enum { LINES_MAX = 512 };

struct line {
    char what[8], name[96], kind[16], versions[64];
};

static struct line lines[LINES_MAX];
static size_t line_count;

static int read_lines(void **state)
{
    FILE *file = fopen(USHER_TESTS_DIR "/unit/etcd-settings", "re");
    char text[256];

    (void)state;
    assert_non_null(file);
    while (fgets(text, sizeof text, file) != NULL && line_count < LINES_MAX) {
        struct line *line = &lines[line_count++];
        assert_int_equal(sscanf(text, "%7s %95s %15s %63[^\n]", line->what, line->name, line->kind, line->versions), 4);
    }
    fclose(file);
    assert_true(line_count > 200 && line_count < LINES_MAX);
    return 0;
}

static const struct line *field_of(const char *name, const char *version)
{
    for (size_t i = 0; i < line_count; i++)
        if (strcmp(lines[i].what, "field") == 0 && strcmp(lines[i].name, name) == 0 &&
            strstr(lines[i].versions, version) != NULL)
            return &lines[i];
    return NULL;
}

static const char *type_of(const json_t *value)
{
    return json_is_boolean(value)   ? "switch"
           : json_is_integer(value) ? "number"
           : json_is_array(value)   ? "list"
                                    : "text";
}

static const char *sample_of(const char *kind, const char *name)
{
    if (strcmp(kind, "bool") == 0)
        return "true";
    if (strcmp(kind, "duration") == 0)
        return "1m20s";
    return strstr(kind, "int") != NULL || strcmp(name, "max-concurrent-streams") == 0 ? "7" : "8";
}

/* The one value that was written, as SECTION/NAME. */
static const json_t *only_value(json_t *root, char path[128])
{
    void *at = json_object_iter(root), *inner;
    json_t *value;

    assert_non_null(at);
    value = json_object_iter_value(at);
    inner = json_is_object(value) ? json_object_iter(value) : NULL;
    snprintf(path, 128, "%s%s%s", json_object_iter_key(at), inner != NULL ? "/" : "",
             inner != NULL ? json_object_iter_key(inner) : "");
    return inner != NULL ? json_object_iter_value(inner) : value;
}

static void check_flag(const struct line *flag, const char *version)
{
    char variable[128] = "ETCD_", path[128] = "";
    json_t *root = json_object();
    struct usher_error err = {0};
    enum config_field outcome;
    const struct line *field;
    const json_t *value;

    for (size_t i = 0; flag->name[i] != '\0'; i++)
        variable[5 + i] = flag->name[i] == '-'   ? '_'
                          : flag->name[i] >= 'a' ? (char)(flag->name[i] - 'a' + 'A')
                                                 : flag->name[i];
    outcome = config_put(root, variable, sample_of(flag->kind, flag->name), version_parse(version), &err);
    if (outcome == CONFIG_WRITTEN) {
        value = only_value(root, path);
        field = field_of(path, version);
        if (field == NULL || strcmp(field->kind, type_of(value)) != 0)
            fail_msg("etcd %s, %s: %s as %s", version, variable, path, type_of(value));
    } else if (outcome == CONFIG_REFUSED) {
        if (strstr(err.text, variable) == NULL ||
            (field_of(flag->name, version) != NULL && strncmp(flag->name, "discovery", 9) != 0 &&
             strcmp(flag->name, "force-new-cluster") != 0))
            fail_msg("etcd %s, %s is refused: %s", version, variable, err.text);
    }
    json_decref(root);
}

static void each_flag_has_its_field(void **state)
{
    (void)state;
    for (size_t i = 0; i < line_count; i++) {
        char versions[64], *rest = versions, *version;
        if (strcmp(lines[i].what, "flag") != 0)
            continue;
        snprintf(versions, sizeof versions, "%s", lines[i].versions);
        while ((version = strsep(&rest, " ")) != NULL)
            check_flag(&lines[i], version);
    }
}

static void single_settings(void **state)
{
    static const struct {
        const char *variable, *value, *etcd, *json; /* NULL: refused */
    } rows[] = {
        {"ETCD_GRPC_KEEPALIVE_TIMEOUT", "20s", "", "{\"grpc-keepalive-timeout\":20000000000}"},
        {"ETCD_GRPC_KEEPALIVE_TIMEOUT", "1h0m1.5s", "", "{\"grpc-keepalive-timeout\":3601500000000}"},
        {"ETCD_GRPC_KEEPALIVE_TIMEOUT", "20", "", NULL},
        {"ETCD_GRPC_KEEPALIVE_TIMEOUT", "20x", "", NULL},
        {"ETCD_AUTO_COMPACTION_RETENTION", "8", "", "{\"auto-compaction-retention\":\"8\"}"},
        {"ETCD_CIPHER_SUITES", "A,B", "", "{\"cipher-suites\":[\"A\",\"B\"]}"},
        {"ETCD_LOG_OUTPUTS", "stderr,/log", "", "{\"log-outputs\":[\"stderr\",\"/log\"]}"},
        {"ETCD_PRE_VOTE", "T", "", "{\"pre-vote\":true}"},
        {"ETCD_PRE_VOTE", "yes", "", NULL},
        {"ETCD_PEER_CLIENT_CERT_AUTH", "1", "", "{\"peer-transport-security\":{\"client-cert-auth\":true}}"},
        {"ETCD_PEER_CERT_ALLOWED_CN", "a", "3.6.14", "{\"peer-transport-security\":{\"allowed-cn\":[\"a\"]}}"},
        {"ETCD_PEER_CERT_ALLOWED_CN", "a", "3.5.14", "{\"peer-transport-security\":{\"allowed-cn\":[\"a\"]}}"},
        {"ETCD_PEER_CERT_ALLOWED_CN", "a", "3.5.13", NULL},
        {"ETCD_PEER_CERT_ALLOWED_CN", "a", "3.5", NULL},
        {"ETCD_PEER_CERT_ALLOWED_CN", "a", "3.4.23", NULL},
        {"ETCD_PEER_CERT_ALLOWED_CN", "a", "", NULL},
        {"ETCD_PEER_CERT_ALLOWED_CN", "", "3.4.23", "{}"},
        {"ETCD_CLIENT_CRL_FILE", "/crl.pem", "3.7.1", NULL},
        {"ETCD_FORCE_NEW_CLUSTER", "false", "", "{\"force-new-cluster\":false}"},
        {"ETCD_FORCE_NEW_CLUSTER", "true", "", NULL},
        {"ETCD_PROXY", "off", "3.4.23", "{}"},
        {"ETCD_PROXY", "on", "3.4.23", NULL},
        {"ETCD_INITIAL_CLUSTER", "a=http://a:1", "", "{}"},
        {"ETCD_ON_K8S", "yes", "", "{\"on-k8s\":\"yes\"}"},
        {"ETCD_QUOTA_BACKEND_BYTES", "8589934592", "", "{\"quota-backend-bytes\":8589934592}"},
        {"ETCD_QUOTA_BACKEND_BYTES", "8Gi", "", NULL},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *root = json_object();
        struct usher_error err = {0};
        enum config_field outcome =
            config_put(root, rows[i].variable, rows[i].value, version_parse(rows[i].etcd), &err);
        char *dump = json_dumps(root, JSON_COMPACT);
        if ((outcome == CONFIG_REFUSED) != (rows[i].json == NULL) ||
            (rows[i].json != NULL && strcmp(dump, rows[i].json) != 0))
            fail_msg("%s=%s for %s: %s %s", rows[i].variable, rows[i].value, rows[i].etcd, dump, err.text);
        free(dump);
        json_decref(root);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_flag_has_its_field),
        cmocka_unit_test(single_settings),
    };
    return cmocka_run_group_tests(tests, read_lines, NULL);
}
