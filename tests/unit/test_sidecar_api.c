/* What a sidecar or an init asks of the Kubernetes API, how often, and that nobody waits for an API that hangs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/join/apply.h"
#include "usher/join/join_loop.h"
#include "usher/join/observe.h"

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

static void our_pod_ends(int64_t grace_left_ms)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.grace_left_ms = grace_left_ms;
    fake.set.replicas = 3;
}

/* Quorum reads take more than a second, and one address keeps silent: a look then takes its whole time, each time. */
static void a_look_that_takes_its_time_stops_no_leave(void **state)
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

/* Who comes back is told at once; who may not come back runs on until the API says which it is. */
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

/* Turns of a tenth of a second, until there is a verdict. */
static int64_t turns_until_verdict(int64_t most_ms)
{
    int64_t began_ms = sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);

    while (fake.verdicts == 0 && fake.world.clock.now_ms(&fake) - began_ms < most_ms) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        fake.jumped_ms += 100;
    }
    return fake.world.clock.now_ms(&fake) - began_ms;
}

static void an_api_that_stays_away_ends_at_the_deadline(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    assert_in_range(turns_until_verdict(60000), 25000, 26000);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_in_range(fake.own_pod_reads, 12, 20); /* soon, then every two seconds */
}

static void the_api_says_when_to_ask_again(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    fake.own_pod.again_in_ms = 7000;
    turns_until_verdict(6900);
    assert_int_equal(fake.own_pod_reads, 1);
    fake.own_pod.again_in_ms = 600000; /* later than the deadline: once more before it */
    fake.jumped_ms += 500;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.own_pod_reads, 2);
    fake.jumped_ms += 16000;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.own_pod_reads, 3);
}

/* Without a Role: not longer than an API server needs to start. */
static void an_api_that_forbids_is_given_up(void **state)
{
    (void)state;
    fake.own_pod.answer = API_UNKNOWN;
    fake.own_pod.is_forbidden = true;
    assert_in_range(turns_until_verdict(60000), 10000, 13000);
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    fake.verdicts = 0;
    assert_in_range(turns_until_verdict(60000), 0, 2500); /* and the next one need not wait so long */
}

static void publish_nothing(void *self, const struct sidecar *turned)
{
    (void)self;
    (void)turned;
}

static bool take_poke(void *self)
{
    (void)self;
    return true;
}

static bool asked_from_the_second_turn_on(void *self, enum leave_asked *out_how)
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

/* Somebody asks us to leave in the middle of a write of the record, and nobody at the API answers. */
static void a_write_that_hangs_gives_way(void **state)
{
    int64_t began_ms = monotonic_ms();
    struct usher_error err = {0};

    (void)state;
    fake.api_hangs = fake.only_writes_hang = fake.is_poked = true;
    fake.record.slots[0].id.value = 0xdead; /* so there is something to write */
    fake.world.clock.is_stopping = stops_when_answered;
    sidecar.channel.is_asked = asked_from_the_second_turn_on;
    sidecar.publish = publish_nothing;
    sidecar.take_poke = take_poke;
    sidecar.iteration.leave_limit_ms = 0; /* it ends with the turn that follows the verdict */
    assert_int_equal(sidecar_run(&sidecar, &err), USHER_EXIT_DONE);
    assert_int_equal(fake.record_swaps, 1);
    assert_int_not_equal(fake.verdicts, 0);
    assert_in_range(monotonic_ms() - began_ms, 900,
                    2900); /* the question about our pod takes that, and the write nothing */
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

/* The end of a move, where the record tells who is outside: a read of it that was cut short is made good before the
 * verdict. */
static void a_record_that_was_cut_short_is_read_for_who_asks(void **state)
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

/* A second hook, or SIGTERM, in the middle of the look: nothing was learnt, and no verdict comes of it. */
static void a_look_that_was_cut_short_gives_no_verdict(void **state)
{
    (void)state;
    our_pod_ends(60000);
    sidecar.usher.view.live = LIVE_UNKNOWN;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdicts + fake.own_pod_reads, 0);
    sidecar.iteration.leaving_since_ms -= sidecar.iteration.leave_limit_ms; /* but not for ever */
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
}

static void nobody_else_is_asked_for_a_stay(void **state)
{
    (void)state;
    sidecar.usher.view.endpoint_count = 1; /* a settled voter's turn asks its own etcd alone */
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

/* A sidecar that was told to stop while its etcd goes on turns twenty times a second. */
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
    our_pod_ends(30000);
    fake.set.replicas = 0;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL));
    assert_int_equal(fake.verdict, REASON_STAY_PAUSED);
    assert_true(fake.own_pod_reads == 2 && fake.set_reads == 1);
}

static void nor_while_the_api_is_away(void **state)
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

/* What a hook heard before the signal came says nothing: that may have been a liveness restart. */
static void a_signal_asks_anew(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    fake.jumped_ms += 100;
    sidecar.iteration.is_stopping = true;
    sidecar.iteration.stopping_since_ms = fake.world.clock.now_ms(&fake);
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL));
    assert_int_equal(fake.own_pod_reads, 2);
}

static void each_hook_asks_anew(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.own_pod_reads, 2);
}

/* A life that ends by a scale-down costs two calls. */
static void leaving_costs_two_calls(void **state)
{
    (void)state;
    our_pod_ends(30000);
    fake.set.replicas = 0;
    fake.set.start = 1;
    fake.set.replicas = 2;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* moves the leader */
    assert_int_equal(fake.moves, 1);
    sidecar.usher.view.endpoints[0].leader.value = sidecar.usher.view.endpoints[1].leader.value =
        sidecar.usher.view.endpoints[2].leader.value = 2;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* removes */
    assert_true(fake.removals == 1 && fake.removed.value == 1);
    assert_true(fake.own_pod_reads == 1 && fake.set_reads == 1);
}

static void replicas_that_change_in_the_middle_count(void **state)
{
    (void)state;
    our_pod_ends(60000);
    fake.set.start = 1;
    fake.set.replicas = 2;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* waits */
    fake.set.start = 0;
    sidecar.usher.view.live = LIVE_REACHABLE;
    fake.jumped_ms += 2100;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* hands the leadership over: it restarts */
    sidecar.usher.view.endpoints[0].leader.value = sidecar.usher.view.endpoints[1].leader.value =
        sidecar.usher.view.endpoints[2].leader.value = 2;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_COMES_BACK);
    assert_int_equal(fake.removals, 0);
}

/* The grace period is counted from where the leaving is counted from, also when the API was away in between. */
static void the_grace_period_bounds_the_leaving(void **state)
{
    (void)state;
    our_pod_ends(40000);
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake) - 20000;
    fake.set.start = 1;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_in_range(sidecar.iteration.leave_limit_ms, 57000, 57500);
}

static void another_pods_grace_is_not_ours(void **state)
{
    (void)state;
    our_pod_ends(40000);
    snprintf(fake.own_pod.uid, UID_BYTES, "another");
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.verdict, REASON_STAY_UNPROVEN);
    assert_int_equal(sidecar.iteration.leave_limit_ms, 25000);
}

/* -- the set record -- */

static void a_claim_that_was_not_written_is_not_believed(void **state)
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
    assert_int_equal(usher->observed.record_read_at_ms, -1); /* and the next turn reads it */
}

static void a_forgetting_that_was_not_written_is_not_believed(void **state)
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

/* Two pods see one permit: the one that finds it gone has none. */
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

/* A pod that is refused (here: no data directory) asks again and again, but not the API. */
static void a_refused_pod_does_not_flood_the_api(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct usher_error err = {0};

    (void)state;
    snprintf(fake.settings.data_dir, PATH_BYTES, "%s/missing/data", (const char *)*state);
    for (int i = 0; i < 5; i++) {
        struct join_iteration turn = {0};
        assert_true(join_iteration(usher, &turn, &err) && turn.is_refused);
    }
    assert_int_equal(fake.record_reads, 1);
    fake.jumped_ms += 5100;
    assert_true(join_iteration(usher, &(struct join_iteration){0}, &err));
    assert_int_equal(fake.record_reads, 2);
}

/* I10: API and etcd hang together. */
static void data_starts_within_three_seconds(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct join_iteration turn = {0};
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
    if (!join_iteration(usher, &turn, &err))
        fail_msg("%s", err.text);
    assert_int_equal(turn.decision.action, JOIN_START);
    assert_true(turn.is_finished);
    assert_in_range(monotonic_ms() - began_ms, 2500, 3500);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_look_that_takes_its_time_stops_no_leave),
        TEST(an_api_that_hangs_gives_no_verdict),
        TEST(an_api_that_stays_away_ends_at_the_deadline),
        TEST(the_api_says_when_to_ask_again),
        TEST(an_api_that_forbids_is_given_up),
        TEST(a_write_that_hangs_gives_way),
        TEST(a_record_that_was_cut_short_is_read_for_who_asks),
        TEST(a_look_that_was_cut_short_gives_no_verdict),
        TEST(nobody_else_is_asked_for_a_stay),
        TEST(events_come_after_the_verdict),
        TEST(a_stop_signal_does_not_flood_the_api),
        TEST(nor_while_the_api_is_away),
        TEST(a_signal_asks_anew),
        TEST(each_hook_asks_anew),
        TEST(leaving_costs_two_calls),
        TEST(replicas_that_change_in_the_middle_count),
        TEST(the_grace_period_bounds_the_leaving),
        TEST(another_pods_grace_is_not_ours),
        TEST(a_claim_that_was_not_written_is_not_believed),
        TEST(a_forgetting_that_was_not_written_is_not_believed),
        TEST(a_permit_is_used_once),
        TEST(a_refused_pod_does_not_flood_the_api),
        TEST(data_starts_within_three_seconds),
    };
    return cmocka_run_group_tests_name("sidecar_api", tests, NULL, NULL);
}
