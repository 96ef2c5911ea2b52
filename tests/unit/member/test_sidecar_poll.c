/* Tests what the sidecar's poll queries, and which results it leaves for the tasks of the iteration. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/volume/state_file.h"

static struct fake_world fake;
static struct sidecar sidecar;
static struct poll_request last_request;

static bool fake_poll(void *self, const struct poll_request *request, struct deadline deadline,
                      struct cluster_view *out, struct usher_error *err)
{
    (void)self, (void)deadline, (void)err;
    last_request = *request;
    *out = fake.view;
    return true;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.world.etcd.poll = fake_poll;
    fake.settings.endpoint_count = 1;
    snprintf(fake.settings.endpoints[0], URL_BYTES, "http://given");
    return 0;
}

static void each_state_of_the_local_etcd_is_mapped(void **state)
{
    static const struct {
        enum endpoint_state state;
        bool has_quorum;
        enum tri port_accepts;
    } rows[] = {
        {ENDPOINT_UNKNOWN, false, TRI_UNKNOWN}, {ENDPOINT_UNREACHABLE, false, TRI_NO},
        {ENDPOINT_REFUSES, false, TRI_YES},     {ENDPOINT_NO_QUORUM, false, TRI_YES},
        {ENDPOINT_LEARNER, false, TRI_YES},     {ENDPOINT_SERVING, true, TRI_YES},
    };
    struct endpoint_view *own = &fake.view.endpoints[0];

    (void)state;
    own->is_learner = true;
    own->leader.value = 3;
    own->raft_term = 7;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        own->state = rows[i].state;
        sidecar_poll(&sidecar);
        assert_int_equal(sidecar.iteration.own.port_accepts, rows[i].port_accepts);
        assert_int_equal(sidecar.iteration.own.has_quorum, rows[i].has_quorum);
        assert_true(sidecar.iteration.own.answered && sidecar.iteration.own.is_learner);
        assert_true(sidecar.iteration.own.leader.value == 3 && sidecar.iteration.own.raft_term == 7);
    }
    own->state = ENDPOINT_UNKNOWN; /* partitioned: it accepted the connection, and the poll did not wait */
    own->reach = REACH_ACCEPTS;
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.own.port_accepts, TRI_YES);
    own->state = ENDPOINT_LEARNER;
    own->has_quorum = true; /* a learner's linearizable read goes through its leader */
    sidecar_poll(&sidecar);
    assert_true(sidecar.iteration.own.has_quorum);
    fake.view.endpoint_count = 0;
    sidecar_poll(&sidecar);
    assert_false(sidecar.iteration.own.answered || sidecar.iteration.own.has_quorum);
}

/* The local endpoint must report both a member ID and a cluster ID, and both must be ours. */
static void the_local_endpoint_must_report_our_ids(void **state)
{
    static const struct {
        uint64_t member, cluster;
        bool counts;
    } rows[] = {
        {1, FAKE_CLUSTER, true}, {0, FAKE_CLUSTER, false}, {1, 0, false}, {2, FAKE_CLUSTER, false}, {1, 9, false}};
    struct endpoint_view *own = &fake.view.endpoints[0];

    (void)state;
    sidecar.usher.state_file.join_record.cluster.value = FAKE_CLUSTER; /* our identity, since there is no WAL */
    sidecar.usher.state_file.join_record.member.value = 1;
    sidecar.usher.state_file_status = STATE_FILE_READ;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        own->member.value = rows[i].member;
        own->cluster.value = rows[i].cluster;
        sidecar.usher.facts.etcd_runs_here = TRI_NO; /* from the previous iteration */
        sidecar_poll(&sidecar);
        assert_int_equal(sidecar.iteration.own.answered, rows[i].counts);
        if (rows[i].counts)
            assert_int_equal(sidecar.usher.facts.etcd_runs_here, TRI_UNKNOWN); /* its lock was not checked */
    }
}

/* A healthy voter polls only its local etcd. Otherwise three members would send nine requests a second. */
static void other_members_are_polled_only_when_needed(void **state)
{
    (void)state;
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 1);
    assert_true(last_request.includes_own && last_request.first_linearizable_read_is_enough &&
                last_request.wanted.value == FAKE_CLUSTER);
    assert_int_equal(last_request.others_grace_ms, 0);
    assert_true(last_request.addresses[0].is_remembered); /* a wrong etcd there is reported, not trusted */
    for (size_t task = 0; task < SIDECAR_TASKS_MAX; task += SIDECAR_TASKS_MAX - 1) {
        sidecar.polls_all[task] = true;
        sidecar_poll(&sidecar);
        assert_int_equal(last_request.address_count, 2);
        assert_int_equal(last_request.others_grace_ms, 0);
        sidecar.polls_all[task] = false;
    }
    sidecar.iteration.asked = LEAVE_ASKED_HOOK; /* another member must remove us, possibly in another region */
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 2);
    assert_int_equal(last_request.others_grace_ms, 1000);
    sidecar.iteration.asked = LEAVE_NOT_ASKED;
    sidecar.poll.waits_for_all = true;
    sidecar_poll(&sidecar);
    assert_true(last_request.address_count == 2 && last_request.others_grace_ms == 1000);
    sidecar.poll.waits_for_all = false;
    sidecar.iteration.own.has_quorum = false;
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 2);
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 1);
    sidecar.iteration.state.start_is_settled = false;
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 2);
}

static void the_member_list_determines_our_membership(void **state)
{
    struct member *ours = &fake.view.list.members[0];

    (void)state;
    sidecar.iteration.list_read_at_ms = -1;
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.membership, MEMBERSHIP_VOTER);
    assert_false(sidecar.iteration.is_last_voter);
    assert_true(sidecar.iteration.list_read_at_ms >= 0);
    fake.view.list.members[1].is_learner = fake.view.list.members[2].is_learner = true;
    sidecar_poll(&sidecar);
    assert_true(sidecar.iteration.is_last_voter);
    assert_int_equal(sidecar.usher.other_learner.id.value, 2); /* the learner's age is tracked */
    fake.view.list.members[1].is_learner = false;
    ours->is_learner = true;
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.membership, MEMBERSHIP_LEARNER);
    assert_false(sidecar.iteration.is_last_voter); /* another member is the last voter */
    fake.view.live = LIVE_NO_QUORUM;
    ours->id.value = 9;
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.membership, MEMBERSHIP_LEARNER); /* as last known */
    fake.view.live = LIVE_REACHABLE;
    fake.view.cluster.value = 9; /* another cluster's list */
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.membership, MEMBERSHIP_LEARNER);
    fake.view.cluster.value = FAKE_CLUSTER;
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.membership, MEMBERSHIP_NONE);
}

/* Our identity comes from the WAL or, before there is one, from the state file. */
static void our_identity_comes_from_the_wal_or_the_state_file(void **state)
{
    struct state_file file = {.join_record = {.member = {5}, .cluster = {6}}, .cluster = {7}};
    struct usher_error err = {0};

    (void)state;
    assert_true(state_file_write(fake.settings.data_dir, &file, &err));
    sidecar.iteration.state.start_is_settled = false;
    sidecar_poll(&sidecar);
    assert_true(sidecar.iteration.id.value == 5 && sidecar.iteration.cluster.value == 6);
    scratch_lay_member(fake.settings.data_dir);
    sidecar_read_identity(&sidecar);
    assert_true(sidecar.iteration.id.value > 9 && sidecar.iteration.cluster.value > 9);
    scratch_write(scratch_only(scratch_path("%s/member/wal", fake.settings.data_dir), "0"), "torn", 4);
    sidecar_read_identity(&sidecar);
    assert_true(sidecar.iteration.id.value > 9 &&
                sidecar.iteration.cluster.value > 9); /* an unreadable WAL changes nothing */
    sidecar.iteration.cluster.value = 0;              /* a sidecar that starts with unreadable data */
    sidecar_read_identity(&sidecar);
    assert_int_equal(sidecar.iteration.cluster.value, 7);
}

static void membership_is_unknown_without_an_identity(void **state)
{
    (void)state;
    sidecar.iteration.state.start_is_settled = false; /* no WAL and no state file */
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.membership, MEMBERSHIP_UNKNOWN);
}

static void the_last_list_with_three_voters_is_dated(void **state)
{
    int64_t began_ms = iteration_now_ms(&sidecar.iteration);

    (void)state;
    sidecar_poll(&sidecar);
    fake.jumped_ms += 1000;
    fake.view.list.members[2].is_learner = true;
    sidecar_poll(&sidecar);
    assert_int_equal(sidecar.iteration.three_voters_at_ms, began_ms);
}

static void the_join_record_identifies_us_before_the_first_poll(void **state)
{
    struct state_file file = {.join_record = {.member = {5}, .cluster = {6}}};

    (void)state;
    assert_true(state_file_write(fake.settings.data_dir, &file, NULL));
    sidecar.iteration.state.start_is_settled = false;
    sidecar_read_identity(&sidecar);
    assert_true(sidecar.iteration.id.value == 5 && sidecar.iteration.cluster.value == 6);
}

/* The removed etcd outlives the answer to the leave request. */
static void removals_are_expected_during_and_after_a_leave(void **state)
{
    (void)state;
    sidecar_poll(&sidecar);
    assert_false(last_request.expects_removals);
    sidecar.iteration.asked = LEAVE_ASKED_HOOK;
    sidecar_poll(&sidecar);
    assert_true(last_request.expects_removals);
    sidecar.iteration.asked = LEAVE_NOT_ASKED;
    sidecar.iteration.state.removal_was_asked = true;
    sidecar_poll(&sidecar);
    assert_true(last_request.expects_removals);
}

static void a_leave_uses_lookups_only_if_it_needs_them(void **state)
{
    static const struct {
        enum endpoint_state state;
        enum reach reach;
        int64_t leaving_for_ms;
        size_t addresses; /* of the last poll */
    } rows[] = {{ENDPOINT_SERVING, REACH_ACCEPTS, 0, 2},
                {ENDPOINT_UNREACHABLE, REACH_REFUSED, 0, 2},
                {ENDPOINT_UNREACHABLE, REACH_REFUSED, 2000, 3},
                {ENDPOINT_UNREACHABLE, REACH_TIMEOUT, 0, 3},
                {ENDPOINT_UNREACHABLE, REACH_NO_NAME, 0, 3}};
    struct endpoint_view *other = &fake.view.endpoints[2];

    (void)state;
    snprintf(fake.settings.endpoints[fake.settings.endpoint_count++], URL_BYTES, "dns:etcd:2379");
    fake.view.list.members[2].client_urls = (struct url_list){.count = 1, .url = {"http://c:2379"}};
    snprintf(other->address, sizeof other->address, "http://c:2379");
    sidecar_poll(&sidecar);
    sidecar.iteration.asked = LEAVE_ASKED_HOOK;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        other->state = rows[i].state;
        other->reach = rows[i].reach;
        sidecar.iteration.leaving_since_ms = iteration_now_ms(&sidecar.iteration) - rows[i].leaving_for_ms;
        sidecar_poll(&sidecar);
        assert_int_equal(last_request.address_count, rows[i].addresses);
    }
}

static bool slow_poll(void *self, const struct poll_request *request, struct deadline deadline,
                      struct cluster_view *out, struct usher_error *err)
{
    fake.jumped_ms += 1500;
    return fake_poll(self, request, deadline, out, err);
}

static void a_repeated_poll_does_not_age_the_member_list(void **state)
{
    (void)state;
    snprintf(fake.settings.endpoints[fake.settings.endpoint_count++], URL_BYTES, "dns:etcd:2379");
    fake.view.endpoints[2].state = ENDPOINT_UNKNOWN;
    sidecar_poll(&sidecar);
    fake.world.etcd.poll = slow_poll;
    sidecar.iteration.asked = LEAVE_ASKED_HOOK;
    sidecar.iteration.leaving_since_ms = iteration_now_ms(&sidecar.iteration);
    sidecar_poll(&sidecar);
    assert_true(sidecar.iteration.list_read_at_ms >= sidecar.iteration.leaving_since_ms + 1500);
    assert_true(sidecar.iteration.list_read_at_ms <= iteration_now_ms(&sidecar.iteration) - 1500);
}

static void a_terminating_pod_stops_polling_the_others_once_its_leave_is_answered(void **state)
{
    (void)state;
    sidecar.iteration.asked = LEAVE_ASKED_SIGNAL;
    sidecar.iteration.state.has_left = sidecar.iteration.state.pod_is_terminating = true;
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 2);
    sidecar.usher.counters.leaves_done = 1;
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 1);
    sidecar.iteration.state.pod_is_terminating = false;
    sidecar_poll(&sidecar);
    assert_int_equal(last_request.address_count, 2);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(each_state_of_the_local_etcd_is_mapped),
        TEST(the_local_endpoint_must_report_our_ids),
        TEST(other_members_are_polled_only_when_needed),
        TEST(a_leave_uses_lookups_only_if_it_needs_them),
        TEST(a_repeated_poll_does_not_age_the_member_list),
        TEST(a_terminating_pod_stops_polling_the_others_once_its_leave_is_answered),
        TEST(removals_are_expected_during_and_after_a_leave),
        TEST(the_member_list_determines_our_membership),
        TEST(our_identity_comes_from_the_wal_or_the_state_file),
        TEST(membership_is_unknown_without_an_identity),
        TEST(the_last_list_with_three_voters_is_dated),
        TEST(the_join_record_identifies_us_before_the_first_poll),
    };
    return cmocka_run_group_tests_name("sidecar_poll", tests, NULL, NULL);
}
