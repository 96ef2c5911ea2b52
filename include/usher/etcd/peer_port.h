/* Peer URLs from outside: where they lead, and whether a member lives there. Nothing is changed at who answers. */
#ifndef USHER_ETCD_PEER_PORT_H
#define USHER_ETCD_PEER_PORT_H

#include "usher/core/join/url_holder.h"
#include "usher/etcd/etcd_client.h"

/* Where each URL leads, all names looked up in parallel. Without an address: no URL with a port, or no name server that
 * gave one in time. */
void etcd_places(const char *const *urls, size_t count, struct deadline deadline, struct url_place *out_places);

/* The list that an etcd gives to joiners at its peer port (/members) holds one of these. False also where nobody says
 * so: silence, another cluster, a balancer in front of nobody, or a certificate that is not taken. */
bool etcd_knows_members(struct etcd_client *client, const char *peer_url, const struct member_list *list,
                        struct deadline deadline);

#endif
