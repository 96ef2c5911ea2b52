/* Is our seat given up? How long the Kubernetes API may take to say so, when it is asked again, and what of its word
 * stays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "../../agent/sidecar/leave.h"
#include "fake_world.h"
#include "log_bench.h"
#include "scratch.h"

static struct fake_world fake;
static struct sidecar sidecar;
static const struct leaving *leaving;
static int64_t given_ms; /* how long the last question about our pod could take */

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    leaving = fake_world_memory(&task_leave);
    return 0;
}

static void let_pass(int64_t ms) { fake.jumped_ms += ms; }

static void silent_pod(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                       struct usher_error *err)
{
    (void)self, (void)name, (void)err;
    given_ms = deadline_left_ms(deadline);
    *out = (struct pod_facts){.ordinal = -1, .grace_left_ms = -1};
}

/* A verdict may take 25 s here. */
static void a_question_takes_three_seconds_at_most_and_less_near_the_end(void **state)
{
    static const struct {
        int64_t asked_for_ms, least_ms, most_ms;
    } rows[] = {{0, 2000, 3000}, {23000, 1001, 2000}, {24900, 500, 1000}};

    (void)state;
    fake.world.kube.read_pod = silent_pod;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        let_pass(60000);
        sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake) - rows[i].asked_for_ms;
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        assert_in_range(given_ms, rows[i].least_ms, rows[i].most_ms);
    }
}

static void who_says_nothing_is_asked_soon_and_then_less_often(void **state)
{
    static const int64_t pauses_ms[] = {200, 400, 800, 1600, 2000, 2000};

    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    log_bench_begin();
    for (size_t i = 0; i < sizeof pauses_ms / sizeof pauses_ms[0]; i++) {
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        assert_int_equal(fake.own_pod_reads, i + 1);
        assert_int_equal(leaving->api_pause_ms, pauses_ms[i]);
        let_pass(pauses_ms[i]);
    }
    assert_int_equal(log_bench_count("scaled down: the test's API server does not say"),
                     sizeof pauses_ms / sizeof pauses_ms[0]);
    assert_int_equal(log_bench_count("Seen: the test's API server does not say"), 1);
    log_bench_end();
    fake.own_pod.again_in_ms = 600000; /* as it wants; but once more two seconds before the end */
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(leaving->api_again_at_ms, sidecar.iteration.leaving_since_ms + 23000);
}

/* Forbidden for 10 s without a break: a Role is missing. */
static void an_api_that_starts_forbids_for_a_moment(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    for (int i = 0; i < 5; i++, let_pass(4000)) {
        fake.own_pod.is_forbidden = i != 2;
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        assert_true(leaving->api_may_respond && !leaving_is_forbidden(leaving));
    }
    let_pass(2000);
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_true(leaving_is_forbidden(leaving));
}

static void our_seat_is_given_up(void)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.grace_left_ms = 60000;
    fake.set.start = 1;
    fake.set.replicas = 2;
    sidecar.usher.view.live = LIVE_NO_QUORUM; /* so the leave goes on */
}

/* Each two seconds the set is asked for again: it may want us back. Our pod's end is never taken back. */
static void a_deletion_is_read_once(void **state)
{
    (void)state;
    our_seat_is_given_up();
    for (int i = 0; i < 6; i++, let_pass(1000))
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.own_pod_reads, 1);
    assert_int_equal(fake.set_reads, 3);
}

static void a_set_that_is_not_told_of_stays_as_it_was(void **state)
{
    (void)state;
    our_seat_is_given_up();
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    fake.set.answer = API_UNKNOWN;
    let_pass(2100);
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.set_reads, 2);
    assert_true(leaving->set.answer == API_FOUND && leaving->set.start == 1);
    fake.set = (struct stateful_set_facts){.answer = API_NOT_FOUND};
    let_pass(2100);
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(leaving->set.answer, API_NOT_FOUND);
    assert_string_equal(leaving->set.name, "etcd"); /* which its pods still have */
}

/* It may tell of our pod, and refuse us the set. */
static void who_is_refused_the_set_is_forbidden(void **state)
{
    (void)state;
    our_seat_is_given_up();
    fake.set = (struct stateful_set_facts){.answer = API_UNKNOWN, .is_forbidden = true};
    for (int i = 0; i < 2; i++, let_pass(6000)) {
        assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* it may tell yet */
        assert_false(leaving_is_forbidden(leaving));
    }
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_true(leaving_is_forbidden(leaving));
}

/* A pod without a StatefulSet: no later answer says more. */
static void nothing_is_awaited_that_the_api_does_not_know(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        sidecar.usher.view.endpoints[i].leader.value = 2;
    fake.own_pod.answer = API_UNKNOWN;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    let_pass(1000);
    fake.own_pod.answer = API_FOUND;
    fake.own_pod.is_deleted = true;
    fake.own_pod.set_name[0] = fake.own_pod.set_uid[0] = '\0';
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_int_equal(fake.set_reads, 0);
}

/* A liveness restart runs the hook, too, and the next one may be the pod's end. A stop signal asks at each turn about
 * one and the same end. */
static void that_our_pod_stays_holds_for_one_stop_signal(void **state)
{
    static const struct {
        enum leave_asked how;
        unsigned reads;
    } rows[] = {{LEAVE_ASKED_HTTP, 4}, {LEAVE_ASKED_SIGNAL, 1}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake_world_init(&fake, *state, 3);
        fake_world_sidecar(&fake, &sidecar);
        sidecar.iteration.stopping_since_ms = fake.world.clock.now_ms(&fake);
        for (int k = 0; k < 4; k++, let_pass(400))
            fake_world_leave(&sidecar, rows[i].how);
        assert_int_equal(fake.own_pod_reads, rows[i].reads);
    }
}

/* --leave-timeout, or no grace period to go by. */
static void a_limit_comes_from_the_grace_period(void **state)
{
    (void)state;
    our_seat_is_given_up();
    fake.own_pod.grace_left_ms = -1;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 25000);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake.own_pod.grace_left_ms = 60000;
    fake.settings.uses_grace_period = false;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 25000);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake.settings.uses_grace_period = true;
    sidecar.iteration.leaving_since_ms =
        fake.world.clock.now_ms(&fake) - 5000; /* which is where the limit is counted from */
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 62000);
}

static void an_expired_grace_period_leaves_two_seconds(void **state)
{
    (void)state;
    our_seat_is_given_up();
    fake.own_pod.grace_left_ms = 0;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 2000);
}

static void a_successful_read_ends_the_backoff_and_updates_the_pod_state(void **state)
{
    struct leaving own = {.api_again_at_ms = 1, .api_pause_ms = 2000, .api_forbids_since_ms = 1};

    (void)state;
    sidecar.iteration.state.pod_is_terminating = true;
    leaving_read_proof(&own, &sidecar.iteration);
    assert_false(sidecar.iteration.state.pod_is_terminating);
    assert_false(leaving_is_forbidden(&own));
    assert_int_equal(own.api_pause_ms, 0);
}

static void the_last_attempt_before_the_deadline_is_not_repeated_at_once(void **state)
{
    struct leaving own = {0};
    int64_t now_ms = fake.world.clock.now_ms(&fake);

    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    sidecar.iteration.leaving_since_ms = now_ms - 23000;
    log_bench_begin();
    leaving_read_proof(&own, &sidecar.iteration);
    assert_int_equal(log_bench_count("Z warn "), 1);
    log_bench_end();
    assert_int_equal(own.api_again_at_ms, now_ms + 200);
}

static void after_the_deadline_the_api_is_read_only_if_it_responded_in_this_termination(void **state)
{
    struct leaving own = {0};

    (void)state;
    sidecar.iteration.end_since_ms = fake.world.clock.now_ms(&fake);
    let_pass(25000);
    own.proof_read_at_ms = sidecar.iteration.end_since_ms - 1;
    leaving_read_proof(&own, &sidecar.iteration);
    assert_int_equal(fake.own_pod_reads, 0);
    own.proof_read_at_ms++;
    leaving_read_proof(&own, &sidecar.iteration);
    assert_int_equal(fake.own_pod_reads, 1);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_question_takes_three_seconds_at_most_and_less_near_the_end),
        TEST(who_says_nothing_is_asked_soon_and_then_less_often),
        TEST(an_api_that_starts_forbids_for_a_moment),
        TEST(a_deletion_is_read_once),
        TEST(a_set_that_is_not_told_of_stays_as_it_was),
        TEST(who_is_refused_the_set_is_forbidden),
        TEST(nothing_is_awaited_that_the_api_does_not_know),
        TEST(that_our_pod_stays_holds_for_one_stop_signal),
        TEST(a_limit_comes_from_the_grace_period),
        TEST(an_expired_grace_period_leaves_two_seconds),
        TEST(a_successful_read_ends_the_backoff_and_updates_the_pod_state),
        TEST(the_last_attempt_before_the_deadline_is_not_repeated_at_once),
        TEST(after_the_deadline_the_api_is_read_only_if_it_responded_in_this_termination),
    };
    return cmocka_run_group_tests_name("sidecar_proof", tests, NULL, NULL);
}
