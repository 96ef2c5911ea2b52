/* Decides when the local etcd is hung, so that only a restart can help (README.md, A hung etcd). The agent makes this
 * decision itself, because a liveness probe that it serves would also fail whenever the agent is down.
 *
 * It never depends on the quorum: restarting members without one would only prolong the outage. */
#pragma once

#include "usher/cluster/cluster_view.h"

enum hang_sign {
    HANG_NONE = 0,
    HANG_PORT_CLOSED,  /* etcd's process runs, but its client port accepts no connection */
    HANG_SILENT,       /* this process has responded before, and now responds to nothing */
    HANG_MUST_NOT_RUN, /* it accepts clients, although its start plan forbids that */
};

struct hang_facts {
    int64_t now_ms;
    uint64_t process; /* differs for each start of etcd; 0 = none runs, or it cannot be signalled */
    enum tri port_accepts;
    enum tri responds; /* to any request, even with an error; unknown = not asked in this iteration */
    bool must_not_run;
    bool has_served; /* an agent has seen this process respond, possibly before the sidecar restarted */
};

/* What is remembered of one process. Begin with a zeroed one. */
struct hang_watch {
    uint64_t process;
    bool has_responded;
    enum hang_sign sign;
    int64_t since_ms; /* valid with a sign: since when there has been one without interruption */
};

/* Adds an observation. Returns true if the process has shown a sign for `limit_ms`. */
bool hang_watch_add(struct hang_watch *watch, const struct hang_facts *facts, int64_t limit_ms);
