/* Interprets the set record for a running member (agent/member/join/rules/README.md, Bootstrap), and detects that
 * member's removal. */
#pragma once

#include "usher/cluster/set_record.h"

enum record_verdict {
    RECORD_INCONCLUSIVE = 0, /* not read, or unreadable: write nothing, conclude nothing */
    RECORD_ACCEPTS_OURS,     /* it names our cluster or none, so our slot may be written (ADOPT) */
    RECORD_NAMES_ANOTHER,    /* it names another cluster, and is never overwritten without a permit */
    RECORD_FORGOT_OURS,      /* an operator declared our cluster permanently lost */
};

/* Compares the record with our cluster ID. Returns RECORD_INCONCLUSIVE if `ours` is unknown. */
enum record_verdict record_judge(const struct set_record *record, struct cluster_id ours);

/* Keeps a conflict in force until the record accepts our cluster. A failed read does not clear it. */
bool record_still_names_another(bool did_so_before, enum record_verdict verdict);

/* True if we bootstrapped the cluster and have not yet been a voter of a recorded cluster. Such a member is not ready
 * until the record names its cluster, and must stop if it names another. `nonce` is the one stored with the data. An
 * established member keeps serving whatever the record says; its next start needs an operator (G4). */
bool bootstrap_is_unconfirmed(const char *nonce, bool was_voter);
bool bootstrap_must_stop(enum record_verdict verdict, bool is_unconfirmed);

/* What a running pod knows about its membership. */
struct membership_facts {
    bool list_is_fresh; /* from a linearizable read of our cluster in this iteration */
    bool is_listed;     /* the list has our ID */
    bool etcd_answers;  /* with our ID */
    bool plan_says_start;
    bool has_ids;           /* our WAL has a cluster ID and a member ID */
    bool removal_was_asked; /* by this agent */
    bool is_settled;        /* we already know that the member left or was removed */
};

/* True if our member was removed while this pod was running, by this agent or otherwise. The loss of an entry that
 * never started does not count, and the pod joins again, unless this agent requested the removal. */
bool membership_is_lost(const struct membership_facts *facts);
