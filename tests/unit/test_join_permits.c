/* What a refusal offers is what would let it pass: no permit against a sign of life, and a name for data that has no
 * ID. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "../../agent/core/join/join_rows.h"
#include "join_bench.h"

/* Our slot's member has started before, this volume is empty, and it is ten seconds on. */
static struct bench *lost(enum peer_connectivity gauge)
{
    struct bench *bench = bench_new();
    bench_listed(bench);
    bench_recorded(bench);
    bench->facts.our_connectivity = gauge;
    bench->facts.polled_for_ms = JOIN_POLL_WINDOW_MS;
    return bench;
}

static void no_permit_is_offered_against_a_sign_of_life(void **state)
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

static void the_policy_offers_none_against_a_sign_of_life_either(void **state)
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

/* Who knows the permit may give it; a command that removes is printed only against a member that is shown down. */
static void an_unknown_gauge_offers_nothing_and_is_outweighed(void **state)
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

static void remains_without_room_are_dropped_by_the_slot_s_name(void **state)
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

/* The cluster would have a voter fewer, and nobody in its place. */
static void nobody_is_replaced_by_an_etcd_that_cannot_start(void **state)
{
    struct bench *bench = lost(CONNECTIVITY_UNKNOWN);

    (void)state;
    bench_permit(bench, "replace=a0");
    assert_int_equal(join_decide(&bench->facts).action, JOIN_REMOVE);
    bench->facts.etcd_starts = TRI_NO;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_ETCD_CANNOT_START);
    free(bench);
}

/* Given for another day, or for what needs none by now: data starts, and nothing has to be taken out first. */
static void a_permit_that_nobody_asks_for_is_not_used(void **state)
{
    static const char *const permits[] = {"start=a0",  "archive=a0",    "drop=a0",   "replace=a0",
                                          "forget=c1", "archive=pod-0", "drop=pod-0"};

    (void)state;
    for (size_t i = 0; i < sizeof permits / sizeof permits[0]; i++) {
        for (unsigned is_seen = 0; is_seen < 2; is_seen++) {
            struct bench *bench = bench_new();
            struct join_decision decision;
            bench_with_data(bench);
            bench_listed(bench);
            bench_recorded(bench);
            bench_permit(bench, permits[i]);
            if (is_seen == 0)
                bench_unreachable(bench);
            decision = join_decide(&bench->facts);
            assert_int_equal(decision.action, JOIN_START);
            assert_int_equal(decision.used_permit.kind, PERMIT_UNKNOWN);
            free(bench);
        }
    }
}

/* A lost volume that is proven, and a removed member's data: the table does by itself what the permit says. */
static void what_needs_no_permit_uses_none(void **state)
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

/* Moving it aside mends nothing that another user could read. */
static void data_that_is_denied_is_not_given_up(void **state)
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

/* First whose data it is, then whether there is room to move it: each question has its own permit. */
static void one_permit_leads_to_the_next_question(void **state)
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

/* Who joins anew needs room for the cluster's data beside its own. What is not ours, or cannot be read, goes aside at
 * any price: its volume is of no use before. */
static void what_a_permit_moves_aside_needs_room(void **state)
{
    static const struct {
        enum reason question;
        bool needs_room;
    } rows[] = {{REASON_STALE_REFUSED, true},      {REASON_CLUSTER_IS_OLDER, true}, {REASON_DATA_DAMAGED, true},
                {REASON_ETCD_NOT_UP, true},        {REASON_FOREIGN_CLUSTER, false}, {REASON_FOREIGN_SLOT, false},
                {REASON_FORGOTTEN_CLUSTER, false}, {REASON_DATA_UNREADABLE, false}, {REASON_DATA_TORN, false}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision question = {.action = JOIN_REFUSE, .reason = rows[i].question};
        bench_with_data(bench);
        bench->view.endpoints[0].db_size_bytes = 11;
        bench_permit(bench, "archive=a0");
        bench->facts.free_bytes = 11;
        assert_int_equal(join_apply_permits(&bench->facts, question).action, JOIN_ARCHIVE);
        bench->facts.free_bytes = 10;
        if (join_apply_permits(&bench->facts, question).action != (rows[i].needs_room ? JOIN_REFUSE : JOIN_ARCHIVE))
            fail_msg("%s", reason_name(rows[i].question));
        free(bench);
    }
}

/* docs/design.md, Permits: what a person can say yes to, and what that does. */
static void each_question_has_its_permits(void **state)
{
    static const struct {
        enum reason question;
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
        const struct join_decision question = {
            .action = JOIN_REFUSE, .reason = rows[i].question, .target = {BENCH_OURS + 1}};
        struct join_decision decision;
        bench_with_data(bench), bench_listed(bench), bench_recorded(bench);
        bench_set(bench->record.claim.nonce, NONCE_BYTES, "n1");
        bench->facts.free_bytes = bench->view.endpoints[0].db_size_bytes = 11;
        bench_permit(bench, rows[i].permit);
        decision = join_apply_permits(&bench->facts, question);
        if (decision.action != rows[i].action || decision.reason != rows[i].then ||
            decision.used_permit.kind != bench->facts.file_permits.permits[0].kind)
            fail_msg("%s with %s: %s, %s", reason_name(rows[i].question), rows[i].permit,
                     join_action_name(decision.action), reason_name(decision.reason));
        free(bench);
    }
}

/* A cluster that nobody can bring back is given up where the question is about it. */
static void a_lost_cluster_is_forgotten(void **state)
{
    static const enum reason questions[] = {REASON_CLUSTERS_DISAGREE, REASON_FORGOTTEN_ANSWERS,
                                            REASON_RECORD_OF_ANOTHER, REASON_RECORD_HAS_CLUSTER};

    (void)state;
    for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
        struct bench *bench = bench_new();
        const struct join_decision question = {.action = JOIN_WAIT, .reason = questions[i]};
        bench_recorded(bench);
        bench_permit(bench, "forget=c1");
        assert_int_equal(join_apply_permits(&bench->facts, question).action, JOIN_FORGET);
        bench->record.slots[bench->record.slot_count++] = (struct record_slot){.name = "pod-1", .id = {BENCH_OURS + 9}};
        assert_int_equal(join_apply_permits(&bench->facts, question).action, JOIN_WAIT); /* pod-1 may hold it */
        free(bench);
    }
}

/* Another cluster answers than the recorded one. To forget that is offered only when no volume is left that could bring
 * it back. */
static void a_recorded_cluster_is_given_up_when_nobody_has_it(void **state)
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
        cmocka_unit_test(no_permit_is_offered_against_a_sign_of_life),
        cmocka_unit_test(the_policy_offers_none_against_a_sign_of_life_either),
        cmocka_unit_test(an_unknown_gauge_offers_nothing_and_is_outweighed),
        cmocka_unit_test(remains_without_room_are_dropped_by_the_slot_s_name),
        cmocka_unit_test(data_with_an_id_is_not_dropped_by_a_name),
        cmocka_unit_test(an_unreadable_record_grants_nothing),
        cmocka_unit_test(nobody_is_replaced_by_an_etcd_that_cannot_start),
        cmocka_unit_test(a_permit_that_nobody_asks_for_is_not_used),
        cmocka_unit_test(what_needs_no_permit_uses_none),
        cmocka_unit_test(data_that_is_denied_is_not_given_up),
        cmocka_unit_test(one_permit_leads_to_the_next_question),
        cmocka_unit_test(a_recorded_cluster_is_given_up_when_nobody_has_it),
        cmocka_unit_test(what_a_permit_moves_aside_needs_room),
        cmocka_unit_test(each_question_has_its_permits),
        cmocka_unit_test(a_lost_cluster_is_forgotten),
    };
    return cmocka_run_group_tests_name("join_permits", tests, NULL, NULL);
}
