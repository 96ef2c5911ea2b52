/* Backup files in gzip, zlib or zip. Each input is also read without checksums, and some seeds are not compressed, so
 * that a mutation can change the content. The targets `bolt` and `protobuf` parse that content. */
#include <zlib.h>

#include "backup/format/unpack.h"
#include "fuzz/harness.h"
#include "fuzz/targets.h"

/* While this is set, gzip and zlib accept any checksum, and zip expects a CRC-32 of zero. */
static bool ignores_checksums;

__typeof__(inflate) __real_inflate, __wrap_inflate;
__typeof__(crc32_z) __real_crc32_z, __wrap_crc32_z;

int __wrap_inflate(z_streamp stream, int flush)
{
    if (ignores_checksums)
        fuzz_require(inflateValidate(stream, false) == Z_OK, "the stream is initialized");
    return __real_inflate(stream, flush);
}

uLong __wrap_crc32_z(uLong crc, const Bytef *bytes, z_size_t length)
{
    return ignores_checksums ? 0 : __real_crc32_z(crc, bytes, length);
}

static bool add_unpacked(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    uLong *crc = self;

    (void)err;
    *crc = __real_crc32_z(*crc, piece, bytes);
    return true;
}

/* The CRC-32 of the unpacked data, or -1 if the input was rejected. */
static int64_t unpack_in_pieces(const char *bytes, size_t length, size_t piece_bytes, bool is_object)
{
    const struct store_limits limits = {.deadline = deadline_never()};
    uLong crc = 0;
    struct unpack *unpack = unpack_new("input", &limits, (struct byte_sink){&crc, add_unpacked});
    bool is_good = true;

    fuzz_require(unpack != NULL, "there is memory");
    if (is_object)
        unpack_expect_object(unpack);
    for (size_t at = 0; at < length && is_good; at += piece_bytes)
        is_good = unpack_add(unpack, bytes + at, length - at < piece_bytes ? length - at : piece_bytes, NULL);
    is_good = is_good && unpack_end(unpack, NULL);
    fuzz_require(is_good == (unpack_failure(unpack) == REASON_UNKNOWN), "every rejection has a reason");
    unpack_free(unpack);
    return is_good ? (int64_t)crc : -1;
}

void fuzz_packed(const char *bytes, size_t length)
{
    struct bare_database file = {0};

    (void)unpack_in_pieces(bytes, length, length, false);
    ignores_checksums = true;
    fuzz_require(unpack_in_pieces(bytes, length, 7, false) == unpack_in_pieces(bytes, length, length, false),
                 "the size of the pieces does not matter");
    (void)unpack_in_pieces(bytes, length, length, true);
    ignores_checksums = false;
    bare_database_add(&file, bytes, length);
    fuzz_require(!bare_database_detected(&file) || length % 512 == 0, "a file with a checksum is not a bare database");
}
