#include "usher/record/origin_json.h"

#include <limits.h>
#include <stdio.h>

#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"
#include "usher/util/utc_time.h"

enum { FILE_BYTES = 1024 };

static json_t *id_if_known(struct cluster_id id) { return cluster_id_is_known(id) ? json_hex_id(id.value) : NULL; }

json_t *origin_new(const struct cluster_origin *origin)
{
    char time[UTC_TIME_BYTES];

    if (!cluster_origin_is_known(origin))
        return json_null();
    return json_pack(
        "{so* so* ss*}", "replaces", id_if_known(origin->replaced), "restored_from", id_if_known(origin->source),
        "time", cluster_id_is_known(origin->source) ? utc_time_text(origin->restored_at_s, UTC_RFC3339, time) : NULL);
}

struct cluster_origin origin_read(const json_t *object)
{
    struct cluster_origin origin = {0};
    bool is_valid = json_read_id(object, "replaces", &origin.replaced.value) &&
                    json_read_id(object, "restored_from", &origin.source.value) &&
                    (!cluster_id_is_known(origin.source) ||
                     utc_time_parse_rfc3339(json_text_of(object, "time"), &origin.restored_at_s));

    return is_valid ? origin : (struct cluster_origin){0};
}

static const char *path_in(const char *data_dir, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s/usher-origin.json", data_dir);
    return out;
}

struct cluster_origin origin_file_read(const char *data_dir, struct cluster_id cluster)
{
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    struct cluster_origin origin = {0};
    uint64_t its_cluster = 0;
    char path[PATH_MAX];
    json_t *root = NULL;

    if (text_file_read(path_in(data_dir, path), FILE_BYTES, &text, NULL) == TEXT_FILE_READ)
        root = json_loadb(bounded_text_c(&text), text.length_bytes, 0, NULL);
    if (json_read_id(root, "cluster-id", &its_cluster) && its_cluster == cluster.value)
        origin = origin_read(json_object_get(root, "origin"));
    json_decref(root);
    bounded_text_done(&text);
    return origin;
}

bool origin_file_write(const char *data_dir, struct cluster_id cluster, const struct cluster_origin *origin,
                       struct usher_error *err)
{
    json_t *root = json_pack("{so* so}", "cluster-id", cluster_id_is_known(cluster) ? json_hex_id(cluster.value) : NULL,
                             "origin", origin_new(origin));
    char path[PATH_MAX], text[FILE_BYTES];
    size_t bytes = json_dumpb(root, text, sizeof text, JSON_COMPACT);

    json_decref(root);
    if (bytes == 0 || bytes > sizeof text)
        return usher_error_set(err, "out of memory");
    return text_file_write(path_in(data_dir, path), text, bytes, 0640, true, err);
}
