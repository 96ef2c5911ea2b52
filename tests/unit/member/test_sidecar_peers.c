/* Tests the sidecar while its etcd runs without a quorum: when it reads the other pods from the API, and what it
 * reports. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "log_bench.h"
#include "scratch.h"
#include "usher/member/entry_points.h"

static struct fake_world fake;
static struct sidecar sidecar;

/* A set of three was scaled to one: we are etcd-0. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.set.replicas = fake.set.created = 1;
    fake.has_own_list = true;
    fake.view.live = sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake.view.list_from = sidecar.iteration.id;
    sidecar.usher.view.endpoint_count = 1;
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_YES};
    sidecar.iteration.quorum_read_at_ms = -1;
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.state_file.was_voter = true;
    log_bench_begin();
    return 0;
}

static int tear_down(void **state)
{
    log_bench_end();
    return scratch_remove(state);
}

static void run_for(unsigned count)
{
    for (; count > 0; count--, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_peers);
}

static enum api_answer answers[3]; /* by ordinal */
static unsigned pod_reads;

static void read_pod(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                     struct usher_error *err)
{
    (void)self, (void)err;
    assert_true(deadline_left_ms(deadline) <= 1000);
    *out = fake.own_pod;
    if (name == NULL)
        return;
    pod_reads++;
    *out = (struct pod_facts){.answer = answers[name[strlen("etcd-")] - '0']};
}

static void the_api_is_asked_every_five_seconds(void **state)
{
    (void)state;
    run_for(5);
    assert_int_equal(fake.set_reads, 1);
    run_for(1);
    assert_int_equal(fake.set_reads, 2);
    assert_true(sidecar.report.peers_asked_at_ms > 0);
}

/* The sidecar allows time for an election. A member that has a quorum or is leaving needs no peers. */
static void the_api_is_read_only_while_the_quorum_is_missing(void **state)
{
    (void)state;
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
    run_for(5);
    assert_int_equal(fake.set_reads, 0);
    assert_int_equal(sidecar.report.peers_asked_at_ms, -1);
    run_for(1);
    assert_int_equal(fake.set_reads, 1);
    sidecar.iteration.own.has_quorum = true;
    run_for(10);
    sidecar.iteration.own.has_quorum = false;
    sidecar.iteration.is_stopping = true;
    run_for(10);
    sidecar.iteration.is_stopping = false;
    sidecar.iteration.state.was_removed = true;
    run_for(10);
    sidecar.iteration.state.was_removed = false;
    sidecar.iteration.state.has_left = true;
    run_for(10);
    sidecar.iteration.state.has_left = false;
    sidecar.iteration.own.port_accepts = TRI_NO; /* our etcd does not run */
    run_for(10);
    sidecar.iteration.own.port_accepts = TRI_YES;
    sidecar.usher.state_file_status = STATE_FILE_UNREADABLE; /* our previous membership is unknown */
    run_for(10);
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.state_file.was_voter = false; /* a learner, and the others have their quorum */
    sidecar.usher.view.live = LIVE_REACHABLE;
    run_for(10);
    assert_int_equal(fake.set_reads, 1);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    run_for(1);
    assert_int_equal(fake.set_reads, 2);
}

static void the_required_replica_count_is_logged_once_per_outage(void **state)
{
    static const char advice[] =
        ". Next: scale the StatefulSet to at least 2: the volumes of etcd-1 and etcd-2 hold the missing voters";

    (void)state;
    run_for(20);
    assert_int_equal(log_bench_count(advice), 1);
    assert_int_equal(sidecar.last.reason, REASON_SEATS_MISSING);
    fake.set.start = 3; /* this changes the advice */
    run_for(20);
    assert_int_equal(log_bench_count("to at least 2 with ordinals.start 2: the volumes of"), 1);
    fake.set.start = 0;
    sidecar.iteration.own.has_quorum = true;
    run_for(1);
    sidecar.iteration.own.has_quorum = false;
    run_for(20);
    assert_int_equal(log_bench_count(advice), 2);
}

static void the_status_has_the_required_replica_count_until_the_scale_up(void **state)
{
    (void)state;
    run_for(1);
    assert_non_null(sidecar.report.scale_down_warning);
    assert_non_null(strstr(sidecar.report.scale_down_warning->text, "scale the StatefulSet to at least 2"));
    sidecar.iteration.own.has_quorum = true;
    run_for(1);
    assert_null(sidecar.report.scale_down_warning);
    sidecar.iteration.own.has_quorum = false;
    run_for(6);
    assert_non_null(sidecar.report.scale_down_warning);
    fake.set.replicas = fake.set.created = 3; /* the pods exist again, but their members have not started */
    run_for(6);
    assert_null(sidecar.report.scale_down_warning);
}

static void lost_volumes_are_logged_once(void **state)
{
    (void)state;
    fake.record.slots[1].is_empty = fake.record.slots[2].is_empty = true;
    run_for(20);
    assert_int_equal(log_bench_count("2 of 3 voters restarted with empty volumes"), 1);
    assert_int_equal(log_bench_count("to at least"), 0);
    assert_int_equal(sidecar.last.reason, REASON_QUORUM_LOST);
}

/* etcd 3.6 can list voters as learners. An unreachable member that has not confirmed being a learner may restore the
 * quorum. */
static void a_possible_voter_is_awaited(void **state)
{
    struct endpoint_view *third = &sidecar.usher.view.endpoints[1];

    (void)state;
    fake.record.slots[1].is_empty = fake.view.list.members[2].is_learner = true;
    run_for(20);
    assert_int_equal(log_bench_count("restarted with empty volumes"), 0);
    *third = (struct endpoint_view){.member = {3}, .cluster = {FAKE_CLUSTER}, .is_learner = true};
    sidecar.usher.view.endpoint_count = 2;
    run_for(20);
    assert_int_equal(log_bench_count("1 of 2 voters restarted with empty volumes"), 1);
}

/* With OrderedReady, the controller creates the next pod only when this one is ready. */
static void pods_blocked_by_our_readiness_are_reported(void **state)
{
    (void)state;
    fake.set.is_ordered = true;
    fake.set.replicas = 3;
    run_for(1);
    assert_true(sidecar.report.peers_are_not_created);
    assert_int_equal(log_bench_count("peers-not-created"), 1);
    run_for(10);
    assert_int_equal(log_bench_count("peers-not-created"), 1);
    sidecar.iteration.own.has_quorum = true;
    run_for(1);
    assert_false(sidecar.report.peers_are_not_created);
}

/* Three pods are desired and two exist, but one of those may not be a voter. The sidecar reads the pods of the set's
 * other slots to find out. */
static void only_the_pods_of_voters_count_as_peers(void **state)
{
    static const struct {
        const char *name;
        uint64_t ours; /* etcd-0 has 1 */
        enum api_answer pods[3];
        bool are_not_created;
    } rows[] = {{"one voter's pod exists", 1, {API_FOUND, API_NOT_FOUND, API_FOUND}, false},
                {"the other voter's pod exists", 1, {API_FOUND, API_FOUND, API_NOT_FOUND}, false},
                {"none", 1, {API_FOUND, API_NOT_FOUND, API_NOT_FOUND}, true},
                {"the API does not respond", 1, {API_FOUND, API_NOT_FOUND, API_UNKNOWN}, false},
                {"none, and we are the last", 3, {API_NOT_FOUND, API_NOT_FOUND, API_FOUND}, true},
                {"our own pod exists, whatever the API reports", 3, {API_FOUND, API_NOT_FOUND, API_NOT_FOUND}, false}};

    (void)state;
    fake.set.replicas = 3;
    fake.set.is_ordered = true;
    fake.set.created = 2;
    fake.world.kube.read_pod = read_pod;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        sidecar.iteration.id.value = fake.view.list_from.value = rows[i].ours;
        memcpy(answers, rows[i].pods, sizeof answers);
        fake.jumped_ms += 5000;
        run_for(1);
        if (sidecar.report.peers_are_not_created != rows[i].are_not_created)
            fail_msg("%s", rows[i].name);
    }
    fake.set.created = 3; /* all pods exist, so none is read */
    pod_reads = 0;
    fake.jumped_ms += 5000;
    run_for(1);
    assert_false(sidecar.report.peers_are_not_created);
    assert_int_equal(pod_reads, 0);
}

static void each_outage_logs_a_warning(void **state)
{
    (void)state;
    run_for(5);
    sidecar.iteration.own.has_quorum = true;
    run_for(1);
    sidecar.iteration.own.has_quorum = false;
    run_for(5);
    assert_int_equal(log_bench_count("Z warn "), 2);
}

static void a_lost_quorum_is_an_error_with_advice_and_hides_other_causes(void **state)
{
    (void)state;
    fake.record.slots[1].is_empty = fake.record.slots[2].is_empty = true;
    fake.set.is_ordered = true;
    fake.set.replicas = 3;
    fake.set.created = 2;
    fake.other_pod.answer = API_FOUND;
    sidecar.usher.advice.again_at_ms = INT64_MAX;
    run_for(5);
    assert_int_equal(sidecar.last.reason, REASON_QUORUM_LOST);
    assert_int_equal(log_bench_count("Z error "), 1);
    assert_int_equal(log_bench_count(reason_remedy(REASON_QUORUM_LOST)), 1);
    snprintf(sidecar.usher.advice.text, sizeof sidecar.usher.advice.text, "rescue etcd-0");
    run_for(5);
    assert_int_equal(log_bench_count("Next: rescue etcd-0"), 1);
}

static void a_pod_without_a_stateful_set_reads_nothing_else(void **state)
{
    (void)state;
    fake.own_pod.set_name[0] = '\0';
    run_for(1);
    assert_int_equal(fake.own_pod_reads, 1);
    assert_int_equal(fake.set_reads + fake.other_pod_reads, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    static const struct CMUnitTest tests[] = {
        TEST(the_api_is_asked_every_five_seconds),
        TEST(the_api_is_read_only_while_the_quorum_is_missing),
        TEST(the_required_replica_count_is_logged_once_per_outage),
        TEST(the_status_has_the_required_replica_count_until_the_scale_up),
        TEST(lost_volumes_are_logged_once),
        TEST(a_possible_voter_is_awaited),
        TEST(pods_blocked_by_our_readiness_are_reported),
        TEST(only_the_pods_of_voters_count_as_peers),
        TEST(each_outage_logs_a_warning),
        TEST(a_lost_quorum_is_an_error_with_advice_and_hides_other_causes),
        TEST(a_pod_without_a_stateful_set_reads_nothing_else),
    };
    return cmocka_run_group_tests_name("sidecar_peers", tests, NULL, NULL);
}
