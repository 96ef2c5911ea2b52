/* Tests which endpoints init polls and which responses count. A remembered address may now lead to another cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "log_bench.h"
#include "scratch.h"
#include "usher/member/join/observe.h"

enum { OTHER_CLUSTER = 0xbad, FORGOTTEN = 0xf0 };

static struct fake_world fake;
static struct usher usher;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

/* Returns the addresses in polling order, as ",given,given?remembered". */
static const char *polled_addresses(void)
{
    static char text[512];
    struct poll_request request = {0};

    text[0] = '\0';
    observe_add_known_addresses(&usher, &request);
    for (size_t i = 0; i < request.address_count; i++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s",
                 request.addresses[i].is_remembered ? "?" : ",", request.addresses[i].text + strlen("http://"));
    return text;
}

static void given_addresses_come_first_and_each_once(void **state)
{
    (void)state;
    fake.settings.endpoint_count = fake.settings.remote_endpoint_count = 1;
    snprintf(fake.settings.endpoints[0], URL_BYTES, "http://given");
    snprintf(fake.settings.remote_endpoints[0], URL_BYTES, "http://remote");
    usher.state_file.endpoint_count = 2;
    snprintf(usher.state_file.endpoints[0], URL_BYTES, "http://given");
    snprintf(usher.state_file.endpoints[1], URL_BYTES, "http://noted");
    usher.state_file.cluster.value = FORGOTTEN;
    usher.record = (struct set_record){.state = RECORD_CLUSTER, .cluster = {FAKE_CLUSTER}, .endpoint_count = 1};
    snprintf(usher.record.endpoints[0], sizeof usher.record.endpoints[0], "http://recorded");
    assert_string_equal(polled_addresses(), ",given,remote?noted?recorded");
    usher.record.forgotten[usher.record.forgotten_count++].value = FORGOTTEN;
    assert_string_equal(polled_addresses(), ",given,remote?recorded");
    usher.record.state = RECORD_EMPTY;
    assert_string_equal(polled_addresses(), ",given,remote");
}

/* The endpoints of a view, as "o" for our cluster and "x" for another one; all addresses are only remembered. */
static void answers_of_another_cluster_do_not_count(void **state)
{
    static const struct {
        const char *answers, *stay;
        bool has_others_list;
        enum live_cluster live;
    } cases[] = {
        {"ooo", "012", false, LIVE_REACHABLE}, {"xoo", "12", false, LIVE_REACHABLE},
        {"oxo", "02", false, LIVE_REACHABLE},  {"oox", "01", false, LIVE_REACHABLE},
        {"xoo", "12", true, LIVE_NO_QUORUM}, /* the linearizable read came from the other cluster */
        {"xxo", "2", true, LIVE_NO_QUORUM},    {"xxx", "", true, LIVE_UNREACHABLE},
    };

    (void)state;
    memset(fake.answers_status, 0, sizeof fake.answers_status); /* version queries add no endpoints */
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char stay[8] = "";
        for (size_t k = 0; k < 3; k++) {
            struct endpoint_view *endpoint = &fake.view.endpoints[k];
            endpoint->cluster.value = cases[i].answers[k] == 'o' ? FAKE_CLUSTER : OTHER_CLUSTER;
            endpoint->is_remembered = true;
        }
        fake.view.cluster.value = cases[i].has_others_list ? OTHER_CLUSTER : FAKE_CLUSTER;
        observe_join(&usher);
        for (size_t k = 0; k < usher.view.endpoint_count; k++)
            snprintf(stay + k, 2, "%s", usher.view.endpoints[k].address + strlen("http://"));
        if (strcmp(stay, cases[i].stay) != 0 || usher.view.live != cases[i].live ||
            (usher.view.list.count > 0) != (cases[i].live == LIVE_REACHABLE))
            fail_msg("%s: %s stay, live %d", cases[i].answers, stay, (int)usher.view.live);
    }
}

/* If the only response is from another cluster, our cluster is unreachable. */
static void the_cluster_is_unreachable_if_only_another_cluster_responds(void **state)
{
    (void)state;
    fake.view.endpoints[0].is_remembered = true;
    fake.view.cluster.value = fake.view.endpoints[0].cluster.value = OTHER_CLUSTER;
    fake.view.endpoints[1] = fake.view.endpoints[2] =
        (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .address = "http://1"};
    observe_join(&usher);
    assert_int_equal(usher.view.live, LIVE_UNREACHABLE);
    assert_int_equal(usher.view.endpoint_count, 2);
    assert_int_equal(usher.view.cluster.value, 0);
}

/* Only members whose health the poll did not show are queried, once each. */
static void members_missing_from_the_poll_are_queried_for_health(void **state)
{
    struct quorum_health health;

    (void)state;
    usher.view = fake.view;
    survey_health(usher.world, &usher.view, POLL_ENDED_EARLY, &health);
    assert_int_equal(fake.status_calls, 0);
    usher.view.endpoint_count = 0;
    survey_health(usher.world, &usher.view, POLL_ENDED_EARLY, &health);
    assert_true(health.is_healthy[0] && health.is_healthy[1] && health.is_healthy[2]);
    fake.answers_status[2] = false;
    usher.view.list.members[1].client_urls.count = 0; /* it never started */
    survey_health(usher.world, &usher.view, POLL_ENDED_EARLY, &health);
    assert_true(health.is_healthy[0] && !health.is_healthy[1] && !health.is_healthy[2]);
}

static void an_ignored_endpoint_is_logged(void **state)
{
    (void)state;
    fake.view.endpoints[1].cluster.value = OTHER_CLUSTER;
    fake.view.endpoints[1].is_remembered = true;
    log_bench_begin();
    observe_join(&usher);
    assert_int_equal(log_bench_count("http://1 (cluster bad)"), 1);
    log_bench_end();
}

static bool poll_fails(void *self, const struct poll_request *request, struct deadline deadline,
                       struct cluster_view *out, struct usher_error *err)
{
    (void)self;
    (void)request;
    (void)deadline;
    (void)out;
    return usher_error_set(err, "no socket is left");
}

static void a_failed_poll_clears_the_previous_state(void **state)
{
    (void)state;
    log_bench_begin();
    observe_cluster(&usher, deadline_never());
    assert_true(usher.view.live == LIVE_REACHABLE && usher.view.endpoint_count > 0 && usher.view.list.count > 0);
    assert_int_equal(log_bench_count("cannot poll"), 0);
    fake.world.etcd.poll = poll_fails;
    observe_cluster(&usher, deadline_never());
    assert_true(usher.view.live == LIVE_UNKNOWN && usher.view.endpoint_count == 0 && usher.view.list.count == 0);
    assert_int_equal(log_bench_count("cannot poll the cluster: no socket is left"), 1);
    assert_int_equal(log_bench_count(" warn "), 1);
    assert_true(usher.counters.polls == 2 && usher.counters.poll_failures == 1);
    log_bench_end();
}

static struct etcd_status later_status;

static void report_later_status(void *self, struct member_query *queries, size_t count, struct deadline deadline)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        queries[i].responded = TRI_YES;
        queries[i].status = later_status;
    }
}

/* We have applied entry 5. In the poll, member 2 reported index 4. */
static bool proves_rollback(uint64_t cluster, uint64_t member, uint64_t later_index)
{
    later_status = (struct etcd_status){.cluster = {cluster}, .member = {member}, .raft_index = later_index};
    fake.world.etcd.ask = report_later_status;
    usher.view = fake.view;
    usher.view.endpoints[1].raft_index = 4;
    return observe_rollback(&usher, fake.view.cluster, (struct member_id){1}, 5).forbids_start;
}

static void only_an_index_from_after_the_read_proves_a_rollback(void **state)
{
    (void)state;
    assert_true(proves_rollback(FAKE_CLUSTER, 2, 4));
    assert_false(proves_rollback(FAKE_CLUSTER, 2, 0));
    assert_false(proves_rollback(FAKE_CLUSTER, 9, 4));
    assert_false(proves_rollback(OTHER_CLUSTER, 2, 4));
    assert_true(cluster_view_is_older(&usher.view, 5));

    assert_false(proves_rollback(FAKE_CLUSTER, 2, 5));
    assert_false(cluster_view_is_older(&usher.view, 5)); /* so a restart is not delayed */
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {TEST(given_addresses_come_first_and_each_once),
                                              TEST(answers_of_another_cluster_do_not_count),
                                              TEST(the_cluster_is_unreachable_if_only_another_cluster_responds),
                                              TEST(members_missing_from_the_poll_are_queried_for_health),
                                              TEST(an_ignored_endpoint_is_logged),
                                              TEST(a_failed_poll_clears_the_previous_state),
                                              TEST(only_an_index_from_after_the_read_proves_a_rollback)};
    return cmocka_run_group_tests_name("observe_cluster", tests, NULL, NULL);
}
