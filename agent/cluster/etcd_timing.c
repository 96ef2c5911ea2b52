#include "usher/cluster/etcd_timing.h"

/* etcd's default also serves as the minimum, since the agent's own polls take seconds. etcd refuses to start with a
 * timeout above the maximum. */
int64_t election_timeout_or_default_ms(int64_t timeout_ms)
{
    enum { DEFAULT_MS = 1000, LONGEST_MS = 50 * 1000 }; /* fixed inside etcd */

    return timeout_ms < DEFAULT_MS ? DEFAULT_MS : timeout_ms > LONGEST_MS ? LONGEST_MS : timeout_ms;
}

/* A round lasts up to two timeouts, and a split vote needs another. */
int64_t election_over_ms(int64_t timeout_ms)
{
    enum { ROUNDS = 5 };

    return election_timeout_or_default_ms(timeout_ms) * 2 * ROUNDS;
}

int64_t etcd_request_timeout_ms(int64_t timeout_ms)
{
    enum { QUEUE_MS = 5000 }; /* fixed inside etcd (ServerConfig.ReqTimeout) */

    return QUEUE_MS + 2 * election_timeout_or_default_ms(timeout_ms);
}
