/* Lists the clients of etcd's client port, from /proc/net/tcp and /proc/net/tcp6. A pod's containers share a network
 * namespace, so the sidecar can read them locally. Loopback and this host's own address are excluded. So are other
 * members (hosts with a connection to a peer port), because their agents poll each other. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { TCP_CLIENTS_MAX = 64, TCP_ADDRESS_BYTES = 16 };

struct tcp_client {
    uint8_t address[TCP_ADDRESS_BYTES]; /* IPv6 in network order; IPv4 as ::ffff:a.b.c.d */
    uint32_t connections;
    bool is_member; /* used only during parsing */
};

struct tcp_clients { /* zeroed = not read */
    bool was_read;
    uint32_t connections; /* the total, including clients that do not fit into the array */
    size_t count;
    struct tcp_client clients[TCP_CLIENTS_MAX];
};

struct tcp_ports {
    uint16_t client, peer; /* 0 = unknown */
};

/* Parses the complete lines in `text` and returns their length in bytes, so that a file can be read in chunks. Lines
 * that describe no connection are skipped. */
size_t tcp_clients_parse(struct tcp_clients *clients, const struct tcp_ports *ports, const char *text, size_t bytes);
/* Call after the last chunk. Removes the members, and sorts the clients by descending number of connections. */
void tcp_clients_finish(struct tcp_clients *clients);
