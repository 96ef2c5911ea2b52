#include "usher/etcd/cluster_version.h"

#include <jansson.h>

#include "usher/core/cluster/version.h"

/* Parses {"etcdserver":"3.5.36","etcdcluster":"3.5.0"}. A new cluster briefly reports "not_decided", and a lagging
 * member may report an older version. */
static void on_version_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct version_range *versions = self;
    json_t *root = reply->outcome == HTTP_ANSWERED && reply->status == 200
                       ? json_loadb(reply->body, reply->body_bytes, 0, NULL)
                       : NULL;
    const char *text = json_string_value(json_object_get(root, "etcdcluster"));

    (void)batch;
    (void)tag;
    if (text != NULL)
        version_range_add(versions, version_parse(text));
    json_decref(root);
}

void etcd_cluster_version(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline, char out[VERSION_BYTES])
{
    struct version_range versions = {0};
    struct http_batch *batch;

    out[0] = '\0';
    if (!http_batch_begin(client->http, deadline, on_version_reply, &versions, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++) {
        char url[HTTP_URL_BYTES];
        struct http_request request = etcd_client_request(client, addresses[i], "/version", NULL, url);
        request.authorization = NULL;
        http_batch_add(batch, &request);
    }
    (void)http_batch_run(batch, false);
    versions.lowest.patch_plus_one = VERSION_PATCH_UNKNOWN; /* a cluster version always has patch level 0 */
    version_text(versions.lowest, out, VERSION_BYTES);
}
