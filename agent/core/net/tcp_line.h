/* Parses one line of /proc/net/tcp or /proc/net/tcp6. */
#ifndef USHER_CORE_TCP_LINE_H
#define USHER_CORE_TCP_LINE_H

#include "usher/compiler.h"
#include "usher/core/net/tcp_clients.h"

struct tcp_end {
    uint8_t address[TCP_ADDRESS_BYTES];
    uint32_t port;
};

struct tcp_line {
    struct tcp_end ours, theirs;
    bool is_accepted; /* a process has accepted it; until then only the kernel holds the connection */
};

/* `line` must end with a newline. Returns false unless it describes an established connection. */
USHER_MUST_CHECK bool tcp_line_read(const char *line, struct tcp_line *out);

#endif
