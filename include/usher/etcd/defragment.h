/* Compaction and defragmentation. Implements compact() and defragment() of struct world. */
#ifndef USHER_ETCD_DEFRAGMENT_H
#define USHER_ETCD_DEFRAGMENT_H

#include "usher/etcd/etcd_client.h"

void etcd_client_compact(struct etcd_client *client, const char *address, uint64_t revision, struct deadline deadline,
                         struct etcd_answer *out);
void etcd_client_defragment(struct etcd_client *client, const char *address, struct deadline deadline,
                            struct etcd_answer *out);

#endif
