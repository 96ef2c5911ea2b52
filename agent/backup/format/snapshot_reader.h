/* The read path of every snapshot: decrypts and unpacks it, verifies its checksum and its database's structure, and
 * optionally saves it as a standard etcd snapshot (the database followed by its SHA-256). The file appears only once it
 * is verified. */
#pragma once

#include "age.h"
#include "bolt_stream.h"
#include "usher/util/atomic_file.h"
#include "usher/volume/snapshot_checksum.h"

struct snapshot_reader {
    const char *name;    /* for messages; borrowed */
    bool needs_checksum; /* set by the caller if the source cannot be a bare database */
    struct store_result result;
    struct age_reader *age;
    struct unpack *unpack;
    struct bolt_stream *structure;
    struct bare_database bare;
    struct snapshot_checksum sum;
    struct atomic_file file;
    uint64_t reserved_bytes; /* may be written before the free space is checked again */
};

/* Starts reading a snapshot into the file `path`, or only verifying it if `path` is NULL. The arguments
 * are borrowed. Call snapshot_reader_done() whatever the result. After any failure, result.reason says why. */
USHER_MUST_CHECK bool snapshot_reader_begin(struct snapshot_reader *reader, const char *name, const char *key_file,
                                            const struct store_limits *limits, const char *path,
                                            struct usher_error *err);
/* These two are the functions of a struct source_sink. The first fails early if the source cannot fit on the volume. */
USHER_MUST_CHECK bool snapshot_reader_expect(void *self, uint64_t source_bytes, struct usher_error *err);
USHER_MUST_CHECK bool snapshot_reader_add(void *self, const void *piece, size_t bytes, struct usher_error *err);
/* Ends the input, verifies it, and fills in the result. */
USHER_MUST_CHECK bool snapshot_reader_verify(struct snapshot_reader *reader, struct usher_error *err);
/* Commits the verified file by renaming it to `path`. */
USHER_MUST_CHECK bool snapshot_reader_commit(struct snapshot_reader *reader, struct usher_error *err);
void snapshot_reader_done(struct snapshot_reader *reader);
