/* A sidecar beside a ghost: what it asks whom, and when it removes. */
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

enum { SECOND_MS = 1000, LAST = 2 };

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

/* Turns of a second each. */
static void turn(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        fake_world_take(&sidecar, &task_ghost);
        fake.jumped_ms += SECOND_MS;
    }
}

/* Scaled from three to two while the third's node was dead. */
static void a_ghost(void)
{
    fake.set.replicas = 2;
    fake.answers_status[LAST] = false;
    sidecar.usher.view.endpoint_count = 2;
}

static unsigned api_calls(void)
{
    return fake.own_pod_reads + fake.other_pod_reads + fake.set_reads + fake.record_reads + fake.events;
}

static void at_idle_the_api_is_not_asked(void **state)
{
    (void)state;
    fake.answers_status[0] = false; /* our own member never counts as down */
    turn(3600);
    assert_int_equal(api_calls(), 0);
    assert_in_range(fake.status_calls, 100, 130);
}

static void a_ghost_is_removed(void **state)
{
    (void)state;
    a_ghost();
    turn(299);
    assert_int_equal(fake.removals, 0);
    turn(40);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.removed.value, LAST + 1);
    assert_string_equal(fake.other_pod_name, "etcd-2");
    assert_string_equal(fake.last_event, "GhostRemoved");
    assert_in_range(fake.gauge_reads, 2, 4);
    assert_int_equal(fake.record_reads, 1); /* right before */
}

/* ordinals.start went past it: we are etcd-1. */
static void a_ghost_may_stand_first(void **state)
{
    (void)state;
    fake.set.start = 1;
    fake.set.replicas = 2;
    fake.own_pod.ordinal = 1;
    fake.answers_status[0] = false;
    snprintf(fake.settings.local_endpoint, URL_BYTES, "http://1");
    for (size_t i = 0; i < 3; i++)
        fake.view.endpoints[i].leader.value = 2;
    memmove(&fake.view.endpoints[0], &fake.view.endpoints[1],
            --fake.view.endpoint_count * sizeof fake.view.endpoints[0]);
    sidecar.iteration.id.value = sidecar.iteration.own.leader.value = 2;
    sidecar.usher.view = fake.view;
    turn(340);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.removed.value, 1);
    assert_string_equal(fake.other_pod_name, "etcd-0");
}

/* The API was away while its pod lived: the record does not know it, and both sides of a move may share that zone. */
static void a_ghost_by_name_alone_is_told_of(void **state)
{
    (void)state;
    a_ghost();
    fake.record.slot_count = sidecar.usher.record.slot_count = LAST;
    for (size_t i = 0; i <= LAST; i++) {
        snprintf(fake.view.list.members[i].peer_urls.url[0], URL_BYTES, "http://etcd-%zu.example.com:2380", i);
        sidecar.usher.view.list.members[i] = fake.view.list.members[i];
    }
    snprintf(fake.settings.join.peer_urls.url[0], URL_BYTES, "http://etcd-0.example.com:2380");
    snprintf(fake.settings.pod_name, NAME_BYTES, "etcd-0");
    fake.gauges_unread = true; /* it is reported only once the peer metrics show it as disconnected */
    turn(400);
    assert_int_equal(fake.events, 0);
    fake.gauges_unread = false;
    log_bench_begin();
    turn(1000);
    assert_int_equal(log_bench_count("Z warn "), 1);
    log_bench_end();
    assert_true(fake.last_event_is_warning);
    assert_int_equal(fake.removals, 0);
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "GhostUnproven");
    assert_non_null(strstr(fake.last_event_text, "another site"));
    assert_non_null(strstr(fake.last_event_text, "etcd-usher remove-member 3"));
    fake.answers_status[LAST] = true; /* it came back, and dies once more: that is told again */
    turn(60);
    fake.answers_status[LAST] = false;
    turn(1000);
    assert_int_equal(fake.events, 2);
}

static void the_api_is_asked_twice_a_minute(void **state)
{
    (void)state;
    a_ghost();
    turn(240);
    assert_in_range(api_calls(), 3 * 8 - 3, 3 * 8 + 3);
}

static void and_never_more_often_than_every_five_seconds(void **state)
{
    (void)state;
    a_ghost();
    fake.settings.ghost_after_ms = 20000;
    turn(19);
    assert_in_range(fake.own_pod_reads, 3, 4);
}

static void a_wanted_member_that_is_down_stays(void **state)
{
    (void)state;
    a_ghost();
    fake.set.replicas = 3;
    turn(1000);
    assert_int_equal(fake.removals, 0);
    assert_int_equal(fake.other_pod_reads, 0);
}

static void a_pod_that_still_ends_stays(void **state)
{
    (void)state;
    a_ghost();
    fake.other_pod.answer = API_FOUND;
    turn(1000);
    assert_int_equal(fake.removals + fake.gauge_reads, 0);
}

static void a_gauge_that_shows_life_holds(void **state)
{
    (void)state;
    a_ghost();
    fake.shows_connected = true;
    turn(2000);
    assert_int_equal(fake.removals, 0);
    assert_in_range(fake.gauge_reads, 1, 24); /* three or four each time that it is due */
}

static void gauges_that_cannot_be_read_hold(void **state)
{
    (void)state;
    a_ghost();
    fake.gauges_unread = true;
    turn(1000);
    assert_int_equal(fake.removals, 0);
    assert_true(fake.gauge_reads > 10);
}

static void changed_right_before(void **state)
{
    (void)state;
    a_ghost();
    while (fake.gauge_reads == 0)
        turn(1);
    fake.set.replicas = 3; /* between the two reads of the gauges */
    turn(600);
    assert_int_equal(fake.removals, 0);
}

static void a_record_that_changed_right_before(void **state)
{
    (void)state;
    a_ghost();
    while (fake.gauge_reads == 0)
        turn(1);
    fake.record.slots[LAST].id.value = 77;
    turn(10);
    assert_int_equal(fake.removals, 0);
}

static void a_record_that_cannot_be_read_holds(void **state)
{
    (void)state;
    a_ghost();
    fake.record_is_unreadable = true;
    turn(1000);
    assert_int_equal(fake.removals, 0);
    assert_int_equal(sidecar.usher.record.state, RECORD_CLUSTER); /* what was known stays known */
    fake.record_is_unreadable = false;
    turn(40);
    assert_int_equal(fake.removals, 1);
}

static void without_a_quorum_of_the_others_it_stays(void **state)
{
    (void)state;
    a_ghost();
    fake.answers_status[1] = false; /* wanted, and down, too: one of two would be left */
    fake.view.endpoint_count = sidecar.usher.view.endpoint_count = 1;
    turn(1000);
    assert_int_equal(fake.removals, 0);
}

/* What another one did while we asked is seen right before the removal. */
static void gone_meanwhile(void **state)
{
    (void)state;
    a_ghost();
    fake.view.list.count = LAST; /* our own view still holds it */
    turn(1000);
    assert_int_equal(fake.removals, 0);
}

static void who_may_not_care_asks_nobody(void **state)
{
    static const enum {
        LEARNER,
        NO_QUORUM,
        STOPPING,
        OTHER_CLUSTER,
        NO_API,
        NO_ANSWER,
        NO_RECORD,
        RECORD_OF_ANOTHER,
        LIST_OF_ANOTHER
    } ways[] = {LEARNER,   NO_QUORUM, STOPPING,          OTHER_CLUSTER,  NO_API,
                NO_ANSWER, NO_RECORD, RECORD_OF_ANOTHER, LIST_OF_ANOTHER};

    (void)state;
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        fake_world_init(&fake, *state, 3);
        fake_world_sidecar(&fake, &sidecar);
        a_ghost();
        if (ways[i] == LEARNER)
            sidecar.iteration.membership = MEMBERSHIP_LEARNER;
        sidecar.iteration.own.has_quorum = ways[i] != NO_QUORUM;
        sidecar.iteration.is_stopping = ways[i] == STOPPING;
        sidecar.iteration.state.other_cluster_is_recorded = ways[i] == OTHER_CLUSTER;
        if (ways[i] == NO_API)
            fake.world.has_kubernetes = false;
        sidecar.iteration.own.answered = ways[i] != NO_ANSWER;
        if (ways[i] == NO_RECORD)
            sidecar.usher.record.state = RECORD_CLAIMED;
        sidecar.usher.record.cluster.value = ways[i] == RECORD_OF_ANOTHER ? 9 : FAKE_CLUSTER;
        sidecar.usher.view.cluster.value = ways[i] == LIST_OF_ANOTHER ? 9 : FAKE_CLUSTER;
        turn(1000);
        assert_int_equal(api_calls() + fake.status_calls + fake.removals, 0);
    }
}

static void a_removal_that_fails_is_tried_again(void **state)
{
    (void)state;
    a_ghost();
    fake.answer = (struct etcd_answer){.outcome = CALL_REFUSED, .message = "unhealthy cluster"};
    turn(400);
    assert_in_range(fake.removals, 1, 5);
    assert_int_equal(fake.events, 0);
}

/* etcd may have taken it all the same: who is off the list then was removed, and is told of once. */
static void a_removal_whose_answer_was_lost(void **state)
{
    (void)state;
    a_ghost();
    fake.answer = (struct etcd_answer){.outcome = CALL_UNKNOWN, .message = "timed out"};
    while (fake.removals == 0)
        turn(1);
    assert_int_equal(fake.events, 0);
    fake.view.list.count = sidecar.usher.view.list.count = LAST;
    turn(100);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.events, 1);
    assert_non_null(strstr(fake.last_event_text, "member 3 (etcd-2) was removed"));
    assert_int_equal(sidecar.usher.counters.removals, 1);
}

static void each_step_is_told_once(void **state)
{
    (void)state;
    log_bench_begin();
    a_ghost();
    turn(299);
    assert_int_equal(log_bench_count("etcd-2: "), 1);
    fake.answer = (struct etcd_answer){.outcome = CALL_REFUSED, .message = "unhealthy cluster"};
    while (fake.removals == 0)
        turn(1);
    assert_int_equal(log_bench_count("etcd-2: "), 2);
    assert_int_equal(log_bench_count("member 3 failed: unhealthy cluster"), 1);
    log_bench_end();
}

/* etcd sorts its list by IDs, and the lowest can be anybody's. We are etcd-2 here. */
static void the_first_of_the_list_is_a_ghost_like_others(void **state)
{
    struct cluster_view *view = &fake.view;

    (void)state;
    fake.set.start = 1;
    fake.set.replicas = fake.own_pod.ordinal = 2;
    fake.answers_status[0] = false;
    sidecar.iteration.id.value = 3;
    view->endpoints[0] = view->endpoints[--view->endpoint_count];
    view->endpoints[0].leader.value = view->endpoints[1].leader.value = 3;
    sidecar.usher.view = *view;
    turn(340);
    assert_int_equal(fake.removals, 1);
    assert_int_equal(fake.removed.value, 1);
    assert_string_equal(fake.other_pod_name, "etcd-0");
}

/* Its pod was gone before its etcd ever ran: it serves nobody, and a pod waits for its place. */
static void a_learner_that_never_started_is_removed_at_once(void **state)
{
    struct member *last = &fake.view.list.members[LAST];

    (void)state;
    turn(1); /* the next round is half a minute away */
    a_ghost();
    last->is_learner = true;
    last->client_urls.count = 0;
    sidecar.usher.view.list = fake.view.list;
    sidecar.usher.other_learner.id = last->id;
    for (int seconds = 0; seconds < 10 && fake.removals == 0; seconds++)
        turn(1);
    assert_int_equal(fake.removals, 1);
}

/* What it said about the seat stands meanwhile, and nothing is done. */
static void an_api_that_is_away_takes_no_time_back(void **state)
{
    (void)state;
    a_ghost();
    turn(200);
    fake.own_pod.answer = API_UNKNOWN;
    turn(60);
    fake.own_pod.answer = API_FOUND;
    turn(20);
    fake.set.answer = API_UNKNOWN;
    turn(30);
    fake.set.answer = API_FOUND;
    turn(30);
    assert_int_equal(fake.removals, 1);
}

static bool polls_all_members(void) { return sidecar.polls_all[sidecar.task_index]; }

static void all_members_are_polled_for_ten_seconds_while_a_removal_is_due(void **state)
{
    (void)state;
    a_ghost();
    fake.gauges_unread = true;
    turn(310);
    assert_true(polls_all_members());
    turn(1);
    assert_false(polls_all_members());
    turn(20);
    assert_true(polls_all_members());
    sidecar.iteration.is_stopping = true;
    turn(1);
    assert_false(polls_all_members());
}

static void a_waiting_join_moves_the_next_check_to_five_seconds(void **state)
{
    unsigned calls;

    (void)state;
    turn(1);
    calls = fake.status_calls;
    sidecar.usher.other_learner.id.value = LAST + 1;
    turn(5);
    assert_int_equal(fake.status_calls, calls);
    turn(1);
    assert_true(fake.status_calls > calls);
}

static void an_unresponsive_api_costs_a_second_and_is_logged_at_debug_level(void **state)
{
    int64_t before_ms = fake.world.clock.now_ms(&fake);

    (void)state;
    a_ghost();
    fake.api_hangs = true;
    log_setup(LOG_FORMAT_TEXT, LOG_LEVEL_DEBUG, "etcd-usher");
    log_bench_begin();
    fake_world_take(&sidecar, &task_ghost);
    assert_int_equal(log_bench_count("Z debug "), 1);
    log_bench_end();
    log_setup(LOG_FORMAT_TEXT, LOG_LEVEL_INFO, "etcd-usher");
    assert_true(fake.world.clock.now_ms(&fake) - before_ms <= 1000);
}

static void a_pod_without_a_stateful_set_reads_nothing_else(void **state)
{
    (void)state;
    a_ghost();
    fake.own_pod.set_name[0] = '\0';
    turn(1);
    assert_int_equal(api_calls(), 1);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(at_idle_the_api_is_not_asked),
        TEST(a_ghost_is_removed),
        TEST(a_ghost_may_stand_first),
        TEST(a_ghost_by_name_alone_is_told_of),
        TEST(the_api_is_asked_twice_a_minute),
        TEST(and_never_more_often_than_every_five_seconds),
        TEST(a_wanted_member_that_is_down_stays),
        TEST(a_pod_that_still_ends_stays),
        TEST(a_gauge_that_shows_life_holds),
        TEST(gauges_that_cannot_be_read_hold),
        TEST(changed_right_before),
        TEST(a_record_that_changed_right_before),
        TEST(a_record_that_cannot_be_read_holds),
        TEST(without_a_quorum_of_the_others_it_stays),
        TEST(gone_meanwhile),
        TEST(who_may_not_care_asks_nobody),
        TEST(a_removal_that_fails_is_tried_again),
        TEST(a_removal_whose_answer_was_lost),
        TEST(each_step_is_told_once),
        TEST(the_first_of_the_list_is_a_ghost_like_others),
        TEST(a_learner_that_never_started_is_removed_at_once),
        TEST(an_api_that_is_away_takes_no_time_back),
        TEST(all_members_are_polled_for_ten_seconds_while_a_removal_is_due),
        TEST(a_waiting_join_moves_the_next_check_to_five_seconds),
        TEST(an_unresponsive_api_costs_a_second_and_is_logged_at_debug_level),
        TEST(a_pod_without_a_stateful_set_reads_nothing_else),
    };
    return cmocka_run_group_tests_name("sidecar_ghost", tests, NULL, NULL);
}
