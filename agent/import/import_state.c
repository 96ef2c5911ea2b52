/* The persistent state of `etcd-usher import-v2`, all of which is stored in v3 beside the imported keys. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "import_parts.h"
#include "usher/util/base64.h"

enum { PAGE = 1000, NAME_MAX_BYTES = 2 * 1024 * 1024 /* more than any key */ };
static const char first_key[] = IMPORT_STATE_KEY, range_end[] = IMPORT_STATE_KEY "0"; /* '0' follows '/' */

void import_records_done(struct import_records *records)
{
    import_arena_done(&records->names);
    free(records->records);
    *records = (struct import_records){0};
}

/* Decodes base64 into a zero-terminated buffer that the caller frees. Returns NULL if it is invalid, or without
 * memory. */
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

static uint64_t number_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text == NULL ? 0 : strtoull(text, NULL, 10);
}

static bool take(struct import_records *records, const char *key, size_t key_bytes, const char *value,
                 uint64_t revision)
{
    struct import_name name;
    struct import_record *grown;

    if (strcmp(key, first_key) == 0) {
        records->claim_revision = revision;
        snprintf(records->flags, sizeof records->flags, "%s", value);
        return true;
    }
    if (key_bytes < sizeof first_key || key[sizeof first_key - 1] != '/')
        return false;
    name.bytes = key_bytes - sizeof first_key; /* without the slash too */
    name.text = import_arena_allocate(&records->names, name.bytes + 1);
    grown = name.text == NULL
                ? NULL
                : import_grow(records->records, records->count, &records->capacity, sizeof *records->records);
    if (grown == NULL)
        return false;
    records->records = grown;
    memcpy(name.text, key + sizeof first_key, name.bytes + 1);
    records->records[records->count++] = (struct import_record){.name = name,
                                                                .digest = strtoull(value, NULL, 16),
                                                                .revision = revision,
                                                                .is_adopted = strstr(value, IMPORT_ADOPTED) != NULL};
    import_usage_add(&records->usage, name.bytes, 0);
    return true;
}

static bool take_page(struct import_records *records, const json_t *page, struct usher_error *err)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(page, i, entry)
    {
        size_t key_bytes = 0, value_bytes = 0;
        char *key = decode(json_object_get(entry, "key"), &key_bytes),
             *value = decode(json_object_get(entry, "value"), &value_bytes);
        bool is_taken =
            key != NULL && value != NULL && take(records, key, key_bytes, value, number_of(entry, "mod_revision"));
        free(key);
        free(value);
        if (!is_taken) {
            usher_error_set(err,
                            "a key under the reserved prefix " IMPORT_STATE_KEY " is not an import-v2 progress record");
            return usher_error_next(err, "delete the keys under that prefix that import-v2 did not write");
        }
    }
    return true;
}

/* Builds the range request for the page after the last known record. */
static bool write_range_request(const struct import_records *records, struct bounded_text *out)
{
    const struct import_record *last = records->count > 0 ? &records->records[records->count - 1] : NULL;
    struct bounded_text from;
    bool is_written;

    bounded_text_init(&from, NAME_MAX_BYTES);
    is_written = bounded_text_add_c(&from, first_key) &&
                 (last == NULL ||
                  (bounded_text_add_c(&from, "/") && bounded_text_add(&from, last->name.text, last->name.bytes + 1))) &&
                 bounded_text_add_c(out, "{\"key\":\"") && base64_add(out, from.data, from.length_bytes) &&
                 bounded_text_add_c(out, "\",\"range_end\":\"") && base64_add(out, range_end, strlen(range_end)) &&
                 bounded_text_printf(out, "\",\"limit\":\"%d\"}", PAGE);
    bounded_text_done(&from);
    return is_written;
}

bool import_read_records(struct import *import, struct usher_error *err)
{
    struct bounded_text request;
    bool has_more = true, is_read = true;

    import_records_done(&import->records);
    bounded_text_init(&request, 2 * (size_t)NAME_MAX_BYTES);
    while (has_more && is_read) {
        json_t *reply = NULL;
        bounded_text_reset(&request);
        is_read = (write_range_request(&import->records, &request) || usher_error_set(err, "out of memory")) &&
                  import_request(import, "/v3/kv/range", bounded_text_c(&request), &reply, err) &&
                  take_page(&import->records, json_object_get(reply, "kvs"), err) &&
                  import_usage_fits(&import->records.usage, import->memory_limit_bytes, err);
        has_more = json_is_true(json_object_get(reply, "more"));
        json_decref(reply);
    }
    bounded_text_done(&request);
    return is_read;
}

void import_completed_key(const char *flags, char out[IMPORT_COMPLETED_KEY_BYTES])
{
    snprintf(out, IMPORT_COMPLETED_KEY_BYTES, IMPORT_COMPLETED "/%016" PRIx64, import_digest(0, flags, strlen(flags)));
}

bool import_read_completed(struct import *import, const char *flags, struct usher_error *err)
{
    char key[IMPORT_COMPLETED_KEY_BYTES];
    struct bounded_text request;
    const json_t *entry;
    json_t *reply = NULL;
    bool is_read;

    import_completed_key(flags, key);
    bounded_text_init(&request, 4 * sizeof key);
    is_read = ((bounded_text_add_c(&request, "{\"key\":\"") && base64_add(&request, key, strlen(key)) &&
                bounded_text_add_c(&request, "\"}")) ||
               usher_error_set(err, "out of memory")) &&
              import_request(import, "/v3/kv/range", bounded_text_c(&request), &reply, err);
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
    bounded_text_done(&request);
    return is_read;
}

void import_delete_records(struct import_batch *batch)
{
    (void)bounded_text_add_c(&batch->steps, "{\"request_delete_range\":{\"key\":\"");
    (void)base64_add(&batch->steps, first_key, strlen(first_key));
    (void)bounded_text_add_c(&batch->steps, "\",\"range_end\":\"");
    (void)base64_add(&batch->steps, range_end, strlen(range_end));
    (void)bounded_text_add_c(&batch->steps, "\"}}");
}
