/* etcd's own gRPC in the place of its JSON gateway, which may be off, absent from the client port, or refuse our
 * certificate for its common name. */
#ifndef USHER_ETCD_ETCD_GRPC_H
#define USHER_ETCD_ETCD_GRPC_H

#include "usher/http/http_client.h"

/* How the call at this path of the gateway ("/v3/kv/range") goes as gRPC. NULL: etcd-usher makes no such call. */
const struct http_grpc *etcd_grpc(const char *path);

#endif
