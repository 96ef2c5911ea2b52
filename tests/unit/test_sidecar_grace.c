/* One end of a pod has one deadline, whoever tells of it and however often: the kubelet's clock runs from the first. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "../../agent/sidecar/grace.h"
#include "fake_world.h"
#include "scratch.h"

enum { TURN_MS = 100 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct iteration *const turn = &sidecar.iteration;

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

/* Turns, as the loop has them, until somebody who asks in this way is answered. */
static int64_t answered_after_ms(enum leave_asked how)
{
    int64_t began_ms = now();

    fake.verdicts = 0;
    while (fake.verdicts == 0 && now() - began_ms < 300 * 1000) {
        if (turn->leaving_since_ms < 0)
            grace_begin_request(turn, how, now());
        turn->list_read_at_ms = now();
        fake_world_leave(&sidecar, how);
        fake.jumped_ms += TURN_MS;
    }
    return now() - began_ms;
}

static void stop(void)
{
    turn->is_stopping = true;
    grace_begin_stop(turn, now());
    turn->own.port_accepts = TRI_NO;
}

/* Scaled down while the API is away. It was there a minute ago. */
static void hook_and_signal_are_one_end(void **state)
{
    (void)state;
    fake_world_take(&sidecar, &task_grace);
    fake.own_pod.answer = API_UNKNOWN;
    assert_in_range(answered_after_ms(LEAVE_ASKED_HTTP), 41500, 42500);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    fake.jumped_ms += 500; /* etcd stops */
    stop();
    fake.own_pod_reads = 0;
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 0, 2 * TURN_MS);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_int_equal(fake.own_pod_reads, 0);
}

/* --leave=always: its data goes with the pod, say. GET /prestop may come from anybody; after it etcd's end speaks. */
static void who_always_leaves_does_so_without_a_word_of_the_api(void **state)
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

static void a_signal_alone_has_its_whole_time(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    stop();
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 24500, 25500);
}

/* The liveness probe's restart of an hour ago ran the hook, too. */
static void nor_is_it_the_end_of_an_old_hook(void **state)
{
    (void)state;
    answered_after_ms(LEAVE_ASKED_HTTP);
    fake.jumped_ms += 3600 * 1000;
    fake.own_pod.answer = API_UNKNOWN;
    stop();
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 24500, 25500);
}

/* The API shows the end, and how long it may take: of two requests of one end the second has what the first left. */
static void the_second_has_what_the_first_left(void **state)
{
    (void)state;
    fake.own_pod.is_deleted = true;
    fake.own_pod.grace_left_ms = 60000;
    fake.set.start = 1; /* the seat is given up, and the quorum is gone */
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_in_range(answered_after_ms(LEAVE_ASKED_HOOK), 56500, 57500);
    stop();
    assert_in_range(answered_after_ms(LEAVE_ASKED_SIGNAL), 1500,
                    2500); /* a last word: etcd's end may have changed something */
}

static void the_grace_period_is_read_once(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    for (int i = 0; i < 200; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_grace);
    assert_in_range(fake.own_pod_reads, 3, 4);
    assert_int_equal(turn->leave_limit_ms, 25000);
    fake.own_pod.answer = API_FOUND;
    for (int i = 0; i < 200; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_grace);
    assert_in_range(fake.own_pod_reads, 4, 5);
    assert_int_equal(turn->leave_limit_ms, 42000);
}

static void a_limit_that_a_person_gave_counts(void **state)
{
    (void)state;
    fake.settings.uses_grace_period = false;
    fake_world_take(&sidecar, &task_grace);
    assert_int_equal(fake.own_pod_reads, 0);
    assert_int_equal(turn->leave_limit_ms, 25000);
}

/* Typed by a person, who does not wait for a pod's whole end. */
static void an_order_has_its_own_time(void **state)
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
        TEST(hook_and_signal_are_one_end),        TEST(who_always_leaves_does_so_without_a_word_of_the_api),
        TEST(a_signal_alone_has_its_whole_time),  TEST(nor_is_it_the_end_of_an_old_hook),
        TEST(the_second_has_what_the_first_left), TEST(the_grace_period_is_read_once),
        TEST(a_limit_that_a_person_gave_counts),  TEST(an_order_has_its_own_time),
    };
    return cmocka_run_group_tests_name("sidecar_grace", tests, NULL, NULL);
}
