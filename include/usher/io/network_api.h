/* Probes of names, ports and certificates. */
#pragma once

#include "usher/cluster/certificate_times.h"
#include "usher/cluster/join_facts.h"
#include "usher/cluster/probe_result.h"
#include "usher/net/tcp_clients.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

struct tls_files { /* file names for peer TLS; "" = none */
    const char *authority, *certificate, *key;
};

struct network_api {
    /* Probes the reachability of each client or peer URL, in parallel and without side effects. */
    void (*probe)(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach);
    /* Resolves each URL, in parallel. A name that does not resolve in time has no address. */
    void (*resolve_urls)(void *self, const char *const *urls, size_t count, struct deadline deadline,
                         struct resolved_url *out_addresses);
    /* Does a TCP connect succeed? TRI_NO only for a refusal; a time-out is TRI_UNKNOWN. */
    enum tri (*port_accepts)(void *self, const char *address, struct deadline deadline);
    /* True if an etcd responds at this peer URL and knows one of these members. Has no side effects. */
    bool (*knows_members)(void *self, const char *peer_url, const struct member_list *list, struct deadline deadline);
    /* Reads the certificate chain that the URL serves; zeroed = none, or no response. `authority_or_null` is a CA file
     * that replaces the agent's TLS settings for this request, and must live as long as the world. */
    struct certificate_times (*read_certificate)(void *self, const char *url, const char *authority_or_null,
                                                 struct deadline deadline);
    /* Lists the connections to the local peer port, from this machine's TCP table. */
    void (*read_peer_connections)(void *self, struct tcp_callers *out);
    /* Checks whether a peer dials this local peer URL. Listens on its port until the first connection or the deadline,
     * and closes it before returning. TRI_UNKNOWN if the port cannot be bound. */
    enum tri (*peer_port_is_dialed)(void *self, const char *peer_url, struct deadline deadline);
    /* Identifies what responds at each URL, in parallel. `files_or_null` replaces the client certificate and CA for
     * these requests, and must live as long as the world. */
    void (*identify_ports)(void *self, const char *const *urls, size_t count, const struct tls_files *files_or_null,
                           struct deadline deadline, struct port_answer *out_answers);
    /* Starts listening on this local peer URL, and responds to every request with `greeting` and nothing else. Binds
     * the address that the URL resolves to if that is local, else all addresses. Returns false if the port cannot be
     * bound; *out_is_taken says whether it is in use. */
    USHER_MUST_CHECK bool (*hold_port)(void *self, const char *url, const char *greeting, bool *out_is_taken,
                                       struct usher_error *err);
    /* Returns the distinct addresses that have sent a request to that port since the last call. */
    size_t (*held_port_clients)(void *self, char (*out_addresses)[RESOLVED_ADDRESS_BYTES], size_t max);
};
