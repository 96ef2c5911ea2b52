/* Tests the handling of a full or nearly full database: the NOSPACE decision, and the defragmentation and quota tasks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "maintain/rules/defrag_schedule_decision.h"
#include "scratch.h"
#include "usher/maintain/entry_points.h"

enum { MB = 1000 * 1000, MINUTE_MS = 60 * 1000, MEMBERS = 3 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct cluster_facts cluster;
static struct no_space_facts facts;
static int64_t quota_mb;
static unsigned disarmed;
static bool keeps_history, is_taking;

static void read_member_flags(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                              struct member_settings *out)
{
    (void)self, (void)addresses, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        out[i].quota_bytes = quota_mb * MB;
        snprintf(out[i].flags.value[FLAG_COMPACTION_RETENTION], FLAG_VALUE_BYTES, "%s", keeps_history ? "0" : "1h");
    }
}

static void disarm(void *self, const char *address, struct alarm alarm, struct deadline deadline,
                   struct etcd_answer *out)
{
    (void)self, (void)deadline;
    assert_string_equal(address, fake.settings.local_endpoint);
    assert_int_equal(alarm.type, ALARM_NO_SPACE);
    assert_int_equal(alarm.member.value, 2);
    disarmed++;
    out->outcome = CALL_OK;
}

static void read_snapshots(void *self, const struct member_list *list, struct deadline deadline,
                           struct agent_report out[MEMBERS_MAX])
{
    (void)self, (void)list, (void)deadline;
    out[1].is_taking_snapshot = is_taking;
}

static void set_size(size_t member, int64_t megabytes, int64_t in_use)
{
    fake.view.endpoints[member].db_size_bytes = megabytes * MB;
    fake.view.endpoints[member].db_in_use_bytes = in_use * MB;
}

static void set_alarm(bool is_active)
{
    for (size_t i = 0; i < MEMBERS; i++)
        fake.view.endpoints[i].no_space = (struct alarm_members){.count = is_active ? 1 : 0, .members = {{2}}};
}

/* Three members are at their quota of 1000 MB, and auto-compaction has just dropped the history. The local member is
 * the leader. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, MEMBERS);
    fake.job.state = JOB_DONE;
    fake.world.etcd.read_flags = read_member_flags;
    fake.world.maintenance.disarm_alarm = disarm;
    fake.members.read_reports = read_snapshots;
    fake.settings.defrag_at = (struct day_span){0, 1};
    fake_world_sidecar(&fake, &sidecar);
    sidecar.iteration.own.leader = (struct member_id){1};
    for (size_t i = 0; i < MEMBERS; i++)
        set_size(i, 1000, 300);
    set_alarm(true);
    cluster = (struct cluster_facts){.view = &fake.view, .ours = {1}, .leader = {1}, .cluster = {FAKE_CLUSTER}};
    cluster.health = stub_health_in_view(&fake.view);
    facts = (struct no_space_facts){
        .cluster = &cluster, .leader_for_ms = 60 * MINUTE_MS, .since_defrag_ms = -1, .since_disarm_ms = -1};
    for (size_t i = 0; i < MEMBERS; i++)
        facts.quota_bytes[i] = (int64_t)1000 * MB;
    quota_mb = 1000;
    fake.job.starts = disarmed = 0;
    keeps_history = is_taking = false;
    return 0;
}

static void set_all_sizes(int64_t megabytes, int64_t in_use)
{
    for (size_t i = 0; i < MEMBERS; i++)
        set_size(i, megabytes, in_use);
}

static void no_alarm(void) { set_alarm(false); }
static void no_quorum(void) { fake.view.live = LIVE_NO_QUORUM; }
static void small(void) { set_all_sizes(400, 390); }
static void small_just_after_disarm(void) { small(), facts.since_disarm_ms = MINUTE_MS; }
static void small_long_after_disarm(void) { small(), facts.since_disarm_ms = DISARM_AGAIN_MS; }
static void small_after_defrag(void) { small(), facts.since_defrag_ms = MINUTE_MS; }
static void one_is_large(void) { small(), set_size(2, 950, 400); }
static void larger_quotas(void)
{
    for (size_t i = 0; i < MEMBERS; i++)
        facts.quota_bytes[i] = (int64_t)2000 * MB;
}
static void in_use(void) { set_size(1, 1000, 850); }
static void in_use_and_tried(void) { in_use(), facts.since_defrag_ms = MINUTE_MS; }
static void full_again(void) { facts.since_disarm_ms = 59 * MINUTE_MS; }
static void tried(void) { facts.since_defrag_ms = 59 * MINUTE_MS; }
static void an_hour_later(void) { facts.since_disarm_ms = facts.since_defrag_ms = 60 * MINUTE_MS; }
static void new_leader(void) { facts.leader_for_ms = 1000; }
static void snapshot(void) { facts.snapshot_in_progress = true; }
static void has_learner(void) { fake.view.list.members[2].is_learner = true; }
static void voter_unavailable(void) { cluster.health.is_healthy[2] = false; }
static void voter_unavailable_and_small(void) { small(), voter_unavailable(); }
static void quota_not_reported(void) { facts.quota_bytes[2] = 0; }
static void size_not_reported(void) { set_size(1, -1, 300); }
static void nothing_special(void) {}

static void each_row_has_the_expected_decision(void **state)
{
    static const struct {
        const char *name;
        void (*change)(void);
        enum no_space_action action;
        enum reason reason;
        uint64_t target;
    } rows[] = {
        {"many free pages", nothing_special, NO_SPACE_DEFRAG, REASON_ROOM_SHRINKS, 1},
        {"no alarm", no_alarm, NO_SPACE_UNKNOWN, REASON_UNKNOWN, 0},
        {"no quorum", no_quorum, NO_SPACE_UNKNOWN, REASON_UNKNOWN, 0},
        {"all files are small", small, NO_SPACE_DISARM, REASON_ROOM_MADE, 0},
        {"defragmentation has finished", small_after_defrag, NO_SPACE_DISARM, REASON_ROOM_MADE, 0},
        {"all quotas were raised", larger_quotas, NO_SPACE_DISARM, REASON_ROOM_MADE, 0},
        {"small files, and the alarm is back at once", small_just_after_disarm, NO_SPACE_WAIT, REASON_ROOM_IN_VAIN, 0},
        {"disarming is retried later", small_long_after_disarm, NO_SPACE_DISARM, REASON_ROOM_MADE, 0},
        {"one member is not defragmented yet", one_is_large, NO_SPACE_DEFRAG, REASON_ROOM_SHRINKS, 3},
        {"one database is mostly in use", in_use, NO_SPACE_WAIT, REASON_ROOM_IN_USE, 2},
        {"space in use takes precedence over a recent attempt", in_use_and_tried, NO_SPACE_WAIT, REASON_ROOM_IN_USE, 2},
        {"full again", full_again, NO_SPACE_WAIT, REASON_ROOM_IN_VAIN, 1},
        {"a recent defragmentation did not help", tried, NO_SPACE_WAIT, REASON_ROOM_IN_VAIN, 1},
        {"an hour later", an_hour_later, NO_SPACE_DEFRAG, REASON_ROOM_SHRINKS, 1},
        {"another defragmentation may have caused the leader change", new_leader, NO_SPACE_UNKNOWN, REASON_UNKNOWN, 0},
        {"a snapshot is in progress", snapshot, NO_SPACE_UNKNOWN, REASON_UNKNOWN, 0},
        {"a member is a learner", has_learner, NO_SPACE_WAIT, REASON_ROOM_HELD_UP, 3},
        {"a voter is unavailable", voter_unavailable, NO_SPACE_WAIT, REASON_ROOM_HELD_UP, 3},
        {"a voter is unavailable, and its database may be full", voter_unavailable_and_small, NO_SPACE_WAIT,
         REASON_ROOM_HELD_UP, 3},
        {"a quota is not reported", quota_not_reported, NO_SPACE_WAIT, REASON_ROOM_NOT_TOLD, 3},
        {"a size is not reported", size_not_reported, NO_SPACE_WAIT, REASON_ROOM_NOT_TOLD, 2},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct no_space_decision decision;
        if (i > 0) {
            scratch_remove(state);
            set_up(state);
        }
        rows[i].change();
        decision = no_space_decide(&facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason ||
            decision.target.value != rows[i].target)
            fail_msg("%s: action %d, %s, member %llu", rows[i].name, (int)decision.action, reason_name(decision.reason),
                     (unsigned long long)decision.target.value);
    }
}

/* The tasks. */
static void run_task_after(const struct sidecar_task *task, int64_t ms)
{
    fake.jumped_ms += ms;
    sidecar.usher.view = fake.view;
    sidecar.iteration.quorum_read_at_ms = sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
    fake_world_take(&sidecar, task);
}

static void nospace_is_resolved_outside_the_defrag_window(void **state)
{
    (void)state;
    run_task_after(&task_defrag_schedule, 0);
    assert_int_equal(fake.job.starts, 0); /* the leader was elected too recently */
    run_task_after(&task_defrag_schedule, DEFRAG_MIN_LEADER_MS);
    assert_int_equal(fake.job.starts, 1);
    small();
    run_task_after(&task_defrag_schedule, MINUTE_MS);
    assert_true(fake.job.starts == 1 && disarmed == 1);
    assert_string_equal(fake.last_event, "RoomMade");
    assert_non_null(strstr(fake.last_event_text, "400.0 MB"));
    set_alarm(false);
    run_task_after(&task_defrag_schedule, MINUTE_MS);
    set_alarm(true); /* and the files have grown again */
    set_all_sizes(1000, 300);
    for (int i = 0; i < 50; i++)
        run_task_after(&task_defrag_schedule, MINUTE_MS);
    assert_true(fake.job.starts == 1 && disarmed == 1);
    assert_string_equal(fake.last_event, "DatabaseFull");
    assert_int_equal(fake.events, 2);
    assert_non_null(strstr(sidecar.report.database_is_full->text, reason_sentence(REASON_ROOM_IN_VAIN)));
    for (int i = 0; i < 10; i++)
        run_task_after(&task_defrag_schedule, MINUTE_MS);
    assert_int_equal(fake.job.starts, 2);
}

static void only_a_leader_with_a_defrag_schedule_acts(void **state)
{
    (void)state;
    sidecar.iteration.own.leader = (struct member_id){2};
    small();
    run_task_after(&task_defrag_schedule, 10 * MINUTE_MS);
    assert_true(fake.job.starts == 0 && disarmed == 0 && fake.events == 0);
    sidecar.iteration.own.leader = (struct member_id){1};
    fake.settings.defrag_at = (struct day_span){0, 0}; /* scheduled defragmentation is off */
    run_task_after(&task_defrag_schedule, 10 * MINUTE_MS);
    assert_true(fake.job.starts == 0 && disarmed == 0 && fake.events == 0);
}

static void defrag_waits_for_a_running_snapshot(void **state)
{
    (void)state;
    fake.settings.snapshot_every_ms = MINUTE_MS;
    is_taking = true;
    run_task_after(&task_defrag_schedule, 0);
    run_task_after(&task_defrag_schedule, DEFRAG_MIN_LEADER_MS);
    assert_int_equal(fake.job.starts, 0);
    is_taking = false; /* a snapshot that is due but keeps failing does not block defragmentation */
    run_task_after(&task_defrag_schedule, MINUTE_MS);
    assert_int_equal(fake.job.starts, 1);
}

static void the_cause_of_a_lasting_alarm_is_reported_once(void **state)
{
    (void)state;
    keeps_history = true;
    set_all_sizes(1000, 990);
    run_task_after(&task_defrag_schedule, 0);
    assert_int_equal(fake.events, 0); /* a compaction may be in progress */
    assert_non_null(strstr(sidecar.report.database_is_full->text, reason_sentence(REASON_ROOM_IN_USE)));
    for (int i = 0; i < 10; i++)
        run_task_after(&task_defrag_schedule, MINUTE_MS);
    assert_true(fake.job.starts == 0 && disarmed == 0);
    assert_int_equal(fake.events, 1);
    assert_non_null(strstr(fake.last_event_text,
                           "990.0 MB of them in use, and a quota of 1000.0 MB; --auto-compaction-retention is off"));
    set_alarm(false);
    run_task_after(&task_defrag_schedule, MINUTE_MS);
    assert_string_equal(sidecar.report.database_is_full->text, "");
}

static void a_database_near_its_quota_is_reported_once(void **state)
{
    (void)state;
    set_alarm(false);
    set_size(0, 890, 500);
    run_task_after(&task_quota, 0);
    assert_true(fake.events == 0 && sidecar.report.quota_is_near->text[0] == '\0');
    set_size(0, 900, 500);
    run_task_after(&task_quota, MINUTE_MS);
    assert_string_equal(fake.last_event, "DatabaseNearQuota");
    assert_non_null(strstr(sidecar.report.quota_is_near->text,
                           "900.0 MB on disk, 500.0 MB of them in use, and a quota of 1000.0 MB"));
    set_size(0, 850, 500);
    run_task_after(&task_quota, MINUTE_MS);
    set_size(0, 950, 500);
    run_task_after(&task_quota, MINUTE_MS);
    assert_int_equal(fake.events, 1);
    set_size(0, 500, 500);
    run_task_after(&task_quota, MINUTE_MS);
    assert_string_equal(sidecar.report.quota_is_near->text, "");
    quota_mb = 2000; /* etcd was restarted */
    set_size(0, 950, 500);
    run_task_after(&task_quota, MINUTE_MS);
    assert_int_equal(fake.events, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(each_row_has_the_expected_decision),
        TEST(nospace_is_resolved_outside_the_defrag_window),
        TEST(only_a_leader_with_a_defrag_schedule_acts),
        TEST(defrag_waits_for_a_running_snapshot),
        TEST(the_cause_of_a_lasting_alarm_is_reported_once),
        TEST(a_database_near_its_quota_is_reported_once),
    };
    return cmocka_run_group_tests_name("no space", tests, NULL, NULL);
}
