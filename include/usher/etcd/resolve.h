/* Resolves dns:NAME:PORT and srv:DOMAIN to client URLs. getaddrinfo and res_query have no timeout, so each lookup has a
 * thread, which is abandoned at the deadline. Start all lookups before finishing any, so that they share one
 * deadline. */
#pragma once

#include "usher/core/cluster/cluster_view.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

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
