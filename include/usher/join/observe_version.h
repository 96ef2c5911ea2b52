/* Versions of etcd as facts of a join: ours before anything is registered, and each member's. */
#ifndef USHER_JOIN_OBSERVE_VERSION_H
#define USHER_JOIN_OBSERVE_VERSION_H

#include "usher/join/usher.h"
#include "usher/join/version_watch.h"

/* The launcher stands in etcd's container: it leaves here what its etcd says of itself, one line. Better than any tag.
 */
#define ETCD_VERSION_FILE "etcd-version"

enum { VERSIONS_LOOK_MS = 1000, VERSIONS_KEPT_MS = 10 * 1000, LOG_READ_MS = 1000 };

/* After each look: keeps what it told, and adds to the members of the view's list what is known of each. With an empty
 * volume it asks whoever has not told for VERSIONS_KEPT_MS, in parallel. Data asks nobody. */
void observe_member_versions(struct usher *usher);

#endif
