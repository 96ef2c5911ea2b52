/* Which member `etcd-usher defrag` defragments next, and when it waits or refuses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/operate/defrag_decision.h"

enum { CLUSTER = 0xc1, MB = 1000 * 1000, NEWEST = 5000, REVISION = 700 };

static struct cluster_view view;
static struct set_record record;

/* Three voters with the IDs 1 to 3. The first one leads, and half of each database file is in use. */
static int set_up(void **state)
{
    (void)state;
    view = (struct cluster_view){.live = LIVE_REACHABLE, .cluster = {CLUSTER}, .list.count = 3, .endpoint_count = 3};
    for (size_t i = 0; i < 3; i++) {
        view.list.members[i] = (struct member){.id = {i + 1}, .name = "etcd", .client_urls.count = 1};
        view.endpoints[i] = (struct endpoint_view){.state = ENDPOINT_SERVING,
                                                   .cluster = {CLUSTER},
                                                   .member = {i + 1},
                                                   .leader = {1},
                                                   .raft_index = NEWEST,
                                                   .raft_applied_index = NEWEST,
                                                   .revision = REVISION,
                                                   .db_size_bytes = 900 * MB,
                                                   .db_in_use_bytes = 450 * MB};
    }
    return 0;
}

enum member_kind { HEALTHY = 0, LEAN, SMALL, UNRESPONSIVE, BEHIND, LEARNER };

static void put(size_t i, enum member_kind state)
{
    struct endpoint_view *endpoint = &view.endpoints[i];

    if (state == LEAN)
        endpoint->db_in_use_bytes = endpoint->db_size_bytes / 100 * 91;
    if (state == SMALL)
        endpoint->db_size_bytes = endpoint->db_in_use_bytes + MB / 2;
    if (state == UNRESPONSIVE)
        endpoint->state = ENDPOINT_NO_QUORUM;
    if (state == BEHIND)
        endpoint->raft_applied_index = NEWEST - 2 * CAUGHT_UP_ENTRIES;
    if (state == LEARNER) {
        endpoint->state = ENDPOINT_LEARNER;
        endpoint->is_learner = view.list.members[i].is_learner = true;
    }
}

static struct admin_decision decide(const struct defrag_facts *given, const struct defrag_progress *progress)
{
    struct cluster_facts observed = {.view = &view, .cluster = {CLUSTER}, .record = &record};
    struct defrag_facts facts = *given;
    const struct endpoint_view *leader = cluster_view_leader(&view);

    quorum_health_from_view(&view, &observed.health);
    observed.leader = leader != NULL ? leader->member : (struct member_id){0};
    facts.observed = &observed;
    facts.progress = progress;
    facts.holds_lock = true;
    return defrag_decide(&facts);
}

#define SETTLED .history_is_settled = true, .is_counted = true
static void members_are_defragmented_one_at_a_time(void **state)
{
    static const struct {
        const char *name;
        enum member_kind members[3];
        struct defrag_progress progress;
        enum admin_action action;
        enum reason reason;
        uint64_t target;
    } rows[] = {
        {"followers first", {0}, {SETTLED}, ADMIN_DEFRAGMENT, REASON_SHRINK_NEXT, 2},
        {"then the next one", {0}, {SETTLED, .done_count = 1, .done = {{2}}}, ADMIN_DEFRAGMENT, REASON_SHRINK_NEXT, 3},
        {"the leadership is transferred",
         {0},
         {SETTLED, .done_count = 2, .done = {{3}, {2}}},
         ADMIN_MOVE_LEADER,
         REASON_SHRINK_LEADER_LAST,
         2},
        {"all are done", {0}, {SETTLED, .done_count = 3, .done = {{3}, {2}, {1}}}, ADMIN_DONE, REASON_SHRINK_DONE, 0},
        {"most is in use", {HEALTHY, LEAN}, {SETTLED}, ADMIN_SKIP, REASON_SHRINK_LEAN, 2},
        {"little is free", {HEALTHY, SMALL}, {SETTLED}, ADMIN_SKIP, REASON_SHRINK_LEAN, 2},
        {"a leader that needs nothing stays",
         {LEAN},
         {SETTLED, .done_count = 2, .done = {{3}, {2}}},
         ADMIN_SKIP,
         REASON_SHRINK_LEAN,
         1},
        {"most was in use, when it was counted",
         {HEALTHY, LEAN},
         {.history_is_settled = true},
         ADMIN_RECOUNT,
         REASON_SHRINK_RECOUNT,
         0},
        {"a learner", {HEALTHY, LEARNER}, {SETTLED}, ADMIN_SKIP, REASON_SHRINK_LEARNER, 2},
        {"the only voter",
         {HEALTHY, LEARNER, LEARNER},
         {SETTLED, .done_count = 2, .done = {{3}, {2}}},
         ADMIN_DEFRAGMENT,
         REASON_SHRINK_ALONE,
         1},
        {"a voter is unresponsive", {HEALTHY, HEALTHY, UNRESPONSIVE}, {SETTLED}, ADMIN_WAIT, REASON_SHRINK_NOT_FIT, 3},
        {"the previous member has not caught up",
         {HEALTHY, BEHIND},
         {SETTLED, .done_count = 1, .done = {{2}}},
         ADMIN_WAIT,
         REASON_SHRINK_NOT_FIT,
         2},
        {"before the history is dropped, too",
         {HEALTHY, HEALTHY, UNRESPONSIVE},
         {0},
         ADMIN_WAIT,
         REASON_SHRINK_NOT_FIT,
         3},
        {"an unconfirmed member is unresponsive",
         {HEALTHY, HEALTHY, UNRESPONSIVE},
         {SETTLED, .unconfirmed = {3}, .tries = 1},
         ADMIN_WAIT,
         REASON_SHRINK_OPEN,
         3},
        {"and answers, not done",
         {0},
         {SETTLED, .unconfirmed = {3}, .tries = 1},
         ADMIN_DEFRAGMENT,
         REASON_SHRINK_NEXT,
         3},
        {"and answers, done after all",
         {HEALTHY, HEALTHY, SMALL},
         {SETTLED, .unconfirmed = {3}, .tries = 1},
         ADMIN_SKIP,
         REASON_SHRINK_AFTER_ALL,
         3},
        {"two attempts failed", {0}, {SETTLED, .unconfirmed = {3}, .tries = 2}, ADMIN_REFUSE, REASON_SHRINK_FAILED, 3},
        {"twice, and it does not answer",
         {HEALTHY, HEALTHY, UNRESPONSIVE},
         {SETTLED, .unconfirmed = {3}, .tries = 2},
         ADMIN_WAIT,
         REASON_SHRINK_OPEN,
         3},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct admin_decision decision;
        set_up(NULL);
        for (size_t k = 0; k < 3; k++)
            put(k, rows[i].members[k]);
        decision = decide(&(struct defrag_facts){0}, &rows[i].progress);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason ||
            decision.target.value != rows[i].target)
            fail_msg("%s: %d, %s, %llu", rows[i].name, (int)decision.action, reason_name(decision.reason),
                     (unsigned long long)decision.target.value);
    }
}

static void a_lost_quorum_is_attributed_to_the_unconfirmed_member(void **state)
{
    (void)state;
    view.live = LIVE_NO_QUORUM;
    assert_int_equal(decide(&(struct defrag_facts){0}, &(struct defrag_progress){SETTLED}).reason,
                     REASON_ORDER_NO_QUORUM);
    assert_int_equal(decide(&(struct defrag_facts){0}, &(struct defrag_progress){SETTLED, .unconfirmed = {1}}).reason,
                     REASON_SHRINK_OPEN);
}

static void history_is_compacted_only_on_request(void **state)
{
    const struct defrag_progress fresh = {0};
    struct defrag_facts facts = {0};

    (void)state;
    assert_int_equal(decide(&facts, &fresh).reason, REASON_SHRINK_HISTORY_STAYS);
    facts.drops_history = true;
    facts.keep = 100;
    assert_int_equal(decide(&facts, &fresh).action, ADMIN_COMPACT);
    facts.keep = REVISION;
    assert_int_equal(decide(&facts, &fresh).reason, REASON_SHRINK_HISTORY_SHORT);
}

static void alarms_change_the_decision(void **state)
{
    const struct defrag_progress done = {SETTLED, .done_count = 3, .done = {{1}, {2}, {3}}};

    (void)state;
    view.endpoints[1].no_space.count = 1;
    assert_int_equal(decide(&(struct defrag_facts){0}, &done).reason, REASON_SHRINK_DONE_ALARM);
    put(1, LEAN); /* nothing was written, or counted, since the alarm */
    assert_int_equal(decide(&(struct defrag_facts){0}, &(struct defrag_progress){SETTLED}).action, ADMIN_DEFRAGMENT);
    view.endpoints[1].is_corrupt = true;
    assert_int_equal(decide(&(struct defrag_facts){0}, &(struct defrag_progress){0}).reason, REASON_SHRINK_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(members_are_defragmented_one_at_a_time, set_up),
        cmocka_unit_test_setup(a_lost_quorum_is_attributed_to_the_unconfirmed_member, set_up),
        cmocka_unit_test_setup(history_is_compacted_only_on_request, set_up),
        cmocka_unit_test_setup(alarms_change_the_decision, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
