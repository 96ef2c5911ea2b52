/* Serializes the inputs of a join decision as JSON. They are saved as facts.json in the plan directory at each
 * decision, and read back by `etcd-usher explain`. A fact that is missing from the JSON is unknown. The file holds
 * addresses, IDs and names, but no secrets. */
#pragma once

#include "usher/cluster/join_facts.h"
#include "usher/util/bounded_text.h"
#include "usher/util/error.h"

/* Appends pretty-printed JSON. */
USHER_MUST_CHECK bool facts_json_write(const struct join_facts *facts, struct bounded_text *out_text,
                                       struct usher_error *err);

/* Storage that the parsed facts point into. It is large, so the caller allocates it. */
struct facts_storage {
    struct cluster_view view;
    struct set_record record;
};
/* Zeroes `out` and `storage`, and parses facts. On failure err names the invalid value, and `out` must not be used. */
USHER_MUST_CHECK bool facts_json_read(const char *text, size_t length_bytes, struct facts_storage *storage,
                                      struct join_facts *out, struct usher_error *err);
