/* --leader-side=ours in the sidecar: whom it asks, when, and at whose door the leadership is fetched. What it decides:
 * test_lead_decision.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

static struct fake_world fake;
static struct sidecar sidecar;
static unsigned asked;
static bool they_want_it, they_are_silent;
static char moved_at[URL_BYTES];
static uint64_t moved_to;

static void read_terminations(void *self, const struct member_list *list, struct deadline deadline,
                              struct termination_report out[MEMBERS_MAX])
{
    (void)self, (void)deadline;
    asked++;
    for (size_t i = 0; i < list->count; i++)
        out[i] = (struct termination_report){.was_heard = i == 0 || !they_are_silent,
                                             .wants_to_lead = i == 0 || they_want_it};
}

static void move_leader(void *self, const char *address, struct member_id to, struct deadline deadline,
                        struct etcd_answer *out)
{
    (void)self, (void)deadline;
    snprintf(moved_at, sizeof moved_at, "%s", address);
    moved_to = to.value;
    fake.moves++;
    *out = fake.answer;
}

static void leads(uint64_t member)
{
    for (size_t i = 0; i < 3; i++)
        fake.view.endpoints[i].leader.value = sidecar.usher.view.endpoints[i].leader.value = member;
    sidecar.iteration.own.leader.value = member;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.world.agents.read_terminations = read_terminations;
    fake.world.etcd.move_leader = move_leader;
    fake.settings.wants_to_lead = true;
    asked = 0;
    they_want_it = they_are_silent = false;
    leads(2);
    return 0;
}

static void seconds_pass(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        fake.jumped_ms += 1000;
        fake_world_take(&sidecar, &task_leader_site);
    }
}

static void it_is_fetched_from_who_leads(void **state)
{
    (void)state;
    seconds_pass(60);
    assert_int_equal(fake.moves + asked, 0);
    seconds_pass(1);
    assert_int_equal(fake.moves, 1);
    assert_string_equal(moved_at, "http://1");
    assert_int_equal(moved_to, 1);
    seconds_pass(9 * 60); /* it did not come: not again and again */
    assert_int_equal(fake.moves, 1);
    seconds_pass(2 * 60);
    assert_int_equal(fake.moves, 2);
}

static void nobody_is_asked_while_all_is_as_it_should_be(void **state)
{
    (void)state;
    leads(1);
    seconds_pass(600);
    fake.settings.wants_to_lead = false;
    leads(2);
    seconds_pass(600);
    assert_int_equal(fake.moves + asked, 0);
}

static void another_side_that_wants_it_is_asked_once(void **state)
{
    (void)state;
    they_want_it = true;
    seconds_pass(600);
    assert_int_equal(asked, 1);
    leads(3); /* and each other one, too */
    seconds_pass(600);
    assert_int_equal(asked, 2);
    assert_int_equal(fake.moves, 0);
}

static void silence_is_no_leave(void **state)
{
    (void)state;
    they_are_silent = true;
    seconds_pass(600);
    assert_int_equal(fake.moves, 0);
    they_are_silent = false;
    seconds_pass(20);
    assert_int_equal(fake.moves, 1);
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, set_up, scratch_remove)
int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(it_is_fetched_from_who_leads),
        ROW(nobody_is_asked_while_all_is_as_it_should_be),
        ROW(another_side_that_wants_it_is_asked_once),
        ROW(silence_is_no_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
