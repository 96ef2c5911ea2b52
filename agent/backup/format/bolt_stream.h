/* Verifies the structure of an etcd database (a bbolt file) that arrives as a stream, in file order, without a disk.
 *
 * A snapshot's SHA-256 only proves that the bytes arrived: etcd computes it over whatever its disk returns. This check
 * finds what makes etcd fail on them: a truncated file, no valid meta page, and a reachable page that has a wrong
 * header, a wrong layout, keys out of order, an invalid reference, a first key that differs from its parent's entry, or
 * a key-value record that cannot be decoded. Free pages may hold anything. bbolt has no page checksums, so changed
 * bytes inside a value cannot be detected.
 *
 * Memory: one byte per page (256 KiB per GiB), and four bytes per reference to a page that has not arrived yet (16 MiB
 * at most). */
#pragma once

#include <stddef.h>

#include "usher/cluster/data_health.h"
#include "usher/util/error.h"

struct bolt_stream;

/* Returns NULL if out of memory, and sets err. Release it with bolt_stream_free(). */
USHER_MUST_CHECK struct bolt_stream *bolt_stream_new(struct usher_error *err);

/* Adds a piece of any size. Ignores what follows the last page: a checksum, or member/snap/db's preallocated tail. */
void bolt_stream_add(struct bolt_stream *stream, const void *piece, size_t bytes);

/* Call once, after the last piece. err is set unless the result is DATA_INTACT.
 * - DATA_DAMAGED: "the database is corrupt: ..." or "the database is truncated: ...".
 * - DATA_HEALTH_UNKNOWN: it could not be verified within the memory limit (more than 2^24 pages, which is 64 GiB, or
 *   millions of stale references). That is no evidence of damage: warn, and do not call the database verified. */
USHER_MUST_CHECK enum data_health bolt_stream_end(struct bolt_stream *stream, struct usher_error *err);

/* NULL is allowed. */
void bolt_stream_free(struct bolt_stream *stream);
