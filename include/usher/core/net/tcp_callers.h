/* Who holds a connection to one port of ours, and for how long: out of the text of /proc/net/tcp and tcp6, which the
 * containers of a pod share. Only what a program has accepted counts. */
#ifndef USHER_CORE_TCP_CALLERS_H
#define USHER_CORE_TCP_CALLERS_H

#include "usher/core/net/tcp_clients.h"

enum { TCP_CALLERS_MAX = 128 };

struct tcp_caller {
    uint8_t address[TCP_ADDRESS_BYTES]; /* as in tcp_clients.h */
    uint16_t port;                      /* its own: tells one connection from the next */
    int64_t since_ms;                   /* by tcp_callers_follow() */
};

struct tcp_callers { /* zeroed = nobody is seen */
    size_t count;    /* those without a place are left out */
    struct tcp_caller of[TCP_CALLERS_MAX];
};

/* Takes the whole lines of `text`, and returns how many bytes these are: a file may come in pieces. */
size_t tcp_callers_take(struct tcp_callers *callers, uint16_t port, const char *text, size_t bytes);
/* `known` becomes `now`. Each connection that was there the last time keeps its time, each new one begins at `now_ms`.
 */
void tcp_callers_follow(struct tcp_callers *known, const struct tcp_callers *now, int64_t now_ms);
/* For how long this address has held the oldest of its connections; -1 = it holds none. */
int64_t tcp_callers_held_ms(const struct tcp_callers *known, const uint8_t address[TCP_ADDRESS_BYTES], int64_t now_ms);

#endif
