/* Watches all keys of one member over gRPC. A message from etcd has no size limit, so it is parsed event by event.
 *
 * A silent watch proves nothing: a member without a quorum reports no error. A watch that starts far behind is costly
 * for the member: 0.3 s of CPU for 10,000 revisions, but 10 s for 100,000, during which it delays writes. */
#pragma once

#include "usher/client/etcd/etcd_client.h"
#include "usher/volume/field_stream.h"

/* The callbacks must not use the watching client, and the watch is not read while they run. */
struct watch_request {
    /* The first revision, at least 1. If it is the compacted one, some or all of its changes may be missing. */
    uint64_t first;
    struct cluster_id cluster; /* the watch fails if the member belongs to another; 0 = any */
    struct change_sink sink;   /* `take_lease` is not called, and `time_ms` is 0 */
    /* These two get sink.self, and return false to end the watch. */
    bool (*on_revision)(void *self, uint64_t revision); /* all changes of this revision were delivered */
    bool (*on_tick)(void *self);                        /* at least every 200 ms, also within a revision */
};

enum watch_end {
    WATCH_FAILED = 0, /* the stream or the sink failed */
    WATCH_ENDED,      /* by on_revision or on_tick */
    WATCH_COMPACTED,  /* the next revision is compacted */
    WATCH_SKIPPED,    /* etcd omitted a revision, or one of its records exceeds FIELD_MAX_BYTES */
};

/* Logs in, and blocks until the watch ends. Sets err unless it returns WATCH_ENDED. For WATCH_COMPACTED, sets
 * *out_compacted to the compacted revision, at which a watch can start. */
USHER_MUST_CHECK enum watch_end etcd_client_watch(struct etcd_client *client, const char *address,
                                                  const struct watch_request *request, struct deadline deadline,
                                                  uint64_t *out_compacted, struct usher_error *err);

/* Parses the body of a watch's response; no network I/O. */
struct watch_stream {
    const struct watch_request *request; /* borrowed */
    struct field_stream fields;
    uint64_t prefix;             /* of the next message */
    size_t prefix_bytes;         /* received so far */
    uint64_t left_bytes;         /* of the current message */
    uint64_t revision, position; /* of the last change; revision 0 = none */
    bool is_open;                /* more changes of that revision may follow */
    bool is_created, is_canceled;
    uint64_t compacted;
    char cancel_reason[PROBLEM_BYTES];
    enum watch_end end;
};

void watch_stream_init(struct watch_stream *stream, const struct watch_request *request);
/* Adds a piece of any size. Returns false once the watch has ended; `end` and err are then as above. */
USHER_MUST_CHECK bool watch_stream_add(struct watch_stream *stream, struct byte_view piece, struct usher_error *err);
void watch_stream_done(struct watch_stream *stream);
