/* The times that follow from etcd's --election-timeout. Each function takes that timeout; 0 = unknown. */
#pragma once

#include <stdint.h>

/* Returns the election timeout from which waits are derived. */
int64_t election_timeout_or_default_ms(int64_t timeout_ms);

/* Returns how long a loss of quorum may still be an election. */
int64_t election_over_ms(int64_t timeout_ms);

/* Returns how long etcd waits for a request. Each step of its graceful stop has the same limit. */
int64_t etcd_request_timeout_ms(int64_t timeout_ms);
