/* Whether the local etcd trusts its own peer certificate. It reads that certificate for each connection, but its CAs
 * only at startup. */
#pragma once

#include "usher/member/join/plan.h"
#include "usher/member/tasks/iteration.h"

/* Returns the path of the launcher's copy of the peer CAs that etcd loaded, or NULL if there is none. */
const char *peer_certificate_loaded_ca(const struct settings *settings, char path[PLAN_PATH_BYTES]);
/* Returns whether etcd serves a peer certificate that those CAs do not accept. Makes one TLS handshake. */
enum tri peer_certificate_is_untrusted(const struct iteration *iteration);
