/* Preflight checks of the existing cluster: whether it accepts a new member now, and version compatibility. */
#include <string.h>

#include "preflight_rows.h"
#include "usher/cluster/cluster_view.h"
#include "usher/cluster/known_bad.h"
#include "usher/cluster/quorum.h"
#include "usher/etcd_releases.h"

enum { SNAPSHOT_ENTRIES = 10000 }; /* etcd's default --snapshot-count since 3.6 */

static bool no_member_responds(const struct preflight_facts *facts, struct finding *finding)
{
    const struct cluster_view *view = facts->join->view;

    if (cluster_view_has_unresolved_name(view))
        preflight_replace_fix(
            finding,
            "check the host names for typos, also in their domain, and check that they resolve in this site's DNS");
    return (view->live == LIVE_UNREACHABLE || view->live == LIVE_NO_QUORUM) && view->access == REASON_UNKNOWN &&
           !cluster_view_any_reachable(view);
}

static bool has_no_quorum(const struct preflight_facts *facts)
{
    const struct cluster_view *view = facts->join->view;

    return view->live == LIVE_NO_QUORUM && view->access == REASON_UNKNOWN && cluster_view_any_reachable(view);
}

static bool access_is_denied(const struct preflight_facts *facts, struct finding *finding)
{
    return preflight_use_reason(finding, facts->join->view->access);
}

/* The objections to an empty volume that concern this pod's paths, state file and set record, or a restore. */
static const enum reason local_objections[] = {
    REASON_FACTS_INCOMPLETE, REASON_ETCD_LIVES_UNPLANNED,    REASON_POD_WAS_REMOVED,   REASON_REJOIN_NEVER,
    REASON_DATA_DIR_MISSING, REASON_DATA_DIR_NOT_MOUNTED,    REASON_DATA_DIR_UNLISTED, REASON_WAL_ELSEWHERE,
    REASON_WAL_IS_MOUNT,     REASON_FOREIGN_CLUSTER,         REASON_FOREIGN_SLOT,      REASON_FOREIGN_RECORD,
    REASON_OWNER_UNPROVEN,   REASON_FORGOTTEN_CLUSTER,       REASON_FORGOTTEN_ANSWERS, REASON_CLUSTER_UNPROVEN,
    REASON_MOVED_AWAY,       REASON_RECORD_UNREAD,           REASON_NOTES_UNREADABLE,  REASON_TWO_ENTRIES,
    REASON_RESTORE_AWAITED,  REASON_RESTORE_AWAITS_SITE,     REASON_RESTORE_BEGINS,    REASON_RESTORE_CHANGED,
    REASON_RESTORE_HELD_UP,  REASON_RESTORE_NOTHING_TO_JOIN, REASON_RESTORE_OLDER,     REASON_RESTORE_SITE_RUNS,
    REASON_RESTORE_STOPPING, REASON_RESTORE_TRYING,          REASON_RESTORE_UNSAID,    REASON_RESTORE_UNUSABLE,
};

static bool is_local_objection(enum reason reason)
{
    for (size_t i = 0; i < sizeof local_objections / sizeof local_objections[0]; i++)
        if (local_objections[i] == reason)
            return true;
    return false;
}

/* Reports what `init` would say about this pod's data, volume and record. It is only a note if the wait ends by itself.
 * Objections about the cluster have their own rows here, which cover all members. */
static bool init_would_not_join(const struct preflight_facts *facts, struct finding *finding)
{
    const struct join_decision *decision = &facts->decision;
    bool is_ours = facts->join->wal.state != WAL_NONE || is_local_objection(decision->reason);

    if (!reason_needs_action(decision->reason))
        finding->severity = SEVERITY_NOTE;
    return (decision->action == JOIN_REFUSE || decision->action == JOIN_WAIT ||
            decision->action == JOIN_HOLD_REMOVED) &&
           is_ours && preflight_list(facts) != NULL && decision->reason != REASON_CLUSTERS_DISAGREE &&
           preflight_use_reason(finding, decision->reason);
}

static bool init_would_remove(const struct preflight_facts *facts, struct finding *finding)
{
    const struct member_list *list = preflight_list(facts);
    const struct member *target = list == NULL ? NULL : member_list_find(list, facts->decision.target);

    if (facts->decision.action != JOIN_REMOVE || target == NULL)
        return false;
    finding->about = 1U << (unsigned)(target - list->members);
    return true;
}

static bool clusters_disagree(const struct preflight_facts *facts)
{
    const struct cluster_view *view = facts->join->view;

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (!view->endpoints[i].is_remembered && cluster_id_differs(view->endpoints[i].cluster, view->cluster))
            return true;
    return facts->decision.reason == REASON_CLUSTERS_DISAGREE;
}

static bool was_given(const struct preflight_facts *facts, const char *address)
{
    for (size_t i = 0; i < facts->given_count; i++)
        if (url_equals(facts->given[i], address))
            return true;
    return false;
}

/* A member that does not respond at its own URL is reported by another row. */
bool preflight_is_vacant(const struct preflight_facts *facts, const struct endpoint_view *endpoint)
{
    const struct member_list *list = preflight_list(facts);

    if (list == NULL || endpoint->is_remembered || !was_given(facts, endpoint->address) ||
        (endpoint->state != ENDPOINT_UNREACHABLE && endpoint->state != ENDPOINT_REFUSES))
        return false;
    return member_list_find_by_client_url(list, endpoint->address) == NULL;
}

static bool an_endpoint_is_vacant(const struct preflight_facts *facts)
{
    const struct cluster_view *view = facts->join->view;
    size_t i = 0;

    while (i < view->endpoint_count && !preflight_is_vacant(facts, &view->endpoints[i]))
        i++;
    return i < view->endpoint_count;
}

/* --- versions ----------------------------------------------------------------------------------------------------- */
static enum version_conflict conflict(const struct preflight_facts *facts)
{
    return preflight_list(facts) != NULL ? join_version_conflict(facts->join) : VERSION_CONFLICT_NONE;
}

/* If the members are very old, do not advise running their version here. */
static bool is_too_new(const struct preflight_facts *facts, struct finding *finding)
{
    struct version_range members;

    member_versions(facts->join->view, &members);
    if (version_is_known(members.lowest) && !etcd_has(members.lowest, ETCD_HAS_LEARNERS))
        preflight_replace_fix(finding, "first upgrade members older than 3.3 to 3.3 in place, one at a time. To join a "
                                       "3.3 cluster, run etcd 3.4 here (docs/from-old-etcd.md)");
    return conflict(facts) == VERSION_TOO_NEW;
}

static bool is_too_old(const struct preflight_facts *facts) { return conflict(facts) == VERSION_TOO_OLD; }

static bool needs_patch(const struct preflight_facts *facts) { return conflict(facts) == VERSION_NEEDS_PATCH; }

static bool versions_are_compatible(const struct preflight_facts *facts)
{
    return conflict(facts) == VERSION_CONFLICT_NONE;
}

static bool single_voter_is_too_old(const struct preflight_facts *facts)
{
    return preflight_list(facts) != NULL && !member_id_is_known(facts->ours) &&
           join_single_voter_is_too_old(facts->join);
}

static bool is_one_newer(const struct preflight_facts *facts)
{
    struct version_range members;

    member_versions(facts->join->view, &members);
    return versions_are_compatible(facts) && version_is_known(members.lowest) &&
           version_parse(facts->join->etcd_version).minor > members.lowest.minor;
}

static bool needs_newer_patch(const struct preflight_facts *facts, size_t member)
{
    struct etcd_version theirs = version_parse(facts->join->view->list.members[member].version);

    return version_is_known(theirs) && theirs.minor < version_parse(facts->join->etcd_version).minor &&
           !etcd_has(theirs, ETCD_READY_FOR_NEXT);
}

/* A new member replays the whole log until the leader has taken a Raft snapshot, and only a member's volume shows which
 * version wrote that log. If a member with our version is running, it has already replayed it. */
static bool log_may_be_too_old(const struct preflight_facts *facts)
{
    const struct cluster_view *view = facts->join->view;
    const struct endpoint_view *leader = cluster_view_leader(view);
    struct etcd_version ours = version_parse(facts->join->etcd_version);
    struct version_range members;

    (void)member_versions(view, &members);
    return leader != NULL && leader->raft_index > 0 && leader->raft_index <= SNAPSHOT_ENTRIES &&
           versions_are_compatible(facts) && etcd_has(ours, ETCD_NEEDS_V3_MEMBERS) &&
           !etcd_has(ours, ETCD_SKIPS_V2_MEMBERS) && version_is_known(members.highest) &&
           !etcd_has(members.highest, ETCD_NEEDS_V3_MEMBERS);
}

/* The bugs that the sidecar logs as warnings. A migration also defragments. */
static bool has_known_bug(const char *version)
{
    return known_bad_etcd(version) != NULL || known_defrag_bug_etcd(version) != NULL;
}

static bool has_known_fault(const struct preflight_facts *facts, size_t member)
{
    return has_known_bug(facts->join->view->list.members[member].version);
}

static bool is_known_bad(const struct preflight_facts *facts, struct finding *finding)
{
    finding->about = preflight_matching_members(facts, has_known_fault);
    return finding->about != 0 || has_known_bug(facts->join->etcd_version);
}

static bool downgrade_is_on(const struct preflight_facts *facts)
{
    return preflight_list(facts) != NULL && facts->join->downgrade_to[0] != '\0';
}

static bool a_proxy_applies(const struct preflight_facts *facts) { return facts->join->proxied.variable[0] != '\0'; }

static bool has_v2_keys(const struct preflight_facts *facts) { return facts->join->has_v2_keys == TRI_YES; }

static bool version_is_not_given(const struct preflight_facts *facts)
{
    return preflight_list(facts) != NULL && !version_is_known(version_parse(facts->join->etcd_version));
}

/* With a known version, the rows on version conflicts apply instead. */
static bool may_lack_learners(const struct preflight_facts *facts)
{
    struct version_range members;

    member_versions(facts->join->view, &members);
    return version_is_not_given(facts) && version_is_known(members.lowest) &&
           !etcd_has(members.lowest, ETCD_HAS_LEARNERS);
}

/* --- members ------------------------------------------------------------------------------------------------------ */
static bool is_full(const struct preflight_facts *facts)
{
    const struct cluster_view *view = facts->join->view;

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].no_space.count > 0)
            return true;
    return false;
}

static bool is_corrupt(const struct preflight_facts *facts)
{
    const struct cluster_view *view = facts->join->view;

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].is_corrupt)
            return true;
    return false;
}

static const struct member *member_at(const struct preflight_facts *facts, size_t member)
{
    return &facts->join->view->list.members[member];
}

static bool is_closed_to_clients(const struct preflight_facts *facts, size_t member)
{
    return !preflight_member_responds(facts, member) &&
           (preflight_peer_url_responds(facts, member) || facts->health.is_healthy[member]);
}

/* If only its peer URL responds, and the leader could not be asked about it, its health is unknown. */
static bool is_unhealthy_voter(const struct preflight_facts *facts, size_t member)
{
    return !member_at(facts, member)->is_learner && !facts->health.is_healthy[member] &&
           !is_closed_to_clients(facts, member);
}

/* etcd requires only a peer connection to each voter, which an unhealthy one that still responds may have. */
static bool is_unresponsive_voter(const struct preflight_facts *facts, size_t member)
{
    return is_unhealthy_voter(facts, member) && !preflight_member_responds(facts, member);
}

static bool is_unstarted_learner(const struct preflight_facts *facts, size_t member)
{
    return member_at(facts, member)->is_learner && !member_is_started(member_at(facts, member));
}

static bool is_started_learner(const struct preflight_facts *facts, size_t member)
{
    return member_at(facts, member)->is_learner && member_is_started(member_at(facts, member));
}

/* True if some voter would accept the member add anyway: each decides for itself, and the join tries all in turn. */
static bool add_is_accepted_anyway(const struct preflight_facts *facts)
{
    const struct member_list *list = preflight_list(facts);
    size_t available = 0, voters = 0;
    bool some_add_by_quorum = false;

    for (size_t i = 0; list != NULL && i < list->count; i++) {
        if (list->members[i].is_learner)
            continue;
        voters++;
        available += is_unhealthy_voter(facts, i) ? 0 : 1;
        some_add_by_quorum |= preflight_member_responds(facts, i) &&
                              etcd_has(version_parse(list->members[i].version), ETCD_ADDS_BY_QUORUM);
    }
    return some_add_by_quorum && available >= quorum_size(voters + 1);
}

static bool add_needs_all_voters(const struct preflight_facts *facts) { return !add_is_accepted_anyway(facts); }

static bool no_voter_blocks_the_add(const struct preflight_facts *facts)
{
    return add_is_accepted_anyway(facts) || preflight_matching_members(facts, is_unresponsive_voter) == 0;
}

static bool has_our_name(const struct preflight_facts *facts, size_t member)
{
    return strcmp(member_at(facts, member)->name, facts->join->settings.name) == 0;
}

static bool we_are_a_member(const struct preflight_facts *facts) { return member_id_is_known(facts->ours); }

static bool is_bitnami(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].settings.is_bitnami;
}

static bool has_unknown_manager(const struct preflight_facts *facts, size_t member)
{
    return preflight_member_responds(facts, member) && !facts->members[member].has_agent && !is_bitnami(facts, member);
}

static const struct preflight_row rows[] = {
    {SEVERITY_STOP, "no-cluster", WHEN(.custom = no_member_responds), SEEN_ENDPOINTS,
     .sentence = "no etcd member responds at the given endpoints",
     .fix = "check that the cluster's members are running:",
     .paste = "etcdctl endpoint status --cluster --write-out=table"},
    {SEVERITY_STOP, "no-quorum", WHEN(.holds = has_no_quorum), SEEN_ENDPOINTS,
     .sentence = "the cluster has no quorum, so it cannot add a member",
     .fix = "start the voters that are down. To see which members respond:",
     .paste = "etcdctl endpoint status --cluster --write-out=table"},
    {SEVERITY_STOP, "kept-out", WHEN(.custom = access_is_denied), SEEN_ENDPOINTS, .sentence = NULL},
    {SEVERITY_STOP, NULL, WHEN(.holds = clusters_disagree), SEEN_ENDPOINTS, .reason = REASON_CLUSTERS_DISAGREE,
     .command = COMMAND_ENDPOINTS},
    {SEVERITY_STOP, NULL, WHEN(.custom = is_too_new), SEEN_VERSIONS, .reason = REASON_VERSION_TOO_NEW,
     .command = COMMAND_IMAGE_TAG},
    {SEVERITY_STOP, NULL, WHEN(.holds = needs_patch), SEEN_VERSIONS, .reason = REASON_VERSION_NEEDS_PATCH},
    {SEVERITY_STOP, NULL, WHEN(.holds = is_too_old), SEEN_VERSIONS, .reason = REASON_VERSION_TOO_OLD,
     .command = COMMAND_IMAGE_TAG},
    {SEVERITY_STOP, NULL, WHEN(.holds = single_voter_is_too_old), SEEN_VERSIONS,
     .reason = REASON_SINGLE_MEMBER_TOO_OLD},
    {SEVERITY_STOP, NULL, WHEN(.holds = has_v2_keys), SEEN_VERSIONS, .reason = REASON_V2_KEYS},
    {SEVERITY_STOP, NULL, WHEN(.holds = a_proxy_applies), SEEN_JOIN, .reason = REASON_PEER_URL_PROXIED},
    {SEVERITY_STOP, NULL, WHEN(.holds = downgrade_is_on), SEEN_JOIN, .reason = REASON_DOWNGRADE_IS_ON,
     .command = COMMAND_CANCEL_DOWNGRADE},
    {SEVERITY_STOP, "alarm-no-space", WHEN(.holds = is_full), SEEN_ALARMS,
     .sentence = "etcd rejects writes: a NOSPACE alarm is active (database space exceeded)",
     .fix = "compact (this discards the key history), defragment, and disarm the alarm:",
     .command = COMMAND_DEFRAGMENT},
    {SEVERITY_STOP, "alarm-corrupt", WHEN(.holds = is_corrupt), SEEN_ALARMS,
     .sentence = "a CORRUPT alarm is active: a new member might receive corrupt data",
     .fix = "find the member whose hash differs, and replace it first:",
     .paste = "etcdctl endpoint hashkv --cluster --write-out=table"},
    {SEVERITY_STOP, NULL, WHEN(.holds = add_needs_all_voters, .any_member = is_unresponsive_voter), SEEN_MEMBERS,
     .reason = REASON_VOTER_AWAY, .command = COMMAND_REMOVE_MEMBER},
    {SEVERITY_STOP, "learner-never-started", WHEN(.any_member = is_unstarted_learner), SEEN_MEMBERS,
     .sentence = "a learner that never started blocks new members: etcd allows one learner at a time",
     .fix = "start that learner, or remove it:", .command = COMMAND_REMOVE_MEMBER},
    {SEVERITY_STOP, "init-waits", WHEN(.custom = init_would_not_join), SEEN_DATA_DIR, .sentence = NULL},
    {SEVERITY_WARN, "would-replace", WHEN(.custom = init_would_remove), SEEN_MEMBERS,
     .sentence = "this pod would remove an existing member and join as its replacement",
     .fix = "if that is not intended, give this pod its own peer URL and set record"},
    {SEVERITY_WARN, "voter-spared", WHEN(.holds = no_voter_blocks_the_add, .any_member = is_unhealthy_voter),
     SEEN_MEMBERS, .sentence = "a voter is unhealthy, so the cluster tolerates fewer failures during the migration",
     .fix = "restore that member's health. Only if it is permanently lost, remove it:",
     .command = COMMAND_REMOVE_MEMBER},
    {SEVERITY_WARN, NULL, WHEN(.any_member = is_started_learner), SEEN_MEMBERS, .reason = REASON_LEARNER_BEFORE_US,
     .paste = "etcdctl endpoint status --cluster --write-out=table"},
    {SEVERITY_WARN, "client-url-unreachable", WHEN(.any_member = is_closed_to_clients), SEEN_MEMBERS,
     .sentence = "the client URLs of some members are unreachable, so their status cannot be checked",
     .fix = "allow connections from here to their client URLs"},
    {SEVERITY_WARN, "version-early", WHEN(.holds = versions_are_compatible, .any_member = needs_newer_patch),
     SEEN_MEMBERS, .sentence = "etcd's upgrade guide requires newer patch releases before this minor version joins",
     .fix = "first upgrade every 3.5 member to " ETCD_3_5 " or later, and every 3.6 member to " ETCD_3_6 " or later"},
    {SEVERITY_WARN, "version-one-way", WHEN(.holds = is_one_newer), SEEN_VERSIONS,
     .sentence = "the migration cannot be rolled back after the last member with the older etcd has left",
     .fix = "to keep a rollback possible, run the cluster's version here:", .command = COMMAND_IMAGE_TAG},
    {SEVERITY_WARN, "log-may-be-too-old", WHEN(.holds = log_may_be_too_old), SEEN_VERSIONS,
     .sentence = "if etcd 3.5 bootstrapped the cluster, this pod's etcd may exit replaying its Raft log",
     .fix = "run etcd " ETCD_3_7 " or later here. Otherwise restart each existing member with --snapshot-count=1, "
            "write a key, and restart it without that flag"},
    {SEVERITY_WARN, "version-known-bad", WHEN(.custom = is_known_bad), SEEN_KNOWN_BUGS,
     .sentence = "an etcd version in use has a known bug that affects data or membership",
     .fix = "upgrade to a release that fixes the bug before you continue"},
    {SEVERITY_WARN, "other-chart", WHEN(.any_member = is_bitnami), SEEN_MEMBERS,
     .sentence = "these members use bitnami's Helm chart, which removes members that it does not manage",
     .fix = "add etcd-usher to the source first (docs/drop-in.md), or disable the chart's job and hook:",
     .paste = "--set preUpgradeJob.enabled=false,removeMemberOnContainerTermination=false"},
    {SEVERITY_NOTE, "other-changers", WHEN(.any_member = has_unknown_manager), SEEN_MEMBERS,
     .sentence = "not checked: whether other automation adds or removes these members, which have no agent",
     .fix = "look for jobs, hooks and operators, and disable them until the migration is complete:",
     .paste = "kubectl get jobs,cronjobs"},
    {SEVERITY_NOTE, "endpoint-vacant", WHEN(.holds = an_endpoint_is_vacant), SEEN_VACANT_ENDPOINTS,
     .sentence = "some of the given endpoints have no member",
     .fix = "no action is needed if a member will join there later. Otherwise correct --endpoints; this cluster is at:",
     .command = COMMAND_ENDPOINTS},
    {SEVERITY_NOTE, "version-not-told", WHEN(.holds = version_is_not_given), SEEN_VERSIONS,
     .sentence = "not checked: whether this pod's etcd version is compatible with the cluster",
     .fix = "specify the etcd version that will run here:", .command = COMMAND_ETCD_VERSION},
    {SEVERITY_NOTE, "version-lacks-learners", WHEN(.holds = may_lack_learners), SEEN_VERSIONS,
     .sentence = "a member is older than etcd 3.4, which introduced learners",
     .fix = "upgrade or migrate to etcd 3.4 (docs/from-old-etcd.md)"},
    {SEVERITY_NOTE, "name-shared", WHEN(.any_member = has_our_name), SEEN_MEMBERS,
     .sentence = "two members will have the same name", .fix = "in commands, identify them by member ID or host"},
    {SEVERITY_NOTE, "already-member", WHEN(.holds = we_are_a_member), SEEN_OUR_MEMBER,
     .sentence = "this pod is already a member"},
};
const struct preflight_table preflight_cluster_rows = {sizeof rows / sizeof rows[0], rows};
