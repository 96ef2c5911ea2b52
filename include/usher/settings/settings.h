/* The settings of all commands, as defined in settings_table.c (docs/design.md, Settings). A flag overrides the
 * environment, which overrides the default. Each flag has a variable (--peer-url is USHER_PEER_URL), and etcd's and
 * etcdctl's own are accepted too. All invalid settings are reported together, with source, value and allowed values. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "usher/cluster/join_facts.h"
#include "usher/cluster/policies.h"
#include "usher/util/error.h"
#include "usher/util/log.h"

enum { SETTING_TEXT_BYTES = 1024, PATH_BYTES = 1024, ENDPOINT_TEXTS_MAX = 32, ADMIN_ARGUMENTS_MAX = 32 };

/* The format that --output selects. UNKNOWN is a table on a terminal, else JSON. */
enum status_output { STATUS_OUTPUT_UNKNOWN = 0, STATUS_OUTPUT_TABLE, STATUS_OUTPUT_JSON };

struct tls_settings {
    char cacert[PATH_BYTES], cert[PATH_BYTES], key[PATH_BYTES], server_name[NAME_BYTES];
    char user[NAME_BYTES], password_file[PATH_BYTES];
    char password[NAME_BYTES]; /* from ETCDCTL_USER ("name:password") or ETCDCTL_PASSWORD */
};

/* Where a request names the bucket. UNKNOWN is "auto": in the host name at AWS, in the path at any other endpoint. */
enum s3_addressing { S3_ADDRESSING_UNKNOWN = 0, S3_ADDRESSING_PATH, S3_ADDRESSING_VIRTUAL };
/* The server-side encryption to request. UNKNOWN leaves it to the bucket. */
enum s3_encryption { S3_ENCRYPTION_UNKNOWN = 0, S3_ENCRYPTION_AES256, S3_ENCRYPTION_KMS };
/* The source of credentials if there are no static ones. UNKNOWN is "auto": WEB or CONTAINER, by their variables. */
enum s3_identity_kind {
    S3_IDENTITY_UNKNOWN = 0,
    S3_IDENTITY_WEB,
    S3_IDENTITY_CONTAINER,
    S3_IDENTITY_EC2,
    S3_IDENTITY_GKE
};

/* The server for s3://BUCKET/PREFIX. The texts are not validated here; "" = not set. No setting contains the
 * credentials themselves (include/usher/backup/store/store.h). */
struct s3_settings {
    char endpoint[PATH_BYTES], region[PATH_BYTES], cacert[PATH_BYTES], credentials_file[PATH_BYTES];
    char kms_key_id[PATH_BYTES];
    enum s3_addressing addressing;
    enum s3_encryption encryption;
    enum s3_identity_kind identity;
};

/* A moment in a cluster's history. At most one field is set; with neither, it is the newest change. */
struct history_target {
    uint64_t revision; /* includes that revision */
    int64_t time_ms;   /* Unix time; excludes the changes that were received at or after it */
};

/* The commands that read a cluster's history: undelete, changes, restore and snapshot --write. */
struct history_settings {
    struct history_target to;
    struct history_target start; /* changes: --from-revision or --from-time */
    struct cluster_id cluster;   /* --from-cluster: whose history is read from a backup location; 0 = not set */
    char from[PATH_BYTES];       /* undelete, changes: a snapshot or a backup location; "" = not set */
    char write_to[PATH_BYTES];   /* snapshot --write; "" = not set */
    bool overwrites;             /* undelete --overwrite */
    bool lists_keys;             /* changes --keys */
    bool lists_deletes;          /* changes --deletes */
};

/* How snapshots and segments are written to a backup location, and read from it. */
struct encoding_settings {
    bool compresses;
    char recipients[PATH_BYTES]; /* age public keys, unparsed; "" = no encryption */
    char key_file[PATH_BYTES];   /* of age private keys; "-" = standard input, "" = none */
};

/* What the store must refuse because of `backup_problem`. */
struct invalid_backup_settings {
    bool location;   /* --snapshot-to. For a command, `snapshot_to` is then a placeholder that names no location */
    bool interval;   /* --snapshot-every is invalid or missing. The sidecar then assumes one, but takes no snapshot */
    bool recipients; /* `recipients` is then a placeholder that is no key, so encryption still counts as required */
    bool owner;      /* writes to `snapshot_to`, which belongs to another namespace */
    bool s3_access;  /* any use of a bucket */
    bool s3_encryption; /* writes to a bucket */
};

/* Settings of `etcd-usher restore`. */
struct restore_settings {
    bool is_confirmed, allows_older, is_again, joins, cancels; /* --yes, --allow-older, --again, --join, --cancel */
    struct cluster_id joined_cluster;                          /* --join=CLUSTER_ID; 0 = not named */
    char expected[NAME_BYTES];                                 /* --expect-plan; "" = any */
};

/* Settings of `etcd-usher secrets`: names of objects in the pod's namespace; "" = not wanted. */
struct secrets_settings {
    char inventory[NAME_BYTES], password_secret[NAME_BYTES], ca_secret[NAME_BYTES], server_secret[NAME_BYTES],
        peer_secret[NAME_BYTES], jwt_secret[NAME_BYTES];
    char hosts[4 * SETTING_TEXT_BYTES]; /* unparsed */
    /* JSON, unparsed (agent/secrets/client_secrets.h) */
    char users[16 * SETTING_TEXT_BYTES], publish[2 * SETTING_TEXT_BYTES];
    char user_certificates[SETTING_TEXT_BYTES]; /* JSON, unparsed (agent/secrets/user_certificates.h) */
    enum rotation_step rotate;
    char rotate_user[NAME_BYTES], stateful_set[NAME_BYTES];
};

struct settings {
    struct join_settings join;   /* name, slot name, peer URLs, policies */
    struct url_list client_urls; /* --client-url */
    char data_dir[PATH_BYTES];   /* /var/lib/etcd */
    char wal_dir[PATH_BYTES];    /* "" = <data_dir>/member/wal */
    size_t endpoint_count;
    char endpoints[ENDPOINT_TEXTS_MAX][URL_BYTES]; /* unparsed: URL, dns:NAME:PORT, srv:DOMAIN */
    /* The peer URLs of the other members in ETCD_INITIAL_CLUSTER, unless --endpoints names another member. */
    size_t listed_peer_count;
    char listed_peers[ENDPOINT_TEXTS_MAX][URL_BYTES];
    char local_endpoint[URL_BYTES];
    bool local_endpoint_is_known;      /* it was given, or etcd listens there; false = only etcd's default */
    char local_server_name[URL_BYTES]; /* the host to verify at `local_endpoint`; "" = that URL's own */
    char etcd_version[VERSION_BYTES];  /* of the etcd that will be started; "" = unknown */
    struct tls_settings tls, remote_tls;
    size_t remote_endpoint_count; /* --remote-endpoints: addresses that use the --remote-* credentials */
    char remote_endpoints[ENDPOINT_TEXTS_MAX][URL_BYTES];
    char plan_dir[PATH_BYTES];      /* /run/etcd-usher */
    char set_record[PATH_BYTES];    /* "", "file:PATH" or "configmap:NAME" */
    char restore_from[PATH_BYTES];  /* the snapshot to bootstrap the cluster from; "" = none */
    bool resets_root_password;      /* in the data that is restored */
    struct cluster_id own_cluster;  /* that the result of fetch-snapshot replaces; 0 = none */
    unsigned restore_bump;          /* added to the restored revision; 0 = unchanged */
    unsigned member_volume_mib;     /* for the restore test; 0 = unknown */
    char cluster_token[NAME_BYTES]; /* ETCD_INITIAL_CLUSTER_TOKEN / --initial-cluster-token, default etcd-cluster */
    enum leave_policy leave;        /* default: proven in Kubernetes, else asked */
    int64_t leave_timeout_ms;       /* default 25 s */
    bool uses_grace_period;         /* --leave-timeout is not set, so the pod's grace period applies if it is known */
    unsigned keep_archives;         /* default 1 */
    unsigned promote_samples;       /* default 2 */
    bool promotes_orphans;          /* --promote-orphans=own, the default */
    int64_t orphan_after_ms;        /* default 30 s */
    int64_t ghost_after_ms;         /* default 5 min */
    bool ghost_after_is_default;    /* --ghost-after is not set */
    int64_t janitor_after_ms;       /* 0 = off */
    int64_t restart_hung_after_ms;  /* 0 = off */
    unsigned min_voters;            /* default 3 */
    char listen[URL_BYTES];         /* default ":2383" */
    int64_t timeout_ms;             /* --timeout; 0 = none */
    bool render_config;             /* init --render-config */
    bool with_init;                 /* sidecar --with-init */
    bool only_checks_settings;      /* sidecar --check-settings */
    bool wants_to_lead;             /* --leader-side=ours */
    bool wants_fast_leader;         /* --leader-disk=fast */
    size_t leader_preference_count;
    char leader_preferences[LEADER_PREFERENCES_MAX][NAME_BYTES]; /* member names or hex IDs, best first */
    char pod_name[NAME_BYTES], pod_namespace[NAME_BYTES], pod_uid[NAME_BYTES];
    bool in_kubernetes;                   /* KUBERNETES_SERVICE_HOST is set */
    char service_account_dir[PATH_BYTES]; /* USHER_SERVICE_ACCOUNT_DIR, else the usual mount */
    enum log_format log_format;
    enum log_level log_level;
    enum status_output output;
    struct cluster_id source_cluster; /* migrate; 0 = unknown */
    bool is_for_plugin;               /* the text is followed by the JSON result */
    bool watches;                     /* status --watch */
    unsigned table_columns;           /* status --width; 0 = not given */
    bool is_dry_run;
    bool other_side;    /* remove-member --other-side */
    bool drops_history; /* defrag --keep: compact all but the last `keep_revisions` revisions */
    uint64_t keep_revisions;
    bool deletes_replaced;                            /* archives --delete-replaced */
    char delete_archive[NAME_BYTES];                  /* archives --delete; "" = none */
    bool from_volume;                                 /* snapshot --from-volume */
    bool only_checks;                                 /* snapshot --check */
    bool has_new_volume;                              /* replace --new-volume */
    bool only_lists;                                  /* snapshot --list */
    bool is_scheduled;                                /* snapshot --scheduled */
    char prefix[PATH_BYTES], dest_prefix[PATH_BYTES]; /* import-v2 replaces `prefix` with `dest_prefix` */
    bool has_prefix, has_dest_prefix;                 /* true even if it is set to "" */
    char transformer[PATH_BYTES];                     /* import-v2: a program; "" = none */
    bool writers_moved;                               /* import-v2 --writers-moved */
    size_t gone_count;
    char gone[MEMBERS_MAX][NAME_BYTES]; /* rescue --gone: names or hex IDs */
    unsigned snapshot_keep;             /* 0 = all */
    int64_t snapshot_keep_for_ms;       /* 0 = off */
    /* The only namespace in which the sidecar takes backups; "" = any. */
    char snapshot_namespace[NAME_BYTES];
    bool has_snapshot_at;
    int snapshot_at_minute;       /* of the day, in UTC */
    int64_t snapshot_every_ms;    /* 0 = off */
    struct day_span defrag_at;    /* both 0 = off */
    char snapshot_to[PATH_BYTES]; /* backup location of scheduled snapshots, unparsed */
    int64_t snapshot_changes_ms;  /* interval of the continuous backup; 0 = off */
    /* The invalid settings of backups that settings_read() has tolerated; empty = none. Every pod has them, so they may
     * fail only what needs them. Retention is then off. */
    struct message backup_problem;
    struct invalid_backup_settings invalid;
    struct encoding_settings encoding;
    struct history_settings history;
    char users_file[PATH_BYTES];
    struct s3_settings s3;
    struct restore_settings restore;
    struct secrets_settings secrets;
    bool enables_auth; /* --enable-auth */
    /* Positional arguments of an admin command (members, a file), borrowed from argv. */
    size_t operand_count;
    const char *operands[ADMIN_ARGUMENTS_MAX];
    struct url_list reach_urls;              /* preflight --reach */
    int64_t listen_for_ms;                   /* preflight --listen-for */
    char etcd_flags[4 * SETTING_TEXT_BYTES]; /* preflight --etcd-flags */
    char ignored_checks[SETTING_TEXT_BYTES]; /* preflight --ignore-checks */
    int argument_count;                      /* the whole command line, for settings_environment(); borrowed */
    char *const *arguments;
};

/* A profile: the settings that a command accepts. Several commands may share one. */
enum settings_command {
    SETTINGS_FOR_UNKNOWN = 0,
    SETTINGS_FOR_INIT,
    SETTINGS_FOR_SIDECAR,
    SETTINGS_FOR_LEAVE,
    SETTINGS_FOR_STATUS,
    SETTINGS_FOR_TRANSFER_LEADER,
    SETTINGS_FOR_REMOVE_MEMBER,
    SETTINGS_FOR_DEFRAG,
    SETTINGS_FOR_MIGRATE,
    SETTINGS_FOR_SNAPSHOT,
    SETTINGS_FOR_VERIFY,
    SETTINGS_FOR_ARCHIVES,
    SETTINGS_FOR_RESCUE,
    SETTINGS_FOR_REPLAY_WAL,
    SETTINGS_FOR_RESTORE,
    SETTINGS_FOR_PREFLIGHT,
    SETTINGS_FOR_IMPORT_V2,
    SETTINGS_FOR_REPLACE,
    SETTINGS_FOR_SECRETS,
    SETTINGS_FOR_CHECK_AUTH,
    SETTINGS_FOR_CHANGE_PASSWORD,
    SETTINGS_FOR_UNDELETE,
    SETTINGS_FOR_CHANGES,
    SETTINGS_FOR_SHIP,
    SETTINGS_FOR_FETCH,
    SETTINGS_FOR_VOLUME_JOB,
    SETTINGS_FOR_APPLY_USERS,
    SETTINGS_FOR_ENABLE_AUTH,
    SETTINGS_FOR_TEST_RESTORE,
};

/* Reads the settings of `command` from argv, which starts with the subcommand's name, and from `environment`, a
 * NULL-terminated array of KEY=VALUE. `out` must be zeroed: use calloc, as most of its pages are never written. On
 * failure `out` is unusable, and err lists all invalid settings, one per line, with exit USHER_EXIT_USAGE. The caller
 * handles --help and --version. See also `backup_problem`. */
USHER_MUST_CHECK bool settings_read(enum settings_command command, int argc, char *const argv[],
                                    char *const environment[], struct settings *out, struct usher_error *err);
/* Returns false if every endpoint is a URL of the local etcd, so that no existing cluster could be found. */
bool settings_name_another_member(const struct settings *settings);
/* Returns `environment` plus each given flag as its variable, so that a child command gets the same settings without
 * secrets in its arguments. The array ends with NULL and borrows from `environment`; release it with one free().
 * Returns NULL without memory. */
char **settings_environment(const struct settings *settings, char *const environment[]);
/* Returns true if `variable` is not a setting but is one typo away from one, which is copied to `out_meant`:
 * "USHER_BOOSTRAP=never" gives USHER_BOOTSTRAP. */
bool settings_is_typo(const char *variable, char out_meant[64]);
/* Returns true if the words differ by one inserted, missing or wrong letter, or by two swapped adjacent letters.
 * `typed` need not be zero-terminated. */
bool typo_is_of(const char *typed, size_t length, const char *known);

/* Returns the name of each flag in turn, without dashes, and NULL after the last. */
const char *settings_flag_at(size_t index);

enum { HELP_COLUMNS = 100 };

enum help_detail {
    HELP_NONE = 0,
    HELP_SHORT,    /* -h: what people type */
    HELP_COMPLETE, /* --help: installed plugins, the completions and the reference read it, so it omits no name */
};

/* The mark of a command or a setting. It affects only the help. */
enum help_mark {
    MARK_NONE = 0,
    MARK_INTERNAL,   /* for the chart, the plugin or the agent itself */
    MARK_DEPRECATED, /* it keeps working, and its help names the replacement */
};

bool help_lists(enum help_detail detail, enum help_mark mark);
const char *help_mark_text(enum help_mark mark); /* a suffix such as " (internal)", or "" */
/* Prints a command's own flags: those in `first` (names separated by spaces), then those without a group. HELP_COMPLETE
 * adds the shared flags by group, and the variables. */
void settings_print_flags(FILE *to, enum settings_command command, const char *first, enum help_detail detail);
/* Wraps `text` at HELP_COLUMNS. The cursor is at column `indent`, and further lines start there. */
void help_print_wrapped(FILE *to, const char *text, size_t indent);

/* Parses a duration such as 250ms, 1h30m, 1.5h or 1d (usher/cluster/duration.h). */
USHER_MUST_CHECK bool duration_parse(const char *text, int64_t *out_ms, struct usher_error *err);
