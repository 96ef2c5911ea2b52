#include "usher/etcd/v2_keys.h"

#include <jansson.h>

/* Parses {"action":"get","node":{"dir":true,"nodes":[...]}}. If the v2 API is disabled, the response is a 404. */
static void on_keys_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    enum tri *has = self;
    json_t *root = reply->outcome == HTTP_ANSWERED && reply->status == 200
                       ? json_loadb(reply->body, reply->body_bytes, 0, NULL)
                       : NULL;
    const json_t *node = json_object_get(root, "node");

    (void)batch;
    (void)tag;
    if (json_array_size(json_object_get(node, "nodes")) > 0)
        *has = TRI_YES;
    else if (json_is_object(node) && *has == TRI_UNKNOWN)
        *has = TRI_NO;
    json_decref(root);
}

enum tri etcd_has_v2_keys(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline)
{
    enum tri has = TRI_UNKNOWN;
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, on_keys_reply, &has, &batch, NULL))
        return TRI_UNKNOWN;
    for (size_t i = 0; i < count; i++) {
        char url[HTTP_URL_BYTES];
        struct http_request request = etcd_client_request(client, addresses[i], "/v2/keys/", NULL, url);
        http_batch_add(batch, &request);
    }
    (void)http_batch_run(batch, false);
    return has;
}
