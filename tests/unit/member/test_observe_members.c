/* Tests which members count as healthy for the quorum rule. A member must itself report the expected member ID and
 * cluster ID, and a leader. */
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
static struct usher usher;

/* The status response at the client URLs of the second and third members, which did not respond to the poll. */
static struct {
    bool answers;
    uint64_t cluster, member, leader;
} response;

static void statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out, bool *known)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        bool is_second = strcmp(addresses[i], fake.view.list.members[1].client_urls.url[0]) == 0;
        known[i] = is_second && response.answers;
        out[i] = (struct etcd_status){
            .cluster = {response.cluster}, .member = {response.member}, .leader = {response.leader}};
    }
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.members.read_statuses = statuses;
    fake.view.endpoint_count = 1; /* only the first responded to the poll */
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    usher.view = fake.view;
    return 0;
}

static void only_its_own_status_makes_a_member_healthy(void **state)
{
    static const struct {
        const char *name;
        bool answers;
        uint64_t cluster, member, leader;
        bool is_healthy;
    } cases[] = {
        {"it answers as itself", true, FAKE_CLUSTER, 2, 1, true},
        {"it does not respond", false, FAKE_CLUSTER, 2, 1, false},
        {"another member answers there", true, FAKE_CLUSTER, 3, 1, false},
        {"a member of another cluster responds", true, 0xbad, 2, 1, false},
        {"it sees no leader", true, FAKE_CLUSTER, 2, 0, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct quorum_health health;
        response.answers = cases[i].answers, response.cluster = cases[i].cluster, response.member = cases[i].member,
        response.leader = cases[i].leader;
        survey_health(usher.world, &usher.view, POLL_ENDED_EARLY, &health);
        if (!health.is_healthy[0] || health.is_healthy[1] != cases[i].is_healthy || health.is_healthy[2])
            fail_msg("%s", cases[i].name);
    }
}

static void no_member_is_healthy_without_a_linearizable_read(void **state)
{
    struct quorum_health health;

    (void)state;
    response.answers = true, response.cluster = FAKE_CLUSTER, response.member = 2, response.leader = 1;
    usher.view.live = LIVE_NO_QUORUM;
    survey_health(usher.world, &usher.view, POLL_ENDED_EARLY, &health);
    assert_false(health.is_healthy[0] || health.is_healthy[1]);
}

/* The previous content of the record may be stale, and a pod with an empty volume would act on it. */
static void a_record_that_cannot_be_read_is_unknown(void **state)
{
    (void)state;
    observe_record(&usher);
    assert_int_equal(usher.record.state, RECORD_CLUSTER);
    assert_int_equal(usher.observed.record_unread_since_ms, -1);
    fake.record_is_unreadable = true;
    observe_record(&usher);
    assert_int_equal(usher.record.state, RECORD_UNREADABLE);
    assert_true(usher.observed.record_unread_since_ms >= 0);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(only_its_own_status_makes_a_member_healthy),
        TEST(no_member_is_healthy_without_a_linearizable_read),
        TEST(a_record_that_cannot_be_read_is_unknown),
    };
    return cmocka_run_group_tests_name("observe_members", tests, NULL, NULL);
}
