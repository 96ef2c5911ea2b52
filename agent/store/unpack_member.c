/* What gzip and zip share: inflating a member, and passing it on if it is the database. */
#include <stdio.h>
#include <string.h>

#include "store_parts.h"
#include "unpack_state.h"
#include "usher/util/text_parts.h"

/* Installed kubectl plugins match "is no whole snapshot", and send the file again. */
bool unpack_corrupt(struct unpack *unpack, const char *seen, struct usher_error *err)
{
    unpack->failure = REASON_STORE_INCOMPLETE;
    return usher_error_set(err,
                           "%s is no whole snapshot (it is truncated or corrupt)" TEXT_SEEN "%s data: %s" TEXT_NEXT
                           "transfer it again, or use another snapshot",
                           unpack->label, unpack->format->name, seen);
}

bool unpack_unsupported(struct unpack *unpack, const char *what, const char *command, struct usher_error *err)
{
    unpack->failure = REASON_STORE_UNSUPPORTED;
    return usher_error_set(err,
                           "%s is in a format that etcd-usher does not read" TEXT_SEEN "%s" TEXT_NEXT
                           "unpack it with `%s`, and use the snapshot in it",
                           unpack->label, what, command);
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

bool unpack_lacks_database(struct unpack *unpack, struct usher_error *err)
{
    char what[64];

    if (unpack->nested == NULL)
        return unpack_corrupt(unpack, "it contains no etcd database", err);
    snprintf(what, sizeof what, "%s inside %s", unpack->nested->name, unpack->format->name);
    return unpack_unsupported(unpack, what,
                              strcmp(what, "tar inside gzip") == 0 ? "tar -xzf FILE" : unpack->format->command, err);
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
        return is_zip || unpack_lacks_database(unpack, err);
    return unpack->sink.take(unpack->sink.self, data, bytes, err);
}

bool unpack_member_end(struct unpack *unpack, struct usher_error *err)
{
    bool is_good = unpack->member.format != NULL || identify_member(unpack, err);

    unpack->member = (struct unpack_member){0};
    return is_good;
}

/* --- deflate ------------------------------------------------------------------------------------------------------ */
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
        if (store_should_abort(unpack->limits, err) ||
            !unpack_member_add(unpack, unpack->output, sizeof unpack->output - stream->avail_out, err))
            return STEP_FAILED;
    } while (result == Z_OK && stream->avail_out == 0);
    return result == Z_STREAM_END ? STEP_DONE : STEP_NEEDS_INPUT;
}
