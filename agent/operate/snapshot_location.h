/* The parts of `snapshot` and `restore` that read a backup location. */
#pragma once

#include "usher/operate/admin.h"
#include "usher/store/store.h"

/* Verifies the snapshot that the command's argument names, or the newest one in that backup location. */
enum usher_exit snapshot_check(const struct admin_command *admin, struct usher_error *err);

/* Prints the snapshots in the backup location that the command's argument names. */
enum usher_exit snapshot_list(const struct admin_command *admin, struct usher_error *err);

/* Opens the backup location or local path that the command's argument names. The caller closes the store. */
USHER_MUST_CHECK bool snapshot_open_location(const struct admin_command *admin, struct store **out_store,
                                             struct usher_error *err);
/* Returns limits that end a transfer at `by`, or when the user interrupts the command. */
struct store_limits snapshot_limits(const struct admin_command *admin, struct deadline by);

/* Formats a size as "12.3 MB", and returns `out`. */
const char *snapshot_size_text(uint64_t bytes, char out[32]);
