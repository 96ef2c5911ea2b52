/* --listen, for probes and metrics: ":2383" (all IPv6 and IPv4 addresses), "127.0.0.1:2383" or "[::1]:2383". */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/util/error.h"

struct listen_address {
    char host[64]; /* "" = every address; else an IPv4 or IPv6 address without brackets */
    bool is_ipv6;
    uint16_t port; /* 0 = any free port (for tests) */
};

/* Parses an address. Host names are rejected: their addresses can change, and the probe port must not wait for DNS. On
 * failure `err` shows the valid forms (USHER_EXIT_USAGE). */
USHER_MUST_CHECK bool listen_address_parse(const char *text, struct listen_address *out_address,
                                           struct usher_error *err);

/* Like listen_address_open(), but returns only the socket, or -1 with errno set. The caller closes it. */
int listen_address_bind(const struct listen_address *address);

/* Opens a listening, non-blocking, close-on-exec TCP socket, which the caller closes, and sets *out_port to the bound
 * port. The wildcard address uses one dual-stack IPv6 socket, or IPv4 if the machine has no IPv6. On failure `err` has
 * the address and the system error. */
USHER_MUST_CHECK bool listen_address_open(const struct listen_address *address, int *out_socket, uint16_t *out_port,
                                          struct usher_error *err);
