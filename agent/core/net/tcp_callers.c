#include "usher/core/net/tcp_callers.h"

#include <string.h>

#include "tcp_line.h"

static void parse_line(struct tcp_callers *callers, uint16_t port, const char *text)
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
        parse_line(callers, port, at);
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
