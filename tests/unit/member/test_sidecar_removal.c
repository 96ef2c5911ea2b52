/* Tests how the leave task carries out a removal. We are etcd-0, and the StatefulSet now starts at a higher ordinal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

static struct fake_world fake;
static struct sidecar sidecar;
static int64_t timeout_ms; /* of the last removal call */

static void remove_member(void *self, const char *address, struct member_id id, struct deadline deadline,
                          struct etcd_answer *out)
{
    (void)self;
    (void)address;
    (void)id;
    fake.removals++;
    timeout_ms = deadline_left_ms(deadline);
    *out = fake.answer;
}

static void scale_down(const char *folder, size_t voters, int64_t start)
{
    fake_world_init(&fake, folder, voters);
    fake.destructive.remove = remove_member;
    fake.own_pod.is_deleted = true;
    fake.own_pod.deletion_grace_ms = 60000;
    fake.other_pod = (struct pod_facts){.answer = API_FOUND};
    fake.set.start = start;
    fake.set.replicas = (int64_t)voters - start;
    for (size_t i = 0; i < voters; i++)
        fake.view.endpoints[i].leader.value = voters;
    fake_world_sidecar(&fake, &sidecar);
}

static void iterate_after(int64_t ms)
{
    fake.jumped_ms += ms;
    sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
    fake_world_leave(&sidecar, LEAVE_ASKED_HOOK);
}

static void a_stuck_member_ahead_delays_the_removal_by_an_election_timeout(void **state)
{
    scale_down(*state, 3, 2);
    iterate_after(0);
    iterate_after(999);
    assert_int_equal(sidecar.report.leave, REASON_LEAVE_TURN);
    assert_int_equal(fake.removals, 0);
    iterate_after(1);
    assert_int_equal(fake.removals, 1);
}

/* Each iteration polls the member ahead, which is a risk for its etcd. */
static void the_wait_for_a_turn_lasts_until_the_member_list_changes(void **state)
{
    int64_t began_ms;

    scale_down(*state, 3, 2);
    fake.has_own_list = true;
    began_ms = fake.world.clock.now_ms(&fake);
    fake.view.list.count--;
    iterate_after(0);
    assert_int_equal(fake.world.clock.now_ms(&fake), began_ms);
    fake.view.list.count++;
    iterate_after(0);
    assert_true(fake.world.clock.now_ms(&fake) > began_ms);
    assert_int_equal(fake.removals, 0);
}

/* Otherwise all members would call at the moment at which etcd begins to allow removals. */
static void a_refusal_renews_the_wait_for_the_member_ahead(void **state)
{
    scale_down(*state, 3, 2);
    fake.answer = (struct etcd_answer){.outcome = CALL_REFUSED, .refusal = REFUSAL_UNHEALTHY_CLUSTER};
    iterate_after(0);
    iterate_after(1000);
    iterate_after(50);
    assert_int_equal(fake.removals, 1);
    iterate_after(1000);
    assert_int_equal(fake.removals, 2);
}

static void a_dropped_removal_is_repeated_soon_with_a_longer_timeout(void **state)
{
    scale_down(*state, 2, 1);
    fake.answer.outcome = CALL_UNKNOWN;
    iterate_after(0);
    assert_in_range(timeout_ms, 0, 1000);
    for (int i = 0; i < 3; i++)
        iterate_after(50);
    assert_int_equal(fake.removals, 4);
    assert_in_range(timeout_ms, 1001, 7000);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, scratch_make, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(a_stuck_member_ahead_delays_the_removal_by_an_election_timeout),
        TEST(a_refusal_renews_the_wait_for_the_member_ahead),
        TEST(the_wait_for_a_turn_lasts_until_the_member_list_changes),
        TEST(a_dropped_removal_is_repeated_soon_with_a_longer_timeout),
    };
    return cmocka_run_group_tests_name("sidecar_removal", tests, NULL, NULL);
}
