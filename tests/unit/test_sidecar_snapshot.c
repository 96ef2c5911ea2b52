/* The sidecar's schedule: when one is taken, who hears of it, and what follows when it fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

enum { EVERY_MS = 3600 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static unsigned begun, ended, asked;
static int64_t left_ms; /* for the last one that began */
static enum snapshot_progress progress;
static int64_t others_know_s; /* of one that was taken then */
static bool another_in_progress;
static const char *folder;     /* of the snapshots that others report */
static uint64_t others_member; /* whom they were read from */

static struct taken_snapshot taken_at(int64_t at_s)
{
    struct taken_snapshot taken = {
        .at_s = at_s, .revision = 7, .bytes = 4096, .cluster = {FAKE_CLUSTER}, .member = {1}};

    snprintf(taken.place, sizeof taken.place, "%s/%lld.db", folder, (long long)at_s);
    return taken;
}

static bool begin(void *self, struct member_id from, struct deadline deadline, struct usher_error *err)
{
    (void)self;
    (void)err;
    assert_int_equal(from.value, 1);
    left_ms = deadline_left_ms(deadline);
    assert_true(left_ms > 0);
    begun++;
    return true;
}

static enum snapshot_progress ask(void *self, struct taken_snapshot *out, struct usher_error *err)
{
    struct message refusal;

    message_parse_line(&refusal, "the bucket refuses. Seen: 403. Next: give it the right to write");
    (void)self;
    *out = taken_at((int64_t)time(NULL));
    if (progress == SNAPSHOT_FAILED)
        usher_error_message(err, &refusal);
    return progress;
}

static void end(void *self)
{
    (void)self;
    ended++;
}

static void read_agent_snapshots(void *self, const struct member_list *list, struct deadline deadline,
                                 struct reported_snapshot out[MEMBERS_MAX])
{
    (void)self;
    (void)deadline;
    asked++;
    memset(out, 0, MEMBERS_MAX * sizeof *out);
    assert_true(list->count > 0);
    out[0].last = taken_at(others_know_s);
    out[0].last.member.value = others_member;
    out[0].is_taking = another_in_progress;
}

/* A cluster of one, whose record has no snapshot yet. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 1);
    fake.world.host.begin_snapshot = begin;
    fake.world.host.poll_snapshot = ask;
    fake.world.host.end_snapshot = end;
    fake.world.agents.read_snapshots = read_agent_snapshots;
    fake.settings.snapshot_every_ms = EVERY_MS;
    snprintf(fake.settings.snapshot_to, sizeof fake.settings.snapshot_to, "file:/snapshots");
    fake_world_sidecar(&fake, &sidecar);
    begun = ended = asked = 0;
    others_know_s = 0;
    another_in_progress = false;
    folder = "file:/snapshots";
    others_member = 1;
    progress = SNAPSHOT_RUNNING;
    return 0;
}

static void take_turn_after(int64_t ms)
{
    fake.jumped_ms += ms;
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
    fake_world_take(&sidecar, &task_snapshot);
}

static void the_record_hears_of_it(void **state)
{
    (void)state;
    take_turn_after(0);
    assert_int_equal(begun, 1);
    take_turn_after(1000);
    assert_true(sidecar.report.snapshots.is_taking);
    progress = SNAPSHOT_DONE;
    take_turn_after(1000);
    assert_int_equal(fake.record.snapshot.revision, 7);
    assert_int_equal(fake.record.snapshot.cluster.value, FAKE_CLUSTER);
    assert_int_equal(sidecar.report.snapshots.taken_count, 1);
    take_turn_after(1000);
    assert_int_equal(begun, 1);
    assert_int_equal(fake.events, 0);
}

static void another_member_took_it(void **state)
{
    (void)state;
    fake.record.snapshot = taken_at((int64_t)time(NULL) - 60);
    take_turn_after(0);
    assert_int_equal(begun, 0);
    assert_int_equal(sidecar.report.snapshots.last->at_s, fake.record.snapshot.at_s);
}

static void another_member_is_at_it(void **state)
{
    (void)state;
    another_in_progress = true;
    for (int i = 0; i < 30; i++)
        take_turn_after(60 * 1000);
    assert_int_equal(begun, 0);
    another_in_progress = false;
    take_turn_after(60 * 1000);
    assert_int_equal(begun, 1);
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
        others_know_s = (int64_t)time(NULL) - 60;
        another_in_progress = true;
        fake.record.snapshot = taken_at(others_know_s);
        fake_world_sidecar(&fake, &sidecar);
        begun = 0;
        take_turn_after(0);
        if (begun != rows[i].begun)
            fail_msg("to %s, after one in %s", rows[i].to, folder);
    }
}

static void a_snapshot_of_another_set_does_not_count(void **state)
{
    (void)state;
    others_know_s = (int64_t)time(NULL) - 60;
    others_member = 0x99;
    take_turn_after(0);
    assert_int_equal(begun, 1);
}

/* The sidecars ask each other, and each remembers what it did itself. */
static void without_a_record(void **state)
{
    (void)state;
    fake.record_is_unreadable = true;
    others_know_s = (int64_t)time(NULL) - 60;
    take_turn_after(0);
    assert_int_equal(asked, 1);
    assert_int_equal(begun, 0);
    others_know_s = 0;
    fake_world_sidecar(&fake, &sidecar); /* another one, that finds nobody who knows */
    take_turn_after(0);
    assert_int_equal(begun, 1);
    progress = SNAPSHOT_DONE;
    take_turn_after(1000);
    for (int i = 0; i < 10; i++)
        take_turn_after(60 * 1000);
    assert_int_equal(begun, 1);
    fake.record_is_unreadable = false;
    take_turn_after(60 * 1000);
    assert_int_equal(fake.record.snapshot.revision, 7);
}

static void a_failure_is_told_once_and_tried_again(void **state)
{
    (void)state;
    progress = SNAPSHOT_FAILED;
    take_turn_after(0);
    for (int i = 0; i < 60; i++)
        take_turn_after(10 * 1000);
    assert_in_range(begun, 4, 8);
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "SnapshotFailed");
    assert_non_null(strstr(fake.last_event_text, "the bucket refuses"));
    assert_non_null(strstr(sidecar.report.snapshots.failure->text, "Next: give it the right to write"));
    assert_int_equal(sidecar.report.snapshots.failed_count, begun);
    assert_false(sidecar.report.snapshots.is_late);
    take_turn_after(EVERY_MS);
    assert_true(sidecar.report.snapshots.is_late);
    progress = SNAPSHOT_DONE;
    take_turn_after(EVERY_MS);
    take_turn_after(EVERY_MS);
    assert_string_equal(sidecar.report.snapshots.failure->text, "");
    assert_false(sidecar.report.snapshots.is_late);
}

/* Else there would never be any. */
static void one_may_take_longer_than_the_schedule(void **state)
{
    (void)state;
    fake.settings.snapshot_every_ms = 60 * 1000;
    take_turn_after(0);
    assert_int_equal(begun, 1);
    assert_true(left_ms > 30 * 60 * 1000);
}

/* A defragmentation waits for who reads, and the member for the defragmentation. */
static void a_member_that_stands_still_is_let_go(void **state)
{
    (void)state;
    take_turn_after(0);
    take_turn_after(1000);
    assert_int_equal(ended, 0);
    fake.jumped_ms += 30 * 1000;
    fake_world_take(&sidecar, &task_snapshot);
    assert_int_equal(ended, 1);
}

static void who_is_asked_to_leave_lets_go(void **state)
{
    (void)state;
    take_turn_after(0);
    sidecar.iteration.asked = LEAVE_ASKED_HOOK;
    take_turn_after(1000);
    assert_int_equal(ended, 1);
    progress = SNAPSHOT_FAILED;
    take_turn_after(1000);
    take_turn_after(60 * 1000);
    assert_int_equal(begun, 1);
    assert_int_equal(fake.events, 0);
}

static void who_takes_none(void **state)
{
    static const struct {
        const char *what;
        enum membership membership;
        bool has_quorum, is_stopping, is_off;
    } rows[] = {
        {"a learner", MEMBERSHIP_LEARNER, true, false, false},
        {"who has no quorum", MEMBERSHIP_VOTER, false, false, false},
        {"who ends", MEMBERSHIP_VOTER, true, true, false},
        {"who has no schedule", MEMBERSHIP_VOTER, true, false, true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake.settings.snapshot_every_ms = rows[i].is_off ? 0 : EVERY_MS;
        sidecar.iteration.membership = rows[i].membership;
        sidecar.iteration.own.has_quorum = rows[i].has_quorum;
        sidecar.iteration.is_stopping = rows[i].is_stopping;
        take_turn_after(EVERY_MS);
        if (begun > 0)
            fail_msg("%s", rows[i].what);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_record_hears_of_it),
        TEST(another_member_took_it),
        TEST(another_member_is_at_it),
        TEST(each_destination_has_its_own_schedule),
        TEST(a_snapshot_of_another_set_does_not_count),
        TEST(without_a_record),
        TEST(a_failure_is_told_once_and_tried_again),
        TEST(one_may_take_longer_than_the_schedule),
        TEST(a_member_that_stands_still_is_let_go),
        TEST(who_is_asked_to_leave_lets_go),
        TEST(who_takes_none),
    };
    return cmocka_run_group_tests_name("sidecar_snapshot", tests, NULL, NULL);
}
