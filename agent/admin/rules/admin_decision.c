#include "usher/admin/rules/admin_decision.h"

#include <string.h>

#include "usher/cluster/version.h"

bool admin_has_alarm(const struct cluster_view *view, enum alarm_type type)
{
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (cluster_id_equals(endpoint->cluster, view->cluster) &&
            (type == ALARM_CORRUPT ? endpoint->is_corrupt : endpoint->no_space.count > 0))
            return true;
    }
    return false;
}

/* etcd's password check is as slow as its configured cost, and has not rejected the login yet. */
static bool login_is_under_way(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].access == REASON_ACCESS_LOGIN && view->endpoints[i].problem[0] != '\0')
            return false;
    return view->access == REASON_ACCESS_LOGIN;
}

struct admin_decision admin_objection(const struct cluster_view *view)
{
    if (view->live != LIVE_REACHABLE) /* an endpoint that denies us access does not indicate a lost quorum */
        return admin_decided(ADMIN_WAIT, view->access != REASON_UNKNOWN ? view->access : REASON_ORDER_NO_QUORUM);
    if (view->access != REASON_UNKNOWN)
        return admin_decided(login_is_under_way(view) ? ADMIN_WAIT : ADMIN_REFUSE, view->access);
    if (cluster_view_leader(view) == NULL)
        return admin_decided(ADMIN_WAIT, REASON_ORDER_NO_LEADER);
    return (struct admin_decision){0};
}

struct admin_decision admin_transfer_leader(const struct cluster_view *view, enum reason reason, struct member_id to)
{
    const struct endpoint_view *leader = cluster_view_leader(view);

    if (leader != NULL && version_is_known(version_parse(leader->version)) &&
        !etcd_has(version_parse(leader->version), ETCD_TRANSFERS_LEADER))
        return admin_decided_for(ADMIN_REFUSE, REASON_HANDOVER_TOO_OLD, leader->member);
    return admin_decided_for(ADMIN_MOVE_LEADER, reason, to);
}

struct admin_decision admin_replace_leader(const struct cluster_facts *facts, enum reason reason)
{
    struct cluster_facts of_leader = *facts;
    struct member_id next;

    of_leader.ours = facts->leader;
    next = cluster_choose_leader(&of_leader);
    return member_id_is_known(next) ? admin_transfer_leader(facts->view, reason, next)
                                    : admin_decided(ADMIN_WAIT, REASON_HANDOVER_NOBODY_FIT);
}

struct admin_decision transfer_leader_decide(const struct cluster_facts *facts, struct member_id to)
{
    struct admin_decision decision = admin_objection(facts->view);
    const struct member *next;

    if (decision.action != ADMIN_UNKNOWN)
        return decision;
    if (member_id_is_known(to) ? member_id_equals(facts->leader, to) : !member_id_equals(facts->leader, facts->ours))
        return admin_decided(ADMIN_DONE, REASON_HANDOVER_DONE);
    if (!member_id_is_known(to))
        to = cluster_choose_leader(facts);
    if (!member_id_is_known(to))
        return admin_decided(ADMIN_WAIT, REASON_HANDOVER_NOBODY_FIT);
    next = member_list_find(&facts->view->list, to);
    if (next == NULL)
        return admin_decided(ADMIN_REFUSE, REASON_ORDER_NO_SUCH_MEMBER);
    if (next->is_learner)
        return admin_decided(ADMIN_REFUSE, REASON_HANDOVER_LEARNER);
    if (!facts->health.is_healthy[next - facts->view->list.members] || !cluster_is_caught_up(facts, to))
        return admin_decided(ADMIN_WAIT, REASON_HANDOVER_NOT_FIT);
    return admin_transfer_leader(facts->view, REASON_HANDOVER_MOVE, to);
}

/* "http://etcd-0.west:2380" has the host "etcd-0.west", with or without the port. */
static bool has_host(const char *url, const char *argument)
{
    struct url_parts parts = url_split(url);
    const char *address = parts.authority.start;
    size_t length = strlen(argument);

    if (parts.scheme.length == 0 || length == 0 || strncmp(address, argument, length) != 0)
        return false;
    return address[length] == '\0' || (address[length] == ':' && length >= parts.host.length);
}

static bool has_address(const struct member *member, const char *argument)
{
    const struct url_list *urls[] = {&member->client_urls, &member->peer_urls};

    for (size_t k = 0; k < 2; k++)
        for (size_t i = 0; i < urls[k]->count; i++)
            if (url_equals(urls[k]->url[i], argument) || has_host(urls[k]->url[i], argument))
                return true;
    return false;
}

static bool has_name(const struct member *member, const char *argument)
{
    return argument[0] != '\0' && strcmp(member->name, argument) == 0;
}

bool admin_member_matches(const struct member *member, const char *argument)
{
    return has_address(member, argument) || has_name(member, argument);
}

size_t admin_find_member(const struct member_list *list, const char *argument, struct member_id *out_id)
{
    struct member_id found = {0};
    bool is_address = false;
    size_t named = 0;

    if (id_from_hex(argument, &found.value) && member_list_find(list, found) != NULL) {
        *out_id = found;
        return 1;
    }
    for (size_t i = 0; i < list->count; i++)
        is_address |= has_address(&list->members[i], argument);
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        if (is_address ? !has_address(member, argument) : !has_name(member, argument))
            continue;
        found = member->id;
        named++;
    }
    if (named == 1)
        *out_id = found;
    return named;
}
