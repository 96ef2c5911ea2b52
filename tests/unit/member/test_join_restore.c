/* Rows R0 to R10: what each member does for a restore request, and whether it can bootstrap from a snapshot. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "restore_scene.h"
#include "usher/member/join/facts_json.h"
#include "usher/member/restore/rules/restore_objection.h"

static struct bench *bench;

static void requested(void) { scene_request(bench, "pod-0"); }
static void requested_by_another(void) { scene_request(bench, "pod-1"); }
static void requested_to_join(void) { scene_request(bench, ""); }
static void begun(void) { scene_begin(bench, "pod-0"); }
static void begun_by_another(void) { scene_begin(bench, "pod-1"); }
static void we_stopped(void) { (void)set_record_note_stopped(&bench->record, "pod-0", SCENE_REVISION); }
static void all_stopped(void) { scene_stop_all(bench); }
static void others_lost(void)
{
    (void)(set_record_note_lost(&bench->record, "pod-1") && set_record_note_lost(&bench->record, "pod-2"));
}
static void one_has_newer_data(void) { (void)set_record_note_stopped(&bench->record, "pod-2", SCENE_REVISION + 1); }
static void newer_data_may_be_discarded(void) { bench->record.restore.accepts_newer_data = true; }
static void withdrawn(void) { (void)set_record_withdraw_restore(&bench->record, "cancelled"); }
static void etcd_runs(void) { bench->facts.etcd_runs_here = TRI_YES; }
static void empty_volume(void) { bench->facts.wal = (struct wal_facts){.state = WAL_NONE}; }
static void torn_wal(void) { bench->facts.wal = (struct wal_facts){.state = WAL_TORN}; }
static void restored_data(void) { bench->facts.wal.cluster.value = BENCH_OTHER_CLUSTER; }
static void no_snapshot(void) { bench->facts.snapshot.bytes = 0; }
static void never_bootstraps(void) { bench->facts.settings.bootstrap = BOOTSTRAP_NEVER; }
static void stale_setting(void) { bench->facts.settings.restores = true, bench->facts.restore = RESTORE_READY; }
static void stop_in_state_file(void) { bench->facts.volume.is_stopped_for_restore = true; }
static void unreadable_record(void) { bench->record = (struct set_record){.state = RECORD_UNREADABLE}; }
static void other_site_serves(void) { bench->facts.restored.cluster.value = BENCH_OTHER_CLUSTER; }
static void another_serves(void) { bench->facts.restored.another_serves = true, bench->facts.polled_for_ms = 9999; }
static void wait_is_over(void) { bench->facts.polled_for_ms = 10000; }
static void backup_recorded(void) { bench->record.snapshot.at_s = 1; }
static void others_empty(void) { bench->record.slots[1].is_empty = bench->record.slots[2].is_empty = true; }
static void recorded(void)
{
    (void)set_record_adopt(&bench->record, (struct cluster_id){BENCH_OTHER_CLUSTER}, "pod-1", (struct member_id){7},
                           NULL);
}

static void earlier_nonce(void) { bench_set(bench->facts.volume.nonce, NONCE_BYTES, "ee"); }
static void third_cluster(void) { bench->facts.wal.cluster.value = 0xc3; }

static void old_member_responds(void)
{
    bench->view.live = LIVE_NO_QUORUM;
    bench_endpoint(bench, 0xe0, BENCH_CLUSTER, ENDPOINT_NO_QUORUM);
}

static void first_endpoint_is_old(void) { bench->view.endpoints[0].cluster.value = BENCH_CLUSTER; }
static void empty_record(void) { bench->record = (struct set_record){.state = RECORD_EMPTY}; }
static void added_for_our_volume(void)
{
    bench_member(bench, 0xe1, 0)->client_urls.count = 0;
    bench->facts.volume.join_record.member.value = 0xe1;
}

static void old_quorum_responds(void)
{
    bench->view.live = LIVE_REACHABLE;
    bench->view.cluster.value = BENCH_CLUSTER;
    bench_listed(bench);
    bench_endpoint(bench, 0xe0, BENCH_CLUSTER, ENDPOINT_SERVING);
}

/* As agent/member/restore/observe_restore.c derives it. */
static void responds_at(uint64_t revision, uint64_t raft_index)
{
    struct endpoint_view *endpoint;

    bench->view = (struct cluster_view){.live = LIVE_REACHABLE, .cluster.value = BENCH_CLUSTER};
    bench_member(bench, 0xe0, 1);
    endpoint = bench_endpoint(bench, 0xe0, BENCH_CLUSTER, ENDPOINT_SERVING);
    endpoint->revision = revision;
    endpoint->raft_index = raft_index;
    bench->facts.is_cluster_restored = cluster_view_was_restored(&bench->view);
    bench->facts.record_unread_ms = 3600 * 1000;
}

static void restored_cluster_responds(void) { responds_at(12, 10); }
static void original_cluster_responds(void) { responds_at(11, 10); }
static void record_is_denied(void) { bench->facts.is_record_denied = true; }
static void given_endpoint_is_foreign(void) { bench_endpoint(bench, 0xe0, BENCH_OTHER_CLUSTER, ENDPOINT_SERVING); }

static void trying(void) { scene_trial(bench, "pod-0"); }
static void another_tries(void) { scene_trial(bench, "pod-1"); }
static void trial_failed(void) { bench->facts.trial.state = RESTORE_TRIAL_FAILED; }
static void trial_unisolated(void) { bench->facts.trial.state = RESTORE_TRIAL_UNISOLATED; }
static void served(void) { bench->facts.trial = (struct restore_trial){RESTORE_TRIAL_SERVED, SCENE_REVISION, false}; }
static void asked_to_raise(void) { bench->facts.trial.was_raised = true; }
static void raised(void) { bench->facts.trial.revision += SCENE_BUMP; }
static void one_revision_less(void) { bench->facts.trial.revision--; }
static void confirmed_in_outage(void) { bench->record.restore.is_for_outage = true; }
static void volume_is_full(void) { bench->facts.free_bytes = 0; }
static void second_responds(void) { bench_endpoint(bench, BENCH_OURS + 1, BENCH_CLUSTER, ENDPOINT_NO_QUORUM); }
static void both_respond(void)
{
    second_responds();
    bench_endpoint(bench, BENCH_OURS + 2, BENCH_CLUSTER, ENDPOINT_NO_QUORUM);
}

static void stopped_without_others(void)
{
    we_stopped();
    others_lost();
}

static void lost_one_is_newer(void) { bench->facts.lost_revision = SCENE_REVISION + 1; }
static void third_has_left(void) { bench->record.slots[2].has_left = true; }

static const struct row {
    const char *name;
    void (*changes[4])(void);
    enum join_action action;
    enum reason reason;
} rows[] = {
    {"R0 a stopped member stays down without the record",
     {stop_in_state_file, unreadable_record},
     JOIN_WAIT,
     REASON_RECORD_NOT_READABLE},
    {"R0 so does a member whose cluster another agent has replaced",
     {other_site_serves, unreadable_record},
     JOIN_WAIT,
     REASON_RECORD_NOT_READABLE},
    {"R0 an empty volume joins no restored cluster without the record",
     {empty_volume, unreadable_record, restored_cluster_responds},
     JOIN_WAIT,
     REASON_RECORD_NOT_READABLE},
    {"an empty volume joins any other cluster without the record",
     {empty_volume, unreadable_record, original_cluster_responds},
     JOIN_ADD,
     REASON_ADD_LEARNER},
    {"an empty volume joins if access to the record is denied",
     {empty_volume, unreadable_record, restored_cluster_responds, record_is_denied},
     JOIN_ADD,
     REASON_ADD_LEARNER},
    {"R0 does not stop a join that has begun",
     {empty_volume, unreadable_record, restored_cluster_responds, added_for_our_volume},
     JOIN_START_JOINING,
     REASON_START_JOINING},
    {"R0c a replaced member waits for an emptied record",
     {empty_record, other_site_serves, wait_is_over},
     JOIN_WAIT,
     REASON_CLUSTERS_DISAGREE},
    {"R0c another cluster gets time to write the record",
     {empty_record, another_serves},
     JOIN_WAIT,
     REASON_CLUSTERS_DISAGREE},
    {"R0c an unrelated cluster does not keep ours down",
     {empty_record, another_serves, wait_is_over},
     JOIN_START,
     REASON_START_UNSEEN},
    {"R0a does not apply to an empty record", {stop_in_state_file, empty_record}, JOIN_START, REASON_START_UNSEEN},
    {"data of a superseded restore", {begun, third_cluster, earlier_nonce}, JOIN_ARCHIVE, REASON_ARCHIVE_REPLACED},
    {"data of a superseded restore, once the new cluster is recorded",
     {begun_by_another, recorded, third_cluster, earlier_nonce},
     JOIN_ARCHIVE,
     REASON_ARCHIVE_REPLACED},
    {"foreign data", {begun_by_another, recorded, third_cluster}, JOIN_REFUSE, REASON_FOREIGN_CLUSTER},
    {"a member that was not stopped starts without the record", {unreadable_record}, JOIN_START, REASON_START_UNSEEN},
    {"a withdrawn request starts the old data",
     {requested, stop_in_state_file, withdrawn},
     JOIN_START,
     REASON_START_UNSEEN},
    {"no stop is confirmed while etcd runs", {requested, etcd_runs}, JOIN_WAIT, REASON_ETCD_LIVES_UNPLANNED},
    {"G5 a foreign cluster", {empty_volume, given_endpoint_is_foreign}, JOIN_REFUSE, REASON_CLUSTERS_DISAGREE},
    {"G5 our successor: wait for --join",
     {empty_volume, given_endpoint_is_foreign, other_site_serves},
     JOIN_WAIT,
     REASON_CLUSTERS_DISAGREE},
    {"R9 the trial runs", {trying}, JOIN_WAIT, REASON_RESTORE_TRYING},
    {"the others start during the trial", {another_tries}, JOIN_START, REASON_START_UNSEEN},
    {"R9 the snapshot is gone", {trying, served, no_snapshot}, JOIN_WITHDRAW_RESTORE, REASON_RESTORE_UNUSABLE},
    {"R9 the trial failed", {trying, trial_failed}, JOIN_WITHDRAW_RESTORE, REASON_RESTORE_UNUSABLE},
    {"R9 the revision is too low", {trying, served, one_revision_less}, JOIN_WITHDRAW_RESTORE, REASON_RESTORE_UNUSABLE},
    {"R9 the revision was not raised",
     {trying, served, asked_to_raise},
     JOIN_WITHDRAW_RESTORE,
     REASON_RESTORE_UNUSABLE},
    {"R9 the outage is over",
     {trying, served, confirmed_in_outage, old_quorum_responds},
     JOIN_WITHDRAW_RESTORE,
     REASON_RESTORE_CHANGED},
    {"R10 the outage lasts", {trying, served, confirmed_in_outage}, JOIN_CONFIRM_STOP, REASON_RESTORE_STOPPING},
    {"R10 beside a quorum", {trying, served, old_quorum_responds}, JOIN_CONFIRM_STOP, REASON_RESTORE_STOPPING},
    {"R10 at the raised revision",
     {trying, served, asked_to_raise, raised},
     JOIN_CONFIRM_STOP,
     REASON_RESTORE_STOPPING},
    {"R10 a script starts etcd", {trying, trial_unisolated}, JOIN_CONFIRM_STOP, REASON_RESTORE_STOPPING},
    {"R7 the data of the trial has taken the free space",
     {requested, all_stopped, volume_is_full},
     JOIN_BEGIN_RESTORE,
     REASON_RESTORE_BEGINS},
    {"R7 a lost minority responds",
     {requested, stopped_without_others, second_responds},
     JOIN_BEGIN_RESTORE,
     REASON_RESTORE_BEGINS},
    {"R7 one of two responds, and is lost",
     {requested, stopped_without_others, second_responds, third_has_left},
     JOIN_BEGIN_RESTORE,
     REASON_RESTORE_BEGINS},
    {"R6 a lost majority responds",
     {requested, stopped_without_others, both_respond},
     JOIN_WAIT,
     REASON_RESTORE_STOPPING},
    {"R6 a member responds that is not lost",
     {requested, all_stopped, second_responds},
     JOIN_WAIT,
     REASON_RESTORE_STOPPING},
    {"R1", {requested_by_another}, JOIN_CONFIRM_STOP, REASON_RESTORE_STOPPING},
    {"R1 beside a live quorum",
     {requested_by_another, old_quorum_responds},
     JOIN_CONFIRM_STOP,
     REASON_RESTORE_STOPPING},
    {"R2 our own site first", {requested_to_join, we_stopped, other_site_serves}, JOIN_WAIT, REASON_RESTORE_STOPPING},
    {"R2 nothing is discarded before the new cluster serves",
     {requested_to_join, all_stopped},
     JOIN_WAIT,
     REASON_RESTORE_AWAITS_SITE},
    {"R2", {requested_to_join, all_stopped, other_site_serves}, JOIN_BEGIN_RESTORE, REASON_RESTORE_BEGINS},
    {"R3 stopping", {requested_by_another, all_stopped}, JOIN_WAIT, REASON_RESTORE_AWAITED},
    {"R3 the first pod does not bootstrap",
     {begun_by_another, empty_volume, stale_setting},
     JOIN_WAIT,
     REASON_RESTORE_AWAITED},
    {"R4 the snapshot is gone", {requested, we_stopped, no_snapshot}, JOIN_WITHDRAW_RESTORE, REASON_RESTORE_UNUSABLE},
    {"R4 newer data", {requested, all_stopped, one_has_newer_data}, JOIN_WITHDRAW_RESTORE, REASON_RESTORE_OLDER},
    {"R4 a lost member has returned with newer data",
     {requested, stopped_without_others, lost_one_is_newer},
     JOIN_WITHDRAW_RESTORE,
     REASON_RESTORE_OLDER},
    {"R5", {requested, we_stopped}, JOIN_WAIT, REASON_RESTORE_STOPPING},
    {"R6 a quorum", {requested, all_stopped, old_quorum_responds}, JOIN_WITHDRAW_RESTORE, REASON_RESTORE_SITE_RUNS},
    {"R6 one member", {requested, all_stopped, old_member_responds}, JOIN_WAIT, REASON_RESTORE_STOPPING},
    {"R6 the first endpoint", {requested, all_stopped, first_endpoint_is_old}, JOIN_WAIT, REASON_RESTORE_STOPPING},
    {"R7 whatever the bootstrap policy",
     {requested, all_stopped, never_bootstraps},
     JOIN_BEGIN_RESTORE,
     REASON_RESTORE_BEGINS},
    {"R7 without lost members", {requested, we_stopped, others_lost}, JOIN_BEGIN_RESTORE, REASON_RESTORE_BEGINS},
    {"R7 with consent",
     {requested, all_stopped, one_has_newer_data, newer_data_may_be_discarded},
     JOIN_BEGIN_RESTORE,
     REASON_RESTORE_BEGINS},
    {"R8 archive", {begun}, JOIN_ARCHIVE, REASON_ARCHIVE_REPLACED},
    {"R8 archive damaged data", {begun, torn_wal}, JOIN_ARCHIVE, REASON_ARCHIVE_REPLACED},
    {"R8 bootstrap", {begun, empty_volume, never_bootstraps}, JOIN_BOOTSTRAP, REASON_BOOTSTRAP_FROM_SNAPSHOT},
    {"R8 never an empty cluster", {begun, empty_volume, no_snapshot}, JOIN_WAIT, REASON_RESTORE_UNUSABLE},
    {"restored data starts", {begun, restored_data}, JOIN_START, REASON_START_UNSEEN},
    {"the other members archive once the new cluster is recorded",
     {begun_by_another, recorded},
     JOIN_ARCHIVE,
     REASON_ARCHIVE_REPLACED},
    {"they also archive if a site of the old cluster returns",
     {begun_by_another, recorded, old_quorum_responds},
     JOIN_ARCHIVE,
     REASON_ARCHIVE_REPLACED},
};

/* `etcd-usher explain facts.json` has to come to the same decision. */
static struct join_decision decide_from_saved_facts(void)
{
    static struct facts_storage storage;
    static struct join_facts facts;
    struct bounded_text text;

    bounded_text_init(&text, 1024 * 1024);
    assert_true(facts_json_write(&bench->facts, &text, NULL));
    assert_true(facts_json_read(bounded_text_c(&text), text.length_bytes, &storage, &facts, NULL));
    bounded_text_done(&text);
    return join_decide(&facts);
}

static void row_gives_its_decision(void **state)
{
    const struct row *row = *state;
    struct join_decision decision;

    bench = scene_new();
    for (size_t i = 0; i < 4 && row->changes[i] != NULL; i++)
        row->changes[i]();
    decision = join_decide(&bench->facts);
    assert_string_equal(reason_name(decision.reason), reason_name(row->reason));
    assert_int_equal(decision.action, row->action);
    assert_true(decision.action != JOIN_WAIT || decision.again_in_ms > 0);
    if (decision.action == JOIN_WAIT && row->name[0] == 'R')
        assert_int_equal(decision.again_in_ms,
                         row->reason == REASON_RESTORE_STOPPING && join_bootstraps_restore(&bench->facts) ? 100 : 500);
    assert_int_equal(decide_from_saved_facts().reason, row->reason);
    if (join_restore_ignores_cluster(&bench->facts)) { /* then a poll that missed a quorum changes nothing */
        old_quorum_responds();
        assert_int_equal(join_decide(&bench->facts).reason, row->reason);
    }
    free(bench);
}

static void a_rescue_waits_for_dead_members_only_twice(void **state)
{
    static const struct {
        void (*change)(void);
        bool ignores_cluster, has_polled_in_full;
    } steps[] = {{trying, true, false},
                 {confirmed_in_outage, true, false},
                 {served, false, false},
                 {we_stopped, true, true},
                 {others_lost, false, true}};

    (void)state;
    bench = scene_new();
    assert_false(join_restore_ignores_cluster(&bench->facts));
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        steps[i].change();
        assert_int_equal(join_restore_ignores_cluster(&bench->facts), steps[i].ignores_cluster);
        assert_int_equal(join_restore_has_polled_in_full(&bench->facts), steps[i].has_polled_in_full);
    }
    bench->record.restore.is_for_outage = false; /* then R6 is the only step that waits for dead members */
    assert_false(join_restore_has_polled_in_full(&bench->facts));
    assert_true(set_record_begin_restore(&bench->record, SCENE_BUMP));
    assert_true(join_restore_ignores_cluster(&bench->facts));
    restored_data();
    assert_false(join_restore_ignores_cluster(&bench->facts));
    free(bench);
}

static void a_recorded_backup_calls_for_a_restore_instead_of_forget(void **state)
{
    struct join_decision decision;

    (void)state;
    bench = scene_new();
    empty_volume();
    stale_setting();
    decision = join_decide(&bench->facts);
    assert_false(join_needs_restore(&bench->facts, &decision));
    others_empty();
    decision = join_decide(&bench->facts);
    assert_true(decision.would_help.kind == PERMIT_FORGET && !join_needs_restore(&bench->facts, &decision));
    backup_recorded();
    decision = join_decide(&bench->facts);
    assert_true(decision.would_help.kind == PERMIT_UNKNOWN && join_needs_restore(&bench->facts, &decision));
    free(bench);
}

/* Changes one fact of a new scene, and checks the resulting objection. */
#define OBJECTS(change, expected)                                                                                      \
    do {                                                                                                               \
        struct join_facts *facts = &(bench = scene_new())->facts;                                                      \
        change;                                                                                                        \
        assert_int_equal(restore_object(facts), expected);                                                             \
        free(bench);                                                                                                   \
    } while (0)

static void objections_to_the_snapshot(void **state)
{
    (void)state;
    OBJECTS(bench_set(facts->etcd_version, VERSION_BYTES, "3.5.36"), OBJECTION_TOO_NEW);
    OBJECTS(no_snapshot(), OBJECTION_NO_SNAPSHOT);
    OBJECTS(facts->etcd_version[0] = '\0', OBJECTION_NONE);
    OBJECTS(facts->quota_bytes = SCENE_BYTES, OBJECTION_QUOTA);
    OBJECTS(facts->quota_bytes = SCENE_BYTES + 1, OBJECTION_NONE);
    OBJECTS((facts->snapshot.has_auth = TRI_YES, facts->has_credentials = TRI_NO), OBJECTION_CREDENTIALS);
    OBJECTS((facts->snapshot.has_auth = TRI_YES, facts->has_credentials = TRI_YES), OBJECTION_NONE);
    OBJECTS(facts->has_credentials = TRI_NO, OBJECTION_NONE);
}

static void objections_to_the_pod(void **state)
{
    (void)state;
    OBJECTS(facts->free_bytes = SCENE_BYTES + RESTORE_LOG_BYTES - 1, OBJECTION_SPACE);
    OBJECTS(facts->free_bytes = SCENE_BYTES + RESTORE_LOG_BYTES, OBJECTION_NONE);
    OBJECTS((facts->free_bytes = SCENE_BYTES, facts->has_wal_dir = true), OBJECTION_NONE);
    OBJECTS(facts->restore_tool = RESTORE_TOOL_NONE, OBJECTION_NO_TOOL);
    OBJECTS(facts->restore_tool = RESTORE_TOOL_ETCDCTL, OBJECTION_NO_TOOL);
    OBJECTS((facts->restore_tool = RESTORE_TOOL_ETCDCTL, facts->snapshot.version[2] = facts->etcd_version[2] = '5'),
            OBJECTION_NONE);
    OBJECTS(facts->free_bytes = 0, OBJECTION_SPACE);
    OBJECTS((begun_by_another(), recorded()), OBJECTION_NONE);
    OBJECTS(facts->wal.is_denied = true, OBJECTION_VOLUME);
    OBJECTS(facts->volume.is_readable = TRI_NO, OBJECTION_VOLUME);
    OBJECTS(facts->volume.is_of_other_slot = TRI_YES, OBJECTION_VOLUME);
    OBJECTS(facts->wal.cluster.value = 0xc9, OBJECTION_VOLUME);
}

static void the_bump_reaches_the_minimum(void **state)
{
    const struct snapshot_file plain = {.revision = 50, .key_revision = 50},
                               compacted = {.revision = 50, .key_revision = 20};

    (void)state;
    assert_int_equal(restore_revision_bump(&plain, 0, 1000), 1000);
    assert_int_equal(restore_revision_bump(&plain, 3000, 1000), 2950);
    assert_int_equal(restore_revision_bump(&compacted, 3000, 1000), 2980);
    assert_int_equal(restore_revision_bump(&plain, 3000, 0), 0);
}

static void only_the_named_slot_bootstraps_a_restore_in_progress(void **state)
{
    (void)state;
    bench = scene_new();
    requested();
    assert_true(join_bootstraps_restore(&bench->facts));
    withdrawn();
    assert_false(join_bootstraps_restore(&bench->facts));
    requested_to_join();
    bench->facts.settings.slot_name[0] = '\0';
    assert_false(join_bootstraps_restore(&bench->facts));
    free(bench);
}

static void a_replaced_site_needs_a_restore(void **state)
{
    const struct join_decision disagree = {.reason = REASON_CLUSTERS_DISAGREE}, other = {.reason = REASON_START_UNSEEN};

    (void)state;
    bench = scene_new();
    assert_false(join_needs_restore(&bench->facts, &disagree));
    other_site_serves();
    assert_true(join_needs_restore(&bench->facts, &disagree));
    assert_false(join_needs_restore(&bench->facts, &other));
    free(bench);
}

/* That cluster was never recorded, so the decision does not name it. */
static void superseded_data_is_archived_without_its_cluster(void **state)
{
    struct join_decision decision;

    (void)state;
    bench = scene_new();
    begun(), third_cluster(), earlier_nonce();
    decision = join_decide(&bench->facts);
    assert_int_equal(decision.target.value, 0xa0);
    assert_int_equal(decision.cluster.value, 0);
    free(bench);
}

int main(void)
{
    enum { ROWS = sizeof rows / sizeof rows[0], OTHERS = 8 };
    struct CMUnitTest tests[OTHERS + ROWS] = {
        cmocka_unit_test(a_rescue_waits_for_dead_members_only_twice),
        cmocka_unit_test(a_recorded_backup_calls_for_a_restore_instead_of_forget),
        cmocka_unit_test(only_the_named_slot_bootstraps_a_restore_in_progress),
        cmocka_unit_test(a_replaced_site_needs_a_restore),
        cmocka_unit_test(superseded_data_is_archived_without_its_cluster),
        cmocka_unit_test(objections_to_the_snapshot),
        cmocka_unit_test(objections_to_the_pod),
        cmocka_unit_test(the_bump_reaches_the_minimum),
    };

    for (size_t i = 0; i < ROWS; i++)
        tests[OTHERS + i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = row_gives_its_decision, .initial_state = (void *)(uintptr_t)&rows[i]};
    return cmocka_run_group_tests_name("join_restore", tests, NULL, NULL);
}
