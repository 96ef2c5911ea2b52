/* What the Kubernetes API's word is worth (docs/design.md, Leave): is this seat given up, and may a seat be taken away
 * whose pod is gone? Half an answer proves nothing: 403, a time-out and a malformed reply are "unknown", and so is a
 * 404 about our own pod. A StatefulSet that is gone (404) was uninstalled: a pause. */
#ifndef USHER_CORE_LEAVE_PROOF_H
#define USHER_CORE_LEAVE_PROOF_H

#include "usher/core/sidecar/leave_decision.h"

/* Our own seat. `our_uid` is this life's pod UID; another pod of our name is not us. */
enum leave_proof leave_prove(const struct pod_facts *pod, const struct stateful_set_facts *set, const char *our_uid);

/* Does the API show our own pod's end? */
enum tri leave_pod_is_deleted(const struct pod_facts *pod, const char *our_uid);

#endif
