/* The addresses and the TCP reachability of client and peer URLs, independent of the protocol. */
#pragma once

#include <stddef.h>

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/probe_result.h"
#include "usher/cluster/url_holder.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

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

/* --- Lookups of dns:NAME:PORT and srv:DOMAIN. getaddrinfo and res_query have no timeout, so each lookup has a thread,
 * which is abandoned at the deadline. Start all lookups before finishing any, so that they share one deadline. --- */
enum { RESOLVED_MAX = 32 };

struct resolved {
    size_t count;
    char urls[RESOLVED_MAX][URL_BYTES];
    char names[RESOLVED_MAX][NAME_BYTES]; /* the name that the server's certificate must contain */
};

enum resolve_outcome {
    RESOLVE_UNANSWERED = 0, /* the lookup timed out, or the name server failed */
    RESOLVE_NO_SUCH_NAME,
    RESOLVE_FOUND,
};

struct resolve_job;

/* Starts a lookup. dns: yields all A and AAAA addresses, as http or https according to `uses_tls`. srv: tries
 * _etcd-client-ssl._tcp, then _etcd-client._tcp, like etcdctl's --discovery-srv. Returns NULL if no thread can be
 * started; resolve_finish() accepts NULL and reports that error. */
struct resolve_job *resolve_start(const char *text, bool uses_tls);
/* Waits until the deadline at most, and releases the job. RESOLVE_FOUND sets *out; any other result sets only err. */
USHER_MUST_CHECK enum resolve_outcome resolve_finish(struct resolve_job *job, struct deadline deadline,
                                                     struct resolved *out, struct usher_error *err);
