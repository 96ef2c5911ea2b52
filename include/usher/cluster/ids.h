/* Member and cluster IDs. A member is identified by (cluster ID, member ID), never by name: two clusters often use the
 * same pod names, and a re-added member keeps its name and URL but gets a new ID. 0 means unknown; etcd also uses 0 for
 * "no leader". The IDs are distinct struct types, so that one cannot be passed for the other. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct member_id {
    uint64_t value;
};

struct cluster_id {
    uint64_t value;
};

/* A boolean that may be unknown. Never treat TRI_UNKNOWN as TRI_NO. */
enum tri {
    TRI_UNKNOWN = 0,
    TRI_NO,
    TRI_YES,
};

static inline bool member_id_is_known(struct member_id id) { return id.value != 0; }
static inline bool cluster_id_is_known(struct cluster_id id) { return id.value != 0; }

/* Equal and known: two unknown IDs are not the same member. */
static inline bool member_id_equals(struct member_id a, struct member_id b)
{
    return a.value != 0 && a.value == b.value;
}
static inline bool cluster_id_equals(struct cluster_id a, struct cluster_id b)
{
    return a.value != 0 && a.value == b.value;
}

/* Both known, and different. Only this justifies treating data as another cluster's. */
static inline bool cluster_id_differs(struct cluster_id a, struct cluster_id b)
{
    return a.value != 0 && b.value != 0 && a.value != b.value;
}

/* True if `id` is known, and is one of the `count` IDs. */
static inline bool member_id_is_among(struct member_id id, const struct member_id *ids, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (member_id_equals(ids[i], id))
            return true;
    return false;
}

enum { ID_TEXT_BYTES = 17 }; /* 16 hex digits and the terminating NUL */

/* Lower-case hex without padding, as etcd's own log, `etcdctl member list` and metrics labels show it. */
void id_to_hex(uint64_t value, char out_text[ID_TEXT_BYTES]);

/* Parses 1 to 16 hex digits in either case; leading zeros are optional. Returns false and leaves *out_value unchanged
 * for any other text, and for 0. */
bool id_from_hex(const char *text, uint64_t *out_value);
