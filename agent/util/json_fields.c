#include "usher/util/json_fields.h"

#include <stdlib.h>
#include <string.h>

#include "usher/cluster/ids.h"

bool json_read_text(const json_t *object, const char *key, char *out, size_t out_bytes)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL)
        return true;
    if (!json_is_string(value) || json_string_length(value) >= out_bytes)
        return false;
    memcpy(out, json_string_value(value), json_string_length(value) + 1);
    return true;
}

bool json_read_id(const json_t *object, const char *key, uint64_t *out)
{
    const json_t *value = json_object_get(object, key);

    return value == NULL || (json_is_string(value) && id_from_hex(json_string_value(value), out));
}

bool json_read_count(const json_t *object, const char *key, uint64_t *out)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL)
        return true;
    if (!json_is_integer(value) || json_integer_value(value) < 0)
        return false;
    *out = (uint64_t)json_integer_value(value);
    return true;
}

bool json_read_urls(const json_t *object, const char *key, size_t max, char (*out_urls)[URL_BYTES], size_t *out_count)
{
    const json_t *urls = json_object_get(object, key), *value;
    size_t i;

    json_array_foreach (urls, i, value) {
        if (i >= max || !json_is_string(value) || json_string_length(value) >= URL_BYTES)
            return false;
        memcpy(out_urls[i], json_string_value(value), json_string_length(value) + 1);
        *out_count = i + 1;
    }
    return urls == NULL || json_is_array(urls);
}

bool json_read_bool(const json_t *object, const char *key, bool *out)
{
    const json_t *value = json_object_get(object, key);

    *out = json_is_true(value);
    return value == NULL || json_is_boolean(value);
}

const char *json_get_text(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

const char *json_text_of(const json_t *object, const char *key)
{
    const char *text = json_get_text(object, key);
    return text != NULL ? text : "";
}

bool json_text_is(const json_t *object, const char *key, const char *expected)
{
    const char *text = json_get_text(object, key);
    return text != NULL && strcmp(text, expected) == 0;
}

json_t *json_hex_id(uint64_t id)
{
    char text[ID_TEXT_BYTES];

    id_to_hex(id, text);
    return json_string(text);
}

json_t *json_id_or_null(uint64_t id) { return id == 0 ? json_null() : json_hex_id(id); }

bool json_print_line(FILE *to, json_t *object)
{
    bool is_printed = object != NULL && json_dumpf(object, to, JSON_COMPACT) == 0 && fputc('\n', to) != EOF;

    json_decref(object);
    return is_printed;
}

json_t *foreign_text(const char *text)
{
    json_t *value = json_string(text);
    char *plain = value == NULL ? strdup(text) : NULL;

    for (char *at = plain; at != NULL && *at != '\0'; at++)
        if ((unsigned char)*at >= 0x80)
            *at = '?';
    if (plain != NULL)
        value = json_string(plain);
    free(plain);
    return value;
}

json_t *foreign_text_part(struct message_part part)
{
    char text[MESSAGE_BYTES];

    snprintf(text, sizeof text, "%.*s", (int)part.bytes, part.at);
    return foreign_text(text);
}
