/* Finds out whether etcd's authentication is enabled, and enables it. etcd 3.4 has no AuthStatus call, and later
 * versions require the role root for it. */
#pragma once

#include "usher/etcd/etcd_client.h"

/* Sends no password or token, and writes nothing to raft's log. TRI_UNKNOWN if etcd gives no answer that decides it. */
enum tri etcd_auth_is_enabled(struct etcd_client *client, const char *address, struct deadline deadline);

/* `address` is our own etcd. Gives our user our password and the role root, and enables authentication. etcd also
 * requires a user `root`: if ours is another and that one is missing, it gets the same password. Safe to repeat. Sends
 * no token, so it fails once authentication is enabled. */
USHER_MUST_CHECK bool etcd_auth_enable(struct etcd_client *client, const char *address, struct deadline deadline,
                                       struct usher_error *err);

/* Recovers from requests that hang because their token is from another cluster. If etcd rejects an anonymous request in
 * time, the next login goes to that address. */
void etcd_auth_renew_token(struct etcd_client *client, const char *address, struct deadline deadline);
