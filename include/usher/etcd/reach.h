/* The addresses and the TCP reachability of client and peer URLs, independent of the protocol. */
#pragma once

#include <stddef.h>

#include "usher/core/cluster/probe_result.h"
#include "usher/core/join/url_holder.h"
#include "usher/util/deadline.h"

enum { REACH_URLS_MAX = 256, REACH_PROBES_MAX = 512 };

/* Resolves each URL (scheme://HOST:PORT) and connects to all its addresses, in parallel. Sends nothing, and closes each
 * connection at once. A name is REFUSED only if all its addresses refuse, and NO_NAME only if a name server says so.
 * URLs beyond the limits are UNKNOWN.
 *
 * etcd logs a line for each https connection that closes without a handshake, so call this when something changes, not
 * in every iteration. */
void etcd_reach(const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach);

/* Resolves all URLs in parallel. An entry has no address if its URL has no port, or DNS returned none in time. */
void etcd_resolve_urls(const char *const *urls, size_t count, struct deadline deadline,
                       struct resolved_url *out_addresses);
