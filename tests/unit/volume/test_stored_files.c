/* Files written by the first release are still read completely: version 1 of usher.json from a bootstrap member and
 * from a member that left, and version 1 of their set record. They are in tests/unit/stored, written by commit 3783b3c
 * with etcd 3.4. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "scratch.h"
#include "usher/record/record_json.h"
#include "usher/volume/state_file.h"

enum { FILE_BYTES = 4096 };
static const uint64_t cluster = 0x31a8285173c164f2, bootstrapper = 0x46c5ec7796cb4e7a, joiner = 0xf1ebfb0421c180c2;

static size_t read_stored(const char *name, char text[FILE_BYTES])
{
    scratch_read(scratch_path("%s/unit/stored/%s", USHER_TESTS_DIR, name), text, FILE_BYTES);
    assert_true(text[0] == '{');
    return strlen(text);
}

static void open_state_file(const char *folder, const char *name, struct state_file *out)
{
    char text[FILE_BYTES];
    struct usher_error err = {0};
    size_t length = read_stored(name, text);

    scratch_write(scratch_path("%s/usher.json", folder), text, length);
    assert_int_equal(state_file_read(folder, out, &err), STATE_FILE_READ);
    assert_int_equal(out->cluster.value, cluster);
    assert_true(out->was_voter);
    assert_int_equal(out->voter_count, 2);
    assert_int_equal(out->voters[0].value, bootstrapper);
    assert_int_equal(out->endpoint_count, 1);
}

static void the_state_file_of_a_bootstrap_member_is_read(void **state)
{
    struct state_file file = {0};

    open_state_file(*state, "founder.json", &file);
    assert_string_equal(file.slot, "a");
    assert_string_equal(file.nonce, "4e49f66b2bad0d77399e7e5ab7fbef9d");
    assert_true(file.nonce_was_used);
    assert_string_equal(file.endpoints[0], "http://127.95.0.2:2379");
}

static void the_state_file_of_a_member_that_left_is_read(void **state)
{
    struct state_file file = {0};

    open_state_file(*state, "left.json", &file);
    assert_string_equal(file.slot, "b");
    assert_int_equal(file.left.cluster.value, cluster);
    assert_int_equal(file.left.member.value, joiner);
    assert_int_equal(file.join_record.member.value, joiner);
}

static void the_set_record_is_read(void **state)
{
    static struct set_record record;
    char text[FILE_BYTES];
    struct usher_error err = {0};
    size_t length = read_stored("record.json", text);

    (void)state;
    assert_true(record_json_read(text, length, &record, &err));
    assert_int_equal(record.state, RECORD_CLUSTER);
    assert_int_equal(record.cluster.value, cluster);
    assert_int_equal(set_record_slot(&record, "a").value, bootstrapper);
    assert_int_equal(set_record_slot(&record, "b").value, joiner);
    assert_int_equal(record.endpoint_count, 2);
    assert_string_equal(record.claim.slot, "a");
    assert_false(record.has_migrated_away);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_state_file_of_a_bootstrap_member_is_read, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(the_state_file_of_a_member_that_left_is_read, scratch_make, scratch_remove),
        cmocka_unit_test(the_set_record_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
