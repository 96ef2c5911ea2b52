/* Whose seat does a member fill? A set is the pods of one StatefulSet, or the machines of one set record. A move has
 * two: their pods may have the same names, and even one DNS zone, with other ordinals in it. */
#ifndef USHER_CORE_MEMBER_OWNER_H
#define USHER_CORE_MEMBER_OWNER_H

#include "usher/core/cluster/api_facts.h"
#include "usher/core/cluster/cluster_view.h"
#include "usher/core/cluster/set_record.h"

/* What tells the seats of our set; borrowed, each may be NULL. */
struct seat_book {
    const struct set_record
        *record; /* whose slots hold the members' IDs; another state than RECORD_CLUSTER tells nothing */
    const struct stateful_set_facts *set; /* its name, and which ordinals it wants */
    const struct url_list *peer_urls;     /* of one pod of the set: ours */
    const struct cluster_view *view;      /* who answers, of `cluster` */
    struct cluster_id cluster;
};

/* Is this member of our set? By its ID in the record; else by its peer URL, when that differs from ours in the ordinal
 * alone and the record's slots name that ordinal, or the name means nothing outside our Kubernetes cluster
 * (etcd-3.etcd.space.svc): a pod that came and went while the API was away left no other trace. */
bool seat_is_ours(const struct seat_book *book, const struct member *member);

/* Of our set, or perhaps: its name is like ours but for the ordinal, which another set may have in a DNS zone that both
 * share. */
bool seat_may_be_ours(const struct seat_book *book, const struct member *member);

/* The ordinal in its peer URL, if that URL is like ours in everything else; otherwise -1. */
int64_t seat_ordinal_by_name(const struct seat_book *book, const struct member *member);

/* Nobody will come back to this member's seat: the StatefulSet no longer wants any slot that the record gives to it,
 * or, of a member that the record does not know, the one that its private name says. A set that was scaled to 0, or
 * deleted, wants nobody. False where anything is not known. out_ordinal may be NULL. */
bool seat_is_left(const struct seat_book *book, const struct member *member, int64_t *out_ordinal);

/* Has it a name like ours but for the ordinal, and does the set not want that one? No proof: the record does not know
 * the member, and in a DNS zone that both sides of a move share it may be the other set's. A person can look.
 * out_ordinal is written when true. */
bool seat_may_be_left(const struct seat_book *book, const struct member *member, int64_t *out_ordinal);

/* Scaled to 0, being deleted, or gone. False while not known. */
bool stateful_set_ends(const struct stateful_set_facts *set);

/* Does it want a pod beside this one? False while not known. */
bool stateful_set_wants_others(const struct stateful_set_facts *set, int64_t ordinal);

/* KEP-3335: is this ordinal outside [start, start + replicas)? Unknown while replicas is 0 (a pause), the set is
 * deleted, or anything is not known. */
enum tri stateful_set_gave_up(const struct stateful_set_facts *set, int64_t ordinal);

/* The number at the end of "NAME-7" when what stands before it is `set_name`; -1 otherwise. */
int64_t stateful_set_ordinal(const char *set_name, const char *pod_name);

/* "etcd" of a pod "etcd-0", and nothing else: by what a member's URL is compared with ours, before the API said
 * anything. */
struct stateful_set_facts stateful_set_named(const char *pod_name);

/* Pods are still to be made, and each only when those below are ready: one that needs them for a quorum waits for ever.
 * False while not known. */
bool stateful_set_waits_for_us(const struct stateful_set_facts *set);

/* A quorum that no waiting brings back, because the set does not want the pods whose volumes hold its voters. */
struct missing_seats {
    int64_t start,
        replicas; /* the smallest change that brings a quorum: ordinals.start, which stays where it can, and replicas */
    size_t count; /* of the voters whose pods are not wanted, by ordinal, lowest first */
    int64_t ordinals[MEMBERS_MAX];
    bool is_guess; /* one of them is known by a public name alone: another set may have it, in a DNS zone that both
                      share */
};

/* `voters`, and one peer URL of each ("" = not known): as remembered beside the data. Each is looked for among the
 * record's slots; where these lack it (the record was emptied, or could not be written) its name tells. Who is of no
 * slot of ours lives elsewhere, and whose slot came up empty is lost: no number of replicas brings them. Who answers is
 * there. False: the set wants enough of them, or it is not known. */
bool seat_find_missing(const struct seat_book *book, const struct member_id *voters, const char (*peer_urls)[URL_BYTES],
                       size_t voter_count, struct missing_seats *out);

#endif
