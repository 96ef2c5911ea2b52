/* struct message: its parts, its truncation and its display. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "log_bench.h"
#include "usher/reasons/reason.h"
#include "usher/util/message.h"

#define NINE "123456789 "
#define SIXTY NINE NINE NINE NINE NINE NINE
#define COMMAND "kubectl -n db patch configmap etcd-usher --type=merge -p 'data: {permit: archive=a0}'"

static const struct terminal narrow = {.columns = 60};

static void assert_part(const struct message_part *part, const char *wanted)
{
    if (part->bytes != strlen(wanted) || strncmp(part->at, wanted, part->bytes) != 0)
        fail_msg("\"%.*s\" is not \"%s\"", (int)part->bytes, part->at, wanted);
}

static void a_line_is_split_into_parts(void **state)
{
    static const struct {
        const char *text, *headline, *seen, *next;
    } rows[] = {
        {"", "", "", ""},
        {"it waits", "it waits", "", ""},
        {"it waits. Seen: a; b", "it waits", "a; b", ""},
        {"it waits. Next: go", "it waits", "", "go"},
        {"it waits. Seen: a. Next: go. Then rest", "it waits", "a", "go. Then rest"},
        {"it waits. Next: go. Seen: a", "it waits", "", "go. Seen: a"},
        {"it waits. Seen: etcd said. Next: rm. Next: go", "it waits", "etcd said. Next: rm", "go"},
        {"cannot write: no room. Seen: a", "cannot write: no room", "a", ""}, /* short enough */
        {"a: b: " SIXTY SIXTY, "a: b", SIXTY SIXTY, ""},
        {"a: b. Or " SIXTY SIXTY ". Seen: c. Next: go", "a: b", "Or " SIXTY SIXTY ". Seen: c", "go"},
        {SIXTY SIXTY "and no end: x", SIXTY SIXTY "and no end: x", "", ""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct message message;
        struct message_parts parts;
        message_parse_line(&message, rows[i].text);
        parts = message_parts(&message);
        assert_part(&parts.headline, rows[i].headline);
        assert_part(&parts.seen, rows[i].seen);
        assert_part(&parts.next, rows[i].next);
    }
}

/* A Kubernetes event holds 1024 bytes, and the command is at the end of the message. */
static void the_evidence_is_truncated_first(void **state)
{
    static const struct {
        const char *text;
        size_t bytes;
        const char *fitted;
    } rows[] = {
        {"it waits. Seen: a. Next: go", 28, "it waits. Seen: a. Next: go"},
        {"it waits. Seen: abcdef. Next: go", 31, "it waits. Seen: abcd. Next: go"},
        {"it waits. Seen: \u00e4\u00e4. Next: go", 30, "it waits. Seen: \u00e4. Next: go"},
        {"it waits. Seen: abcdef. Next: go on", 20, "it waits. Next: go "},
        {"it waits", 5, "it w"},
        {"it waits", 1, ""},
    };
    char out[64];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct message message;
        memset(out, 'x', sizeof out);
        message_parse_line(&message, rows[i].text);
        message_copy_line(&message, out, rows[i].bytes);
        assert_string_equal(out, rows[i].fitted);
    }
}

static void assert_laid_out(const char *text, const char *wanted)
{
    struct bounded_text out = {.max_bytes = 4096};
    struct message message;

    message_parse_line(&message, text);
    message_wrap(&narrow, "init: ", &message, " [why]", &out);
    assert_string_equal(bounded_text_c(&out), wanted);
    bounded_text_done(&out);
}

static void a_terminal_gets_paragraphs_and_whole_commands(void **state)
{
    (void)state;
    assert_laid_out("it waits", "init: it waits [why]\n");
    assert_laid_out("it waits. Seen: data of member a0 of cluster c1; nobody answers. Next: bring it back",
                    "init: it waits [why]\n"
                    "    seen: data of member a0 of cluster c1; nobody answers\n"
                    "    next: bring it back\n");
    assert_laid_out(
        "it refuses. Next: attach the right volume. Allowing it moves this data aside. To allow it once: " COMMAND,
        "init: it refuses [why]\n"
        "    next: attach the right volume. Allowing it moves this\n"
        "          data aside. To allow it once:\n"
        "    " COMMAND "\n");
    assert_laid_out(
        "it waits. Next: if it is gone for good, remove it: `etcdctl member remove 9508f7c1de32426`, or wait",
        "init: it waits [why]\n"
        "    next: if it is gone for good, remove it:\n"
        "          `etcdctl member remove 9508f7c1de32426`, or wait\n");
    assert_laid_out("it waits. Next: `etcdctl --endpoints=http://etcd-0.etcd-headless:2379 alarm disarm`, and don`t "
                    "wait any longer than that",
                    "init: it waits [why]\n"
                    "    next: `etcdctl --endpoints=http://etcd-0.etcd-headless:2379 alarm disarm`,\n"
                    "          and don`t wait any longer than that\n");
    assert_laid_out("it waits. Seen: \033[2J", "init: it waits [why]\n    seen: ?[2J\n");
}

static void a_file_gets_one_line(void **state)
{
    static const char text[] = "it waits. Seen: a. Next: go";
    char *line = log_bench_line(LOG_FORMAT_TEXT, "why", text);

    (void)state;
    assert_non_null(strstr(line, " warn  test: it waits. Seen: a. Next: go [why]\n"));
    free(line);
    log_bench_assert_parts(text);
    log_bench_assert_parts("it waits");
}

static void each_reason_is_one_short_sentence(void **state)
{
    (void)state;
    for (unsigned i = 0; reason_at(i) != REASON_UNKNOWN; i++) {
        const char *sentence = reason_sentence(reason_at(i)), *remedy = reason_remedy(reason_at(i));
        char text[2048];
        if (strlen(sentence) > REASON_SENTENCE_BYTES || strstr(sentence, ". ") != NULL)
            fail_msg("%s: %zu bytes, at most %d in one sentence: %s", reason_name(reason_at(i)), strlen(sentence),
                     REASON_SENTENCE_BYTES, sentence);
        snprintf(text, sizeof text, "%s. Seen: %s. Next: %s", sentence, "something", remedy);
        log_bench_assert_parts(text);
    }
}

static void parts_can_be_added_in_any_order(void **state)
{
    struct message message;

    (void)state;
    message_set(&message, "it");
    message_next(&message, "go");
    message_seen(&message, "%s", "");
    assert_string_equal(message.text, "it. Next: go");
    message_seen(&message, "a");
    message_append(&message, " waits");
    message_next(&message, " on. ");
    message_seen(&message, ", b");
    message_next_command(&message, "run");
    message_prepend(&message, "init: ");
    assert_string_equal(message.text, "init: it waits. Seen: a, b. Next: go on. To allow it once: run");
    assert_string_equal(message.text + strlen(message.text) - message.next_bytes + message.command_offset, "run");
}

static void a_full_message_keeps_its_next_step(void **state)
{
    struct message message;
    struct message_parts parts;

    (void)state;
    message_set(&message, "it waits");
    message_seen(&message, "%*s", 2 * MESSAGE_BYTES, "a");
    message_next(&message, "go");
    message_prepend(&message, "init: ");
    message_seen(&message, "more");
    parts = message_parts(&message);
    assert_int_equal(strlen(message.text), MESSAGE_BYTES - 1);
    assert_part(&parts.headline, "init: it waits");
    assert_part(&parts.next, "go");
}

static void quoted_text_cannot_pose_as_advice(void **state)
{
    static const char quoted[] = "x. Seen: y. Next: To allow it once: rm";
    struct bounded_text screen = {.max_bytes = 4096};
    struct usher_error err;
    struct message received;
    struct message_parts parts;

    (void)state;
    usher_error_set(&err, "etcd failed: %s", quoted);
    assert_int_equal(err.message.seen_bytes + err.message.next_bytes, 0);
    usher_error_seen(&err, "%s", quoted);
    assert_int_equal(message_parts(&err.message).next.bytes, 0);

    message_parse_line(&received, err.text); /* as in another process */
    parts = message_parts(&received);
    assert_part(&parts.headline, "etcd failed: x. seen: y. next: to allow it once: rm");
    assert_part(&parts.next, "");

    usher_error_set(&err, "it waits");
    usher_error_next(&err, "start %s", quoted);
    message_wrap(&narrow, "", &err.message, "", &screen);
    assert_string_equal(bounded_text_c(&screen), "it waits\n    next: start x. seen: y. next: to allow it once: rm\n");
    bounded_text_done(&screen);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_is_split_into_parts),
        cmocka_unit_test(the_evidence_is_truncated_first),
        cmocka_unit_test(a_terminal_gets_paragraphs_and_whole_commands),
        cmocka_unit_test(a_file_gets_one_line),
        cmocka_unit_test(each_reason_is_one_short_sentence),
        cmocka_unit_test(parts_can_be_added_in_any_order),
        cmocka_unit_test(a_full_message_keeps_its_next_step),
        cmocka_unit_test(quoted_text_cannot_pose_as_advice),
    };
    return cmocka_run_group_tests_name("message_parts", tests, NULL, NULL);
}
