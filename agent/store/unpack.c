#include <stdlib.h>
#include <string.h>

#include "unpack_state.h"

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
    return unpack_member_end(unpack, err) && (unpack->has_database || unpack_lacks_database(unpack, err));
}

enum reason unpack_failure(const struct unpack *unpack) { return unpack->failure; }

void unpack_free(struct unpack *unpack)
{
    if (unpack != NULL)
        (void)inflateEnd(&unpack->inflater); /* harmless for a zeroed stream */
    free(unpack);
}
