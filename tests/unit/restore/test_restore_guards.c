/* The guards of `etcd-usher restore`, one fact at a time. test_restore_decision.c starts from the agents' answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "member_builder.h"
#include "restore/rules/restore_decision.h"
#include "restore_scene.h"

static struct bench *bench;
static struct restore_facts facts;
static struct member_facts *const pods = facts.members.of;
static struct restore_request request;

/* An outage. Every agent answers: pod-0 has data and the staged snapshot, and the two others have empty volumes. */
static int set_up(void **state)
{
    (void)state;
    bench = scene_new();
    facts = (struct restore_facts){.mode = RESTORE_FROM_SNAPSHOT,
                                   .local = &bench->facts,
                                   .is_staged = true,
                                   .is_wait_over = true,
                                   .chosen = {.name = "s3://backups/west/two.db", .revision = SCENE_REVISION}};
    for (size_t i = 0; i < 3; i++) {
        ADD_MEMBER(&facts.members.list, .name = FORMATTED("pod-%zu", i));
        pods[i] = (struct member_facts){
            .is_ours = true, .presence = PRESENCE_AGENT, .is_empty = i > 0, .applied_index = i > 0 ? 0 : 60};
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(bench);
    return 0;
}

static void add_other_site(enum member_presence presence)
{
    ADD_MEMBER(&facts.members.list, .name = "east");
    pods[3] = (struct member_facts){.presence = presence};
}

static void check(struct restore_decision decision, enum restore_step step, enum reason reason, const char *slot)
{
    assert_string_equal(reason_name(decision.reason), reason_name(reason));
    assert_int_equal(decision.step, step);
    assert_string_equal(decision.slot != NULL ? decision.slot : "", slot);
}

#define PASSES STEP_REQUEST, REASON_RESTORE_CHECKED, ""
#define FOLLOWS STEP_FOLLOW, REASON_RESTORE_IN_PROGRESS, ""
#define CONFLICTS STEP_REFUSE, REASON_RESTORE_IN_PROGRESS, ""

static void an_unknown_mode_or_record_is_refused(void **state)
{
    (void)state;
    facts.mode = RESTORE_MODE_UNKNOWN;
    check(restore_decide(&facts), STEP_REFUSE, REASON_RECORD_NOT_READABLE, "");
    facts.mode = RESTORE_FROM_SNAPSHOT;
    bench->record.state = RECORD_UNKNOWN;
    check(restore_decide(&facts), STEP_REFUSE, REASON_RECORD_NOT_READABLE, "");
    bench->record.state = RECORD_UNREADABLE;
    check(restore_decide_cancel(&facts), STEP_REFUSE, REASON_RECORD_NOT_READABLE, "");
}

static void a_pending_request_is_followed_only_in_its_own_mode(void **state)
{
    (void)state;
    scene_request(bench, "pod-2");
    pods[2].presence = PRESENCE_UNRESPONSIVE; /* without --gone, that does not end its request */
    check(restore_decide(&facts), FOLLOWS);
    facts.mode = RESTORE_BY_JOINING;
    check(restore_decide(&facts), CONFLICTS);
    facts.mode = RESTORE_FROM_VOLUME;
    bench_set(bench->record.restore.location, LOCATION_TEXT_BYTES, "volume:pod-2");
    check(restore_decide(&facts), FOLLOWS);
    bench->record.restore.slot[0] = '\0'; /* a request to join */
    check(restore_decide(&facts), CONFLICTS);
    facts.mode = RESTORE_FROM_SNAPSHOT;
    check(restore_decide(&facts), CONFLICTS);
    facts.mode = RESTORE_BY_JOINING;
    check(restore_decide(&facts), FOLLOWS);
}

static void an_absolute_path_is_in_no_folder_unless_one_is_given(void **state)
{
    (void)state;
    scene_request(bench, "pod-0");
    bench->facts.snapshot.sha256[0] = '0';
    bench_set(bench->record.restore.location, LOCATION_TEXT_BYTES, "/b/one.db");
    facts.folder = "";
    check(restore_decide(&facts), CONFLICTS);
    facts.folder = "/b";
    check(restore_decide(&facts), FOLLOWS);
}

static void the_claimant_stages_the_file_to_compare_it(void **state)
{
    (void)state;
    scene_begin(bench, "pod-0");
    facts.has_request_file = true;
    facts.is_staged = false;
    check(restore_decide(&facts), STEP_STAGE, REASON_RESTORE_IN_PROGRESS, "");
}

static void an_unlisted_claimant_is_not_gone(void **state)
{
    (void)state;
    scene_begin(bench, "pod-2");
    pods[2].is_gone = true;
    facts.members.list.count = 2;
    check(restore_decide(&facts), STEP_ELSEWHERE, REASON_RESTORE_IN_PROGRESS, "pod-2");
}

static void a_finished_restore_is_repeated_only_on_request(void **state)
{
    (void)state;
    scene_restored(bench, 3);
    facts.live_revision = SCENE_REVISION;
    check(restore_decide(&facts), FOLLOWS); /* the same file under another name */
    facts.folder = "s3://backups/west";
    bench->record.slots[0].id.value = 0;
    facts.is_request_recent = true;
    check(restore_decide(&facts), FOLLOWS);
    assert_true(set_record_note_verified(&bench->record));
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESTORE_REPEATED, "");
    facts.folder = NULL;
    facts.mode = RESTORE_BY_JOINING;
    bench->record.restore.slot[0] = '\0';
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESTORE_REPEATED, "");
}

static void no_member_of_an_abandoned_cluster_blocks_a_new_restore(void **state)
{
    (void)state;
    scene_begin(bench, "pod-0");
    pods[1].is_empty = false;
    for (int presence = PRESENCE_UNRESPONSIVE; presence <= PRESENCE_STOPPED; presence++) {
        pods[1].presence = (enum member_presence)presence;
        check(restore_decide(&facts), PASSES);
        restore_request_of(&facts, SCENE_BUMP, &request);
        assert_int_equal(request.members[1].is_lost, presence == PRESENCE_DOWN);
    }
    facts.mode = RESTORE_FROM_VOLUME;
    facts.volumes.has_two_clusters = true;
    check(restore_decide(&facts), PASSES);
}

static void an_etcd_without_an_agent_at_another_site_must_be_stopped(void **state)
{
    (void)state;
    add_other_site(PRESENCE_NO_REQUESTS);
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESTORE_SITE_RUNS, "east");
    pods[3].presence = PRESENCE_ETCD_ONLY;
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESTORE_SITE_RUNS, "east");
    pods[3].is_gone = true; /* the user is mistaken */
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESTORE_SITE_RUNS, "east");
}

static void joining_ignores_other_sites_and_unread_volumes(void **state)
{
    (void)state;
    facts.mode = RESTORE_BY_JOINING;
    add_other_site(PRESENCE_UNRESPONSIVE);
    pods[0].applied_index = 0;
    facts.members.may_lack_pods = true;
    check(restore_decide(&facts), PASSES);
    restore_request_of(&facts, SCENE_BUMP, &request);
    assert_true(request.slot[0] == '\0' && request.member_count == 3 && request.min_revision == 0);
}

static void every_volume_needs_space_for_the_snapshot(void **state)
{
    (void)state;
    bench->facts.has_wal_dir = true;
    pods[0].abilities.has_free_bytes = true;
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESTORE_NO_SPACE, "pod-0");
    pods[0].abilities.free_bytes = SCENE_BYTES - 1;
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESTORE_NO_SPACE, "pod-0");
    pods[0].abilities.free_bytes = SCENE_BYTES;
    check(restore_decide(&facts), PASSES);
}

static void an_endpoint_of_a_replaced_cluster_is_not_foreign(void **state)
{
    (void)state;
    bench->view.endpoint_count = 1;
    bench->view.endpoints[0] = (struct endpoint_view){.address = "http://old:2379", .cluster = {0xc9}};
    check(restore_decide(&facts), STEP_REFUSE, REASON_CLUSTERS_DISAGREE, "http://old:2379");
    bench->record.replaced[bench->record.replaced_count++].value = 0xc9;
    check(restore_decide(&facts), PASSES);
}

static void a_rescue_takes_the_newest_volume_and_prefers_the_local_one(void **state)
{
    static const struct {
        uint64_t applied[3];
        const char *slot;
    } rows[] = {
        {{1, 0, 0}, "pod-0"}, {{9, 5, 7}, "pod-0"}, {{5, 7, 9}, "pod-2"}, {{9, 5, 9}, "pod-0"}, {{9, 9, 9}, "pod-1"}};

    (void)state;
    facts.mode = RESTORE_FROM_VOLUME;
    facts.is_staged = false;
    bench_set(bench->facts.settings.slot_name, NAME_BYTES, "pod-1");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t k = 0; k < 3; k++)
            pods[k].applied_index = rows[i].applied[k];
        check(restore_decide(&facts), strcmp(rows[i].slot, "pod-1") == 0 ? STEP_STAGE : STEP_ELSEWHERE,
              REASON_RESCUE_NEWEST, rows[i].slot);
    }
    facts.live_revision = 1;
    check(restore_decide(&facts), STEP_REFUSE, REASON_RESCUE_NOT_NEEDED, "");
}

static void only_another_site_can_prevent_the_cancellation_of_a_join(void **state)
{
    (void)state;
    scene_request(bench, "pod-0");
    add_other_site(PRESENCE_UNRESPONSIVE);
    check(restore_decide_cancel(&facts), STEP_DONE, REASON_RESTORE_WITHDRAWN, "");
    bench->record.restore.slot[0] = '\0';
    check(restore_decide_cancel(&facts), STEP_REFUSE, REASON_RESTORE_UNREACHABLE, "");
    pods[3] = (struct member_facts){.presence = PRESENCE_AGENT, .is_started = true};
    pods[0].presence = PRESENCE_UNRESPONSIVE;
    check(restore_decide_cancel(&facts), STEP_DONE, REASON_RESTORE_WITHDRAWN, "");
    assert_true(set_record_withdraw_restore(&bench->record, "cancelled"));
    facts.members.is_replaced_elsewhere = true;
    check(restore_decide_cancel(&facts), STEP_DONE, REASON_RESTORE_WITHDRAWN, "");
}

static void the_request_starts_above_the_snapshot(void **state)
{
    (void)state;
    restore_request_of(&facts, 1000, &request);
    assert_int_equal(request.min_revision, 1050);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_unknown_mode_or_record_is_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_pending_request_is_followed_only_in_its_own_mode, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_absolute_path_is_in_no_folder_unless_one_is_given, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_claimant_stages_the_file_to_compare_it, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_unlisted_claimant_is_not_gone, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_finished_restore_is_repeated_only_on_request, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_member_of_an_abandoned_cluster_blocks_a_new_restore, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_etcd_without_an_agent_at_another_site_must_be_stopped, set_up, tear_down),
        cmocka_unit_test_setup_teardown(joining_ignores_other_sites_and_unread_volumes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(every_volume_needs_space_for_the_snapshot, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_endpoint_of_a_replaced_cluster_is_not_foreign, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_rescue_takes_the_newest_volume_and_prefers_the_local_one, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_another_site_can_prevent_the_cancellation_of_a_join, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_request_starts_above_the_snapshot, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
