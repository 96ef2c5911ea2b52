/* The set record as JSON (docs/design.md, Files): {"claim":{"slot","nonce","time"}, "cluster-id":"hex",
 * "slots":{"name":"hex"}, "endpoints":[...], "forgotten":["hex"], "permit":"text", "snapshot":{...}, ...}. */
#pragma once

#include <jansson.h>

#include "usher/cluster/restore_request.h"
#include "usher/cluster/set_record.h"
#include "usher/cluster/taken_snapshot.h"
#include "usher/util/bounded_text.h"
#include "usher/util/error.h"

/* Parses a record into *out. The state follows from its cluster ID and claim; `version`, for compare-and-swap, is
 * empty. Returns false and sets err, with *out untouched, for invalid JSON or a value of the wrong type. */
USHER_MUST_CHECK bool record_json_read(const char *text, size_t length_bytes, struct set_record *out,
                                       struct usher_error *err);

/* Appends the record as JSON, preserving unknown keys of `old_text`. */
USHER_MUST_CHECK bool record_json_write(const struct set_record *record, const char *old_text, size_t old_length_bytes,
                                        struct bounded_text *out_text, struct usher_error *err);

/* Marks the slots in `names`, the array `left` or `empty`. An unknown slot is added for `empty`, and ignored for
 * `left`. Returns false if a name is not a string. */
bool record_json_mark_slots(const json_t *names, bool is_left, struct set_record *record);

/* A completed snapshot as JSON, used by `etcd-usher snapshot --output=json`, the set record's key `snapshot`, and
 * /status: {"place", "time", "revision", "bytes", "sha256", "member"}, and "cluster-id" if it is known. Reading returns
 * false, with *out untouched, if `object` lacks the time or location, or has a value of the wrong type. */
bool taken_snapshot_read(const json_t *object, struct taken_snapshot *out);
/* Returns a new reference, or NULL if memory is short or the location is not UTF-8. */
json_t *taken_snapshot_new(const struct taken_snapshot *snapshot);

/* The set record's key `restore`. Reading ignores unknown keys. It returns false, with *out undefined, if `object` is
 * not a request that this release understands. */
USHER_MUST_CHECK bool restore_request_read(const json_t *object, struct restore_request *out);
/* A new reference, or NULL if memory is short or a text is not UTF-8. */
json_t *restore_request_new(const struct restore_request *request);
