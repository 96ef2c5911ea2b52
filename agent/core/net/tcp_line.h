/* One connection in the text of /proc/net/tcp and tcp6, for what reads those. */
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
    bool is_taken; /* by a program: until it accepts, the kernel alone holds the connection */
};

/* `line` ends with a newline. False: it is no connection that is open. */
USHER_MUST_CHECK bool tcp_line_read(const char *line, struct tcp_line *out);

#endif
