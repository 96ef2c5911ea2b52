/* Tests how the sidecar confirms that its pod was scaled down: the timeouts of Kubernetes API requests, their retries,
 * and which responses are cached. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "fake_world.h"
#include "log_bench.h"
#include "member/tasks/leave.h"
#include "scratch.h"
#include "usher/member/entry_points.h"

static struct fake_world fake;
static struct sidecar sidecar;
static const struct leaving *leaving;
static int64_t timeout_ms; /* the timeout of the last read of our pod */

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    leaving = fake_world_memory(&task_leave);
    return 0;
}

static void advance_clock(int64_t ms) { fake.jumped_ms += ms; }

static void read_pod_without_response(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                                      struct usher_error *err)
{
    (void)self, (void)name, (void)err;
    timeout_ms = deadline_left_ms(deadline);
    *out = (struct pod_facts){.ordinal = -1, .deletion_grace_ms = -1};
}

/* A verdict may take 25 s here. */
static void a_request_times_out_after_three_seconds_or_less_near_the_deadline(void **state)
{
    static const struct {
        int64_t asked_for_ms, least_ms, most_ms;
    } rows[] = {{0, 2000, 3000}, {23000, 1001, 2000}, {24900, 500, 1000}};

    (void)state;
    fake.world.kube.read_pod = read_pod_without_response;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        advance_clock(60000);
        sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake) - rows[i].asked_for_ms;
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        assert_in_range(timeout_ms, rows[i].least_ms, rows[i].most_ms);
    }
}

static void an_unresponsive_api_is_retried_with_backoff(void **state)
{
    static const int64_t pauses_ms[] = {200, 400, 800, 1600, 2000, 2000};

    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    log_bench_begin();
    for (size_t i = 0; i < sizeof pauses_ms / sizeof pauses_ms[0]; i++) {
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        assert_int_equal(fake.own_pod_reads, i + 1);
        assert_int_equal(leaving->api_pause_ms, pauses_ms[i]);
        advance_clock(pauses_ms[i]);
    }
    assert_int_equal(log_bench_count("scaled down: the test's API server does not say"),
                     sizeof pauses_ms / sizeof pauses_ms[0]);
    assert_int_equal(log_bench_count("Seen: the test's API server does not say"), 1);
    log_bench_end();
    fake.own_pod.again_in_ms =
        600000; /* Retry-After is honored, but there is a last attempt two seconds before the deadline */
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(leaving->api_again_at_ms, sidecar.iteration.leaving_since_ms + 23000);
}

/* Only 10 s of uninterrupted Forbidden responses mean that a Role is missing. */
static void brief_forbidden_responses_are_tolerated(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    for (int i = 0; i < 5; i++, advance_clock(4000)) {
        fake.own_pod.is_forbidden = i != 2;
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        assert_true(leaving->api_may_respond && !leaving_is_forbidden(leaving));
    }
    advance_clock(2000);
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_true(leaving_is_forbidden(leaving));
}

static void we_are_scaled_down(void)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.deletion_grace_ms = 60000;
    fake.set.start = 1;
    fake.set.replicas = 2;
    sidecar.usher.view.live = LIVE_NO_QUORUM; /* so the leave goes on */
}

/* The StatefulSet is reread every two seconds, because it may be scaled up again. A pod's deletion is irreversible. */
static void a_deletion_is_read_once(void **state)
{
    (void)state;
    we_are_scaled_down();
    for (int i = 0; i < 6; i++, advance_clock(1000))
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.own_pod_reads, 1);
    assert_int_equal(fake.set_reads, 3);
}

static void a_failed_read_keeps_the_cached_stateful_set(void **state)
{
    (void)state;
    we_are_scaled_down();
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    fake.set.answer = API_UNKNOWN;
    advance_clock(2100);
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.set_reads, 2);
    assert_true(leaving->set.answer == API_FOUND && leaving->set.start == 1);
    fake.set = (struct stateful_set_facts){.answer = API_NOT_FOUND};
    advance_clock(2100);
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(leaving->set.answer, API_NOT_FOUND);
    assert_string_equal(leaving->set.name, "etcd"); /* its pods still use this name */
}

/* The API may return our pod, but forbid reading the StatefulSet. */
static void a_forbidden_stateful_set_read_counts_as_forbidden(void **state)
{
    (void)state;
    we_are_scaled_down();
    fake.set = (struct stateful_set_facts){.answer = API_UNKNOWN, .is_forbidden = true};
    for (int i = 0; i < 2; i++, advance_clock(6000)) {
        assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* a retry may still succeed */
        assert_false(leaving_is_forbidden(leaving));
    }
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_true(leaving_is_forbidden(leaving));
}

/* The pod has no StatefulSet, so a retry cannot reveal more. */
static void a_pod_without_a_stateful_set_gets_its_verdict_immediately(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        sidecar.usher.view.endpoints[i].leader.value = 2;
    fake.own_pod.answer = API_UNKNOWN;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    advance_clock(1000);
    fake.own_pod.answer = API_FOUND;
    fake.own_pod.is_deleted = true;
    fake.own_pod.set_name[0] = fake.own_pod.set_uid[0] = '\0';
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_int_equal(fake.set_reads, 0);
}

/* A liveness restart also runs the hook, and the next hook may be for the pod's deletion. A stop signal repeats the
 * same request in every iteration. */
static void the_pod_state_is_cached_for_a_signal_but_not_for_hooks(void **state)
{
    static const struct {
        enum leave_asked how;
        unsigned reads;
    } rows[] = {{LEAVE_ASKED_HTTP, 4}, {LEAVE_ASKED_SIGNAL, 1}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake_world_init(&fake, *state, 3);
        fake_world_sidecar(&fake, &sidecar);
        sidecar.iteration.stopping_since_ms = fake.world.clock.now_ms(&fake);
        for (int k = 0; k < 4; k++, advance_clock(400))
            fake_world_leave(&sidecar, rows[i].how);
        assert_int_equal(fake.own_pod_reads, rows[i].reads);
    }
}

/* The limit is unchanged with --leave-timeout, or if the grace period is unknown. */
static void a_limit_comes_from_the_grace_period(void **state)
{
    (void)state;
    we_are_scaled_down();
    fake.own_pod.deletion_grace_ms = -1;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 25000);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake.own_pod.deletion_grace_ms = 60000;
    fake.settings.uses_grace_period = false;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 25000);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake.settings.uses_grace_period = true;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake) - 5000; /* the limit is relative to this time */
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 57000);
}

static void an_expired_grace_period_leaves_two_seconds(void **state)
{
    (void)state;
    we_are_scaled_down();
    fake.own_pod.deletion_grace_ms = 0;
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
    advance_clock(25000);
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
        TEST(a_request_times_out_after_three_seconds_or_less_near_the_deadline),
        TEST(an_unresponsive_api_is_retried_with_backoff),
        TEST(brief_forbidden_responses_are_tolerated),
        TEST(a_deletion_is_read_once),
        TEST(a_failed_read_keeps_the_cached_stateful_set),
        TEST(a_forbidden_stateful_set_read_counts_as_forbidden),
        TEST(a_pod_without_a_stateful_set_gets_its_verdict_immediately),
        TEST(the_pod_state_is_cached_for_a_signal_but_not_for_hooks),
        TEST(a_limit_comes_from_the_grace_period),
        TEST(an_expired_grace_period_leaves_two_seconds),
        TEST(a_successful_read_ends_the_backoff_and_updates_the_pod_state),
        TEST(the_last_attempt_before_the_deadline_is_not_repeated_at_once),
        TEST(after_the_deadline_the_api_is_read_only_if_it_responded_in_this_termination),
    };
    return cmocka_run_group_tests_name("sidecar_proof", tests, NULL, NULL);
}
