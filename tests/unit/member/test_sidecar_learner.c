/* The sidecar and learners: promoting its own learner, and handling another learner that blocks the next join. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/tasks/rules/reached.h"
#include "scratch.h"
#include "usher/member/entry_points.h"

enum {
    OURS = 2,
    POLL_MS = 50,
    SECOND_MS = 1000,
    POLLS_TO_VOTER = 6
}; /* the voters must be connected to the learner for 250 ms */

static struct fake_world fake;
static struct sidecar sidecar;

/* A leader, a follower and a learner. become_learner() makes the learner our own member. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.view.list.members[OURS].is_learner = true;
    fake.view.endpoints[OURS].state = ENDPOINT_LEARNER;
    fake.view.endpoints[OURS].is_learner = true;
    for (size_t i = 0; i < 3; i++)
        fake.raft_index[i] = 100;
    fake.counts_bytes = fake.shows_connected = true;
    fake.bytes_a_read = 10;
    fake.settings.orphan_after_ms = 30 * SECOND_MS;
    fake.settings.promotes_orphans = true;
    fake_world_sidecar(&fake, &sidecar);
    return 0;
}

static void become_learner(void)
{
    snprintf(fake.settings.local_endpoint, URL_BYTES, "http://2");
    sidecar.iteration.id.value = OURS + 1;
    sidecar.iteration.membership = MEMBERSHIP_LEARNER;
    sidecar.iteration.own.is_learner = true;
    sidecar.iteration.own.has_quorum = false;
}

static void poll_own(int times)
{
    for (int i = 0; i < times; i++) {
        fake_world_take(&sidecar, &task_promote);
        fake.jumped_ms += POLL_MS;
    }
}

static void a_learner_connected_to_the_leader_is_promoted(void **state)
{
    (void)state;
    become_learner();
    poll_own(2);
    assert_int_equal(fake.promotions, 0);
    poll_own(POLLS_TO_VOTER);
    assert_int_not_equal(fake.promotions, 0);
    assert_int_equal(fake.promoted.value, OURS + 1);
}

/* The learner connects to its peers, and they receive its traffic. But they cannot connect to it, because of a wrong
 * name in its peer URL or an invalid certificate. */
static void an_unreachable_learner_is_not_promoted(void **state)
{
    (void)state;
    become_learner();
    fake.shows_connected = false;
    poll_own(390);
    assert_null(strstr(sidecar.last.message.text, "unreachable from"));
    poll_own(20); /* after 20 s, the message includes details */
    assert_int_equal(fake.promotions, 0);
    assert_int_equal(sidecar.report.promote.reason, REASON_LEARNER_UNREACHED);
    assert_non_null(strstr(sidecar.last.message.text, " connect to http://"));
    assert_non_null(strstr(sidecar.last.message.text, "unreachable from"));
    assert_non_null(strstr(sidecar.last.message.text, "kubectl usher hosts"));
    fake.shows_connected = true;
    poll_own(POLLS_TO_VOTER);
    assert_int_not_equal(fake.promotions, 0);
}

/* Each no-op proposal appends a Raft entry, which all members apply unless they are partitioned. */
static void poll_beside_an_idle_cluster(int times, bool is_partitioned)
{
    for (int i = 0; i < times; i++) {
        unsigned before = fake.nudges;
        poll_own(1);
        for (size_t k = 0; fake.nudges > before && k < (is_partitioned ? OURS : OURS + 1); k++)
            fake.raft_index[k]++;
    }
}

/* The leader is running, but its client URL is unreachable from here. Another voter reports the commit index, and new
 * entries prove that the leader still replicates to the learner. */
static void an_unreachable_leader_client_url_does_not_block_promotion(void **state)
{
    (void)state;
    become_learner();
    fake.view.endpoints[0].state = ENDPOINT_UNREACHABLE;
    fake.answers_status[0] = false;
    sidecar.usher.view = fake.view;
    poll_beside_an_idle_cluster(400, true);
    assert_int_equal(fake.promotions, 0);
    fake.raft_index[OURS] = fake.raft_index[0];
    poll_beside_an_idle_cluster(100, false);
    assert_int_not_equal(fake.promotions, 0);
}

/* The learner's indexes equal the leader's, but in an idle cluster that is also true of a partitioned learner. */
static void a_learner_without_traffic_to_the_leader_is_not_promoted(void **state)
{
    (void)state;
    become_learner();
    fake.bytes_a_read = 0;
    poll_own(100);
    assert_int_equal(fake.promotions, 0);
    assert_int_equal(sidecar.report.promote.reason, REASON_LEARNER_UNHEARD);
    fake.bytes_a_read = 10;
    poll_own(1);
    assert_int_equal(fake.promotions, 1);
}

/* A poll that fails in between does not count as progress. */
static void a_failed_poll_does_not_end_a_stall(void **state)
{
    (void)state;
    become_learner();
    fake.bytes_a_read = 0;
    poll_own(10);
    fake.answers_status[0] = false; /* the leader */
    poll_own(1);
    fake.answers_status[0] = true;
    poll_own(2);
    assert_in_range(sidecar.report.promote.idle_ms, 10 * POLL_MS, 13 * POLL_MS);
    assert_int_equal(fake.promotions, 0);
}

/* Heartbeats may be less frequent than polls. */
static void received_traffic_counts_for_a_second(void **state)
{
    (void)state;
    become_learner();
    fake.settings.promote_samples = 12;
    fake.received_bytes = 1;
    poll_own(2); /* the second read shows new traffic */
    fake.bytes_a_read = 0;
    poll_own(10);
    assert_int_equal(fake.promotions, 1);
}

static void old_traffic_does_not_count(void **state)
{
    (void)state;
    become_learner();
    fake_world_take(&sidecar, &task_promote); /* the first read */
    fake.jumped_ms += 6 * SECOND_MS;
    fake_world_take(&sidecar, &task_promote); /* the new bytes may be up to six seconds old */
    assert_int_equal(fake.promotions, 0);
    fake.jumped_ms += POLL_MS;
    poll_own(POLLS_TO_VOTER);
    assert_int_not_equal(fake.promotions, 0);
}

/* etcd may serve its metrics at another address. That must not block the promotion forever. */
static void unreadable_peer_metrics_do_not_block_promotion(void **state)
{
    (void)state;
    become_learner();
    fake.metrics_unread = true;
    poll_own(REACHED_UNASKED_MS / POLL_MS + 1);
    assert_int_not_equal(fake.promotions, 0);
}

static void a_stall_is_reported_once_with_name_and_age(void **state)
{
    (void)state;
    become_learner();
    fake.raft_index[OURS] = 40;
    poll_own(1);
    fake.jumped_ms += PROMOTE_STALLED_AFTER_MS - SECOND_MS;
    poll_own(1);
    assert_int_equal(fake.events, 0);
    fake.jumped_ms += 5 * SECOND_MS;
    poll_own(5);
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "LearnerStalled");
    assert_non_null(strstr(fake.last_event_text,
                           "learner 3 (etcd-0) has made no progress for 34 s. Seen: 40 %, 60 entries to go; "));
    fake.raft_index[OURS] = 41;
    poll_own(1);
    assert_false(sidecar.report.promote.is_stalled);
    assert_int_equal(fake.promotions, 0);
}

/* While the learner's etcd is down, no member is queried, but the stall timer keeps running. */
static void a_learner_whose_etcd_is_down_stalls(void **state)
{
    (void)state;
    become_learner();
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_NO};
    poll_own(1);
    fake.jumped_ms += PROMOTE_STALLED_AFTER_MS;
    poll_own(1);
    assert_true(sidecar.report.promote.is_stalled);
    assert_int_equal(fake.status_calls, 0);
    assert_string_equal(fake.last_event, "LearnerStalled");
}

static void watch_for(int seconds)
{
    for (int i = 0; i < seconds; i++) {
        sidecar.usher.view = fake.view;
        usher_watch_learner(&sidecar.usher, sidecar.iteration.id);
        fake_world_take(&sidecar, &task_orphan);
        fake_world_take(&sidecar, &task_blocker);
        fake.jumped_ms += SECOND_MS;
    }
}

static void a_learner_that_never_started_is_named(void **state)
{
    (void)state;
    fake.view.list.members[OURS].client_urls.count = 0;
    fake.view.list.members[OURS].name[0] = '\0';
    watch_for(30);
    assert_int_equal(fake.events, 0);
    watch_for(10);
    assert_int_equal(fake.events, 1);
    assert_string_equal(fake.last_event, "LearnerBlocks");
    assert_non_null(strstr(fake.last_event_text,
                           "learner 3 (etcd-2, http://etcd-2.peers:2380) was added but never started, seen for 30 s"));
    assert_non_null(strstr(fake.last_event_text, "`etcd-usher remove-member 3`"));
    sidecar.usher.record.slots[OURS].id.value = 77; /* the learner belongs to another set, so its name is unknown */
    char text[LEARNER_TEXT_BYTES];
    usher_describe_learner(&sidecar.usher, text, sizeof text);
    assert_non_null(strstr(text, "(unnamed, "));
}

static void only_the_leaders_sidecar_emits_the_event(void **state)
{
    (void)state;
    fake.view.list.members[OURS].client_urls.count = 0;
    sidecar.iteration.own.leader.value = 2;
    watch_for(40);
    assert_int_equal(fake.events, 0);
    sidecar.iteration.own.leader.value = 1; /* already logged, so a later leader emits no event */
    watch_for(10);
    assert_int_equal(fake.events, 0);
}

/* A learner's age is not reset while the cluster is unreadable. It is forgotten once it is no longer listed as a
 * learner. */
static void a_learners_age_survives_a_quorum_loss(void **state)
{
    (void)state;
    watch_for(10);
    fake.view.live = LIVE_NO_QUORUM;
    watch_for(5);
    fake.view.live = LIVE_REACHABLE;
    watch_for(1);
    assert_true(sidecar.usher.other_learner.is_started);
    assert_in_range(fake.world.clock.now_ms(&fake) - sidecar.usher.other_learner.since_ms, 16 * SECOND_MS,
                    17 * SECOND_MS);
    fake.view.list.members[OURS].is_learner = false;
    watch_for(1);
    assert_int_equal(sidecar.usher.other_learner.id.value, 0);
}

static void another_learner_without_traffic_is_not_promoted(void **state)
{
    (void)state;
    fake.bytes_a_read = 0;
    watch_for(60);
    assert_int_equal(fake.promotions, 0);
    fake.bytes_a_read = 10;
    watch_for(1);
    assert_int_equal(fake.promotions, 1);
    assert_int_equal(fake.promoted.value, OURS + 1);
}

/* An idle cluster appends no Raft entries, but a learner that has just received a snapshot may be waiting for one. */
static void a_learner_without_progress_triggers_a_noop_proposal(void **state)
{
    (void)state;
    become_learner();
    fake.raft_index[OURS] = 40;
    poll_own(5);
    assert_int_equal(fake.nudges, 0);
    poll_own(10);
    assert_int_equal(fake.nudges, 1);
    for (int i = 0; i < 600; i++) { /* ten minutes, with a growing interval */
        fake.jumped_ms += SECOND_MS;
        poll_own(1);
    }
    assert_in_range(fake.nudges, 4, 12);
}

/* Its slot was written after the voters had read the record. */
static void an_unrecorded_learner_triggers_a_record_read(void **state)
{
    (void)state;
    sidecar.usher.record.slots[OURS].id.value = 77;
    sidecar.usher.observed.record_read_at_ms = fake.world.clock.now_ms(&fake);
    sidecar.iteration.record_again_at_ms = INT64_MAX;
    watch_for(4);
    assert_true(sidecar.iteration.record_again_at_ms == INT64_MAX);
    watch_for(4);
    assert_true(sidecar.iteration.record_again_at_ms <= fake.world.clock.now_ms(&fake));
}

static void a_stall_without_received_data_quotes_etcd_and_has_no_percentage(void **state)
{
    static const char line[] = "cannot fetch cluster info";
    struct url_list *urls = &fake.settings.join.peer_urls;

    (void)state;
    become_learner();
    snprintf(urls->url[0], sizeof urls->url[0], "https://etcd-0:2380");
    scratch_write(scratch_path("%s/etcd-end", fake.settings.plan_dir), line, strlen(line));
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_NO};
    fake_world_take(&sidecar, &task_promote);
    fake.jumped_ms += PROMOTE_STALLED_AFTER_MS;
    fake_world_take(&sidecar, &task_promote);
    assert_string_equal(fake.last_event, "LearnerStalled");
    assert_null(strchr(fake.last_event_text, '%'));
    assert_non_null(strstr(fake.last_event_text, line));
    assert_non_null(strstr(fake.last_event_text, "PTR"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(a_learner_connected_to_the_leader_is_promoted),
        TEST(an_unreachable_learner_is_not_promoted),
        TEST(an_unreachable_leader_client_url_does_not_block_promotion),
        TEST(a_learner_without_progress_triggers_a_noop_proposal),
        TEST(an_unrecorded_learner_triggers_a_record_read),
        TEST(a_learner_without_traffic_to_the_leader_is_not_promoted),
        TEST(a_failed_poll_does_not_end_a_stall),
        TEST(received_traffic_counts_for_a_second),
        TEST(old_traffic_does_not_count),
        TEST(unreadable_peer_metrics_do_not_block_promotion),
        TEST(a_stall_is_reported_once_with_name_and_age),
        TEST(a_learner_whose_etcd_is_down_stalls),
        TEST(a_learner_that_never_started_is_named),
        TEST(only_the_leaders_sidecar_emits_the_event),
        TEST(a_learners_age_survives_a_quorum_loss),
        TEST(another_learner_without_traffic_is_not_promoted),
        TEST(a_stall_without_received_data_quotes_etcd_and_has_no_percentage),
    };
    return cmocka_run_group_tests_name("sidecar_learner", tests, NULL, NULL);
}
