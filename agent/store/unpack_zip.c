/* Reads a zip archive (PKWARE APPNOTE.TXT, section 4.3) by its local headers. The central directory comes last, so a
 * stream cannot use it; it is only walked, to notice a truncated archive. Field offsets are from the record's
 * signature. */
#include <string.h>

#include "unpack_state.h"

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

/* --- records ------------------------------------------------------------------------------------------------------ */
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
    case LOCAL_HEADER:
        return read_local_header(unpack, err);
    case CENTRAL_HEADER:
        if (unread(unpack) < CENTRAL_HEADER_BYTES)
            return STEP_NEEDS_INPUT;
        zip->left_bytes = CENTRAL_HEADER_BYTES + field(unpack, 28, 2) + field(unpack, 30, 2) + field(unpack, 32, 2);
        break;
    case END_RECORD_64:
        zip->left_bytes = 12 + field(unpack, 4, 4);
        break;
    case END_LOCATOR_64:
        zip->left_bytes = END_LOCATOR_BYTES;
        break;
    case END_RECORD:
        zip->left_bytes = END_RECORD_BYTES + field(unpack, 20, 2);
        zip->is_last_record = true;
        break;
    default:
        return step_of(unpack_corrupt(unpack, "invalid record signature", err));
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

/* --- an entry's data ---------------------------------------------------------------------------------------------- */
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

/* The signature is optional. Go's archive/zip does not announce 64-bit sizes in the local header, so their values
 * decide. */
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

enum unpack_step unpack_zip_step(struct unpack *unpack, struct usher_error *err)
{
    enum unpack_step step;

    switch (unpack->zip.phase) {
    case ZIP_RECORD:
        return read_record(unpack, err);
    case ZIP_SKIP:
        return skip_record(unpack);
    case ZIP_DEFLATED:
        step = unpack_inflate(unpack, err);
        return step == STEP_DONE ? end_data(unpack, err) : step;
    case ZIP_STORED:
        return read_stored(unpack, err);
    case ZIP_STORED_UNSIZED:
        return read_stored_unsized(unpack, err);
    case ZIP_DESCRIPTOR:
        return read_descriptor(unpack, err);
    case ZIP_END:
        break;
    }
    unpack->at = unpack->end; /* padding after the archive */
    return STEP_NEEDS_INPUT;
}
