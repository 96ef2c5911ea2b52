/* Retry delays for etcd calls, with jitter and a cap. The result is a single delay: the caller waits for events until
 * it expires, so an event can end the wait early. */
#pragma once

#include "usher/cluster/etcd_answer.h"

enum retry_class {
    RETRY_UNKNOWN = 0, /* treated as GENERAL */
    RETRY_READ_AGAIN,  /* unknown outcome, or an error that calls for a new member list: retry quickly, then back off */
    RETRY_LEARNER_LIMIT, /* another learner is joining, and etcd allows one at a time */
    /* etcd requires every voter to have been connected for 5 s; requests are cheap, so poll often */
    RETRY_UNHEALTHY_CLUSTER,
    RETRY_SAME_SECOND, /* the member ID collides with one generated in the same second: wait for the next second */
    RETRY_GENERAL,     /* no leader, request not sent, or an unknown error */
};

enum retry_class retry_class_of(const struct etcd_answer *answer);

/* Returns a positive delay that depends only on the arguments. `attempts` counts consecutive rejections, from 0. */
int64_t retry_delay_ms(enum retry_class class, unsigned attempts, uint64_t random);
