#include "usher/record/saved_origin.h"

#include <limits.h>
#include <stdio.h>

#include "usher/record/origin_json.h"
#include "usher/util/json_fields.h"
#include "usher/util/text_file.h"

enum { FILE_BYTES = 1024 };

static const char *path_in(const char *data_dir, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s/usher-origin.json", data_dir);
    return out;
}

static bool parse(const struct bounded_text *text, struct cluster_id cluster, struct cluster_origin *out)
{
    json_t *root = json_loadb(bounded_text_c(text), text->length_bytes, 0, NULL);
    const struct cluster_origin origin = origin_read(json_object_get(root, "origin"));
    uint64_t its_cluster = 0;
    bool is_valid = json_read_id(root, "cluster-id", &its_cluster) &&
                    (cluster_origin_is_known(&origin) || json_is_null(json_object_get(root, "origin")));

    json_decref(root);
    if (is_valid)
        *out = its_cluster == cluster.value ? origin : (struct cluster_origin){0};
    return is_valid;
}

bool saved_origin_read(const char *data_dir, struct cluster_id cluster, struct cluster_origin *out,
                       struct usher_error *err)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = FILE_BYTES};
    struct usher_error why = {.text = "its content is not valid"};
    char path[PATH_MAX];
    enum text_file_state state = text_file_read(path_in(data_dir, path), FILE_BYTES, &text, &why);

    if (state == TEXT_FILE_ABSENT) {
        *out = (struct cluster_origin){0};
        return true;
    }
    if (state == TEXT_FILE_READ && parse(&text, cluster, out))
        return true;
    usher_error_set(err, "cannot read %s, so it is unknown which cluster this one was restored from", path);
    usher_error_seen(err, "%s", why.text);
    return usher_error_next(err, "if that cluster still writes to the same backup location, give this one a location "
                                 "of its own. Then repair or delete the file");
}

bool saved_origin_write(const char *data_dir, struct cluster_id cluster, const struct cluster_origin *origin,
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
