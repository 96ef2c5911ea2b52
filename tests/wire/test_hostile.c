/* Tests the parsers of etcd's responses with every error text in etcd's sources, in the body formats of both
 * gateways, and with malformed responses, which must be rejected completely. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/client/etcd/etcd_wire.h"
#include "usher/util/bounded_text.h"

#define HEADER "\"header\":{\"cluster_id\":\"9\",\"member_id\":\"1\"}"
#define MEMBER(id) "{\"ID\":" id ",\"name\":\"a\",\"peerURLs\":[\"http://a:2380\"],\"clientURLs\":[\"http://a:2379\"]}"
#define LIST(members) "{" HEADER ",\"members\":[" members "]}"

static const struct {
    const char *message;
    enum etcd_refusal refusal;
    bool is_ambiguous;
} texts[] = {
    {"etcdserver: rpc not supported for learner", REFUSAL_NOT_FOR_LEARNER, false},
    {"etcdserver: too many learner members in cluster", REFUSAL_TOO_MANY_LEARNERS, false},
    {"etcdserver: member ID already exist", REFUSAL_ID_EXISTS, false},
    {"etcdserver: Peer URLs already exists", REFUSAL_PEER_URL_EXISTS, false},
    {"etcdserver: can only promote a learner member which is in sync with leader", REFUSAL_LEARNER_NOT_READY, false},
    {"etcdserver: can only promote a learner member", REFUSAL_NOT_A_LEARNER, false},
    {"etcdserver: re-configuration failed due to not enough started members", REFUSAL_NOT_ENOUGH_STARTED, false},
    {"etcdserver: unhealthy cluster", REFUSAL_UNHEALTHY_CLUSTER, false},
    {"etcdserver: member not found", REFUSAL_MEMBER_NOT_FOUND, false},
    {"etcdserver: given member URLs are invalid", REFUSAL_BAD_URLS, false},
    {"etcdserver: no leader", REFUSAL_NO_LEADER, true},
    {"etcdserver: leader changed", REFUSAL_LEADER_CHANGED, true},
    {"etcdserver: request timed out", REFUSAL_TIMED_OUT, true},
    {"etcdserver: request timed out, possibly due to previous leader failure", REFUSAL_TIMED_OUT, true},
    {"etcdserver: request timed out, possibly due to connection lost", REFUSAL_TIMED_OUT, true},
    {"etcdserver: request timed out, waiting for the applied index took too long", REFUSAL_TIMED_OUT, true},
    {"etcdserver: server stopped", REFUSAL_STOPPED, true},
    {"context deadline exceeded", REFUSAL_TIMED_OUT, true},
    {"context canceled", REFUSAL_TIMED_OUT, true},
    {"stream terminated by RST_STREAM with error code: CANCEL", REFUSAL_TIMED_OUT, true},
    {"etcdserver: not leader", REFUSAL_NOT_LEADER, false},
    {"etcdserver: bad leader transferee", REFUSAL_BAD_TRANSFEREE, false},
    {"etcdserver: cluster ID mismatch", REFUSAL_CLUSTER_ID_MISMATCH, false},
    {"etcdserver: user name is empty", REFUSAL_USER_EMPTY, false},
    {"auth: user name is empty", REFUSAL_USER_EMPTY, false},
    {"etcdserver: invalid auth token", REFUSAL_BAD_TOKEN, false},
    {"etcdserver: revision of auth store is old", REFUSAL_BAD_TOKEN, false},
    {"etcdserver: permission denied", REFUSAL_PERMISSION_DENIED, false},
    {"etcdserver: authentication failed, invalid user ID or password", REFUSAL_AUTH_FAILED, false},
    {"etcdserver: authentication is not enabled", REFUSAL_AUTH_NOT_ENABLED, false},
    {"etcdserver: mvcc: database space exceeded", REFUSAL_NO_SPACE, false},
    {"etcdserver: corrupt cluster", REFUSAL_CORRUPT, false},
    {"etcdserver: mvcc: required revision has been compacted", REFUSAL_NO_REVISION, false},
    {"write tcp 127.0.0.1:42: write: broken pipe", REFUSAL_GATEWAY, true},
    {"connection error: desc = \\\"transport: authentication handshake failed\\\"", REFUSAL_GATEWAY, true},
    {"connection closed", REFUSAL_GATEWAY, true},
    {"all SubConns are in TransientFailure", REFUSAL_GATEWAY, true},
    {"something that etcd 9 may say", REFUSAL_UNKNOWN, true},
};

static void every_error_text_is_classified_in_every_body_format(void **state)
{
    static const char *const bodies[] = {
        "{\"error\":\"%s\",\"message\":\"%s\",\"code\":9}",                    /* 3.4, 3.5 */
        "{\"code\":9, \"message\":\"%s\", \"details\":[]}",                    /* 3.6, 3.7 */
        "{\"error\":{\"grpc_code\":14,\"http_code\":503,\"message\":\"%s\"}}", /* streams of 3.4, 3.5 */
        "{\"error\":\"%s\",\"code\":9}",
    };
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        for (size_t j = 0; j < sizeof bodies / sizeof bodies[0]; j++) {
            struct bounded_text body;
            char message[PROBLEM_BYTES];
            enum etcd_refusal refusal;
            bounded_text_init(&body, 4096);
            for (const char *at = bodies[j]; *at != '\0'; at++) {
                if (at[0] == '%' && at[1] == 's') {
                    assert_true(bounded_text_add_c(&body, texts[i].message));
                    at++;
                } else {
                    assert_true(bounded_text_add(&body, at, 1));
                }
            }
            refusal = etcd_wire_read_refusal(bounded_text_c(&body), body.length_bytes, message, sizeof message);
            if (refusal != texts[i].refusal || etcd_refusal_is_ambiguous(refusal) != texts[i].is_ambiguous)
                fail_msg("%s: refusal %d", bounded_text_c(&body), (int)refusal);
            bounded_text_done(&body);
        }
    }
}

static void common_name_error_of_gateway_is_recognized(void **state)
{
    static const char body[] =
        "CommonName of client sending a request against gateway will be ignored and not used as expected";
    char message[PROBLEM_BYTES];

    (void)state;
    assert_int_equal(etcd_wire_read_refusal(body, sizeof body - 1, message, sizeof message), REFUSAL_CN_GATEWAY);
    assert_string_equal(message, body);
}

static void grpc_proxy_member_list_is_recognized(void **state)
{
    static const char proxy_list[] = "{\"members\":[{\"name\":\"host\",\"clientURLs\":[\"10.0.0.1:23790\"]}]}";
    static const char *const others[] = {"{" HEADER ",\"members\":[" MEMBER("\"1\"") "]}",
                                         "{" HEADER ",\"members\":[]}", "{}", "[]", "<html>"};

    (void)state;
    assert_true(etcd_wire_is_proxy_list(proxy_list, sizeof proxy_list - 1));
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        assert_false(etcd_wire_is_proxy_list(others[i], strlen(others[i])));
}

/* An error page from a proxy must not be treated as a refusal by etcd, even if it has the same text. */
static void proxy_error_page_is_not_an_etcd_refusal(void **state)
{
    static const char *const pages[] = {"<html>403: permission denied</html>", "member not found",
                                        "{\"reason\":\"Peer URLs already exists\"}",
                                        "<p>502: the request timed out</p>"};
    char message[PROBLEM_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof pages / sizeof pages[0]; i++)
        assert_int_equal(etcd_wire_read_refusal(pages[i], strlen(pages[i]), message, sizeof message), REFUSAL_UNKNOWN);
}

/* Copies the body into a buffer of its exact size, so that the sanitizer detects a read past its end. */
static char *exact_copy(const char *text, size_t bytes)
{
    char *copy = malloc(bytes > 0 ? bytes : 1);

    assert_non_null(copy);
    memcpy(copy, text, bytes);
    return copy;
}

/* Asserts that every parser rejects the text and leaves its outputs unchanged. */
static void assert_rejected(const char *what, const char *text, size_t bytes)
{
    char *copy = exact_copy(text, bytes);
    struct etcd_header header = {{77}, {78}};
    struct member_list *list = calloc(1, sizeof *list);
    struct etcd_status status = {.raft_index = 79};
    struct member_id added = {80};
    struct usher_error err = {0};
    char token[16] = "untouched";

    assert_non_null(list);
    list->count = 3;
    if (etcd_wire_read_list(copy, bytes, &header, list, &err))
        fail_msg("%s: accepted as a member list", what);
    if (err.text[0] == '\0')
        fail_msg("%s: rejected without an error message", what);
    assert_int_equal(list->count, 3);
    if (etcd_wire_read_status(copy, bytes, &status, &err))
        fail_msg("%s: accepted as a status", what);
    if (etcd_wire_read_added(copy, bytes, &header, &added, &err))
        fail_msg("%s: accepted as a reply to member add", what);
    if (etcd_wire_read_token(copy, bytes, token, sizeof token, &err))
        fail_msg("%s: accepted as a token", what);
    assert_true(header.cluster.value == 77 && header.member.value == 78 && status.raft_index == 79 &&
                added.value == 80);
    assert_string_equal(token, "untouched");
    free(list);
    free(copy);
}

static void malformed_responses_are_rejected(void **state)
{
    static const struct {
        const char *what, *text;
    } rows[] = {
        {"empty", ""},
        {"blank", " \n"},
        {"HTML", "<html><body><h1>502 Bad Gateway</h1></body></html>"},
        {"null", "null"},
        {"an array", "[" LIST(MEMBER("\"1\"")) "]"},
        {"a string", "\"members\""},
        {"two documents", LIST(MEMBER("\"1\"")) "{}"},
        {"no header", "{\"members\":[" MEMBER("\"1\"") "]}"},
        {"header of the wrong type", "{\"header\":\"x\",\"members\":[" MEMBER("\"1\"") "]}"},
        {"no cluster", "{\"header\":{\"member_id\":\"1\"},\"members\":[" MEMBER("\"1\"") "]}"},
        {"cluster 0", "{\"header\":{\"cluster_id\":\"0\",\"member_id\":\"1\"},\"members\":[" MEMBER("\"1\"") "]}"},
        {"cluster as a number",
         "{\"header\":{\"cluster_id\":9,\"member_id\":\"1\"},\"members\":[" MEMBER("\"1\"") "]}"},
        {"a cluster of 2^64",
         "{\"header\":{\"cluster_id\":\"18446744073709551616\",\"member_id\":\"1\"},\"members\":[" MEMBER(
             "\"1\"") "]}"},
        {"two headers", "{" HEADER "," HEADER ",\"members\":[" MEMBER("\"1\"") "]}"},
        {"invalid UTF-8", "{" HEADER ",\"members\":[" MEMBER("\"1\"") "],\"token\":\"\xff\"}"},
        {"a zero byte", "{" HEADER ",\"token\":\"a\\u0000b\"}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_rejected(rows[i].what, rows[i].text, strlen(rows[i].text));
}

static void invalid_member_lists_are_rejected(void **state)
{
    static const struct {
        const char *what, *text;
    } rows[] = {
        {"no members", "{" HEADER "}"},
        {"an empty list", LIST("")},
        {"members of the wrong type", "{" HEADER ",\"members\":{}}"},
        {"a member of the wrong type", LIST("7")},
        {"ID 0", LIST(MEMBER("\"0\""))},
        {"no ID", LIST("{\"peerURLs\":[\"http://a:2380\"]}")},
        {"ID as a number", LIST(MEMBER("1"))},
        {"negative ID", LIST(MEMBER("\"-1\""))},
        {"ID with a blank", LIST(MEMBER("\" 1\""))},
        {"ID in hex", LIST(MEMBER("\"0x1\""))},
        {"ID of 2^64", LIST(MEMBER("\"18446744073709551616\""))},
        {"one ID twice", LIST(MEMBER("\"1\"") "," MEMBER("\"2\"") "," MEMBER("\"1\""))},
        {"one key twice", LIST("{\"ID\":\"1\",\"ID\":\"2\",\"peerURLs\":[\"http://a:2380\"]}")},
        {"no peer URL", LIST("{\"ID\":\"1\"}")},
        {"an empty peer URL", LIST("{\"ID\":\"1\",\"peerURLs\":[\"\"]}")},
        {"a peer URL as a number", LIST("{\"ID\":\"1\",\"peerURLs\":[1]}")},
        {"peer URLs as text", LIST("{\"ID\":\"1\",\"peerURLs\":\"http://a:2380\"}")},
        {"a peer URL with a newline", LIST("{\"ID\":\"1\",\"peerURLs\":[\"http://a:2380\\nstate=start\"]}")},
        {"a peer URL with a blank", LIST("{\"ID\":\"1\",\"peerURLs\":[\"http://a :2380\"]}")},
        {"a client URL with a delete",
         LIST("{\"ID\":\"1\",\"peerURLs\":[\"http://a:2380\"],\"clientURLs\":[\"http://a\\u007f:1\"]}")},
        {"client URLs of the wrong type", LIST("{\"ID\":\"1\",\"peerURLs\":[\"http://a:2380\"],\"clientURLs\":7}")},
        {"learner as text", LIST("{\"ID\":\"1\",\"peerURLs\":[\"http://a:2380\"],\"isLearner\":\"true\"}")},
        {"learner as a number", LIST("{\"ID\":\"1\",\"peerURLs\":[\"http://a:2380\"],\"isLearner\":1}")},
        {"a name of the wrong type", LIST("{\"ID\":\"1\",\"name\":{},\"peerURLs\":[\"http://a:2380\"]}")},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct member_list list = {.count = 5};
        struct etcd_header header = {{77}, {78}};
        struct usher_error err = {0};
        if (etcd_wire_read_list(rows[i].text, strlen(rows[i].text), &header, &list, &err) || list.count != 5 ||
            header.cluster.value != 77)
            fail_msg("%s: accepted, or the output was modified", rows[i].what);
        assert_true(err.text[0] != '\0');
    }
}

/* etcd accepts a comma in a manual `member add`. The list must stay readable, because all agents depend on it and
 * the odd member can then be identified and removed. */
static void comma_in_peer_url_is_accepted(void **state)
{
    static const char text[] = LIST("{\"ID\":\"1\",\"peerURLs\":[\"http://a,b:2380\"],\"isLearner\":true}");
    struct member_list list = {0};
    struct etcd_header header = {{0}, {0}};

    (void)state;
    assert_true(etcd_wire_read_list(text, sizeof text - 1, &header, &list, NULL));
    assert_string_equal(list.members[0].peer_urls.url[0], "http://a,b:2380");
}

static void truncated_member_list_is_rejected(void **state)
{
    static const char whole[] = LIST(MEMBER("\"1\"") "," MEMBER("\"2\""));
    struct member_list list = {0};
    struct etcd_header header = {{0}, {0}};

    (void)state;
    for (size_t bytes = 0; bytes < sizeof whole - 1; bytes++)
        assert_rejected("cut short", whole, bytes);
    assert_true(etcd_wire_read_list(whole, sizeof whole - 1, &header, &list, NULL));
    assert_int_equal(list.count, 2);
}

static void ids_above_2_to_the_63_are_parsed(void **state)
{
    static const char text[] = LIST(MEMBER("\"18446744073709551615\"") "," MEMBER("\"9223372036854775808\""));
    struct member_list list = {0};
    struct etcd_header header = {{0}, {0}};

    (void)state;
    assert_true(etcd_wire_read_list(text, sizeof text - 1, &header, &list, NULL));
    assert_true(list.members[0].id.value == UINT64_MAX && list.members[1].id.value == UINT64_C(1) << 63);
}

static void repeat(struct bounded_text *text, const char *part, size_t times)
{
    for (size_t i = 0; i < times; i++)
        assert_true(bounded_text_add_c(text, part));
}

static void deep_nesting_is_rejected(void **state)
{
    struct bounded_text text;
    char message[PROBLEM_BYTES];

    (void)state;
    bounded_text_init(&text, 8 * 1024 * 1024);
    assert_true(bounded_text_add_c(&text, "{" HEADER ",\"members\":"));
    repeat(&text, "[", 1000 * 1000);
    assert_rejected("a million brackets", bounded_text_c(&text), text.length_bytes);
    repeat(&text, "]", 1000 * 1000);
    assert_true(bounded_text_add_c(&text, "}"));
    assert_rejected("a million brackets, closed", bounded_text_c(&text), text.length_bytes);
    assert_int_equal(etcd_wire_read_refusal(bounded_text_c(&text), text.length_bytes, message, sizeof message),
                     REFUSAL_UNKNOWN);
    bounded_text_done(&text);
}

static void list_of(struct bounded_text *text, size_t members, size_t urls)
{
    bounded_text_reset(text);
    assert_true(bounded_text_add_c(text, "{" HEADER ",\"members\":["));
    for (size_t i = 0; i < members; i++) {
        assert_true(bounded_text_printf(text, "%s{\"ID\":\"%zu\",\"peerURLs\":[", i > 0 ? "," : "", i + 1));
        for (size_t j = 0; j < urls; j++)
            assert_true(bounded_text_printf(text, "%s\"http://m%zu-%zu:2380\"", j > 0 ? "," : "", i, j));
        assert_true(bounded_text_add_c(text, "]}"));
    }
    assert_true(bounded_text_add_c(text, "]}"));
}

static void assert_list_rejected(const char *what, const struct bounded_text *text)
{
    struct member_list *list = calloc(1, sizeof *list);
    struct etcd_header header = {{77}, {78}};

    assert_non_null(list);
    if (etcd_wire_read_list(bounded_text_c(text), text->length_bytes, &header, list, NULL) || list->count != 0)
        fail_msg("%s: accepted, or the output was modified", what);
    free(list);
}

static void oversized_member_list_is_rejected(void **state)
{
    struct bounded_text text;
    struct member_list *list = calloc(1, sizeof *list);
    struct etcd_header header = {{0}, {0}};

    (void)state;
    assert_non_null(list);
    bounded_text_init(&text, 4 * 1024 * 1024);
    list_of(&text, MEMBERS_MAX, MEMBER_URLS_MAX);
    assert_true(etcd_wire_read_list(bounded_text_c(&text), text.length_bytes, &header, list, NULL));
    assert_int_equal(list->count, MEMBERS_MAX);
    list_of(&text, MEMBERS_MAX + 1, 1);
    assert_list_rejected("one member too many", &text);
    list_of(&text, 1, MEMBER_URLS_MAX + 1);
    assert_list_rejected("one URL too many", &text);
    bounded_text_reset(&text);
    assert_true(bounded_text_add_c(&text, "{" HEADER ",\"members\":[{\"ID\":\"1\",\"peerURLs\":[\"http://"));
    repeat(&text, "a", URL_BYTES);
    assert_true(bounded_text_add_c(&text, ":2380\"]}]}"));
    assert_list_rejected("a URL that is too long", &text);
    bounded_text_done(&text);
    free(list);
}

static void invalid_statuses_are_rejected(void **state)
{
    static const char *const rows[] = {
        "{\"version\":\"3.5.0\",\"leader\":\"1\"}",
        "{" HEADER ",\"leader\":1}",
        "{" HEADER ",\"raftIndex\":\"x\"}",
        "{" HEADER ",\"raftAppliedIndex\":\"1.5\"}",
        "{" HEADER ",\"isLearner\":\"false\"}",
        "{" HEADER ",\"dbSize\":\"-1\"}",
        "{" HEADER ",\"dbSize\":\"18446744073709551615\"}",
        "{" HEADER ",\"version\":3}",
        "{" HEADER ",\"version\":\"3.5.0-with-a-very-long-name-that-goes-on-and-on-and-on-and-on-and-on-and-on-and-on-"
        "and-on-and-on\"}",
    };
    struct etcd_status status = {.raft_index = 79};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (etcd_wire_read_status(rows[i], strlen(rows[i]), &status, NULL) || status.raft_index != 79)
            fail_msg("accepted, or the output was modified: %s", rows[i]);
}

/* For an error body of any length, the message is truncated, nothing past the body is read, and control characters
 * do not reach the log. */
static void non_json_errors_are_truncated_and_sanitized(void **state)
{
    char body[600], message[PROBLEM_BYTES], small[8];

    (void)state;
    memset(body, 'x', sizeof body);
    body[1] = '\n';
    for (size_t bytes = 0; bytes <= sizeof body; bytes++) {
        char *copy = exact_copy(body, bytes);
        assert_int_equal(etcd_wire_read_refusal(copy, bytes, message, sizeof message), REFUSAL_UNKNOWN);
        if (strlen(message) > bytes || (bytes < 200 && strlen(message) != bytes) || strchr(message, '\n') != NULL)
            fail_msg("a body of %zu bytes gave a message of %zu", bytes, strlen(message));
        (void)etcd_wire_read_refusal(copy, bytes, small, sizeof small);
        assert_true(strlen(small) < sizeof small);
        free(copy);
    }
}

static void invalid_peer_metrics_are_ignored(void **state)
{
    static const struct {
        const char *what, *text;
        bool was_read, connected, has_bytes;
    } rows[] = {
        {"empty", "", false, false, false},
        {"HTML", "<html>\n</html>\n", false, false, false},
        {"metrics of another server", "process_cpu_seconds_total 1\n", false, false, false},
        {"connected", "etcd_network_active_peers{Local=\"1\",Remote=\"ab\"} 1\netcd_server_has_leader 1\n", true, true,
         false},
        {"no newline at the end", "etcd_server_has_leader 1\netcd_network_active_peers{Local=\"1\",Remote=\"ab\"} 1",
         true, true, false},
        {"0", "etcd_server_has_leader 1\netcd_network_active_peers{Local=\"1\",Remote=\"ab\"} 0\n", true, false, false},
        {"another", "etcd_server_has_leader 1\netcd_network_active_peers{Local=\"ab\",Remote=\"cab\"} 1\n", true, false,
         false},
        {"a longer ID", "etcd_server_has_leader 1\netcd_network_active_peers{Local=\"1\",Remote=\"abc\"} 1\n", true,
         false, false},
        {"received", "etcd_server_has_leader 1\netcd_network_peer_received_bytes_total{From=\"ab\"} 1.5e+06\n", true,
         false, true},
        {"no value", "etcd_server_has_leader 1\netcd_network_active_peers{Remote=\"ab\"}\n", false, false, false},
        {"a blank for a value", "etcd_server_has_leader 1\netcd_network_active_peers{Remote=\"ab\"} \n", false, false,
         false},
        {"a word for a value", "etcd_server_has_leader 1\netcd_network_active_peers{Remote=\"ab\"} none\n", false,
         false, false},
        {"not a number", "etcd_server_has_leader 1\netcd_network_active_peers{Remote=\"ab\"} NaN\n", false, false,
         false},
        {"a negative value", "etcd_server_has_leader 1\netcd_network_active_peers{Remote=\"ab\"} -1\n", false, false,
         false},
        {"invalid value of another peer", "etcd_server_has_leader 1\netcd_network_active_peers{Remote=\"c\"} none\n",
         true, false, false},
        {"bytes that are a word",
         "etcd_server_has_leader 1\netcd_network_peer_received_bytes_total{From=\"ab\"} many\n", true, false, false},
        {"infinite bytes", "etcd_server_has_leader 1\netcd_network_peer_received_bytes_total{From=\"ab\"} +Inf\n", true,
         false, false},
    };
    struct bounded_text text;
    struct peer_metrics reading = {0};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *copy = exact_copy(rows[i].text, strlen(rows[i].text));
        reading = (struct peer_metrics){0};
        etcd_wire_read_peer_metrics(copy, strlen(rows[i].text), (struct member_id){0xab}, &reading);
        if (reading.was_read != rows[i].was_read || reading.shows_connected != rows[i].connected ||
            reading.has_received_bytes != rows[i].has_bytes)
            fail_msg("%s: read %d, connected %d, bytes %d", rows[i].what, reading.was_read, reading.shows_connected,
                     reading.has_received_bytes);
        free(copy);
    }
    for (int leads = 0; leads <= 1; leads++) {
        const char *metrics = leads ? "etcd_server_is_leader 1\n" : "etcd_server_is_leader 0\n";
        reading = (struct peer_metrics){0};
        etcd_wire_read_peer_metrics(metrics, strlen(metrics), (struct member_id){0xab}, &reading);
        assert_int_equal(reading.is_from_leader, leads);
    }
    bounded_text_init(&text, 1024 * 1024);
    repeat(&text, "etcd_network_active_peers{Remote=\"ab\"", 2000); /* one very long line */
    /* The metrics are etcd's, but the long line could have reported a connection. */
    assert_true(bounded_text_add_c(&text, "\netcd_server_has_leader 1\n"));
    reading = (struct peer_metrics){0};
    etcd_wire_read_peer_metrics(bounded_text_c(&text), text.length_bytes, (struct member_id){0xab}, &reading);
    assert_false(reading.was_read || reading.shows_connected);
    bounded_text_done(&text);
}

/* A member's peer connections are parsed completely or not at all. */
static void invalid_peer_connections_are_rejected(void **state)
{
    static const struct {
        const char *what, *text;
        int count; /* -1 = not read */
    } rows[] = {
        {"none", "# HELP x\netcd_server_has_leader 1\n", 0},
        {"one of two is connected",
         "#\netcd_network_active_peers{Local=\"1\",Remote=\"ab\"} "
         "1\netcd_network_active_peers{Local=\"1\",Remote=\"ac\"} 0\n",
         1},
        {"cut off", "#\netcd_network_active_peers{Local=\"1\",Remote=\"ab\"} 1", -1},
        {"no remote", "#\netcd_network_active_peers{Local=\"1\"} 1\n", -1},
        {"no member", "#\netcd_network_active_peers{Remote=\"0\"} 1\n", -1},
        {"a word for an ID", "#\netcd_network_active_peers{Remote=\"xy\"} 1\n", -1},
        {"an unterminated ID", "#\netcd_network_active_peers{Remote=\"ab 1\n", -1},
        {"no value", "#\netcd_network_active_peers{Remote=\"ab\"}\n", -1},
        {"a blank for a value", "#\netcd_network_active_peers{Remote=\"ab\"} \n", -1},
        {"not a number", "#\netcd_network_active_peers{Remote=\"ab\"} NaN\n", -1},
        {"a negative value", "#\netcd_network_active_peers{Remote=\"ab\"} -1\n", -1},
    };
    struct peer_links links;
    struct bounded_text text;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *copy = exact_copy(rows[i].text, strlen(rows[i].text));
        bool was_read = etcd_wire_read_links(copy, strlen(rows[i].text), &links);
        if (was_read != (rows[i].count >= 0) || (was_read && links.count != (size_t)rows[i].count))
            fail_msg("%s: %s", rows[i].what, was_read ? "read" : "not read");
        free(copy);
    }
    bounded_text_init(&text, 1024 * 1024);
    repeat(&text, "\netcd_network_active_peers{Remote=\"ab\"} 1", MEMBERS_MAX);
    assert_true(bounded_text_add_c(&text, "\n"));
    assert_true(etcd_wire_read_links(bounded_text_c(&text), text.length_bytes, &links));
    assert_true(bounded_text_add_c(&text, "etcd_network_active_peers{Remote=\"ab\"} 1\n"));
    assert_false(etcd_wire_read_links(bounded_text_c(&text), text.length_bytes, &links));
    bounded_text_done(&text);
}

#define ROUND_TRIP(sum, count)                                                                                         \
    "#\netcd_network_peer_round_trip_time_seconds_sum{To=\"ab\"} " sum                                                 \
    "\netcd_network_peer_round_trip_time_seconds_count{To=\"ab\"} " count "\n"

/* An unparsable round-trip time must not be reported as 0 ms. */
static void invalid_round_trip_times_are_ignored(void **state)
{
    static const struct {
        const char *text;
        int64_t round_trip_ms; /* 0 = none */
    } rows[] = {
        {ROUND_TRIP("0.25", "2"), 126},
        {ROUND_TRIP("1e-05", "7"), 1},
        {ROUND_TRIP("0", "0"), 0},
        {ROUND_TRIP("0", "1"), 1},
        {ROUND_TRIP("NaN", "1"), 0},
        {ROUND_TRIP("-1", "1"), 0},
        {ROUND_TRIP("1e300", "1"), 0},
        {ROUND_TRIP("", "1"), 0},
        {ROUND_TRIP("1", ""), 0},
        {ROUND_TRIP("1", "x"), 0},
        {"#\netcd_network_peer_round_trip_time_seconds_sum{To=\"ab\"} 1\n", 0},
        {"#\netcd_network_peer_round_trip_time_seconds_sum{To=\"0\"} "
         "1\netcd_network_peer_round_trip_time_seconds_count{To=\"0\"} 1\n",
         0},
        {"#\netcd_network_peer_round_trip_time_seconds_sum{To=\"ab", 0},
    };
    struct member_round_trips round_trips;
    struct bounded_text text;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char *copy = exact_copy(rows[i].text, strlen(rows[i].text));
        etcd_wire_read_round_trips(copy, strlen(rows[i].text), &round_trips);
        if (round_trips.count != (rows[i].round_trip_ms > 0 ? 1 : 0) ||
            (round_trips.count > 0 && round_trips.of[0].round_trip_ms != rows[i].round_trip_ms))
            fail_msg("%s", rows[i].text);
        free(copy);
    }
    bounded_text_init(&text, 1024 * 1024);
    repeat(&text, ROUND_TRIP("1", "1"), MEMBERS_MAX + 1);
    etcd_wire_read_round_trips(bounded_text_c(&text), text.length_bytes, &round_trips);
    assert_int_equal(round_trips.count, MEMBERS_MAX);
    bounded_text_done(&text);
}

/* A truncated number must not be parsed as a smaller one. */
static void invalid_local_metrics_are_rejected(void **state)
{
    static const char whole[] =
        "#\netcd_server_has_leader 1\netcd_server_id{server_id=\"ab\"} 1\netcd_server_proposals_applied_total 1234\n"
        "etcd_server_proposals_committed_total 1240\n";
    static const char *const invalid[] = {
        "#\netcd_server_has_leader 1\netcd_server_id{server_id=\"xy\"} 1\netcd_server_proposals_applied_total 1\n"
        "etcd_server_proposals_committed_total 1\n",
        "#\netcd_server_has_leader 1\netcd_server_id{server_id=\"ab\"} 1\netcd_server_proposals_applied_total NaN\n"
        "etcd_server_proposals_committed_total 1\n",
        "#\netcd_server_has_leader 1\netcd_server_id{server_id=\"ab\"} 1\netcd_server_proposals_applied_total -1\n"
        "etcd_server_proposals_committed_total 1\n",
        "#\netcd_server_has_leader 1\netcd_server_id{server_id=\"0\"} 1\netcd_server_proposals_applied_total 1\n"
        "etcd_server_proposals_committed_total 1\n",
    };
    struct etcd_status status;
    bool sees_leader;

    (void)state;
    for (size_t bytes = 0; bytes < sizeof whole; bytes++) {
        char *copy = exact_copy(whole, bytes);
        assert_int_equal(etcd_wire_read_own_metrics(copy, bytes, &status, &sees_leader), bytes == sizeof whole - 1);
        free(copy);
    }
    assert_true(sees_leader && status.member.value == 0xab && status.raft_applied_index == 1234 &&
                status.raft_index == 1240);
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++)
        assert_false(etcd_wire_read_own_metrics(invalid[i], strlen(invalid[i]), &status, &sees_leader));
}

/* A status reports alarms as text, in the protobuf text format of each etcd version. */
static void corrupt_alarm_is_parsed_from_status(void **state)
{
    static const struct {
        const char *errors;
        bool is_corrupt;
        uint64_t about;
    } rows[] = {
        {"[\"memberID:10276657743932975437 alarm:CORRUPT \"]", true, UINT64_C(10276657743932975437)},
        {"[\"etcdserver: no leader\",\"memberID:7  alarm:NOSPACE\",\"memberID:8  alarm:CORRUPT\"]", true, 8},
        {"[\"alarm:CORRUPT \"]", true, 0},
        {"[\"memberID:7 alarm:NOSPACE \"]", false, 0},
        {"[7,{}]", false, 0},
        {"\"alarm:CORRUPT\"", false, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct etcd_status status = {.db_size_bytes = -1};
        char text[512];
        int length = snprintf(text, sizeof text, "{" HEADER ",\"errors\":%s}", rows[i].errors);
        if (!etcd_wire_read_status(text, (size_t)length, &status, NULL) || status.is_corrupt != rows[i].is_corrupt ||
            status.corrupt_member.value != rows[i].about)
            fail_msg("%s: %d, %llu", rows[i].errors, status.is_corrupt,
                     (unsigned long long)status.corrupt_member.value);
    }
}

static void urls_are_written_as_json(void **state)
{
    struct url_list urls = {.count = 2, .url = {"http://a:2380", "http://\"b\\:2380"}};
    struct bounded_text body;

    (void)state;
    bounded_text_init(&body, 4096);
    etcd_wire_write_urls(&body, "{\"peerURLs\":", &urls, "}");
    assert_string_equal(bounded_text_c(&body), "{\"peerURLs\":[\"http://a:2380\",\"http://\\\"b\\\\:2380\"]}");
    bounded_text_done(&body);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_error_text_is_classified_in_every_body_format),
        cmocka_unit_test(common_name_error_of_gateway_is_recognized),
        cmocka_unit_test(malformed_responses_are_rejected),
        cmocka_unit_test(invalid_member_lists_are_rejected),
        cmocka_unit_test(comma_in_peer_url_is_accepted),
        cmocka_unit_test(truncated_member_list_is_rejected),
        cmocka_unit_test(ids_above_2_to_the_63_are_parsed),
        cmocka_unit_test(deep_nesting_is_rejected),
        cmocka_unit_test(oversized_member_list_is_rejected),
        cmocka_unit_test(invalid_statuses_are_rejected),
        cmocka_unit_test(non_json_errors_are_truncated_and_sanitized),
        cmocka_unit_test(invalid_peer_metrics_are_ignored),
        cmocka_unit_test(invalid_peer_connections_are_rejected),
        cmocka_unit_test(invalid_round_trip_times_are_ignored),
        cmocka_unit_test(invalid_local_metrics_are_rejected),
        cmocka_unit_test(urls_are_written_as_json),
        cmocka_unit_test(corrupt_alarm_is_parsed_from_status),
        cmocka_unit_test(grpc_proxy_member_list_is_recognized),
        cmocka_unit_test(proxy_error_page_is_not_an_etcd_refusal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
