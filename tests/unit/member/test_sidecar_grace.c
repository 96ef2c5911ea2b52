/* A pod's termination has one deadline, regardless of how or how often the sidecar is notified, because the kubelet's
 * grace period starts at the first notification. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/member/entry_points.h"
#include "usher/member/tasks/grace.h"

enum { ITERATION_MS = 100 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct iteration *const iteration = &sidecar.iteration;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.settings.uses_grace_period = true;
    fake.own_pod.grace_ms = 45000;
    return 0;
}

static int64_t now(void) { return fake.world.clock.now_ms(&fake); }

/* Runs loop iterations until a leave request of this kind is answered. */
static int64_t answered_after_ms(enum leave_asked how)
{
    int64_t began_ms = now();

    fake.verdicts = 0;
    while (fake.verdicts == 0 && now() - began_ms < 300 * 1000) {
        if (iteration->leaving_since_ms < 0)
            grace_begin_request(iteration, how, now());
        iteration->list_read_at_ms = now();
        fake_world_leave(&sidecar, how);
        fake.jumped_ms += ITERATION_MS;
    }
    return now() - began_ms;
}

static void stop(void)
{
    iteration->is_stopping = true;
    grace_begin_stop(iteration, now());
    iteration->own.port_accepts = TRI_NO;
}

/* The pod is scaled down while the API server is unavailable. It was available a minute ago. */
static void the_hook_and_the_signal_share_one_deadline(void **state)
{
    (void)state;
    fake_world_take(&sidecar, &task_grace);
    fake.own_pod.answer = API_UNKNOWN;
    assert_in_range(answered_after_ms(LEAVE_ASKED_HTTP), 41500, 42500);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    fake.jumped_ms += 500; /* etcd stops */
    stop();
    fake.own_pod_reads = 0;
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 0, 2 * ITERATION_MS);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_int_equal(fake.own_pod_reads, 0);
}

/* --leave=always is used, for example, if the data is deleted with the pod. Any client can send GET /prestop, so the
 * member leaves only once etcd has stopped. */
static void leave_always_needs_no_api_server(void **state)
{
    (void)state;
    fake.settings.leave = LEAVE_ALWAYS;
    fake_world_take(&sidecar, &task_grace);
    fake.own_pod.answer = API_UNKNOWN;
    answered_after_ms(LEAVE_ASKED_HTTP);
    assert_int_equal(fake.removals, 0);
    stop();
    fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL);
    for (int i = 0; i < 3; i++)
        sidecar.usher.view.endpoints[i].leader.value = 2;
    fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL);
    assert_int_equal(fake.removals, 1);
}

static void a_signal_without_a_hook_gets_the_full_timeout(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    stop();
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 24500, 25500);
}

/* A restart by the liveness probe ran the preStop hook an hour ago. */
static void an_old_hook_does_not_shorten_the_timeout(void **state)
{
    (void)state;
    answered_after_ms(LEAVE_ASKED_HTTP);
    fake.jumped_ms += 3600 * 1000;
    fake.own_pod.answer = API_UNKNOWN;
    stop();
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 24500, 25500);
}

/* The API server reports the termination and its deadline. The second request gets only the time that the first one
 * left. */
static void the_second_request_gets_the_remaining_time(void **state)
{
    (void)state;
    fake.own_pod.is_deleted = true;
    fake.own_pod.deletion_grace_ms = 60000;
    fake.set.start = 1; /* the pod is scaled down, and the quorum is lost */
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_in_range(answered_after_ms(LEAVE_ASKED_HOOK), 56500, 57500);
    stop();
    /* One last attempt: etcd's exit may have changed the situation. */
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 1500, 2500);
}

static void the_grace_period_is_read_once(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    for (int i = 0; i < 200; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_grace);
    assert_in_range(fake.own_pod_reads, 3, 4);
    assert_int_equal(iteration->leave_limit_ms, 25000);
    fake.own_pod.answer = API_FOUND;
    for (int i = 0; i < 200; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_grace);
    assert_in_range(fake.own_pod_reads, 4, 5);
    assert_int_equal(iteration->leave_limit_ms, 42000);
}

static void a_configured_timeout_overrides_the_grace_period(void **state)
{
    (void)state;
    fake.settings.uses_grace_period = false;
    fake_world_take(&sidecar, &task_grace);
    assert_int_equal(fake.own_pod_reads, 0);
    assert_int_equal(iteration->leave_limit_ms, 25000);
}

/* The user who runs the command should not have to wait for a whole grace period. */
static void an_admin_command_has_its_own_timeout(void **state)
{
    (void)state;
    fake.own_pod.grace_ms = 300 * 1000;
    fake_world_take(&sidecar, &task_grace);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_in_range(answered_after_ms(LEAVE_ASKED_ADMIN), 24500, 25500);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_hook_and_the_signal_share_one_deadline),      TEST(leave_always_needs_no_api_server),
        TEST(a_signal_without_a_hook_gets_the_full_timeout),   TEST(an_old_hook_does_not_shorten_the_timeout),
        TEST(the_second_request_gets_the_remaining_time),      TEST(the_grace_period_is_read_once),
        TEST(a_configured_timeout_overrides_the_grace_period), TEST(an_admin_command_has_its_own_timeout),
    };
    return cmocka_run_group_tests_name("sidecar_grace", tests, NULL, NULL);
}
