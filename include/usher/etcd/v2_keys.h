/* Detects keys in the v2 store, on members up to 3.5 that still serve the v2 API (--enable-v2). */
#ifndef USHER_ETCD_V2_KEYS_H
#define USHER_ETCD_V2_KEYS_H

#include "usher/etcd/etcd_client.h"

/* Implements has_v2_keys() of struct world. */
enum tri etcd_has_v2_keys(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline);

#endif
