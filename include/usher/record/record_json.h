/* The set record as JSON (docs/design.md, Files): {"claim":{"slot","nonce","time"}, "cluster-id":"hex",
 * "slots":{"name":"hex"}, "endpoints":[...], "forgotten":["hex"], "permit":"text", "snapshot":{...}
 * (taken_snapshot_json.h)}. */
#ifndef USHER_RECORD_RECORD_JSON_H
#define USHER_RECORD_RECORD_JSON_H

#include <jansson.h>

#include "usher/core/cluster/set_record.h"
#include "usher/util/bounded_text.h"
#include "usher/util/error.h"

/* Fills *out, state settled, version empty. False (out untouched): not JSON, or a value of a wrong kind; err says
 * which. */
USHER_MUST_CHECK bool record_json_read(const char *text, size_t length_bytes, struct set_record *out,
                                       struct usher_error *err);

/* Appends the record as JSON; keys of `old_text` that we do not know are kept. */
USHER_MUST_CHECK bool record_json_write(const struct set_record *record, const char *old_text, size_t old_length_bytes,
                                        struct bounded_text *out_text, struct usher_error *err);

/* `names`, the values of `left` or `empty`, mark the slots of the record. One that is not there is added when it came
 * up empty, and says nothing when it left. False when one is no text. */
bool record_json_mark_slots(const json_t *names, bool is_left, struct set_record *record);

#endif
