/* The names of enum values in facts.json, indexed by value. The same tables serve writing and reading. */
#ifndef USHER_JOIN_FACTS_NAMES_H
#define USHER_JOIN_FACTS_NAMES_H

#include <stddef.h>

struct word_table {
    size_t count;
    const char *const *words;
};

#define USHER_WORDS(name, ...)                                                                                         \
    static const char *const name##_list[] = {__VA_ARGS__};                                                            \
    static const struct word_table name = {sizeof name##_list / sizeof name##_list[0], name##_list}

USHER_WORDS(words_tri, "unknown", "no", "yes");
USHER_WORDS(words_place, "unknown", "good", "missing", "not-mounted", "wal-elsewhere", "wal-is-mount");
USHER_WORDS(words_wal, "unknown", "none", "ids", "remains", "torn", "unreadable");
USHER_WORDS(words_log, "unknown", "for-all", "up-to-3.6", "up-to-3.5");
USHER_WORDS(words_live, "unknown", "unreachable", "no-quorum", "reachable");
USHER_WORDS(words_endpoint, "unknown", "unreachable", "no-quorum", "learner", "serving", "refuses");
USHER_WORDS(words_reach, "unknown", "no-name", "refused", "silent", "accepts");
USHER_WORDS(words_gauge, "unknown", "connected", "down");
USHER_WORDS(words_record, "unknown", "not-configured", "unreadable", "empty", "claimed", "cluster");
USHER_WORDS(words_bootstrap, "unknown", "never", "record", "once");
USHER_WORDS(words_restore, "unknown", "comes", "failed", "too-new", "ready");
USHER_WORDS(words_policy, "unknown", "refuse", "act");
USHER_WORDS(words_rejoin, "unknown", "at-start", "always", "never");

#endif
