#ifndef USHER_OPERATE_SNAPSHOT_CHECK_H
#define USHER_OPERATE_SNAPSHOT_CHECK_H

#include "usher/operate/admin.h"
#include "usher/store/store.h"

/* Verifies the snapshot that the command's argument names, or the newest one in that backup location. */
enum usher_exit snapshot_check(const struct admin_command *admin, struct usher_error *err);

/* Prints the snapshots in the backup location that the command's argument names (snapshot_list.c). */
enum usher_exit snapshot_list(const struct admin_command *admin, struct usher_error *err);

/* Opens the backup location or local path that the command's argument names, with the command's time limit.
 * *out_failure is set on failure only. */
USHER_MUST_CHECK bool snapshot_open_location(const struct admin_command *admin, struct store **out_store,
                                             struct store_limits *out_limits, enum reason *out_failure,
                                             struct usher_error *err);

/* Formats a size as "12.3 MB", and returns `out`. */
const char *snapshot_size_text(uint64_t bytes, char out[32]);

#endif
