/* The member rows of the published status. An established voter polls only its own etcd in each iteration, so the last
 * responses that any task got from the other members are kept, with their age. Without a quorum the last member list is
 * kept too. */
#include <stdio.h>
#include <string.h>

#include "usher/status/publish.h"

enum { RESPONSE_KEPT_MS = 90 * 1000 }; /* the dead-member task polls at least every 30 s */

static const struct published_member *find(const struct published_member *members, size_t count, struct member_id id)
{
    for (size_t i = 0; i < count; i++)
        if (member_id_equals(members[i].id, id))
            return &members[i];
    return NULL;
}

static void take_list(const struct sidecar *sidecar, const struct published_member *before, size_t before_count,
                      struct published_status *out)
{
    const struct member_list *list = &sidecar->usher.view.list;

    if (sidecar->usher.view.live != LIVE_REACHABLE) {
        memcpy(out->members, before, before_count * sizeof before[0]);
        out->member_count = before_count;
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const struct published_member *known = find(before, before_count, member->id);
        struct published_member *row = &out->members[out->member_count++];
        *row = known != NULL ? *known
                             : (struct published_member){.id = member->id, .db_size_bytes = -1, .heard_at_ms = -1};
        memcpy(row->name, member->name, sizeof row->name);
        snprintf(row->client_url, sizeof row->client_url, "%s",
                 member->client_urls.count > 0 ? member->client_urls.url[0] : "");
        snprintf(row->peer_url, sizeof row->peer_url, "%s",
                 member->peer_urls.count > 0 ? member->peer_urls.url[0] : "");
        row->is_learner = member->is_learner;
        row->is_started = member_is_started(member);
    }
}

static enum tri health_of(const struct endpoint_view *endpoint)
{
    switch (endpoint->state) {
    case ENDPOINT_SERVING:
    case ENDPOINT_LEARNER: return TRI_YES;
    case ENDPOINT_NO_QUORUM:
    case ENDPOINT_UNREACHABLE: return TRI_NO;
    case ENDPOINT_REFUSES:
    case ENDPOINT_UNKNOWN: break;
    }
    return TRI_UNKNOWN;
}

static const struct endpoint_view *endpoint_at(const struct cluster_view *view, const char *url)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (url[0] != '\0' && url_equals(view->endpoints[i].address, url))
            return &view->endpoints[i];
    return NULL;
}

/* Updates the row from this iteration's poll. */
static void take_answer(const struct sidecar *sidecar, struct published_member *row, int64_t now_ms)
{
    const struct cluster_view *view = &sidecar->usher.view;
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, row->id);
    bool is_own = member_id_equals(row->id, sidecar->iteration.id);

    if (endpoint != NULL) {
        memcpy(row->version, endpoint->version, sizeof row->version);
        row->db_size_bytes = endpoint->db_size_bytes;
        row->db_in_use_bytes = endpoint->db_in_use_bytes;
        row->raft_index = endpoint->raft_index;
        row->raft_applied_index = endpoint->raft_applied_index;
    } else {
        endpoint = is_own && view->endpoint_count > 0 ? &view->endpoints[0] : endpoint_at(view, row->client_url);
        if (endpoint != NULL && member_id_is_known(endpoint->member) && !member_id_equals(endpoint->member, row->id))
            endpoint = NULL; /* another member responded, for example through a load balancer */
    }
    if (endpoint != NULL && health_of(endpoint) != TRI_UNKNOWN) {
        row->is_healthy = health_of(endpoint);
        row->has_no_quorum = endpoint->state == ENDPOINT_NO_QUORUM && member_id_is_known(endpoint->member);
        row->heard_at_ms = now_ms;
    } else if (row->heard_at_ms < 0 || now_ms - row->heard_at_ms > RESPONSE_KEPT_MS) {
        row->is_healthy = TRI_UNKNOWN;
    }
}

void publish_members(const struct sidecar *sidecar, const struct published_member *before, size_t before_count,
                     struct published_status *out)
{
    const struct usher *usher = &sidecar->usher;
    int64_t now_ms = world_now_ms(usher->world);

    take_list(sidecar, before, before_count, out);
    for (size_t i = 0; i < out->member_count; i++) {
        struct published_member *row = &out->members[i];
        const struct record_slot *slot =
            usher->record.state == RECORD_CLUSTER ? set_record_find(&usher->record, row->id) : NULL;
        row->is_leader = member_id_equals(row->id, sidecar->iteration.own.leader);
        if (slot != NULL)
            memcpy(row->slot, slot->name, sizeof row->slot);
        take_answer(sidecar, row, now_ms);
        row->is_corrupt = alarm_list_has(&sidecar->report.alarms, ALARM_CORRUPT, row->id);
        row->has_no_space = alarm_list_has(&sidecar->report.alarms, ALARM_NO_SPACE, row->id);
    }
}

void publish_note_status(struct published_status *out, const char *address, const struct etcd_status *status_or_null,
                         int64_t now_ms)
{
    for (size_t i = 0; i < out->member_count; i++) {
        struct published_member *row = &out->members[i];
        if (status_or_null == NULL ? !url_equals(row->client_url, address)
                                   : !member_id_equals(row->id, status_or_null->member))
            continue;
        row->heard_at_ms = now_ms;
        row->is_healthy = status_or_null != NULL && member_id_is_known(status_or_null->leader) ? TRI_YES : TRI_NO;
        row->has_no_quorum = status_or_null != NULL && row->is_healthy == TRI_NO;
        if (status_or_null == NULL)
            continue;
        memcpy(row->version, status_or_null->version, sizeof row->version);
        row->db_size_bytes = status_or_null->db_size_bytes;
        row->db_in_use_bytes = status_or_null->db_in_use_bytes;
        row->raft_index = status_or_null->raft_index;
        row->raft_applied_index = status_or_null->raft_applied_index;
    }
}

void publish_ports(const struct settings *settings, struct published_status *out)
{
    out->ports.client = url_port(settings->local_endpoint);
    out->ports.peer = settings->join.peer_urls.count > 0 ? url_port(settings->join.peer_urls.url[0]) : 0;
    out->listen_port = url_port(settings->listen);
    out->wants_to_lead = settings->wants_to_lead;
}
