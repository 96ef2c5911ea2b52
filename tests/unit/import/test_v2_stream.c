/* Splitting a recursive response of the v2 API into its nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "import/v2_stream.h"
#include "usher/util/bounded_text.h"

static char events[1024];

static bool record(const char *event, const json_t *node)
{
    char *text = json_dumps(node, JSON_COMPACT | JSON_ENSURE_ASCII);
    size_t used = strlen(events);

    snprintf(events + used, sizeof events - used, "%s%s ", event, text);
    free(text);
    return json_object_get(node, "stop") == NULL;
}

static bool enter(void *self, const json_t *directory)
{
    (void)self;
    return record("enter", directory);
}

static bool visit(void *self, const json_t *node, bool was_entered)
{
    (void)self;
    return record(was_entered ? "leave" : "leaf", node);
}

static enum v2_stream_state split(const char *text, size_t piece_bytes, size_t max_node_bytes)
{
    struct v2_stream *stream = v2_stream_new(&(struct v2_visitor){enter, visit, NULL}, max_node_bytes);
    size_t length = strlen(text);
    enum v2_stream_state state;

    assert_non_null(stream);
    events[0] = '\0';
    for (size_t at = 0; at < length; at += piece_bytes)
        (void)v2_stream_add(stream, text + at, length - at < piece_bytes ? length - at : piece_bytes);
    state = v2_stream_state(stream);
    v2_stream_free(stream);
    return state;
}

static void visits_every_node_whatever_the_pieces(void **state)
{
    static const char text[] =
        "{\"action\":\"get\",\"node\":{\"dir\":true,\"nodes\":[{\"value\":\"}]{[\\\"\\\\\"} ,\n"
        "{\"ttl\":9,\"nodes\":[{\"value\":\"\\ufffd \\\\ufffd \xef\xbf\xbd\"}],\"modifiedIndex\":5}]}}\n";

    (void)state;
    for (size_t piece_bytes = 1; piece_bytes < sizeof text; piece_bytes++) {
        assert_int_equal(split(text, piece_bytes, 128), V2_STREAM_COMPLETE);
        assert_string_equal(
            events,
            "enter{\"dir\":true} leaf{\"value\":\"}]{[\\\"\\\\\"} enter{\"ttl\":9} "
            "leaf{\"value\":\"\\uFFFF \\\\ufffd \\uFFFD\"} leave{\"ttl\":9,\"modifiedIndex\":5} leave{\"dir\":true} ");
    }
}

/* If a response with missing keys were accepted as complete, the import would delete those keys in v3. */
static void only_a_whole_response_is_complete(void **state)
{
    static const struct {
        const char *text;
        enum v2_stream_state expected;
    } rows[] = {
        {"{\"node\":{\"dir\":true}}", V2_STREAM_COMPLETE},
        {"{\"node\":{\"nodes\":[]}}", V2_STREAM_COMPLETE},
        {"", V2_STREAM_UNKNOWN},
        {"{\"node\":{\"nodes\":[{}]}", V2_STREAM_UNKNOWN},
        {"{}", V2_STREAM_MALFORMED},
        {"<html>", V2_STREAM_MALFORMED},
        {"{\"other\":{}}", V2_STREAM_MALFORMED},
        {"{\"other\":{},\"node\":{}}", V2_STREAM_MALFORMED},
        {"{\"node\":{}}{\"node\":{}}", V2_STREAM_MALFORMED},
        {"{\"node\":{\"other\":[{}]}}", V2_STREAM_MALFORMED},
        {"{\"node\":{\"nodes\":[],\"nodes\":[]}}", V2_STREAM_MALFORMED},
        {"{\"node\":{\"nodes\":[{},]}}", V2_STREAM_MALFORMED},
        {"{\"node\":{\"nodes\":[{}{}]}}", V2_STREAM_MALFORMED},
        {"{\"node\":{\"nodes\":[1]}}", V2_STREAM_MALFORMED},
        {"{\"node\":{\"nodes\":[{\"key\":}]}}", V2_STREAM_MALFORMED},
        {"{\"node\":{\"nodes\":[{\"stop\":1},{}]}}", V2_STREAM_STOPPED},
        {"{\"node\":{\"value\":\"0123456789012345678901234567890123456789012345678901234567890123\"}}",
         V2_STREAM_TOO_LARGE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (split(rows[i].text, 5, 64) != rows[i].expected)
            fail_msg("%s", rows[i].text);
}

static enum v2_stream_state split_repeated(const char *opening, const char *closing, int times, size_t max_node_bytes)
{
    struct bounded_text text;
    enum v2_stream_state state;

    bounded_text_init(&text, 1024 * 1024);
    assert_true(bounded_text_add_c(&text, "{\"node\":{\"nodes\":["));
    for (int i = 0; i < 2 * times + 1; i++)
        assert_true(bounded_text_add_c(&text, i < times ? opening : i == times ? "{}" : closing));
    assert_true(bounded_text_add_c(&text, "]}}"));
    state = split(text.data, 4096, max_node_bytes);
    bounded_text_done(&text);
    return state;
}

static void width_is_unlimited_and_depth_is_not(void **state)
{
    (void)state;
    assert_int_equal(split_repeated("{\"key\":\"/k\"},", "", 10000, 64), V2_STREAM_COMPLETE);
    assert_int_equal(split_repeated("{\"nodes\":[", "]}", V2_STREAM_DEPTH_MAX - 2, 65536), V2_STREAM_COMPLETE);
    assert_int_equal(split_repeated("{\"nodes\":[", "]}", V2_STREAM_DEPTH_MAX - 1, 65536), V2_STREAM_MALFORMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(visits_every_node_whatever_the_pieces),
        cmocka_unit_test(only_a_whole_response_is_complete),
        cmocka_unit_test(width_is_unlimited_and_depth_is_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
