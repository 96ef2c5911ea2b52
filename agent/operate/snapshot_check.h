#ifndef USHER_OPERATE_SNAPSHOT_CHECK_H
#define USHER_OPERATE_SNAPSHOT_CHECK_H

#include "usher/operate/admin.h"
#include "usher/store/store.h"

/* Reads the snapshot that the order's word names, or the newest in that place, and says whether it is whole. */
enum usher_exit snapshot_check(const struct order *order, struct usher_error *err);

/* Prints the snapshots in the location that the order's word names (snapshot_list.c). */
enum usher_exit snapshot_list(const struct order *order, struct usher_error *err);

/* Opens the location or the local path that the order's word names, with the order's limits. *out_failure is set on
 * failure only. */
USHER_MUST_CHECK bool snapshot_open_location(const struct order *order, struct store **out_store,
                                             struct store_limits *out_limits, enum reason *out_failure,
                                             struct usher_error *err);

/* "12.3 MB" */
const char *snapshot_size_text(uint64_t bytes, char out[32]);

#endif
