/* gRPC fallback for etcd's JSON gateway, which may be disabled, be absent from the client port, or reject a client
 * certificate that has a common name. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "usher/client/http/http_client.h"
#include "usher/util/bounded_text.h"

/* Returns the gRPC equivalent of a gateway path ("/v3/kv/range"), or NULL if the agent makes no such call. */
const struct http_grpc *etcd_grpc(const char *path);

/* Converts between protobuf messages and the JSON of etcd's gateway: 64-bit numbers are strings, bytes are base64,
 * enums are names, field names follow the .proto file, and zero or empty fields are omitted. Uses protobuf-c's
 * descriptors; no network I/O. */

/* Appends the encoded message to `out`. Only string and message fields may be repeated. Returns false for an unknown
 * field, an invalid value, or if `out` is full. */
USHER_MUST_CHECK bool protobuf_from_json(const ProtobufCMessageDescriptor *kind, const char *json,
                                         struct bounded_text *out);
/* Appends the JSON to `out_json`. Returns false if the message is malformed, contains an invalid string, or needs more
 * than PROTOBUF_MEMORY_BYTES. */
USHER_MUST_CHECK bool protobuf_to_json(const ProtobufCMessageDescriptor *kind, const char *message, size_t bytes,
                                       struct bounded_text *out_json);

enum { PROTOBUF_MEMORY_BYTES = 4 * 1024 * 1024 };
