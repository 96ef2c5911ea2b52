/* Decides when the local etcd is hung, so that only a restart can help (README.md, A hung etcd). The agent makes this
 * decision itself, because a liveness probe that it serves would also fail whenever the agent is down.
 *
 * It never depends on the quorum: restarting members without one would only prolong the outage. A closed port or an
 * error is no sign either. A wrong address or certificate causes those on every member at once, while etcd serves its
 * connected clients, and a killed etcd might not start again. */
#pragma once

#include "usher/cluster/cluster_view.h"

enum hang_sign {
    HANG_NONE = 0,
    HANG_SILENT,       /* this process has responded before, and now neither responds nor writes */
    HANG_MUST_NOT_RUN, /* it accepts clients, although its start plan forbids that */
};

struct hang_facts {
    int64_t now_ms;
    uint64_t process; /* differs for each start of etcd; 0 = none runs, or it cannot be signalled */
    enum tri port_accepts;
    bool has_responded;      /* in this iteration, with its member ID */
    enum tri has_timed_out;  /* a request got neither a response nor an error; unknown = not asked in this iteration */
    uint64_t database_stamp; /* with a timeout: changes whenever etcd writes to its database; 0 = unknown */
    bool must_not_run;
    bool has_served; /* an agent has seen this process respond, possibly before the sidecar restarted */
};

/* What is remembered of one process. Begin with a zeroed one. */
struct hang_watch {
    uint64_t process;
    bool has_responded;
    uint64_t database_stamp; /* at the last timeout */
    enum hang_sign sign;
    int64_t since_ms; /* valid with a sign: since when there has been one without interruption */
};

/* Adds an observation. Returns true if the process has shown a sign for `limit_ms`. */
bool hang_watch_add(struct hang_watch *watch, const struct hang_facts *facts, int64_t limit_ms);
