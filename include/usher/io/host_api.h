/* Child processes and data on this machine. */
#pragma once

#include "usher/cluster/data_health.h"
#include "usher/cluster/join_facts.h"
#include "usher/cluster/member_settings.h"
#include "usher/cluster/taken_snapshot.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum snapshot_progress {
    SNAPSHOT_PROGRESS_UNKNOWN = 0, /* none was started, or its result was already returned */
    SNAPSHOT_RUNNING,
    SNAPSHOT_DONE,
    SNAPSHOT_FAILED,
};

enum { RESTORE_STATUS_BYTES = 768 };

/* `etcd-usher snapshot --scheduled` prints such a line while it makes progress. It fails after this long without one.
 */
#define SNAPSHOT_PROGRESS_PREFIX "progress: "
enum { SNAPSHOT_STALL_MS = 45 * 1000 };

/* The shipper is `etcd-usher snapshot LOCATION changes:CLUSTER_ID:REVISION --scheduled`. It prints these lines on
 * standard error: the last revision of each uploaded segment; the error of an upload that it will retry; and, before it
 * fails, that etcd cannot continue from that revision. It succeeds after a stop signal, after a retried upload, and
 * after SHIPPER_LIFE_MS, so that even its watch has a deadline. */
#define SHIPPER_OPERAND_PREFIX "changes:"
#define SHIPPER_UPLOADED_PREFIX "uploaded: "
#define SHIPPER_FAILED_PREFIX "retrying: "
#define SHIPPER_GAP_PREFIX "gap:"
enum { SHIPPER_LIFE_MS = 24 * 60 * 60 * 1000 };

/* What the shipper has reported since the last poll. */
struct shipper_news {
    bool is_running;
    uint64_t shipped; /* it has uploaded all revisions from its start to this one; 0 = no upload */
    bool has_failed, cannot_continue;
};

struct host_api {
    /* Starts a child process that saves a snapshot of member `from` to --snapshot-to. The child exits with this
     * process, at the deadline, or when it stalls. Only one runs at a time. */
    USHER_MUST_CHECK bool (*begin_snapshot)(void *self, struct member_id from, struct deadline deadline,
                                            struct usher_error *err);
    /* Does not block. DONE fills `out`, and sets err if the location has an unrelated cluster's snapshots. FAILED sets
     * err to the cause, even if a stalled child cannot be killed. Each is returned once. */
    enum snapshot_progress (*poll_snapshot)(void *self, struct taken_snapshot *out, struct usher_error *err);
    /* Tells the child to exit; its progress becomes FAILED shortly afterwards. */
    void (*end_snapshot)(void *self);
    /* Starts a child process that uploads the local etcd's changes after this revision to --snapshot-to. It exits with
     * this process. Only one runs at a time. */
    USHER_MUST_CHECK bool (*begin_shipper)(void *self, struct cluster_id cluster, uint64_t after,
                                           struct usher_error *err);
    /* Does not block. Pass `out` zeroed. Sets err with `has_failed`. */
    void (*poll_shipper)(void *self, struct shipper_news *out, struct usher_error *err);
    /* Tells the child to upload what it has received, and to exit. */
    void (*end_shipper)(void *self);
    /* Starts `etcd-usher shrink` as a child process, with the same limits as begin_snapshot. */
    USHER_MUST_CHECK bool (*begin_defrag)(void *self, struct deadline deadline, struct usher_error *err);
    /* Returns the result without blocking. TRI_UNKNOWN: running, or not started. TRI_NO: err has its last error. */
    enum tri (*poll_defrag)(void *self, struct usher_error *err);
    /* Tells all these children to exit, and discards their results. Does not block. */
    void (*abandon_commands)(void *self);
    /* Downloads the snapshot in --restore-from to `path`, where it appears only once it is complete and verified. The
     * first call starts the download, which runs in the background and may take minutes; each call reports its
     * progress. A failed download is retried after a delay. Never returns READY: check for the file instead. */
    enum restore_state (*fetch_snapshot)(void *self, const char *path, char out_text[RESTORE_STATUS_BYTES]);
    /* Lists --snapshot-to, and finds the newest snapshot of the recorded cluster or else of one that it replaced. The
     * location may be shared with other clusters. `out` is zeroed if there is none, or the listing fails. */
    void (*find_snapshot)(void *self, const struct set_record *record, struct deadline deadline,
                          struct taken_snapshot *out);
    /* Checks the integrity of the data by reading it as etcd would, while no etcd has it open (volume/data_health.h).
     */
    enum data_health (*check_data)(const char *data_dir, const char *wal_dir, struct deadline deadline,
                                   struct usher_error *err);
    /* Reads the flags of the local etcd from our pod's spec, or from the ETCD_* variables that we share with it. Pass
     * `out` zeroed; what is unknown stays zeroed. */
    void (*read_etcd_flags)(void *self, struct deadline deadline, struct etcd_flags *out);
};
