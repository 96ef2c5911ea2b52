/* Implements struct network_api and struct agents_api. */
#include <jansson.h>
#include <stdlib.h>

#include "calls.h"
#include "usher/etcd/agent_port.h"
#include "usher/etcd/probes.h"
#include "usher/etcd/reach.h"
#include "usher/util/net_clients.h"

enum { RESOLVE_MS = 2000 };

static void probe(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach)
{
    (void)self;
    etcd_reach(urls, count, deadline, out_reach);
}

static void resolve_urls(void *self, const char *const *urls, size_t count, struct deadline deadline,
                         struct resolved_url *out_places)
{
    (void)self;
    etcd_resolve_urls(urls, count, deadline, out_places);
}

static enum tri port_accepts(void *self, const char *address, struct deadline deadline)
{
    enum reach reachability = REACH_UNKNOWN;

    (void)self;
    etcd_reach(&address, 1, deadline, &reachability);
    return reachability == REACH_ACCEPTS ? TRI_YES : reachability == REACH_REFUSED ? TRI_NO : TRI_UNKNOWN;
}

static bool knows_members(void *self, const char *peer_url, const struct member_list *list, struct deadline deadline)
{
    return etcd_knows_members(client_of(self), peer_url, list, deadline);
}

static void read_certificates(void *self, const char *const *urls, size_t count, struct deadline deadline,
                              struct certificate_times *out)
{
    etcd_read_certificates(client_of(self), urls, count, deadline, out);
}

static void read_peer_connections(void *self, struct tcp_callers *out)
{
    const struct url_list *urls = &((struct real_world *)self)->settings->join.peer_urls;
    net_callers_read("/proc/net", urls->count == 1 ? url_port(urls->url[0]) : 0, out);
}

static enum tri peer_port_is_dialed(void *self, const char *peer_url, struct deadline deadline)
{
    struct resolved_url place;

    (void)self;
    etcd_resolve_urls(&peer_url, 1, deadline, &place);
    return port_holder_await_connection(peer_url, &place, (int)deadline_left_ms(deadline));
}

static void identify_ports(void *self, const char *const *urls, size_t count, const struct tls_files *files_or_null,
                           struct deadline deadline, struct port_answer *out_answers)
{
    etcd_probe_ports(client_of(self), urls, count, files_or_null, deadline, out_answers);
}

static bool hold_port(void *self, const char *url, const char *greeting, bool *out_is_taken, struct usher_error *err)
{
    struct real_world *real = self;
    json_t *answer = json_pack("{s:s}", PREFLIGHT_GREETING_KEY, greeting);
    char *text = json_dumps(answer, JSON_COMPACT);
    struct resolved_url place;
    bool is_held;

    *out_is_taken = false;
    port_holder_free(real->port_holder);
    real->port_holder = NULL;
    etcd_resolve_urls(&url, 1, deadline_in_ms(RESOLVE_MS), &place);
    is_held = text != NULL ? port_holder_new(url, &place, text, &real->port_holder, out_is_taken, err)
                           : usher_error_set(err, "out of memory");
    free(text);
    json_decref(answer);
    return is_held;
}

static size_t held_port_clients(void *self, char (*out_addresses)[RESOLVED_ADDRESS_BYTES], size_t max)
{
    struct real_world *real = self;
    return real->port_holder == NULL ? 0 : port_holder_callers(real->port_holder, out_addresses, max);
}

const struct network_api network_calls = {
    .probe = probe,
    .resolve_urls = resolve_urls,
    .port_accepts = port_accepts,
    .knows_members = knows_members,
    .read_certificates = read_certificates,
    .read_peer_connections = read_peer_connections,
    .peer_port_is_dialed = peer_port_is_dialed,
    .identify_ports = identify_ports,
    .hold_port = hold_port,
    .held_port_clients = held_port_clients,
};

static void find_agents(void *self, const struct member_list *list, struct deadline deadline, bool out_has[MEMBERS_MAX])
{
    etcd_agents(client_of(self), list, deadline, out_has);
}

static void read_states(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                        struct peer_agent *out_neighbours)
{
    etcd_neighbours(client_of(self), client_urls, count, deadline, out_neighbours);
}

static void identify_agent(void *self, const char *client_url, struct cluster_id ours, struct deadline deadline,
                           struct agent_identity *out)
{
    etcd_identify_agent(client_of(self), client_url, ours, deadline, out);
}

static void read_free_space(void *self, const struct member_list *list, struct deadline deadline,
                            int64_t out_bytes[MEMBERS_MAX])
{
    etcd_agents_free_space(client_of(self), list, deadline, out_bytes);
}

static void read_snapshots(void *self, const struct member_list *list, struct deadline deadline,
                           struct reported_snapshot out[MEMBERS_MAX])
{
    etcd_agents_snapshots(client_of(self), list, deadline, out);
}

static void read_volumes(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                         struct volume_report *out)
{
    etcd_agents_volumes(client_of(self), client_urls, count, deadline, out);
}

static void read_terminations(void *self, const struct member_list *list, struct deadline deadline,
                              struct termination_report out[MEMBERS_MAX])
{
    etcd_agents_terminations(client_of(self), list, deadline, out);
}

const struct agents_api agents_calls = {
    .find = find_agents,
    .read_states = read_states,
    .identify = identify_agent,
    .read_free_space = read_free_space,
    .read_snapshots = read_snapshots,
    .read_volumes = read_volumes,
    .read_terminations = read_terminations,
};
