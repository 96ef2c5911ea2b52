/* Lists a backup location for a running cluster: what can be restored, and who else writes there. It waits for the
 * store, so only a job may call it. */
#pragma once

#include "location_finding.h"
#include "usher/backup/store/store.h"

/* Fails unless every listing was complete. A location that does not exist is an empty one. */
USHER_MUST_CHECK bool location_check(struct store *store, const struct store_limits *limits, struct cluster_id cluster,
                                     struct location_finding *out, struct usher_error *err);
/* Call it after a successful check, with the member's data directory. A failed write is only a warning of the job. */
void location_add_missing_marker(struct store *store, const struct store_limits *limits, const char *data_dir);
