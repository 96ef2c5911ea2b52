/* Tests which Kubernetes API requests the sidecar and init make, how often, and that a hanging API server blocks
 * neither. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/join/join_loop.h"
#include "scratch.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"

#define WAL "3.6.14-acf257b6c52729d5-ead16bca26c8cc6c.wal"

static struct fake_world fake;
static struct sidecar sidecar;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    return 0;
}

static void our_pod_terminates(int64_t grace_ms)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.deletion_grace_ms = grace_ms;
    fake.set.replicas = 3;
}

/* Linearizable reads take over a second and one endpoint is unresponsive, so every poll runs until its timeout. */
static void a_slow_poll_does_not_block_a_leave(void **state)
{
    (void)state;
    fake.etcd_hangs = true;
    sidecar.iteration.asked = LEAVE_ASKED_ADMIN;
    for (int i = 0; i < 2; i++) {
        sidecar_poll(&sidecar);
        fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
    }
    assert_int_not_equal(fake.removals + fake.moves, 0);
}

/* A pod that will be recreated gets its verdict immediately. If that is unknown, it keeps running until the API
 * responds. */
static void an_api_that_hangs_gives_no_verdict(void **state)
{
    int64_t began_ms = monotonic_ms();

    (void)state;
    fake.api_hangs = true;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(sidecar.report.leave, REASON_LEAVE_UNPROVEN);
    assert_in_range(monotonic_ms() - began_ms, 2900, 4900);
    fake.api_hangs = false;
    fake.jumped_ms += 500;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_COMES_BACK);
}

/* Runs iterations of 100 ms until there is a verdict. Returns the elapsed time. */
static int64_t run_until_verdict(int64_t most_ms)
{
    int64_t began_ms = sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);

    while (fake.verdicts == 0 && fake.world.clock.now_ms(&fake) - began_ms < most_ms) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        fake.jumped_ms += 100;
    }
    return fake.world.clock.now_ms(&fake) - began_ms;
}

static void an_unavailable_api_is_retried_until_the_deadline(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    assert_in_range(run_until_verdict(60000), 25000, 26000);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_in_range(fake.own_pod_reads, 12, 20); /* quick retries at first, then every two seconds */
}

static void retry_after_is_honored(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    fake.own_pod.again_in_ms = 7000;
    run_until_verdict(6900);
    assert_int_equal(fake.own_pod_reads, 1);
    fake.own_pod.again_in_ms = 600000; /* later than the deadline: once more before it */
    fake.jumped_ms += 500;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.own_pod_reads, 2);
    fake.jumped_ms += 16000;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.own_pod_reads, 3);
}

/* Without a Role, the sidecar retries only for as long as an API server needs to start. */
static void forbidden_requests_are_retried_for_ten_seconds(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    fake.own_pod.is_forbidden = true;
    assert_in_range(run_until_verdict(60000), 10000, 13000);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    fake.verdicts = 0;
    assert_in_range(run_until_verdict(60000), 0, 2500); /* the next request waits less */
}

static void publish_nothing(void *self, const struct sidecar *published)
{
    (void)self;
    (void)published;
}

static bool take_poke(void *self)
{
    (void)self;
    return true;
}

static bool asked_from_the_second_iteration_on(void *self, enum leave_asked *out_how)
{
    static bool is_second;

    (void)self;
    *out_how = is_second ? LEAVE_ASKED_HTTP : LEAVE_NOT_ASKED;
    is_second = !is_second;
    return !is_second;
}

static bool always_asked(void *self, enum leave_asked *out_how)
{
    (void)self;
    *out_how = LEAVE_ASKED_HTTP;
    return true;
}

static bool stops_when_answered(void *self)
{
    (void)self;
    fake.api_hangs = fake.verdicts == 0;
    return fake.verdicts > 0;
}

/* A leave request arrives during a write of the record, and the API server does not respond. */
static void a_leave_request_interrupts_a_hanging_write(void **state)
{
    int64_t began_ms = monotonic_ms();
    struct usher_error err = {0};

    (void)state;
    fake.api_hangs = fake.only_writes_hang = fake.is_poked = true;
    fake.record.slots[0].id.value = 0xdead; /* so there is something to write */
    fake.world.clock.is_stopping = stops_when_answered;
    sidecar.channel.is_asked = asked_from_the_second_iteration_on;
    sidecar.publish = publish_nothing;
    sidecar.take_poke = take_poke;
    sidecar.iteration.leave_limit_ms = 0; /* the loop exits in the iteration after the verdict */
    assert_int_equal(sidecar_run(&sidecar, &err), USHER_EXIT_DONE);
    assert_int_equal(fake.record_swaps, 1);
    assert_int_not_equal(fake.verdicts, 0);
    assert_in_range(monotonic_ms() - began_ms, 900, 2900); /* reading our pod takes this long; the write adds nothing */
}

static unsigned reads_before_verdict;

static void done_after_a_read(void *self, enum usher_exit exit, enum reason reason, const char *text, bool is_final)
{
    (void)self;
    (void)exit;
    (void)reason;
    (void)text;
    (void)is_final;
    reads_before_verdict += fake.verdicts++ == 0 ? fake.record_reads : 0;
}

/* At the end of a migration, the record shows which members are outside the set. An interrupted read of it is repeated
 * before the verdict. */
static void an_interrupted_record_read_is_repeated_before_the_verdict(void **state)
{
    struct usher_error err = {0};

    (void)state;
    sidecar.usher.record.state = RECORD_UNREADABLE;
    sidecar.iteration.record_again_at_ms = sidecar.poll.seeds_again_at_ms = INT64_MAX;
    fake.world.clock.is_stopping = stops_when_answered;
    sidecar.channel.is_asked = always_asked;
    sidecar.channel.done = done_after_a_read;
    reads_before_verdict = 0;
    sidecar.publish = publish_nothing;
    sidecar.take_poke = take_poke;
    sidecar.iteration.leave_limit_ms = 0;
    assert_int_equal(sidecar_run(&sidecar, &err), USHER_EXIT_DONE);
    assert_int_equal(reads_before_verdict, 1);
    assert_int_equal(sidecar.usher.record.state, RECORD_CLUSTER);
}

/* A second hook or SIGTERM interrupts the poll. The poll has no result, so there is no verdict. */
static void an_interrupted_poll_gives_no_verdict(void **state)
{
    (void)state;
    our_pod_terminates(60000);
    sidecar.usher.view.live = LIVE_UNKNOWN;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdicts + fake.own_pod_reads, 0);
    sidecar.iteration.leaving_since_ms -= sidecar.iteration.leave_limit_ms; /* until the deadline */
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
}

static void a_stay_verdict_queries_no_other_member(void **state)
{
    (void)state;
    sidecar.usher.view.endpoint_count = 1; /* a settled voter polls only its local etcd */
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_COMES_BACK);
    assert_int_equal(fake.status_calls, 0);
}

static void events_come_after_the_verdict(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_true(fake.events == 1 && fake.events_before_verdict == 0);
    assert_string_equal(fake.last_event, "Stayed");
    sidecar.iteration.state.has_left = true;
    fake.verdicts = 0;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_true(fake.events == 2 && fake.events_before_verdict == 0);
    assert_string_equal(fake.last_event, "Left");
}

/* After a stop signal, the sidecar runs twenty iterations a second while its etcd is still up. */
static void a_stop_signal_does_not_flood_the_api(void **state)
{
    (void)state;
    sidecar.iteration.is_stopping = true;
    sidecar.iteration.stopping_since_ms = fake.world.clock.now_ms(&fake);
    for (int i = 0; i < 100; i++)
        assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL));
    assert_int_equal(fake.own_pod_reads, 1);
    assert_int_equal(fake.events, 1);
    fake.jumped_ms += 2100;
    our_pod_terminates(30000);
    fake.set.replicas = 0;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL));
    assert_int_equal(fake.verdict, REASON_STAY_PAUSED);
    assert_true(fake.own_pod_reads == 2 && fake.set_reads == 1);
}

static void a_stop_signal_does_not_flood_an_unavailable_api(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    sidecar.iteration.is_stopping = true;
    sidecar.iteration.stopping_since_ms = fake.world.clock.now_ms(&fake);
    for (int i = 0; i < 100; i++)
        assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL));
    assert_in_range(fake.own_pod_reads, 1, 2);
    assert_int_equal(fake.events, 0);
}

/* What was read for a hook before the signal is stale: that hook may have been for a liveness restart. */
static void a_signal_rereads_the_pod(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    fake.jumped_ms += 100;
    sidecar.iteration.is_stopping = true;
    sidecar.iteration.stopping_since_ms = fake.world.clock.now_ms(&fake);
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL));
    assert_int_equal(fake.own_pod_reads, 2);
}

static void each_hook_rereads_the_pod(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.own_pod_reads, 2);
}

/* Leaving after a scale-down costs two API calls. */
static void leaving_costs_two_calls(void **state)
{
    (void)state;
    our_pod_terminates(30000);
    fake.set.replicas = 0;
    fake.set.start = 1;
    fake.set.replicas = 2;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* transfers leadership */
    assert_int_equal(fake.moves, 1);
    sidecar.usher.view.endpoints[0].leader.value = sidecar.usher.view.endpoints[1].leader.value =
        sidecar.usher.view.endpoints[2].leader.value = 2;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* removes */
    assert_true(fake.removals == 1 && fake.removed.value == 1);
    assert_true(fake.own_pod_reads == 1 && fake.set_reads == 1);
}

static void a_scale_up_during_a_leave_cancels_it(void **state)
{
    (void)state;
    our_pod_terminates(60000);
    fake.set.start = 1;
    fake.set.replicas = 2;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* waits */
    fake.set.start = 0;
    fake.set.replicas = 3;
    sidecar.usher.view.live = LIVE_REACHABLE;
    fake.jumped_ms += 2100;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* transfers leadership for a restart */
    sidecar.usher.view.endpoints[0].leader.value = sidecar.usher.view.endpoints[1].leader.value =
        sidecar.usher.view.endpoints[2].leader.value = 2;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_COMES_BACK);
    assert_int_equal(fake.removals, 0);
}

/* The limit from the grace period is relative to the start of the leave, even if the API was unavailable in between. */
static void the_grace_period_bounds_the_leave(void **state)
{
    (void)state;
    our_pod_terminates(40000);
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake) - 20000;
    fake.set.start = 1;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(sidecar.iteration.leave_limit_ms, 37000);
}

static void the_grace_period_of_another_pod_is_ignored(void **state)
{
    (void)state;
    our_pod_terminates(40000);
    snprintf(fake.own_pod.uid, UID_BYTES, "another");
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 25000);
}

/* -- the set record -- */

static void a_failed_claim_does_not_change_the_cached_record(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct join_decision claim = {.action = JOIN_BOOTSTRAP, .reason = REASON_BOOTSTRAP};
    struct usher_error err = {0};
    int64_t again_in_ms = 0;

    (void)state;
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    fake.swap_fails = true;
    observe_record(usher);
    assert_int_equal(apply_join(usher, &claim, &again_in_ms, &err), APPLY_FAILED);
    assert_int_equal(usher->record.state, RECORD_EMPTY);
    assert_int_equal(usher->observed.record_read_at_ms, -1); /* so the next iteration rereads it */
}

static void a_failed_forget_does_not_change_the_cached_record(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct join_decision forget = {.action = JOIN_FORGET,
                                   .used_permit = {.kind = PERMIT_FORGET, .source = PERMIT_FROM_RECORD}};
    struct usher_error err = {0};
    int64_t again_in_ms = 0;

    (void)state;
    fake.swap_fails = true;
    assert_int_equal(apply_join(usher, &forget, &again_in_ms, &err), APPLY_FAILED);
    assert_int_equal(usher->record.state, RECORD_CLUSTER);
}

/* Two pods see the same permit. The pod that finds it already consumed cannot use it. */
static void a_permit_is_used_once(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct join_decision start = {.action = JOIN_START,
                                  .used_permit = {.kind = PERMIT_START, .source = PERMIT_FROM_RECORD, .name = "a0"}};
    struct usher_error err = {0};
    int64_t again_in_ms = 0;

    (void)state;
    assert_int_equal(apply_join(usher, &start, &again_in_ms, &err), APPLY_FAILED);
    fake.record.permits.permits[0] = start.used_permit;
    fake.record.permits.count = 1;
    assert_int_equal(apply_join(usher, &start, &again_in_ms, &err), APPLY_DONE);
    assert_int_equal(fake.record.permits.count, 0);
}

/* A pod whose start is refused (here: no data directory) keeps retrying, but does not call the API each time. */
static void a_refused_pod_does_not_flood_the_api(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct usher_error err = {0};

    (void)state;
    snprintf(fake.settings.data_dir, PATH_BYTES, "%s/missing/data", (const char *)*state);
    for (int i = 0; i < 5; i++) {
        struct join_iteration iteration = {0};
        assert_true(join_iteration(usher, &iteration, &err) && iteration.is_refused);
    }
    assert_int_equal(fake.record_reads, 1);
    fake.jumped_ms += 5100;
    assert_true(join_iteration(usher, &(struct join_iteration){0}, &err));
    assert_int_equal(fake.record_reads, 2);
}

/* Invariant I10, with both the API server and etcd hanging. */
static void a_member_with_data_starts_within_three_seconds(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct join_iteration iteration = {0};
    struct usher_error err = {0};
    static char header[64 * 1024];
    size_t length = scratch_read(USHER_TESTS_DIR "/unit/wal-headers/" WAL, header, sizeof header);
    int64_t began_ms = monotonic_ms();

    (void)state;
    scratch_write(scratch_path("%s/member/wal/0000000000000000-0000000000000000.wal", fake.settings.data_dir), header,
                  length);
    scratch_write(scratch_path("%s/member/snap/db", fake.settings.data_dir), "x", 1);
    fake.api_hangs = fake.etcd_hangs = true;
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    fake.view = (struct cluster_view){.live = LIVE_UNREACHABLE};
    began_ms = monotonic_ms();
    if (!join_iteration(usher, &iteration, &err))
        fail_msg("%s", err.text);
    assert_int_equal(iteration.decision.action, JOIN_START);
    assert_true(iteration.is_finished);
    assert_in_range(monotonic_ms() - began_ms, 2500, 3500);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_slow_poll_does_not_block_a_leave),
        TEST(an_api_that_hangs_gives_no_verdict),
        TEST(an_unavailable_api_is_retried_until_the_deadline),
        TEST(retry_after_is_honored),
        TEST(forbidden_requests_are_retried_for_ten_seconds),
        TEST(a_leave_request_interrupts_a_hanging_write),
        TEST(an_interrupted_record_read_is_repeated_before_the_verdict),
        TEST(an_interrupted_poll_gives_no_verdict),
        TEST(a_stay_verdict_queries_no_other_member),
        TEST(events_come_after_the_verdict),
        TEST(a_stop_signal_does_not_flood_the_api),
        TEST(a_stop_signal_does_not_flood_an_unavailable_api),
        TEST(a_signal_rereads_the_pod),
        TEST(each_hook_rereads_the_pod),
        TEST(leaving_costs_two_calls),
        TEST(a_scale_up_during_a_leave_cancels_it),
        TEST(the_grace_period_bounds_the_leave),
        TEST(the_grace_period_of_another_pod_is_ignored),
        TEST(a_failed_claim_does_not_change_the_cached_record),
        TEST(a_failed_forget_does_not_change_the_cached_record),
        TEST(a_permit_is_used_once),
        TEST(a_refused_pod_does_not_flood_the_api),
        TEST(a_member_with_data_starts_within_three_seconds),
    };
    return cmocka_run_group_tests_name("sidecar_api", tests, NULL, NULL);
}
