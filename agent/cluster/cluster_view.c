#include "usher/cluster/cluster_view.h"

#include <string.h>

const struct endpoint_view *cluster_view_find_endpoint(const struct cluster_view *view, struct cluster_id cluster,
                                                       struct member_id id)
{
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (member_id_equals(endpoint->member, id) && !cluster_id_differs(endpoint->cluster, cluster))
            return endpoint;
    }
    return NULL;
}

bool cluster_view_calls_corrupt(const struct cluster_view *view, struct member_id id)
{
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        for (size_t k = 0; k < endpoint->corrupt.count; k++)
            if (endpoint->corrupt.members[k].value == id.value && !cluster_id_differs(endpoint->cluster, view->cluster))
                return true;
    }
    return false;
}

const struct member *cluster_view_corrupt_member(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->list.count; i++)
        if (cluster_view_calls_corrupt(view, view->list.members[i].id))
            return &view->list.members[i];
    return NULL;
}

bool cluster_view_may_vote(const struct cluster_view *view, struct cluster_id cluster, const struct member *learner)
{
    const struct endpoint_view *own_status = cluster_view_find_endpoint(view, cluster, learner->id);

    return learner->is_learner && member_is_started(learner) && (own_status == NULL || !own_status->is_learner);
}

bool cluster_view_any_reachable(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state != ENDPOINT_UNKNOWN && view->endpoints[i].state != ENDPOINT_UNREACHABLE)
            return true;
    return false;
}

bool cluster_view_has_unresolved_name(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (!view->endpoints[i].is_remembered && view->endpoints[i].reach == REACH_NO_NAME)
            return true;
    return false;
}

const char *cluster_view_remedy(const struct cluster_view *view, enum reason reason)
{
    bool is_about_silence = reason == REASON_ORDER_NO_QUORUM || reason == REASON_WAIT_FOR_CLUSTER;

    return is_about_silence && !cluster_view_any_reachable(view) && cluster_view_has_unresolved_name(view)
               ? "check the host names in --endpoints for typos, or make them resolvable in this site's DNS"
               : reason_remedy(reason);
}

uint64_t cluster_view_served_index(const struct cluster_view *view)
{
    uint64_t index = 0;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (endpoint->state == ENDPOINT_SERVING && cluster_id_equals(endpoint->cluster, view->cluster) &&
            endpoint->raft_index > index)
            index = endpoint->raft_index;
    }
    return index;
}

bool cluster_view_is_older(const struct cluster_view *view, uint64_t applied_index)
{
    return cluster_view_served_index(view) != 0 && applied_index > cluster_view_served_index(view);
}

bool cluster_view_may_be_older(const struct cluster_view *view, uint64_t applied_index)
{
    return applied_index > cluster_view_served_index(view);
}

bool cluster_view_is_ahead_of(const struct cluster_view *view, uint64_t commit_index)
{
    return commit_index != 0 && commit_index < cluster_view_served_index(view);
}

const struct endpoint_view *cluster_view_leader(const struct cluster_view *view)
{
    const struct endpoint_view *leader = NULL;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (cluster_id_equals(endpoint->cluster, view->cluster) &&
            member_id_equals(endpoint->member, endpoint->leader) &&
            (leader == NULL || endpoint->raft_term > leader->raft_term))
            leader = endpoint;
    }
    return leader;
}

struct member_id cluster_view_reported_leader(const struct cluster_view *view)
{
    struct member_id leader = {0};
    uint64_t term = 0;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (cluster_id_equals(endpoint->cluster, view->cluster) && endpoint->raft_term >= term &&
            member_id_is_known(endpoint->leader)) {
            term = endpoint->raft_term;
            leader = endpoint->leader;
        }
    }
    return leader;
}

bool cluster_view_was_restored(const struct cluster_view *view)
{
    for (size_t i = 0; view->live == LIVE_REACHABLE && i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (cluster_id_equals(endpoint->cluster, view->cluster) && endpoint->state == ENDPOINT_SERVING &&
            endpoint->raft_index > 0 && endpoint->revision > endpoint->raft_index + 1)
            return true;
    }
    return false;
}

uint64_t cluster_view_revision(const struct cluster_view *view, struct cluster_id cluster)
{
    uint64_t highest = 0;

    if (view->live != LIVE_REACHABLE || !cluster_id_equals(view->cluster, cluster))
        return 0;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (cluster_id_equals(view->endpoints[i].cluster, cluster) && view->endpoints[i].revision > highest)
            highest = view->endpoints[i].revision;
    return highest;
}

/* etcd reports 3.0 until its leader has once heard the version of every member, so that value proves nothing. */
static struct etcd_version decided_cluster_version(const struct cluster_view *view)
{
    struct etcd_version version = version_parse(view->version);

    return version.major == 3 && version.minor == 0 ? (struct etcd_version){0} : version;
}

enum versions_reported member_versions(const struct cluster_view *view, struct version_range *out)
{
    enum versions_reported reported = VERSIONS_ALL_REPORTED;

    *out = (struct version_range){0};
    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        if (member->version[0] != '\0')
            version_range_add(out, version_parse(member->version));
        else if (member_is_started(member) && reported != VERSIONS_UNKNOWN)
            reported = member->was_asked_version ? VERSIONS_SOME_REPORTED : VERSIONS_UNKNOWN;
    }
    if (reported == VERSIONS_SOME_REPORTED) /* an unresponsive member is at least as new as the cluster version */
        version_range_add(out, decided_cluster_version(view));
    return reported;
}

const struct member *member_versions_find(const struct cluster_view *view, struct etcd_version version)
{
    for (size_t i = 0; i < view->list.count; i++) {
        struct etcd_version theirs = version_parse(view->list.members[i].version);
        if (version_is_known(theirs) && theirs.minor == version.minor &&
            theirs.patch_plus_one == version.patch_plus_one)
            return &view->list.members[i];
    }
    return NULL;
}

void member_versions_text(const struct cluster_view *view, char out[VERSIONS_BYTES])
{
    struct version_range range;
    size_t length;

    (void)member_versions(view, &range);
    version_text(range.lowest, out, VERSION_BYTES);
    length = strlen(out);
    if (length == 0)
        return;
    out[length] = ',';
    version_text(range.highest, out + length + 1, VERSION_BYTES);
}
