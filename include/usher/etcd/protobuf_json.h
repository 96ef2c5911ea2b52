/* Messages of protobuf <-> the JSON that etcd's gateway makes of them: 64-bit numbers as texts, bytes in base64, enums
 * by name, names as in the .proto, what is zero or empty left out. Driven by protobuf-c's descriptors, no network. */
#ifndef USHER_ETCD_PROTOBUF_JSON_H
#define USHER_ETCD_PROTOBUF_JSON_H

#include <protobuf-c/protobuf-c.h>

#include "usher/util/bounded_text.h"

/* Appended to `out`. Of what is asked with, only texts and messages may be lists. False: a name or a value that the
 * message does not have, or no room. */
USHER_MUST_CHECK bool protobuf_from_json(const ProtobufCMessageDescriptor *kind, const char *json,
                                         struct bounded_text *out);
/* Appended to `out_json`. False: it is no such message, holds a text that is none, or wants more than
 * PROTOBUF_MEMORY_BYTES. */
USHER_MUST_CHECK bool protobuf_to_json(const ProtobufCMessageDescriptor *kind, const char *message, size_t bytes,
                                       struct bounded_text *out_json);

enum { PROTOBUF_MEMORY_BYTES = 4 * 1024 * 1024 };

#endif
