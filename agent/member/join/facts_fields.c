#include "facts_fields.h"

#include <stdio.h>
#include <string.h>

#include "usher/cluster/ids.h"
#include "usher/util/json_fields.h"

/* The tables bound the recursion, not the input. NOLINTBEGIN(misc-no-recursion) */

json_t *field_write_id(uint64_t id) { return id == 0 ? json_string("") : json_hex_id(id); }

json_t *field_write_enum(const char *const *names, unsigned value)
{
    for (unsigned i = 0; names[i] != NULL; i++)
        if (i == value)
            return json_string(names[i]);
    return json_string(names[0]);
}

static json_t *write_value(const struct field *field, const void *at)
{
    switch (field->type) {
    case FIELD_BOOL: return json_boolean(*(const bool *)at);
    case FIELD_NUMBER: return json_integer(*(const int64_t *)at);
    case FIELD_COUNT: return json_integer((json_int_t)(*(const size_t *)at));
    case FIELD_ID: return field_write_id(*(const uint64_t *)at);
    case FIELD_TEXT: return foreign_text(at);
    case FIELD_ENUM: return field_write_enum(field->names, *(const unsigned *)at);
    case FIELD_OBJECT: return fields_write(field->fields, at);
    case FIELD_CUSTOM: break;
    }
    return json_null();
}

static json_t *write_list(const struct field *field, const char *base)
{
    json_t *list = json_array();
    size_t count;

    memcpy(&count, base + field->count_offset, sizeof count);
    for (size_t i = 0; i < count; i++)
        json_array_append_new(list, write_value(field, base + field->offset + i * field->bytes));
    return list;
}

json_t *fields_write(const struct field *fields, const void *source)
{
    const char *base = source;
    json_t *object = json_object();

    for (const struct field *field = fields; field->key != NULL; field++)
        if (field->list_of != NULL)
            json_object_set_new(object, field->key, write_list(field, base));
        else if (!field->is_optional || *(const bool *)(base + field->flag_offset))
            json_object_set_new(object, field->key, write_value(field, base + field->offset));
    return object;
}

void field_reject(struct field_reader *reader, const char *key, const char *wanted)
{
    if (!reader->has_failed)
        usher_error_set(reader->err, "invalid facts file: \"%s\" must be %s", key, wanted);
    reader->has_failed = true;
}

json_t *field_get_object(struct field_reader *reader, const json_t *object, const char *key)
{
    json_t *value = json_object_get(object, key);

    if (value != NULL && !json_is_object(value))
        field_reject(reader, key, "an object");
    return json_is_object(value) ? value : NULL;
}

const json_t *field_get_list(struct field_reader *reader, const json_t *object, const char *key, size_t max,
                             const char *of)
{
    const json_t *value = json_object_get(object, key);
    char wanted[64];

    if (value == NULL || (json_is_array(value) && json_array_size(value) <= max))
        return value;
    snprintf(wanted, sizeof wanted, "a list of at most %zu %s", max, of);
    field_reject(reader, key, wanted);
    return NULL;
}

unsigned field_read_enum(struct field_reader *reader, const char *key, const json_t *value, const char *const *names)
{
    char wanted[512] = "one of:";

    for (unsigned i = 0; names[i] != NULL; i++) {
        if (json_is_string(value) && strcmp(json_string_value(value), names[i]) == 0)
            return i;
        snprintf(wanted + strlen(wanted), sizeof wanted - strlen(wanted), "%s %s", i > 0 ? "," : "", names[i]);
    }
    if (value != NULL)
        field_reject(reader, key, wanted);
    return 0;
}

uint64_t field_read_id(struct field_reader *reader, const char *key, const json_t *value)
{
    const char *text = json_string_value(value);
    uint64_t id = 0;

    if (value != NULL && (text == NULL || (text[0] != '\0' && !id_from_hex(text, &id))))
        field_reject(reader, key, "a hexadecimal ID");
    return id;
}

/* Stores `value`, which is NULL if the key is absent. Returns what it should have been if it is invalid, else NULL. */
static const char *read_value(struct field_reader *reader, const struct field *field, const json_t *value, void *at)
{
    switch (field->type) {
    case FIELD_BOOL: *(bool *)at = json_is_true(value); return json_is_boolean(value) ? NULL : "true or false";
    case FIELD_NUMBER:
        *(int64_t *)at = value == NULL ? field->missing : json_integer_value(value);
        return json_is_integer(value) ? NULL : "an integer";
    case FIELD_COUNT:
        *(size_t *)at = (size_t)json_integer_value(value);
        return json_is_integer(value) ? NULL : "an integer";
    case FIELD_ID: *(uint64_t *)at = field_read_id(reader, field->key, value); break;
    case FIELD_TEXT:
        if (!json_is_string(value) || json_string_length(value) >= field->bytes)
            return field->list_of != NULL ? "a list of URLs" : "a string within the length limit";
        memcpy(at, json_string_value(value), json_string_length(value) + 1);
        break;
    case FIELD_ENUM: *(unsigned *)at = field_read_enum(reader, field->key, value, field->names); break;
    case FIELD_OBJECT:
        fields_read(reader, value, field->fields, at);
        if (!json_is_object(value))
            return field->list_of != NULL ? "a list of objects" : "an object";
        break;
    case FIELD_CUSTOM: break;
    }
    return NULL;
}

static void read_field(struct field_reader *reader, const struct field *field, const json_t *value, void *at)
{
    const char *wanted = read_value(reader, field, value, at);

    if (value != NULL && wanted != NULL)
        field_reject(reader, field->key, wanted);
}

static void read_list(struct field_reader *reader, const struct field *field, const json_t *object, char *base)
{
    const json_t *list = field_get_list(reader, object, field->key, field->count_max, field->list_of);
    size_t count = json_array_size(list);

    for (size_t i = 0; i < count; i++)
        read_field(reader, field, json_array_get(list, i), base + field->offset + i * field->bytes);
    memcpy(base + field->count_offset, &count, sizeof count);
}

void fields_read(struct field_reader *reader, const json_t *object, const struct field *fields, void *out)
{
    char *base = out;

    for (const struct field *field = fields; field->key != NULL; field++) {
        const json_t *value = json_object_get(object, field->key);

        if (field->list_of != NULL)
            read_list(reader, field, object, base);
        else
            read_field(reader, field, value, base + field->offset);
        if (field->is_optional)
            *(bool *)(base + field->flag_offset) = value != NULL;
    }
}

/* NOLINTEND(misc-no-recursion) */
