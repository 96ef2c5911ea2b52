/* Who leaves beside dead colleagues, and as the last of its set: who goes first, what the record and the data say
 * afterwards. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../../agent/sidecar/leave.h"
#include "fake_world.h"
#include "log_bench.h"
#include "scratch.h"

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

/* We are etcd-0 of three; the third's node is dead, its pod ends for ever; etcd-1 alone is wanted. */
static void scaled_beside_a_dead_node(void)
{
    fake.own_pod.is_deleted = true;
    fake.own_pod.grace_left_ms = 60000;
    fake.set.start = fake.set.replicas = 1;
    fake.answers_status[DEAD] = false;
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .is_deleted = true};
    fake.view.endpoint_count = sidecar.usher.view.endpoint_count = 2;
}

static void turns(int seconds)
{
    for (int i = 0; i < seconds && fake.verdicts == 0; i++) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        fake.jumped_ms += 1000;
    }
}

static void the_dead_one_goes_first(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    turns(3);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.removed.value, DEAD + 1);
    assert_non_null(strstr(fake.written_to, "http")); /* somebody who lives was asked */
    assert_string_equal(fake.other_pod_name, "etcd-2");
    assert_in_range(fake.gauge_reads, 2, 7); /* and one a turn: does the leader hear whom we cannot ask? */
    assert_string_equal(fake.last_event, "GhostRemoved");
    assert_non_null(strstr(fake.last_event_text, "member 3 (etcd-2) was removed: "));
    assert_int_equal(sidecar.usher.counters.removals, 1);
    assert_string_equal(sidecar.last.action, "remove");
    assert_int_equal(sidecar.report.leave, REASON_LEAVE_DEAD_FIRST);
}

/* Turns come twenty times a second, the API is asked once; and what it said stands while it fails. */
static void the_api_tells_of_the_dead_one_s_pod_once_a_second(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    for (int i = 0; i < 30; i++) {
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
        fake_world_leave(&sidecar, LEAVE_ASKED_HTTP);
        fake.jumped_ms += 50;
    }
    assert_int_equal(fake.other_pod_reads, 2);
    fake.other_pod.answer = API_UNKNOWN;
    turns(3);
    assert_int_equal(fake.removed.value, DEAD + 1);
}

static void a_removal_that_was_refused_is_not_told(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    fake.answer = (struct etcd_answer){.outcome = CALL_REFUSED, .message = "unhealthy cluster"};
    log_bench_begin();
    turns(5);
    assert_true(log_bench_count("3 (etcd-2) failed: unhealthy cluster") > 1);
    log_bench_end();
    assert_true(fake.removals > 1 && fake.removed.value == DEAD + 1);
    assert_int_equal(fake.events, 0);
    assert_int_equal(sidecar.usher.counters.removals, 0);
}

static void but_not_while_its_pod_lives(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    fake.other_pod.is_deleted = false;
    turns(100);
    assert_int_equal(fake.removals, 0);
    assert_int_equal(fake.verdict, REASON_LEAVE_QUORUM);
}

static void nor_while_a_voter_is_connected_to_it(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    fake.shows_connected = true;
    turns(100);
    assert_int_equal(fake.removals, 0);
}

static void nor_when_its_seat_is_wanted(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    fake.set.replicas = 2;
    turns(100);
    assert_int_equal(fake.removals, 0);
}

/* The end of a move: three others carry the cluster, etcd-1 is down. We are etcd-0, and can go without it. */
static void moved_beside_a_dead_node(void **state)
{
    struct cluster_view *view = &fake.view;

    fake_world_init(&fake, *state, 5);
    for (size_t i = 2; i < 5; i++)
        snprintf(view->list.members[i].peer_urls.url[0], URL_BYTES, "http://east-%zu.peers:2380", i);
    fake.record.slot_count = 2;
    fake.own_pod.is_deleted = true;
    fake.own_pod.grace_left_ms = 60000;
    fake.set.replicas = 0;
    fake.set.created = 2;
    fake.answers_status[1] = false;
    view->endpoints[1].state = ENDPOINT_UNREACHABLE;
    fake_world_sidecar(&fake, &sidecar);
}

/* Nobody can say whether the dead one is down: who can go without that does so in time. */
static void who_can_go_without_it_waits_ten_seconds(void **state)
{
    moved_beside_a_dead_node(state);
    fake.gauges_unread = true;
    turns(6);
    assert_int_equal(fake.moves + fake.removals, 0);
    assert_int_equal(sidecar.last.reason, REASON_LEAVE_DEAD_FIRST);
    assert_string_equal(sidecar.last.action, "wait");
    turns(8);
    assert_int_equal(fake.moves, LEADER_MOVES_MAX);
    assert_int_equal(fake.removed.value, 1);
}

static void and_not_at_all_for_one_that_comes_back(void **state)
{
    moved_beside_a_dead_node(state);
    fake.other_pod.answer = API_FOUND;
    turns(1);
    assert_int_equal(fake.moves, 1);
}

/* A gauge can show a dead member as connected for ever. The leader hears nothing from it, which the second read shows.
 */
static void a_gauge_that_leaks_hides_no_dead_one(void **state)
{
    moved_beside_a_dead_node(state);
    fake.shows_connected = fake.counts_bytes = true;
    while (fake.removals + fake.moves == 0)
        turns(1);
    assert_int_equal(fake.removed.value, 2);
}

/* The API told that the first one's pod is gone, and says nothing of the second's. */
static void what_is_known_of_one_pod_says_nothing_of_another(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    while (fake.removals == 0)
        turns(1);
    sidecar.usher.view.list.members[DEAD].id.value = 9;
    fake.record.slots[DEAD].id.value = sidecar.usher.record.slots[DEAD].id.value = 9;
    fake.other_pod.answer = API_UNKNOWN;
    turns(10);
    assert_int_equal(fake.removals, 1);
}

/* The end of a move: two others carry the cluster, and nobody of ours is left in the list. */
static void the_last_one_writes_that_the_set_moved(void **state)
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
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP)); /* once more */
    fake.swap_fails = false;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_true(fake.record.has_migrated_away);
    assert_int_equal(fake.verdict, REASON_LEFT);
}

static void who_leaves_others_of_its_set_behind_does_not(void **state)
{
    (void)state;
    leaving->set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd"};
    sidecar.iteration.state.has_left = true;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    assert_false(fake.record.has_migrated_away);
    assert_int_equal(fake.record_swaps, 0);
}

/* The pod may end with its etcd, which ends with its membership. */
static void data_is_marked_as_soon_as_the_removal_is_taken(void **state)
{
    struct state_file notes = {0};
    struct usher_error err = {0};

    (void)state;
    leaving->leader_moves_tried = LEADER_MOVES_MAX;
    fake_world_leave(&sidecar, LEAVE_ASKED_ADMIN);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(state_file_read(fake.settings.data_dir, &notes, &err), STATE_FILE_READ);
    assert_int_equal(notes.left.member.value, 1);
    assert_int_equal(notes.left.cluster.value, FAKE_CLUSTER);
}

/* Scaled to one and back at once: what the API says by now does not undo the removal. */
static void a_removal_that_was_taken_is_no_stay(void **state)
{
    (void)state;
    scaled_beside_a_dead_node();
    fake.answers_status[DEAD] = true;
    leaving->leader_moves_tried = LEADER_MOVES_MAX;
    turns(1);
    assert_int_equal(fake.removals, 1);
    fake.set.start = 0;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake.jumped_ms += 2100;
    turns(3);
    assert_int_equal(fake.verdicts, 0);
}

/* What a learner's sidecar says that has no quorum, five seconds later. */
static const char *advice(void)
{
    fake.jumped_ms += 5000;
    sidecar.last.message.text[0] = '\0';
    fake_world_take(&sidecar, &task_peers);
    return sidecar.last.message.text;
}

/* 3 -> 0 -> 1 */
static void who_waits_for_a_quorum_says_which_number_brings_it(void **state)
{
    (void)state;
    sidecar.usher.state_file_status = STATE_FILE_READ;
    sidecar.usher.view.endpoint_count = 0; /* nobody answers */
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
    fake.set.is_ordered = true; /* the others are made when we are ready, and we are a learner */
    assert_non_null(strstr(advice(), "podManagementPolicy Parallel"));
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_dead_one_goes_first),
        TEST(the_api_tells_of_the_dead_one_s_pod_once_a_second),
        TEST(a_removal_that_was_refused_is_not_told),
        TEST(but_not_while_its_pod_lives),
        TEST(nor_while_a_voter_is_connected_to_it),
        TEST(nor_when_its_seat_is_wanted),
        TEST(who_can_go_without_it_waits_ten_seconds),
        TEST(and_not_at_all_for_one_that_comes_back),
        TEST(a_gauge_that_leaks_hides_no_dead_one),
        TEST(what_is_known_of_one_pod_says_nothing_of_another),
        TEST(the_last_one_writes_that_the_set_moved),
        TEST(who_leaves_others_of_its_set_behind_does_not),
        TEST(data_is_marked_as_soon_as_the_removal_is_taken),
        TEST(a_removal_that_was_taken_is_no_stay),
        TEST(who_waits_for_a_quorum_says_which_number_brings_it),
    };
    return cmocka_run_group_tests_name("sidecar_first", tests, NULL, NULL);
}
