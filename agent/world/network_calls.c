/* Implements struct network_api and struct agents_api. */
#include <jansson.h>
#include <stdlib.h>

#include "calls.h"
#include "usher/client/etcd/agent_port.h"
#include "usher/client/etcd/probes.h"
#include "usher/client/etcd/reach.h"
#include "usher/util/net_clients.h"

enum { RESOLVE_MS = 2000 };

static void probe(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach)
{
    (void)self;
    etcd_reach(urls, count, deadline, out_reach);
}

static void resolve_urls(void *self, const char *const *urls, size_t count, struct deadline deadline,
                         struct resolved_url *out_addresses)
{
    (void)self;
    etcd_resolve_urls(urls, count, deadline, out_addresses);
}

static enum tri port_accepts(void *self, const char *address, struct deadline deadline)
{
    enum reach reachability = REACH_UNKNOWN;

    (void)self;
    etcd_reach(&address, 1, deadline, &reachability);
    return reachability == REACH_ACCEPTS ? TRI_YES : reachability == REACH_REFUSED ? TRI_NO : TRI_UNKNOWN;
}

static void read_peer_connections(void *self, struct tcp_callers *out)
{
    const struct url_list *urls = &((struct real_world *)self)->settings->join.peer_urls;
    net_callers_read("/proc/net", urls->count == 1 ? url_port(urls->url[0]) : 0, out);
}

static enum tri peer_port_is_dialed(void *self, const char *peer_url, struct deadline deadline)
{
    struct resolved_url addresses;

    (void)self;
    etcd_resolve_urls(&peer_url, 1, deadline, &addresses);
    return port_holder_await_connection(peer_url, &addresses, (int)deadline_left_ms(deadline));
}

static bool hold_port(void *self, const char *url, const char *greeting, bool *out_is_taken, struct usher_error *err)
{
    struct real_world *real = self;
    json_t *answer = json_pack("{s:s}", PREFLIGHT_GREETING_KEY, greeting);
    char *text = json_dumps(answer, JSON_COMPACT);
    struct resolved_url addresses;
    bool is_held;

    *out_is_taken = false;
    port_holder_free(real->port_holder);
    real->port_holder = NULL;
    etcd_resolve_urls(&url, 1, deadline_in_ms(RESOLVE_MS), &addresses);
    is_held = text != NULL ? port_holder_new(url, &addresses, text, &real->port_holder, out_is_taken, err)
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
    .knows_members = etcd_knows_members,
    .read_certificate = etcd_read_certificate,
    .read_peer_connections = read_peer_connections,
    .peer_port_is_dialed = peer_port_is_dialed,
    .identify_ports = etcd_probe_ports,
    .hold_port = hold_port,
    .held_port_clients = held_port_clients,
};

const struct agents_api agents_calls = {
    .read_states = etcd_neighbours,
    .identify = etcd_identify_agent,
    .read_volumes = etcd_agents_volumes,
};
