#include "bootstrap_peers.h"

#include <string.h>

#include "usher/member/join/rules/join_decision.h"
#include "usher/member/tasks/rules/member_owner.h"

bool bootstrap_peers_etcd_responded(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (cluster_id_is_known(view->endpoints[i].cluster) || view->endpoints[i].has_quorum)
            return true;
    return false;
}

bool bootstrap_peers_ports_are_unclear(const struct join_facts *facts)
{
    return facts->wal.state == WAL_NONE && facts->view->live == LIVE_NO_QUORUM &&
           !bootstrap_peers_etcd_responded(facts->view);
}

bool bootstrap_peers_would_bootstrap(const struct join_decision *decision)
{
    return decision->action == JOIN_BOOTSTRAP || decision->reason == REASON_SNAPSHOT_COMES ||
           decision->reason == REASON_RESTORE_UNSAID;
}

void bootstrap_peers_trust_empty(struct cluster_view *view, const struct peer_agent agents[ENDPOINTS_MAX])
{
    view->live = LIVE_UNREACHABLE;
    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        if (agents[i].state == PEER_AGENT_EMPTY) {
            endpoint->state = ENDPOINT_UNREACHABLE;
            endpoint->reach = REACH_REFUSED;
        }
        if (endpoint->state != ENDPOINT_UNREACHABLE)
            view->live = LIVE_NO_QUORUM;
    }
}

static bool has_name(const struct peer_agent *agent, const char *name)
{
    return strcmp(agent->name, name) == 0 || strcmp(agent->slot, name) == 0;
}

/* Returns whether that agent would also bootstrap, wherever its --endpoints list us. A set record that both share lets
 * only one of them proceed. */
static enum tri is_rival(const struct join_facts *facts, const struct record_readers *readers,
                         const struct peer_agent *agent)
{
    const struct join_settings *settings = &facts->settings;

    if ((agent->state != PEER_AGENT_EMPTY && agent->state != PEER_AGENT_NO_CLUSTER) ||
        agent->is_first_endpoint == TRI_NO)
        return TRI_NO;
    if (readers != NULL && (!readers->ours_is_published || agent->is_first_endpoint == TRI_UNKNOWN))
        return TRI_UNKNOWN;
    if (agent->reader[0] != '\0')
        return readers != NULL && strstr(readers->ids, agent->reader) != NULL ? TRI_NO : TRI_YES;
    if (settings->bootstrap == BOOTSTRAP_ONCE && !settings->has_set_record &&
        has_name(agent, settings->bootstrap_once_name))
        return agent->is_first_endpoint;
    return TRI_NO;
}

/* Returns true if once:NAME names the bootstrap member, and the agent at `url` has reported another name. */
static bool has_another_name(const struct join_facts *facts, const struct peer_agent *agents, const char *url)
{
    const struct cluster_view *view = facts->view;
    const char *bootstrapper = facts->settings.bootstrap_once_name;

    for (size_t i = 0; agents != NULL && facts->settings.bootstrap == BOOTSTRAP_ONCE && i < view->endpoint_count; i++)
        if (url_equals(view->endpoints[i].address, url))
            return agents[i].name[0] != '\0' && !has_name(&agents[i], bootstrapper);
    return false;
}

struct bootstrap_facts bootstrap_peers_evaluate(const struct join_facts *facts, const struct peer_agent *agents_or_null,
                                                const struct record_readers *readers_or_null,
                                                const char *const *before_us, size_t before_us_count)
{
    const struct cluster_view *view = facts->view;
    struct bootstrap_facts result = {0};

    for (size_t i = 0; i < before_us_count && result.bootstrapper[0] == '\0'; i++)
        if (!has_another_name(facts, agents_or_null, before_us[i]))
            memcpy(result.bootstrapper, before_us[i], strnlen(before_us[i], sizeof result.bootstrapper - 1));
    for (size_t i = 0; agents_or_null != NULL && i < view->endpoint_count; i++) {
        const struct peer_agent *agent = &agents_or_null[i];
        enum tri rival = is_rival(facts, readers_or_null, agent);
        if (rival == TRI_YES)
            memcpy(result.rival, view->endpoints[i].address, sizeof result.rival);
        if ((view->endpoints[i].reach == REACH_REFUSED && agent->state == PEER_AGENT_UNKNOWN) || rival == TRI_UNKNOWN)
            memcpy(result.unresponsive, view->endpoints[i].address, sizeof result.unresponsive);
        if (agent->state == PEER_AGENT_HAS_CLUSTER &&
            (facts->record == NULL || !set_record_forgot(facts->record, agent->cluster)))
            result.remembered = agent->cluster;
    }
    return result;
}

static bool has_reported(const struct join_facts *facts, const struct peer_agent *agents, int64_t ordinal)
{
    for (size_t i = 0; agents != NULL && i < facts->view->endpoint_count; i++)
        if (agents[i].state >= PEER_AGENT_NO_CLUSTER &&
            stateful_set_ordinal(facts->set.name, agents[i].slot) == ordinal)
            return true;
    return false;
}

bool bootstrap_peers_older_volume_unreported(const struct join_facts *facts, const struct peer_agent *agents_or_null,
                                             const struct older_volumes *older, int64_t *out_ordinal)
{
    for (size_t i = 0; i < older->count; i++)
        if (!has_reported(facts, agents_or_null, older->ordinals[i])) {
            *out_ordinal = older->ordinals[i];
            return true;
        }
    return false;
}

bool bootstrap_peers_checks_older_volumes(const struct join_facts *facts, bool pods_report)
{
    const struct set_record *record = facts->record;
    bool is_requested = facts->settings.bootstrap == BOOTSTRAP_ONCE ||
                        (record != NULL && (record->forgotten_count > 0 || record->replaced_count > 0));

    return facts->set.answer == API_FOUND && (pods_report || !is_requested);
}
