/* Read-only checks of peer URLs: what they resolve to, and whether a member of the cluster listens there. */
#ifndef USHER_ETCD_PEER_PORT_H
#define USHER_ETCD_PEER_PORT_H

#include "usher/core/join/url_holder.h"
#include "usher/etcd/etcd_client.h"

/* Resolves all URLs in parallel. An entry has no address if its URL has no port, or DNS returned none in time. */
void etcd_resolve_urls(const char *const *urls, size_t count, struct deadline deadline,
                       struct resolved_url *out_places);

/* Returns true if /members at this peer URL contains a member of `list`. Returns false for no response, another
 * cluster, a load balancer without backends, or a rejected certificate. */
bool etcd_knows_members(struct etcd_client *client, const char *peer_url, const struct member_list *list,
                        struct deadline deadline);

#endif
