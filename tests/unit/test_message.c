/* What a refusal says: what was seen, what it means, what to do, and the one command that would allow it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "join_message_line.h"
#include "log_bench.h"
#include "usher/join/message.h"

static char text[4096];

static enum join_action say(const struct bench *bench, const struct message_details *details)
{
    struct join_decision decision = join_decide(&bench->facts);

    join_message_line(&bench->facts, &decision, details, text, sizeof text);
    log_bench_assert_parts(text);
    assert_true(strncmp(text, reason_sentence(decision.reason), strlen(reason_sentence(decision.reason))) == 0);
    return decision.action;
}

static void assert_says(const char *words)
{
    if (strstr(text, words) == NULL)
        fail_msg("\"%s\" is missing in: %s", words, text);
}

static const struct message_details details = {.data_dir = "/var/lib/etcd"};

static void data_of_another_cluster(void **state)
{
    struct bench *bench = bench_new();
    struct message_details in_kubernetes = details;

    (void)state;
    bench_with_data(bench);
    bench->facts.wal.cluster.value = bench->view.cluster.value = BENCH_OTHER_CLUSTER; /* which has removed it */
    bench_recorded(bench);
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_says("data of member a0 of cluster c2");
    assert_says("the set record names cluster c1");
    assert_says("has quorum [http://endpoint-1:2379: serving, member a1 of cluster c1");
    assert_says(". Next: ");
    assert_says("would archive this data");
    assert_says(". To allow it once: echo 'archive=a0' > '/var/lib/etcd/usher-permit'");
    in_kubernetes.set_record = "configmap:etcd-usher";
    in_kubernetes.pod_namespace = "db";
    say(bench, &in_kubernetes);
    assert_says(
        ". To allow it once: kubectl -n db patch configmap etcd-usher --type=merge -p 'data: {permit: archive=a0}'");
    free(bench);
}

/* Restored as etcd's own guide has it, and nobody told the record: the endpoints are right, and so are the volumes. */
static void a_record_of_before_a_restore(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_recorded(bench);
    bench->record.cluster.value = BENCH_OTHER_CLUSTER;
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_says(reason_remedy(REASON_CLUSTERS_DISAGREE));
    bench_with_data(bench), bench_unreachable(bench);
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_says("write its cluster ID into the set record");
    free(bench);
}

/* Whoever gives a cluster up is told where else its keys may be. */
static void a_cluster_is_given_up(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench_recorded(bench);
    bench->record.endpoint_count = bench->record.slot_count = 1;
    assert_int_equal(say(bench, &details), JOIN_WAIT);
    assert_says("is mounted. ");
    assert_says("would permanently abandon that cluster");
    bench->facts.has_api = true; /* a data directory that is on no volume is refused there */
    bench->record.slot_count = 3;
    bench->record.slots[1] = (struct record_slot){.name = "pod-1", .id = {0xa1}, .has_left = true};
    bench->record.slots[2] = (struct record_slot){.name = "pod-2", .id = {0xa2}, .has_left = true};
    assert_int_equal(say(bench, &details), JOIN_WAIT);
    assert_says("(docs/disaster-recovery.md): pod-1, pod-2. A permit");
    free(bench);
}

/* A new machine with the settings of one that restarts just now: the command would take that one out. */
static void a_copied_peer_url(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_listed(bench);
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    bench->facts.polled_for_ms = JOIN_POLL_WINDOW_MS;
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_null(strstr(text, "--peer-url"));
    bench_set(bench->facts.settings.name, NAME_BYTES, "d");
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_says("named \"pod-0\" and has the peer URL http://pod-0:2380");
    assert_says("--peer-url");
    assert_says("would permanently remove");
    free(bench);
}

static void the_first_newer_member(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_set(bench->view.list.members[0].version, VERSION_BYTES, "3.5.33");
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.5.34");
    assert_int_equal(say(bench, &details), JOIN_ADD);
    assert_null(strstr(text, "rolled back"));
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.6.14");
    say(bench, &details);
    assert_says("this pod runs etcd 3.6.14");
    assert_says("member runs 3.5.33");
    assert_says("rolled back");
    free(bench);
}

/* Wherever it stands, a person must not wait for it to work. */
static void a_mistyped_permit_is_named(void **state)
{
    static const char sentence[] = ". A permit was ignored: ";
    struct bench *bench = bench_new();

    (void)state;
    bench_with_data(bench);
    bench->facts.wal.cluster.value = BENCH_OTHER_CLUSTER;
    bench_recorded(bench);
    bench_permit(bench, "start=b0");
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_null(strstr(text, "permit was ignored"));
    bench_permit(bench, "archives=a0");
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_says(sentence);
    bench->facts.file_permits.has_bad_entry = false;
    bench->record.permits.has_bad_entry = true;
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_says(sentence);
    free(bench);
}

static void data_that_cannot_be_read(void **state)
{
    struct bench *bench = bench_new();
    struct message_details torn = details;

    (void)state;
    torn.wal_problem = "/var/lib/etcd/member/wal/0.wal: the checksum of its metadata is wrong";
    bench->facts.wal.state = WAL_TORN;
    assert_int_equal(say(bench, &torn), JOIN_REFUSE);
    assert_says("Seen: /var/lib/etcd/member/wal/0.wal: the checksum of its metadata is wrong");
    assert_says("echo 'archive=pod-0' > '/var/lib/etcd/usher-permit'");
    free(bench);
}

/* A learner whose pod never comes back holds up every join: who is sure of that gets the command, and nobody else. */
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
    assert_says("`etcd-usher remove-member abc`");
    free(bench);
}

static void a_volume_of_another_slot(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench->facts.volume.is_of_other_slot = TRI_YES;
    bench_set(bench->facts.volume.owner_slot, NAME_BYTES, "pod-9");
    assert_int_equal(say(bench, &details), JOIN_REFUSE);
    assert_says("on the volume of \"pod-9\"");
    assert_says("usher-permit'");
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
    assert_int_equal(say(bench, &unread), JOIN_WAIT);
    assert_says("the set record cannot be read (cannot open /shared/record: Permission denied)");
    assert_says("; no endpoint responds [http://endpoint-1:2379: unreachable; ");
    free(bench);
}

/* A name server that is away is no life at an endpoint. */
/* Its etcd refuses connections, and so is no endpoint that keeps silent. */
static void a_neighbour_that_takes_a_connection_alone(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->facts.settings.bootstrap = BOOTSTRAP_RECORD;
    snprintf(bench->facts.bootstrap.unresponsive, URL_BYTES, "http://endpoint-1:2379");
    assert_int_equal(say(bench, &details), JOIN_WAIT);
    assert_says("agent port of http://endpoint-1:2379");
    free(bench);
}

static void nobody_could_be_asked(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->view.live = LIVE_NO_QUORUM;
    bench->view.endpoints[0].state = ENDPOINT_UNKNOWN;
    assert_int_equal(say(bench, &details), JOIN_WAIT);
    assert_says("could not be checked [http://endpoint-1:2379: unknown; ");
    bench->view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    assert_int_equal(say(bench, &details), JOIN_WAIT);
    assert_says("no linearizable read succeeded [http://endpoint-1:2379: no quorum; ");
    free(bench);
}

static void another_founder_is_named(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench->facts.settings.bootstrap = BOOTSTRAP_ONCE;
    snprintf(bench->facts.settings.bootstrap_once_name, NAME_BYTES, "Etcd-0");
    snprintf(bench->facts.settings.name, NAME_BYTES, "etcd-0");
    assert_int_equal(say(bench, &details), JOIN_WAIT);
    assert_says("bootstrap member is \"Etcd-0\", and this member is \"etcd-0\"");
    free(bench);
}

static void a_wrong_place_and_unreadable_notes(void **state)
{
    struct bench *bench = bench_new();
    struct message_details wrong = details;

    (void)state;
    bench->facts.data_dir_state = DATA_DIR_WAL_ELSEWHERE;
    wrong.data_dir_detail = "/var/lib/etcd/etcd/member/wal/0.wal";
    assert_int_equal(say(bench, &wrong), JOIN_REFUSE);
    assert_says("(/var/lib/etcd/etcd/member/wal/0.wal)");
    bench->facts.data_dir_state = DATA_DIR_GOOD;
    bench->facts.volume.is_readable = TRI_NO;
    wrong.state_file_problem = "/var/lib/etcd/usher.json is not JSON";
    (void)say(bench, &wrong);
    assert_says(". usher.json: /var/lib/etcd/usher.json is not JSON");
    free(bench);
}

/* Every endpoint with the longest words that it can have: the text is cut, never overrun, and a small buffer is enough,
 * too. */
static void the_longest_words_are_cut(void **state)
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

/* However much was seen: the command that a person needs is said whole. */
static void what_to_do_is_never_cut(void **state)
{
    static const char command[] = ". To allow it once: echo 'archive=a0' > '/var/lib/etcd/usher-permit'";
    struct bench *bench = bench_new();
    struct join_decision decision;
    char words[2048];

    (void)state;
    bench_with_data(bench);
    bench->facts.wal.cluster.value = bench->view.cluster.value = BENCH_OTHER_CLUSTER;
    bench_recorded(bench);
    while (bench->view.endpoint_count < ENDPOINTS_MAX)
        bench_endpoint(bench, UINT64_MAX, UINT64_MAX, ENDPOINT_UNREACHABLE);
    for (size_t i = 0; i < ENDPOINTS_MAX; i++)
        memset(bench->view.endpoints[i].address, 'a', URL_BYTES - 1);
    decision = join_decide(&bench->facts);
    join_message_line(&bench->facts, &decision, &details, words, sizeof words);
    assert_int_equal(strlen(words), sizeof words - 1);
    assert_string_equal(words + strlen(words) - (sizeof command - 1), command);
    free(bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(data_of_another_cluster),
        cmocka_unit_test(a_record_of_before_a_restore),
        cmocka_unit_test(data_that_cannot_be_read),
        cmocka_unit_test(a_cluster_is_given_up),
        cmocka_unit_test(a_copied_peer_url),
        cmocka_unit_test(the_first_newer_member),
        cmocka_unit_test(a_learner_that_is_gone),
        cmocka_unit_test(a_volume_of_another_slot),
        cmocka_unit_test(a_record_that_cannot_be_read),
        cmocka_unit_test(another_founder_is_named),
        cmocka_unit_test(nobody_could_be_asked),
        cmocka_unit_test(a_neighbour_that_takes_a_connection_alone),
        cmocka_unit_test(a_wrong_place_and_unreadable_notes),
        cmocka_unit_test(the_longest_words_are_cut),
        cmocka_unit_test(what_to_do_is_never_cut),
        cmocka_unit_test(a_mistyped_permit_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
