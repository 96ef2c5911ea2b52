/* A round of requests about one member, and the progress of a learner that is measured with it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/tasks/member_poll.h"
#include "scratch.h"

/* Members 1 to 3 are voters, and 2 leads. Member 4 is the learner. Member N responds at http://N-1. */
enum { LEADER = 2, LEARNER = 4 };

static struct fake_world fake;
static struct sidecar sidecar;
static const struct iteration *const iteration = &sidecar.iteration;
static struct member_poll poll;
static struct leader_watch watch;
static struct promote_facts facts;

static struct etcd_status statuses[4]; /* by address */
static bool is_silent[4];
static int64_t delay_ms;          /* of the next response */
static uint64_t entries_per_read; /* that the learner applies */
static char requests[256];        /* the addresses of all requests: "31," is one call for http://3 and http://1 */

static void note_request(const char *text)
{
    snprintf(requests + strlen(requests), sizeof requests - strlen(requests), "%.1s", text);
}

static void read_statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                          struct etcd_status *out, bool *known)
{
    (void)self;
    assert_in_range(deadline_left_ms(deadline), 0, 1000);
    for (size_t i = 0; i < count; i++) {
        size_t at = (size_t)(addresses[i][strlen("http://")] - '0');
        note_request(addresses[i] + strlen("http://"));
        out[i] = statuses[at];
        if (!is_silent[at])
            known[i] = true;
    }
    note_request(",");
    statuses[3].raft_applied_index += entries_per_read;
    fake_clock_advance(delay_ms);
    delay_ms = 0;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 4);
    fake.members.read_statuses = read_statuses;
    fake.jumped_ms = 1000 * 1000;
    fake.view.list.members[3].is_learner = fake.view.endpoints[3].is_learner = true;
    fake.view.endpoints[3].state = ENDPOINT_LEARNER;
    fake.view.endpoints[1].state = ENDPOINT_UNKNOWN; /* the leader was too slow for the poll */
    for (size_t i = 0; i < 4; i++) {
        fake.view.endpoints[i].leader.value = LEADER;
        statuses[i] = (struct etcd_status){.cluster = {FAKE_CLUSTER},
                                           .member = {i + 1},
                                           .leader = {LEADER},
                                           .is_learner = i == 3,
                                           .raft_index = 9000 + i,
                                           .raft_applied_index = 9001,
                                           .db_size_bytes = 100 + (int64_t)i};
        is_silent[i] = false;
    }
    fake_world_sidecar(&fake, &sidecar);
    sidecar.iteration.own.leader.value = LEADER;
    watch = (struct leader_watch){0};
    delay_ms = 0;
    entries_per_read = 0;
    requests[0] = '\0';
    return 0;
}

static void begin(void) { member_poll_begin(&poll, (struct member_id){LEARNER}, "http://3"); }

static void our_member_is_queried_at_the_local_endpoint(void **state)
{
    (void)state;
    snprintf(fake.settings.local_endpoint, URL_BYTES, "http://localhost");
    assert_string_equal(member_poll_address_of(iteration, (struct member_id){1}), "http://localhost");
    assert_string_equal(member_poll_address_of(iteration, (struct member_id){2}), "http://1");
}

static void each_address_is_added_once_until_the_round_is_full(void **state)
{
    static char addresses[MEMBER_POLL_MAX][32];

    (void)state;
    begin();
    assert_int_equal(member_poll_add(&poll, "http://3"), 0);
    assert_int_equal(poll.count, 1);
    for (size_t i = 1; i < MEMBER_POLL_MAX; i++) {
        snprintf(addresses[i], sizeof addresses[i], "http://host-%zu", i);
        assert_int_equal(member_poll_add(&poll, addresses[i]), i);
        assert_int_equal(member_poll_add(&poll, addresses[i]), i);
    }
    assert_int_equal(member_poll_add(&poll, "http://one-more"), 0);
    assert_int_equal(poll.count, MEMBERS_MAX + 2); /* every member, the target and the leader's substitute */
}

static void voters_are_added_except_the_target(void **state)
{
    struct cluster_view *view = &sidecar.usher.view;

    (void)state;
    member_poll_begin(&poll, (struct member_id){1}, "http://0");
    member_poll_add_voters(&poll, iteration);
    assert_true(poll.reads_metrics && poll.count == 3 && poll.voter_count == 2);
    view->endpoint_count = 1;
    view->list.members[1].client_urls.count = 0;
    begin();
    member_poll_add_voters(&poll, iteration);
    assert_true(poll.count == 3 && poll.voter_count == 3); /* a voter without an address still counts */
    member_poll_begin(&poll, (struct member_id){1}, "http://0");
    member_poll_add_voters(&poll, iteration);
    assert_int_equal(poll.voter_count, 2); /* an unresponsive learner does not */
}

static void a_list_without_voters_is_not_trusted(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        sidecar.usher.view.list.members[i].is_learner = true;
    member_poll_begin(&poll, (struct member_id){1}, "http://0");
    member_poll_add_voters(&poll, iteration);
    assert_int_equal(poll.voter_count, 2); /* only member 4 reports itself as a learner */
    assert_true(poll.voters[0].value == 2 && poll.voters[1].value == 3);
}

static void a_round_is_timed_and_needs_the_targets_address(void **state)
{
    (void)state;
    member_poll_begin(&poll, (struct member_id){LEARNER}, NULL);
    member_poll_add_voters(&poll, iteration);
    member_poll_run(&poll, iteration);
    assert_string_equal(requests, "");
    begin();
    delay_ms = 70;
    member_poll_run(&poll, iteration);
    assert_int_equal(poll.took_ms, 70);
    assert_int_equal(fake.metric_reads, 0);
    member_poll_add_voters(&poll, iteration);
    member_poll_run(&poll, iteration);
    assert_int_equal(fake.metric_reads, 1);
    assert_string_equal(requests, "3,3012,");
}

static void a_response_counts_only_for_its_member_and_cluster(void **state)
{
    (void)state;
    begin();
    member_poll_add_voters(&poll, iteration);
    member_poll_run(&poll, iteration);
    for (uint64_t id = 1; id <= 3; id++)
        assert_int_equal(member_poll_find(&poll, iteration, (struct member_id){id}), id);
    poll.queries[1].responded = TRI_NO;
    poll.queries[2].status.member.value = 9;
    poll.queries[3].status.cluster.value = 0xbad;
    for (uint64_t id = 1; id <= 3; id++)
        assert_int_equal(member_poll_find(&poll, iteration, (struct member_id){id}), 0);
}

/* Returns the requests that one measurement sent. */
static const char *measure(void)
{
    requests[0] = '\0';
    facts = (struct promote_facts){.list_shows_learner = TRI_YES};
    begin();
    progress_read(iteration, &watch, &poll, &facts);
    return requests;
}

static void progress_compares_the_learner_with_the_leader(void **state)
{
    int64_t began_ms = iteration_now_ms(iteration);

    (void)state;
    delay_ms = 30;
    assert_string_equal(measure(), "31,");
    assert_true(facts.own_answers && facts.own_is_learner && facts.leader_answers);
    assert_true(facts.own_leader.value == LEADER && facts.own_applied == 9001 && facts.own_db_bytes == 103);
    assert_true(facts.leader_committed == 9001 && facts.leader_db_bytes == 101);
    assert_int_equal(facts.leader_read_at_ms, began_ms);
    assert_true(facts.own_read_at_ms == began_ms + 30 && facts.now_ms == began_ms + 30);
}

static void a_listed_voter_needs_only_its_own_status(void **state)
{
    (void)state;
    facts = (struct promote_facts){.list_shows_learner = TRI_NO};
    begin();
    progress_read(iteration, &watch, &poll, &facts);
    assert_string_equal(requests, "3,");
    assert_true(facts.own_answers && !facts.leader_answers);
    assert_int_equal(watch.unreachable_leader.value, 0);
}

static void only_the_learner_itself_reports_its_progress(void **state)
{
    static const struct {
        bool is_silent;
        uint64_t member, cluster;
    } rows[] = {{true, LEARNER, FAKE_CLUSTER}, {false, 9, FAKE_CLUSTER}, {false, LEARNER, 0xbad}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        is_silent[3] = rows[i].is_silent;
        statuses[3].member.value = rows[i].member;
        statuses[3].cluster.value = rows[i].cluster;
        measure();
        assert_true(!facts.own_answers && facts.own_applied == 0 && facts.leader_answers);
    }
}

static void a_follower_substitutes_for_an_unreachable_leader_for_ten_seconds(void **state)
{
    (void)state;
    is_silent[1] = true;
    statuses[3].raft_applied_index = 9000;
    assert_string_equal(measure(), "31,");
    assert_false(facts.leader_answers);
    fake.jumped_ms += 9999;
    assert_string_equal(measure(), "30,");
    assert_true(facts.leader_answers && facts.leader_committed == 9000);
    statuses[0].is_learner = true;
    assert_string_equal(measure(), "30,");
    assert_false(facts.leader_answers);
    statuses[0].is_learner = false;
    statuses[0].leader.value = 3;
    assert_string_equal(measure(), "30,");
    assert_false(facts.leader_answers);
    fake.jumped_ms += 1;
    assert_string_equal(measure(), "31,");
}

static void another_member_at_the_leaders_address_is_not_the_leader(void **state)
{
    (void)state;
    statuses[1].member.value = 3;
    measure();
    assert_false(facts.leader_answers);
    assert_int_equal(watch.unreachable_leader.value, LEADER);
}

static void a_leader_that_responds_again_replaces_its_substitute(void **state)
{
    (void)state;
    watch = (struct leader_watch){
        .unreachable_leader = {LEADER}, .unreachable_since_ms = iteration_now_ms(iteration), .noop_at_ms = 5};
    facts = (struct promote_facts){.list_shows_learner = TRI_YES};
    begin();
    assert_int_equal(member_poll_add(&poll, "http://1"), 1);
    progress_read(iteration, &watch, &poll, &facts);
    assert_true(facts.leader_answers && facts.leader_committed == 9001);
    assert_true(watch.unreachable_leader.value == 0 && watch.noop_at_ms == 5);
}

static void the_learners_leader_is_newer_than_that_of_the_poll(void **state)
{
    (void)state;
    sidecar.iteration.own.leader.value = 0;
    assert_string_equal(measure(), "3,");
    assert_false(facts.leader_answers);
    watch = (struct leader_watch){0};
    begin();
    member_poll_add_voters(&poll, iteration);
    progress_read(iteration, &watch, &poll, &facts);
    assert_true(facts.leader_answers && facts.leader_committed == 9001);
}

/* Even if it no longer says that it is a learner. */
static void the_learner_does_not_substitute_for_the_leader(void **state)
{
    (void)state;
    watch = (struct leader_watch){.unreachable_leader = {LEADER}, .unreachable_since_ms = iteration_now_ms(iteration)};
    sidecar.usher.view.endpoint_count = 0;
    statuses[3].is_learner = false;
    assert_string_equal(measure(), "3,");
    assert_false(facts.leader_answers);
}

static void a_lagging_learner_gets_the_leaders_response_time_to_catch_up(void **state)
{
    static const struct {
        uint64_t behind;
        int64_t response_ms, waits_ms;
    } rows[] = {{0, 100, 0}, {1, 100, 100}, {5000, 100, 100}, {5001, 100, 0}, {1, 0, 0}, {1, 400, 400}, {1, 900, 500}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int64_t began_ms = iteration_now_ms(iteration), began_real_ms = monotonic_ms();
        statuses[3].raft_applied_index = 9001 - rows[i].behind;
        delay_ms = rows[i].response_ms;
        measure();
        /* The fake clock omits the time that the test itself takes, and the monotonic clock includes it. */
        assert_true(iteration_now_ms(iteration) - began_ms <= rows[i].response_ms + rows[i].waits_ms);
        assert_true(monotonic_ms() - began_real_ms >= rows[i].response_ms + rows[i].waits_ms);
        if (rows[i].waits_ms == 0)
            assert_string_equal(requests, "31,");
    }
}

static bool learner_stops_responding(void *self, struct deadline deadline)
{
    (void)self, (void)deadline;
    is_silent[3] = true;
    return false;
}

static void the_wait_ends_when_the_learner_catches_up_or_fails(void **state)
{
    int64_t began_ms = iteration_now_ms(iteration);

    (void)state;
    statuses[3].raft_applied_index = 8999;
    entries_per_read = 1;
    delay_ms = 500;
    assert_string_equal(measure(), "31,3,3,");
    assert_int_equal(facts.own_applied, 9001);
    assert_in_range(facts.now_ms - began_ms, 500, 540); /* every 20 ms */
    statuses[3].raft_applied_index = 8000;
    delay_ms = 500;
    fake.is_poked = true;
    assert_string_equal(measure(), "31,");
    delay_ms = 500;
    fake.world.clock.wait = learner_stops_responding;
    assert_string_equal(measure(), "31,3,");
    assert_false(facts.own_answers);
}

static enum tri traffic(void)
{
    facts = (struct promote_facts){.list_shows_learner = TRI_YES};
    begin();
    (void)member_poll_add(&poll, "http://1");
    poll.reads_metrics = true;
    progress_read(iteration, &watch, &poll, &facts);
    return progress_leader_has_traffic(iteration, &watch, &poll, &facts);
}

static void traffic_is_read_from_the_leaders_metrics(void **state)
{
    (void)state;
    fake.counts_bytes = true;
    assert_int_equal(traffic(), TRI_NO);
    assert_int_equal(traffic(), TRI_NO);
    fake.bytes_a_read = 10;
    assert_int_equal(traffic(), TRI_YES);
    assert_int_equal(fake.nudges, 0);
    poll.queries[1].responded = TRI_NO;
    poll.queries[0].metrics = poll.queries[1].metrics;
    assert_int_equal(progress_leader_has_traffic(iteration, &watch, &poll, &facts), TRI_UNKNOWN);
}

static void propose_noop(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    (void)self, (void)out;
    assert_string_equal(address, "http://0");
    assert_in_range(deadline_left_ms(deadline), 0, 1000);
    fake.nudges++;
}

static void without_the_leader_applied_entries_prove_traffic(void **state)
{
    (void)state;
    fake.world.etcd.propose_noop = propose_noop;
    is_silent[1] = true;
    assert_int_equal(traffic(), TRI_NO);
    assert_int_equal(fake.nudges, 1); /* an idle cluster needs an entry, at most once a second */
    fake.jumped_ms += 999;
    assert_int_equal(traffic(), TRI_NO);
    assert_int_equal(fake.nudges, 1);
    fake.jumped_ms += 1;
    assert_int_equal(traffic(), TRI_NO);
    assert_int_equal(fake.nudges, 2);
    fake.jumped_ms += 1000;
    statuses[3].raft_applied_index++;
    assert_int_equal(traffic(), TRI_YES);
    fake.jumped_ms += 2000;
    sidecar.usher.view.endpoint_count = 0; /* no voter could take the entry */
    assert_int_equal(traffic(), TRI_NO);
    assert_int_equal(fake.nudges, 2);
}

static void promote(void *self, const char *address, struct member_id id, struct deadline deadline,
                    struct etcd_answer *out)
{
    (void)self;
    assert_int_equal(id.value, LEARNER);
    assert_in_range(deadline_left_ms(deadline), 0, 7000);
    note_request(address + strlen("http://"));
    out->outcome = strcmp(address, "http://1") == 0 && is_silent[1] ? CALL_NOT_SENT : CALL_OK;
}

static void a_promotion_goes_to_the_leader_or_else_to_a_voter(void **state)
{
    static const struct {
        bool leader_is_silent, uses_substitute;
        size_t endpoint_count;
        const char *requests;
        bool is_sent;
    } rows[] = {{false, false, 4, "1", true},
                {true, false, 4, "10", true},
                {false, true, 4, "0", true},
                {true, false, 0, "1", false},
                {false, true, 0, "", false}};

    (void)state;
    fake.destructive.promote = promote;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct etcd_answer answer = {.outcome = CALL_OK};
        requests[0] = '\0';
        is_silent[1] = rows[i].leader_is_silent;
        watch.unreachable_leader.value = rows[i].uses_substitute ? LEADER : 0;
        sidecar.usher.view.endpoint_count = rows[i].endpoint_count;
        progress_promote(iteration, &watch, (struct member_id){LEARNER}, &answer);
        assert_string_equal(requests, rows[i].requests);
        assert_int_equal(answer.outcome, rows[i].is_sent ? CALL_OK : CALL_NOT_SENT);
    }
}

static void a_new_leader_is_queried_directly(void **state)
{
    (void)state;
    watch = (struct leader_watch){.unreachable_leader = {3}, .unreachable_since_ms = iteration_now_ms(iteration)};
    assert_string_equal(measure(), "31,");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(our_member_is_queried_at_the_local_endpoint),
        TEST(each_address_is_added_once_until_the_round_is_full),
        TEST(voters_are_added_except_the_target),
        TEST(a_list_without_voters_is_not_trusted),
        TEST(a_round_is_timed_and_needs_the_targets_address),
        TEST(a_response_counts_only_for_its_member_and_cluster),
        TEST(progress_compares_the_learner_with_the_leader),
        TEST(a_listed_voter_needs_only_its_own_status),
        TEST(only_the_learner_itself_reports_its_progress),
        TEST(a_follower_substitutes_for_an_unreachable_leader_for_ten_seconds),
        TEST(another_member_at_the_leaders_address_is_not_the_leader),
        TEST(a_leader_that_responds_again_replaces_its_substitute),
        TEST(the_learners_leader_is_newer_than_that_of_the_poll),
        TEST(the_learner_does_not_substitute_for_the_leader),
        TEST(a_lagging_learner_gets_the_leaders_response_time_to_catch_up),
        TEST(the_wait_ends_when_the_learner_catches_up_or_fails),
        TEST(traffic_is_read_from_the_leaders_metrics),
        TEST(without_the_leader_applied_entries_prove_traffic),
        TEST(a_promotion_goes_to_the_leader_or_else_to_a_voter),
        TEST(a_new_leader_is_queried_directly),
    };
    return cmocka_run_group_tests_name("member_poll", tests, NULL, NULL);
}
