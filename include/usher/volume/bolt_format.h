/* The bbolt file format, as far as the files in this directory share it. Numbers are little-endian.
 *
 * Pages 0 and 1 are meta pages; the valid one with the higher transaction ID names the root. Every other page in use
 * starts with a header and a table of elements, and may continue into overflow pages. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_FREELIST = 0x10, ELEMENT_IS_BUCKET = 1 };
enum { HEADER_BYTES = 16, ELEMENT_BYTES = 16, META_BYTES = 64, BUCKET_HEADER_BYTES = 16 };
enum { PAGE_BYTES_MIN = 512, PAGE_BYTES_MAX = 65536, KEY_BYTES_MAX = 32768, DEPTH_MAX = 40 };
#define META_MAGIC 0xED0CDAEDU

struct bolt_meta {
    uint64_t page_bytes, root, page_count, transaction;
    uint64_t freelist; /* UINT64_MAX if it is not stored, which is etcd's setting */
};

static inline uint64_t bolt_number(const uint8_t *at, size_t bytes)
{
    uint64_t value = 0;

    while (bytes-- > 0)
        value = value << 8 | at[bytes];
    return value;
}

struct bolt_header {
    uint64_t page; /* its own number */
    uint64_t kind, count, overflow_pages;
};

static inline struct bolt_header bolt_header_parse(const uint8_t at[HEADER_BYTES])
{
    return (struct bolt_header){.page = bolt_number(at, 8),
                                .kind = bolt_number(at + 8, 2),
                                .count = bolt_number(at + 10, 2),
                                .overflow_pages = bolt_number(at + 12, 4)};
}

struct bolt_element {
    uint64_t position; /* of the key, relative to the element; the value follows the key */
    uint64_t key_bytes, value_bytes;
    uint64_t child; /* a page; only in a branch */
    bool is_bucket;
};

static inline struct bolt_element bolt_element_parse(const uint8_t at[ELEMENT_BYTES], bool is_branch)
{
    if (is_branch)
        return (struct bolt_element){
            .position = bolt_number(at, 4), .key_bytes = bolt_number(at + 4, 4), .child = bolt_number(at + 8, 8)};
    return (struct bolt_element){.is_bucket = (at[0] & ELEMENT_IS_BUCKET) != 0,
                                 .position = bolt_number(at + 4, 4),
                                 .key_bytes = bolt_number(at + 8, 4),
                                 .value_bytes = bolt_number(at + 12, 4)};
}

/* Finds the meta page that bbolt would use. `read` fetches the start of a page, and returns false if it cannot. */
bool bolt_meta_find(bool (*read)(const void *self, uint64_t offset, uint8_t out[HEADER_BYTES + META_BYTES]),
                    const void *self, struct bolt_meta *out);
bool bolt_meta_of_file(int fd, struct bolt_meta *out);
