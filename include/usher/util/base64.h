/* Bytes in JSON, as etcd's gateway has them. */
#ifndef USHER_UTIL_BASE64_H
#define USHER_UTIL_BASE64_H

#include "usher/util/bounded_text.h"

bool base64_add(struct bounded_text *out, const char *bytes, size_t count);
/* `out` has room for length / 4 * 3 bytes. Returns how many they are; -1: it is no base64. */
int base64_read(const char *text, size_t length, unsigned char *out);

#endif
