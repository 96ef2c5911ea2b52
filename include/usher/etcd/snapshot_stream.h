/* Decodes the snapshot stream of etcd's gateway into the file that `etcdctl snapshot save` writes. Each line is a JSON
 * object with a base64 chunk of the database. The last 32 bytes are the SHA-256 of the rest; they stay in the file,
 * where a restore expects them. Holds one line in memory at a time; no network I/O. */
#pragma once

#include "usher/disk/snapshot_checksum.h"
#include "usher/io/world.h"
#include "usher/util/bounded_text.h"

enum { SNAPSHOT_LINE_BYTES = 1024 * 1024 /* etcd's lines have 44 KB */ };

struct snapshot_stream {
    const struct snapshot_sink *sink; /* borrowed */
    struct bounded_text line;         /* the part of the current line received so far */
    unsigned char *piece;
    struct snapshot_checksum sum; /* also counts the bytes passed on */
    uint64_t left_bytes;          /* remaining, according to the last line */
};

/* Call snapshot_stream_done() afterwards, even on failure. */
USHER_MUST_CHECK bool snapshot_stream_init(struct snapshot_stream *stream, const struct snapshot_sink *sink,
                                           struct usher_error *err);
/* Adds text, which may be split anywhere. Returns false and sets err if it is invalid, or the callback fails. */
USHER_MUST_CHECK bool snapshot_stream_add(struct snapshot_stream *stream, const char *text, size_t bytes,
                                          struct usher_error *err);
/* Ends the stream. Returns true if the snapshot is complete and its checksum matches. */
USHER_MUST_CHECK bool snapshot_stream_end(struct snapshot_stream *stream, struct usher_error *err);
void snapshot_stream_done(struct snapshot_stream *stream);
