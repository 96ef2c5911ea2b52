/* Tests that an unresponsive member does not prolong an iteration of the sidecar's loop, so that the published status
 * stays valid until the next one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "sidecar/optional_task.h"
#include "sidecar/publish.h"
#include "usher/member/entry_points.h"
#include "usher/status/probe_verdict.h"

enum { ITERATIONS = 12 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct published_status last;
static unsigned iterations, unready, polls_until_promotion;
static int64_t oldest_read_ms;

/* The previous status is at its oldest right before the next one is published. */
static void publish(void *self, const struct sidecar *source)
{
    (void)self;
    if (iterations >= 3) {
        int64_t age_ms = monotonic_ms() - last.health.quorum_read_at_ms;
        unready += probe_judge(&last.health, PROBE_READY, monotonic_ms()) != 0;
        oldest_read_ms = age_ms > oldest_read_ms ? age_ms : oldest_read_ms;
    }
    if (fake.promotions > 0 && polls_until_promotion == 0)
        polls_until_promotion = fake.polls;
    publish_fill(source, &last);
}

static bool take_poke(void *self)
{
    (void)self;
    iterations++;
    return true;
}

static bool stops_after_some_iterations(void *self)
{
    (void)self;
    return iterations > ITERATIONS;
}

/* Nothing interrupts the wait, so the whole pause elapses. */
static bool wait_whole(void *self, struct deadline deadline)
{
    (void)self;
    fake_clock_advance(deadline_left_ms(deadline));
    return false;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.world.clock.wait = wait_whole;
    fake.world.clock.is_stopping = stops_after_some_iterations;
    sidecar.publish = publish;
    sidecar.take_poke = take_poke;
    sidecar.iteration.leave_limit_ms = 0;
    iterations = unready = polls_until_promotion = 0;
    return 0;
}

static void run_iterations(void)
{
    struct usher_error err = {0};
    assert_int_equal(sidecar_run(&sidecar, &err), USHER_EXIT_DONE);
    assert_true(iterations > ITERATIONS);
}

/* A voter is ready once the other voters are known to reach it. That is not checked again. */
static void get_ready(void)
{
    fake.shows_connected = true;
    run_iterations();
    assert_true(sidecar.report.is_reached);
    fake.shows_connected = false;
    sidecar.iteration.is_stopping = false;
    iterations = unready = fake.status_calls = 0;
    oldest_read_ms = 0;
}

/* OrderedReady after a full outage: one pod of three exists, and packets to the others are dropped. */
static void readiness_with_uncreated_peers_holds_between_iterations(void **state)
{
    (void)state;
    fake.set.is_ordered = true;
    fake.etcd_hangs = fake.others_are_silent = true;
    fake.set.created = 1;
    fake.view.live = LIVE_NO_QUORUM;
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    fake.view.endpoints[1].state = fake.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
    sidecar.iteration.own = (struct own_etcd){0};
    sidecar.iteration.membership = MEMBERSHIP_UNKNOWN;
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.state_file.was_voter = true;
    sidecar.usher.state_file.join_record.member.value = 1; /* our identity, since there is no WAL */
    sidecar.usher.state_file.join_record.cluster.value = FAKE_CLUSTER;
    sidecar.usher.state_file.voter_count = 3;
    run_iterations();
    assert_int_equal(health_judge(&last.health).ready_reason,
                     REASON_LOOP_STUCK); /* the status is not valid without a request time */
    assert_int_equal(unready, 0);
}

/* One of two voters lost its pod, and the third pod exists and waits to join. The StatefulSet controller recreates the
 * second pod only when ours is ready. */
static void pods_that_are_not_voters_do_not_count_as_created_peers(void **state)
{
    (void)state;
    fake.set.is_ordered = true;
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

/* The state file is out of date relative to the data. */
static void the_local_member_list_shows_missing_voters(void **state)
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

/* A voter with a quorum handles an unpromoted learner and a dead member, and none of its queries gets a response. */
static void unresponsive_members_do_not_make_a_voter_unready(void **state)
{
    (void)state;
    get_ready();
    fake.others_are_silent = true;
    fake.settings.promotes_orphans = true;
    fake.settings.orphan_after_ms = 0;
    fake.view.list.members[2].is_learner = true;
    fake.view.endpoints[1].state = fake.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
    run_iterations();
    assert_int_equal(unready, 0);
    assert_true(fake.status_calls >= ITERATIONS / 2);
}

static bool take_poke_and_toggle_silence(void *self)
{
    fake.others_are_silent = !fake.others_are_silent;
    return take_poke(self);
}

/* The worst case is a task that blocks after a whole pause. A busy node needs room beyond that. */
static void a_blocked_task_does_not_delay_the_latest_read(void **state)
{
    (void)state;
    get_ready();
    sidecar.take_poke = take_poke_and_toggle_silence;
    fake.settings.promotes_orphans = true;
    fake.settings.orphan_after_ms = 0;
    fake.view.list.members[2].is_learner = true;
    run_iterations();
    assert_in_range(oldest_read_ms, 1000, HEALTH_QUORUM_READ_MS - 1000);
}

/* --- Optional tasks --- */
static unsigned slow_calls;

static void use_up(struct deadline deadline)
{
    assert_in_range(deadline_left_ms(deadline), 0, OPTIONAL_CALL_MS);
    slow_calls++;
    fake_clock_advance(deadline_left_ms(deadline));
}

static enum tri slow_auth_check(void *self, const char *address, struct deadline deadline)
{
    (void)self, (void)address;
    use_up(deadline);
    return TRI_NO;
}

static void slow_request(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                         struct plain_response *out)
{
    (void)self, (void)address, (void)path, (void)body, (void)out;
    use_up(deadline);
}

static void slow_flags(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                       struct member_settings *out)
{
    (void)self, (void)addresses, (void)count, (void)out;
    use_up(deadline);
}

static void slow_reports(void *self, const struct member_list *list, struct deadline deadline,
                         struct agent_report out[MEMBERS_MAX])
{
    (void)self, (void)list, (void)out;
    use_up(deadline);
}

static struct certificate_times slow_certificate(void *self, const char *url, const char *authority_or_null,
                                                 struct deadline deadline)
{
    (void)self, (void)url, (void)authority_or_null;
    use_up(deadline);
    return (struct certificate_times){0};
}

static void slow_event(void *self, bool is_warning, const char *reason, const struct message *message)
{
    (void)self, (void)is_warning, (void)reason, (void)message;
    use_up(deadline_in_ms(EVENT_CALL_MS));
}

/* etcd serves reads. Every feature is enabled, and each of its calls takes all the time that it is given. */
static void slow_optional_tasks_do_not_make_a_voter_unready(void **state)
{
    static const char users[] = "{\"owner\": \"o\", \"users\": {\"a\": {\"password\": \"p\"}}}";
    struct settings *settings = &fake.settings;

    get_ready();
    snprintf(settings->users_file, PATH_BYTES, "%s/users.json", (const char *)*state);
    scratch_write(settings->users_file, users, sizeof users - 1);
    snprintf(settings->tls.user, NAME_BYTES, "root");
    snprintf(settings->snapshot_to, PATH_BYTES, "file:/snapshots");
    settings->snapshot_every_ms = settings->snapshot_changes_ms = 1000;
    settings->defrag_at = (struct day_span){0, DAY_MINUTES};
    settings->enables_auth = true;
    fake.view.endpoints[0].no_space = (struct alarm_members){.count = 1, .members = {{1}}};
    fake.job.state = JOB_FAILED;
    fake.job.error = "a failure, which causes an event";
    fake.world.maintenance.auth_is_enabled = slow_auth_check;
    fake.world.maintenance.raw_request = slow_request;
    fake.world.etcd.read_flags = slow_flags;
    fake.world.network.read_certificate = slow_certificate;
    fake.world.kube.record_event = slow_event;
    fake.members.read_reports = slow_reports;
    slow_calls = 0;
    run_iterations();
    assert_true(slow_calls > 2 * ITERATIONS);
    assert_int_equal(unready, 0);
}

static void call_until_refused(void *memory, const struct iteration *iteration)
{
    (void)memory;
    for (struct deadline by; !deadline_is_over(by = usher_deadline(iteration->usher, 60 * 1000));)
        use_up(by);
}

static void run_greedy_task(void)
{
    iterations = ITERATIONS; /* so that each published status is checked */
    optional_task_run(&sidecar, &(struct sidecar_task){.run_iteration = call_until_refused}, NULL);
}

static void an_optional_task_has_one_deadline_for_all_its_calls(void **state)
{
    int64_t began_ms;

    (void)state;
    get_ready();
    began_ms = monotonic_ms();
    run_greedy_task();
    assert_int_equal(monotonic_ms() - began_ms, OPTIONAL_TASK_MS);
    assert_int_equal(unready, 0);
    assert_int_equal(deadline_left_ms(usher_deadline(&sidecar.usher, 60 * 1000)), 60 * 1000); /* for the core */
}

static void only_a_read_by_our_member_keeps_it_ready(void **state)
{
    (void)state;
    get_ready();
    fake.view.endpoints[0].member.value = 2;
    run_greedy_task();
    assert_int_not_equal(probe_judge(&last.health, PROBE_READY, monotonic_ms()), 0);

    fake.view.endpoints[0].member.value = 1;
    fake.view.endpoints[0].is_corrupt = true;
    run_greedy_task();
    assert_int_not_equal(probe_judge(&last.health, PROBE_READY, monotonic_ms()), 0);

    fake.view.endpoints[0].is_corrupt = false;
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    run_greedy_task();
    assert_int_not_equal(probe_judge(&last.health, PROBE_READY, monotonic_ms()), 0);
}

enum { SLOW_READ_MS = 800 };

static bool slow_poll(void *self, const struct poll_request *request, struct deadline deadline,
                      struct cluster_view *out_view, struct usher_error *err)
{
    (void)self, (void)request, (void)deadline, (void)err;
    fake_clock_advance(SLOW_READ_MS);
    *out_view = fake.view;
    return true;
}

static void make_five_calls(void *memory, const struct iteration *iteration)
{
    (void)memory;
    for (int i = 0; i < 5; i++) {
        assert_true(deadline_left_ms(usher_deadline(iteration->usher, OPTIONAL_CALL_MS)) >= SLOW_READ_MS);
        fake_clock_advance(SLOW_READ_MS);
    }
}

/* Otherwise a NOSPACE alarm would never be disarmed on an overloaded etcd. */
static void slow_reads_of_the_loop_do_not_starve_an_optional_task(void **state)
{
    (void)state;
    get_ready();
    fake.world.etcd.poll = slow_poll;
    sidecar.poll_ms = SLOW_READ_MS;
    optional_task_run(&sidecar, &(struct sidecar_task){.run_iteration = make_five_calls}, NULL);
}

static void call_once(void *memory, const struct iteration *iteration)
{
    (void)memory;
    (void)usher_deadline(iteration->usher, OPTIONAL_CALL_MS);
}

static void a_quick_optional_task_costs_no_read(void **state)
{
    (void)state;
    get_ready();
    fake.polls = 0;
    optional_task_run(&sidecar, &(struct sidecar_task){.run_iteration = call_once}, NULL);
    assert_int_equal(fake.polls, 0);
}

static unsigned auth_checks;

/* Authentication is disabled, enabled, and disabled again. Each answer is so late that the loop renews its read. */
static enum tri changing_auth_check(void *self, const char *address, struct deadline deadline)
{
    (void)self, (void)address, (void)deadline;
    fake_clock_advance(OPTIONAL_CALL_MS);
    return ++auth_checks == 2 ? TRI_YES : TRI_NO;
}

static bool has_warning(enum reason reason)
{
    for (size_t i = 0; i < last.warning_count; i++)
        if (strstr(last.warnings[i], reason_sentence(reason)) != NULL)
            return true;
    return false;
}

static void publish_and_compare_auth(void *self, const struct sidecar *source)
{
    publish(self, source);
    assert_int_equal(has_warning(REASON_AUTH_DISABLED), last.tasks.auth_is_enabled == TRI_NO);
}

static bool stops_after_three_auth_checks(void *self)
{
    (void)self;
    return auth_checks >= 3 || iterations > 1000;
}

/* The task writes its warning, sends an event, and only then sets its field. The loop publishes in between. */
static void a_warning_is_published_together_with_its_fields(void **state)
{
    (void)state;
    get_ready();
    snprintf(fake.settings.tls.user, NAME_BYTES, "root");
    fake.world.maintenance.auth_is_enabled = changing_auth_check;
    fake.world.clock.is_stopping = stops_after_three_auth_checks;
    sidecar.publish = publish_and_compare_auth;
    run_iterations();
    assert_int_equal(auth_checks, 3);
    assert_true(has_warning(REASON_AUTH_DISABLED));
    assert_int_equal(unready, 0);
}

/* A full poll takes several round trips, and a progress check only one. Our learner's progress is checked until its
 * promotion, using the result of the first poll. */
static void a_learner_is_promoted_after_one_full_poll(void **state)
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
    run_iterations();
    assert_int_equal(polls_until_promotion, 1);
}

static bool stops(void *self)
{
    (void)self;
    return true;
}

/* `systemctl restart etcd-usher`: the sidecar does not wait for etcd to exit if nothing depends on that. In a pod,
 * etcd's preStop hook may still run, and --leave=always removes the member when its etcd stops. */
static void a_restart_is_quick_if_nothing_depends_on_etcds_exit(void **state)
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
    static const struct CMUnitTest tests[] = {TEST(readiness_with_uncreated_peers_holds_between_iterations),
                                              TEST(pods_that_are_not_voters_do_not_count_as_created_peers),
                                              TEST(the_local_member_list_shows_missing_voters),
                                              TEST(unresponsive_members_do_not_make_a_voter_unready),
                                              TEST(a_blocked_task_does_not_delay_the_latest_read),
                                              TEST(slow_optional_tasks_do_not_make_a_voter_unready),
                                              TEST(an_optional_task_has_one_deadline_for_all_its_calls),
                                              TEST(only_a_read_by_our_member_keeps_it_ready),
                                              TEST(a_quick_optional_task_costs_no_read),
                                              TEST(slow_reads_of_the_loop_do_not_starve_an_optional_task),
                                              TEST(a_warning_is_published_together_with_its_fields),
                                              TEST(a_learner_is_promoted_after_one_full_poll),
                                              TEST(a_restart_is_quick_if_nothing_depends_on_etcds_exit)};
    return cmocka_run_group_tests_name("sidecar_loop_timing", tests, NULL, NULL);
}
