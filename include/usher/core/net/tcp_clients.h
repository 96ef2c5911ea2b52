/* Who is connected to etcd's client port, out of the text of /proc/net/tcp and /proc/net/tcp6: the containers of a pod
 * share its network, so the sidecar sees them without asking anybody. Left out are loopback, this machine's own
 * address, and the other members (whoever holds a connection to a peer port): the agents beside them look at each
 * other. */
#ifndef USHER_CORE_TCP_CLIENTS_H
#define USHER_CORE_TCP_CLIENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { TCP_CLIENTS_MAX = 64, TCP_ADDRESS_BYTES = 16 };

struct tcp_client {
    uint8_t address[TCP_ADDRESS_BYTES]; /* IPv6 in network order; IPv4 as ::ffff:a.b.c.d */
    uint32_t connections;
    bool is_member; /* while reading */
};

struct tcp_clients { /* zeroed = not read */
    bool was_read;
    uint32_t connections; /* of all, those without a place below included */
    size_t count;
    struct tcp_client clients[TCP_CLIENTS_MAX];
};

struct tcp_ports {
    uint16_t client, peer; /* 0 = unknown */
};

/* Takes the whole lines of `text`, and returns how many bytes these are: a file may come in pieces. What is no line of
 * a connection is skipped. */
size_t tcp_clients_take(struct tcp_clients *clients, const struct tcp_ports *ports, const char *text, size_t bytes);
/* After the last piece: takes the members out, and puts who has most connections first. */
void tcp_clients_settle(struct tcp_clients *clients);

#endif
