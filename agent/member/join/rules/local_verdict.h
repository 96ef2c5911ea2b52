/* Judges what was observed on this machine: may this volume bootstrap or start? The results are join facts. */
#pragma once

#include "usher/cluster/join_facts.h"

/* What the member state file and the data directory show of an earlier membership. */
struct volume_history {
    struct cluster_id cluster; /* in which its member last ran */
    struct member_id joined, left;
    size_t endpoint_count;
    enum tri has_archive;
    bool was_registered; /* its member was a voter, or had peer URLs in the member list */
};

/* True if the operator has abandoned `cluster`. What a volume remembers of it then no longer counts. */
bool volume_cluster_is_forgotten(const struct set_record *record, struct cluster_id cluster);

/* True if a trace of an earlier membership forbids a bootstrap on this volume. */
bool volume_has_trace(const struct volume_history *history, const struct set_record *record);

/* True if the agent itself emptied the data directory, by archiving. A WAL nearby then suggests no wrong path. */
bool volume_was_emptied(const struct volume_history *history);

/* The owner that the volume names, and ourselves. "" = not recorded, or not set. */
struct volume_owner {
    const char *stored_slot, *slot;
    const char *stored_namespace, *pod_namespace;
    bool in_kubernetes;
    enum tri has_our_address; /* the stored peer URLs resolve to ours; TRI_UNKNOWN = not looked up */
};

/* Returns whether the volume belongs to another pod or machine. TRI_UNKNOWN: set `has_our_address`, and ask again. */
enum tri volume_is_of_other_slot(const struct volume_owner *owner);

/* Returns whether an etcd runs here, from the WAL's lock and the local client port. */
enum tri local_etcd_runs(enum tri holds_lock, enum tri port_accepts, enum wal_state wal);
