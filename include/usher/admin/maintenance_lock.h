/* The lock that keeps `etcd-usher defrag` and `etcd-usher replace` from taking two voters out of service at once
 * (agent/maintain/rules/README.md, Defragmentation).
 * A run refuses or waits when it sees a member that is being defragmented or replaced. So the lock only has to cover
 * the time from a run's poll of the members to its defragmentation or removal, and it needs no renewal.
 * The lock is a lease with a fixed ID, which adds no key and expires if its holder dies. During a NOSPACE or CORRUPT
 * alarm etcd grants no lease. The lock is then waived, and each command must keep concurrent runs safe by its own rule.
 * Agents up to 0.2.0 lock with a role during an alarm. Such a role is respected, but never added or deleted: any change
 * of the auth store invalidates every client's JWT. */
#pragma once

#include "usher/admin/admin.h"

struct maintenance_lock { /* zeroed = not held */
    bool is_held;
    bool has_lease; /* to be revoked */
    bool is_waived; /* an alarm forbade the lease at the last attempt, so `is_held` excludes no other run */
    int64_t since_ms;
    char address[URL_BYTES]; /* of the leader, when it was last known */
    uint64_t roles;          /* identifies the lock roles of older agents that were last seen; 0 = none */
    int64_t roles_since_ms;
};

/* Tries once, after releasing what this run still holds. Reports a failure like admin_step_succeeded(). */
bool maintenance_lock_acquire(struct maintenance_lock *lock, struct admin_command *admin);
/* True with --dry-run, or if it is held and so recent that a step started now is visible before it expires. */
bool maintenance_lock_is_fresh(const struct maintenance_lock *lock, const struct admin_command *admin);
/* Call it directly before the step. False if the lock is waived, and another run has taken it since. Reports a failure
 * like admin_step_succeeded(). */
USHER_MUST_CHECK bool maintenance_lock_confirm(struct maintenance_lock *lock, struct admin_command *admin);
/* Best effort: a lock that stays behind expires. */
void maintenance_lock_release(struct maintenance_lock *lock, const struct admin_command *admin);
