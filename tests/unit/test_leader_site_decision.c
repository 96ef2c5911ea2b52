/* --leader-side=ours: when the leadership comes back, and that two sides which both want it never take it from each
 * other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/leader_site_decision.h"

enum { CLUSTER = 0xc1, MEMBERS = 3, MINUTE = LEADER_SITE_STABLE_MS };

struct scene { /* members 1, 2, 3, each on a side of its own; we are the first, the second leads */
    struct cluster_view view;
    struct cluster_facts seen;
    struct termination_report told[MEMBERS_MAX];
    struct leader_site_facts facts;
};

static struct scene *s;

static int set_up(void **state)
{
    (void)state;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return -1;
    s->view.live = LIVE_REACHABLE;
    s->view.cluster.value = CLUSTER;
    s->view.list.count = s->view.endpoint_count = MEMBERS;
    for (size_t i = 0; i < MEMBERS; i++) {
        s->view.list.members[i].id.value = i + 1;
        s->view.endpoints[i].state = ENDPOINT_SERVING;
        s->view.endpoints[i].cluster.value = CLUSTER;
        s->view.endpoints[i].member.value = i + 1;
        s->view.endpoints[i].raft_index = s->view.endpoints[i].raft_applied_index = 5000;
        s->seen.health.is_healthy[i] = s->told[i].was_heard = true;
    }
    s->seen.view = &s->view;
    s->seen.cluster.value = CLUSTER;
    s->seen.ours.value = 1;
    s->seen.leader.value = 2;
    s->facts = (struct leader_site_facts){.seen = &s->seen, .reports = s->told, .leader_stable_ms = MINUTE};
    s->told[0].wants_to_lead = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(s);
    return 0;
}

static void nothing(void) {}
static void no_quorum(void) { s->view.live = LIVE_NO_QUORUM; }
static void another_cluster(void) { s->view.cluster.value = CLUSTER + 1; }
static void may_only_look(void) { s->view.access = REASON_ACCESS_NOT_ROOT; }
static void no_leader(void) { s->seen.leader.value = 0; }
static void we_lead(void) { s->seen.leader.value = 1; }
static void not_listed(void) { s->seen.ours.value = 9; }
static void a_moment_ago(void) { s->facts.leader_stable_ms = MINUTE - 1; }
static void a_learner(void) { s->view.list.members[2].is_learner = true; }
static void we_learn(void) { s->view.list.members[0].is_learner = true; }
static void one_is_away(void) { s->seen.health.is_healthy[2] = false; }
static void one_ends(void) { s->told[2].end.is_ending = true; }
static void we_lag(void) { s->view.endpoints[0].raft_applied_index = 5000 - CAUGHT_UP_ENTRIES - 1; }
static void we_nearly_lag(void) { s->view.endpoints[0].raft_applied_index = 5000 - CAUGHT_UP_ENTRIES; }
static void its_usher_is_silent(void) { s->told[1].was_heard = false; }
static void anothers_usher_is_silent(void) { s->told[2].was_heard = false; }
static void they_want_it(void) { s->told[1].wants_to_lead = true; }
static void they_want_it_and_one_is_away(void) { they_want_it(), one_is_away(); }
static void a_third_wants_it(void) { s->told[2].wants_to_lead = true; }
static void we_are_the_third(void) { s->seen.ours.value = 3, s->told[2].wants_to_lead = true; }
static void we_are_the_third_a_minute_later(void) { we_are_the_third(), s->facts.leader_stable_ms = 2 * MINUTE; }
static void we_are_the_third_and_the_first_lags(void) { we_are_the_third(), we_lag(); }

static void we_lead_before_our_own_report(void) { s->seen.leader = s->seen.ours, s->told[0].wants_to_lead = false; }
static void a_lower_id_is_listed_last(void)
{
    s->seen.ours.value = s->view.list.members[0].id.value = s->view.endpoints[0].member.value = 9;
    s->told[2].wants_to_lead = true;
}

static const struct row {
    const char *name;
    void (*bend)(void);
    enum leader_site_verdict expected;
} rows[] = {
    {"another side leads", nothing, LEADER_SITE_TRANSFER},
    {"no quorum", no_quorum, LEADER_SITE_RETRY},
    {"a view of another cluster", another_cluster, LEADER_SITE_RETRY},
    {"we may change nothing", may_only_look, LEADER_SITE_RETRY},
    {"nobody leads", no_leader, LEADER_SITE_RETRY},
    {"we lead", we_lead, LEADER_SITE_KEEP},
    {"we are no member", not_listed, LEADER_SITE_RETRY},
    {"an election a moment ago", a_moment_ago, LEADER_SITE_RETRY},
    {"somebody joins", a_learner, LEADER_SITE_RETRY},
    {"we join", we_learn, LEADER_SITE_RETRY},
    {"we lead, and our own report is missing", we_lead_before_our_own_report, LEADER_SITE_KEEP},
    {"a candidate with a lower ID is listed last", a_lower_id_is_listed_last, LEADER_SITE_RETRY},
    {"a voter is away", one_is_away, LEADER_SITE_RETRY},
    {"a pod ends", one_ends, LEADER_SITE_RETRY},
    {"we lag behind", we_lag, LEADER_SITE_RETRY},
    {"we are a little behind", we_nearly_lag, LEADER_SITE_TRANSFER},
    {"nobody says what the leader's side wants", its_usher_is_silent, LEADER_SITE_UNREPORTED},
    {"nobody says what a third one wants", anothers_usher_is_silent, LEADER_SITE_TRANSFER},
    {"the leader's side wants it, too", they_want_it, LEADER_SITE_KEEP},
    {"it does while one is away", they_want_it_and_one_is_away, LEADER_SITE_KEEP},
    {"a third side wants it, behind us", a_third_wants_it, LEADER_SITE_TRANSFER},
    {"a third side wants it, before us", we_are_the_third, LEADER_SITE_RETRY},
    {"and does not take it", we_are_the_third_a_minute_later, LEADER_SITE_TRANSFER},
    {"and cannot", we_are_the_third_and_the_first_lags, LEADER_SITE_TRANSFER},
};
enum { ROWS = sizeof rows / sizeof rows[0] };

static void a_row(void **state)
{
    const struct row *row = *state;

    assert_int_equal(set_up(NULL), 0);
    row->bend();
    assert_int_equal(leader_site_decide(&s->facts), row->expected);
    tear_down(NULL);
}

/* Each asks every second, in either order; whoever leads at first, one of them has it in the end, and it never moves
 * twice. */
static void two_sides_that_want_it_are_calm(void **state)
{
    (void)state;
    for (uint64_t first = 1; first <= MEMBERS; first++)
        for (int order = 0; order < 2; order++) {
            unsigned moves = 0;
            s->told[2].wants_to_lead = true; /* and the first */
            s->seen.leader.value = first;
            s->facts.leader_stable_ms = 0;
            for (int second = 0; second < 3600; second++, s->facts.leader_stable_ms += 1000)
                for (int turn = 0; turn < 2; turn++) {
                    s->seen.ours.value = turn == order ? 1 : 3;
                    if (leader_site_decide(&s->facts) != LEADER_SITE_TRANSFER)
                        continue;
                    s->seen.leader = s->seen.ours;
                    s->facts.leader_stable_ms = 0;
                    moves++;
                }
            assert_int_equal(moves, first == 2 ? 1 : 0);
            assert_int_equal(s->seen.leader.value, first == 2 ? 1 : first);
        }
}

int main(void)
{
    struct CMUnitTest tests[ROWS + 1];

    for (size_t i = 0; i < ROWS; i++)
        tests[i] = (struct CMUnitTest){rows[i].name, a_row, NULL, NULL, (void *)(uintptr_t)&rows[i]};
    tests[ROWS] =
        (struct CMUnitTest)cmocka_unit_test_setup_teardown(two_sides_that_want_it_are_calm, set_up, tear_down);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
