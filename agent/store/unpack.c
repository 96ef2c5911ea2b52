#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store_parts.h"
#include "unpack_state.h"
#include "usher/host/text_parts.h"

enum { GZIP_OR_ZLIB_BITS = MAX_WBITS + 32 }; /* zlib detects the header, and verifies the trailer */

/* Installed kubectl plugins match "is no whole snapshot", and send the file again. */
bool unpack_corrupt(struct unpack *unpack, const char *seen, struct usher_error *err)
{
    unpack->failure = REASON_STORE_INCOMPLETE;
    return usher_error_set(err, "%s is no whole snapshot" TEXT_SEEN "%s data: %s" TEXT_NEXT "transfer it again, or use another snapshot",
                           unpack->label, unpack->format->name, seen);
}

bool unpack_unsupported(struct unpack *unpack, const char *what, const char *command, struct usher_error *err)
{
    unpack->failure = REASON_STORE_UNSUPPORTED;
    return usher_error_set(
        err, "%s is in a format that etcd-usher does not read" TEXT_SEEN "%s" TEXT_NEXT "unpack it with `%s`, and use the snapshot in it",
        unpack->label, what, command);
}

/* --- members ----------------------------------------------------------------------------------------------------------------------------- */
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

static bool lacks_database(struct unpack *unpack, struct usher_error *err)
{
    char what[64];

    if (unpack->nested == NULL)
        return unpack_corrupt(unpack, "it contains no etcd database", err);
    snprintf(what, sizeof what, "%s inside %s", unpack->nested->name, unpack->format->name);
    return unpack_unsupported(unpack, what, strcmp(what, "tar inside gzip") == 0 ? "tar -xzf FILE" : unpack->format->command, err);
}

bool unpack_member_add(struct unpack *unpack, const unsigned char *data, size_t bytes, struct usher_error *err)
{
    struct unpack_member *member = &unpack->member;
    bool is_zip = unpack->format->kind == FORMAT_ZIP;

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
        return is_zip || lacks_database(unpack, err);
    return unpack->sink.take(unpack->sink.self, data, bytes, err);
}

bool unpack_member_end(struct unpack *unpack, struct usher_error *err)
{
    bool is_good = unpack->member.format != NULL || identify_member(unpack, err);

    unpack->member = (struct unpack_member){0};
    return is_good;
}

/* --- deflate ----------------------------------------------------------------------------------------------------------------------------- */
enum unpack_step unpack_inflate(struct unpack *unpack, struct usher_error *err)
{
    z_stream *stream = &unpack->inflater;
    int result;

    do {
        size_t unread = unpack->end - unpack->at;
        stream->next_in = unpack->window + unpack->at;
        stream->avail_in = (uInt)unread;
        stream->next_out = unpack->output;
        stream->avail_out = sizeof unpack->output;
        result = inflate(stream, Z_NO_FLUSH);
        unpack->at += unread - stream->avail_in;
        unpack->member.packed_bytes += unread - stream->avail_in;
        if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR) {
            unpack_corrupt(unpack, stream->msg != NULL ? stream->msg : zError(result), err);
            return STEP_FAILED;
        }
        if (store_limits_are_over(unpack->limits, err) ||
            !unpack_member_add(unpack, unpack->output, sizeof unpack->output - stream->avail_out, err))
            return STEP_FAILED;
    } while (result == Z_OK && stream->avail_out == 0);
    return result == Z_STREAM_END ? STEP_DONE : STEP_NEEDS_INPUT;
}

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

/* --- the input --------------------------------------------------------------------------------------------------------------------------- */
static bool is_container(const struct format *format) { return format->kind == FORMAT_DEFLATE || format->kind == FORMAT_ZIP; }

static bool identify_input(struct unpack *unpack, struct usher_error *err)
{
    const struct format *format = unpack->format = format_detect(unpack->window, unpack->end);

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

struct unpack *unpack_new(const char *label, const struct store_limits *limits, struct unpack_sink sink)
{
    struct unpack *unpack = calloc(1, sizeof *unpack);

    if (unpack != NULL) {
        unpack->label = label;
        unpack->limits = limits;
        unpack->sink = sink;
    }
    return unpack;
}

bool unpack_add(struct unpack *unpack, const void *piece, size_t bytes, struct usher_error *err)
{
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
    return unpack_member_end(unpack, err) && (unpack->has_database || lacks_database(unpack, err));
}

enum reason unpack_failure(const struct unpack *unpack) { return unpack->failure; }

void unpack_free(struct unpack *unpack)
{
    if (unpack != NULL)
        (void)inflateEnd(&unpack->inflater); /* harmless for a zeroed stream */
    free(unpack);
}
