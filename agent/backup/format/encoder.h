/* Compresses a stream with gzip, and encrypts that with age if there are recipients. Memory is constant. */
#pragma once

#include "usher/util/byte_sink.h"

struct encoder;

/* `recipients` is the text of --snapshot-recipients; "" = only compress. Returns NULL, and sets err, on failure. */
USHER_MUST_CHECK struct encoder *encoder_new(const char *recipients, struct byte_sink sink, struct usher_error *err);
USHER_MUST_CHECK bool encoder_add(struct encoder *encoder, const void *piece, size_t bytes, struct usher_error *err);
/* Call once, after the last piece. Until then, the output is not a complete file. */
USHER_MUST_CHECK bool encoder_end(struct encoder *encoder, struct usher_error *err);
void encoder_free(struct encoder *encoder); /* accepts NULL */
