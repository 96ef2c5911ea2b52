/* Snapshot files on the data volume, while a restore is checked and carried out, and snapshots of its database. */
#pragma once

#include "usher/cluster/join_facts.h"
#include "usher/settings/settings.h"
#include "usher/util/byte_sink.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum { STAGED_PATH_BYTES = PATH_BYTES + 64 };

/* Reads what the restore decisions need. It trusts the file: its checksum and structure are verified when it is
 * written. *out is zeroed if the file cannot be opened. */
void snapshot_file_read(const char *path, struct snapshot_file *out);

/* Where the snapshot of the request `id` is staged. Unlike RESTORE_SNAPSHOT, this file survives an agent restart. */
void snapshot_file_staged_path(const char *data_dir, const char *id, char out[STAGED_PATH_BYTES]);
/* Makes the staged file available to the launcher as RESTORE_SNAPSHOT, without copying it. Idempotent. */
USHER_MUST_CHECK bool snapshot_file_offer(const char *data_dir, const char *id, struct usher_error *err);
/* Deletes every staged file except that of the request `keep_id` ("" = all). Best effort. */
void snapshot_file_discard_staged(const char *data_dir, const char *keep_id);
/* True if that would delete a file. */
bool snapshot_file_has_staged(const char *data_dir, const char *keep_id);
/* Deletes the data of a restore's trial (RESTORE_TRIED). Call it only while no request is in progress. */
USHER_MUST_CHECK bool snapshot_file_discard_tried(const char *data_dir, const char *wal_dir, struct usher_error *err);

/* The space for the snapshot, the restored database and the WAL. */
uint64_t restore_space_needed_bytes(uint64_t snapshot_bytes);
/* Call before the existing cluster is abandoned. Requires that much free space. Also returns true if the free space is
 * unknown; the restore itself then reports a shortage. */
USHER_MUST_CHECK bool restore_space_is_sufficient(const char *data_dir, uint64_t snapshot_bytes,
                                                  struct usher_error *err);

/* Copies the database into the format of `etcdctl snapshot save`. etcd may be running as long as it does not write, as
 * without a quorum. Returns false, and delivers no checksum, if the database is corrupt or changed during the copy. */
USHER_MUST_CHECK bool volume_copy(const char *data_dir, const struct snapshot_sink *sink, struct deadline deadline,
                                  struct usher_error *err);
