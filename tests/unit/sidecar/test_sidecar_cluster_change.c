/* Tests what the sidecar forgets, and what it keeps, when its member's cluster ID changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

enum { NEW_CLUSTER = 0xc2, ITERATIONS = 3 };

static struct fake_world fake;
static struct sidecar sidecar;
static unsigned published;

static void publish(void *self, const struct sidecar *source) { (void)self, (void)source, published++; }
static bool take_poke(void *self) { return self == NULL; }
static bool is_stopping(void *self) { return (void)self, published > ITERATIONS; }
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 1);
    fake.world.clock.is_stopping = is_stopping;
    fake.settings.snapshot_every_ms = 24 * 3600 * 1000;
    snprintf(fake.settings.snapshot_to, sizeof fake.settings.snapshot_to, "file:/snapshots");
    fake_world_sidecar(&fake, &sidecar);
    fake.job.refused_command = "check-location";
    sidecar.publish = publish;
    sidecar.take_poke = take_poke;
    fake_job_returns(&fake.job, &(struct taken_snapshot){
                                    .at_s = (int64_t)time(NULL), .member = {1}, .location = "file:/snapshots/1.db"});
    return 0;
}

static void run_loop(void)
{
    struct usher_error err = {0};

    published = 0;
    sidecar.iteration.leave_limit_ms = 0;
    sidecar.iteration.is_stopping = false;
    assert_int_equal(sidecar_run(&sidecar, &err), USHER_EXIT_DONE);
}

static void change_cluster(void)
{
    fake.view.cluster.value = fake.view.endpoints[0].cluster.value = fake.record.cluster.value = NEW_CLUSTER;
    sidecar.usher.view = fake.view;
    sidecar_set_cluster(&sidecar, fake.view.cluster);
}

static void the_new_cluster_gets_its_own_snapshot_and_the_counters_go_on(void **state)
{
    (void)state;
    run_loop();
    run_loop();
    assert_true(fake.job.starts == 1 && fake.job.abandons == 0);
    change_cluster();
    run_loop();
    assert_int_equal(fake.job.starts, 2);
    assert_int_equal(sidecar.report.status.last_snapshot.cluster.value, NEW_CLUSTER);
    assert_int_equal(sidecar.usher.counters.snapshots_taken, 2);
}

static void a_running_command_is_abandoned(void **state)
{
    (void)state;
    run_loop();
    change_cluster();
    run_loop();
    assert_true(fake.job.abandons == 1 && fake.job.starts == 2);
}

static void what_was_observed_of_the_old_cluster_is_unknown(void **state)
{
    struct iteration *iteration = &sidecar.iteration;

    (void)state;
    iteration->is_corrupt = iteration->is_last_voter = sidecar.usher.has_seen_other_site = true;
    iteration->state.removal_was_asked = iteration->state.other_cluster_is_recorded = true;
    iteration->state.pod_is_terminating = true;
    iteration->quorum_read_at_ms = iteration->three_voters_at_ms = 7;
    sidecar_set_cluster(&sidecar, iteration->cluster);
    assert_int_equal(iteration->membership, MEMBERSHIP_VOTER);
    change_cluster();
    assert_int_equal(iteration->membership, MEMBERSHIP_UNKNOWN);
    assert_false(iteration->is_corrupt || iteration->is_last_voter || sidecar.usher.has_seen_other_site);
    assert_false(iteration->state.removal_was_asked || iteration->state.other_cluster_is_recorded);
    assert_true(iteration->list_read_at_ms < 0 && iteration->three_voters_at_ms < 0);
    assert_true(iteration->state.pod_is_terminating && iteration->quorum_read_at_ms == 7);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_new_cluster_gets_its_own_snapshot_and_the_counters_go_on),
        TEST(a_running_command_is_abandoned),
        TEST(what_was_observed_of_the_old_cluster_is_unknown),
    };
    return cmocka_run_group_tests_name("sidecar_cluster_change", tests, NULL, NULL);
}
