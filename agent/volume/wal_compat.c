/* Determines which etcd versions can replay the WAL. Only the start of each record is read: the Raft entry (1 type, 2
 * term, 3 index, 4 request). Up to 3.5 a v2 request is stored directly (1 ID, 2 method, 3 path), and other requests as
 * fields of a wrapper message. */
#include "usher/volume/data_health.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/volume/data_paths.h"
#include "wal_format.h"

enum { PREFIX_BYTES = 256, STRING_BYTES = 64, RECORDS_PER_DEADLINE_CHECK = 1024, ENTRY_NORMAL = 0 };

static bool read_string(struct span *span, unsigned number, char out[STRING_BYTES])
{
    uint64_t length;

    if (!protobuf_expect(span, number, WIRE_BYTES, &length) || length >= STRING_BYTES || length > span_bytes(*span))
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

/* Returns field 2 of the wrapper, which may follow an ID, if it starts like a v2 request. Otherwise `request`. */
static struct span unwrap(struct span request)
{
    struct span inner = request;
    uint64_t id, length;

    if (!protobuf_expect(&inner, 1, WIRE_VARINT, &id))
        inner = request;
    if (protobuf_expect(&inner, 2, WIRE_BYTES, &length) && span_bytes(inner) > 0 && *inner.at == (1 << 3))
        return inner;
    return request;
}

/* A v2 request is recognized by its upper-case method, even if its path is too long to read. */
static enum wal_compat classify_request(struct span request)
{
    char method[STRING_BYTES], path[STRING_BYTES] = "";
    uint64_t id;

    if (!protobuf_expect(&request, 1, WIRE_VARINT, &id) || !read_string(&request, 2, method) || method[0] == '\0' ||
        strspn(method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != strlen(method))
        return WAL_COMPAT_ALL;
    (void)read_string(&request, 3, path);
    return is_membership_request(method, path) ? WAL_COMPAT_UP_TO_3_6 : WAL_COMPAT_UP_TO_3_5;
}

static enum wal_compat classify_entry(struct span entry, uint64_t after_index)
{
    uint64_t type, term, index, length;

    if (!protobuf_expect(&entry, 1, WIRE_VARINT, &type) || type != ENTRY_NORMAL ||
        !protobuf_expect(&entry, 2, WIRE_VARINT, &term) || !protobuf_expect(&entry, 3, WIRE_VARINT, &index) ||
        index <= after_index || !protobuf_expect(&entry, 4, WIRE_BYTES, &length))
        return WAL_COMPAT_ALL;
    return classify_request(unwrap(span_prefix(entry, length)));
}

static enum wal_compat worse(enum wal_compat a, enum wal_compat b) { return a > b ? a : b; }

/* An incomplete read cannot show that the WAL is compatible, but what it has found still holds. */
static enum wal_compat incomplete(enum wal_compat found)
{
    return found == WAL_COMPAT_ALL ? WAL_COMPAT_UNKNOWN : found;
}

static enum wal_compat read_segment(int fd, uint64_t after_index, struct deadline deadline)
{
    enum wal_compat compat = WAL_COMPAT_ALL;
    uint8_t bytes[FRAME_WORD_BYTES + PREFIX_BYTES];
    off_t at = 0;
    ssize_t count;

    for (size_t records = 0; (count = pread(fd, bytes, sizeof bytes, at)) > FRAME_WORD_BYTES; records++) {
        struct wal_frame frame;
        struct wal_record record;

        if (records % RECORDS_PER_DEADLINE_CHECK == 0 && deadline_is_over(deadline))
            return incomplete(compat);
        if (!wal_frame_parse((struct span){bytes, bytes + count}, &frame) || frame.record_bytes == 0 ||
            frame.record_bytes > INT32_MAX)
            break; /* end of the written records */
        if (wal_record_parse(frame.record, &record) && record.type == RECORD_ENTRY)
            compat = worse(compat, classify_entry(record.data, after_index));
        at += (off_t)(FRAME_WORD_BYTES + frame.padded_bytes);
    }
    return count < 0 ? incomplete(compat) : compat;
}

/* Finds the highest index of the "TERM-INDEX.snap" files (hex), from which etcd replays its log; 0 = none. Returns
 * false if they cannot be listed. */
static bool find_newest_snapshot(const char *data_dir, uint64_t *out_index)
{
    char path[PATH_TEXT_BYTES];
    const struct dirent *entry;
    uint64_t newest = 0;
    DIR *directory;
    bool is_complete;

    snprintf(path, sizeof path, "%s/member/snap", data_dir);
    directory = opendir(path);
    if (directory == NULL)
        return false;
    while ((errno = 0, entry = readdir(directory)) != NULL) {
        const char *dash = strchr(entry->d_name, '-');
        char *end = NULL;
        uint64_t index = dash != NULL ? strtoull(dash + 1, &end, 16) : 0;
        if (end != NULL && strcmp(end, ".snap") == 0 && index > newest)
            newest = index;
    }
    is_complete = errno == 0;
    closedir(directory);
    if (is_complete)
        *out_index = newest;
    return is_complete;
}

/* Returns the last segment that starts no later than the first entry needed. */
static size_t first_segment(const struct wal_segments *segments, uint64_t after_index)
{
    size_t first = 0;

    for (size_t i = 0; i < segments->count; i++) {
        const char *dash = strchr(segments->names[i], '-');
        if (dash != NULL && strtoull(dash + 1, NULL, 16) <= after_index + 1)
            first = i;
    }
    return first;
}

enum wal_compat wal_compat_read(const char *data_dir, const char *wal_dir, struct deadline deadline)
{
    uint64_t after_index = 0;
    enum wal_compat compat = WAL_COMPAT_ALL;
    struct wal_segments segments;
    char path[PATH_TEXT_BYTES];

    data_path_of_wal(data_dir, wal_dir, path);
    if (!find_newest_snapshot(data_dir, &after_index) || !wal_segments_list(path, &segments, NULL))
        return WAL_COMPAT_UNKNOWN;
    for (size_t i = first_segment(&segments, after_index); i < segments.count && compat != WAL_COMPAT_UNKNOWN; i++) {
        int fd = wal_segments_open(&segments, i);
        enum wal_compat of_segment = fd < 0 ? WAL_COMPAT_UNKNOWN : read_segment(fd, after_index, deadline);

        if (fd >= 0)
            close(fd);
        compat = of_segment == WAL_COMPAT_UNKNOWN ? incomplete(compat) : worse(compat, of_segment);
    }
    wal_segments_done(&segments);
    return compat;
}
