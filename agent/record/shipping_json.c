#include "usher/record/shipping_json.h"

#include <limits.h>
#include <stdio.h>

#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"

enum { FILE_BYTES = 1024 };

json_t *shipping_progress_new(const struct shipping_progress *progress)
{
    return json_pack("{sI sI sI sI sb sb so*}", "restorable_revision", (json_int_t)progress->restorable,
                     "uploaded_after", (json_int_t)progress->from, "uploaded_revision", (json_int_t)progress->shipped,
                     "auth_revision", (json_int_t)progress->auth.revision, "has_auth", progress->auth.is_enabled,
                     "has_diverged", progress->has_diverged, "server_id",
                     progress->server != 0 ? json_hex_id(progress->server) : NULL);
}

bool shipping_progress_read(const json_t *object, struct shipping_progress *out)
{
    struct shipping_progress progress = {.auth.is_enabled = json_is_true(json_object_get(object, "has_auth")),
                                         .has_diverged = json_is_true(json_object_get(object, "has_diverged"))};

    if (!json_is_object(object) || !json_read_count(object, "restorable_revision", &progress.restorable) ||
        !json_read_count(object, "uploaded_after", &progress.from) ||
        !json_read_count(object, "uploaded_revision", &progress.shipped) ||
        !json_read_count(object, "auth_revision", &progress.auth.revision) ||
        !json_read_id(object, "server_id", &progress.server) || progress.from > progress.shipped ||
        (progress.from == 0 && progress.shipped > 0))
        return false;
    *out = progress;
    return true;
}

static const char *path_in(const char *data_dir, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s/usher-changes.json", data_dir);
    return out;
}

bool shipping_file_read(const char *data_dir, struct cluster_id cluster, uint64_t location,
                        struct shipping_progress *out)
{
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    uint64_t its_cluster = 0, its_location = 0;
    char path[PATH_MAX];
    json_t *root = NULL;
    bool is_read;

    if (text_file_read(path_in(data_dir, path), FILE_BYTES, &text, NULL) == TEXT_FILE_READ)
        root = json_loadb(bounded_text_c(&text), text.length_bytes, 0, NULL);
    is_read = json_read_id(root, "cluster-id", &its_cluster) && json_read_id(root, "location-id", &its_location) &&
              its_cluster == cluster.value && its_location == location &&
              shipping_progress_read(json_object_get(root, "progress"), out);
    json_decref(root);
    bounded_text_done(&text);
    return is_read;
}

bool shipping_file_write(const char *data_dir, struct cluster_id cluster, uint64_t location,
                         const struct shipping_progress *progress, struct usher_error *err)
{
    json_t *root = json_pack("{so so so}", "cluster-id", json_hex_id(cluster.value), "location-id",
                             json_hex_id(location), "progress", shipping_progress_new(progress));
    char path[PATH_MAX], text[FILE_BYTES];
    size_t bytes = json_dumpb(root, text, sizeof text, JSON_COMPACT);

    json_decref(root);
    if (bytes == 0 || bytes > sizeof text)
        return usher_error_set(err, "out of memory");
    return text_file_write(path_in(data_dir, path), text, bytes, 0640, false, err);
}
