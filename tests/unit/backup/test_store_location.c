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
    const struct snapshot_name name = {20261231235959, 4711, {0xcdf818194e3a8c32}, .encoding = SNAPSHOT_PLAIN};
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

static void the_revision_decides_which_snapshot_is_the_newest(void **state)
{
    const struct snapshot_name names[] = {{20261231000000, 30, .cluster = {1}},
                                          {20261231000001, 30, .cluster = {1}},
                                          {20261231000002, 20, .cluster = {1}},
                                          {20261231000003, 90, .cluster = {2}}};

    (void)state;
    assert_ptr_equal(snapshot_series_newest(names, 4, names[0].cluster, INT64_MAX), &names[1]);
    assert_ptr_equal(snapshot_series_newest(names, 4, names[0].cluster, backup_time_s(names[0].time)), &names[0]);
    assert_null(snapshot_series_newest(names, 4, (struct cluster_id){3}, INT64_MAX));
}

static void a_later_and_lower_snapshot_counts_unless_its_clock_was_ahead(void **state)
{
    const struct snapshot_name earlier = {20261231000000, 30, .cluster = {1}};
    struct snapshot_name later = {20261231020000, 20, .cluster = {1}};

    (void)state;
    assert_true(snapshot_went_back(&earlier, &later));
    later.stored_s = backup_time_s(20270301000000); /* the bucket was copied */
    assert_true(snapshot_went_back(&earlier, &later));
    later.is_future = true;
    assert_false(snapshot_went_back(&earlier, &later));
    later.is_future = false;
    later.stored_s = backup_time_s(earlier.time);
    assert_false(snapshot_went_back(&earlier, &later));
}

static void names_are_sorted_by_time(void **state)
{
    struct snapshot_name names[] = {{3, 1, {1}, .encoding = SNAPSHOT_PLAIN},
                                    {1, 9, {1}, .encoding = SNAPSHOT_PLAIN},
                                    {2, 6, {1}, .encoding = SNAPSHOT_PLAIN},
                                    {2, 5, {1}, .encoding = SNAPSHOT_PLAIN}};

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
        cmocka_unit_test(the_revision_decides_which_snapshot_is_the_newest),
        cmocka_unit_test(names_are_sorted_by_time),
        cmocka_unit_test(a_later_and_lower_snapshot_counts_unless_its_clock_was_ahead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
