/* How far URLs can be reached from here, whatever speaks there: peer URLs, too. */
#ifndef USHER_ETCD_REACH_H
#define USHER_ETCD_REACH_H

#include <stddef.h>

#include "usher/core/cluster/reach.h"
#include "usher/util/deadline.h"

enum { REACH_URLS_MAX = 256, REACH_KNOCKS_MAX = 512 };

/* In parallel, names included: a plain connection to every address of each URL (scheme://HOST:PORT), closed at once;
 * nothing is sent. A name is REFUSED only when every address of it refuses, and NO_NAME only when a name server says
 * so. Whatever is beyond the limits is UNKNOWN. An https port of etcd logs one line about each connection that ends
 * without a handshake: ask when something changes, not at every turn. */
void etcd_reach(const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach);

#endif
