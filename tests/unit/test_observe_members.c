/* Who counts as healthy is what the quorum rule stands on: only who says itself that it is this member, of this
 * cluster, and sees a leader. */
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
static struct usher usher;

/* What is said at the client URLs of the second member and of the third, who did not answer the look. */
static struct {
    bool answers;
    uint64_t cluster, member, leader;
} word;

static void statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out, bool *known)
{
    (void)self, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        bool is_second = strcmp(addresses[i], fake.view.list.members[1].client_urls.url[0]) == 0;
        known[i] = is_second && word.answers;
        out[i] = (struct etcd_status){.cluster = {word.cluster}, .member = {word.member}, .leader = {word.leader}};
    }
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.world.etcd.read_statuses = statuses;
    fake.view.endpoint_count = 1; /* the first alone answered the look */
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    usher.view = fake.view;
    return 0;
}

static void only_its_own_word_makes_a_member_healthy(void **state)
{
    static const struct {
        const char *name;
        bool answers;
        uint64_t cluster, member, leader;
        bool is_healthy;
    } cases[] = {
        {"it answers as itself", true, FAKE_CLUSTER, 2, 1, true},
        {"it keeps silent", false, FAKE_CLUSTER, 2, 1, false},
        {"another member answers there", true, FAKE_CLUSTER, 3, 1, false},
        {"another cluster's", true, 0xbad, 2, 1, false},
        {"it sees no leader", true, FAKE_CLUSTER, 2, 0, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct quorum_health health;
        word.answers = cases[i].answers, word.cluster = cases[i].cluster, word.member = cases[i].member,
        word.leader = cases[i].leader;
        observe_health(&usher, &health);
        if (!health.is_healthy[0] || health.is_healthy[1] != cases[i].is_healthy || health.is_healthy[2])
            fail_msg("%s", cases[i].name);
    }
}

static void without_a_barrier_read_nobody_is(void **state)
{
    struct quorum_health health;

    (void)state;
    word.answers = true, word.cluster = FAKE_CLUSTER, word.member = 2, word.leader = 1;
    usher.view.live = LIVE_NO_QUORUM;
    observe_health(&usher, &health);
    assert_false(health.is_healthy[0] || health.is_healthy[1]);
}

/* What the record said before may be old by now, and an empty volume would act on it. */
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
        TEST(only_its_own_word_makes_a_member_healthy),
        TEST(without_a_barrier_read_nobody_is),
        TEST(a_record_that_cannot_be_read_is_unknown),
    };
    return cmocka_run_group_tests_name("observe_members", tests, NULL, NULL);
}
