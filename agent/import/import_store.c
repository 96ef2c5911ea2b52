/* The v3 side of `etcd-usher import-v2`: transactions in etcd's JSON format. Every write is conditional, so a request
 * that is sent twice is harmless. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/util/base64.h"

enum { CALL_MS = 10 * 1000, BODY_BYTES = 32 * 1024 * 1024 };

/* --- Comparisons and operations --- */
static void add_name(struct bounded_text *text, bool is_record, const struct import_name *name)
{
    struct bounded_text full_name;

    bounded_text_init(&full_name, BODY_BYTES);
    (void)bounded_text_add_c(&full_name, is_record ? IMPORT_STATE_KEY "/" : "");
    if (bounded_text_add(&full_name, name->text, name->bytes))
        (void)base64_add(text, full_name.data, full_name.length_bytes); /* import_commit() checks for overflow */
    else
        text->overflowed = true;
    bounded_text_done(&full_name);
}

static void begin(struct bounded_text *list, const char *json)
{
    (void)bounded_text_printf(list, "%s%s", list->length_bytes > 0 ? "," : "", json);
}

void import_if_revision(struct import_batch *batch, bool is_record, const struct import_name *name, uint64_t revision)
{
    begin(&batch->conditions, "{\"target\":\"MOD\",\"key\":\"");
    add_name(&batch->conditions, is_record, name);
    (void)bounded_text_printf(&batch->conditions, "\",\"mod_revision\":\"%" PRIu64 "\"}", revision);
}

bool import_if_value(struct import_batch *batch, const struct import_tree *tree, const struct import_key *key,
                     struct usher_error *err)
{
    char *value = import_spool_read(&tree->values, key->value_offset, key->value_bytes, err);

    if (value == NULL)
        return false;
    begin(&batch->conditions, "{\"target\":\"VALUE\",\"key\":\"");
    add_name(&batch->conditions, false, &key->name);
    (void)bounded_text_add_c(&batch->conditions, "\",\"value\":\"");
    (void)base64_add(&batch->conditions, value, key->value_bytes);
    (void)bounded_text_add_c(&batch->conditions, "\"}");
    batch->count++;
    free(value);
    return true;
}

void import_get(struct import_batch *batch, const struct import_name *name)
{
    begin(&batch->steps, "{\"request_range\":{\"keys_only\":true,\"key\":\"");
    add_name(&batch->steps, false, name);
    (void)bounded_text_add_c(&batch->steps, "\"}}");
    batch->count++;
}

void import_put(struct import_batch *batch, const struct import_pair *pair, int64_t lease)
{
    begin(&batch->steps, "{\"request_put\":{\"key\":\"");
    add_name(&batch->steps, false, &pair->name);
    (void)bounded_text_add_c(&batch->steps, "\",\"value\":\"");
    (void)base64_add(&batch->steps, pair->value, pair->value_bytes);
    (void)bounded_text_printf(&batch->steps, "\",\"lease\":\"%" PRId64 "\"}}", lease);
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
    begin(&batch->steps, "{\"request_put\":{\"key\":\"");
    add_name(&batch->steps, true, name);
    (void)bounded_text_add_c(&batch->steps, "\",\"value\":\"");
    (void)base64_add(&batch->steps, text, strlen(text));
    (void)bounded_text_add_c(&batch->steps, "\"}}");
}

void import_delete(struct import_batch *batch, bool is_record, const struct import_name *name)
{
    begin(&batch->steps, "{\"request_delete_range\":{\"key\":\"");
    add_name(&batch->steps, is_record, name);
    (void)bounded_text_add_c(&batch->steps, "\"}}");
}

/* --- Transactions --- */
void import_batch_init(struct import_batch *batch)
{
    *batch = (struct import_batch){0};
    bounded_text_init(&batch->conditions, BODY_BYTES);
    bounded_text_init(&batch->steps, BODY_BYTES);
}

void import_batch_done(struct import_batch *batch)
{
    bounded_text_done(&batch->conditions);
    bounded_text_done(&batch->steps);
}

void import_batch_reset(struct import_batch *batch)
{
    bounded_text_reset(&batch->conditions);
    bounded_text_reset(&batch->steps);
    batch->count = 0;
}

bool import_batch_is_full(const struct import_batch *batch, size_t more_bytes)
{
    return batch->count >= IMPORT_BATCH_KEYS ||
           (batch->count > 0 &&
            batch->conditions.length_bytes + batch->steps.length_bytes + more_bytes > IMPORT_BATCH_BYTES);
}

static bool refused(const struct plain_response *answer, struct usher_error *err)
{
    json_t *reply = json_loadb(bounded_text_c(&answer->text), answer->text.length_bytes, 0, NULL);
    const char *message = json_string_value(json_object_get(reply, "message"));

    if (answer->status == 0)
        usher_error_set(err, "etcd does not respond: %.200s", bounded_text_c(&answer->text));
    else
        usher_error_set(err, "etcd rejected the request: %.200s",
                        message != NULL ? message : bounded_text_c(&answer->text));
    json_decref(reply);
    return false;
}

bool import_request(const struct import *import, const char *path, const char *body, json_t **out_reply,
                    struct usher_error *err)
{
    const struct world *world = import->admin->world;
    struct plain_response answer = {0};
    json_t *reply;

    world->maintenance.raw_request(world->self, import->address, path, body,
                                   deadline_earlier(import->admin->deadline, deadline_in_ms(CALL_MS)), &answer);
    reply = answer.status == 200 ? json_loadb(bounded_text_c(&answer.text), answer.text.length_bytes, 0, NULL) : NULL;
    if (answer.status != 200)
        (void)refused(&answer, err);
    else if (!json_is_object(reply))
        usher_error_set(err, "etcd's response is not a JSON object");
    bounded_text_done(&answer.text);
    if (answer.status != 200 || !json_is_object(reply)) {
        json_decref(reply);
        return false;
    }
    *out_reply = reply;
    return true;
}

bool import_commit(const struct import *import, struct import_batch *batch, bool *out_is_done,
                   json_t **out_reply_or_null, struct usher_error *err)
{
    struct bounded_text body;
    json_t *reply = NULL;
    bool is_complete, is_answered;

    bounded_text_init(&body, 2 * (size_t)BODY_BYTES);
    is_complete = bounded_text_add_c(&body, "{\"compare\":[") &&
                  bounded_text_add(&body, bounded_text_c(&batch->conditions), batch->conditions.length_bytes) &&
                  bounded_text_add_c(&body, "],\"success\":[") &&
                  bounded_text_add(&body, bounded_text_c(&batch->steps), batch->steps.length_bytes) &&
                  bounded_text_add_c(&body, "]}") && !batch->conditions.overflowed && !batch->steps.overflowed;
    is_answered = is_complete ? import_request(import, "/v3/kv/txn", bounded_text_c(&body), &reply, err)
                              : usher_error_set(err, "not enough memory for one transaction");
    bounded_text_done(&body);
    if (!is_answered)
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
    if (!import_request(import, "/v3/lease/grant", body, &reply, err))
        return false;
    *out_lease = strtoll(
        json_is_string(json_object_get(reply, "ID")) ? json_string_value(json_object_get(reply, "ID")) : "0", NULL, 10);
    json_decref(reply);
    return *out_lease != 0 || usher_error_set(err, "etcd did not grant a lease");
}
