/* The response is {"action":"get","node":NODE}, and a NODE has scalar fields and at most one array: "nodes":[NODE,...].
 * `text` holds the open objects, outermost first. An object is parsed and cut off when it closes, so the arrays stay
 * empty. */
#include "v2_stream.h"

#include <stdlib.h>
#include <string.h>

#include "usher/util/bounded_text.h"

enum position { IN_FIELDS = 0, AFTER_BRACKET, AFTER_ELEMENT, AFTER_COMMA };

struct open_object {
    size_t offset; /* of its brace in `text` */
    enum position position;
    bool has_children; /* its array has begun; for the outermost object, its root node has */
};

struct v2_stream {
    struct v2_visitor visitor;
    enum v2_stream_state state;
    struct bounded_text text;
    bool is_in_string, is_escaped;
    size_t depth;
    struct open_object open[V2_STREAM_DEPTH_MAX + 1];
};

struct v2_stream *v2_stream_new(const struct v2_visitor *visitor, size_t max_node_bytes)
{
    struct v2_stream *stream = calloc(1, sizeof *stream);

    if (stream != NULL) {
        stream->visitor = *visitor;
        bounded_text_init(&stream->text, max_node_bytes);
    }
    return stream;
}

void v2_stream_free(struct v2_stream *stream)
{
    if (stream != NULL)
        bounded_text_done(&stream->text);
    free(stream);
}

enum v2_stream_state v2_stream_state(const struct v2_stream *stream) { return stream->state; }

static bool fail(struct v2_stream *stream, enum v2_stream_state state)
{
    stream->state = state;
    return false;
}

static bool append(struct v2_stream *stream, const char *bytes, size_t count)
{
    return bounded_text_add(&stream->text, bytes, count) || fail(stream, V2_STREAM_TOO_LARGE);
}

static void truncate_to(struct v2_stream *stream, size_t length)
{
    stream->text.length_bytes = length;
    stream->text.data[length] = '\0';
}

static void mark_lost_bytes(char *text)
{
    while ((text = strchr(text, '\\')) != NULL) {
        if (strncmp(text, "\\ufffd", 6) == 0)
            text[5] = 'f';
        text += text[1] != '\0' ? 2 : 1;
    }
}

/* The innermost object, which `text` must end with. NULL if it is invalid. */
static json_t *parse(struct v2_stream *stream)
{
    size_t offset = stream->open[stream->depth - 1].offset;

    mark_lost_bytes(stream->text.data + offset);
    return json_loadb(stream->text.data + offset, stream->text.length_bytes - offset, JSON_ALLOW_NUL, NULL);
}

static bool open_object(struct v2_stream *stream)
{
    if (stream->depth == sizeof stream->open / sizeof stream->open[0])
        return fail(stream, V2_STREAM_MALFORMED);
    stream->open[stream->depth++] = (struct open_object){.offset = stream->text.length_bytes};
    return append(stream, "{", 1);
}

static bool close_object(struct v2_stream *stream)
{
    const struct open_object *object = &stream->open[stream->depth - 1];
    json_t *json;

    if (!append(stream, "}", 1))
        return false;
    json = parse(stream);
    (void)json_object_del(json, "nodes");
    if (json == NULL)
        stream->state = V2_STREAM_MALFORMED;
    else if (stream->depth == 1)
        stream->state = json_is_object(json_object_get(json, "node")) ? V2_STREAM_COMPLETE : V2_STREAM_MALFORMED;
    else if (!stream->visitor.visit(stream->visitor.self, json, object->has_children))
        stream->state = V2_STREAM_STOPPED;
    json_decref(json);
    truncate_to(stream, object->offset);
    stream->depth--;
    if (stream->state != V2_STREAM_UNKNOWN)
        return stream->state == V2_STREAM_COMPLETE;
    return stream->depth > 1 || append(stream, "{}", 2);
}

static bool open_array(struct v2_stream *stream)
{
    json_t *json;

    if (!append(stream, "[]}", 3))
        return false;
    json = parse(stream);
    truncate_to(stream, stream->text.length_bytes - 1);
    stream->open[stream->depth - 1].position = AFTER_BRACKET;
    if (!json_is_array(json_object_get(json, "nodes")) || json_object_del(json, "nodes") != 0)
        stream->state = V2_STREAM_MALFORMED;
    else if (!stream->visitor.enter(stream->visitor.self, json))
        stream->state = V2_STREAM_STOPPED;
    json_decref(json);
    return stream->state == V2_STREAM_UNKNOWN;
}

static bool is_space(char byte) { return byte == ' ' || byte == '\n' || byte == '\r' || byte == '\t'; }

static bool add_in_array(struct v2_stream *stream, struct open_object *object, char byte)
{
    if (byte == '{' && object->position != AFTER_ELEMENT) {
        object->position = AFTER_ELEMENT;
        return open_object(stream);
    }
    if (byte == ',' && object->position == AFTER_ELEMENT)
        object->position = AFTER_COMMA;
    else if (byte == ']' && object->position != AFTER_COMMA)
        object->position = IN_FIELDS;
    else if (!is_space(byte))
        return fail(stream, V2_STREAM_MALFORMED);
    return true;
}

static bool add_outside_string(struct v2_stream *stream, char byte)
{
    struct open_object *object;

    if (stream->depth == 0)
        return is_space(byte) ||
               (byte == '{' && stream->state == V2_STREAM_UNKNOWN ? open_object(stream)
                                                                  : fail(stream, V2_STREAM_MALFORMED));
    object = &stream->open[stream->depth - 1];
    if (object->position != IN_FIELDS)
        return add_in_array(stream, object, byte);
    if (byte == '}')
        return close_object(stream);
    if (byte != '{' && byte != '[') {
        stream->is_in_string = byte == '"';
        return append(stream, &byte, 1);
    }
    if (object->has_children || (byte == '{') != (stream->depth == 1))
        return fail(stream, V2_STREAM_MALFORMED);
    object->has_children = true;
    return byte == '{' ? open_object(stream) : open_array(stream);
}

/* Returns how many of the bytes belong to the open string, including its closing quote. */
static size_t scan_string(struct v2_stream *stream, const char *bytes, size_t count)
{
    size_t used = 0;

    for (; used < count && stream->is_in_string; used++) {
        stream->is_in_string = stream->is_escaped || bytes[used] != '"';
        stream->is_escaped = !stream->is_escaped && bytes[used] == '\\';
    }
    return used;
}

bool v2_stream_add(struct v2_stream *stream, const char *piece, size_t bytes)
{
    bool is_good = stream->state == V2_STREAM_UNKNOWN || stream->state == V2_STREAM_COMPLETE;

    for (size_t at = 0; at < bytes && is_good;) {
        size_t in_string = scan_string(stream, piece + at, bytes - at);
        is_good = in_string > 0 ? append(stream, piece + at, in_string) : add_outside_string(stream, piece[at]);
        at += in_string > 0 ? in_string : 1;
    }
    return is_good;
}
