/* Making the database small: who writes its file anew next, and may it stand still for that? (docs/design.md, Orders)
 */
#ifndef USHER_CORE_DEFRAG_DECISION_H
#define USHER_CORE_DEFRAG_DECISION_H

#include "usher/core/operate/admin_decision.h"
#include "usher/core/sidecar/leave_decision.h"

/* What this order has done so far. Zeroed = nothing. */
struct shrink_progress {
    bool history_is_settled; /* dropped on every voter, the room inside their files included; or it was said that it
                                stays */
    bool is_counted; /* what is in use: etcd tells of it as of the last write but one, which on a quiet cluster was long
                        ago */
    size_t done_count;
    struct member_id done[MEMBERS_MAX]; /* written anew, or left alone */
    struct member_id open;              /* it was told to begin, and did not say that it is done */
    unsigned tries;                     /* of that one */
};

struct shrink_facts {
    const struct leave_facts *seen; /* of these the view, health, cluster, leader, record and preferences */
    bool drops_history;             /* all revisions but the last `keep` */
    uint64_t keep;
    const struct shrink_progress *progress;
    const int64_t *free_bytes; /* on each member's volume, by index in the list; -1, or NULL for all, = unknown */
    bool holds_lock;           /* taken before `seen` was polled */
};

/* LEAVE_ALONE, COMPACT, RECOUNT and DEFRAGMENT are to be noted in the progress; the next look then leads to the next
 * step. A WAIT names whom it is for. */
struct order_decision shrink_decide(const struct shrink_facts *facts);

/* The free space that a defragmentation needs: a copy of the data in use, and etcd's next WAL segment. 0 = unknown. */
int64_t shrink_needs_bytes(const struct endpoint_view *endpoint);
/* Does the volume of the member at `index` have it? */
enum tri shrink_has_space(const struct shrink_facts *facts, size_t index);

/* The oldest revision that stays; 0 = nothing is older. */
uint64_t shrink_compacts_to(const struct shrink_facts *facts);

enum { SHRINK_TRIES_MAX = 2 };

#endif
