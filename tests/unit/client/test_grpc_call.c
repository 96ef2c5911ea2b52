/* Conversion between etcd's gRPC messages and its gateway's JSON, for real messages and for malformed input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "client/etcd/etcd_grpc.h"
#include "client/http/grpc_call.h"
#include "usher/client/etcd/etcd_wire.h"

enum { MAX_BYTES = 4096 };

#define LIST "/v3/cluster/member/list"
#define SNAPSHOT "/v3/maintenance/snapshot"
#define FRAME(length) "\0\0\0\0" length

struct bytes {
    const char *data;
    size_t count;
};
#define ROW_BYTES(text)                                                                                                \
    {                                                                                                                  \
        text, sizeof(text) - 1                                                                                         \
    }
#define BYTES(text) ((struct bytes)ROW_BYTES(text))

static void requests_are_encoded(void **state)
{
    static const struct {
        const char *path, *json;
        struct bytes message;
    } rows[] = {
        {"/v3/maintenance/status", "{}", ROW_BYTES(FRAME("\0"))},
        {"/v3/kv/range", "{\"key\":\"YWI=\",\"count_only\":true}", ROW_BYTES(FRAME("\6") "\x0a\2ab\x48\1")},
        {LIST, "{\"linearizable\":true}", ROW_BYTES(FRAME("\2") "\x08\1")},
        {LIST, "{\"linearizable\":false}", ROW_BYTES(FRAME("\0"))},
        {"/v3/cluster/member/add", "{\"peerURLs\":[\"http://a:1\",\"b\"],\"isLearner\":true}",
         ROW_BYTES(FRAME("\x11") "\x0a\x0ahttp://a:1\x0a\1b\x10\1")},
        {"/v3/cluster/member/remove", "{\"ID\":\"18446744073709551615\"}",
         ROW_BYTES(FRAME("\x0b") "\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\1")},
        {"/v3/maintenance/alarm", "{\"action\":\"DEACTIVATE\"}", ROW_BYTES(FRAME("\2") "\x08\2")},
        {"/v3/lease/grant", "{\"TTL\":\"1\"}", ROW_BYTES(FRAME("\2") "\x08\1")},
        {"/v3/kv/txn", /* nested messages */
         "{\"compare\":[{\"target\":\"MOD\",\"key\":\"YQ==\",\"mod_revision\":\"5\"}],"
         "\"success\":[{\"request_put\":{\"key\":\"YQ==\",\"value\":\"\"}},{\"request_range\":{\"key\":\"Yg==\"}}]}",
         ROW_BYTES(FRAME("\x17") "\x0a\7\x10\2\x1a\1a\x30\5\x12\5\x12\3\x0a\1a\x12\5\x0a\3\x0a\1b")},
        {"/v3/kv/txn", "{\"compare\":[],\"success\":[]}", ROW_BYTES(FRAME("\0"))},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bounded_text out;
        bounded_text_init(&out, MAX_BYTES);
        assert_true(grpc_write(etcd_grpc(rows[i].path), rows[i].json, &out));
        assert_int_equal(out.length_bytes, rows[i].message.count);
        assert_memory_equal(out.data, rows[i].message.data, rows[i].message.count);
        bounded_text_done(&out);
    }
}

/* The specification allows "a positive integer as ASCII string of at most 8 digits", and etcd rejects a call with 9. */
static void a_timeout_has_at_most_eight_digits(void **state)
{
    static const struct {
        int64_t left_ms;
        const char *text;
    } rows[] = {{1950, "1950m"},         {0, "1m"},
                {99999999, "99999999m"}, {100000000, "100000S"},
                {INT32_MAX, "2147483S"}, {INT64_MAX, "99999999S"}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[GRPC_TIMEOUT_BYTES];
        grpc_write_timeout(rows[i].left_ms, text);
        assert_string_equal(text, rows[i].text);
    }
}

static void invalid_requests_are_rejected(void **state)
{
    static const char *const rows[][2] = {
        {LIST, "{\"linear\":true}"},
        {LIST, "{\"linearizable\":\"yes\"}"},
        {LIST, "[]"},
        {LIST, "{"},
        {"/v3/cluster/member/remove", "{\"ID\":5}"},
        {"/v3/cluster/member/remove", "{\"ID\":\"-5\"}"},
        {"/v3/cluster/member/remove", "{\"ID\":\"18446744073709551616\"}"},
        {"/v3/kv/compaction", "{\"revision\":\"9223372036854775808\"}"},
        {"/v3/cluster/member/add", "{\"peerURLs\":\"http://a:1\"}"},
        {"/v3/cluster/member/add", "{\"peerURLs\":[1]}"},
        {"/v3/cluster/member/add", "{\"peerURLs\":[\"1\",\"2\",\"3\",\"4\",\"5\",\"6\",\"7\",\"8\",\"9\"]}"},
        {"/v3/kv/range", "{\"key\":\"no base64\"}"},
        {"/v3/kv/txn", "{\"success\":[{\"request_put\":{\"key\":\"no base64\"}}]}"},
        {"/v3/kv/txn", "{\"success\":[[]]}"},
        {"/v3/kv/txn", "{\"success\":{}}"},
        {"/v3/maintenance/alarm", "{\"action\":\"OTHER\"}"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bounded_text out;
        bounded_text_init(&out, MAX_BYTES);
        if (grpc_write(etcd_grpc(rows[i][0]), rows[i][1], &out))
            fail_msg("%s takes %s", rows[i][0], rows[i][1]);
        bounded_text_done(&out);
    }
    assert_null(etcd_grpc("/metrics"));
}

/* Feeds the reply in pieces of every length. NULL: the reply is incomplete or invalid. */
static void assert_reads(const char *path, struct bytes reply, const char *expected_or_null)
{
    for (size_t piece = 1; piece <= reply.count + 1; piece++) {
        struct grpc_reader reading;
        struct bounded_text text;
        bool is_read = true;
        bounded_text_init(&text, MAX_BYTES);
        grpc_reader_init(&reading, etcd_grpc(path), MAX_BYTES);
        for (size_t at = 0; is_read && at < reply.count; at += piece)
            is_read = grpc_read(&reading, reply.data + at, piece < reply.count - at ? piece : reply.count - at, &text);
        assert_int_equal(is_read && grpc_is_complete(&reading), expected_or_null != NULL);
        if (expected_or_null != NULL)
            assert_string_equal(bounded_text_c(&text), expected_or_null);
        grpc_reader_done(&reading);
        bounded_text_done(&text);
    }
}

static void replies_decode_to_the_gateway_json(void **state)
{
    (void)state;
    assert_reads("/v3/kv/range", BYTES(FRAME("\0")), "{}");
    assert_reads("/v3/kv/range", BYTES(FRAME("\6") "\x0a\4\x08\5\x10\7"),
                 "{\"header\":{\"cluster_id\":\"5\",\"member_id\":\"7\"}}");
    assert_reads("/v3/kv/txn", BYTES(FRAME("\x0f") "\x10\1\x1a\x0b\x0a\x09\x12\7\x0a\2ab\x18\5\x40"),
                 NULL); /* truncated, three levels deep */
    assert_reads("/v3/kv/txn", BYTES(FRAME("\x0e") "\x10\1\x1a\x0a\x0a\x08\x12\6\x0a\2ab\x18\5"),
                 "{\"succeeded\":true,\"responses\":[{\"response_range\":{\"kvs\":[{\"key\":\"YWI=\",\"mod_revision\":"
                 "\"5\"}]}}]}");
    assert_reads("/v3/maintenance/hashkv", BYTES(FRAME("\x0d") "\x10\5\x18\xff\xff\xff\xff\xff\xff\xff\xff\xff\1"),
                 "{\"hash\":5,\"compact_revision\":\"-1\"}");
    assert_reads(
        LIST,
        BYTES(
            FRAME("\x11") "\x12\x0f\x08\1\x12\1a\x1a\1b\x1a\1c\x28\1\x38\1"), /* the last field is from a newer etcd */
        "{\"members\":[{\"ID\":\"1\",\"name\":\"a\",\"peerURLs\":[\"b\",\"c\"],\"isLearner\":true}]}");
    assert_reads(SNAPSHOT, BYTES(FRAME("\6") "\x10\3\x1a\2ab" FRAME("\3") "\x1a\1c"),
                 "{\"result\":{\"remaining_bytes\":\"3\",\"blob\":\"YWI=\"}}\n{\"result\":{\"blob\":\"Yw==\"}}\n");
}

static void malformed_replies_are_rejected(void **state)
{
    (void)state;
    assert_reads(LIST, BYTES(""), NULL);
    assert_reads(LIST, BYTES("\0\0\0"), NULL);
    assert_reads(LIST, BYTES(FRAME("\6") "\x0a\4\x08\5\x10"), NULL); /* truncated */
    assert_reads(LIST, BYTES("\1\0\0\0\0"), NULL);                   /* compressed */
    assert_reads(LIST,
                 BYTES("\0\xff\xff\xff\xff"
                       "abc"),
                 NULL);                                              /* a wrong length */
    assert_reads(LIST, BYTES("\0\0\0\x10\1"), NULL);                 /* one byte too long */
    assert_reads(LIST, BYTES(FRAME("\0") FRAME("\0")), NULL);        /* two responses to a unary call */
    assert_reads(LIST, BYTES(FRAME("\4") "\x0a\x7f\x08\5"), NULL);   /* a field longer than its message */
    assert_reads(LIST, BYTES(FRAME("\5") "\x12\3\x12\1\xff"), NULL); /* a name that is not UTF-8 */
    assert_reads(LIST, BYTES("<html>"), NULL);
    assert_reads(SNAPSHOT,
                 BYTES(FRAME("\3") "\x1a\1c"
                                   "\0"),
                 NULL);
}

/* Deep nesting and many two-byte fields exhaust neither the stack nor the memory. */
static void nesting_and_field_count_are_bounded(void **state)
{
    static char message[1024 * 1024];
    struct bounded_text text;

    (void)state;
    bounded_text_init(&text, sizeof message);
    for (size_t i = 0; i < sizeof message; i += 2)
        memcpy(message + i, "\x12\0", 2);
    assert_false(etcd_grpc(LIST)->decode(etcd_grpc(LIST)->response_type, message, sizeof message, &text));
    for (size_t i = 0; i + 4 < sizeof message; i += 4) { /* each field 15 holds all that follows */
        size_t left = sizeof message - i - 4;
        message[i] = 0x7a;
        message[i + 1] = (char)(left | 0x80);
        message[i + 2] = (char)(left >> 7 | 0x80);
        message[i + 3] = (char)(left >> 14);
    }
    bounded_text_reset(&text);
    assert_true(etcd_grpc(LIST)->decode(etcd_grpc(LIST)->response_type, message, sizeof message, &text));
    assert_string_equal(bounded_text_c(&text), "{}");
    bounded_text_done(&text);
}

static void errors_match_the_gateway_format(void **state)
{
    char error_text[PROBLEM_BYTES];
    struct bounded_text text;

    (void)state;
    bounded_text_init(&text, MAX_BYTES);
    (void)bounded_text_add_c(&text, "what came before");
    grpc_write_error(5, "etcdserver: member not found", &text);
    assert_string_equal(bounded_text_c(&text), "{\"code\":5,\"message\":\"etcdserver: member not found\"}");
    assert_int_equal(etcd_wire_read_refusal(text.data, text.length_bytes, error_text, sizeof error_text),
                     REFUSAL_MEMBER_NOT_FOUND);
    grpc_write_error(2, "100%25 \"%C3%A4\"%0A", &text);
    (void)etcd_wire_read_refusal(text.data, text.length_bytes, error_text, sizeof error_text);
    assert_string_equal(error_text, "100% \"\xc3\xa4\" ");
    grpc_write_error(14, "%ff", &text);
    assert_int_equal(etcd_wire_read_refusal(text.data, text.length_bytes, error_text, sizeof error_text),
                     REFUSAL_UNKNOWN);
    grpc_write_error(14, NULL, &text);
    assert_true(etcd_wire_is_object(text.data, text.length_bytes));
    bounded_text_done(&text);
}

/* With a server-only certificate, etcd rejects its own gateway permanently. A write is not retried, because it may
 * already have been sent. */
static void a_gateway_that_etcd_rejects_is_bypassed(void **state)
{
    static const char body[] = "{\"code\":14,\"message\":\"connection closed before server preface received\"}";
    const struct http_reply reply = {
        .outcome = HTTP_ANSWERED, .status = 503, .body = body, .body_bytes = sizeof body - 1};

    (void)state;
    assert_true(etcd_grpc(LIST)->is_wanted(&reply, false));
    assert_false(etcd_grpc("/v3/cluster/member/add")->is_wanted(&reply, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_are_encoded),
        cmocka_unit_test(a_timeout_has_at_most_eight_digits),
        cmocka_unit_test(invalid_requests_are_rejected),
        cmocka_unit_test(replies_decode_to_the_gateway_json),
        cmocka_unit_test(malformed_replies_are_rejected),
        cmocka_unit_test(nesting_and_field_count_are_bounded),
        cmocka_unit_test(errors_match_the_gateway_format),
        cmocka_unit_test(a_gateway_that_etcd_rejects_is_bypassed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
