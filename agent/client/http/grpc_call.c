#include "grpc_call.h"

#include <curl/curl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

enum { PREFIX_BYTES = 5 /* compression flag and big-endian length */ };
enum { TIMEOUT_MAX = 99999999 };

void grpc_write_timeout(int64_t left_ms, char out[GRPC_TIMEOUT_BYTES])
{
    bool is_long = left_ms > TIMEOUT_MAX;
    int64_t value = is_long ? left_ms / 1000 : left_ms;

    value = value < 1 ? 1 : value > TIMEOUT_MAX ? TIMEOUT_MAX : value;
    snprintf(out, GRPC_TIMEOUT_BYTES, "%d%c", (int)value, is_long ? 'S' : 'm');
}

bool grpc_write(const struct http_grpc *call, const char *json, struct bounded_text *out)
{
    size_t start = out->length_bytes, length;

    if (!bounded_text_add(out, "\0\0\0\0\0", PREFIX_BYTES) || !call->encode(call->request_type, json, out))
        return false;
    length = out->length_bytes - start - PREFIX_BYTES;
    for (size_t i = 1; i < PREFIX_BYTES; i++)
        out->data[start + i] = (char)(length >> 8 * (PREFIX_BYTES - 1 - i) & 0xff);
    return length <= UINT32_MAX;
}

void grpc_reader_init(struct grpc_reader *reader, const struct http_grpc *call, size_t max_bytes)
{
    *reader = (struct grpc_reader){.call = call};
    bounded_text_init(&reader->frame, max_bytes + PREFIX_BYTES);
}

void grpc_reader_done(struct grpc_reader *reader) { bounded_text_done(&reader->frame); }

/* Returns the number of bytes that the frame still lacks. Until the prefix is complete, counts only the prefix. */
static size_t missing(const struct bounded_text *frame)
{
    const unsigned char *prefix = (const unsigned char *)frame->data;
    size_t length = PREFIX_BYTES;

    if (frame->length_bytes >= PREFIX_BYTES)
        length += (size_t)prefix[1] << 24 | (size_t)prefix[2] << 16 | (size_t)prefix[3] << 8 | (size_t)prefix[4];
    return length - frame->length_bytes;
}

/* The client advertises no compression, so a compressed frame is invalid. */
static bool decode_message(struct grpc_reader *reader, struct bounded_text *out_text)
{
    const struct http_grpc *call = reader->call;
    const struct bounded_text *frame = &reader->frame;
    bool is_taken = frame->data[0] == '\0' && (call->is_stream || reader->messages == 0);

    reader->messages++;
    is_taken =
        is_taken && (!call->is_stream || bounded_text_add_c(out_text, "{\"result\":")) &&
        call->decode(call->response_type, frame->data + PREFIX_BYTES, frame->length_bytes - PREFIX_BYTES, out_text) &&
        (!call->is_stream || bounded_text_add_c(out_text, "}\n"));
    bounded_text_reset(&reader->frame);
    return is_taken;
}

bool grpc_read(struct grpc_reader *reader, const char *bytes, size_t count, struct bounded_text *out_text)
{
    while (count > 0 && !reader->is_broken) {
        size_t wanted = missing(&reader->frame), taken = wanted < count ? wanted : count;
        reader->is_broken = !bounded_text_add(&reader->frame, bytes, taken) ||
                            missing(&reader->frame) > reader->frame.max_bytes - reader->frame.length_bytes ||
                            (missing(&reader->frame) == 0 && !decode_message(reader, out_text));
        bytes += taken;
        count -= taken;
    }
    return !reader->is_broken;
}

bool grpc_is_complete(const struct grpc_reader *reader)
{
    return !reader->is_broken && reader->frame.length_bytes == 0 && (reader->call->is_stream || reader->messages == 1);
}

void grpc_write_error(long code, const char *message, struct bounded_text *out_text)
{
    int length = 0;
    char *plain = curl_easy_unescape(NULL, message != NULL ? message : "", 0, &length);
    json_t *refusal = json_pack("{s:I, s:s}", "code", (json_int_t)code, "message", plain);
    char *text = refusal == NULL ? NULL : json_dumps(refusal, JSON_COMPACT);

    bounded_text_reset(out_text);
    (void)bounded_text_add_c(out_text, text != NULL ? text : "{}"); /* an empty object is an unknown error */
    free(text);
    json_decref(refusal);
    curl_free(plain);
}
