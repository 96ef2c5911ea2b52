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

/* Tracks the connections that accept() has returned on one local port, and their age, from the same files. */
enum { TCP_CALLERS_MAX = 128 };

struct tcp_caller {
    uint8_t address[TCP_ADDRESS_BYTES]; /* as in struct tcp_client */
    uint16_t port;                      /* the remote port, which distinguishes connections */
    int64_t since_ms;                   /* by tcp_callers_update() */
};

struct tcp_callers { /* zeroed = no connections */
    size_t count;    /* connections beyond TCP_CALLERS_MAX are omitted */
    struct tcp_caller of[TCP_CALLERS_MAX];
};

/* Parses the complete lines in `text` and returns their length in bytes, so that a file can be read in chunks. */
size_t tcp_callers_parse(struct tcp_callers *callers, uint16_t port, const char *text, size_t bytes);
/* Replaces `known` with `now`. Existing connections keep their start time, and new ones start at `now_ms`. */
void tcp_callers_update(struct tcp_callers *known, const struct tcp_callers *now, int64_t now_ms);
/* Returns the age of the oldest connection from `address`, or -1 if there is none. */
int64_t tcp_callers_held_ms(const struct tcp_callers *known, const uint8_t address[TCP_ADDRESS_BYTES], int64_t now_ms);
