/* One table holds each setting: name, parser, default, unit, help (docs/design.md, Settings). */
#include <string.h>

#include "settings_parse.h"
#include "settings_values.h"

#define TEXT_SETTING(name, field)                                                                                                          \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                                                 \
    {                                                                                                                                      \
        return parse_text(text, settings->field, sizeof settings->field, err);                                                             \
    }
#define URLS_SETTING(name, field)                                                                                                          \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                                                 \
    {                                                                                                                                      \
        return parse_urls(text, &settings->field, err);                                                                                    \
    }
#define DURATION_SETTING(name, field)                                                                                                      \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                                                 \
    {                                                                                                                                      \
        return duration_parse(text, &settings->field, err);                                                                                \
    }
#define NUMBER_SETTING(name, field, max)                                                                                                   \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                                                 \
    {                                                                                                                                      \
        return parse_unsigned(text, max, &settings->field, err);                                                                           \
    }
#define WORD_SETTING(name, field, type, ...)                                                                                               \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                                                 \
    {                                                                                                                                      \
        static const struct word_value words[] = {__VA_ARGS__};                                                                            \
        int value = 0;                                                                                                                     \
        if (!parse_word(text, words, sizeof words / sizeof words[0], &value, err))                                                         \
            return false;                                                                                                                  \
        settings->field = (type)value;                                                                                                     \
        return true;                                                                                                                       \
    }

TEXT_SETTING(set_name, join.name)
URLS_SETTING(set_peer_url, join.peer_urls)
URLS_SETTING(set_client_url, client_urls)
URLS_SETTING(set_reach, reach_urls)
TEXT_SETTING(set_local_endpoint, local_endpoint)
TEXT_SETTING(set_cacert, tls.cacert)
TEXT_SETTING(set_cert, tls.cert)
TEXT_SETTING(set_key, tls.key)
TEXT_SETTING(set_server_name, tls.server_name)
TEXT_SETTING(set_password_file, tls.password_file)
TEXT_SETTING(set_remote_cacert, remote_tls.cacert)
TEXT_SETTING(set_remote_cert, remote_tls.cert)
TEXT_SETTING(set_remote_key, remote_tls.key)
TEXT_SETTING(set_remote_server_name, remote_tls.server_name)
TEXT_SETTING(set_remote_user, remote_tls.user)
TEXT_SETTING(set_remote_password_file, remote_tls.password_file)
TEXT_SETTING(set_set_record, set_record)
TEXT_SETTING(set_token, cluster_token)
TEXT_SETTING(set_listen, listen)
TEXT_SETTING(set_pod_name, pod_name)
TEXT_SETTING(set_pod_namespace, pod_namespace)
TEXT_SETTING(set_pod_uid, pod_uid)
TEXT_SETTING(set_etcd_flags, etcd_flags)
TEXT_SETTING(set_ignored_checks, ignored_checks)
TEXT_SETTING(set_transformer, transformer)
TEXT_SETTING(set_inventory, secrets.inventory)
TEXT_SETTING(set_password_secret, secrets.password_secret)
TEXT_SETTING(set_ca_secret, secrets.ca_secret)
TEXT_SETTING(set_server_secret, secrets.server_secret)
TEXT_SETTING(set_peer_secret, secrets.peer_secret)
TEXT_SETTING(set_hosts, secrets.hosts)
DURATION_SETTING(set_leave_timeout, leave_timeout_ms)
DURATION_SETTING(set_orphan_after, orphan_after_ms)
DURATION_SETTING(set_ghost_after, ghost_after_ms)
DURATION_SETTING(set_timeout, timeout_ms)
DURATION_SETTING(set_listen_for, listen_for_ms)
TEXT_SETTING(set_delete_archive, delete_archive)
NUMBER_SETTING(set_keep_archives, keep_archives, 1000)
NUMBER_SETTING(set_min_voters, min_voters, 100)
NUMBER_SETTING(set_snapshot_keep, snapshot_keep, 1000000)
NUMBER_SETTING(set_restore_bump, restore_bump, 4000 * 1000 * 1000U)
WORD_SETTING(set_leave, leave, enum leave_policy, {"proven", LEAVE_PROVEN}, {"always", LEAVE_ALWAYS}, {"asked", LEAVE_ASKED},
             {"never", LEAVE_NEVER})
WORD_SETTING(set_rejoin, join.rejoin, enum rejoin_policy, {"at-start", REJOIN_AT_START}, {"always", REJOIN_ALWAYS}, {"never", REJOIN_NEVER})
WORD_SETTING(set_stale, join.stale_data, enum data_policy, {"archive", DATA_POLICY_ACT}, {"refuse", DATA_POLICY_REFUSE})
WORD_SETTING(set_lost, join.lost_data, enum data_policy, {"replace", DATA_POLICY_ACT}, {"refuse", DATA_POLICY_REFUSE})
WORD_SETTING(set_unreadable, join.unreadable_data, enum data_policy, {"refuse", DATA_POLICY_REFUSE}, {"archive", DATA_POLICY_ACT})
WORD_SETTING(set_orphans, promotes_orphans, bool, {"own", 1}, {"never", 0})
WORD_SETTING(set_leader_side, wants_to_lead, bool, {"any", 0}, {"ours", 1})
WORD_SETTING(set_log_format, log_format, enum log_format, {"text", LOG_FORMAT_TEXT}, {"json", LOG_FORMAT_JSON})
WORD_SETTING(set_log_level, log_level, enum log_level, {"debug", LOG_LEVEL_DEBUG}, {"info", LOG_LEVEL_INFO}, {"warn", LOG_LEVEL_WARN},
             {"error", LOG_LEVEL_ERROR})
WORD_SETTING(set_render_config, render_config, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_enable_auth, enables_auth, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_with_init, with_init, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_output, output, enum status_output, {"table", STATUS_OUTPUT_TABLE}, {"json", STATUS_OUTPUT_JSON})
WORD_SETTING(set_delete_replaced, deletes_replaced, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_dry_run, is_dry_run, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_other_side, other_side, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_yes, restore.is_confirmed, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_allow_older, restore.allows_older, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_again, restore.is_again, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_join, restore.joins, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_cancel, restore.cancels, bool, {"true", 1}, {"false", 0})
TEXT_SETTING(set_expect_plan, restore.expected)
WORD_SETTING(set_from_volume, from_volume, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_check, only_checks, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_writers_moved, writers_moved, bool, {"true", 1}, {"false", 0})
WORD_SETTING(set_watch, watches, bool, {"true", 1}, {"false", 0})

/* For the snapshots alone, and looked at when one is made: whatever another program's variable holds, it keeps no member from starting. The line end that comes with a value
 * from a file goes. */
static bool set_loosely(char *out, const char *text)
{
    size_t length;

    text += strspn(text, " \t\r\n");
    length = strlen(text);
    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        length--;
    snprintf(out, PATH_BYTES, "%.*s", (int)(length < PATH_BYTES ? length : PATH_BYTES - 1), text);
    return true;
}
#define LOOSE_SETTING(name, field)                                                                                                         \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                                                 \
    {                                                                                                                                      \
        (void)err;                                                                                                                         \
        return set_loosely(settings->field, text);                                                                                         \
    }
LOOSE_SETTING(set_s3_endpoint, s3.endpoint)
LOOSE_SETTING(set_s3_region, s3.region)
LOOSE_SETTING(set_s3_cacert, s3.cacert)
LOOSE_SETTING(set_s3_credentials, s3.credentials_file)
LOOSE_SETTING(set_s3_kms_key_id, s3.kms_key_id)
WORD_SETTING(set_s3_addressing, s3.addressing, enum s3_addressing, {"auto", S3_ADDRESSING_UNKNOWN}, {"path", S3_ADDRESSING_PATH},
             {"virtual", S3_ADDRESSING_VIRTUAL})
WORD_SETTING(set_s3_identity, s3.identity, enum s3_identity_kind, {"auto", S3_IDENTITY_UNKNOWN}, {"web-identity", S3_IDENTITY_WEB},
             {"container", S3_IDENTITY_CONTAINER}, {"ec2", S3_IDENTITY_EC2}, {"gke", S3_IDENTITY_GKE})
WORD_SETTING(set_s3_sse, s3.encryption, enum s3_encryption, {"AES256", S3_ENCRYPTION_AES256}, {"aws:kms", S3_ENCRYPTION_KMS})
WORD_SETTING(set_list, only_lists, bool, {"true", 1}, {"false", 0})

const struct setting settings_table[] = {
    {"name", {"ETCD_NAME"}, set_name, NULL, "NAME", FOR_AGENT, "this member's name, as etcd's --name (default: the host name)"},
    {"peer-url", {"ETCD_INITIAL_ADVERTISE_PEER_URLS"}, set_peer_url, NULL, "URLS", FOR_SET, "peer URLs that this member advertises"},
    {"client-url", {"ETCD_ADVERTISE_CLIENT_URLS"}, set_client_url, NULL, "URLS", FOR_ETCD, "client URLs that this member advertises"},
    {"data-dir", {"ETCD_DATA_DIR"}, set_data_dir, "/var/lib/etcd", "DIR", FOR_AGENT | FOR_SNAPSHOT | FOR_ARCHIVES, "etcd's data directory"},
    {"wal-dir",
     {"ETCD_WAL_DIR"},
     set_wal_dir,
     NULL,
     "DIR",
     FOR_AGENT | FOR_SNAPSHOT | FOR_ARCHIVES,
     "etcd's WAL directory (default: inside the data directory)"},
    {"endpoints", {"ETCDCTL_ENDPOINTS"}, set_endpoints, NULL, "LIST", FOR_ETCD, "client URLs of live members; dns:NAME:PORT; srv:DOMAIN"},
    {"remote-endpoints", {NULL}, set_remote_endpoints, NULL, "LIST", FOR_ETCD, "as --endpoints, with other credentials (--remote-*)"},
    {"local-endpoint",
     {NULL},
     set_local_endpoint,
     NULL,
     "URL",
     FOR_ETCD,
     "client URL of this pod's etcd (default: http(s)://127.0.0.1:2379)"},
    {"etcd-version", {NULL}, set_etcd_version, NULL, "VERSION", FOR_AGENT, "version of the etcd that will run here, such as 3.6.17"},
    {"initial-cluster-token", {"ETCD_INITIAL_CLUSTER_TOKEN"}, set_token, "etcd-cluster", "TOKEN", FOR_AGENT, "token of a new cluster"},
    {"cacert", {"ETCDCTL_CACERT"}, set_cacert, NULL, "FILE", FOR_ETCD, "CA of etcd's server certificates"},
    {"cert", {"ETCDCTL_CERT"}, set_cert, NULL, "FILE", FOR_ETCD, "client certificate"},
    {"key", {"ETCDCTL_KEY"}, set_key, NULL, "FILE", FOR_ETCD, "its key"},
    {"tls-server-name", {NULL}, set_server_name, NULL, "NAME", FOR_ETCD, "name that the server certificates must contain"},
    {"user", {"ETCDCTL_USER"}, set_user, NULL, "NAME", FOR_ETCD, "etcd user, of role root"},
    {"password-file", {NULL}, set_password_file, NULL, "FILE", FOR_ETCD, "its password (or the variable ETCDCTL_PASSWORD)"},
    {"enable-auth",
     {NULL},
     set_enable_auth,
     "false",
     NULL,
     FOR_SIDECAR,
     "whenever authentication is disabled, create --user and enable it"},
    {"remote-cacert", {NULL}, set_remote_cacert, NULL, "FILE", FOR_ETCD, "as --cacert, for --remote-endpoints"},
    {"remote-cert", {NULL}, set_remote_cert, NULL, "FILE", FOR_ETCD, "as --cert"},
    {"remote-key", {NULL}, set_remote_key, NULL, "FILE", FOR_ETCD, "as --key"},
    {"remote-tls-server-name", {NULL}, set_remote_server_name, NULL, "NAME", FOR_ETCD, "as --tls-server-name"},
    {"remote-user", {NULL}, set_remote_user, NULL, "NAME", FOR_ETCD, "as --user"},
    {"remote-password-file", {NULL}, set_remote_password_file, NULL, "FILE", FOR_ETCD, "as --password-file"},
    {"plan-dir",
     {NULL},
     set_plan_dir,
     "/run/etcd-usher",
     "DIR",
     FOR_PLAN | FOR_ARCHIVES,
     "start plan and control socket, shared with etcd"},
    {"bootstrap", {NULL}, set_bootstrap, "never", "HOW", FOR_AGENT, "never | record | once:NAME: who may create a cluster"},
    {"restore-from",
     {NULL},
     set_restore_from,
     NULL,
     "WHERE",
     FOR_AGENT,
     "create the cluster from this snapshot: s3://BUCKET/PREFIX or file:DIR for the newest there, or one by its name"},
    {"restore-bump",
     {NULL},
     set_restore_bump,
     "1000000000",
     "N",
     FOR_AGENT,
     "raise the revisions of that snapshot by N, so that clients that watch keys read them anew (0: do not)"},
    {"set-record",
     {NULL},
     set_set_record,
     NULL,
     "WHERE",
     FOR_SET | FOR_SNAPSHOT,
     "where the pods remember their cluster: configmap:NAME in their namespace, or file:PATH that all of them share"},
    {"expect-cluster-id", {NULL}, set_expected_cluster, NULL, "HEX", FOR_AGENT, "refuse any other cluster"},
    {"leave", {NULL}, set_leave, NULL, "POLICY", FOR_AGENT, "proven | always | asked | never (default: proven in Kubernetes, else asked)"},
    {"leave-timeout",
     {NULL},
     set_leave_timeout,
     "25s",
     "DURATION",
     FOR_PLAN,
     "how long leaving may take (default in Kubernetes: what is left of the grace period, less 3s)"},
    {"leader-preference",
     {NULL},
     set_preference,
     NULL,
     "LIST",
     FOR_SIDECAR | FOR_ORDER,
     "which member should lead next: names or IDs, best first"},
    {"leader-side",
     {NULL},
     set_leader_side,
     "any",
     "WHOSE",
     FOR_SIDECAR,
     "any | ours: with ours, the leadership comes back to this StatefulSet"},
    {"rejoin",
     {NULL},
     set_rejoin,
     "at-start",
     "POLICY",
     FOR_AGENT | FOR_REPLACE,
     "at-start | always | never: join again after this member was removed"},
    {"stale-data", {NULL}, set_stale, "archive", "POLICY", FOR_AGENT, "archive | refuse: what to do with data of a removed member"},
    {"lost-data",
     {NULL},
     set_lost,
     NULL,
     "POLICY",
     FOR_AGENT,
     "replace | refuse: what to do after this member's volume was lost (default: replace with a set record)"},
    {"unreadable-data", {NULL}, set_unreadable, "refuse", "POLICY", FOR_AGENT, "refuse | archive: what to do with a torn WAL"},
    {"keep-archives", {NULL}, set_keep_archives, "1", "N", FOR_AGENT, "how many archives with a WAL stay, besides what restores replaced"},
    {"delete-replaced", {NULL}, set_delete_replaced, "false", NULL, FOR_ARCHIVES, "delete the data that restores replaced"},
    {"delete", {NULL}, set_delete_archive, NULL, "NAME", FOR_ARCHIVES, "delete this one archive, even if the member cannot start"},
    {"promote-samples", {NULL}, set_samples, "2", "N", FOR_AGENT, "how many times in a row a learner must be in sync before it votes"},
    {"promote-orphans", {NULL}, set_orphans, "own", "WHOSE", FOR_SIDECAR, "own | never: promote forgotten learners of this StatefulSet"},
    {"orphan-after", {NULL}, set_orphan_after, "30s", "DURATION", FOR_SIDECAR, "how long such a learner waits first"},
    {"ghost-after",
     {NULL},
     set_ghost_after,
     "5m",
     "DURATION",
     FOR_SIDECAR,
     "when to remove the dead member of a pod that was scaled away (needs the Kubernetes API)"},
    {"janitor-after",
     {NULL},
     set_janitor_after,
     "off",
     "DURATION",
     FOR_SIDECAR,
     "off | how long any other member must be dead before the leader's sidecar removes it"},
    {"min-voters", {NULL}, set_min_voters, "3", "N", FOR_SIDECAR, "--janitor-after leaves at least so many voters"},
    {"listen", {NULL}, set_listen, ":2383", "ADDR", FOR_AGENT | FOR_RETIRE | FOR_PREFLIGHT | FOR_SHRINK, "address of probes and metrics"},
    {"timeout", {NULL}, set_timeout, "0", "DURATION", FOR_ETCD, "how long the command may take (0: no limit)"},
    {"dry-run",
     {NULL},
     set_dry_run,
     "false",
     NULL,
     FOR_ORDER | FOR_IMPORT | FOR_ARCHIVES | FOR_RESTORE,
     "only show each step, and change nothing"},
    {"other-side",
     {NULL},
     set_other_side,
     "false",
     NULL,
     FOR_RETIRE,
     "all members of other StatefulSets than this pod's (by --set-record)"},
    {"gone",
     {NULL},
     set_gone,
     NULL,
     "MEMBERS",
     FOR_RESCUE | FOR_RESTORE,
     "members whose volumes are lost for good, by name or ID: do not wait for them"},
    {"from-volume",
     {NULL},
     set_from_volume,
     "false",
     NULL,
     FOR_SNAPSHOT | FOR_RESTORE,
     "use the database in --data-dir as the source, after the quorum was lost"},
    {"check", {NULL}, set_check, "false", NULL, FOR_SNAPSHOT, "verify FILE, or the newest snapshot in PLACE, instead of taking one"},
    {"list", {NULL}, set_list, "false", NULL, FOR_SNAPSHOT, "list the snapshots in PLACE instead of taking one"},
    {"yes", {NULL}, set_yes, "false", NULL, FOR_RESTORE, "do not ask for confirmation"},
    {"allow-older", {NULL}, set_allow_older, "false", NULL, FOR_RESTORE, "during an outage, accept a source that is not the newest"},
    {"again", {NULL}, set_again, "false", NULL, FOR_RESTORE, "restore even if this cluster was restored from the same source"},
    {"join", {NULL}, set_join, "false", NULL, FOR_RESTORE, "stop this site, and join the cluster that another site restores"},
    {"cancel", {NULL}, set_cancel, "false", NULL, FOR_RESTORE, "withdraw a restore whose members are still stopping"},
    {"expect-plan", {NULL}, set_expect_plan, NULL, "ID", FOR_RESTORE | FOR_REPLACE, "refuse unless the JSON field `plan` is still ID"},
    {"keep", {NULL}, set_keep_revisions, NULL, "N", FOR_SHRINK, "drop old revisions of keys, except the last N (default: keep all)"},
    {"prefix", {NULL}, set_prefix, NULL, "KEY", FOR_IMPORT, "copy only keys that begin with KEY (default: all)"},
    {"dest-prefix", {NULL}, set_dest_prefix, NULL, "KEY", FOR_IMPORT, "write KEY in the place of --prefix (default: keep the names)"},
    {"transformer", {NULL}, set_transformer, NULL, "PROGRAM", FOR_IMPORT, "makes v3 keys from v2 nodes, as for `etcdctl migrate`"},
    {"writers-moved",
     {NULL},
     set_writers_moved,
     "false",
     NULL,
     FOR_IMPORT,
     "no client writes through v2 any more: compare every key, and end the import"},
    {"render-config", {NULL}, set_render_config, "false", NULL, FOR_AGENT, "also write etcd.json, a complete config file for etcd"},
    {"with-init", {NULL}, set_with_init, "false", NULL, FOR_SIDECAR, "also do the work of init, in a native sidecar"},
    {"pod-name", {"POD_NAME"}, set_pod_name, NULL, "NAME", FOR_SET, "name of the pod, or of the machine (default: --name)"},
    {"pod-namespace", {"POD_NAMESPACE"}, set_pod_namespace, NULL, "NAME", FOR_SET | FOR_SECRETS, "the pod's namespace"},
    {"pod-uid", {"POD_UID"}, set_pod_uid, NULL, "UID", FOR_AGENT, "the pod's UID"},
    {"inventory", {NULL}, set_inventory, NULL, "NAME", FOR_SECRETS, "ConfigMap that lists the Secrets that must not be generated again"},
    {"password-secret", {NULL}, set_password_secret, NULL, "NAME", FOR_SECRETS, "Secret for a generated password"},
    {"ca-secret", {NULL}, set_ca_secret, NULL, "NAME", FOR_SECRETS, "Secret for the CA that signs the certificates"},
    {"server-secret", {NULL}, set_server_secret, NULL, "NAME", FOR_SECRETS, "Secret for the certificate of the client port"},
    {"peer-secret", {NULL}, set_peer_secret, NULL, "NAME", FOR_SECRETS, "Secret for the certificate of the peer port"},
    {"hosts", {NULL}, set_hosts, NULL, "LIST", FOR_SECRETS, "DNS names and IP addresses in both certificates"},
    {"log-format", {NULL}, set_log_format, NULL, "FORMAT", FOR_ALL, "text | json (default: text on a terminal, else json)"},
    {"log-level", {NULL}, set_log_level, "info", "LEVEL", FOR_ALL, "debug | info | warn | error"},
    {"output",
     {NULL},
     set_output,
     NULL,
     "FORMAT",
     FOR_STATUS | FOR_PREFLIGHT | FOR_SNAPSHOT | FOR_SHRINK | FOR_VERIFY | FOR_ARCHIVES | FOR_RESTORE | FOR_RESCUE | FOR_MOVE | FOR_REPLACE,
     "table | json (default: table; for status without a terminal, json)"},
    {"snapshot-every",
     {NULL},
     set_snapshot_every,
     NULL,
     "DURATION",
     FOR_SIDECAR,
     "how often one member's sidecar takes a snapshot (default: off)"},
    {"snapshot-to",
     {NULL},
     set_snapshot_to,
     NULL,
     "PLACE",
     FOR_SIDECAR | FOR_RESTORE,
     "where the snapshots go: s3://BUCKET/PREFIX or file:DIR"},
    {"snapshot-keep",
     {NULL},
     set_snapshot_keep,
     "0",
     "N",
     FOR_SIDECAR | FOR_SNAPSHOT,
     "in file:DIR, keep only the newest N snapshots of this cluster and of those that a restore replaced (0: all)"},
    {"defrag-at",
     {NULL},
     set_shrink_at,
     "off",
     "HOURS",
     FOR_SIDECAR,
     "off | quiet hours in UTC, such as 02:00-05:00, in which half-empty databases are made smaller (a full one at once)"},
    {"s3-endpoint",
     {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
     set_s3_endpoint,
     NULL,
     "URL",
     FOR_STORE,
     "URL of the S3 server, if it is not AWS's, such as https://minio.example:9000"},
    {"s3-region", {"AWS_REGION", "AWS_DEFAULT_REGION"}, set_s3_region, NULL, "NAME", FOR_STORE, "the bucket's region (default: us-east-1)"},
    {"s3-cacert", {"AWS_CA_BUNDLE"}, set_s3_cacert, NULL, "FILE", FOR_STORE, "CA of that server's certificate (default: the system's)"},
    {"s3-credentials",
     {"AWS_SHARED_CREDENTIALS_FILE"},
     set_s3_credentials,
     NULL,
     "FILE",
     FOR_STORE,
     "AWS credentials file, directory of a mounted Secret, or - for standard input (or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)"},
    {"s3-identity",
     {NULL},
     set_s3_identity,
     "auto",
     "SOURCE",
     FOR_STORE,
     "auto | web-identity | container | ec2 | gke: where to get credentials if there are no static ones (auto never uses ec2 or gke)"},
    {"s3-addressing",
     {NULL},
     set_s3_addressing,
     "auto",
     "STYLE",
     FOR_STORE,
     "auto | path | virtual: whether the bucket is named in the path or in the host name"},
    {"s3-sse",
     {NULL},
     set_s3_sse,
     NULL,
     "TYPE",
     FOR_STORE,
     "AES256 | aws:kms: server-side encryption of new snapshots (default: the bucket's)"},
    {"s3-sse-kms-key-id", {NULL}, set_s3_kms_key_id, NULL, "KEY", FOR_STORE, "ID, alias or ARN of the KMS key; implies --s3-sse=aws:kms"},
    {"etcd-flags", {NULL}, set_etcd_flags, NULL, "FLAGS", FOR_PREFLIGHT, "all flags of this pod's etcd, as one word, to compare them"},
    {"ignore-checks",
     {NULL},
     set_ignored_checks,
     NULL,
     "NAMES",
     FOR_PREFLIGHT,
     "report these checks as warnings (comma-separated; not quorum, versions or cluster identity)"},
    {"listen-for",
     {NULL},
     set_listen_for,
     "0",
     "DURATION",
     FOR_PREFLIGHT,
     "how long to hold our peer port open, for --reach on the other side"},
    {"reach", {NULL}, set_reach, NULL, "URLS", FOR_PREFLIGHT, "only check whether these URLs can be reached from here"},
    {"watch", {NULL}, set_watch, "false", NULL, FOR_STATUS, "repeat whenever something changes, until Ctrl-C"},
};

const char *setting_alias(const struct setting *setting) { return setting->parse == set_shrink_at ? "shrink-at" : NULL; }
