/* The preStop hook of a restarting pod, while other members are down or also terminating, or while our member is the
 * leader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/plan.h"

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
    fake.own_pod.deletion_grace_ms = 60000;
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

static void a_healthy_cluster_releases_the_pod_at_once(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_int_equal(fake.verdict, REASON_STAY_COMES_BACK);
    assert_int_equal(fake.moves, 0);
}

static int seconds_until_release(void)
{
    int64_t began_ms = fake.world.clock.now_ms(&fake);

    for (int iterations = 0; iterations < 200 && !fake_world_leave(&sidecar, LEAVE_ASKED_HOOK); iterations++) {
        fake.jumped_ms += 1000;
        sidecar.iteration.list_read_at_ms = fake.world.clock.now_ms(&fake);
    }
    return (int)((fake.world.clock.now_ms(&fake) - began_ms) / 1000);
}

static void a_voter_that_is_down_is_waited_for_and_named(void **state)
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

/* The hook returns before the grace period ends, so that etcd has time to shut down cleanly. */
static void the_wait_ends_within_the_grace_period(void **state)
{
    (void)state;
    goes_down(2);
    assert_in_range(seconds_until_release(), 55, 57);
    assert_int_equal(fake.verdicts, 1);
    assert_int_equal(fake.events, 3); /* RestartHeld, RestartHoldExpired, Stayed */
}

static struct certificate_times served_chain;
static unsigned handshakes;

static struct certificate_times read_served_chain(void *self, const char *url, const char *authority_or_null,
                                                  struct deadline deadline)
{
    (void)self, (void)url, (void)authority_or_null, (void)deadline;
    handshakes++;
    return served_chain;
}

static void serve_untrusted_peer_certificate(void)
{
    char path[PLAN_PATH_BYTES];

    scratch_write(plan_dir_path(&fake.settings, ETCD_PEER_CA_FILE, path), "a CA", 4);
    fake.settings.join.peer_urls.count = 1;
    snprintf(fake.settings.join.peer_urls.url[0], URL_BYTES, "https://etcd-0.peers:2380");
    fake.world.network.read_certificate = read_served_chain;
    served_chain = (struct certificate_times){.until_s = 1, .is_untrusted = true};
    sidecar.iteration.own.answered = true;
    handshakes = 0;
}

static void assert_held_for_the_certificate(void)
{
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_non_null(strstr(fake.last_event_text, "peer certificate"));
}

static void the_certificate_is_checked_once_etcd_responds(void **state)
{
    (void)state;
    serve_untrusted_peer_certificate();
    goes_down(2);
    sidecar.iteration.own.answered = false;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    comes_back(2);
    sidecar.iteration.own.answered = true;
    assert_held_for_the_certificate();
    assert_held_for_the_certificate();
    assert_int_equal(handshakes, 1); /* etcd logs each of them */
}

static void a_failed_handshake_is_repeated_before_the_release(void **state)
{
    (void)state;
    serve_untrusted_peer_certificate();
    goes_down(2);
    served_chain.until_s = 0;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    comes_back(2);
    served_chain.until_s = 1;
    assert_held_for_the_certificate();
}

static void an_etcd_that_is_restarted_alone_is_not_held(void **state)
{
    (void)state;
    fake.own_pod.is_deleted = false;
    goes_down(2);
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.settings.leave = LEAVE_ASKED; /* this policy neither needs nor requests proof */
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.settings.leave = LEAVE_NEVER;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
}

static void every_leave_policy_holds_the_pod(void **state)
{
    (void)state;
    goes_down(2);
    for (enum leave_policy policy = LEAVE_ASKED; policy <= LEAVE_NEVER; policy++) {
        fake.settings.leave = policy;
        assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
    }
}

static void a_deleted_stateful_set_is_not_held(void **state)
{
    (void)state;
    goes_down(2);
    fake.set.is_deleted = true;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

/* Each pod sees the other as healthy. The other pods have higher ordinals, so they restart first. */
static void one_of_two_terminating_pods_waits(void **state)
{
    (void)state;
    fake.other_pod.is_deleted = true;
    fake.other_pod.ordinal = 2;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.other_pod.is_deleted = false; /* they are back */
    fake.jumped_ms += 2001;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

/* --leave affects only the membership, not the order of restarts. */
static void the_restart_order_ignores_the_leave_policy(void **state)
{
    (void)state;
    fake.other_pod.is_deleted = true;
    fake.settings.leave = LEAVE_ASKED;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HTTP));
}

/* A ResourceQuota or an admission webhook can delay a pod for any time. */
static void a_pod_that_is_created_late_is_waited_for(void **state)
{
    (void)state;
    goes_down(2);
    fake.other_pod.answer = API_NOT_FOUND;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_non_null(strstr(fake.last_event_text, "etcd-2 (3), which has no pod;"));
    assert_in_range(seconds_until_release(), 50, 60);
}

static void orphaned_pods_do_not_wait_for_each_other(void **state)
{
    (void)state;
    goes_down(2);
    fake.other_pod.answer = API_NOT_FOUND;
    fake.own_pod.set_name[0] = fake.own_pod.set_uid[0] = '\0';
    assert_in_range(seconds_until_release(), 9, 13);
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
    peer_port = REACH_TIMEOUT;
    assert_held_because("outdated DNS record) at http");
}

/* `kubectl delete namespace` removes our pod's RBAC permissions first, so the StatefulSet can no longer be read. */
static void losing_rbac_permissions_ends_the_wait(void **state)
{
    (void)state;
    goes_down(2);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.own_pod.answer = fake.other_pod.answer = fake.set.answer = API_UNKNOWN;
    fake.own_pod.is_forbidden = fake.other_pod.is_forbidden = fake.set.is_forbidden = true;
    assert_in_range(seconds_until_release(), 9, 15);
}

/* The other pods are also terminating and restart first. Then the API server fails. */
static void an_api_failure_keeps_known_terminations(void **state)
{
    (void)state;
    fake.other_pod.is_deleted = true;
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    fake.own_pod.answer = fake.other_pod.answer = fake.set.answer = API_UNKNOWN;
    assert_in_range(seconds_until_release(), 50, 60);
}

/* The controller creates the lowest ordinal first, and creates no pod while that one is terminating. */
static void under_ordered_ready_the_lowest_goes_first(void **state)
{
    (void)state;
    fake.set.is_ordered = true;
    fake.other_pod.is_deleted = true;
    /* We have the lowest ordinal, but the others may have been released before they saw our termination. */
    assert_in_range(seconds_until_release(), 2, 4);
}

/* etcd-2 belongs to a StatefulSet in another Kubernetes cluster. Its agent reports whether it is terminating. */
static struct agent_report remote_pod;

static void read_terminations(void *self, const struct member_list *list, struct deadline deadline,
                              struct agent_report out[MEMBERS_MAX])
{
    (void)self, (void)deadline;
    assert_true(
        sidecar.report.status.end.is_terminating); /* our own termination is published before we query the others */
    assert_string_equal(sidecar.report.status.end.set_uid, "set-uid");
    assert_int_equal(list->members[2].id.value, 3);
    out[2] = remote_pod;
}

static void beside_another_set(const char *set_uid, bool is_terminating)
{
    fake.record.slot_count = sidecar.usher.record.slot_count = 2;
    fake.members.read_reports = read_terminations;
    remote_pod = (struct agent_report){.responded = true, .end = {.is_terminating = is_terminating}};
    snprintf(remote_pod.end.set_uid, sizeof remote_pod.end.set_uid, "%s", set_uid);
}

static void a_set_that_restarts_first_is_waited_for(void **state)
{
    (void)state;
    beside_another_set("a-set", true);
    assert_in_range(seconds_until_release(), 50, 60);
}

static void a_set_that_restarts_later_is_not_waited_for(void **state)
{
    (void)state;
    beside_another_set("z-set", true);
    assert_in_range(seconds_until_release(), 2, 5); /* it may have been released before it saw our termination */
}

static void a_set_without_a_terminating_pod_is_not_waited_for(void **state)
{
    (void)state;
    beside_another_set("a-set", false);
    assert_in_range(seconds_until_release(), 1, 1); /* one iteration to publish our own termination */
}

/* Its pod may be pulling an image or attaching a volume. */
static void an_unresponsive_site_is_waited_for_until_the_deadline(void **state)
{
    (void)state;
    beside_another_set("", false);
    remote_pod.responded = false;
    goes_down(2);
    assert_in_range(seconds_until_release(), 50, 60);
}

/* A pod that reported its termination is expected to return, however long its restart takes. */
static void a_pod_that_reported_its_termination_is_waited_for(void **state)
{
    (void)state;
    beside_another_set("a-set", true);
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    remote_pod.responded = false;
    goes_down(2);
    assert_in_range(seconds_until_release(), 50, 60);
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
static void a_release_needs_fresh_pod_reads(void **state)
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
    assert_in_range(seconds_until_release(), 50, 60);
}

static void forbidden_pods_are_not_waited_for(void **state)
{
    (void)state;
    fake.other_pod = (struct pod_facts){.is_forbidden = true};
    assert_int_equal(seconds_until_release(), 0);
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
    assert_in_range(seconds_until_release(), 50, 60);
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
    fake.own_pod.deletion_grace_ms = 300000;
    sidecar.usher.view.list.count = 2;
    sidecar.iteration.three_voters_at_ms = fake.world.clock.now_ms(&fake);
    assert_held_because("the third voter was removed");
    assert_in_range(seconds_until_release(), 115, 120);
}

static void reject_the_login(void)
{
    sidecar.usher.view = (struct cluster_view){.live = LIVE_NO_QUORUM, .access = REASON_ACCESS_LOGIN};
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(&fake);
    sidecar.usher.state_file.voter_count = 3;
    for (unsigned i = 0; i < 3; i++)
        sidecar.usher.state_file.voters[i].value = i + 1;
}

static void without_credentials_the_peer_metrics_decide(void **state)
{
    (void)state;
    reject_the_login();
    assert_held_because("1 of 3 voters are healthy");
    fake.shows_connected = true;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_int_equal(fake.moves, 0);
}

static struct agent_report third_agent;

/* The second member has no agent. */
static void read_third_agent(void *self, const struct member_list *list, struct deadline deadline,
                             struct agent_report out[MEMBERS_MAX])
{
    (void)self, (void)list, (void)deadline;
    out[2] = third_agent;
}

static void hold_for_a_stall_and_lose_its_agent(void)
{
    reject_the_login();
    fake.shows_connected = true;
    fake.members.read_reports = read_third_agent;
    third_agent = (struct agent_report){.responded = true, .disk.state = DISK_STALLED};
    assert_held_because("2 of 3 voters are healthy");
    third_agent = (struct agent_report){0};
}

static void a_stall_holds_the_restart_while_its_agent_times_out(void **state)
{
    (void)state;
    hold_for_a_stall_and_lose_its_agent();
    assert_in_range(seconds_until_release(), 50, 60);
}

/* The agent of a new pod has no verdict on its disk yet. */
static void the_replacement_of_a_stalled_pod_releases_the_restart(void **state)
{
    (void)state;
    hold_for_a_stall_and_lose_its_agent();
    assert_false(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    third_agent.responded = true;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

static void a_linearizable_read_overrides_the_last_report_of_a_stall(void **state)
{
    (void)state;
    hold_for_a_stall_and_lose_its_agent();
    sidecar.usher.view = fake.view;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
}

static void every_termination_is_published(void **state)
{
    (void)state;
    assert_true(fake_world_leave(&sidecar, LEAVE_ASKED_HOOK));
    assert_true(sidecar.report.status.end.is_terminating);
}

static void leadership_is_transferred_first(void **state)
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

static void leadership_is_also_transferred_outside_kubernetes(void **state)
{
    fake.world.has_kubernetes = false;
    fake.settings.in_kubernetes = false;
    leadership_is_transferred_first(state);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_healthy_cluster_releases_the_pod_at_once),
        TEST(a_voter_that_is_down_is_waited_for_and_named),
        TEST(the_wait_ends_within_the_grace_period),
        TEST(the_certificate_is_checked_once_etcd_responds),
        TEST(a_failed_handshake_is_repeated_before_the_release),
        TEST(an_etcd_that_is_restarted_alone_is_not_held),
        TEST(every_leave_policy_holds_the_pod),
        TEST(a_deleted_stateful_set_is_not_held),
        TEST(one_of_two_terminating_pods_waits),
        TEST(the_restart_order_ignores_the_leave_policy),
        TEST(a_pod_that_is_created_late_is_waited_for),
        TEST(orphaned_pods_do_not_wait_for_each_other),
        TEST(the_cause_is_named_and_kept_current),
        TEST(losing_rbac_permissions_ends_the_wait),
        TEST(an_api_failure_keeps_known_terminations),
        TEST(under_ordered_ready_the_lowest_goes_first),
        TEST(a_set_that_restarts_first_is_waited_for),
        TEST(a_set_that_restarts_later_is_not_waited_for),
        TEST(a_set_without_a_terminating_pod_is_not_waited_for),
        TEST(an_unresponsive_site_is_waited_for_until_the_deadline),
        TEST(a_pod_that_reported_its_termination_is_waited_for),
        TEST(the_node_is_named),
        TEST(a_release_needs_fresh_pod_reads),
        TEST(pods_that_cannot_be_read_are_waited_for),
        TEST(forbidden_pods_are_not_waited_for),
        TEST(an_old_health_check_releases_nothing),
        TEST(two_stateful_sets_in_one_record_take_turns),
        TEST(a_learner_that_becomes_the_third_voter_is_waited_for),
        TEST(the_wait_for_a_replacement_is_limited),
        TEST(without_credentials_the_peer_metrics_decide),
        TEST(a_stall_holds_the_restart_while_its_agent_times_out),
        TEST(the_replacement_of_a_stalled_pod_releases_the_restart),
        TEST(a_linearizable_read_overrides_the_last_report_of_a_stall),
        TEST(every_termination_is_published),
        TEST(leadership_is_transferred_first),
        TEST(leadership_is_also_transferred_outside_kubernetes),
    };
    return cmocka_run_group_tests_name("sidecar_restart", tests, NULL, NULL);
}
