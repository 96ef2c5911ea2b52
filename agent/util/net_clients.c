#include "usher/util/net_clients.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { PIECE_BYTES = 16 * 1024 };

/* Consumes the complete lines in `text`, and returns their length in bytes. */
typedef size_t (*take_lines)(void *out, const struct tcp_ports *ports, const char *text, size_t bytes);

static size_t take_clients(void *out, const struct tcp_ports *ports, const char *text, size_t bytes)
{
    return tcp_clients_parse(out, ports, text, bytes);
}

static size_t take_callers(void *out, const struct tcp_ports *ports, const char *text, size_t bytes)
{
    return tcp_callers_parse(out, ports->peer, text, bytes);
}

static void read_file(const char *net_dir, const char *name, const struct tcp_ports *ports, take_lines take, void *out)
{
    char path[1024], piece[PIECE_BYTES];
    size_t kept = 0, total = 0;
    ssize_t got;
    int fd;

    snprintf(path, sizeof path, "%s/%s", net_dir, name);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return;
    while (total < NET_CLIENTS_FILE_BYTES &&
           ((got = read(fd, piece + kept, sizeof piece - kept)) > 0 || (got < 0 && errno == EINTR))) {
        size_t bytes = kept + (size_t)(got > 0 ? got : 0), taken = take(out, ports, piece, bytes);
        total += (size_t)(got > 0 ? got : 0);
        kept = bytes - taken;
        memmove(piece, piece + taken, kept);
        if (kept == sizeof piece) /* no line is that long */
            kept = 0;
    }
    close(fd);
}

void net_clients_read(const char *net_dir, const struct tcp_ports *ports, struct tcp_clients *out)
{
    *out = (struct tcp_clients){0};
    if (ports->client == 0)
        return;
    read_file(net_dir, "tcp", ports, take_clients, out);
    read_file(net_dir, "tcp6", ports, take_clients, out);
    tcp_clients_finish(out);
}

void net_clients_refresh(struct net_clients_cache *cache, const char *net_dir, const struct tcp_ports *ports,
                         int64_t now_ms)
{
    if (now_ms < cache->until_ms && cache->ports.client == ports->client && cache->ports.peer == ports->peer)
        return;
    net_clients_read(net_dir, ports, &cache->clients);
    cache->ports = *ports;
    cache->until_ms = now_ms + NET_CLIENTS_CACHE_MS;
}

void net_callers_read(const char *net_dir, uint16_t port, struct tcp_callers *out)
{
    const struct tcp_ports ports = {.peer = port};

    *out = (struct tcp_callers){0};
    if (port == 0)
        return;
    read_file(net_dir, "tcp", &ports, take_callers, out);
    read_file(net_dir, "tcp6", &ports, take_callers, out);
}
