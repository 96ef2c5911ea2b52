/* Versions of etcd as facts of a join: refused before the add, with nobody registered. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../../agent/core/join/join_rows.h"
#include "join_bench.h"
#include "usher/core/cluster/cluster_view.h"

struct row {
    const char *name, *ours, *members[3]; /* of 0xa1 to 0xa3; "" = asked in vain, NULL = not asked */
    enum join_action action;
    enum reason reason;
};

static void say_versions(struct bench *bench, const char *const members[3])
{
    for (unsigned n = 0; n < 3; n++) {
        bench->view.list.members[n].was_asked_version = members[n] != NULL;
        bench_set(bench->view.list.members[n].version, VERSION_BYTES, members[n] != NULL ? members[n] : "");
    }
}

static void an_empty_volume_joins_only_whom_it_may_meet(void **state)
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
        {"one was never asked", "3.6.17", {"3.5.36", "3.5.36", NULL}, JOIN_WAIT, REASON_FACTS_INCOMPLETE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        say_versions(bench, rows[i].members);
        bench_set(bench->facts.etcd_version, VERSION_BYTES, rows[i].ours);
        decision = join_decide(&bench->facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason)
            fail_msg("%s: %s, %s", rows[i].name, join_action_name(decision.action), reason_name(decision.reason));
        free(bench);
    }
}

/* Who could be asked before our ADD may keep silent after it. */
static void an_entry_stays_though_others_fall_silent(void **state)
{
    static const struct row rows[] = {
        {"the older ones are silent", "3.5.36", {"3.6.17", "", ""}, JOIN_START_JOINING, REASON_START_JOINING},
        {"all say that they are newer",
         "3.5.36",
         {"3.6.17", "3.6.17", "3.6.17"},
         JOIN_REMOVE,
         REASON_VERSION_TAKEN_BACK},
        {"it would end an older one", "3.6.17", {"3.5.36", "", "3.4.23"}, JOIN_REMOVE, REASON_VERSION_TAKEN_BACK},
        {"not asked yet", "3.6.17", {"3.5.36", "3.5.36", NULL}, JOIN_WAIT, REASON_FACTS_INCOMPLETE},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        struct member *ours = bench_listed(bench);
        ours->client_urls.count = 0;
        ours->is_learner = true;
        bench->facts.volume.join_record.member = ours->id;
        say_versions(bench, rows[i].members);
        bench_set(bench->facts.etcd_version, VERSION_BYTES, rows[i].ours);
        decision = join_decide(&bench->facts);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason)
            fail_msg("%s: %s, %s", rows[i].name, join_action_name(decision.action), reason_name(decision.reason));
        free(bench);
    }
}

/* Nobody could come up in the place of who is taken out. */
static void in_a_downgrade_a_lost_voter_stays(void **state)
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

static void what_ends_an_etcd_is_said_before(void **state)
{
    static const struct {
        const char *ours;
        enum wal_compat log;
        enum reason reason;
    } rows[] = {
        {"3.5.36", WAL_COMPAT_UP_TO_3_5, REASON_START_LISTED}, {"3.6.17", WAL_COMPAT_UP_TO_3_5, REASON_LOG_OF_V2},
        {"3.6.17", WAL_COMPAT_UP_TO_3_6, REASON_START_LISTED}, {"3.7.4", WAL_COMPAT_UP_TO_3_6, REASON_LOG_TOO_OLD},
        {"3.7.4", WAL_COMPAT_UP_TO_3_5, REASON_LOG_OF_V2},     {"3.7.4", WAL_COMPAT_ALL, REASON_START_LISTED},
        {"3.7.4", WAL_COMPAT_UNKNOWN, REASON_START_LISTED},    {"", WAL_COMPAT_UP_TO_3_5, REASON_START_LISTED},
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

static void lowest_and_highest_are_told(void **state)
{
    struct bench *bench = bench_new();
    struct version_range range;
    char text[VERSIONS_BYTES];

    (void)state;
    say_versions(bench, (const char *const[3]){"3.5.36", "3.6.17", ""});
    assert_int_equal(member_versions(&bench->view, &range), VERSIONS_SOME_REPORTED);
    assert_int_equal(range.lowest.minor, 5);
    assert_int_equal(range.highest.minor, 6);
    member_versions_text(&bench->view, text);
    assert_string_equal(text, "3.5.36,3.6.17");
    say_versions(bench, (const char *const[3]){"", "", ""});
    member_versions_text(&bench->view, text);
    assert_string_equal(text, "");
    free(bench);
}

/* An upgrade from 3.4 to 3.5 is nearly done, and the member that is left of 3.4 keeps silent: it would panic at the
 * first entry of a 3.6. */
static void the_cluster_speaks_for_who_keeps_silent(void **state)
{
    static const struct {
        const char *cluster, *ours;
        enum reason reason;
    } rows[] = {
        {"3.4", "3.6.17", REASON_VERSION_TOO_NEW}, {"3.4", "3.5.36", REASON_ADD_LEARNER},
        {"3.4", "3.4.23", REASON_ADD_LEARNER},     {"3.5", "3.6.17", REASON_ADD_LEARNER},
        {"3.5", "3.4.23", REASON_VERSION_TOO_OLD}, {"", "3.6.17", REASON_ADD_LEARNER},
    };
    struct bench *bench = bench_new();

    (void)state;
    say_versions(bench, (const char *const[3]){"3.5.36", "3.5.36", ""});
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bench_set(bench->view.version, VERSION_BYTES, rows[i].cluster);
        bench_set(bench->facts.etcd_version, VERSION_BYTES, rows[i].ours);
        if (join_decide(&bench->facts).reason != rows[i].reason)
            fail_msg("%s beside \"%s\": %s", rows[i].ours, rows[i].cluster,
                     reason_name(join_decide(&bench->facts).reason));
    }
    free(bench);
}

/* Without a quorum, where our start is what it waits for: one member's own list names whom we would meet. */
static void an_awaited_voter_is_judged_too(void **state)
{
    struct bench *bench = bench_new();
    struct join_decision decision;

    (void)state;
    say_versions(bench, (const char *const[3]){"3.4.23", "", ""});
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
        cmocka_unit_test(an_empty_volume_joins_only_whom_it_may_meet),
        cmocka_unit_test(an_entry_stays_though_others_fall_silent),
        cmocka_unit_test(in_a_downgrade_a_lost_voter_stays),
        cmocka_unit_test(what_ends_an_etcd_is_said_before),
        cmocka_unit_test(lowest_and_highest_are_told),
        cmocka_unit_test(the_cluster_speaks_for_who_keeps_silent),
        cmocka_unit_test(an_awaited_voter_is_judged_too),
    };
    return cmocka_run_group_tests_name("join_versions", tests, NULL, NULL);
}
