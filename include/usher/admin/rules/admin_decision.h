/* Types and checks shared by the admin commands, such as `etcd-usher handover`. A command runs step by step, and
 * decides each step from a fresh poll (agent/admin/rules/README.md, Admin commands). */
#pragma once

#include "usher/cluster/admin_step.h"
#include "usher/cluster/alarms.h"
#include "usher/member/tasks/rules/cluster_facts.h"

/* True if a member of the view's cluster reports an alarm of this type. */
bool admin_has_alarm(const struct cluster_view *view, enum alarm_type type);

/* Checks what every admin command needs: a quorum, a leader and write permission. ADMIN_UNKNOWN = no objection. */
struct admin_decision admin_objection(const struct cluster_view *view);
/* Returns a leadership transfer to `to` with `reason`, or a refusal that names the leader if its etcd is too old. */
struct admin_decision admin_transfer_leader(const struct cluster_view *view, enum reason reason, struct member_id to);
/* The same, to the best successor of the current leader. Waits if no voter is healthy and caught up. */
struct admin_decision admin_replace_leader(const struct cluster_facts *facts, enum reason reason);
/* Decides the next step of `etcd-usher transfer-leader`. `to` is the new leader. If it is 0, the leadership moves from
 * `facts->ours` to any voter that is healthy and caught up. */
struct admin_decision transfer_leader_decide(const struct cluster_facts *facts, struct member_id to);

/* Resolves a command-line argument to a member. It may be a hex ID, a name, a client or peer URL, or the host of such a
 * URL: both sites of a migration may have an "etcd-0", but only one has "etcd-0.west.example". An ID or a URL takes
 * precedence over a name. Returns the number of matches, and writes *out_id if there is exactly one. */
size_t admin_find_member(const struct member_list *list, const char *argument, struct member_id *out_id);
/* True if `argument` is the member's name, one of its URLs, or the host of one. */
bool admin_member_matches(const struct member *member, const char *argument);
