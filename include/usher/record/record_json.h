/* The set record as JSON (docs/design.md, Files): {"claim":{"slot","nonce","time"}, "cluster-id":"hex",
 * "slots":{"name":"hex"}, "endpoints":[...], "forgotten":["hex"], "permit":"text", "snapshot":{...}
 * (taken_snapshot_json.h)}. */
#pragma once

#include <jansson.h>

#include "usher/core/cluster/set_record.h"
#include "usher/util/bounded_text.h"
#include "usher/util/error.h"

/* Parses a record into *out, with its state derived and its version empty. Returns false and sets err, with *out
 * untouched, for invalid JSON or a value of the wrong type. */
USHER_MUST_CHECK bool record_json_read(const char *text, size_t length_bytes, struct set_record *out,
                                       struct usher_error *err);

/* Appends the record as JSON, preserving unknown keys of `old_text`. */
USHER_MUST_CHECK bool record_json_write(const struct set_record *record, const char *old_text, size_t old_length_bytes,
                                        struct bounded_text *out_text, struct usher_error *err);

/* Marks the slots in `names`, the array `left` or `empty`. An unknown slot is added for `empty`, and ignored for
 * `left`. Returns false if a name is not a string. */
bool record_json_mark_slots(const json_t *names, bool is_left, struct set_record *record);
