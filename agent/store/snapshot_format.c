#include "snapshot_format.h"

#include <string.h>

#define MAGIC(offset, text) offset, sizeof(text) - 1, text

static const struct {
    size_t offset, bytes;
    const char *magic;
    struct format format;
} signatures[] = {
    {MAGIC(16, "\xed\xda\x0c\xed"), {FORMAT_BBOLT, "bbolt", ""}},
    {MAGIC(257, "ustar"),
     {FORMAT_FOREIGN, "tar", "tar -xf FILE"}}, /* early: it starts with a file name, which may look like anything */
    {MAGIC(0, "\x1f\x8b"), {FORMAT_DEFLATE, "gzip", "gzip -dc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\x01"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\x5e"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\x9c"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "\x78\xda"), {FORMAT_DEFLATE, "zlib", "pigz -dzc FILE >snapshot.db"}},
    {MAGIC(0, "PK\x03\x04"), {FORMAT_ZIP, "zip", "unzip FILE"}},
    {MAGIC(0, "\x28\xb5\x2f\xfd"), {FORMAT_FOREIGN, "zstd", "zstd -dc FILE >snapshot.db"}},
    {MAGIC(0, "\x50\x2a\x4d\x18"),
     {FORMAT_FOREIGN, "zstd", "zstd -dc FILE >snapshot.db"}}, /* pzstd starts with a skippable frame */
    {MAGIC(0, "\xfd\x37\x7a\x58\x5a\x00"), {FORMAT_FOREIGN, "xz", "xz -dc FILE >snapshot.db"}},
    {MAGIC(0, "BZh"), {FORMAT_FOREIGN, "bzip2", "bzip2 -dc FILE >snapshot.db"}},
    {MAGIC(0, "\x04\x22\x4d\x18"), {FORMAT_FOREIGN, "lz4", "lz4 -dc FILE >snapshot.db"}},
    {MAGIC(0, "7z\xbc\xaf\x27\x1c"), {FORMAT_FOREIGN, "7z", "7z x FILE"}},
    {MAGIC(0, "age-encryption.org/"), {FORMAT_FOREIGN, "age", "age -d -i KEY FILE >snapshot.db"}},
    {MAGIC(0, "-----BEGIN AGE ENCRYPTED"), {FORMAT_FOREIGN, "age", "age -d -i KEY FILE >snapshot.db"}},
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
