#include "join_needs.h"

#include "bootstrap_peers.h"
#include "usher/cluster/record_restore.h"

static bool always(const struct join_facts *facts, const struct join_decision *decision)
{
    (void)facts, (void)decision;
    return true;
}

/* --- Without a quorum, or with a member that may be dead --- */
/* True if there is no data that etcd could start with, so that this pod depends on other members. */
static bool has_to_join(const struct join_facts *facts, const struct join_decision *decision)
{
    return facts->wal.state == WAL_NONE || facts->wal.state == WAL_REMAINS ||
           (facts->wal.state == WAL_IDS && member_id_equals(facts->volume.left.member, facts->wal.member)) ||
           decision->reason == REASON_OLDER_THAN_RECORD || decision->reason == REASON_RESTORE_HELD_UP;
}

/* A ready pod means that a cluster exists, even if we cannot reach it. */
static bool needs_stateful_set(const struct join_facts *facts, const struct join_decision *decision)
{
    bool lacks_quorum = facts->view->live != LIVE_REACHABLE && facts->view->live != LIVE_UNKNOWN;
    bool has_record = facts->record->state != RECORD_UNKNOWN && facts->record->state != RECORD_UNREADABLE;

    if (decision->reason == REASON_CLUSTER_UNPROVEN)
        return facts->has_api;
    return facts->has_api && lacks_quorum && has_record && has_to_join(facts, decision);
}

/* J9: one member's local list shows whether the cluster is waiting for this empty volume. */
static bool needs_local_list(const struct join_facts *facts, const struct join_decision *decision)
{
    (void)decision;
    return facts->wal.state == WAL_NONE && facts->view->live == LIVE_NO_QUORUM;
}

/* J3, J13: our entry has started, and no endpoint responds with its ID. An etcd may still run with it. */
static bool needs_our_connectivity(const struct join_facts *facts, const struct join_decision *decision)
{
    struct our_entry entry = our_entry_find(facts);

    (void)decision;
    return entry.state == OUR_ENTRY_STARTED &&
           cluster_view_find_endpoint(facts->view, facts->view->cluster, entry.member->id) == NULL;
}

/* The learner that blocks us has been down for long enough to be removed. */
static bool needs_learner_connectivity(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->reason == REASON_LEARNER_BEFORE_US && facts->learner_gone_ms >= JOIN_LEARNER_GONE_MS;
}

/* --- Before a bootstrap --- */
static bool needs_other_agents(const struct join_facts *facts, const struct join_decision *decision)
{
    return !set_record_is_restoring(facts->record) &&
           (bootstrap_peers_ports_are_unclear(facts) || bootstrap_peers_would_bootstrap(decision));
}

/* This empty volume waits, but another agent may be about to bootstrap. Asking the other agents includes this fact. */
static bool needs_candidacy(const struct join_facts *facts, const struct join_decision *decision)
{
    return !set_record_is_restoring(facts->record) && facts->wal.state == WAL_NONE &&
           facts->view->live == LIVE_UNREACHABLE && !needs_other_agents(facts, decision);
}

/* --- Before a restore --- */
/* A member that was declared lost may have returned during the trial, with newer data. Nothing waits for its stop. */
static bool needs_lost_revision(const struct join_facts *facts, const struct join_decision *decision)
{
    const struct restore_request *request = &facts->record->restore;

    if (decision->action != JOIN_BEGIN_RESTORE || !join_bootstraps_restore(facts) || request->accepts_newer_data)
        return false;
    for (size_t i = 0; i < request->member_count; i++)
        if (request->members[i].is_lost && !request->members[i].has_stopped)
            return true;
    return false;
}

/* An empty cluster must not replace one that the start plan is already restoring. */
static bool needs_plan(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->reason == REASON_BOOTSTRAP && facts->has_plan && !join_bootstraps_restore(facts);
}

static bool needs_snapshot(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->reason == REASON_SNAPSHOT_COMES && !join_bootstraps_restore(facts);
}

/* The permit restore= is about to make the record abandon its cluster. */
static bool needs_other_pods(const struct join_facts *facts, const struct join_decision *decision)
{
    (void)facts;
    return decision->action == JOIN_FORGET && decision->reason == REASON_RESTORE_BEGINS;
}

/* The other cluster may be the result of a restore at another site. */
static bool needs_successor(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->reason == REASON_CLUSTERS_DISAGREE && facts->record->state == RECORD_CLUSTER &&
           !join_bootstraps_restore(facts);
}

/* --- Before a start, or a member add --- */
static bool would_add(const struct join_facts *facts, const struct join_decision *decision)
{
    (void)facts;
    return decision->action == JOIN_ADD;
}

/* A pod's command line and a process's environment never change, so one successful read is enough. */
static bool needs_quota(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->action == JOIN_ADD && facts->quota_bytes == 0;
}

static bool would_start_joining(const struct join_facts *facts, const struct join_decision *decision)
{
    (void)facts;
    return decision->action == JOIN_START_JOINING;
}

/* A single voter keeps dialing the second one. If we added that member ourselves, clients are waiting for it. */
static bool needs_peer_dial(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->reason == REASON_START_AWAITED && facts->settings.peer_urls.count > 0 &&
           !member_id_equals(facts->volume.join_record.member, decision->target);
}

static bool needs_log(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->action == JOIN_START && facts->log == WAL_COMPAT_UNKNOWN;
}

/* The member list must not change for an etcd that cannot start. */
static bool needs_trial(const struct join_facts *facts, const struct join_decision *decision)
{
    (void)facts;
    return decision->action == JOIN_ADD || decision->reason == REASON_REPLACE_LOST;
}

/* Without learner support, we vote as soon as we are added. */
static bool needs_sync(const struct join_facts *facts, const struct join_decision *decision)
{
    (void)facts;
    return decision->reason == REASON_ADD_VOTER;
}

static bool (*const is_needed[JOIN_FACT_COUNT])(const struct join_facts *, const struct join_decision *) = {
    [JOIN_FACT_STATEFUL_SET] = needs_stateful_set,
    [JOIN_FACT_LOCAL_LIST] = needs_local_list,
    [JOIN_FACT_VERSIONS] = always,
    [JOIN_FACT_OUR_CONNECTIVITY] = needs_our_connectivity,
    [JOIN_FACT_TIMES] = always,
    [JOIN_FACT_LEARNER_CONNECTIVITY] = needs_learner_connectivity,
    [JOIN_FACT_CANDIDACY] = needs_candidacy,
    [JOIN_FACT_OTHER_AGENTS] = needs_other_agents,
    [JOIN_FACT_LOST_REVISION] = needs_lost_revision,
    [JOIN_FACT_PLAN] = needs_plan,
    [JOIN_FACT_SNAPSHOT] = needs_snapshot,
    [JOIN_FACT_OTHER_PODS] = needs_other_pods,
    [JOIN_FACT_SUCCESSOR] = needs_successor,
    [JOIN_FACT_QUOTA] = needs_quota,
    [JOIN_FACT_URL_HOLDER] = would_start_joining,
    [JOIN_FACT_PEER_DIAL] = needs_peer_dial,
    [JOIN_FACT_REACHABILITY] = would_add,
    [JOIN_FACT_URL_LISTENER] = would_add,
    [JOIN_FACT_LOG] = needs_log,
    [JOIN_FACT_V2_KEYS] = would_add,
    [JOIN_FACT_TRIAL] = needs_trial,
    [JOIN_FACT_PROXY] = would_add,
    [JOIN_FACT_SYNC] = needs_sync,
};

struct join_need join_next_need(const struct join_facts *facts, enum join_fact last)
{
    const struct join_decision decision = join_decide(facts);

    for (enum join_fact fact = last + 1; fact < JOIN_FACT_COUNT; fact++)
        if (is_needed[fact](facts, &decision))
            return (struct join_need){fact, decision};
    return (struct join_need){JOIN_FACT_NONE, decision};
}
