/* Facts saved as JSON: they yield the same decision when read back, and the error for an invalid file names its first
 * bad value. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "usher/member/join/facts_json.h"

static struct facts_storage storage;
static struct join_facts back;

static void read_back(const struct join_facts *facts)
{
    struct usher_error err = {.text = ""};
    struct bounded_text text, again;

    bounded_text_init(&text, 1 << 20);
    bounded_text_init(&again, 1 << 20);
    if (!facts_json_write(facts, &text, &err) ||
        !facts_json_read(bounded_text_c(&text), text.length_bytes, &storage, &back, &err))
        fail_msg("%s", err.text);
    assert_true(facts_json_write(&back, &again, &err)); /* the round trip loses nothing */
    assert_string_equal(bounded_text_c(&again), bounded_text_c(&text));
    bounded_text_done(&text);
    bounded_text_done(&again);
}

static void zeroed_facts_stay_unknown(void **state)
{
    static const struct join_facts nothing;

    (void)state;
    read_back(&nothing);
    assert_null(back.view);
    assert_null(back.record);
    assert_int_equal(join_decide(&back).action, join_decide(&nothing).action);
}

static void fill(struct bench *bench)
{
    struct join_facts *facts = &bench->facts;

    facts->has_plan = facts->pod_turned_removed = true;
    facts->data_dir_state = DATA_DIR_WAL_ELSEWHERE;
    facts->wal = (struct wal_facts){.state = WAL_IDS, .cluster = {UINT64_MAX}, .member = {1}};
    facts->volume.left.cluster.value = facts->volume.join_record.cluster.value = 7;
    facts->volume.left.member.value = facts->volume.join_record.member.value = 8;
    bench_set(facts->volume.owner_slot, NAME_BYTES, "another");
    bench_set(facts->volume.nonce, NONCE_BYTES, "0123456789abcdef0123456789abcdef");
    facts->volume.nonce_was_used = facts->volume.has_trace = true;
    facts->our_connectivity = CONNECTIVITY_CONNECTED;
    facts->polled_for_ms = 12345;
    facts->free_bytes = INT64_MAX;
    permit_list_parse(&facts->file_permits, "archive=ab, start=pod-0", PERMIT_FROM_FILE);
    bench->record.state = RECORD_CLUSTER;
    bench->record.cluster.value = BENCH_CLUSTER;
    bench_set(bench->record.claim.slot, NAME_BYTES, "pod-1");
    bench->record.slot_count = bench->record.forgotten_count = 1;
    bench_set(bench->record.slots[0].name, NAME_BYTES, "pod-1");
    bench->record.slots[0].id.value = BENCH_OURS + 1;
    bench->record.forgotten[0].value = BENCH_OTHER_CLUSTER;
    permit_list_parse(&bench->record.permits, "forget=c2", PERMIT_FROM_RECORD);
}

static void full_facts_survive_a_round_trip(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    fill(bench);
    bench->facts.settings.restores = true;
    bench->facts.restore = RESTORE_TOO_NEW;
    read_back(&bench->facts);
    assert_true(back.settings.restores && back.restore == RESTORE_TOO_NEW);
    assert_true(back.wal.cluster.value == UINT64_MAX && back.free_bytes == INT64_MAX);
    assert_string_equal(back.volume.owner_slot, "another");
    assert_int_equal(back.view->list.count, bench->view.list.count);
    assert_int_equal(back.view->endpoint_count, bench->view.endpoint_count);
    assert_int_equal(back.record->slots[0].id.value, BENCH_OURS + 1);
    assert_int_equal(back.record->permits.permits[0].source, PERMIT_FROM_RECORD);
    assert_int_equal(back.file_permits.permits[1].source, PERMIT_FROM_FILE);
    free(bench);
}

/* A peer's response may contain any bytes. Its endpoint is still saved, and the decision is the same. */
static void invalid_utf8_drops_no_endpoint(void **state)
{
    struct bench *bench = bench_new();
    struct endpoint_view *endpoint = bench_endpoint(bench, 0, 0, ENDPOINT_UNREACHABLE);

    (void)state;
    bench_set(endpoint->problem, sizeof endpoint->problem, "HTTP 502: \xff\xfe");
    read_back(&bench->facts);
    assert_int_equal(back.view->endpoint_count, bench->view.endpoint_count);
    assert_string_equal(back.view->endpoints[back.view->endpoint_count - 1].problem, "HTTP 502: ??");
    assert_int_equal(join_decide(&back).reason, join_decide(&bench->facts).reason);
    free(bench);
}

/* A name that is too long is rejected, because truncation could make two names equal. */
static void a_long_slot_name_is_not_truncated(void **state)
{
    struct bounded_text text;
    struct usher_error err = {.text = ""};

    (void)state;
    bounded_text_init(&text, 4096);
    bounded_text_add_c(&text, "{\"version\": 1, \"record\": {\"slots\": {\"");
    for (size_t i = 0; i < NAME_BYTES; i++)
        bounded_text_add_c(&text, "x");
    bounded_text_add_c(&text, "\": \"a\"}}}");
    assert_false(facts_json_read(bounded_text_c(&text), text.length_bytes, &storage, &back, &err));
    assert_non_null(strstr(err.text, "\"slots\" must be an object whose keys"));
    bounded_text_done(&text);
    memset(&back, 0xff, sizeof back);
    assert_false(facts_json_read("[", 1, &storage, &back, &err));
    assert_true(back.view == NULL && back.wal.state == WAL_UNKNOWN); /* the previous contents are cleared */
}

static void broken_files_name_their_first_bad_value(void **state)
{
    static const struct {
        const char *text, *message;
    } rows[] = {
        {"", "invalid facts file: '[' or '{' expected"},
        {"{\"version\": 1,\n\n \"wal\" 3}", "(line 3)"},
        {"[1]", "not a JSON object"},
        {"{}", "\"version\" must be 1"},
        {"{\"version\": 2}", "\"version\" must be 1"},
        {"{\"version\": 1, \"wal\": \"eaten\"}", "\"wal\" must be one of: "},
        {"{\"version\": 1, \"wal\": 3}", "\"wal\" must be one of: "},
        {"{\"version\": 1, \"wal-cluster\": \"xyz\"}", "\"wal-cluster\" must be a hexadecimal ID"},
        {"{\"version\": 1, \"has-plan\": \"no\"}", "\"has-plan\" must be true or false"},
        {"{\"version\": 1, \"free-bytes\": 1.5}", "\"free-bytes\" must be an integer"},
        {"{\"version\": 1, \"file-permits\": [1]}", "\"file-permits\" must be a list of permits"},
        {"{\"version\": 1, \"file-permits\": \"start=a\"}", "\"file-permits\" must be a list of at most 16 permits"},
        {"{\"version\": 1, \"view\": []}", "\"view\" must be an object"},
        {"{\"version\": 1, \"record\": \"x\"}", "\"record\" must be an object"},
        {"{\"version\": 1, \"volume\": 7}", "\"volume\" must be an object"},
        {"{\"version\": 1, \"settings\": 7}", "\"settings\" must be an object"},
        {"{\"version\": 1, \"view\": {\"members\": {\"a\": 1}}}", "\"members\" must be a list of at most"},
        {"{\"version\": 1, \"view\": {\"members\": [7]}}", "\"members\" must be a list of objects"},
        {"{\"version\": 1, \"view\": {\"members\": [{\"peer-urls\": \"x\"}]}}",
         "\"peer-urls\" must be a list of at most 8 URLs"},
        {"{\"version\": 1, \"view\": {\"endpoints\": [{\"state\": \"dead\"}]}}", "\"state\" must be one of: "},
        {"{\"version\": 1, \"record\": {\"slots\": []}}", "\"slots\" must be an object"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct usher_error err = {.text = ""};
        if (facts_json_read(rows[i].text, strlen(rows[i].text), &storage, &back, &err) ||
            strstr(err.text, rows[i].message) == NULL)
            fail_msg("%s: \"%s\"", rows[i].text, err.text);
    }
}

/* A typical file that is truncated or corrupted at any position is either parsed or rejected. The sanitizers detect
 * memory errors. */
static void corrupt_files_are_parsed_safely(void **state)
{
    struct usher_error err = {.text = ""};
    struct bench *bench = bench_new();
    struct bounded_text text;

    (void)state;
    fill(bench);
    bounded_text_init(&text, 1 << 20);
    assert_true(facts_json_write(&bench->facts, &text, &err));
    for (size_t i = 0; i + 1 < text.length_bytes; i += 3) { /* only the final newline is optional */
        static const char odd[] = "{}[]\",:0x";
        char kept = text.data[i];
        if (facts_json_read(text.data, i, &storage, &back, &err))
            fail_msg("cut at %zu", i);
        text.data[i] = odd[i % (sizeof odd - 1)];
        if (facts_json_read(text.data, text.length_bytes, &storage, &back, &err))
            (void)join_decide(&back);
        text.data[i] = kept;
    }
    bounded_text_done(&text);
    free(bench);
}

static void the_status_that_decisions_use_is_saved(void **state)
{
    static struct cluster_view view = {
        .live = LIVE_REACHABLE,
        .cluster = {1},
        .endpoint_count = 1,
        .endpoints = {
            {.state = ENDPOINT_SERVING, .cluster = {1}, .raft_index = 5, .has_quorum = true, .no_space = {1, {{7}}}}}};
    static const struct join_facts facts = {.view = &view, .database.applied_index = 9};

    (void)state;
    read_back(&facts);
    assert_true(join_cluster_is_older(&back));
    assert_true(back.view->endpoints[0].has_quorum);
    assert_int_equal(back.view->endpoints[0].no_space.count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(zeroed_facts_stay_unknown),
        cmocka_unit_test(full_facts_survive_a_round_trip),
        cmocka_unit_test(invalid_utf8_drops_no_endpoint),
        cmocka_unit_test(a_long_slot_name_is_not_truncated),
        cmocka_unit_test(broken_files_name_their_first_bad_value),
        cmocka_unit_test(corrupt_files_are_parsed_safely),
        cmocka_unit_test(the_status_that_decisions_use_is_saved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
