#include "usher/util/listen_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "usher/net/url.h"

enum { BACKLOG = 1024 }; /* if it is full, a client retries after a second: too late for a probe */

static bool bad_address(const char *text, struct usher_error *err)
{
    usher_error_set(
        err,
        "--listen: '%.200s' is not a valid listen address; examples: \":2383\", \"127.0.0.1:2383\", \"[::1]:2383\"",
        text);
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

bool listen_address_parse(const char *text, struct listen_address *out_address, struct usher_error *err)
{
    struct url_parts parts = url_split(text);
    struct listen_address address = {.port = url_port(text), .is_ipv6 = parts.is_bracketed};

    if (parts.scheme.length > 0 || parts.path[0] != '\0' || parts.port < 0 ||
        !url_span_copy(parts.host, address.host, sizeof address.host))
        return bad_address(text, err);
    if (parts.host.length > 0 || parts.is_bracketed) {
        unsigned char bytes[sizeof(struct in6_addr)];
        if (inet_pton(address.is_ipv6 ? AF_INET6 : AF_INET, address.host, bytes) != 1)
            return bad_address(text, err);
    }
    *out_address = address;
    return true;
}

/* Returns the socket, or -1 with errno set. */
static int open_bound(int family, const struct sockaddr *where, socklen_t where_bytes)
{
    int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    int on = 1, off = 0;
    bool is_set = setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0;
    if (family == AF_INET6)
        is_set = is_set && setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off) == 0;
    if (is_set && bind(fd, where, where_bytes) == 0 && listen(fd, BACKLOG) == 0)
        return fd;
    int number = errno;
    close(fd);
    errno = number;
    return -1;
}

static int open_ipv6(const struct listen_address *address)
{
    struct sockaddr_in6 where = {
        .sin6_family = AF_INET6, .sin6_port = htons(address->port), .sin6_addr = IN6ADDR_ANY_INIT};
    if (address->host[0])
        (void)inet_pton(AF_INET6, address->host, &where.sin6_addr);
    return open_bound(AF_INET6, (const struct sockaddr *)&where, sizeof where);
}

static int open_ipv4(const struct listen_address *address)
{
    struct sockaddr_in where = {.sin_family = AF_INET, .sin_port = htons(address->port)};
    if (address->host[0])
        (void)inet_pton(AF_INET, address->host, &where.sin_addr);
    return open_bound(AF_INET, (const struct sockaddr *)&where, sizeof where);
}

int listen_address_bind(const struct listen_address *address)
{
    bool is_every = !address->host[0];
    int fd = is_every || address->is_ipv6 ? open_ipv6(address) : open_ipv4(address);
    /* The machine may lack IPv6: fall back to IPv4, unless the port is in use or not permitted. */
    if (fd < 0 && is_every && errno != EADDRINUSE && errno != EACCES)
        fd = open_ipv4(address);
    return fd;
}

bool listen_address_open(const struct listen_address *address, int *out_socket, uint16_t *out_port,
                         struct usher_error *err)
{
    struct sockaddr_in6 bound = {0}; /* a sockaddr_in fits too, and has its port at the same offset */
    socklen_t bound_bytes = sizeof bound;
    int fd = listen_address_bind(address);
    if (fd < 0)
        return usher_error_errno(err, errno, "cannot listen on %s%s%s:%u for probes and metrics (--listen)",
                                 address->is_ipv6 ? "[" : "", address->host, address->is_ipv6 ? "]" : "",
                                 (unsigned)address->port);
    if (getsockname(fd, (struct sockaddr *)&bound, &bound_bytes) != 0) {
        int number = errno;
        close(fd);
        return usher_error_errno(err, number, "cannot determine the port that was bound for --listen");
    }
    *out_socket = fd;
    *out_port = ntohs(bound.sin6_port);
    return true;
}
