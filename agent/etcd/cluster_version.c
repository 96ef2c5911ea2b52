#include "usher/etcd/cluster_version.h"

#include "client_parts.h"
#include "usher/core/cluster/version.h"

/* Parses {"etcdserver":"3.5.36","etcdcluster":"3.5.0"}. A new cluster briefly reports "not_decided", and a lagging
 * member may report an older version. */
static void on_cluster_version_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct version_range *versions = self;
    json_t *root = etcd_reply_json(reply, 0);
    const char *text = json_string_value(json_object_get(root, "etcdcluster"));

    (void)index;
    if (text != NULL)
        version_range_add(versions, version_parse(text));
    json_decref(root);
}

void etcd_cluster_version(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline, char out[VERSION_BYTES])
{
    struct version_range versions = {0};
    const struct etcd_request request = {.path = "/version", .is_anonymous = true};

    out[0] = '\0';
    etcd_send_all(client, addresses, count, &request, deadline, on_cluster_version_reply, &versions);
    versions.lowest.patch_plus_one = VERSION_PATCH_UNKNOWN; /* a cluster version always has patch level 0 */
    version_text(versions.lowest, out, VERSION_BYTES);
}
