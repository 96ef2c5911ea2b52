/* Tests the evidence that a leaving member needs before it first removes a dead member that was scaled down. */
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
    facts.cluster.health = stub_health_in_view(&fake.view);
    return 0;
}

static enum leave_action decide(enum api_answer answer, bool is_deleted, enum peer_connectivity connectivity)
{
    const struct pod_facts pod = {.answer = answer, .is_deleted = is_deleted};
    return leave_decide_dead(&facts, dead, &pod, connectivity).action;
}

static void removal_requires_a_deleted_pod_and_no_peer_connection(void **state)
{
    (void)state;
    assert_int_equal(decide(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_REMOVE_DEAD);
    assert_int_equal(decide(API_FOUND, true, CONNECTIVITY_DISCONNECTED), LEAVE_REMOVE_DEAD);
    assert_int_equal(decide(API_NOT_FOUND, false, CONNECTIVITY_UNKNOWN), LEAVE_WAIT);
    assert_int_equal(decide(API_NOT_FOUND, false, CONNECTIVITY_CONNECTED),
                     LEAVE_ACTION_UNKNOWN); /* the member is alive, so the agent does not wait */
    assert_int_equal(decide(API_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_ACTION_UNKNOWN);
    assert_int_equal(decide(API_UNKNOWN, false, CONNECTIVITY_DISCONNECTED), LEAVE_ACTION_UNKNOWN);
}

static void removal_requires_a_fresh_list_before_the_deadline(void **state)
{
    (void)state;
    facts.list_age_ms = LEAVE_LIST_FRESH_MS + 1;
    assert_int_equal(decide(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_WAIT);
    facts.list_age_ms = 3000;
    assert_int_equal(decide(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_REMOVE_DEAD);
    facts.is_deadline_over = true;
    assert_int_equal(decide(API_NOT_FOUND, false, CONNECTIVITY_DISCONNECTED), LEAVE_ACTION_UNKNOWN);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(removal_requires_a_deleted_pod_and_no_peer_connection, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(removal_requires_a_fresh_list_before_the_deadline, set_up, scratch_remove),
    };
    return cmocka_run_group_tests_name("leave_dead", tests, NULL, NULL);
}
