/* The text in which etcd's gateway streams a snapshot -> the bytes of the file that `etcdctl snapshot save` writes. A
 * line is a JSON object with a piece of the database in base64; the last 32 bytes are the SHA-256 of all before them,
 * and stay at the end of the file, where a restore looks for them. One line is in memory at a time. No network. */
#ifndef USHER_ETCD_SNAPSHOT_STREAM_H
#define USHER_ETCD_SNAPSHOT_STREAM_H

#include "usher/disk/snapshot_checksum.h"
#include "usher/io/world.h"
#include "usher/util/bounded_text.h"

enum { SNAPSHOT_LINE_BYTES = 1024 * 1024 /* etcd's have 44 KB */ };

struct snapshot_stream {
    const struct snapshot_taker *taker; /* borrowed */
    struct bounded_text line;           /* the part of it that has come */
    unsigned char *piece;
    struct trailing_sum sum; /* and how many bytes were given on */
    uint64_t left_bytes;     /* still to come, as the last line said */
};

/* Give it back with snapshot_stream_done() either way. */
USHER_MUST_CHECK bool snapshot_stream_init(struct snapshot_stream *stream, const struct snapshot_taker *taker,
                                           struct usher_error *err);
/* Text as it comes, cut anywhere. False: it is no good, or its taker wants no more; err says which. */
USHER_MUST_CHECK bool snapshot_stream_add(struct snapshot_stream *stream, const char *text, size_t bytes,
                                          struct usher_error *err);
/* Nothing more comes. True: it was whole, and the checksum is right. */
USHER_MUST_CHECK bool snapshot_stream_end(struct snapshot_stream *stream, struct usher_error *err);
void snapshot_stream_done(struct snapshot_stream *stream);

#endif
