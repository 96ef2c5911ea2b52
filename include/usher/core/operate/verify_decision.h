/* `etcd-usher verify`: do all members hold the same? What nobody could compare is never "the same". */
#ifndef USHER_CORE_VERIFY_DECISION_H
#define USHER_CORE_VERIFY_DECISION_H

#include "usher/core/cluster/key_hash.h"
#include "usher/core/operate/admin_decision.h"

/* Arrays go by the index in the view's list. */
struct verify_facts {
    const struct cluster_view *view; /* in which every member was asked */
    bool has_other_cluster;          /* somebody answered as another cluster than the quorum's */
    enum tri
        has_same_list[MEMBERS_MAX]; /* its own member list is that of a member with a quorum; UNKNOWN = it gave none */
    uint64_t revision;              /* the newest that anybody had when the asking began; the hashes are of it */
    struct key_hash keys[MEMBERS_MAX];
};

/* WAIT for what may pass by itself, before anybody has to read all its keys; `target` is whom it is about. UNKNOWN =
 * for nothing. */
struct order_decision verify_awaits(const struct verify_facts *facts);

/* DONE: all voters hold the same. REFUSE: something differs. WAIT: as above. UNKNOWN: it could not be compared.
 * Learners are not asked: etcd refuses. */
struct order_decision verify_decide(const struct verify_facts *facts);

/* The same members at the same peer URLs, in the same roles. */
bool verify_lists_agree(const struct member_list *a, const struct member_list *b);

/* Its keys are not those of most. Of two that differ each is odd. */
bool verify_is_odd(const struct verify_facts *facts, size_t index);

#endif
