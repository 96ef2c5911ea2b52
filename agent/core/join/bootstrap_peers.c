#include "usher/core/join/bootstrap_peers.h"

#include <string.h>

#include "usher/core/sidecar/member_owner.h"

bool founding_etcd_has_spoken(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (cluster_id_is_known(view->endpoints[i].cluster) || view->endpoints[i].has_quorum)
            return true;
    return false;
}

void founding_believe_the_empty(struct cluster_view *view, const struct neighbour neighbours[ENDPOINTS_MAX])
{
    view->live = LIVE_UNREACHABLE;
    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        if (neighbours[i].word == NEIGHBOUR_EMPTY) {
            endpoint->state = ENDPOINT_UNREACHABLE;
            endpoint->reach = REACH_REFUSED;
        }
        if (endpoint->state != ENDPOINT_UNREACHABLE)
            view->live = LIVE_NO_QUORUM;
    }
}

static bool is_called(const struct neighbour *neighbour, const char *name)
{
    return strcmp(neighbour->name, name) == 0 || strcmp(neighbour->slot, name) == 0;
}

/* Returns whether that agent would also bootstrap, wherever its --endpoints list us. A set record that both share lets
 * only one of them proceed. */
static enum tri is_rival(const struct join_facts *facts, const struct record_readers *readers,
                         const struct neighbour *neighbour)
{
    const struct join_settings *settings = &facts->settings;

    if ((neighbour->word != NEIGHBOUR_EMPTY && neighbour->word != NEIGHBOUR_NO_CLUSTER) ||
        neighbour->stands_first == TRI_NO)
        return TRI_NO;
    if (readers != NULL && (!readers->know_ours || neighbour->stands_first == TRI_UNKNOWN))
        return TRI_UNKNOWN;
    if (neighbour->reader[0] != '\0')
        return readers != NULL && strstr(readers->ids, neighbour->reader) != NULL ? TRI_NO : TRI_YES;
    if (settings->bootstrap == BOOTSTRAP_ONCE && !settings->has_set_record &&
        is_called(neighbour, settings->bootstrap_once_name))
        return neighbour->stands_first;
    return TRI_NO;
}

/* Returns true if once:NAME names the bootstrap member, and the agent at `url` has reported another name. */
static bool has_another_name(const struct join_facts *facts, const struct neighbour *neighbours, const char *url)
{
    const struct cluster_view *view = facts->view;
    const char *founder = facts->settings.bootstrap_once_name;

    for (size_t i = 0; neighbours != NULL && facts->settings.bootstrap == BOOTSTRAP_ONCE && i < view->endpoint_count;
         i++)
        if (url_equals(view->endpoints[i].address, url))
            return neighbours[i].name[0] != '\0' && !is_called(&neighbours[i], founder);
    return false;
}

struct founding_facts founding_hear(const struct join_facts *facts, const struct neighbour *neighbours_or_null,
                                    const struct record_readers *readers_or_null, const char *const *before_us,
                                    size_t before_us_count)
{
    const struct cluster_view *view = facts->view;
    struct founding_facts heard = {0};

    for (size_t i = 0; i < before_us_count && heard.founder[0] == '\0'; i++)
        if (!has_another_name(facts, neighbours_or_null, before_us[i]))
            memcpy(heard.founder, before_us[i], strnlen(before_us[i], sizeof heard.founder - 1));
    for (size_t i = 0; neighbours_or_null != NULL && i < view->endpoint_count; i++) {
        const struct neighbour *neighbour = &neighbours_or_null[i];
        enum tri rival = is_rival(facts, readers_or_null, neighbour);
        if (rival == TRI_YES)
            memcpy(heard.rival, view->endpoints[i].address, sizeof heard.rival);
        if ((view->endpoints[i].reach == REACH_REFUSED && neighbour->word == NEIGHBOUR_UNKNOWN) || rival == TRI_UNKNOWN)
            memcpy(heard.silent, view->endpoints[i].address, sizeof heard.silent);
        if (neighbour->word == NEIGHBOUR_OF_CLUSTER &&
            (facts->record == NULL || !set_record_forgot(facts->record, neighbour->cluster)))
            heard.remembered = neighbour->cluster;
    }
    return heard;
}

static bool has_spoken(const struct join_facts *facts, const struct neighbour *neighbours, int64_t ordinal)
{
    for (size_t i = 0; neighbours != NULL && i < facts->view->endpoint_count; i++)
        if (neighbours[i].word >= NEIGHBOUR_NO_CLUSTER &&
            stateful_set_ordinal(facts->set.name, neighbours[i].slot) == ordinal)
            return true;
    return false;
}

bool founding_misses_an_elder(const struct join_facts *facts, const struct neighbour *neighbours_or_null,
                              const struct elder_volumes *elders, int64_t *out_ordinal)
{
    for (size_t i = 0; i < elders->count; i++)
        if (!has_spoken(facts, neighbours_or_null, elders->ordinals[i])) {
            *out_ordinal = elders->ordinals[i];
            return true;
        }
    return false;
}
