#include "usher/member/messages/message.h"

#include <inttypes.h>

#include "usher/cluster/cluster_view.h"

void message_add_hex(struct bounded_text *text, const char *before, uint64_t id)
{
    if (id != 0)
        bounded_text_printf(text, "%s%" PRIx64, before, id);
}

static bool has_text(const char *text) { return text != NULL && text[0] != '\0'; }

static const char *live_text(const struct cluster_view *view)
{
    switch (view->live) {
    case LIVE_UNREACHABLE: return "no endpoint responds";
    case LIVE_NO_QUORUM:
        if (view->access != REASON_UNKNOWN)
            return reason_sentence(view->access);
        return cluster_view_any_reachable(view) ? "an endpoint responds, but no linearizable read succeeded"
                                                : "no endpoint responds, and some could not be checked";
    case LIVE_REACHABLE: return "the cluster has quorum";
    case LIVE_UNKNOWN: break;
    }
    return "the cluster has not been checked yet";
}

static const char *endpoint_state_text(enum endpoint_state state)
{
    static const char *const texts[] = {
        [ENDPOINT_UNKNOWN] = "unknown",     [ENDPOINT_UNREACHABLE] = "unreachable",
        [ENDPOINT_NO_QUORUM] = "no quorum", [ENDPOINT_LEARNER] = "learner",
        [ENDPOINT_SERVING] = "serving",     [ENDPOINT_REFUSES] = "running, but requests fail",
    };

    return texts[(size_t)state < sizeof texts / sizeof texts[0] ? state : ENDPOINT_UNKNOWN];
}

void message_add_endpoints(struct bounded_text *text, const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count && i < 8; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        bounded_text_printf(text, "%s%s: %s", i == 0 ? "" : "; ", endpoint->address,
                            endpoint_state_text(endpoint->state));
        message_add_hex(text, ", member ", endpoint->member.value);
        message_add_hex(text, " of cluster ", endpoint->cluster.value);
        if (endpoint->version[0] != '\0')
            bounded_text_printf(text, ", etcd %.32s", endpoint->version);
        if (endpoint->problem[0] != '\0' && (endpoint->state != ENDPOINT_SERVING || endpoint->access != REASON_UNKNOWN))
            bounded_text_printf(text, " (%.160s)", endpoint->problem);
    }
}

static void add_seen_disk(struct bounded_text *text, const struct join_facts *facts,
                          const struct message_details *details)
{
    if (text->length_bytes > 0)
        bounded_text_add_c(text, "; ");
    switch (facts->wal.state) {
    case WAL_IDS:
        message_add_hex(text, "local data of member ", facts->wal.member.value);
        message_add_hex(text, " of cluster ", facts->wal.cluster.value);
        break;
    case WAL_NONE:
        bounded_text_add_c(text, has_text(details->data_dir_detail) ? "no data" : "an empty data directory");
        break;
    case WAL_REMAINS: bounded_text_add_c(text, "member/snap without a WAL"); break;
    case WAL_TORN:
    case WAL_UNREADABLE:
        bounded_text_printf(text, "%s", details->wal_problem != NULL ? details->wal_problem : "unreadable data");
        break;
    case WAL_UNKNOWN: bounded_text_add_c(text, "the data directory was not read"); break;
    }
    if (facts->volume.is_of_other_slot == TRI_YES)
        bounded_text_printf(text, " on the volume of \"%s\"", facts->volume.owner_slot);
    if (has_text(details->data_dir_detail))
        bounded_text_printf(text, " (%s)", details->data_dir_detail);
}

static void add_seen_record(struct bounded_text *text, const struct join_facts *facts,
                            const struct message_details *details)
{
    const struct set_record *record = facts->record;

    if (record == NULL || record->state == RECORD_NOT_CONFIGURED)
        return;
    if (record->state == RECORD_UNREADABLE)
        bounded_text_printf(text, "; the set record cannot be read (%s)",
                            details->record_problem != NULL ? details->record_problem : "?");
    else if (record->state == RECORD_CLAIMED)
        bounded_text_printf(text, "; the set record has a bootstrap claim by \"%s\" (nonce %s%s%s)", record->claim.slot,
                            record->claim.nonce, record->claim.time[0] != '\0' ? ", " : "", record->claim.time);
    else if (record->state == RECORD_CLUSTER)
        message_add_hex(text, "; the set record names cluster ", record->cluster.value);
    else
        bounded_text_add_c(text, "; the set record is empty");
}

static void add_connectivity(struct bounded_text *text, enum reason reason, enum peer_connectivity connectivity)
{
    if (reason != REASON_LOST_UNPROVEN && reason != REASON_LOST_UNPROVEN_WAIT)
        return;
    bounded_text_printf(
        text, ". State of that member: %s",
        connectivity == CONNECTIVITY_CONNECTED ? "a voter still reports a peer connection to it"
        : connectivity == CONNECTIVITY_DISCONNECTED
            ? "a quorum of voters reports it as disconnected, but the set record does not assign it to this pod"
            : "the peer connection metrics of a quorum of voters could not be read twice");
}

/* Names the address of the copy that prevents the start, so that the operator can find it. */
static void add_running_copy(struct bounded_text *text, const struct join_facts *facts,
                             const struct join_decision *decision)
{
    const struct endpoint_view *copy = NULL;
    const struct member *listed = NULL;

    if (facts->view == NULL || facts->wal.state != WAL_IDS || decision->action != JOIN_REFUSE)
        return;
    copy = cluster_view_find_endpoint(facts->view, facts->wal.cluster, facts->wal.member);
    if (facts->view->live == LIVE_REACHABLE && cluster_id_equals(facts->view->cluster, facts->wal.cluster))
        listed = member_list_find(&facts->view->list, facts->wal.member);
    if (copy != NULL)
        bounded_text_printf(text, "; that member is running at %s", copy->address);
    else if ((decision->reason == REASON_ENTRY_ELSEWHERE || decision->reason == REASON_COPY_CONNECTED) &&
             listed != NULL && listed->peer_urls.count > 0)
        bounded_text_printf(text, "; the member list has it at %s", listed->peer_urls.url[0]);
}

/* Warn when the first newer member joins: the cluster version rises once the last older member has left. */
static void add_newer_version(struct bounded_text *text, const struct join_facts *facts,
                              const struct join_decision *decision)
{
    struct version_range members;
    char theirs[VERSION_BYTES];

    if (decision->action != JOIN_ADD || facts->view == NULL)
        return;
    member_versions(facts->view, &members);
    if (!version_is_known(members.lowest) || version_parse(facts->etcd_version).minor <= members.lowest.minor)
        return;
    version_text(members.lowest, theirs, sizeof theirs);
    bounded_text_printf(text,
                        "; this pod runs etcd %.32s and another member runs %s: the upgrade cannot be rolled back once "
                        "the last older member has left",
                        facts->etcd_version, theirs);
}

/* Names the bootstrap member, and why it is chosen. Both names are shown, because they are case-sensitive. */
static void add_bootstrap_member(struct bounded_text *text, const struct join_facts *facts)
{
    if (facts->bootstrap.bootstrapper[0] != '\0')
        bounded_text_printf(text, "; %s comes before this member in --endpoints", facts->bootstrap.bootstrapper);
    else if (facts->settings.bootstrap == BOOTSTRAP_ONCE)
        bounded_text_printf(text, "; the bootstrap member is \"%s\", and this member is \"%s\"",
                            facts->settings.bootstrap_once_name, facts->settings.name);
    else
        bounded_text_printf(text, "; the first pod, %s-%lld, bootstraps the cluster", facts->set.name,
                            (long long)facts->set.start);
}

void message_add_seen(struct bounded_text *text, const struct join_facts *facts, const struct join_decision *decision,
                      const struct message_details *details)
{
    if (has_text(details->wait_details))
        bounded_text_add_c(text, details->wait_details);
    add_seen_disk(text, facts, details);
    add_seen_record(text, facts, details);
    message_add_hex(text, "; --expect-cluster-id is ", facts->settings.expected_cluster.value);
    message_add_hex(text, "; another member's volume holds cluster ", facts->bootstrap.remembered.value);
    if (facts->bootstrap.unresponsive[0] != '\0')
        bounded_text_printf(text, "; the agent port of %s accepted a connection but did not respond",
                            facts->bootstrap.unresponsive);
    if (facts->bootstrap.has_older_volume)
        bounded_text_printf(
            text, "; the volume of %s-%lld is older than this pod's, and its agent has not reported what it holds",
            facts->set.name, (long long)facts->bootstrap.older_ordinal);
    if (facts->bootstrap.rival[0] != '\0')
        bounded_text_printf(text, "; the agent at %s would also bootstrap a cluster", facts->bootstrap.rival);
    add_running_copy(text, facts, decision);
    if (facts->etcd_runs_here == TRI_UNKNOWN)
        bounded_text_add_c(text,
                           "; cannot determine whether etcd is running at --local-endpoint (does its name resolve?)");
    if (facts->view != NULL) {
        bounded_text_printf(text, "; %s%s", live_text(facts->view), facts->view->endpoint_count > 0 ? " [" : "");
        message_add_endpoints(text, facts->view);
        bounded_text_add_c(text, facts->view->endpoint_count > 0 ? "]" : "");
    }
    if (!has_text(details->wait_details))
        message_add_hex(text, "; affected member: ", decision->target.value);
    add_connectivity(text, decision->reason, facts->our_connectivity);
    if (decision->reason == REASON_VERSION_TOO_NEW || decision->reason == REASON_VERSION_NEEDS_PATCH ||
        decision->reason == REASON_VERSION_TOO_OLD)
        bounded_text_printf(text, "; this pod runs etcd %.32s", facts->etcd_version);
    if (decision->reason == REASON_VERSION_TOO_NEW)
        bounded_text_printf(text, ", which requires all members to run 3.%u or later",
                            version_parse(facts->etcd_version).minor - 1);
    if (decision->reason == REASON_NOT_THE_ONE)
        add_bootstrap_member(text, facts);
    add_newer_version(text, facts, decision);
    if (decision->reason == REASON_ADD_VOTER) /* an even number tolerates no more failures than one voter fewer */
        bounded_text_printf(text, "; %zu of the voters may fail after this change",
                            member_list_voter_count(&facts->view->list) / 2);
    if (has_text(details->state_file_problem))
        bounded_text_printf(text, ". usher.json: %s", details->state_file_problem);
}
