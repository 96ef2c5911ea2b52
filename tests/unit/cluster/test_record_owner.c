/* Whose set record is it, and what may an agent do with one that is not known to be its own (G6)? */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "usher/cluster/record_owner.h"
#include "usher/member/messages/message.h"

#define HERE "prod/cm1"

enum contents { MEMBERS, ALL_LEFT, CLAIM, NOTHING, MEMBERS_WITHOUT_CLUSTER };

static struct bench *bench_with(enum contents contents, const char *owner, const char *place)
{
    struct bench *bench = bench_new();
    struct set_record *record = &bench->record;

    if (contents == CLAIM)
        assert_true(set_record_claim(record, "pod-0", "nonce", ""));
    else if (contents != NOTHING)
        bench_recorded(bench);
    record->slots[0].has_left = contents == ALL_LEFT;
    if (contents == MEMBERS_WITHOUT_CLUSTER)
        record->cluster.value = 0;
    set_record_update_state(record);
    bench_set(record->ownership.owner, OWNER_BYTES, owner);
    bench_set(record->ownership.place, PLACE_BYTES, place);
    return bench;
}

static void the_verdict_follows_the_uids_and_the_evidence(void **state)
{
    static const struct row {
        const char *what, *owner;
        enum ownership verdict;
        const char *then; /* the owner afterwards; NULL = unchanged */
        enum contents contents;
        const char *accepted, *known_set, *set;
        int64_t ready;
        uint64_t data;
        bool runs;
    } rows[] = {
        {"the same ConfigMap", HERE "/set1", OWNERSHIP_OURS, .then = NULL},
        {"the same ConfigMap, without a StatefulSet", HERE, OWNERSHIP_OURS, .then = NULL},
        {"the StatefulSet was recreated", HERE "/set0", OWNERSHIP_OURS, HERE "/set1", .known_set = "set1"},
        {"the ConfigMap was recreated", "prod/cm0/set1", OWNERSHIP_OURS, HERE "/set1", .set = "set1"},
        {"both were recreated under this process", "prod/cm0/set0", OWNERSHIP_OURS, HERE, .accepted = "prod/cm0"},
        {"another Kubernetes cluster", "prod/cm0/set0", OWNERSHIP_FOREIGN, .set = "set1", .ready = 3,
         .data = BENCH_CLUSTER, .runs = true},
        {"another namespace", "test/cm1/set1", OWNERSHIP_FOREIGN, .set = "set1"},
        {"a UID that begins like ours", "prod/cm/set", OWNERSHIP_FOREIGN, .set = "set1"},
        {"no StatefulSet on either side", "prod/cm0", OWNERSHIP_FOREIGN, .then = NULL},
        {"a malformed owner", "/", OWNERSHIP_FOREIGN, .set = "set1"},
        {"another's record was applied over ours", "test/cm9/set9", OWNERSHIP_FOREIGN, .accepted = HERE},
        {"another's claim", "test/cm0", OWNERSHIP_FOREIGN, .contents = CLAIM},
        {"another's members", "test/cm0", OWNERSHIP_FOREIGN, .contents = MEMBERS_WITHOUT_CLUSTER},
        {"another's empty record", "test/cm0/set0", OWNERSHIP_OURS, HERE, .contents = NOTHING},
        {"no owner, and empty", "", OWNERSHIP_OURS, HERE, .contents = NOTHING},
        {"no owner, and no member", "", OWNERSHIP_OURS, HERE, .contents = ALL_LEFT},
        {"no owner, and a ready pod", "", OWNERSHIP_OURS, HERE "/set1", .set = "set1", .ready = 1},
        {"no owner, and our etcd runs", "", OWNERSHIP_OURS, HERE, .data = BENCH_CLUSTER, .runs = true},
        {"no owner, and our data", "", OWNERSHIP_PRESUMED, HERE, .data = BENCH_CLUSTER},
        {"no owner, and another cluster runs", "", OWNERSHIP_UNPROVEN, .data = BENCH_OTHER_CLUSTER, .runs = true},
        {"no owner, and no ready pod", "", OWNERSHIP_UNPROVEN, .set = "set1", .accepted = HERE},
        {"no owner, and the StatefulSet was not read", "", OWNERSHIP_UNPROVEN, .ready = 1},
    };

    (void)state;
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        struct bench *bench = bench_with(row->contents, row->owner, HERE);
        const struct record_ownership *after = &bench->record.ownership;
        struct record_ownership before = {0};
        struct owner_evidence evidence = {.set = {.answer = row->set ? API_FOUND : API_UNKNOWN, .ready = row->ready},
                                          .data = {row->data},
                                          .etcd_runs = row->runs};
        const char *accepted = row->accepted ? row->accepted : "";

        bench_set(evidence.set.uid, UID_BYTES, row->set ? row->set : "");
        bench_set(before.accepted, PLACE_BYTES, accepted);
        bench_set(before.set_uid, UID_BYTES, row->known_set ? row->known_set : "");
        record_owner_judge(&bench->record, &before, &evidence);
        if (after->verdict != row->verdict || strcmp(after->owner, row->then ? row->then : row->owner) != 0 ||
            after->is_outdated != (row->then != NULL) ||
            strcmp(after->accepted, row->verdict == OWNERSHIP_OURS ? HERE : accepted) != 0 ||
            record_owner_may_act(&bench->record) != (row->verdict == OWNERSHIP_OURS) ||
            (bench->record.state == RECORD_UNREADABLE) != (row->verdict >= OWNERSHIP_UNPROVEN))
            fail_msg("%s: verdict %d, owner %s", row->what, after->verdict, after->owner);
        free(bench);
    }
}

static void judge(struct bench *bench)
{
    const struct owner_evidence evidence = {.data = bench->facts.wal.cluster};

    record_owner_judge(&bench->record, &(struct record_ownership){0}, &evidence);
}

static void a_file_has_no_owner(void **state)
{
    struct bench *bench = bench_with(MEMBERS, "", "");

    (void)state;
    assert_false(record_owner_needs_evidence(&bench->record, &(struct record_ownership){0}));
    judge(bench);
    assert_true(record_owner_may_act(&bench->record));
    assert_string_equal(bench->record.ownership.owner, "");
    free(bench);
}

static void a_foreign_record_can_only_be_forgotten(void **state)
{
    struct bench *bench = bench_with(MEMBERS, "test/cm0", HERE);
    struct set_record *record = &bench->record;

    (void)state;
    record->restore = (struct restore_request){.state = REQUEST_PENDING, .min_revision = 7};
    bench_set(record->version, sizeof record->version, "12");
    permit_list_parse(&record->permits, "replace=a0,forget=c1", PERMIT_FROM_RECORD);
    judge(bench);
    assert_int_equal(record->slot_count + record->endpoint_count + record->cluster.value + record->restore.state, 0);
    assert_false(set_record_adopt(record, bench->view.cluster, "pod-0", (struct member_id){1}, NULL));
    assert_int_equal(join_decide(&bench->facts).action, JOIN_FORGET);
    assert_true(set_record_forget(record));
    assert_true(record->state == RECORD_EMPTY && record_owner_may_act(record));
    assert_true(set_record_forgot(record, bench->view.cluster));
    assert_int_equal(record->permits.count, 0);
    assert_int_equal(record->restore.min_revision, 7);
    assert_string_equal(record->ownership.owner, HERE);
    assert_string_equal(record->version, "12");
    free(bench);
}

static void a_copy_with_the_urls_of_the_original_bootstraps_nothing(void **state)
{
    static const struct {
        const char *url;
        bool is_copied;
    } rows[] = {
        {"https://pod-0.peers.other.svc.cluster.local:2380", true},
        {"https://pod-0.peers.prod2.svc:2380", true},
        {"https://pod-0.peers.prod.svc.cluster.local:2380", false},
        {"https://pod-0.svc.example.com:2380", false},
        {"https://pod-0.peers:2380", false},
        {"https://[fd00::1]:2380", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_with(MEMBERS, "test/cm0", HERE);
        struct message message;
        permit_list_parse(&bench->record.permits, "forget=c1", PERMIT_FROM_RECORD);
        bench_set(bench->facts.settings.peer_urls.url[0], URL_BYTES, rows[i].url);
        judge(bench);
        assert_int_equal(join_decide(&bench->facts).action, rows[i].is_copied ? JOIN_REFUSE : JOIN_FORGET);
        message_for_owner(&bench->record, "configmap:etcd-usher", &bench->facts.settings.peer_urls, &message);
        assert_int_equal(strstr(message.text, "patch configmap") == NULL, rows[i].is_copied);
        free(bench);
    }
}

static void the_owner_is_written_once(void **state)
{
    struct bench *bench = bench_with(MEMBERS, "", HERE);

    (void)state;
    bench_with_data(bench);
    judge(bench);
    assert_true(set_record_adopt(&bench->record, bench->view.cluster, "pod-0", bench->facts.wal.member, NULL));
    assert_true(record_owner_may_act(&bench->record));
    assert_false(set_record_adopt(&bench->record, bench->view.cluster, "pod-0", bench->facts.wal.member, NULL));
    free(bench);
}

static void the_join_decision_holds_a_copy(void **state)
{
    static const struct row {
        const char *what, *owner, *permit;
        enum join_action action;
        enum reason reason;
        enum contents contents;
        bool has_data, is_down, names_other_cluster, records_peer;
    } rows[] = {
        {"an empty volume", "test/cm0", "", JOIN_REFUSE, REASON_FOREIGN_RECORD, .contents = MEMBERS},
        {"a copied volume", "test/cm0", "start=a0", JOIN_REFUSE, REASON_FOREIGN_RECORD, .has_data = true},
        {"data is not forgotten", "test/cm0", "forget=c1", JOIN_REFUSE, REASON_FOREIGN_RECORD, .has_data = true},
        {"a permit for another cluster", "test/cm0", "forget=c2", JOIN_REFUSE, REASON_FOREIGN_RECORD, .is_down = true},
        {"a claim is forgotten", "test/cm0", "forget=nonce", JOIN_FORGET, REASON_FORGET, .contents = CLAIM},
        {"our own quorum lists us", "test/cm0", "", JOIN_START, REASON_START_LISTED, .has_data = true,
         .names_other_cluster = true},
        {"our own quorum is down", "test/cm0", "", JOIN_REFUSE, REASON_FOREIGN_RECORD, .has_data = true,
         .names_other_cluster = true, .is_down = true},
        {"no owner, an empty volume", "", "", JOIN_WAIT, REASON_OWNER_UNPROVEN, .contents = MEMBERS},
        {"no owner, forgotten", "", "forget=c1", JOIN_FORGET, REASON_FORGET, .contents = MEMBERS},
        {"no owner, data in an outage", "", "", JOIN_START, REASON_START_UNSEEN, .has_data = true, .is_down = true,
         .records_peer = true},
        {"no owner, data, and another site serves", "", "", JOIN_START, REASON_START_LISTED, .has_data = true},
        {"no owner, data, and a recorded member serves", "", "", JOIN_WAIT, REASON_OWNER_UNPROVEN, .has_data = true,
         .records_peer = true},
    };

    (void)state;
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof rows[0]; row++) {
        struct bench *bench = bench_with(row->contents, row->owner, HERE);
        struct join_decision decision;

        (void)bench_listed(bench);
        if (row->has_data)
            bench_with_data(bench);
        if (row->is_down)
            bench_unreachable(bench);
        if (row->names_other_cluster)
            bench->record.cluster.value = BENCH_OTHER_CLUSTER;
        if (row->records_peer)
            bench->record.slots[bench->record.slot_count++] = (struct record_slot){.name = "pod-3", .id = {0xa3}};
        permit_list_parse(&bench->record.permits, row->permit, PERMIT_FROM_RECORD);
        judge(bench);
        decision = join_decide(&bench->facts);
        if (decision.action != row->action || decision.reason != row->reason)
            fail_msg("%s: %s %s", row->what, join_action_name(decision.action), reason_name(decision.reason));
        free(bench);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_verdict_follows_the_uids_and_the_evidence),
        cmocka_unit_test(a_file_has_no_owner),
        cmocka_unit_test(a_foreign_record_can_only_be_forgotten),
        cmocka_unit_test(a_copy_with_the_urls_of_the_original_bootstraps_nothing),
        cmocka_unit_test(the_owner_is_written_once),
        cmocka_unit_test(the_join_decision_holds_a_copy),
    };
    return cmocka_run_group_tests_name("record_owner", tests, NULL, NULL);
}
