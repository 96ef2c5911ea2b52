/* gRPC fallback for etcd's JSON gateway, which may be disabled, be absent from the client port, or reject a client
 * certificate that has a common name. */
#pragma once

#include "usher/http/http_client.h"

/* Returns the gRPC equivalent of a gateway path ("/v3/kv/range"), or NULL if the agent makes no such call. */
const struct http_grpc *etcd_grpc(const char *path);
