/* Pod names, URLs and reachability. In some runs each member has an internal URL for its own site and an external
 * one for the other site. A connection to the wrong one times out. */
#include <stdio.h>
#include <string.h>

#include "sim.h"

static const char *const domains[SETS] = {"", ".east", ".north"};

const char *sim_set_name(const struct sim_set *set) { return set->shares_record ? "other" : "etcd"; }

const char *sim_namespace(const struct sim_set *set) { return set->has_other_namespace ? "staging" : "default"; }

void sim_pod_name(int slot, char out[NAME_BYTES])
{
    snprintf(out, NAME_BYTES, "%s-%d", sim_set_name(pod_set(slot)), pod_ordinal(slot));
}

static void write_url(int slot, bool is_peer, bool is_outer, char out[URL_BYTES])
{
    snprintf(out, URL_BYTES, "http://etcd-%d%s%s%s:%d", pod_ordinal(slot), is_peer || sim_has_restores ? ".peers" : "",
             is_outer ? ".out" : "", domains[pod_set(slot) - sim_pods.sets], is_peer ? 2380 : 2379);
}

void sim_slot_url(int slot, bool is_peer, char out[URL_BYTES]) { write_url(slot, is_peer, false, out); }

/* Sorted, as etcd stores them: the user cannot choose which URL comes first. */
void sim_slot_urls(int slot, bool is_peer, struct url_list *out)
{
    bool outer_is_first;
    char inner[URL_BYTES], outer[URL_BYTES];

    write_url(slot, is_peer, false, inner);
    write_url(slot, is_peer, true, outer);
    outer_is_first = sim_pods.has_outer_urls && strcmp(outer, inner) < 0;
    out->count = sim_pods.has_outer_urls ? 2 : 1;
    memcpy(out->url[0], outer_is_first ? outer : inner, URL_BYTES);
    memcpy(out->url[1], outer_is_first ? inner : outer, sim_pods.has_outer_urls ? URL_BYTES : 0);
}

int sim_slot_of_url(const char *url)
{
    static const char prefix[] = "http://etcd-";
    const struct sim_set *set = &sim_pods.sets[strstr(url, ".east:") != NULL    ? EAST
                                               : strstr(url, ".north:") != NULL ? NORTH
                                                                                : WEST];
    int ordinal = strncmp(url, prefix, strlen(prefix)) == 0 ? url[strlen(prefix)] - '0' : -1;

    return ordinal >= 0 && ordinal < set->slot_count ? set->first_slot + ordinal : -1;
}

bool sim_is_inner(const char *url) { return strstr(url, ".out") == NULL; }

enum reach sim_reach(int from, const char *url)
{
    int to = sim_slot_of_url(url);
    bool is_outer = !sim_is_inner(url), is_other_site = to >= 0 && pod_set(from) != pod_set(to);

    if (sim_pods.has_outer_urls && is_outer != is_other_site)
        return REACH_TIMEOUT;
    if (to < 0 || !pods_are_linked(from, to))
        return REACH_TIMEOUT;
    return etcd_answers(to) ? REACH_ACCEPTS : REACH_REFUSED;
}
