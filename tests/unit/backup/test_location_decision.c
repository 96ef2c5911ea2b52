/* When a backup location is listed and repaired, and when a snapshot with --snapshot-at is due. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "backup/rules/location_decision.h"
#include "backup/rules/schedule_decision.h"

enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS };

static const struct location_schedule usual = {6 * HOUR_MS, 10 * 1000};

static void listings_follow_the_shorter_interval(void **state)
{
    (void)state;
    assert_int_equal(location_check_pause_ms(&usual, 0), 5 * MINUTE_MS);
    assert_int_equal(location_check_pause_ms(&(struct location_schedule){6 * HOUR_MS, 1000}, 0), 30 * 1000);
    assert_int_equal(location_check_pause_ms(&(struct location_schedule){8 * MINUTE_MS, 0}, 0), MINUTE_MS);
    assert_int_equal(location_check_pause_ms(&(struct location_schedule){1000, 0}, 0), 5000);
}

static void denied_listings_become_hourly(void **state)
{
    (void)state;
    assert_int_equal(location_check_pause_ms(&usual, 1), 10 * MINUTE_MS);
    assert_int_equal(location_check_pause_ms(&usual, 4000), HOUR_MS);
}

static void any_member_repairs_an_empty_location(void **state)
{
    (void)state;
    assert_true(location_is_repaired(&usual, &(struct location_loss){.revision = 0}));
    assert_false(location_is_repaired(&usual, &(struct location_loss){.revision = 7}));
    assert_true(location_is_repaired(&usual, &(struct location_loss){.revision = 7, .is_writer = true}));
}

static void repeated_repairs_back_off(void **state)
{
    (void)state;
    assert_false(location_is_repaired(&usual, &(struct location_loss){.repairs = 1, .since_repair_ms = 1000}));
    assert_false(
        location_is_repaired(&usual, &(struct location_loss){.repairs = 3, .since_repair_ms = 19 * MINUTE_MS}));
    assert_true(location_is_repaired(&usual, &(struct location_loss){.repairs = 3, .since_repair_ms = 20 * MINUTE_MS}));
}

static void intervals_start_at_the_time_of_day(void **state)
{
    const int64_t half_past_two_s = 1798761600 + 150 * 60, hour_s = 60 * 60;
    const struct taken_snapshot shortly_before = {.at_s = half_past_two_s - 1}, late = {.at_s = half_past_two_s + 900};

    (void)state;
    assert_true(schedule_is_due_at(&(struct taken_snapshot){0}, 24 * HOUR_MS, 150, half_past_two_s - 1));
    assert_false(schedule_is_due_at(&shortly_before, 24 * HOUR_MS, 150, half_past_two_s - 1));
    assert_true(schedule_is_due_at(&shortly_before, 24 * HOUR_MS, 150, half_past_two_s));
    assert_false(schedule_is_due_at(&late, 24 * HOUR_MS, 150, half_past_two_s + 24 * hour_s - 1));
    assert_true(schedule_is_due_at(&late, 24 * HOUR_MS, 150, half_past_two_s + 24 * hour_s));
    assert_true(schedule_is_due_at(&late, 6 * HOUR_MS, 150, half_past_two_s + 6 * hour_s));
    assert_false(schedule_is_due_at(&late, 24 * HOUR_MS, 150, half_past_two_s - 1)); /* another clock is ahead */
}

static void only_a_later_read_shows_that_the_backup_is_ahead(void **state)
{
    (void)state;
    assert_int_equal(location_is_ahead(5, 5, -1), TRI_NO);
    assert_int_equal(location_is_ahead(5, 4, 9999), TRI_UNKNOWN);
    assert_int_equal(location_is_ahead(5, 4, 10000), TRI_YES);
    assert_int_equal(location_is_ahead(5, 0, 10000), TRI_UNKNOWN);
}

static void history_is_lost_if_it_is_shorter_than_promised(void **state)
{
    static const struct {
        struct location_history history;
        bool is_lost;
    } rows[] = {
        {{5, 6, 21 * HOUR_MS - 1, 24 * HOUR_MS, 0}, true},
        {{5, 6, 21 * HOUR_MS, 24 * HOUR_MS, 0}, false},
        {{5, 6, 0, 24 * HOUR_MS, 3}, true},
        {{5, 6, 0, 0, 3}, false},
        {{5, 6, 0, 0, 0}, true},
        {{5, 6, 3 * HOUR_MS, 0, 0}, false},
        {{5, 5, 0, 0, 0}, false},
        {{0, 6, 0, 0, 0}, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (location_has_lost_history(&usual, &rows[i].history) != rows[i].is_lost)
            fail_msg("row %zu", i);
}

static void a_repair_counts_for_two_intervals_and_a_listing(void **state)
{
    (void)state;
    assert_true(location_is_recent(&usual, 12 * HOUR_MS + 5 * MINUTE_MS - 1));
    assert_false(location_is_recent(&usual, 12 * HOUR_MS + 5 * MINUTE_MS));
}

static void a_reinstall_must_read_the_backup_location_itself(void **state)
{
    (void)state;
    assert_false(location_is_bypassed("s3://backups/prod", ""));
    assert_false(location_is_bypassed("s3://backups/prod", "s3://backups/prod/"));
    assert_false(location_is_bypassed("file:///backups/", "file:/backups"));
    assert_true(location_is_bypassed("s3://backups/prod", "s3://backups/test"));
    assert_true(location_is_bypassed("s3://backups/prod", "s3://backups/prod2"));
    assert_true(location_is_bypassed("s3://backups/prod", "s3://backups/prod/one.db"));
    assert_true(location_is_bypassed("s3://backups/prod", "s3://backups"));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(listings_follow_the_shorter_interval),
        cmocka_unit_test(denied_listings_become_hourly),
        cmocka_unit_test(any_member_repairs_an_empty_location),
        cmocka_unit_test(repeated_repairs_back_off),
        cmocka_unit_test(only_a_later_read_shows_that_the_backup_is_ahead),
        cmocka_unit_test(history_is_lost_if_it_is_shorter_than_promised),
        cmocka_unit_test(a_repair_counts_for_two_intervals_and_a_listing),
        cmocka_unit_test(a_reinstall_must_read_the_backup_location_itself),
        cmocka_unit_test(intervals_start_at_the_time_of_day),
    };
    return cmocka_run_group_tests_name("location_decision", tests, NULL, NULL);
}
