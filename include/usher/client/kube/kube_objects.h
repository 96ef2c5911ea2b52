/* Reads Pods, StatefulSets and PersistentVolumeClaims into the facts that decisions use. A malformed object is
 * API_UNKNOWN, because a partial object proves nothing. */
#pragma once

#include "usher/client/kube/kube_client.h"
#include "usher/cluster/api_facts.h"
#include "usher/cluster/etcd_flags.h"

/* Reads a pod; `name` NULL = the agent's own. The volumes of `data_dir` and `wal_dir` ("" = inside the data directory)
 * are found by the longest match in each container's volumeMounts. The result is VOLUME_UNKNOWN if the containers
 * disagree, or none mounts a volume there. */
void kube_read_pod(struct kube_client *client, const struct settings *settings, const char *name,
                   struct deadline deadline, struct pod_facts *out, struct usher_error *err);

void kube_read_stateful_set(struct kube_client *client, const char *name, struct deadline deadline,
                            struct stateful_set_facts *out, struct usher_error *err);

/* Reads etcd's flags from the command, args and ETCD_ variables of the container that runs the launcher. `out` must be
 * zeroed, and stays so if the pod cannot be read or has no such container. $(NAME) references are not expanded. */
void kube_read_etcd_flags(struct kube_client *client, const char *pod_name, struct deadline deadline,
                          struct etcd_flags *out);

/* Finds the pods of `set` whose volume is older than this pod's. A new StatefulSet has none: the controller creates the
 * first pod's claim first, and only the first pod bootstraps. Unbound claims do not count. `own_claim` is
 * pod_facts.data_claim.
 *
 * Returns true with an empty result if this pod has no claim, or an older Role forbids reading claims. Returns false,
 * with `out` untouched, if the API gives no usable response. */
USHER_MUST_CHECK bool kube_older_volumes(struct kube_client *client, const char *own_claim, const char *own_pod,
                                         const struct stateful_set_facts *set, struct deadline deadline,
                                         struct older_volumes *out, struct usher_error *err);

/* The parsers, exposed for tests. */
void kube_pod_from_json(const json_t *pod, const char *data_dir, const char *wal_dir, struct pod_facts *out);
void kube_etcd_flags_from_json(const json_t *pod, struct etcd_flags *out);
void kube_stateful_set_from_json(const json_t *set, struct stateful_set_facts *out);
