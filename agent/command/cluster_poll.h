/* Rounds: while somebody looks at the cluster as a whole (`etcd-usher status`, GET / and /status), all members are
 * asked about themselves. Each etcd by its metrics, which want no token: how it is, how far, whom it reaches; each
 * sidecar beside it by its /status: clients, and a learner's progress. On a thread of its own, so that neither a probe
 * nor the loop waits for who keeps silent; nothing is decided by what a round brings. */
#ifndef USHER_COMMAND_CLUSTER_POLL_H
#define USHER_COMMAND_CLUSTER_POLL_H

#include "usher/serve/published_status.h"
#include "usher/settings/settings.h"

struct rounds;

/* Both are borrowed, and outlive it. Begin it before the first look, and after everything that only one thread may set
 * up. */
USHER_MUST_CHECK bool rounds_start(const struct settings *settings, struct snapshot_board *board,
                                   struct rounds **out_rounds, struct usher_error *err);
void rounds_stop(struct rounds *rounds); /* NULL is fine */

#endif
