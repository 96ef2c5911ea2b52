/* Version checks of a join. An incompatible etcd is refused before the member add, so the membership does not change.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "member/join/rules/join_rows.h"
#include "usher/cluster/cluster_view.h"

struct row {
    const char *name, *ours, *members[3]; /* of 0xa1 to 0xa3; "" = no response, NULL = not queried */
    enum join_action action;
    enum reason reason;
};

static void set_versions(struct bench *bench, const char *const members[3])
{
    for (unsigned n = 0; n < 3; n++) {
        bench->view.list.members[n].was_asked_version = members[n] != NULL;
        bench_set(bench->view.list.members[n].version, VERSION_BYTES, members[n] != NULL ? members[n] : "");
    }
}

static void an_empty_volume_joins_only_compatible_members(void **state)
{
    static const struct row rows[] = {
        {"3.6 beside 3.4", "3.6.17", {"3.4.23", "3.4.23", "3.4.23"}, JOIN_REFUSE, REASON_VERSION_TOO_NEW},
        {"3.7 beside 3.5", "3.7.4", {"3.5.36", "3.5.36", "3.5.36"}, JOIN_REFUSE, REASON_VERSION_TOO_NEW},
        {"one old member counts", "3.6.17", {"3.5.36", "3.5.36", "3.4.23"}, JOIN_REFUSE, REASON_VERSION_TOO_NEW},
        {"3.6 beside 3.5.25", "3.6.17", {"3.5.36", "3.5.25", "3.5.36"}, JOIN_REFUSE, REASON_VERSION_NEEDS_PATCH},
        {"older than all", "3.5.36", {"3.6.17", "3.6.17", ""}, JOIN_REFUSE, REASON_VERSION_TOO_OLD},
        {"the next minor", "3.6.17", {"3.5.36", "3.5.36", "3.5.26"}, JOIN_ADD, REASON_ADD_LEARNER},
        {"in the middle of an upgrade", "3.5.36", {"3.6.17", "3.5.36", ""}, JOIN_ADD, REASON_ADD_LEARNER},
        {"ours is not known", "", {"3.4.23", "3.4.23", "3.4.23"}, JOIN_ADD, REASON_ADD_LEARNER},
        {"theirs are not known", "3.6.17", {"", "", ""}, JOIN_ADD, REASON_ADD_LEARNER},
        {"one member was not queried", "3.6.17", {"3.5.36", "3.5.36", NULL}, JOIN_WAIT, REASON_FACTS_INCOMPLETE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        set_versions(bench, rows[i].members);
        bench_set(bench->facts.etcd_version, VERSION_BYTES, rows[i].ours);
        decision = join_decide(&bench->facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason)
            fail_msg("%s: %s, %s", rows[i].name, join_action_name(decision.action), reason_name(decision.reason));
        free(bench);
    }
}

/* A member that reported its version before our member add may stop responding after it. */
static void our_learner_is_removed_only_for_a_reported_version(void **state)
{
    static const struct row rows[] = {
        {"the older members do not respond", "3.5.36", {"3.6.17", "", ""}, JOIN_START_JOINING, REASON_START_JOINING},
        {"all members report a newer version",
         "3.5.36",
         {"3.6.17", "3.6.17", "3.6.17"},
         JOIN_REMOVE,
         REASON_VERSION_TAKEN_BACK},
        {"it would crash an older member", "3.6.17", {"3.5.36", "", "3.4.23"}, JOIN_REMOVE, REASON_VERSION_TAKEN_BACK},
        {"one member is not queried yet", "3.6.17", {"3.5.36", "3.5.36", NULL}, JOIN_WAIT, REASON_FACTS_INCOMPLETE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        struct member *ours = bench_listed(bench);
        ours->client_urls.count = 0;
        ours->is_learner = true;
        bench->facts.volume.join_record.member = ours->id;
        set_versions(bench, rows[i].members);
        bench_set(bench->facts.etcd_version, VERSION_BYTES, rows[i].ours);
        decision = join_decide(&bench->facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason)
            fail_msg("%s: %s, %s", rows[i].name, join_action_name(decision.action), reason_name(decision.reason));
        free(bench);
    }
}

/* No replacement could start after the removal. */
static void a_lost_voter_is_not_removed_during_a_downgrade(void **state)
{
    struct bench *bench = bench_new();
    struct join_decision decision;

    (void)state;
    bench_listed(bench);
    bench_recorded(bench);
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_REPLACE_LOST);
    bench_set(bench->facts.downgrade_to, VERSION_BYTES, "3.5.0");
    decision = join_decide(&bench->facts);
    assert_int_equal(decision.action, JOIN_WAIT);
    assert_int_equal(decision.reason, REASON_DOWNGRADE_IS_ON);
    free(bench);
}

static void incompatible_data_is_reported_before_etcd_starts(void **state)
{
    static const struct {
        const char *ours;
        enum wal_compat log;
        enum reason reason;
    } rows[] = {
        {"3.5.36", WAL_COMPAT_UP_TO_3_5, REASON_START_LISTED}, {"3.6.17", WAL_COMPAT_UP_TO_3_5, REASON_LOG_OF_V2},
        {"3.6.17", WAL_COMPAT_UP_TO_3_6, REASON_START_LISTED}, {"3.7.3", WAL_COMPAT_UP_TO_3_6, REASON_LOG_TOO_OLD},
        {"3.7.4", WAL_COMPAT_UP_TO_3_6, REASON_START_LISTED},  {"3.7.4", WAL_COMPAT_UP_TO_3_5, REASON_LOG_OF_V2},
        {"3.7.4", WAL_COMPAT_ALL, REASON_START_LISTED},        {"3.7.4", WAL_COMPAT_UNKNOWN, REASON_START_LISTED},
        {"", WAL_COMPAT_UP_TO_3_5, REASON_START_LISTED},
    };
    struct bench *bench = bench_new();

    (void)state;
    bench->facts.has_v2_keys = TRI_YES;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_V2_KEYS);
    bench_with_data(bench);
    bench_listed(bench);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bench_set(bench->facts.etcd_version, VERSION_BYTES, rows[i].ours);
        bench->facts.log = rows[i].log;
        if (join_decide(&bench->facts).reason != rows[i].reason)
            fail_msg("%s: %s", rows[i].ours, reason_name(join_decide(&bench->facts).reason));
    }
    free(bench);
}

static void lowest_and_highest_versions_are_reported(void **state)
{
    struct bench *bench = bench_new();
    struct version_range range;
    char text[VERSIONS_BYTES];

    (void)state;
    set_versions(bench, (const char *const[3]){"3.5.36", "3.6.17", ""});
    assert_int_equal(member_versions(&bench->view, &range), VERSIONS_SOME_REPORTED);
    assert_int_equal(range.lowest.minor, 5);
    assert_int_equal(range.highest.minor, 6);
    member_versions_text(&bench->view, text);
    assert_string_equal(text, "3.5.36,3.6.17");
    set_versions(bench, (const char *const[3]){"", "", ""});
    member_versions_text(&bench->view, text);
    assert_string_equal(text, "");
    free(bench);
}

/* An upgrade from 3.4 to 3.5 is nearly done, and the last 3.4 member does not respond. It would panic on the first Raft
 * entry from a 3.6 member. */
static void the_cluster_version_covers_unresponsive_members(void **state)
{
    static const struct {
        const char *cluster, *ours;
        enum reason reason;
    } rows[] = {
        {"3.4", "3.6.17", REASON_VERSION_TOO_NEW}, {"3.4", "3.5.36", REASON_ADD_LEARNER},
        {"3.4", "3.4.23", REASON_ADD_LEARNER},     {"3.5", "3.6.17", REASON_ADD_LEARNER},
        {"3.5", "3.4.23", REASON_VERSION_TOO_OLD}, {"", "3.6.17", REASON_ADD_LEARNER},
        {"3.0", "3.5.36", REASON_ADD_LEARNER},     {"3.0", "3.7.4", REASON_VERSION_TOO_NEW},
    };
    struct bench *bench = bench_new();

    (void)state;
    set_versions(bench, (const char *const[3]){"3.5.36", "3.5.36", ""});
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bench_set(bench->view.version, VERSION_BYTES, rows[i].cluster);
        bench_set(bench->facts.etcd_version, VERSION_BYTES, rows[i].ours);
        if (join_decide(&bench->facts).reason != rows[i].reason)
            fail_msg("%s beside \"%s\": %s", rows[i].ours, rows[i].cluster,
                     reason_name(join_decide(&bench->facts).reason));
    }
    free(bench);
}

/* The cluster has no quorum until our etcd starts, so the versions come from one member's local member list. */
static void the_version_of_an_awaited_voter_is_checked_too(void **state)
{
    struct bench *bench = bench_new();
    struct join_decision decision;

    (void)state;
    set_versions(bench, (const char *const[3]){"3.4.23", "", ""});
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.6.17");
    bench->view.live = LIVE_NO_QUORUM;
    assert_false(join_object_to_versions(&bench->facts, &decision));
    bench->facts.has_own_list = true;
    assert_true(join_object_to_versions(&bench->facts, &decision));
    assert_int_equal(decision.reason, REASON_VERSION_TOO_NEW);
    assert_false(join_object_to_start(&bench->facts, &decision));
    free(bench);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_volume_joins_only_compatible_members),
        cmocka_unit_test(our_learner_is_removed_only_for_a_reported_version),
        cmocka_unit_test(a_lost_voter_is_not_removed_during_a_downgrade),
        cmocka_unit_test(incompatible_data_is_reported_before_etcd_starts),
        cmocka_unit_test(lowest_and_highest_versions_are_reported),
        cmocka_unit_test(the_cluster_version_covers_unresponsive_members),
        cmocka_unit_test(the_version_of_an_awaited_voter_is_checked_too),
    };
    return cmocka_run_group_tests_name("join_versions", tests, NULL, NULL);
}
