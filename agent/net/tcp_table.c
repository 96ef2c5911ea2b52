/* Parses /proc/net/tcp and /proc/net/tcp6. */
#include <string.h>

#include "usher/net/tcp_clients.h"

enum { ESTABLISHED = 1, IPV4_DIGITS = 8, FIELDS_TO_INODE = 5 };

struct tcp_end {
    uint8_t address[TCP_ADDRESS_BYTES];
    uint32_t port;
};

struct tcp_line {
    struct tcp_end ours, theirs;
    bool is_accepted; /* a process has accepted it; until then only the kernel holds the connection */
};

static const char hex_digits[] = "0123456789ABCDEF";

/* A line ends with a newline, which is neither a digit nor a skipped character, so parsing never passes it. */
static bool skip(const char **at, char what)
{
    if (**at != what)
        return false;
    (*at)++;
    return true;
}

/* Reads exactly `digits` hex digits. Returns false on any other character. */
static bool read_hex(const char **at, size_t digits, uint32_t *out)
{
    *out = 0;
    for (; digits > 0; digits--) {
        const char *digit = memchr(hex_digits, *(*at)++, sizeof hex_digits - 1);
        if (digit == NULL)
            return false;
        *out = *out << 4 | (uint32_t)(digit - hex_digits);
    }
    return true;
}

/* The kernel prints each 32 bits of an address as a host-order integer, whose bytes in memory are in network order. */
static bool read_end(const char **at, struct tcp_end *out)
{
    static const uint8_t mapped[TCP_ADDRESS_BYTES] = {[10] = 0xff, [11] = 0xff};
    uint32_t part;

    memcpy(out->address, mapped, sizeof mapped);
    for (size_t to = strspn(*at, hex_digits) == IPV4_DIGITS ? 12 : 0; to < TCP_ADDRESS_BYTES; to += sizeof part) {
        if (!read_hex(at, 2 * sizeof part, &part))
            return false;
        memcpy(out->address + to, &part, sizeof part);
    }
    return skip(at, ':') && read_hex(at, 4, &out->port);
}

/* A socket gets an inode only when a process accepts it. */
static bool has_inode(const char *at)
{
    for (int field = 0; field < FIELDS_TO_INODE; field++) {
        at += strspn(at, " ");
        at += strcspn(at, " \n");
    }
    at += strspn(at, " ");
    return *at >= '1' && *at <= '9';
}

/* `line` must end with a newline. Returns false unless it describes an established connection.
 * "   0: 0100007F:0CEA 0200000A:D431 01 00000000:00000000 00:00000000 00000000     0        0 823300 ..." */
static bool tcp_line_read(const char *line, struct tcp_line *out)
{
    const char *at = line + strspn(line, " 0123456789");
    struct tcp_line read;
    uint32_t state;

    if (!skip(&at, ':') || !skip(&at, ' ') || !read_end(&at, &read.ours) || !skip(&at, ' ') ||
        !read_end(&at, &read.theirs) || !skip(&at, ' ') || !read_hex(&at, 2, &state) || state != ESTABLISHED)
        return false;
    read.is_accepted = has_inode(at);
    *out = read;
    return true;
}

/* --- clients --- */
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

static void parse_client(struct tcp_clients *clients, const struct tcp_ports *ports, const char *text)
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
        parse_client(clients, ports, at);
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

/* --- callers --- */
static void parse_caller(struct tcp_callers *callers, uint16_t port, const char *text)
{
    struct tcp_caller *caller = &callers->of[callers->count];
    struct tcp_line line;

    if (port == 0 || callers->count == TCP_CALLERS_MAX || !tcp_line_read(text, &line) || line.ours.port != port ||
        !line.is_accepted)
        return;
    memcpy(caller->address, line.theirs.address, sizeof caller->address);
    caller->port = (uint16_t)line.theirs.port;
    caller->since_ms = 0;
    callers->count++;
}

size_t tcp_callers_parse(struct tcp_callers *callers, uint16_t port, const char *text, size_t bytes)
{
    const char *at = text, *newline;

    while ((newline = memchr(at, '\n', bytes - (size_t)(at - text))) != NULL) {
        parse_caller(callers, port, at);
        at = newline + 1;
    }
    return (size_t)(at - text);
}

static bool is_same(const struct tcp_caller *a, const struct tcp_caller *b)
{
    return a->port == b->port && memcmp(a->address, b->address, sizeof a->address) == 0;
}

void tcp_callers_update(struct tcp_callers *known, const struct tcp_callers *now, int64_t now_ms)
{
    struct tcp_callers before = *known;

    known->count = now->count;
    for (size_t i = 0; i < now->count; i++) {
        known->of[i] = now->of[i];
        known->of[i].since_ms = now_ms;
        for (size_t k = 0; k < before.count; k++)
            if (is_same(&before.of[k], &now->of[i]))
                known->of[i].since_ms = before.of[k].since_ms;
    }
}

int64_t tcp_callers_held_ms(const struct tcp_callers *known, const uint8_t address[TCP_ADDRESS_BYTES], int64_t now_ms)
{
    int64_t held_ms = -1;

    for (size_t i = 0; i < known->count; i++)
        if (memcmp(known->of[i].address, address, TCP_ADDRESS_BYTES) == 0 && now_ms - known->of[i].since_ms > held_ms)
            held_ms = now_ms - known->of[i].since_ms;
    return held_ms;
}
