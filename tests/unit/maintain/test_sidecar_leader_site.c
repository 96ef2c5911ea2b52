/* --leader-side=ours in the sidecar: when it queries the other agents, and where it sends the leadership transfer. The
 * decision is tested in test_leader_site_decision.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/maintain/entry_points.h"

static struct fake_world fake;
static struct sidecar sidecar;
static unsigned queries;
static bool others_want_to_lead, others_are_unresponsive;
static char moved_at[URL_BYTES];
static uint64_t moved_to;

static void read_terminations(void *self, const struct member_list *list, struct deadline deadline,
                              struct agent_report out[MEMBERS_MAX])
{
    (void)self, (void)deadline;
    queries++;
    for (size_t i = 0; i < list->count; i++)
        out[i] = (struct agent_report){.responded = i == 0 || !others_are_unresponsive,
                                       .wants_to_lead = i == 0 || others_want_to_lead};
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

static void set_leader(uint64_t member)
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
    fake.members.read_reports = read_terminations;
    fake.world.etcd.move_leader = move_leader;
    fake.settings.wants_to_lead = true;
    queries = 0;
    others_want_to_lead = others_are_unresponsive = false;
    set_leader(2);
    return 0;
}

static void run_seconds(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        fake.jumped_ms += 1000;
        fake_world_take(&sidecar, &task_leader_site);
    }
}

static void the_transfer_is_sent_to_the_leader(void **state)
{
    (void)state;
    run_seconds(60);
    assert_int_equal(fake.moves + queries, 0);
    run_seconds(1);
    assert_int_equal(fake.moves, 1);
    assert_string_equal(moved_at, "http://1");
    assert_int_equal(moved_to, 1);
    run_seconds(9 * 60); /* the transfer had no effect, and is not retried at once */
    assert_int_equal(fake.moves, 1);
    run_seconds(2 * 60);
    assert_int_equal(fake.moves, 2);
}

static void no_agent_is_queried_if_no_transfer_is_needed(void **state)
{
    (void)state;
    set_leader(1);
    run_seconds(600);
    fake.settings.wants_to_lead = false;
    set_leader(2);
    run_seconds(600);
    assert_int_equal(fake.moves + queries, 0);
}

static void another_site_that_wants_to_lead_is_queried_once(void **state)
{
    (void)state;
    others_want_to_lead = true;
    run_seconds(600);
    assert_int_equal(queries, 1);
    set_leader(3); /* each new leader is queried once */
    run_seconds(600);
    assert_int_equal(queries, 2);
    assert_int_equal(fake.moves, 0);
}

static void an_unresponsive_agent_prevents_the_transfer(void **state)
{
    (void)state;
    others_are_unresponsive = true;
    run_seconds(600);
    assert_int_equal(fake.moves, 0);
    others_are_unresponsive = false;
    run_seconds(20);
    assert_int_equal(fake.moves, 1);
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, set_up, scratch_remove)
int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(the_transfer_is_sent_to_the_leader),
        ROW(no_agent_is_queried_if_no_transfer_is_needed),
        ROW(another_site_that_wants_to_lead_is_queried_once),
        ROW(an_unresponsive_agent_prevents_the_transfer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
