/* Which fact the join's rules need next. Every observation reads the disk, the set record and the member list. Any
 * other fact costs time or has a side effect, so it is read only if the decision on the facts so far depends on it.
 * Until it is read, such a fact raises no objection. So a decision may be applied only once no fact is needed.
 *
 * Pure. observe_needed_facts() is the loop: decide, read the needed fact, decide again. */
#pragma once

#include "usher/member/join/rules/join_decision.h"

/* In the order in which they are read. The comments name the fields of struct join_facts. */
enum join_fact {
    JOIN_FACT_NONE = 0,
    JOIN_FACT_STATEFUL_SET,         /* set, set_was_ready */
    JOIN_FACT_LOCAL_LIST,           /* has_own_list, and the view's list */
    JOIN_FACT_VERSIONS,             /* of the members in the view's list */
    JOIN_FACT_OUR_CONNECTIVITY,     /* our_connectivity, our_id_has_traffic */
    JOIN_FACT_TIMES,                /* polled_for_ms and the other durations, as of the reads before it */
    JOIN_FACT_LEARNER_CONNECTIVITY, /* learner_connectivity */
    JOIN_FACT_CANDIDACY,            /* none: it is what other agents need to know before they bootstrap */
    JOIN_FACT_OTHER_AGENTS,         /* bootstrap */
    JOIN_FACT_LOST_REVISION,        /* lost_revision */
    JOIN_FACT_PLAN,                 /* plan_restores */
    JOIN_FACT_SNAPSHOT,             /* restore, snapshot; it starts the download */
    JOIN_FACT_OTHER_PODS,           /* others_may_run */
    JOIN_FACT_SUCCESSOR,            /* restored */
    JOIN_FACT_QUOTA,                /* quota_bytes */
    JOIN_FACT_URL_HOLDER,           /* reachability.holder, apart from our own entry */
    JOIN_FACT_PEER_DIAL,            /* is_dialed */
    JOIN_FACT_REACHABILITY,         /* reachability */
    JOIN_FACT_URL_LISTENER,         /* reachability.holder, also by asking what listens at our URL */
    JOIN_FACT_LOG,                  /* log */
    JOIN_FACT_V2_KEYS,              /* has_v2_keys */
    JOIN_FACT_TRIAL,                /* etcd_starts, etcd_is_tried */
    JOIN_FACT_PROXY,                /* proxied; the launcher has reported its variables before its trial */
    JOIN_FACT_SYNC,                 /* voters_in_sync, and `set` for its first ordinal */
    JOIN_FACT_COUNT,
};

struct join_need {
    enum join_fact fact;           /* NONE = the facts are complete */
    struct join_decision decision; /* on the facts so far */
};

/* Returns the first needed fact that follows `last`, the one that was just read. Pass NONE at the start. So each fact
 * is requested at most once, even if it stays unknown. `facts` must have its view and its record. */
struct join_need join_next_need(const struct join_facts *facts, enum join_fact last);
