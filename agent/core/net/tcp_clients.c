#include "usher/core/net/tcp_clients.h"

#include <string.h>

#include "tcp_line.h"

static bool is_local(const struct tcp_line *line)
{
    static const uint8_t loopback[] = {
        [10] = 0xff, [11] = 0xff, [12] = 127}; /* IPv6 has a single loopback address, which both ends then have */

    return memcmp(line->ours.address, line->theirs.address, TCP_ADDRESS_BYTES) == 0 ||
           memcmp(line->theirs.address, loopback, sizeof loopback) == 0;
}

/* Finds or adds the entry for `address`. Returns NULL if the array is full. */
static struct tcp_client *find_or_add(struct tcp_clients *clients, const uint8_t address[TCP_ADDRESS_BYTES])
{
    for (size_t i = 0; i < clients->count; i++)
        if (memcmp(clients->clients[i].address, address, TCP_ADDRESS_BYTES) == 0)
            return &clients->clients[i];
    if (clients->count >= TCP_CLIENTS_MAX)
        return NULL;
    memset(&clients->clients[clients->count], 0, sizeof clients->clients[0]);
    memcpy(clients->clients[clients->count].address, address, TCP_ADDRESS_BYTES);
    return &clients->clients[clients->count++];
}

static void parse_line(struct tcp_clients *clients, const struct tcp_ports *ports, const char *text)
{
    struct tcp_line line;
    struct tcp_client *client;
    bool is_client, is_member;

    if (!tcp_line_read(text, &line) || is_local(&line))
        return;
    is_client = line.ours.port == ports->client; /* no connection has port 0 */
    is_member = line.ours.port == ports->peer || line.theirs.port == ports->peer;
    if (!is_client && !is_member)
        return;
    client = find_or_add(clients, line.theirs.address);
    clients->connections += is_client ? 1 : 0;
    if (client == NULL)
        return;
    client->connections += is_client ? 1 : 0;
    client->is_member |= is_member;
}

size_t tcp_clients_parse(struct tcp_clients *clients, const struct tcp_ports *ports, const char *text, size_t bytes)
{
    const char *at = text, *newline;

    clients->was_read = true;
    while ((newline = memchr(at, '\n', bytes - (size_t)(at - text))) != NULL) {
        parse_line(clients, ports, at);
        at = newline + 1;
    }
    return (size_t)(at - text);
}

void tcp_clients_finish(struct tcp_clients *clients)
{
    size_t kept = 0;

    for (size_t i = 0; i < clients->count; i++) {
        struct tcp_client client = clients->clients[i];
        size_t position = kept;
        if (client.is_member || client.connections == 0) {
            clients->connections -= client.connections;
            continue;
        }
        for (; position > 0 && clients->clients[position - 1].connections < client.connections; position--)
            clients->clients[position] = clients->clients[position - 1];
        clients->clients[position] = client;
        kept++;
    }
    clients->count = kept;
}
