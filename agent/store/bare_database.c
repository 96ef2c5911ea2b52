#include "bare_database.h"

#include <string.h>

#include "snapshot_format.h"

/* Offsets in a meta page. */
enum { MAGIC_AT = 16, PAGE_BYTES_AT = 24, PAGE_COUNT_AT = 56, TRANSACTION_AT = 64 };
enum { PAGE_MIN_BYTES = 512 };

static uint64_t page_bytes(const struct bare_database *file)
{
    return format_number(file->metas[0] + PAGE_BYTES_AT, 4);
}
static uint64_t page_count(const struct bare_database *file, int meta)
{
    return format_number(file->metas[meta] + PAGE_COUNT_AT, 8);
}
static uint64_t transaction(const struct bare_database *file, int meta)
{
    return format_number(file->metas[meta] + TRANSACTION_AT, 8);
}

/* Copies the part of the piece that lies in [offset, offset + out_bytes) of the file. */
static void capture(const struct bare_database *file, const unsigned char *piece, size_t bytes, uint64_t offset,
                    unsigned char *out, size_t out_bytes)
{
    uint64_t from = offset > file->bytes ? offset : file->bytes;
    uint64_t to = offset + out_bytes < file->bytes + bytes ? offset + out_bytes : file->bytes + bytes;

    if (from < to)
        memcpy(out + (from - offset), piece + (from - file->bytes), (size_t)(to - from));
}

void bare_database_add(struct bare_database *file, const void *piece, size_t bytes)
{
    capture(file, piece, bytes, 0, file->metas[0], BARE_META_BYTES);
    if (file->bytes + bytes > PAGE_MIN_BYTES) {
        capture(file, piece, bytes, page_bytes(file), file->metas[1], BARE_META_BYTES);
        capture(file, piece, bytes, page_bytes(file) * page_count(file, 0), file->tail, BARE_TAIL_BYTES);
    }
    file->bytes += bytes;
}

/* A snapshot is written by bbolt's Tx.WriteTo, which emits one meta twice, the second time with the previous
 * transaction ID, and stops at the last page in use. A live database has such metas only after an empty commit, and
 * then ends in preallocated zeros. */
static bool was_snapshot(const struct bare_database *file)
{
    static const unsigned char zeros[BARE_TAIL_BYTES];

    return transaction(file, 0) == transaction(file, 1) + 1 &&
           memcmp(file->metas[0] + MAGIC_AT, file->metas[1] + MAGIC_AT, TRANSACTION_AT - MAGIC_AT) == 0 &&
           (file->bytes == page_bytes(file) * page_count(file, 0) || memcmp(file->tail, zeros, sizeof zeros) != 0);
}

bool bare_database_detected(const struct bare_database *file)
{
    uint64_t page = page_bytes(file);
    int newest = transaction(file, 1) > transaction(file, 0) ? 1 : 0;

    /* etcd recognizes a file with a checksum by its size modulo 512. */
    return format_detect(file->metas[0], BARE_META_BYTES)->kind == FORMAT_BBOLT && page > 0 &&
           page % PAGE_MIN_BYTES == 0 && file->bytes % page == 0 && file->bytes / page >= page_count(file, newest) &&
           !was_snapshot(file);
}
