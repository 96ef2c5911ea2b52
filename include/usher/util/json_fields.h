#ifndef USHER_UTIL_JSON_FIELDS_H
#define USHER_UTIL_JSON_FIELDS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Fields of what we store, each of which an older release may not have written: one that is absent leaves *out as it
 * was, and is no error. False: the field is there and is something else than asked for, or longer than out. Then the
 * whole object is not to be believed. */
bool json_read_text(const json_t *object, const char *key, char *out, size_t out_bytes);

/* An ID of a member or a cluster, in hexadecimal digits. */
bool json_read_id(const json_t *object, const char *key, uint64_t *out);

#endif
