#include "usher/client/kube/kube_record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/record/record_json.h"
#include "usher/util/json_fields.h"

#define ANNOTATION "etcd-usher.io/cluster-id"

enum { RECORD_BYTES = 512 * 1024 };

/* Returns true for keys whose value is parsed as JSON here. The others are passed on as text. */
static bool is_json_key(const char *key)
{
    return strcmp(key, "claim") == 0 || strcmp(key, "slots") == 0 || strcmp(key, "endpoints") == 0 ||
           strcmp(key, "forgotten") == 0;
}

void kube_record_init(struct kube_record *store, struct kube_client *client, const char *name)
{
    *store = (struct kube_record){.client = client};
    snprintf(store->name, sizeof store->name, "%s", name);
}

void kube_record_done(struct kube_record *store)
{
    json_decref(store->seen);
    store->seen = NULL;
}

/* Rejects other kinds and malformed data. A ConfigMapList also has a resourceVersion, and would look empty. */
static bool is_valid_config_map(const json_t *config_map, struct usher_error *err)
{
    const char *kind = json_get_text(config_map, "kind");
    json_t *data = json_object_get(config_map, "data"), *value;
    const char *key;

    if (kind == NULL || strcmp(kind, "ConfigMap") != 0)
        return usher_error_set(err, "expected a ConfigMap, but the API server returned kind %.60s",
                               kind != NULL ? kind : "(none)");
    if (data != NULL && !json_is_object(data))
        return usher_error_set(err, "its data field is not an object");
    json_object_foreach (data, key, value) {
        if (!json_is_string(value))
            return usher_error_set(err, "the value of key %.60s is not a string", key);
    }
    return true;
}

/* Converts `data` to the document that record_json.h reads. An empty value, which kubectl patch can leave, counts as an
 * absent key. Returns NULL and sets err on failure. */
static json_t *document_of(const json_t *config_map, struct usher_error *err)
{
    json_t *data = json_object_get(config_map, "data"), *document, *value;
    const char *key;

    if (!is_valid_config_map(config_map, err))
        return NULL;
    document = json_object();
    json_object_foreach (data, key, value) {
        const char *text = json_string_value(value);
        json_t *part;
        if (text[0] == '\0')
            continue;
        part = is_json_key(key) ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : json_string(text);
        if (part == NULL || json_object_set_new(document, key, part) != 0) {
            usher_error_set(err, "the value of the ConfigMap key %.60s is not valid JSON", key);
            json_decref(document);
            return NULL;
        }
    }
    return document;
}

/* The annotation preserves the cluster ID if the data is cleared. If the two IDs differ, neither is trusted. */
static bool apply_annotation(const json_t *config_map, struct set_record *record, struct usher_error *err)
{
    const json_t *annotations = json_object_get(json_object_get(config_map, "metadata"), "annotations");
    const json_t *annotation = json_object_get(annotations, ANNOTATION);
    const char *text = json_string_value(annotation);
    struct cluster_id annotated = {0};

    if (annotations != NULL && !json_is_object(annotations) && !json_is_null(annotations))
        return usher_error_set(err, "its annotations field is not an object");
    if (annotation == NULL || (text != NULL && text[0] == '\0'))
        return true;
    if (text == NULL || !id_from_hex(text, &annotated.value))
        return usher_error_set(err, "the annotation " ANNOTATION " is not a valid cluster ID");
    if (cluster_id_differs(annotated, record->cluster))
        return usher_error_set(err, "the cluster ID in its data differs from that in the annotation " ANNOTATION);
    record->cluster = annotated;
    set_record_update_state(record);
    return true;
}

static bool read_owner(const json_t *config_map, struct record_ownership *out, struct usher_error *err)
{
    const char *owner = json_get_text(json_object_get(config_map, "data"), "owner");

    if (owner != NULL && strlen(owner) >= sizeof out->owner)
        return usher_error_set(err, "the value of the ConfigMap key owner is too long");
    snprintf(out->owner, sizeof out->owner, "%s", owner != NULL ? owner : "");
    return true;
}

static void note_place(const struct kube_record *store, struct record_ownership *out)
{
    const char *uid = json_get_text(json_object_get(store->seen, "metadata"), "uid");

    snprintf(out->place, sizeof out->place, "%s/%.*s", store->client->namespace, UID_BYTES - 1, uid != NULL ? uid : "");
}

bool kube_record_from_json(const json_t *config_map, struct set_record *out, struct usher_error *err)
{
    const char *version = json_get_text(json_object_get(config_map, "metadata"), "resourceVersion");
    struct set_record *record = calloc(1, sizeof *record);
    json_t *document = document_of(config_map, err);
    char *text = document == NULL ? NULL : json_dumps(document, JSON_COMPACT);
    bool is_read = false;

    if (record == NULL || (document != NULL && text == NULL))
        usher_error_set(err, "out of memory");
    else if (version == NULL || version[0] == '\0' || strlen(version) >= sizeof record->version)
        usher_error_set(err, "it has no valid resourceVersion");
    else if (text != NULL)
        is_read = record_json_read(text, strlen(text), record, err) && apply_annotation(config_map, record, err) &&
                  read_owner(config_map, &record->ownership, err);
    if (is_read) {
        snprintf(record->version, sizeof record->version, "%s", version);
        *out = *record;
    }
    free(text);
    json_decref(document);
    free(record);
    return is_read;
}

/* Stores each key of the document as text, and deletes keys that are no longer set. */
static bool put_data(json_t *config_map, json_t *document)
{
    static const char *const optional[] = {"cluster-id", "claim", "permit", "replaced", "restore", "snapshot", "users"};
    json_t *data = json_object_get(config_map, "data"), *value;
    const char *key;
    bool is_put = true;

    if (!json_is_object(data)) {
        data = json_object();
        if (json_object_set_new(config_map, "data", data) != 0)
            return false;
    }
    for (size_t i = 0; i < sizeof optional / sizeof optional[0]; i++)
        if (json_object_get(document, optional[i]) == NULL)
            json_object_del(data, optional[i]);
    json_object_foreach (document, key, value) {
        if (json_is_string(value)) {
            is_put &= json_object_set_new(data, key, json_string(json_string_value(value))) == 0;
        } else {
            char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS);
            is_put &= text != NULL && json_object_set_new(data, key, json_string(text)) == 0;
            free(text);
        }
    }
    return is_put;
}

static bool put_annotation(json_t *config_map, struct cluster_id cluster)
{
    json_t *metadata = json_object_get(config_map, "metadata"), *annotations = json_object_get(metadata, "annotations");

    if (!json_is_object(metadata))
        return false;
    if (!json_is_object(annotations)) {
        annotations = json_object();
        if (json_object_set_new(metadata, "annotations", annotations) != 0)
            return false;
    }
    if (!cluster_id_is_known(cluster)) { /* cleared by a permit */
        json_object_del(annotations, ANNOTATION);
        return true;
    }
    return json_object_set_new(annotations, ANNOTATION, json_hex_id(cluster.value)) == 0;
}

bool kube_record_onto_json(const struct set_record *record, json_t *config_map, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = RECORD_BYTES};
    json_t *document = NULL;
    bool is_put = false;

    if (record_json_write(record, NULL, 0, &text, err)) {
        document = json_loadb(bounded_text_c(&text), text.length_bytes, 0, NULL);
        is_put = document != NULL &&
                 (record->ownership.owner[0] == '\0' ||
                  json_object_set_new(document, "owner", json_string(record->ownership.owner)) == 0) &&
                 put_data(config_map, document) && put_annotation(config_map, record->cluster);
        if (!is_put)
            usher_error_set(err,
                            "cannot encode the set record as a ConfigMap: out of memory, or it contains invalid UTF-8");
    }
    json_decref(document);
    bounded_text_done(&text);
    return is_put;
}

bool kube_record_read(struct kube_record *store, struct deadline deadline, struct set_record *out,
                      struct usher_error *err)
{
    char path[HTTP_URL_BYTES];
    struct kube_reply reply = {0};
    bool is_read;

    kube_record_done(store); /* forgets the last read */
    if (!kube_path(path, "/api/v1", store->client->namespace, "configmaps", store->name, err))
        return false;
    if (!kube_call(store->client, "GET", path, NULL, deadline, &reply, err)) {
        if (reply.is_missing)
            usher_error_set(
                err, "the ConfigMap %s does not exist in namespace %s; the chart creates it, initially without data",
                store->name, store->client->namespace);
        else
            usher_error_wrap(err, "set record in ConfigMap %s", store->name);
        if (err != NULL && (reply.is_missing || reply.status == 403))
            err->exit = USHER_EXIT_REFUSED;
        return false;
    }
    is_read = kube_record_from_json(reply.body, out, err);
    if (is_read) {
        store->seen = reply.body;
        note_place(store, &out->ownership);
    } else {
        json_decref(reply.body);
    }
    return is_read || usher_error_wrap(err, "set record in ConfigMap %s", store->name);
}

bool kube_record_swap(struct kube_record *store, const struct set_record *record, struct deadline deadline,
                      bool *out_conflict, struct usher_error *err)
{
    const char *version = json_get_text(json_object_get(store->seen, "metadata"), "resourceVersion");
    char path[HTTP_URL_BYTES], *body = NULL;
    struct kube_reply reply = {0};
    bool is_written;

    *out_conflict = version == NULL || strcmp(version, record->version) != 0;
    if (*out_conflict)
        return usher_error_set(err, "the set record has changed since it was read");
    if (!kube_path(path, "/api/v1", store->client->namespace, "configmaps", store->name, err))
        return false;
    json_object_del(json_object_get(store->seen, "metadata"), "managedFields");
    if (kube_record_onto_json(record, store->seen, err))
        body = json_dumps(store->seen, JSON_COMPACT);
    is_written = body != NULL && kube_call(store->client, "PUT", path, body, deadline, &reply, err);
    *out_conflict = reply.status == 409;
    free(body);
    json_decref(reply.body);
    kube_record_done(store); /* the next swap needs a new read, even after a failure */
    return is_written || usher_error_wrap(err, "set record in ConfigMap %s", store->name);
}
