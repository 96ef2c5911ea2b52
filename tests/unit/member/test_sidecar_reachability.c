/* Tests which voters the sidecar queries to check that our member is reachable at its peer URL, and how it reports a
 * failure. */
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

static struct fake_world fake;
static struct sidecar sidecar;
static struct reached reached;
static struct member_id target;

/* The voters whose metrics were read last, as the last character of each address. */
static char queried[128];
/* The voters that report a connection, in the same form. NULL = use fake.shows_connected. */
static const char *connected_voters;

static void fake_peer_metrics(void *self, const char *const *addresses, size_t count, struct member_id about,
                              struct deadline deadline, struct peer_metrics *out)
{
    (void)self, (void)about, (void)deadline;
    queried[count] = '\0';
    for (size_t i = 0; i < count; i++) {
        queried[i] = addresses[i][strlen(addresses[i]) - 1];
        out[i] = (struct peer_metrics){.was_read = true, .shows_connected = fake.shows_connected};
        if (connected_voters != NULL)
            out[i].shows_connected = strchr(connected_voters, queried[i]) != NULL;
        out[i].address[15] = (uint8_t)queried[i];
    }
}

static int64_t timeout_ms; /* the timeout of the last status query */

static void no_status(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                      struct etcd_status *out, bool *known)
{
    (void)self, (void)addresses, (void)out;
    timeout_ms = deadline_left_ms(deadline);
    memset(known, 0, count * sizeof *known);
}

/* "http://silent..." does not respond, and "http://refuses..." refuses the connection. */
static void reach(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++)
        out[i] = strstr(urls[i], "//silent") != NULL    ? REACH_TIMEOUT
                 : strstr(urls[i], "//refuses") != NULL ? REACH_REFUSED
                                                        : REACH_ACCEPTS;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 5);
    fake_world_sidecar(&fake, &sidecar);
    memset(&reached, 0, sizeof reached);
    target = sidecar.iteration.id;
    connected_voters = NULL;
    return 0;
}

/* Checks four times a second for `ms`, and returns the last result. */
static enum tri after(int64_t ms)
{
    enum tri verdict = TRI_UNKNOWN;

    for (; ms >= 0; ms -= 250, fake.jumped_ms += 250)
        verdict = reached_ask(&reached, &sidecar.iteration, target);
    return verdict;
}

static void an_unreachable_member_reports_how_many_voters_reach_it(void **state)
{
    struct message message;

    (void)state;
    assert_int_not_equal(after(1000), TRI_YES);
    reached_describe(&reached, &sidecar.iteration, REASON_UNREADY_UNREACHED, &message);
    assert_non_null(strstr(message.text,
                           "0 of the 2 required voters can connect to http://etcd-0.peers:2380; from this pod, the "
                           "connection succeeds; it is unreachable from etcd-1 (http://1), "));
    fake.reach = REACH_REFUSED;
    snprintf(sidecar.usher.view.list.members[0].peer_urls.url[0], URL_BYTES, "http://moved:2380");
    assert_int_not_equal(after(1000), TRI_YES);
    reached_describe(&reached, &sidecar.iteration, REASON_UNREADY_UNREACHED, &message);
    assert_non_null(strstr(message.text, "http://moved:2380; from this pod, the connection is refused"));
}

static void proven_reachability_is_not_checked_again(void **state)
{
    unsigned reads;

    (void)state;
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
    reads = fake.metric_reads;
    fake.shows_connected = false;
    assert_int_equal(after(1000), TRI_YES);
    assert_int_equal(fake.metric_reads, reads);
}

/* If a client URL leads to another member, its metrics describe that member's connections. */
static void a_voter_counts_only_if_it_responds_with_its_id(void **state)
{
    (void)state;
    fake.shows_connected = true;
    memset(fake.answers_status, 0, sizeof fake.answers_status);
    assert_int_not_equal(after(1000), TRI_YES);
}

static void the_check_needs_a_list_and_passes_for_a_single_member(void **state)
{
    (void)state;
    fake.shows_connected = true;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_int_equal(after(1000), TRI_UNKNOWN);
    sidecar.usher.view.live = LIVE_REACHABLE;
    sidecar.usher.view.list.count = 1;
    fake.shows_connected = false;
    assert_int_equal(after(0), TRI_YES);
    assert_true(reached.is_shown);
}

static void a_new_peer_url_restarts_the_check(void **state)
{
    (void)state;
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
    fake.shows_connected = false;
    snprintf(sidecar.usher.view.list.members[0].peer_urls.url[0], URL_BYTES, "http://moved:2380");
    assert_int_not_equal(after(1000), TRI_YES);
}

/* A voter's metrics count only if it responds with its own ID and our cluster ID. Two of the four other voters are
 * needed. */
static void only_metrics_of_identified_voters_of_our_cluster_count(void **state)
{
    (void)state;
    fake.members.read_peer_metrics = fake_peer_metrics;
    fake.answers_status[2] = false;
    connected_voters = "12";
    assert_int_not_equal(after(1000), TRI_YES);
    assert_string_equal(queried, "1234");
    connected_voters = "13";
    assert_int_equal(after(1000), TRI_YES);
    memset(&reached, 0, sizeof reached);
    fake.view.cluster.value = 9;
    assert_int_not_equal(after(1000), TRI_YES);
}

/* The connections to our peer port: one per character, which is the last byte of the source address. */
static const char *callers;

static void peer_callers(void *self, struct tcp_callers *out)
{
    (void)self;
    for (out->count = 0; callers[out->count] != '\0'; out->count++) {
        out->of[out->count] = (struct tcp_caller){.port = 1};
        out->of[out->count].address[15] = (uint8_t)callers[out->count];
    }
}

/* The voters belong to other StatefulSets, so a dial may hang. The check does not wait that out for a voter with an
 * established connection to us. */
static void established_connections_shorten_the_wait(void **state)
{
    (void)state;
    fake.members.read_peer_metrics = fake_peer_metrics;
    fake.world.network.read_peer_connections = peer_callers;
    fake.shows_connected = true;
    sidecar.usher.record = fake.record;
    for (size_t i = 1; i < 5; i++)
        sidecar.usher.record.slots[i].id.value = 70 + i;
    callers = "13";
    assert_int_not_equal(after(0), TRI_YES); /* they may have only just connected */
    assert_int_equal(after(0), TRI_YES);
    memset(&reached, 0, sizeof reached);
    callers = "1"; /* one is too few */
    assert_int_not_equal(after(1000), TRI_YES);
    memset(&reached, 0, sizeof reached);
    callers = "13";
    sidecar.usher.other_learner.id.value = 9; /* it may share their address */
    assert_int_not_equal(after(1000), TRI_YES);
    sidecar.usher.other_learner.id.value = 0;
    memset(&reached, 0, sizeof reached);
    target.value = 2; /* connections to another member are not visible here */
    assert_int_not_equal(after(1000), TRI_YES);
}

static void all_at_one_address(void *self, const char *const *addresses, size_t count, struct member_id about,
                               struct deadline deadline, struct peer_metrics *out)
{
    fake_peer_metrics(self, addresses, count, about, deadline, out);
    for (size_t i = 0; i < count; i++)
        out[i].address[15] = '1';
}

/* Behind NAT, the connections show only that at least one voter is connected, not which or how many. */
static void one_address_is_one_voter(void **state)
{
    (void)state;
    fake.members.read_peer_metrics = all_at_one_address;
    fake.world.network.read_peer_connections = peer_callers;
    fake.shows_connected = true;
    fake.reach = REACH_TIMEOUT;
    callers = "1111";
    assert_int_not_equal(after(1000), TRI_YES);
    sidecar.usher.view.list.count = 3; /* one of two other voters is enough */
    assert_int_equal(after(0), TRI_YES);
}

/* An unresponsive voter delays a promotion and all other tasks of the sidecar. */
static void voters_have_a_second_to_answer(void **state)
{
    (void)state;
    fake.members.read_statuses = no_status;
    (void)after(0);
    assert_in_range(timeout_ms, 1, 1000);
}

/* Our member is the only voter, and its client URL is not known yet. It must still reach the learner. */
static void a_learner_must_be_reachable_from_the_only_voter(void **state)
{
    (void)state;
    target.value = 2;
    fake.members.read_peer_metrics = fake_peer_metrics;
    sidecar.usher.view.list.count = 2;
    sidecar.usher.view.list.members[1].is_learner = true;
    sidecar.usher.view.list.members[0].client_urls.count = sidecar.usher.view.endpoint_count = 0;
    assert_int_not_equal(after(1000), TRI_YES);
    assert_string_equal(queried, "0");
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
    assert_int_equal(reached.reached_count, 1);
}

/* etcd 3.6 can list voters that 3.5 promoted as learners. A list with only learners therefore does not mean that no
 * voter has to reach this member. */
static void a_list_without_voters_is_wrong(void **state)
{
    (void)state;
    target.value = 2;
    fake.members.read_peer_metrics = fake_peer_metrics;
    for (size_t i = 0; i < sidecar.usher.view.list.count; i++)
        sidecar.usher.view.list.members[i].is_learner = true;
    for (size_t i = 0; i < sidecar.usher.view.endpoint_count; i++)
        sidecar.usher.view.endpoints[i].is_learner = i == 1 || i == 4; /* as their own status reports */
    assert_int_not_equal(after(1000), TRI_YES);
    assert_string_equal(queried, "023");
    fake.shows_connected = true;
    assert_int_equal(after(1000), TRI_YES);
}

/* A dial from another StatefulSet may hang for two seconds while the metric shows a connection. This applies to any of
 * the voters. */
static void a_voter_of_another_stateful_set_extends_the_wait(void **state)
{
    (void)state;
    fake.shows_connected = true;
    assert_int_equal(after(500), TRI_YES);
    for (size_t other = 1; other < 5; other++) {
        memset(&reached, 0, sizeof reached);
        sidecar.usher.record = fake.record;
        sidecar.usher.record.slots[other].id.value = 77;
        assert_int_not_equal(after(2250), TRI_YES);
        assert_int_equal(after(500), TRI_YES);
    }
}

/* etcd tries each peer URL in turn, so the worst result is reported. */
static void the_worst_result_of_several_urls_is_reported(void **state)
{
    static const struct {
        const char *urls[3];
        enum reach from_here;
    } rows[] = {{{"http://a", "http://b", "http://silent"}, REACH_TIMEOUT},
                {{"http://a", "http://refuses", "http://b"}, REACH_REFUSED},
                {{"http://silent", "http://a", "http://b"}, REACH_TIMEOUT},
                {{"http://b", "http://a", "http://c"}, REACH_ACCEPTS}};
    struct url_list *urls = &sidecar.usher.view.list.members[0].peer_urls;

    (void)state;
    fake.world.network.probe = reach;
    urls->count = 3;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t k = 0; k < 3; k++)
            snprintf(urls->url[k], URL_BYTES, "%s", rows[i].urls[k]);
        memset(&reached, 0, sizeof reached);
        (void)after(0);
        assert_int_equal(reached.from_here, rows[i].from_here);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(an_unreachable_member_reports_how_many_voters_reach_it),
        TEST(proven_reachability_is_not_checked_again),
        TEST(a_voter_counts_only_if_it_responds_with_its_id),
        TEST(the_check_needs_a_list_and_passes_for_a_single_member),
        TEST(a_new_peer_url_restarts_the_check),
        TEST(only_metrics_of_identified_voters_of_our_cluster_count),
        TEST(established_connections_shorten_the_wait),
        TEST(one_address_is_one_voter),
        TEST(voters_have_a_second_to_answer),
        TEST(a_learner_must_be_reachable_from_the_only_voter),
        TEST(a_list_without_voters_is_wrong),
        TEST(a_voter_of_another_stateful_set_extends_the_wait),
        TEST(the_worst_result_of_several_urls_is_reported),
    };
    return cmocka_run_group_tests_name("sidecar_reachability", tests, NULL, NULL);
}
