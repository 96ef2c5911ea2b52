/* The flags of an etcd that matter to others in its cluster, or to a join; read from a command line and from ETCD_
 * variables. */
#ifndef USHER_CORE_ETCD_FLAGS_H
#define USHER_CORE_ETCD_FLAGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { FLAG_VALUE_BYTES = 256 };
#define ETCD_CONFIG_NAME "etcd.json"
#define ETCD_USUAL_QUOTA_BYTES (INT64_C(2) * 1024 * 1024 * 1024)

enum etcd_flag {
    /* members should agree on these */
    FLAG_HEARTBEAT = 0,
    FLAG_ELECTION,
    FLAG_MAX_REQUEST,
    FLAG_MAX_OPERATIONS,
    FLAG_COMPACTION_MODE,
    FLAG_COMPACTION_RETENTION,
    FLAG_AUTH_TOKEN,
    FLAGS_SHARED,
    /* and these are looked at one by one */
    FLAG_QUOTA = FLAGS_SHARED,
    FLAG_PEER_CERTIFICATE,
    FLAG_PEER_KEY,
    FLAG_PEER_AUTHORITY,
    FLAG_SERVER_CERTIFICATE,
    FLAGS
};

struct etcd_flags {
    bool is_whole;     /* what has no value here has etcd's default; false: it may have been given in another way */
    bool has_file;     /* --config-file: etcd heeds nothing else, so no value here counts */
    bool has_launcher; /* our pod's: etcd-usher-exec starts it */
    char value[FLAGS][FLAG_VALUE_BYTES]; /* "" = not given */
};

const char *etcd_flag_name(enum etcd_flag flag);  /* "heartbeat-interval" */
const char *etcd_flag_usual(enum etcd_flag flag); /* etcd's default; "" = none */

/* One word of a command line, and the next one (NULL at its end), which is the value in "--flag value". Words that mean
 * nothing here are passed over, a value that is too long is cut. */
void etcd_flags_take(struct etcd_flags *flags, const char *word, const char *next_or_null);
/* "ETCD_HEARTBEAT_INTERVAL=150" is --heartbeat-interval=150. To be taken before the command line: a flag goes before
 * its variable. */
void etcd_flags_take_variable(struct etcd_flags *flags, const char *variable);
/* A whole command line as one text, with blanks between its words. */
void etcd_flags_take_text(struct etcd_flags *flags, const char *text);
/* What holds: the value given, or the default where all that was given is known; "" = not known. */
const char *etcd_flags_value(const struct etcd_flags *flags, enum etcd_flag flag);
/* As a number; `otherwise` when it is none, or not known. */
long long etcd_flags_number(const struct etcd_flags *flags, enum etcd_flag flag, long long otherwise);
/* How large the database may become: INT64_MAX = as large as it likes, 0 = not known. At its quota a member stops all
 * writes of its cluster. */
int64_t etcd_flags_quota(const struct etcd_flags *flags);
/* This word of a command line (`next_or_null` as above), or this variable, makes etcd found or find a cluster beside
 * the start plan, or start no member at all: the launcher refuses such an etcd, so nobody joins with it. What is empty
 * or off means nothing, as to etcd. */
bool etcd_flag_misleads(const char *word, const char *next_or_null);
bool etcd_variable_misleads(const char *variable);
/* With a config file etcd ignores all flags and variables: is it the one of this plan directory? */
bool etcd_config_is_planned(const char *path, const char *plan_dir);
/* Both known, and different. */
bool etcd_flags_differ(const struct etcd_flags *a, const struct etcd_flags *b, enum etcd_flag flag);

#endif
