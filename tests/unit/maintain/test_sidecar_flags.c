/* After a join, the sidecar reports once which flags of its etcd differ from those of the other members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/maintain/entry_points.h"

static struct fake_world fake;
static struct sidecar sidecar;
static const char *ours, *theirs; /* command lines; NULL = not reported */
static unsigned calls;

static void read_member_flags(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                              struct member_settings *out)
{
    (void)self, (void)addresses, (void)deadline;
    assert_int_equal(count, 3); /* includes our own etcd, at its local endpoint */
    calls++;
    for (size_t i = 0; i < count; i++) {
        const char *text = i == 0 ? ours : theirs;
        out[i] = (struct member_settings){.flags.is_whole = text != NULL};
        etcd_flags_parse_command_line(&out[i].flags, text != NULL ? text : "");
        out[i].quota_bytes = etcd_flags_quota(&out[i].flags);
    }
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.world.etcd.read_flags = read_member_flags;
    ours = theirs = "--heartbeat-interval=100";
    calls = 0;
    return 0;
}

static void run_as(enum membership membership, unsigned count)
{
    sidecar.iteration.membership = membership;
    sidecar.iteration.was_learner |= membership == MEMBERSHIP_LEARNER;
    for (unsigned i = 0; i < count; i++) {
        fake_world_take(&sidecar, &task_flags);
        fake.jumped_ms += 60 * 1000;
    }
}

static void a_difference_is_reported_once(void **state)
{
    (void)state;
    theirs = "--heartbeat-interval=150 --quota-backend-bytes=4294967296";
    run_as(MEMBERSHIP_LEARNER, 3);
    assert_int_equal(calls, 0); /* a learner does not compare flags */
    run_as(MEMBERSHIP_VOTER, 3);
    assert_int_equal(calls, 1);
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "FlagsDiffer");
    assert_non_null(strstr(fake.last_event_text, " has --heartbeat-interval=150, but this member has 100; "));
    assert_non_null(
        strstr(fake.last_event_text, " has --quota-backend-bytes=4294967296, but this member has 2147483648. Next: "));
}

static void equal_flags_cause_no_event(void **state)
{
    (void)state;
    run_as(MEMBERSHIP_LEARNER, 1);
    run_as(MEMBERSHIP_VOTER, 3);
    assert_int_equal(calls, 1);
    theirs = NULL; /* unreported flags cause no event either */
    fake_world_sidecar(&fake, &sidecar);
    run_as(MEMBERSHIP_LEARNER, 1);
    run_as(MEMBERSHIP_VOTER, 3);
    assert_int_equal(calls, 4);
    assert_int_equal(fake.events, 0);
}

static void a_promotion_before_the_first_run_is_a_join(void **state)
{
    (void)state;
    theirs = "--heartbeat-interval=150";
    run_as(MEMBERSHIP_LEARNER, 0); /* the loop skips optional tasks while a promotion is near */
    run_as(MEMBERSHIP_VOTER, 3);
    assert_int_equal(fake.events, 1);
}

static void a_member_that_did_not_respond_is_asked_again(void **state)
{
    (void)state;
    theirs = NULL;
    run_as(MEMBERSHIP_LEARNER, 1);
    run_as(MEMBERSHIP_VOTER, 1);
    theirs = "--heartbeat-interval=150";
    run_as(MEMBERSHIP_VOTER, 3);
    assert_int_equal(calls, 2);
    assert_int_equal(fake.events, 1);
}

static void reading_our_own_flags_is_tried_five_times(void **state)
{
    (void)state;
    ours = NULL;
    run_as(MEMBERSHIP_LEARNER, 1);
    run_as(MEMBERSHIP_VOTER, 20);
    assert_int_equal(calls, 5);
}

static void a_restart_compares_nothing(void **state)
{
    (void)state;
    theirs = "--heartbeat-interval=150"; /* as during a rolling update */
    run_as(MEMBERSHIP_VOTER, 3);
    assert_int_equal(calls, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_difference_is_reported_once),
        TEST(equal_flags_cause_no_event),
        TEST(a_promotion_before_the_first_run_is_a_join),
        TEST(a_member_that_did_not_respond_is_asked_again),
        TEST(reading_our_own_flags_is_tried_five_times),
        TEST(a_restart_compares_nothing),
    };
    return cmocka_run_group_tests_name("sidecar_flags", tests, NULL, NULL);
}
