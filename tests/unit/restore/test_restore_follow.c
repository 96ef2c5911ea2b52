/* How `etcd-usher restore` follows its request, up to the verified result. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "restore/rules/restore_decision.h"
#include "restore_scene.h"
#include "stubs/stub_world.h"

static struct bench *bench;
static struct restore_progress progress;

static int set_up(void **state)
{
    (void)state;
    bench = scene_new();
    progress = (struct restore_progress){.raises_revisions = true, .accepts_writes = TRI_YES};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(bench);
    return 0;
}

static struct restore_decision follow(void)
{
    progress.record = &bench->record;
    progress.view = &bench->view;
    progress.health = stub_health_in_view(&bench->view);
    return restore_follow(&progress);
}

static void a_request_is_followed(void **state)
{
    (void)state;
    assert_true(follow().step == STEP_FAIL && follow().reason == REASON_RESTORE_NOT_REQUESTED);
    scene_request(bench, "");
    assert_true(follow().step == STEP_WAIT && strcmp(follow().slot, "pod-0") == 0);
    scene_stop_all(bench);
    assert_int_equal(follow().step, STEP_PAUSE);
    assert_true(set_record_withdraw_restore(&bench->record, "cancelled"));
    assert_true(follow().step == STEP_FAIL && follow().reason == REASON_RESTORE_WITHDRAWN);
    scene_begin(bench, "pod-1");
    assert_true(follow().step == STEP_WAIT && strcmp(follow().slot, "pod-1") == 0);
    bench->record.state = RECORD_UNREADABLE;
    assert_true(follow().step == STEP_WAIT && follow().reason == REASON_RECORD_NOT_READABLE);
}

static void success_is_verified(void **state)
{
    (void)state;
    scene_restored(bench, 2);
    assert_true(follow().step == STEP_WAIT && strcmp(follow().slot, "pod-2") == 0);
    progress.is_unwanted[2] = true;
    assert_int_equal(follow().step, STEP_DONE);
    bench->view.list.members[1].is_learner = true;
    assert_string_equal(follow().slot, "pod-1");
    assert_true(set_record_note_lost(&bench->record, "pod-1") && follow().step == STEP_DONE);
    progress.accepts_writes = TRI_UNKNOWN;
    assert_int_equal(follow().step, STEP_PROBE);
    progress.accepts_writes = TRI_NO;
    assert_int_equal(follow().step, STEP_WAIT);
    progress.accepts_writes = TRI_YES;
    bench->view.endpoints[0].revision = bench->view.endpoints[1].revision = SCENE_REVISION + SCENE_BUMP - 1;
    assert_true(follow().step == STEP_FAIL && follow().reason == REASON_RESTORE_REVISION_LOW);
    bench_set(bench->view.endpoints[0].version, VERSION_BYTES, "3.4.23"); /* it cannot raise revisions */
    assert_int_equal(follow().step, STEP_DONE);
    bench->view.cluster.value = BENCH_CLUSTER; /* the old cluster answers */
    assert_int_equal(follow().step, STEP_WAIT);
}

static void an_unread_record_is_waited_for(void **state)
{
    (void)state;
    assert_int_equal(restore_follow(&(struct restore_progress){0}).step, STEP_WAIT);
    bench->record.state = RECORD_UNKNOWN;
    assert_true(follow().step == STEP_WAIT && follow().reason == REASON_RECORD_NOT_READABLE);
}

static void a_stopped_set_waits_for_its_own_bootstrap_member(void **state)
{
    (void)state;
    scene_request(bench, "pod-1");
    scene_stop_all(bench);
    assert_true(follow().step == STEP_WAIT && follow().reason == REASON_RESTORE_STOPPING);
    assert_string_equal(follow().slot, "pod-1");
}

static void a_verified_restore_stays_complete(void **state)
{
    (void)state;
    scene_restored(bench, 3);
    bench->view.list.members[0].is_learner = true;
    assert_true(follow().step == STEP_WAIT && strcmp(follow().slot, "pod-0") == 0);
    assert_true(set_record_note_verified(&bench->record));
    assert_int_equal(follow().step, STEP_DONE);
    bench->view.live = LIVE_NO_QUORUM;
    assert_int_equal(follow().step, STEP_WAIT);
}

static void raised_revisions_are_expected_from_etcd_3_5_10(void **state)
{
    (void)state;
    scene_restored(bench, 3);
    for (size_t i = 0; i < 3; i++)
        bench->view.endpoints[i].revision = SCENE_REVISION;
    bench_set(bench->view.endpoints[0].version, VERSION_BYTES, "3.5.9");
    assert_int_equal(follow().step, STEP_DONE);
    bench_set(bench->view.endpoints[0].version, VERSION_BYTES, "3.5.10");
    assert_int_equal(follow().step, STEP_FAIL);
}

static void a_member_that_cannot_join_ends_the_wait(void **state)
{
    static struct volume_report report = {.waits_for = REASON_ETCD_CANNOT_START, .replaced = {{BENCH_CLUSTER}}};

    (void)state;
    scene_restored(bench, 2);
    progress.reports[2] = &report;
    assert_int_equal(follow().step, STEP_WAIT); /* the report is from before the restore */
    report.replaced_count = 1;
    assert_true(follow().step == STEP_FAIL && follow().reason == REASON_RESTORE_CANNOT_JOIN);
    assert_string_equal(follow().slot, "pod-2");
    report.waits_for = REASON_LEARNER_BEFORE_US;
    assert_int_equal(follow().step, STEP_WAIT);
    report.abilities.is_writable = TRI_NO;
    assert_int_equal(follow().step, STEP_FAIL);
    report.abilities.is_writable = TRI_YES;
    report.is_refused = true;
    assert_int_equal(follow().step, STEP_FAIL);
    bench->view.list.members[1].is_learner = true;
    assert_true(follow().step == STEP_WAIT && strcmp(follow().slot, "pod-1") == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_request_is_followed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_member_that_cannot_join_ends_the_wait, set_up, tear_down),
        cmocka_unit_test_setup_teardown(success_is_verified, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_unread_record_is_waited_for, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_stopped_set_waits_for_its_own_bootstrap_member, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_verified_restore_stays_complete, set_up, tear_down),
        cmocka_unit_test_setup_teardown(raised_revisions_are_expected_from_etcd_3_5_10, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
