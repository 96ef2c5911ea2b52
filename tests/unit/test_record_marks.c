/* What the record notes of its slots and of a move: there and back through a file's JSON and through a ConfigMap, whose
 * values are text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "usher/kube/kube_record.h"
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

/* The same ConfigMap each time: what stood there before must not shine through. */
static void through_a_config_map(void)
{
    static json_t *map;
    struct usher_error err = {0};

    if (map == NULL)
        map = json_loads("{\"kind\":\"ConfigMap\",\"metadata\":{\"resourceVersion\":\"7\"}}", 0, NULL);
    assert_true(kube_record_onto_json(&record, map, &err));
    assert_true(kube_record_from_json(map, &back, &err));
}

static void marks_come_back(void **state)
{
    static void (*const ways[])(void) = {through_a_file, through_a_config_map};

    (void)state;
    record.state = RECORD_EMPTY;
    assert_true(set_record_adopt(&record, (struct cluster_id){0xc1}, "etcd-0", (struct member_id){0xa0}, NULL));
    assert_true(set_record_adopt(&record, (struct cluster_id){0xc1}, "etcd-1", (struct member_id){0xa1}, NULL));
    for (size_t way = 0; way < 2; way++)
        for (unsigned turn = 0; turn < 3; turn++) {
            bool is_marked = turn == 1;
            record.slots[0].has_left = record.slots[1].is_empty = record.has_others = is_marked;
            record.slots[1].has_left = record.has_migrated_away = turn == 1 && way == 1;
            ways[way]();
            assert_int_equal(back.slots[0].has_left, is_marked);
            assert_int_equal(back.slots[1].is_empty, is_marked);
            assert_int_equal(back.has_migrated_away, record.has_migrated_away);
            assert_int_equal(back.has_others, is_marked);
            assert_false(back.slots[0].is_empty || back.slots[1].has_left != record.slots[1].has_left);
        }
}

static bool reads(const char *text)
{
    struct usher_error err = {0};
    return record_json_read(text, strlen(text), &back, &err);
}

/* etcd-usher was rolled back to a version that knows no marks, for as long as it took etcd-1 to join anew; then the
 * first volume was lost. */
static void a_mark_ends_with_its_member(void **state)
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
        assert_true(reads(text));
        assert_int_equal(back.slot_count, cases[i].slot_count);
        assert_int_equal(back.slots[0].has_left, cases[i].has_left);
        assert_int_equal(back.slot_count > 1 && back.slots[1].is_empty, cases[i].is_empty);
        assert_int_equal(back.has_migrated_away, cases[i].has_migrated_away);
    }
    assert_false(reads("{\"marked\":[]}"));
    assert_false(reads("{\"marked\":7}"));
}

static void marks_of_a_wrong_kind_are_refused(void **state)
{
    (void)state;
    assert_true(reads("{\"cluster-id\":\"c1\",\"slots\":{\"etcd-0\":\"a0\"}}") && !back.has_migrated_away &&
                !back.slots[0].has_left);
    assert_true(
        reads("{\"slots\":{\"etcd-0\":\"a0\"},\"left\":[\"etcd-0\",\"etcd-9\"],\"empty\":\"\",\"moved-away\":true}"));
    assert_true(back.has_migrated_away && back.slots[0].has_left);
    assert_int_equal(back.slot_count, 1);
    assert_true(reads("{\"slots\":{\"etcd-0\":\"a0\"},\"empty\":[\"etcd-1\"]}") && back.slot_count == 2);
    assert_true(back.slots[1].is_empty && back.slots[1].id.value == 0 && strcmp(back.slots[1].name, "etcd-1") == 0);
    assert_true(reads("{\"moved-away\":\"true\",\"empty\":null}") && back.has_migrated_away);
    assert_false(reads("{\"moved-away\":\"yes\"}"));
    assert_false(reads("{\"moved-away\":1}"));
    assert_true(reads("{\"others\":\"true\"}") && back.has_others);
    assert_false(reads("{\"others\":\"some\"}"));
    assert_false(reads("{\"left\":[1]}"));
    assert_false(reads("{\"left\":\"etcd-0\"}"));
    assert_false(reads("{\"empty\":{\"etcd-0\":true}}"));
}

static void the_last_snapshot_comes_back(void **state)
{
    static void (*const ways[])(void) = {through_a_file, through_a_config_map};
    const struct taken_snapshot taken = {.at_s = 1797801027,
                                         .revision = 4711,
                                         .bytes = 20512,
                                         .cluster = {0xc1},
                                         .member = {0xa1},
                                         .sha256 = "5ece",
                                         .place = "s3://backups/etcd/etcd-20261220T211027Z-4711-c1.db"};

    (void)state;
    record = (struct set_record){.cluster = {0xc1}};
    set_record_update_state(&record);
    assert_true(set_record_note_snapshot(&record, &taken));
    for (size_t way = 0; way < 2; way++) {
        back.snapshot = (struct taken_snapshot){0};
        ways[way]();
        assert_int_equal(back.snapshot.at_s, taken.at_s);
        assert_int_equal(back.snapshot.revision, taken.revision);
        assert_int_equal(back.snapshot.bytes, taken.bytes);
        assert_int_equal(back.snapshot.cluster.value, taken.cluster.value);
        assert_int_equal(back.snapshot.member.value, taken.member.value);
        assert_string_equal(back.snapshot.sha256, taken.sha256);
        assert_string_equal(back.snapshot.place, taken.place);
    }
    record.cluster.value = 0xc2;
    assert_false(set_record_note_snapshot(&record, &taken));
}

/* It speaks for no member and against none: whatever stands there, the record is read. */
static void a_garbled_snapshot_is_none(void **state)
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
        if (!reads(text) || back.state != RECORD_CLUSTER || back.snapshot.at_s != 0)
            fail_msg("%s", values[i]);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_come_back),
        cmocka_unit_test(a_mark_ends_with_its_member),
        cmocka_unit_test(marks_of_a_wrong_kind_are_refused),
        cmocka_unit_test(the_last_snapshot_comes_back),
        cmocka_unit_test(a_garbled_snapshot_is_none),
    };
    return cmocka_run_group_tests_name("record_marks", tests, NULL, NULL);
}
