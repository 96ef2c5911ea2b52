/* Shared by the files of the join decision only: how a row says what it decided. */
#ifndef USHER_CORE_JOIN_ROWS_H
#define USHER_CORE_JOIN_ROWS_H

#include "usher/core/join/join_decision.h"

struct join_decision join_act(enum join_action action, enum reason reason);
struct join_decision join_wait(enum reason reason, int64_t again_in_ms);
struct join_decision join_refuse(enum reason reason);
/* Adds "permit KIND=ID (or NAME) would help" to a decision. */
struct join_decision join_with_help(struct join_decision decision, enum permit_kind kind, uint64_t id,
                                    const char *name);
struct join_decision join_about(struct join_decision decision, struct member_id target, struct cluster_id cluster);

/* The table without permits. */
struct join_decision join_decide_by_rows(const struct join_facts *facts);
/* After any row: where it says REFUSE or WAIT, the permit is asked that would let it pass (join_permits.c). */
struct join_decision join_ask_permits(const struct join_facts *facts, struct join_decision decision);

/* The cluster that this set belongs to, as far as the record or the operator said; unknown otherwise. */
struct cluster_id join_anchor(const struct join_facts *facts);

/* Does the record name members of our set? In Kubernetes all have its name; machines have names of their own, and then
 * ours has to be there. */
bool join_record_knows_our_set(const struct join_facts *facts);

/* Of the recorded cluster, with an empty volume: does no other slot of the record hold its data, as far as that is
 * known? */
bool join_may_forget(const struct join_facts *facts);

enum live_cluster join_live(const struct join_facts *facts);

bool join_is_on_our_host(const struct join_facts *facts, const char *url);

/* The left mark names the member that the WAL names. */
bool join_data_is_dead(const struct join_facts *facts);

/* Is that member registered where our peer URLs lead? */
bool join_is_here(const struct join_facts *facts, const struct member *member);

/* Somebody else answers with our WAL's identity: one of the two volumes is a copy. Two copies under one ID corrupt the
 * cluster (measured: the real member's streams drop, the clone dies in a tocommit panic). Needs a view. */
bool join_copy_answers(const struct join_facts *facts);

/* G4: data of another cluster or slot, neither started nor moved without a person's word (join_foreign.c). True: *out
 * says what happens. */
bool join_object_to_foreign(const struct join_facts *facts, struct join_decision *out);
/* A restore request is in progress (join_restore.c). True: *out says what this member does for it. */
bool join_follows_restore(const struct join_facts *facts, struct join_decision *out);
/* A set that gives its cluster up for a snapshot (join_restore_permit.c). True: *out says what happens to this volume.
 */
bool join_is_given_up(const struct join_facts *facts, struct join_decision *out);
/* An empty volume in a set that moved away: does it begin anew, or return? A person says (join_return.c). */
bool join_object_to_return(const struct join_facts *facts, struct join_decision *out);

/* J1 to J4: the data directory holds a WAL with ids. */
struct join_decision join_with_ids(const struct join_facts *facts);
/* J9 to J16: the data directory is empty. */
struct join_decision join_without_data(const struct join_facts *facts);
/* Before an ADD: what speaks against it, versions aside (join_before_add.c). True: *out says what is waited for. */
bool join_object_to_add(const struct join_facts *facts, struct join_decision *out);
/* Some member is older than etcd 3.4, which knows no learners: whoever is added has a vote at once. */
bool join_adds_a_voter(const struct join_facts *facts);
/* Its last part, which is also asked before a lost member's entry is taken out: was this etcd seen to start? */
bool join_object_to_etcd(const struct join_facts *facts, struct join_decision *out);
/* Another member lives where our URL leads: neither is it registered, nor does an etcd start with it. True: *out waits.
 */
bool join_own_url_is_held(const struct join_facts *facts, struct join_decision *out);
/* ARCHIVE, or REFUSE for want of space. */
struct join_decision join_set_aside(const struct join_facts *facts, enum reason reason);

#endif
