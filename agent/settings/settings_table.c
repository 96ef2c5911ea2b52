/* Each setting's name, parser, default and unit (docs/design.md, Settings). The help is in settings_help.c. */
#include <stdio.h>
#include <string.h>

#include "settings_history.h"
#include "settings_parse.h"
#include "usher/cluster/version.h"
#include "usher/util/age_key.h"

/* --- Settings with a syntax of their own --- */
static bool set_wal_dir(struct settings *settings, const char *text, struct usher_error *err)
{
    return text[0] == '\0' || parse_directory(text, settings->wal_dir, sizeof settings->wal_dir, err);
}

static bool set_etcd_version(struct settings *settings, const char *text, struct usher_error *err)
{
    /* Charts pass their image tag, so anything but a version ("latest", a digest) means unknown, not an error. */
    (void)err;
    version_text(version_parse(text), settings->etcd_version, sizeof settings->etcd_version);
    return true;
}

static bool set_endpoints(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_endpoints(text, settings->endpoints, &settings->endpoint_count, err);
}

static bool set_remote_endpoints(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_endpoints(text, settings->remote_endpoints, &settings->remote_endpoint_count, err);
}

/* Splits etcdctl's form NAME:PASSWORD. The password never appears in a message. */
static bool set_user(struct settings *settings, const char *text, struct usher_error *err)
{
    const char *colon = strchr(text, ':');
    char name[NAME_BYTES];

    if (colon == NULL)
        return parse_text(text, settings->tls.user, sizeof settings->tls.user, err);
    if ((size_t)(colon - text) >= sizeof name)
        return usher_error_set(err, "a user name of at most %d bytes", NAME_BYTES - 1);
    snprintf(name, sizeof name, "%.*s", (int)(colon - text), text);
    return parse_text(name, settings->tls.user, sizeof settings->tls.user, err) &&
           parse_text(colon + 1, settings->tls.password, sizeof settings->tls.password, err);
}

static bool set_bootstrap(struct settings *settings, const char *text, struct usher_error *err)
{
    if (strcmp(text, "never") == 0)
        settings->join.bootstrap = BOOTSTRAP_NEVER;
    else if (strcmp(text, "record") == 0)
        settings->join.bootstrap = BOOTSTRAP_RECORD;
    else if (strncmp(text, "once:", 5) == 0 && text[5] != '\0') {
        settings->join.bootstrap = BOOTSTRAP_ONCE;
        return parse_text(text + 5, settings->join.bootstrap_once_name, NAME_BYTES, err);
    } else
        return usher_error_set(err, "never, record or once:NAME");
    return true;
}

static bool set_source_cluster(struct settings *settings, const char *text, struct usher_error *err)
{
    return id_from_hex(text, &settings->source_cluster.value) || usher_error_set(err, "a cluster ID in hex");
}

static bool set_expected_cluster(struct settings *settings, const char *text, struct usher_error *err)
{
    return id_from_hex(text, &settings->join.expected_cluster.value) ||
           usher_error_set(err, "a cluster ID in hex, as etcdctl shows it");
}

static bool set_gone(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_names(text, MEMBERS_MAX, settings->gone, &settings->gone_count, err);
}

static bool set_preference(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_names(text, LEADER_PREFERENCES_MAX, settings->leader_preferences, &settings->leader_preference_count,
                       err);
}

static bool set_restore_from(struct settings *settings, const char *text, struct usher_error *err)
{
    /* The store validates the rest (usher/backup/store/location.h). */
    if (text[0] != '\0' && strncmp(text, "file:/", 6) != 0 && strncmp(text, "s3://", 5) != 0)
        return usher_error_set(
            err, "s3://BUCKET/PREFIX or file:/DIR for the newest snapshot, or a snapshot's full name, ending in .db");
    settings->join.restores = text[0] != '\0';
    return parse_text(text, settings->restore_from, sizeof settings->restore_from, err);
}

static bool set_snapshot_every(struct settings *settings, const char *text, struct usher_error *err)
{
    int64_t every_ms = 0;

    if (!is_off(text) && (!duration_parse(text, &every_ms, NULL) || every_ms < SCHEDULE_MIN_MS))
        return usher_error_set(err, "off, or a duration such as 6h");
    settings->snapshot_every_ms = every_ms;
    return true;
}

/* Parses "02:30" as 150 minutes and advances *at past it. Returns -1 if it is not a time. */
static int read_minute(const char **at)
{
    const char *text = *at, *colon = strchr(text, ':');
    unsigned hour = 0, minute = 0;
    char hours[3] = "", minutes[3] = "";

    if (colon == NULL || colon - text > 2 || strlen(colon) < 3)
        return -1;
    memcpy(hours, text, (size_t)(colon - text));
    memcpy(minutes, colon + 1, 2);
    *at = colon + 3;
    return parse_unsigned(hours, 24, &hour, NULL) && parse_unsigned(minutes, 59, &minute, NULL)
               ? (int)(hour * 60 + minute)
               : -1;
}

static bool set_snapshot_at(struct settings *settings, const char *text, struct usher_error *err)
{
    const char *at = text;
    int minute = is_off(text) ? 0 : read_minute(&at);

    if (!is_off(text) && (minute < 0 || minute >= DAY_MINUTES || *at != '\0'))
        return usher_error_set(err, "off, or a time of day in UTC, such as 02:30");
    settings->has_snapshot_at = !is_off(text);
    settings->snapshot_at_minute = minute;
    return true;
}

/* A bare number would be taken for seconds, and "7m" may be meant as months. Either would delete almost everything. */
static bool set_snapshot_keep_for(struct settings *settings, const char *text, struct usher_error *err)
{
    int64_t keep_ms = 0;

    if (!is_off(text) && (!duration_parse(text, &keep_ms, NULL) || keep_ms < 60 * 60 * 1000))
        return usher_error_set(err, "off, or a duration from 1h to ten years, such as 30d");
    settings->snapshot_keep_for_ms = keep_ms;
    return true;
}

static bool set_defrag_at(struct settings *settings, const char *text, struct usher_error *err)
{
    const char *at = text;
    struct day_span span = {0, 0};

    settings->defrag_at = span;
    if (is_off(text))
        return true;
    span.from = read_minute(&at);
    span.until = -1;
    if (span.from >= 0 && *at == '-') {
        at++;
        span.until = read_minute(&at);
    }
    if (span.until < 0 || *at != '\0' || span.from >= DAY_MINUTES || span.until > DAY_MINUTES ||
        span.from == span.until)
        return usher_error_set(err, "off, or a daily window in UTC, such as 02:00-05:00");
    settings->defrag_at = span;
    return true;
}

/* The keys may be on several lines, as in a recipients file. */
static bool set_recipients(struct settings *settings, const char *text, struct usher_error *err)
{
    if (strlen(text) >= sizeof settings->encoding.recipients)
        return usher_error_set(err, "at most %d public keys, in %zu bytes", AGE_KEYS_MAX,
                               sizeof settings->encoding.recipients - 1);
    memcpy(settings->encoding.recipients, text, strlen(text) + 1);
    return text[0] == '\0' || age_public_keys_parse(text, &(struct age_keys){0}, err);
}

static bool set_snapshot_to(struct settings *settings, const char *text, struct usher_error *err)
{
    const char *suffix = strstr(strrchr(text, '/') != NULL ? strrchr(text, '/') : text, ".db.gz");
    size_t length = strlen(text);
    bool is_location = strncmp(text, "file:/", 6) == 0 || strncmp(text, "s3://", 5) == 0;

    if (text[0] != '\0' && (!is_location || suffix != NULL || (length > 3 && strcmp(text + length - 3, ".db") == 0)))
        return usher_error_set(
            err, "s3://BUCKET/PREFIX or file:/DIR, without a file name: snapshots are named automatically");
    return parse_text(text, settings->snapshot_to, sizeof settings->snapshot_to, err);
}

/* A v3 key need not be text. */
static bool set_prefix(struct settings *settings, const char *text, struct usher_error *err)
{
    settings->has_prefix = true;
    return (size_t)snprintf(settings->prefix, sizeof settings->prefix, "%s", text) < sizeof settings->prefix ||
           usher_error_set(err, "at most %zu bytes", sizeof settings->prefix - 1);
}

static bool set_dest_prefix(struct settings *settings, const char *text, struct usher_error *err)
{
    settings->has_dest_prefix = true;
    return parse_text(text, settings->dest_prefix, sizeof settings->dest_prefix, err);
}

static bool set_samples(struct settings *settings, const char *text, struct usher_error *err)
{
    return parse_unsigned(text, 100, &settings->promote_samples, err) &&
           (settings->promote_samples > 0 || usher_error_set(err, "at least 1"));
}

static bool set_keep_revisions(struct settings *settings, const char *text, struct usher_error *err)
{
    unsigned keep = 0;

    if (!parse_unsigned(text, UINT32_MAX, &keep, err))
        return false;
    settings->drops_history = true;
    settings->keep_revisions = keep;
    return true;
}

static bool set_janitor_after(struct settings *settings, const char *text, struct usher_error *err)
{
    int64_t after_ms = 0;

    if (!is_off(text) && (!duration_parse(text, &after_ms, NULL) || after_ms < JANITOR_MIN_MS))
        return usher_error_set(err, "off, or a duration of at least 1m, such as 24h");
    settings->janitor_after_ms = after_ms;
    return true;
}

static bool set_restart_hung_after(struct settings *settings, const char *text, struct usher_error *err)
{
    enum { RESTART_HUNG_MIN_MS = 10 * 1000 }; /* two requests for the metrics */
    int64_t after_ms = 0;

    if (!is_off(text) && (!duration_parse(text, &after_ms, NULL) || after_ms < RESTART_HUNG_MIN_MS))
        return usher_error_set(err, "off, or a duration of at least 10s, such as 3m");
    settings->restart_hung_after_ms = after_ms;
    return true;
}

static bool set_own_cluster(struct settings *settings, const char *text, struct usher_error *err)
{
    return id_from_hex(text, &settings->own_cluster.value) || usher_error_set(err, "a cluster ID in hexadecimal");
}

/* --- The table --- */
static const struct choice booleans[] = {{"true", true}, {"false", false}, {0}};
static const struct choice leave_policies[] = {
    {"proven", LEAVE_PROVEN}, {"always", LEAVE_ALWAYS}, {"asked", LEAVE_ASKED}, {"never", LEAVE_NEVER}, {0}};
static const struct choice rejoin_policies[] = {
    {"at-start", REJOIN_AT_START}, {"always", REJOIN_ALWAYS}, {"never", REJOIN_NEVER}, {0}};
static const struct choice stale_data_policies[] = {{"archive", DATA_POLICY_ACT}, {"refuse", DATA_POLICY_REFUSE}, {0}};
static const struct choice lost_data_policies[] = {{"replace", DATA_POLICY_ACT}, {"refuse", DATA_POLICY_REFUSE}, {0}};
static const struct choice unreadable_policies[] = {{"refuse", DATA_POLICY_REFUSE}, {"archive", DATA_POLICY_ACT}, {0}};
static const struct choice orphan_policies[] = {{"own", true}, {"never", false}, {0}};
static const struct choice leader_sides[] = {{"any", false}, {"ours", true}, {0}};
static const struct choice leader_disks[] = {{"any", false}, {"fast", true}, {0}};
static const struct choice rotation_steps[] = {{"ca-trust", ROTATION_CA_TRUST},
                                               {"ca-sign", ROTATION_CA_SIGN},
                                               {"ca-finish", ROTATION_CA_FINISH},
                                               {"password", ROTATION_PASSWORD},
                                               {0}};
static const struct choice log_formats[] = {{"text", LOG_FORMAT_TEXT}, {"json", LOG_FORMAT_JSON}, {0}};
static const struct choice log_levels[] = {
    {"debug", LOG_LEVEL_DEBUG}, {"info", LOG_LEVEL_INFO}, {"warn", LOG_LEVEL_WARN}, {"error", LOG_LEVEL_ERROR}, {0}};
static const struct choice output_formats[] = {{"table", STATUS_OUTPUT_TABLE}, {"json", STATUS_OUTPUT_JSON}, {0}};
static const struct choice s3_styles[] = {
    {"auto", S3_ADDRESSING_UNKNOWN}, {"path", S3_ADDRESSING_PATH}, {"virtual", S3_ADDRESSING_VIRTUAL}, {0}};
static const struct choice s3_identities[] = {
    {"auto", S3_IDENTITY_UNKNOWN}, {"web-identity", S3_IDENTITY_WEB}, {"container", S3_IDENTITY_CONTAINER},
    {"ec2", S3_IDENTITY_EC2},      {"gke", S3_IDENTITY_GKE},          {0}};
static const struct choice s3_encryptions[] = {{"AES256", S3_ENCRYPTION_AES256}, {"aws:kms", S3_ENCRYPTION_KMS}, {0}};

/* A switch, or a cluster ID. */
static bool set_join(struct settings *settings, const char *text, struct usher_error *err)
{
    struct restore_settings *restore = &settings->restore;

    for (const struct choice *choice = booleans; choice->name != NULL; choice++)
        if (strcasecmp(text, choice->name) == 0) {
            restore->joins = choice->value != 0;
            return true;
        }
    restore->joins = id_from_hex(text, &restore->joined_cluster.value) && cluster_id_is_known(restore->joined_cluster);
    return restore->joins ||
           usher_error_set(err, "a cluster ID in hexadecimal, as `etcd-usher status` shows it, or no value");
}

/* The position of a field in struct settings. It does not compile unless the field has the given type. */
#define FIELD_OF(name) (((struct settings *)NULL)->name)
/* NOLINTNEXTLINE(bugprone-macro-parentheses): a type name cannot be in parentheses here */
#define FIELD(name, type) _Generic(FIELD_OF(name), type : offsetof(struct settings, name)), sizeof FIELD_OF(name)

/* clang-format off */
#define TEXT(name)          {VALUE_TEXT, FIELD(name, char *), {0}}
#define TRIMMED(name)       {VALUE_TRIMMED_TEXT, FIELD(name, char *), {0}}
#define DIRECTORY(name)     {VALUE_DIRECTORY, FIELD(name, char *), {0}}
#define URLS(name)          {VALUE_URLS, FIELD(name, struct url_list), {0}}
#define DURATION(name)      {VALUE_DURATION, FIELD(name, int64_t), {0}}
#define NUMBER(name, limit) {VALUE_NUMBER, FIELD(name, unsigned), {.max = (limit)}}
#define ENUM(name, list)    {VALUE_ENUM, FIELD(name, unsigned), {.choices = (list)}}
#define BOOL(name, list)    {VALUE_BOOL, FIELD(name, bool), {.choices = (list)}}
#define SWITCH(name)        BOOL(name, booleans)
#define CUSTOM(function)    {VALUE_CUSTOM, 0, 0, {.parse = (function)}}
/* clang-format on */

const struct setting settings_table[] = {
    {"name", {"ETCD_NAME"}, TEXT(join.name), NULL, "NAME", FOR_AGENT | FOR_TEST_RESTORE},
    {"peer-url", {"ETCD_INITIAL_ADVERTISE_PEER_URLS"}, URLS(join.peer_urls), NULL, "URLS", FOR_SET | FOR_TEST_RESTORE},
    {"client-url", {"ETCD_ADVERTISE_CLIENT_URLS"}, URLS(client_urls), NULL, "URLS", FOR_ETCD},
    {"data-dir", {"ETCD_DATA_DIR"}, DIRECTORY(data_dir), "/var/lib/etcd", "DIR", FOR_VOLUME},
    {"wal-dir", {"ETCD_WAL_DIR"}, CUSTOM(set_wal_dir), NULL, "DIR", FOR_VOLUME | FOR_REPLACE},
    {"endpoints", {"ETCDCTL_ENDPOINTS"}, CUSTOM(set_endpoints), NULL, "LIST", FOR_ETCD},
    {"remote-endpoints", {NULL}, CUSTOM(set_remote_endpoints), NULL, "LIST", FOR_ETCD},
    {"local-endpoint", {NULL}, TEXT(local_endpoint), NULL, "URL", FOR_ETCD},
    {"etcd-version", {NULL}, CUSTOM(set_etcd_version), NULL, "VERSION", FOR_AGENT},
    {"initial-cluster-token", {"ETCD_INITIAL_CLUSTER_TOKEN"}, TEXT(cluster_token), "etcd-cluster", "TOKEN", FOR_AGENT},
    {"cacert", {"ETCDCTL_CACERT"}, TEXT(tls.cacert), NULL, "FILE", FOR_ETCD},
    {"cert", {"ETCDCTL_CERT"}, TEXT(tls.cert), NULL, "FILE", FOR_ETCD},
    {"key", {"ETCDCTL_KEY"}, TEXT(tls.key), NULL, "FILE", FOR_ETCD},
    {"tls-server-name", {NULL}, TEXT(tls.server_name), NULL, "NAME", FOR_ETCD},
    {"user", {"ETCDCTL_USER"}, CUSTOM(set_user), NULL, "NAME", FOR_ETCD | FOR_FETCH},
    {"password-file", {NULL}, TEXT(tls.password_file), NULL, "FILE", FOR_ETCD | FOR_FETCH},
    {"enable-auth", {NULL}, SWITCH(enables_auth), "false", NULL, FOR_SIDECAR},
    {"users-file", {NULL}, TEXT(users_file), NULL, "FILE", FOR_SIDECAR | FOR_APPLY_USERS},
    {"remote-cacert", {NULL}, TEXT(remote_tls.cacert), NULL, "FILE", FOR_ETCD},
    {"remote-cert", {NULL}, TEXT(remote_tls.cert), NULL, "FILE", FOR_ETCD},
    {"remote-key", {NULL}, TEXT(remote_tls.key), NULL, "FILE", FOR_ETCD},
    {"remote-tls-server-name", {NULL}, TEXT(remote_tls.server_name), NULL, "NAME", FOR_ETCD},
    {"remote-user", {NULL}, TEXT(remote_tls.user), NULL, "NAME", FOR_ETCD},
    {"remote-password-file", {NULL}, TEXT(remote_tls.password_file), NULL, "FILE", FOR_ETCD},
    {"plan-dir", {NULL}, DIRECTORY(plan_dir), "/run/etcd-usher", "DIR", FOR_PLAN | FOR_ARCHIVES | FOR_TEST_RESTORE},
    {"bootstrap", {NULL}, CUSTOM(set_bootstrap), "never", "POLICY", FOR_AGENT},
    {"restore-from", {NULL}, CUSTOM(set_restore_from), NULL, "SNAPSHOT", FOR_AGENT | FOR_TEST_RESTORE},
    {"restore-bump", {NULL}, NUMBER(restore_bump, 4000000000U), "1000000000", "N", FOR_AGENT | FOR_TEST_RESTORE},
    {"member-volume-mib", {NULL}, NUMBER(member_volume_mib, 4000000000U), "0", "N", FOR_TEST_RESTORE},
    {"reset-root-password", {NULL}, SWITCH(resets_root_password), "false", NULL, FOR_AGENT | FOR_FETCH},
    {"set-record",
     {NULL},
     TEXT(set_record),
     NULL,
     "RECORD",
     FOR_SET | FOR_ADMIN | FOR_SNAPSHOT | FOR_IMPORT | FOR_UNDELETE | FOR_SHIP | FOR_APPLY_USERS},
    {"expect-cluster-id", {NULL}, CUSTOM(set_expected_cluster), NULL, "HEX", FOR_AGENT},
    {"leave", {NULL}, ENUM(leave, leave_policies), NULL, "POLICY", FOR_AGENT},
    {"leave-timeout", {NULL}, DURATION(leave_timeout_ms), "25s", "DURATION", FOR_PLAN},
    {"leader-preference", {NULL}, CUSTOM(set_preference), NULL, "LIST", FOR_SIDECAR | FOR_ADMIN},
    {"leader-side", {NULL}, BOOL(wants_to_lead, leader_sides), "any", "POLICY", FOR_SIDECAR},
    {"leader-disk", {NULL}, BOOL(wants_fast_leader, leader_disks), "any", "POLICY", FOR_SIDECAR},
    {"rejoin", {NULL}, ENUM(join.rejoin, rejoin_policies), "at-start", "POLICY", FOR_AGENT | FOR_REPLACE},
    {"stale-data", {NULL}, ENUM(join.stale_data, stale_data_policies), "archive", "POLICY", FOR_AGENT},
    {"lost-data", {NULL}, ENUM(join.lost_data, lost_data_policies), NULL, "POLICY", FOR_AGENT},
    {"unreadable-data", {NULL}, ENUM(join.unreadable_data, unreadable_policies), "refuse", "POLICY", FOR_AGENT},
    {"keep-archives", {NULL}, NUMBER(keep_archives, 1000), "1", "N", FOR_AGENT},
    {"delete-replaced", {NULL}, SWITCH(deletes_replaced), "false", NULL, FOR_ARCHIVES},
    {"delete", {NULL}, TEXT(delete_archive), NULL, "NAME", FOR_ARCHIVES},
    {"promote-samples", {NULL}, CUSTOM(set_samples), "2", "N", FOR_AGENT},
    {"promote-orphans", {NULL}, BOOL(promotes_orphans, orphan_policies), "own", "POLICY", FOR_SIDECAR},
    {"orphan-after", {NULL}, DURATION(orphan_after_ms), "30s", "DURATION", FOR_SIDECAR},
    {"ghost-after", {NULL}, DURATION(ghost_after_ms), "5m", "DURATION", FOR_SIDECAR},
    {"janitor-after", {NULL}, CUSTOM(set_janitor_after), "off", "DURATION", FOR_SIDECAR},
    {"min-voters", {NULL}, NUMBER(min_voters, 100), "3", "N", FOR_SIDECAR},
    {"restart-hung-after", {NULL}, CUSTOM(set_restart_hung_after), "off", "DURATION", FOR_SIDECAR},
    {"listen",
     {NULL},
     TEXT(listen),
     ":2383",
     "ADDR",
     FOR_AGENT | FOR_REMOVE_MEMBER | FOR_PREFLIGHT | FOR_DEFRAG | FOR_RESCUE},
    {"timeout", {NULL}, DURATION(timeout_ms), "0", "DURATION", FOR_ETCD | FOR_FETCH | FOR_VOLUME_JOB},
    {"dry-run",
     {NULL},
     SWITCH(is_dry_run),
     "false",
     NULL,
     FOR_ADMIN | FOR_IMPORT | FOR_ARCHIVES | FOR_RESTORE | FOR_UNDELETE},
    {"other-side", {NULL}, SWITCH(other_side), "false", NULL, FOR_REMOVE_MEMBER},
    {"gone", {NULL}, CUSTOM(set_gone), NULL, "MEMBERS", FOR_RESCUE | FOR_RESTORE},
    {"from-volume", {NULL}, SWITCH(from_volume), "false", NULL, FOR_SNAPSHOT | FOR_RESTORE},
    {"check", {NULL}, SWITCH(only_checks), "false", NULL, FOR_SNAPSHOT},
    {"list", {NULL}, SWITCH(only_lists), "false", NULL, FOR_SNAPSHOT},
    {"scheduled", {NULL}, SWITCH(is_scheduled), "false", NULL, FOR_SNAPSHOT | FOR_FETCH | FOR_VOLUME_JOB},
    {"yes", {NULL}, SWITCH(restore.is_confirmed), "false", NULL, FOR_RESTORE | FOR_UNDELETE},
    {"allow-older", {NULL}, SWITCH(restore.allows_older), "false", NULL, FOR_RESTORE},
    {"again", {NULL}, SWITCH(restore.is_again), "false", NULL, FOR_RESTORE},
    {"join", {NULL}, CUSTOM(set_join), "false", NULL, FOR_RESTORE},
    {"cancel", {NULL}, SWITCH(restore.cancels), "false", NULL, FOR_RESTORE},
    {"expect-plan", {NULL}, TEXT(restore.expected), NULL, "ID", FOR_RESTORE | FOR_REPLACE},
    {"to-revision", {NULL}, CUSTOM(set_to_revision), NULL, "N", FOR_RESTORE | FOR_SNAPSHOT | FOR_HISTORY},
    {"to-time", {NULL}, CUSTOM(set_to_time), NULL, "TIME", FOR_RESTORE | FOR_SNAPSHOT | FOR_HISTORY},
    {"from-revision", {NULL}, CUSTOM(set_from_revision), NULL, "N", FOR_CHANGES},
    {"from-time", {NULL}, CUSTOM(set_from_time), NULL, "TIME", FOR_CHANGES},
    {"from", {NULL}, TEXT(history.from), NULL, "SOURCE", FOR_HISTORY},
    {"from-cluster",
     {NULL},
     CUSTOM(set_from_cluster),
     NULL,
     "ID",
     FOR_AGENT | FOR_SNAPSHOT | FOR_HISTORY | FOR_FETCH | FOR_TEST_RESTORE},
    {"own-cluster", {NULL}, CUSTOM(set_own_cluster), NULL, "ID", FOR_FETCH},
    {"write", {NULL}, TEXT(history.write_to), NULL, "FILE", FOR_SNAPSHOT},
    {"overwrite", {NULL}, SWITCH(history.overwrites), "false", NULL, FOR_UNDELETE},
    {"keys", {NULL}, SWITCH(history.lists_keys), "false", NULL, FOR_CHANGES},
    {"deletes", {NULL}, SWITCH(history.lists_deletes), "false", NULL, FOR_CHANGES},
    {"new-volume", {NULL}, SWITCH(has_new_volume), "false", NULL, FOR_REPLACE},
    {"keep", {NULL}, CUSTOM(set_keep_revisions), NULL, "N", FOR_DEFRAG},
    {"prefix", {NULL}, CUSTOM(set_prefix), NULL, "KEY", FOR_IMPORT | FOR_HISTORY},
    {"dest-prefix", {NULL}, CUSTOM(set_dest_prefix), NULL, "KEY", FOR_IMPORT},
    {"transformer", {NULL}, TEXT(transformer), NULL, "PROGRAM", FOR_IMPORT},
    {"writers-moved", {NULL}, SWITCH(writers_moved), "false", NULL, FOR_IMPORT},
    {"render-config", {NULL}, SWITCH(render_config), "false", NULL, FOR_AGENT},
    {"check-settings", {NULL}, SWITCH(only_checks_settings), "false", NULL, FOR_SIDECAR},
    {"with-init", {NULL}, SWITCH(with_init), "false", NULL, FOR_SIDECAR},
    {"pod-name",
     {"POD_NAME"},
     TEXT(pod_name),
     NULL,
     "NAME",
     FOR_SET | FOR_ADMIN | FOR_SNAPSHOT | FOR_IMPORT | FOR_SHIP | FOR_APPLY_USERS},
    {"pod-namespace", {"POD_NAMESPACE"}, TEXT(pod_namespace), NULL, "NAME", FOR_SET | FOR_SECRETS | FOR_APPLY_USERS},
    {"pod-uid", {"POD_UID"}, TEXT(pod_uid), NULL, "UID", FOR_AGENT | FOR_APPLY_USERS},
    {"inventory", {NULL}, TEXT(secrets.inventory), NULL, "NAME", FOR_SECRETS},
    {"password-secret", {NULL}, TEXT(secrets.password_secret), NULL, "NAME", FOR_SECRETS},
    {"jwt-secret", {NULL}, TEXT(secrets.jwt_secret), NULL, "NAME", FOR_SECRETS},
    {"ca-secret", {NULL}, TEXT(secrets.ca_secret), NULL, "NAME", FOR_SECRETS},
    {"server-secret", {NULL}, TEXT(secrets.server_secret), NULL, "NAME", FOR_SECRETS},
    {"peer-secret", {NULL}, TEXT(secrets.peer_secret), NULL, "NAME", FOR_SECRETS},
    {"hosts", {NULL}, TEXT(secrets.hosts), NULL, "LIST", FOR_SECRETS},
    {"users", {NULL}, TEXT(secrets.users), NULL, "JSON", FOR_SECRETS},
    {"publish", {NULL}, TEXT(secrets.publish), NULL, "JSON", FOR_SECRETS},
    {"rotate", {NULL}, ENUM(secrets.rotate, rotation_steps), NULL, "STEP", FOR_SECRETS},
    {"rotate-user", {NULL}, TEXT(secrets.rotate_user), NULL, "NAME", FOR_SECRETS},
    {"statefulset", {NULL}, TEXT(secrets.stateful_set), NULL, "NAME", FOR_SECRETS},
    {"log-format", {NULL}, ENUM(log_format, log_formats), NULL, "FORMAT", FOR_ALL},
    {"log-level", {NULL}, ENUM(log_level, log_levels), "info", "LEVEL", FOR_ALL},
    {"output", {NULL}, ENUM(output, output_formats), NULL, "FORMAT", FOR_REPORT},
    {"source-cluster", {NULL}, CUSTOM(set_source_cluster), NULL, "HEX", FOR_MIGRATE},
    {"for-plugin",
     {NULL},
     SWITCH(is_for_plugin),
     "false",
     NULL,
     FOR_SNAPSHOT | FOR_CHANGES | FOR_ARCHIVES | FOR_PREFLIGHT},
    {"snapshot-every",
     {NULL},
     CUSTOM(set_snapshot_every),
     NULL,
     "DURATION",
     FOR_SIDECAR | FOR_SNAPSHOT | FOR_TEST_RESTORE},
    {"snapshot-at", {NULL}, CUSTOM(set_snapshot_at), "off", "HH:MM", FOR_SIDECAR},
    {"snapshot-to",
     {NULL},
     CUSTOM(set_snapshot_to),
     NULL,
     "LOCATION",
     FOR_SIDECAR | FOR_SNAPSHOT | FOR_RESTORE | FOR_HISTORY | FOR_TEST_RESTORE},
    {"snapshot-changes",
     {NULL},
     CUSTOM(set_snapshot_changes),
     NULL,
     "DURATION",
     FOR_SIDECAR | FOR_SNAPSHOT | FOR_SHIP | FOR_TEST_RESTORE},
    {"snapshot-compress", {NULL}, SWITCH(encoding.compresses), "false", NULL, FOR_SIDECAR | FOR_SNAPSHOT | FOR_SHIP},
    {"snapshot-recipients",
     {NULL},
     CUSTOM(set_recipients),
     NULL,
     "KEYS",
     FOR_SIDECAR | FOR_SNAPSHOT | FOR_SHIP | FOR_VOLUME_JOB},
    {"decryption-key", {NULL}, TEXT(encoding.key_file), NULL, "FILE", FOR_STORE},
    {"snapshot-keep", {NULL}, NUMBER(snapshot_keep, 1000000), "0", "N", FOR_SIDECAR | FOR_SNAPSHOT},
    {"snapshot-keep-for", {NULL}, CUSTOM(set_snapshot_keep_for), "off", "DURATION", FOR_SIDECAR | FOR_SNAPSHOT},
    {"defrag-at", {NULL}, CUSTOM(set_defrag_at), "off", "WINDOW", FOR_SIDECAR},
    {"s3-endpoint", {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, TRIMMED(s3.endpoint), NULL, "URL", FOR_STORE},
    {"s3-region", {"AWS_REGION", "AWS_DEFAULT_REGION"}, TRIMMED(s3.region), NULL, "NAME", FOR_STORE},
    {"s3-cacert", {"AWS_CA_BUNDLE"}, TRIMMED(s3.cacert), NULL, "FILE", FOR_STORE},
    {"s3-credentials", {"AWS_SHARED_CREDENTIALS_FILE"}, TRIMMED(s3.credentials_file), NULL, "FILE", FOR_STORE},
    {"s3-identity", {NULL}, ENUM(s3.identity, s3_identities), "auto", "SOURCE", FOR_STORE},
    {"s3-addressing", {NULL}, ENUM(s3.addressing, s3_styles), "auto", "STYLE", FOR_STORE},
    {"s3-sse", {NULL}, ENUM(s3.encryption, s3_encryptions), NULL, "TYPE", FOR_STORE},
    {"s3-sse-kms-key-id", {NULL}, TRIMMED(s3.kms_key_id), NULL, "KEY", FOR_STORE},
    {"etcd-flags", {NULL}, TEXT(etcd_flags), NULL, "FLAGS", FOR_PREFLIGHT},
    {"ignore-checks", {NULL}, TEXT(ignored_checks), NULL, "NAMES", FOR_PREFLIGHT | FOR_AGENT},
    {"listen-for", {NULL}, DURATION(listen_for_ms), "0", "DURATION", FOR_PREFLIGHT},
    {"reach", {NULL}, URLS(reach_urls), NULL, "URLS", FOR_PREFLIGHT},
    {"watch", {NULL}, SWITCH(watches), "false", NULL, FOR_STATUS},
};

const char *setting_alias(const struct setting *setting)
{
    return strcmp(setting->flag, "defrag-at") == 0 ? "shrink-at" : NULL;
}
