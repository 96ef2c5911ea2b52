/* The parts of `snapshot` and `restore` that read a backup location. */
#pragma once

#include "usher/admin/admin.h"
#include "usher/backup/continuous/timeline.h"

/* Verifies the snapshot that the command's argument names, or the newest one in that backup location and the segments
 * that follow it. */
enum usher_exit snapshot_check(struct admin_command *admin, struct usher_error *err);

/* Prints the snapshots in the backup location that the command's argument names. */
enum usher_exit snapshot_list(const struct admin_command *admin, struct usher_error *err);

/* Writes the keys of that snapshot or backup location, at the target, to the new file that --write names. */
enum usher_exit snapshot_write(struct admin_command *admin, struct usher_error *err);

/* timeline_list(), unless store_list() has shown that the location is a single file. *out starts zeroed. */
USHER_MUST_CHECK bool snapshot_list_segments(struct store *store, const struct store_limits *limits,
                                             const struct store_entry *entries, size_t count, enum timeline_scope scope,
                                             struct timeline *out, struct usher_error *err);

/* The highest revision of a cluster with segments in the store's folder; 0 if it has none, UINT64_MAX if unknown. */
uint64_t snapshot_newest_change(struct store *store, const struct store_limits *limits, struct cluster_id cluster);

/* Prints where a revision came from, and the warnings about it. Prints nothing for a backup without segments or target.
 */
void snapshot_print_history(const struct admin_command *admin, const struct timeline_result *result);

/* The `read_input` of a command with --decryption-key. The key comes first on standard input, before a snapshot, S3
 * credentials or the answer to a question. */
USHER_MUST_CHECK bool snapshot_read_key(const struct admin_command *admin, struct usher_error *err);
/* Opens the backup location or local path that the command's argument names. The caller closes the store. */
USHER_MUST_CHECK bool snapshot_open_location(const struct admin_command *admin, struct store **out_store,
                                             struct usher_error *err);
/* Makes the store read the history of `cluster`. 0 = that of the set record, or else that on the local volume, or else
 * none. It may read the set record. */
void snapshot_set_own_cluster(struct admin_command *admin, struct store *store, struct cluster_id cluster);
/* Returns limits that end a transfer at `by`, or when the user interrupts the command. */
struct store_limits snapshot_limits(const struct admin_command *admin, struct deadline by);

/* Formats a size as "12.3 MB", and returns `out`. */
const char *snapshot_size_text(uint64_t bytes, char out[32]);
