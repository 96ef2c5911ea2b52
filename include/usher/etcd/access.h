/* Maps a running etcd's error, or its failure to respond, to an access reason of reason_access.h. */
#ifndef USHER_ETCD_ACCESS_H
#define USHER_ETCD_ACCESS_H

#include "usher/core/cluster/etcd_answer.h"
#include "usher/core/reasons/reason.h"
#include "usher/http/http_client.h"

/* Classifies an etcd error. `has_user`: a user is configured for that address; `has_token`: the request carried an auth
 * token. Returns REASON_UNKNOWN if the error is not about access. */
enum reason access_of_refusal(enum etcd_refusal refusal, bool has_user, bool has_token);
/* Classifies a reply that is not etcd's JSON, such as a TLS failure or a port without the JSON gateway. */
enum reason access_of_reply(const struct http_reply *reply);
/* Returns true if this error from a linearizable read proves a quorum: etcd checks permissions only after the quorum
 * has confirmed the read. */
bool access_shows_quorum(enum etcd_refusal refusal);

#endif
