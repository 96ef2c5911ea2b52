/* Declares each setting in one row (docs/design.md, Settings). settings_parse.h describes the fields. */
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

static const char member[] = "member flags";
static const char joining[] = "bootstrap and join flags";
static const char removal[] = "member removal flags";
static const char leadership[] = "leadership flags";
static const char backup[] = "backup and maintenance flags";
static const char connection[] = "connection flags";
static const char remote[] = "remote site flags";
static const char s3[] = "S3 flags";
static const char general[] = "general flags";

/* In the order of --help, so the rows of a group must be adjacent. Each row has its syntax, its scope and its help. */
const struct setting settings_table[] = {
    /* --- Member flags --- */
    {.flag = "name", .value_name = "NAME", .value = TEXT(join.name),
     .commands = FOR_AGENT | FOR_TEST_RESTORE, .group = member, .variables = {"ETCD_NAME"},
     .help = "member name, as etcd's --name (default: the host name)"},
    {.flag = "peer-url", .value_name = "URLS", .value = URLS(join.peer_urls),
     .commands = FOR_SET | FOR_TEST_RESTORE, .group = member, .variables = {"ETCD_INITIAL_ADVERTISE_PEER_URLS"},
     .help = "peer URLs that this member advertises"},
    {.flag = "client-url", .value_name = "URLS", .value = URLS(client_urls),
     .commands = FOR_ETCD, .group = member, .variables = {"ETCD_ADVERTISE_CLIENT_URLS"},
     .help = "client URLs that this member advertises"},
    {.flag = "data-dir", .value_name = "DIR", .value = DIRECTORY(data_dir), .fallback = "/var/lib/etcd",
     .commands = FOR_VOLUME, .group = member, .variables = {"ETCD_DATA_DIR"},
     .help = "etcd's data directory",
     .help_for = {FOR_TEST_RESTORE, "empty data directory for the temporary etcd"}},
    {.flag = "wal-dir", .value_name = "DIR", .value = CUSTOM(set_wal_dir),
     .commands = FOR_VOLUME | FOR_REPLACE, .group = member, .variables = {"ETCD_WAL_DIR"},
     .help = "etcd's WAL directory (default: member/wal in the data directory)"},
    {.flag = "etcd-version", .value_name = "VERSION", .value = CUSTOM(set_etcd_version),
     .commands = FOR_AGENT, .group = member,
     .help = "version of the etcd that will run here, such as 3.6.17"},
    {.flag = "set-record", .value_name = "RECORD", .value = TEXT(set_record),
     .commands = FOR_SET | FOR_ADMIN | FOR_SNAPSHOT | FOR_IMPORT | FOR_UNDELETE | FOR_SHIP | FOR_APPLY_USERS,
     .group = member,
     .help = "where the StatefulSet's state is stored: configmap:NAME in the pod's namespace, or file:PATH shared by "
             "all members"},
    {.flag = "pod-name", .value_name = "NAME", .value = TEXT(pod_name),
     .commands = FOR_SET | FOR_ADMIN | FOR_SNAPSHOT | FOR_IMPORT | FOR_SHIP | FOR_APPLY_USERS, .group = member,
     .variables = {"POD_NAME"},
     .help = "name of the pod or machine (default: the member name)"},
    {.flag = "pod-namespace", .value_name = "NAME", .value = TEXT(pod_namespace),
     .commands = FOR_SET | FOR_SECRETS | FOR_APPLY_USERS | FOR_SNAPSHOT, .group = member,
     .variables = {"POD_NAMESPACE"},
     .help = "namespace of the pod (default: that of its service account)"},
    {.flag = "pod-uid", .value_name = "UID", .value = TEXT(pod_uid),
     .commands = FOR_AGENT | FOR_APPLY_USERS, .group = member, .variables = {"POD_UID"},
     .help = "UID of the pod"},

    /* --- Bootstrap and join flags --- */
    {.flag = "bootstrap", .value_name = "POLICY", .value = CUSTOM(set_bootstrap), .fallback = "never",
     .commands = FOR_AGENT | FOR_MIGRATE, .group = joining,
     .help = "never | record | once:NAME: which member may bootstrap a new cluster: none, the one that claims it in "
             "the set record, or member NAME"},
    {.flag = "initial-cluster-token", .value_name = "TOKEN", .value = TEXT(cluster_token), .fallback = "etcd-cluster",
     .commands = FOR_AGENT, .group = joining, .variables = {"ETCD_INITIAL_CLUSTER_TOKEN"},
     .help = "etcd's --initial-cluster-token for a new cluster"},
    {.flag = "restore-from", .value_name = "SNAPSHOT", .value = CUSTOM(set_restore_from),
     .commands = FOR_AGENT | FOR_TEST_RESTORE, .group = joining,
     .help = "bootstrap from a snapshot: the newest in s3://BUCKET/PREFIX or file:DIR, or one given by its full name"},
    {.flag = "from-cluster", .value_name = "ID", .value = CUSTOM(set_from_cluster),
     .commands = FOR_AGENT | FOR_SNAPSHOT | FOR_HISTORY | FOR_FETCH | FOR_TEST_RESTORE, .group = joining,
     .is_flag_only = true,
     .help = "read the history of this cluster from a backup location that has several"},
    {.flag = "restore-bump", .value_name = "N", .value = NUMBER(restore_bump, 4000000000U), .fallback = "1000000000",
     .commands = FOR_AGENT | FOR_TEST_RESTORE, .group = joining,
     .help = "raise the revision of a restored snapshot by N, so that watchers list their keys again; 0 keeps the "
             "revision"},
    {.flag = "member-volume-mib", .value_name = "N", .value = NUMBER(member_volume_mib, 4000000000U), .fallback = "0",
     .commands = FOR_TEST_RESTORE, .group = joining,
     .help = "size of the data volume on which a recovery must fit, in MiB; 0 skips that check"},
    {.flag = "own-cluster", .value_name = "ID", .value = CUSTOM(set_own_cluster),
     .commands = FOR_FETCH, .group = joining, .mark = MARK_INTERNAL,
     .help = "the cluster that the restore replaces, whose history is read"},
    {.flag = "reset-root-password", .value = SWITCH(resets_root_password), .fallback = "false",
     .commands = FOR_AGENT | FOR_FETCH, .group = joining,
     .help = "in the restored data, give root and --user the agent's current password; `restore` ignores the "
             "variable"},
    {.flag = "expect-cluster-id", .value_name = "HEX", .value = CUSTOM(set_expected_cluster),
     .commands = FOR_AGENT, .group = joining,
     .help = "refuse to join a cluster with any other ID"},
    {.flag = "rejoin", .value_name = "POLICY", .value = ENUM(join.rejoin, rejoin_policies), .fallback = "at-start",
     .commands = FOR_AGENT | FOR_REPLACE, .group = joining,
     .help = "at-start | always | never: when a removed member joins again: at the pod's next start, immediately, or "
             "never"},
    {.flag = "stale-data", .value_name = "POLICY", .value = ENUM(join.stale_data, stale_data_policies),
     .fallback = "archive",
     .commands = FOR_AGENT, .group = joining,
     .help = "archive | refuse: what to do with the data of a removed member"},
    {.flag = "lost-data", .value_name = "POLICY", .value = ENUM(join.lost_data, lost_data_policies),
     .commands = FOR_AGENT, .group = joining,
     .help = "replace | refuse: whether to replace this member after its volume was lost (default: replace with "
             "--set-record, otherwise refuse)"},
    {.flag = "unreadable-data", .value_name = "POLICY", .value = ENUM(join.unreadable_data, unreadable_policies),
     .fallback = "refuse",
     .commands = FOR_AGENT, .group = joining,
     .help = "refuse | archive: what to do with a corrupt WAL"},
    {.flag = "keep-archives", .value_name = "N", .value = NUMBER(keep_archives, 1000), .fallback = "1",
     .commands = FOR_AGENT, .group = joining,
     .help = "number of archives with a WAL to keep; data that a restore replaced is not counted"},
    {.flag = "ignore-checks", .value_name = "NAMES", .value = TEXT(ignored_checks),
     .commands = FOR_PREFLIGHT | FOR_AGENT, .group = joining,
     .help = "comma-separated checks to report only as warnings; not those of quorum, versions or cluster identity. "
             "A join can skip only peer-url-proxied"},
    {.flag = "promote-samples", .value_name = "N", .value = CUSTOM(set_samples), .fallback = "2",
     .commands = FOR_AGENT, .group = joining,
     .help = "consecutive polls in which a learner must be caught up before it is promoted"},
    {.flag = "promote-orphans", .value_name = "POLICY", .value = BOOL(promotes_orphans, orphan_policies),
     .fallback = "own",
     .commands = FOR_SIDECAR, .group = joining,
     .help = "own | never: whether to promote learners of this StatefulSet that their own agent does not promote"},
    {.flag = "orphan-after", .value_name = "DURATION", .value = DURATION(orphan_after_ms), .fallback = "30s",
     .commands = FOR_SIDECAR, .group = joining,
     .help = "how long --promote-orphans waits for a learner's own agent to promote it"},
    {.flag = "render-config", .value = SWITCH(render_config), .fallback = "false",
     .commands = FOR_AGENT, .group = joining,
     .help = "also write etcd.json, a complete configuration file for etcd"},

    /* --- Member removal flags --- */
    {.flag = "leave", .value_name = "POLICY", .value = ENUM(leave, leave_policies),
     .commands = FOR_AGENT, .group = removal,
     .help = "proven | always | asked | never: when this member leaves the cluster: when its pod or data provably "
             "will not return, whenever its pod terminates, only on `etcd-usher leave`, or never (default: proven in "
             "Kubernetes, otherwise asked)"},
    {.flag = "leave-timeout", .value_name = "DURATION", .value = DURATION(leave_timeout_ms), .fallback = "25s",
     .commands = FOR_PLAN, .group = removal,
     .help = "time limit for leaving; unless it is set, a terminating pod uses the rest of its grace period, less 3s"},
    {.flag = "ghost-after", .value_name = "DURATION", .value = DURATION(ghost_after_ms), .fallback = "5m",
     .commands = FOR_SIDECAR, .group = removal,
     .help = "remove the dead member of a scaled-down pod after this time; needs the Kubernetes API. Unless it is "
             "set, the wait applies only with --leave=asked or --leave=never"},
    {.flag = "janitor-after", .value_name = "DURATION", .value = CUSTOM(set_janitor_after), .fallback = "off",
     .commands = FOR_SIDECAR, .group = removal,
     .help = "off | time after which the leader's agent removes any dead member, at least 1m"},
    {.flag = "min-voters", .value_name = "N", .value = NUMBER(min_voters, 100), .fallback = "3",
     .commands = FOR_SIDECAR, .group = removal,
     .help = "minimum number of voters that --janitor-after leaves"},
    {.flag = "restart-hung-after", .value_name = "DURATION", .value = CUSTOM(set_restart_hung_after), .fallback = "off",
     .commands = FOR_SIDECAR, .group = removal,
     .help = "off | time after which an etcd that does not respond is killed, to be restarted"},

    /* --- Leadership flags --- */
    {.flag = "leader-preference", .value_name = "LIST", .value = CUSTOM(set_preference),
     .commands = FOR_SIDECAR | FOR_ADMIN, .group = leadership,
     .help = "preferred targets of a leadership transfer: member names or IDs, best first"},
    {.flag = "leader-side", .value_name = "POLICY", .value = BOOL(wants_to_lead, leader_sides), .fallback = "any",
     .commands = FOR_SIDECAR, .group = leadership,
     .help = "any | ours: with ours, transfer the leadership back to this StatefulSet"},
    {.flag = "leader-disk", .value_name = "POLICY", .value = BOOL(wants_fast_leader, leader_disks), .fallback = "any",
     .commands = FOR_SIDECAR, .group = leadership,
     .help = "any | fast: with fast, a leader with a slow disk transfers the leadership"},

    /* --- Backup and maintenance flags --- */
    {.flag = "snapshot-every", .value_name = "DURATION", .value = CUSTOM(set_snapshot_every),
     .commands = FOR_SIDECAR | FOR_SNAPSHOT | FOR_TEST_RESTORE, .group = backup,
     .help = "interval between scheduled snapshots; one member's agent takes each (default: off)"},
    {.flag = "snapshot-at", .value_name = "HH:MM", .value = CUSTOM(set_snapshot_at), .fallback = "off",
     .commands = FOR_SIDECAR, .group = backup,
     .help = "time of day, in UTC, at which an interval of --snapshot-every starts"},
    {.flag = "snapshot-to", .value_name = "LOCATION", .value = CUSTOM(set_snapshot_to),
     .commands = FOR_SIDECAR | FOR_SNAPSHOT | FOR_RESTORE | FOR_HISTORY | FOR_TEST_RESTORE, .group = backup,
     .help = "backup location of scheduled snapshots: s3://BUCKET/PREFIX or file:DIR",
     .help_for = {FOR_TEST_RESTORE, "backup location to test: s3://BUCKET/PREFIX or file:DIR"}},
    {.flag = "snapshot-changes", .value_name = "DURATION", .value = CUSTOM(set_snapshot_changes),
     .commands = FOR_SIDECAR | FOR_SNAPSHOT | FOR_SHIP | FOR_TEST_RESTORE, .group = backup,
     .help = "continuous backup: upload all changes to --snapshot-to at this interval (default: off)",
     .help_for = {FOR_SHIP, "interval at which the changes are uploaded to LOCATION"}},
    {.flag = "snapshot-compress", .value = SWITCH(encoding.compresses), .fallback = "false",
     .commands = FOR_SIDECAR | FOR_SNAPSHOT | FOR_SHIP, .group = backup,
     .help = "compress new snapshots in a backup location with gzip"},
    {.flag = "snapshot-recipients", .value_name = "KEYS", .value = CUSTOM(set_recipients),
     .commands = FOR_SIDECAR | FOR_SNAPSHOT | FOR_SHIP | FOR_VOLUME_JOB, .group = backup, .is_secret = true,
     .help = "compress new backups, and encrypt them for these age public keys (comma-separated)"},
    {.flag = "decryption-key", .value_name = "FILE", .value = TEXT(encoding.key_file),
     .commands = FOR_STORE, .group = backup,
     .help = "file with the age private key of encrypted backups; - reads it from standard input"},
    {.flag = "snapshot-keep", .value_name = "N", .value = NUMBER(snapshot_keep, 1000000), .fallback = "0",
     .commands = FOR_SIDECAR | FOR_SNAPSHOT, .group = backup,
     .help = "in file:DIR, keep only the newest N snapshots of this cluster and of those that it replaced in a "
             "restore; 0 keeps all"},
    {.flag = "snapshot-keep-for", .value_name = "DURATION", .value = CUSTOM(set_snapshot_keep_for), .fallback = "off",
     .commands = FOR_SIDECAR | FOR_SNAPSHOT, .group = backup,
     .help = "keep every revision of this period, such as 30d, and delete older backups, also in a bucket"},
    {.flag = "snapshot-namespace", .value_name = "NAME", .value = TEXT(snapshot_namespace),
     .commands = FOR_SIDECAR | FOR_SNAPSHOT, .group = backup,
     .help = "take no backups unless --pod-namespace is set to this, so that copied manifests do not share --snapshot-to"},
    {.flag = "defrag-at", .alias = "shrink-at", .value_name = "WINDOW", .value = CUSTOM(set_defrag_at),
     .fallback = "off",
     .commands = FOR_SIDECAR, .group = backup,
     .help = "off | daily window in UTC, such as 02:00-05:00, in which fragmented databases are defragmented; a "
             "NOSPACE alarm does not wait for the window"},

    /* --- Connection flags --- */
    {.flag = "endpoints", .value_name = "LIST", .value = CUSTOM(set_endpoints),
     .commands = FOR_ETCD, .group = connection, .variables = {"ETCDCTL_ENDPOINTS"},
     .help = "client URLs of the cluster's members; also dns:NAME:PORT, srv:DOMAIN, and HOST:PORT, which uses https "
             "if any TLS flag or https URL is given. The hosts of ETCD_INITIAL_CLUSTER are added, unless this "
             "setting names another member"},
    {.flag = "local-endpoint", .value_name = "URL", .value = TEXT(local_endpoint),
     .commands = FOR_ETCD, .group = connection,
     .help = "client URL of this pod's etcd (default: from ETCD_LISTEN_CLIENT_URLS; else http://127.0.0.1:2379, or "
             "https if --client-url uses it)"},
    {.flag = "cacert", .value_name = "FILE", .value = TEXT(tls.cacert),
     .commands = FOR_ETCD, .group = connection, .variables = {"ETCDCTL_CACERT"},
     .help = "CA bundle that verifies etcd's server certificates"},
    {.flag = "cert", .value_name = "FILE", .value = TEXT(tls.cert),
     .commands = FOR_ETCD, .group = connection, .variables = {"ETCDCTL_CERT"},
     .help = "client certificate"},
    {.flag = "key", .value_name = "FILE", .value = TEXT(tls.key),
     .commands = FOR_ETCD, .group = connection, .variables = {"ETCDCTL_KEY"},
     .help = "private key of the client certificate"},
    {.flag = "tls-server-name", .value_name = "NAME", .value = TEXT(tls.server_name),
     .commands = FOR_ETCD, .group = connection,
     .help = "name that the server certificates must contain"},
    {.flag = "user", .value_name = "NAME", .value = CUSTOM(set_user),
     .commands = FOR_ETCD | FOR_FETCH, .group = connection, .variables = {"ETCDCTL_USER"}, .is_secret = true,
     .help = "etcd user with the root role"},
    {.flag = "password-file", .value_name = "FILE", .value = TEXT(tls.password_file),
     .commands = FOR_ETCD | FOR_FETCH, .group = connection,
     .help = "file whose first line is the password of --user; alternatively set ETCDCTL_PASSWORD"},

    /* --- Remote site flags --- */
    {.flag = "remote-endpoints", .value_name = "LIST", .value = CUSTOM(set_remote_endpoints),
     .commands = FOR_ETCD, .group = remote,
     .help = "like --endpoints, for members that need the credentials of the --remote-* flags"},
    {.flag = "remote-cacert", .value_name = "FILE", .value = TEXT(remote_tls.cacert),
     .commands = FOR_ETCD, .group = remote,
     .help = "like --cacert, for --remote-endpoints"},
    {.flag = "remote-cert", .value_name = "FILE", .value = TEXT(remote_tls.cert),
     .commands = FOR_ETCD, .group = remote,
     .help = "like --cert, for --remote-endpoints"},
    {.flag = "remote-key", .value_name = "FILE", .value = TEXT(remote_tls.key),
     .commands = FOR_ETCD, .group = remote,
     .help = "like --key, for --remote-endpoints"},
    {.flag = "remote-tls-server-name", .value_name = "NAME", .value = TEXT(remote_tls.server_name),
     .commands = FOR_ETCD, .group = remote,
     .help = "like --tls-server-name, for --remote-endpoints"},
    {.flag = "remote-user", .value_name = "NAME", .value = TEXT(remote_tls.user),
     .commands = FOR_ETCD, .group = remote,
     .help = "like --user, for --remote-endpoints"},
    {.flag = "remote-password-file", .value_name = "FILE", .value = TEXT(remote_tls.password_file),
     .commands = FOR_ETCD, .group = remote,
     .help = "like --password-file, for --remote-endpoints"},

    /* --- S3 flags --- */
    {.flag = "s3-endpoint", .value_name = "URL", .value = TRIMMED(s3.endpoint),
     .commands = FOR_STORE, .group = s3, .variables = {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
     .help = "URL of an S3-compatible server, such as https://minio.example:9000; without it, AWS_USE_FIPS_ENDPOINT "
             "and AWS_USE_DUALSTACK_ENDPOINT select the endpoint (default: AWS)"},
    {.flag = "s3-region", .value_name = "NAME", .value = TRIMMED(s3.region),
     .commands = FOR_STORE, .group = s3, .variables = {"AWS_REGION", "AWS_DEFAULT_REGION"},
     .help = "region of the bucket (default: us-east-1)"},
    {.flag = "s3-cacert", .value_name = "FILE", .value = TRIMMED(s3.cacert),
     .commands = FOR_STORE, .group = s3, .variables = {"AWS_CA_BUNDLE"},
     .help = "CA bundle that verifies the S3 server (default: the system's CAs)"},
    {.flag = "s3-credentials", .value_name = "FILE", .value = TRIMMED(s3.credentials_file),
     .commands = FOR_STORE, .group = s3, .variables = {"AWS_SHARED_CREDENTIALS_FILE"},
     .help = "AWS credentials file, directory of a mounted Secret, or - for standard input; alternatively set "
             "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"},
    {.flag = "s3-identity", .value_name = "SOURCE", .value = ENUM(s3.identity, s3_identities), .fallback = "auto",
     .commands = FOR_STORE, .group = s3,
     .help = "auto | web-identity | container | ec2 | gke: source of credentials if there are no static ones; auto "
             "never uses ec2 or gke"},
    {.flag = "s3-addressing", .value_name = "STYLE", .value = ENUM(s3.addressing, s3_styles), .fallback = "auto",
     .commands = FOR_STORE, .group = s3,
     .help = "auto | path | virtual: whether the bucket is named in the path or in the host name"},
    {.flag = "s3-sse", .value_name = "TYPE", .value = ENUM(s3.encryption, s3_encryptions),
     .commands = FOR_STORE, .group = s3,
     .help = "AES256 | aws:kms: server-side encryption of new snapshots (default: the bucket's setting)"},
    {.flag = "s3-sse-kms-key-id", .value_name = "KEY", .value = TRIMMED(s3.kms_key_id),
     .commands = FOR_STORE, .group = s3,
     .help = "ID, alias or ARN of the KMS key; implies --s3-sse=aws:kms"},

    /* --- General flags --- */
    {.flag = "timeout", .value_name = "DURATION", .value = DURATION(timeout_ms), .fallback = "0",
     .commands = FOR_ETCD | FOR_FETCH | FOR_VOLUME_JOB, .group = general,
     .help = "time limit for the command; with 0, `init` waits indefinitely, and most other commands stop after 1m "
             "without progress"},
    {.flag = "listen", .value_name = "ADDR", .value = TEXT(listen), .fallback = ":2383",
     .commands = FOR_AGENT | FOR_REMOVE_MEMBER | FOR_PREFLIGHT | FOR_DEFRAG | FOR_RESCUE, .group = general,
     .help = "address at which the sidecar serves probes, status and metrics; other agents are contacted on the same "
             "port"},
    {.flag = "plan-dir", .value_name = "DIR", .value = DIRECTORY(plan_dir), .fallback = "/run/etcd-usher",
     .commands = FOR_PLAN | FOR_ARCHIVES | FOR_REPLAY_WAL | FOR_TEST_RESTORE, .group = general,
     .help = "directory of the start plan and the control socket, shared with etcd's container"},
    {.flag = "log-format", .value_name = "FORMAT", .value = ENUM(log_format, log_formats),
     .commands = FOR_ALL, .group = general,
     .help = "text | json: log format (default: text on a terminal, otherwise json)"},
    {.flag = "log-level", .value_name = "LEVEL", .value = ENUM(log_level, log_levels), .fallback = "info",
     .commands = FOR_ALL, .group = general,
     .help = "debug | info | warn | error: lowest level that is logged"},

    /* --- Flags of a few commands, which list them as their own --- */
    {.flag = "keep", .value_name = "N", .value = CUSTOM(set_keep_revisions),
     .commands = FOR_DEFRAG,
     .help = "compact first, keeping the last N revisions (default: no compaction)"},
    {.flag = "other-side", .value = SWITCH(other_side), .fallback = "false",
     .commands = FOR_REMOVE_MEMBER, .is_consent = true,
     .help = "remove all members that are not in this pod's StatefulSet, according to --set-record"},
    {.flag = "check", .value = SWITCH(only_checks), .fallback = "false",
     .commands = FOR_SNAPSHOT,
     .help = "verify FILE, or the newest snapshot in LOCATION, instead of taking one"},
    {.flag = "list", .value = SWITCH(only_lists), .fallback = "false",
     .commands = FOR_SNAPSHOT,
     .help = "list the snapshots in LOCATION instead of taking one"},
    {.flag = "scheduled", .value = SWITCH(is_scheduled), .fallback = "false",
     .commands = FOR_SNAPSHOT | FOR_FETCH | FOR_VOLUME_JOB,
     .help = "for unattended runs: report progress, wait at most 20 s for etcd, and do not add an empty cluster's "
             "snapshot to another cluster's backups",
     .help_for = {FOR_FETCH | FOR_VOLUME_JOB, "run as a child process of `init` or the sidecar"}},
    {.flag = "from-volume", .value = SWITCH(from_volume), .fallback = "false",
     .commands = FOR_SNAPSHOT | FOR_RESTORE,
     .help = "use the database in --data-dir as the source, after a loss of quorum"},
    {.flag = "gone", .value_name = "MEMBERS", .value = CUSTOM(set_gone),
     .commands = FOR_RESCUE | FOR_RESTORE, .is_consent = true,
     .help = "do not wait for these members, and do not use their data; by name, URL or ID"},
    {.flag = "yes", .value = SWITCH(restore.is_confirmed), .fallback = "false",
     .commands = FOR_RESTORE | FOR_UNDELETE, .is_consent = true,
     .help = "do not ask for confirmation"},
    {.flag = "allow-older", .value = SWITCH(restore.allows_older), .fallback = "false",
     .commands = FOR_RESTORE, .is_consent = true,
     .help = "during an outage, accept a source that is older than other known data"},
    {.flag = "again", .value = SWITCH(restore.is_again), .fallback = "false",
     .commands = FOR_RESTORE, .is_consent = true,
     .help = "restore even if this cluster was restored from the same source"},
    {.flag = "join", .value = CUSTOM(set_join), .fallback = "false",
     .commands = FOR_RESTORE, .is_consent = true,
     .help = "stop this site, and join the cluster of another site; --join=CLUSTER_ID names the one to keep"},
    {.flag = "cancel", .value = SWITCH(restore.cancels), .fallback = "false",
     .commands = FOR_RESTORE, .is_consent = true,
     .help = "cancel a restore whose members are still stopping"},
    {.flag = "new-volume", .value = SWITCH(has_new_volume), .fallback = "false",
     .commands = FOR_REPLACE,
     .help = "the pod will get a new volume: do not check the free space on its present one"},
    {.flag = "expect-plan", .value_name = "ID", .value = TEXT(restore.expected),
     .commands = FOR_RESTORE | FOR_REPLACE, .mark = MARK_INTERNAL,
     .help = "refuse unless the JSON field `plan` still equals ID"},
    {.flag = "to-revision", .value_name = "N", .value = CUSTOM(set_to_revision),
     .commands = FOR_RESTORE | FOR_SNAPSHOT | FOR_HISTORY, .is_flag_only = true,
     .help = "use the keys as they were at revision N, including the changes of that revision",
     .help_for = {FOR_CHANGES, "end the list at revision N, including its changes"}},
    {.flag = "to-time", .value_name = "TIME", .value = CUSTOM(set_to_time),
     .commands = FOR_RESTORE | FOR_SNAPSHOT | FOR_HISTORY, .is_flag_only = true,
     .help = "use the keys as they were just before TIME, such as 2026-12-31T23:59:00Z; needs continuous backup",
     .help_for = {FOR_CHANGES, "end the list just before TIME, such as 2026-12-31T23:59:00Z; needs continuous backup"}},
    {.flag = "from-revision", .value_name = "N", .value = CUSTOM(set_from_revision),
     .commands = FOR_CHANGES, .is_flag_only = true,
     .help = "start the list at revision N"},
    {.flag = "from-time", .value_name = "TIME", .value = CUSTOM(set_from_time),
     .commands = FOR_CHANGES, .is_flag_only = true,
     .help = "start the list at TIME; without a start, a continuous backup is read for its last hour"},
    {.flag = "from", .value_name = "SOURCE", .value = TEXT(history.from),
     .commands = FOR_HISTORY, .is_flag_only = true,
     .help = "read the history from this snapshot file or backup location"},
    {.flag = "write", .value_name = "FILE", .value = TEXT(history.write_to),
     .commands = FOR_SNAPSHOT, .is_flag_only = true,
     .help = "write the keys of the backup to FILE as a standard snapshot, instead of taking one"},
    {.flag = "overwrite", .value = SWITCH(history.overwrites), .fallback = "false",
     .commands = FOR_UNDELETE, .is_flag_only = true,
     .help = "also reset the keys that exist and have another value"},
    {.flag = "keys", .value = SWITCH(history.lists_keys), .fallback = "false",
     .commands = FOR_CHANGES, .is_flag_only = true,
     .help = "list each changed key, instead of one line for each revision"},
    {.flag = "deletes", .value = SWITCH(history.lists_deletes), .fallback = "false",
     .commands = FOR_CHANGES, .is_flag_only = true,
     .help = "list only deletes"},
    {.flag = "delete", .value_name = "NAME", .value = TEXT(delete_archive),
     .commands = FOR_ARCHIVES, .is_consent = true,
     .help = "delete this archive, even if the member cannot start"},
    {.flag = "delete-replaced", .value = SWITCH(deletes_replaced), .fallback = "false",
     .commands = FOR_ARCHIVES, .is_consent = true,
     .help = "delete the data that restores replaced"},
    {.flag = "prefix", .value_name = "KEY", .value = CUSTOM(set_prefix),
     .commands = FOR_IMPORT | FOR_HISTORY,
     .help = "only the keys that start with KEY"},
    {.flag = "dest-prefix", .value_name = "KEY", .value = CUSTOM(set_dest_prefix),
     .commands = FOR_IMPORT,
     .help = "replace --prefix with KEY in the v3 keys (default: keep the names)"},
    {.flag = "transformer", .value_name = "PROGRAM", .value = TEXT(transformer),
     .commands = FOR_IMPORT,
     .help = "program that converts v2 nodes to v3 keys, as for `etcdctl migrate`"},
    {.flag = "writers-moved", .value = SWITCH(writers_moved), .fallback = "false",
     .commands = FOR_IMPORT, .is_consent = true,
     .help = "confirm that no client writes through v2 any more: compare every key and finish the import"},
    {.flag = "etcd-flags", .value_name = "FLAGS", .value = TEXT(etcd_flags),
     .commands = FOR_PREFLIGHT,
     .help = "all flags of this pod's etcd, as one argument, to compare with those of the cluster"},
    {.flag = "listen-for", .value_name = "DURATION", .value = DURATION(listen_for_ms), .fallback = "0",
     .commands = FOR_PREFLIGHT,
     .help = "how long to listen on the peer port, so that the other site can test it with --reach"},
    {.flag = "reach", .value_name = "URLS", .value = URLS(reach_urls),
     .commands = FOR_PREFLIGHT,
     .help = "only check whether these URLs are reachable from here"},
    {.flag = "inventory", .value_name = "NAME", .value = TEXT(secrets.inventory),
     .commands = FOR_SECRETS,
     .help = "ConfigMap that lists the Secrets that must never be regenerated"},
    {.flag = "password-secret", .value_name = "NAME", .value = TEXT(secrets.password_secret),
     .commands = FOR_SECRETS,
     .help = "Secret for the generated password"},
    {.flag = "jwt-secret", .value_name = "NAME", .value = TEXT(secrets.jwt_secret),
     .commands = FOR_SECRETS,
     .help = "Secret for the generated key with which etcd signs JWTs"},
    {.flag = "ca-secret", .value_name = "NAME", .value = TEXT(secrets.ca_secret),
     .commands = FOR_SECRETS,
     .help = "Secret for the CA that signs the certificates"},
    {.flag = "server-secret", .value_name = "NAME", .value = TEXT(secrets.server_secret),
     .commands = FOR_SECRETS,
     .help = "Secret for the certificate of the client port"},
    {.flag = "peer-secret", .value_name = "NAME", .value = TEXT(secrets.peer_secret),
     .commands = FOR_SECRETS,
     .help = "Secret for the certificate of the peer port"},
    {.flag = "hosts", .value_name = "LIST", .value = TEXT(secrets.hosts),
     .commands = FOR_SECRETS,
     .help = "DNS names and IP addresses for both certificates"},
    {.flag = "users", .value_name = "JSON", .value = TEXT(secrets.users),
     .commands = FOR_SECRETS,
     .help = "application users and their key prefixes, as in the chart's auth.users"},
    {.flag = "publish", .value_name = "JSON", .value = TEXT(secrets.publish),
     .commands = FOR_SECRETS,
     .help = "the Secrets and the ConfigMap to write for clients, and the source of their CA"},
    {.flag = "user-certificates", .value_name = "JSON", .value = TEXT(secrets.user_certificates),
     .commands = FOR_SECRETS,
     .help = "where the client certificates of --users come from; {} = the CA of --ca-secret"},
    {.flag = "rotate", .value_name = "STEP", .value = ENUM(secrets.rotate, rotation_steps),
     .commands = FOR_SECRETS, .is_flag_only = true,
     .help = "ca-trust | ca-sign | ca-finish | password: one step of replacing the CA or the generated password"},
    {.flag = "rotate-user", .value_name = "NAME", .value = TEXT(secrets.rotate_user),
     .commands = FOR_SECRETS, .is_flag_only = true,
     .help = "generate a new password for this one of --users"},
    {.flag = "statefulset", .value_name = "NAME", .value = TEXT(secrets.stateful_set),
     .commands = FOR_SECRETS,
     .help = "for --rotate: the StatefulSet whose pods mount the Secrets"},
    {.flag = "check-settings", .value = SWITCH(only_checks_settings), .fallback = "false",
     .commands = FOR_SIDECAR, .is_flag_only = true,
     .help = "only validate the flags and variables, and exit"},
    {.flag = "with-init", .value = SWITCH(with_init), .fallback = "false",
     .commands = FOR_SIDECAR,
     .help = "also do the work of `init`, for a native sidecar container"},
    {.flag = "enable-auth", .value = SWITCH(enables_auth), .fallback = "false",
     .commands = FOR_SIDECAR,
     .help = "whenever etcd's authentication is disabled, create --user and enable it"},
    {.flag = "users-file", .value_name = "FILE", .value = TEXT(users_file),
     .commands = FOR_SIDECAR | FOR_APPLY_USERS,
     .help = "JSON file with the application users to keep in etcd (docs/applications.md)"},
    {.flag = "watch", .value = SWITCH(watches), .fallback = "false",
     .commands = FOR_STATUS,
     .help = "print the status again whenever it changes, until interrupted"},
    {.flag = "width", .value_name = "N", .value = NUMBER(table_columns, 10000), .fallback = "0",
     .commands = FOR_STATUS,
     .help = "fit the table into N columns; 0 is the width of the terminal, or 100 without one"},
    {.flag = "dry-run", .value = SWITCH(is_dry_run), .fallback = "false",
     .commands = FOR_ADMIN | FOR_IMPORT | FOR_ARCHIVES | FOR_RESTORE | FOR_REPLAY_WAL | FOR_UNDELETE,
     .help = "show the steps without changing anything"},
    {.flag = "output", .value_name = "FORMAT", .value = ENUM(output, output_formats),
     .commands = FOR_REPORT,
     .help = "table | json: output format (default: table)",
     .help_for = {FOR_STATUS, "table | json: output format (default: table on a terminal, otherwise json)"}},
    {.flag = "source-cluster", .value_name = "HEX", .value = CUSTOM(set_source_cluster),
     .commands = FOR_MIGRATE, .is_flag_only = true, .mark = MARK_INTERNAL,
     .help = "the cluster ID of the source's pods; a migration of any other cluster is refused"},
    {.flag = "for-plugin", .value = SWITCH(is_for_plugin), .fallback = "false",
     .commands = FOR_SNAPSHOT | FOR_CHANGES | FOR_ARCHIVES | FOR_PREFLIGHT, .is_flag_only = true, .mark = MARK_INTERNAL,
     .help = "for `kubectl usher`: end the text with a line of JSON, which proves that it is complete"},
};
/* clang-format on */

const size_t setting_count = sizeof settings_table / sizeof settings_table[0];
_Static_assert(sizeof settings_table / sizeof settings_table[0] <= SETTINGS_MAX, "raise SETTINGS_MAX");
