/* One table holds each setting: name, parser, default, unit (docs/design.md, Settings). Its help is in settings_help.c.
 */
#include <string.h>

#include "settings_parse.h"
#include "settings_values.h"

#define TEXT_SETTING(name, field)                                                                                      \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                             \
    {                                                                                                                  \
        return parse_text(text, settings->field, sizeof settings->field, err);                                         \
    }
#define URLS_SETTING(name, field)                                                                                      \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                             \
    {                                                                                                                  \
        return parse_urls(text, &settings->field, err);                                                                \
    }
#define DURATION_SETTING(name, field)                                                                                  \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                             \
    {                                                                                                                  \
        return duration_parse(text, &settings->field, err);                                                            \
    }
#define NUMBER_SETTING(name, field, max)                                                                               \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                             \
    {                                                                                                                  \
        return parse_unsigned(text, max, &settings->field, err);                                                       \
    }
#define WORD_SETTING(name, field, type, ...)                                                                           \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                             \
    {                                                                                                                  \
        static const struct word_value words[] = {__VA_ARGS__};                                                        \
        int value = 0;                                                                                                 \
        if (!parse_word(text, words, sizeof words / sizeof words[0], &value, err))                                     \
            return false;                                                                                              \
        settings->field = (type)value;                                                                                 \
        return true;                                                                                                   \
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
WORD_SETTING(set_leave, leave, enum leave_policy, {"proven", LEAVE_PROVEN}, {"always", LEAVE_ALWAYS},
             {"asked", LEAVE_ASKED}, {"never", LEAVE_NEVER})
WORD_SETTING(set_rejoin, join.rejoin, enum rejoin_policy, {"at-start", REJOIN_AT_START}, {"always", REJOIN_ALWAYS},
             {"never", REJOIN_NEVER})
WORD_SETTING(set_stale, join.stale_data, enum data_policy, {"archive", DATA_POLICY_ACT}, {"refuse", DATA_POLICY_REFUSE})
WORD_SETTING(set_lost, join.lost_data, enum data_policy, {"replace", DATA_POLICY_ACT}, {"refuse", DATA_POLICY_REFUSE})
WORD_SETTING(set_unreadable, join.unreadable_data, enum data_policy, {"refuse", DATA_POLICY_REFUSE},
             {"archive", DATA_POLICY_ACT})
WORD_SETTING(set_orphans, promotes_orphans, bool, {"own", 1}, {"never", 0})
WORD_SETTING(set_leader_side, wants_to_lead, bool, {"any", 0}, {"ours", 1})
WORD_SETTING(set_log_format, log_format, enum log_format, {"text", LOG_FORMAT_TEXT}, {"json", LOG_FORMAT_JSON})
WORD_SETTING(set_log_level, log_level, enum log_level, {"debug", LOG_LEVEL_DEBUG}, {"info", LOG_LEVEL_INFO},
             {"warn", LOG_LEVEL_WARN}, {"error", LOG_LEVEL_ERROR})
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

/* These values are only validated when a snapshot needs them, so that another program's variable never keeps a member
 * from starting. Trims whitespace, such as the newline of a value that came from a file. */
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
#define LOOSE_SETTING(name, field)                                                                                     \
    static bool name(struct settings *settings, const char *text, struct usher_error *err)                             \
    {                                                                                                                  \
        (void)err;                                                                                                     \
        return set_loosely(settings->field, text);                                                                     \
    }
LOOSE_SETTING(set_s3_endpoint, s3.endpoint)
LOOSE_SETTING(set_s3_region, s3.region)
LOOSE_SETTING(set_s3_cacert, s3.cacert)
LOOSE_SETTING(set_s3_credentials, s3.credentials_file)
LOOSE_SETTING(set_s3_kms_key_id, s3.kms_key_id)
WORD_SETTING(set_s3_addressing, s3.addressing, enum s3_addressing, {"auto", S3_ADDRESSING_UNKNOWN},
             {"path", S3_ADDRESSING_PATH}, {"virtual", S3_ADDRESSING_VIRTUAL})
WORD_SETTING(set_s3_identity, s3.identity, enum s3_identity_kind, {"auto", S3_IDENTITY_UNKNOWN},
             {"web-identity", S3_IDENTITY_WEB}, {"container", S3_IDENTITY_CONTAINER}, {"ec2", S3_IDENTITY_EC2},
             {"gke", S3_IDENTITY_GKE})
WORD_SETTING(set_s3_sse, s3.encryption, enum s3_encryption, {"AES256", S3_ENCRYPTION_AES256},
             {"aws:kms", S3_ENCRYPTION_KMS})
WORD_SETTING(set_list, only_lists, bool, {"true", 1}, {"false", 0})

const struct setting settings_table[] = {
    {"name", {"ETCD_NAME"}, set_name, NULL, "NAME", FOR_AGENT},
    {"peer-url", {"ETCD_INITIAL_ADVERTISE_PEER_URLS"}, set_peer_url, NULL, "URLS", FOR_SET},
    {"client-url", {"ETCD_ADVERTISE_CLIENT_URLS"}, set_client_url, NULL, "URLS", FOR_ETCD},
    {"data-dir", {"ETCD_DATA_DIR"}, set_data_dir, "/var/lib/etcd", "DIR", FOR_AGENT | FOR_SNAPSHOT | FOR_ARCHIVES},
    {"wal-dir", {"ETCD_WAL_DIR"}, set_wal_dir, NULL, "DIR", FOR_AGENT | FOR_SNAPSHOT | FOR_ARCHIVES},
    {"endpoints", {"ETCDCTL_ENDPOINTS"}, set_endpoints, NULL, "LIST", FOR_ETCD},
    {"remote-endpoints", {NULL}, set_remote_endpoints, NULL, "LIST", FOR_ETCD},
    {"local-endpoint", {NULL}, set_local_endpoint, NULL, "URL", FOR_ETCD},
    {"etcd-version", {NULL}, set_etcd_version, NULL, "VERSION", FOR_AGENT},
    {"initial-cluster-token", {"ETCD_INITIAL_CLUSTER_TOKEN"}, set_token, "etcd-cluster", "TOKEN", FOR_AGENT},
    {"cacert", {"ETCDCTL_CACERT"}, set_cacert, NULL, "FILE", FOR_ETCD},
    {"cert", {"ETCDCTL_CERT"}, set_cert, NULL, "FILE", FOR_ETCD},
    {"key", {"ETCDCTL_KEY"}, set_key, NULL, "FILE", FOR_ETCD},
    {"tls-server-name", {NULL}, set_server_name, NULL, "NAME", FOR_ETCD},
    {"user", {"ETCDCTL_USER"}, set_user, NULL, "NAME", FOR_ETCD},
    {"password-file", {NULL}, set_password_file, NULL, "FILE", FOR_ETCD},
    {"enable-auth", {NULL}, set_enable_auth, "false", NULL, FOR_SIDECAR},
    {"remote-cacert", {NULL}, set_remote_cacert, NULL, "FILE", FOR_ETCD},
    {"remote-cert", {NULL}, set_remote_cert, NULL, "FILE", FOR_ETCD},
    {"remote-key", {NULL}, set_remote_key, NULL, "FILE", FOR_ETCD},
    {"remote-tls-server-name", {NULL}, set_remote_server_name, NULL, "NAME", FOR_ETCD},
    {"remote-user", {NULL}, set_remote_user, NULL, "NAME", FOR_ETCD},
    {"remote-password-file", {NULL}, set_remote_password_file, NULL, "FILE", FOR_ETCD},
    {"plan-dir", {NULL}, set_plan_dir, "/run/etcd-usher", "DIR", FOR_PLAN | FOR_ARCHIVES},
    {"bootstrap", {NULL}, set_bootstrap, "never", "POLICY", FOR_AGENT},
    {"restore-from", {NULL}, set_restore_from, NULL, "SNAPSHOT", FOR_AGENT},
    {"restore-bump", {NULL}, set_restore_bump, "1000000000", "N", FOR_AGENT},
    {"set-record", {NULL}, set_set_record, NULL, "RECORD", FOR_SET | FOR_SNAPSHOT},
    {"expect-cluster-id", {NULL}, set_expected_cluster, NULL, "HEX", FOR_AGENT},
    {"leave", {NULL}, set_leave, NULL, "POLICY", FOR_AGENT},
    {"leave-timeout", {NULL}, set_leave_timeout, "25s", "DURATION", FOR_PLAN},
    {"leader-preference", {NULL}, set_preference, NULL, "LIST", FOR_SIDECAR | FOR_ADMIN},
    {"leader-side", {NULL}, set_leader_side, "any", "POLICY", FOR_SIDECAR},
    {"rejoin", {NULL}, set_rejoin, "at-start", "POLICY", FOR_AGENT | FOR_REPLACE},
    {"stale-data", {NULL}, set_stale, "archive", "POLICY", FOR_AGENT},
    {"lost-data", {NULL}, set_lost, NULL, "POLICY", FOR_AGENT},
    {"unreadable-data", {NULL}, set_unreadable, "refuse", "POLICY", FOR_AGENT},
    {"keep-archives", {NULL}, set_keep_archives, "1", "N", FOR_AGENT},
    {"delete-replaced", {NULL}, set_delete_replaced, "false", NULL, FOR_ARCHIVES},
    {"delete", {NULL}, set_delete_archive, NULL, "NAME", FOR_ARCHIVES},
    {"promote-samples", {NULL}, set_samples, "2", "N", FOR_AGENT},
    {"promote-orphans", {NULL}, set_orphans, "own", "POLICY", FOR_SIDECAR},
    {"orphan-after", {NULL}, set_orphan_after, "30s", "DURATION", FOR_SIDECAR},
    {"ghost-after", {NULL}, set_ghost_after, "5m", "DURATION", FOR_SIDECAR},
    {"janitor-after", {NULL}, set_janitor_after, "off", "DURATION", FOR_SIDECAR},
    {"min-voters", {NULL}, set_min_voters, "3", "N", FOR_SIDECAR},
    {"listen", {NULL}, set_listen, ":2383", "ADDR", FOR_AGENT | FOR_REMOVE_MEMBER | FOR_PREFLIGHT | FOR_DEFRAG},
    {"timeout", {NULL}, set_timeout, "0", "DURATION", FOR_ETCD},
    {"dry-run", {NULL}, set_dry_run, "false", NULL, FOR_ADMIN | FOR_IMPORT | FOR_ARCHIVES | FOR_RESTORE},
    {"other-side", {NULL}, set_other_side, "false", NULL, FOR_REMOVE_MEMBER},
    {"gone", {NULL}, set_gone, NULL, "MEMBERS", FOR_RESCUE | FOR_RESTORE},
    {"from-volume", {NULL}, set_from_volume, "false", NULL, FOR_SNAPSHOT | FOR_RESTORE},
    {"check", {NULL}, set_check, "false", NULL, FOR_SNAPSHOT},
    {"list", {NULL}, set_list, "false", NULL, FOR_SNAPSHOT},
    {"yes", {NULL}, set_yes, "false", NULL, FOR_RESTORE},
    {"allow-older", {NULL}, set_allow_older, "false", NULL, FOR_RESTORE},
    {"again", {NULL}, set_again, "false", NULL, FOR_RESTORE},
    {"join", {NULL}, set_join, "false", NULL, FOR_RESTORE},
    {"cancel", {NULL}, set_cancel, "false", NULL, FOR_RESTORE},
    {"expect-plan", {NULL}, set_expect_plan, NULL, "ID", FOR_RESTORE | FOR_REPLACE},
    {"keep", {NULL}, set_keep_revisions, NULL, "N", FOR_DEFRAG},
    {"prefix", {NULL}, set_prefix, NULL, "KEY", FOR_IMPORT},
    {"dest-prefix", {NULL}, set_dest_prefix, NULL, "KEY", FOR_IMPORT},
    {"transformer", {NULL}, set_transformer, NULL, "PROGRAM", FOR_IMPORT},
    {"writers-moved", {NULL}, set_writers_moved, "false", NULL, FOR_IMPORT},
    {"render-config", {NULL}, set_render_config, "false", NULL, FOR_AGENT},
    {"with-init", {NULL}, set_with_init, "false", NULL, FOR_SIDECAR},
    {"pod-name", {"POD_NAME"}, set_pod_name, NULL, "NAME", FOR_SET},
    {"pod-namespace", {"POD_NAMESPACE"}, set_pod_namespace, NULL, "NAME", FOR_SET | FOR_SECRETS},
    {"pod-uid", {"POD_UID"}, set_pod_uid, NULL, "UID", FOR_AGENT},
    {"inventory", {NULL}, set_inventory, NULL, "NAME", FOR_SECRETS},
    {"password-secret", {NULL}, set_password_secret, NULL, "NAME", FOR_SECRETS},
    {"ca-secret", {NULL}, set_ca_secret, NULL, "NAME", FOR_SECRETS},
    {"server-secret", {NULL}, set_server_secret, NULL, "NAME", FOR_SECRETS},
    {"peer-secret", {NULL}, set_peer_secret, NULL, "NAME", FOR_SECRETS},
    {"hosts", {NULL}, set_hosts, NULL, "LIST", FOR_SECRETS},
    {"log-format", {NULL}, set_log_format, NULL, "FORMAT", FOR_ALL},
    {"log-level", {NULL}, set_log_level, "info", "LEVEL", FOR_ALL},
    {"output",
     {NULL},
     set_output,
     NULL,
     "FORMAT",
     FOR_STATUS | FOR_PREFLIGHT | FOR_SNAPSHOT | FOR_DEFRAG | FOR_VERIFY | FOR_ARCHIVES | FOR_RESTORE | FOR_RESCUE |
         FOR_MIGRATE | FOR_REPLACE},
    {"snapshot-every", {NULL}, set_snapshot_every, NULL, "DURATION", FOR_SIDECAR},
    {"snapshot-to", {NULL}, set_snapshot_to, NULL, "LOCATION", FOR_SIDECAR | FOR_RESTORE},
    {"snapshot-keep", {NULL}, set_snapshot_keep, "0", "N", FOR_SIDECAR | FOR_SNAPSHOT},
    {"defrag-at", {NULL}, set_defrag_at, "off", "WINDOW", FOR_SIDECAR},
    {"s3-endpoint", {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, set_s3_endpoint, NULL, "URL", FOR_STORE},
    {"s3-region", {"AWS_REGION", "AWS_DEFAULT_REGION"}, set_s3_region, NULL, "NAME", FOR_STORE},
    {"s3-cacert", {"AWS_CA_BUNDLE"}, set_s3_cacert, NULL, "FILE", FOR_STORE},
    {"s3-credentials", {"AWS_SHARED_CREDENTIALS_FILE"}, set_s3_credentials, NULL, "FILE", FOR_STORE},
    {"s3-identity", {NULL}, set_s3_identity, "auto", "SOURCE", FOR_STORE},
    {"s3-addressing", {NULL}, set_s3_addressing, "auto", "STYLE", FOR_STORE},
    {"s3-sse", {NULL}, set_s3_sse, NULL, "TYPE", FOR_STORE},
    {"s3-sse-kms-key-id", {NULL}, set_s3_kms_key_id, NULL, "KEY", FOR_STORE},
    {"etcd-flags", {NULL}, set_etcd_flags, NULL, "FLAGS", FOR_PREFLIGHT},
    {"ignore-checks", {NULL}, set_ignored_checks, NULL, "NAMES", FOR_PREFLIGHT},
    {"listen-for", {NULL}, set_listen_for, "0", "DURATION", FOR_PREFLIGHT},
    {"reach", {NULL}, set_reach, NULL, "URLS", FOR_PREFLIGHT},
    {"watch", {NULL}, set_watch, "false", NULL, FOR_STATUS},
};

const char *setting_alias(const struct setting *setting)
{
    return setting->parse == set_defrag_at ? "shrink-at" : NULL;
}
