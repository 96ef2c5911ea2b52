/* Declarations shared by the files of the join decision. A function with an `out` parameter returns true if it has
 * stored a decision there. */
#pragma once

#include "usher/member/join/rules/join_decision.h"

struct join_decision join_act(enum join_action action, enum reason reason);
struct join_decision join_wait(enum reason reason, int64_t again_in_ms);
struct join_decision join_refuse(enum reason reason);
/* Adds "permit KIND=ID (or NAME) would help" to a decision. */
struct join_decision join_suggest_permit(struct join_decision decision, enum permit_kind kind, uint64_t id,
                                         const char *name);
struct join_decision join_about(struct join_decision decision, struct member_id target, struct cluster_id cluster);
/* The same for the WAL's member and cluster. */
struct join_decision join_about_data(const struct join_facts *facts, struct join_decision decision);
/* The same for a listed member, which may be NULL, and the polled cluster. */
struct join_decision join_about_member(const struct join_facts *facts, const struct member *member,
                                       struct join_decision decision);

/* Evaluates the join table without permits. */
struct join_decision join_decide_by_rows(const struct join_facts *facts);
/* If `decision` is a REFUSE or WAIT, applies the permit that overrides it, if there is one (join_permits.c). */
struct join_decision join_apply_permits(const struct join_facts *facts, struct join_decision decision);

/* Returns this set's cluster according to --expect-cluster-id, else the record; 0 if neither names one. */
struct cluster_id join_known_cluster(const struct join_facts *facts);

/* Returns true if the record's members are of our set. In Kubernetes their slots have the StatefulSet's name. Machines
 * have arbitrary names, so there our own must be recorded. */
bool join_record_knows_our_set(const struct join_facts *facts);

/* Returns true if our volume is empty and no other slot is known to hold the recorded cluster's data. The permit
 * forget= then applies: it does not affect members outside the set. */
bool join_set_has_no_data(const struct join_facts *facts);
/* Likewise, and there is no member outside the set. Only then does a message advise giving the cluster up. */
bool join_may_forget(const struct join_facts *facts);

enum live_cluster join_cluster_state(const struct join_facts *facts);
/* Returns true if the view holds a linearizable member list of `cluster`. */
bool join_has_list_of(const struct join_facts *facts, struct cluster_id cluster);

bool join_is_on_our_host(const struct join_facts *facts, const char *url);

/* Returns true if the WAL's member is marked as removed in usher.json. */
bool join_data_is_stale(const struct join_facts *facts);

/* Returns true if the member's peer URLs equal ours, or resolve to the same address. */
bool join_is_here(const struct join_facts *facts, const struct member *member);

/* Returns true if an endpoint responds with our WAL's IDs, so that one of the two volumes is a copy. Two etcds with one
 * ID corrupt the cluster (measured: the real member's streams drop, and the clone dies in a tocommit panic).
 * facts->view must not be NULL. */
bool join_copy_responds(const struct join_facts *facts);

/* G6: the set record is not known to be ours (join_foreign.c). */
bool join_object_to_owner(const struct join_facts *facts, struct join_decision *out);
/* G4: data of another cluster or slot is neither started nor archived without a permit (join_foreign.c). */
bool join_object_to_foreign(const struct join_facts *facts, struct join_decision *out);
/* G7: the cluster at our own headless Service is not known to be ours (join_unproven.c). */
bool join_object_to_unproven(const struct join_facts *facts, struct join_decision *out);
/* Decides this member's part in a restore request that is in progress (join_restore.c). */
bool join_follows_restore(const struct join_facts *facts, struct join_decision *out);
/* B1: decides what happens to this volume when the set replaces its cluster with a snapshot (join_restore.c). */
bool join_follows_restore_permit(const struct join_facts *facts, struct join_decision *out);
/* D4: an empty volume in a set that has migrated away. An operator decides whether it bootstraps or rejoins
 * (join_foreign.c). */
bool join_object_to_return(const struct join_facts *facts, struct join_decision *out);

/* J1 to J4: the data directory holds a WAL with IDs. */
struct join_decision join_with_ids(const struct join_facts *facts);
/* J9 to J16: the data directory is empty. */
struct join_decision join_without_data(const struct join_facts *facts);
/* Runs the checks before an ADD, except those of versions (join_before_add.c). */
bool join_object_to_add(const struct join_facts *facts, struct join_decision *out);
/* Returns true if a member is older than etcd 3.4 and so has no learners: a new member votes immediately. */
bool join_adds_a_voter(const struct join_facts *facts);
/* Objects while etcd's trial start is pending or has failed. Checked before an ADD, and before a lost member is
 * removed. */
bool join_object_to_etcd(const struct join_facts *facts, struct join_decision *out);
/* Objects with a WAIT if our peer URL resolves to another member. Such a URL is never registered or given to etcd. */
bool join_own_url_is_held(const struct join_facts *facts, struct join_decision *out);
/* Returns ARCHIVE, or REFUSE if the new data would not fit next to the archive. */
struct join_decision join_archive_or_refuse(const struct join_facts *facts, enum reason reason);

/* -- join_versions.c: incompatible etcd versions -- */
/* J10, J11, J13: checks whether our etcd version may join. Unknown versions raise no objection. */
bool join_object_to_versions(const struct join_facts *facts, struct join_decision *out);
/* J3: checks whether our member may start with its data as this version. Applies only if the cluster is reachable
 * (I10). */
bool join_object_to_start(const struct join_facts *facts, struct join_decision *out);

/* Returns why our etcd would exit on its own WAL, or REASON_UNKNOWN if no problem was seen. */
enum reason join_log_problem(const struct join_facts *facts);
