/* Who cannot be asked from here counts as healthy only where the leader hears it, again and again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/join/observe.h"

static struct fake_world fake;
static struct sidecar sidecar;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake.view.endpoints[2].state = ENDPOINT_UNREACHABLE; /* its client URL leads nowhere */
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
    observe_health(&sidecar.usher, &health);
    assert_true(health.is_healthy[0] && health.is_healthy[1]);
    return health.is_healthy[2];
}

static void whom_the_leader_hears_is_healthy(void **state)
{
    (void)state;
    assert_true(is_healthy());
}

static void wherever_it_stands_in_the_list(void **state)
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
    observe_health(&sidecar.usher, &health);
    assert_true(health.is_healthy[0]);
}

static void silence_is_not(void **state)
{
    (void)state;
    fake.bytes_a_read = 0; /* a gauge that leaks */
    assert_false(is_healthy());
    fake.bytes_a_read = 10;
    fake.shows_connected = false;
    assert_false(is_healthy());
    fake.shows_connected = true;
    fake.gauges_unread = true;
    assert_false(is_healthy());
}

static unsigned reads, words; /* of the third member: what was read about it, and how often the leader hears from it */

static void hear(void *self, const char *const *addresses, size_t count, struct member_id about,
                 struct deadline deadline, struct peer_metrics *out)
{
    (void)self, (void)deadline;
    assert_true(count == 1 && about.value == 3);
    assert_string_equal(addresses[0], "http://0");
    reads++;
    out[0] = (struct peer_metrics){.was_read = true, .shows_connected = true, .has_received_bytes = true};
    out[0].received_bytes = 100 + (reads <= words ? reads : words);
}

/* An etcd that has just ended was heard a moment ago. */
static void last_words_are_no_life(void **state)
{
    (void)state;
    fake.world.etcd.read_peer_metrics = hear;
    for (words = 1; words <= 3; words++) { /* the first read is the measure for the next ones */
        reads = 0;
        assert_int_equal(is_healthy(), words == 3);
    }
}

/* Who was cut off goes on thinking that it leads, in an older term; and one of another cluster says nothing about ours.
 */
static void the_newest_leader_is_asked(void **state)
{
    (void)state;
    fake.world.etcd.read_peer_metrics = hear;
    words = 3;
    fake.view.endpoints[0].raft_term = 8;
    fake.view.endpoints[1].raft_term = 7;
    fake.view.endpoints[1].leader.value = 2;
    reads = 0;
    assert_true(is_healthy());
    fake.view.endpoints[2] = (struct endpoint_view){.cluster = {9}, .leader = {2}, .raft_term = 9};
    reads = 0;
    assert_true(is_healthy());
}

/* A learner has no vote, and who never started is no voter that could be heard. */
static void only_voters_are_listened_for(void **state)
{
    struct member *last = &fake.view.list.members[2];

    (void)state;
    last->is_learner = true;
    assert_false(is_healthy());
    last->is_learner = false;
    last->client_urls.count = 0;
    assert_false(is_healthy());
    assert_int_equal(fake.gauge_reads, 0);
}

/* Followers hear little of each other. */
static void only_the_leaders_word_counts(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        fake.view.endpoints[i].leader.value = 3;
    assert_false(is_healthy());
    assert_int_equal(fake.gauge_reads, 0);
}

static void traffic_is_sampled_every_50_ms_for_up_to_a_second(void **state)
{
    int64_t began_ms = fake.world.clock.now_ms(&fake);

    (void)state;
    assert_true(is_healthy());
    assert_int_equal(fake.gauge_reads, 3);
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
    observe_health(&sidecar.usher, &health);
    assert_true(health.is_healthy[0] && !health.is_healthy[2]);
    assert_true(fake.status_calls == 1 && fake.gauge_reads == 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(whom_the_leader_hears_is_healthy),
        TEST(wherever_it_stands_in_the_list),
        TEST(silence_is_not),
        TEST(last_words_are_no_life),
        TEST(the_newest_leader_is_asked),
        TEST(only_voters_are_listened_for),
        TEST(only_the_leaders_word_counts),
        TEST(traffic_is_sampled_every_50_ms_for_up_to_a_second),
        TEST(a_member_that_knows_no_leader_does_not_hide_it),
        TEST(only_started_members_that_the_poll_missed_are_queried),
    };
    return cmocka_run_group_tests_name("observe_health", tests, NULL, NULL);
}
