/* The steps from which apply.c builds a decision. Calls go one way only: apply.c, apply_record.c, apply_plan.c; all
 * three call apply_state.c. */
#ifndef USHER_JOIN_APPLY_PARTS_H
#define USHER_JOIN_APPLY_PARTS_H

#include "usher/join/apply.h"

/* Returns a copy of the record as last read, to edit. apply_record_swap() writes it by compare-and-swap; false: err
 * says why not. */
struct set_record *apply_record_edit(struct usher *usher);
USHER_MUST_CHECK bool apply_record_swap(struct usher *usher, struct deadline deadline, struct usher_error *err);

/* Bootstraps a cluster: saves our nonce durably on the volume, claims the set record by compare-and-swap, then writes
 * the plan. Returns false if the record has another claim or a cluster ID, which the next observation shows. */
USHER_MUST_CHECK bool apply_bootstrap(struct usher *usher, const struct join_decision *decision,
                                      struct usher_error *err);
/* Lets the launcher run a bootstrap plan again, which it otherwise does only once. Call it only right after a decision
 * has confirmed that plan. */
USHER_MUST_CHECK bool apply_rearm_bootstrap(struct usher *usher, struct usher_error *err);
/* Applies a forget= permit: removes the permit and clears the record in one compare-and-swap. */
USHER_MUST_CHECK bool apply_forget(struct usher *usher, const struct permit *permit, struct usher_error *err);
/* Removes a permit from its source: the record (by compare-and-swap) or the file usher-permit. */
USHER_MUST_CHECK bool apply_drop_permit(struct usher *usher, const struct permit *permit, struct usher_error *err);
/* Writes a plan that keeps etcd from starting. `state` must not be START. */
USHER_MUST_CHECK bool apply_hold(struct usher *usher, enum plan_state state, enum reason reason, const char *message,
                                 struct usher_error *err);

#endif
