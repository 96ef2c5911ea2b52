/* When the disk task ends a stall of the local member. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/cluster/disk_verdict.h"
#include "usher/maintain/entry_points.h"
#include "usher/member/tasks/task.h"

static struct fake_world fake;
static struct sidecar sidecar;
static struct disk_counters counters;

static void read_counters(void *self, const char *address, struct deadline deadline, struct disk_counters *out)
{
    (void)self, (void)address, (void)deadline;
    *out = counters;
}

static enum disk_state state_after(int64_t ms)
{
    fake.jumped_ms += ms;
    fake_world_take(&sidecar, &task_disk);
    return sidecar.report.status.disk.state;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.world.etcd.read_disk_counters = read_counters;
    fake_world_sidecar(&fake, &sidecar);
    return 0;
}

static void stall(void)
{
    counters = (struct disk_counters){.member = sidecar.iteration.id, .sees_leader = true};
    sidecar.iteration.own.has_quorum = false;
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
    assert_int_equal(state_after(DISK_WINDOW_MS), DISK_UNKNOWN);
    assert_int_equal(state_after(DISK_WINDOW_MS), DISK_STALLED);
}

static void set_local_etcd(enum tri accepts, enum tri holds_lock)
{
    sidecar.iteration.own.port_accepts = accepts;
    sidecar.usher.facts.etcd_runs_here = holds_lock;
}

/* The new etcd opens its port at once, but may serve no metrics until it has a quorum. */
static void a_restart_of_etcd_between_two_reads_ends_a_stall(void **state)
{
    (void)state;
    stall();
    counters = (struct disk_counters){0};
    assert_int_equal(state_after(DISK_WINDOW_MS), DISK_STALLED);

    set_local_etcd(TRI_NO, TRI_NO);
    (void)state_after(1000);
    set_local_etcd(TRI_YES, TRI_YES);
    assert_int_equal(state_after(DISK_KEPT_MS), DISK_UNKNOWN);
}

static void a_connection_timeout_does_not_end_a_stall(void **state)
{
    (void)state;
    stall();
    set_local_etcd(TRI_NO, TRI_YES);
    assert_int_equal(state_after(DISK_WINDOW_MS), DISK_STALLED);
}

static void a_rejected_login_neither_ends_nor_begins_a_stall(void **state)
{
    (void)state;
    stall();
    sidecar.iteration.access = REASON_ACCESS_LOGIN;
    assert_int_equal(state_after(DISK_WINDOW_MS), DISK_STALLED);
    counters.fsyncs.count++;
    assert_int_equal(state_after(DISK_WINDOW_MS), DISK_UNKNOWN);
    assert_int_equal(state_after(DISK_KEPT_MS), DISK_UNKNOWN); /* an idle cluster completes no fsync either */
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_restart_of_etcd_between_two_reads_ends_a_stall, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_connection_timeout_does_not_end_a_stall, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_rejected_login_neither_ends_nor_begins_a_stall, set_up, scratch_remove),
    };
    return cmocka_run_group_tests_name("sidecar_disk", tests, NULL, NULL);
}
