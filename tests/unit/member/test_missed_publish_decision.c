/* When a learner's etcd is restarted because it has missed its own publish entry. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "member/tasks/rules/missed_publish_decision.h"

enum { CLUSTER = 0xc1, OTHER_CLUSTER = 0xc2, LEADER = 1, OURS = 2, LIMIT = MISSED_PUBLISH_DATABASE_BYTES_MAX };

/* Each row states how it differs from a learner that has its data and does not answer on an open port. */
static const struct row {
    const char *name;
    int64_t database_bytes;
    enum tri is_unresponsive;
    enum missed_publish_action expected;
    bool is_voter, lacks_quorum, is_other_cluster, is_held, has_answered, port_is_closed, lacks_data, watch_is_over;
} rows[] = {
    {"etcd is probed before it is restarted", 0, TRI_UNKNOWN, .expected = MISSED_PUBLISH_PROBE},
    {"etcd has its data and is unresponsive", 0, TRI_YES, .expected = MISSED_PUBLISH_RESTART},
    {"etcd answers the probe", 0, TRI_NO, .expected = MISSED_PUBLISH_NOTHING},
    {"the data arrived after the watch", 0, TRI_YES, MISSED_PUBLISH_RESTART, .watch_is_over = true},
    {"no data yet: the probe paces the watch", 0, TRI_UNKNOWN, MISSED_PUBLISH_PROBE, .lacks_data = true},
    {"no data yet, and unresponsive", 0, TRI_YES, MISSED_PUBLISH_READ_AGAIN, .lacks_data = true},
    {"no data after the watch", 0, TRI_UNKNOWN, MISSED_PUBLISH_NOTHING, .lacks_data = true, .watch_is_over = true},
    {"a database at the size limit", LIMIT, TRI_YES, .expected = MISSED_PUBLISH_RESTART},
    {"a larger database may still be loading", LIMIT + 1, TRI_YES, MISSED_PUBLISH_NOTHING, .watch_is_over = true},
    {"a voter is never restarted", 0, TRI_YES, MISSED_PUBLISH_NOTHING, .is_voter = true},
    {"without a linearizable read it may be a voter", 0, TRI_YES, MISSED_PUBLISH_NOTHING, .lacks_quorum = true},
    {"the member list is of another cluster", 0, TRI_YES, MISSED_PUBLISH_NOTHING, .is_other_cluster = true},
    {"the start plan holds etcd", 0, TRI_YES, MISSED_PUBLISH_NOTHING, .is_held = true},
    {"etcd answered the poll", 0, TRI_YES, MISSED_PUBLISH_NOTHING, .has_answered = true},
    {"its client port is closed", 0, TRI_YES, MISSED_PUBLISH_NOTHING, .port_is_closed = true},
};

enum { ROWS = sizeof rows / sizeof rows[0] };

static void check_row(void **state)
{
    static struct cluster_view view;
    const struct row *row = *state;
    /* Entries beyond member_count are removed members, so ours must not count there. */
    const struct database_facts database = {
        .member_count = row->lacks_data ? 1 : 2, .known_count = 2, .known = {{LEADER}, {OURS}}};
    const struct missed_publish_facts facts = {
        .view = &view,
        .cluster = {CLUSTER},
        .ours = {OURS},
        .is_learner = !row->is_voter,
        .plan_says_start = !row->is_held,
        .has_answered = row->has_answered,
        .port_accepts = row->port_is_closed ? TRI_NO : TRI_YES,
        .database = &database,
        .database_bytes = row->database_bytes,
        .watch_is_over = row->watch_is_over,
        .is_unresponsive = row->is_unresponsive,
    };

    view.live = row->lacks_quorum ? LIVE_NO_QUORUM : LIVE_REACHABLE;
    view.cluster.value = row->is_other_cluster ? OTHER_CLUSTER : CLUSTER;
    assert_int_equal(missed_publish_decide(&facts), row->expected);
}

int main(void)
{
    struct CMUnitTest tests[ROWS];

    for (size_t i = 0; i < ROWS; i++)
        tests[i] = (struct CMUnitTest){rows[i].name, check_row, NULL, NULL, (void *)(uintptr_t)&rows[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
