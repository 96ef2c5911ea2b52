/* The v3 side of `etcd-usher import-v2`: transactions in etcd's JSON format. Every write is conditional, so a request
 * that is sent twice is harmless. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/io/etcd_json.h"
#include "usher/util/base64.h"

enum { CALL_MS = 10 * 1000, BODY_BYTES = 32 * 1024 * 1024, RECORDS_PER_PAGE = 1000 };

const struct import_name import_claim_key = {IMPORT_STATE_KEY, sizeof IMPORT_STATE_KEY - 1};
static const char records_end[] = IMPORT_STATE_KEY "0"; /* '0' follows '/' */

uint64_t import_json_number(const json_t *object, const char *field)
{
    const char *text = json_string_value(json_object_get(object, field));

    return text == NULL ? 0 : strtoull(text, NULL, 10);
}

/* --- Comparisons and operations --- */
/* The functions that write JSON ignore overflow: the sender checks for it. */
static void add_key(struct bounded_text *text, bool is_record, const struct import_name *name)
{
    struct bounded_text full_name = {.max_bytes = BODY_BYTES};

    (void)bounded_text_add_c(text, "\"key\":\"");
    (void)bounded_text_add_c(&full_name, is_record ? IMPORT_STATE_KEY "/" : "");
    if (bounded_text_add(&full_name, name->text, name->bytes))
        (void)base64_add(text, full_name.data, full_name.length_bytes);
    else
        text->overflowed = true;
    (void)bounded_text_add_c(text, "\"");
    bounded_text_done(&full_name);
}

static void add_bytes_field(struct bounded_text *text, const char *field, const char *bytes, size_t count)
{
    (void)bounded_text_printf(text, ",\"%s\":\"", field);
    (void)base64_add(text, bytes, count);
    (void)bounded_text_add_c(text, "\"");
}

/* Starts a list element with `json`, followed by its key. */
static void begin(struct bounded_text *list, const char *json, bool is_record, const struct import_name *name)
{
    (void)bounded_text_printf(list, "%s%s", list->length_bytes > 0 ? "," : "", json);
    add_key(list, is_record, name);
}

void import_if_revision(struct import_batch *batch, const struct import_name *name, uint64_t revision)
{
    begin(&batch->conditions, "{\"target\":\"MOD\",", false, name);
    (void)bounded_text_printf(&batch->conditions, ",\"mod_revision\":\"%" PRIu64 "\"}", revision);
}

bool import_if_value(struct import_batch *batch, const struct import_tree *tree, const struct import_key *key,
                     struct usher_error *err)
{
    char *value = import_spool_read(&tree->values, key->value_offset, key->value_bytes, err);

    if (value == NULL)
        return false;
    begin(&batch->conditions, "{\"target\":\"VALUE\",", false, &key->name);
    add_bytes_field(&batch->conditions, "value", value, key->value_bytes);
    (void)bounded_text_add_c(&batch->conditions, "}");
    batch->count++;
    free(value);
    return true;
}

void import_get(struct import_batch *batch, const struct import_name *name)
{
    begin(&batch->operations, "{\"request_range\":{\"keys_only\":true,", false, name);
    (void)bounded_text_add_c(&batch->operations, "}}");
    batch->count++;
}

void import_put(struct import_batch *batch, const struct import_pair *pair, int64_t lease)
{
    begin(&batch->operations, "{\"request_put\":{", false, &pair->name);
    add_bytes_field(&batch->operations, "value", pair->value, pair->value_bytes);
    (void)bounded_text_printf(&batch->operations, ",\"lease\":\"%" PRId64 "\"}}", lease);
}

bool import_put_key(struct import_batch *batch, const struct import_tree *tree, const struct import_key *key,
                    int64_t lease, struct usher_error *err)
{
    char *value = import_spool_read(&tree->values, key->value_offset, key->value_bytes, err);

    if (value == NULL)
        return false;
    import_put(batch, &(struct import_pair){key->name, value, key->value_bytes}, lease);
    free(value);
    return true;
}

void import_put_record(struct import_batch *batch, const struct import_name *name, const char *text)
{
    begin(&batch->operations, "{\"request_put\":{", true, name);
    add_bytes_field(&batch->operations, "value", text, strlen(text));
    (void)bounded_text_add_c(&batch->operations, "}}");
}

void import_delete(struct import_batch *batch, bool is_record, const struct import_name *name)
{
    begin(&batch->operations, "{\"request_delete_range\":{", is_record, name);
    (void)bounded_text_add_c(&batch->operations, "}}");
}

void import_delete_records(struct import_batch *batch)
{
    begin(&batch->operations, "{\"request_delete_range\":{", false, &import_claim_key);
    add_bytes_field(&batch->operations, "range_end", records_end, strlen(records_end));
    (void)bounded_text_add_c(&batch->operations, "}}");
}

/* --- Transactions --- */
void import_batch_init(struct import_batch *batch)
{
    *batch = (struct import_batch){.conditions.max_bytes = BODY_BYTES, .operations.max_bytes = BODY_BYTES};
}

void import_batch_done(struct import_batch *batch)
{
    bounded_text_done(&batch->conditions);
    bounded_text_done(&batch->operations);
}

void import_batch_reset(struct import_batch *batch)
{
    bounded_text_reset(&batch->conditions);
    bounded_text_reset(&batch->operations);
    batch->count = 0;
}

bool import_batch_is_full(const struct import_batch *batch, size_t more_bytes)
{
    return batch->count >= IMPORT_BATCH_KEYS ||
           (batch->count > 0 &&
            batch->conditions.length_bytes + batch->operations.length_bytes + more_bytes > IMPORT_BATCH_BYTES);
}

static bool send_request(const struct import *import, const char *path, const char *body, json_t **out_reply,
                         struct usher_error *err)
{
    const struct deadline deadline = deadline_earlier(import->admin->deadline, deadline_in_ms(CALL_MS));

    *out_reply = etcd_json_call(import->admin->world, import->address, path, body, deadline, err);
    return *out_reply != NULL;
}

bool import_commit(const struct import *import, struct import_batch *batch, bool *out_is_done,
                   json_t **out_reply_or_null, struct usher_error *err)
{
    struct bounded_text body = {.max_bytes = 2 * (size_t)BODY_BYTES};
    json_t *reply = NULL;
    bool is_complete, has_reply;

    is_complete = bounded_text_add_c(&body, "{\"compare\":[") &&
                  bounded_text_add(&body, bounded_text_c(&batch->conditions), batch->conditions.length_bytes) &&
                  bounded_text_add_c(&body, "],\"success\":[") &&
                  bounded_text_add(&body, bounded_text_c(&batch->operations), batch->operations.length_bytes) &&
                  bounded_text_add_c(&body, "]}") && !batch->conditions.overflowed && !batch->operations.overflowed;
    has_reply = is_complete ? send_request(import, "/v3/kv/txn", bounded_text_c(&body), &reply, err)
                            : usher_error_set(err, "not enough memory for one transaction");
    bounded_text_done(&body);
    if (!has_reply)
        return false;
    *out_is_done = json_is_true(json_object_get(reply, "succeeded"));
    if (out_reply_or_null != NULL)
        *out_reply_or_null = json_incref(reply);
    json_decref(reply);
    return true;
}

bool import_grant(const struct import *import, int64_t ttl_s, int64_t *out_lease, struct usher_error *err)
{
    char body[64];
    json_t *reply = NULL;

    snprintf(body, sizeof body, "{\"TTL\":\"%" PRId64 "\"}", ttl_s > 0 ? ttl_s : 1);
    if (!send_request(import, "/v3/lease/grant", body, &reply, err))
        return false;
    *out_lease = (int64_t)import_json_number(reply, "ID");
    json_decref(reply);
    return *out_lease != 0 || usher_error_set(err, "etcd did not grant a lease");
}

/* --- The state of the import, all of which is stored beside the imported keys --- */
void import_records_done(struct import_records *records)
{
    import_arena_done(&records->names);
    free(records->records);
    *records = (struct import_records){0};
}

/* Decodes base64 into a zero-terminated buffer that the caller frees. NULL if it is invalid, or without memory. */
static char *decode(const json_t *value, size_t *out_bytes)
{
    size_t length = json_string_length(value);
    char *bytes = malloc(length / 4 * 3 + 1);
    int count = bytes == NULL ? -1
                              : base64_read(json_is_string(value) ? json_string_value(value) : "", length,
                                            (unsigned char *)bytes);

    if (count < 0) {
        free(bytes);
        return NULL;
    }
    bytes[count] = '\0';
    *out_bytes = (size_t)count;
    return bytes;
}

static bool add_record(struct import_records *records, const char *key, size_t key_bytes, const char *value,
                       uint64_t revision)
{
    struct import_name name;
    struct import_record *grown;

    if (strcmp(key, IMPORT_STATE_KEY) == 0) {
        records->claim_revision = revision;
        snprintf(records->flags, sizeof records->flags, "%s", value);
        return true;
    }
    if (key_bytes < sizeof IMPORT_STATE_KEY || key[import_claim_key.bytes] != '/')
        return false;
    name.bytes = key_bytes - sizeof IMPORT_STATE_KEY; /* without the slash too */
    name.text = import_arena_allocate(&records->names, name.bytes + 1);
    grown = name.text == NULL
                ? NULL
                : import_grow(records->records, records->count, &records->capacity, sizeof *records->records);
    if (grown == NULL)
        return false;
    records->records = grown;
    memcpy(name.text, key + sizeof IMPORT_STATE_KEY, name.bytes + 1);
    records->records[records->count++] = (struct import_record){.name = name,
                                                                .digest = strtoull(value, NULL, 16),
                                                                .revision = revision,
                                                                .is_adopted = strstr(value, IMPORT_ADOPTED) != NULL};
    import_usage_add(&records->usage, name.bytes, 0);
    return true;
}

static bool add_records(struct import_records *records, const json_t *page, struct usher_error *err)
{
    for (size_t i = 0; i < json_array_size(page); i++) {
        const json_t *entry = json_array_get(page, i);
        size_t key_bytes = 0, value_bytes = 0;
        char *key = decode(json_object_get(entry, "key"), &key_bytes),
             *value = decode(json_object_get(entry, "value"), &value_bytes);
        bool is_added = key != NULL && value != NULL &&
                        add_record(records, key, key_bytes, value, import_json_number(entry, "mod_revision"));
        free(key);
        free(value);
        if (!is_added) {
            usher_error_set(err,
                            "a key under the reserved prefix " IMPORT_STATE_KEY " is not an import-v2 progress record");
            return usher_error_next(err, "delete the keys under that prefix that import-v2 did not write");
        }
    }
    return true;
}

/* Completes the range request in `request`, sends it, and releases it. */
static bool send_range(const struct import *import, struct bounded_text *request, json_t **out_reply,
                       struct usher_error *err)
{
    bool is_read = bounded_text_add_c(request, "}") && !request->overflowed
                       ? send_request(import, "/v3/kv/range", bounded_text_c(request), out_reply, err)
                       : usher_error_set(err, "out of memory");

    bounded_text_done(request);
    return is_read;
}

/* Requests the page after the last known record, which starts at its name with a zero byte appended. */
static bool request_next_page(const struct import *import, json_t **out_reply, struct usher_error *err)
{
    const struct import_records *records = &import->records;
    struct bounded_text request = {.max_bytes = BODY_BYTES};
    struct import_name from = import_claim_key;

    if (records->count > 0) {
        from = records->records[records->count - 1].name;
        from.bytes++;
    }
    begin(&request, "{", records->count > 0, &from);
    add_bytes_field(&request, "range_end", records_end, strlen(records_end));
    (void)bounded_text_printf(&request, ",\"limit\":\"%d\"", RECORDS_PER_PAGE);
    return send_range(import, &request, out_reply, err);
}

bool import_read_records(struct import *import, struct usher_error *err)
{
    bool has_more = true, is_read = true;

    import_records_done(&import->records);
    while (has_more && is_read) {
        json_t *reply = NULL;
        is_read = request_next_page(import, &reply, err) &&
                  add_records(&import->records, json_object_get(reply, "kvs"), err) &&
                  import_usage_fits(&import->records.usage, import->memory_limit_bytes, err);
        has_more = json_is_true(json_object_get(reply, "more"));
        json_decref(reply);
    }
    return is_read;
}

void import_completed_key(const char *flags, char out[IMPORT_COMPLETED_KEY_BYTES])
{
    snprintf(out, IMPORT_COMPLETED_KEY_BYTES, IMPORT_COMPLETED "/%016" PRIx64, import_digest(0, flags, strlen(flags)));
}

bool import_read_completed(struct import *import, const char *flags, struct usher_error *err)
{
    char key[IMPORT_COMPLETED_KEY_BYTES];
    struct bounded_text request = {.max_bytes = BODY_BYTES};
    const json_t *entry;
    json_t *reply = NULL;
    bool is_read;

    import_completed_key(flags, key);
    begin(&request, "{", false, &(struct import_name){key, strlen(key)});
    is_read = send_range(import, &request, &reply, err);
    entry = json_array_get(json_object_get(reply, "kvs"), 0);
    import->completed_index = 0;
    if (is_read && entry != NULL) {
        size_t bytes;
        char *value = decode(json_object_get(entry, "value"), &bytes);
        import->completed_index = value != NULL ? strtoull(value, NULL, 10) : 0;
        is_read = import->completed_index != 0 ||
                  usher_error_set(err, "the key %s does not contain an index of the v2 API", key);
        free(value);
    }
    json_decref(reply);
    return is_read;
}
