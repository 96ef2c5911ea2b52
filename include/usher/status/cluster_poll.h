/* Polls all members while a client is viewing the cluster's status (`etcd-usher status`, GET / and /status).
 * Each etcd's metrics, which need no token, give its health, progress and peer connections. Each sidecar's /status
 * gives its client connections and learner progress. Polling has its own thread, so that an unresponsive member delays
 * neither probes nor the main loop. The results are only displayed; no decision uses them. */
#pragma once

#include "usher/serve/published_status.h"
#include "usher/settings/settings.h"

struct cluster_poll;

/* Starts the thread. `settings` and `board` are borrowed and must outlive it. Call it after all initialization that
 * must be single-threaded, and before the first poll. */
USHER_MUST_CHECK bool cluster_poll_start(const struct settings *settings, struct status_board *board,
                                         struct cluster_poll **out_poller, struct usher_error *err);
void cluster_poll_stop(struct cluster_poll *poller); /* accepts NULL */
