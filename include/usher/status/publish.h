/* Copies the main loop's state into the published status, which the HTTP server and the control socket read. */
#pragma once

#include "usher/serve/published_status.h"
#include "usher/sidecar/sidecar.h"

/* `out` must be zeroed or hold the previous status: the other members' last responses are kept for a while. */
void publish_fill(const struct sidecar *sidecar, struct published_status *out);

/* Records a member's status that a sidecar task got (NULL = no response), for the next published status. */
void publish_note_status(struct published_status *out, const char *address, const struct etcd_status *status_or_null,
                         int64_t now_ms);
