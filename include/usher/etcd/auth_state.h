/* Finds out whether etcd's authentication is enabled. etcd 3.4 has no AuthStatus call, and later versions require the role root for it. */
#ifndef USHER_ETCD_AUTH_STATE_H
#define USHER_ETCD_AUTH_STATE_H

#include "usher/etcd/etcd_client.h"

/* Sends no password or token, and writes nothing to raft's log. TRI_UNKNOWN if etcd gives no answer that decides it. */
enum tri etcd_auth_is_enabled(struct etcd_client *client, const char *address, struct deadline deadline);

/* For an etcd that leaves our requests unanswered, as it does with a token of another cluster: if it refuses an anonymous request in time, the next
 * login goes to that address. */
void etcd_auth_renew_token(struct etcd_client *client, const char *address, struct deadline deadline);

#endif
