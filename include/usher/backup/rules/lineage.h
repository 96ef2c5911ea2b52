/* How the clusters in a backup location are related, and which of them are copies (agent/backup/rules/README.md,
 * Lineage). A restore that took a copy's data would replace production with a rehearsal. All times are Unix time. */
#pragma once

#include "usher/cluster/location_report.h"
#include "usher/cluster/set_record.h"
#include "usher/compiler.h"

enum { LINEAGE_MAX = 4096 }; /* a rehearsal every night for ten years */
/* A recovered cluster becomes a copy by one late file of its lost parent. Once a copy has outlived the original by this
 * long, only the user knows which is production. */
enum { COPY_TAKES_OVER_S = 7 * 24 * 60 * 60 };

/* What the name of one file in lineage/ says. */
struct lineage_marker {
    struct cluster_id cluster;
    int64_t at_s; /* of the snapshot that it accompanies */
    struct cluster_origin origin;
    bool is_copy; /* an agent has seen that, so it stays known after the parent's files have expired */
};

struct lineage_cluster {
    struct cluster_id id;
    struct cluster_origin origin;        /* unknown = it has no marker */
    int64_t first_write_s, last_write_s; /* of its files; 0 = it has none */
    int64_t marked_as_copy_s;            /* the time of its latest such marker; 0 = none */
    const struct lineage_cluster
        *parent; /* its source or the cluster that it replaced; lineage_judge() sets the rest too */
    bool has_replaced_parent;
    int64_t alive_s; /* until when it, or a cluster that replaced it, is known to have run */
    bool is_copy;
};

/* Starts zeroed. It is large, and points into itself: allocate it, and do not copy it. */
struct lineage {
    struct cluster_id running; /* the caller's own cluster, which is known to run now; 0 = none */
    size_t count;
    struct lineage_cluster of[LINEAGE_MAX];
};

/* Returns false if there are too many clusters. */
USHER_MUST_CHECK bool lineage_add_marker(struct lineage *lineage, const struct lineage_marker *marker);
/* Notes a snapshot or a segment. Add the markers first: a cluster without one is dropped if there are too many. */
void lineage_add_write(struct lineage *lineage, struct cluster_id cluster, int64_t at_s);
/* Decides which clusters are copies. It can be repeated after more writes were added. */
void lineage_judge(struct lineage *lineage);

/* These read the last judgement. `lineage` may be NULL, which knows no cluster. */
const struct lineage_cluster *lineage_find(const struct lineage *lineage, struct cluster_id cluster); /* NULL = none */
bool lineage_is_copy(const struct lineage *lineage, struct cluster_id cluster);
/* True if the restore that created `cluster` has taken the place of `other`, whatever their revisions. */
bool lineage_supersedes(const struct lineage *lineage, struct cluster_id cluster, struct cluster_id other);
/* True if a later write of some parent would show a further cluster to be a copy. */
bool lineage_is_open(const struct lineage *lineage);
/* Of the clusters that have written since `cluster` began to, the last one to write. Those that it supersedes do not
 * count. */
const struct lineage_cluster *lineage_other_writer(const struct lineage *lineage, struct cluster_id cluster);
/* True if the cluster is a copy, and no marker that says so would outlast its files under a lifecycle rule. */
bool lineage_needs_copy_marker(const struct lineage_cluster *cluster);

/* The origin of `cluster` if the record shows that a restore created it; else unknown. */
struct cluster_origin lineage_recorded_origin(const struct set_record *record, struct cluster_id cluster);
