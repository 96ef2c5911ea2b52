/* Collects the status that the HTTP server and the control socket publish: from the main loop, and from all members. */
#pragma once

#include "usher/serve/published_status.h"
#include "usher/settings/settings.h"
#include "usher/sidecar/sidecar.h"

/* Copies the main loop's state. `out` is zeroed, or the previous status, whose responses are kept for a while. */
void publish_fill(const struct sidecar *sidecar, struct published_status *out);

/* Records a member's status that a sidecar task got (NULL = no response), for the next published status. */
void publish_note_status(struct published_status *out, const char *address, const struct etcd_status *status_or_null,
                         int64_t now_ms);

/* Polls all members while a client is viewing the cluster's status (`etcd-usher status`, GET / and /status).
 * Each etcd's metrics, which need no token, give its health, progress and peer connections. Each sidecar's /status
 * gives its client connections and learner progress. Polling has its own thread, so that an unresponsive member delays
 * neither probes nor the main loop. The results are only displayed; no decision uses them. */
struct cluster_poll;

/* Starts the thread. `settings` and `board` are borrowed and must outlive it. Call it after all initialization that
 * must be single-threaded, and before the first poll. */
USHER_MUST_CHECK bool cluster_poll_start(const struct settings *settings, struct status_board *board,
                                         struct cluster_poll **out_poller, struct usher_error *err);
void cluster_poll_stop(struct cluster_poll *poller); /* accepts NULL */
