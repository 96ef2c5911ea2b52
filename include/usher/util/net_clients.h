/* Who is connected to our etcd, as this pod's network shows it (core/net/tcp_clients.h, tcp_callers.h). */
#ifndef USHER_UTIL_NET_CLIENTS_H
#define USHER_UTIL_NET_CLIENTS_H

#include "usher/core/net/tcp_callers.h"

/* Of each file, at most so much is read: some ten thousand connections. */
enum { NET_CLIENTS_FILE_BYTES = 2 * 1024 * 1024 };

/* `net_dir` is /proc/net, but for tests. Neither file readable, or no port known: zeroed. */
void net_clients_read(const char *net_dir, const struct tcp_ports *ports, struct tcp_clients *out);
void net_callers_read(const char *net_dir, uint16_t port, struct tcp_callers *out);

/* For each reading the kernel walks its table of all connections of the machine: milliseconds, in which no probe is
 * answered. */
enum { NET_CLIENTS_KEPT_MS = 1000 };

struct net_clients_kept { /* zeroed = nothing */
    struct tcp_clients clients;
    struct tcp_ports ports;
    int64_t until_ms;
};

/* net_clients_read() into `kept->clients`, unless these are of the same ports and younger than NET_CLIENTS_KEPT_MS. For
 * where anybody may ask. */
void net_clients_renew(struct net_clients_kept *kept, const char *net_dir, const struct tcp_ports *ports,
                       int64_t now_ms);

#endif
