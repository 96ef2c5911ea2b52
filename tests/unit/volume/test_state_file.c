/* The member state file, usher.json: it is either read back completely or reported as unreadable. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "scratch.h"
#include "usher/volume/state_file.h"

static struct state_file written, read_back;

static void fill(void)
{
    memset(&written, 0, sizeof written);
    snprintf(written.pod_namespace, sizeof written.pod_namespace, "ns");
    snprintf(written.slot, sizeof written.slot, "etcd-\xc3\xa4-\"1\"");
    snprintf(written.nonce, sizeof written.nonce, "0123456789abcdef0123456789abcdef");
    written.join_record.cluster.value = written.left.cluster.value = UINT64_MAX;
    written.join_record.member.value = 1;
    written.left.member.value = 0x8000000000000000;
    written.cluster.value = 0xc1;
    written.nonce_was_used = written.was_voter = true;
    for (size_t i = 0; i < REMEMBERED_MAX; i++)
        snprintf(written.endpoints[written.endpoint_count++], URL_BYTES, "http://e%zu:2379", i);
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        snprintf(written.voter_urls[i], URL_BYTES, "http://p%zu:2380", i);
        written.voters[written.voter_count++].value = i + 1;
    }
    for (size_t i = 0; i < MEMBER_URLS_MAX; i++)
        snprintf(written.registered.url[written.registered.count++], URL_BYTES, "https://p%zu:2380", i);
}

static void the_state_survives_a_round_trip(void **state)
{
    struct usher_error err = {0};

    fill();
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_ABSENT);
    assert_true(state_file_write(*state, &written, &err));
    assert_int_equal(scratch_mode(scratch_path("%s/usher.json", (const char *)*state)), 0640);
    memset(&read_back, 0, sizeof read_back);
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_READ);
    assert_memory_equal(&read_back, &written, sizeof written);
    memset(&written, 0, sizeof written); /* nothing known yet */
    assert_true(state_file_write(*state, &written, &err));
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_READ);
    assert_memory_equal(&read_back, &written, sizeof written);
}

static void an_invalid_state_is_not_written(void **state)
{
    struct usher_error err = {0};

    fill();
    assert_true(state_file_write(*state, &written, &err));
    snprintf(written.slot, sizeof written.slot, "\xff");
    assert_false(state_file_write(*state, &written, &err));
    assert_non_null(strstr(err.text, "UTF-8"));
    fill();
    snprintf(written.endpoints[3], URL_BYTES, "\xff");
    assert_false(state_file_write(*state, &written, &err)); /* the endpoint is not silently omitted */
    fill();
    written.left.cluster.value = 0;
    assert_false(state_file_write(*state, &written, &err)); /* an incomplete marker could not be read back */
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_READ);
    fill();
    assert_memory_equal(&read_back, &written, sizeof written);
    assert_false(state_file_write(scratch_path("%s/absent", (const char *)*state), &written, &err));
    assert_non_null(strstr(err.text, "write permission on the data directory"));
    assert_int_equal(err.exit, USHER_EXIT_FAILED);
}

static void a_damaged_file_is_unreadable_never_absent(void **state)
{
    static const struct {
        const char *text, *message;
    } rows[] = {
        {"", "usher.json is not a valid JSON object"},
        {"{\"version\": 1", "usher.json is not a valid JSON object"},
        {"[]", "usher.json is not a valid JSON object: found another"},
        {"{}", "unsupported format version"},
        {"{\"version\": 2}", "unsupported format version"},
        {"{\"version\": \"1\"}", "unsupported format version"},
        {"{\"version\": 1, \"version\": 1}", "usher.json is not a valid JSON object: duplicate"},
        {"{\"version\": 1, \"slot\": 7}", "invalid value"},
        {"{\"version\": 1, \"slot\": null}", "invalid value"},
        {"{\"version\": 1, \"nonce\": \"0123456789abcdef0123456789abcdef0\"}", "invalid value"},
        {"{\"version\": 1, \"cluster-id\": \"0\"}", "invalid value"},
        {"{\"version\": 1, \"cluster-id\": 12}", "invalid value"},
        {"{\"version\": 1, \"join-record\": 5}", "invalid value"},
        {"{\"version\": 1, \"left\": \"abc\"}", "invalid value"},
        {"{\"version\": 1, \"left\": {\"member-id\": \"x\"}}", "invalid value"},
        {"{\"version\": 1, \"left\": {}}", "invalid value"},
        {"{\"version\": 1, \"left\": {\"member-id\": \"1\"}}", "invalid value"},
        {"{\"version\": 1, \"left\": {\"cluster-id\": \"1\"}}", "invalid value"},
        {"{\"version\": 1, \"join-record\": {\"cluster-id\": \"1\"}}", "invalid value"},
        {"{\"version\": 1, \"nonce-used\": \"true\"}", "invalid value"},
        {"{\"version\": 1, \"was-voter\": 1}", "invalid value"},
        {"{\"version\": 1, \"endpoints\": \"http://a:1\"}", "invalid value"},
        {"{\"version\": 1, \"peer-urls\": \"http://a:1\"}", "invalid value"},
        {"{\"version\": 1, \"peer-urls\": [1]}", "invalid value"},
        {"{\"version\": 1, \"endpoints\": [1]}", "invalid value"},
        {"{\"version\": 1, \"voters\": {\"a\": \"1\"}}", "invalid value"},
        {"{\"version\": 1, \"voters\": [\"0\"]}", "invalid value"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct usher_error err = {.text = ""};
        fill();
        read_back = written;
        scratch_write(scratch_path("%s/usher.json", (const char *)*state), rows[i].text, strlen(rows[i].text));
        if (state_file_read(*state, &read_back, &err) != STATE_FILE_UNREADABLE ||
            strstr(err.text, rows[i].message) == NULL)
            fail_msg("%s: \"%s\"", rows[i].text, err.text);
        assert_memory_equal(&read_back, &written, sizeof written);
    }
}

/* After a rollback, the file that the newer etcd-usher wrote is preserved for the next upgrade. */
static void a_file_of_a_newer_version_is_preserved(void **state)
{
    static const char newer[] = "{\"version\": 2, \"left\": {}}";
    struct usher_error err = {0};
    char kept[512], text[64] = "";
    FILE *file;

    fill();
    scratch_write(scratch_path("%s/usher.json", (const char *)*state), newer, strlen(newer));
    assert_true(state_file_preserve(*state, kept, sizeof kept, &err));
    assert_string_equal(strrchr(kept, '/'), "/usher.json.kept-1");
    assert_true(state_file_write(*state, &written, &err));
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_READ);
    file = fopen(kept, "re");
    assert_true(file != NULL && fgets(text, sizeof text, file) != NULL);
    fclose(file);
    assert_string_equal(text, newer);
    assert_true(state_file_preserve(*state, kept, sizeof kept, &err));
    assert_string_equal(strrchr(kept, '/'), "/usher.json.kept-2");
}

static void unknown_keys_are_ignored_and_the_size_is_limited(void **state)
{
    static const char text[] = "{\"version\": 1, \"later\": {\"x\": [1]}, \"slot\": \"s\"}";
    const char *path = scratch_path("%s/usher.json", (const char *)*state);
    struct usher_error err = {0};
    char *large = calloc(1, 100000);

    assert_non_null(large);
    scratch_write(path, text, sizeof text - 1);
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_READ);
    assert_string_equal(read_back.slot, "s");
    memset(large, ' ', 100000);
    scratch_write(path, large, 100000);
    free(large);
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_UNREADABLE);
    assert_non_null(strstr(err.text, "usher.json is larger than 65536 bytes"));
    unlink(path);
    scratch_mkdir(path);
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_UNREADABLE);
}

/* As written by the version that did not yet store the peer URLs. */
static void a_file_of_an_older_version_is_read(void **state)
{
    static const char text[] =
        "{\n  \"version\": 1,\n  \"namespace\": \"ns\",\n  \"slot\": \"etcd-0\",\n  \"nonce-used\": true,\n  "
        "\"was-voter\": true,\n"
        "  \"cluster-id\": \"c1\",\n  \"join-record\": {\"cluster-id\": \"c1\", \"member-id\": \"a1\"},\n"
        "  \"endpoints\": [\"http://b:2379\"],\n  \"voters\": [\"a1\", \"a2\"]\n}";
    struct usher_error err = {0};

    scratch_write(scratch_path("%s/usher.json", (const char *)*state), text, sizeof text - 1);
    assert_int_equal(state_file_read(*state, &read_back, &err), STATE_FILE_READ);
    assert_true(read_back.was_voter && read_back.nonce_was_used && read_back.cluster.value == 0xc1 &&
                read_back.join_record.member.value == 0xa1);
    assert_true(read_back.endpoint_count == 1 && read_back.voter_count == 2 && read_back.voters[1].value == 0xa2 &&
                read_back.registered.count == 0);
    assert_true(read_back.voter_urls[0][0] == '\0' && read_back.voter_urls[1][0] == '\0');
    assert_string_equal(read_back.endpoints[0], "http://b:2379");
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, scratch_make, scratch_remove)
int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(the_state_survives_a_round_trip),           ROW(an_invalid_state_is_not_written),
        ROW(a_damaged_file_is_unreadable_never_absent), ROW(a_file_of_an_older_version_is_read),
        ROW(a_file_of_a_newer_version_is_preserved),    ROW(unknown_keys_are_ignored_and_the_size_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
