/* Our etcd runs, and has no quorum: when the API is asked for the others' pods, and what people are told. */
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

static void turns(unsigned count)
{
    for (; count > 0; count--, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_peers);
}

static enum api_answer answers[3]; /* by ordinal */
static unsigned asked;

static void read_pod(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                     struct usher_error *err)
{
    (void)self, (void)err;
    assert_true(deadline_left_ms(deadline) <= 1000);
    *out = fake.own_pod;
    if (name == NULL)
        return;
    asked++;
    *out = (struct pod_facts){.answer = answers[name[strlen("etcd-")] - '0']};
}

static void the_api_is_asked_every_five_seconds(void **state)
{
    (void)state;
    turns(5);
    assert_int_equal(fake.set_reads, 1);
    turns(1);
    assert_int_equal(fake.set_reads, 2);
    assert_true(sidecar.report.peers_asked_at_ms > 0);
}

/* An election takes a moment; and who has a quorum, or is on the way out, needs nobody. */
static void and_only_while_a_quorum_is_missing(void **state)
{
    (void)state;
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
    turns(5);
    assert_int_equal(fake.set_reads, 0);
    assert_int_equal(sidecar.report.peers_asked_at_ms, -1);
    turns(1);
    assert_int_equal(fake.set_reads, 1);
    sidecar.iteration.own.has_quorum = true;
    turns(10);
    sidecar.iteration.own.has_quorum = false;
    sidecar.iteration.is_stopping = true;
    turns(10);
    sidecar.iteration.is_stopping = false;
    sidecar.iteration.state.was_removed = true;
    turns(10);
    sidecar.iteration.state.was_removed = false;
    sidecar.iteration.state.has_left = true;
    turns(10);
    sidecar.iteration.state.has_left = false;
    sidecar.iteration.own.port_accepts = TRI_NO; /* our etcd does not run */
    turns(10);
    sidecar.iteration.own.port_accepts = TRI_YES;
    sidecar.usher.state_file_status = STATE_FILE_UNREADABLE; /* nobody knows who we were */
    turns(10);
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.state_file.was_voter = false; /* a learner, and the others have their quorum */
    sidecar.usher.view.live = LIVE_REACHABLE;
    turns(10);
    assert_int_equal(fake.set_reads, 1);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    turns(1);
    assert_int_equal(fake.set_reads, 2);
}

static void the_number_that_heals_is_told_once_an_outage(void **state)
{
    static const char words[] =
        ". Next: scale the StatefulSet to at least 2: the volumes of etcd-1 and etcd-2 hold the missing voters";

    (void)state;
    turns(20);
    assert_int_equal(log_bench_count(words), 1);
    assert_int_equal(sidecar.last.reason, REASON_SEATS_MISSING);
    fake.set.start = 3; /* another answer */
    turns(20);
    assert_int_equal(log_bench_count("to at least 2 with ordinals.start 2: the volumes of"), 1);
    fake.set.start = 0;
    sidecar.iteration.own.has_quorum = true;
    turns(1);
    sidecar.iteration.own.has_quorum = false;
    turns(20);
    assert_int_equal(log_bench_count(words), 2);
}

static void lost_volumes_are_told_once(void **state)
{
    (void)state;
    fake.record.slots[1].is_empty = fake.record.slots[2].is_empty = true;
    turns(20);
    assert_int_equal(log_bench_count("2 of 3 voters restarted with empty volumes"), 1);
    assert_int_equal(log_bench_count("to at least"), 0);
    assert_int_equal(sidecar.last.reason, REASON_QUORUM_LOST);
}

/* etcd 3.6 can list voters as learners: one that is away, and says nothing of itself, may bring the quorum back. */
static void who_may_vote_is_awaited(void **state)
{
    struct endpoint_view *third = &sidecar.usher.view.endpoints[1];

    (void)state;
    fake.record.slots[1].is_empty = fake.view.list.members[2].is_learner = true;
    turns(20);
    assert_int_equal(log_bench_count("restarted with empty volumes"), 0);
    *third = (struct endpoint_view){.member = {3}, .cluster = {FAKE_CLUSTER}, .is_learner = true};
    sidecar.usher.view.endpoint_count = 2;
    turns(20);
    assert_int_equal(log_bench_count("1 of 2 voters restarted with empty volumes"), 1);
}

/* OrderedReady: the controller makes the next pod only when this one is ready. */
static void pods_that_wait_for_us_are_told(void **state)
{
    (void)state;
    fake.set.replicas = 3;
    turns(1);
    assert_true(sidecar.report.peers_are_not_created);
    assert_int_equal(log_bench_count("peers-not-created"), 1);
    turns(10);
    assert_int_equal(log_bench_count("peers-not-created"), 1);
    sidecar.iteration.own.has_quorum = true;
    turns(1);
    assert_false(sidecar.report.peers_are_not_created);
}

/* Three pods are wanted and two are there by number, one of which is no voter: the pods of our set's other slots tell.
 */
static void a_pod_that_is_no_voter_is_no_peer(void **state)
{
    static const struct {
        const char *name;
        uint64_t ours; /* etcd-0 has 1 */
        enum api_answer pods[3];
        bool are_not_created;
    } rows[] = {
        {"one voter's pod is there", 1, {API_FOUND, API_NOT_FOUND, API_FOUND}, false},
        {"the other one's", 1, {API_FOUND, API_FOUND, API_NOT_FOUND}, false},
        {"none", 1, {API_FOUND, API_NOT_FOUND, API_NOT_FOUND}, true},
        {"the API does not say", 1, {API_FOUND, API_NOT_FOUND, API_UNKNOWN}, false},
        {"none, and we are the last", 3, {API_NOT_FOUND, API_NOT_FOUND, API_FOUND}, true},
        {"our own pod is there, whatever the API says of it", 3, {API_FOUND, API_NOT_FOUND, API_NOT_FOUND}, false}};

    (void)state;
    fake.set.replicas = 3;
    fake.set.created = 2;
    fake.world.kube.read_pod = read_pod;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        sidecar.iteration.id.value = fake.view.list_from.value = rows[i].ours;
        memcpy(answers, rows[i].pods, sizeof answers);
        fake.jumped_ms += 5000;
        turns(1);
        if (sidecar.report.peers_are_not_created != rows[i].are_not_created)
            fail_msg("%s", rows[i].name);
    }
    fake.set.created = 3; /* all exist: nobody is asked about */
    asked = 0;
    fake.jumped_ms += 5000;
    turns(1);
    assert_false(sidecar.report.peers_are_not_created);
    assert_int_equal(asked, 0);
}

static void each_outage_logs_a_warning(void **state)
{
    (void)state;
    turns(5);
    sidecar.iteration.own.has_quorum = true;
    turns(1);
    sidecar.iteration.own.has_quorum = false;
    turns(5);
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
    turns(5);
    assert_int_equal(sidecar.last.reason, REASON_QUORUM_LOST);
    assert_int_equal(log_bench_count("Z error "), 1);
    assert_int_equal(log_bench_count(reason_remedy(REASON_QUORUM_LOST)), 1);
    snprintf(sidecar.usher.advice.text, sizeof sidecar.usher.advice.text, "rescue etcd-0");
    turns(5);
    assert_int_equal(log_bench_count("Next: rescue etcd-0"), 1);
}

static void a_pod_without_a_stateful_set_reads_nothing_else(void **state)
{
    (void)state;
    fake.own_pod.set_name[0] = '\0';
    turns(1);
    assert_int_equal(fake.own_pod_reads, 1);
    assert_int_equal(fake.set_reads + fake.other_pod_reads, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    static const struct CMUnitTest tests[] = {
        TEST(the_api_is_asked_every_five_seconds),
        TEST(and_only_while_a_quorum_is_missing),
        TEST(the_number_that_heals_is_told_once_an_outage),
        TEST(lost_volumes_are_told_once),
        TEST(who_may_vote_is_awaited),
        TEST(pods_that_wait_for_us_are_told),
        TEST(a_pod_that_is_no_voter_is_no_peer),
        TEST(each_outage_logs_a_warning),
        TEST(a_lost_quorum_is_an_error_with_advice_and_hides_other_causes),
        TEST(a_pod_without_a_stateful_set_reads_nothing_else),
    };
    return cmocka_run_group_tests_name("sidecar_peers", tests, NULL, NULL);
}
