/* The restore request as JSON: the set record's key `restore` (docs/design.md, Files). */
#pragma once

#include <jansson.h>

#include "usher/compiler.h"
#include "usher/core/cluster/restore_request.h"

/* False if `object` is not a request that this release understands; *out is then undefined. Unknown keys are ignored.
 */
USHER_MUST_CHECK bool restore_request_read(const json_t *object, struct restore_request *out);
/* A new reference, or NULL if memory is short or a text is not UTF-8. */
json_t *restore_request_new(const struct restore_request *request);
