/* Private to settings/: the table's row type, and the parsers of single values. A parser's error text says what is
 * allowed. */
#ifndef USHER_SETTINGS_SETTINGS_PARSE_H
#define USHER_SETTINGS_SETTINGS_PARSE_H

#include "usher/settings/settings.h"

struct word_value {
    const char *word;
    int value;
};

bool parse_text(const char *text, char *out, size_t out_bytes, struct usher_error *err);
bool parse_unsigned(const char *text, unsigned max, unsigned *out, struct usher_error *err);
bool parse_urls(const char *text, struct url_list *out, struct usher_error *err);
bool parse_endpoints(const char *text, char (*out_texts)[URL_BYTES], size_t *out_count, struct usher_error *err);
bool parse_word(const char *text, const struct word_value *words, size_t count, int *out, struct usher_error *err);
bool split_list(const char *text, bool (*add)(void *self, const char *entry, struct usher_error *err), void *self,
                struct usher_error *err);
bool url_is_valid(const char *url);

enum {
    FOR_INIT = 1,
    FOR_SIDECAR = 2,
    FOR_CLIENT = 4, /* clients of the sidecar: status, leave */
    FOR_STATUS = 8,
    FOR_ADMIN = 16,  /* admin commands that change the cluster, such as transfer-leader */
    FOR_READER = 32, /* read-only admin commands: snapshot, verify */
    FOR_PREFLIGHT = 256,
    FOR_ARCHIVES = 512,
    FOR_RESTORE = 1 << 20,
    FOR_REMOVE_MEMBER = 64,
    FOR_MIGRATE = 128,
    FOR_DEFRAG = 1024,
    FOR_SNAPSHOT = 2048,
    FOR_RESCUE = 4096,
    FOR_IMPORT = 8192,
    FOR_VERIFY = 1 << 17,
    FOR_REPLACE = 1 << 24,
    FOR_SECRETS = 1 << 25,
    FOR_AGENT = FOR_INIT | FOR_SIDECAR,
    FOR_ETCD = FOR_AGENT | FOR_ADMIN | FOR_READER, /* commands that connect to etcd */
    /* Commands that need to know the local StatefulSet. */
    FOR_SET = FOR_AGENT | FOR_REMOVE_MEMBER | FOR_MIGRATE | FOR_RESCUE | FOR_REPLACE,
    FOR_PLAN = FOR_AGENT | FOR_CLIENT,
    FOR_STORE = FOR_AGENT | FOR_SNAPSHOT, /* commands that write or read snapshots in S3 */
    FOR_ALL = FOR_PLAN | FOR_ARCHIVES | FOR_ADMIN | FOR_READER | FOR_SECRETS,
};

struct setting {
    const char *flag;
    const char *variables[2]; /* in addition to USHER_<FLAG>, which every setting has */
    bool (*parse)(struct settings *settings, const char *text, struct usher_error *err);
    const char *fallback;   /* the default, parsed like any other value; NULL = none */
    const char *value_name; /* NULL: a switch */
    int commands;
};

enum { SETTING_COUNT = 96 };
extern const struct setting settings_table[SETTING_COUNT];
/* The older spelling of the flag, which also has its USHER_ variable; NULL = none. */
const char *setting_alias(const struct setting *setting);
/* Spelling i is the flag of row i, and spelling SETTING_COUNT + i is its alias, or NULL. */
enum { SPELLING_COUNT = 2 * SETTING_COUNT };
const char *spelling_at(size_t i);
/* By its flag or alias, which may be followed by "=VALUE"; NULL if there is none. */
const struct setting *setting_find(const char *word);
bool setting_is_for(enum settings_command command, const struct setting *setting);

/* Builds the variable name for a flag: "USHER" and "snapshot-to" give USHER_SNAPSHOT_TO. */
void variable_of(const char *program, const char *flag, char out[64]);

/* The settings that were given, even with an invalid value, so that they are not also reported as missing. */
struct settings_given {
    bool peer_url, endpoints, etcd_listen_urls, snapshot_every;
};

/* Cross-checks after all values are read: adds one line per problem to `problems`. */
void settings_check(enum settings_command command, const struct settings *settings, const struct settings_given *given,
                    struct usher_error *problems);
/* Appends one line to `problems`, and sets its exit code to USHER_EXIT_USAGE. */
void settings_problem(struct usher_error *problems, const char *format, ...) USHER_PRINTF(2, 3);

#endif
