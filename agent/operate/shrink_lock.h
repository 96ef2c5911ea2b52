/* The lock that keeps two `etcd-usher shrink` from pausing two voters at once (docs/design.md, Room).
 *
 * A member that is being defragmented does not answer, and every run waits for such a member. So the lock only has to cover the time from a
 * run's poll of the members to the start of its defragmentation, and it needs no renewal.
 *
 * The lock is a lease with a fixed ID, which adds no key and expires if its holder dies. During a NOSPACE alarm etcd grants no lease, and the
 * lock is a role without permissions instead. A run takes one of the two, and then checks that no other run holds either. */
#ifndef USHER_OPERATE_SHRINK_LOCK_H
#define USHER_OPERATE_SHRINK_LOCK_H

#include "usher/operate/order.h"

enum { SHRINK_ROLE_BYTES = 48 };

struct shrink_lock { /* zeroed = not held */
    bool is_held;
    bool has_lease;               /* to be revoked */
    char role[SHRINK_ROLE_BYTES]; /* to be deleted; "" = none */
    int64_t since_ms;
    char address[URL_BYTES];            /* of the leader, when it was last known */
    char other_role[SHRINK_ROLE_BYTES]; /* another run's, and since when this run has seen it */
    int64_t other_since_ms;
};

/* Tries once, after releasing what this run still holds. `out` is CALL_OK, or has the cause as its message. */
void shrink_lock_acquire(struct shrink_lock *lock, const struct order *order, struct etcd_answer *out);
/* Is it held, and recent enough that a defragmentation started now is visible before the lock expires? */
bool shrink_lock_is_fresh(const struct shrink_lock *lock, const struct order *order);
/* Best effort: a lock that stays behind expires. */
void shrink_lock_release(struct shrink_lock *lock, const struct order *order);

#endif
