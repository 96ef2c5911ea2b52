/* `etcd-usher rescue`: a quorum is lost for good. Whose volume has the newest data, and may a cluster be made of it?
 * Pure.
 *
 * What a member has applied was committed, and what was committed is the same everywhere: the volume with the highest
 * applied index has all that the others have. A volume that nobody hears of may have more. */
#ifndef USHER_CORE_RESCUE_DECISION_H
#define USHER_CORE_RESCUE_DECISION_H

#include "usher/core/cluster/last_data.h"
#include "usher/core/cluster/set_record.h"
#include "usher/core/operate/admin_decision.h"

/* The word of the etcd-usher beside a volume. */
struct told_volume {
    char url[URL_BYTES]; /* the client URL at whose host it was asked */
    struct cluster_id cluster;
    struct member_id member; /* whose data it holds; 0 = nobody's, or nobody answers */
    char slot[NAME_BYTES];
    bool is_empty;         /* the member never had any data there */
    bool has_quorum;       /* its etcd had one a moment ago */
    int64_t quorum_at_s;   /* when it last had one, in seconds since 1970; 0 = not since its agent started */
    bool has_agent;        /* an agent answered, with or without a member */
    bool takes_requests;   /* that agent supports restore requests */
    bool is_stopped;       /* it has confirmed the stop of its etcd to a pending request */
    bool bootstraps;       /* its set is about to bootstrap a restored cluster, and has not recorded it yet */
    int64_t free_bytes;    /* on its volume; 0 = not reported */
    uint64_t min_revision; /* the lower bound for revisions in its set record; 0 = none */
    size_t replaced_count;
    struct cluster_id replaced[FORGOTTEN_MAX]; /* the clusters that restores of its set have replaced */
    struct last_data data;
};

enum volume_fate {
    VOLUME_SILENT = 0, /* nobody is heard of beside it: it may come back, and be newer */
    VOLUME_UNREAD, /* somebody is, and does not tell how new it is: not yet, never (an older release), or it is damaged
                    */
    VOLUME_HERE,
    VOLUME_LOST, /* it is empty; or its slot came up with an empty one, by the set record */
};

struct rescue_facts {
    enum live_cluster live;
    bool has_quorum;       /* an etcd-usher says so, be its etcd out of our reach */
    bool awaits_restore;   /* the cluster was given up for a snapshot, and the next one is to come */
    bool has_two_clusters; /* and no set record to say which one is meant */
    struct member_list
        list; /* as the newest volume has it; then, as no voters, all others that the record or a volume tells of */
    size_t listed_count;                 /* so many of them are in the newest volume's list */
    enum volume_fate fates[MEMBERS_MAX]; /* by its index, as all that follow */
    bool is_given_up[MEMBERS_MAX];       /* a person says that its etcd never serves again (--gone) */
    uint64_t applied[MEMBERS_MAX], revisions[MEMBERS_MAX];
    int64_t quorum_at_s[MEMBERS_MAX];
};

/* True if a restore of that agent's set has replaced the cluster `old`. */
bool told_volume_replaced(const struct told_volume *volume, struct cluster_id old);
/* True if, besides, the restored cluster is recorded and has a quorum. */
bool told_volume_succeeds(const struct told_volume *volume, struct cluster_id old);

/* Fills all but `live` and `is_given_up`. Data of another cluster than the record's does not count. */
void rescue_gather(const struct told_volume *volumes, size_t count, const struct set_record *record,
                   struct rescue_facts *out);

/* READ: `target` has the newest data that is left. REFUSE: a quorum lives, or its volumes are there; or `target` may
 * have newer data. Who is given up is not waited for, and is no part of a quorum; what its volume tells counts all the
 * same. */
struct order_decision rescue_decide(const struct rescue_facts *facts);

#endif
