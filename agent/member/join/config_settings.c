/* Types as in etcd 3.4 to 3.7 (embed/config.go, etcdmain/config.go), listed by version in tests/unit/etcd-settings. */
#include "config_settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/etcd_flags.h"

enum kind {
    KIND_UNKNOWN = 0,
    KIND_TEXT, /* includes numbers that etcd stores as strings */
    KIND_NUMBER,
    KIND_BOOL,
    KIND_DURATION, /* in the file: nanoseconds */
    KIND_LIST,
    KIND_OURS,   /* written by us, or not a server setting */
    KIND_NO_KEY, /* a flag without a config file key */
};

enum { FLAG_BYTES = 96 };

/* Each name is surrounded by spaces, so that a substring search finds it. */
static const char texts[] =
    " listen-peer-urls listen-client-urls listen-client-http-urls listen-metrics-urls cors host-whitelist "
    "feature-gates auth-token auto-compaction-mode auto-compaction-retention backend-bbolt-freelist-type "
    "distributed-tracing-address distributed-tracing-instance-id distributed-tracing-service-name "
    "experimental-distributed-tracing-address experimental-distributed-tracing-instance-id "
    "experimental-distributed-tracing-service-name experimental-enable-v2v3 log-format log-level log-package-levels "
    "log-rotation-config-json logger metrics tls-max-version tls-min-version v2-deprecation ";
static const char numbers[] =
    " auth-token-ttl backend-batch-limit bcrypt-cost bootstrap-defrag-threshold-megabytes compaction-batch-limit "
    "distributed-tracing-sampling-rate election-timeout experimental-bootstrap-defrag-threshold-megabytes "
    "experimental-compaction-batch-limit experimental-distributed-tracing-sampling-rate "
    "experimental-snapshot-catchup-entries heartbeat-interval max-concurrent-streams max-learners max-request-bytes "
    "max-snapshots max-txn-ops max-wals quota-backend-bytes self-signed-cert-validity snapshot-catchup-entries "
    "snapshot-count ";
static const char booleans[] =
    " debug enable-distributed-tracing enable-log-rotation enable-pprof enable-v2 "
    "experimental-compact-hash-check-enabled experimental-enable-distributed-tracing "
    "experimental-enable-lease-checkpoint experimental-enable-lease-checkpoint-persist "
    "experimental-initial-corrupt-check experimental-memory-mlock experimental-stop-grpc-service-on-defrag "
    "experimental-txn-mode-write-with-shared-buffer force-new-cluster initial-election-tick-advance memory-mlock "
    "pre-vote strict-reconfig-check unsafe-no-fsync ";
static const char durations[] =
    " backend-batch-interval compact-hash-check-time compaction-sleep-interval corrupt-check-time downgrade-check-time "
    "experimental-compact-hash-check-time experimental-compaction-sleep-interval experimental-corrupt-check-time "
    "experimental-downgrade-check-time experimental-warning-apply-duration experimental-warning-unary-request-duration "
    "experimental-watch-progress-notify-interval grpc-keepalive-interval grpc-keepalive-min-time "
    "grpc-keepalive-timeout warning-apply-duration warning-unary-request-duration watch-progress-notify-interval ";
static const char lists[] = " cipher-suites log-outputs ";
static const char ours[] =
    " name data-dir wal-dir initial-cluster initial-cluster-state initial-cluster-token initial-advertise-peer-urls "
    "advertise-client-urls config-file enable-grpc-gateway version ";
static const char no_key[] =
    " client-crl-file peer-crl-file raft-read-timeout raft-write-timeout proxy proxy-dial-timeout proxy-failure-wait "
    "proxy-read-timeout proxy-refresh-interval proxy-write-timeout discovery discovery-cacert discovery-cert "
    "discovery-dial-timeout discovery-endpoints discovery-fallback discovery-insecure-skip-tls-verify "
    "discovery-insecure-transport discovery-keepalive-time discovery-keepalive-timeout discovery-key "
    "discovery-password discovery-proxy discovery-request-timeout discovery-srv discovery-srv-name discovery-token "
    "discovery-user ";

#define CLIENT_TLS "client-transport-security"
#define PEER_TLS "peer-transport-security"

/* Settings that the file has in a section, or under another name. Versions before `since` silently ignore the key ({3,
 * 5, 15} is 3.5.14, see version.h). */
static const struct {
    const char *flag, *section, *key;
    enum kind kind;
    struct etcd_version since;
} moved[] = {
    {"cert-file", CLIENT_TLS, "cert-file", KIND_TEXT, {0}},
    {"key-file", CLIENT_TLS, "key-file", KIND_TEXT, {0}},
    {"client-cert-file", CLIENT_TLS, "client-cert-file", KIND_TEXT, {0}},
    {"client-key-file", CLIENT_TLS, "client-key-file", KIND_TEXT, {0}},
    {"trusted-ca-file", CLIENT_TLS, "trusted-ca-file", KIND_TEXT, {0}},
    {"client-cert-auth", CLIENT_TLS, "client-cert-auth", KIND_BOOL, {0}},
    {"auto-tls", CLIENT_TLS, "auto-tls", KIND_BOOL, {0}},
    {"client-cert-allowed-hostname", CLIENT_TLS, "allowed-hostname", KIND_LIST, {3, 5, 15}},
    {"peer-cert-file", PEER_TLS, "cert-file", KIND_TEXT, {0}},
    {"peer-key-file", PEER_TLS, "key-file", KIND_TEXT, {0}},
    {"peer-client-cert-file", PEER_TLS, "client-cert-file", KIND_TEXT, {0}},
    {"peer-client-key-file", PEER_TLS, "client-key-file", KIND_TEXT, {0}},
    {"peer-trusted-ca-file", PEER_TLS, "trusted-ca-file", KIND_TEXT, {0}},
    {"peer-client-cert-auth", PEER_TLS, "client-cert-auth", KIND_BOOL, {0}},
    {"peer-auto-tls", PEER_TLS, "auto-tls", KIND_BOOL, {0}},
    {"peer-cert-allowed-cn", PEER_TLS, "allowed-cn", KIND_LIST, {3, 5, 15}},
    {"peer-cert-allowed-hostname", PEER_TLS, "allowed-hostname", KIND_LIST, {3, 5, 15}},
    {"peer-skip-client-san-verification", PEER_TLS, "skip-client-san-verification", KIND_BOOL, {3, 6, 0}},
    {"experimental-peer-skip-client-san-verification", PEER_TLS, "skip-client-san-verification", KIND_BOOL, {3, 6, 0}},
    {"socket-reuse-port", "socket-options", "reuse-port", KIND_BOOL, {0}},
    {"socket-reuse-address", "socket-options", "reuse-address", KIND_BOOL, {0}},
    {"experimental-snapshot-catchup-entries", NULL, "experimental-snapshot-catch-up-entries", KIND_NUMBER, {0}},
    {"experimental-backend-bbolt-freelist-type", NULL, "backend-bbolt-freelist-type", KIND_TEXT, {0}},
};

static bool contains(const char *names, const char *flag)
{
    size_t length = strlen(flag);

    for (const char *at = strstr(names, flag); at != NULL; at = strstr(at + 1, flag))
        if (at[-1] == ' ' && at[length] == ' ')
            return true;
    return false;
}

static enum kind kind_of(const char *flag)
{
    static const char *const names[] = {
        [KIND_TEXT] = texts, [KIND_NUMBER] = numbers, [KIND_BOOL] = booleans, [KIND_DURATION] = durations,
        [KIND_LIST] = lists, [KIND_OURS] = ours,      [KIND_NO_KEY] = no_key};

    for (enum kind kind = KIND_TEXT; kind <= KIND_NO_KEY; kind++)
        if (contains(names[kind], flag))
            return kind;
    return KIND_UNKNOWN;
}

/* Parses a boolean as Go's flag package does. */
static json_t *read_bool(const char *text)
{
    if (text[0] == '\0' || strchr(text, ' ') != NULL)
        return NULL;
    if (contains(" 1 t T TRUE true True ", text))
        return json_true();
    return contains(" 0 f F FALSE false False ", text) ? json_false() : NULL;
}

static json_t *read_number(const char *text)
{
    char *end = NULL;
    long long number;

    errno = 0;
    number = strtoll(text, &end, 0);
    return end == text || *end != '\0' || errno != 0 ? NULL : json_integer(number);
}

/* Go's "1h30m", "1.5s", "100ms", "0". */
static json_t *read_duration(const char *text)
{
    static const struct {
        const char *name;
        double nanoseconds;
    } units[] = {{"ns", 1}, {"us", 1e3}, {"ms", 1e6}, {"s", 1e9}, {"m", 6e10}, {"h", 3.6e12}};
    double sum = 0;

    if (strcmp(text, "0") == 0)
        return json_integer(0);
    if (text[0] == '\0' || strspn(text, "0123456789.nusmh") != strlen(text))
        return NULL;
    while (*text != '\0') {
        char *unit = NULL;
        double value = strtod(text, &unit);
        size_t length = strspn(unit, "nusmh"), i = 0;
        while (i < sizeof units / sizeof units[0] &&
               (strlen(units[i].name) != length || strncmp(units[i].name, unit, length) != 0))
            i++;
        if (unit == text || i == sizeof units / sizeof units[0])
            return NULL;
        sum += value * units[i].nanoseconds;
        text = unit + length;
    }
    return sum < 9e18 ? json_integer((json_int_t)(sum + 0.5)) : NULL;
}

static json_t *read_list(const char *text)
{
    json_t *list = json_array();

    while (*text != '\0') {
        size_t length = strcspn(text, ",");
        if (length > 0 && json_array_append_new(list, json_stringn(text, length)) != 0) {
            json_decref(list); /* invalid UTF-8 */
            return NULL;
        }
        text += length + (text[length] == ',' ? 1 : 0);
    }
    return list;
}

/* Guesses the type of a setting that no etcd up to 3.7 knows. Only a newer etcd could read it. */
static json_t *guess(const char *text)
{
    json_t *value = strcmp(text, "true") == 0 || strcmp(text, "false") == 0 ? read_bool(text) : read_number(text);

    return value != NULL ? value : json_string(text);
}

static json_t *read_value(enum kind kind, const char *text, const char **out_allowed)
{
    switch (kind) {
    case KIND_NUMBER: *out_allowed = "an integer"; return read_number(text);
    case KIND_BOOL: *out_allowed = "true or false"; return read_bool(text);
    case KIND_DURATION: *out_allowed = "a duration such as 100ms or 1h30m"; return read_duration(text);
    case KIND_LIST: return read_list(text);
    case KIND_TEXT: *out_allowed = "UTF-8 text"; return json_string(text);
    case KIND_UNKNOWN:
    case KIND_OURS:
    case KIND_NO_KEY: break;
    }
    return guess(text);
}

static bool is_older(struct etcd_version version, struct etcd_version since)
{
    if (since.major == 0)
        return false;
    if (version.major != since.major || version.minor != since.minor)
        return version.major < since.major || (version.major == since.major && version.minor < since.minor);
    return version.patch_plus_one < since.patch_plus_one; /* an unknown patch level counts as older */
}

static enum config_field put(json_t *into, const char *key, enum kind kind, const char *variable, const char *text,
                             struct usher_error *err)
{
    const char *allowed = "text";
    json_t *value = read_value(kind, text, &allowed);

    if (value != NULL && json_object_set_new(into, key, value) == 0)
        return CONFIG_WRITTEN;
    usher_error_set(err, "%s: %s", variable, allowed);
    return CONFIG_REFUSED;
}

static json_t *section_of(json_t *root, const char *name)
{
    if (name == NULL)
        return root;
    if (json_object_get(root, name) == NULL)
        json_object_set_new(root, name, json_object());
    return json_object_get(root, name);
}

/* The launcher would refuse such a setting, but cannot read the config file. */
static bool overrides_plan(const char *variable, const char *value)
{
    char setting[FLAG_BYTES + 64];

    snprintf(setting, sizeof setting, "%s=%s", variable, value); /* a truncated value is enough */
    return etcd_variable_overrides_plan(setting);
}

static enum config_field put_moved(json_t *root, size_t i, const char *variable, const char *value,
                                   struct etcd_version etcd, struct usher_error *err)
{
    char since[32], have[32];

    if (is_older(etcd, moved[i].since)) {
        version_text(moved[i].since, since, sizeof since);
        version_text(etcd, have, sizeof have);
        usher_error_set(err,
                        "%s: supported in a config file only from etcd %s; older versions silently ignore it "
                        "(--etcd-version is %s)",
                        variable, since, have[0] != '\0' ? have : "not set");
        return CONFIG_REFUSED;
    }
    return put(section_of(root, moved[i].section), moved[i].key, moved[i].kind, variable, value, err);
}

enum config_field config_put(json_t *root, const char *variable, const char *value, struct etcd_version etcd,
                             struct usher_error *err)
{
    char flag[FLAG_BYTES];
    size_t length = 0;
    enum kind kind;

    for (const char *at = variable + strlen("ETCD_"); *at != '\0' && length + 1 < sizeof flag; at++)
        flag[length++] = *at == '_' ? '-' : *at >= 'A' && *at <= 'Z' ? (char)(*at - 'A' + 'a') : *at;
    flag[length] = '\0';
    kind = kind_of(flag);
    if (value[0] == '\0' || length == 0 || kind == KIND_OURS) /* etcd treats an empty variable as unset */
        return CONFIG_LEFT_OUT;
    if (strcmp(flag, "proxy") == 0 && strcmp(value, "off") == 0)
        return CONFIG_LEFT_OUT;
    if (overrides_plan(variable, value)) {
        usher_error_set(err, "%s: this would bootstrap or discover a cluster in conflict with the start plan; unset it",
                        variable);
        return CONFIG_REFUSED;
    }
    for (size_t i = 0; i < sizeof moved / sizeof moved[0]; i++)
        if (strcmp(moved[i].flag, flag) == 0)
            return put_moved(root, i, variable, value, etcd, err);
    if (kind == KIND_NO_KEY) {
        usher_error_set(err,
                        "%s: etcd's config file does not support this setting; start etcd through etcd-usher-exec "
                        "instead of using --render-config",
                        variable);
        return CONFIG_REFUSED;
    }
    return put(root, flag, kind, variable, value, err);
}
