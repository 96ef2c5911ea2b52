/* The lock that keeps `etcd-usher defrag` and `etcd-usher replace` from taking two voters out of service at once
 * (agent/maintain/rules/README.md, Defragmentation).
 * A run refuses or waits when it sees a member that is being defragmented or replaced. So the lock only has to cover
 * the time from a run's poll of the members to its defragmentation or removal, and it needs no renewal.
 * The lock is a lease with a fixed ID, which adds no key and expires if its holder dies. During a NOSPACE or CORRUPT
 * alarm etcd grants no lease, and the lock is a role without permissions instead. A run takes one of the two, and then
 * checks that no other run holds either. */
#pragma once

#include "usher/admin/admin.h"

enum { LOCK_ROLE_BYTES = 48 };

struct maintenance_lock { /* zeroed = not held */
    bool is_held;
    bool has_lease;             /* to be revoked */
    char role[LOCK_ROLE_BYTES]; /* to be deleted; "" = none */
    int64_t since_ms;
    char address[URL_BYTES];          /* of the leader, when it was last known */
    char other_role[LOCK_ROLE_BYTES]; /* another run's, and since when this run has seen it */
    int64_t other_since_ms;
};

/* Tries once, after releasing what this run still holds. Reports a failure like admin_step_succeeded(). */
bool maintenance_lock_acquire(struct maintenance_lock *lock, struct admin_command *admin);
/* True with --dry-run, or if it is held and so recent that a step started now is visible before it expires. */
bool maintenance_lock_is_fresh(const struct maintenance_lock *lock, const struct admin_command *admin);
/* Best effort: a lock that stays behind expires. */
void maintenance_lock_release(struct maintenance_lock *lock, const struct admin_command *admin);
