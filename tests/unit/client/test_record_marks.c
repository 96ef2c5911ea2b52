/* The set record's markers for slots and for a migration, and its last snapshot. They survive a round trip through a
 * JSON file and through a ConfigMap, whose values are strings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "usher/client/kube/kube_record.h"
#include "usher/record/record_json.h"

static struct set_record record, back;

static void through_a_file(void)
{
    struct usher_error err = {0};
    struct bounded_text text;

    bounded_text_init(&text, 65536);
    assert_true(record_json_write(&record, NULL, 0, &text, &err));
    assert_true(record_json_read(bounded_text_c(&text), text.length_bytes, &back, &err));
    bounded_text_done(&text);
}

/* The ConfigMap is reused, to check that no earlier value survives. */
static void through_a_config_map(void)
{
    static json_t *map;
    struct usher_error err = {0};

    if (map == NULL)
        map = json_loads("{\"kind\":\"ConfigMap\",\"metadata\":{\"resourceVersion\":\"7\"}}", 0, NULL);
    assert_true(kube_record_onto_json(&record, map, &err));
    assert_true(kube_record_from_json(map, &back, &err));
}

static void markers_survive_a_round_trip(void **state)
{
    static void (*const round_trips[])(void) = {through_a_file, through_a_config_map};

    (void)state;
    record.state = RECORD_EMPTY;
    assert_true(set_record_adopt(&record, (struct cluster_id){0xc1}, "etcd-0", (struct member_id){0xa0}, NULL));
    assert_true(set_record_adopt(&record, (struct cluster_id){0xc1}, "etcd-1", (struct member_id){0xa1}, NULL));
    for (size_t store = 0; store < 2; store++)
        for (unsigned pass = 0; pass < 3; pass++) {
            bool is_marked = pass == 1;
            record.slots[0].has_left = record.slots[1].is_empty = record.has_others = is_marked;
            record.slots[1].has_left = record.has_migrated_away = pass == 1 && store == 1;
            round_trips[store]();
            assert_int_equal(back.slots[0].has_left, is_marked);
            assert_int_equal(back.slots[1].is_empty, is_marked);
            assert_int_equal(back.has_migrated_away, record.has_migrated_away);
            assert_int_equal(back.has_others, is_marked);
            assert_false(back.slots[0].is_empty || back.slots[1].has_left != record.slots[1].has_left);
        }
}

static bool parses(const char *text)
{
    struct usher_error err = {0};
    return record_json_read(text, strlen(text), &back, &err);
}

/* etcd-usher was rolled back to a version without markers, and etcd-1 rejoined during that time. Then the first volume
 * was lost. */
static void a_marker_applies_only_to_the_member_it_was_set_for(void **state)
{
    static const char *const marks = "\"left\":[\"etcd-0\"],\"empty\":[\"etcd-1\",\"etcd-2\"],\"moved-away\":\"true\"";
    static const struct {
        const char *slots, *marked;
        bool has_left, is_empty, has_migrated_away;
        size_t slot_count;
    } cases[] = {
        {"{\"etcd-0\":\"a0\",\"etcd-1\":\"a1\"}", "{\"etcd-0\":\"a0\",\"etcd-1\":\"a1\",\"etcd-2\":\"\"}", true, true,
         false, 3},
        {"{\"etcd-0\":\"b0\",\"etcd-1\":\"b1\"}", "{\"etcd-0\":\"a0\",\"etcd-1\":\"a1\"}", false, false, false, 2},
        {"{\"etcd-0\":\"a0\"}", "{\"etcd-0\":\"a0\"}", true, false, true, 1},
        {"{\"etcd-0\":\"a0\",\"etcd-1\":\"a1\"}", "\"\"", true, true, true, 3}, /* as 0.1 wrote it */
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[512];
        snprintf(text, sizeof text, "{\"cluster-id\":\"c1\",\"slots\":%s,\"marked\":%s,%s}", cases[i].slots,
                 cases[i].marked, marks);
        assert_true(parses(text));
        assert_int_equal(back.slot_count, cases[i].slot_count);
        assert_int_equal(back.slots[0].has_left, cases[i].has_left);
        assert_int_equal(back.slot_count > 1 && back.slots[1].is_empty, cases[i].is_empty);
        assert_int_equal(back.has_migrated_away, cases[i].has_migrated_away);
    }
    assert_false(parses("{\"marked\":[]}"));
    assert_false(parses("{\"marked\":7}"));
}

static void markers_of_the_wrong_type_are_rejected(void **state)
{
    (void)state;
    assert_true(parses("{\"cluster-id\":\"c1\",\"slots\":{\"etcd-0\":\"a0\"}}") && !back.has_migrated_away &&
                !back.slots[0].has_left);
    assert_true(
        parses("{\"slots\":{\"etcd-0\":\"a0\"},\"left\":[\"etcd-0\",\"etcd-9\"],\"empty\":\"\",\"moved-away\":true}"));
    assert_true(back.has_migrated_away && back.slots[0].has_left);
    assert_int_equal(back.slot_count, 1);
    assert_true(parses("{\"slots\":{\"etcd-0\":\"a0\"},\"empty\":[\"etcd-1\"]}") && back.slot_count == 2);
    assert_true(back.slots[1].is_empty && back.slots[1].id.value == 0 && strcmp(back.slots[1].name, "etcd-1") == 0);
    assert_true(parses("{\"moved-away\":\"true\",\"empty\":null}") && back.has_migrated_away);
    assert_false(parses("{\"moved-away\":\"yes\"}"));
    assert_false(parses("{\"moved-away\":1}"));
    assert_true(parses("{\"others\":\"true\"}") && back.has_others);
    assert_false(parses("{\"others\":\"some\"}"));
    assert_false(parses("{\"left\":[1]}"));
    assert_false(parses("{\"left\":\"etcd-0\"}"));
    assert_false(parses("{\"empty\":{\"etcd-0\":true}}"));
}

static void the_last_snapshot_survives_a_round_trip(void **state)
{
    static void (*const round_trips[])(void) = {through_a_file, through_a_config_map};
    const struct taken_snapshot taken = {.at_s = 1797801027,
                                         .revision = 4711,
                                         .bytes = 20512,
                                         .cluster = {0xc1},
                                         .member = {0xa1},
                                         .sha256 = "5ece",
                                         .location = "s3://backups/etcd/etcd-20261220T211027Z-4711-c1.db"};

    (void)state;
    record = (struct set_record){.cluster = {0xc1}};
    set_record_update_state(&record);
    assert_true(set_record_note_snapshot(&record, &taken));
    for (size_t store = 0; store < 2; store++) {
        back.snapshot = (struct taken_snapshot){0};
        round_trips[store]();
        assert_int_equal(back.snapshot.at_s, taken.at_s);
        assert_int_equal(back.snapshot.revision, taken.revision);
        assert_int_equal(back.snapshot.bytes, taken.bytes);
        assert_int_equal(back.snapshot.cluster.value, taken.cluster.value);
        assert_int_equal(back.snapshot.member.value, taken.member.value);
        assert_string_equal(back.snapshot.sha256, taken.sha256);
        assert_string_equal(back.snapshot.location, taken.location);
    }
    record.cluster.value = 0xc2;
    assert_false(set_record_note_snapshot(&record, &taken));
}

/* No membership decision depends on the snapshot entry, so an invalid entry does not make the record unreadable. */
static void an_invalid_snapshot_entry_is_ignored(void **state)
{
    static const char *const values[] = {
        "7",
        "\"\"",
        "\"none\"",
        "[]",
        "{}",
        "{\"time\":\"yesterday\",\"place\":\"file:/x\"}",
        "{\"time\":\"2026-12-20T21:10:27Z\"}",
        "{\"time\":\"2026-12-20T21:10:27Z\",\"place\":\"file:/x\",\"revision\":\"4\"}",
        "{\"time\":\"2026-12-20T21:10:27Z\",\"place\":\"file:/x\",\"member\":\"etcd-0\"}",
    };

    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        char text[512];
        snprintf(text, sizeof text, "{\"cluster-id\":\"c1\",\"snapshot\":%s}", values[i]);
        if (!parses(text) || back.state != RECORD_CLUSTER || back.snapshot.at_s != 0)
            fail_msg("%s", values[i]);
    }
}

static void without_the_key_others_the_client_urls_are_counted(void **state)
{
    static const struct {
        const char *more;
        bool has_others;
    } rows[] = {
        {"\"endpoints\":[\"a\",\"b\"]", false},
        {"\"endpoints\":[\"a\",\"b\",\"c\"]", true},
        {"\"endpoints\":[\"a\",\"b\"],\"left\":[\"p1\"]", true},
        {"\"endpoints\":[\"a\",\"b\",\"c\"],\"empty\":[\"p2\"]", true},
        {"\"endpoints\":[\"a\",\"b\",\"c\"],\"others\":\"false\"", false},
    };
    struct usher_error err = {0};
    char text[256];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(text, sizeof text, "{\"slots\":{\"p0\":\"a0\",\"p1\":\"a1\"},%s}", rows[i].more);
        assert_true(record_json_read(text, strlen(text), &back, &err));
        assert_int_equal(back.has_others, rows[i].has_others);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(markers_survive_a_round_trip),
        cmocka_unit_test(a_marker_applies_only_to_the_member_it_was_set_for),
        cmocka_unit_test(markers_of_the_wrong_type_are_rejected),
        cmocka_unit_test(the_last_snapshot_survives_a_round_trip),
        cmocka_unit_test(without_the_key_others_the_client_urls_are_counted),
        cmocka_unit_test(an_invalid_snapshot_entry_is_ignored),
    };
    return cmocka_run_group_tests_name("record_marks", tests, NULL, NULL);
}
