/* Splits and compares URLs and HOST:PORT addresses. Nothing is allocated, decoded or resolved. Also in the launcher. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { URL_BYTES = 320 }; /* scheme, a DNS name of 253 bytes, port */

/* A part of the text given to url_split(), valid as long as that text. It is not NUL-terminated. An absent part has
 * length 0; `start` is never NULL. */
struct url_span {
    const char *start;
    size_t length;
};

/* The examples are for "https://[fd00::1%eth0]:2380/version". */
struct url_parts {
    struct url_span scheme;    /* "https" */
    struct url_span authority; /* "[fd00::1%eth0]:2380" */
    struct url_span host;      /* "fd00::1%eth0" */
    bool is_bracketed;         /* the host is in brackets, as an IPv6 address must be */
    bool has_port;             /* a colon follows the host, even if the port is invalid */
    int32_t port;              /* 2380; -1 unless it has one to five digits and is at most 65535 */
    const char *path;          /* "/version": the rest of the text, including any query; "" if there is none */
};

/* Splits [SCHEME://]HOST[:PORT][/PATH]. It accepts any text, so callers check the parts that they need.
 *
 * The authority ends at the first slash. Unless the host is in brackets, it ends at the authority's last colon, as in
 * Go's net/url, and includes any "user@". No scheme is special: "unix://name:2380" has a host and a port, and
 * "unix:///run/etcd.sock" has only a path. */
struct url_parts url_split(const char *text);

/* Returns false if the host is empty, in brackets, or made only of digits and dots. */
bool url_host_is_name(const struct url_parts *url);

/* Compares with `text`, ignoring ASCII case. */
bool url_span_is(struct url_span span, const char *text);
/* Copies the span and terminates it. Returns false if it had to be truncated. `out_bytes` must be at least 1. */
bool url_span_copy(struct url_span span, char *out, size_t out_bytes);

/* Returns the port of a URL or HOST:PORT, or 0 if it is missing or invalid. */
uint16_t url_port(const char *url);
/* Returns true if the URL starts with "https://". */
bool url_is_https(const char *url);
/* True for localhost, 127.0.0.1 and [::1], as in etcd's defaults. Such a URL leads every machine to itself. */
bool url_is_localhost(const char *url);
/* Also true for 0.0.0.0 and [::], which lead to the host that dials them. */
bool url_is_host_local(const char *url);
/* True for an endpoint that stands for several URLs: dns:NAME:PORT or srv:DOMAIN. */
bool url_needs_lookup(const char *endpoint);
/* Compares as text, ignoring case and one trailing slash. An empty URL is unknown, and equals nothing. */
bool url_equals(const char *a, const char *b);
/* True if both URLs have a scheme and the same host, as text. False for IPv6 addresses, which have many spellings. */
bool url_has_host_of(const char *a, const char *b);
/* True if the domain after a pod's name resolves only in its Kubernetes cluster: "etcd.space.svc:2380" or "etcd". */
bool url_domain_is_cluster_local(const char *domain);
