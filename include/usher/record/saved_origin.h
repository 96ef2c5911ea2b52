/* usher-origin.json: the parent of a restored cluster, saved beside its data (docs/design.md, Files). In both
 * functions, `cluster` 0 is the cluster that --restore-from is about to bootstrap, whose ID is not known yet. */
#pragma once

#include "usher/cluster/location_report.h"
#include "usher/util/error.h"

/* Sets a zeroed origin if the file is absent, or describes another cluster. Fails if it is unreadable or invalid. */
USHER_MUST_CHECK bool saved_origin_read(const char *data_dir, struct cluster_id cluster, struct cluster_origin *out,
                                        struct usher_error *err);
USHER_MUST_CHECK bool saved_origin_write(const char *data_dir, struct cluster_id cluster,
                                         const struct cluster_origin *origin, struct usher_error *err);
