/* A snapshot that was taken, as JSON: the line that `etcd-usher snapshot --output=json` prints, the set record's key
 * `snapshot`, and /status.
 * {"place", "time", "revision", "bytes", "sha256", "member"}, and "cluster-id" where it is known. */
#ifndef USHER_RECORD_TAKEN_SNAPSHOT_JSON_H
#define USHER_RECORD_TAKEN_SNAPSHOT_JSON_H

#include <jansson.h>

#include "usher/core/cluster/taken_snapshot.h"

/* False (out untouched): no object, no time or place, or a value of a wrong kind. */
bool taken_snapshot_read(const json_t *object, struct taken_snapshot *out);
/* NULL: no memory, or a place that is not UTF-8. */
json_t *taken_snapshot_new(const struct taken_snapshot *snapshot);

#endif
