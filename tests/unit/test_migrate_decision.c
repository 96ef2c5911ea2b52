/* The next step of a move, row by row, and whole moves from every state in which one can be killed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/operate/migrate.h"

enum { CLUSTER = 0xc1, OLD = 0x10, NEW = 0x20 };

static struct admin_command *order;
static struct migrate_facts facts;

static void add_member(uint64_t id, bool is_learner)
{
    struct cluster_view *view = &order->usher.view;
    size_t i = view->list.count++;

    view->list.members[i] = (struct member){.id = {id}, .is_learner = is_learner, .client_urls.count = 1};
    snprintf(view->list.members[i].client_urls.url[0], URL_BYTES, "http://%llx:2379", (unsigned long long)id);
    view->endpoints[view->endpoint_count++] =
        (struct endpoint_view){.state = is_learner ? ENDPOINT_LEARNER : ENDPOINT_SERVING,
                               .cluster = {CLUSTER},
                               .member = {id},
                               .leader = order->facts.leader,
                               .is_learner = is_learner};
    order->facts.health.is_healthy[i] = true;
    if (id >= NEW)
        order->usher.record.slots[order->usher.record.slot_count++].id.value = id;
}

/* So many voters of each side, and learners of the new one; the first of the list leads. */
static void begin(size_t old, size_t new_voters, size_t learners)
{
    struct cluster_view *view = &order->usher.view;

    memset(order, 0, sizeof *order);
    order->facts = (struct cluster_facts){
        .view = view, .cluster = {CLUSTER}, .leader = {old > 0 ? OLD : NEW}, .record = &order->usher.record};
    view->live = LIVE_REACHABLE;
    view->cluster.value = CLUSTER;
    order->usher.record.state = RECORD_CLUSTER;
    for (size_t i = 0; i < old; i++)
        add_member(OLD + i, false);
    for (size_t i = 0; i < new_voters + learners; i++)
        add_member(NEW + i, i >= new_voters);
    facts = (struct migrate_facts){
        .observed = &order->facts, .record = &order->usher.record, .source = {3, 3, true}, .target = {3, 3, true}};
}

static int set_up(void **state)
{
    (void)state;
    order = calloc(1, sizeof *order);
    return order == NULL ? -1 : 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(order);
    return 0;
}

static void check(enum migrate_step step, enum reason reason, int64_t number, uint64_t member)
{
    struct migrate_decision decision = migrate_decide(&facts);

    if (decision.step != step || decision.reason != reason || decision.number != number ||
        decision.member.value != member)
        fail_msg("%s %lld %llx %s", migrate_step_name(decision.step), (long long)decision.number,
                 (unsigned long long)decision.member.value, reason_name(decision.reason));
}

/* By the gauges of a quorum. */
static void is_dead(size_t index)
{
    order->facts.health.is_healthy[index] = false;
    facts.dead[facts.dead_count++] = order->usher.view.list.members[index].id;
}

static void each_step(void **state)
{
    (void)state;
    begin(3, 0, 0);
    facts.target.replicas = 0;
    check(MIGRATE_PREPARE, REASON_MOVE_PREPARE, 0, 0);
    facts.is_prepared = true;
    check(MIGRATE_SCALE_TARGET, REASON_MOVE_GROW, 3, 0);
    begin(3, 1, 1);
    check(MIGRATE_WAIT, REASON_MOVE_JOINING, 0, 0);
    begin(3, 2, 1); /* all are there, and nobody has to bring one back */
    facts.target.has_agent = false;
    check(MIGRATE_WAIT, REASON_MOVE_JOINING, 0, 0);
    begin(3, 3, 1); /* one more than it needs */
    check(MIGRATE_WAIT, REASON_MOVE_JOINING, 0, 0);
    begin(3, 3, 0);
    check(MIGRATE_TRANSFER_LEADER, REASON_MOVE_LEADER, 0, NEW);
    snprintf(order->usher.view.endpoints[0].version, VERSION_BYTES, "3.2.32"); /* it hands nothing over */
    check(MIGRATE_REFUSE, REASON_HANDOVER_TOO_OLD, 0, OLD);
    order->usher.view.endpoints[0].version[0] = '\0';
    admin_simulate_leader(order, (struct member_id){NEW});
    check(MIGRATE_CLIENTS, REASON_MOVE_CLIENTS, 0, 0);
    facts.clients_have_moved = true;
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 2, 0);
    facts.source.replicas = 2;
    check(MIGRATE_WAIT, REASON_MOVE_LEAVING, 0, 0);
    facts.source = (struct migrate_site){3, 3, false}; /* nobody takes the member out of a pod without an agent, */
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 2, 0);
    facts.source.replicas = 2;
    check(MIGRATE_WAIT, REASON_MOVE_LEAVING, 0, 0);
    is_dead(2); /* but the others, once they have lost it */
    check(MIGRATE_REMOVE_MEMBER, REASON_MOVE_LEAVE, 0, OLD + 2);
    begin(0, 3, 0);
    facts.source = (struct migrate_site){3, 3, false};
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_OFF, 0, 0);
    facts.source.replicas = 0;
    check(MIGRATE_DONE, REASON_MOVE_DONE, 0, 0);
}

/* Whoever has applied what the leader wrote, be it the last of the list or, on the way back, the first. */
static void only_one_is_fit_to_lead(void **state)
{
    struct endpoint_view *endpoints = order->usher.view.endpoints;

    (void)state;
    begin(3, 3, 0);
    endpoints[0].raft_index = endpoints[5].raft_applied_index = 5000;
    check(MIGRATE_TRANSFER_LEADER, REASON_MOVE_LEADER, 0, NEW + 2);
    begin(3, 3, 0);
    facts.we_are_source = true;
    admin_simulate_leader(order, (struct member_id){NEW});
    endpoints[3].raft_index = endpoints[0].raft_applied_index = 5000;
    check(MIGRATE_TRANSFER_LEADER, REASON_MOVE_LEADER, 0, OLD);
}

/* The new side's pods do not reach the old one's new addresses: these live, and nobody is taken out for it. */
static void silence_is_no_death(void **state)
{
    (void)state;
    for (int kind = 0; kind < 2; kind++) {
        begin(3, 3, 0);
        admin_simulate_leader(order, (struct member_id){NEW});
        facts.clients_have_moved = true;
        facts.source.has_agent = kind == 0;
        for (size_t i = 0; i < 3; i++)
            order->facts.health.is_healthy[i] = false;
        if (kind == 0) /* an agent there sees better, and leaves or stays by what it sees */
            check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 2, 0);
        else
            check(MIGRATE_WAIT, REASON_MOVE_NOT_HEALTHY, 0, 0);
        facts.source.replicas = 2;
        check(MIGRATE_WAIT, REASON_MOVE_LEAVING, 0, 0);
    }
}

/* Whose pod is ready lives, whatever the gauges say: it is known by its name, or where its peer URL leads. */
static void who_has_a_ready_pod_stays(void **state)
{
    static const struct {
        const char *name, *url, *pods;
        bool is_ready;
    } rows[] = {
        {"etcd-1", "", "etcd-0/10.0.0.1,etcd-1/10.0.0.2", true},
        {"etcd-1", "", "etcd-0/10.0.0.1,etcd-10/10.0.0.2", false},
        {"etcd-1", "", "", false},
        {"one", "http://etcd-1.etcd.db.svc:2380", "etcd-1/10.0.0.2,etcd-2/10.0.0.3", true},
        {"one", "http://etcd-1.etcd.db.svc:2380", "etcd/10.0.0.2", false},
        {"one", "https://10.0.0.2:2380", "a-0/10.0.0.1,a-1/10.0.0.2", true},
        {"one", "https://10.0.0.22:2380", "a-1/10.0.0.2", false},
        {"one", "https://[fd00::2]:2380", "a-1/fd00::2", true},
        {"one", "https://[fd00::1:5]:2380", "a-1/fd00::1", false},
        {"one", "https://[fd00::1]:2380", "a-1/fd00::1:5", false},
        {"one", "http://etcd-1:2380", "etcd-1/,", true},
        {"one", "http://etcd-1:2380", "/,x/", false},
        {"", "", "/", false},
        {"a", "", "a/", true},
        {"one", "http://a:2380", "a/", true},
        {"one", "http://a:2380", "b,a-1/", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct member *member;
        begin(3, 3, 0);
        admin_simulate_leader(order, (struct member_id){NEW});
        facts.clients_have_moved = true;
        facts.source = (struct migrate_site){2, 3, false};
        facts.kept_pods = rows[i].pods;
        is_dead(1);
        member = &order->usher.view.list.members[1];
        snprintf(member->name, NAME_BYTES, "%s", rows[i].name);
        member->peer_urls.count = 1;
        snprintf(member->peer_urls.url[0], URL_BYTES, "%s", rows[i].url);
        if (rows[i].is_ready)
            check(MIGRATE_WAIT, REASON_MOVE_LEAVING, 0, 0);
        else
            check(MIGRATE_REMOVE_MEMBER, REASON_MOVE_LEAVE, 0, OLD + 1);
    }
}

/* Two of the old side are dead, and without the third there would be no quorum: they go first. */
static void the_dead_go_first(void **state)
{
    (void)state;
    begin(3, 3, 0);
    admin_simulate_leader(order, (struct member_id){NEW});
    facts.clients_have_moved = true;
    facts.source.has_agent = false;
    is_dead(0);
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 2, 0); /* one can be spared */
    is_dead(1);
    check(MIGRATE_REMOVE_MEMBER, REASON_MOVE_LEAVE, 0, OLD + 1);
}

/* Of two voters none can stop: the member goes, and its pod after it. */
static void one_by_one(void **state)
{
    (void)state;
    begin(1, 1, 0);
    admin_simulate_leader(order, (struct member_id){NEW});
    facts.clients_have_moved = true;
    facts.source = (struct migrate_site){1, 1, false};
    facts.target = (struct migrate_site){1, 1, true};
    check(MIGRATE_REMOVE_MEMBER, REASON_MOVE_LEAVE, 0, OLD);
    facts.source.has_agent = true; /* which takes it out before it ends */
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 0, 0);
}

static void what_a_person_does_wrong(void **state)
{
    (void)state;
    begin(3, 2, 1); /* the old side is scaled away too early, its members still listed */
    facts.source.replicas = 0;
    check(MIGRATE_REFUSE, REASON_MOVE_SOURCE_AWAY, 3, 0);
    order->usher.view.live = LIVE_NO_QUORUM;
    check(MIGRATE_WAIT, REASON_MOVE_SOURCE_AWAY, 3, 0);
    begin(4, 3, 0); /* somebody else's member: it is not known whose */
    admin_simulate_leader(order, (struct member_id){NEW});
    facts.clients_have_moved = true;
    check(MIGRATE_REFUSE, REASON_MOVE_STRANGERS, 0, 0);
    begin(3, 3, 0); /* a fourth pod of the new side whose ID is not recorded yet must not pass for one of the old */
    add_member(0x1f, false);
    facts.target.replicas = 4;
    check(MIGRATE_WAIT, REASON_MOVE_JOINING, 0, 0);
    begin(3, 3, 0);
    order->facts.health.is_healthy[5] = false;
    check(MIGRATE_WAIT, REASON_MOVE_NOT_HEALTHY, 0, 0);
    begin(3, 3, 0);
    order->usher.record.state = RECORD_UNREADABLE;
    check(MIGRATE_WAIT, REASON_MOVE_NO_RECORD, 0, 0);
    begin(3, 3, 0);
    facts.source.replicas = -1;
    check(MIGRATE_REFUSE, REASON_MOVE_NO_NUMBER, 0, 0);
    begin(0, 0, 0); /* a mistyped endpoint: the checks name it, and nobody waits */
    order->usher.view.live = LIVE_UNKNOWN;
    facts.target.replicas = 0;
    check(MIGRATE_PREPARE, REASON_MOVE_PREPARE, 0, 0);
    facts.is_prepared = true;
    check(MIGRATE_WAIT, REASON_ORDER_NO_QUORUM, 0, 0);
}

static void the_way_back(void **state)
{
    (void)state;
    begin(3, 2, 0); /* not far yet: only the new side leaves */
    facts.we_are_source = true;
    check(MIGRATE_CLIENTS, REASON_MOVE_CLIENTS, 0, 0);
    facts.clients_have_moved = true;
    facts.source.replicas = 2;
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 1, 0);
    begin(1, 3, 0); /* two have left: their pods bring them back, */
    facts.we_are_source = true;
    facts.target.replicas = 1;
    check(MIGRATE_SCALE_TARGET, REASON_MOVE_GROW, 3, 0);
    facts.target.has_agent = false; /* or nobody does */
    check(MIGRATE_REFUSE, REASON_MOVE_NO_WAY_BACK, 0, 0);
    begin(0, 3, 0); /* an emptied record: the new side's own members must not pass for the old side's */
    facts.we_are_source = facts.clients_have_moved = true;
    order->usher.record.state = RECORD_EMPTY;
    order->usher.record.slot_count = 0;
    check(MIGRATE_WAIT, REASON_MOVE_NO_RECORD, 0, 0);
    begin(3, 3, 0); /* one that is not recorded */
    facts.we_are_source = facts.clients_have_moved = true;
    order->usher.record.slot_count = 2;
    check(MIGRATE_WAIT, REASON_MOVE_NO_RECORD, 0, 0);
}

/* From wherever it was killed it ends, and on the way the old side stays whole until the new one is. */
static void whole_moves(void **state)
{
    (void)state;
    for (int kind = 0; kind < 2; kind++)
        for (size_t old = 0; old <= 3; old++)
            for (size_t joined = old == 3 ? 0 : 3; joined <= 3; joined++) {
                int steps = 0;
                begin(old, joined, 0);
                facts.source = (struct migrate_site){(int64_t)old, 3, kind == 0};
                facts.target.replicas = joined > 0 ? 3 : 0;
                for (struct migrate_decision next = migrate_decide(&facts); next.step != MIGRATE_DONE;
                     next = migrate_decide(&facts)) {
                    struct migrate_counts counts = migrate_count(&facts);
                    bool takes_out =
                        next.step == MIGRATE_REMOVE_MEMBER || (next.step == MIGRATE_SCALE_SOURCE && counts.source > 0);
                    if (takes_out)
                        assert_int_equal(counts.target_voters, 3);
                    assert_true(++steps < 20 && migrate_simulate(order, &facts, &next));
                }
                assert_int_equal(order->usher.view.list.count, 3);
            }
}

/* Follows the plan to its end, and returns the names of its steps. */
static const char *plan(void)
{
    static char names[512];
    struct migrate_decision next;
    size_t length = 0;

    do {
        next = migrate_decide(&facts);
        length += (size_t)snprintf(names + length, sizeof names - length, "%s%s", length > 0 ? " " : "",
                                   migrate_step_name(next.step));
        assert_true(length < sizeof names);
    } while (migrate_simulate(order, &facts, &next));
    return names;
}

static void the_plan_continues_after_any_wait(void **state)
{
    (void)state;
    begin(0, 0, 0); /* before the first migration the source's names do not resolve */
    order->usher.view.live = LIVE_UNREACHABLE;
    facts.target.replicas = 0;
    facts.source.has_agent = false;
    assert_string_equal(
        plan(),
        "prepare wait scale-target handover clients scale-source retire scale-source retire scale-source retire done");
    begin(3, 3, 0);
    order->facts.health.is_healthy[5] = false;
    assert_string_equal(plan(), "wait handover clients scale-source scale-source scale-source done");
    begin(3, 3, 0);
    admin_simulate_leader(order, (struct member_id){NEW});
    facts.clients_have_moved = true;
    facts.source.replicas = 2;
    assert_string_equal(plan(), "wait scale-source scale-source done");
    begin(0, 0, 0);
    order->usher.view.live = LIVE_NO_QUORUM;
    facts.we_are_source = true;
    assert_string_equal(plan(), "wait handover clients scale-source scale-source scale-source done");
}

static void a_failed_login_is_waited_for(void **state)
{
    (void)state;
    begin(3, 3, 0);
    order->usher.view.access = order->usher.view.endpoints[0].access = REASON_ACCESS_LOGIN;
    snprintf(order->usher.view.endpoints[0].problem, PROBLEM_BYTES, "etcdserver: request timed out");
    check(MIGRATE_WAIT, REASON_ACCESS_LOGIN, 0, 0);
    facts.target.replicas = 0;
    check(MIGRATE_PREPARE, REASON_MOVE_PREPARE, 0, 0);
}

/* `kubectl usher move` reads them. */
static void each_step_has_its_name(void **state)
{
    static const char *const names[] = {"unknown",      "done",     "wait",    "refuse", "prepare",
                                        "scale-target", "handover", "clients", "retire", "scale-source"};

    (void)state;
    for (int step = MIGRATE_UNKNOWN; step <= MIGRATE_SCALE_SOURCE; step++)
        assert_string_equal(migrate_step_name((enum migrate_step)step), names[step]);
    assert_string_equal(migrate_step_name((enum migrate_step)(MIGRATE_SCALE_SOURCE + 1)), "unknown");
}

static void unknown_facts_allow_no_step(void **state)
{
    static const enum record_state states[] = {RECORD_UNKNOWN, RECORD_NOT_CONFIGURED};

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        begin(3, 3, 0);
        facts.target.replicas = i == 0 ? -1 : 3;
        facts.source.full_size = i == 1 ? 0 : 3;
        facts.target.full_size = i == 2 ? 0 : 3;
        check(MIGRATE_REFUSE, REASON_MOVE_NO_NUMBER, 0, 0);
    }
    begin(3, 1, 0);
    facts.target.replicas = 1;
    for (size_t i = 0; i < 2; i++) {
        order->usher.record.state = states[i];
        check(MIGRATE_WAIT, REASON_MOVE_NO_RECORD, 0, 0);
    }
    order->usher.view.access = REASON_ACCESS_NOT_ROOT;
    check(MIGRATE_REFUSE, REASON_ACCESS_NOT_ROOT, 0, 0);
}

static void a_rollback_needs_the_record_while_the_source_has_a_pod(void **state)
{
    (void)state;
    begin(3, 0, 0);
    facts.we_are_source = true;
    order->usher.record.state = RECORD_EMPTY;
    facts.source.replicas = 1;
    check(MIGRATE_WAIT, REASON_MOVE_NO_RECORD, 0, 0);
    facts.source.replicas = 0;
    check(MIGRATE_DONE, REASON_MOVE_DONE, 0, 0);
    order->usher.record.state = RECORD_CLUSTER;
    facts.source.replicas = 1;
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_OFF, 0, 0);
    add_member(OLD + 3, true); /* an unrecorded learner may be ours */
    check(MIGRATE_WAIT, REASON_MOVE_NO_RECORD, 0, 0);
}

static void a_source_that_shrank_with_its_members_is_accepted(void **state)
{
    (void)state;
    begin(2, 1, 0);
    facts.source.replicas = 2;
    check(MIGRATE_WAIT, REASON_MOVE_JOINING, 0, 0);
}

/* In a rollback the members of the target come first in the list. */
static void the_last_pod_without_an_agent_stops_if_a_quorum_remains(void **state)
{
    (void)state;
    begin(3, 1, 0);
    facts.we_are_source = true;
    facts.source = (struct migrate_site){2, 3, false}; /* one of its pods has no member */
    order->facts.health.is_healthy[0] = false;
    check(MIGRATE_WAIT, REASON_MOVE_NOT_HEALTHY, 0, 0);
    order->facts.health.is_healthy[0] = true;
    check(MIGRATE_CLIENTS, REASON_MOVE_CLIENTS, 0, 0);
    facts.clients_have_moved = true;
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 0, 0);
    order->facts.health.is_healthy[3] = false;
    check(MIGRATE_SCALE_SOURCE, REASON_MOVE_LEAVE, 0, 0);
}

static void only_members_of_the_source_are_removed(void **state)
{
    (void)state;
    begin(1, 1, 0);
    facts.we_are_source = facts.clients_have_moved = true;
    facts.source = facts.target = (struct migrate_site){1, 1, false};
    check(MIGRATE_REMOVE_MEMBER, REASON_MOVE_LEAVE, 0, NEW);
    facts.source.replicas = 0;
    facts.dead[facts.dead_count++].value = OLD;
    check(MIGRATE_WAIT, REASON_MOVE_LEAVING, 0, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_step, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_one_is_fit_to_lead, set_up, tear_down),
        cmocka_unit_test_setup_teardown(silence_is_no_death, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_has_a_ready_pod_stays, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_dead_go_first, set_up, tear_down),
        cmocka_unit_test_setup_teardown(one_by_one, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_a_person_does_wrong, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_way_back, set_up, tear_down),
        cmocka_unit_test_setup_teardown(whole_moves, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_plan_continues_after_any_wait, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_login_is_waited_for, set_up, tear_down),
        cmocka_unit_test(each_step_has_its_name),
        cmocka_unit_test_setup_teardown(unknown_facts_allow_no_step, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_rollback_needs_the_record_while_the_source_has_a_pod, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_source_that_shrank_with_its_members_is_accepted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_last_pod_without_an_agent_stops_if_a_quorum_remains, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_members_of_the_source_are_removed, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
