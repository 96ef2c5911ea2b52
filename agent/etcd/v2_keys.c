#include "usher/etcd/v2_keys.h"

#include "client_parts.h"

/* Parses {"action":"get","node":{"dir":true,"nodes":[...]}}. If the v2 API is disabled, the response is a 404. */
static void on_keys_reply(void *self, size_t index, const struct http_reply *reply)
{
    enum tri *has = self;
    json_t *root = etcd_reply_json(reply, 0);
    const json_t *node = json_object_get(root, "node");

    (void)index;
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

    etcd_send_all(client, addresses, count, &(struct etcd_request){.path = "/v2/keys/"}, deadline, on_keys_reply, &has);
    return has;
}
