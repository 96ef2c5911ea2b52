/* Checks that involve several settings. */
#include <string.h>

#include "settings_history.h"
#include "settings_parse.h"

static bool is_inside(const char *path, const char *directory)
{
    size_t length = strlen(directory);
    return length > 0 && strncmp(path, directory, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

static void check_record(const struct settings *settings, struct usher_error *problems)
{
    const char *path = settings->set_record + 5;

    if (settings->set_record[0] == '\0') {
        if (settings->join.bootstrap == BOOTSTRAP_RECORD)
            settings_problem(
                problems,
                "--bootstrap=record needs --set-record: the record shows whether a cluster was already bootstrapped");
        if (settings->join.lost_data == DATA_POLICY_ACT)
            settings_problem(problems, "--lost-data=replace needs --set-record: the record proves that the member to "
                                       "replace belongs to this pod");
        return;
    }
    if (strncmp(settings->set_record, "configmap:", 10) == 0) {
        if (settings->set_record[10] == '\0' || strchr(settings->set_record + 10, '/') != NULL)
            settings_problem(problems,
                             "--set-record: invalid value \"%s\": expected configmap:NAME, in the pod's own namespace",
                             settings->set_record);
        if (!settings->in_kubernetes)
            settings_problem(problems,
                             "--set-record=%s: needs the Kubernetes API (KUBERNETES_SERVICE_HOST is not set); outside "
                             "Kubernetes, use file:PATH",
                             settings->set_record);
        return;
    }
    if (strncmp(settings->set_record, "file:/", 6) != 0) {
        settings_problem(
            problems, "--set-record: invalid value \"%s\": expected configmap:NAME, or file:PATH with an absolute path",
            settings->set_record);
        return;
    }
    if (is_inside(path, settings->data_dir) || is_inside(path, settings->wal_dir))
        settings_problem(
            problems,
            "--set-record: %s is inside the data or WAL directory; the record must survive the loss of that volume",
            path);
}

static void check_tls(const char *prefix, const struct tls_settings *tls, struct usher_error *problems)
{
    if ((tls->cert[0] == '\0') != (tls->key[0] == '\0'))
        settings_problem(problems, "--%scert and --%skey must be set together", prefix, prefix);
    if (tls->user[0] != '\0' && tls->password_file[0] == '\0' && tls->password[0] == '\0')
        settings_problem(problems, "--%suser needs --%spassword-file%s", prefix, prefix,
                         prefix[0] == '\0' ? " (or ETCDCTL_PASSWORD)" : "");
}

static void check_name(const struct settings *settings, struct usher_error *problems)
{
    if (settings->join.name[0] == '\0')
        settings_problem(problems, "--name is missing, and this machine has no host name to use instead");
    if (strpbrk(settings->join.name, "=,") != NULL)
        settings_problem(
            problems,
            "--name: invalid value \"%s\": expected a name without \"=\" or \",\", the separators of --initial-cluster",
            settings->join.name);
}

static void check_peer_url(const struct settings *settings, const struct settings_given *given,
                           struct usher_error *problems)
{
    if (settings->join.peer_urls.count > 0 || given->peer_url)
        return;
    settings_problem(
        problems,
        "--peer-url is missing: the peer URLs that etcd will advertise (or set ETCD_INITIAL_ADVERTISE_PEER_URLS)");
    if (given->etcd_config_file != NULL && given->etcd_config_file[0] != '\0' && !settings->render_config)
        settings_problem(problems,
                         "ETCD_CONFIG_FILE: the agent does not read %.300s; replace this variable with the file's "
                         "settings, as ETCD_* variables",
                         given->etcd_config_file);
}

static void check_schedule(const struct settings *settings, const struct settings_given *given,
                           struct usher_error *problems)
{
    const int64_t day_ms = (int64_t)DAY_MINUTES * 60 * 1000;

    if (settings->snapshot_every_ms > 0 && settings->snapshot_to[0] == '\0')
        settings_problem(problems, "--snapshot-every needs --snapshot-to, the backup location");
    if (!given->snapshot_every && settings->snapshot_to[0] != '\0')
        settings_problem(problems, "--snapshot-to needs --snapshot-every: without it no snapshot is ever taken");
    if (settings->has_snapshot_at && settings->snapshot_every_ms > 0 && day_ms % settings->snapshot_every_ms != 0 &&
        settings->snapshot_every_ms % day_ms != 0)
        settings_problem(problems,
                         "--snapshot-at needs a --snapshot-every that divides a day, such as 6h, or that is a "
                         "number of days");
    if (settings->snapshot_changes_ms > 0 && settings->snapshot_every_ms == 0)
        settings_problem(problems, "--snapshot-changes needs --snapshot-every: a restore starts from a snapshot");
}

/* Two clusters that were bootstrapped with equal URLs have equal IDs, so no restore could tell their backups apart. */
static void check_namespace(enum settings_command command, struct settings *settings, struct usher_error *problems)
{
    if (settings->snapshot_namespace[0] == '\0' || strcmp(settings->snapshot_namespace, settings->pod_namespace) == 0)
        return;
    settings_problem(problems,
                     "--snapshot-namespace: the backup location belongs to the namespace \"%.100s\", but this pod "
                     "is in \"%.100s\". Give this cluster its own location, and its own adoption file",
                     settings->snapshot_namespace, settings->pod_namespace);
    settings->invalid.location |= command == SETTINGS_FOR_SIDECAR;
    settings->invalid.owner = true;
    settings->snapshot_changes_ms = 0;
}

void settings_check_backups(enum settings_command command, struct settings *settings,
                            const struct settings_given *given, struct usher_error *problems)
{
    if (settings->s3.encryption == S3_ENCRYPTION_AES256 && settings->s3.kms_key_id[0] != '\0') {
        settings_problem(problems, "--s3-sse-kms-key-id cannot be combined with --s3-sse=AES256: use aws:kms");
        settings->invalid.s3_encryption = true;
    }
    if (command == SETTINGS_FOR_SIDECAR)
        check_schedule(settings, given, problems);
    check_namespace(command, settings, problems);
    settings->invalid.interval |= !given->snapshot_every && settings->snapshot_to[0] != '\0';
}

static void check_remove_member(const struct settings *settings, struct usher_error *problems)
{
    if (settings->operand_count == 0 && !settings->other_side)
        settings_problem(problems, "MEMBER is missing: name the members to remove, or use --other-side for all members "
                                   "outside this pod's StatefulSet");
    if (settings->operand_count > 0 && settings->other_side)
        settings_problem(problems, "--other-side cannot be combined with member names");
    check_record(settings, problems);
}

static void check_restore(const struct settings *settings, struct usher_error *problems)
{
    if (settings->operand_count + settings->from_volume + settings->restore.joins + settings->restore.cancels > 1)
        settings_problem(problems, "give only one of: a snapshot, --from-volume, --join, --cancel");
    if (settings->resets_root_password && (settings->restore.joins || settings->restore.cancels))
        settings_problem(problems, "--reset-root-password needs a snapshot or --from-volume");
    if (settings->resets_root_password && settings->tls.user[0] == '\0')
        settings_problem(problems, "--reset-root-password needs --user and --password-file (chart: auth.enabled)");
    if (settings->set_record[0] == '\0')
        settings_problem(problems,
                         "--set-record is missing: run this with the agent's settings. Without a set record, follow "
                         "docs/without-kubernetes.md, Restore without a set record");
    else
        check_record(settings, problems);
}

static void check_secrets(const struct secrets_settings *secrets, struct usher_error *problems)
{
    bool has_ca = secrets->ca_secret[0] != '\0',
         has_certificate = secrets->server_secret[0] != '\0' || secrets->peer_secret[0] != '\0';

    if (secrets->inventory[0] == '\0')
        settings_problem(problems,
                         "--inventory is missing: without it, a deleted password or CA would be replaced by a new one");
    if (!has_ca && !has_certificate && secrets->password_secret[0] == '\0' && secrets->jwt_secret[0] == '\0' &&
        secrets->publish[0] == '\0')
        settings_problem(problems,
                         "nothing to generate: give --password-secret, --jwt-secret, --server-secret or --peer-secret");
    if (has_ca != has_certificate || has_ca != (secrets->hosts[0] != '\0'))
        settings_problem(problems, "certificates need --ca-secret, --hosts, and --server-secret or --peer-secret");
    if (secrets->rotate != ROTATION_NONE && secrets->stateful_set[0] == '\0')
        settings_problem(problems,
                         "--rotate needs --statefulset: a step is safe only if its pods have the previous one");
}

static void check_restore_test(const struct settings *settings, const struct settings_given *given,
                               struct usher_error *problems)
{
    check_name(settings, problems);
    if (!given->peer_url)
        settings_problem(problems, "--peer-url is missing: that of the temporary etcd, such as http://localhost:2380");
    if (settings->snapshot_to[0] == '\0')
        settings_problem(problems, "--snapshot-to is missing: the backup location to test");
}

void settings_check(enum settings_command command, const struct settings *settings, const struct settings_given *given,
                    struct usher_error *problems)
{
    bool is_init = command == SETTINGS_FOR_INIT || command == SETTINGS_FOR_PREFLIGHT;

    if (settings->deletes_replaced && settings->delete_archive[0] != '\0')
        settings_problem(problems, "--delete and --delete-replaced cannot be combined");
    if (command == SETTINGS_FOR_ARCHIVES || command == SETTINGS_FOR_REPLAY_WAL || command == SETTINGS_FOR_LEAVE ||
        command == SETTINGS_FOR_STATUS || settings->reach_urls.count > 0)
        return;
    check_tls("", &settings->tls, problems);
    check_tls("remote-", &settings->remote_tls, problems);
    if (settings->only_checks && settings->only_lists)
        settings_problem(problems, "--check and --list cannot be combined");
    if (settings->enables_auth && settings->tls.user[0] == '\0')
        settings_problem(problems, "--enable-auth needs --user and --password-file");
    if (command == SETTINGS_FOR_IMPORT_V2 && !parse_text(settings->prefix, (char[PATH_BYTES]){""}, PATH_BYTES, NULL))
        settings_problem(problems, "--prefix: invalid value: expected one line of valid UTF-8");
    if (command == SETTINGS_FOR_IMPORT_V2 && settings->prefix[0] != '\0' && settings->prefix[0] != '/')
        settings_problem(problems, "--prefix: invalid value \"%s\": expected a v2 key, which starts with \"/\"",
                         settings->prefix);
    check_history(command, settings, problems);
    if (command == SETTINGS_FOR_SECRETS)
        check_secrets(&settings->secrets, problems);
    if (command == SETTINGS_FOR_REMOVE_MEMBER)
        check_remove_member(settings, problems);
    if (command == SETTINGS_FOR_REPLACE && settings->operand_count == 0)
        settings_problem(problems, "POD is missing: the pod whose member is to be replaced");
    if (command == SETTINGS_FOR_REPLACE)
        check_record(settings, problems);
    if (command == SETTINGS_FOR_RESTORE)
        check_restore(settings, problems);
    if (command == SETTINGS_FOR_TEST_RESTORE)
        check_restore_test(settings, given, problems);
    if (!is_init && command != SETTINGS_FOR_SIDECAR)
        return;
    check_name(settings, problems);
    check_peer_url(settings, given, problems);
    if (is_init && settings->endpoint_count + settings->remote_endpoint_count == 0 && !given->endpoints)
        settings_problem(problems, "--endpoints is missing: the client URLs of the running members, or of all planned "
                                   "members; they show whether a cluster already exists");
    if (!url_is_valid(settings->local_endpoint))
        settings_problem(problems, "--local-endpoint: invalid value \"%s\": expected http(s)://HOST:PORT%s",
                         settings->local_endpoint, url_syntax_hint(settings->local_endpoint));
    if (settings->render_config && !given->etcd_listen_urls)
        settings_problem(problems,
                         "--render-config needs all of etcd's settings as ETCD_* variables of this container, and "
                         "ETCD_LISTEN_CLIENT_URLS or ETCD_LISTEN_PEER_URLS is missing");
    check_record(settings, problems);
}
