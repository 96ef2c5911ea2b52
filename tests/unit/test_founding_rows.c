/* Who founds a cluster, and what speaks against it (J16): one row a case. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_row.h"

static void alone(struct bench *b) { bench_unreachable(b); }
static void alone_silent(struct bench *b) { alone(b), b->view.endpoints[2].reach = REACH_SILENT; }
static void alone_no_names(struct bench *b) { alone(b), b->view.endpoints[2].reach = REACH_NO_NAME; }
static void set_says(struct bench *b, enum api_answer answer, int64_t ready)
{
    alone_silent(b), b->facts.has_api = true, b->facts.set.answer = answer, b->facts.set.ready = ready;
}
static void set_has_nobody(struct bench *b)
{
    set_says(b, API_FOUND, 0), bench_set(b->facts.set.name, NAME_BYTES, "pod");
}
static void not_the_first_pod(struct bench *b) { set_has_nobody(b), b->facts.set.start = 1; }
static void not_the_first_pod_of_another_set(struct bench *b)
{
    not_the_first_pod(b), bench_set(b->facts.set.name, NAME_BYTES, "other");
}
static void set_has_one(struct bench *b) { set_says(b, API_FOUND, 1); }
/* The only member restarts, say: for a second nobody is ready. */
static void set_had_one(struct bench *b) { set_has_nobody(b), b->facts.set_was_ready = true; }
static void set_without_a_number(struct bench *b) { set_says(b, API_FOUND, -1); }
static void set_unknown(struct bench *b) { set_says(b, API_UNKNOWN, 0); }
static void no_set_silent(struct bench *b) { set_says(b, API_NOT_FOUND, 0); }
static void no_set(struct bench *b) { no_set_silent(b), b->view.endpoints[2].reach = REACH_REFUSED; }
static void alone_never(struct bench *b) { alone(b), b->facts.settings.bootstrap = BOOTSTRAP_NEVER; }
static void alone_planned(struct bench *b)
{
    alone_never(b), b->record.state = RECORD_NOT_CONFIGURED, b->facts.has_plan = true,
                    bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1");
}
static void alone_planned_trace(struct bench *b) { alone_planned(b), b->facts.volume.has_trace = true; }
static void alone_planned_recorded(struct bench *b) { alone_planned(b), bench_recorded(b); }
static void alone_planned_otherwise(struct bench *b)
{
    alone_planned(b), b->facts.volume.nonce[0] = '\0';
} /* the plan is to join */
static void alone_trace(struct bench *b) { alone(b), b->facts.volume.has_trace = true; }
static void alone_nonce_used(struct bench *b)
{
    alone(b), bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1"), b->facts.volume.nonce_was_used = true;
}
static void alone_bad_notes(struct bench *b) { alone(b), b->facts.volume.is_readable = TRI_NO; }
static void alone_record_unreadable(struct bench *b) { alone(b), b->record.state = RECORD_UNREADABLE; }
static void alone_record_null(struct bench *b) { alone(b), b->facts.record = NULL; }
static void alone_recorded(struct bench *b) { alone(b), bench_recorded(b); }
static void alone_misspelt(struct bench *b)
{
    alone_recorded(b), b->record.state = RECORD_EMPTY, b->record.cluster.value = 0;
}
static void alone_misspelt_told_by_no_list(struct bench *b) { alone_misspelt(b), b->record.endpoint_count = 0; }
static void alone_misspelt_with_urls_alone(struct bench *b) { alone_misspelt(b), b->record.slot_count = 0; }
static void alone_with_an_empty_slot(struct bench *b)
{
    alone_misspelt_told_by_no_list(b), b->record.slots[0].id.value = 0, b->record.slots[0].is_empty = true;
}
static void alone_recorded_forget(struct bench *b) { alone_recorded(b), bench_permit(b, "forget=c1"); }
static void alone_recorded_forget_other(struct bench *b) { alone_recorded(b), bench_permit(b, "forget=c2"); }
static void claim(struct bench *b, const char *slot, const char *nonce)
{
    b->record.state = RECORD_CLAIMED;
    bench_set(b->record.claim.slot, NAME_BYTES, slot), bench_set(b->record.claim.nonce, NONCE_BYTES, nonce);
}
static void alone_claimed(struct bench *b)
{
    alone(b), claim(b, "pod-0", "n1"), bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1");
}
static void not_the_first_pod_and_claimed(struct bench *b) { alone_claimed(b), not_the_first_pod(b); }
static void alone_claimed_misspelt(struct bench *b) { alone_misspelt(b), claim(b, "pod-0", "n1"); }
static void alone_claimed_used(struct bench *b) { alone_claimed(b), b->facts.volume.nonce_was_used = true; }
static void alone_claimed_lost(struct bench *b) { alone(b), claim(b, "pod-0", "n1"); }
static void alone_claimed_other(struct bench *b) { alone(b), claim(b, "pod-1", "n1"); }
static void alone_claimed_other_same_nonce(struct bench *b) { alone_claimed(b), claim(b, "pod-1", "n1"); }
static void alone_claimed_forget(struct bench *b) { alone_claimed_other(b), bench_permit(b, "forget=n1"); }
static void not_the_first_machine(struct bench *b)
{
    alone(b), bench_set(b->facts.bootstrap.bootstrapper, URL_BYTES, "http://a:2379");
}
static void a_neighbour_keeps_silent(struct bench *b)
{
    alone(b), bench_set(b->facts.bootstrap.unresponsive, URL_BYTES, "http://a:2379");
}
static void a_neighbour_remembers(struct bench *b) { alone(b), b->facts.bootstrap.remembered.value = BENCH_CLUSTER; }
static void an_older_volume(struct bench *b) { alone(b), b->facts.bootstrap.has_older_volume = true; }
static void alone_expected(struct bench *b) { alone(b), b->facts.settings.expected_cluster.value = BENCH_CLUSTER; }
static void alone_tls(struct bench *b) { alone(b), b->view.endpoints[0].state = ENDPOINT_REFUSES; }
static void alone_unasked(struct bench *b) { alone(b), b->view.endpoints[0].state = ENDPOINT_UNKNOWN; }
static void once(struct bench *b)
{
    alone(b), b->facts.settings.bootstrap = BOOTSTRAP_ONCE, b->facts.settings.has_set_record = false;
    b->record.state = RECORD_NOT_CONFIGURED, bench_set(b->facts.settings.bootstrap_once_name, NAME_BYTES, "pod-0");
}
static void once_namesake(struct bench *b)
{
    once(b), bench_set(b->facts.bootstrap.bootstrapper, URL_BYTES, "http://a:2379");
}
static void once_other(struct bench *b)
{
    once(b), bench_set(b->facts.settings.bootstrap_once_name, NAME_BYTES, "pod-1");
}
static void once_recorded(struct bench *b) { once(b), b->facts.settings.has_set_record = true, bench_recorded(b); }
static void once_record_unreadable(struct bench *b)
{
    once(b), b->facts.settings.has_set_record = true, b->record.state = RECORD_UNREADABLE;
}
static void once_silent(struct bench *b) { once(b), b->view.endpoints[1].reach = REACH_SILENT; }
static void once_not_tried(struct bench *b) { once(b), b->view.endpoints[1].reach = REACH_UNKNOWN; }
static void once_trace(struct bench *b) { once(b), b->facts.volume.has_trace = true; }

static const struct row rows[] = {
    ROW(alone, BOOTSTRAP, BOOTSTRAP),
    ROW(alone_silent, WAIT, SILENT_ENDPOINTS),
    ROW(alone_no_names, BOOTSTRAP, BOOTSTRAP),
    ROW(set_has_nobody, BOOTSTRAP, BOOTSTRAP), /* silent all the same: the pods of a fresh set */
    ROW(set_has_one, WAIT, SET_IS_READY),
    ROW(set_had_one, WAIT, SET_IS_READY),
    ROW(set_without_a_number, WAIT, SET_NOT_KNOWN),
    ROW(set_unknown, WAIT, SET_NOT_KNOWN),
    ROW(no_set_silent, WAIT, SILENT_ENDPOINTS),
    ROW(no_set, BOOTSTRAP, BOOTSTRAP),
    ROW(alone_never, WAIT, WAIT_FOR_CLUSTER),
    ROW(alone_planned, KEEP, BOOTSTRAP_PLANNED),
    ROW(alone_planned_trace, WAIT, WAIT_FOR_CLUSTER),
    ROW(alone_planned_recorded, WAIT, RECORD_HAS_CLUSTER),
    ROW(alone_planned_otherwise, WAIT, WAIT_FOR_CLUSTER),
    ROW(alone_trace, WAIT, VOLUME_HAS_TRACE),
    ROW(alone_nonce_used, WAIT, NONCE_USED),
    ROW(alone_bad_notes, WAIT, NOTES_UNREADABLE),
    ROW(alone_record_unreadable, WAIT, RECORD_NOT_READABLE),
    ROW(alone_record_null, WAIT, RECORD_NOT_READABLE),
    ROW(alone_recorded, WAIT, RECORD_HAS_CLUSTER),
    ROW(alone_misspelt, WAIT, RECORD_LACKS_CLUSTER),
    ROW(alone_misspelt_told_by_no_list, WAIT, RECORD_LACKS_CLUSTER),
    ROW(alone_misspelt_with_urls_alone, WAIT, RECORD_LACKS_CLUSTER),
    ROW(alone_with_an_empty_slot, BOOTSTRAP, BOOTSTRAP),
    ROW(alone_claimed_misspelt, WAIT, RECORD_LACKS_CLUSTER),
    ROW(alone_recorded_forget, FORGET, FORGET),
    ROW(alone_recorded_forget_other, WAIT, RECORD_HAS_CLUSTER),
    ROW(alone_claimed, BOOTSTRAP, BOOTSTRAP),
    ROW(alone_claimed_used, WAIT, NONCE_USED),
    ROW(alone_claimed_lost, WAIT, CLAIMED_BY_OTHER),
    ROW(alone_claimed_other, WAIT, CLAIMED_BY_OTHER),
    ROW(alone_claimed_other_same_nonce, WAIT, CLAIMED_BY_OTHER),
    ROW(alone_claimed_forget, FORGET, FORGET),
    ROW(alone_expected, WAIT, WAIT_FOR_CLUSTER),
    ROW(alone_tls, WAIT, SOMETHING_ANSWERS),
    ROW(alone_unasked, WAIT, SOMETHING_ANSWERS),
    ROW(once, BOOTSTRAP, BOOTSTRAP),
    ROW(once_other, WAIT, NOT_THE_ONE),
    ROW(once_namesake, WAIT, NOT_THE_ONE),
    ROW(not_the_first_pod, WAIT, NOT_THE_ONE),
    ROW(not_the_first_pod_of_another_set, BOOTSTRAP, BOOTSTRAP),
    ROW(not_the_first_pod_and_claimed, BOOTSTRAP, BOOTSTRAP), /* by a program up to 0.1 */
    ROW(not_the_first_machine, WAIT, NOT_THE_ONE),
    ROW(a_neighbour_keeps_silent, WAIT, SILENT_ENDPOINTS),
    ROW(a_neighbour_remembers, WAIT, CLUSTER_REMEMBERED),
    ROW(an_older_volume, WAIT, ELDER_VOLUME),
    ROW(once_recorded, WAIT, RECORD_HAS_CLUSTER),
    ROW(once_record_unreadable, WAIT, RECORD_NOT_READABLE),
    ROW(once_trace, WAIT, VOLUME_HAS_TRACE),
    ROW(once_silent, WAIT, SILENT_ENDPOINTS),
    ROW(once_not_tried, WAIT, SILENT_ENDPOINTS),
};

/* A wait that a permit lets pass says which, by kind and name. */
static void waits_name_their_permit(void **state)
{
    static const struct {
        void (*bend)(struct bench *);
        uint64_t id;
        const char *name;
    } cases[] = {{alone_recorded, BENCH_CLUSTER, ""}, {alone_claimed_lost, 0, "n1"}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        cases[i].bend(bench);
        decision = join_decide(&bench->facts);
        assert_int_equal(decision.would_help.kind, PERMIT_FORGET);
        assert_true(decision.would_help.id == cases[i].id);
        assert_string_equal(decision.would_help.name, cases[i].name);
        free(bench);
    }
}

int main(void)
{
    static struct CMUnitTest tests[sizeof rows / sizeof rows[0] + 1];
    size_t count = 0;

    for (; count < sizeof rows / sizeof rows[0]; count++)
        tests[count] =
            (struct CMUnitTest){rows[count].name, each_row_decides, NULL, NULL, (void *)(uintptr_t)&rows[count]};
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(waits_name_their_permit);
    return cmocka_run_group_tests_name("founding_rows", tests, NULL, NULL);
}
