#include "grpc_call.h"

#include <curl/curl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

    if (!bounded_text_add(out, "\0\0\0\0\0", PREFIX_BYTES) || !call->encode(call->question, json, out))
        return false;
    length = out->length_bytes - start - PREFIX_BYTES;
    for (size_t i = 1; i < PREFIX_BYTES; i++)
        out->data[start + i] = (char)(length >> 8 * (PREFIX_BYTES - 1 - i) & 0xff);
    return length <= UINT32_MAX;
}

void grpc_reader_init(struct grpc_reader *reading, const struct http_grpc *call, size_t max_bytes)
{
    *reading = (struct grpc_reader){.call = call};
    bounded_text_init(&reading->frame, max_bytes + PREFIX_BYTES);
}

void grpc_reader_done(struct grpc_reader *reading) { bounded_text_done(&reading->frame); }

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
static bool decode_message(struct grpc_reader *reading, struct bounded_text *out_text)
{
    const struct http_grpc *call = reading->call;
    const struct bounded_text *frame = &reading->frame;
    bool is_taken = frame->data[0] == '\0' && (call->is_stream || reading->messages == 0);

    reading->messages++;
    is_taken = is_taken && (!call->is_stream || bounded_text_add_c(out_text, "{\"result\":")) &&
               call->decode(call->answer, frame->data + PREFIX_BYTES, frame->length_bytes - PREFIX_BYTES, out_text) &&
               (!call->is_stream || bounded_text_add_c(out_text, "}\n"));
    bounded_text_reset(&reading->frame);
    return is_taken;
}

bool grpc_read(struct grpc_reader *reading, const char *bytes, size_t count, struct bounded_text *out_text)
{
    while (count > 0 && !reading->is_broken) {
        size_t wanted = missing(&reading->frame), taken = wanted < count ? wanted : count;
        reading->is_broken = !bounded_text_add(&reading->frame, bytes, taken) ||
                             missing(&reading->frame) > reading->frame.max_bytes - reading->frame.length_bytes ||
                             (missing(&reading->frame) == 0 && !decode_message(reading, out_text));
        bytes += taken;
        count -= taken;
    }
    return !reading->is_broken;
}

bool grpc_is_complete(const struct grpc_reader *reading)
{
    return !reading->is_broken && reading->frame.length_bytes == 0 &&
           (reading->call->is_stream || reading->messages == 1);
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
