/* Backup locations as users write them, the names of snapshots, and the choice of the newest snapshot. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/backup/store/location.h"

/* `expected` is the normalized location, or a part of the error. */
static const struct {
    const char *text;
    bool is_valid, is_single;
    const char *expected;
} locations[] = {
    {"s3://backups/etcd/west", true, false, "s3://backups/etcd/west"},
    {"s3://backups/etcd/west/", true, false, "s3://backups/etcd/west"},
    {"s3://backups", true, false, "s3://backups"},
    {"s3://backups/", true, false, "s3://backups"},
    {"S3://my.old_Bucket/a b/c&d", true, false, "s3://my.old_Bucket/a b/c&d"},
    {"s3://backups/etcd/before.db", true, true, "s3://backups/etcd/before.db"},
    {"file:/backups", true, false, "file:/backups"},
    {"file:///backups/", true, false, "file:/backups"},
    {"file:/", true, false, "file:/"},
    {"FILE:/backups/x.db", true, true, "file:/backups/x.db"},
    {"s3:/backups/etcd", false, false, "must be followed by two slashes"},
    {"s3:backups", false, false, "must be followed by two slashes"},
    {"s3://", false, false, "bucket name is missing"},
    {"s3:///etcd", false, false, "bucket name is missing"},
    {"s3://minio:9000/backups", false, false, "the server's address belongs in --s3-endpoint"},
    {"s3://backups//etcd", false, false, "bucket name is followed by two slashes"},
    {"s3://backups/etcd//west", false, false, "two consecutive slashes"},
    {"s3://backups/etcd//", false, false, "two consecutive slashes"},
    {"s3://backups/../secret", false, false, "\".\" and \"..\" are not allowed"},
    {"s3://backups/x.db/", false, false, "must not have a trailing slash"},
    {"s3://backups/etcd\n", false, false, "starts or ends with a space or a line break"},
    {" s3://backups/etcd", false, false, "starts or ends with a space or a line break"},
    {"s3://backups/et\ncd", false, false, "a control character"},
    {"\"s3://backups/etcd\"", false, false, "literal quotes"},
    {"https://backups.s3.eu-central-1.amazonaws.com/etcd", false, false, "belongs in --s3-endpoint"},
    {"file:backups", false, false, "must be followed by an absolute path"},
    {"file://backups/etcd", false, false, "must be followed by an absolute path"},
    {"file:~/backups", false, false, "must be followed by an absolute path"},
};

static void locations_are_parsed(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof locations / sizeof locations[0]; i++) {
        struct store_location location = {0};
        struct usher_error err = {0};
        char text[STORE_TEXT_BYTES] = "";
        bool is_valid = store_location_parse(locations[i].text, &location, &err);

        if (is_valid)
            store_location_format(&location, text);
        if (is_valid != locations[i].is_valid || location.is_single != locations[i].is_single ||
            !store_location_is_intended(locations[i].text) ||
            (is_valid ? strcmp(text, locations[i].expected) != 0
                      : err.exit != USHER_EXIT_USAGE || strstr(err.text, locations[i].expected) == NULL))
            fail_msg("%s: %d %s%s", locations[i].text, is_valid, text, err.text);
    }
}

static void a_plain_path_is_not_a_location(void **state)
{
    static const char *const files[] = {"-",   "backup.db", "/backups/etcd.db", "./file:x", "s3", "files/s3:x.db",
                                        "save"};

    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        if (store_location_is_intended(files[i]))
            fail_msg("%s", files[i]);
}

static void an_overlong_location_is_rejected(void **state)
{
    char text[2 * STORE_PATH_BYTES];
    struct store_location location;

    (void)state;
    memset(text, 'x', sizeof text);
    memcpy(text, "s3://b/", 7);
    text[7 + STORE_PATH_BYTES - 1] = '\0';
    assert_true(store_location_parse(text, &location, NULL));
    text[7 + STORE_PATH_BYTES - 1] = 'x';
    text[7 + STORE_PATH_BYTES] = '\0';
    assert_false(store_location_parse(text, &location, NULL));
}

static void names_survive_a_round_trip(void **state)
{
    static const char *const other_names[] = {"etcd.db",
                                              "etcd-20261231T235959Z-4711-cdf818194e3a8c32",
                                              "etcd-20261231T235959Z-4711-cdf818194e3a8c32.db.tmp",
                                              "etcd-20261231T235959Z-4711-CDF818194e3a8c32.db",
                                              "etcd-20261231T235959Z-04711-cdf818194e3a8c32.db",
                                              "etcd-20261231T235959Z-4711-0000000000000000.db",
                                              "etcd-20261231T235959Z--1-cdf818194e3a8c32.db",
                                              "etcd-20261231T23595",
                                              ""};
    const struct snapshot_name name = {20261231235959, 4711, {0xcdf818194e3a8c32}, SNAPSHOT_PLAIN};
    struct snapshot_name again = {0};
    char text[SNAPSHOT_NAME_BYTES];

    (void)state;
    snapshot_name_write(&name, text);
    assert_string_equal(text, "etcd-20261231T235959Z-4711-cdf818194e3a8c32.db");
    assert_true(snapshot_name_read(text, &again));
    assert_int_equal(again.time, name.time);
    assert_int_equal(again.revision, name.revision);
    assert_int_equal(again.cluster.value, name.cluster.value);
    assert_int_equal(again.encoding, name.encoding);
    for (size_t i = 0; i < sizeof other_names / sizeof other_names[0]; i++)
        if (snapshot_name_read(other_names[i], &again))
            fail_msg("%s", other_names[i]);
    assert_true(snapshot_time_now() > 20200101000000);
}

/* Each letter is a snapshot of that cluster, one second after the previous one. `newest` and `other` are indexes into
 * the series; -1 = none. */
static const struct {
    const char *series;
    enum snapshot_newest verdict;
    int newest, other;
} rows[] = {
    {"", SNAPSHOT_NEWEST_UNKNOWN, -1, -1},    {"a", SNAPSHOT_NEWEST_FOUND, 0, -1},
    {"aaaa", SNAPSHOT_NEWEST_FOUND, 3, -1},   {"aaab", SNAPSHOT_NEWEST_FOUND, 3, -1}, /* b was restored from a */
    {"aabbcc", SNAPSHOT_NEWEST_FOUND, 5, -1}, {"aba", SNAPSHOT_NEWEST_OF_TWO, 2, 1},
    {"abab", SNAPSHOT_NEWEST_OF_TWO, 3, 2},   {"abbbbbbaaa", SNAPSHOT_NEWEST_OF_TWO, 9, 6},
    {"ababcc", SNAPSHOT_NEWEST_FOUND, 5, -1}, /* only c continues */
};

static void interleaved_clusters_make_the_newest_ambiguous(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct snapshot_name names[16];
        size_t count = strlen(rows[i].series), newest = (size_t)-1, other = (size_t)-1;
        enum snapshot_newest verdict;

        for (size_t at = 0; at < count; at++)
            names[at] = (struct snapshot_name){20261231000000 + at, 7, {(uint64_t)rows[i].series[at]}, SNAPSHOT_PLAIN};
        verdict = snapshot_series_newest(names, count, NULL, &newest, &other);
        if (verdict != rows[i].verdict || (int)newest != rows[i].newest || (int)other != rows[i].other)
            fail_msg("%s: %d %d %d", rows[i].series, (int)verdict, (int)newest, (int)other);
    }
}

/* Each snapshot is one second later than the previous one. */
static void a_newest_snapshot_that_lacks_writes_is_reported(void **state)
{
    static const struct {
        const char *what, *series;
        uint64_t revisions[5];
        enum snapshot_newest verdict;
        int newest, other;
    } cases[] = {
        {"restored, with its revisions raised", "aab", {10, 20, 1020}, SNAPSHOT_NEWEST_FOUND, 2, -1},
        {"an empty cluster began after the loss", "aabb", {10, 20, 1, 2}, SNAPSHOT_NEWEST_LACKS_WRITES, 3, 1},
        {"it has grown since", "aabb", {10, 20, 1, 21}, SNAPSHOT_NEWEST_FOUND, 3, -1},
        {"the last name is of a clock that was ahead", "aaaa", {10, 30, 40, 20}, SNAPSHOT_NEWEST_LACKS_WRITES, 3, 2},
        {"the first name is of a clock that was behind", "aaa", {30, 10, 20}, SNAPSHOT_NEWEST_LACKS_WRITES, 2, 0},
        {"nothing was written", "aaa", {10, 10, 10}, SNAPSHOT_NEWEST_FOUND, 2, -1},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct snapshot_name names[5];
        size_t count = strlen(cases[i].series), newest = (size_t)-1, other = (size_t)-1;
        enum snapshot_newest verdict;

        for (size_t at = 0; at < count; at++)
            names[at] = (struct snapshot_name){
                20261231000000 + at, cases[i].revisions[at], {(uint64_t)cases[i].series[at]}, SNAPSHOT_PLAIN};
        verdict = snapshot_series_newest(names, count, NULL, &newest, &other);
        if (verdict != cases[i].verdict || (int)newest != cases[i].newest || (int)other != cases[i].other)
            fail_msg("%s: %d %d %d", cases[i].what, (int)verdict, (int)newest, (int)other);
    }
}

static void names_are_sorted_by_time(void **state)
{
    struct snapshot_name names[] = {{3, 1, {1}, SNAPSHOT_PLAIN},
                                    {1, 9, {1}, SNAPSHOT_PLAIN},
                                    {2, 6, {1}, SNAPSHOT_PLAIN},
                                    {2, 5, {1}, SNAPSHOT_PLAIN}};

    (void)state;
    qsort(names, 4, sizeof names[0], snapshot_name_compare);
    assert_true(names[0].time == 1 && names[1].revision == 5 && names[2].revision == 6 && names[3].time == 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(locations_are_parsed),
        cmocka_unit_test(a_plain_path_is_not_a_location),
        cmocka_unit_test(an_overlong_location_is_rejected),
        cmocka_unit_test(names_survive_a_round_trip),
        cmocka_unit_test(interleaved_clusters_make_the_newest_ambiguous),
        cmocka_unit_test(names_are_sorted_by_time),
        cmocka_unit_test(a_newest_snapshot_that_lacks_writes_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
