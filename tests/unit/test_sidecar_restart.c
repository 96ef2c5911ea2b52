/* A pod that ends and comes back, while others are down, end as well, or look to us as their leader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

static struct fake_world fake;
static struct sidecar sidecar;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    for (int i = 0; i < 3; i++)
        fake.view.endpoints[i].leader.value = 2; /* not us */
    fake_world_sidecar(&fake, &sidecar);
    fake.own_pod.is_deleted = true;
    fake.own_pod.grace_left_ms = 60000;
    fake.other_pod.answer = API_FOUND;
    return 0;
}

static void goes_down(size_t at)
{
    fake.answers_status[at] = false;
    sidecar.usher.view.endpoints[at].state = ENDPOINT_UNREACHABLE;
    sidecar.usher.view.endpoints[at].member.value = 0;
}

static void comes_back(size_t at)
{
    fake.answers_status[at] = true;
    sidecar.usher.view.endpoints[at] = fake.view.endpoints[at];
}

static void of_a_healthy_set_it_is_quick(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_int_equal(fake.verdict, REASON_STAY_COMES_BACK);
    assert_int_equal(fake.moves, 0);
}

static int seconds_until_it_goes(void)
{
    int64_t began_ms = fake.world.clock.now_ms(&fake);

    for (int turns = 0; turns < 200 && !fake_world_leave(&sidecar, LEAVE_ASKED_HOOK); turns++) {
        fake.jumped_ms += 1000;
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
    }
    return (int)((fake.world.clock.now_ms(&fake) - began_ms) / 1000);
}

static void it_waits_for_who_is_down_and_names_him(void **state)
{
    (void)state;
    goes_down(2);
    for (int i = 0; i < 40; i++, fake.jumped_ms += 1000)
        assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_string_equal(fake.last_event, "RestartHeld");
    assert_int_equal(fake.events, 1);
    assert_non_null(strstr(fake.last_event_text, ". Seen: waiting for etcd-2 (3), which "));
    assert_non_null(
        strstr(fake.last_event_text,
               "2 of 3 voters are healthy, and 0 may fail; without this member 1 would remain, and 2 are needed"));
    comes_back(2);
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

/* The kubelet's clock runs: etcd has its own time to stop cleanly. */
static void it_waits_no_longer_than_the_grace_period(void **state)
{
    (void)state;
    goes_down(2);
    assert_in_range(seconds_until_it_goes(), 55, 57);
    assert_int_equal(fake.verdicts, 1);
    assert_int_equal(fake.events, 3); /* RestartHeld, RestartHoldExpired, Stayed */
}

static void an_etcd_that_is_restarted_alone_is_not_held(void **state)
{
    (void)state;
    fake.own_pod.is_deleted = false;
    goes_down(2);
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.settings.leave = LEAVE_ASKED; /* which needs no proof, and asks for none */
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.settings.leave = LEAVE_NEVER;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
}

static void each_policy_holds(void **state)
{
    (void)state;
    goes_down(2);
    for (enum leave_policy policy = LEAVE_ASKED; policy <= LEAVE_NEVER; policy++) {
        fake.settings.leave = policy;
        assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    }
}

static void a_set_that_is_stopped_is_not_held(void **state)
{
    (void)state;
    goes_down(2);
    fake.set.is_deleted = true;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

/* Both see each other healthy. The others' ordinals are higher than ours: they go first. */
static void of_two_that_end_at_once_one_waits(void **state)
{
    (void)state;
    fake.other_pod.is_deleted = true;
    fake.other_pod.ordinal = 2;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.other_pod.is_deleted = false; /* they are back */
    fake.jumped_ms += 2001;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

/* Nothing but its seat hangs on --leave. */
static void whatever_the_policy(void **state)
{
    (void)state;
    fake.other_pod.is_deleted = true;
    fake.settings.leave = LEAVE_ASKED;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
}

/* A ResourceQuota or an admission webhook can delay a pod for any time. */
static void it_waits_for_a_pod_that_is_created_late(void **state)
{
    (void)state;
    goes_down(2);
    fake.other_pod.answer = API_NOT_FOUND;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_non_null(strstr(fake.last_event_text, "etcd-2 (3), which has no pod;"));
    assert_in_range(seconds_until_it_goes(), 50, 60);
}

static void orphaned_pods_do_not_wait_for_each_other(void **state)
{
    (void)state;
    goes_down(2);
    fake.other_pod.answer = API_NOT_FOUND;
    fake.own_pod.set_name[0] = fake.own_pod.set_uid[0] = '\0';
    assert_in_range(seconds_until_it_goes(), 9, 13);
}

static enum reach peer_port;

static void reach(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out)
{
    (void)self, (void)deadline;
    assert_int_equal(count, 1);
    assert_string_equal(urls[0], fake.view.list.members[2].peer_urls.url[0]);
    out[0] = peer_port;
}

static void assert_held_because(const char *cause)
{
    fake.jumped_ms += 2001;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_non_null(strstr(fake.last_event_text, cause));
}

static void the_cause_is_named_and_kept_current(void **state)
{
    (void)state;
    fake.world.network.probe = reach;
    goes_down(2);
    fake.other_pod.is_unscheduled = true;
    assert_held_because("has a Pending pod without a node");
    fake.other_pod.is_unscheduled = false;
    peer_port = REACH_NO_NAME;
    assert_held_because("has no DNS record for http");
    peer_port = REACH_SILENT;
    assert_held_because("outdated DNS record) at http");
}

/* `kubectl delete namespace`: our pod's rights go first, and the StatefulSet cannot be asked about any more. */
static void nor_when_its_rights_are_gone(void **state)
{
    (void)state;
    goes_down(2);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.own_pod.answer = fake.other_pod.answer = fake.set.answer = API_UNKNOWN;
    fake.own_pod.is_forbidden = fake.other_pod.is_forbidden = fake.set.is_forbidden = true;
    assert_in_range(seconds_until_it_goes(), 9, 15);
}

/* The others end, too, and go first; then the API fails. */
static void an_api_that_fails_takes_no_end_back(void **state)
{
    (void)state;
    fake.other_pod.is_deleted = true;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.own_pod.answer = fake.other_pod.answer = fake.set.answer = API_UNKNOWN;
    assert_in_range(seconds_until_it_goes(), 50, 60);
}

/* The controller makes the lowest first, and none while that ends. */
static void under_ordered_ready_the_lowest_goes_first(void **state)
{
    (void)state;
    fake.set.is_ordered = true;
    fake.other_pod.is_deleted = true;
    assert_in_range(seconds_until_it_goes(), 2,
                    4); /* we are the lowest; the others may have been let go before they saw us */
}

/* etcd-2 is of another set, in another Kubernetes cluster: its etcd-usher tells. */
static struct termination_report far_pod;

static void read_terminations(void *self, const struct member_list *list, struct deadline deadline,
                              struct termination_report out[MEMBERS_MAX])
{
    (void)self, (void)deadline;
    assert_true(sidecar.report.end.is_ending); /* whoever asks can be seen, too */
    assert_string_equal(sidecar.report.end.set_uid, "set-uid");
    memset(out, 0, MEMBERS_MAX * sizeof *out);
    assert_int_equal(list->members[2].id.value, 3);
    out[2] = far_pod;
}

static void beside_another_set(const char *set_uid, bool is_ending)
{
    fake.record.slot_count = sidecar.usher.record.slot_count = 2;
    fake.world.agents.read_terminations = read_terminations;
    far_pod = (struct termination_report){.was_heard = true, .end = {.is_ending = is_ending}};
    snprintf(far_pod.end.set_uid, sizeof far_pod.end.set_uid, "%s", set_uid);
}

static void a_set_that_goes_first_is_waited_for(void **state)
{
    (void)state;
    beside_another_set("a-set", true);
    assert_in_range(seconds_until_it_goes(), 50, 60);
}

static void a_set_that_goes_later_is_not(void **state)
{
    (void)state;
    beside_another_set("z-set", true);
    assert_in_range(seconds_until_it_goes(), 2, 5); /* it may have been let go before it saw us */
}

static void nor_is_one_whose_pod_stays(void **state)
{
    (void)state;
    beside_another_set("a-set", false);
    assert_in_range(seconds_until_it_goes(), 1, 1); /* the turn in which our own end is shown */
}

/* Its pod may be pulling an image or attaching a volume. */
static void a_silent_site_is_waited_for_until_the_deadline(void **state)
{
    (void)state;
    beside_another_set("", false);
    far_pod.was_heard = false;
    goes_down(2);
    assert_in_range(seconds_until_it_goes(), 50, 60);
}

/* Heard once, it comes back: a restart takes as long as it takes. */
static void one_that_was_heard_to_end_is_waited_for(void **state)
{
    (void)state;
    beside_another_set("a-set", true);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    far_pod.was_heard = false;
    goes_down(2);
    assert_in_range(seconds_until_it_goes(), 50, 60);
}

static void the_node_is_named(void **state)
{
    (void)state;
    goes_down(2);
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .node = "worker-7", .waiting_reason = "ImagePullBackOff"};
    assert_held_because("(pod etcd-2 on node worker-7: ImagePullBackOff);");
    fake.other_pod = (struct pod_facts){.answer = API_NOT_FOUND};
    assert_held_because("has no pod (pod etcd-2 was on node worker-7);");
}

/* The missing voter returns between two rounds of pod reads, just after another pod was deleted. */
static void a_release_rests_on_fresh_pods(void **state)
{
    (void)state;
    goes_down(2);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.other_pod.is_deleted = true;
    comes_back(2);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

static void pods_that_cannot_be_read_are_waited_for(void **state)
{
    (void)state;
    fake.other_pod.answer = API_UNKNOWN;
    assert_in_range(seconds_until_it_goes(), 50, 60);
}

static void pods_that_we_may_not_read_are_not(void **state)
{
    (void)state;
    fake.other_pod = (struct pod_facts){.is_forbidden = true};
    assert_int_equal(seconds_until_it_goes(), 0);
}

/* The other pods may have stopped while we were waiting for the API. */
static void an_old_health_check_releases_nothing(void **state)
{
    (void)state;
    fake.set.is_ordered = true;
    fake.other_pod.is_deleted = true;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.jumped_ms += 3000;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

static void two_stateful_sets_in_one_record_take_turns(void **state)
{
    (void)state;
    snprintf(sidecar.usher.record.slots[1].name, NAME_BYTES, "blue-0");
    snprintf(sidecar.usher.record.slots[2].name, NAME_BYTES, "blue-1");
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .is_deleted = true, .set_uid = "a-set"};
    assert_in_range(seconds_until_it_goes(), 50, 60);
}

static void a_learner_that_becomes_the_third_voter_is_waited_for(void **state)
{
    (void)state;
    sidecar.usher.view.list.members[2].is_learner = sidecar.usher.view.endpoints[2].is_learner = true;
    sidecar.usher.view.endpoints[2].state = ENDPOINT_LEARNER;
    assert_held_because("etcd-2 (3), which is still a learner");
}

static void the_wait_for_a_replacement_is_limited(void **state)
{
    (void)state;
    fake.own_pod.grace_left_ms = 300000;
    sidecar.usher.view.list.count = 2;
    sidecar.iteration.three_voters_at_ms = fake.world.clock.now_ms(&fake);
    assert_held_because("the third voter was removed");
    assert_in_range(seconds_until_it_goes(), 115, 120);
}

static void without_credentials_the_peer_metrics_decide(void **state)
{
    (void)state;
    sidecar.usher.view = (struct cluster_view){.live = LIVE_NO_QUORUM, .access = REASON_ACCESS_LOGIN};
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
    sidecar.usher.state_file.voter_count = 3;
    for (unsigned i = 0; i < 3; i++)
        sidecar.usher.state_file.voters[i].value = i + 1;
    assert_held_because("1 of 3 voters are healthy");
    fake.shows_connected = true;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_int_equal(fake.moves, 0);
}

static void every_termination_is_published(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_true(sidecar.report.end.is_ending);
}

static void the_leadership_goes_first(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++)
        sidecar.usher.view.endpoints[i].leader.value = 1;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_int_equal(fake.moves, 1);
    for (int i = 0; i < 3; i++)
        sidecar.usher.view.endpoints[i].leader.value = 2;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_int_equal(fake.moves, 1);
}

static void also_where_there_is_no_api(void **state)
{
    fake.world.has_kubernetes = false;
    fake.settings.in_kubernetes = false;
    the_leadership_goes_first(state);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(of_a_healthy_set_it_is_quick),
        TEST(it_waits_for_who_is_down_and_names_him),
        TEST(it_waits_no_longer_than_the_grace_period),
        TEST(an_etcd_that_is_restarted_alone_is_not_held),
        TEST(each_policy_holds),
        TEST(a_set_that_is_stopped_is_not_held),
        TEST(of_two_that_end_at_once_one_waits),
        TEST(whatever_the_policy),
        TEST(it_waits_for_a_pod_that_is_created_late),
        TEST(orphaned_pods_do_not_wait_for_each_other),
        TEST(the_cause_is_named_and_kept_current),
        TEST(nor_when_its_rights_are_gone),
        TEST(an_api_that_fails_takes_no_end_back),
        TEST(under_ordered_ready_the_lowest_goes_first),
        TEST(a_set_that_goes_first_is_waited_for),
        TEST(a_set_that_goes_later_is_not),
        TEST(nor_is_one_whose_pod_stays),
        TEST(a_silent_site_is_waited_for_until_the_deadline),
        TEST(one_that_was_heard_to_end_is_waited_for),
        TEST(the_node_is_named),
        TEST(a_release_rests_on_fresh_pods),
        TEST(pods_that_cannot_be_read_are_waited_for),
        TEST(pods_that_we_may_not_read_are_not),
        TEST(an_old_health_check_releases_nothing),
        TEST(two_stateful_sets_in_one_record_take_turns),
        TEST(a_learner_that_becomes_the_third_voter_is_waited_for),
        TEST(the_wait_for_a_replacement_is_limited),
        TEST(without_credentials_the_peer_metrics_decide),
        TEST(every_termination_is_published),
        TEST(the_leadership_goes_first),
        TEST(also_where_there_is_no_api),
    };
    return cmocka_run_group_tests_name("sidecar_restart", tests, NULL, NULL);
}
