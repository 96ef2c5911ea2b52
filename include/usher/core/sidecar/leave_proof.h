/* Derives from the Kubernetes API whether our pod and its data will return (docs/design.md, Leave). A partial response
 * proves nothing: 403, a timeout, a malformed reply and a 404 for our own pod all mean "unknown". A missing StatefulSet
 * (404) was uninstalled, which counts as a pause. */
#ifndef USHER_CORE_LEAVE_PROOF_H
#define USHER_CORE_LEAVE_PROOF_H

#include "usher/core/sidecar/leave_decision.h"

/* Returns the proof for our own pod. `our_uid` is its UID: another pod with the same name proves nothing. */
enum leave_proof leave_prove(const struct pod_facts *pod, const struct stateful_set_facts *set, const char *our_uid);

/* Returns whether the API shows our pod as terminating; TRI_UNKNOWN if `pod` is not ours. */
enum tri leave_pod_is_deleted(const struct pod_facts *pod, const char *our_uid);

#endif
