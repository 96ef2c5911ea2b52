#include "unpack.h"

#include <string.h>

#define MAGIC(offset, text) offset, sizeof(text) - 1, text

static const struct {
    size_t offset, bytes;
    const char *magic;
    struct format format;
} signatures[] = {
    {MAGIC(16, "\xed\xda\x0c\xed"), {FORMAT_BBOLT, "bbolt", ""}},
    {MAGIC(257, "ustar"), {FORMAT_FOREIGN, "tar", "tar -xf FILE"}}, /* early: it starts with an arbitrary name */
    {MAGIC(0, "\x1f\x8b"), {FORMAT_DEFLATE, "gzip", "gzip -dc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\x01"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\x5e"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\x9c"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\xda"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "PK\x03\x04"), {FORMAT_ZIP, "zip", "unzip FILE"}},
    {MAGIC(0, "\x28\xb5\x2f\xfd"), {FORMAT_FOREIGN, "zstd", "zstd -dc FILE >snapshot.db"}},
    {MAGIC(0, "\x50\x2a\x4d\x18"),
     {FORMAT_FOREIGN, "zstd", "zstd -dc FILE >snapshot.db"}}, /* pzstd's skippable frame */
    {MAGIC(0, "\xfd\x37\x7a\x58\x5a\x00"), {FORMAT_FOREIGN, "xz", "xz -dc FILE >snapshot.db"}},
    {MAGIC(0, "BZh"), {FORMAT_FOREIGN, "bzip2", "bzip2 -dc FILE >snapshot.db"}},
    {MAGIC(0, "\x04\x22\x4d\x18"), {FORMAT_FOREIGN, "lz4", "lz4 -dc FILE >snapshot.db"}},
    {MAGIC(0, "7z\xbc\xaf\x27\x1c"), {FORMAT_FOREIGN, "7z", "7z x FILE"}},
    {MAGIC(0, "age-encryption.org/"), {FORMAT_FOREIGN, "age", "age -d -i KEY FILE >snapshot.db"}},
    {MAGIC(0, "-----BEGIN AGE ENCRYPTED"), {FORMAT_FOREIGN, "age with ASCII armor", "age -d -i KEY FILE >snapshot.db"}},
    {MAGIC(0, "-----BEGIN PGP MESSAGE"), {FORMAT_FOREIGN, "OpenPGP", "gpg -d FILE >snapshot.db"}},
    {MAGIC(0, "Salted__"), {FORMAT_FOREIGN, "openssl enc", "openssl enc -d -CIPHER -in FILE -out snapshot.db"}},
};

const struct format *format_detect(const unsigned char *head, size_t bytes)
{
    static const struct format unknown = {FORMAT_UNKNOWN, "unknown", ""};

    for (size_t i = 0; i < sizeof signatures / sizeof signatures[0]; i++)
        if (bytes >= signatures[i].offset + signatures[i].bytes &&
            memcmp(head + signatures[i].offset, signatures[i].magic, signatures[i].bytes) == 0)
            return &signatures[i].format;
    return &unknown;
}

uint64_t format_number(const unsigned char *at, size_t bytes)
{
    uint64_t value = 0;

    while (bytes-- > 0)
        value = value << 8 | at[bytes];
    return value;
}

/* --- bare databases ----------------------------------------------------------------------------------------------- */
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
 * then usually ends in preallocated zeros. Without them, only its path tells it from a snapshot. */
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
           (file->is_in_data_dir || !was_snapshot(file));
}
