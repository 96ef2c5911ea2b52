/* An alarm NOSPACE stands: some member's database has reached its quota, and no member takes a write any more. Can that
 * be cured without taking anything away
 * (--shrink-at; docs/design.md, Room)? As etcd's guide does it: write the files anew, without the room that is free in
 * them, then take the alarm off. The history of keys is dropped by who said so alone, by auto-compaction or by hand.
 * The one beside the leader decides, anew at each look: who leads changes in between. */
#ifndef USHER_CORE_NO_SPACE_DECISION_H
#define USHER_CORE_NO_SPACE_DECISION_H

#include "usher/core/sidecar/leave_decision.h"

enum {
    NO_SPACE_AGAIN_MS =
        60 * 60 *
        1000, /* after a cure, well or not: one that does not last is no cure, and costs each member a standstill */
    DISARM_AGAIN_MS = 5 * 60 * 1000, /* where the files are small, and the alarm is back at once */
    NEARLY_FULL_PERCENT = 90,        /* the file: from here on the quota is near, and below it an alarm is taken off */
};

struct no_space_facts {
    const struct leave_facts *cluster; /* of a look at all members: who is healthy, and how far */
    int64_t quota_bytes[MEMBERS_MAX];  /* of each member in the list; 0 = not known */
    bool snapshot_is_read;             /* from some member, now */
    int64_t led_ms;                    /* our etcd leads for so long */
    int64_t since_shrink_ms;           /* this sidecar began one; -1 = it never did */
    int64_t since_disarm_ms;           /* it took an alarm off; -1 = it never did */
};

enum no_space_action {
    NO_SPACE_UNKNOWN = 0, /* nothing is done, and nothing said */
    NO_SPACE_WAIT,        /* a person has to know why */
    NO_SPACE_SHRINK,
    NO_SPACE_DISARM, /* every file is small enough */
};

struct no_space_decision {
    enum no_space_action action;
    enum reason reason;
    struct member_id target; /* WAIT: whose database, or who is not fit; 0 = nobody in particular */
};

/* By the word of anybody in our cluster; NULL = no such alarm stands. */
const struct alarm_members *no_space_alarms(const struct cluster_view *view);
struct no_space_decision no_space_decide(const struct no_space_facts *facts);

/* Is more than `percent` of a known quota taken? */
bool quota_is_taken(int64_t bytes, int64_t quota_bytes, int percent);

#endif
