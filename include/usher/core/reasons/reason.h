/* Every reason a decision can have: a stable number, a short name (log field, metrics label, event, /status), one
 * sentence, and what a person does about it. Numbers are never reused. One file a topic, reason_*.h: 1xx guards and
 * join, 2xx founding, 3xx promote, 4xx leave, 5xx seats, 6xx health, 7xx waits that etcd itself asks for, 8xx what
 * keeps us out of a living cluster, 9xx what a person ordered. `etcd-usher explain --reasons` prints this table;
 * docs/reasons.md is made from it. */
#ifndef USHER_CORE_REASON_H
#define USHER_CORE_REASON_H

/* OrderedReady: the controller replaces no pod that is not ready, be its template corrected or not. */
#define ROLL_OUT_WAITS                                                                                                 \
    ". If you have already corrected the StatefulSet, delete the pod: a rollout does not replace an unready pod"

#define REJOIN_AFTER_REMOVAL                                                                                           \
    "to rejoin as a new member, delete the pod (without Kubernetes: empty --plan-dir and run `etcd-usher init` "       \
    "again). If the removal "                                                                                          \
    "was intended, scale the StatefulSet down"

#include "usher/core/cluster/etcd_releases.h"
#include "usher/core/reasons/reason_access.h"
#include "usher/core/reasons/reason_admin.h"
#include "usher/core/reasons/reason_bootstrap.h"
#include "usher/core/reasons/reason_dead_members.h"
#include "usher/core/reasons/reason_defrag.h"
#include "usher/core/reasons/reason_guard.h"
#include "usher/core/reasons/reason_health.h"
#include "usher/core/reasons/reason_import.h"
#include "usher/core/reasons/reason_join.h"
#include "usher/core/reasons/reason_leave.h"
#include "usher/core/reasons/reason_migrate.h"
#include "usher/core/reasons/reason_promote.h"
#include "usher/core/reasons/reason_quota.h"
#include "usher/core/reasons/reason_remove_member.h"
#include "usher/core/reasons/reason_replace.h"
#include "usher/core/reasons/reason_report.h"
#include "usher/core/reasons/reason_restart.h"
#include "usher/core/reasons/reason_restore.h"
#include "usher/core/reasons/reason_retired.h"
#include "usher/core/reasons/reason_schedule.h"
#include "usher/core/reasons/reason_snapshot.h"
#include "usher/core/reasons/reason_store.h"
#include "usher/core/reasons/reason_versions.h"

/* The sentence is what a tired person reads first: one thought. What explains it belongs to what to do. */
enum { REASON_SENTENCE_BYTES = 90 };

/* X(number, symbol, short name, its row or section in docs/design.md, sentence, what to do) */
#define USHER_REASONS(X)                                                                                               \
    USHER_REASONS_GUARD(X)                                                                                             \
    USHER_REASONS_JOIN(X)                                                                                              \
    USHER_REASONS_VERSIONS(X)                                                                                          \
    USHER_REASONS_FOUNDING(X)                                                                                          \
    USHER_REASONS_RESTORE(X)                                                                                           \
    USHER_REASONS_PROMOTE(X)                                                                                           \
    USHER_REASONS_LEAVE(X)                                                                                             \
    USHER_REASONS_RESTART(X)                                                                                           \
    USHER_REASONS_SEATS(X)                                                                                             \
    USHER_REASONS_ACCESS(X)                                                                                            \
    USHER_REASONS_HEALTH(X)                                                                                            \
    USHER_REASONS_REPORT(X)                                                                                            \
    USHER_REASONS_ORDER(X)                                                                                             \
    USHER_REASONS_RETIRE(X)                                                                                            \
    USHER_REASONS_REPLACE(X)                                                                                           \
    USHER_REASONS_ROOM(X)                                                                                              \
    USHER_REASONS_SHRINK(X)                                                                                            \
    USHER_REASONS_MOVE(X)                                                                                              \
    USHER_REASONS_RETIRED(X)                                                                                           \
    USHER_REASONS_KEEP(X)                                                                                              \
    USHER_REASONS_STORE(X)                                                                                             \
    USHER_REASONS_SCHEDULE(X)                                                                                          \
    USHER_REASONS_IMPORT(X)                                                                                            \
    X(700, CALL_AMBIGUOUS, "call-ambiguous", "I8",                                                                     \
      "the outcome of a membership change is unknown: reading the member list again", "nothing")

enum reason {
    REASON_UNKNOWN = 0,
#define X(number, symbol, name, row, sentence, remedy) REASON_##symbol = (number),
    USHER_REASONS(X)
#undef X
};

const char *reason_name(enum reason reason); /* "unknown" for a number that is not in the table; never NULL, static */
const char *reason_row(enum reason reason);  /* its row or section in docs/design.md */
const char *reason_sentence(enum reason reason);
const char *reason_remedy(enum reason reason); /* "nothing" when no person is needed */

/* The n-th row of the table, REASON_UNKNOWN past its end. */
enum reason reason_at(unsigned index);

#endif
