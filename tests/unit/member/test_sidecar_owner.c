/* Reading a set record that may be another's, and the sidecar's task that deals with it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/cluster/record_owner.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"

static struct fake_world fake;
static struct sidecar sidecar;

static void store_owner(const char *owner)
{
    snprintf(fake.record.ownership.owner, OWNER_BYTES, "%s", owner);
    observe_record(&sidecar.usher);
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    snprintf(fake.settings.set_record, sizeof fake.settings.set_record, "configmap:state");
    snprintf(fake.settings.join.slot_name, NAME_BYTES, "etcd-0");
    snprintf(fake.record.ownership.place, PLACE_BYTES, "prod/cm1");
    fake.set = (struct stateful_set_facts){.answer = API_FOUND, .uid = "set1"};
    return 0;
}

static void the_stateful_set_is_read_only_if_the_config_map_is_not_named(void **state)
{
    (void)state;
    store_owner("prod/cm1");
    assert_int_equal(fake.set_reads, 0);
    store_owner("prod/cm0/set1");
    assert_int_equal(fake.set_reads, 1);
    assert_int_equal(sidecar.usher.record.state, RECORD_CLUSTER);
}

static void a_silent_api_server_neither_proves_nor_lifts_a_refusal(void **state)
{
    const struct set_record *record = &sidecar.usher.record;

    (void)state;
    fake.set.answer = API_UNKNOWN;
    store_owner("prod/cm0/set1");
    assert_true(record->state == RECORD_UNREADABLE && record_owner_may_act(record));
    fake.set.is_forbidden = true;
    observe_record(&sidecar.usher);
    assert_false(record_owner_may_act(record));
    fake.record_is_unreadable = true;
    observe_record(&sidecar.usher);
    assert_false(record_owner_may_act(record));
    sidecar.usher.record.ownership.verdict = OWNERSHIP_PRESUMED;
    observe_record(&sidecar.usher);
    assert_true(record_owner_may_act(record));
}

static void a_second_read_does_not_fall_back_to_our_old_copy(void **state)
{
    (void)state;
    store_owner("prod/cm1");
    snprintf(fake.record.ownership.owner, OWNER_BYTES, "test/cm9");
    assert_false(observe_record_again(&sidecar.usher, sidecar.iteration.cluster));
    assert_false(record_owner_may_act(&sidecar.usher.record));
}

static void a_running_member_warns_once_stays_and_recovers(void **state)
{
    (void)state;
    store_owner("test/cm9");
    fake_world_take(&sidecar, &task_owner);
    sidecar.iteration.asked = LEAVE_ASKED_ADMIN;
    fake_world_take(&sidecar, &task_owner);
    assert_int_equal(fake.events, 1);
    assert_int_equal(fake.verdict, REASON_FOREIGN_RECORD);
    assert_non_null(strstr(sidecar.last.message.text, "-n prod patch configmap state"));
    assert_non_null(strstr(sidecar.last.message.text, "{permit: forget=c1}"));
    assert_non_null(strstr(sidecar.last.message.text, "{owner: prod/cm1}"));
    sidecar.iteration.asked = LEAVE_NOT_ASKED;
    snprintf(fake.record.ownership.owner, OWNER_BYTES, "prod/cm1");
    fake_clock_advance(5000);
    fake_world_take(&sidecar, &task_owner);
    assert_true(record_owner_may_act(&sidecar.usher.record));
    assert_int_not_equal(sidecar.last.reason, REASON_FOREIGN_RECORD);
}

static void a_new_stateful_set_uid_reaches_the_record(void **state)
{
    (void)state;
    store_owner("prod/cm1/set0");
    sidecar.iteration.record_again_at_ms = INT64_MAX;
    fake_world_take(&sidecar, &task_owner);
    assert_int_equal(sidecar.iteration.record_again_at_ms, 0);
    observe_record(&sidecar.usher);
    assert_string_equal(sidecar.usher.record.ownership.owner, "prod/cm1/set1");
    fake_clock_advance(4 * 60 * 1000LL);
    fake_world_take(&sidecar, &task_owner);
    assert_int_equal(fake.set_reads, 1);
    sidecar.iteration.record_again_at_ms = INT64_MAX;
    fake_clock_advance(60 * 1000LL);
    fake_world_take(&sidecar, &task_owner);
    assert_true(fake.set_reads == 2 && sidecar.iteration.record_again_at_ms == INT64_MAX);
}

static void a_copied_volume_remembers_the_refusal(void **state)
{
    struct usher *usher = &sidecar.usher;
    struct state_file stored = {.slot = "etcd-0", .pod_namespace = "test"};
    struct join_decision refusal = {.action = JOIN_REFUSE, .reason = REASON_FOREIGN_SLOT};
    struct usher_error err = {0};
    int64_t again_in_ms;

    (void)state;
    snprintf(fake.settings.pod_namespace, NAME_BYTES, "prod");
    assert_true(state_file_write(fake.settings.data_dir, &stored, &err));
    observe_state_file(usher);
    usher->facts.wal.state = WAL_IDS;
    assert_int_equal(apply_join(usher, &refusal, &again_in_ms, &err), APPLY_DONE);
    assert_false(usher->state_file.is_stopped_for_restore);
    refusal.reason = REASON_FOREIGN_RECORD;
    assert_int_equal(apply_join(usher, &refusal, &again_in_ms, &err), APPLY_DONE);
    assert_int_equal(state_file_read(fake.settings.data_dir, &stored, &err), STATE_FILE_READ);
    assert_true(stored.is_stopped_for_restore);
    assert_string_equal(stored.pod_namespace, "test");
}

static enum ownership verdict_with_volume_from(const char *pod_namespace)
{
    struct state_file stored = {.slot = "etcd-0"};
    struct usher_error err = {0};

    snprintf(stored.pod_namespace, sizeof stored.pod_namespace, "%s", pod_namespace);
    assert_true(state_file_write(fake.settings.data_dir, &stored, &err));
    sidecar.usher.record = (struct set_record){0};
    store_owner("");
    return sidecar.usher.record.ownership.verdict;
}

/* Older agents name no owner in the record, and no namespace on the volume. */
static void data_from_another_namespace_does_not_show_that_a_record_is_ours(void **state)
{
    (void)state;
    snprintf(fake.settings.pod_namespace, NAME_BYTES, "prod");
    scratch_lay_member(fake.settings.data_dir);
    observe_disk(&sidecar.usher);
    fake.record.cluster = sidecar.usher.facts.wal.cluster;
    fake.record.slot_count = 1;
    fake.record.slots[0].id = sidecar.usher.facts.wal.member;
    assert_int_equal(verdict_with_volume_from("prod"), OWNERSHIP_PRESUMED);
    assert_int_equal(verdict_with_volume_from(""), OWNERSHIP_PRESUMED);
    assert_int_equal(verdict_with_volume_from("test"), OWNERSHIP_UNPROVEN);
    assert_int_equal(sidecar.usher.observed.record_problem.exit, USHER_EXIT_REFUSED);
    assert_string_not_equal(sidecar.usher.observed.record_problem.text, "");
}

static void a_discarded_record_keeps_only_its_owner(void **state)
{
    const struct set_record *record = &sidecar.usher.record;

    (void)state;
    store_owner("prod/cm1");
    assert_true(cluster_id_is_known(record->cluster));
    observe_discard_record(&sidecar.usher);
    assert_false(cluster_id_is_known(record->cluster));
    assert_int_equal(record->ownership.verdict, OWNERSHIP_OURS);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_stateful_set_is_read_only_if_the_config_map_is_not_named),
        TEST(a_silent_api_server_neither_proves_nor_lifts_a_refusal),
        TEST(a_second_read_does_not_fall_back_to_our_old_copy),
        TEST(a_running_member_warns_once_stays_and_recovers),
        TEST(a_copied_volume_remembers_the_refusal),
        TEST(a_new_stateful_set_uid_reaches_the_record),
        TEST(data_from_another_namespace_does_not_show_that_a_record_is_ours),
        TEST(a_discarded_record_keeps_only_its_owner),
    };
    return cmocka_run_group_tests_name("sidecar_owner", tests, NULL, NULL);
}
