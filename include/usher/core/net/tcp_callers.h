/* Tracks the connections to one local port, and their age, from /proc/net/tcp and tcp6, which a pod's containers share.
 * Only connections that a process has accepted count. */
#pragma once

#include "usher/core/net/tcp_clients.h"

enum { TCP_CALLERS_MAX = 128 };

struct tcp_caller {
    uint8_t address[TCP_ADDRESS_BYTES]; /* as in tcp_clients.h */
    uint16_t port;                      /* the remote port, which distinguishes connections */
    int64_t since_ms;                   /* by tcp_callers_update() */
};

struct tcp_callers { /* zeroed = no connections */
    size_t count;    /* connections beyond TCP_CALLERS_MAX are omitted */
    struct tcp_caller of[TCP_CALLERS_MAX];
};

/* Parses the complete lines in `text` and returns their length in bytes, so that a file can be read in chunks. */
size_t tcp_callers_parse(struct tcp_callers *callers, uint16_t port, const char *text, size_t bytes);
/* Replaces `known` with `now`. Existing connections keep their start time, and new ones start at `now_ms`. */
void tcp_callers_update(struct tcp_callers *known, const struct tcp_callers *now, int64_t now_ms);
/* Returns the age of the oldest connection from `address`, or -1 if there is none. */
int64_t tcp_callers_held_ms(const struct tcp_callers *known, const uint8_t address[TCP_ADDRESS_BYTES], int64_t now_ms);
