#include "etcd_grpc.h"

#include <inttypes.h>
#include <jansson.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/member_list.h"
#include "usher/util/base64.h"
#include "usher/util/typed_text.h"

/* --- requests: JSON to protobuf --- */

/* An allocation that a message points to until it is packed. Strings point into the JSON instead. */
struct allocation {
    struct allocation *next;
    max_align_t storage[];
};

/* A message that is allocated and linked to its parent, but not yet filled from its JSON object. */
struct part {
    struct part *next;
    const ProtobufCMessageDescriptor *kind;
    const json_t *object;
    ProtobufCMessage *message;
};

struct encoder {
    struct allocation *allocations;
    struct part *parts;
};

static void *allocate(struct encoder *encoder, size_t bytes)
{
    struct allocation *allocation = calloc(1, sizeof *allocation + bytes);

    if (allocation == NULL)
        return NULL;
    allocation->next = encoder->allocations;
    encoder->allocations = allocation;
    return allocation->storage;
}

static void free_allocations(struct allocation *allocation)
{
    while (allocation != NULL) {
        struct allocation *next = allocation->next;
        free(allocation);
        allocation = next;
    }
}

static ProtobufCMessage *begin_message(struct encoder *encoder, const ProtobufCMessageDescriptor *kind,
                                       const json_t *object)
{
    ProtobufCMessage *message = json_is_object(object) ? allocate(encoder, kind->sizeof_message) : NULL;
    struct part *part = message == NULL ? NULL : malloc(sizeof *part);

    if (part == NULL)
        return NULL;
    protobuf_c_message_init(kind, message);
    *part = (struct part){encoder->parts, kind, object, message};
    encoder->parts = part;
    return message;
}

static bool read_integer(const json_t *value, ProtobufCType type, void *out)
{
    uint64_t number; /* no request has a negative number */

    if (!typed_text_number(json_string_value(value), type == PROTOBUF_C_TYPE_INT64 ? INT64_MAX : UINT64_MAX, &number))
        return false;
    memcpy(out, &number, sizeof number);
    return true;
}

static bool read_enum(const json_t *value, const ProtobufCEnumDescriptor *kind, void *out)
{
    const char *name = json_string_value(value);
    const ProtobufCEnumValue *found = name == NULL ? NULL : protobuf_c_enum_descriptor_get_value_by_name(kind, name);

    if (found != NULL)
        memcpy(out, &found->value, sizeof found->value);
    return found != NULL;
}

static bool read_blob(struct encoder *encoder, const json_t *value, void *out)
{
    size_t length = json_string_length(value);
    uint8_t *bytes = json_is_string(value) ? allocate(encoder, length / 4 * 3 + 1) : NULL;
    int count = bytes == NULL ? -1 : base64_read(json_string_value(value), length, bytes);
    ProtobufCBinaryData data;

    if (count < 0)
        return false;
    data.len = (size_t)count;
    data.data = bytes;
    memcpy(out, &data, sizeof data);
    return true;
}

static bool read_value(struct encoder *encoder, const json_t *value, const ProtobufCFieldDescriptor *field, void *out)
{
    protobuf_c_boolean is_true = json_is_true(value);
    const void *pointer = NULL;

    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_INT64: return read_integer(value, field->type, out);
    case PROTOBUF_C_TYPE_ENUM: return read_enum(value, field->descriptor, out);
    case PROTOBUF_C_TYPE_BYTES: return read_blob(encoder, value, out);
    case PROTOBUF_C_TYPE_BOOL: memcpy(out, &is_true, sizeof is_true); return json_is_boolean(value);
    case PROTOBUF_C_TYPE_STRING: pointer = json_string_value(value); break;
    case PROTOBUF_C_TYPE_MESSAGE: pointer = begin_message(encoder, field->descriptor, value); break;
    default: return false;
    }
    memcpy(out, &pointer, sizeof pointer);
    return pointer != NULL;
}

/* In etcd's requests only string and message fields are repeated, so the result is an array of pointers. */
static bool read_list(struct encoder *encoder, const json_t *list, const ProtobufCFieldDescriptor *field,
                      unsigned char *message)
{
    size_t count = json_array_size(list);
    bool is_known =
        field->type == PROTOBUF_C_TYPE_MESSAGE || (field->type == PROTOBUF_C_TYPE_STRING && count <= MEMBER_URLS_MAX);
    void **values = is_known && json_is_array(list) ? allocate(encoder, count * sizeof *values) : NULL;

    for (size_t i = 0; i < count && values != NULL; i++)
        if (!read_value(encoder, json_array_get(list, i), field, &values[i]))
            return false;
    memcpy(message + field->quantifier_offset, &count, sizeof count);
    memcpy(message + field->offset, &values, sizeof values);
    return values != NULL;
}

/* Returns false for an unknown field or an invalid value. */
static bool read_part(struct encoder *encoder, const struct part *part)
{
    unsigned char *message = (unsigned char *)part->message;
    const char *name;
    const json_t *value;

    json_object_foreach ((json_t *)part->object, name, value) {
        const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(part->kind, name);
        if (field == NULL ||
            !(field->label == PROTOBUF_C_LABEL_REPEATED ? read_list(encoder, value, field, message)
                                                        : read_value(encoder, value, field, message + field->offset)))
            return false;
    }
    return true;
}

static bool pack(const ProtobufCMessage *message, struct bounded_text *out)
{
    size_t bytes = protobuf_c_message_get_packed_size(message);
    uint8_t *packed = malloc(bytes + 1);
    bool is_done =
        packed != NULL && bounded_text_add(out, (const char *)packed, protobuf_c_message_pack(message, packed));

    free(packed);
    return is_done;
}

bool protobuf_from_json(const ProtobufCMessageDescriptor *kind, const char *json, struct bounded_text *out)
{
    json_t *root = json_loads(json, JSON_REJECT_DUPLICATES, NULL);
    struct encoder encoder = {0};
    const ProtobufCMessage *message = begin_message(&encoder, kind, root);
    bool is_read = message != NULL;

    while (encoder.parts != NULL) {
        struct part *part = encoder.parts;
        encoder.parts = part->next;
        is_read = is_read && read_part(&encoder, part);
        free(part);
    }
    is_read = is_read && pack(message, out);
    free_allocations(encoder.allocations);
    json_decref(root);
    return is_read;
}

/* --- responses: protobuf to JSON --- */

/* Limits the memory of a response, because a few bytes of input can allocate a message of hundreds. */
static void *limited_alloc(void *left_bytes, size_t size)
{
    size_t *left = left_bytes;

    if (size > *left)
        return NULL;
    *left -= size;
    return malloc(size);
}

static void limited_free(void *left_bytes, void *memory)
{
    (void)left_bytes;
    free(memory);
}

/* A message whose JSON object is linked to its parent, but not yet filled. */
struct response_part {
    struct response_part *next;
    const ProtobufCMessage *message;
    json_t *object; /* borrowed */
};

static json_t *begin_object(struct response_part **parts, const ProtobufCMessage *message)
{
    struct response_part *part = malloc(sizeof *part);
    json_t *object = part == NULL ? NULL : json_object();

    if (object == NULL) {
        free(part);
        return NULL;
    }
    *part = (struct response_part){*parts, message, object};
    *parts = part;
    return object;
}

static json_t *blob_to_json(const void *at)
{
    ProtobufCBinaryData blob;
    struct bounded_text text = {.max_bytes = 2 * (size_t)PROTOBUF_MEMORY_BYTES};
    json_t *value;

    memcpy(&blob, at, sizeof blob);
    value = base64_add(&text, (const char *)blob.data, blob.len) ? json_stringn(text.data, text.length_bytes) : NULL;
    bounded_text_done(&text);
    return value;
}

static json_t *enum_to_json(const ProtobufCEnumDescriptor *kind, const void *at)
{
    const ProtobufCEnumValue *found;
    int number;

    memcpy(&number, at, sizeof number);
    found = protobuf_c_enum_descriptor_get_value(kind, number);
    return found != NULL ? json_string(found->name) : json_integer(number);
}

static json_t *value_to_json(struct response_part **parts, const ProtobufCFieldDescriptor *field, const void *at)
{
    uint64_t number = 0;
    int64_t signed_number = 0;
    uint32_t small = 0;
    const void *pointer = NULL;

    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_UINT64: memcpy(&number, at, sizeof number); return json_sprintf("%" PRIu64, number);
    case PROTOBUF_C_TYPE_INT64:
        memcpy(&signed_number, at, sizeof signed_number);
        return json_sprintf("%" PRId64, signed_number);
    case PROTOBUF_C_TYPE_UINT32: memcpy(&small, at, sizeof small); return json_integer(small);
    case PROTOBUF_C_TYPE_ENUM: return enum_to_json(field->descriptor, at);
    case PROTOBUF_C_TYPE_BOOL: return json_true();
    case PROTOBUF_C_TYPE_STRING: memcpy(&pointer, at, sizeof pointer); return json_string(pointer);
    case PROTOBUF_C_TYPE_BYTES: return blob_to_json(at);
    case PROTOBUF_C_TYPE_MESSAGE: memcpy(&pointer, at, sizeof pointer); return begin_object(parts, pointer);
    default: return NULL;
    }
}

static size_t size_of(ProtobufCType type)
{
    switch ((int)type) {
    case PROTOBUF_C_TYPE_UINT32: return sizeof(uint32_t);
    case PROTOBUF_C_TYPE_ENUM: return sizeof(int);
    case PROTOBUF_C_TYPE_BOOL: return sizeof(protobuf_c_boolean);
    default: return sizeof(uint64_t);
    }
}

/* Returns true for a value that the gateway omits. */
static bool is_empty(const ProtobufCFieldDescriptor *field, const void *at)
{
    static const unsigned char nothing[sizeof(uint64_t)];
    const char *text = NULL;

    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return ((const ProtobufCBinaryData *)at)->len == 0;
    if (field->type == PROTOBUF_C_TYPE_STRING)
        memcpy(&text, at, sizeof text);
    return (text != NULL && text[0] == '\0') || memcmp(at, nothing, size_of(field->type)) == 0;
}

static size_t count_of(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    const unsigned char *bytes = (const unsigned char *)message;
    size_t count = is_empty(field, bytes + field->offset) ? 0 : 1;

    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        memcpy(&count, bytes + field->quantifier_offset, sizeof count);
    return count;
}

/* In etcd's responses only string and message fields are repeated, so the field is an array of pointers. */
static const void *value_at(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, size_t index)
{
    const unsigned char *bytes = (const unsigned char *)message;
    const void *const *values = NULL;

    if (field->label != PROTOBUF_C_LABEL_REPEATED)
        return bytes + field->offset;
    memcpy(&values, bytes + field->offset, sizeof values);
    return &values[index];
}

/* Takes ownership of `value`. Returns false if memory is short, or a string was invalid. */
static bool put(json_t *object, const ProtobufCFieldDescriptor *field, json_t *value)
{
    if (field->label != PROTOBUF_C_LABEL_REPEATED)
        return json_object_set_new(object, field->name, value) == 0;
    if (json_object_get(object, field->name) == NULL && json_object_set_new(object, field->name, json_array()) != 0) {
        json_decref(value);
        return false;
    }
    return json_array_append_new(json_object_get(object, field->name), value) == 0;
}

static bool fill_object(struct response_part **parts, json_t *object, const ProtobufCMessage *message, bool has_blobs)
{
    const ProtobufCMessageDescriptor *kind = message->descriptor;

    for (unsigned i = 0; i < kind->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &kind->fields[i];
        size_t count = has_blobs || field->type != PROTOBUF_C_TYPE_BYTES ? count_of(message, field) : 0;
        for (size_t k = 0; k < count; k++)
            if (!put(object, field, value_to_json(parts, field, value_at(message, field, k))))
                return false;
    }
    return true;
}

/* Converts everything except the bytes fields of the outermost message. */
static json_t *message_to_json(const ProtobufCMessage *message)
{
    struct response_part *parts = NULL;
    json_t *root = json_object();
    bool is_complete = root != NULL && fill_object(&parts, root, message, false);

    while (parts != NULL) {
        struct response_part *part = parts;
        parts = part->next;
        is_complete = is_complete && fill_object(&parts, part->object, part->message, true);
        free(part);
    }
    if (is_complete)
        return root;
    json_decref(root);
    return NULL;
}

static int on_dump(const char *text, size_t bytes, void *out) { return bounded_text_add(out, text, bytes) ? 0 : -1; }

/* Appends the bytes fields of the outermost message directly to the JSON text. A snapshot consists of them, and the
 * JSON writer's per-character output takes ten times as long as everything else. */
static bool add_blobs(const ProtobufCMessage *message, struct bounded_text *out)
{
    const ProtobufCMessageDescriptor *kind = message->descriptor;
    bool is_added = true;

    for (unsigned i = 0; i < kind->n_fields && is_added; i++) {
        const ProtobufCFieldDescriptor *field = &kind->fields[i];
        const void *at = (const unsigned char *)message + field->offset;
        ProtobufCBinaryData blob;
        if (field->type != PROTOBUF_C_TYPE_BYTES || is_empty(field, at))
            continue;
        memcpy(&blob, at, sizeof blob);
        out->length_bytes--; /* remove the closing brace */
        is_added =
            bounded_text_printf(out, "%s\"%s\":\"", out->data[out->length_bytes - 1] == '{' ? "" : ",", field->name) &&
            base64_add(out, (const char *)blob.data, blob.len) && bounded_text_add_c(out, "\"}");
    }
    return is_added;
}

bool protobuf_to_json(const ProtobufCMessageDescriptor *kind, const char *message, size_t bytes,
                      struct bounded_text *out_json)
{
    size_t left_bytes = PROTOBUF_MEMORY_BYTES;
    ProtobufCAllocator memory = {limited_alloc, limited_free, &left_bytes};
    ProtobufCMessage *read = protobuf_c_message_unpack(kind, &memory, bytes, (const uint8_t *)message);
    json_t *object = read == NULL ? NULL : message_to_json(read);
    bool is_written =
        object != NULL && json_dump_callback(object, on_dump, out_json, JSON_COMPACT) == 0 && add_blobs(read, out_json);

    json_decref(object);
    if (read != NULL)
        protobuf_c_message_free_unpacked(read, &memory);
    return is_written;
}
