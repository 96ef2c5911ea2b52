/* Scheduled snapshots in the sidecar: when one is taken, where it is recorded, and what happens when it fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "fake_world.h"
#include "log_bench.h"
#include "scratch.h"
#include "usher/backup/entry_points.h"

enum { EVERY_MS = 3600 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static unsigned queries;
static enum job_state (*poll_fake_job)(void *, const struct job *, const struct json_t **, struct usher_error *);
static int64_t others_snapshot_at_s; /* the time of the snapshot that other agents report */
static bool another_in_progress;
static const char *folder;     /* the location of those snapshots */
static uint64_t others_member; /* the member that they were taken from */

static struct taken_snapshot taken_at(int64_t at_s)
{
    struct taken_snapshot taken = {
        .at_s = at_s, .revision = 7, .bytes = 4096, .cluster = {FAKE_CLUSTER}, .member = {1}};

    snprintf(taken.location, sizeof taken.location, "%s/%lld.db", folder, (long long)at_s);
    return taken;
}

/* A job that succeeds has just taken its snapshot. */
static enum job_state poll_job(void *self, const struct job *job, const struct json_t **out_result,
                               struct usher_error *err)
{
    const struct taken_snapshot taken = taken_at((int64_t)time(NULL));

    if (fake.job.state == JOB_DONE)
        fake_job_returns(&fake.job, &taken);
    return poll_fake_job(self, job, out_result, err);
}

static void read_agent_snapshots(void *self, const struct member_list *list, struct deadline deadline,
                                 struct agent_report out[MEMBERS_MAX])
{
    (void)self;
    (void)deadline;
    queries++;
    assert_true(list->count > 0);
    out[0].last_snapshot = taken_at(others_snapshot_at_s);
    out[0].last_snapshot.member.value = others_member;
    out[0].is_taking_snapshot = another_in_progress;
}

/* A cluster of one, whose record has no snapshot yet. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 1);
    poll_fake_job = fake.world.jobs.poll;
    fake.world.jobs.poll = poll_job;
    fake.job.error = "the bucket refuses. Seen: 403. Next: give it the right to write";
    fake.members.read_reports = read_agent_snapshots;
    fake.settings.snapshot_every_ms = EVERY_MS;
    snprintf(fake.settings.snapshot_to, sizeof fake.settings.snapshot_to, "file:/snapshots");
    fake_world_sidecar(&fake, &sidecar);
    queries = 0;
    others_snapshot_at_s = 0;
    another_in_progress = false;
    folder = "file:/snapshots";
    others_member = 1;
    return 0;
}

static void run_after(int64_t ms)
{
    fake.jumped_ms += ms;
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
    fake_world_take(&sidecar, &task_snapshot);
}

static void a_completed_snapshot_is_recorded(void **state)
{
    (void)state;
    run_after(0);
    assert_int_equal(fake.job.starts, 1);
    run_after(1000);
    assert_true(sidecar.report.status.is_taking_snapshot);
    fake.job.state = JOB_DONE;
    run_after(1000);
    assert_int_equal(fake.record.snapshot.revision, 7);
    assert_int_equal(fake.record.snapshot.cluster.value, FAKE_CLUSTER);
    assert_int_equal(sidecar.usher.counters.snapshots_taken, 1);
    run_after(1000);
    assert_int_equal(fake.job.starts, 1);
    assert_int_equal(fake.events, 0);
}

static void a_recent_snapshot_by_another_member_counts(void **state)
{
    (void)state;
    fake.record.snapshot = taken_at((int64_t)time(NULL) - 60);
    run_after(0);
    assert_int_equal(fake.job.starts, 0);
    assert_int_equal(sidecar.report.status.last_snapshot.at_s, fake.record.snapshot.at_s);
}

static void a_snapshot_in_progress_elsewhere_is_waited_for(void **state)
{
    (void)state;
    another_in_progress = true;
    for (int i = 0; i < 30; i++)
        run_after(60 * 1000);
    assert_int_equal(fake.job.starts, 0);
    another_in_progress = false;
    run_after(60 * 1000);
    assert_int_equal(fake.job.starts, 1);
}

static void each_destination_has_its_own_schedule(void **state)
{
    static const struct {
        const char *to, *folder;
        unsigned begun;
    } rows[] = {{"file:/snapshots/", "file:/snapshots", 0},  {"s3://backups", "s3://backups", 0},
                {"file:/snapshots", "file:/snapshots2", 1},  {"s3://backups", "s3://backups/east", 1},
                {"s3://east/etcd", "s3://west/etcd", 1},     {"file:/", "file:", 0},
                {"FILE:///snapshots", "file:/snapshots", 0}, {"s3://snapshots", "file:/snapshots", 1}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(fake.settings.snapshot_to, sizeof fake.settings.snapshot_to, "%s", rows[i].to);
        folder = rows[i].folder;
        others_snapshot_at_s = (int64_t)time(NULL) - 60;
        another_in_progress = true;
        fake.record.snapshot = taken_at(others_snapshot_at_s);
        fake_world_sidecar(&fake, &sidecar);
        fake.job.starts = 0;
        run_after(0);
        if (fake.job.starts != rows[i].begun)
            fail_msg("to %s, after one in %s", rows[i].to, folder);
    }
}

static void a_snapshot_of_another_set_does_not_count(void **state)
{
    (void)state;
    others_snapshot_at_s = (int64_t)time(NULL) - 60;
    others_member = 0x99;
    run_after(0);
    assert_int_equal(fake.job.starts, 1);
}

/* The sidecars query each other, and each remembers its own snapshots. */
static void the_schedule_works_without_a_set_record(void **state)
{
    (void)state;
    fake.record_is_unreadable = true;
    others_snapshot_at_s = (int64_t)time(NULL) - 60;
    run_after(0);
    assert_int_equal(queries, 1);
    assert_int_equal(fake.job.starts, 0);
    others_snapshot_at_s = 0;
    fake_world_sidecar(&fake, &sidecar); /* a new sidecar, and no agent reports a snapshot */
    run_after(0);
    assert_int_equal(fake.job.starts, 1);
    fake.job.state = JOB_DONE;
    run_after(1000);
    for (int i = 0; i < 10; i++)
        run_after(60 * 1000);
    assert_int_equal(fake.job.starts, 1);
    fake.record_is_unreadable = false;
    run_after(60 * 1000);
    assert_int_equal(fake.record.snapshot.revision, 7);
}

static void a_failure_is_reported_once_and_retried(void **state)
{
    (void)state;
    fake.job.state = JOB_FAILED;
    run_after(0);
    for (int i = 0; i < 60; i++)
        run_after(10 * 1000);
    assert_in_range(fake.job.starts, 4, 8);
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "SnapshotFailed");
    assert_non_null(strstr(fake.last_event_text, "the bucket refuses"));
    assert_non_null(strstr(sidecar.report.snapshot_failure->text, "Next: give it the right to write"));
    assert_int_equal(sidecar.usher.counters.snapshots_failed, fake.job.starts);
    assert_false(sidecar.report.status.snapshot_is_late);
    run_after(EVERY_MS);
    assert_true(sidecar.report.status.snapshot_is_late);
    fake.job.state = JOB_DONE;
    run_after(EVERY_MS);
    run_after(EVERY_MS);
    assert_string_equal(sidecar.report.snapshot_failure->text, "");
    assert_false(sidecar.report.status.snapshot_is_late);
}

/* Otherwise a slow snapshot would never complete. */
static void a_snapshot_may_take_longer_than_the_interval(void **state)
{
    (void)state;
    fake.settings.snapshot_every_ms = 60 * 1000;
    run_after(0);
    assert_int_equal(fake.job.starts, 1);
    assert_true(fake.job.limit_ms > 30 * 60 * 1000);
    assert_string_equal(fake.job.command_line, "snapshot file:/snapshots 1 --output=json --scheduled");
}

/* A defragmentation waits for open snapshot reads, and the member is blocked until the defragmentation ends. */
static void the_snapshot_of_a_blocked_member_is_cancelled(void **state)
{
    (void)state;
    run_after(0);
    run_after(1000);
    assert_int_equal(fake.job.stops, 0);
    fake.jumped_ms += 30 * 1000;
    fake_world_take(&sidecar, &task_snapshot);
    assert_int_equal(fake.job.stops, 1);
}

static void a_leave_request_cancels_the_snapshot(void **state)
{
    (void)state;
    run_after(0);
    sidecar.iteration.asked = LEAVE_ASKED_HOOK;
    run_after(1000);
    assert_int_equal(fake.job.stops, 1);
    fake.job.state = JOB_FAILED;
    run_after(1000);
    run_after(60 * 1000);
    assert_int_equal(fake.job.starts, 1);
    assert_int_equal(fake.events, 0);
}

static void ineligible_members_take_no_snapshot(void **state)
{
    static const struct {
        const char *what;
        enum membership membership;
        bool has_quorum, is_stopping, is_off;
    } rows[] = {
        {"a learner", MEMBERSHIP_LEARNER, true, false, false},
        {"a voter without a quorum", MEMBERSHIP_VOTER, false, false, false},
        {"a terminating voter", MEMBERSHIP_VOTER, true, true, false},
        {"a voter without a schedule", MEMBERSHIP_VOTER, true, false, true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake.settings.snapshot_every_ms = rows[i].is_off ? 0 : EVERY_MS;
        sidecar.iteration.membership = rows[i].membership;
        sidecar.iteration.own.has_quorum = rows[i].has_quorum;
        sidecar.iteration.is_stopping = rows[i].is_stopping;
        run_after(EVERY_MS);
        if (fake.job.starts > 0)
            fail_msg("%s", rows[i].what);
    }
}

static void an_agent_that_is_locked_out_reports_a_failure(void **state)
{
    (void)state;
    sidecar.iteration.own = (struct own_etcd){0};
    sidecar.iteration.access = REASON_ACCESS_LOGIN;
    run_after(1000);
    run_after(19 * 1000);
    assert_int_equal(fake.events, 0);
    run_after(1000);
    run_after(1000);
    assert_string_equal(fake.last_event, "SnapshotFailed");
    assert_non_null(strstr(sidecar.report.snapshot_failure->text, reason_sentence(REASON_ACCESS_LOGIN)));
    assert_true(fake.job.starts == 0 && sidecar.usher.counters.snapshots_failed == 1);
}

static void being_locked_out_is_no_failure_if_another_member_takes_it(void **state)
{
    (void)state;
    sidecar.iteration.own = (struct own_etcd){0};
    sidecar.iteration.access = REASON_ACCESS_LOGIN;
    run_after(1000);
    fake.record.snapshot = taken_at((int64_t)time(NULL));
    run_after(30 * 1000);
    assert_int_equal(sidecar.usher.counters.snapshots_failed, 0);
}

static void a_corrupt_alarm_is_reported_as_the_cause(void **state)
{
    (void)state;
    sidecar.iteration.is_corrupt = true;
    run_after(1000);
    run_after(20 * 1000);
    assert_non_null(strstr(fake.last_event_text, "CORRUPT"));
}

static void an_unreadable_origin_is_reported_once_and_read_again(void **state)
{
    const char *path = scratch_path("%s/usher-origin.json", fake.settings.data_dir);
    char text[128];

    (void)state;
    snprintf(text, sizeof text, "{\"cluster-id\":\"%x\",\"origin\":{\"replaces\":\"ab\"}}", (unsigned)FAKE_CLUSTER);
    scratch_write(path, text, 20);
    log_bench_begin();
    run_after(1000);
    run_after(1000);
    assert_int_equal(log_bench_count("usher-origin.json"), 1);
    log_bench_end();
    scratch_write(scratch_path("%s/usher-origin.json", fake.settings.data_dir), text, strlen(text));
    run_after(1000);
    assert_int_equal(sidecar.report.status.origin.replaced.value, 0xab);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_completed_snapshot_is_recorded),
        TEST(a_recent_snapshot_by_another_member_counts),
        TEST(a_snapshot_in_progress_elsewhere_is_waited_for),
        TEST(each_destination_has_its_own_schedule),
        TEST(a_snapshot_of_another_set_does_not_count),
        TEST(the_schedule_works_without_a_set_record),
        TEST(a_failure_is_reported_once_and_retried),
        TEST(a_snapshot_may_take_longer_than_the_interval),
        TEST(the_snapshot_of_a_blocked_member_is_cancelled),
        TEST(a_leave_request_cancels_the_snapshot),
        TEST(ineligible_members_take_no_snapshot),
        TEST(an_agent_that_is_locked_out_reports_a_failure),
        TEST(being_locked_out_is_no_failure_if_another_member_takes_it),
        TEST(a_corrupt_alarm_is_reported_as_the_cause),
        TEST(an_unreadable_origin_is_reported_once_and_read_again),
    };
    return cmocka_run_group_tests_name("sidecar_snapshot", tests, NULL, NULL);
}
