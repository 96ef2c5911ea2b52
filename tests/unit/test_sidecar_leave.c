/* Leaving while things go on around it: refusals that last, elections, an API that fails, pods that end before they
 * ever joined. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../../agent/sidecar/leave.h"
#include "fake_world.h"
#include "scratch.h"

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

static void our_pod_ends(void)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.grace_left_ms = 30000;
}

/* etcd refuses the removal for good: a request that has ended must not take the member out later. */
static void an_order_ends_at_its_deadline(void **state)
{
    const struct leaving *leaving = fake_world_memory(&task_leave);
    bool is_told = false;

    (void)state;
    fake.answer.outcome = CALL_REFUSED;
    fake.answer.refusal = REFUSAL_UNHEALTHY_CLUSTER;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    for (int i = 0; i < 100 && fake.verdicts == 0; i++) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
        is_told |= strstr(leaving->last_progress.text, "connected for 5 s") != NULL;
        fake.jumped_ms += 1000;
    }
    assert_true(is_told);
    assert_int_equal(fake.verdicts, 1);
    assert_int_equal(fake.verdict, REASON_STAY_NOT_TAKEN);
}

/* The end of a move, of one member to two others: the leadership was handed on, and the next look meets the election.
 */
static void a_moment_without_leader_is_no_pause(void **state)
{
    (void)state;
    our_pod_ends();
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

/* Proven two seconds ago, the leave waits for a voter, and the API fails now. */
static void an_api_that_fails_in_the_middle_takes_no_proof_back(void **state)
{
    (void)state;
    our_pod_ends();
    fake.set.start = 1;
    fake.set.replicas = 2;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    fake.jumped_ms += 2100;
    fake.own_pod.answer = API_UNKNOWN;
    fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
    assert_int_equal(fake.verdicts, 0);
}

/* A sidecar --with-init that still waits for its turn to join, and is scaled down. */
static void who_never_joined_leaves_at_once(void **state)
{
    (void)state;
    our_pod_ends();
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

/* A learner whose pod ends was told to stay a moment ago (a restart): it must not become a voter now. */
static void who_ends_is_not_promoted(void **state)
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
    our_pod_ends();
    fake.own_pod.ordinal = 2;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    for (int i = 0; i < 20; i++, fake.jumped_ms += 50) /* a second is enough for one that may vote */
        fake_world_take(&sidecar, &task_promote);
    assert_int_equal(fake.promotions, 0);
}

/* Refused for good, and an hour later somebody else removes us: that was not our own leave, and --rejoin holds. */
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

static void turns_after(int seconds)
{
    for (int i = 0; i < seconds; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_reconcile);
}

/* Nobody knew whether etcd took it, and the list goes on holding us: who removes us later is somebody else, and
 * --rejoin counts. */
static void nor_does_one_that_was_lost(void **state)
{
    struct member_list *list = &sidecar.usher.view.list;

    (void)state;
    fake.answer.outcome = CALL_UNKNOWN;
    ((struct leaving *)fake_world_memory(&task_leave))->leader_moves_tried = LEADER_MOVES_MAX;
    fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
    turns_after(60); /* who asked still waits */
    assert_true(sidecar.iteration.state.removal_was_asked);
    sidecar.iteration.asked = LEAVE_NOT_ASKED;
    sidecar.iteration.leaving_since_ms = -1;
    turns_after(10); /* it may be late */
    assert_true(sidecar.iteration.state.removal_was_asked);
    turns_after(10);
    assert_false(sidecar.iteration.state.removal_was_asked);
    list->members[0] = list->members[--list->count];
    sidecar.iteration.membership = MEMBERSHIP_NONE;
    turns_after(1);
    assert_true(sidecar.iteration.state.was_removed && !sidecar.iteration.state.has_left);
}

static void we_are_scaled_away(void)
{
    our_pod_ends();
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
    we_are_scaled_away();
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

/* The slot still has the ID of the member's predecessor in our copy, so the member looks like another site that could
 * carry on alone. */
static void a_replaced_member_does_not_turn_a_pause_into_a_migration(void **state)
{
    (void)state;
    our_pod_ends();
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
    we_are_scaled_away();
    has_just_joined(2);
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    fake_world_leave(&sidecar, LEAVE_ASKED_HOOK);
    assert_int_equal(fake.record_reads, 1);
    assert_int_equal(sidecar.usher.record.slot_count, 2);
}

static void a_missing_voter_is_named_with_its_node(void **state)
{
    (void)state;
    we_are_scaled_away();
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
    we_are_scaled_away();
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
    we_are_scaled_away();
    ((struct leaving *)fake_world_memory(&task_leave))->leader_moves_tried = LEADER_MOVES_MAX;
    fake_world_leave(&sidecar, LEAVE_ASKED_HOOK);
    assert_int_equal(fake.removed.value, 1);
    fake.removals = 0;
    the_quorum_is_lost();
    assert_int_equal(leave_for(20), 10);
    assert_int_equal(fake.verdict, REASON_LEFT);
}

static void uninstall_without_volumes(void)
{
    our_pod_ends();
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
        TEST(an_order_ends_at_its_deadline),
        TEST(a_moment_without_leader_is_no_pause),
        TEST(an_api_that_fails_in_the_middle_takes_no_proof_back),
        TEST(who_never_joined_leaves_at_once),
        TEST(who_ends_is_not_promoted),
        TEST(a_refused_request_claims_no_removal),
        TEST(nor_does_one_that_was_lost),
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
