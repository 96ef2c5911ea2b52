#include "unpack.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "backup/store/store_parts.h"

enum { UNPACK_WINDOW_BYTES = 192 * 1024 /* holds the longest zip header */, UNPACK_OUTPUT_BYTES = 64 * 1024 };

enum unpack_step { STEP_FAILED = 0, STEP_NEEDS_INPUT, STEP_DONE };

enum zip_phase { ZIP_RECORD = 0, ZIP_SKIP, ZIP_DEFLATED, ZIP_STORED, ZIP_STORED_UNSIZED, ZIP_DESCRIPTOR, ZIP_END };

struct zip_state {
    enum zip_phase phase;
    bool has_descriptor; /* the entry's CRC and sizes follow its data */
    bool is_last_record;
    uint64_t expected_crc, left_bytes;
};

/* One file in the container: an entry of a zip archive, or all of a gzip stream. */
struct unpack_member {
    unsigned char head[FORMAT_HEAD_BYTES];
    const struct format *format; /* NULL until the head is complete */
    uint64_t packed_bytes, bytes;
    uLong crc; /* zip only */
};

struct unpack {
    const char *label;
    const struct store_limits *limits;
    struct byte_sink sink;
    enum reason failure;
    const struct format *format; /* of the input; NULL until its head is complete */
    const struct format *nested; /* of a member that is packed again */
    bool is_object;              /* see unpack_expect_object() */
    bool has_database;
    bool is_complete; /* the input may end here */
    z_stream inflater;
    struct zip_state zip;
    struct unpack_member member;
    size_t at, end; /* the unread input in the window */
    unsigned char window[UNPACK_WINDOW_BYTES], output[UNPACK_OUTPUT_BYTES];
};

/* --- errors ------------------------------------------------------------------------------------------------------- */
static bool unpack_corrupt(struct unpack *unpack, const char *seen, struct usher_error *err)
{
    unpack->failure = REASON_STORE_INCOMPLETE;
    return store_corrupt(unpack->label, unpack->is_object, unpack->format->name, seen, err);
}

static bool unpack_unsupported(struct unpack *unpack, const char *what, const char *command, struct usher_error *err)
{
    unpack->failure = REASON_STORE_UNSUPPORTED;
    usher_error_set(err, "%s is in a format that etcd-usher does not read", unpack->label);
    usher_error_seen(err, "%s", what);
    return usher_error_next(err, "unpack it with `%s`, and use the snapshot in it", command);
}

/* --- members ------------------------------------------------------------------------------------------------------ */
static bool identify_member(struct unpack *unpack, struct usher_error *err)
{
    struct unpack_member *member = &unpack->member;

    member->format = format_detect(member->head, (size_t)member->bytes);
    if (member->format->kind != FORMAT_BBOLT) {
        if (member->format->kind != FORMAT_UNKNOWN)
            unpack->nested = member->format;
        return true;
    }
    if (unpack->has_database)
        return unpack_unsupported(unpack, "a zip archive with more than one database", unpack->format->command, err);
    unpack->has_database = true;
    return unpack->sink.take(unpack->sink.self, member->head, (size_t)member->bytes, err);
}

static bool unpack_lacks_database(struct unpack *unpack, struct usher_error *err)
{
    char what[64];

    if (unpack->nested == NULL)
        return unpack_corrupt(unpack, "it contains no etcd database", err);
    snprintf(what, sizeof what, "%s inside %s", unpack->nested->name, unpack->format->name);
    return unpack_unsupported(unpack, what,
                              strcmp(what, "tar inside gzip") == 0 ? "tar -xzf FILE" : unpack->format->command, err);
}

/* Takes unpacked bytes of the current member. They reach the sink if the member is a database. */
static bool unpack_member_add(struct unpack *unpack, const unsigned char *data, size_t bytes, struct usher_error *err)
{
    struct unpack_member *member = &unpack->member;
    bool is_zip = unpack->format->kind == FORMAT_ZIP;

    if (unpack->is_object)
        return bytes == 0 || unpack->sink.take(unpack->sink.self, data, bytes, err);
    if (is_zip)
        member->crc = crc32_z(member->crc, data, bytes);
    if (member->format == NULL) {
        size_t missing = FORMAT_HEAD_BYTES - (size_t)member->bytes, now = bytes < missing ? bytes : missing;
        memcpy(member->head + member->bytes, data, now);
        member->bytes += now;
        data += now;
        bytes -= now;
        if (now < missing)
            return true;
        if (!identify_member(unpack, err))
            return false;
    }
    member->bytes += bytes;
    if (member->format->kind != FORMAT_BBOLT) /* an archive may hold other files beside the snapshot */
        return is_zip || unpack_lacks_database(unpack, err);
    return unpack->sink.take(unpack->sink.self, data, bytes, err);
}

static bool unpack_member_end(struct unpack *unpack, struct usher_error *err)
{
    bool is_good = unpack->member.format != NULL || identify_member(unpack, err);

    unpack->member = (struct unpack_member){0};
    return is_good;
}

/* --- deflate ------------------------------------------------------------------------------------------------------ */
/* Inflates the unread input into the current member. Returns STEP_DONE at the end of the deflate stream. */
static enum unpack_step unpack_inflate(struct unpack *unpack, struct usher_error *err)
{
    z_stream *stream = &unpack->inflater;
    int result;

    do {
        size_t available = unpack->end - unpack->at;
        stream->next_in = unpack->window + unpack->at;
        stream->avail_in = (uInt)available;
        stream->next_out = unpack->output;
        stream->avail_out = sizeof unpack->output;
        result = inflate(stream, Z_NO_FLUSH);
        unpack->at += available - stream->avail_in;
        unpack->member.packed_bytes += available - stream->avail_in;
        if (result == Z_MEM_ERROR) {
            usher_error_set(err, "out of memory");
            return STEP_FAILED;
        }
        if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR) {
            unpack_corrupt(unpack, stream->msg != NULL ? stream->msg : zError(result), err);
            return STEP_FAILED;
        }
        if (store_should_abort(unpack->limits, err) ||
            !unpack_member_add(unpack, unpack->output, sizeof unpack->output - stream->avail_out, err))
            return STEP_FAILED;
    } while (result == Z_OK && stream->avail_out == 0);
    return result == Z_STREAM_END ? STEP_DONE : STEP_NEEDS_INPUT;
}

/* --- zip ---------------------------------------------------------------------------------------------------------- */
/* Reads a zip archive (PKWARE APPNOTE.TXT, section 4.3) by its local headers. The central directory comes last, so a
 * stream cannot use it; it is only walked, to notice a truncated archive. Offsets are from the record's signature. */
enum {
    LOCAL_HEADER = 0x04034b50,
    DESCRIPTOR = 0x08074b50,
    CENTRAL_HEADER = 0x02014b50,
    END_RECORD_64 = 0x06064b50,
    END_LOCATOR_64 = 0x07064b50,
    END_RECORD = 0x06054b50,
};
enum {
    LOCAL_HEADER_BYTES = 30,
    CENTRAL_HEADER_BYTES = 46,
    END_LOCATOR_BYTES = 20,
    END_RECORD_BYTES = 22,
    DESCRIPTOR_MAX_BYTES = 24
};
enum { FLAG_ENCRYPTED = 1, FLAG_DESCRIPTOR = 8, METHOD_STORED = 0, METHOD_DEFLATED = 8, EXTRA_ZIP64 = 1 };

static size_t unread(const struct unpack *unpack) { return unpack->end - unpack->at; }

static uint64_t field(const struct unpack *unpack, size_t offset, size_t bytes)
{
    return format_number(unpack->window + unpack->at + offset, bytes);
}

static enum unpack_step step_of(bool is_good) { return is_good ? STEP_DONE : STEP_FAILED; }

/* --- zip records -------------------------------------------------------------------------------------------------- */
/* The size of a stored entry. From 4 GiB on it is in an extra field, between `from` and `to`. */
static uint64_t stored_size(const struct unpack *unpack, size_t from, size_t to)
{
    uint64_t bytes = field(unpack, 18, 4);

    for (; bytes == UINT32_MAX && from + 12 <= to; from += 4 + (size_t)field(unpack, from + 2, 2))
        if (field(unpack, from, 2) == EXTRA_ZIP64)
            return field(unpack, from + 4, 8);
    return bytes;
}

static enum unpack_step read_local_header(struct unpack *unpack, struct usher_error *err)
{
    struct zip_state *zip = &unpack->zip;
    size_t extra_at, header_bytes;
    uint64_t flags, method;

    if (unread(unpack) < LOCAL_HEADER_BYTES)
        return STEP_NEEDS_INPUT;
    extra_at = LOCAL_HEADER_BYTES + (size_t)field(unpack, 26, 2);
    header_bytes = extra_at + (size_t)field(unpack, 28, 2);
    if (unread(unpack) < header_bytes)
        return STEP_NEEDS_INPUT;
    flags = field(unpack, 6, 2);
    method = field(unpack, 8, 2);
    if ((flags & FLAG_ENCRYPTED) != 0)
        return step_of(unpack_unsupported(unpack, "an encrypted zip archive", unpack->format->command, err));
    if (method != METHOD_STORED && method != METHOD_DEFLATED)
        return step_of(
            unpack_unsupported(unpack, "a zip archive with a compression method other than deflate", "7z x FILE", err));
    zip->has_descriptor = (flags & FLAG_DESCRIPTOR) != 0;
    zip->expected_crc = field(unpack, 14, 4);
    zip->left_bytes = stored_size(unpack, extra_at, header_bytes);
    zip->phase = method == METHOD_DEFLATED                     ? ZIP_DEFLATED
                 : zip->has_descriptor && zip->left_bytes == 0 ? ZIP_STORED_UNSIZED
                                                               : ZIP_STORED;
    unpack->at += header_bytes;
    (void)inflateReset(&unpack->inflater); /* fails only for a stream that was not initialized */
    return STEP_DONE;
}

static enum unpack_step read_record(struct unpack *unpack, struct usher_error *err)
{
    struct zip_state *zip = &unpack->zip;

    if (unread(unpack) < END_RECORD_BYTES) /* every archive ends with at least this much */
        return STEP_NEEDS_INPUT;
    switch (field(unpack, 0, 4)) {
    case LOCAL_HEADER: return read_local_header(unpack, err);
    case CENTRAL_HEADER:
        if (unread(unpack) < CENTRAL_HEADER_BYTES)
            return STEP_NEEDS_INPUT;
        zip->left_bytes = CENTRAL_HEADER_BYTES + field(unpack, 28, 2) + field(unpack, 30, 2) + field(unpack, 32, 2);
        break;
    case END_RECORD_64: zip->left_bytes = 12 + field(unpack, 4, 4); break;
    case END_LOCATOR_64: zip->left_bytes = END_LOCATOR_BYTES; break;
    case END_RECORD:
        zip->left_bytes = END_RECORD_BYTES + field(unpack, 20, 2);
        zip->is_last_record = true;
        break;
    default: return step_of(unpack_corrupt(unpack, "invalid record signature", err));
    }
    zip->phase = ZIP_SKIP;
    return STEP_DONE;
}

/* Consumes as much of `left_bytes` as has arrived. */
static size_t consume(struct unpack *unpack)
{
    size_t bytes = unread(unpack) < unpack->zip.left_bytes ? unread(unpack) : (size_t)unpack->zip.left_bytes;

    unpack->at += bytes;
    unpack->zip.left_bytes -= bytes;
    return bytes;
}

static enum unpack_step skip_record(struct unpack *unpack)
{
    (void)consume(unpack);
    if (unpack->zip.left_bytes > 0)
        return STEP_NEEDS_INPUT;
    unpack->is_complete = unpack->zip.is_last_record;
    unpack->zip.phase = unpack->is_complete ? ZIP_END : ZIP_RECORD;
    return STEP_DONE;
}

/* --- a zip entry's data ------------------------------------------------------------------------------------------- */
static enum unpack_step end_entry(struct unpack *unpack, struct usher_error *err)
{
    unpack->zip.phase = ZIP_RECORD;
    return step_of(unpack->member.crc == unpack->zip.expected_crc ? unpack_member_end(unpack, err)
                                                                  : unpack_corrupt(unpack, "incorrect CRC-32", err));
}

static enum unpack_step end_data(struct unpack *unpack, struct usher_error *err)
{
    unpack->zip.phase = ZIP_DESCRIPTOR;
    return unpack->zip.has_descriptor ? STEP_DONE : end_entry(unpack, err);
}

static bool add_stored(struct unpack *unpack, const unsigned char *data, size_t bytes, struct usher_error *err)
{
    unpack->member.packed_bytes += bytes;
    return unpack_member_add(unpack, data, bytes, err);
}

static enum unpack_step read_stored(struct unpack *unpack, struct usher_error *err)
{
    const unsigned char *data = unpack->window + unpack->at;

    if (!add_stored(unpack, data, consume(unpack), err))
        return STEP_FAILED;
    return unpack->zip.left_bytes > 0 ? STEP_NEEDS_INPUT : end_data(unpack, err);
}

/* A stored entry of unknown size ends at the first descriptor that has the CRC and the size of the data before it. */
static enum unpack_step read_stored_unsized(struct unpack *unpack, struct usher_error *err)
{
    const unsigned char *data = unpack->window + unpack->at, *next;
    size_t bytes;

    if (unread(unpack) < DESCRIPTOR_MAX_BYTES)
        return STEP_NEEDS_INPUT;
    if (field(unpack, 0, 4) == DESCRIPTOR && field(unpack, 4, 4) == unpack->member.crc &&
        field(unpack, 8, 4) == (unpack->member.bytes & UINT32_MAX))
        return end_data(unpack, err);
    next = memmem(data + 1, unread(unpack) - 1, "PK\x07\x08", 4);
    bytes = next != NULL ? (size_t)(next - data) : unread(unpack) - 3; /* the rest may be the start of a signature */
    unpack->at += bytes;
    return step_of(add_stored(unpack, data, bytes, err));
}

/* The signature is optional. Go's archive/zip announces no 64-bit sizes in the local header, so their values decide. */
static enum unpack_step read_descriptor(struct unpack *unpack, struct usher_error *err)
{
    bool is_wide;

    if (unread(unpack) < DESCRIPTOR_MAX_BYTES)
        return STEP_NEEDS_INPUT;
    if (field(unpack, 0, 4) == DESCRIPTOR)
        unpack->at += 4;
    unpack->zip.expected_crc = field(unpack, 0, 4);
    is_wide = field(unpack, 4, 8) == unpack->member.packed_bytes && field(unpack, 12, 8) == unpack->member.bytes;
    unpack->at += is_wide ? 20 : 12;
    return end_entry(unpack, err);
}

static enum unpack_step read_deflated(struct unpack *unpack, struct usher_error *err)
{
    enum unpack_step step = unpack_inflate(unpack, err);

    return step == STEP_DONE ? end_data(unpack, err) : step;
}

static enum unpack_step unpack_zip_step(struct unpack *unpack, struct usher_error *err)
{
    switch (unpack->zip.phase) {
    case ZIP_RECORD: return read_record(unpack, err);
    case ZIP_SKIP: return skip_record(unpack);
    case ZIP_DEFLATED: return read_deflated(unpack, err);
    case ZIP_STORED: return read_stored(unpack, err);
    case ZIP_STORED_UNSIZED: return read_stored_unsized(unpack, err);
    case ZIP_DESCRIPTOR: return read_descriptor(unpack, err);
    case ZIP_END: break;
    }
    unpack->at = unpack->end; /* padding after the archive */
    return STEP_NEEDS_INPUT;
}

/* --- gzip --------------------------------------------------------------------------------------------------------- */
enum { GZIP_OR_ZLIB_BITS = MAX_WBITS + 32 }; /* zlib detects the header, and verifies the trailer */

/* As gzip does, this joins concatenated streams and ignores zero padding after them. */
static enum unpack_step gzip_step(struct unpack *unpack, struct usher_error *err)
{
    enum unpack_step step;

    while (unpack->is_complete && unpack->at < unpack->end && unpack->window[unpack->at] == 0)
        unpack->at++;
    if (unpack->at == unpack->end)
        return STEP_NEEDS_INPUT;
    if (unpack->is_complete)
        (void)inflateReset(&unpack->inflater); /* fails only for a stream that was not initialized */
    step = unpack_inflate(unpack, err);
    unpack->is_complete = step == STEP_DONE;
    return step;
}

/* --- the input ---------------------------------------------------------------------------------------------------- */
static bool is_container(const struct format *format)
{
    return format->kind == FORMAT_DEFLATE || format->kind == FORMAT_ZIP;
}

static bool identify_input(struct unpack *unpack, struct usher_error *err)
{
    const struct format *format = unpack->format = format_detect(unpack->window, unpack->end);

    if (unpack->is_object && format->kind != FORMAT_DEFLATE)
        return unpack_corrupt(unpack, "it is not in gzip format", err);
    if (format->kind == FORMAT_FOREIGN)
        return unpack_unsupported(unpack, format->name, format->command, err);
    if (!is_container(format))
        return unpack->sink.take(unpack->sink.self, unpack->window, unpack->end, err);
    return inflateInit2(&unpack->inflater, format->kind == FORMAT_ZIP ? -MAX_WBITS : GZIP_OR_ZLIB_BITS) == Z_OK ||
           usher_error_set(err, "out of memory");
}

static bool read_window(struct unpack *unpack, struct usher_error *err)
{
    enum unpack_step step = STEP_DONE;

    if (unpack->format == NULL && !identify_input(unpack, err))
        return false;
    while (step == STEP_DONE && is_container(unpack->format))
        step = unpack->format->kind == FORMAT_ZIP ? unpack_zip_step(unpack, err) : gzip_step(unpack, err);
    unpack->end -= unpack->at;
    memmove(unpack->window, unpack->window + unpack->at, unpack->end);
    unpack->at = 0;
    return step != STEP_FAILED;
}

struct unpack *unpack_new(const char *label, const struct store_limits *limits, struct byte_sink sink)
{
    struct unpack *unpack = calloc(1, sizeof *unpack);

    if (unpack != NULL) {
        unpack->label = label;
        unpack->limits = limits;
        unpack->sink = sink;
    }
    return unpack;
}

void unpack_expect_object(struct unpack *unpack) { unpack->is_object = true; }

bool unpack_add(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    struct unpack *unpack = self;
    const unsigned char *data = piece;

    while (bytes > 0 && (unpack->format == NULL || is_container(unpack->format))) {
        size_t space = sizeof unpack->window - unpack->end, now = bytes < space ? bytes : space;
        memcpy(unpack->window + unpack->end, data, now);
        unpack->end += now;
        data += now;
        bytes -= now;
        if ((unpack->format != NULL || unpack->end >= FORMAT_HEAD_BYTES) && !read_window(unpack, err))
            return false;
    }
    return bytes == 0 || unpack->sink.take(unpack->sink.self, data, bytes, err);
}

bool unpack_end(struct unpack *unpack, struct usher_error *err)
{
    if (unpack->format == NULL && !read_window(unpack, err))
        return false;
    if (!is_container(unpack->format))
        return true;
    if (!unpack->is_complete)
        return unpack_corrupt(unpack, "unexpected end of file", err);
    return unpack->is_object ||
           (unpack_member_end(unpack, err) && (unpack->has_database || unpack_lacks_database(unpack, err)));
}

enum reason unpack_failure(const struct unpack *unpack) { return unpack->failure; }

void unpack_free(struct unpack *unpack)
{
    if (unpack != NULL)
        (void)inflateEnd(&unpack->inflater); /* harmless for a zeroed stream */
    free(unpack);
}
