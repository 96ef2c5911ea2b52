/* The streaming check on constructed databases. tests/cluster/test_bolt_stream.py runs it on those that etcd writes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "backup/format/bolt_stream.h"
#include "bolt_bench.h"

/* The root leaf holds the bucket "key" and the inline bucket "meta". The branch of "key" refers backward to a leaf with
 * two overflow pages, and forward to a small leaf. */
enum { ROOT = 2, FREE = 3, LARGE = 4, BRANCH = 7, SMALL = 8, PAGES = 9, PAGE_MAX = 65536 };
enum { IS_BRANCH = 1, IS_LEAF = 2, REVISION_BYTES = 17 };

struct item {
    const void *key, *value;
    size_t key_bytes, value_bytes;
    uint64_t child_or_flags;
};

struct database {
    size_t page_bytes, bytes;
    uint8_t revisions[4][REVISION_BYTES], value[2 * PAGE_MAX], pages[PAGES * PAGE_MAX];
};

static uint8_t *page(struct database *database, size_t number)
{
    return database->pages + number * database->page_bytes;
}

static size_t put_node(uint8_t *at, uint64_t number, unsigned kind, const struct item *items, size_t count,
                       size_t page_bytes)
{
    size_t end = 16 + 16 * count;

    for (size_t i = 0; i < count; i++) {
        uint8_t *element = at + 16 + 16 * i, *position = element + (kind == IS_LEAF ? 4 : 0);
        bolt_put(element + (kind == IS_LEAF ? 0 : 8), items[i].child_or_flags, 8);
        bolt_put(position, end - 16 - 16 * i, 4);
        bolt_put(position + 4, items[i].key_bytes, 4);
        memcpy(at + end, items[i].key, items[i].key_bytes);
        if (kind == IS_LEAF) {
            bolt_put(element + 12, items[i].value_bytes, 4);
            memcpy(at + end + items[i].key_bytes, items[i].value, items[i].value_bytes);
        }
        end += items[i].key_bytes + items[i].value_bytes;
    }
    bolt_put(at, number, 8);
    bolt_put(at + 8, kind, 2);
    bolt_put(at + 10, count, 2);
    bolt_put(at + 12, (end - 1) / page_bytes, 4);
    return end;
}

static void put_meta(uint8_t *at, size_t page_bytes, uint64_t page_count, uint64_t freelist)
{
    uint64_t sum = 0xcbf29ce484222325ULL;

    bolt_put(at + 16, 0xED0CDAED, 4);
    bolt_put(at + 20, 2, 4);
    bolt_put(at + 24, page_bytes, 4);
    bolt_put(at + 32, ROOT, 8);
    bolt_put(at + 48, freelist, 8);
    bolt_put(at + 56, page_count, 8);
    for (size_t i = 16; i < 72; i++)
        sum = (sum ^ at[i]) * 0x100000001b3ULL;
    bolt_put(at + 72, sum, 8);
}

/* A KeyValue whose value is `bytes` zeros, followed by a lease. */
static struct item key_value(struct database *database, size_t index, size_t bytes)
{
    memset(database->value, 0, sizeof database->value);
    memcpy(database->value,
           (const uint8_t[]){0x2a, (uint8_t)(bytes | 0x80), (uint8_t)(bytes >> 7 | 0x80), (uint8_t)(bytes >> 14)}, 4);
    memcpy(database->value + 4 + bytes, (const uint8_t[]){0x30, 5}, 2);
    return (struct item){database->revisions[index], database->value, REVISION_BYTES, bytes + 6, 0};
}

static void make(struct database *database, size_t page_bytes)
{
    const struct item in_meta = {"term", "12345678", 4, 8, 0};
    uint8_t key_bucket[16] = {BRANCH}, meta_bucket[128] = {0};
    struct item items[2];

    memset(database, 0, sizeof *database);
    database->page_bytes = page_bytes;
    database->bytes = PAGES * page_bytes;
    for (size_t i = 0; i < 4; i++) {
        database->revisions[i][7] = (uint8_t)(i + 2);
        database->revisions[i][8] = '_';
    }
    put_meta(page(database, 0), page_bytes, PAGES, UINT64_MAX);
    put_meta(page(database, 1), page_bytes, PAGES, UINT64_MAX);
    items[0] = (struct item){"key", key_bucket, 3, sizeof key_bucket, 1};
    items[1] =
        (struct item){"meta", meta_bucket, 4, 16 + put_node(meta_bucket + 16, 0, IS_LEAF, &in_meta, 1, page_bytes), 1};
    put_node(page(database, ROOT), ROOT, IS_LEAF, items, 2, page_bytes);
    for (size_t i = 0; i < 2; i++)
        items[i] = key_value(database, i, page_bytes + 100);
    put_node(page(database, LARGE), LARGE, IS_LEAF, items, 2, page_bytes);
    for (size_t i = 0; i < 2; i++)
        items[i] = key_value(database, 2 + i, 10);
    put_node(page(database, SMALL), SMALL, IS_LEAF, items, 2, page_bytes);
    items[0] = (struct item){.key = database->revisions[0], .key_bytes = REVISION_BYTES, .child_or_flags = LARGE};
    items[1] = (struct item){.key = database->revisions[2], .key_bytes = REVISION_BYTES, .child_or_flags = SMALL};
    put_node(page(database, BRANCH), BRANCH, IS_BRANCH, items, 2, page_bytes);
}

static void zero(struct database *database, size_t number) { memset(page(database, number), 0, database->page_bytes); }

static void put_stale(struct database *database, size_t number, size_t value_bytes)
{
    static uint8_t node[3 * PAGE_MAX];
    const struct item item = key_value(database, 3, value_bytes);

    put_node(node, number, IS_LEAF, &item, 1, database->page_bytes);
    memcpy(page(database, number), node, 64);
}

static void nothing(struct database *database) { (void)database; }
static void first_meta_zeroed(struct database *database) { zero(database, 0); }
static void free_page_garbled(struct database *database) { memset(page(database, FREE), 0xa5, database->page_bytes); }
static void stale_overflow_covers_live_page(struct database *database)
{
    put_stale(database, FREE, database->page_bytes + 500);
}
static void value_looks_like_a_page(struct database *database) { put_stale(database, LARGE + 1, 10); }
static void both_metas_zeroed(struct database *database) { memset(database->pages, 0, 2 * database->page_bytes); }
static void truncated(struct database *database) { database->bytes--; }
static void empty(struct database *database) { database->bytes = 0; }
static void root_zeroed(struct database *database) { zero(database, ROOT); }
static void earlier_leaf_zeroed(struct database *database) { zero(database, LARGE); }
static void later_leaf_zeroed(struct database *database) { zero(database, SMALL); }
static void overflow_with_key_zeroed(struct database *database) { zero(database, LARGE + 1); }
static void overflow_with_lease_zeroed(struct database *database) { zero(database, LARGE + 2); }
static void overflow_too_long(struct database *database) { page(database, LARGE)[12]++; }
static void overflow_too_short(struct database *database) { page(database, LARGE)[12]--; }
static void wrong_page_number(struct database *database) { page(database, SMALL)[0] = FREE; }
static void wrong_position(struct database *database) { page(database, SMALL)[16 + 4]++; }
static void keys_out_of_order(struct database *database) { page(database, SMALL)[48 + REVISION_BYTES + 16 + 7] = 1; }
static void value_too_long(struct database *database) { page(database, SMALL)[48 + REVISION_BYTES + 1] += 3; }
static void lost_write(struct database *database) { put_stale(database, SMALL, 10); }
static void reference_past_the_end(struct database *database) { page(database, BRANCH)[32 + 8] = PAGES; }
static void reference_twice(struct database *database) { page(database, BRANCH)[32 + 8] = LARGE; }
static void cycle(struct database *database) { page(database, BRANCH)[16 + 8] = BRANCH; }
static void inline_bucket_garbled(struct database *database) { page(database, ROOT)[48 + 3 + 16 + 4 + 16 + 10] = 9; }
static void freelist_missing(struct database *database)
{
    put_meta(page(database, 0), database->page_bytes, PAGES, FREE);
}

static void freelist_stored(struct database *database)
{
    freelist_missing(database);
    bolt_put(page(database, FREE), FREE, 8);
    bolt_put(page(database, FREE) + 8, 0x10, 2);
}

static enum data_health check(const struct database *database, size_t piece_bytes, struct usher_error *err)
{
    struct bolt_stream *stream = bolt_stream_new(err);
    enum data_health health;

    assert_non_null(stream);
    for (size_t at = 0; at < database->bytes; at += piece_bytes)
        bolt_stream_add(stream, database->pages + at,
                        database->bytes - at < piece_bytes ? database->bytes - at : piece_bytes);
    health = bolt_stream_end(stream, err);
    bolt_stream_free(stream);
    return health;
}

#define ROW(change, message)                                                                                           \
    {                                                                                                                  \
#change, change, message                                                                                       \
    }
static const struct {
    const char *name;
    void (*change)(struct database *database);
    const char *message; /* NULL = sound */
} rows[] = {
    ROW(nothing, NULL),
    ROW(first_meta_zeroed, NULL),
    ROW(free_page_garbled, NULL),
    ROW(stale_overflow_covers_live_page, NULL),
    ROW(value_looks_like_a_page, NULL),
    ROW(freelist_stored, NULL),
    ROW(both_metas_zeroed, "no valid meta page"),
    ROW(empty, "no valid meta page"),
    ROW(truncated, "8 of its 9 pages"),
    ROW(root_zeroed, "page 2 "),
    ROW(earlier_leaf_zeroed, "page 4 "),
    ROW(later_leaf_zeroed, "page 8 "),
    ROW(overflow_with_key_zeroed, "page 4 "),
    ROW(overflow_with_lease_zeroed, "page 4 "),
    ROW(overflow_too_long, "page 4 "),
    ROW(overflow_too_short, "page 4 "),
    ROW(wrong_page_number, "page 8 "),
    ROW(wrong_position, "page 8 "),
    ROW(keys_out_of_order, "page 8 "),
    ROW(value_too_long, "page 8 "),
    ROW(lost_write, "page 8 "),
    ROW(reference_past_the_end, "page 7 "),
    ROW(reference_twice, "page 4 "),
    ROW(cycle, "cycle"),
    ROW(inline_bucket_garbled, "page 2 "),
    ROW(freelist_missing, "freelist"),
};

static void each_change_at_each_page_size(void **state)
{
    static const size_t page_sizes[] = {1024, 4096, PAGE_MAX}, piece_sizes[] = {7, 4096, (size_t)PAGES * PAGE_MAX};
    static struct database database;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t k = 0; k < 9; k++) {
            struct usher_error err = {0};
            enum data_health health;
            make(&database, page_sizes[k / 3]);
            rows[i].change(&database);
            health = check(&database, piece_sizes[k % 3], &err);
            if (rows[i].message == NULL ? health != DATA_INTACT
                                        : health != DATA_DAMAGED || strstr(err.text, rows[i].message) == NULL)
                fail_msg("%s, pages of %zu bytes: %d, %s", rows[i].name, database.page_bytes, (int)health, err.text);
        }
    }
}

/* A sound database, followed by free pages that are stale branches with 200 references, `distance` pages ahead. */
static enum data_health check_stale_branches(uint64_t page_count, uint64_t distance)
{
    static struct database database;
    struct bolt_stream *stream = bolt_stream_new(NULL);
    uint8_t keys[200], branch[4096] = {0};
    struct item items[200];
    enum data_health health;

    assert_non_null(stream);
    make(&database, sizeof branch);
    put_meta(page(&database, 0), sizeof branch, page_count, UINT64_MAX);
    bolt_stream_add(stream, database.pages, database.bytes);
    for (uint64_t number = PAGES; number < page_count; number++) {
        for (size_t i = 0; i < 200; i++) {
            keys[i] = (uint8_t)i;
            items[i] = (struct item){&keys[i], NULL, 1, 0,
                                     number + distance < page_count ? number + distance : page_count - 1};
        }
        put_node(branch, number, IS_BRANCH, items, 200, sizeof branch);
        if (number % 2 == 0)
            branch[0] ^= 1;
        bolt_stream_add(stream, branch, sizeof branch);
    }
    health = bolt_stream_end(stream, NULL);
    bolt_stream_free(stream);
    return health;
}

static void memory_is_reused_and_limited(void **state)
{
    (void)state;
    assert_int_equal(check_stale_branches(45000, 101), DATA_INTACT);
    assert_int_equal(check_stale_branches(45000, 45000), DATA_HEALTH_UNKNOWN);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_at_each_page_size),
        cmocka_unit_test(memory_is_reused_and_limited),
    };
    return cmocka_run_group_tests_name("bolt_stream", tests, NULL, NULL);
}
