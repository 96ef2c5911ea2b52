/* Determines which etcd versions can replay the WAL. The framing is described in wal_header.c. Only the start of each
 * record is read: the Raft entry (1 type, 2 term, 3 index, 4 request). Up to 3.5 a v2 request is stored directly (1 ID,
 * 2 method, 3 path), and other requests as fields of a wrapper message. */
#include "usher/disk/wal_compat.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    SEGMENTS_MAX = 256,
    NAME_TEXT_BYTES = 64,
    FRAME_BYTES = 8,
    PREFIX_BYTES = 256,
    RECORD_ENTRY = 2,
    STRING_BYTES = 64,
    RECORDS_PER_DEADLINE_CHECK = 1024,
    PATH_TEXT_BYTES = 4600
};

struct span {
    const uint8_t *at, *end;
};

static bool varint(struct span *span, uint64_t *out)
{
    *out = 0;
    for (unsigned shift = 0; shift < 64 && span->at < span->end; shift += 7) {
        uint8_t byte = *span->at++;
        *out |= (uint64_t)(byte & 0x7f) << shift;
        if ((byte & 0x80) == 0)
            return true;
    }
    return false;
}

/* Reads the next field, which must have this number. *out is its value, or its length. */
static bool field(struct span *span, unsigned number, bool is_text, uint64_t *out)
{
    uint64_t key;
    return varint(span, &key) && key == (number << 3 | (is_text ? 2 : 0)) && varint(span, out);
}

static bool text(struct span *span, unsigned number, char out[STRING_BYTES])
{
    uint64_t length;

    if (!field(span, number, true, &length) || length >= STRING_BYTES || length > (uint64_t)(span->end - span->at))
        return false;
    memcpy(out, span->at, (size_t)length);
    out[length] = '\0';
    span->at += length;
    return true;
}

/* Matches the v2 requests that 3.6 still accepts (v2ToV3Request): member attributes and the cluster version. */
static bool is_membership_request(const char *method, const char *path)
{
    static const char members[] = "/0/members/", attributes[] = "/attributes";
    size_t length = strlen(path);

    return strcmp(method, "PUT") == 0 &&
           (strcmp(path, "/0/version") == 0 ||
            (strncmp(path, members, sizeof members - 1) == 0 && length >= sizeof attributes &&
             strcmp(path + length - (sizeof attributes - 1), attributes) == 0));
}

/* A v2 request is stored directly, or as field 2 of the wrapper. It is recognized by its upper-case method, even if its
 * path is too long to read. */
static enum wal_compat classify_request(struct span request)
{
    char method[STRING_BYTES], path[STRING_BYTES] = "";
    struct span inner = request;
    uint64_t id, length;

    if (field(&inner, 2, true, &length) ||
        (inner = request, field(&inner, 1, false, &id) && field(&inner, 2, true, &length)))
        if (inner.at < inner.end && *inner.at == (1 << 3))
            request = inner;
    if (!field(&request, 1, false, &id) || !text(&request, 2, method) || method[0] == '\0' ||
        strspn(method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != strlen(method))
        return WAL_COMPAT_ALL;
    (void)text(&request, 3, path);
    return is_membership_request(method, path) ? WAL_COMPAT_UP_TO_3_6 : WAL_COMPAT_UP_TO_3_5;
}

static enum wal_compat classify_record(struct span record, uint64_t after_index)
{
    uint64_t type, sum, length, kind, term, index;

    if (!field(&record, 1, false, &type) || type != RECORD_ENTRY || !field(&record, 2, false, &sum) ||
        !field(&record, 3, true, &length) || !field(&record, 1, false, &kind) || kind != 0 ||
        !field(&record, 2, false, &term) || !field(&record, 3, false, &index) || index <= after_index ||
        !field(&record, 4, true, &length))
        return WAL_COMPAT_ALL;
    if (length < (uint64_t)(record.end - record.at))
        record.end = record.at + length;
    return classify_request(record);
}

static enum wal_compat worse(enum wal_compat a, enum wal_compat b) { return a > b ? a : b; }

static enum wal_compat read_segment(int fd, uint64_t after_index, struct deadline deadline)
{
    enum wal_compat compat = WAL_COMPAT_ALL;
    uint8_t bytes[FRAME_BYTES + PREFIX_BYTES];
    off_t at = 0;
    ssize_t count;

    for (size_t records = 0; (count = pread(fd, bytes, sizeof bytes, at)) > FRAME_BYTES; records++) {
        uint64_t word = 0, length, pad;
        if (records % RECORDS_PER_DEADLINE_CHECK == 0 && deadline_is_over(deadline))
            return WAL_COMPAT_UNKNOWN;
        for (int i = FRAME_BYTES - 1; i >= 0; i--)
            word = word << 8 | bytes[i];
        length = word & 0xffffffffffffffULL;
        pad = word >> 63 != 0 ? word >> 56 & 7 : 0;
        if (length == 0 || length > INT32_MAX)
            break; /* end of the written records */
        if (length < (uint64_t)count - FRAME_BYTES)
            count = (ssize_t)length + FRAME_BYTES;
        compat = worse(compat, classify_record((struct span){bytes + FRAME_BYTES, bytes + count}, after_index));
        at += (off_t)(FRAME_BYTES + length + pad);
    }
    return compat;
}

/* Returns the highest index of the "TERM-INDEX.snap" files (hex), from which etcd replays its log; 0 = none. */
static uint64_t newest_snapshot(const char *data_dir)
{
    char path[PATH_TEXT_BYTES];
    const struct dirent *entry;
    uint64_t newest = 0;
    DIR *directory;

    snprintf(path, sizeof path, "%s/member/snap", data_dir);
    directory = opendir(path);
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        const char *dash = strchr(entry->d_name, '-');
        char *end = NULL;
        uint64_t index = dash != NULL ? strtoull(dash + 1, &end, 16) : 0;
        if (end != NULL && strcmp(end, ".snap") == 0 && index > newest)
            newest = index;
    }
    if (directory != NULL)
        closedir(directory);
    return newest;
}

static int by_name(const void *a, const void *b) { return strcmp(a, b); }

/* Segments are named "SEQUENCE-INDEX.wal". Returns the last one that starts no later than the first entry needed. */
static size_t first_segment(char (*names)[NAME_TEXT_BYTES], size_t count, uint64_t after_index)
{
    size_t first = 0;

    for (size_t i = 0; i < count; i++) {
        const char *dash = strchr(names[i], '-');
        if (dash != NULL && strtoull(dash + 1, NULL, 16) <= after_index + 1)
            first = i;
    }
    return first;
}

static enum wal_compat read_segments(DIR *directory, char (*names)[NAME_TEXT_BYTES], uint64_t after_index,
                                     struct deadline deadline)
{
    enum wal_compat compat = WAL_COMPAT_ALL, one;
    const struct dirent *entry;
    size_t count = 0;

    while ((entry = readdir(directory)) != NULL && count < SEGMENTS_MAX) {
        size_t length = strlen(entry->d_name);
        if (length > 4 && length < NAME_TEXT_BYTES && strcmp(entry->d_name + length - 4, ".wal") == 0)
            memcpy(names[count++], entry->d_name, length + 1);
    }
    qsort(names, count, NAME_TEXT_BYTES, by_name);
    for (size_t i = first_segment(names, count, after_index); i < count; i++) {
        int fd = openat(dirfd(directory), names[i], O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        one = fd < 0 ? WAL_COMPAT_UNKNOWN : read_segment(fd, after_index, deadline);
        if (fd >= 0)
            close(fd);
        if (one == WAL_COMPAT_UNKNOWN)
            return WAL_COMPAT_UNKNOWN;
        compat = worse(compat, one);
    }
    return count == 0 || count == SEGMENTS_MAX ? WAL_COMPAT_UNKNOWN : compat;
}

enum wal_compat wal_compat_read(const char *data_dir, const char *wal_dir, struct deadline deadline)
{
    char path[PATH_TEXT_BYTES], (*names)[NAME_TEXT_BYTES] = calloc(SEGMENTS_MAX, NAME_TEXT_BYTES);
    enum wal_compat compat = WAL_COMPAT_UNKNOWN;
    DIR *directory;

    if (wal_dir != NULL && wal_dir[0] != '\0')
        snprintf(path, sizeof path, "%s", wal_dir);
    else
        snprintf(path, sizeof path, "%s/member/wal", data_dir);
    directory = opendir(path);
    if (directory != NULL && names != NULL)
        compat = read_segments(directory, names, newest_snapshot(data_dir), deadline);
    if (directory != NULL)
        closedir(directory);
    free(names);
    return compat;
}
