#include "wal_format.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

bool wal_frame_parse(struct span buffer, struct wal_frame *out)
{
    uint64_t word;

    if (span_bytes(buffer) < FRAME_WORD_BYTES)
        return false;
    memcpy(&word, buffer.at, sizeof word);
    word = le64toh(word);
    buffer.at += FRAME_WORD_BYTES;
    out->is_end = word == 0;
    out->record_bytes = word & 0xffffffffffffffULL;
    out->padded_bytes = out->record_bytes + (word >> 63 != 0 ? word >> 56 & 7 : 0);
    out->record = span_prefix(buffer, out->record_bytes);
    return true;
}

bool wal_record_parse(struct span record, struct wal_record *out)
{
    *out = (struct wal_record){0};
    if (!protobuf_expect(&record, 1, WIRE_VARINT, &out->type) || !protobuf_expect(&record, 2, WIRE_VARINT, &out->crc))
        return false;
    if (span_bytes(record) > 0 && !protobuf_expect(&record, 3, WIRE_BYTES, &out->data_bytes))
        return false;
    out->data = record;
    return true;
}

static uint32_t crc_table[256];

static void fill_crc_table(void)
{
    for (uint32_t i = 0; i < 256; i++) {
        crc_table[i] = i;
        for (int bit = 0; bit < 8; bit++)
            crc_table[i] = (crc_table[i] & 1) != 0 ? crc_table[i] >> 1 ^ 0x82f63b78u : crc_table[i] >> 1;
    }
}

uint32_t wal_crc_extend(uint32_t crc, const uint8_t *bytes, size_t count)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, fill_crc_table);
    crc = ~crc;
    for (size_t i = 0; i < count; i++)
        crc = crc >> 8 ^ crc_table[(crc ^ bytes[i]) & 0xff];
    return ~crc;
}

bool wal_is_segment_name(const char *name)
{
    const char *dot = strrchr(name, '.');

    return dot != NULL && dot != name && strcmp(dot, ".wal") == 0;
}

static int by_name(const void *a, const void *b) { return strcmp(a, b); }

bool wal_segments_list(const char *wal_path, struct wal_segments *out, struct usher_error *err)
{
    const struct dirent *entry;
    int error;

    out->count = 0;
    out->directory = opendir(wal_path);
    if (out->directory == NULL)
        return usher_error_errno(err, errno, "cannot list %s", wal_path);
    errno = 0;
    while (out->count < SEGMENTS_MAX && (entry = readdir(out->directory)) != NULL)
        if (wal_is_segment_name(entry->d_name) && strlen(entry->d_name) < SEGMENT_NAME_BYTES)
            memcpy(out->names[out->count++], entry->d_name, strlen(entry->d_name) + 1);
    error = errno; /* an incomplete list would look like a damaged WAL */
    qsort(out->names, out->count, SEGMENT_NAME_BYTES, by_name);
    if (error == 0 && out->count > 0 && out->count < SEGMENTS_MAX)
        return true;
    wal_segments_done(out);
    if (error != 0)
        return usher_error_errno(err, error, "cannot list %s", wal_path);
    if (out->count == 0)
        return usher_error_set(err, "cannot verify the WAL: %s has no segment files", wal_path);
    return usher_error_set(err, "cannot verify the WAL: %s has too many segment files to check (%zu or more)", wal_path,
                           out->count);
}

int wal_segments_open(const struct wal_segments *segments, size_t index)
{
    return openat(dirfd(segments->directory), segments->names[index], O_RDONLY | O_CLOEXEC | O_NONBLOCK);
}

void wal_segments_done(struct wal_segments *segments) { closedir(segments->directory); }
