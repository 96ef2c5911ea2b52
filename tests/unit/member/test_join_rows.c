/* The helpers that several rows of the join table share. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"
#include "member/join/rules/join_rows.h"

static void a_suggested_name_is_truncated_and_terminated(void **state)
{
    char name[PERMIT_NAME_BYTES + 8] = "";
    struct join_decision decision = {0};

    (void)state;
    memset(name, 'n', sizeof name - 1);
    decision = join_suggest_permit(decision, PERMIT_ARCHIVE, 0, name);
    assert_int_equal(strlen(decision.would_help.name), PERMIT_NAME_BYTES - 1);
    decision = join_suggest_permit(decision, PERMIT_ARCHIVE, 0, "pod-0");
    assert_string_equal(decision.would_help.name, "pod-0");
}

static void a_list_needs_a_quorum_of_that_cluster(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    assert_true(join_has_list_of(&bench->facts, (struct cluster_id){BENCH_CLUSTER}));
    assert_false(join_has_list_of(&bench->facts, (struct cluster_id){BENCH_OTHER_CLUSTER}));
    bench->view.live = LIVE_NO_QUORUM;
    assert_false(join_has_list_of(&bench->facts, (struct cluster_id){BENCH_CLUSTER}));
    free(bench);
}

static void only_slots_with_a_member_identify_a_statefulset(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_recorded(bench);
    bench->facts.has_api = true;
    assert_true(join_record_knows_our_set(&bench->facts));
    bench_set(bench->record.slots[0].name, NAME_BYTES, "other-0");
    assert_false(join_record_knows_our_set(&bench->facts));
    bench->record.slots[0].id.value = 0;
    assert_true(join_record_knows_our_set(&bench->facts));
    free(bench);
}

/* One letter for each slot: `o` is ours, `d` has data, `e` has an empty volume, `n` also has no ID, and `l` has left.
 */
static void record_slots(struct bench *bench, const char *slots)
{
    bench_recorded(bench);
    bench->record.slot_count = strlen(slots);
    for (size_t i = 0; slots[i] != '\0'; i++) {
        struct record_slot *slot = &bench->record.slots[i];
        snprintf(slot->name, NAME_BYTES, "pod-%zu", slots[i] == 'o' ? 0 : i + 1);
        slot->id.value = slots[i] == 'n' ? 0 : BENCH_OURS + i;
        slot->is_empty = slots[i] == 'e' || slots[i] == 'n';
        slot->has_left = slots[i] == 'l';
    }
}

static void a_cluster_may_be_forgotten_if_no_other_slot_has_its_data(void **state)
{
    static const struct {
        const char *slots;
        bool may_forget;
    } rows[] = {{"o", true}, {"do", false}, {"eo", true}, {"oe", true}, {"oed", false}, {"ol", true}, {"on", true}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        record_slots(bench, rows[i].slots);
        if (join_may_forget(&bench->facts) != rows[i].may_forget)
            fail_msg("row %zu", i);
        bench->record.has_others = true;
        if (join_may_forget(&bench->facts) || join_set_has_no_data(&bench->facts) != rows[i].may_forget)
            fail_msg("row %zu, with members outside the set", i);
        bench->facts.record = NULL;
        assert_false(join_may_forget(&bench->facts));
        free(bench);
    }
}

static void an_unrecorded_member_counts_only_if_it_may_be_of_our_set(void **state)
{
    static const struct {
        const char *slots, *remembered[2];
        bool has_no_data;
    } rows[] = {
        {"o", {"http://pod-0.here:2379"}, true},
        {"o", {"http://pod-1.here:2379"}, false},
        {"o", {"http://pod-1.there:2379", "http://other-1.here:2379"}, true},
        {"o", {"http://configured:2379"}, false},
        {"o", {"http://remembered:2379"}, true},
        {"oe", {"http://pod-1.here:2379"}, true},
        {"oe", {"http://pod-1.here:2379", "http://configured:2379"}, false},
        {"ol", {"http://pod-2.here:2379"}, false},
        {"on", {"http://pod-1.here:2379"}, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        record_slots(bench, rows[i].slots);
        bench_set(bench->facts.settings.peer_urls.url[0], URL_BYTES, "http://pod-0.here:2380");
        bench_set(bench->view.endpoints[0].address, URL_BYTES, "http://configured:2379");
        bench_set(bench->view.endpoints[1].address, URL_BYTES, "http://remembered:2379");
        bench->view.endpoints[1].is_remembered = true;
        bench->record.endpoint_count = 0;
        for (size_t k = 0; k < 2 && rows[i].remembered[k] != NULL; k++)
            bench_set(bench->record.endpoints[bench->record.endpoint_count++], URL_BYTES, rows[i].remembered[k]);
        assert_true(join_set_has_no_data(&bench->facts));
        bench->record.has_others = true;
        if (join_set_has_no_data(&bench->facts) != rows[i].has_no_data)
            fail_msg("row %zu", i);
        free(bench);
    }
}

static void an_unrecorded_first_pod_may_have_data(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    record_slots(bench, "o");
    bench_set(bench->facts.settings.peer_urls.url[0], URL_BYTES, "http://pod-1.here:2380");
    bench_set(bench->record.endpoints[0], URL_BYTES, "http://pod-0.here:2379");
    bench->record.endpoint_count = 1;
    bench->record.has_others = true;
    assert_false(join_set_has_no_data(&bench->facts));
    free(bench);
}

static void members_that_resolve_to_our_address_are_here(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench->facts.here = (struct members_here){2, {{0xa1}, {0xa3}}};
    assert_true(join_is_here(&bench->facts, &bench->view.list.members[0]));
    assert_false(join_is_here(&bench->facts, &bench->view.list.members[1]));
    assert_true(join_is_here(&bench->facts, &bench->view.list.members[2]));
    free(bench);
}

static void the_expected_size_is_the_leaders_or_else_the_largest(void **state)
{
    struct bench *bench = bench_new();
    struct endpoint_view *endpoints = bench->view.endpoints;

    (void)state;
    assert_int_equal(join_expected_db_bytes(NULL), -1);
    assert_int_equal(join_expected_db_bytes(&bench->view), -1);
    endpoints[0].db_size_bytes = 5;
    endpoints[2].db_size_bytes = 7;
    endpoints[1].leader = endpoints[1].member;
    assert_int_equal(join_expected_db_bytes(&bench->view), 7);
    endpoints[1].db_size_bytes = 0;
    assert_int_equal(join_expected_db_bytes(&bench->view), 0);
    free(bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_suggested_name_is_truncated_and_terminated),
        cmocka_unit_test(a_list_needs_a_quorum_of_that_cluster),
        cmocka_unit_test(only_slots_with_a_member_identify_a_statefulset),
        cmocka_unit_test(a_cluster_may_be_forgotten_if_no_other_slot_has_its_data),
        cmocka_unit_test(an_unrecorded_member_counts_only_if_it_may_be_of_our_set),
        cmocka_unit_test(an_unrecorded_first_pod_may_have_data),
        cmocka_unit_test(members_that_resolve_to_our_address_are_here),
        cmocka_unit_test(the_expected_size_is_the_leaders_or_else_the_largest),
    };

    return cmocka_run_group_tests_name("join_rows", tests, NULL, NULL);
}
