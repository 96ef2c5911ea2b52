/* Checks whether this member can bootstrap a cluster from the snapshot on its volume. Pure. A restore request is
 * decided by its trial. The prediction serves where there is none: for --dry-run and other refusals before any member
 * stops, and for --restore-from. */
#pragma once

#include "usher/cluster/join_facts.h"

enum restore_objection {
    OBJECTION_NO_SNAPSHOT = 0, /* the file is missing, or is not the one that was checked */
    OBJECTION_TOO_NEW,         /* a newer minor version of etcd wrote it */
    OBJECTION_QUOTA,           /* etcd would raise NOSPACE at once */
    OBJECTION_SPACE,           /* too little free space for the restored copy */
    OBJECTION_NO_TOOL,         /* etcd's image cannot restore snapshots */
    OBJECTION_CREDENTIALS, /* authentication is enabled in it, and the agent could not manage the restored cluster */
    OBJECTION_VOLUME,      /* the data on this volume may not be archived */
    OBJECTION_NONE,
};

/* Judges facts->snapshot. An unknown limit (quota, free space, version, tool) passes: the launcher checks it again. */
enum restore_objection restore_object(const struct join_facts *facts);

/* What a trial cannot show: OBJECTION_NO_SNAPSHOT, OBJECTION_VOLUME or OBJECTION_NONE. */
enum restore_objection restore_object_beyond_trial(const struct join_facts *facts);

/* The lowest revision with which the trial of the record's request passes. */
uint64_t restore_trial_expected_revision(const struct join_facts *facts);

/* True if a restore with this --restore-bump and tool raises the revision for an etcd of `version`. */
bool restore_raises_revision(uint64_t configured_bump, enum restore_tool tool, const char *version);

/* True if a restore need not wait for the stop of `slot`: its pod is gone, and the StatefulSet will not recreate it. */
bool restore_slot_is_scaled_away(const char *slot, const struct pod_facts *pod, const struct stateful_set_facts *set);

/* For the permit restore=: true if this pod's etcd may still run with the old settings. A lack of responses is no
 * proof, but the API keeps the pods of a partitioned node until they are known to have terminated. */
bool restore_pod_may_run(const struct pod_facts *pod);

/* The free space that the restore needs on the data volume, besides the snapshot itself. */
int64_t restore_needed_bytes(const struct join_facts *facts);

/* etcdutl's --bump-revision: at least `configured`, and enough to reach `min_revision`. 0 if `configured` is 0. */
uint64_t restore_revision_bump(const struct snapshot_file *snapshot, uint64_t min_revision, uint64_t configured);
