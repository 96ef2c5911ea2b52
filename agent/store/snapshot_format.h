/* Detects a file's format from its first bytes. File names are not used, because every backup tool has its own
 * scheme. */
#ifndef USHER_STORE_SNAPSHOT_FORMAT_H
#define USHER_STORE_SNAPSHOT_FORMAT_H

#include <stddef.h>
#include <stdint.h>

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

#endif
