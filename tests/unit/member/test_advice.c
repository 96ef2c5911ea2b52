/* The advice in join messages. It never suggests a command if waiting would solve the problem, and it always names the
 * members that the pod waits for and the next step. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"
#include "join_message_line.h"
#include "log_bench.h"
#include "usher/member/messages/message.h"

static const struct message_details details = {.data_dir = "/var/lib/etcd"};
static char text[8192];

static struct join_decision decide_and_format(const struct bench *bench)
{
    struct join_decision decision = join_decide(&bench->facts);

    join_message_line(&bench->facts, &decision, &details, text, sizeof text);
    log_bench_assert_parts(text);
    return decision;
}

static void assert_contains(const char *expected)
{
    if (strstr(text, expected) == NULL)
        fail_msg("\"%s\" is missing in: %s", expected, text);
}

static void assert_prints_no_command(const struct bench *bench, enum reason reason)
{
    struct join_decision decision = decide_and_format(bench);

    if (decision.reason != reason || decision.would_help.kind != PERMIT_UNKNOWN ||
        strstr(text, "To allow it once") != NULL)
        fail_msg("%s, not %s: %s", reason_name(decision.reason), reason_name(reason), text);
}

static void add_slot(struct bench *bench, const char *name, uint64_t id)
{
    struct record_slot *slot = &bench->record.slots[bench->record.slot_count++];

    *slot = (struct record_slot){.id.value = id};
    bench_set(slot->name, NAME_BYTES, name);
}

/* After a power cut, our pod is the first to start, and its volume is lost. */
static struct bench *power_cut(void)
{
    struct bench *bench = bench_new();

    bench_unreachable(bench);
    bench_recorded(bench);
    add_slot(bench, "pod-1", 0xa1);
    add_slot(bench, "pod-2", 0xa2);
    add_slot(bench, "pod-3", 0xa3);
    bench->record.slots[3].has_left = true;
    bench->record.endpoint_count = 3;
    return bench;
}

static void the_first_pod_names_the_pods_it_waits_for(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_contains(" first: pod-1, pod-2;");
    bench->record.slots[1].is_empty = true;
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_contains(" first: pod-2;");
    free(bench);
}

static void a_bootstrap_pod_without_a_slot_may_have_the_data(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = 3};
    bench->record.has_others = true;
    snprintf(bench->record.claim.slot, sizeof bench->record.claim.slot, "pod-5");
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_contains(" to at least 6: the cluster's data may be on the volume of pod-5");
    snprintf(bench->record.claim.slot, sizeof bench->record.claim.slot, "%s", bench->record.slots[3].name);
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER); /* its slot says that it has left */
    assert_contains(" first: pod-1, pod-2;");
    free(bench);
}

/* The volumes with the cluster's data belong to pods that were scaled down. The message gives the replica count that is
 * needed. */
static void members_without_pods_need_a_scale_up(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = 1};
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_contains(" to at least 3: ");
    bench->facts.set.start = 3; /* `ordinals.start` was raised above their ordinals */
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_contains(" to at least 3 with ordinals.start 1: ");
    bench->facts.set.start = 0;
    bench->facts.set.replicas = 3;
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_contains(" first: pod-1, pod-2;");
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = -1};
    decide_and_format(bench);
    assert_null(strstr(text, "scale"));
    free(bench);
}

/* Some members respond, but the other pods were scaled down or not yet created. The message says so, regardless of the
 * set record. */
static void a_wait_for_quorum_explains_how_to_regain_it(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        snprintf(bench->view.list.members[i].peer_urls.url[0], URL_BYTES, "http://pod-%u.peers:2380", i);
    snprintf(bench->facts.settings.peer_urls.url[0], URL_BYTES, "http://pod-0.peers:2380");
    bench_no_quorum(bench);
    bench->view.list.count = 3;
    bench->view.cluster.value = bench->view.endpoints[0].cluster.value = BENCH_CLUSTER;
    bench->view.endpoints[0].member.value = bench->view.list.members[1].id.value;
    bench->facts.has_own_list = true;
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = 2, .created = 2};
    assert_prints_no_command(bench, REASON_NO_QUORUM_WAIT);
    assert_contains(" to at least 3: ");
    bench->facts.set.replicas = 3;
    bench->facts.set.is_ordered = true;
    assert_prints_no_command(bench, REASON_NO_QUORUM_WAIT);
    assert_contains(reason_remedy(REASON_PODS_WAIT_FOR_US));
    bench->facts.set.is_ordered = false;
    decide_and_format(bench);
    assert_null(strstr(text, "Parallel"));
    free(bench);
}

/* Only a learner responds, and it returns no member list, so the voters are taken from the set record. */
static void without_a_member_list_the_voters_come_from_the_record(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->view.live = LIVE_NO_QUORUM;
    bench->view.endpoints[0].state = ENDPOINT_LEARNER;
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = 1};
    assert_prints_no_command(bench, REASON_NO_QUORUM_WAIT);
    assert_contains(" to at least 3: ");
    free(bench);
}

static void forget_is_suggested_when_all_volumes_are_empty(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->record.slots[1].is_empty = bench->record.slots[2].is_empty = true;
    assert_int_equal(decide_and_format(bench).would_help.kind, PERMIT_FORGET);
    assert_contains("abandon that cluster and bootstrap a new, empty one");
    bench->record.has_others = true;
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    free(bench);
}

/* Only the member's address is known: either it bootstrapped the cluster and could not record its slot, or it belongs
 * to another StatefulSet. */
static void a_member_known_only_by_address_may_hold_the_data(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench_recorded(bench);
    bench->record.has_others = true;
    bench_set(bench->record.endpoints[0], URL_BYTES, bench->view.endpoints[1].address);
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    bench_permit(bench, "forget=c1");
    assert_int_equal(decide_and_format(bench).action, JOIN_WAIT);
    bench_set(bench->record.endpoints[0], URL_BYTES, "http://pod-0:2379"); /* our own address */
    bench_set(bench->view.endpoints[1].address, URL_BYTES, "http://pod-0:2379");
    assert_int_equal(decide_and_format(bench).action, JOIN_FORGET);
    free(bench);
}

/* A forget= permit that is premature or left over has no effect while the pod waits for other members, and the message
 * says so. */
static void a_premature_permit_does_not_abandon_the_cluster(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench_permit(bench, "forget=c1");
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_contains(" pod-1 = a1, pod-2 = a2;");
    assert_contains("replace=ID");
    assert_contains(" first: pod-1, pod-2;");
    bench->record.slots[1].is_empty = bench->record.slots[2].is_empty = true;
    assert_int_equal(decide_and_format(bench).action, JOIN_FORGET);
    bench->record.slots[1].is_empty = bench->record.slots[2].is_empty = false;
    bench_permit(bench, "replace=a1,replace=a2"); /* the user declares those volumes lost */
    assert_int_equal(decide_and_format(bench).action, JOIN_FORGET);
    free(bench);
}

/* The other members return after the cluster was abandoned. Their data is intact, so no command to archive it is
 * suggested. */
static void data_of_a_prematurely_abandoned_cluster_is_kept(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench_with_data(bench);
    bench->record.forgotten_count = 1;
    bench->record.forgotten[0].value = BENCH_CLUSTER;
    assert_prints_no_command(bench, REASON_FORGOTTEN_CLUSTER);
    bench->record.forgotten_count = 0;
    bench_recorded(bench);
    bench->record.cluster.value = BENCH_OTHER_CLUSTER;
    assert_prints_no_command(bench, REASON_FOREIGN_CLUSTER);
    free(bench);
}

static void an_outdated_expected_id_is_named_unless_the_record_confirms_it(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_with_data(bench);
    bench_listed(bench);
    bench_recorded(bench);
    bench->facts.settings.expected_cluster.value = BENCH_OTHER_CLUSTER;
    assert_prints_no_command(bench, REASON_FOREIGN_CLUSTER);
    assert_contains("set --expect-cluster-id (in an adoption file: clusterID)");
    bench->record.cluster.value = BENCH_OTHER_CLUSTER;
    assert_prints_no_command(bench, REASON_FOREIGN_CLUSTER);
    assert_null(strstr(text, "set --expect-cluster-id"));
    free(bench);
}

static void unreadable_data_may_be_needed_in_an_outage(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_recorded(bench);
    bench->facts.wal.state = WAL_TORN;
    assert_int_equal(decide_and_format(bench).would_help.kind, PERMIT_ARCHIVE);
    bench_unreachable(bench);
    assert_prints_no_command(bench, REASON_DATA_TORN);
    free(bench);
}

/* A copy of a volume in staging reaches production through the endpoints in its state file. */
static struct bench *copy_in_staging(void)
{
    struct bench *bench = bench_new();

    bench_with_data(bench);
    bench_set(bench_listed(bench)->peer_urls.url[0], URL_BYTES, "http://production:2380");
    bench->facts.volume.is_of_other_slot = TRI_YES;
    bench_set(bench->facts.volume.owner_slot, NAME_BYTES, "pod-0"); /* in another namespace */
    return bench;
}

static void a_copied_volume_names_the_running_original(void **state)
{
    struct bench *bench = copy_in_staging();

    (void)state;
    assert_prints_no_command(bench, REASON_FOREIGN_SLOT);
    bench_endpoint(bench, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING);
    assert_prints_no_command(bench, REASON_FOREIGN_SLOT);
    assert_contains("running at http://endpoint-4:2379");
    assert_contains("restore it as a separate cluster");
    free(bench);
}

/* start= only confirms that the volume belongs to this slot. The other checks still apply. */
static void a_permit_overrides_only_one_check(void **state)
{
    struct bench *bench = copy_in_staging();

    (void)state;
    bench_permit(bench, "start=a0");
    assert_prints_no_command(bench, REASON_ENTRY_ELSEWHERE);
    assert_contains("list has it at http://production:2380");
    bench_endpoint(bench, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING);
    assert_prints_no_command(bench, REASON_COPY_LIVES);
    assert_contains("running at http://endpoint-4:2379");
    free(bench);
}

static void a_bootstrapping_member_keeps_its_claim(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->record.state = RECORD_CLAIMED;
    bench_set(bench->record.claim.slot, NAME_BYTES, "pod-1");
    bench_set(bench->record.claim.nonce, NONCE_BYTES, "n1");
    assert_prints_no_command(bench, REASON_CLAIMED_BY_OTHER);
    bench_set(bench->record.claim.slot, NAME_BYTES, "pod-0");
    assert_int_equal(decide_and_format(bench).would_help.kind, PERMIT_FORGET);
    bench->view.endpoints[1].reach = REACH_TIMEOUT;
    assert_prints_no_command(bench, REASON_CLAIMED_BY_OTHER);
    free(bench);
}

/* The endpoints belong to a different cluster than the recorded one, whose members may only be temporarily
 * unavailable. */
static void another_cluster_at_the_endpoints_does_not_suggest_forget(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    bench->view.endpoints[0].cluster.value = BENCH_OTHER_CLUSTER;
    bench->view.live = LIVE_NO_QUORUM;
    assert_prints_no_command(bench, REASON_CLUSTERS_DISAGREE);
    free(bench);
}

static void a_member_of_another_slot_is_not_removed(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_listed(bench);
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->facts.polled_for_ms = JOIN_POLL_WINDOW_MS;
    bench_recorded(bench);
    add_slot(bench, "pod-7", BENCH_OURS); /* an older record lists one member in two slots */
    assert_prints_no_command(bench, REASON_LOST_UNPROVEN);
    free(bench);
}

static void a_permit_without_effect_is_reported(void **state)
{
    static const struct {
        const char *permit, *expected;
    } cases[] = {
        {"archive=a0", ". Next: the permit archive=a0 has no effect here: it only archives"},
        {"rescue=a0", ". Next: the permit rescue=a0 has no effect here: it is not implemented"},
        {"replace=a0", ". Next: the permit replace=a0 has no effect here"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bench *bench = bench_new();
        bench_with_data(bench);
        bench_listed(bench);
        bench_permit(bench, cases[i].permit);
        assert_int_equal(decide_and_format(bench).action, JOIN_START);
        assert_contains(cases[i].expected);
        bench->facts.file_permits.count = 0;
        permit_list_parse(&bench->record.permits, "archive=a1", PERMIT_FROM_RECORD); /* a permit for another pod */
        decide_and_format(bench);
        assert_null(strstr(text, "has no effect"));
        free(bench);
    }
}

/* The user gave the member's name instead of its ID. */
static void a_permit_for_another_member_is_reported(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_listed(bench);
    bench->facts.settings.lost_data = DATA_POLICY_REFUSE;
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->facts.polled_for_ms = JOIN_POLL_WINDOW_MS;
    bench_recorded(bench);
    bench_permit(bench, "replace=etcd-0");
    assert_int_equal(decide_and_format(bench).reason, REASON_LOST_REFUSED);
    assert_contains("--lost-data=replace");
    assert_contains("The permit replace=etcd-0 has no effect here: it names a different");
    free(bench);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_pod_names_the_pods_it_waits_for),
        cmocka_unit_test(a_member_known_only_by_address_may_hold_the_data),
        cmocka_unit_test(a_bootstrap_pod_without_a_slot_may_have_the_data),
        cmocka_unit_test(members_without_pods_need_a_scale_up),
        cmocka_unit_test(a_wait_for_quorum_explains_how_to_regain_it),
        cmocka_unit_test(without_a_member_list_the_voters_come_from_the_record),
        cmocka_unit_test(forget_is_suggested_when_all_volumes_are_empty),
        cmocka_unit_test(a_premature_permit_does_not_abandon_the_cluster),
        cmocka_unit_test(data_of_a_prematurely_abandoned_cluster_is_kept),
        cmocka_unit_test(an_outdated_expected_id_is_named_unless_the_record_confirms_it),
        cmocka_unit_test(unreadable_data_may_be_needed_in_an_outage),
        cmocka_unit_test(a_copied_volume_names_the_running_original),
        cmocka_unit_test(a_permit_overrides_only_one_check),
        cmocka_unit_test(a_bootstrapping_member_keeps_its_claim),
        cmocka_unit_test(another_cluster_at_the_endpoints_does_not_suggest_forget),
        cmocka_unit_test(a_member_of_another_slot_is_not_removed),
        cmocka_unit_test(a_permit_without_effect_is_reported),
        cmocka_unit_test(a_permit_for_another_member_is_reported),
    };
    return cmocka_run_group_tests_name("advice", tests, NULL, NULL);
}
