/* Applies one join decision. Each action is idempotent: after a crash at any point, the next observation leads to the
 * right next step. After a call with an unknown outcome, the caller must observe again before anything else (I8). */
#pragma once

#include "usher/cluster/plan_state.h"
#include "usher/member/usher.h"

enum apply_result {
    APPLY_UNKNOWN = 0,
    APPLY_DONE,      /* observe again immediately; if a plan was written, the join is finished */
    APPLY_REFUSED,   /* temporary refusal, with etcd's error in err: retry after out_again_in_ms */
    APPLY_AMBIGUOUS, /* sent, outcome unknown: observe again after out_again_in_ms */
    APPLY_FAILED,    /* local failure (disk, permissions), described in err; a retry may help */
};

enum { WRITE_CALL_MS = 7000, RECORD_SWAP_MS = 2000 };

USHER_MUST_CHECK enum apply_result apply_join(struct usher *usher, const struct join_decision *decision,
                                              int64_t *out_again_in_ms, struct usher_error *err);

/* Writes the plan that starts etcd (START, START_JOINING, BOOTSTRAP) or holds it back (WAIT, REFUSE, HOLD_REMOVED). */
USHER_MUST_CHECK bool apply_plan(struct usher *usher, const struct join_decision *decision, struct usher_error *err);

/* For SIGTERM in init: removes the member that this process added, if a fresh read shows that it is still an unstarted
 * learner. Best effort; returns true if no such member is left. */
bool apply_undo_add(struct usher *usher, struct deadline deadline, struct usher_error *err);

/* Writes usher->state_file to usher.json, with our slot and namespace filled in. */
USHER_MUST_CHECK bool apply_state(struct usher *usher, struct usher_error *err);
/* Notes in usher.json, if there is one, that this data must not start while the set record is unreadable. */
USHER_MUST_CHECK bool apply_state_needs_record(struct usher *usher, struct usher_error *err);
/* Marks this member's data as stale in usher.json. */
USHER_MUST_CHECK bool apply_state_left(struct usher *usher, struct cluster_id cluster, struct member_id member,
                                       struct usher_error *err);
/* Stores the rollback mark, if `rollback` is a proof that adds to it. Logs a failure; the next proof retries. */
void apply_state_rollback(struct usher *usher, struct rollback rollback);
/* Removes that mark, if there is one. After a failure it remains. */
USHER_MUST_CHECK bool apply_state_clear_rollback(struct usher *usher, struct usher_error *err);
/* These save in usher.json the last poll's members, our registered peer URLs, or that a bootstrap nonce was used. */
USHER_MUST_CHECK bool apply_state_members(struct usher *usher, struct member_id ours, bool was_voter,
                                          struct usher_error *err);
USHER_MUST_CHECK bool apply_state_peer_urls(struct usher *usher, const struct url_list *urls, struct usher_error *err);
USHER_MUST_CHECK bool apply_state_nonce_used(struct usher *usher, struct usher_error *err);

/* Puts the last poll's voters, and the client URLs of all members but `ours`, in usher->state_file; writes nothing. */
void apply_state_set_members(struct usher *usher, struct member_id ours);

/* ADOPT: writes the cluster ID, our slot and the endpoints to the set record. Makes one compare-and-swap attempt, of at
 * most RECORD_SWAP_MS. Returns true if the record is up to date. */
USHER_MUST_CHECK bool apply_record_adopt(struct usher *usher, struct cluster_id cluster, struct member_id id,
                                         const struct member_list *list_or_null, struct deadline deadline,
                                         struct usher_error *err);

/* Marks the set as migrated away, when its last member leaves a cluster that continues elsewhere. An empty volume in
 * this set then needs an operator's approval. Reads the record, and makes one compare-and-swap attempt. */
USHER_MUST_CHECK bool apply_record_migrated(struct usher *usher, struct deadline deadline, struct usher_error *err);

/* Clears `awaits_sites` of the restore request in the record, which the caller has just read. Makes one attempt. */
USHER_MUST_CHECK bool apply_record_sites_joined(struct usher *usher, struct usher_error *err);

/* Stores the last successful snapshot in the record, which the caller has just read. Makes one compare-and-swap
 * attempt. If the record names another cluster, writes nothing and returns true. */
USHER_MUST_CHECK bool apply_record_snapshot(struct usher *usher, const struct taken_snapshot *snapshot,
                                            struct usher_error *err);

/* Records that our volume is empty while the cluster is unavailable, so the last pod can tell that no data is left. */
USHER_MUST_CHECK bool apply_record_empty(struct usher *usher, struct usher_error *err);

/* -- For apply.c. Calls go one way: apply.c, apply_record.c, apply_plan.c; all three call apply_state.c. -- */

/* Returns an editable copy of the last read record. apply_record_swap() writes it by compare-and-swap, or sets err. */
struct set_record *apply_record_edit(struct usher *usher);
USHER_MUST_CHECK bool apply_record_swap(struct usher *usher, struct deadline deadline, struct usher_error *err);

/* Bootstraps a cluster: saves our nonce durably on the volume, claims the set record by compare-and-swap, then writes
 * the plan. Returns false if the record has another claim or a cluster ID, which the next observation shows. */
USHER_MUST_CHECK bool apply_bootstrap(struct usher *usher, const struct join_decision *decision,
                                      struct usher_error *err);
/* Lets the launcher run a bootstrap plan a second time. Call it only right after a decision has confirmed that plan. */
USHER_MUST_CHECK bool apply_rearm_bootstrap(struct usher *usher, struct usher_error *err);
/* Applies a forget= permit: removes the permit and clears the record in one compare-and-swap. */
USHER_MUST_CHECK bool apply_forget(struct usher *usher, const struct permit *permit, struct usher_error *err);
/* Before a permitted step: removes the permit from its source, the record (by compare-and-swap) or the file
 * usher-permit. A conflict is a failure, because the changed record may lead to another decision. */
USHER_MUST_CHECK bool apply_drop_permit(struct usher *usher, const struct permit *permit, struct usher_error *err);
/* The same after the step. It retries after a conflict, because no later iteration would remove the permit. */
USHER_MUST_CHECK bool apply_drop_used_permit(struct usher *usher, const struct permit *permit, struct usher_error *err);
/* Writes a plan that keeps etcd from starting. `state` must not be START. */
USHER_MUST_CHECK bool apply_hold(struct usher *usher, enum plan_state state, enum reason reason, const char *message,
                                 struct usher_error *err);

/* Before the first join decision of a process: deletes the plan of an earlier run, and the temporary files of its
 * restore. Does nothing while an etcd or the launcher still holds the WAL's lock. */
USHER_MUST_CHECK bool apply_discard_earlier_run(const struct settings *settings, struct usher_error *err);
