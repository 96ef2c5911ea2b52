/* The parts of the fold: the bbolt writer and iterator, and the sort. tests/cluster/test_fold.py asks etcd itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/fold/bolt_iterator.h"
#include "backup/fold/bolt_writer.h"
#include "backup/fold/disk_sort.h"
#include "backup/format/bolt_stream.h"
#include "bolt_bench.h"
#include "scratch.h"
#include "usher/volume/mvcc_format.h"

enum { VALUE_BYTES_MAX = 1500 * 1000, FILE_BYTES_MAX = 32 * 1024 * 1024 };

struct shape {
    size_t count, key_bytes, value_bytes;
};

static uint8_t key[KEY_BYTES_MAX], value[VALUE_BYTES_MAX], file_bytes[FILE_BYTES_MAX];

static void make_entry(const struct shape *shape, size_t i)
{
    mvcc_put_number(key, i);
    memset(value, (int)i, shape->value_bytes);
}

/* Returns the size of the database, which is also in `file_bytes`. */
static size_t write_shape(const char *path, const struct shape *shape)
{
    struct bolt_writer *writer = calloc(1, sizeof *writer);
    size_t bytes;

    assert_true(bolt_writer_open(writer, path, NULL));
    for (size_t i = 0; i < shape->count; i++) {
        make_entry(shape, i);
        assert_true(bolt_writer_add(writer, (struct byte_view){key, shape->key_bytes},
                                    (struct byte_view){value, shape->value_bytes}, NULL));
    }
    assert_true(bolt_writer_end_bucket(writer, (struct byte_view){(const uint8_t *)"b", 1}, 0, NULL));
    assert_true(bolt_writer_finish(writer, NULL));
    bytes = writer->file.bytes;
    assert_true(bytes <= sizeof file_bytes && work_file_read(&writer->file, 0, file_bytes, bytes, NULL));
    work_file_close(&writer->file);
    free(writer);
    scratch_write(path, file_bytes, bytes);
    return bytes;
}

struct reading {
    const struct shape *shape; /* NULL = any entries */
    size_t count;
};

static bool check_entry(void *self, const struct bolt_entry *entry, bool *out_is_done, struct usher_error *err)
{
    struct reading *reading = self;

    (void)err;
    *out_is_done = false;
    if (reading->shape != NULL) {
        make_entry(reading->shape, reading->count);
        assert_int_equal(entry->key.bytes, reading->shape->key_bytes);
        assert_int_equal(entry->value.bytes, reading->shape->value_bytes);
        assert_true(memcmp(entry->key.at, key, entry->key.bytes) == 0);
        assert_true(memcmp(entry->value.at, value, entry->value.bytes) == 0);
    }
    reading->count++;
    return true;
}

static bool read_bucket(const char *path, struct reading *reading, struct usher_error *err)
{
    struct bolt_file file;
    bool is_read;

    if (!bolt_file_open(path, &file, err))
        return false;
    is_read = bolt_iterate_named(&file, "b", check_entry, reading, err);
    close(file.fd);
    return is_read;
}

/* Returns the size of the database. */
static size_t check_shape(const char *directory, struct shape shape)
{
    const char *path = scratch_path("%s/db", directory);
    struct reading reading = {.shape = &shape};
    size_t bytes = write_shape(path, &shape);
    struct bolt_stream *stream = bolt_stream_new(NULL);

    bolt_stream_add(stream, file_bytes, bytes);
    assert_int_equal(bolt_stream_end(stream, NULL), DATA_INTACT);
    bolt_stream_free(stream);
    for (size_t at = 2 * WRITER_PAGE_BYTES; at < bytes;) {
        struct bolt_header header = bolt_header_parse(file_bytes + at);
        assert_true(header.count >= (header.kind == PAGE_BRANCH ? 2U : shape.count > 0));
        at += (1 + header.overflow_pages) * WRITER_PAGE_BYTES;
    }
    assert_true(read_bucket(path, &reading, NULL));
    assert_int_equal(reading.count, shape.count);
    return bytes;
}

/* With long keys a branch has two to four children, so these counts pass every boundary of several levels. */
static void every_branch_has_two_children(void **state)
{
    for (size_t count = 0; count < 100; count++)
        check_shape(*state, (struct shape){count, 1000, 3000});
    for (size_t count = 0; count < 20; count++) {
        check_shape(*state, (struct shape){count, KEY_BYTES_MAX, 0});
        check_shape(*state, (struct shape){count, 2100, 100000});
    }
}

static void entries_of_any_size_are_read_back(void **state)
{
    check_shape(*state, (struct shape){50000, 8, 0});
    check_shape(*state, (struct shape){1, 8, VALUE_BYTES_MAX});
    check_shape(*state, (struct shape){3, 8, VALUE_BYTES_MAX});
    for (size_t bytes = 4054; bytes < 4059; bytes++) /* around a leaf that fills its page exactly */
        check_shape(*state, (struct shape){3, 8, bytes});
}

static void no_value_size_wastes_much_space(void **state)
{
    static const size_t sizes[] = {1400, 2100, 4100, 8200};

    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++)
        assert_true(check_shape(*state, (struct shape){300, 8, sizes[i]}) < 300 * sizes[i] * 6 / 5);
}

static void damage_is_an_error(void **state)
{
    /* Pages 2 to 4 are the leaves, 5 is their branch, and 6 lists the buckets. */
    enum { LEAF = 2 * BOLT_PAGE, BRANCH = 5 * BOLT_PAGE, ROOT = 6 * BOLT_PAGE };
    static const struct {
        const char *name;
        size_t at, bytes;
        uint64_t value;
    } rows[] = {
        {"another page's number", LEAF, 8, 3},
        {"an unknown kind", LEAF + 8, 2, PAGE_FREELIST},
        {"more elements than fit", LEAF + 10, 2, 300},
        {"overflow past the end", LEAF + 12, 4, 5},
        {"a key elsewhere", LEAF + 20, 4, 17},
        {"an empty key", LEAF + 24, 4, 0},
        {"a value past the node", LEAF + 28, 4, 5000},
        {"an empty branch", BRANCH + 10, 2, 0},
        {"a cycle", BRANCH + 24, 8, 5},
        {"a meta page as child", BRANCH + 24, 8, 1},
        {"a child past the end", BRANCH + 24, 8, 7},
        {"a plain value among the buckets", ROOT + 16, 4, 0},
        {"a short bucket header", ROOT + 28, 4, 8},
        {"an inline bucket without a page", ROOT + 33, 8, 0},
    };
    const char *path = scratch_path("%s/db", (char *)*state);
    struct reading reading = {0};
    struct usher_error err = {0};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        size_t bytes = write_shape(path, &(struct shape){3, 8, 4000});
        bolt_put(file_bytes + rows[i].at, rows[i].value, rows[i].bytes);
        scratch_write(path, file_bytes, bytes);
        if (read_bucket(path, &reading, &err) || strstr(err.text, "corrupt") == NULL)
            fail_msg("%s was not reported", rows[i].name);
    }
    scratch_write(path, file_bytes, ROOT);
    assert_false(read_bucket(path, &reading, &err));
    assert_non_null(strstr(err.text, "truncated"));
}

static int compare_items(const void *a, const void *b) { return memcmp(a, b, sizeof(uint64_t)); }

static void the_sort_merges_its_runs(void **state)
{
    enum { ITEM_BYTES = 56, RUN = SORT_MEMORY_BYTES / ITEM_BYTES, PRIME = 1000003 };
    static const uint64_t counts[] = {0, 1, RUN, RUN + 1, 4 * RUN + 77};
    struct disk_sort *sort = calloc(1, sizeof *sort);

    for (size_t k = 0; k < sizeof counts / sizeof counts[0]; k++) {
        uint8_t item[ITEM_BYTES] = {0};

        assert_true(disk_sort_open(sort, scratch_path("%s/out", (char *)*state), sizeof item, compare_items, NULL));
        for (uint64_t i = 0; i < counts[k]; i++) {
            mvcc_put_number(item, i * PRIME % counts[k]);
            assert_true(disk_sort_add(sort, item, NULL));
        }
        assert_true(disk_sort_finish(sort, NULL));
        for (uint64_t i = 0; i < counts[k]; i++) {
            assert_int_equal(mvcc_number(disk_sort_peek(sort)), i);
            assert_true(disk_sort_pop(sort, NULL));
        }
        assert_null(disk_sort_peek(sort));
        disk_sort_close(sort);
    }
    free(sort);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, scratch_make, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(every_branch_has_two_children),   TEST(entries_of_any_size_are_read_back),
        TEST(no_value_size_wastes_much_space), TEST(damage_is_an_error),
        TEST(the_sort_merges_its_runs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
