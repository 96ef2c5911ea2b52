/* Permits that have no effect. The agent reports such a permit if it concerns this pod and no later step can need it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "usher/member/join/rules/join_decision.h"

/* Returns the name in the idle permit, or "". The local data is of member a0; the decision concerns member a1 and
 * cluster c1. */
static const char *idle(const char *in_file, const char *in_record, enum join_action action, enum reason reason)
{
    static char name[PERMIT_NAME_BYTES];
    struct bench *bench = bench_new();
    struct join_decision decision = {
        .action = action, .reason = reason, .target = {BENCH_OURS + 1}, .cluster = {BENCH_CLUSTER}};
    const struct permit *permit;

    bench_with_data(bench);
    permit_list_parse(&bench->facts.file_permits, in_file, PERMIT_FROM_FILE);
    permit_list_parse(&bench->record.permits, in_record, PERMIT_FROM_RECORD);
    decision.used_permit = (struct permit){.kind = PERMIT_START, .name = "a0"};
    permit = idle_permit(&bench->facts, &decision);
    bench_set(name, sizeof name, permit == NULL ? "" : permit->name);
    free(bench);
    return name;
}

static void only_unused_permits_for_this_pod_are_idle(void **state)
{
    static const struct {
        const char *in_file, *in_record, *idle;
    } rows[] = {
        {"archive=ff", "", "ff"}, /* the file is on this pod's volume */
        {"", "archive=ff", ""},   /* all pods read the record, so it may be for another pod */
        {"", "archive=a0", "a0"},        {"", "replace=a1", "a1"},
        {"", "archive=pod-0", "pod-0"},  {"", "archive=pod-1", ""},
        {"", "rescue=ff", "ff"},                                /* rescue= never has an effect */
        {"", "forget=c1", "c1"},         {"", "forget=a1", ""}, /* a1 is a member ID, not a cluster ID */
        {"", "forget=a-nonce", ""},      {"start=a0", "", ""},  /* it was used */
        {"start=a0,start=a2", "", "a2"}, {"archive=a0", "replace=a1", "a0"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *found = idle(rows[i].in_file, rows[i].in_record, JOIN_REFUSE, REASON_FOREIGN_SLOT);
        if (strcmp(found, rows[i].idle) != 0)
            fail_msg("file \"%s\", record \"%s\": \"%s\"", rows[i].in_file, rows[i].in_record, found);
    }
}

/* After an intermediate step or a temporary wait, a later decision may still need the permit. */
static void only_a_final_decision_makes_a_permit_idle(void **state)
{
    (void)state;
    assert_string_equal(idle("archive=ff", "", JOIN_START, REASON_START_LISTED), "ff");
    assert_string_equal(idle("archive=ff", "", JOIN_START_JOINING, REASON_START_JOINING), "ff");
    assert_string_equal(idle("archive=ff", "", JOIN_WAIT, REASON_RECORD_HAS_CLUSTER), "ff");
    assert_string_equal(idle("archive=ff", "", JOIN_WAIT, REASON_NO_QUORUM_WAIT), "");
    assert_string_equal(idle("archive=ff", "", JOIN_ADD, REASON_ADD_LEARNER), "");
}

static void a_missing_or_unreadable_record_has_no_idle_permit(void **state)
{
    const struct join_decision refused = {.action = JOIN_REFUSE};
    struct bench *bench = bench_new();

    (void)state;
    permit_list_parse(&bench->record.permits, "rescue=ff", PERMIT_FROM_RECORD);
    assert_non_null(idle_permit(&bench->facts, &refused));
    bench->record.state = RECORD_UNREADABLE;
    assert_null(idle_permit(&bench->facts, &refused));
    bench->facts.record = NULL;
    assert_null(idle_permit(&bench->facts, &refused));
    free(bench);
}

static void one_is_a_valid_id(void **state)
{
    const struct join_decision refused = {.action = JOIN_REFUSE, .target = {1}};
    struct bench *bench = bench_new();

    (void)state;
    permit_list_parse(&bench->record.permits, "forget=1,replace=1", PERMIT_FROM_RECORD);
    assert_ptr_equal(idle_permit(&bench->facts, &refused), &bench->record.permits.permits[1]);
    free(bench);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_unused_permits_for_this_pod_are_idle),
        cmocka_unit_test(only_a_final_decision_makes_a_permit_idle),
        cmocka_unit_test(one_is_a_valid_id),
        cmocka_unit_test(a_missing_or_unreadable_record_has_no_idle_permit),
    };
    return cmocka_run_group_tests_name("idle_permit", tests, NULL, NULL);
}
