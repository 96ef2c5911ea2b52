/* The progress of a continuous backup as JSON, in /status and in usher-changes.json (docs/design.md, Files). */
#pragma once

#include <jansson.h>

#include "usher/cluster/ids.h"
#include "usher/cluster/shipping_report.h"
#include "usher/util/error.h"

json_t *shipping_progress_new(const struct shipping_progress *progress); /* a new reference; NULL without memory */
/* Returns false if `object` is not a consistent progress. */
bool shipping_progress_read(const json_t *object, struct shipping_progress *out);

/* The file only saves uploading the changes since the last snapshot again, so it is not synced. Reading returns false
 * if it is absent or invalid, or describes another cluster or location. */
bool shipping_file_read(const char *data_dir, struct cluster_id cluster, uint64_t location,
                        struct shipping_progress *out);
USHER_MUST_CHECK bool shipping_file_write(const char *data_dir, struct cluster_id cluster, uint64_t location,
                                          const struct shipping_progress *progress, struct usher_error *err);
