/* Reads the member and cluster IDs from the first two records of the WAL (etcd 3.4 to 3.7 share the format). */
#pragma once

#include "usher/cluster/ids.h"
#include "usher/cluster/join_facts.h"
#include "usher/util/error.h"

/* Classifies the data directory. `wal_dir` NULL or "" = <data_dir>/member/wal. Reads at most 4 KiB of the first segment
 * by name. out->state is one of:
 * - WAL_NONE: no *.wal, and member/snap is absent or empty.
 * - WAL_IDS: the IDs were read.
 * - WAL_REMAINS: no *.wal but files in member/snap, or a WAL that was created and never written to.
 * - WAL_TORN: the first two records are truncated, fail their CRC, or are not WAL records.
 * - WAL_UNREADABLE: EACCES, EIO, a dangling link, a file in place of a directory, or IDs without member/snap/db.
 * For the last three, err has the details. */
void wal_header_read(const char *data_dir, const char *wal_dir, struct wal_facts *out, struct usher_error *err);

/* The parser, exposed for unit tests and the fuzzer. Returns false and sets err if the header is torn. */
USHER_MUST_CHECK bool wal_header_parse(const uint8_t *bytes, size_t length_bytes, struct cluster_id *out_cluster,
                                       struct member_id *out_member, struct usher_error *err);

/* Searches for a *.wal outside the configured directories: in `wal/` or `member/wal/`, up to one level above or below
 * data_dir, excluding archives and lost+found. Returns TRI_YES with its path in `out_detail`. Returns TRI_UNKNOWN with
 * the error in `out_detail` if one of these directories cannot be listed. Call it only for an empty data directory
 * (G3): next to valid data, such a WAL is a backup or belongs to another etcd. */
enum tri wal_exists_elsewhere(const char *data_dir, const char *wal_dir, char *out_detail, size_t detail_bytes);

/* Returns TRI_YES if etcd holds the flock on member/snap/db, or the launcher is restoring a snapshot there, and TRI_NO
 * if the file is absent or unlocked. */
enum tri wal_etcd_holds_lock(const char *data_dir);
/* Returns true while the launcher is restoring a snapshot into this directory, which may take minutes. */
bool wal_is_being_restored(const char *data_dir);
