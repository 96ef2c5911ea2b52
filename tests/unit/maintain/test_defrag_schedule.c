/* Scheduled defragmentation: the decision whether to start it now, and the sidecar task that starts it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "maintain/rules/defrag_schedule_decision.h"
#include "scratch.h"
#include "usher/maintain/entry_points.h"

enum { MB = 1000 * 1000, HOUR_MS = 3600 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct cluster_facts cluster;
static struct defrag_schedule_facts facts;
static bool is_taking;

static void read_agent_snapshots(void *self, const struct member_list *list, struct deadline deadline,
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

/* Three members at 03:00, each with a database that is more than half free pages. Ours is the leader. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.job.error = "a voter was away for too long";
    fake.members.read_reports = read_agent_snapshots;
    fake.settings.defrag_at = (struct day_span){0, DAY_MINUTES};
    fake_world_sidecar(&fake, &sidecar);
    for (size_t i = 0; i < 3; i++)
        set_size(i, 400, 100);
    cluster = (struct cluster_facts){.view = &fake.view, .ours = {1}, .leader = {1}, .cluster = {FAKE_CLUSTER}};
    cluster.health = stub_health_in_view(&fake.view);
    facts = (struct defrag_schedule_facts){
        .cluster = &cluster, .span = {2 * 60, 5 * 60}, .minute = 3 * 60, .leader_for_ms = HOUR_MS, .since_last_ms = -1};
    fake.job.starts = 0;
    is_taking = false;
    return 0;
}

static void starts_in_the_window_if_enough_can_be_reclaimed(void **state)
{
    (void)state;
    assert_true(defrag_schedule_should_start(&facts));
    for (size_t i = 0; i < 3; i++)
        set_size(i, 400, 300);
    assert_false(defrag_schedule_should_start(&facts));
    set_size(2, 400, 200); /* only the last member, with exactly half free */
    assert_true(defrag_schedule_should_start(&facts));
    set_size(2, 150, 60); /* too little to reclaim */
    assert_false(defrag_schedule_should_start(&facts));
    set_size(2, 900, 700);
    assert_false(defrag_schedule_should_start(&facts));
    facts.quota_bytes = (int64_t)1000 * MB; /* the database is close to its quota */
    assert_true(defrag_schedule_should_start(&facts));
    facts.quota_bytes = 0;
    fake.view.endpoints[1].no_space.count = 1; /* during NOSPACE, etcd does not update the size in use */
    assert_true(defrag_schedule_should_start(&facts));
}

static void does_not_start_outside_the_window(void **state)
{
    (void)state;
    facts.minute = 5 * 60;
    assert_false(defrag_schedule_is_open(&facts));
    facts.span = (struct day_span){23 * 60, 60}; /* across midnight */
    assert_false(defrag_schedule_is_open(&facts));
    facts.minute = 30;
    assert_true(defrag_schedule_is_open(&facts));
    facts.minute = 23 * 60;
    assert_true(defrag_schedule_is_open(&facts));
    facts.span = (struct day_span){0, 0};
    facts.minute = 0;
    assert_false(defrag_schedule_is_open(&facts));
}

static void starts_only_on_the_leader_of_an_idle_healthy_cluster(void **state)
{
    struct defrag_schedule_facts good = facts;

    (void)state;
    facts.snapshot_in_progress = true;
    assert_false(defrag_schedule_should_start(&facts));
    facts = good;
    facts.leader_for_ms = -1; /* another member is the leader */
    assert_false(defrag_schedule_should_start(&facts));
    facts = good;
    facts.since_last_ms = HOUR_MS;
    assert_false(defrag_schedule_should_start(&facts));
    facts = good;
    fake.view.list.members[2].is_learner = true;
    assert_false(defrag_schedule_should_start(&facts));
    fake.view.list.members[2].is_learner = false;
    cluster.health.is_healthy[1] = false;
    assert_false(defrag_schedule_should_start(&facts));
    cluster.health.is_healthy[1] = true;
    fake.view.endpoints[2].db_in_use_bytes = 0; /* an unreported size is ignored; the others qualify */
    assert_true(defrag_schedule_should_start(&facts));
}

static void run_after(int64_t ms)
{
    fake.jumped_ms += ms;
    sidecar.iteration.quorum_read_at_ms = sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
    fake_world_take(&sidecar, &task_defrag_schedule);
}

static void the_leaders_sidecar_starts_the_defragmentation(void **state)
{
    (void)state;
    sidecar.iteration.own.leader = (struct member_id){1};
    run_after(0);
    assert_int_equal(fake.job.starts, 0); /* it has only just become the leader */
    run_after(DEFRAG_MIN_LEADER_MS);
    assert_int_equal(fake.job.starts, 1);
    fake.job.state = JOB_FAILED;
    run_after(HOUR_MS);
    assert_string_equal(fake.last_event, "ShrinkFailed");
    assert_non_null(strstr(fake.last_event_text, "a voter was away"));
    run_after(HOUR_MS);
    assert_int_equal(fake.job.starts, 1);
    fake.job.state = JOB_DONE;
    run_after(DEFRAG_INTERVAL_MS);
    assert_int_equal(fake.job.starts, 2);
}

/* No set record holds the last snapshot here, and snapshots may fail for weeks. So only a running snapshot delays
 * defragmentation, not one that is due. */
static void only_a_running_snapshot_delays_the_start(void **state)
{
    (void)state;
    fake.settings.snapshot_every_ms = HOUR_MS;
    sidecar.iteration.own.leader = (struct member_id){1};
    is_taking = true;
    run_after(0);
    run_after(DEFRAG_MIN_LEADER_MS);
    assert_int_equal(fake.job.starts, 0);
    is_taking = false;
    run_after(DEFRAG_MIN_LEADER_MS);
    assert_int_equal(fake.job.starts, 1);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(starts_in_the_window_if_enough_can_be_reclaimed, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(does_not_start_outside_the_window, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(starts_only_on_the_leader_of_an_idle_healthy_cluster, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(the_leaders_sidecar_starts_the_defragmentation, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(only_a_running_snapshot_delays_the_start, set_up, scratch_remove),
    };
    return cmocka_run_group_tests_name("defrag_schedule", tests, NULL, NULL);
}
