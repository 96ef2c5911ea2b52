/* The bbolt file format, as far as the readers in this directory share it. Numbers are little-endian.
 *
 * A page header holds the page's own number (8 bytes), its kind (2), its number of elements (2) and its number of
 * overflow pages (4). Pages 0 and 1 are meta pages; the valid one with the higher transaction ID names the root. A
 * branch element is the key's position (4), the key's size (4) and a page (8). A leaf element is flags (4), the key's
 * position (4), the key's size (4) and the value's size (4). */
#ifndef USHER_DISK_BOLT_FORMAT_H
#define USHER_DISK_BOLT_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_FREELIST = 0x10, ELEMENT_IS_BUCKET = 1 };
enum { HEADER_BYTES = 16, ELEMENT_BYTES = 16, META_BYTES = 64, BUCKET_HEADER_BYTES = 16 };
enum { PAGE_BYTES_MIN = 512, PAGE_BYTES_MAX = 65536, DEPTH_MAX = 40 };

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

/* Finds the meta page that bbolt would use. `read` fetches the start of a page, and returns false if it cannot. */
bool bolt_meta_find(bool (*read)(const void *self, uint64_t offset, uint8_t out[HEADER_BYTES + META_BYTES]),
                    const void *self, struct bolt_meta *out);
bool bolt_meta_of_file(int fd, struct bolt_meta *out);

#endif
