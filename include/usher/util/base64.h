/* Base64, which etcd's JSON gateway uses for byte strings. */
#pragma once

#include "usher/util/bounded_text.h"

bool base64_add(struct bounded_text *out, const char *bytes, size_t count);
/* Decodes `text` into `out`, which must hold length / 4 * 3 bytes. Returns the byte count, or -1 for invalid base64. */
int base64_read(const char *text, size_t length, unsigned char *out);
