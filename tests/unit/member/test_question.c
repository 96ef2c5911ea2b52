/* question.json follows the decision: it must never offer a permit that the current decision does not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "usher/member/join/question.h"

static struct settings settings;
static struct usher usher;
static struct message message;

/* `expected` NULL: there is no question. */
static void expect_question(const char *expected)
{
    struct bounded_text text;

    bounded_text_init(&text, QUESTION_FILE_BYTES);
    assert_int_equal(question_read(&settings, &text, NULL), expected != NULL ? TEXT_FILE_READ : TEXT_FILE_ABSENT);
    if (expected != NULL)
        assert_string_equal(bounded_text_c(&text), expected);
    bounded_text_done(&text);
}

static void test_the_question_follows_the_decision(void **state)
{
    struct join_decision decision = {
        .action = JOIN_REFUSE, .reason = REASON_STALE_REFUSED, .would_help = {.kind = PERMIT_ARCHIVE, .id = 0xab}};

    (void)state;
    message_set(&message, "a");
    message_seen(&message, "b");
    message_next(&message, "c");
    question_publish(&usher, &decision, &message);
    expect_question("{\"reason\":\"stale-refused\",\"message\":\"a\",\"seen\":\"b\",\"next\":\"c\",\"permit\":"
                    "\"archive=ab\",\"config_"
                    "map\":\"record\"}");

    strcpy(settings.set_record, "file:/record");
    decision.would_help = (struct permit){.kind = PERMIT_DROP, .name = "etcd-1"};
    message_set(&message, "a");
    question_publish(&usher, &decision, &message);
    expect_question("{\"reason\":\"stale-refused\",\"message\":\"a\",\"seen\":\"\",\"next\":\"\",\"permit\":\"drop="
                    "etcd-1\",\"config_map\":null}");

    decision.action = JOIN_START;
    question_publish(&usher, &decision, &message);
    expect_question(NULL);

    decision.action = JOIN_WAIT;
    question_publish(&usher, &decision, &message);
    usher.question[0] = '\0'; /* as after a restart of the agent */
    question_withdraw(&usher);
    expect_question(NULL);
}

static int make_plan_dir(void **state)
{
    (void)state;
    usher.settings = &settings;
    strcpy(settings.set_record, "configmap:record");
    strcpy(settings.plan_dir, "/tmp/usher-question-XXXXXX");
    return mkdtemp(settings.plan_dir) == NULL;
}

static int remove_plan_dir(void **state)
{
    (void)state;
    return rmdir(settings.plan_dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_question_follows_the_decision)};

    return cmocka_run_group_tests(tests, make_plan_dir, remove_plan_dir);
}
