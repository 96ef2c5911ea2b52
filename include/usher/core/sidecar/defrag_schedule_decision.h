/* Room on disk (--shrink-at; docs/design.md, Room): etcd's file never gets smaller by itself, and its quota counts the
 * file, however empty it is. Is it worth to have all of them written anew now? The one beside the leader decides;
 * `etcd-usher shrink` does the work, by rules of its own. */
#ifndef USHER_CORE_DEFRAG_SCHEDULE_DECISION_H
#define USHER_CORE_DEFRAG_SCHEDULE_DECISION_H

#include "usher/core/sidecar/leave_decision.h"

enum {
    DAY_MINUTES = 24 * 60,
    ROOM_LED_MS = 60 * 1000, /* for so long: who took over from a shrink's own step does not begin another one */
    ROOM_AGAIN_MS = 20 * 60 * 60 * 1000, /* after one, well or not: once in a night */
    ROOM_LEAST_BYTES = 100 * 1000 * 1000,
};

/* Minutes of the day, in UTC: from the first on, and not the last; across midnight where it is the smaller one. Both 0
 * = never. */
struct day_span {
    int from, until;
};

struct room_facts {
    const struct leave_facts *cluster; /* of a look at all members: who is healthy, and how far */
    struct day_span span;
    int minute;            /* of the day, now */
    int64_t led_ms;        /* our etcd leads for so long; -1 = it does not */
    int64_t since_last_ms; /* this sidecar began one; -1 = it never did */
    int64_t quota_bytes;   /* 0 = not known */
    bool snapshot_is_read; /* from some member, now: one that writes its file anew waits for its readers */
};

/* By all that is known without asking anybody: is it the hour, and our turn? */
bool room_is_hour(const struct room_facts *facts);
/* And is it worth it, and safe, for the cluster as it is seen? False also for whatever is not known. */
bool room_wants_shrink(const struct room_facts *facts);

#endif
