/* A completed snapshot as JSON, used by `etcd-usher snapshot --output=json`, the set record's key `snapshot`, and
 * /status: {"place", "time", "revision", "bytes", "sha256", "member"}, and "cluster-id" if it is known. */
#pragma once

#include <jansson.h>

#include "usher/core/cluster/taken_snapshot.h"

/* Returns false, with *out untouched, if `object` lacks the time or location, or has a value of the wrong type. */
bool taken_snapshot_read(const json_t *object, struct taken_snapshot *out);
/* Returns a new reference, or NULL if memory is short or the location is not UTF-8. */
json_t *taken_snapshot_new(const struct taken_snapshot *snapshot);
