/* A restart, a row a case: how the facts differ from a healthy set of three whose pod etcd-1 ends and comes back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/restart_decision.h"

enum { OURS = 1 }; /* by index: etcd-0, etcd-1, ... with the IDs a0, a1, ... */

struct bench {
    struct restart_facts facts;
    struct leave_facts leave;
    struct cluster_view view;
    struct set_record record;
    struct stateful_set_facts set;
};

static void add(struct bench *b)
{
    size_t at = b->view.list.count++;
    struct member *member = &b->view.list.members[at];
    struct endpoint_view *endpoint = &b->view.endpoints[b->view.endpoint_count++];

    member->id.value = endpoint->member.value = b->record.slots[at].id.value = 0xa0 + at;
    snprintf(member->name, NAME_BYTES, "etcd-%zu", at);
    snprintf(b->record.slots[at].name, NAME_BYTES, "etcd-%zu", at);
    b->record.slot_count++;
    member->client_urls.count = 1;
    endpoint->state = ENDPOINT_SERVING;
    endpoint->cluster.value = 0xc1;
    endpoint->raft_index = endpoint->raft_applied_index = 5000;
    b->facts.health.is_healthy[at] = true;
}

static struct bench *bench_new(void)
{
    struct bench *b = calloc(1, sizeof *b);

    if (b == NULL)
        abort();
    b->view.live = LIVE_REACHABLE;
    b->view.cluster.value = b->leave.cluster.cluster.value = b->record.cluster.value = 0xc1;
    b->record.state = RECORD_CLUSTER;
    b->set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd", .replicas = 3, .created = 3};
    for (int i = 0; i < 3; i++)
        add(b);
    b->leave.asked = LEAVE_ASKED_HOOK;
    b->leave.pod_is_deleted = TRI_YES;
    b->leave.cluster.view = &b->view;
    b->leave.cluster.record = &b->record;
    b->leave.cluster.set = &b->set;
    b->leave.ordinal = OURS;
    b->leave.cluster.ours.value = 0xa0 + OURS;
    b->leave.cluster.leader.value = 0xa0;
    b->facts.leave = &b->leave;
    b->facts.has_api = true;
    return b;
}

static void plain(struct bench *b) { (void)b; }
static void down(struct bench *b, size_t at)
{
    b->facts.health.is_healthy[at] = false, b->view.endpoints[at].state = ENDPOINT_UNREACHABLE;
}
static void one_down(struct bench *b) { down(b, 2); }
static void one_down_zeroed(struct bench *b) { one_down(b), memset(&b->leave, 0, sizeof b->leave); }
static void one_down_http(struct bench *b) { one_down(b), b->leave.asked = LEAVE_ASKED_HTTP; }
static void one_down_http_unproven(struct bench *b) { one_down_http(b), b->leave.pod_is_deleted = TRI_UNKNOWN; }
static void one_down_api_silent(struct bench *b) { one_down(b), b->leave.pod_is_deleted = TRI_UNKNOWN; }
static void one_down_no_api(struct bench *b) { one_down_api_silent(b), b->facts.has_api = false; }
static void one_down_liveness(struct bench *b) { one_down(b), b->leave.pod_is_deleted = TRI_NO; }
static void one_down_signal(struct bench *b) { one_down(b), b->leave.asked = LEAVE_ASKED_SIGNAL; }
static void one_down_order(struct bench *b) { one_down(b), b->leave.asked = LEAVE_ASKED_ADMIN; }
static void one_down_set_ends(struct bench *b) { one_down(b), b->facts.set_wants_no_pods = true; }
static void one_down_deadline(struct bench *b) { one_down(b), b->leave.is_deadline_over = true; }
static void one_down_we_learn(struct bench *b) { one_down(b), b->view.list.members[OURS].is_learner = true; }
static void one_down_not_listed(struct bench *b) { one_down(b), b->leave.cluster.ours.value = 0xb0; }
static void one_down_of_five(struct bench *b) { add(b), add(b), down(b, 4); }
static void two_down_of_five(struct bench *b) { one_down_of_five(b), down(b, 0); }
static void learner_down(struct bench *b)
{
    one_down(b), b->view.list.members[2].is_learner = true;
} /* leaves two voters */
static void learner_comes(struct bench *b) { b->view.list.members[2].is_learner = true; }
static void alone_and_learner_comes(struct bench *b)
{
    learner_comes(b), b->view.list.members[0].is_learner = true, b->view.list.count = 2;
}
static void learner_beside_three(struct bench *b) { add(b), b->view.list.members[3].is_learner = true, down(b, 2); }
static void of_two(struct bench *b) { b->view.list.count = 2, down(b, 0); }
static void alone(struct bench *b) { b->view.list.members[0] = b->view.list.members[OURS], b->view.list.count = 1; }
static void no_quorum(struct bench *b)
{
    b->view.live = LIVE_NO_QUORUM, b->facts.without_quorum_ms = RESTART_ELECTION_MS;
}
static void no_quorum_ever(struct bench *b) { no_quorum(b), b->facts.without_quorum_ms = -1; }
static void election(struct bench *b) { no_quorum(b), b->facts.without_quorum_ms = RESTART_ELECTION_MS - 1; }
static void another_cluster(struct bench *b)
{
    one_down(b), b->view.cluster.value = 0xc2, b->facts.without_quorum_ms = -1;
}

static void ends(struct bench *b, size_t at)
{
    b->facts.others[at] = (struct other_pod){.answer = API_FOUND, .is_ending = true, .ordinal = (int64_t)at};
}
static void higher_ends(struct bench *b) { ends(b, 2), b->facts.others_end_for_ms = 60000; }
static void lower_ends(struct bench *b) { ends(b, 0), b->facts.others_end_for_ms = RESTART_MOMENT_MS; }
static void lower_ends_just_now(struct bench *b) { lower_ends(b), b->facts.others_end_for_ms--; }
static void higher_of_five_ends(struct bench *b) { higher_ends(b), add(b), add(b); }

static void in_order(struct bench *b) { b->set.is_ordered = true; }
static void lower_ends_in_order(struct bench *b) { lower_ends(b), in_order(b); }
static void higher_ends_in_order(struct bench *b) { higher_ends(b), in_order(b); }
static void gone(struct bench *b, size_t at, int64_t for_ms)
{
    down(b, at), b->facts.others[at] =
                     (struct other_pod){.answer = API_NOT_FOUND, .ordinal = (int64_t)at, .gone_for_ms = for_ms};
}
static void higher_is_gone_just_now(struct bench *b) { gone(b, 2, RESTART_GONE_MS - 1); }
static void higher_is_gone_for_long(struct bench *b) { gone(b, 2, 3600 * 1000); }
static void all_pods_are_deleted(struct bench *b) { lower_ends(b), higher_is_gone_just_now(b); }
static void namespace_is_deleted(struct bench *b) { lower_ends(b), gone(b, 2, RESTART_GONE_MS); }
static void orphan_is_gone_just_now(struct bench *b) { higher_is_gone_just_now(b), b->facts.is_orphaned = true; }
static void higher_is_gone(struct bench *b) { gone(b, 2, RESTART_GONE_MS), b->facts.is_orphaned = true; }
/* Of another set, which nobody makes for us to see: its etcd-usher tells, or is silent. */
static void far(struct bench *b, int set_order)
{
    ends(b, 0), b->facts.others[0].set_order = set_order, b->facts.others_end_for_ms = RESTART_MOMENT_MS;
}
static void set_before_ours_ends(struct bench *b) { far(b, -1); }
static void set_behind_ours_ends(struct bench *b) { far(b, 1); }
static void set_behind_ours_ends_just_now(struct bench *b) { far(b, 1), b->facts.others_end_for_ms--; }
static void set_before_ours_ends_in_order(struct bench *b) { far(b, -1), in_order(b), b->facts.others[0].ordinal = 7; }
static void far_is_silent_in_order(struct bench *b) { one_down(b), in_order(b), b->record.slot_count = 2; }
static void far_is_silent_beside_an_orphan(struct bench *b)
{
    one_down(b), b->record.slot_count = 2, b->facts.is_orphaned = true;
}
static void higher_is_gone_in_order(struct bench *b) { gone(b, 2, 0), in_order(b); }
static void higher_stops_in_order(struct bench *b) { higher_ends_in_order(b), down(b, 2); }
static void lower_is_gone_in_order(struct bench *b) { gone(b, 0, 0), in_order(b); }
static void higher_is_there_in_order(struct bench *b)
{
    one_down(b), in_order(b), b->facts.others[2] = (struct other_pod){.answer = API_FOUND, .ordinal = 2};
}
static void gone_beside_one_that_may_come(struct bench *b)
{
    add(b), add(b), gone(b, 4, RESTART_GONE_MS), down(b, 0), b->facts.is_orphaned = true;
}
static void gone_beside_a_learner(struct bench *b)
{
    add(b), b->view.list.members[3].is_learner = true, higher_is_gone(b);
}

static void learner_is_scaled_away(struct bench *b) { learner_down(b), b->set.replicas = 2; }
static void learner_is_gone_in_order(struct bench *b) { learner_down(b), higher_is_gone_in_order(b); }
static void two_healthy(struct bench *b) { b->view.list.count = 2; }
static void third_was_removed(struct bench *b) { two_healthy(b), b->facts.has_lost_third_voter = true; }
static void third_was_scaled_away(struct bench *b) { third_was_removed(b), b->set.replicas = 2; }
static void third_site_has_left(struct bench *b) { third_was_scaled_away(b), b->leave.has_other_sites = true; }
static void higher_is_unread(struct bench *b)
{
    higher_ends(b), b->facts.others[2] = (struct other_pod){.is_unread = true, .ordinal = 2};
}
static void lower_is_unread(struct bench *b)
{
    lower_ends(b), b->facts.others[0] = (struct other_pod){.is_unread = true};
}
static void we_miss_one_poll(struct bench *b) { higher_ends(b), down(b, OURS); }
static void we_are_down(struct bench *b) { we_miss_one_poll(b), b->leave.has_lost_quorum = true; }
static void only_the_leader_hears_us(struct bench *b) { higher_ends(b), b->leave.has_lost_quorum = true; }

static void we_lead(struct bench *b) { b->leave.cluster.leader.value = 0xa0 + OURS; }
static void we_lead_no_api(struct bench *b)
{
    we_lead(b), b->leave.pod_is_deleted = TRI_UNKNOWN, b->facts.has_api = false;
}
static void we_lead_one_down(struct bench *b) { we_lead(b), one_down(b); }
static void we_lead_rolled_is_behind(struct bench *b)
{
    we_lead(b), b->view.endpoints[2].raft_applied_index = 5000 - CAUGHT_UP_ENTRIES - 1;
}
static void we_lead_all_behind(struct bench *b)
{
    we_lead_rolled_is_behind(b), b->view.endpoints[0].raft_applied_index = 1;
}
static void we_lead_rolled_ends(struct bench *b)
{
    we_lead(b), add(b), add(b), ends(b, 2), b->facts.others_end_for_ms = 9999;
}
static void we_lead_preferred(struct bench *b)
{
    we_lead(b), b->leave.cluster.preference_count = 1, snprintf(b->leave.cluster.preferences[0], NAME_BYTES, "etcd-0");
}
static void we_lead_highest(struct bench *b)
{
    add(b), b->leave.ordinal = 3, b->leave.cluster.ours.value = b->leave.cluster.leader.value = 0xa3;
}
/* etcd-0 is the last to be rolled, and etcd-1 was right before; the list has them in another order. */
static void we_lead_lowest(struct bench *b)
{
    b->leave.ordinal = 0, b->leave.cluster.ours.value = 0xa0;
    snprintf(b->view.list.members[1].name, NAME_BYTES, "etcd-2"),
        snprintf(b->view.list.members[2].name, NAME_BYTES, "etcd-1");
}
static void we_lead_outsider(struct bench *b) { we_lead(b), b->record.slot_count = 2; } /* etcd-2 is of another set */
static void we_lead_tried(struct bench *b) { we_lead(b), b->leave.leader_moves_tried = LEADER_MOVES_MAX; }
static void we_lead_liveness(struct bench *b) { we_lead(b), b->leave.pod_is_deleted = TRI_NO; }

static void election_begins(struct bench *b) { no_quorum(b), b->facts.without_quorum_ms = 0; }
static void election_without_our_id(struct bench *b) { election(b), b->leave.cluster.ours.value = 0; }
static void first_is_gone_for_long(struct bench *b) { gone(b, 0, RESTART_GONE_MS); }
static void only_another_set_stays(struct bench *b) { first_is_gone_for_long(b), b->record.slot_count = 2; }
static void learner_is_listed_first(struct bench *b) { b->view.list.members[0].is_learner = true; }
static void fourth_voter_comes(struct bench *b) { learner_beside_three(b), b->set.replicas = 4; }
static void we_lead_record_unreadable(struct bench *b) { we_lead_outsider(b), b->record.state = RECORD_UNREADABLE; }
static void we_lead_without_set(struct bench *b) { we_lead(b), b->leave.cluster.set = NULL; }
static void we_lead_one_has_no_ordinal(struct bench *b)
{
    we_lead_highest(b), snprintf(b->view.list.members[0].name, NAME_BYTES, "vm");
}

static const struct row {
    const char *name;
    void (*bend)(struct bench *);
    enum restart_action action;
    enum reason reason;
    uint64_t target;
} rows[] = {
    {"all healthy: at once", plain, RESTART_GO, REASON_UNKNOWN, 0},
    {"one of three is down", one_down, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"nothing is known", one_down_zeroed, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, GET /prestop, the pod ends", one_down_http, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"one down, GET /prestop from anybody", one_down_http_unproven, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, the API does not answer", one_down_api_silent, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"one down, no API: a person stops us, and may stop all", one_down_no_api, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, the container alone is restarted", one_down_liveness, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, a signal: etcd has got it, too", one_down_signal, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, a person's order", one_down_order, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, the whole set ends", one_down_set_ends, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, the grace period ends", one_down_deadline, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, we are a learner", one_down_we_learn, RESTART_GO, REASON_UNKNOWN, 0},
    {"one down, we are not in the list", one_down_not_listed, RESTART_GO, REASON_UNKNOWN, 0},
    {"one of five is down", one_down_of_five, RESTART_GO, REASON_UNKNOWN, 0},
    {"two of five are down", two_down_of_five, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"the learner beside two voters is still starting", learner_down, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"that learner was scaled away", learner_is_scaled_away, RESTART_GO, REASON_UNKNOWN, 0},
    {"that learner's pod cannot be created before ours", learner_is_gone_in_order, RESTART_GO, REASON_UNKNOWN, 0},
    {"two healthy voters, and no third is expected", two_healthy, RESTART_GO, REASON_UNKNOWN, 0},
    {"the third voter was removed, and its pod will join again", third_was_removed, RESTART_HOLD, REASON_RESTART_QUORUM,
     0},
    {"the third voter was scaled away", third_was_scaled_away, RESTART_GO, REASON_UNKNOWN, 0},
    {"the third voter may be replaced at another site", third_site_has_left, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"a pod that would go first cannot be read", higher_is_unread, RESTART_HOLD, REASON_RESTART_TURN, 0},
    {"a pod that would wait for us cannot be read", lower_is_unread, RESTART_GO, REASON_UNKNOWN, 0},
    {"our etcd has missed one poll", we_miss_one_poll, RESTART_HOLD, REASON_RESTART_TURN, 0},
    {"our etcd is down, and the pod that goes first waits for it", we_are_down, RESTART_GO, REASON_UNKNOWN, 0},
    {"our etcd answers only its peers", only_the_leader_hears_us, RESTART_HOLD, REASON_RESTART_TURN, 0},
    {"a lost volume: the third voter is still a learner", learner_comes, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"a single voter, and a second one on its way", alone_and_learner_comes, RESTART_GO, REASON_UNKNOWN, 0},
    {"a learner does not count for a voter", learner_beside_three, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"two voters: none can ever be spared", of_two, RESTART_GO, REASON_UNKNOWN, 0},
    {"a single member", alone, RESTART_GO, REASON_UNKNOWN, 0},
    {"the quorum is lost", no_quorum, RESTART_GO, REASON_UNKNOWN, 0},
    {"there was none since we started", no_quorum_ever, RESTART_GO, REASON_UNKNOWN, 0},
    {"an election", election, RESTART_HOLD, REASON_RESTART_ELECTION, 0},
    {"another cluster answered", another_cluster, RESTART_GO, REASON_UNKNOWN, 0},
    {"a higher ordinal ends, too, and goes first", higher_ends, RESTART_HOLD, REASON_RESTART_TURN, 0},
    {"a lower ordinal ends, too, and waits for us", lower_ends, RESTART_GO, REASON_UNKNOWN, 0},
    {"a lower ordinal ends, and may have been let go", lower_ends_just_now, RESTART_HOLD, REASON_RESTART_TURN, 0},
    {"OrderedReady: a lower one ends, too, and is made first", lower_ends_in_order, RESTART_HOLD, REASON_RESTART_TURN,
     0},
    {"OrderedReady: a higher one waits for us", higher_ends_in_order, RESTART_GO, REASON_UNKNOWN, 0},
    {"a pod is gone, and will be made", higher_is_gone_just_now, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"a pod that the controller is slow to create", higher_is_gone_for_long, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"all pods are deleted, and the first will be recreated", all_pods_are_deleted, RESTART_HOLD, REASON_RESTART_QUORUM,
     0},
    {"all pods are deleted, and none is recreated", namespace_is_deleted, RESTART_GO, REASON_UNKNOWN, 0},
    {"an orphaned pod has just gone", orphan_is_gone_just_now, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"an orphaned pod is not recreated", higher_is_gone, RESTART_GO, REASON_UNKNOWN, 0},
    {"OrderedReady: a higher one is gone until we have been", higher_is_gone_in_order, RESTART_GO, REASON_UNKNOWN, 0},
    {"OrderedReady: a higher one has stopped, and ends", higher_stops_in_order, RESTART_GO, REASON_UNKNOWN, 0},
    {"OrderedReady: a lower one is made next", lower_is_gone_in_order, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"OrderedReady: a higher one is there, and down", higher_is_there_in_order, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"of two that are down one comes, which is enough", gone_beside_one_that_may_come, RESTART_HOLD,
     REASON_RESTART_QUORUM, 0},
    {"one is gone for good, and a learner makes up for nobody", gone_beside_a_learner, RESTART_GO, REASON_UNKNOWN, 0},
    {"a pod of another set ends, too, and that set goes first", set_before_ours_ends, RESTART_HOLD, REASON_RESTART_TURN,
     0},
    {"a pod of another set ends, too, and waits for ours", set_behind_ours_ends, RESTART_GO, REASON_UNKNOWN, 0},
    {"a pod of another set ends, and may have been let go", set_behind_ours_ends_just_now, RESTART_HOLD,
     REASON_RESTART_TURN, 0},
    {"OrderedReady is a matter of one set", set_before_ours_ends_in_order, RESTART_HOLD, REASON_RESTART_TURN, 0},
    {"a voter of another site is down, and we are OrderedReady", far_is_silent_in_order, RESTART_HOLD,
     REASON_RESTART_QUORUM, 0},
    {"a voter of another site is down, and we are orphaned", far_is_silent_beside_an_orphan, RESTART_HOLD,
     REASON_RESTART_QUORUM, 0},
    {"of five two may go at once", higher_of_five_ends, RESTART_GO, REASON_UNKNOWN, 0},
    {"we lead: to who has been rolled", we_lead, RESTART_MOVE_LEADER, REASON_RESTART_MOVE_LEADER, 0xa2},
    {"an election has just begun", election_begins, RESTART_HOLD, REASON_RESTART_ELECTION, 0},
    {"an election, but our member is unknown", election_without_our_id, RESTART_GO, REASON_UNKNOWN, 0},
    {"a pod is gone, and the last pod of our set stays", first_is_gone_for_long, RESTART_HOLD, REASON_RESTART_QUORUM,
     0},
    {"a pod is gone, and only a pod of another set stays", only_another_set_stays, RESTART_GO, REASON_UNKNOWN, 0},
    {"the future third voter is listed first", learner_is_listed_first, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"we lead: an unreadable record is ignored", we_lead_record_unreadable, RESTART_MOVE_LEADER,
     REASON_RESTART_MOVE_LEADER, 0xa2},
    {"we lead without a StatefulSet: to the first voter", we_lead_without_set, RESTART_MOVE_LEADER,
     REASON_RESTART_MOVE_LEADER, 0xa0},
    {"we lead: a member without an ordinal comes last", we_lead_one_has_no_ordinal, RESTART_MOVE_LEADER,
     REASON_RESTART_MOVE_LEADER, 0xa1},
    {"we lead, no API", we_lead_no_api, RESTART_MOVE_LEADER, REASON_RESTART_MOVE_LEADER, 0xa2},
    {"we lead, one is down: first the quorum", we_lead_one_down, RESTART_HOLD, REASON_RESTART_QUORUM, 0},
    {"we lead, who has been rolled is behind", we_lead_rolled_is_behind, RESTART_MOVE_LEADER,
     REASON_RESTART_MOVE_LEADER, 0xa0},
    {"we lead, nobody has caught up", we_lead_all_behind, RESTART_GO, REASON_UNKNOWN, 0},
    {"we lead: not to one that ends itself", we_lead_rolled_ends, RESTART_MOVE_LEADER, REASON_RESTART_MOVE_LEADER,
     0xa3},
    {"we lead: a person's preference first", we_lead_preferred, RESTART_MOVE_LEADER, REASON_RESTART_MOVE_LEADER, 0xa0},
    {"we lead and are rolled first: to who comes last", we_lead_highest, RESTART_MOVE_LEADER,
     REASON_RESTART_MOVE_LEADER, 0xa0},
    {"we lead and are rolled last: to our neighbour", we_lead_lowest, RESTART_MOVE_LEADER, REASON_RESTART_MOVE_LEADER,
     0xa2},
    {"we lead: not away from our own set", we_lead_outsider, RESTART_MOVE_LEADER, REASON_RESTART_MOVE_LEADER, 0xa0},
    {"we lead, and it was tried often enough", we_lead_tried, RESTART_GO, REASON_UNKNOWN, 0},
    {"we lead, the container alone is restarted", we_lead_liveness, RESTART_GO, REASON_UNKNOWN, 0},
};

static void each_row(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *b = bench_new();
        struct restart_decision decision;
        rows[i].bend(b);
        decision = restart_decide(&b->facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason ||
            decision.target.value != rows[i].target)
            fail_msg("%s: action %d, %s, target %llx", rows[i].name, decision.action, reason_name(decision.reason),
                     (unsigned long long)decision.target.value);
        free(b);
    }
}

/* People are told who is waited for: a voter that is down, or a learner that has to become the third voter. */
static void who_keeps_us_waiting(void **state)
{
    static const struct {
        const char *name;
        void (*bend)(struct bench *);
        size_t index;
        bool keeps;
    } cases[] = {
        {"it is down", one_down, 2, true},
        {"it is well", one_down, 0, false},
        {"ourselves", one_down, OURS, false},
        {"nobody makes its pod", higher_is_gone, 2, false},
        {"a learner that comes", learner_comes, 2, true},
        {"a learner that is starting", learner_down, 2, true},
        {"a learner that was scaled away", learner_is_scaled_away, 2, false},
        {"a learner beside three voters", learner_beside_three, 3, false},
        {"a learner that will be the fourth voter", fourth_voter_comes, 3, false},
        {"ourselves, a learner", one_down_we_learn, OURS, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bench *b = bench_new();
        cases[i].bend(b);
        if (restart_waits_for(&b->facts, cases[i].index) != cases[i].keeps)
            fail_msg("%s", cases[i].name);
        free(b);
    }
}

/* Whatever ends at once, and in whatever order the ushers look: never more than the quorum can spare are let go. */
static void never_takes_the_quorum(bool is_ordered)
{
    for (size_t voters = 3; voters <= 5; voters += 2)
        for (unsigned ending = 0; ending < 1u << voters; ending++) {
            size_t let_go = 0;
            for (size_t us = 0; us < voters; us++) {
                struct bench *b = bench_new();
                if (!(ending & 1u << us)) {
                    free(b);
                    continue;
                }
                while (b->view.list.count < voters)
                    add(b);
                b->leave.cluster.ours.value = 0xa0 + us;
                b->leave.ordinal = (int64_t)us;
                b->facts.others_end_for_ms = RESTART_MOMENT_MS;
                b->set.is_ordered = is_ordered;
                for (size_t i = 0; i < voters; i++)
                    b->facts.others[i] =
                        (struct other_pod){.answer = API_FOUND, .is_ending = ending & 1u << i, .ordinal = (int64_t)i};
                let_go += restart_decide(&b->facts).action != RESTART_HOLD ? 1 : 0;
                free(b);
            }
            assert_true(voters - let_go >= quorum_size(voters));
        }
}

/* Five voters in up to three sets, OrderedReady or not: whoever ends, those who are let go can be spared, and somebody
 * always goes, or all would wait for each other until their time is over. */
static bool is_let_go(struct bench *b, size_t us, const int *sets, unsigned ending, unsigned ordered)
{
    b->leave.cluster.ours.value = 0xa0 + us;
    b->leave.ordinal = (int64_t)us;
    b->facts.others_end_for_ms = RESTART_MOMENT_MS;
    b->set.is_ordered = ordered >> sets[us] & 1u;
    for (size_t i = 0; i < 5; i++)
        b->facts.others[i] = (struct other_pod){
            .answer = API_FOUND, .is_ending = ending & 1u << i, .ordinal = (int64_t)i, .set_order = sets[i] - sets[us]};
    return restart_decide(&b->facts).action != RESTART_HOLD;
}

static void sets_take_turns(void **state)
{
    struct bench *b = bench_new();

    (void)state;
    add(b), add(b);
    for (unsigned shape = 0; shape < 3 * 3 * 3 * 3 * 3; shape++)
        for (unsigned rest = 0; rest < 8 * 32; rest++) {
            const int sets[] = {(int)(shape % 3), (int)(shape / 3 % 3), (int)(shape / 9 % 3), (int)(shape / 27 % 3),
                                (int)(shape / 81)};
            unsigned ending = rest % 32, let_go = 0;
            for (size_t us = 0; us < 5; us++)
                let_go += ending >> us & 1u && is_let_go(b, us, sets, ending, rest / 32) ? 1 : 0;
            assert_true(let_go <= 2 && (let_go > 0 || ending == 0));
        }
    free(b);
}

static void who_ends_together_never_takes_the_quorum(void **state)
{
    (void)state;
    never_takes_the_quorum(false);
    never_takes_the_quorum(true);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_row), cmocka_unit_test(who_keeps_us_waiting),
                                              cmocka_unit_test(who_ends_together_never_takes_the_quorum),
                                              cmocka_unit_test(sets_take_turns)};
    return cmocka_run_group_tests_name("restart_decision", tests, NULL, NULL);
}
