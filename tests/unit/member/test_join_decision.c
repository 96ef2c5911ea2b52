/* The guards G1 to G3, and rows J5 to J8 of the join table: unreadable data, and remains without a WAL. */
#include "join_cases.h"
#include "usher/cluster/plan_state.h"

static void zeroed(struct bench *b) { memset(&b->facts, 0, sizeof b->facts); }
static void etcd_runs(struct bench *b) { b->facts.etcd_runs_here = TRI_YES, b->facts.has_plan = true; }
static void etcd_runs_unplanned(struct bench *b) { b->facts.etcd_runs_here = TRI_YES; }
static void etcd_unknown(struct bench *b) { b->facts.etcd_runs_here = TRI_UNKNOWN; }
static void pod_removed(struct bench *b) { b->facts.pod_turned_removed = true; }
static void pod_removed_always(struct bench *b) { pod_removed(b), b->facts.settings.rejoin = REJOIN_ALWAYS; }
static void data_dir_missing(struct bench *b) { b->facts.data_dir_state = DATA_DIR_MISSING; }
static void data_dir_unmounted(struct bench *b) { b->facts.data_dir_state = DATA_DIR_NOT_MOUNTED; }
static void wal_is_mount(struct bench *b) { b->facts.data_dir_state = DATA_DIR_WAL_IS_MOUNT; }
static void data_dir_unlisted(struct bench *b) { b->facts.data_dir_state = DATA_DIR_UNLISTED; }
static void wal_elsewhere(struct bench *b) { b->facts.data_dir_state = DATA_DIR_WAL_ELSEWHERE; }
static void data_dir_unknown(struct bench *b) { b->facts.data_dir_state = DATA_DIR_UNKNOWN; }
static void wal_unknown(struct bench *b) { b->facts.wal.state = WAL_UNKNOWN; }
static void not_polled(struct bench *b) { b->facts.view = NULL; }
static void torn(struct bench *b) { b->facts.wal.state = WAL_TORN; }
static void torn_archive(struct bench *b) { torn(b), b->facts.settings.unreadable_data = DATA_POLICY_ACT; }
static void torn_permit(struct bench *b) { torn(b), bench_permit(b, "archive=pod-0"); }
static void torn_stale(struct bench *b) { bench_with_data(b), left_mark(b), torn(b); }
static void torn_stale_unreachable(struct bench *b) { torn_stale(b), bench_unreachable(b); }
static void torn_marked_and_listed(struct bench *b) { data(b), left_mark(b), torn(b); }
static void unreadable(struct bench *b) { b->facts.wal.state = WAL_UNREADABLE; }
static void unreadable_archive(struct bench *b) { unreadable(b), b->facts.settings.unreadable_data = DATA_POLICY_ACT; }
static void unreadable_permit(struct bench *b) { unreadable(b), bench_permit(b, "archive=pod-0"); }
static void remains(struct bench *b) { b->facts.wal.state = WAL_REMAINS; }
static void remains_own_join(struct bench *b) { remains(b), own_unstarted(b); }
static void remains_of_another_join(struct bench *b)
{
    remains_own_join(b), b->facts.volume.join_record.member.value = 0xdead;
}
static void remains_started(struct bench *b) { remains_own_join(b), b->view.list.members[3].client_urls.count = 1; }
static void remains_nonce(struct bench *b)
{
    remains(b), bench_unreachable(b), bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1"),
        b->facts.remains_hold_keys = TRI_NO;
}
static void remains_without_nonce(struct bench *b) { remains_nonce(b), b->facts.volume.nonce[0] = '\0'; }
static void remains_with_keys(struct bench *b) { remains_nonce(b), b->facts.remains_hold_keys = TRI_YES; }
static void remains_unread(struct bench *b) { remains_nonce(b), b->facts.remains_hold_keys = TRI_UNKNOWN; }
static void remains_used_nonce(struct bench *b) { remains_nonce(b), b->facts.volume.nonce_was_used = true; }
static void remains_no_quorum(struct bench *b) { remains(b), bench_no_quorum(b); }
static void data_dir_state_out_of_range(struct bench *b)
{
    b->facts.data_dir_state = (enum data_dir_state)(DATA_DIR_UNLISTED + 1);
}

static const struct join_case cases[] = {
    CASE(zeroed, WAIT, FACTS_INCOMPLETE, 0, 0, ""),
    CASE(etcd_runs, KEEP, ETCD_LIVES, 0, 0, ""),
    CASE(etcd_runs_unplanned, WAIT, ETCD_LIVES_UNPLANNED, 0, 0, ""),
    CASE(etcd_unknown, WAIT, FACTS_INCOMPLETE, 0, 0, ""),
    CASE(pod_removed, HOLD_REMOVED, POD_WAS_REMOVED, 0, 0, ""),
    CASE(pod_removed_always, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(data_dir_unlisted, WAIT, DATA_DIR_UNLISTED, 0, 0, ""),
    CASE(wal_is_mount, REFUSE, WAL_IS_MOUNT, 0, 0, ""),
    CASE(data_dir_missing, REFUSE, DATA_DIR_MISSING, 0, 0, ""),
    CASE(data_dir_unmounted, REFUSE, DATA_DIR_NOT_MOUNTED, 0, 0, ""),
    CASE(wal_elsewhere, REFUSE, WAL_ELSEWHERE, 0, 0, ""),
    CASE(data_dir_unknown, WAIT, FACTS_INCOMPLETE, 0, 0, ""),
    CASE(wal_unknown, WAIT, FACTS_INCOMPLETE, 0, 0, ""),
    CASE(not_polled, WAIT, FACTS_INCOMPLETE, 0, 0, ""),
    CASE(torn, REFUSE, DATA_TORN, 0, 0, "archive=pod-0"),
    CASE(torn_archive, ARCHIVE, ARCHIVE_UNREADABLE, 0, 0, ""),
    CASE(torn_permit, ARCHIVE, ARCHIVE_UNREADABLE, 0, 0, "archive=pod-0"),
    CASE(torn_stale, ARCHIVE, ARCHIVE_STALE, 0xa0, 0xc1, ""), /* the power failed during the archive */
    CASE(torn_stale_unreachable, WAIT, DEAD_DATA_WAITS, 0xa0, 0xc1, ""),
    CASE(torn_marked_and_listed, REFUSE, DATA_TORN, 0, 0, "archive=pod-0"),
    CASE(unreadable, REFUSE, DATA_UNREADABLE, 0, 0, "archive=pod-0"),
    CASE(unreadable_archive, REFUSE, DATA_UNREADABLE, 0, 0, "archive=pod-0"),
    CASE(unreadable_permit, ARCHIVE, ARCHIVE_UNREADABLE, 0, 0, "archive=pod-0"),
    CASE(remains, ARCHIVE, ARCHIVE_REMAINS, 0, 0, ""),
    CASE(remains_own_join, DELETE_REMAINS, DELETE_OWN_REMAINS, 0, 0, ""),
    CASE(remains_of_another_join, ARCHIVE, ARCHIVE_REMAINS, 0, 0, ""),
    CASE(remains_started, ARCHIVE, ARCHIVE_REMAINS, 0, 0, ""),
    CASE(remains_nonce, DELETE_REMAINS, DELETE_OWN_REMAINS, 0, 0, ""),
    CASE(remains_without_nonce, WAIT, REMAINS_WAIT, 0, 0, ""),
    CASE(remains_with_keys, WAIT, REMAINS_WAIT, 0, 0, ""),
    CASE(remains_unread, WAIT, REMAINS_WAIT, 0, 0, ""),
    CASE(remains_used_nonce, WAIT, REMAINS_WAIT, 0, 0, ""),
    CASE(remains_no_quorum, WAIT, REMAINS_WAIT, 0, 0, ""),
    CASE(data_dir_state_out_of_range, WAIT, FACTS_INCOMPLETE, 0, 0, ""),
};

static void actions_have_names_and_effects(void **state)
{
    static const char *const names[] = {
        "unknown",       "wait",      "refuse",  "keep",         "hold-removed",     "start",
        "start-joining", "mark-left", "archive", "drop",         "delete-remains",   "add",
        "remove",        "found",     "forget",  "confirm-stop", "withdraw-restore", "begin-restore"};

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        enum join_action action = (enum join_action)i;
        bool changes_nothing = action <= JOIN_START_JOINING;
        assert_string_equal(join_action_name(action), names[i]);
        assert_int_equal(join_action_mutates(action), !changes_nothing);
    }
    assert_string_equal(join_action_name((enum join_action)(JOIN_BEGIN_RESTORE + 1)), "unknown");
    assert_false(join_action_mutates((enum join_action)(JOIN_BEGIN_RESTORE + 1)));
}

static void plan_states_have_names(void **state)
{
    static const char *const names[] = {"unknown", "start", "hold", "removed", "refused", "unknown"};

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        assert_string_equal(plan_state_name((enum plan_state)i), names[i]);
}

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0], OTHERS = 2 };
    struct CMUnitTest tests[OTHERS + CASES] = {
        cmocka_unit_test(actions_have_names_and_effects),
        cmocka_unit_test(plan_states_have_names),
    };

    join_cases_to_tests(cases, CASES, tests + OTHERS);
    return cmocka_run_group_tests_name("join_decision", tests, NULL, NULL);
}
