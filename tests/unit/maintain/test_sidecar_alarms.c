/* Alarms that came with a snapshot are cleared; all others are reported. */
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
#include "usher/member/entry_points.h"

enum { US = 1, GONE = 0xdead, QUOTA_BYTES = 1000 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct alarm_list disarmed;
static int64_t db_size_bytes;

static void disarm(void *self, const char *address, struct alarm alarm, struct deadline deadline,
                   struct etcd_answer *out)
{
    (void)self, (void)address, (void)deadline;
    *out = fake.answer;
    if (out->outcome == CALL_OK)
        disarmed.alarms[disarmed.count++] = alarm;
}

static void statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out, bool *known)
{
    (void)self, (void)addresses, (void)deadline;
    for (size_t i = 0; i < count; i++) {
        out[i] = (struct etcd_status){.db_size_bytes = db_size_bytes};
        known[i] = db_size_bytes > 0;
    }
}

static void read_member_flags(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                              struct member_settings *out)
{
    (void)self, (void)addresses, (void)deadline;
    for (size_t i = 0; i < count; i++)
        out[i].quota_bytes = QUOTA_BYTES;
}

static struct endpoint_view *own(void) { return &sidecar.usher.view.endpoints[0]; }

static void start_sidecar(bool is_bootstrapping)
{
    fake_world_sidecar(&fake, &sidecar);
    snprintf(own()->version, VERSION_BYTES, "3.6.0");
    snprintf(sidecar.usher.state_file.nonce, NONCE_BYTES, "nonce");
    sidecar.usher.state_file.was_voter = !is_bootstrapping;
    own()->no_space = (struct alarm_members){2, {{US}, {GONE}}};
    own()->corrupt = (struct alarm_members){1, {{0}}};
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 1);
    fake.world.maintenance.disarm_alarm = disarm;
    fake.members.read_statuses = statuses;
    fake.world.etcd.read_flags = read_member_flags;
    fake.has_own_list = true;
    fake.answer.outcome = CALL_OK;
    disarmed.count = 0;
    return 0;
}

static bool holds_readiness(void)
{
    fake_world_take(&sidecar, &task_inherited_alarms);
    return sidecar.report.may_have_inherited_alarms;
}

static void only_inherited_alarms_are_cleared_and_the_result_is_confirmed(void **state)
{
    (void)state;
    start_sidecar(true);
    assert_true(holds_readiness());
    assert_int_equal(disarmed.count, 2);
    assert_true(alarm_list_has(&disarmed, ALARM_NO_SPACE, (struct member_id){GONE}));
    assert_int_equal(alarm_list_count(&disarmed, ALARM_CORRUPT), 1);
    own()->no_space.count = 1;
    own()->corrupt.count = 0;
    assert_false(holds_readiness());
    own()->no_space.count = 2; /* a member of the new cluster raised it, and left */
    assert_false(holds_readiness());
    start_sidecar(false);
    assert_false(holds_readiness());
    assert_int_equal(disarmed.count, 2);
}

static void clearing_resumes_after_a_restart(void **state)
{
    (void)state;
    start_sidecar(true);
    fake.answer.outcome = CALL_UNKNOWN;
    assert_true(holds_readiness());
    fake.answer.outcome = CALL_OK;
    start_sidecar(false);
    sidecar.iteration.cluster.value++; /* the marker does not apply to another cluster */
    assert_false(holds_readiness());
    start_sidecar(false);
    assert_true(holds_readiness());
    assert_int_equal(disarmed.count, 2);
}

static void a_missing_status_or_member_list_clears_nothing(void **state)
{
    (void)state;
    start_sidecar(true);
    fake.has_own_list = false;
    assert_true(holds_readiness());
    *own() = (struct endpoint_view){0};
    assert_true(holds_readiness());
    assert_int_equal(disarmed.count, 0);
}

static void an_alarm_without_an_id_may_be_our_own_once_there_are_two_voters(void **state)
{
    (void)state;
    fake.view.list.count = 2;
    assert_false(alarm_is_inherited((struct alarm){ALARM_CORRUPT, {0}}, &fake.view.list));
    fake.view.list.count = 0;
    assert_false(alarm_is_inherited((struct alarm){ALARM_CORRUPT, {GONE}}, &fake.view.list));
}

static void the_remedy_depends_on_the_quota(void **state)
{
    static const struct {
        int64_t db_size_bytes;
        enum reason reason;
    } rows[] = {
        {QUOTA_BYTES, REASON_ALARM_NO_SPACE}, {QUOTA_BYTES / 4, REASON_ALARM_OUTDATED}, {0, REASON_ALARM_NO_SPACE}};

    (void)state;
    start_sidecar(false);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        db_size_bytes = rows[i].db_size_bytes;
        fake.jumped_ms += 60 * 1000;
        fake_world_take(&sidecar, &task_alarms);
        assert_non_null(strstr(sidecar.report.no_space_alarm->text, reason_remedy(rows[i].reason)));
        assert_non_null(strstr(sidecar.report.no_space_alarm->text, "member 1, dead (no longer in the cluster)"));
    }
}

static void alarms_are_reported_until_a_status_no_longer_lists_them(void **state)
{
    (void)state;
    start_sidecar(false);
    own()->corrupt.members[0].value = GONE;
    fake_world_take(&sidecar, &task_alarms);
    assert_non_null(strstr(sidecar.report.corrupt_alarm->text, "If the remaining members agree"));
    *own() = (struct endpoint_view){0};
    fake_world_take(&sidecar, &task_alarms);
    assert_int_equal(sidecar.report.status.alarms.count, 3);
    snprintf(own()->version, VERSION_BYTES, "3.6.0");
    fake_world_take(&sidecar, &task_alarms);
    assert_int_equal(sidecar.report.status.alarms.count, 0);
    assert_string_equal(sidecar.report.corrupt_alarm->text, "");
    assert_string_equal(sidecar.report.no_space_alarm->text, "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(only_inherited_alarms_are_cleared_and_the_result_is_confirmed),
        TEST(clearing_resumes_after_a_restart),
        TEST(a_missing_status_or_member_list_clears_nothing),
        TEST(an_alarm_without_an_id_may_be_our_own_once_there_are_two_voters),
        TEST(the_remedy_depends_on_the_quota),
        TEST(alarms_are_reported_until_a_status_no_longer_lists_them),
    };
    return cmocka_run_group_tests_name("sidecar_alarms", tests, NULL, NULL);
}
