/* Permits in the join decision. A refusal suggests only a permit that would resolve it, and none if the member may be
 * running. Data without a member ID is identified by its slot name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"
#include "member/join/rules/join_rows.h"

/* Our slot's member has started before, this volume is empty, and the agent has polled for 10 s. */
static struct bench *lost(enum peer_connectivity connectivity)
{
    struct bench *bench = bench_new();
    bench_listed(bench);
    bench_recorded(bench);
    bench->facts.our_connectivity = connectivity;
    bench->facts.polled_for_ms = JOIN_POLL_WINDOW_MS;
    return bench;
}

static void no_permit_replaces_a_connected_member(void **state)
{
    struct bench *bench = lost(CONNECTIVITY_CONNECTED);
    struct join_decision decision = join_decide(&bench->facts);

    (void)state;
    assert_int_equal(decision.reason, REASON_LOST_UNPROVEN);
    assert_int_equal(decision.would_help.kind, PERMIT_UNKNOWN);
    bench_permit(bench, "replace=a0");
    assert_int_equal(join_decide(&bench->facts).reason, REASON_LOST_UNPROVEN);
    free(bench);
}

static void a_policy_refusal_suggests_no_permit_for_a_connected_member(void **state)
{
    struct bench *bench = lost(CONNECTIVITY_CONNECTED);
    struct join_decision decision;

    (void)state;
    bench->facts.settings.lost_data = DATA_POLICY_REFUSE;
    decision = join_decide(&bench->facts);
    assert_int_equal(decision.reason, REASON_LOST_REFUSED);
    assert_int_equal(decision.would_help.kind, PERMIT_UNKNOWN);
    free(bench);
}

/* An operator may still give the permit, but the agent suggests a removal only for a member that is known to be
 * disconnected. */
static void unknown_connectivity_suggests_no_permit_but_accepts_one(void **state)
{
    struct bench *bench = lost(CONNECTIVITY_UNKNOWN);

    (void)state;
    assert_int_equal(join_decide(&bench->facts).would_help.kind, PERMIT_UNKNOWN);
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->record.slot_count = 0;
    assert_int_equal(join_decide(&bench->facts).would_help.kind, PERMIT_REPLACE);
    assert_true(join_decide(&bench->facts).would_help.id == BENCH_OURS);
    bench->facts.our_connectivity = CONNECTIVITY_UNKNOWN;
    bench_permit(bench, "replace=a0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REMOVE);
    free(bench);
}

static void remains_without_free_space_are_dropped_by_slot_name(void **state)
{
    struct bench *bench = bench_new();
    struct join_decision decision;

    (void)state;
    bench->facts.wal.state = WAL_REMAINS;
    bench->facts.free_bytes = 10;
    bench->view.endpoints[0].db_size_bytes = 11;
    decision = join_decide(&bench->facts);
    assert_int_equal(decision.reason, REASON_NO_SPACE_TO_ARCHIVE);
    assert_int_equal(decision.would_help.kind, PERMIT_DROP);
    assert_string_equal(decision.would_help.name, "pod-0");
    bench_permit(bench, "drop=pod-1");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REFUSE);
    bench_permit(bench, "drop=pod-0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_DROP);
    free(bench);
}

static void data_with_an_id_is_not_dropped_by_a_name(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_with_data(bench);
    bench->facts.volume.left.cluster.value = BENCH_CLUSTER;
    bench->facts.volume.left.member.value = BENCH_OURS;
    bench->facts.free_bytes = 10;
    bench->view.endpoints[0].db_size_bytes = 11;
    bench_permit(bench, "drop=pod-0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REFUSE);
    bench_permit(bench, "drop=a0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_DROP);
    free(bench);
}

static void an_unreadable_record_grants_nothing(void **state)
{
    struct bench *bench = lost(CONNECTIVITY_UNKNOWN);

    (void)state;
    permit_list_parse(&bench->record.permits, "replace=a0", PERMIT_FROM_RECORD);
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REMOVE);
    bench->record.state = RECORD_UNREADABLE;
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REFUSE);
    free(bench);
}

/* The cluster would lose a voter and get no replacement. */
static void no_member_is_replaced_if_etcd_cannot_start(void **state)
{
    struct bench *bench = lost(CONNECTIVITY_UNKNOWN);

    (void)state;
    bench_permit(bench, "replace=a0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REMOVE);
    bench->facts.etcd_starts = TRI_NO;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_ETCD_CANNOT_START);
    free(bench);
}

/* The permit is for another occasion, or is no longer needed: etcd starts on the data, and nothing has to be removed
 * first. */
static void an_unneeded_permit_is_not_used(void **state)
{
    static const char *const permits[] = {"start=a0",  "archive=a0",    "drop=a0",   "replace=a0",
                                          "forget=c1", "archive=pod-0", "drop=pod-0"};

    (void)state;
    for (size_t i = 0; i < sizeof permits / sizeof permits[0]; i++) {
        for (unsigned is_reachable = 0; is_reachable < 2; is_reachable++) {
            struct bench *bench = bench_new();
            struct join_decision decision;
            bench_with_data(bench);
            bench_listed(bench);
            bench_recorded(bench);
            bench_permit(bench, permits[i]);
            if (is_reachable == 0)
                bench_unreachable(bench);
            decision = join_decide(&bench->facts);
            assert_int_equal(decision.action, JOIN_START);
            assert_int_equal(decision.used_permit.kind, PERMIT_UNKNOWN);
            free(bench);
        }
    }
}

/* If the loss of the volume is proven, the agent replaces the member automatically and does not use the permit. */
static void an_automatic_replacement_uses_no_permit(void **state)
{
    struct bench *bench = lost(CONNECTIVITY_DISCONNECTED);

    (void)state;
    bench_permit(bench, "replace=a0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REMOVE);
    assert_int_equal(join_decide(&bench->facts).used_permit.kind, PERMIT_UNKNOWN);
    bench->record.slot_count = 0;
    assert_int_equal(join_decide(&bench->facts).used_permit.kind, PERMIT_REPLACE);
    free(bench);
}

/* Archiving does not fix a permission error: another user could still read the data. */
static void a_permission_error_suggests_no_archive(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench->facts.wal.state = WAL_UNREADABLE;
    assert_int_equal(join_decide(&bench->facts).would_help.kind, PERMIT_ARCHIVE);
    bench->facts.wal.is_denied = true;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_DATA_UNREADABLE);
    assert_int_equal(join_decide(&bench->facts).would_help.kind, PERMIT_UNKNOWN);
    free(bench);
}

/* The agent first checks whose data it is, then whether there is space to archive it. Each refusal has its own permit.
 */
static void each_successive_refusal_needs_its_own_permit(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_with_data(bench);
    bench->facts.settings.stale_data = DATA_POLICY_REFUSE;
    bench->facts.volume.left.cluster.value = BENCH_CLUSTER;
    bench->facts.volume.left.member.value = BENCH_OURS;
    bench->facts.free_bytes = 10;
    bench->view.endpoints[0].db_size_bytes = 11;
    bench_permit(bench, "archive=a0");
    assert_int_equal(join_decide(&bench->facts).reason, REASON_NO_SPACE_TO_ARCHIVE);
    assert_int_equal(join_decide(&bench->facts).used_permit.kind, PERMIT_UNKNOWN);
    bench_permit(bench, "drop=a0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_DROP);
    assert_int_equal(join_decide(&bench->facts).used_permit.kind, PERMIT_DROP);
    free(bench);
}

/* A member that rejoins needs space for the cluster's database beside the archive. Foreign or unreadable data is
 * archived regardless of free space, because the volume is unusable until then. */
static void archiving_our_own_data_by_permit_needs_free_space(void **state)
{
    static const struct {
        enum reason refusal;
        bool needs_space;
    } rows[] = {{REASON_STALE_REFUSED, true},      {REASON_CLUSTER_IS_OLDER, true}, {REASON_DATA_DAMAGED, true},
                {REASON_ETCD_NOT_UP, true},        {REASON_FOREIGN_CLUSTER, false}, {REASON_FOREIGN_SLOT, false},
                {REASON_FORGOTTEN_CLUSTER, false}, {REASON_DATA_UNREADABLE, false}, {REASON_DATA_TORN, false}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision refusal = {.action = JOIN_REFUSE, .reason = rows[i].refusal};
        bench_with_data(bench);
        bench->view.endpoints[0].db_size_bytes = 11;
        bench_permit(bench, "archive=a0");
        bench->facts.free_bytes = 11;
        assert_int_equal(join_apply_permits(&bench->facts, refusal).action, JOIN_ARCHIVE);
        bench->facts.free_bytes = 10;
        if (join_apply_permits(&bench->facts, refusal).action != (rows[i].needs_space ? JOIN_REFUSE : JOIN_ARCHIVE))
            fail_msg("%s", reason_name(rows[i].refusal));
        free(bench);
    }
}

/* agent/member/join/rules/README.md, Permits: the refusals that a permit can override, and the resulting decisions. */
static void each_refusal_has_its_permits(void **state)
{
    static const struct {
        enum reason refusal;
        const char *permit;
        enum join_action action;
        enum reason then;
    } rows[] = {
        {REASON_FOREIGN_CLUSTER, "start=a0", JOIN_START, REASON_START_LISTED},
        {REASON_FOREIGN_SLOT, "start=a0", JOIN_START, REASON_START_LISTED},
        {REASON_FORGOTTEN_CLUSTER, "start=a0", JOIN_START, REASON_START_LISTED},
        {REASON_CLUSTERS_DISAGREE, "start=a0", JOIN_START, REASON_START_LISTED},
        {REASON_FORGOTTEN_ANSWERS, "start=a0", JOIN_START, REASON_START_LISTED},
        {REASON_OLDER_THAN_RECORD, "start=a0", JOIN_START, REASON_START_LISTED},
        {REASON_FOREIGN_CLUSTER, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {REASON_FOREIGN_SLOT, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {REASON_FORGOTTEN_CLUSTER, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {REASON_DATA_UNREADABLE, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_UNREADABLE},
        {REASON_DATA_TORN, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_UNREADABLE},
        {REASON_STALE_REFUSED, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_STALE},
        {REASON_CLUSTER_IS_OLDER, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {REASON_DATA_DAMAGED, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {REASON_ETCD_NOT_UP, "archive=a0", JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {REASON_NO_SPACE_TO_ARCHIVE, "drop=a0", JOIN_DROP, REASON_DROP_BY_PERMIT},
        {REASON_LOST_ELSEWHERE_WAIT, "replace=a1", JOIN_REMOVE, REASON_REPLACE_LOST},
        {REASON_LOST_UNPROVEN_WAIT, "replace=a1", JOIN_REMOVE, REASON_REPLACE_LOST},
        {REASON_LOST_UNPROVEN, "replace=a1", JOIN_REMOVE, REASON_REPLACE_LOST},
        {REASON_LOST_REFUSED, "replace=a1", JOIN_REMOVE, REASON_REPLACE_LOST},
        {REASON_MOVED_AWAY, "forget=c1", JOIN_FORGET, REASON_FORGET},
        {REASON_CLAIMED_BY_OTHER, "forget=n1", JOIN_FORGET, REASON_FORGET},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        const struct join_decision refusal = {
            .action = JOIN_REFUSE, .reason = rows[i].refusal, .target = {BENCH_OURS + 1}};
        struct join_decision decision;
        bench_with_data(bench), bench_listed(bench), bench_recorded(bench);
        bench_set(bench->record.claim.nonce, NONCE_BYTES, "n1");
        bench->facts.free_bytes = bench->view.endpoints[0].db_size_bytes = 11;
        bench_permit(bench, rows[i].permit);
        decision = join_apply_permits(&bench->facts, refusal);
        if (decision.action != rows[i].action || decision.reason != rows[i].then ||
            decision.used_permit.kind != bench->facts.file_permits.permits[0].kind)
            fail_msg("%s with %s: %s, %s", reason_name(rows[i].refusal), rows[i].permit,
                     join_action_name(decision.action), reason_name(decision.reason));
        free(bench);
    }
}

/* forget= applies if the refusal concerns the recorded cluster and no volume can bring that cluster back. */
static void a_lost_cluster_is_forgotten(void **state)
{
    static const enum reason refusals[] = {REASON_CLUSTERS_DISAGREE, REASON_FORGOTTEN_ANSWERS, REASON_RECORD_OF_ANOTHER,
                                           REASON_RECORD_HAS_CLUSTER};

    (void)state;
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        struct bench *bench = bench_new();
        const struct join_decision refusal = {.action = JOIN_WAIT, .reason = refusals[i]};
        bench_recorded(bench);
        bench_permit(bench, "forget=c1");
        assert_int_equal(join_apply_permits(&bench->facts, refusal).action, JOIN_FORGET);
        bench->record.slots[bench->record.slot_count++] = (struct record_slot){.name = "pod-1", .id = {BENCH_OURS + 9}};
        assert_int_equal(join_apply_permits(&bench->facts, refusal).action, JOIN_WAIT); /* pod-1 may have its data */
        free(bench);
    }
}

/* A cluster other than the recorded one responds. forget= is suggested only if no volume still has the recorded
 * cluster's data. */
static void forget_is_suggested_only_if_no_volume_has_the_cluster(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_recorded(bench);
    bench->record.cluster.value = BENCH_OTHER_CLUSTER;
    bench->record.slot_count = 2;
    bench->record.slots[1] = (struct record_slot){.name = "pod-1", .id = {BENCH_OURS + 9}, .is_empty = true};
    assert_int_equal(join_decide(&bench->facts).reason, REASON_CLUSTERS_DISAGREE);
    assert_int_equal(join_decide(&bench->facts).would_help.kind, PERMIT_FORGET);
    assert_true(join_decide(&bench->facts).would_help.id == BENCH_OTHER_CLUSTER);
    bench->record.slots[1].is_empty = false;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_CLUSTERS_DISAGREE);
    assert_int_equal(join_decide(&bench->facts).would_help.kind, PERMIT_UNKNOWN);
    free(bench);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_permit_replaces_a_connected_member),
        cmocka_unit_test(a_policy_refusal_suggests_no_permit_for_a_connected_member),
        cmocka_unit_test(unknown_connectivity_suggests_no_permit_but_accepts_one),
        cmocka_unit_test(remains_without_free_space_are_dropped_by_slot_name),
        cmocka_unit_test(data_with_an_id_is_not_dropped_by_a_name),
        cmocka_unit_test(an_unreadable_record_grants_nothing),
        cmocka_unit_test(no_member_is_replaced_if_etcd_cannot_start),
        cmocka_unit_test(an_unneeded_permit_is_not_used),
        cmocka_unit_test(an_automatic_replacement_uses_no_permit),
        cmocka_unit_test(a_permission_error_suggests_no_archive),
        cmocka_unit_test(each_successive_refusal_needs_its_own_permit),
        cmocka_unit_test(forget_is_suggested_only_if_no_volume_has_the_cluster),
        cmocka_unit_test(archiving_our_own_data_by_permit_needs_free_space),
        cmocka_unit_test(each_refusal_has_its_permits),
        cmocka_unit_test(a_lost_cluster_is_forgotten),
    };
    return cmocka_run_group_tests_name("join_permits", tests, NULL, NULL);
}
