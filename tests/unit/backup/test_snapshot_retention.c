/* Which snapshots --snapshot-keep deletes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "usher/backup/rules/snapshot_series.h"

enum { NAMES_MAX = 8 };
static const uint64_t FIRST_TIME = 20280228120000;
static const int64_t FIRST_S = 1835352000;

/* The series has one letter for each snapshot, an hour apart. The current cluster is 'c', and 'C' is the snapshot that
 * was just verified. It replaced 'b', which replaced 'a'; 'z' is unrelated. */
struct row {
    const char *what, *series;
    uint64_t revisions[NAMES_MAX]; /* 0 = ten times its position */
    unsigned keep;
    const char *deletes;
};

static struct set_record record;
static bool is_space_short; /* initially true, which leaves only the hold of the last snapshot */

static int64_t every_s, keep_for_s;

static int set_up(void **state)
{
    (void)state;
    every_s = keep_for_s = 0;
    is_space_short = true;
    record =
        (struct set_record){.state = RECORD_CLUSTER, .cluster = {'c'}, .replaced_count = 2, .replaced = {{'a'}, {'b'}}};
    return 0;
}

static void check_at(const struct row *row, uint64_t verified_time)
{
    struct snapshot_retention retention = {.keep = row->keep,
                                           .keep_for_s = keep_for_s,
                                           .verified = {FIRST_TIME + 90000, 1000, {'c'}, .encoding = SNAPSHOT_PLAIN},
                                           .record = &record,
                                           .is_space_short = is_space_short,
                                           .every_s = every_s};
    struct snapshot_name names[NAMES_MAX] = {0};
    size_t count = strlen(row->series);
    char actual[NAMES_MAX + 1] = "";
    bool deletes[NAMES_MAX];

    for (size_t i = 0; i < count; i++) {
        bool is_verified = row->series[i] == 'C';
        names[i] = (struct snapshot_name){is_verified && verified_time > 0 ? verified_time : FIRST_TIME + 10000 * i,
                                          row->revisions[i] > 0 ? row->revisions[i] : 10 * (i + 1),
                                          {is_verified ? 'c' : (uint64_t)row->series[i]},
                                          .encoding = SNAPSHOT_PLAIN};
        if (is_verified)
            retention.verified = names[i];
    }
    memset(deletes, true, sizeof deletes);
    snapshot_retention_decide(&retention, names, count, deletes);
    for (size_t i = 0; i < count; i++)
        actual[i] = deletes[i] ? 'x' : '.';
    if (strcmp(actual, row->deletes) != 0)
        fail_msg("%s: %s of %s, expected %s", row->what, actual, row->series, row->deletes);
}

static void check(const struct row *row) { check_at(row, 0); }

static void the_newest_snapshots_of_a_cluster_are_kept(void **state)
{
    static const struct row rows[] = {
        {"the newest stay", "cccC", {0}, 2, "xx.."},
        {"0 keeps all", "cccC", {0}, 0, "...."},
        {"an idle cluster", "ccC", {7, 7, 7}, 1, "xx."},
        {"an unrelated cluster is neither deleted nor counted", "zczzcC", {0}, 2, ".x...."},
        {"the verified one is missing", "ccc", {0}, 1, "..."},
        {"the verified one has the earliest name", "Ccc", {7, 7, 7}, 1, "..."},
        {"a clock was ahead", "ccCc", {10, 30, 40, 20}, 1, "xx.."},
        {"a clock was behind", "ccC", {30, 10, 20}, 1, ".x."},
        {"only an unverified one has its writes", "cCc", {30, 20, 40}, 1, "..."},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        check(&rows[i]);
}

static void the_last_snapshot_of_a_replaced_cluster_is_held(void **state)
{
    static const struct row rows[] = {
        {"they age out one by one", "bbbC", {0}, 3, "x..."},
        {"the next one ages out", "bbcC", {0}, 3, "x..."},
        {"the last is held, and counts", "bccC", {0}, 3, ".x.."},
        {"even with keep 1", "bbC", {0}, 1, "x.."},
        {"without a revision bump", "bbbC", {10, 20, 30, 11}, 2, "xx.."},
        {"the highest revision is held", "bbC", {20, 10, 30}, 1, ".x."},
        {"of equal revisions the later is held", "bbC", {10, 10, 30}, 1, "x.."},
        {"the held one was named by a clock that was ahead", "bCb", {10, 30, 20}, 1, "x.."},
        {"a replaced cluster does not supersede the current one", "cbC", {0}, 2, "..."},
        {"it supersedes an earlier one", "aabC", {0}, 3, "x..."},
        {"an unrelated cluster does not", "aazC", {0}, 3, "...."},
        {"two restores", "aabbcC", {0}, 2, "x.x.x."},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        check(&rows[i]);
}

static void all_snapshots_from_before_a_restore_stay_for_a_day(void **state)
{
    static const struct row rows[] = {
        {"the first snapshot deletes none", "bbbC", {0}, 3, "...."},
        {"nor with keep 1", "bC", {0}, 1, ".."},
        {"the new cluster has its own count", "bbcccC", {0}, 2, "..xx.."},
        {"two restores in a row", "aabbcC", {0}, 1, "....x."},
    };
    const struct row kept = {"within the day", "bbC", {0}, 1, "..."}, aged = {"after the day", "bbC", {0}, 1, "x.."};

    (void)state;
    is_space_short = false;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        check(&rows[i]);
    check_at(&aged, 20280229120000);
    record.restore.at_s = FIRST_S + 3 * RETENTION_GRACE_S; /* the cluster was down for days */
    check_at(&kept, 20280303115959);
    check_at(&aged, 20280303120000);
    record.restore.at_s = 0; /* a restore by configuration */
    snprintf(record.claim.time, sizeof record.claim.time, "2028-03-09T10:00:00Z");
    check_at(&kept, 20280310095959);
    check_at(&aged, 20280310100000);
}

static void unscheduled_snapshots_do_not_shorten_the_history(void **state)
{
    (void)state;
    every_s = 3600;
    is_space_short = false;
    check(&(struct row){"only scheduled ones", "cccC", {0}, 2, "xx.."});
    every_s = 3 * 3600;
    check(&(struct row){"two unscheduled ones in each interval", "ccccccC", {0}, 2, "xx....."});
    is_space_short = true;
    check(&(struct row){"the volume is nearly full", "ccccccC", {0}, 2, "xxxxx.."});
}

static void the_hold_expires_after_seven_days(void **state)
{
    const struct row held = {"held", "bC", {0}, 1, ".."}, expired = {"expired", "bC", {0}, 1, "x."};

    (void)state;
    check_at(&held, 20280306115959); /* across a leap day */
    check_at(&expired, 20280306120000);
    record.restore.at_s = FIRST_S + 1;
    check_at(&held, 20280306120000);
    check_at(&expired, 20280306120001);
    record.restore.at_s = 1941284730; /* 2031-07-08T13:45:30Z */
    check_at(&held, 20310715134529);
    check_at(&expired, 20310715134530);
}

static void nothing_is_held_if_the_restore_had_all_writes(void **state)
{
    static const struct {
        const char *location;
        uint64_t revision, replaces;
        const char *deletes;
    } rows[] = {
        {"file:/backups/etcd-20280228T130000Z-20-0000000000000062.db", 20, 'b', "xx."},
        {"volume:etcd-1", 25, 'b', "xx."},
        {"file:/backups/etcd-20280228T120000Z-10-0000000000000062.db", 19, 'b', "x.."},
        {"file:/backups/etcd-20280228T120000Z-99-000000000000007a.db", 99, 'b', "x.."},
        {"file:/backups/etcd-20280228T130000Z-20-0000000000000062.db" RESTORE_TARGETED, 20, 'b', "x.."},
        {"stdin", 20, 'b', "x.."},
        {"volume:etcd-1", 25, 'a', "x.."},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        record.restore = (struct restore_request){.replaces = {rows[i].replaces}, .revision = rows[i].revision};
        snprintf(record.restore.location, sizeof record.restore.location, "%s", rows[i].location);
        check(&(struct row){rows[i].location, "bbC", {0}, 1, rows[i].deletes});
    }
}

static void only_our_own_record_counts(void **state)
{
    const struct row row = {"no record", "bbcC", {0}, 1, "..x."};

    (void)state;
    record.cluster.value = 'z';
    check(&row);
    record.cluster.value = 'c';
    record.state = RECORD_UNREADABLE;
    check(&row);
    check(&(struct row){"nothing is held, so nothing counts", "bcC", {0}, 2, "..."});
}

static void cluster_ids_are_compared_in_full(void **state)
{
    const struct snapshot_name names[] = {{FIRST_TIME, 10, {0xf000000000000062}, .encoding = SNAPSHOT_PLAIN},
                                          {FIRST_TIME + 1, 20, {'c'}, .encoding = SNAPSHOT_PLAIN}};
    const struct snapshot_name without_verified[] = {{FIRST_TIME, 10, {'c'}, .encoding = SNAPSHOT_PLAIN},
                                                     {FIRST_TIME + 1, 20, {'z'}, .encoding = SNAPSHOT_PLAIN},
                                                     {FIRST_TIME + 2, 30, {'c'}, .encoding = SNAPSHOT_PLAIN}};
    const struct snapshot_retention retention = {
        .keep = 1, .verified = names[1], .record = &record, .is_space_short = true};
    bool deletes[3];

    (void)state;
    record.replaced[1] = names[0].cluster;
    record.restore = (struct restore_request){
        .replaces = names[0].cluster, .revision = 10, .location = "file:/etcd-f000000000000062.db"};
    snapshot_retention_decide(&retention, names, 2, deletes);
    assert_true(deletes[0]);
    snapshot_retention_decide(&retention, without_verified, 3, deletes);
    assert_false(deletes[0]);
}

static void of_equal_revisions_the_later_snapshot_is_offered(void **state)
{
    const struct snapshot_name names[] = {{1, 30, {'c'}, .encoding = SNAPSHOT_PLAIN},
                                          {2, 30, {'c'}, .encoding = SNAPSHOT_PLAIN},
                                          {2, 31, {'c'}, .encoding = SNAPSHOT_PLAIN},
                                          {3, 31, {'c'}, .encoding = SNAPSHOT_PLAIN},
                                          {4, 20, {'c'}, .encoding = SNAPSHOT_PLAIN}};

    (void)state;
    for (size_t i = 1; i < 5; i++)
        assert_true(snapshot_name_compare(&names[i - 1], &names[i]) < 0 &&
                    snapshot_name_compare(&names[i], &names[i - 1]) > 0);
    assert_ptr_equal(snapshot_series_newest(names, 5, names[0].cluster, INT64_MAX), &names[3]);
}

static void an_empty_cluster_does_not_follow_another_clusters_backups(void **state)
{
    static const struct {
        const char *what, *series; /* 'c' is ours, '-' is no snapshot, and a capital letter has no data */
        uint64_t revision;
        enum location_verdict verdict;
        size_t at;
        bool was_restored, has_replaced;
    } rows[] = {
        {"a new location", "", 1, .verdict = LOCATION_OURS},
        {"other files", "--", 1, .verdict = LOCATION_OURS},
        {"another empty cluster", "Z", 1, .verdict = LOCATION_OURS},
        {"reinstalled", "aa-", 1, LOCATION_FOREIGN, .at = 1},
        {"reinstalled twice", "aZ", 1, LOCATION_FOREIGN, .at = 0},
        {"reinstalled with the same ID", "cc", 1, LOCATION_FOREIGN, .at = 1},
        {"a snapshot was added by hand", "aC", 1, .verdict = LOCATION_OURS},
        {"it has data of its own", "aa", 2, LOCATION_SHARED, .at = 1},
        {"its revision is unknown", "a", 0, LOCATION_SHARED, .at = 0},
        {"it uses the location already, as after a migration", "ac", 2, .verdict = LOCATION_OURS},
        {"created from a snapshot", "a", 2, LOCATION_OURS, .was_restored = true},
        {"restored in place, to an empty snapshot", "a", 1, LOCATION_OURS, .has_replaced = true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct location_facts facts = {{'c'}, rows[i].revision, rows[i].was_restored, &record};
        struct snapshot_name names[NAMES_MAX] = {0};
        size_t count = strlen(rows[i].series), at = 0;

        record.replaced_count = rows[i].has_replaced ? 1 : 0;
        for (size_t n = 0; n < count; n++) {
            int letter = (unsigned char)rows[i].series[n];
            if (letter != '-')
                names[n] = (struct snapshot_name){
                    n, isupper(letter) ? 1 : 2, {(uint64_t)tolower(letter)}, .encoding = SNAPSHOT_PLAIN};
        }
        if (snapshot_series_judge(&facts, names, count, &at) != rows[i].verdict || at != rows[i].at)
            fail_msg("%s", rows[i].what);
    }
}

static void every_revision_of_the_period_is_kept(void **state)
{
    static const struct row rows[] = {
        {"the last snapshot before the period stays", "ccccccC", {0}, 0, "xxx...."},
        {"a snapshot at its start may have later revisions", "cccC", {0}, 0, "...."},
        {"a count keeps more", "ccccccC", {0}, 5, "xx....."},
        {"a count does not keep less", "ccccccC", {0}, 1, "xxx...."},
        {"another cluster's snapshot is no base", "cczzccC", {0}, 0, "x......"},
        {"a snapshot with a lower revision is no base", "ccccccC", {10, 20, 30, 5, 50, 60, 70}, 0, "xx....."},
    };

    (void)state;
    keep_for_s = 2 * 60 * 60;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        check(&rows[i]);
}

static void a_snapshot_from_the_future_expires_with_its_successor_unless_it_is_held(void **state)
{
    struct snapshot_name names[] = {{20280228120000, 10, {'c'}, .stored_s = FIRST_S},
                                    {20280302120000, 20, .cluster = {'c'}},
                                    {20280401120000, 10, {'c'}, .stored_s = FIRST_S - 60}};
    const struct snapshot_retention retention = {.keep = 1, .verified = names[1], .record = &record};
    bool deletes[3];

    (void)state;
    snapshot_retention_decide(&retention, names, 3, deletes);
    assert_true(deletes[0] && !deletes[1] && deletes[2]);
    names[0].cluster.value = names[2].cluster.value = 'b';
    snapshot_retention_decide(&retention, names, 3, deletes);
    assert_false(deletes[2]);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_newest_snapshots_of_a_cluster_are_kept, set_up),
        cmocka_unit_test_setup(the_last_snapshot_of_a_replaced_cluster_is_held, set_up),
        cmocka_unit_test_setup(all_snapshots_from_before_a_restore_stay_for_a_day, set_up),
        cmocka_unit_test_setup(unscheduled_snapshots_do_not_shorten_the_history, set_up),
        cmocka_unit_test_setup(every_revision_of_the_period_is_kept, set_up),
        cmocka_unit_test_setup(the_hold_expires_after_seven_days, set_up),
        cmocka_unit_test_setup(nothing_is_held_if_the_restore_had_all_writes, set_up),
        cmocka_unit_test_setup(an_empty_cluster_does_not_follow_another_clusters_backups, set_up),
        cmocka_unit_test_setup(a_snapshot_from_the_future_expires_with_its_successor_unless_it_is_held, set_up),
        cmocka_unit_test_setup(only_our_own_record_counts, set_up),
        cmocka_unit_test_setup(cluster_ids_are_compared_in_full, set_up),
        cmocka_unit_test_setup(of_equal_revisions_the_later_snapshot_is_offered, set_up),
    };
    return cmocka_run_group_tests_name("snapshot_retention", tests, NULL, NULL);
}
