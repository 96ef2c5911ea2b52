/* Removal of dead members, shared by ghost.c and janitor.c, which each supply a `struct dead_kind`. It checks the
 * members periodically, reads the peer metrics once a removal is due, and checks everything again right before the
 * removal. */
#ifndef AGENT_SIDECAR_DEAD_H
#define AGENT_SIDECAR_DEAD_H

#include "usher/core/sidecar/dead_member.h"
#include "usher/sidecar/iteration.h"

struct dead_removal { /* part of the task's state */
    struct dead_watch watch;
    struct connectivity_watch gauge;
    bool is_due; /* the peer metrics are being read, and polls query all members */
    int64_t again_at_ms;
    enum reason reported;
    char name[NAME_BYTES];  /* of the target, for messages; set by the check */
    struct member_id asked; /* a removal with an unknown outcome; it succeeded if the member leaves the list */
    char asked_name[NAME_BYTES];
};

struct dead_kind {
    void *memory; /* the task's state, passed to the callbacks */
    /* Returns whether the task applies now. Uses only known facts, and makes no request. */
    bool (*is_applicable)(const struct iteration *iteration);
    bool needs_record; /* the set record is read again right before a removal, which a failure postpones */
    /* Runs one check, and sets *out_target to the member concerned (0 = none). With CONNECTIVITY_DISCONNECTED it also
     * checks the health of all members. */
    struct dead_decision (*check)(void *memory, const struct iteration *iteration, enum peer_connectivity gauge,
                                  struct member_id *out_target);
    const char *why, *event; /* `why` follows "member X was removed: " */
    enum reason remove;
    int64_t after_ms;
    bool is_urgent; /* a join is waiting, so check at the shortest interval */
    /* etcd can leak the gauge that shows a member as connected (connectivity_watch.h). If set, a second read overrides
     * the gauge when the leader has received no traffic from the member. Leave it unset if only the link between the
     * two may be broken. */
    bool trusts_traffic_counter;
};

/* Runs one iteration of the task. */
void dead_run(struct dead_removal *removal, const struct dead_kind *kind, const struct iteration *iteration);

/* Marks the other members that do not respond now, indexed like the member list. `only_ours` limits the check to those
 * that may belong to our set (member_owner.h). A member that never started has no client URL, and counts as down.
 * Returns true if any member is down. */
bool dead_find_down(const struct iteration *iteration, bool only_ours, bool out_is_down[MEMBERS_MAX]);

#endif
