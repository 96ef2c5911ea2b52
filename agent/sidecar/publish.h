/* Collects the status that the HTTP server and the control socket publish: from the main loop, and from all members. */
#pragma once

#include "usher/member/tasks/sidecar.h"
#include "usher/settings/settings.h"
#include "usher/status/published_status.h"

/* Copies the main loop's state. `out` is zeroed, or the previous status, whose responses are kept for a while.
 * With `publishes_only_health`, it changes only what the probes need. */
void publish_fill(const struct sidecar *sidecar, struct published_status *out);

/* Records a survey's signs, and the status that the member reported in it, if any. */
void publish_take_signs(struct published_member *member, struct member_signs signs,
                        const struct etcd_status *status_or_null, int64_t at_ms);

/* Surveys the members (member/survey.h) while a client is viewing the cluster's status (`etcd-usher status`, GET / and
 * /status). It reads etcd's metrics, which need no token. It has its own thread, so that an unresponsive member delays
 * neither probes nor the main loop. The results are only displayed; no decision uses them. */
struct cluster_poll;

/* Starts the thread. `settings` and `board` are borrowed and must outlive it. Call it after all initialization that
 * must be single-threaded, and before the first poll. */
USHER_MUST_CHECK bool cluster_poll_start(const struct settings *settings, struct status_board *board,
                                         struct cluster_poll **out_poller, struct usher_error *err);
void cluster_poll_stop(struct cluster_poll *poller); /* accepts NULL */
