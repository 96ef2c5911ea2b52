/* The flags in --help: texts, groups and order. Names, defaults and variables come from settings_table.c. Completions
 * read the allowed values from a text that starts with "a | b". The reference reads "(default: ...)" at its end. */
#include <string.h>

#include "settings_parse.h"
#include "usher/util/terminal_text.h"

enum { TERM_BYTES = 64, TEXT_BYTES = 512 };

/* A row without a flag is the heading of a group. */
static const struct flag_help {
    const char *flag, *text;
} rows[] = {
    {NULL, "other flags"}, /* these belong to few commands, which list them as their own */
    {"keep", "compact first, keeping the last N revisions (default: no compaction)"},
    {"other-side", "remove all members that are not in this pod's StatefulSet, according to --set-record"},
    {"check", "verify FILE, or the newest snapshot in LOCATION, instead of taking one"},
    {"list", "list the snapshots in LOCATION instead of taking one"},
    {"scheduled", "for unattended runs: report progress, wait at most 20 s for etcd, and do not add an empty cluster's "
                  "snapshot to another cluster's backups"},
    {"from-volume", "use the database in --data-dir as the source, after a loss of quorum"},
    {"gone", "do not wait for these members, and do not use their data; by name, URL or ID"},
    {"yes", "do not ask for confirmation"},
    {"allow-older", "during an outage, accept a source that is older than other known data"},
    {"again", "restore even if this cluster was restored from the same source"},
    {"join", "stop this site, and join the cluster of another site; --join=CLUSTER_ID names the one to keep"},
    {"cancel", "cancel a restore whose members are still stopping"},
    {"new-volume", "the pod will get a new volume: do not check the free space on its present one"},
    {"expect-plan", "refuse unless the JSON field `plan` still equals ID"},
    {"to-revision", "use the keys as they were at revision N, including the changes of that revision"},
    {"to-time", "use the keys as they were just before TIME, such as 2026-12-31T23:59:00Z; needs continuous backup"},
    {"from-revision", "start the list at revision N"},
    {"from-time", "start the list at TIME; without a start, a continuous backup is read for its last hour"},
    {"from", "read the history from this snapshot file or backup location"},
    {"write", "write the keys of the backup to FILE as a standard snapshot, instead of taking one"},
    {"overwrite", "also reset the keys that exist and have another value"},
    {"keys", "list each changed key, instead of one line for each revision"},
    {"deletes", "list only deletes"},
    {"delete", "delete this archive, even if the member cannot start"},
    {"delete-replaced", "delete the data that restores replaced"},
    {"prefix", "only the keys that start with KEY"},
    {"dest-prefix", "replace --prefix with KEY in the v3 keys (default: keep the names)"},
    {"transformer", "program that converts v2 nodes to v3 keys, as for `etcdctl migrate`"},
    {"writers-moved", "confirm that no client writes through v2 any more: compare every key and finish the import"},
    {"etcd-flags", "all flags of this pod's etcd, as one argument, to compare with those of the cluster"},
    {"listen-for", "how long to listen on the peer port, so that the other site can test it with --reach"},
    {"reach", "only check whether these URLs are reachable from here"},
    {"inventory", "ConfigMap that lists the Secrets that must never be regenerated"},
    {"password-secret", "Secret for the generated password"},
    {"jwt-secret", "Secret for the generated key with which etcd signs JWTs"},
    {"ca-secret", "Secret for the CA that signs the certificates"},
    {"server-secret", "Secret for the certificate of the client port"},
    {"peer-secret", "Secret for the certificate of the peer port"},
    {"hosts", "DNS names and IP addresses for both certificates"},
    {"users", "application users and their key prefixes, as in the chart's auth.users"},
    {"publish", "the Secrets and the ConfigMap to write for clients, and the source of their CA"},
    {"rotate", "ca-trust | ca-sign | ca-finish | password: one step of replacing the CA or the generated password"},
    {"rotate-user", "generate a new password for this one of --users"},
    {"statefulset", "for --rotate: the StatefulSet whose pods mount the Secrets"},
    {"check-settings", "only validate the flags and variables, and exit"},
    {"with-init", "also do the work of `init`, for a native sidecar container"},
    {"enable-auth", "whenever etcd's authentication is disabled, create --user and enable it"},
    {"users-file", "JSON file with the application users to keep in etcd (docs/applications.md)"},
    {"watch", "print the status again whenever it changes, until interrupted"},
    {"dry-run", "show the steps without changing anything"},
    {"output", "table | json: output format (default: table; json for `status` without a terminal)"},
    {"source-cluster", "the cluster ID of the source's pods; a migration of any other cluster is refused"},
    {"for-plugin", "for `kubectl usher`: end the text with a line of JSON, which proves that it is complete"},

    {NULL, "member flags"},
    {"name", "member name, as etcd's --name (default: the host name)"},
    {"peer-url", "peer URLs that this member advertises"},
    {"client-url", "client URLs that this member advertises"},
    {"data-dir", "etcd's data directory"},
    {"wal-dir", "etcd's WAL directory (default: member/wal in the data directory)"},
    {"etcd-version", "version of the etcd that will run here, such as 3.6.17"},
    {"set-record", "where the StatefulSet's state is stored: configmap:NAME in the pod's namespace, or file:PATH "
                   "shared by all members"},
    {"pod-name", "name of the pod or machine (default: the member name)"},
    {"pod-namespace", "namespace of the pod (default: that of its service account)"},
    {"pod-uid", "UID of the pod"},

    {NULL, "bootstrap and join flags"},
    {"bootstrap",
     "never | record | once:NAME: which member may bootstrap a new cluster: none, the one that claims it in the set "
     "record, or member NAME"},
    {"initial-cluster-token", "etcd's --initial-cluster-token for a new cluster"},
    {"restore-from",
     "bootstrap from a snapshot: the newest in s3://BUCKET/PREFIX or file:DIR, or one given by its full name"},
    {"from-cluster", "read the history of this cluster from a backup location that has several"},
    {"restore-bump",
     "raise the revision of a restored snapshot by N, so that watchers list their keys again; 0 keeps the revision"},
    {"member-volume-mib", "size of the data volume on which a recovery must fit, in MiB; 0 skips that check"},
    {"own-cluster", "the cluster that the restore replaces, whose history is read"},
    {"reset-root-password",
     "in the restored data, give root and --user the agent's current password; `restore` ignores the variable"},
    {"expect-cluster-id", "refuse to join a cluster with any other ID"},
    {"rejoin",
     "at-start | always | never: when a removed member joins again: at the pod's next start, immediately, or never"},
    {"stale-data", "archive | refuse: what to do with the data of a removed member"},
    {"lost-data",
     "replace | refuse: whether to replace this member after its volume was lost (default: replace with --set-record, "
     "otherwise refuse)"},
    {"unreadable-data", "refuse | archive: what to do with a corrupt WAL"},
    {"keep-archives", "number of archives with a WAL to keep; data that a restore replaced is not counted"},
    {"ignore-checks",
     "comma-separated checks to report only as warnings; not those of quorum, versions or cluster identity. "
     "A join can skip only peer-url-proxied"},
    {"promote-samples", "consecutive polls in which a learner must be caught up before it is promoted"},
    {"promote-orphans",
     "own | never: whether to promote learners of this StatefulSet that their own agent does not promote"},
    {"orphan-after", "how long --promote-orphans waits for a learner's own agent to promote it"},
    {"render-config", "also write etcd.json, a complete configuration file for etcd"},

    {NULL, "member removal flags"},
    {"leave", "proven | always | asked | never: when this member leaves the cluster: when its pod or data provably "
              "will not return, whenever its pod terminates, only on `etcd-usher leave`, or never (default: proven in "
              "Kubernetes, otherwise asked)"},
    {"leave-timeout",
     "time limit for leaving; unless it is set, a terminating pod uses the rest of its grace period, less 3s"},
    {"ghost-after", "remove the dead member of a scaled-down pod after this time; needs the Kubernetes API. Unless it "
                    "is set, the wait applies only with --leave=asked or --leave=never"},
    {"janitor-after", "off | time after which the leader's agent removes any dead member, at least 1m"},
    {"min-voters", "minimum number of voters that --janitor-after leaves"},
    {"restart-hung-after", "off | time after which an etcd that does not respond is killed, to be restarted"},

    {NULL, "leadership flags"},
    {"leader-preference", "preferred targets of a leadership transfer: member names or IDs, best first"},
    {"leader-side", "any | ours: with ours, transfer the leadership back to this StatefulSet"},
    {"leader-disk", "any | fast: with fast, a leader with a slow disk transfers the leadership"},

    {NULL, "backup and maintenance flags"},
    {"snapshot-every", "interval between scheduled snapshots; one member's agent takes each (default: off)"},
    {"snapshot-at", "time of day, in UTC, at which an interval of --snapshot-every starts"},
    {"snapshot-to", "backup location of scheduled snapshots: s3://BUCKET/PREFIX or file:DIR"},
    {"snapshot-changes", "continuous backup: upload all changes to --snapshot-to at this interval (default: off)"},
    {"snapshot-compress", "compress new snapshots in a backup location with gzip"},
    {"snapshot-recipients", "compress new backups, and encrypt them for these age public keys (comma-separated)"},
    {"decryption-key", "file with the age private key of encrypted backups; - reads it from standard input"},
    {"snapshot-keep",
     "in file:DIR, keep only the newest N snapshots of this cluster and of those that it replaced in a restore; 0 "
     "keeps all"},
    {"snapshot-keep-for",
     "keep every revision of this period, such as 30d, and delete older backups, also in a bucket"},
    {"defrag-at",
     "off | daily window in UTC, such as 02:00-05:00, in which fragmented databases are defragmented; a NOSPACE alarm "
     "does not wait for the window"},

    {NULL, "connection flags"},
    {"endpoints", "client URLs of the cluster's members; also dns:NAME:PORT, srv:DOMAIN, and HOST:PORT, which uses "
                  "https if any TLS flag or https URL is given. The hosts of ETCD_INITIAL_CLUSTER are added, unless "
                  "this setting names another member"},
    {"local-endpoint", "client URL of this pod's etcd (default: from ETCD_LISTEN_CLIENT_URLS; else "
                       "http://127.0.0.1:2379, or https if --client-url uses it)"},
    {"cacert", "CA bundle that verifies etcd's server certificates"},
    {"cert", "client certificate"},
    {"key", "private key of the client certificate"},
    {"tls-server-name", "name that the server certificates must contain"},
    {"user", "etcd user with the root role"},
    {"password-file", "file whose first line is the password of --user; alternatively set ETCDCTL_PASSWORD"},

    {NULL, "remote site flags"},
    {"remote-endpoints", "like --endpoints, for members that need the credentials of the --remote-* flags"},
    {"remote-cacert", "like --cacert, for --remote-endpoints"},
    {"remote-cert", "like --cert, for --remote-endpoints"},
    {"remote-key", "like --key, for --remote-endpoints"},
    {"remote-tls-server-name", "like --tls-server-name, for --remote-endpoints"},
    {"remote-user", "like --user, for --remote-endpoints"},
    {"remote-password-file", "like --password-file, for --remote-endpoints"},

    {NULL, "S3 flags"},
    {"s3-endpoint", "URL of an S3-compatible server, such as https://minio.example:9000; without it, "
                    "AWS_USE_FIPS_ENDPOINT and AWS_USE_DUALSTACK_ENDPOINT select the endpoint (default: AWS)"},
    {"s3-region", "region of the bucket (default: us-east-1)"},
    {"s3-cacert", "CA bundle that verifies the S3 server (default: the system's CAs)"},
    {"s3-credentials",
     "AWS credentials file, directory of a mounted Secret, or - for standard input; alternatively set "
     "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"},
    {"s3-identity",
     "auto | web-identity | container | ec2 | gke: source of credentials if there are no static ones; auto never uses "
     "ec2 or gke"},
    {"s3-addressing", "auto | path | virtual: whether the bucket is named in the path or in the host name"},
    {"s3-sse", "AES256 | aws:kms: server-side encryption of new snapshots (default: the bucket's setting)"},
    {"s3-sse-kms-key-id", "ID, alias or ARN of the KMS key; implies --s3-sse=aws:kms"},

    {NULL, "general flags"},
    {"timeout", "time limit for the command; with 0, `init` waits indefinitely, and most other commands stop after 1m "
                "without progress"},
    {"listen",
     "address at which the sidecar serves probes, status and metrics; other agents are contacted on the same port"},
    {"plan-dir", "directory of the start plan and the control socket, shared with etcd's container"},
    {"log-format", "text | json: log format (default: text on a terminal, otherwise json)"},
    {"log-level", "debug | info | warn | error: lowest level that is logged"},
};
enum { ROW_COUNT = sizeof rows / sizeof rows[0] };

struct section {
    const char *heading;
    size_t count;
    const struct flag_help *flags[ROW_COUNT];
};

void help_print_wrapped(FILE *to, const char *text, size_t indent)
{
    struct bounded_text lines = {.max_bytes = 16 * TEXT_BYTES};

    terminal_text_wrap(&(struct terminal){.columns = HELP_COLUMNS}, text, indent, &lines);
    fputs(bounded_text_c(&lines), to);
    bounded_text_done(&lines);
}

static int format_term(const struct setting *setting, const char *flag, char out[TERM_BYTES])
{
    bool is_switch = setting->value_name == NULL;

    return snprintf(out, TERM_BYTES, "--%s%s%s", flag, is_switch ? "" : " ", is_switch ? "" : setting->value_name);
}

static void print_spelling(FILE *to, const struct setting *setting, const char *flag, const char *help, int width)
{
    char term[TERM_BYTES], variable[64], text[TEXT_BYTES];

    (void)format_term(setting, flag, term);
    variable_of("USHER", flag, variable);
    snprintf(text, sizeof text, "%s", help);
    if (flag == setting->flag && setting->fallback != NULL && setting->value_name != NULL)
        text_append(text, sizeof text, " ", "(default: %s)", setting->fallback);
    if (setting_has_variable(setting)) {
        text_append(text, sizeof text, " ", "[%s", variable);
        for (size_t i = 0; i < 2 && setting->variables[i] != NULL; i++)
            text_append(text, sizeof text, ", ", "%s", setting->variables[i]);
        text_append(text, sizeof text, "", "]");
    }
    fprintf(to, "  %-*s  ", width, term);
    help_print_wrapped(to, text, (size_t)width + 4);
}

static void print_section(FILE *to, const struct section *section)
{
    char term[TERM_BYTES];
    int width = 0;

    if (section->count > 0)
        fprintf(to, "\n%s:\n", section->heading);
    for (size_t i = 0; i < section->count; i++) {
        int length = format_term(setting_find(section->flags[i]->flag), section->flags[i]->flag, term);
        width = length > width ? length : width;
    }
    for (size_t i = 0; i < section->count; i++) {
        const struct setting *setting = setting_find(section->flags[i]->flag);
        print_spelling(to, setting, setting->flag, section->flags[i]->text, width);
        if (setting_alias(setting) == NULL)
            continue;
        snprintf(term, sizeof term, "alias of --%s", setting->flag);
        print_spelling(to, setting, setting_alias(setting), term, width);
    }
}

static bool is_accepted(enum settings_command command, const struct flag_help *row)
{
    const struct setting *setting = row->flag != NULL ? setting_find(row->flag) : NULL;

    return setting != NULL && setting_is_for(command, setting);
}

void settings_print_flags(FILE *to, enum settings_command command, const char *own)
{
    struct section section = {.heading = "flags"};
    bool is_own[ROW_COUNT] = {false};

    for (; *own != '\0'; own += strspn(own, " ")) {
        size_t length = strcspn(own, " ");
        for (size_t i = 0; i < ROW_COUNT; i++)
            if (!is_own[i] && is_accepted(command, &rows[i]) && strlen(rows[i].flag) == length &&
                strncmp(rows[i].flag, own, length) == 0) {
                is_own[i] = true;
                section.flags[section.count++] = &rows[i];
            }
        own += length;
    }
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (rows[i].flag == NULL) {
            print_section(to, &section);
            section = (struct section){.heading = rows[i].text};
        } else if (!is_own[i] && is_accepted(command, &rows[i])) {
            section.flags[section.count++] = &rows[i];
        }
    }
    print_section(to, &section);
}
