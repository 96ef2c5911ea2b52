/* The fold on constructed histories. tests/cluster/test_fold.py compares its results with etcd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/fold/bolt_iterator.h"
#include "backup/fold/bolt_writer.h"
#include "scratch.h"
#include "usher/backup/fold/snapshot_history.h"
#include "usher/volume/mvcc_format.h"
#include "usher/volume/protobuf.h"
#include "usher/volume/snapshot_checksum.h"
#include "usher/volume/snapshot_file.h"

enum { TEXT_BYTES = 1024, VALUE_BYTES_MAX = 600 * 1000, RECORD_BYTES_MAX = VALUE_BYTES_MAX + 100, BUMP = 1 };

/* A list of these ends with revision 0. Version 0 is a delete, and the key BUMP is etcdutl's empty record. */
struct event {
    uint64_t revision, position;
    char key;
    uint64_t created, version, lease, ttl_s, value_bytes;
};

struct scene {
    const struct event *base, *later;
    uint64_t finished, scheduled, target;
    unsigned replays;
    bool kills;
    uint64_t unknown_ttls;
    struct history_cancel cancel;
    struct usher_error err;
};

static const struct event history[] = {
    {.revision = 2, .key = 'a', .created = 2, .version = 1},
    {.revision = 3, .key = 'b', .created = 3, .version = 1, .lease = 9},
    {.revision = 4, .key = 'a', .created = 2, .version = 2, .lease = 7},
    {.revision = 4, .position = 1, .key = 'c', .created = 4, .version = 1},
    {.revision = 5, .key = 'b'},
    {0},
};

#define PUT(revision, key, created, version)                                                                           \
    {                                                                                                                  \
        revision, 0, key, created, version, 0, 0, 0                                                                    \
    }
#define DELETE(revision, key) PUT(revision, key, 0, 0)
#define EVENTS(...) ((const struct event[]){__VA_ARGS__, {0}})
#define BYTES(text) ((struct byte_view){(const uint8_t *)(text), sizeof(text) - 1})

static char base_path[PATH_BYTES], out_path[PATH_BYTES];

static struct byte_view record_of(const struct event *event)
{
    static uint8_t record[RECORD_BYTES_MAX];
    size_t bytes = protobuf_write_field(record, FIELD_KEY, WIRE_BYTES, 1);

    record[bytes++] = (uint8_t)event->key;
    if (event->version > 0) {
        bytes += protobuf_write_field(record + bytes, FIELD_CREATE_REVISION, WIRE_VARINT, event->created);
        bytes += protobuf_write_field(record + bytes, FIELD_MOD_REVISION, WIRE_VARINT, event->revision);
        bytes += protobuf_write_field(record + bytes, FIELD_VERSION, WIRE_VARINT, event->version);
        bytes += protobuf_write_field(record + bytes, FIELD_VALUE, WIRE_BYTES, event->value_bytes);
        memset(record + bytes, (int)event->revision, event->value_bytes);
        bytes += event->value_bytes;
        bytes += protobuf_write_field(record + bytes, FIELD_LEASE, WIRE_VARINT, event->lease);
    }
    return (struct byte_view){record, event->key == BUMP ? 0 : bytes};
}

static struct byte_view place_of(uint64_t revision, uint64_t position, bool is_delete)
{
    static uint8_t place[] = "12345678_12345678t";

    mvcc_put_number(place, revision);
    mvcc_put_number(place + REVISION_POSITION_AT, position);
    return (struct byte_view){place, REVISION_BYTES + (size_t)is_delete};
}

/* Lease 7 has a TTL of 100 s, of which a checkpoint leaves 2. Lease 8 has no keys. */
static void write_base(const struct scene *scene)
{
    struct bolt_writer *writer = calloc(1, sizeof *writer);
    bool is_ok = bolt_writer_open(writer, base_path, NULL);

    for (const struct event *event = scene->base; event->revision != 0; event++)
        is_ok &= bolt_writer_add(writer,
                                 place_of(event->revision, event->position, event->version == 0 && event->key != BUMP),
                                 record_of(event), NULL);
    is_ok &= bolt_writer_end_bucket(writer, BYTES("key"), 0, NULL) &&
             bolt_writer_add(writer, BYTES("\0\0\0\0\0\0\0\7"), BYTES("\x08\x07\x10\x64\x18\x02"), NULL) &&
             bolt_writer_add(writer, BYTES("\0\0\0\0\0\0\0\10"), BYTES("\x08\x08\x10\x05"), NULL) &&
             bolt_writer_end_bucket(writer, BYTES("lease"), 0, NULL) &&
             bolt_writer_add(writer, BYTES("consistent_index"), BYTES("12345678"), NULL) &&
             (scene->finished == 0 ||
              bolt_writer_add(writer, BYTES(MARK_FINISHED), place_of(scene->finished, 0, false), NULL)) &&
             (scene->scheduled == 0 ||
              bolt_writer_add(writer, BYTES(MARK_SCHEDULED), place_of(scene->scheduled, 0, false), NULL)) &&
             bolt_writer_add(writer, BYTES("term"), BYTES("87654321"), NULL) &&
             bolt_writer_end_bucket(writer, BYTES("meta"), 0, NULL) &&
             bolt_writer_add(writer, BYTES("future"), BYTES("data"), NULL) &&
             bolt_writer_end_bucket(writer, BYTES("unknown"), 42, NULL) && bolt_writer_finish(writer, NULL) &&
             atomic_file_commit(&writer->file.atomic, NULL);
    assert_true(is_ok);
    work_file_close(&writer->file);
    free(writer);
}

/* It delivers its events whatever the range, as a faulty source would. */
static bool replay_later(void *self, uint64_t first, uint64_t last, const struct change_sink *sink,
                         struct usher_error *err)
{
    struct scene *scene = self;

    assert_true(first <= last && last == scene->target);
    scene->replays++;
    for (const struct event *event = scene->later; event->revision != 0; event++) {
        struct change change;

        assert_true(change_decode(record_of(event), &change));
        change.revision = event->revision;
        change.position = event->position;
        change.is_delete = event->version == 0;
        if ((event->lease != 0 && sink->take_lease != NULL &&
             !sink->take_lease(sink->self, change.lease, (int64_t)event->ttl_s, err)) ||
            !sink->take(sink->self, &change, err))
            return false;
    }
    return !scene->kills || raise(SIGKILL) == 0;
}

static bool fold_again(struct scene *scene, const char *from)
{
    const struct change_source later = {scene, replay_later};
    const struct fold_request request = {
        from, scene->later != NULL ? &later : NULL, scene->target, out_path, scene->cancel, &scene->unknown_ttls};

    return snapshot_fold(&request, &scene->err);
}

static bool fold(struct scene *scene)
{
    write_base(scene);
    return fold_again(scene, base_path);
}

static bool print_change(void *self, const struct change *change, struct usher_error *err)
{
    char *end = strchr(self, '\0');

    (void)err;
    for (size_t i = 0; i < change->value.bytes; i++)
        assert_true(change->value.at[i] == change->revision);
    return sprintf(end, " %s%c@%" PRIu64, change->is_delete ? "-" : "", change->key.at[0], change->revision) > 0;
}

static bool print_lease(void *self, int64_t lease, int64_t ttl_s, struct usher_error *err)
{
    (void)err;
    return sprintf(strchr(self, '\0'), " %" PRId64 ":%" PRId64 "s", lease, ttl_s) > 0;
}

static const char *history_of(const char *path, uint64_t first, uint64_t last, bool has_leases)
{
    static char text[TEXT_BYTES];

    memset(text, 0, sizeof text);
    assert_true(snapshot_history_replay(
        path, first, last, &(struct change_sink){text, print_change, has_leases ? print_lease : NULL}, NULL));
    return text + 1;
}

static void assert_result(struct scene *scene, const char *records)
{
    struct snapshot_history read;
    struct snapshot_file file;

    if (!fold(scene))
        fail_msg("%s", scene->err.text);
    assert_string_equal(history_of(out_path, 0, UINT64_MAX, false), records);
    assert_true(snapshot_history_read(out_path, &read, NULL));
    assert_int_equal(read.revision, scene->target);
    assert_int_equal(read.compacted, scene->target);
    snapshot_file_read(out_path, &file);
    assert_int_equal(file.key_revision, scene->target == 1 ? 0 : scene->target); /* etcdutl bumps from this */
}

static void assert_refused(const char *directory, struct scene *scene, const char *fact)
{
    char text[TEXT_BYTES];

    scratch_write(out_path, "old", 3);
    assert_false(fold(scene));
    if (strstr(scene->err.text, fact) == NULL)
        fail_msg("\"%s\" is not in: %s", fact, scene->err.text);
    scratch_read(out_path, text, sizeof text);
    assert_string_equal(text, "old");
    assert_int_equal(scratch_count(directory, ATOMIC_FILE_TEMP_PREFIX) + scratch_count(directory, "out"), 1);
}

static void a_replay_delivers_the_leases_and_the_range(void **state)
{
    (void)state;
    write_base(&(struct scene){.base = history});
    assert_string_equal(history_of(base_path, 3, 4, true), "7:100s 8:5s b@3 a@4 c@4");
    assert_string_equal(history_of(base_path, 5, 9, false), "-b@5");
    write_base(&(struct scene){.base = EVENTS(PUT(3, 'a', 3, 1), PUT(2, 'b', 2, 1))});
    assert_false(snapshot_history_replay(base_path, 4, 9, &(struct change_sink){0}, NULL));
}

static void a_rewind_keeps_the_live_keys_and_the_whole_target(void **state)
{
    static const char *const records[] = {[1] = "", "a@2", "a@2 b@3", "b@3 a@4 c@4", "a@4 c@4 -b@5"};

    (void)state;
    for (uint64_t target = 1; target <= 5; target++)
        assert_result(&(struct scene){.base = history, .target = target}, records[target]);
    assert_result(&(struct scene){.base = history + 5, .target = 1}, "");
}

static void only_the_revisions_since_the_compaction_are_reached(void **state)
{
    assert_result(&(struct scene){.base = history, .finished = 2, .scheduled = 4, .target = 4}, "b@3 a@4 c@4");
    assert_refused(*state, &(struct scene){.base = history, .finished = 2, .scheduled = 4, .target = 3}, "4 to 5");
    assert_refused(*state, &(struct scene){.base = history, .finished = 4, .target = 3}, "4 to 5");
    assert_refused(*state, &(struct scene){.base = history, .target = 6}, "1 to 5");
    assert_refused(*state, &(struct scene){.base = history, .target = 0}, "1 to 5");
}

static void a_target_without_a_record_keeps_its_revision(void **state)
{
    const struct event *bumped = EVENTS(PUT(2, 'a', 2, 1), PUT(1002, BUMP, 0, 0), PUT(1003, 'a', 2, 2));

    assert_result(&(struct scene){.base = EVENTS(PUT(2, 'a', 2, 1)), .finished = 4, .scheduled = 4, .target = 4},
                  "a@2");
    assert_result(&(struct scene){.base = bumped, .scheduled = 1002, .target = 1002}, "a@2");
    assert_result(&(struct scene){.base = bumped, .scheduled = 1002, .target = 1003}, "a@1003");
    assert_refused(*state, &(struct scene){.base = bumped, .scheduled = 1002, .target = 500}, "1002 to 1003");
}

static void later_changes_are_read_once_and_only_if_needed(void **state)
{
    struct scene scene = {
        .base = history, .later = EVENTS(PUT(6, 'b', 6, 1), PUT(7, 'a', 2, 3), DELETE(8, 'c')), .target = 8};

    (void)state;
    assert_result(&scene, "b@6 a@7 -c@8");
    scene.target = 5;
    assert_result(&scene, "a@4 c@4 -b@5");
    assert_int_equal(scene.replays, 1);
}

static void changes_that_do_not_continue_the_base_are_refused(void **state)
{
    const struct {
        const struct event *later;
        const char *fact;
    } rows[] = {
        {EVENTS(PUT(7, 'x', 7, 1)), "revision 6 is missing"},
        {EVENTS(PUT(6, 'x', 6, 1)), "revision 7 is missing"},
        {EVENTS(PUT(5, 'x', 5, 1)), "revision 5 is repeated"},
        {EVENTS(PUT(6, 'x', 6, 1), PUT(6, 'y', 6, 1)), "revision 6 is repeated"},
        {EVENTS(PUT(6, 'x', 6, 1), PUT(7, 'y', 7, 1), PUT(8, 'z', 8, 1)), "revision 8"},
        {EVENTS(PUT(6, 'x', 6, 1), PUT(7, 'a', 2, 4)), "revision 7 contradicts"}, /* a put is lost */
        {EVENTS(PUT(6, 'x', 6, 1), PUT(7, 'a', 3, 3)), "revision 7 contradicts"}, /* another cluster's key */
        {EVENTS(PUT(6, 'x', 6, 1), PUT(7, 'a', 7, 1)), "revision 7 contradicts"}, /* a delete is lost */
        {EVENTS(PUT(6, 'x', 6, 1), PUT(7, 'b', 7, 2)), "revision 7 contradicts"},
        {EVENTS(PUT(6, 'x', 6, 1), PUT(7, 'y', 6, 1)), "revision 7 contradicts"},
        {EVENTS(DELETE(6, 'b'), DELETE(7, 'x')), "revision 6 contradicts"},
        {EVENTS(DELETE(6, 'x'), DELETE(7, 'b')), "revision 6 contradicts"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        assert_refused(*state, &(struct scene){.base = history, .later = rows[i].later, .target = 7}, rows[i].fact);
}

static void each_live_key_has_its_lease(void **state)
{
    struct scene rewind = {.base = history, .target = 3};
    struct scene scene = {.base = history,
                          .later = EVENTS({6, 0, 'x', 6, 1, .lease = 20, .ttl_s = 30},
                                          {7, 0, 'x', 6, 2, .lease = UINT64_MAX, .ttl_s = 40},
                                          {8, 0, 'y', 8, 1, .lease = 7, .ttl_s = 60}, {9, 0, 'z', 9, 1, .lease = 1}),
                          .target = 9};

    (void)state;
    assert_true(fold(&rewind));
    assert_string_equal(history_of(out_path, 0, 0, true), "7:100s 8:5s 9:60s");
    assert_int_equal(rewind.unknown_ttls, 1);
    assert_true(fold(&scene));
    assert_string_equal(history_of(out_path, 0, 0, true), "1:60s 7:100s 8:5s -1:40s");
}

static bool print_entry(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    (void)err;
    *out_is_done = false;
    return sprintf(strchr(self, '\0'), "%.*s/%zu ", (int)entry->key.bytes, entry->key.at,
                   entry->is_bucket ? entry->bucket.sequence : entry->value.bytes) > 0;
}

static void the_rest_is_copied_and_a_second_fold_changes_nothing(void **state)
{
    static char bytes[64 * 1024];
    struct scene scene = {.base = history, .finished = 2, .target = 5};
    struct snapshot_file first, second;
    struct snapshot_checksum sum;
    char text[TEXT_BYTES] = "";
    struct bolt_file file;

    (void)state;
    assert_true(fold(&scene) && bolt_file_open(out_path, &file, NULL) &&
                bolt_iterate(&file, NULL, print_entry, text, NULL));
    assert_true(bolt_iterate_named(&file, "lease", print_entry, text, NULL) &&
                bolt_iterate_named(&file, "meta", print_entry, text, NULL) &&
                bolt_iterate_named(&file, "unknown", print_entry, text, NULL));
    close(file.fd);
    assert_string_equal(text, "key/0 lease/0 meta/0 unknown/42 /4 /4 " /* without the checkpoint */
                              "consistent_index/8 finishedCompactRev/17 scheduledCompactRev/17 term/8 future/4 ");
    assert_true(snapshot_checksum_init(&sum, NULL) &&
                snapshot_checksum_add(&sum, bytes, scratch_read(out_path, bytes, sizeof bytes), NULL) &&
                snapshot_checksum_matches(&sum));
    snapshot_checksum_done(&sum);
    snapshot_file_read(out_path, &first);
    assert_true(fold_again(&scene, out_path));
    snapshot_file_read(out_path, &second);
    assert_string_equal(first.sha256, second.sha256);
}

static bool fold_within(struct scene *scene, rlim_t file_bytes)
{
    struct rlimit before;
    bool is_done;

    write_base(scene);
    assert_true(getrlimit(RLIMIT_FSIZE, &before) == 0 &&
                setrlimit(RLIMIT_FSIZE, &(struct rlimit){file_bytes, before.rlim_max}) == 0);
    is_done = fold_again(scene, base_path);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    return is_done;
}

static void changes_that_do_not_fit_the_volume_are_read_twice(void **state)
{
    struct scene scene = {.base = history,
                          .later = EVENTS({6, 0, 'x', 6, 1, .value_bytes = VALUE_BYTES_MAX},
                                          {7, 0, 'x', 6, 2, .value_bytes = VALUE_BYTES_MAX},
                                          {8, 0, 'y', 8, 1, .value_bytes = 9}),
                          .target = 8};
    struct snapshot_file first, second;

    assert_result(&scene, "a@4 c@4 x@7 y@8");
    snapshot_file_read(out_path, &first);
    for (rlim_t bytes = 700 * 1000; bytes <= 1200 * 1000;
         bytes += 500 * 1000) { /* the second fails in the last buffer */
        scene.replays = 0;
        assert_true(fold_within(&scene, bytes));
        assert_int_equal(scene.replays, 2);
    }
    assert_false(fold_within(&scene, VALUE_BYTES_MAX));
    snapshot_file_read(out_path, &second);
    assert_string_equal(first.sha256, second.sha256);
    assert_int_equal(scratch_count(*state, "out"), 1);
}

static bool is_cancelled(void *self, struct usher_error *err)
{
    (void)self;
    return !usher_error_set(err, "cancelled");
}

static void an_interrupted_fold_leaves_nothing(void **state)
{
    struct scene scene = {.base = history, .later = EVENTS(PUT(6, 'x', 6, 1)), .target = 6, .kills = true};
    unsigned files;
    int status = 0;
    pid_t child;

    assert_refused(*state, &(struct scene){.base = history, .target = 4, .cancel.is_over = is_cancelled}, "cancelled");
    files = scratch_count(*state, "");
    child = fork();
    if (child == 0)
        _exit(fold_again(&scene, base_path));
    assert_true(waitpid(child, &status, 0) == child && WIFSIGNALED(status));
    /* Without O_TMPFILE, the next fold removes the files. */
    scene.kills = false;
    assert_true(fold(&scene));
    assert_int_equal(scratch_count(*state, ""), files);
}

static int set_up(void **state)
{
    int status = scratch_make(state);

    snprintf(base_path, sizeof base_path, "%s/base.db", (char *)*state);
    snprintf(out_path, sizeof out_path, "%s/out.db", (char *)*state);
    return status;
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(a_replay_delivers_the_leases_and_the_range),
        TEST(a_rewind_keeps_the_live_keys_and_the_whole_target),
        TEST(only_the_revisions_since_the_compaction_are_reached),
        TEST(a_target_without_a_record_keeps_its_revision),
        TEST(later_changes_are_read_once_and_only_if_needed),
        TEST(changes_that_do_not_continue_the_base_are_refused),
        TEST(each_live_key_has_its_lease),
        TEST(the_rest_is_copied_and_a_second_fold_changes_nothing),
        TEST(changes_that_do_not_fit_the_volume_are_read_twice),
        TEST(an_interrupted_fold_leaves_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
