/* Extracts the database from a stream that may be compressed (gzip, zlib) or a zip archive. Any other stream that is
 * not a known foreign format passes through unchanged. Memory is constant, and the input is read once, in order. */
#pragma once

#include "usher/backup/store/store.h"
#include "usher/util/byte_sink.h"

struct unpack;

/* Returns NULL if out of memory. `label` names the source in messages; it and `limits` are borrowed. */
struct unpack *unpack_new(const char *label, const struct store_limits *limits, struct byte_sink sink);
/* Call before the first piece if the input is not a snapshot. It must then be gzip, and may have any content. */
void unpack_expect_object(struct unpack *unpack);
USHER_MUST_CHECK bool unpack_add(void *self, const void *piece, size_t bytes, struct usher_error *err);
/* Ends the input. False if the container is incomplete or holds no database. */
USHER_MUST_CHECK bool unpack_end(struct unpack *unpack, struct usher_error *err);
/* Why the input was rejected; REASON_UNKNOWN if it was not, or if the sink or the limits caused the failure. */
enum reason unpack_failure(const struct unpack *unpack);
void unpack_free(struct unpack *unpack); /* NULL is allowed */

/* Detects a file's format from its first bytes. File names are not used: every backup tool has its own scheme. */
enum { FORMAT_HEAD_BYTES = 512 }; /* enough to recognize every format */

enum format_kind {
    FORMAT_UNKNOWN = 0,
    FORMAT_BBOLT,   /* etcd's database, with or without a trailing checksum */
    FORMAT_DEFLATE, /* gzip or zlib */
    FORMAT_ZIP,
    FORMAT_FOREIGN, /* recognized, but not supported */
};

struct format {
    enum format_kind kind;
    const char *name;    /* "zstd" */
    const char *command; /* unpacks a file of this format */
};

/* `head` is the first FORMAT_HEAD_BYTES of the file, or all of a shorter one. The result is static and never NULL. */
const struct format *format_detect(const unsigned char *head, size_t bytes);

/* Reads an unsigned little-endian number of 1 to 8 bytes. */
uint64_t format_number(const unsigned char *at, size_t bytes);

/* Tells a bare database (a copy of member/snap/db, never checksummed) from a snapshot that lost its checksum. */
enum { BARE_META_BYTES = 80, BARE_TAIL_BYTES = 32 };

/* Starts zeroed, except for is_in_data_dir. */
struct bare_database {
    bool is_in_data_dir; /* its path ends in member/snap/db */
    uint64_t bytes;
    unsigned char metas[2][BARE_META_BYTES]; /* the start of bbolt's two meta pages */
    unsigned char tail[BARE_TAIL_BYTES];     /* what follows the last page in use */
};

/* Observes the next piece of the file. */
void bare_database_add(struct bare_database *file, const void *piece, size_t bytes);
/* After the last piece, returns true for a bbolt file that has only complete pages, contains every page in use, and did
 * not come from etcd's Snapshot call. Where the contents allow both origins, is_in_data_dir decides. */
bool bare_database_detected(const struct bare_database *file);
