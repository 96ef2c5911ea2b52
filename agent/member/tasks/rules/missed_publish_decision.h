/* Whether to restart a learner's etcd that has missed its own publish entry (README.md, Promote).
 *
 * A new etcd publishes its name through Raft, and serves once it has applied that entry. If the entry reaches it inside
 * the leader's snapshot, it never applies it, and waits for a timeout of 5 s plus two election timeouts. A restarted
 * etcd publishes again at once. */
#pragma once

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/join_facts.h"

/* A larger database may still be loading, and would take about as long to reopen as the timeout takes. */
enum { MISSED_PUBLISH_DATABASE_BYTES_MAX = 64 * 1024 * 1024 };

struct missed_publish_facts {
    /* Known in every loop iteration. */
    const struct cluster_view *view;
    struct cluster_id cluster;
    struct member_id ours;
    bool is_learner; /* in the last member list that was read */
    bool plan_says_start;
    bool has_answered;     /* the local etcd, in this iteration's poll */
    enum tri port_accepts; /* its client port */

    /* Read only if missed_publish_is_suspected(). */
    const struct database_facts *database;
    int64_t database_bytes;
    bool watch_is_over;       /* the time to wait for the database has passed */
    enum tri is_unresponsive; /* a status request sent after the database was read timed out; UNKNOWN = not sent yet */
};

enum missed_publish_action {
    MISSED_PUBLISH_NOTHING = 0,
    MISSED_PUBLISH_PROBE,      /* send a status request, set `is_unresponsive`, and decide again */
    MISSED_PUBLISH_READ_AGAIN, /* the database has not arrived yet */
    MISSED_PUBLISH_RESTART,
};

bool missed_publish_is_suspected(const struct missed_publish_facts *facts);

/* True if the database has arrived, and is small enough for a restart. Needs `database` and `database_bytes`. */
bool missed_publish_has_data(const struct missed_publish_facts *facts);

enum missed_publish_action missed_publish_decide(const struct missed_publish_facts *facts);
