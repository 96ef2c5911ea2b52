/* Tests leaving under adverse conditions: persistent refusals, elections, API failures, and pods that terminate before
 * they have joined. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/tasks/leave.h"
#include "scratch.h"
#include "usher/member/entry_points.h"

static struct fake_world fake;
static struct sidecar sidecar;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    return 0;
}

static void our_pod_terminates(void)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.deletion_grace_ms = 30000;
}

/* etcd keeps refusing the removal. An expired request must not remove the member later. */
static void an_admin_command_expires_at_its_deadline(void **state)
{
    const struct leaving *leaving = fake_world_memory(&task_leave);
    bool is_reported = false;

    (void)state;
    fake.answer.outcome = CALL_REFUSED;
    fake.answer.refusal = REFUSAL_UNHEALTHY_CLUSTER;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    for (int i = 0; i < 100 && fake.verdicts == 0; i++) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
        is_reported |= strstr(leaving->last_progress.text, "connected for 5 s") != NULL;
        fake.jumped_ms += 1000;
    }
    assert_true(is_reported);
    assert_int_equal(fake.verdicts, 1);
    assert_int_equal(fake.verdict, REASON_STAY_NOT_TAKEN);
}

/* The end of a migration from one member to two others. Leadership was transferred, and the next poll happens during
 * the election. */
static void an_election_does_not_turn_a_migration_into_a_pause(void **state)
{
    (void)state;
    our_pod_terminates();
    fake.set.replicas = 0;
    fake.set.created = 1;
    fake.record.slot_count = sidecar.usher.record.slot_count = 1;
    for (int i = 1; i < 3; i++)
        snprintf(sidecar.usher.view.list.members[i].peer_urls.url[0], URL_BYTES, "http://east-%d.peers:2380", i);
    sidecar.usher.state_file.voter_count = 3;
    for (unsigned i = 0; i < 3; i++)
        sidecar.usher.state_file.voters[i].value = i + 1;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_int_equal(fake.moves, 1);
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.verdicts, 0);
}

/* The scale-down was confirmed two seconds ago, the leave is waiting for a voter, and now the API fails. */
static void an_api_failure_does_not_undo_a_confirmed_scale_down(void **state)
{
    (void)state;
    our_pod_terminates();
    fake.set.start = 1;
    fake.set.replicas = 2;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    fake.jumped_ms += 2100;
    fake.own_pod.answer = API_UNKNOWN;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.verdicts, 0);
}

/* A sidecar with --with-init is scaled down while it is still waiting to join. */
static void a_pod_that_never_joined_stops_immediately(void **state)
{
    (void)state;
    our_pod_terminates();
    fake.set.start = 1;
    fake.set.replicas = 2;
    snprintf(fake.settings.join.peer_urls.url[0], URL_BYTES, "http://etcd-9.peers:2380");
    sidecar.iteration.id.value = 0;
    sidecar.iteration.cluster.value = 0;
    sidecar.iteration.membership = MEMBERSHIP_UNKNOWN;
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_NO};
    sidecar.iteration.is_stopping = true;
    sidecar.iteration.stopping_since_ms = sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_SIGNAL));
    assert_int_equal(fake.verdict, REASON_STAY_NEVER_JOINED);
}

/* A learner whose pod is terminating has just got a stay verdict (a restart). It must not be promoted now. */
static void a_terminating_learner_is_not_promoted(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++)
        fake.raft_index[i] = 100;
    fake.counts_bytes = fake.shows_connected = true;
    fake.bytes_a_read = 10;
    fake.view.list.members[2].is_learner = true;
    fake.view.endpoints[2].state = ENDPOINT_LEARNER;
    fake.view.endpoints[2].is_learner = true;
    fake_world_sidecar(&fake, &sidecar);
    snprintf(fake.settings.local_endpoint, URL_BYTES, "http://2");
    sidecar.iteration.id.value = 3;
    sidecar.iteration.membership = MEMBERSHIP_LEARNER;
    sidecar.iteration.own.is_learner = true;
    sidecar.iteration.own.has_quorum = false;
    our_pod_terminates();
    fake.own_pod.ordinal = 2;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    for (int i = 0; i < 20; i++, fake.jumped_ms += 50) /* an eligible learner would be promoted within a second */
        fake_world_take(&sidecar, &task_promote);
    assert_int_equal(fake.promotions, 0);
}

/* etcd refuses our request. If another client removes the member an hour later, that is not our own leave, and --rejoin
 * applies. */
static void a_refused_request_claims_no_removal(void **state)
{
    (void)state;
    fake.answer.outcome = CALL_REFUSED;
    ((struct leaving *)fake_world_memory(&task_leave))->leader_moves_tried = LEADER_MOVES_MAX;
    fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
    assert_int_equal(fake.removals, 1);
    assert_false(sidecar.iteration.state.removal_was_asked);
    fake.answer.outcome = CALL_UNKNOWN; /* it may be applied later */
    fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
    assert_true(sidecar.iteration.state.removal_was_asked);
}

static void reconcile_for(int seconds)
{
    for (int i = 0; i < seconds; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_reconcile);
}

/* The outcome of the request is unknown, and the member stays listed. A later removal is attributed to another client,
 * so --rejoin applies. */
static void a_lost_request_claims_no_later_removal(void **state)
{
    struct member_list *list = &sidecar.usher.view.list;

    (void)state;
    fake.answer.outcome = CALL_UNKNOWN;
    ((struct leaving *)fake_world_memory(&task_leave))->leader_moves_tried = LEADER_MOVES_MAX;
    fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
    reconcile_for(60); /* the caller is still waiting */
    assert_true(sidecar.iteration.state.removal_was_asked);
    sidecar.iteration.asked = LEAVE_NOT_ASKED;
    sidecar.iteration.leaving_since_ms = -1;
    reconcile_for(10); /* the removal may still be applied */
    assert_true(sidecar.iteration.state.removal_was_asked);
    reconcile_for(10);
    assert_false(sidecar.iteration.state.removal_was_asked);
    list->members[0] = list->members[--list->count];
    sidecar.iteration.membership = MEMBERSHIP_NONE;
    reconcile_for(1);
    assert_true(sidecar.iteration.state.was_removed && !sidecar.iteration.state.has_left);
}

static void we_are_scaled_down(void)
{
    our_pod_terminates();
    fake.set.start = 1;
    fake.set.replicas = 1;
}

static void goes_down(size_t at)
{
    fake.answers_status[at] = false;
    sidecar.usher.view.endpoints[at] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE};
}

/* Its URL proves nothing, and our copy of the record does not have it. */
static void has_just_joined(size_t at)
{
    snprintf(sidecar.usher.view.list.members[at].peer_urls.url[0], URL_BYTES, "http://10.0.0.9:2380");
    sidecar.usher.record.slot_count = at;
}

/* Returns the seconds until the verdict, or `seconds` if there was none. */
static int leave_for(int seconds)
{
    int passed = 0;

    for (; passed < seconds; passed++, fake.jumped_ms += 1000) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        if (fake_world_leave(&sidecar, LEAVE_ASKED_HOOK) || fake.removals > 0)
            break;
    }
    return passed;
}

static void a_dead_member_is_removed_once_it_is_recorded(void **state)
{
    (void)state;
    we_are_scaled_down();
    has_just_joined(2);
    goes_down(2);
    fake.record.slot_count = 2;
    assert_int_equal(leave_for(10), 10);
    assert_string_equal(fake.last_event, "LeaveHeld");
    assert_non_null(
        strstr(fake.last_event_text, "If it was this StatefulSet's pod etcd-2, run `etcd-usher remove-member 3`"));
    fake.record.slot_count = 3;
    assert_in_range(leave_for(10), 2, 6);
    assert_int_equal(fake.removed.value, 3);
}

/* In our copy of the record, the slot still has the ID of the member's predecessor. The member therefore appears to
 * belong to another site that could continue alone. */
static void a_replaced_member_does_not_turn_a_pause_into_a_migration(void **state)
{
    (void)state;
    our_pod_terminates();
    fake.set.replicas = 0;
    has_just_joined(2);
    sidecar.usher.record.slot_count = 3;
    sidecar.usher.record.slots[2].id.value = 0x99;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_int_equal(fake.verdict, REASON_STAY_PAUSED);
}

static void an_emptied_record_does_not_replace_our_copy(void **state)
{
    (void)state;
    we_are_scaled_down();
    has_just_joined(2);
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    fake_world_leave(&sidecar, LEAVE_ASKED_HOOK);
    assert_int_equal(fake.record_reads, 1);
    assert_int_equal(sidecar.usher.record.slot_count, 2);
}

static void a_missing_voter_is_named_with_its_node(void **state)
{
    (void)state;
    we_are_scaled_down();
    goes_down(1);
    fake.reach = REACH_NO_NAME;
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .node = "worker-7"};
    assert_int_equal(leave_for(20), 20);
    assert_int_equal(fake.events, 1);
    assert_non_null(
        strstr(fake.last_event_text,
               "waiting for etcd-1 (2), which has no DNS record for http://etcd-1.peers:2380 (pod etcd-1 on node "
               "worker-7); 2 of 3 voters are healthy, and 0 may fail"));
    assert_null(strstr(fake.last_event_text, "retire"));
}

static void the_last_voter_names_the_pods_that_may_join(void **state)
{
    (void)state;
    we_are_scaled_down();
    sidecar.usher.view.list.count = 1;
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .node = "worker-7", .waiting_reason = "ErrImagePull"};
    assert_int_equal(leave_for(10), 10);
    assert_non_null(strstr(fake.last_event_text,
                           "waiting for etcd-1, which has not joined yet (pod etcd-1 on node worker-7: ErrImagePull)"));
}

static void the_quorum_is_lost(void)
{
    sidecar.usher.view = (struct cluster_view){.live = LIVE_NO_QUORUM};
    sidecar.iteration.own.has_quorum = false;
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
}

static void an_acknowledged_removal_needs_no_confirmation(void **state)
{
    (void)state;
    we_are_scaled_down();
    ((struct leaving *)fake_world_memory(&task_leave))->leader_moves_tried = LEADER_MOVES_MAX;
    fake_world_leave(&sidecar, LEAVE_ASKED_HOOK);
    fake.jumped_ms += 2000; /* the turns of the members ahead */
    fake_world_leave(&sidecar, LEAVE_ASKED_HOOK);
    assert_int_equal(fake.removed.value, 1);
    fake.removals = 0;
    the_quorum_is_lost();
    assert_int_equal(leave_for(20), 10);
    assert_int_equal(fake.verdict, REASON_LEFT);
}

static void uninstall_without_volumes(void)
{
    our_pod_terminates();
    fake.own_pod.data_volume = fake.own_pod.wal_volume = VOLUME_EPHEMERAL;
    fake.set.answer = API_NOT_FOUND;
    the_quorum_is_lost();
}

static void an_uninstall_waits_only_for_an_election(void **state)
{
    (void)state;
    uninstall_without_volumes();
    assert_int_equal(leave_for(20), 10);
}

static void an_uninstall_waits_for_the_quorum_of_another_site(void **state)
{
    (void)state;
    uninstall_without_volumes();
    sidecar.usher.has_seen_other_site = true;
    assert_int_equal(leave_for(20), 20);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(an_admin_command_expires_at_its_deadline),
        TEST(an_election_does_not_turn_a_migration_into_a_pause),
        TEST(an_api_failure_does_not_undo_a_confirmed_scale_down),
        TEST(a_pod_that_never_joined_stops_immediately),
        TEST(a_terminating_learner_is_not_promoted),
        TEST(a_refused_request_claims_no_removal),
        TEST(a_lost_request_claims_no_later_removal),
        TEST(a_dead_member_is_removed_once_it_is_recorded),
        TEST(a_replaced_member_does_not_turn_a_pause_into_a_migration),
        TEST(an_emptied_record_does_not_replace_our_copy),
        TEST(a_missing_voter_is_named_with_its_node),
        TEST(the_last_voter_names_the_pods_that_may_join),
        TEST(an_acknowledged_removal_needs_no_confirmation),
        TEST(an_uninstall_waits_only_for_an_election),
        TEST(an_uninstall_waits_for_the_quorum_of_another_site),
    };
    return cmocka_run_group_tests_name("sidecar_leave", tests, NULL, NULL);
}
