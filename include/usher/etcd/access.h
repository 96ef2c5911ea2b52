/* What keeps us out of an etcd that lives: a reason of reason_access.h, from its refusal or from the way in which it
 * did not answer. */
#ifndef USHER_ETCD_ACCESS_H
#define USHER_ETCD_ACCESS_H

#include "usher/core/cluster/etcd_answer.h"
#include "usher/core/reasons/reason.h"
#include "usher/http/http_client.h"

/* `has_user`: a user was given for that address; `has_token`: it is logged in there. REASON_UNKNOWN: it is about
 * something else. */
enum reason access_of_refusal(enum etcd_refusal refusal, bool has_user, bool has_token);
/* Of any reply that is not etcd's JSON: TLS, a port without the gateway. */
enum reason access_of_reply(const struct http_reply *reply);
/* etcd asks for rights only after it has agreed with the others: such a refusal of a quorum read shows a quorum. */
bool access_shows_quorum(enum etcd_refusal refusal);

#endif
