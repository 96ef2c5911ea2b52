/* Snapshots in a directory: atomic writes, finding the newest, fetching and pruning. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>
#include <openssl/sha.h>

#include "backup/continuous/segment.h"
#include "bolt_bench.h"
#include "scratch.h"
#include "usher/backup/store/store.h"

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
    const struct snapshot_name name = {time, 7, {cluster}, .encoding = SNAPSHOT_PLAIN};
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
    assert_non_null(strstr(err.text, "/x.db is truncated or corrupt"));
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
    assert_non_null(strstr(err.text, "--from-cluster"));
    assert_non_null(strstr(err.text, "cluster 2 "));
    store_close(store);
}

static void only_this_clusters_snapshots_are_pruned(void **state)
{
    struct store *store = open_store("", state);

    scratch_write(scratch_path("%s/before.db", (char *)*state), "x", 1);
    for (uint64_t i = 1; i <= 5; i++)
        assert_true(write_one(store, 20261231000000 + i, i == 2 ? 2 : 1, "keys", true));
    assert_true(store_prune(
        store, &(struct snapshot_retention){.verified = {20261231000005, 7, {1}, .encoding = SNAPSHOT_PLAIN}}, &limits,
        &err));
    assert_int_equal(scratch_count(*state, ""), 6);
    assert_true(store_prune(
        store,
        &(struct snapshot_retention){.keep = 2, .verified = {20261231000005, 7, {1}, .encoding = SNAPSHOT_PLAIN}},
        &limits, &err));
    assert_int_equal(scratch_count(*state, ""), 4);
    assert_true(scratch_exists(scratch_path("%s/before.db", (char *)*state)));
    assert_true(scratch_exists(scratch_path("%s/etcd-20261231T000002Z-7-0000000000000002.db", (char *)*state)));
    assert_true(scratch_exists(scratch_path("%s/etcd-20261231T000004Z-7-0000000000000001.db", (char *)*state)));
    store_close(store);
}

static void add_snapshot(void **state, struct snapshot_name name)
{
    char text[SNAPSHOT_NAME_BYTES];

    snapshot_name_write(&name, text);
    scratch_write(scratch_path("%s/%s", (char *)*state, text), "x", 1);
}

static const char *folder_of(void **state, uint64_t cluster)
{
    char text[SEGMENT_NAME_BYTES];

    segment_folder_write((struct cluster_id){cluster}, text);
    return scratch_path("%s/%s", (char *)*state, text);
}

/* Adds the segments of the revisions 1 to 10, 11 to 20, 21 to 30 and 31 to 40. */
static void add_segments(void **state, uint64_t cluster)
{
    char text[SEGMENT_NAME_BYTES];

    assert_int_equal(mkdir(folder_of(state, cluster), 0700), 0);
    for (uint64_t last = 10; last <= 40; last += 10) {
        segment_name_write(
            &(struct segment_name){.first = last - 9, .last = last, .time = 20261201000000, .is_encrypted = last == 10},
            text);
        scratch_write(scratch_path("%s/%s", folder_of(state, cluster), text), "x", 1);
    }
}

/* Cluster 1 has replaced cluster 2, from that cluster's last snapshot. Cluster 3 is unrelated. */
static void segments_are_pruned_with_their_snapshots(void **state)
{
    static const struct set_record record = {
        .state = RECORD_CLUSTER,
        .cluster = {1},
        .replaced_count = 1,
        .replaced = {{2}},
        .restore = {.replaces = {2}, .revision = 25, .location = "file:/etcd-0000000000000002.db.gz.age"}};
    struct snapshot_retention retention = {
        .keep = 2, .verified = {20261203000000, 30, {1}, .encoding = SNAPSHOT_PLAIN}, .record = &record};
    struct store *store = open_store("", state);

    for (uint64_t cluster = 1; cluster <= 3; cluster++)
        add_segments(state, cluster);
    scratch_write(scratch_path("%s/notes.txt", folder_of(state, 1)), "x", 1);
    add_snapshot(state, (struct snapshot_name){20261101000000, 35, {3}, .encoding = SNAPSHOT_PLAIN});
    add_snapshot(state, (struct snapshot_name){20261201000000, 5, {2}, .encoding = SNAPSHOT_PLAIN});
    add_snapshot(state, (struct snapshot_name){20261201000001, 25, {2}, .encoding = SNAPSHOT_AGE});
    add_snapshot(state, (struct snapshot_name){20261202000000, 15, {1}, .encoding = SNAPSHOT_GZIP});
    add_snapshot(state, (struct snapshot_name){20261203000000, 30, {1}, .encoding = SNAPSHOT_AGE});
    /* The restore gave up the revisions 26 to 40, so their snapshot is held, in place of an older one of cluster 1. */
    assert_true(store_prune(store, &retention, &limits, &err));
    assert_int_equal(scratch_count(*state, "etcd-"), 3);
    assert_int_equal(scratch_count(folder_of(state, 1), ""), 3);
    assert_int_equal(scratch_count(folder_of(state, 2), ""), 2);

    retention.verified = (struct snapshot_name){20261210000000, 40, {1}, .encoding = SNAPSHOT_PLAIN};
    add_snapshot(state, retention.verified);
    assert_true(store_prune(store, &retention, &limits, &err));
    assert_int_equal(scratch_count(folder_of(state, 1), ""), 3);
    assert_false(scratch_exists(folder_of(state, 2)));
    assert_int_equal(scratch_count(folder_of(state, 3), ""), 4);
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
        cmocka_unit_test_setup_teardown(segments_are_pruned_with_their_snapshots, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_missing_directory_is_not_created, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
