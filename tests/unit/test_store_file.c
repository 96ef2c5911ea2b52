/* Snapshots in a directory: atomic writes, finding the newest, fetching and pruning. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <openssl/sha.h>

#include "bolt_bench.h"
#include "scratch.h"
#include "usher/store/store.h"

static const struct store_limits limits = {.deadline = {INT64_MAX}};
static struct usher_error err;
static char *const environment[] = {NULL};

static struct store *open_store(const char *format, void **state)
{
    struct settings *settings = calloc(1, sizeof *settings);
    struct store *store = NULL;
    char text[STORE_TEXT_BYTES];

    snprintf(text, sizeof text, "file:%s%s", (char *)*state, format);
    if (!store_open(text, settings, environment, &store, &err))
        fail_msg("%s", err.text);
    free(settings);
    return store;
}

/* Writes a snapshot with the checksum that etcd appends. Commits it only if `is_kept`. */
static bool write_one(struct store *store, uint64_t time, uint64_t cluster, const char *keys, bool is_kept)
{
    const struct snapshot_name name = {time, 7, {cluster}, SNAPSHOT_PLAIN};
    unsigned char sum[SHA256_DIGEST_LENGTH];
    uint8_t pages[BOLT_BYTES] = {0};
    bool is_done;

    bolt_give_text(pages, "meta", "keys", keys);
    SHA256(pages, sizeof pages, sum);
    err = (struct usher_error){0};
    is_done = store_write_begin(store, &name, sizeof pages + sizeof sum, &limits, &err) &&
              store_write_add(store, pages, sizeof pages, &err) && store_write_add(store, sum, sizeof sum, &err) &&
              is_kept && store_write_commit(store, &err);
    store_write_end(store);
    return is_done;
}

static void the_newest_snapshot_is_fetched(void **state)
{
    struct store *store = open_store("", state);
    const char *copy = scratch_path("%s/copy", (char *)*state);
    char found[STORE_TEXT_BYTES], text[BOLT_BYTES + 64];

    assert_false(store_fetch(store, &limits, copy, &err));
    assert_non_null(strstr(err.text, "there is no snapshot in file:/"));
    assert_true(write_one(store, 20261231000002, 1, "second", true));
    assert_true(write_one(store, 20261231000001, 1, "first", true));
    assert_false(write_one(store, 20261231000003, 1, "third", false));
    assert_int_equal(
        scratch_mode(scratch_path("%s/etcd-20261231T000001Z-7-0000000000000001.db", (char *)*state)) & 0777, 0600);
    assert_true(store_find_newest(store, &limits, found, &err));
    assert_non_null(strstr(found, "/etcd-20261231T000002Z-7-0000000000000001.db"));
    if (!store_fetch(store, &limits, copy, &err))
        fail_msg("%s", err.text);
    assert_string_equal(store_fetched(store), found);
    assert_int_equal(scratch_read(copy, text, sizeof text), BOLT_BYTES + 32);
    assert_non_null(memmem(text, BOLT_BYTES, "second", 6));
    store_close(store);
}

static void an_existing_file_is_not_overwritten(void **state)
{
    struct store *store = open_store("/x.db", state);

    assert_true(write_one(store, 20261231000001, 1, "first", true));
    assert_false(write_one(store, 20261231000002, 1, "second", true));
    assert_non_null(strstr(err.text, "already exists"));
    store_close(store);
}

static void an_incomplete_snapshot_is_not_fetched(void **state)
{
    struct store *store = open_store("/x.db", state);
    const char *copy = scratch_path("%s/copy", (char *)*state);

    scratch_write(copy, "old", 3);
    scratch_write(scratch_path("%s/x.db", (char *)*state), "a database without the 32 bytes that belong behind it", 53);
    assert_false(store_fetch(store, &limits, copy, &err));
    assert_non_null(strstr(err.text, "/x.db is no whole snapshot"));
    scratch_write(scratch_path("%s/x.db", (char *)*state), "", 0);
    assert_false(store_fetch(store, &limits, copy, &err));
    assert_int_equal(scratch_mode(copy) & 0777, 0644);
    store_close(store);
}

/* For example, a name that was passed to `etcdctl snapshot save`. */
static void a_file_may_have_any_name(void **state)
{
    struct store *store = open_store("/x.db", state);
    const char *copy = scratch_path("%s/copy", (char *)*state);

    assert_true(write_one(store, 20261231000001, 1, "keys", true));
    store_close(store);
    assert_int_equal(rename(scratch_path("%s/x.db", (char *)*state), scratch_path("%s/of-monday", (char *)*state)), 0);
    store = open_store("/of-monday", state);
    assert_true(store_fetch(store, &limits, copy, &err));
    assert_true(scratch_exists(copy));
    assert_false(write_one(store, 20261231000002, 1, "keys", true));
    store_close(store);
}

static void two_clusters_in_one_location_are_refused(void **state)
{
    struct store *store = open_store("", state);

    assert_true(write_one(store, 20261231000001, 1, "mine", true));
    assert_true(write_one(store, 20261231000002, 2, "yours", true));
    assert_true(write_one(store, 20261231000003, 1, "mine", true));
    assert_false(store_fetch(store, &limits, scratch_path("%s/copy", (char *)*state), &err));
    assert_int_equal(err.exit, USHER_EXIT_REFUSED);
    assert_non_null(strstr(err.text, "two clusters write their snapshots to the same backup location"));
    assert_non_null(strstr(err.text, "T000002Z-7-0000000000000002.db"));
    store_close(store);
}

static void only_this_clusters_snapshots_are_pruned(void **state)
{
    struct store *store = open_store("", state);

    scratch_write(scratch_path("%s/before.db", (char *)*state), "x", 1);
    for (uint64_t i = 1; i <= 5; i++)
        assert_true(write_one(store, 20261231000000 + i, i == 2 ? 2 : 1, "keys", true));
    assert_true(store_prune(store, &(struct snapshot_retention){0, {20261231000005, 7, {1}}, NULL, false}, &err));
    assert_int_equal(scratch_count(*state, ""), 6);
    assert_true(store_prune(store, &(struct snapshot_retention){2, {20261231000005, 7, {1}}, NULL, false}, &err));
    assert_int_equal(scratch_count(*state, ""), 4);
    assert_true(scratch_exists(scratch_path("%s/before.db", (char *)*state)));
    assert_true(scratch_exists(scratch_path("%s/etcd-20261231T000002Z-7-0000000000000002.db", (char *)*state)));
    assert_true(scratch_exists(scratch_path("%s/etcd-20261231T000004Z-7-0000000000000001.db", (char *)*state)));
    store_close(store);
}

static void a_missing_directory_is_not_created(void **state)
{
    struct store *store = open_store("/not-mounted", state);

    assert_false(write_one(store, 20261231000001, 1, "keys", true));
    assert_non_null(strstr(err.text, "cannot be used as a directory. Seen: No such file or directory. Next: mount"));
    assert_int_equal(scratch_count(*state, ""), 0);
    store_close(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_newest_snapshot_is_fetched, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(an_existing_file_is_not_overwritten, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(an_incomplete_snapshot_is_not_fetched, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_file_may_have_any_name, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(two_clusters_in_one_location_are_refused, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(only_this_clusters_snapshots_are_pruned, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_missing_directory_is_not_created, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
