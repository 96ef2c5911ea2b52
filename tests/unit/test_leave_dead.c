/* A dead member whose seat is given up goes before us: what has to be shown of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

static struct fake_world fake;
static struct leave_facts facts;
static const struct member_id dead = {3};

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.view.endpoints[2] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE};
    facts = (struct leave_facts){.cluster.view = &fake.view, .cluster.cluster = {FAKE_CLUSTER}, .cluster.ours = {1}};
    quorum_health_from_view(&fake.view, &facts.cluster.health);
    return 0;
}

static enum leave_action taken(enum api_answer answer, bool is_deleted, enum peer_connectivity gauge)
{
    const struct pod_facts pod = {.answer = answer, .is_deleted = is_deleted};
    return leave_decide_dead(&facts, dead, &pod, gauge).action;
}

static void only_who_is_shown_down_goes(void **state)
{
    (void)state;
    assert_int_equal(taken(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_REMOVE_DEAD);
    assert_int_equal(taken(API_FOUND, true, CONNECTIVITY_DISCONNECTED), LEAVE_REMOVE_DEAD);
    assert_int_equal(taken(API_NOT_FOUND, false, CONNECTIVITY_UNKNOWN), LEAVE_WAIT);
    assert_int_equal(taken(API_NOT_FOUND, false, CONNECTIVITY_CONNECTED),
                     LEAVE_ACTION_UNKNOWN); /* it lives: nobody waits for that */
    assert_int_equal(taken(API_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_ACTION_UNKNOWN);
    assert_int_equal(taken(API_UNKNOWN, false, CONNECTIVITY_DISCONNECTED), LEAVE_ACTION_UNKNOWN);
}

static void by_a_list_that_is_fresh_and_in_time(void **state)
{
    (void)state;
    facts.list_age_ms = LEAVE_LIST_FRESH_MS + 1;
    assert_int_equal(taken(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_WAIT);
    facts.list_age_ms = 3000;
    assert_int_equal(taken(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_REMOVE_DEAD);
    facts.is_deadline_over = true;
    assert_int_equal(taken(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_ACTION_UNKNOWN);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_who_is_shown_down_goes, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(by_a_list_that_is_fresh_and_in_time, set_up, scratch_remove),
    };
    return cmocka_run_group_tests_name("leave_dead", tests, NULL, NULL);
}
