/* The message of a join refusal: the evidence, its meaning, the remedy, and the command that would permit the
 * action. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "join_message_line.h"
#include "log_bench.h"
#include "usher/member/messages/message.h"

static char text[4096];

static enum join_action decide_and_format(const struct bench *bench, const struct message_details *details)
{
    struct join_decision decision = join_decide(&bench->facts);

    join_message_line(&bench->facts, &decision, details, text, sizeof text);
    log_bench_assert_parts(text);
    assert_true(strncmp(text, reason_sentence(decision.reason), strlen(reason_sentence(decision.reason))) == 0);
    return decision.action;
}

static void assert_contains(const char *expected)
{
    if (strstr(text, expected) == NULL)
        fail_msg("\"%s\" is missing in: %s", expected, text);
}

static const struct message_details details = {.data_dir = "/var/lib/etcd"};

static void data_of_another_cluster(void **state)
{
    struct bench *bench = bench_new();
    struct message_details in_kubernetes = details;

    (void)state;
    bench_with_data(bench);
    /* That cluster removed the member. */
    bench->facts.wal.cluster.value = bench->view.cluster.value = BENCH_OTHER_CLUSTER;
    bench_recorded(bench);
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains("data of member a0 of cluster c2");
    assert_contains("the set record names cluster c1");
    assert_contains("has quorum [http://endpoint-1:2379: serving, member a1 of cluster c1");
    assert_contains(". Next: ");
    assert_contains("would archive this data");
    assert_contains(". To allow it once: echo 'archive=a0' > '/var/lib/etcd/usher-permit'");
    in_kubernetes.set_record = "configmap:etcd-usher";
    in_kubernetes.pod_namespace = "db";
    decide_and_format(bench, &in_kubernetes);
    assert_contains(
        ". To allow it once: kubectl -n db patch configmap etcd-usher --type=merge -p 'data: {permit: archive=a0}'");
    free(bench);
}

/* The cluster was restored by following etcd's own guide, and the set record was not updated. The endpoints and the
 * volumes are correct. */
static void a_record_that_predates_a_restore(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_recorded(bench);
    bench->record.cluster.value = BENCH_OTHER_CLUSTER;
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains(reason_remedy(REASON_CLUSTERS_DISAGREE));
    bench_with_data(bench), bench_unreachable(bench);
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains("write its cluster ID into the set record");
    free(bench);
}

/* Before a user abandons a cluster, the message lists other volumes that may still hold its keys. */
static void abandoning_a_cluster_names_volumes_that_may_hold_data(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench_recorded(bench);
    bench->record.endpoint_count = bench->record.slot_count = 1;
    assert_int_equal(decide_and_format(bench, &details), JOIN_WAIT);
    assert_contains("is mounted. ");
    assert_contains("would permanently abandon that cluster");
    bench->facts.has_api = true; /* in Kubernetes, a data directory must be on a volume */
    bench->record.slot_count = 3;
    bench->record.slots[1] = (struct record_slot){.name = "pod-1", .id = {0xa1}, .has_left = true};
    bench->record.slots[2] = (struct record_slot){.name = "pod-2", .id = {0xa2}, .has_left = true};
    assert_int_equal(decide_and_format(bench, &details), JOIN_WAIT);
    assert_contains("(docs/disaster-recovery.md): pod-1, pod-2. A permit");
    free(bench);
}

/* A new machine has the settings of a member that is restarting. The suggested command would remove that member. */
static void a_copied_peer_url(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_listed(bench);
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->facts.polled_for_ms = JOIN_POLL_WINDOW_MS;
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_null(strstr(text, "--peer-url"));
    bench_set(bench->facts.settings.name, NAME_BYTES, "d");
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains("named \"pod-0\" and has the peer URL http://pod-0:2380");
    assert_contains("--peer-url");
    assert_contains("would permanently remove");
    free(bench);
}

static void the_first_newer_member(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_set(bench->view.list.members[0].version, VERSION_BYTES, "3.5.33");
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.5.34");
    assert_int_equal(decide_and_format(bench, &details), JOIN_ADD);
    assert_null(strstr(text, "rolled back"));
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.6.14");
    decide_and_format(bench, &details);
    assert_contains("this pod runs etcd 3.6.14");
    assert_contains("member runs 3.5.33");
    assert_contains("rolled back");
    free(bench);
}

/* An invalid permit is reported, whether it is in the file or in the set record, so that the user does not wait for it
 * to take effect. */
static void a_mistyped_permit_is_named(void **state)
{
    static const char sentence[] = ". A permit was ignored: ";
    struct bench *bench = bench_new();

    (void)state;
    bench_with_data(bench);
    bench->facts.wal.cluster.value = BENCH_OTHER_CLUSTER;
    bench_recorded(bench);
    bench_permit(bench, "start=b0");
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_null(strstr(text, "permit was ignored"));
    bench_permit(bench, "archives=a0");
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains(sentence);
    bench->facts.file_permits.has_bad_entry = false;
    bench->record.permits.has_bad_entry = true;
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains(sentence);
    free(bench);
}

static void data_that_cannot_be_read(void **state)
{
    struct bench *bench = bench_new();
    struct message_details torn = details;

    (void)state;
    torn.wal_problem = "/var/lib/etcd/member/wal/0.wal: the checksum of its metadata is wrong";
    bench->facts.wal.state = WAL_TORN;
    assert_int_equal(decide_and_format(bench, &torn), JOIN_REFUSE);
    assert_contains("Seen: /var/lib/etcd/member/wal/0.wal: the checksum of its metadata is wrong");
    assert_contains("echo 'archive=pod-0' > '/var/lib/etcd/usher-permit'");
    free(bench);
}

/* Only the data volume was lost, and the separate WAL volume remains. */
static void a_wal_without_a_database(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench->facts.wal.state = WAL_UNREADABLE;
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains(reason_remedy(REASON_DATA_UNREADABLE));
    bench_with_data(bench);
    bench->facts.wal.state = WAL_UNREADABLE;
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_null(strstr(text, reason_remedy(REASON_DATA_UNREADABLE)));
    assert_contains("--data-dir");
    assert_contains("archive=pod-0");
    bench_unreachable(bench);
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains("docs/disaster-recovery.md");
    assert_null(strstr(text, "archive="));
    free(bench);
}

/* A learner whose pod never returns blocks every join. The removal command is suggested only if the learner is known to
 * be gone. */
static void a_learner_that_is_gone(void **state)
{
    const struct join_decision decision = {.action = JOIN_WAIT, .reason = REASON_LEARNER_BEFORE_US};
    struct bench *bench = bench_new();
    struct message_details gone = details;

    (void)state;
    join_message_line(&bench->facts, &decision, &gone, text, sizeof text);
    assert_null(strstr(text, "etcdctl"));
    gone.gone_learner.value = 0xabc;
    join_message_line(&bench->facts, &decision, &gone, text, sizeof text);
    assert_contains("`etcd-usher remove-member abc`");
    free(bench);
}

static void a_volume_of_another_slot(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench->facts.volume.is_of_other_slot = TRI_YES;
    bench_set(bench->facts.volume.owner_slot, NAME_BYTES, "pod-9");
    assert_int_equal(decide_and_format(bench, &details), JOIN_REFUSE);
    assert_contains("on the volume of \"pod-9\"");
    assert_contains("usher-permit'");
    free(bench);
}

static void a_record_that_cannot_be_read(void **state)
{
    struct bench *bench = bench_new();
    struct message_details unread = details;

    (void)state;
    bench_unreachable(bench);
    bench->record.state = RECORD_UNREADABLE;
    unread.record_problem = "cannot open /shared/record: Permission denied";
    assert_int_equal(decide_and_format(bench, &unread), JOIN_WAIT);
    assert_contains("the set record cannot be read (cannot open /shared/record: Permission denied)");
    assert_contains("; no endpoint responds [http://endpoint-1:2379: unreachable; ");
    free(bench);
}

/* The neighbour's etcd refuses connections, so the endpoint is not unresponsive. Its agent port accepts a connection
 * but does not respond. */
static void an_unresponsive_agent_port_is_named(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->facts.settings.bootstrap = BOOTSTRAP_RECORD;
    snprintf(bench->facts.bootstrap.unresponsive, URL_BYTES, "http://endpoint-1:2379");
    assert_int_equal(decide_and_format(bench, &details), JOIN_WAIT);
    assert_contains("agent port of http://endpoint-1:2379");
    free(bench);
}

/* An unavailable DNS server is not evidence that an endpoint is running. */
static void unchecked_endpoints_are_distinguished_from_a_lost_quorum(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->view.live = LIVE_NO_QUORUM;
    bench->view.endpoints[0].state = ENDPOINT_UNKNOWN;
    assert_int_equal(decide_and_format(bench, &details), JOIN_WAIT);
    assert_contains("could not be checked [http://endpoint-1:2379: unknown; ");
    bench->view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    assert_int_equal(decide_and_format(bench, &details), JOIN_WAIT);
    assert_contains("no linearizable read succeeded [http://endpoint-1:2379: no quorum; ");
    free(bench);
}

static void the_quorum_of_another_cluster_is_not_denied(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_with_data(bench);
    bench_no_quorum(bench);
    bench->view.endpoints[0].state = ENDPOINT_SERVING;
    bench->view.endpoints[0].cluster.value = bench->facts.wal.cluster.value + 1;
    (void)decide_and_format(bench, &details);
    assert_contains("only another cluster has served a linearizable read [http://endpoint-1:2379: serving");
    free(bench);
}

static void the_bootstrap_member_is_named(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->facts.settings.bootstrap = BOOTSTRAP_ONCE;
    snprintf(bench->facts.settings.bootstrap_once_name, NAME_BYTES, "Etcd-0");
    snprintf(bench->facts.settings.name, NAME_BYTES, "etcd-0");
    assert_int_equal(decide_and_format(bench, &details), JOIN_WAIT);
    assert_contains("bootstrap member is \"Etcd-0\", and this member is \"etcd-0\"");
    free(bench);
}

static void a_misplaced_wal_and_an_unreadable_state_file(void **state)
{
    struct bench *bench = bench_new();
    struct message_details wrong = details;

    (void)state;
    bench->facts.data_dir_state = DATA_DIR_WAL_ELSEWHERE;
    wrong.data_dir_detail = "/var/lib/etcd/etcd/member/wal/0.wal";
    assert_int_equal(decide_and_format(bench, &wrong), JOIN_REFUSE);
    assert_contains("(/var/lib/etcd/etcd/member/wal/0.wal)");
    bench->facts.data_dir_state = DATA_DIR_GOOD;
    bench->facts.volume.is_readable = TRI_NO;
    wrong.state_file_problem = "/var/lib/etcd/usher.json is not JSON";
    (void)decide_and_format(bench, &wrong);
    assert_contains(". usher.json: /var/lib/etcd/usher.json is not JSON");
    free(bench);
}

/* Every endpoint has the longest possible address and error. The message is truncated without overflowing, even in a
 * small buffer. */
static void long_evidence_is_truncated(void **state)
{
    struct bench *bench = bench_new();
    struct join_decision decision;
    struct {
        char text[64], guard[8];
    } small = {.guard = "guarded"};

    (void)state;
    bench_unreachable(bench);
    while (bench->view.endpoint_count < ENDPOINTS_MAX)
        bench_endpoint(bench, UINT64_MAX, UINT64_MAX, ENDPOINT_UNREACHABLE);
    for (size_t i = 0; i < ENDPOINTS_MAX; i++) {
        memset(bench->view.endpoints[i].address, 'a', URL_BYTES - 1);
        memset(bench->view.endpoints[i].problem, 'p', PROBLEM_BYTES - 1);
    }
    decision = join_decide(&bench->facts);
    join_message_line(&bench->facts, &decision, &details, text, sizeof text);
    assert_true(strlen(text) < sizeof text && strlen(text) > 1000);
    join_message_line(&bench->facts, &decision, &details, small.text, sizeof small.text);
    assert_int_equal(strlen(small.text), sizeof small.text - 1);
    assert_string_equal(small.guard, "guarded");
    free(bench);
}

/* However long the evidence is, the suggested command is printed in full. */
static void the_command_is_never_truncated(void **state)
{
    static const char command[] = ". To allow it once: echo 'archive=a0' > '/var/lib/etcd/usher-permit'";
    struct bench *bench = bench_new();
    struct join_decision decision;
    char line[2048];

    (void)state;
    bench_with_data(bench);
    bench->facts.wal.cluster.value = bench->view.cluster.value = BENCH_OTHER_CLUSTER;
    bench_recorded(bench);
    while (bench->view.endpoint_count < ENDPOINTS_MAX)
        bench_endpoint(bench, UINT64_MAX, UINT64_MAX, ENDPOINT_UNREACHABLE);
    for (size_t i = 0; i < ENDPOINTS_MAX; i++)
        memset(bench->view.endpoints[i].address, 'a', URL_BYTES - 1);
    decision = join_decide(&bench->facts);
    join_message_line(&bench->facts, &decision, &details, line, sizeof line);
    assert_int_equal(strlen(line), sizeof line - 1);
    assert_string_equal(line + strlen(line) - (sizeof command - 1), command);
    free(bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(data_of_another_cluster),
        cmocka_unit_test(a_record_that_predates_a_restore),
        cmocka_unit_test(data_that_cannot_be_read),
        cmocka_unit_test(a_wal_without_a_database),
        cmocka_unit_test(abandoning_a_cluster_names_volumes_that_may_hold_data),
        cmocka_unit_test(a_copied_peer_url),
        cmocka_unit_test(the_first_newer_member),
        cmocka_unit_test(a_learner_that_is_gone),
        cmocka_unit_test(a_volume_of_another_slot),
        cmocka_unit_test(a_record_that_cannot_be_read),
        cmocka_unit_test(the_bootstrap_member_is_named),
        cmocka_unit_test(unchecked_endpoints_are_distinguished_from_a_lost_quorum),
        cmocka_unit_test(the_quorum_of_another_cluster_is_not_denied),
        cmocka_unit_test(an_unresponsive_agent_port_is_named),
        cmocka_unit_test(a_misplaced_wal_and_an_unreadable_state_file),
        cmocka_unit_test(long_evidence_is_truncated),
        cmocka_unit_test(the_command_is_never_truncated),
        cmocka_unit_test(a_mistyped_permit_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
