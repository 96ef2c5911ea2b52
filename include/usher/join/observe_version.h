/* Collects etcd versions for the join decision: the local one, before the member is added, and each member's. */
#ifndef USHER_JOIN_OBSERVE_VERSION_H
#define USHER_JOIN_OBSERVE_VERSION_H

#include "usher/join/usher.h"
#include "usher/join/version_watch.h"

/* The launcher, which runs in etcd's container, writes etcd's version here as one line. It is more reliable than an
 * image tag. */
#define ETCD_VERSION_FILE "etcd-version"

enum { VERSIONS_POLL_MS = 1000, VERSIONS_CACHED_MS = 10 * 1000, LOG_READ_MS = 1000 };

/* Call this after each poll. Caches the reported versions, and copies the known ones into the view's member list. With
 * an empty volume, it also queries in parallel the members that have not reported for VERSIONS_CACHED_MS. With data it
 * sends no requests. */
void observe_member_versions(struct usher *usher);

#endif
