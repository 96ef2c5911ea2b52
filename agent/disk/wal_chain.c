/* Verifies all WAL segments in order, as etcd reads them. The framing is described in wal_header.c; each record's CRC
 * continues from the previous one. Records are read in chunks, to bound memory use. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "usher/disk/data_health.h"

enum {
    SEGMENTS_MAX = 256,
    NAME_TEXT_BYTES = 64,
    PIECE_BYTES = 64 * 1024,
    RECORD_CRC = 4,
    SECTOR_BYTES = 512,
    FRAME_BYTES = 8
};
static const uint64_t LENGTH_MAX = 1ULL << 32; /* a longer length is corruption, not a torn write */

struct chain {
    uint32_t table[256];
    uint32_t sum;
    bool has_sum;
    struct deadline deadline;
    uint8_t piece[PIECE_BYTES];
};

struct segment {
    int fd;
    uint64_t file_bytes;
    bool is_last;
};

static void fill_table(uint32_t table[256])
{
    for (uint32_t i = 0; i < 256; i++) {
        table[i] = i;
        for (int bit = 0; bit < 8; bit++)
            table[i] = (table[i] & 1) != 0 ? table[i] >> 1 ^ 0x82f63b78u : table[i] >> 1;
    }
}

static void extend(struct chain *chain, const uint8_t *bytes, size_t count)
{
    uint32_t sum = ~chain->sum;

    for (size_t i = 0; i < count; i++)
        sum = sum >> 8 ^ chain->table[(sum ^ bytes[i]) & 0xff];
    chain->sum = ~sum;
}

static bool read_at(const struct segment *segment, uint64_t offset, uint8_t *out, size_t bytes)
{
    return pread(segment->fd, out, bytes, (off_t)offset) == (ssize_t)bytes;
}

static bool varint(const uint8_t **at, const uint8_t *end, uint64_t *out)
{
    *out = 0;
    for (unsigned shift = 0; shift < 64 && *at < end; shift += 7) {
        uint8_t byte = *(*at)++;
        *out |= (uint64_t)(byte & 0x7f) << shift;
        if ((byte & 0x80) == 0)
            return true;
    }
    return false;
}

struct record {
    uint64_t type, sum, data_at, data_bytes; /* data_at is relative to the record */
};

/* etcd writes the fields in this order: type (1), CRC (2), and data (3) up to the end of the record. */
static bool read_head(const uint8_t *head, size_t head_bytes, uint64_t length, struct record *out)
{
    const uint8_t *at = head, *end = head + head_bytes;
    uint64_t key;

    *out = (struct record){0};
    if (!varint(&at, end, &key) || key != (1 << 3) || !varint(&at, end, &out->type) || !varint(&at, end, &key) ||
        key != (2 << 3) || !varint(&at, end, &out->sum))
        return false;
    out->data_at = length;
    if ((uint64_t)(at - head) == length)
        return true;
    if (!varint(&at, end, &key) || key != (3 << 3 | 2) || !varint(&at, end, &out->data_bytes))
        return false;
    out->data_at = (uint64_t)(at - head);
    return out->data_bytes == length - out->data_at;
}

/* A power failure leaves whole sectors of the last record zeroed. etcd truncates such a record and continues. */
static bool is_torn(const struct segment *segment, uint64_t offset, uint64_t length)
{
    static const uint8_t zeros[SECTOR_BYTES];
    uint8_t sector[SECTOR_BYTES];

    for (uint64_t at = offset; segment->is_last && at < offset + length;) {
        uint64_t bytes = SECTOR_BYTES - at % SECTOR_BYTES;
        if (bytes > offset + length - at)
            bytes = offset + length - at;
        if (!read_at(segment, at, sector, (size_t)bytes) || memcmp(sector, zeros, (size_t)bytes) == 0)
            return true;
        at += bytes;
    }
    return false;
}

/* Returns false on a read error or at the deadline. */
static bool extend_by_data(struct chain *chain, const struct segment *segment, uint64_t offset, uint64_t length)
{
    while (length > 0) {
        size_t bytes = length < PIECE_BYTES ? (size_t)length : PIECE_BYTES;
        if (!read_at(segment, offset, chain->piece, bytes) || deadline_is_over(chain->deadline))
            return false;
        extend(chain, chain->piece, bytes);
        offset += bytes;
        length -= bytes;
    }
    return true;
}

static enum data_health damaged_unless_torn(const struct segment *segment, uint64_t offset, uint64_t length,
                                            struct usher_error *err)
{
    if (is_torn(segment, offset, length))
        return DATA_INTACT;
    usher_error_set(err, "the WAL is corrupt: the record at offset %" PRIu64 " is invalid or fails its checksum",
                    offset);
    return DATA_DAMAGED;
}

/* Verifies one record, and advances *offset. After the last record, *offset is the end of the file. */
static enum data_health read_record(struct chain *chain, const struct segment *segment, uint64_t *offset,
                                    struct usher_error *err)
{
    uint8_t frame[FRAME_BYTES], head[32];
    uint64_t word = 0, length, pad, at = *offset + FRAME_BYTES;
    struct record record;
    size_t head_bytes;

    *offset = segment->file_bytes;
    if (at > segment->file_bytes)
        return DATA_INTACT;
    if (!read_at(segment, at - FRAME_BYTES, frame, sizeof frame))
        return DATA_HEALTH_UNKNOWN;
    for (int i = FRAME_BYTES - 1; i >= 0; i--)
        word = word << 8 | frame[i];
    length = word & 0xffffffffffffffULL;
    pad = word >> 63 != 0 ? word >> 56 & 7 : 0;
    if (word == 0)
        return DATA_INTACT;
    if (length == 0 || length > LENGTH_MAX || (at + length + pad > segment->file_bytes && !segment->is_last)) {
        usher_error_set(err, "the WAL is corrupt: invalid record length at offset %" PRIu64, at - FRAME_BYTES);
        return DATA_DAMAGED;
    }
    if (at + length + pad > segment->file_bytes)
        return DATA_INTACT; /* truncated: etcd repairs it */
    head_bytes = length < sizeof head ? (size_t)length : sizeof head;
    if (!read_at(segment, at, head, head_bytes))
        return DATA_HEALTH_UNKNOWN;
    if (!read_head(head, head_bytes, length, &record))
        return damaged_unless_torn(segment, at, length + pad, err);
    if (record.type == RECORD_CRC) {
        if (chain->has_sum && chain->sum != 0 && chain->sum != record.sum)
            return damaged_unless_torn(segment, at, length + pad, err);
        chain->sum = (uint32_t)record.sum;
        chain->has_sum = true;
    } else {
        if (!extend_by_data(chain, segment, at + record.data_at, record.data_bytes))
            return DATA_HEALTH_UNKNOWN;
        if (chain->sum != record.sum)
            return damaged_unless_torn(segment, at, length + pad, err);
    }
    *offset = at + length + pad;
    return DATA_INTACT;
}

static enum data_health read_segment(struct chain *chain, int directory, const char *name, bool is_last,
                                     struct usher_error *err)
{
    struct segment segment = {.fd = openat(directory, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK), .is_last = is_last};
    enum data_health health = DATA_INTACT;
    struct stat file;

    if (segment.fd < 0 || fstat(segment.fd, &file) != 0) {
        usher_error_errno(err, errno, "cannot read %s", name);
        health = DATA_HEALTH_UNKNOWN;
    } else {
        segment.file_bytes = (uint64_t)file.st_size;
    }
    for (uint64_t offset = 0; health == DATA_INTACT && offset < segment.file_bytes;) {
        health = read_record(chain, &segment, &offset, err);
        if (health == DATA_HEALTH_UNKNOWN)
            usher_error_set(err, "cannot verify the WAL segment %s: timeout or read error", name);
        else if (health == DATA_DAMAGED)
            usher_error_wrap(err, "%s", name);
    }
    if (segment.fd >= 0)
        close(segment.fd);
    return health;
}

static int by_name(const void *a, const void *b) { return strcmp(a, b); }

static size_t list_segments(DIR *directory, char names[SEGMENTS_MAX][NAME_TEXT_BYTES])
{
    const struct dirent *entry;
    size_t count = 0;

    while ((entry = readdir(directory)) != NULL && count < SEGMENTS_MAX) {
        size_t length = strlen(entry->d_name);
        if (length > 4 && length < NAME_TEXT_BYTES && strcmp(entry->d_name + length - 4, ".wal") == 0)
            memcpy(names[count++], entry->d_name, length + 1);
    }
    qsort(names, count, NAME_TEXT_BYTES, by_name);
    return count;
}

enum data_health wal_chain_read(const char *wal_path, struct deadline deadline, struct usher_error *err)
{
    enum data_health health = DATA_HEALTH_UNKNOWN;
    char(*names)[NAME_TEXT_BYTES] = calloc(SEGMENTS_MAX, NAME_TEXT_BYTES);
    struct chain *chain = calloc(1, sizeof *chain);
    DIR *directory = opendir(wal_path);
    size_t count = 0;

    if (names == NULL || chain == NULL || directory == NULL) {
        usher_error_errno(err, errno, "cannot list %s", wal_path);
    } else {
        fill_table(chain->table);
        chain->deadline = deadline;
        count = list_segments(directory, names);
        if (count == 0)
            usher_error_set(err, "cannot verify the WAL: %s has no segment files", wal_path);
        else if (count == SEGMENTS_MAX)
            usher_error_set(err, "cannot verify the WAL: %s has too many segment files to check (%zu or more)",
                            wal_path, count);
        else
            health = DATA_INTACT;
    }
    for (size_t i = 0; health == DATA_INTACT && i < count; i++)
        health = read_segment(chain, dirfd(directory), names[i], i + 1 == count, err);
    if (directory != NULL)
        closedir(directory);
    free(chain);
    free(names);
    return health;
}
