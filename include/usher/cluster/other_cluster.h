/* Another cluster at one of our addresses: the other half of a split brain, or an unrelated etcd on a reused pod IP. */
#pragma once

#include "usher/cluster/set_record.h"

struct other_cluster {
    struct cluster_id id; /* 0 = none */
    bool has_quorum;      /* it accepts writes: a split brain */
    char address[URL_BYTES];
};

/* The clusters that a set has given up, according to its set record. Agents publish it in /status. */
struct former_clusters {
    bool is_known;
    size_t count;
    struct cluster_id ids[FORGOTTEN_MAX];
};

/* What the agent next to another etcd reports. Zeroed = no agent answered. */
struct agent_identity {
    struct cluster_id cluster;
    bool is_ready;
    struct former_clusters former;
};

struct other_cluster_facts {
    struct cluster_id ours, theirs;
    struct former_clusters our_former, their_former;
    bool was_related;       /* an earlier check found this cluster ID related */
    bool is_fixed_endpoint; /* the address is a URL in --endpoints, and nothing but that list defines our cluster */
    bool ips_are_reused;    /* in Kubernetes */
    const struct member *our_entry;   /* the member of our cluster that has this client URL; NULL = none */
    const struct member *their_entry; /* the answering member in its own cluster's list; NULL = unknown */
};

/* Unknown unless the record was read and names a cluster. */
struct former_clusters former_clusters_of(const struct set_record *record);

/* True if one of the two clusters replaced the other, both replaced the same one, or the other one has taken the place
 * of one of our members or endpoints. */
bool other_cluster_is_related(const struct other_cluster_facts *facts);
