/* What the certificate task offers to the restart hold. */
#pragma once

#include "usher/member/tasks/iteration.h"

/* Returns whether etcd serves a peer certificate that the CAs it loaded at startup do not accept. It checks at once,
 * with one TLS handshake, because the task does not run during a leave request. */
enum tri certificates_distrust_own(const struct iteration *iteration);
