/* Tests that a member that is unreachable from here counts as healthy only if the leader keeps receiving traffic from
 * it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/member/join/observe.h"

static struct fake_world fake;
static struct sidecar sidecar;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake.view.endpoints[2].state = ENDPOINT_UNREACHABLE; /* its client URL is unreachable */
    fake.view.endpoints[2].member.value = 0;
    fake.answers_status[2] = false;
    fake.counts_bytes = fake.shows_connected = true;
    fake.bytes_a_read = 10;
    for (size_t i = 0; i < 2; i++)
        fake.view.endpoints[i].leader.value = 1;
    fake_world_sidecar(&fake, &sidecar);
    return 0;
}

static bool is_healthy(void)
{
    struct quorum_health health;

    sidecar.usher.view = fake.view;
    survey_health(sidecar.usher.world, &sidecar.usher.view, POLL_ENDED_EARLY, &health);
    assert_true(health.is_healthy[0] && health.is_healthy[1]);
    return health.is_healthy[2];
}

static void a_member_with_traffic_to_the_leader_is_healthy(void **state)
{
    (void)state;
    assert_true(is_healthy());
}

static void the_position_in_the_member_list_does_not_matter(void **state)
{
    struct quorum_health health;

    (void)state;
    for (size_t i = 0; i < 3; i++)
        fake.view.endpoints[i].leader.value = 2;
    fake.view.endpoints[2] = fake.view.endpoints[1];
    fake.view.endpoints[2].member.value = 3;
    fake.view.endpoints[0].member.value = 0;
    fake.answers_status[0] = false;
    sidecar.usher.view = fake.view;
    survey_health(sidecar.usher.world, &sidecar.usher.view, POLL_ENDED_EARLY, &health);
    assert_true(health.is_healthy[0]);
}

static void a_member_needs_both_traffic_and_a_connection(void **state)
{
    (void)state;
    fake.bytes_a_read = 0; /* a leaked connection metric */
    assert_false(is_healthy());
    fake.bytes_a_read = 10;
    fake.shows_connected = false;
    assert_false(is_healthy());
    fake.shows_connected = true;
    fake.metrics_unread = true;
    assert_false(is_healthy());
}

/* For the third member: the number of metric reads so far, and the number of reads in which its byte counter grows. */
static unsigned reads, reads_with_traffic;

static void read_peer_metrics(void *self, const char *const *addresses, size_t count, struct member_id about,
                              struct deadline deadline, struct peer_metrics *out)
{
    (void)self, (void)deadline;
    assert_true(count == 1 && about.value == 3);
    assert_string_equal(addresses[0], "http://0");
    reads++;
    out[0] = (struct peer_metrics){.was_read = true, .shows_connected = true, .has_received_bytes = true};
    out[0].received_bytes = 100 + (reads <= reads_with_traffic ? reads : reads_with_traffic);
}

/* The leader has recent traffic even from an etcd that has just exited. */
static void a_single_burst_of_traffic_is_not_enough(void **state)
{
    (void)state;
    fake.members.read_peer_metrics = read_peer_metrics;
    for (reads_with_traffic = 1; reads_with_traffic <= 3; reads_with_traffic++) { /* the first read is the baseline */
        reads = 0;
        assert_int_equal(is_healthy(), reads_with_traffic == 3);
    }
}

/* A partitioned leader still reports itself as the leader, in an older term. A member of another cluster is ignored. */
static void the_leader_of_the_highest_term_is_queried(void **state)
{
    (void)state;
    fake.members.read_peer_metrics = read_peer_metrics;
    reads_with_traffic = 3;
    fake.view.endpoints[0].raft_term = 8;
    fake.view.endpoints[1].raft_term = 7;
    fake.view.endpoints[1].leader.value = 2;
    reads = 0;
    assert_true(is_healthy());
    fake.view.endpoints[2] = (struct endpoint_view){.cluster = {9}, .leader = {2}, .raft_term = 9};
    reads = 0;
    assert_true(is_healthy());
}

/* A learner does not vote, and a voter that never started sends no traffic. */
static void traffic_is_checked_only_for_started_voters(void **state)
{
    struct member *last = &fake.view.list.members[2];

    (void)state;
    last->is_learner = true;
    assert_false(is_healthy());
    last->is_learner = false;
    last->client_urls.count = 0;
    assert_false(is_healthy());
    assert_int_equal(fake.metric_reads, 0);
}

/* Followers exchange little traffic. */
static void only_the_leaders_metrics_count(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        fake.view.endpoints[i].leader.value = 3;
    assert_false(is_healthy());
    assert_int_equal(fake.metric_reads, 0);
}

static void traffic_is_sampled_every_50_ms_for_up_to_a_second(void **state)
{
    int64_t began_ms = fake.world.clock.now_ms(&fake);

    (void)state;
    assert_true(is_healthy());
    assert_int_equal(fake.metric_reads, 3);
    assert_in_range(fake.world.clock.now_ms(&fake) - began_ms, 0, 100);
    fake.bytes_a_read = 0;
    assert_false(is_healthy());
    assert_in_range(fake.world.clock.now_ms(&fake) - began_ms, 0, 100 + 1050);
}

static void a_member_that_knows_no_leader_does_not_hide_it(void **state)
{
    (void)state;
    fake.view.endpoint_count = 2;
    fake.view.endpoints[0].leader.value = 0;
    assert_true(is_healthy());
    fake.view.endpoints[0].leader.value = 1;
    fake.view.endpoints[1].leader.value = 0;
    assert_true(is_healthy());
}

static void only_started_members_that_the_poll_missed_are_queried(void **state)
{
    struct quorum_health health;

    (void)state;
    fake.view.list.members[2].client_urls.count = 0;
    fake.view.endpoints[2].member.value = 3;
    assert_false(is_healthy());
    assert_int_equal(fake.status_calls, 0);
    sidecar.usher.view.endpoints[0].member.value = 0;
    survey_health(sidecar.usher.world, &sidecar.usher.view, POLL_ENDED_EARLY, &health);
    assert_true(health.is_healthy[0] && !health.is_healthy[2]);
    assert_true(fake.status_calls == 1 && fake.metric_reads == 0);
}

/* The third member's results, beyond those of the fake world. */
static struct {
    const char *first_vars, *later_vars; /* the leader's /debug/vars; NULL = no response */
    bool leaves_requests_waiting;
    struct etcd_status status;
} third;

static void ask_about_third(void *self, struct member_query *queries, size_t count, struct deadline deadline)
{
    stub_ask(&fake.members, self, queries, count, deadline);
    for (struct member_query *query = queries; query < queries + count; query++) {
        const char *vars = fake.metric_reads <= 1 ? third.first_vars : third.later_vars;
        query->replication = (struct replication){0};
        if (query->reads_replication && vars != NULL)
            query->replication = etcd_wire_read_replication(vars, strlen(vars), query->about);
        query->was_left_waiting = third.leaves_requests_waiting;
        if (member_id_is_known(third.status.member)) {
            query->responded = TRI_YES;
            query->sees_leader = true;
            query->status = third.status;
        }
    }
}

static void use_third(const char *first_vars, const char *later_vars)
{
    memset(&third, 0, sizeof third);
    third.first_vars = first_vars;
    third.later_vars = later_vars;
    fake.metric_reads = 0;
    fake.world.etcd.ask = ask_about_third;
}

#define VARS(commit, member, match)                                                                                    \
    "{\n\"raft.status\": {\"commit\":" #commit ",\"progress\":{\"" #member "\":{\"match\":" #match "}}}\n}"

static void traffic_counts_only_once_the_member_has_caught_up(void **state)
{
    static const struct {
        const char *name, *first, *later;
        bool is_healthy;
    } rows[] = {
        {"idle", VARS(90, 3, 90), NULL, true},
        {"distant, under writes", VARS(90, 3, 80), VARS(100, 3, 90), true},
        {"catching up", VARS(90, 3, 10), VARS(90, 3, 89), false},
        {"only another member is reported", VARS(90, 2, 90), VARS(90, 2, 90), false},
        {"an invalid index", VARS(90, 3, -1), NULL, false},
        {"no response", NULL, NULL, false},
        {"a proxy hides the path", "404 page not found", NULL, true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        use_third(rows[i].first, rows[i].later);
        if (is_healthy() != rows[i].is_healthy)
            fail_msg("%s", rows[i].name);
    }
}

static void an_unanswered_request_counts_only_on_the_members_host(void **state)
{
    struct member *member = &fake.view.list.members[2];

    (void)state;
    use_third(VARS(90, 3, 90), NULL);
    third.leaves_requests_waiting = true;
    member->peer_urls = (struct url_list){.count = 1, .url = {"http://2.member:2380"}};
    member->client_urls = (struct url_list){.count = 1, .url = {"http://2.member:2379"}};
    assert_false(is_healthy());
    member->client_urls = (struct url_list){.count = 1, .url = {"http://2.proxy:2379"}};
    assert_true(is_healthy());
}

static void the_applied_index_counts_only_after_a_missed_read(void **state)
{
    (void)state;
    use_third(NULL, NULL);
    third.status = (struct etcd_status){.member = {3}, .raft_index = 9000, .raft_applied_index = 10};
    fake.view.endpoints[0].raft_index = 9000;
    assert_true(is_healthy());
    fake.view.endpoints[2].member.value = 3;
    fake.view.endpoints[2].state = ENDPOINT_NO_QUORUM;
    assert_false(is_healthy());
    third.status.raft_applied_index = 9000;
    assert_true(is_healthy());
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(a_member_with_traffic_to_the_leader_is_healthy),
        TEST(traffic_counts_only_once_the_member_has_caught_up),
        TEST(an_unanswered_request_counts_only_on_the_members_host),
        TEST(the_applied_index_counts_only_after_a_missed_read),
        TEST(the_position_in_the_member_list_does_not_matter),
        TEST(a_member_needs_both_traffic_and_a_connection),
        TEST(a_single_burst_of_traffic_is_not_enough),
        TEST(the_leader_of_the_highest_term_is_queried),
        TEST(traffic_is_checked_only_for_started_voters),
        TEST(only_the_leaders_metrics_count),
        TEST(traffic_is_sampled_every_50_ms_for_up_to_a_second),
        TEST(a_member_that_knows_no_leader_does_not_hide_it),
        TEST(only_started_members_that_the_poll_missed_are_queried),
    };
    return cmocka_run_group_tests_name("survey_health", tests, NULL, NULL);
}
