/* One change of one key, as etcd stores it in its database and sends it in a watch event. Snapshots, segments and
 * watches all deliver their history in this form, so each consumer works with each of them. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "usher/util/error.h"

/* Borrowed bytes, which may contain zeros. */
struct byte_view {
    const uint8_t *at;
    size_t bytes;
};

/* The views are valid only during the call that receives the change. */
struct change {
    uint64_t revision;
    uint64_t position; /* among the changes of its revision; ascending, but a compaction leaves holes */
    bool is_delete;
    struct byte_view key;
    /* Puts only: */
    struct byte_view value;
    struct byte_view record; /* the encoded mvccpb.KeyValue, which contains `key` and `value` */
    uint64_t create_revision, version;
    int64_t lease; /* 0 = none */

    int64_t time_ms; /* Unix time at which an agent received the change; 0 = unknown */
    bool is_late;    /* it was made at an unknown time before `time_ms` */
};

/* Fills `key`, `value`, `record`, `create_revision`, `version`, `lease` and `revision` (the mod revision) from an
 * encoded mvccpb.KeyValue, and zeroes the rest. Returns false if it is malformed. */
USHER_MUST_CHECK bool change_decode(struct byte_view record, struct change *out);

/* Receives changes, ordered by revision and position. To abort, a function sets err and returns false. */
struct change_sink {
    void *self;
    bool (*take)(void *self, const struct change *change, struct usher_error *err);
    /* A lease and its granted TTL. It comes before the first change that uses it, and may be repeated. May be NULL. */
    bool (*take_lease)(void *self, int64_t lease, int64_t ttl_s, struct usher_error *err);
};

/* A history that can be read several times, with the same result. */
struct change_source {
    void *self;
    /* Delivers each change of the revisions `first` to `last` exactly once, or fails. */
    bool (*replay)(void *self, uint64_t first, uint64_t last, const struct change_sink *sink, struct usher_error *err);
};
