/* Uses sockets: libcurl reports on only one address of a name, and cannot tell "no such name" from a DNS failure. */
#include "usher/client/etcd/reach.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { RESOLVE_MS = 2000 };

struct probes {
    size_t count;
    size_t url[REACH_PROBES_MAX]; /* index of the URL that each socket belongs to */
    struct pollfd fds[REACH_PROBES_MAX];
    unsigned seen[REACH_URLS_MAX]; /* for each URL, a bit for each enum reach that one of its addresses gave */
};

static void record_result(struct probes *probes, size_t url, enum reach reach)
{
    probes->seen[url] |= 1U << (unsigned)reach;
}

/* One reachable address is enough, and a name is not dead while any of its addresses may be alive. */
static enum reach verdict(unsigned seen)
{
    static const enum reach order[] = {REACH_ACCEPTS, REACH_TIMEOUT, REACH_UNKNOWN, REACH_REFUSED, REACH_NO_NAME};

    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++)
        if ((seen & 1U << (unsigned)order[i]) != 0)
            return order[i];
    return REACH_UNKNOWN;
}

static enum reach reach_of(int error)
{
    switch (error) {
    case 0: return REACH_ACCEPTS;
    case ECONNREFUSED: return REACH_REFUSED;
    case EHOSTUNREACH: /* the machine is off, or a firewall rejects the connection */
    case ETIMEDOUT:
    case ECONNRESET: return REACH_TIMEOUT;
    default: /* a local failure (no such network, socket or memory) says nothing about the server */
        return REACH_UNKNOWN;
    }
}

/* Extracts HOST and PORT from scheme://HOST:PORT[/]. Strips the brackets of an IPv6 address. */
static bool split_url(const char *url, char host[URL_BYTES], char port[8])
{
    struct url_parts parts = url_split(url);

    if (parts.scheme.length == 0 || parts.port < 0 || strlen(url) >= URL_BYTES)
        return false;
    snprintf(port, 8, "%hu", (uint16_t)parts.port);
    return url_span_copy(parts.host, host, URL_BYTES);
}

static void start_connect(struct probes *probes, size_t url, const struct addrinfo *address)
{
    int fd;

    if (probes->count == REACH_PROBES_MAX) {
        record_result(probes, url, REACH_UNKNOWN);
        return;
    }
    fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, address->ai_addr, address->ai_addrlen) != 0 && errno == EINPROGRESS) {
        probes->url[probes->count] = url;
        probes->fds[probes->count++] = (struct pollfd){.fd = fd, .events = POLLOUT};
        return;
    }
    record_result(probes, url, fd < 0 ? REACH_UNKNOWN : reach_of(errno));
    if (fd >= 0)
        close(fd);
}

/* Returns false if the host is not an IP address. */
static bool probe_address(struct probes *probes, size_t index, const char *host, const char *port)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV}, *found = NULL;

    if (getaddrinfo(host, port, &hints, &found) != 0)
        return false;
    start_connect(probes, index, found);
    freeaddrinfo(found);
    return true;
}

/* Connects to an IP address, or starts the lookup of a name. */
static struct resolve_job *begin(struct probes *probes, size_t index, const char *url)
{
    char host[URL_BYTES], port[8], text[URL_BYTES + 16];

    if (!split_url(url, host, port) || probe_address(probes, index, host, port))
        return NULL;
    snprintf(text, sizeof text, "dns:%s:%s", host, port);
    return strlen(text) < URL_BYTES ? resolve_start(text, false) : NULL;
}

static void probe_resolved(struct probes *probes, size_t index, const struct resolved *resolved)
{
    char host[URL_BYTES], port[8];

    for (size_t i = 0; i < resolved->count; i++)
        if (!split_url(resolved->urls[i], host, port) || !probe_address(probes, index, host, port))
            record_result(probes, index, REACH_UNKNOWN);
}

/* The lookups run in parallel. At least half of the time is left for connecting. */
static void probe_names(struct probes *probes, struct resolve_job **jobs, size_t count, struct deadline deadline)
{
    int64_t left_ms = deadline_left_ms(deadline);
    struct deadline by = deadline_in_ms(left_ms / 2 < RESOLVE_MS ? left_ms / 2 : RESOLVE_MS);

    for (size_t i = 0; i < count; i++) {
        struct resolved resolved;
        enum resolve_outcome outcome =
            jobs[i] != NULL ? resolve_finish(jobs[i], by, &resolved, NULL) : RESOLVE_UNANSWERED;
        if (outcome == RESOLVE_FOUND)
            probe_resolved(probes, i, &resolved);
        else if (outcome == RESOLVE_NO_SUCH_NAME)
            record_result(probes, i, REACH_NO_NAME);
    }
}

/* Records the connection attempts that have completed, and returns their number. */
static size_t collect(struct probes *probes)
{
    size_t answered = 0;

    for (size_t i = 0; i < probes->count; i++) {
        int error = 0;
        socklen_t length = sizeof error;
        if (probes->fds[i].fd < 0 || probes->fds[i].revents == 0)
            continue;
        if (getsockopt(probes->fds[i].fd, SOL_SOCKET, SO_ERROR, &error, &length) != 0)
            error = errno;
        record_result(probes, probes->url[i], reach_of(error));
        close(probes->fds[i].fd);
        probes->fds[i].fd = -1; /* poll() ignores it */
        answered++;
    }
    return answered;
}

static void wait_for_connects(struct probes *probes, struct deadline deadline)
{
    size_t open = probes->count;
    bool is_over = false;

    while (open > 0 && !is_over) {
        int64_t left_ms = deadline_left_ms(deadline);
        int ready = poll(probes->fds, (nfds_t)probes->count, (int)left_ms);
        if (ready > 0)
            open -= collect(probes);
        is_over = left_ms == 0 || (ready < 0 && errno != EINTR);
    }
    for (size_t i = 0; i < probes->count; i++)
        if (probes->fds[i].fd >= 0) {
            record_result(probes, probes->url[i], REACH_TIMEOUT);
            close(probes->fds[i].fd);
        }
}

void etcd_reach(const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach)
{
    struct resolve_job *jobs[REACH_URLS_MAX] = {NULL};
    struct probes *probes = calloc(1, sizeof *probes);
    size_t asked = count < REACH_URLS_MAX ? count : REACH_URLS_MAX;

    memset(out_reach, 0, count * sizeof *out_reach);
    if (probes == NULL)
        return;
    for (size_t i = 0; i < asked; i++)
        jobs[i] = begin(probes, i, urls[i]);
    probe_names(probes, jobs, asked, deadline);
    wait_for_connects(probes, deadline);
    for (size_t i = 0; i < asked; i++)
        out_reach[i] = verdict(probes->seen[i]);
    free(probes);
}

/* --- addresses of a URL --- */

/* Normalizes IPv4-mapped addresses: "::ffff:10.0.0.1" becomes 10.0.0.1. */
static void add_address(struct resolved_url *target, const char *host, int port)
{
    char *out;
    bool is_mapped = strncmp(host, "::ffff:", 7) == 0 && strchr(host, '.') != NULL;
    int length;

    if (target->count == RESOLVED_ADDRESSES_MAX)
        return;
    out = target->address[target->count];
    length = snprintf(out, RESOLVED_ADDRESS_BYTES, strchr(host, ':') != NULL && !is_mapped ? "[%s]:%d" : "%s:%d",
                      is_mapped ? host + 7 : host, port);
    if (length > 0 && length < RESOLVED_ADDRESS_BYTES)
        target->count++;
}

/* The resolver also accepts IP addresses, and returns them in a canonical form that can be compared. */
static struct resolve_job *start_lookup(const char *url)
{
    struct url_parts parts = url_split(url);
    char text[URL_BYTES];
    int length;

    if (parts.scheme.length == 0 || parts.port <= 0)
        return NULL;
    length = snprintf(text, sizeof text, "dns:%.*s:%d", (int)parts.host.length, parts.host.start, parts.port);
    return length > 0 && (size_t)length < sizeof text ? resolve_start(text, false) : NULL;
}

static void add_addresses(const struct resolved *resolved, struct resolved_url *target)
{
    for (size_t i = 0; i < resolved->count; i++) {
        struct url_parts url = url_split(resolved->urls[i]);
        char host[NI_MAXHOST];
        url_span_copy(url.host, host, sizeof host);
        add_address(target, host, url.port);
    }
}

void etcd_resolve_urls(const char *const *urls, size_t count, struct deadline deadline,
                       struct resolved_url *out_addresses)
{
    struct resolve_job *jobs[REACH_URLS_MAX] = {NULL};

    memset(out_addresses, 0, count * sizeof *out_addresses);
    if (count > REACH_URLS_MAX)
        count = REACH_URLS_MAX;
    for (size_t i = 0; i < count; i++)
        jobs[i] = start_lookup(urls[i]);
    for (size_t i = 0; i < count; i++) {
        struct resolved resolved;
        if (jobs[i] != NULL && resolve_finish(jobs[i], deadline, &resolved, NULL) == RESOLVE_FOUND)
            add_addresses(&resolved, &out_addresses[i]);
    }
}
