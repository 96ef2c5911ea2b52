#include "encoder.h"

#include <stdlib.h>
#define ZLIB_CONST
#include <zlib.h>

enum { GZIP_BITS = MAX_WBITS + 16, MEMORY_LEVEL = 8, OUTPUT_BYTES = 64 * 1024 };

struct encoder {
    z_stream deflater;
    struct unpack_sink sink;
    unsigned char output[OUTPUT_BYTES];
};

/* The fastest level: etcd holds a read transaction for as long as a snapshot takes. */
struct encoder *encoder_new(const char *recipients, struct unpack_sink sink, struct usher_error *err)
{
    struct encoder *encoder = recipients[0] == '\0' ? calloc(1, sizeof *encoder) : NULL;

    if (encoder == NULL || deflateInit2(&encoder->deflater, Z_BEST_SPEED, Z_DEFLATED, GZIP_BITS, MEMORY_LEVEL,
                                        Z_DEFAULT_STRATEGY) != Z_OK) {
        free(encoder);
        usher_error_set(err, recipients[0] == '\0' ? "out of memory" : "encryption is not available");
        return NULL;
    }
    encoder->sink = sink;
    return encoder;
}

static bool run(struct encoder *encoder, const void *piece, size_t bytes, int flush, struct usher_error *err)
{
    z_stream *stream = &encoder->deflater;

    stream->next_in = piece;
    stream->avail_in = (uInt)bytes;
    do {
        stream->next_out = encoder->output;
        stream->avail_out = OUTPUT_BYTES;
        if (bytes > UINT_MAX || deflate(stream, flush) == Z_STREAM_ERROR)
            return usher_error_set(err, "gzip compression failed");
        if (!encoder->sink.take(encoder->sink.self, encoder->output, OUTPUT_BYTES - stream->avail_out, err))
            return false;
    } while (stream->avail_out == 0);
    return true;
}

bool encoder_add(struct encoder *encoder, const void *piece, size_t bytes, struct usher_error *err)
{
    return run(encoder, piece, bytes, Z_NO_FLUSH, err);
}

bool encoder_end(struct encoder *encoder, struct usher_error *err) { return run(encoder, NULL, 0, Z_FINISH, err); }

void encoder_free(struct encoder *encoder)
{
    if (encoder != NULL)
        (void)deflateEnd(&encoder->deflater);
    free(encoder);
}
