/* A member with an internal and an external client URL is queried at whichever URL reaches it. A response from a
 * different member is ignored. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/member/join/observe.h"

static struct fake_world fake;
static char metrics_addresses[MEMBERS_MAX][URL_BYTES];
static size_t metrics_count;

/* "outer" URLs are unreachable, "inner-N" reaches member N, and "localhost" always reaches member 1. */
static void statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out, bool *out_known)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        unsigned id = 0;
        out_known[i] = strstr(addresses[i], "localhost") != NULL || sscanf(addresses[i], "http://inner-%u", &id) == 1;
        out[i] = (struct etcd_status){.cluster.value = FAKE_CLUSTER, .member.value = id == 0 ? 1 : id};
    }
}

static void read_peer_metrics(void *self, const char *const *addresses, size_t count, struct member_id target,
                              struct deadline deadline, struct peer_metrics *out)
{
    (void)self, (void)target, (void)deadline, (void)out;
    metrics_count = count;
    for (size_t i = 0; i < count; i++)
        snprintf(metrics_addresses[i], URL_BYTES, "%s", addresses[i]);
}

static int set_up(void **state)
{
    int result = scratch_make(state);

    fake_world_init(&fake, *state, 4);
    fake.members.read_statuses = statuses;
    fake.members.read_peer_metrics = read_peer_metrics;
    fake.view.endpoint_count = 0; /* the poll returned no endpoints */
    for (unsigned i = 0; i < 4; i++) {
        struct url_list *urls = &fake.view.list.members[i].client_urls;
        urls->count = 2;
        snprintf(urls->url[0], URL_BYTES, i == 3 ? "http://localhost:2379" : "http://outer-%u:2379", i + 1);
        snprintf(urls->url[1], URL_BYTES, i == 2 ? "http://lost-%u:2379" : "http://inner-%u:2379", i + 1);
    }
    return result;
}

static void the_url_that_reaches_each_member_is_found(void **state)
{
    static const bool all[MEMBERS_MAX] = {true, true, true, true};
    struct survey survey;

    (void)state;
    survey_members(&fake.world, &fake.view, all, deadline_in_ms(1000), &survey);
    assert_string_equal(survey.of[0].address, "http://inner-1:2379");
    assert_string_equal(survey.of[1].address, "http://inner-2:2379");
    assert_null(survey.of[2].address);
    assert_string_equal(survey.of[3].address, "http://inner-4:2379"); /* localhost reaches another member */
    assert_int_equal(survey.of[3].status.member.value, 4);
}

static void peer_metrics_are_read_at_the_reachable_url(void **state)
{
    struct connectivity_watch watch;

    (void)state;
    peer_connectivity_reset(&watch);
    (void)connectivity_watch_read(&watch, &fake.world, &fake.view, (struct member_id){1}, deadline_in_ms(1000));
    assert_int_equal(metrics_count, 3);
    assert_string_equal(metrics_addresses[0], "http://inner-2:2379");
    assert_string_equal(metrics_addresses[2], "http://inner-4:2379");
}

static void count_statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                           struct etcd_status *out, bool *known)
{
    assert_in_range(deadline_left_ms(deadline), 0, 500); /* the metrics need the rest of the time */
    fake.status_calls += (unsigned)count;
    statuses(self, addresses, count, deadline, out, known);
}

static void a_voter_with_one_url_needs_no_search(void **state)
{
    struct connectivity_watch watch;

    (void)state;
    peer_connectivity_reset(&watch);
    fake.members.read_statuses = count_statuses;
    fake.view.list.members[1].client_urls.count = 1;
    (void)connectivity_watch_read(&watch, &fake.world, &fake.view, (struct member_id){1}, deadline_in_ms(1000));
    assert_int_equal(fake.status_calls, 4);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_url_that_reaches_each_member_is_found, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(peer_metrics_are_read_at_the_reachable_url, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_voter_with_one_url_needs_no_search, set_up, scratch_remove),
    };
    return cmocka_run_group_tests_name("survey_members", tests, NULL, NULL);
}
