/* etcd's gRPC read as its gateway's JSON: real messages, and bytes that no etcd sends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../../agent/http/grpc_call.h"
#include "usher/etcd/etcd_grpc.h"
#include "usher/etcd/etcd_wire.h"

enum { MOST_BYTES = 4096 };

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

static void questions_become_messages(void **state)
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
        {"/v3/kv/txn", /* messages in messages */
         "{\"compare\":[{\"target\":\"MOD\",\"key\":\"YQ==\",\"mod_revision\":\"5\"}],"
         "\"success\":[{\"request_put\":{\"key\":\"YQ==\",\"value\":\"\"}},{\"request_range\":{\"key\":\"Yg==\"}}]}",
         ROW_BYTES(FRAME("\x17") "\x0a\7\x10\2\x1a\1a\x30\5\x12\5\x12\3\x0a\1a\x12\5\x0a\3\x0a\1b")},
        {"/v3/kv/txn", "{\"compare\":[],\"success\":[]}", ROW_BYTES(FRAME("\0"))},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bounded_text out;
        bounded_text_init(&out, MOST_BYTES);
        assert_true(grpc_write(etcd_grpc(rows[i].path), rows[i].json, &out));
        assert_int_equal(out.length_bytes, rows[i].message.count);
        assert_memory_equal(out.data, rows[i].message.data, rows[i].message.count);
        bounded_text_done(&out);
    }
}

/* The specification has "a positive integer as ASCII string of at most 8 digits", and etcd refuses the call for one
 * more. */
static void no_time_has_nine_digits(void **state)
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

static void what_a_call_does_not_ask_is_refused(void **state)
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
        bounded_text_init(&out, MOST_BYTES);
        if (grpc_write(etcd_grpc(rows[i][0]), rows[i][1], &out))
            fail_msg("%s takes %s", rows[i][0], rows[i][1]);
        bounded_text_done(&out);
    }
    assert_null(etcd_grpc("/metrics"));
}

/* Cut into pieces of each length. NULL: it is no whole reply. */
static void assert_reads(const char *path, struct bytes reply, const char *expected_or_null)
{
    for (size_t piece = 1; piece <= reply.count + 1; piece++) {
        struct grpc_reader reading;
        struct bounded_text text;
        bool is_read = true;
        bounded_text_init(&text, MOST_BYTES);
        grpc_reader_init(&reading, etcd_grpc(path), MOST_BYTES);
        for (size_t at = 0; is_read && at < reply.count; at += piece)
            is_read = grpc_read(&reading, reply.data + at, piece < reply.count - at ? piece : reply.count - at, &text);
        assert_int_equal(is_read && grpc_is_complete(&reading), expected_or_null != NULL);
        if (expected_or_null != NULL)
            assert_string_equal(bounded_text_c(&text), expected_or_null);
        grpc_reader_done(&reading);
        bounded_text_done(&text);
    }
}

static void replies_read_as_the_gateways(void **state)
{
    (void)state;
    assert_reads("/v3/kv/range", BYTES(FRAME("\0")), "{}");
    assert_reads("/v3/kv/range", BYTES(FRAME("\6") "\x0a\4\x08\5\x10\7"),
                 "{\"header\":{\"cluster_id\":\"5\",\"member_id\":\"7\"}}");
    assert_reads("/v3/kv/txn", BYTES(FRAME("\x0f") "\x10\1\x1a\x0b\x0a\x09\x12\7\x0a\2ab\x18\5\x40"),
                 NULL); /* torn, three parts deep */
    assert_reads("/v3/kv/txn", BYTES(FRAME("\x0e") "\x10\1\x1a\x0a\x0a\x08\x12\6\x0a\2ab\x18\5"),
                 "{\"succeeded\":true,\"responses\":[{\"response_range\":{\"kvs\":[{\"key\":\"YWI=\",\"mod_revision\":"
                 "\"5\"}]}}]}");
    assert_reads("/v3/maintenance/hashkv", BYTES(FRAME("\x0d") "\x10\5\x18\xff\xff\xff\xff\xff\xff\xff\xff\xff\1"),
                 "{\"hash\":5,\"compact_revision\":\"-1\"}");
    assert_reads(
        LIST,
        BYTES(FRAME("\x11") "\x12\x0f\x08\1\x12\1a\x1a\1b\x1a\1c\x28\1\x38\1"), /* the last field is of a later etcd */
        "{\"members\":[{\"ID\":\"1\",\"name\":\"a\",\"peerURLs\":[\"b\",\"c\"],\"isLearner\":true}]}");
    assert_reads(SNAPSHOT, BYTES(FRAME("\6") "\x10\3\x1a\2ab" FRAME("\3") "\x1a\1c"),
                 "{\"result\":{\"remaining_bytes\":\"3\",\"blob\":\"YWI=\"}}\n{\"result\":{\"blob\":\"Yw==\"}}\n");
}

static void what_is_no_reply_is_refused(void **state)
{
    (void)state;
    assert_reads(LIST, BYTES(""), NULL);
    assert_reads(LIST, BYTES("\0\0\0"), NULL);
    assert_reads(LIST, BYTES(FRAME("\6") "\x0a\4\x08\5\x10"), NULL); /* torn */
    assert_reads(LIST, BYTES("\1\0\0\0\0"), NULL);                   /* compressed */
    assert_reads(LIST,
                 BYTES("\0\xff\xff\xff\xff"
                       "abc"),
                 NULL);                                              /* a length that lies */
    assert_reads(LIST, BYTES("\0\0\0\x10\1"), NULL);                 /* one byte too long */
    assert_reads(LIST, BYTES(FRAME("\0") FRAME("\0")), NULL);        /* two answers to one question */
    assert_reads(LIST, BYTES(FRAME("\4") "\x0a\x7f\x08\5"), NULL);   /* a part longer than the whole */
    assert_reads(LIST, BYTES(FRAME("\5") "\x12\3\x12\1\xff"), NULL); /* a name that is no text */
    assert_reads(LIST, BYTES("<html>"), NULL);
    assert_reads(SNAPSHOT,
                 BYTES(FRAME("\3") "\x1a\1c"
                                   "\0"),
                 NULL);
}

/* Parts in parts, and many of two bytes each: neither the stack nor the memory goes. */
static void deep_and_many(void **state)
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

static void refusals_are_the_gateways(void **state)
{
    char words[PROBLEM_BYTES];
    struct bounded_text text;

    (void)state;
    bounded_text_init(&text, MOST_BYTES);
    (void)bounded_text_add_c(&text, "what came before");
    grpc_write_error(5, "etcdserver: member not found", &text);
    assert_string_equal(bounded_text_c(&text), "{\"code\":5,\"message\":\"etcdserver: member not found\"}");
    assert_int_equal(etcd_wire_read_refusal(text.data, text.length_bytes, words, sizeof words),
                     REFUSAL_MEMBER_NOT_FOUND);
    grpc_write_error(2, "100%25 \"%C3%A4\"%0A", &text);
    (void)etcd_wire_read_refusal(text.data, text.length_bytes, words, sizeof words);
    assert_string_equal(words, "100% \"\xc3\xa4\" ");
    grpc_write_error(14, "%ff", &text);
    assert_int_equal(etcd_wire_read_refusal(text.data, text.length_bytes, words, sizeof words), REFUSAL_UNKNOWN);
    grpc_write_error(14, NULL, &text);
    assert_true(etcd_wire_is_object(text.data, text.length_bytes));
    bounded_text_done(&text);
}

/* With a certificate for servers alone it is, for ever; nobody can tell whether a write had gone out before. */
static void a_gateway_that_its_own_etcd_refuses_is_passed_by(void **state)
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
        cmocka_unit_test(questions_become_messages),
        cmocka_unit_test(no_time_has_nine_digits),
        cmocka_unit_test(what_a_call_does_not_ask_is_refused),
        cmocka_unit_test(replies_read_as_the_gateways),
        cmocka_unit_test(what_is_no_reply_is_refused),
        cmocka_unit_test(deep_and_many),
        cmocka_unit_test(refusals_are_the_gateways),
        cmocka_unit_test(a_gateway_that_its_own_etcd_refuses_is_passed_by),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
