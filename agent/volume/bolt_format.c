#include "usher/volume/bolt_format.h"

#include <unistd.h>

#include "usher/cluster/fnv1a.h"

static bool parse_meta(const uint8_t page[HEADER_BYTES + META_BYTES], struct bolt_meta *out)
{
    const uint8_t *meta = page + HEADER_BYTES;

    *out = (struct bolt_meta){.page_bytes = bolt_number(meta + 8, 4),
                              .root = bolt_number(meta + 16, 8),
                              .freelist = bolt_number(meta + 32, 8),
                              .page_count = bolt_number(meta + 40, 8),
                              .transaction = bolt_number(meta + 48, 8)};
    return bolt_number(meta, 4) == META_MAGIC &&
           bolt_number(meta + 56, 8) == fnv1a(FNV1A_INITIAL, meta, META_BYTES - 8) &&
           out->page_bytes >= PAGE_BYTES_MIN && out->page_bytes <= PAGE_BYTES_MAX;
}

/* Without the first meta page the page size is unknown, so the second one is looked for at every possible size. */
bool bolt_meta_find(bool (*read)(const void *self, uint64_t offset, uint8_t out[HEADER_BYTES + META_BYTES]),
                    const void *self, struct bolt_meta *out)
{
    uint8_t page[HEADER_BYTES + META_BYTES];
    struct bolt_meta first = {0}, second = {0};
    bool has_first = read(self, 0, page) && parse_meta(page, &first), has_second = false;
    uint64_t largest = has_first ? first.page_bytes : PAGE_BYTES_MAX;

    for (uint64_t size = has_first ? first.page_bytes : PAGE_BYTES_MIN; !has_second && size <= largest; size *= 2)
        has_second = read(self, size, page) && parse_meta(page, &second) && second.page_bytes == size;
    if (has_first || has_second)
        *out = has_second && (!has_first || second.transaction > first.transaction) ? second : first;
    return has_first || has_second;
}

static bool read_from_file(const void *self, uint64_t offset, uint8_t out[HEADER_BYTES + META_BYTES])
{
    const int *fd = self;

    return pread(*fd, out, HEADER_BYTES + META_BYTES, (off_t)offset) == HEADER_BYTES + META_BYTES;
}

bool bolt_meta_of_file(int fd, struct bolt_meta *out) { return bolt_meta_find(read_from_file, &fd, out); }
