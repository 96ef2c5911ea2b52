/* Reads fields of JSON objects, and converts IDs and untrusted text to JSON. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "usher/net/url.h"
#include "usher/util/message.h"

/* Reads an optional field of the agent's stored JSON, which an older release may not have written. An absent field is
 * not an error, and leaves *out unchanged. Returns false if the field has another type or does not fit into `out`; the
 * caller must then reject the whole object. */
bool json_read_text(const json_t *object, const char *key, char *out, size_t out_bytes);

/* Likewise for a member or cluster ID in hex, and for an integer that is not negative. */
bool json_read_id(const json_t *object, const char *key, uint64_t *out);
bool json_read_count(const json_t *object, const char *key, uint64_t *out);
/* Likewise for an array of at most `max` URLs. After a failure, the outputs may hold its first entries. */
bool json_read_urls(const json_t *object, const char *key, size_t max, char (*out_urls)[URL_BYTES], size_t *out_count);
/* Likewise for a boolean, except that *out is always set: to false unless the field is true. */
bool json_read_bool(const json_t *object, const char *key, bool *out);

const char *json_get_text(const json_t *object, const char *key); /* borrowed; NULL unless the field is a string */
const char *json_text_of(const json_t *object, const char *key);  /* the same, with "" instead of NULL */
bool json_text_is(const json_t *object, const char *key, const char *expected); /* false unless it is a string */

json_t *json_hex_id(uint64_t id);     /* a new string; NULL without memory */
json_t *json_id_or_null(uint64_t id); /* the same, but JSON null for the unknown ID 0 */

/* Prints `object` as one line, without flushing, and releases it. Returns false if it is NULL, or on a write error. */
bool json_print_line(FILE *to, json_t *object);

/* Converts untrusted text (from etcd, a proxy, or a file path) to a new JSON string; NULL without memory. If `text` is
 * not valid UTF-8, each non-ASCII byte becomes '?', so that the enclosing document can still be written. */
json_t *foreign_text(const char *text);
/* The same for a part of a message. */
json_t *foreign_text_part(struct message_part part);
