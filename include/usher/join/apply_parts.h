/* The steps that one decision is made of. apply.c calls apply_record.c, that apply_plan.c, and each of them
 * apply_state.c; none calls back. */
#ifndef USHER_JOIN_APPLY_PARTS_H
#define USHER_JOIN_APPLY_PARTS_H

#include "usher/join/apply.h"

/* Returns a copy of the record as last read, to edit. apply_record_swap() writes it by compare-and-swap; false: err
 * says why not. */
struct set_record *apply_record_edit(struct usher *usher);
USHER_MUST_CHECK bool apply_record_swap(struct usher *usher, struct deadline deadline, struct usher_error *err);

/* Founding: our nonce durably beside the data, our claim in the set record by compare-and-swap, then the plan.
 * Another's claim or a cluster ID there ends it: false, and the next look shows why. */
USHER_MUST_CHECK bool apply_found(struct usher *usher, const struct join_decision *decision, struct usher_error *err);
/* The launcher starts a founding plan once. That it is still right was decided just now: it may start it again. */
USHER_MUST_CHECK bool apply_found_again(struct usher *usher, struct usher_error *err);
/* forget=: the permit is taken out and the record emptied in one compare-and-swap. */
USHER_MUST_CHECK bool apply_forget(struct usher *usher, const struct permit *permit, struct usher_error *err);
/* Takes a permit out of where it stands: the record (compare-and-swap) or the file usher-permit. */
USHER_MUST_CHECK bool apply_drop_permit(struct usher *usher, const struct permit *permit, struct usher_error *err);
/* Writes a plan that holds etcd back: `state` is any but START. */
USHER_MUST_CHECK bool apply_hold(struct usher *usher, enum plan_state state, enum reason reason, const char *message,
                                 struct usher_error *err);

#endif
