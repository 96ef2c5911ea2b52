#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Reads an optional field of the agent's stored JSON, which an older release may not have written. An absent field is
 * not an error, and leaves *out unchanged. Returns false if the field has another type or does not fit into `out`; the
 * caller must then distrust the whole object. */
bool json_read_text(const json_t *object, const char *key, char *out, size_t out_bytes);

/* Likewise for a member or cluster ID in hex. */
bool json_read_id(const json_t *object, const char *key, uint64_t *out);
