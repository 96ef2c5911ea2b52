/* The etcd flags that affect other members or a join, parsed from a command line and from ETCD_* variables. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { FLAG_VALUE_BYTES = 256 };
#define ETCD_CONFIG_NAME "etcd.json"
#define ETCD_DEFAULT_QUOTA_BYTES (INT64_C(2) * 1024 * 1024 * 1024)

enum etcd_flag {
    /* Members should agree on these. */
    FLAG_HEARTBEAT = 0,
    FLAG_ELECTION,
    FLAG_MAX_REQUEST,
    FLAG_MAX_OPERATIONS,
    FLAG_COMPACTION_MODE,
    FLAG_COMPACTION_RETENTION,
    FLAG_AUTH_TOKEN,
    FLAGS_SHARED,
    /* These are checked individually. */
    FLAG_QUOTA = FLAGS_SHARED,
    FLAG_PEER_CERTIFICATE,
    FLAG_PEER_KEY,
    FLAG_PEER_CA,
    FLAG_SERVER_CERTIFICATE,
    FLAGS
};

struct etcd_flags {
    bool is_whole; /* all settings were seen, so an unset flag has etcd's default; false = it may be set elsewhere */
    bool has_file; /* --config-file is set: etcd ignores all other flags, so `value` does not apply */
    bool has_launcher;                   /* for our own pod: etcd-usher-exec starts this etcd */
    char value[FLAGS][FLAG_VALUE_BYTES]; /* "" = not given */
};

const char *etcd_flag_name(enum etcd_flag flag);    /* "heartbeat-interval" */
const char *etcd_flag_default(enum etcd_flag flag); /* etcd's default; "" = none */

/* Parses one command-line argument. `next_or_null` is the following argument (NULL after the last), which is the value
 * in "--flag value". Unknown arguments are ignored, and overlong values are truncated. */
void etcd_flags_parse_argument(struct etcd_flags *flags, const char *word, const char *next_or_null);
/* Parses an environment entry: "ETCD_HEARTBEAT_INTERVAL=150" sets --heartbeat-interval=150. Call it before parsing the
 * command line, because a flag overrides its variable. */
void etcd_flags_parse_variable(struct etcd_flags *flags, const char *variable);
/* Parses a whole command line whose arguments are separated by spaces or tabs. */
void etcd_flags_parse_command_line(struct etcd_flags *flags, const char *text);
/* Returns the effective value: the one given, or the default if all settings were seen. Returns "" if unknown. */
const char *etcd_flags_value(const struct etcd_flags *flags, enum etcd_flag flag);
/* Returns the effective value as a number, or `otherwise` if it is unknown or not a number. */
long long etcd_flags_number(const struct etcd_flags *flags, enum etcd_flag flag, long long otherwise);
/* The backend quota in bytes; INT64_MAX = unlimited, 0 = unknown. One member at its quota stops all cluster writes. */
int64_t etcd_flags_quota(const struct etcd_flags *flags);
/* Return true if this argument (`next_or_null` as above) or variable makes etcd bootstrap or discover a cluster
 * regardless of the start plan, or start no member at all. The launcher refuses to run such an etcd, so no member may
 * be added for it. As in etcd, an empty or false value has no effect. */
bool etcd_flag_overrides_plan(const char *word, const char *next_or_null);
bool etcd_variable_overrides_plan(const char *variable);
/* Returns true if `path` is the config file in `plan_dir`. With a config file, etcd ignores all flags and variables. */
bool etcd_config_is_planned(const char *path, const char *plan_dir);
/* Returns true if both values are known and differ. */
bool etcd_flags_differ(const struct etcd_flags *a, const struct etcd_flags *b, enum etcd_flag flag);
