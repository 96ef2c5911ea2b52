/* Sends a request whose path and body the caller supplies. Implements ask() of struct world. */
#ifndef USHER_ETCD_PLAIN_CALL_H
#define USHER_ETCD_PLAIN_CALL_H

#include "usher/etcd/etcd_client.h"

void etcd_client_plain_call(struct etcd_client *client, const char *address, const char *path, const char *body,
                            struct deadline deadline, struct plain_response *out);

#endif
