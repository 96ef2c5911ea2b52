/* The names of enum values in facts.json, indexed by value. The same tables serve writing and reading. */
#ifndef USHER_JOIN_FACTS_NAMES_H
#define USHER_JOIN_FACTS_NAMES_H

#include <stddef.h>

struct name_table {
    size_t count;
    const char *const *names;
};

#define USHER_NAMES(name, ...)                                                                                         \
    static const char *const name##_list[] = {__VA_ARGS__};                                                            \
    static const struct name_table name = {sizeof name##_list / sizeof name##_list[0], name##_list}

USHER_NAMES(names_tri, "unknown", "no", "yes");
USHER_NAMES(names_place, "unknown", "good", "missing", "not-mounted", "wal-elsewhere", "wal-is-mount");
USHER_NAMES(names_wal, "unknown", "none", "ids", "remains", "torn", "unreadable");
USHER_NAMES(names_log, "unknown", "for-all", "up-to-3.6", "up-to-3.5");
USHER_NAMES(names_live, "unknown", "unreachable", "no-quorum", "reachable");
USHER_NAMES(names_endpoint, "unknown", "unreachable", "no-quorum", "learner", "serving", "refuses");
USHER_NAMES(names_reach, "unknown", "no-name", "refused", "silent", "accepts");
USHER_NAMES(names_gauge, "unknown", "connected", "down");
USHER_NAMES(names_record, "unknown", "not-configured", "unreadable", "empty", "claimed", "cluster");
USHER_NAMES(names_bootstrap, "unknown", "never", "record", "once");
USHER_NAMES(names_restore, "unknown", "comes", "failed", "too-new", "ready");
USHER_NAMES(names_policy, "unknown", "refuse", "act");
USHER_NAMES(names_rejoin, "unknown", "at-start", "always", "never");

#endif
