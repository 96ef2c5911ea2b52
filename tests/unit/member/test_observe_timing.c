/* Tests the queries that a poll makes only in some cases, and the durations that it tracks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/member/join/observe.h"

static struct fake_world fake;
static struct usher usher;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

/* The first member responds but has no quorum. Only its local member list can show that it is waiting for our start. */
static void without_a_quorum(void)
{
    fake.has_own_list = true;
    fake.view.live = LIVE_NO_QUORUM;
    fake.view.endpoints[0].state = ENDPOINT_NO_QUORUM;
    fake.view.endpoints[1].state = fake.view.endpoints[2].state = ENDPOINT_UNREACHABLE;
}

static void an_empty_volume_uses_a_local_member_list_without_a_quorum(void **state)
{
    (void)state;
    observe_join(&usher);
    assert_false(usher.facts.has_own_list); /* the list came from a quorum */
    without_a_quorum();
    observe_join(&usher);
    assert_true(usher.facts.has_own_list);
    fake.view.endpoints[0].member.value = 0; /* the port is open, but there is no response */
    observe_join(&usher);
    assert_false(usher.facts.has_own_list);
    fake.view.endpoints[0].member.value = 1;
    fake.world.etcd.read_local_members = stub_world(NULL).etcd.read_local_members;
    observe_join(&usher);
    assert_false(usher.facts.has_own_list);
}

static void a_member_with_data_does_not_read_a_local_list(void **state)
{
    (void)state;
    without_a_quorum();
    scratch_lay_member(fake.settings.data_dir);
    observe_join(&usher);
    assert_false(usher.facts.has_own_list);
}

static void a_local_list_of_another_cluster_is_ignored(void **state)
{
    (void)state;
    without_a_quorum();
    fake.settings.join.expected_cluster.value = FAKE_CLUSTER + 1;
    fake.view.endpoints[0].cluster.value = 0;
    observe_join(&usher);
    assert_false(usher.facts.has_own_list);
}

static void each_duration_has_its_own_start(void **state)
{
    const struct join_facts *facts = &usher.facts;

    (void)state;
    fake.jumped_ms = 1000 * 1000;
    usher.observed.restore_status[0] = 'x'; /* left from the last poll, when a snapshot was pending */
    observe_join(&usher);
    assert_true(facts->record_unread_ms == 0 && facts->polled_for_ms == 0 && facts->since_our_removal_ms == -1);
    assert_int_equal(facts->learners_refused, 0);
    assert_string_equal(usher.observed.restore_status, "");
    usher.progress.observing_since_ms = usher.applied.our_removal_at_ms = usher.applied.learners_refused_at_ms =
        fake.world.clock.now_ms(&fake);
    usher.applied.learners_refused = 1;
    fake.record_is_unreadable = true;
    observe_join(&usher);
    fake.jumped_ms += 50 * 1000;
    observe_join(&usher);
    assert_in_range(facts->record_unread_ms, 50 * 1000, 59 * 1000);
    assert_in_range(facts->polled_for_ms, 50 * 1000, 59 * 1000);
    assert_in_range(facts->since_our_removal_ms, 50 * 1000, 59 * 1000);
    assert_int_equal(facts->learners_refused, 1);
    fake.jumped_ms += 10 * 1000; /* etcd may be asked again */
    observe_join(&usher);
    assert_int_equal(facts->learners_refused, 0);
    fake.record_is_unreadable = false;
    observe_join(&usher);
    assert_int_equal(facts->record_unread_ms, 0);
    assert_string_equal(usher.observed.record_problem.text, "");
    fake.record_is_unreadable = true;
    observe_join(&usher);
    assert_in_range(facts->record_unread_ms, 0, 9 * 1000);
}

/* A waiting agent reads the record once in five seconds. An agent that is about to decide always rereads it. */
static void the_record_is_cached_while_waiting(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++)
        observe_join(&usher);
    assert_int_equal(fake.record_reads, 3);
    usher.progress.is_held = true;
    observe_join(&usher);
    assert_int_equal(fake.record_reads, 3);
    usher.progress.is_held = false;
    usher.progress.waiting_for = REASON_NO_QUORUM_WAIT;
    observe_join(&usher);
    assert_int_equal(fake.record_reads, 3);
    fake.jumped_ms += 5000;
    observe_join(&usher);
    assert_int_equal(fake.record_reads, 4);
    fake.record_is_unreadable = true;
    fake.jumped_ms += 5000;
    observe_join(&usher);
    observe_join(&usher); /* a failed read is not cached */
    assert_int_equal(fake.record_reads, 6);
    fake.record_is_unreadable = false;
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    observe_join(&usher);
    observe_join(&usher);
    assert_int_equal(fake.record_reads, 7);
}

static void without_a_store_there_is_no_record(void **state)
{
    (void)state;
    usher.record_store.read = NULL;
    usher.record.state = RECORD_CLUSTER;
    observe_record(&usher);
    assert_int_equal(usher.record.state, RECORD_NOT_CONFIGURED);
}

/* Polls once more, and returns the total number of StatefulSet reads. */
static unsigned set_reads_after_poll(void)
{
    observe_join(&usher);
    return fake.set_reads;
}

/* A ready pod in the StatefulSet rules out a bootstrap for the lifetime of this process. */
static void the_stateful_set_is_read_without_data_if_no_member_responds(void **state)
{
    const struct stateful_set_facts *set = &usher.facts.set;
    struct state_file file = {0};
    struct usher_error err = {0};

    (void)state;
    fake.set.ready = 1;
    assert_int_equal(set_reads_after_poll(), 0);
    assert_true(usher.facts.has_api && set->replicas == -1 && set->created == -1 && set->ready == -1);
    assert_false(usher.facts.set_was_ready);
    fake.view.live = LIVE_UNREACHABLE;
    fake.view.endpoint_count = 0;
    assert_int_equal(set_reads_after_poll(), 1);
    assert_true(usher.facts.set_was_ready && set->ready == 1);
    fake.set.ready = 0;
    assert_int_equal(set_reads_after_poll(), 2);
    assert_true(usher.facts.set_was_ready);
    fake.own_pod.set_name[0] = '\0';
    assert_int_equal(set_reads_after_poll(), 2);
    assert_int_equal(set->answer, API_NOT_FOUND);
    snprintf(fake.own_pod.set_name, sizeof fake.own_pod.set_name, "etcd");
    scratch_write(scratch_path("%s/member/snap/db", fake.settings.data_dir), "db",
                  2); /* leftover files are not member data */
    assert_int_equal(set_reads_after_poll(), 3);
    scratch_lay_member(fake.settings.data_dir); /* a member with data starts without it */
    assert_int_equal(set_reads_after_poll(), 3);
    file.left.cluster = usher.facts.wal.cluster;
    file.left.member = usher.facts.wal.member;
    assert_true(state_file_write(fake.settings.data_dir, &file, &err));
    assert_int_equal(set_reads_after_poll(), 4); /* unless the member has left */
}

/* A member's volume is now empty. Only two reads of the voters' peer connection metrics show that the member is down.
 */
static void peer_metrics_are_read_for_an_unresponsive_member(void **state)
{
    (void)state;
    fake.view.endpoints[0] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .address = "http://0"};
    fake.answers_status[0] = false;
    observe_join(&usher);
    assert_int_equal(usher.facts.our_connectivity, CONNECTIVITY_UNKNOWN);
    fake.jumped_ms += 2500;
    observe_join(&usher);
    assert_int_equal(usher.facts.our_connectivity, CONNECTIVITY_DISCONNECTED);
    fake.view.endpoints[0].member.value = 1; /* it is back */
    observe_join(&usher);
    assert_int_equal(usher.facts.our_connectivity, CONNECTIVITY_UNKNOWN);
    assert_int_equal(fake.metric_reads, 2);
}

/* The leader keeps receiving traffic from the member, even though it is unreachable from this pod. */
static void peer_metrics_show_traffic_from_an_unresponsive_member(void **state)
{
    (void)state;
    fake.view.endpoints[0] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .address = "http://0"};
    fake.answers_status[0] = false;
    fake.shows_connected = fake.counts_bytes = true;
    fake.bytes_a_read = 100;
    for (size_t i = 1; i < 3; i++) {
        fake.view.endpoints[i].leader.value = 2;
        fake.view.endpoints[i].raft_term = 7;
    }
    for (int i = 0; i < 3; i++, fake.jumped_ms += 2500) {
        assert_false(usher.facts.our_id_has_traffic);
        observe_join(&usher);
    }
    assert_int_equal(usher.facts.our_connectivity, CONNECTIVITY_CONNECTED);
    assert_true(usher.facts.our_id_has_traffic);
    fake.view.endpoints[0].member.value = 1;
    fake.view.endpoints[0].cluster.value = FAKE_CLUSTER;
    observe_join(&usher);
    assert_false(usher.facts.our_id_has_traffic); /* it responds directly */
}

/* The monotonic clock may start at 0, which is a valid time. */
static void durations_can_start_at_time_zero(void **state)
{
    const struct join_facts *facts = &usher.facts;

    (void)state;
    fake.jumped_ms = -fake.world.clock.now_ms(&fake);
    usher.progress.observing_since_ms = usher.applied.our_removal_at_ms = 0;
    usher.progress.is_held = true;
    observe_join(&usher);
    observe_join(&usher);
    assert_int_equal(fake.record_reads, 1);
    observe_expire_record(&usher);
    fake.record_is_unreadable = true;
    observe_join(&usher);
    fake.jumped_ms += 700;
    observe_join(&usher);
    assert_true(facts->record_unread_ms == 700 && facts->polled_for_ms == 700 && facts->since_our_removal_ms == 700);
}

static void no_member_responds(void)
{
    fake.view.live = LIVE_UNREACHABLE;
    fake.view.endpoint_count = 0;
}

static void the_stateful_set_is_cached_only_with_a_recorded_cluster(void **state)
{
    (void)state;
    no_member_responds();
    usher.progress.is_held = true;
    assert_int_equal(set_reads_after_poll(), 1);
    assert_int_equal(set_reads_after_poll(), 1);
    assert_false(usher.facts.set_was_ready);
    usher.record = (struct set_record){.state = RECORD_EMPTY};
    assert_int_equal(set_reads_after_poll(), 2);
    fake.view.live = LIVE_UNKNOWN;
    assert_int_equal(set_reads_after_poll(), 2);
    fake.view.live = LIVE_NO_QUORUM;
    assert_int_equal(set_reads_after_poll(), 3);
}

static void the_record_is_not_cached_during_a_restore_or_if_the_store_forbids_it(void **state)
{
    (void)state;
    usher.progress.is_held = true;
    usher.record_store.keep_ms = 0;
    observe_join(&usher);
    observe_join(&usher);
    assert_int_equal(fake.record_reads, 2);
    usher.record_store.keep_ms = 5000;
    usher.record.restore = (struct restore_request){.state = REQUEST_PENDING, .id = "1", .replaces = {FAKE_CLUSTER}};
    observe_join(&usher);
    assert_int_equal(fake.record_reads, 3);
}

static void a_restore_request_needs_no_bootstrap_facts(void **state)
{
    (void)state;
    no_member_responds();
    fake.record.restore = (struct restore_request){.state = REQUEST_PENDING, .id = "1", .replaces = {FAKE_CLUSTER}};
    usher.facts.restore = RESTORE_READY;
    usher.facts.restored.cluster.value = 9;
    observe_join(&usher);
    assert_int_equal(usher.observed.is_first_endpoint, TRI_UNKNOWN);
    assert_true(usher.facts.restore == RESTORE_UNKNOWN &&
                usher.facts.restored.cluster.value == 0); /* nothing is stale */
}

static void the_expected_cluster_follows_a_restore(void **state)
{
    (void)state;
    fake.settings.join.expected_cluster.value = fake.record.forgotten[0].value = fake.record.replaced[0].value = 0xa1;
    fake.record.forgotten_count = fake.record.replaced_count = 1;
    observe_join(&usher);
    assert_int_equal(usher.facts.settings.expected_cluster.value, FAKE_CLUSTER);
}

static void any_member_without_a_quorum_may_supply_its_local_list(void **state)
{
    (void)state;
    without_a_quorum();
    fake.settings.endpoint_count = 1;
    snprintf(fake.settings.endpoints[0], URL_BYTES, "http://2");
    fake.view.endpoints[0].state = ENDPOINT_UNREACHABLE;
    fake.view.endpoints[2].state = ENDPOINT_NO_QUORUM;
    observe_join(&usher);
    assert_true(usher.facts.has_own_list);
    fake.view.live = LIVE_REACHABLE; /* the linearizable list is better */
    observe_join(&usher);
    assert_false(usher.facts.has_own_list);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(an_empty_volume_uses_a_local_member_list_without_a_quorum),
        TEST(a_member_with_data_does_not_read_a_local_list),
        TEST(a_local_list_of_another_cluster_is_ignored),
        TEST(each_duration_has_its_own_start),
        TEST(the_record_is_cached_while_waiting),
        TEST(without_a_store_there_is_no_record),
        TEST(the_stateful_set_is_read_without_data_if_no_member_responds),
        TEST(peer_metrics_are_read_for_an_unresponsive_member),
        TEST(peer_metrics_show_traffic_from_an_unresponsive_member),
        TEST(durations_can_start_at_time_zero),
        TEST(the_stateful_set_is_cached_only_with_a_recorded_cluster),
        TEST(the_record_is_not_cached_during_a_restore_or_if_the_store_forbids_it),
        TEST(a_restore_request_needs_no_bootstrap_facts),
        TEST(the_expected_cluster_follows_a_restore),
        TEST(any_member_without_a_quorum_may_supply_its_local_list),
    };
    return cmocka_run_group_tests_name("observe_timing", tests, NULL, NULL);
}
