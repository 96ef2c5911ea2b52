/* Determines which set, and which of its pods, owns a member. A set is the pods of one StatefulSet, or the machines of
 * one set record. A migration involves two sets. Their pods may have the same names, or even share a DNS zone and
 * differ only in their ordinals. */
#pragma once

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/set_record.h"
#include "usher/cluster/stateful_set.h"

/* The facts that identify the members of our set. All pointers are borrowed, and may be NULL. */
struct member_owners {
    /* maps slots to member IDs; ignored unless its state is RECORD_CLUSTER */
    const struct set_record *record;
    const struct stateful_set_facts *set; /* its name, and the ordinals that it wants */
    const struct url_list *peer_urls;     /* ours, as the pattern for the set's other pods */
    const struct cluster_view *view;      /* shows which members of `cluster` respond */
    struct cluster_id cluster;
};

/* True if the member belongs to our set. Either the record has its ID, or its peer URL differs from ours only in the
 * ordinal. In that case the record must name the ordinal, or the host name must be local to our Kubernetes cluster
 * (etcd-3.etcd.space.svc). The URL is the only trace of a pod that came and went while the API was unavailable. */
bool member_owner_is_our_set(const struct member_owners *owners, const struct member *member);

/* Like member_owner_is_our_set(), but also true for any peer URL that differs from ours only in the ordinal. In a
 * shared DNS zone, such a member may belong to another set. */
bool member_owner_may_be_our_set(const struct member_owners *owners, const struct member *member);

/* Returns the ordinal in the member's peer URL if the rest of the URL equals ours, otherwise -1. */
int64_t member_owner_ordinal_by_name(const struct member_owners *owners, const struct member *member);

/* True if the member was scaled down: the StatefulSet wants none of the slots that the record assigns to it or, for an
 * unrecorded member, the ordinal in its cluster-local host name. A set that was scaled to 0 or deleted wants no slot.
 * False if anything is unknown. out_ordinal may be NULL. */
bool member_owner_is_scaled_down(const struct member_owners *owners, const struct member *member, int64_t *out_ordinal);

/* True if the member is not in the record, and its peer URL differs from ours only by an ordinal that the set does not
 * want. This is a hint for the operator, not a proof: if both sites of a migration share a DNS zone, the member may
 * belong to the other set. Writes *out_ordinal only if true. */
bool member_owner_may_be_scaled_down(const struct member_owners *owners, const struct member *member,
                                     int64_t *out_ordinal);

/* Describes a quorum that cannot return by itself, because the pods whose volumes hold its voters were scaled down. */
struct missing_voters {
    /* The smallest change to ordinals.start and replicas that restores the quorum. It keeps `start` if possible. */
    int64_t start, replicas;
    size_t count; /* of `ordinals`: the voters whose pods are not wanted, lowest first */
    int64_t ordinals[MEMBERS_MAX];
    bool is_guess; /* one is identified only by a public host name, which another set in the same DNS zone may own */
};

/* Finds the scaled-down pods that a quorum needs. `voters` and one peer URL of each ("" = unknown) come from the member
 * state file. A voter is looked up in the record, or by its URL if the record was emptied or could not be written.
 * Voters that respond count as present. No number of replicas brings back a voter of another set, or one whose pod came
 * up with an empty volume. False if the set wants enough voters, scaling up would not help, or that is unknown. */
bool member_owner_find_missing(const struct member_owners *owners, const struct member_id *voters,
                               const char (*peer_urls)[URL_BYTES], size_t voter_count, struct missing_voters *out);
