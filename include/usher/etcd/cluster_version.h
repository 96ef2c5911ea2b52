/* Reads the cluster version. No member runs an older version, including members that are unreachable. */
#ifndef USHER_ETCD_CLUSTER_VERSION_H
#define USHER_ETCD_CLUSTER_VERSION_H

#include "usher/etcd/etcd_client.h"

/* Implements cluster_version() of struct world. */
void etcd_cluster_version(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline, char out[VERSION_BYTES]);

#endif
