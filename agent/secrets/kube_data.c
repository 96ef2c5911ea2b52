#include "kube_data.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/util/base64.h"
#include "usher/util/json_fields.h"
#include "usher/util/log.h"

enum { VALUE_BYTES = 1024 * 1024 };

static const char *resource_of(enum kube_data_kind kind) { return kind == KUBE_CONFIG_MAP ? "configmaps" : "secrets"; }

static json_t *new_object(enum kube_data_kind kind, const char *name)
{
    const char *type = kind == KUBE_TLS_SECRET ? "kubernetes.io/tls" : NULL;

    return json_pack("{s:s, s:s, s:s*, s:{s:s, s:{s:s}}}", "apiVersion", "v1", "kind",
                     kind == KUBE_CONFIG_MAP ? "ConfigMap" : "Secret", "type", type, "metadata", "name", name, "labels",
                     "app.kubernetes.io/managed-by", "etcd-usher");
}

bool kube_data_read(struct kube_client *client, enum kube_data_kind kind, const char *name, struct kube_data *out,
                    struct usher_error *err)
{
    struct kube_reply reply;

    *out = (struct kube_data){.kind = kind, .name = name};
    out->exists = kube_get(client, "/api/v1", resource_of(kind), name, deadline_never(), &reply, err);
    if (out->exists) {
        out->object = reply.body;
        return true;
    }
    if (!reply.is_missing)
        return false;
    out->object = new_object(kind, name);
    return out->object != NULL || usher_error_set(err, "out of memory");
}

void kube_data_done(struct kube_data *data)
{
    json_decref(data->object);
    data->object = NULL;
}

static const char *value_of(const struct kube_data *data, const char *key)
{
    return json_get_text(json_object_get(data->object, "data"), key);
}

bool kube_data_has(const struct kube_data *data, const char *key) { return value_of(data, key) != NULL; }

void kube_data_get(const struct kube_data *data, const char *key, char *out, size_t out_bytes)
{
    const char *value = value_of(data, key);
    size_t length = value != NULL ? strlen(value) : 0;
    int count = 0;

    if (length > 0 && data->kind == KUBE_CONFIG_MAP && length < out_bytes)
        count = snprintf(out, out_bytes, "%s", value);
    else if (length > 0 && data->kind != KUBE_CONFIG_MAP && length / 4 * 3 < out_bytes)
        count = base64_read(value, length, (unsigned char *)out);
    out[count > 0 ? count : 0] = '\0';
}

bool kube_data_put(struct kube_data *data, const char *key, const char *text, struct usher_error *err)
{
    struct bounded_text value = {.max_bytes = VALUE_BYTES};
    bool is_put = json_is_object(json_object_get(data->object, "data")) ||
                  json_object_set_new(data->object, "data", json_object()) == 0;

    is_put =
        is_put &&
        (data->kind == KUBE_CONFIG_MAP ? bounded_text_add_c(&value, text) : base64_add(&value, text, strlen(text))) &&
        json_object_set_new(json_object_get(data->object, "data"), key, json_string(bounded_text_c(&value))) == 0;
    if (value.data != NULL)
        OPENSSL_cleanse(value.data, value.length_bytes);
    bounded_text_done(&value);
    return is_put || usher_error_set(err, "out of memory");
}

bool kube_data_rename(struct kube_data *data, const char *from, const char *to, struct usher_error *err)
{
    json_t *keys = json_object_get(data->object, "data");

    if (!kube_data_has(data, from))
        return usher_error_set(err, "%s has no key `%s`", data->name, from);
    if (json_object_set(keys, to, json_object_get(keys, from)) != 0)
        return usher_error_set(err, "out of memory");
    kube_data_remove(data, from);
    return true;
}

void kube_data_remove(struct kube_data *data, const char *key)
{
    (void)json_object_del(json_object_get(data->object, "data"), key); /* it fails only for a missing key */
}

const char *kube_data_version(const struct kube_data *data)
{
    return json_text_of(json_object_get(data->object, "metadata"), "resourceVersion");
}

bool kube_data_write(struct kube_client *client, struct kube_data *data, struct usher_error *err)
{
    char path[HTTP_URL_BYTES], *body;
    struct kube_reply reply = {0};
    bool is_written;

    if (!kube_path(path, "/api/v1", client->namespace, resource_of(data->kind), data->name, err))
        return false;
    if (!data->exists) /* an object is created in its collection */
        path[strlen(path) - strlen(data->name) - 1] = '\0';
    body = json_dumps(data->object, JSON_COMPACT);
    if (body == NULL)
        return usher_error_set(err, "out of memory");
    is_written = kube_call(client, data->exists ? "PUT" : "POST", path, body, deadline_never(), &reply, err);
    OPENSSL_cleanse(body, strlen(body));
    free(body);
    json_decref(is_written ? data->object : reply.body);
    if (is_written) {
        data->object = reply.body;
        data->exists = true;
    }
    return is_written;
}

static bool put_all(struct kube_data *data, json_t *keys, struct usher_error *err)
{
    const char *key;
    const json_t *value;

    json_object_foreach (keys, key, value) {
        bool is_wanted = json_is_string(value) && (json_string_length(value) > 0 || kube_data_has(data, key));
        if (is_wanted && !kube_data_put(data, key, json_string_value(value), err))
            return false;
    }
    return keys != NULL || usher_error_set(err, "out of memory");
}

bool kube_data_ensure(struct kube_client *client, struct kube_data *data, json_t *keys, struct usher_error *err)
{
    json_t *before = json_deep_copy(data->object);
    bool existed = data->exists, is_put = put_all(data, keys, err), differs = !json_equal(before, data->object);

    json_decref(before);
    json_decref(keys);
    if (!is_put || !differs)
        return is_put;
    if (!kube_data_write(client, data, err))
        return false;
    log_info("%s the %s %s", existed ? "updated" : "created", data->kind == KUBE_CONFIG_MAP ? "ConfigMap" : "Secret",
             data->name);
    return true;
}
