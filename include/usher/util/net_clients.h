/* Reads the connections to the local etcd from the TCP tables of this pod's network namespace (see net/tcp_clients.h).
 */
#pragma once

#include "usher/net/tcp_clients.h"

/* The read limit for each file, which covers about ten thousand connections. */
enum { NET_CLIENTS_FILE_BYTES = 2 * 1024 * 1024 };

/* `net_dir` is /proc/net, except in tests. `out` is zeroed if neither file is readable or the port is unknown. */
void net_clients_read(const char *net_dir, const struct tcp_ports *ports, struct tcp_clients *out);
void net_callers_read(const char *net_dir, uint16_t port, struct tcp_callers *out);

/* For each read the kernel walks all connections of the machine. That takes milliseconds, during which no probe is
 * answered, so the result is cached. */
enum { NET_CLIENTS_CACHE_MS = 1000 };

struct net_clients_cache { /* zeroed = empty */
    struct tcp_clients clients;
    struct tcp_ports ports;
    int64_t until_ms;
};

/* Refreshes `cache->clients` with net_clients_read(), unless the cached result is for the same ports and younger than
 * NET_CLIENTS_CACHE_MS. Use it where any remote client can trigger a read. */
void net_clients_refresh(struct net_clients_cache *cache, const char *net_dir, const struct tcp_ports *ports,
                         int64_t now_ms);
