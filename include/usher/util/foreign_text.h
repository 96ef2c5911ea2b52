/* Converts untrusted text (from etcd, a proxy, or a file path) to a JSON string. */
#pragma once

#include <jansson.h>

#include "usher/util/message.h"

/* Returns a new JSON string, which the caller owns, or NULL without memory. If `text` is not valid UTF-8, each
 * non-ASCII byte becomes '?', so that the enclosing log line or document can still be written. */
json_t *foreign_text(const char *text);
/* The same for a part of a message. */
json_t *foreign_text_part(struct message_part part);
