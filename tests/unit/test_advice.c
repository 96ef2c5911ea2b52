/* What is printed for a person to do: never a command that patience would make needless, always for whom it waits and
 * where to go. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"
#include "join_message_line.h"
#include "log_bench.h"
#include "usher/join/message.h"

static const struct message_details details = {.data_dir = "/var/lib/etcd"};
static char text[8192];

static struct join_decision say(const struct bench *bench)
{
    struct join_decision decision = join_decide(&bench->facts);

    join_message_line(&bench->facts, &decision, &details, text, sizeof text);
    log_bench_assert_parts(text);
    return decision;
}

static void assert_says(const char *words)
{
    if (strstr(text, words) == NULL)
        fail_msg("\"%s\" is missing in: %s", words, text);
}

static void assert_prints_no_command(const struct bench *bench, enum reason reason)
{
    struct join_decision decision = say(bench);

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

/* After a power cut ours is the first pod that is up, and its volume is lost. */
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

static void who_comes_first_names_the_others(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_says(" first: pod-1, pod-2;");
    bench->record.slots[1].is_empty = true;
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_says(" first: pod-2;");
    free(bench);
}

/* The volumes that hold the cluster belong to pods that nobody wants now: the number is said. */
static void who_has_no_pod_needs_a_scale_up(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = 1};
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_says(" to at least 3: ");
    bench->facts.set.start = 3; /* `ordinals.start` went past them */
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_says(" to at least 3 with ordinals.start 1: ");
    bench->facts.set.start = 0;
    bench->facts.set.replicas = 3;
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_says(" first: pod-1, pod-2;");
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = -1};
    say(bench);
    assert_null(strstr(text, "scale"));
    free(bench);
}

/* Members answer, and the others' pods are not wanted, or not made: who waits says so, whatever the record knows. */
static void who_waits_for_a_quorum_says_how_it_comes(void **state)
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
    assert_says(" to at least 3: ");
    bench->facts.set.replicas = 3;
    bench->facts.set.is_ordered = true;
    assert_prints_no_command(bench, REASON_NO_QUORUM_WAIT);
    assert_says(reason_remedy(REASON_PODS_WAIT_FOR_US));
    bench->facts.set.is_ordered = false;
    say(bench);
    assert_null(strstr(text, "Parallel"));
    free(bench);
}

/* Only a learner is left to answer, and it tells no list: the record has to do. */
static void where_nobody_tells_the_voters_the_record_does(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->view.live = LIVE_NO_QUORUM;
    bench->view.endpoints[0].state = ENDPOINT_LEARNER;
    bench->facts.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "pod", .replicas = 1};
    assert_prints_no_command(bench, REASON_NO_QUORUM_WAIT);
    assert_says(" to at least 3: ");
    free(bench);
}

static void when_all_came_up_empty_there_is_a_way_on(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench->record.slots[1].is_empty = bench->record.slots[2].is_empty = true;
    assert_int_equal(say(bench).would_help.kind, PERMIT_FORGET);
    assert_says("abandon that cluster and bootstrap a new, empty one");
    bench->record.endpoint_count = 4; /* somebody outside the set */
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    free(bench);
}

/* It founded and could not tell the record its slot; or it is a member of another set. Its address is all that is
 * known. */
static void who_is_known_by_address_alone_may_hold_the_data(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench_recorded(bench);
    bench->record.endpoint_count = 1;
    bench_set(bench->record.endpoints[0], URL_BYTES, bench->view.endpoints[1].address);
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    bench_permit(bench, "forget=c1");
    assert_int_equal(say(bench).action, JOIN_WAIT);
    bench_set(bench->record.endpoints[0], URL_BYTES, "http://pod-0:2379"); /* our own */
    bench_set(bench->view.endpoints[1].address, URL_BYTES, "http://pod-0:2379");
    assert_int_equal(say(bench).action, JOIN_FORGET);
    free(bench);
}

/* Given in haste, or in another hour: it waits as we do, and says so. */
static void a_hasty_permit_gives_nothing_up(void **state)
{
    struct bench *bench = power_cut();

    (void)state;
    bench_permit(bench, "forget=c1");
    assert_prints_no_command(bench, REASON_RECORD_HAS_CLUSTER);
    assert_says(" pod-1 = a1, pod-2 = a2;");
    assert_says("replace=ID");
    assert_says(" first: pod-1, pod-2;");
    bench->record.slots[1].is_empty = bench->record.slots[2].is_empty = true;
    assert_int_equal(say(bench).action, JOIN_FORGET);
    bench->record.slots[1].is_empty = bench->record.slots[2].is_empty = false;
    bench_permit(bench, "replace=a1,replace=a2"); /* those volumes are lost for good, says a person */
    assert_int_equal(say(bench).action, JOIN_FORGET);
    free(bench);
}

/* The others come back after that: their data is whole, and no command moves it. */
static void data_that_was_given_up_too_early_stays(void **state)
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

static void unreadable_data_may_be_needed_in_an_outage(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_recorded(bench);
    bench->facts.wal.state = WAL_TORN;
    assert_int_equal(say(bench).would_help.kind, PERMIT_ARCHIVE);
    bench_unreachable(bench);
    assert_prints_no_command(bench, REASON_DATA_TORN);
    free(bench);
}

/* A copy in staging sees production by the addresses beside its data. */
static struct bench *copy_in_staging(void)
{
    struct bench *bench = bench_new();

    bench_with_data(bench);
    bench_set(bench_listed(bench)->peer_urls.url[0], URL_BYTES, "http://production:2380");
    bench->facts.volume.is_of_other_slot = TRI_YES;
    bench_set(bench->facts.volume.owner_slot, NAME_BYTES, "pod-0"); /* of another namespace */
    return bench;
}

static void a_copy_is_shown_its_original(void **state)
{
    struct bench *bench = copy_in_staging();

    (void)state;
    assert_prints_no_command(bench, REASON_FOREIGN_SLOT);
    bench_endpoint(bench, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING);
    assert_prints_no_command(bench, REASON_FOREIGN_SLOT);
    assert_says("running at http://endpoint-4:2379");
    assert_says("restore it as a separate cluster");
    free(bench);
}

/* start= says whose volume it is, and nothing else. */
static void one_permit_answers_one_question(void **state)
{
    struct bench *bench = copy_in_staging();

    (void)state;
    bench_permit(bench, "start=a0");
    assert_prints_no_command(bench, REASON_ENTRY_ELSEWHERE);
    assert_says("list has it at http://production:2380");
    bench_endpoint(bench, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING);
    assert_prints_no_command(bench, REASON_COPY_LIVES);
    assert_says("running at http://endpoint-4:2379");
    free(bench);
}

static void a_claim_is_not_taken_from_who_is_founding(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->record.state = RECORD_CLAIMED;
    bench_set(bench->record.claim.slot, NAME_BYTES, "pod-1");
    bench_set(bench->record.claim.nonce, NONCE_BYTES, "n1");
    assert_prints_no_command(bench, REASON_CLAIMED_BY_OTHER);
    bench_set(bench->record.claim.slot, NAME_BYTES, "pod-0");
    assert_int_equal(say(bench).would_help.kind, PERMIT_FORGET);
    bench->view.endpoints[1].reach = REACH_SILENT;
    assert_prints_no_command(bench, REASON_CLAIMED_BY_OTHER);
    free(bench);
}

/* The endpoints name another cluster than the record: its members may only be away. */
static void another_cluster_at_the_endpoints_forgets_nobody(void **state)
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
    add_slot(bench, "pod-7", BENCH_OURS); /* an older record: one member in two slots */
    assert_prints_no_command(bench, REASON_LOST_UNPROVEN);
    free(bench);
}

static void a_permit_that_does_nothing_is_told_so(void **state)
{
    static const struct {
        const char *permit, *words;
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
        assert_int_equal(say(bench).action, JOIN_START);
        assert_says(cases[i].words);
        bench->facts.file_permits.count = 0;
        permit_list_parse(&bench->record.permits, "archive=a1", PERMIT_FROM_RECORD); /* another pod's */
        say(bench);
        assert_null(strstr(text, "has no effect"));
        free(bench);
    }
}

/* As a person does who gives the member's name for its ID. */
static void a_permit_for_another_one_is_told_so(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_listed(bench);
    bench->facts.settings.lost_data = DATA_POLICY_REFUSE;
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->facts.polled_for_ms = JOIN_POLL_WINDOW_MS;
    bench_recorded(bench);
    bench_permit(bench, "replace=etcd-0");
    assert_int_equal(say(bench).reason, REASON_LOST_REFUSED);
    assert_says("--lost-data=replace");
    assert_says("The permit replace=etcd-0 has no effect here: it names a different");
    free(bench);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_comes_first_names_the_others),
        cmocka_unit_test(who_is_known_by_address_alone_may_hold_the_data),
        cmocka_unit_test(who_has_no_pod_needs_a_scale_up),
        cmocka_unit_test(who_waits_for_a_quorum_says_how_it_comes),
        cmocka_unit_test(where_nobody_tells_the_voters_the_record_does),
        cmocka_unit_test(when_all_came_up_empty_there_is_a_way_on),
        cmocka_unit_test(a_hasty_permit_gives_nothing_up),
        cmocka_unit_test(data_that_was_given_up_too_early_stays),
        cmocka_unit_test(unreadable_data_may_be_needed_in_an_outage),
        cmocka_unit_test(a_copy_is_shown_its_original),
        cmocka_unit_test(one_permit_answers_one_question),
        cmocka_unit_test(a_claim_is_not_taken_from_who_is_founding),
        cmocka_unit_test(another_cluster_at_the_endpoints_forgets_nobody),
        cmocka_unit_test(a_member_of_another_slot_is_not_removed),
        cmocka_unit_test(a_permit_that_does_nothing_is_told_so),
        cmocka_unit_test(a_permit_for_another_one_is_told_so),
    };
    return cmocka_run_group_tests_name("advice", tests, NULL, NULL);
}
