/* Detection of v2 requests in the WAL, on which newer versions of etcd exit. */
#include <dirent.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "scratch.h"
#include "usher/volume/data_health.h"

enum { ENTRY = 2, STATE = 3 };

static char data[4096];

struct bytes {
    size_t count;
    uint8_t at[512];
};

static void put(struct bytes *out, const void *bytes, size_t count)
{
    assert_true(out->count + count <= sizeof out->at);
    memcpy(out->at + out->count, bytes, count);
    out->count += count;
}

static void put_number(struct bytes *out, unsigned field, uint8_t value)
{
    put(out, (const uint8_t[]){(uint8_t)(field << 3), value}, 2);
}

static void put_bytes(struct bytes *out, unsigned field, const void *bytes, size_t count)
{
    assert_true(count < 256);
    put(out, (const uint8_t[]){(uint8_t)(field << 3 | 2), (uint8_t)(count & 0x7f) | (count > 127 ? 0x80 : 0), 1},
        count > 127 ? 3 : 2);
    put(out, bytes, count);
}

/* A request of the v2 API, as it is or within the message that holds each request. */
static struct bytes request(const char *method, const char *path, bool is_within)
{
    struct bytes inner = {0}, outer = {0};

    put_number(&inner, 1, 99);
    put_bytes(&inner, 2, method, strlen(method));
    put_bytes(&inner, 3, path, strlen(path));
    put_bytes(&inner, 4, "{}", 2);
    put_bytes(&outer, 2, inner.at, inner.count);
    return is_within ? outer : inner;
}

/* A put of the v3 API: ID, then field 4. */
static struct bytes put_request(void)
{
    struct bytes out = {0};

    put_number(&out, 1, 99);
    put_bytes(&out, 4, "\x0a\x03PUT", 5);
    return out;
}

static void write_record(FILE *file, uint8_t type, uint8_t index, const struct bytes *request)
{
    struct bytes entry = {0}, record = {0};
    uint8_t frame[8] = {0};
    size_t pad;

    put_number(&entry, 1, 0), put_number(&entry, 2, 1), put_number(&entry, 3, index);
    put_bytes(&entry, 4, request->at, request->count);
    put_number(&record, 1, type), put_number(&record, 2, 7);
    put_bytes(&record, 3, entry.at, entry.count);
    pad = (8 - record.count % 8) % 8;
    frame[0] = (uint8_t)record.count, frame[1] = (uint8_t)(record.count >> 8);
    frame[7] = pad > 0 ? (uint8_t)(0x80 | pad) : 0;
    put(&record, (const uint8_t[8]){0}, pad);
    fwrite(frame, sizeof frame, 1, file);
    fwrite(record.at, record.count, 1, file);
}

static FILE *open_in(const char *folder, const char *name)
{
    char path[5000];
    FILE *file;

    snprintf(path, sizeof path, "%s/member/%s/%s", data, folder, name);
    file = fopen(path, "w");
    assert_non_null(file);
    return file;
}

static int set_up(void **state)
{
    static const char *const folders[] = {"", "/member", "/member/wal", "/member/snap"};

    if (scratch_make(state) != 0)
        return -1;
    for (size_t i = 0; i < 4; i++) {
        char path[5000];
        snprintf(data, sizeof data, "%s/data", (const char *)*state);
        snprintf(path, sizeof path, "%s%s", data, folders[i]);
        scratch_mkdir(path);
    }
    return 0;
}

static enum wal_compat read_it(void) { return wal_compat_read(data, "", deadline_in_ms(1000)); }

static void each_request_is_judged(void **state)
{
    static const struct {
        const char *method, *path;
        enum wal_compat compat;
    } rows[] = {
        {"PUT", "/0/members/8e9e05c52164694d/attributes", WAL_COMPAT_UP_TO_3_6},
        {"PUT", "/0/version", WAL_COMPAT_UP_TO_3_6},
        {"PUT", "/1/coreos.com/network/config", WAL_COMPAT_UP_TO_3_5},
        {"DELETE", "/0/version", WAL_COMPAT_UP_TO_3_5},
        {"SYNC", "", WAL_COMPAT_UP_TO_3_5},
        {"PUT", "/1/a/very/long/path/of/somebody/who/likes/to/write/long/paths/attributes", WAL_COMPAT_UP_TO_3_5},
        {"put", "/1/no/method", WAL_COMPAT_ALL},
    };

    (void)state;
    for (size_t i = 0; i < 2 * sizeof rows / sizeof rows[0]; i++) {
        struct bytes one = request(rows[i / 2].method, rows[i / 2].path, i % 2 == 1), usual = put_request();
        FILE *file = open_in("wal", "0000000000000000-0000000000000000.wal");
        write_record(file, ENTRY, 1, &usual);
        write_record(file, ENTRY, 2, &one);
        write_record(file, ENTRY, 3, &usual);
        fclose(file);
        if (read_it() != rows[i / 2].compat)
            fail_msg("%s %s: %d", rows[i / 2].method, rows[i / 2].path, (int)read_it());
    }
}

static void what_a_snapshot_holds_is_not_read_again(void **state)
{
    struct bytes old = request("PUT", "/0/version", false), usual = put_request();
    FILE *file = open_in("wal", "0000000000000000-0000000000000000.wal");

    (void)state;
    write_record(file, ENTRY, 5, &old);
    write_record(file, STATE, 6, &old);
    write_record(file, ENTRY, 6, &usual);
    fclose(file);
    assert_int_equal(read_it(), WAL_COMPAT_UP_TO_3_6);
    fclose(open_in("snap", "0000000000000002-0000000000000004.snap"));
    assert_int_equal(read_it(), WAL_COMPAT_UP_TO_3_6);
    fclose(open_in("snap", "0000000000000002-0000000000000005.snap"));
    assert_int_equal(read_it(), WAL_COMPAT_ALL);
}

static void without_a_log_nothing_is_known(void **state)
{
    (void)state;
    assert_int_equal(read_it(), WAL_COMPAT_UNKNOWN);
    fclose(open_in("wal", "0000000000000000-0000000000000000.wal"));
    assert_int_equal(read_it(), WAL_COMPAT_ALL);
    assert_int_equal(wal_compat_read(data, "/nonexistent", deadline_in_ms(1000)), WAL_COMPAT_UNKNOWN);
}

/* A directory can be opened like a segment, but reading it fails. */
static void a_read_error_gives_unknown(void **state)
{
    (void)state;
    fclose(open_in("wal", "0000000000000000-0000000000000000.wal"));
    assert_int_equal(read_it(), WAL_COMPAT_ALL);
    scratch_mkdir(scratch_path("%s/member/wal/0000000000000001-0000000000000009.wal", data));
    assert_int_equal(read_it(), WAL_COMPAT_UNKNOWN);
}

static void a_finding_outlasts_a_later_read_error(void **state)
{
    struct bytes old = request("PUT", "/0/version", false);
    FILE *file = open_in("wal", "0000000000000000-0000000000000000.wal");

    (void)state;
    write_record(file, ENTRY, 5, &old);
    fclose(file);
    scratch_mkdir(scratch_path("%s/member/wal/0000000000000001-0000000000000009.wal", data));
    assert_int_equal(read_it(), WAL_COMPAT_UP_TO_3_6);
}

static bool listing_fails;

/* Replaces the C library's function, so that a listing can end with an I/O error. */
struct dirent *readdir(DIR *directory)
{
    struct dirent64 *entry = readdir64(directory);

    if (entry == NULL && listing_fails)
        errno = EIO;
    return (struct dirent *)entry;
}

static void an_incomplete_listing_gives_unknown(void **state)
{
    enum wal_compat compat;

    (void)state;
    fclose(open_in("wal", "0000000000000000-0000000000000000.wal"));
    listing_fails = true;
    compat = read_it();
    listing_fails = false;
    assert_int_equal(compat, WAL_COMPAT_UNKNOWN);
}

/* The snapshot may cover the old entry, which then does not matter. */
static void unlisted_snapshots_give_unknown(void **state)
{
    struct bytes old = request("PUT", "/0/version", false);
    FILE *file = open_in("wal", "0000000000000000-0000000000000000.wal");

    (void)state;
    write_record(file, ENTRY, 5, &old);
    fclose(file);
    assert_int_equal(rename(scratch_path("%s/member/snap", data), scratch_path("%s/away", data)), 0);
    scratch_write(scratch_path("%s/member/snap", data), "", 0);
    assert_int_equal(read_it(), WAL_COMPAT_UNKNOWN);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(each_request_is_judged),
        TEST(what_a_snapshot_holds_is_not_read_again),
        TEST(without_a_log_nothing_is_known),
        TEST(a_read_error_gives_unknown),
        TEST(a_finding_outlasts_a_later_read_error),
        TEST(an_incomplete_listing_gives_unknown),
        TEST(unlisted_snapshots_give_unknown),
    };
    return cmocka_run_group_tests_name("wal_compat", tests, NULL, NULL);
}
