/* What a person orders of a cluster (`etcd-usher handover`, say) is done step by step, each decided anew from a fresh
 * look (docs/design.md, Orders). */
#ifndef USHER_CORE_ADMIN_DECISION_H
#define USHER_CORE_ADMIN_DECISION_H

#include "usher/core/cluster/cluster_view.h"
#include "usher/core/reasons/reason.h"

enum order_action {
    ORDER_UNKNOWN = 0, /* nothing */
    ORDER_DONE,
    ORDER_WAIT,        /* look again, until the deadline */
    ORDER_REFUSE,      /* no waiting helps: a person must decide */
    ORDER_MOVE_LEADER, /* to `target` */
    ORDER_REMOVE,      /* `target` from the member list */
    ORDER_READ,        /* all that `target` holds */
    ORDER_LEAVE_ALONE, /* nothing is done about `target`, and that is told */
    ORDER_COMPACT,     /* drop the history of keys */
    ORDER_RECOUNT,     /* everybody counts what is free in its file */
    ORDER_DEFRAGMENT,  /* `target` writes its file anew */
    ORDER_LOCK,        /* take the lock that one run holds while it pauses or removes a member */
};

struct order_decision {
    enum order_action action;
    enum reason reason;
    struct member_id target;
};

/* What keeps any order from going on: no quorum, no leader, no right to change something. UNKNOWN = nothing. */
struct order_decision order_objection(const struct cluster_view *view);
/* The leadership goes to `to`, for this reason; a refusal about who leads where its etcd cannot do that. */
struct order_decision order_move_leader(const struct cluster_view *view, enum reason reason, struct member_id to);

/* Whom a person means by a word: an ID in hex, a name, a client or peer URL, or the host in one (both sides of a move
 * have an "etcd-0", and one of them alone has the host "etcd-0.west.example"). An ID or a URL counts before a name.
 * Returns how many members it fits; *out_id is written when one. */
size_t order_find_member(const struct member_list *list, const char *word, struct member_id *out_id);
/* By name, URL or host. */
bool order_word_fits(const struct member *member, const char *word);

#endif
