/* The origin of a restored cluster as JSON, in /status and in usher-origin.json (docs/design.md, Files). */
#pragma once

#include <jansson.h>

#include "usher/cluster/location_report.h"
#include "usher/util/error.h"

json_t *origin_new(const struct cluster_origin *origin); /* a new reference; JSON null if it is unknown */
/* Returns a zeroed origin if `object` is not a valid one. */
struct cluster_origin origin_read(const json_t *object);

/* `cluster` 0 is the cluster that --restore-from is about to bootstrap, whose ID is not known yet. Reading returns a
 * zeroed origin if the file is absent or invalid, or describes another cluster. */
struct cluster_origin origin_file_read(const char *data_dir, struct cluster_id cluster);
USHER_MUST_CHECK bool origin_file_write(const char *data_dir, struct cluster_id cluster,
                                        const struct cluster_origin *origin, struct usher_error *err);
