/* Tests leaving while other members are dead, and as the last member of a set: the order of removals, and the resulting
 * set record and state file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "log_bench.h"
#include "member/tasks/leave.h"
#include "scratch.h"
#include "usher/member/entry_points.h"

enum { DEAD = 2 };

static struct fake_world fake;
static struct sidecar sidecar;
static struct leaving *leaving;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    leaving = fake_world_memory(&task_leave);
    return 0;
}

/* We are etcd-0 of three, and only etcd-1 is still desired. The node of etcd-2 is dead, so its pod is stuck in
 * Terminating. */
static void scaled_down_with_a_dead_node(void)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.deletion_grace_ms = 60000;
    fake.set.start = fake.set.replicas = 1;
    fake.answers_status[DEAD] = false;
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .is_deleted = true};
    fake.view.endpoint_count = sidecar.usher.view.endpoint_count = 2;
}

static void run_for(int seconds)
{
    for (int i = 0; i < seconds && fake.verdicts == 0; i++) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        fake.jumped_ms += 1000;
    }
}

static void the_dead_member_is_removed_first(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    run_for(3);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.removed.value, DEAD + 1);
    assert_non_null(strstr(fake.written_to, "http")); /* the request went to a live member */
    assert_string_equal(fake.other_pod_name, "etcd-2");
    assert_in_range(
        fake.metric_reads, 2,
        7); /* plus one per iteration, to check whether the leader receives traffic from the unreachable member */
    assert_string_equal(fake.last_event, "GhostRemoved");
    assert_non_null(strstr(fake.last_event_text, "member 3 (etcd-2) was removed: "));
    assert_int_equal(sidecar.usher.counters.removals, 1);
    assert_string_equal(sidecar.last.action, "remove");
    assert_int_equal(sidecar.report.leave, REASON_LEAVE_DEAD_FIRST);
}

/* The loop runs twenty times a second, but reads the pod once a second. The last response stays valid while the API
 * fails. */
static void the_pod_of_the_dead_member_is_read_once_a_second(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    for (int i = 0; i < 30; i++) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        fake.jumped_ms += 50;
    }
    assert_int_equal(fake.other_pod_reads, 2);
    fake.other_pod.answer = API_UNKNOWN;
    run_for(3);
    assert_int_equal(fake.removed.value, DEAD + 1);
}

static void a_refused_removal_emits_no_event(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    fake.answer = (struct etcd_answer){.outcome = CALL_REFUSED, .message = "unhealthy cluster"};
    log_bench_begin();
    run_for(5);
    assert_true(log_bench_count("3 (etcd-2) failed: unhealthy cluster") > 1);
    log_bench_end();
    assert_true(fake.removals > 1 && fake.removed.value == DEAD + 1);
    assert_int_equal(fake.events, 0);
    assert_int_equal(sidecar.usher.counters.removals, 0);
}

static void a_member_is_kept_while_its_pod_is_not_deleted(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    fake.other_pod.is_deleted = false;
    run_for(100);
    assert_int_equal(fake.removals, 0);
    assert_int_equal(fake.verdict, REASON_LEAVE_QUORUM);
}

static void a_member_is_kept_while_a_voter_is_connected_to_it(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    fake.shows_connected = true;
    run_for(100);
    assert_int_equal(fake.removals, 0);
}

static void a_member_is_kept_unless_it_was_scaled_down(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    fake.set.replicas = 2;
    run_for(100);
    assert_int_equal(fake.removals, 0);
}

/* The end of a migration: three members run at the target site, and etcd-1 is down. We are etcd-0, and can leave
 * without removing it. */
static void migrated_with_a_dead_node(void **state)
{
    struct cluster_view *view = &fake.view;

    fake_world_init(&fake, *state, 5);
    for (size_t i = 2; i < 5; i++)
        snprintf(view->list.members[i].peer_urls.url[0], URL_BYTES, "http://east-%zu.peers:2380", i);
    fake.record.slot_count = 2;
    fake.own_pod.is_deleted = true;
    fake.own_pod.deletion_grace_ms = 60000;
    fake.set.replicas = 0;
    fake.set.created = 2;
    fake.answers_status[1] = false;
    view->endpoints[1].state = ENDPOINT_UNREACHABLE;
    fake_world_sidecar(&fake, &sidecar);
}

/* No peer metric confirms that the member is down. A member that can leave without removing it does so before the
 * deadline. */
static void a_leave_waits_ten_seconds_for_an_optional_removal(void **state)
{
    migrated_with_a_dead_node(state);
    fake.metrics_unread = true;
    run_for(6);
    assert_int_equal(fake.moves + fake.removals, 0);
    assert_int_equal(sidecar.last.reason, REASON_LEAVE_DEAD_FIRST);
    assert_string_equal(sidecar.last.action, "wait");
    run_for(9); /* includes the turn of the dead member */
    assert_int_equal(fake.moves, LEADER_MOVES_MAX);
    assert_int_equal(fake.removed.value, 1);
}

static void a_leave_does_not_wait_for_a_member_that_may_return(void **state)
{
    migrated_with_a_dead_node(state);
    fake.other_pod.answer = API_FOUND;
    run_for(1);
    assert_int_equal(fake.moves, 1);
}

/* The peer connection metric can show a dead member as connected forever. The second read shows that the leader
 * receives no traffic from it. */
static void a_stale_peer_metric_does_not_hide_a_dead_member(void **state)
{
    migrated_with_a_dead_node(state);
    fake.shows_connected = fake.counts_bytes = true;
    while (fake.removals + fake.moves == 0)
        run_for(1);
    assert_int_equal(fake.removed.value, 2);
}

/* The API reported the first member's pod as deleted, and does not respond for the second member's pod. */
static void a_cached_pod_state_applies_to_one_member_only(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    while (fake.removals == 0)
        run_for(1);
    sidecar.usher.view.list.members[DEAD].id.value = 9;
    fake.record.slots[DEAD].id.value = sidecar.usher.record.slots[DEAD].id.value = 9;
    fake.other_pod.answer = API_UNKNOWN;
    run_for(10);
    assert_int_equal(fake.removals, 1);
}

/* The end of a migration: two members run at the target site, and no member of our set is still listed. */
static void the_last_member_records_the_migration(void **state)
{
    struct cluster_view *view = &sidecar.usher.view;

    (void)state;
    leaving->pod = fake.own_pod;
    leaving->set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd"};
    sidecar.iteration.state.has_left = true;
    fake.record.slot_count = sidecar.usher.record.slot_count = 1;
    view->list.members[0] = view->list.members[2];
    view->list.count = 2;
    for (size_t i = 0; i < 2; i++)
        snprintf(view->list.members[i].peer_urls.url[0], URL_BYTES, "http://etcd-%zu.east.example.com:2380", i);
    fake.swap_fails = true;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* the write will be retried */
    fake.swap_fails = false;
    view->live = LIVE_UNKNOWN; /* SIGTERM interrupts the next poll */
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_true(fake.record.has_migrated_away);
    assert_int_equal(fake.verdict, REASON_LEFT);
}

static void no_migration_is_recorded_while_members_of_the_set_remain(void **state)
{
    (void)state;
    leaving->set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd"};
    sidecar.iteration.state.has_left = true;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_false(fake.record.has_migrated_away);
    assert_int_equal(fake.record_swaps, 0);
}

/* etcd exits when its member is removed, and the pod may terminate with it. */
static void data_is_marked_as_soon_as_the_removal_is_accepted(void **state)
{
    struct state_file state_file = {0};
    struct usher_error err = {0};

    (void)state;
    leaving->leader_moves_tried = LEADER_MOVES_MAX;
    fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(state_file_read(fake.settings.data_dir, &state_file, &err), STATE_FILE_READ);
    assert_int_equal(state_file.left.member.value, 1);
    assert_int_equal(state_file.left.cluster.value, FAKE_CLUSTER);
}

/* The set is scaled to one and immediately back. The new replica count does not undo the removal. */
static void an_accepted_removal_never_becomes_a_stay_verdict(void **state)
{
    (void)state;
    scaled_down_with_a_dead_node();
    fake.answers_status[DEAD] = true;
    fake.view.endpoint_count = sidecar.usher.view.endpoint_count = 3; /* etcd-2 serves, so the quorum may rely on it */
    leaving->leader_moves_tried = LEADER_MOVES_MAX;
    run_for(2); /* includes the turn of etcd-2 */
    assert_int_equal(fake.removals, 1);
    fake.set.start = 0;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake.jumped_ms += 2100;
    run_for(3);
    assert_int_equal(fake.verdicts, 0);
}

/* Advances five seconds, and returns the message from the sidecar of a learner without a quorum. */
static const char *advice(void)
{
    fake.jumped_ms += 5000;
    sidecar.last.message.text[0] = '\0';
    fake_world_take(&sidecar, &task_peers);
    return sidecar.last.message.text;
}

/* 3 -> 0 -> 1 */
static void the_advice_names_the_replica_count_that_restores_the_quorum(void **state)
{
    (void)state;
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.view.endpoint_count = 0; /* no member responds */
    sidecar.usher.state_file.voter_count = 3;
    for (unsigned i = 0; i < 3; i++)
        sidecar.usher.state_file.voters[i].value = i + 1;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    sidecar.iteration.own.has_quorum = false;
    fake.set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd", .replicas = 1};
    assert_non_null(strstr(advice(), " to at least 2: the volumes of etcd-1 and etcd-2 hold"));
    fake.set.start = 3;
    assert_non_null(
        strstr(advice(), " to at least 3 with ordinals.start 1: the volumes of etcd-0, etcd-1 and etcd-2 hold"));
    fake.set.start = 0, fake.set.replicas = 2;
    assert_string_equal(advice(), "");
    fake.set.replicas = 3, fake.set.created = 1,
    fake.set.is_ordered = true; /* the other pods are created once we are ready, but we are a learner */
    assert_non_null(strstr(advice(), "podManagementPolicy Parallel"));
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_dead_member_is_removed_first),
        TEST(the_pod_of_the_dead_member_is_read_once_a_second),
        TEST(a_refused_removal_emits_no_event),
        TEST(a_member_is_kept_while_its_pod_is_not_deleted),
        TEST(a_member_is_kept_while_a_voter_is_connected_to_it),
        TEST(a_member_is_kept_unless_it_was_scaled_down),
        TEST(a_leave_waits_ten_seconds_for_an_optional_removal),
        TEST(a_leave_does_not_wait_for_a_member_that_may_return),
        TEST(a_stale_peer_metric_does_not_hide_a_dead_member),
        TEST(a_cached_pod_state_applies_to_one_member_only),
        TEST(the_last_member_records_the_migration),
        TEST(no_migration_is_recorded_while_members_of_the_set_remain),
        TEST(data_is_marked_as_soon_as_the_removal_is_accepted),
        TEST(an_accepted_removal_never_becomes_a_stay_verdict),
        TEST(the_advice_names_the_replica_count_that_restores_the_quorum),
    };
    return cmocka_run_group_tests_name("sidecar_leave_order", tests, NULL, NULL);
}
