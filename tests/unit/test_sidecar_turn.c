/* A turn of the loop takes no longer because somebody keeps silent: what it publishes holds until the next one does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/serve/probe_verdict.h"
#include "usher/status/publish.h"

enum { TURNS = 12 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct published_status last;
static unsigned published, unready, looks_to_vote;

/* Right before the next value comes, the last one is at its oldest. */
static void publish(void *self, const struct sidecar *turned)
{
    (void)self;
    if (published >= 3 && probe_judge(&last, PROBE_READY, monotonic_ms()) != 0)
        unready++;
    if (fake.promotions > 0 && looks_to_vote == 0)
        looks_to_vote = fake.looks;
    publish_fill(turned, &last);
    published++;
}

static bool take_poke(void *self)
{
    (void)self;
    return true;
}

static bool stops_after_some_turns(void *self)
{
    (void)self;
    return published > TURNS;
}

/* Nobody pokes: the whole pause goes by. */
static bool wait_whole(void *self, struct deadline deadline)
{
    (void)self;
    fake_world_let_pass(deadline_left_ms(deadline));
    return false;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.world.clock.wait = wait_whole;
    fake.world.clock.is_stopping = stops_after_some_turns;
    sidecar.publish = publish;
    sidecar.take_poke = take_poke;
    sidecar.iteration.leave_limit_ms = 0;
    published = unready = looks_to_vote = 0;
    return 0;
}

static void turn_some_times(void)
{
    struct usher_error err = {0};
    assert_int_equal(sidecar_run(&sidecar, &err), USHER_EXIT_DONE);
    assert_true(published > TURNS);
}

/* A voter is ready once the others were seen to reach it: from then on that is not asked any more. */
static void get_ready(void)
{
    fake.shows_connected = true;
    turn_some_times();
    assert_true(sidecar.report.is_reached);
    fake.shows_connected = false;
    sidecar.iteration.is_stopping = false;
    published = unready = fake.status_calls = 0;
}

/* OrderedReady after a full outage: one pod of three is made, and the addresses of the others are black holes. */
static void peers_that_are_not_created_hold_from_turn_to_turn(void **state)
{
    (void)state;
    fake.etcd_hangs = fake.others_are_silent = true;
    fake.set.created = 1;
    fake.view.live = LIVE_NO_QUORUM;
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    fake.view.endpoints[1].state = fake.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
    sidecar.iteration.own = (struct own_etcd){0};
    sidecar.iteration.membership = MEMBERSHIP_UNKNOWN;
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.state_file.was_voter = true;
    sidecar.usher.state_file.join_record.member.value = 1; /* who we are: there is no WAL here */
    sidecar.usher.state_file.join_record.cluster.value = FAKE_CLUSTER;
    sidecar.usher.state_file.voter_count = 3;
    turn_some_times();
    assert_int_equal(health_judge(&last.health).ready_reason,
                     REASON_LOOP_STUCK); /* without the time of the request: nothing */
    assert_int_equal(unready, 0);
}

/* Of two voters one lost its pod; the third pod is there and waits to join. The controller makes the second one only
 * when we are ready. */
static void pods_that_are_no_voters_carry_nothing(void **state)
{
    (void)state;
    fake.set.created = 2;
    fake.view.live = LIVE_NO_QUORUM;
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_YES};
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.state_file.was_voter = true;
    sidecar.usher.state_file.voter_count = 2;
    sidecar.usher.state_file.voters[0].value = 1;
    sidecar.usher.state_file.voters[1].value = 2;
    fake.other_pod.answer = API_FOUND;
    fake_world_take(&sidecar, &task_peers);
    assert_false(sidecar.report.peers_are_not_created);
    fake.other_pod.answer = API_NOT_FOUND;
    fake.jumped_ms += 5000;
    fake_world_take(&sidecar, &task_peers);
    assert_true(sidecar.report.peers_are_not_created);
    assert_string_equal(fake.other_pod_name, "etcd-1");
}

/* The notes beside the data are of another day than the data. */
static void our_etcd_knows_who_is_missing(void **state)
{
    (void)state;
    fake.set.replicas = fake.set.created = 1;
    fake.view.live = LIVE_NO_QUORUM;
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    fake.view.endpoint_count = sidecar.usher.view.endpoint_count = 1;
    fake.view.list_from = sidecar.iteration.id;
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_YES};
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.state_file.was_voter = true;
    sidecar.usher.state_file.voter_count = 1;
    sidecar.usher.state_file.voters[0].value = 1;
    fake_world_take(&sidecar, &task_peers);
    assert_int_not_equal(sidecar.last.reason, REASON_SEATS_MISSING);
    fake.has_own_list = true;
    fake.jumped_ms += 5000;
    fake_world_take(&sidecar, &task_peers);
    assert_int_equal(sidecar.last.reason, REASON_SEATS_MISSING);
}

/* A voter with its quorum looks after an orphan and a dead member, and nobody whom it asks says a word. */
static void silence_makes_no_voter_unready(void **state)
{
    (void)state;
    get_ready();
    fake.others_are_silent = true;
    fake.settings.promotes_orphans = true;
    fake.settings.orphan_after_ms = 0;
    fake.view.list.members[2].is_learner = true;
    fake.view.endpoints[1].state = fake.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
    turn_some_times();
    assert_int_equal(unready, 0);
    assert_true(fake.status_calls >= TURNS / 2);
}

/* A look takes several ways to the others and back, a poll one: our learner is polled until it votes, by what the first
 * look showed. */
static void a_learner_is_polled_by_one_look(void **state)
{
    const struct endpoint_view own = {.address = "http://2",
                                      .member = {3},
                                      .cluster = {FAKE_CLUSTER},
                                      .leader = {1},
                                      .is_learner = true,
                                      .state = ENDPOINT_LEARNER};

    (void)state;
    fake.view.list.members[2].is_learner = true;
    fake.view.endpoints[2] = fake.view.endpoints[0];
    fake.view.endpoints[0] = own;
    snprintf(fake.settings.local_endpoint, URL_BYTES, "http://2");
    snprintf(fake.settings.join.slot_name, NAME_BYTES, "etcd-2");
    sidecar.usher.view = fake.view;
    sidecar.iteration.id.value = 3;
    sidecar.iteration.membership = MEMBERSHIP_LEARNER;
    fake.shows_connected = fake.counts_bytes = true;
    fake.bytes_a_read = 10;
    turn_some_times();
    assert_int_equal(looks_to_vote, 1);
}

static bool stops(void *self)
{
    (void)self;
    return true;
}

/* `systemctl restart etcd-usher`: nobody waits for etcd's end where nothing hangs on it. In a pod etcd's hook may still
 * come, and --leave=always takes a member out with its etcd. */
static void a_restart_is_quick_where_nothing_hangs_on_etcd(void **state)
{
    static const struct {
        enum leave_policy leave;
        bool in_kubernetes, is_quick;
    } rows[] = {{LEAVE_ASKED, false, true},    {LEAVE_NEVER, false, true}, {LEAVE_ALWAYS, false, false},
                {LEAVE_UNKNOWN, false, false}, {LEAVE_ASKED, true, false}, {LEAVE_PROVEN, true, false}};

    (void)state;
    fake.world.clock.is_stopping = stops;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct usher_error err = {0};
        int64_t began_ms = fake.world.clock.now_ms(&fake);
        fake.settings.leave = rows[i].leave;
        fake.settings.in_kubernetes = rows[i].in_kubernetes;
        sidecar.iteration.is_stopping = false;
        sidecar.iteration.end_since_ms = -1;
        sidecar.iteration.leave_limit_ms = 25000;
        assert_int_equal(sidecar_run(&sidecar, &err), USHER_EXIT_DONE);
        if (rows[i].is_quick)
            assert_true(fake.world.clock.now_ms(&fake) - began_ms < 1000);
        else
            assert_true(fake.world.clock.now_ms(&fake) - began_ms >= 25000);
        assert_int_equal(fake.removals, 0);
    }
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {TEST(peers_that_are_not_created_hold_from_turn_to_turn),
                                              TEST(pods_that_are_no_voters_carry_nothing),
                                              TEST(our_etcd_knows_who_is_missing),
                                              TEST(silence_makes_no_voter_unready),
                                              TEST(a_learner_is_polled_by_one_look),
                                              TEST(a_restart_is_quick_where_nothing_hangs_on_etcd)};
    return cmocka_run_group_tests_name("sidecar_turn", tests, NULL, NULL);
}
