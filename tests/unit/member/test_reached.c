/* Tests whether the other voters can reach a member at its peer URL, judged by successive reads of their peer
 * connection metrics. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "member/tasks/rules/reached.h"

enum { OURS = 0xa0, STEP_MS = 100 };

/* Evaluates one read. Each letter is a voter's metric: u connected, d disconnected, ? cannot be queried. */
static enum tri read_once(struct reached_watch *watch, const char *voters, bool may_hang, int64_t now_ms)
{
    struct reached_facts facts = {
        .target = {OURS}, .may_hang = may_hang, .voter_count = strlen(voters), .now_ms = now_ms};

    for (size_t i = 0; i < facts.voter_count; i++)
        facts.voters[i] = (struct reached_voter){.id = {i + 1},
                                                 .is_up = voters[i] == 'u'   ? TRI_YES
                                                          : voters[i] == 'd' ? TRI_NO
                                                                             : TRI_UNKNOWN};
    return reached_judge(watch, &facts);
}

static const struct {
    const char *name, *voters;
    bool may_hang;
    int64_t for_ms; /* how long the same read is repeated */
    enum tri verdict;
} rows[] = {
    {"no other voters", "", false, 0, TRI_YES},
    {"one read proves nothing: our own dial also sets the metric", "uu", false, 0, TRI_UNKNOWN},
    {"both reach us", "uu", false, 300, TRI_YES},
    {"one of two is enough: with us a quorum", "ud", false, 300, TRI_YES},
    {"the other one is down", "u?", false, 300, TRI_YES},
    {"no voter reaches us", "dd", false, 60000, TRI_NO},
    {"one reports a failure, the other cannot be queried", "d?", false, 60000, TRI_NO},
    {"one of four is not enough", "uddd", false, 60000, TRI_NO},
    {"two of four are enough", "uudd", false, 300, TRI_YES},
    {"the address drops packets: a dial hangs for up to two seconds", "uu", true, 2000, TRI_UNKNOWN},
    {"the address drops packets: the dial would have timed out", "uu", true, 2500, TRI_YES},
    {"no voter can be queried: undecided at first", "??", false, 9000, TRI_UNKNOWN},
    {"no voter can be queried: assumed reachable after ten seconds", "??", false, 10000, TRI_YES},
};

static void enough_voters_must_reach_the_member(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct reached_watch watch = {0};
        enum tri verdict = TRI_UNKNOWN;
        for (int64_t at = 0; at <= rows[i].for_ms; at += STEP_MS)
            verdict = read_once(&watch, rows[i].voters, rows[i].may_hang, 5000 + at);
        if (verdict != rows[i].verdict)
            fail_msg("%s: %d", rows[i].name, (int)verdict);
    }
}

/* Measured with etcd: the metric is set when the member dials a voter, and cleared 100 ms later when the voter's own
 * dial fails. */
static void a_cleared_metric_resets_the_timer(void **state)
{
    struct reached_watch watch = {0};

    (void)state;
    assert_int_equal(read_once(&watch, "uu", false, 1000), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "dd", false, 1200), TRI_NO);
    assert_int_equal(read_once(&watch, "uu", false, 1400), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "uu", false, 1600), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "uu", false, 1700), TRI_YES);
}

static void a_long_gap_or_another_target_resets_the_watch(void **state)
{
    struct reached_watch watch = {0};

    (void)state;
    assert_int_equal(read_once(&watch, "uu", false, 1000), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "uu", false, 1000 + REACHED_GAP_MS + 1), TRI_UNKNOWN);
    watch.target.value = OURS + 1;
    assert_int_equal(read_once(&watch, "uu", false, 1000 + REACHED_GAP_MS + 500), TRI_UNKNOWN);
    assert_int_equal(reached_judge(&watch, &(struct reached_facts){0}), TRI_UNKNOWN);
}

/* Each row is one voter's state, held for for_ms. The member's address may drop packets, so a dial may hang. */
static const struct {
    const char *name;
    struct reached_voter voter;
    bool is_plain;
    int64_t for_ms;
    enum tri verdict;
    int64_t election_ms;
} voter_rows[] = {
    {"the connection also existed at the previous read", {.held_ms = 50}, true, 0, TRI_YES, 0},
    {"a new connection may belong to another process", {.held_ms = 0}, true, 0, TRI_UNKNOWN, 0},
    {"with TLS it may still refuse our certificate", {.held_ms = 50}, false, 0, TRI_UNKNOWN, 0},
    {"the connection has outlasted a handshake", {.held_ms = 250}, false, 0, TRI_YES, 0},
    {"a handshake with a distant voter takes longer", {.held_ms = 250, .response_ms = 200}, false, 0, TRI_UNKNOWN, 0},
    {"the connection has outlasted a distant voter's handshake",
     {.held_ms = 450, .response_ms = 200},
     false,
     0,
     TRI_YES,
     0},
    {"a dial from our own network cannot hang", {.is_here = true}, true, 300, TRI_YES, 0},
    {"a distant voter has a longer dial timeout", {.response_ms = 200}, true, 3400, TRI_UNKNOWN, 0},
    {"the longer dial timeout has passed", {.response_ms = 200}, true, 3500, TRI_YES, 0},
    {"a long election timeout lets a dial hang longer", {.response_ms = 200}, true, 11400, TRI_UNKNOWN, 10000},
    {"that dial would have timed out", {.response_ms = 200}, true, 11500, TRI_YES, 10000},
};

static void a_held_connection_proves_reachability_without_waiting(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof voter_rows / sizeof voter_rows[0]; i++) {
        struct reached_facts facts = {
            .target = {OURS}, .may_hang = true, .is_plain = voter_rows[i].is_plain, .voter_count = 1};
        struct reached_watch watch = {0};
        enum tri verdict = TRI_UNKNOWN;
        facts.election_timeout_ms = voter_rows[i].election_ms;
        facts.voters[0] = voter_rows[i].voter;
        facts.voters[0].id.value = 1;
        facts.voters[0].is_up = TRI_YES;
        for (facts.now_ms = 5000; facts.now_ms <= 5000 + voter_rows[i].for_ms; facts.now_ms += STEP_MS)
            verdict = reached_judge(&watch, &facts);
        if (verdict != voter_rows[i].verdict)
            fail_msg("%s: %d", voter_rows[i].name, (int)verdict);
        facts.voters[0].is_up = TRI_NO; /* the voter's metric overrides a recent connection */
        assert_int_equal(reached_judge(&watch, &facts), TRI_NO);
    }
}

static void a_lasting_connection_overrides_a_cleared_metric(void **state)
{
    struct reached_facts facts = {.target = {OURS}, .voter_count = 2, .now_ms = 1000};
    struct reached_watch watch = {0};

    (void)state;
    facts.voters[0] = (struct reached_voter){.id = {1}, .is_up = TRI_NO, .held_ms = 11999};
    facts.voters[1] = (struct reached_voter){.id = {2}, .is_up = TRI_UNKNOWN};
    assert_int_equal(reached_judge(&watch, &facts), TRI_NO);
    facts.voters[0].held_ms = 12000;
    assert_int_equal(reached_judge(&watch, &facts), TRI_YES);
}

/* The first response needed a new connection, so it took two round trips. */
static void the_shortest_response_time_is_used(void **state)
{
    struct reached_facts facts = {.target = {OURS}, .may_hang = true, .voter_count = 1, .now_ms = 1000};
    struct reached_watch watch = {0};

    (void)state;
    facts.voters[0] = (struct reached_voter){.id = {1}, .is_up = TRI_YES, .response_ms = 900};
    assert_int_equal(reached_judge(&watch, &facts), TRI_UNKNOWN);
    facts.voters[0].response_ms = 20;
    facts.now_ms += 1000;
    assert_int_equal(reached_judge(&watch, &facts), TRI_UNKNOWN);
    facts.voters[0].response_ms = 900;
    facts.now_ms += 1500;
    assert_int_equal(reached_judge(&watch, &facts), TRI_YES);
}

static void each_voter_has_its_own_timer(void **state)
{
    struct reached_watch watch = {0};

    (void)state;
    assert_int_equal(read_once(&watch, "u?", false, 0), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "?u", false, 250), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "?u", false, 500), TRI_YES);
}

static void a_gap_of_over_five_seconds_resets_the_watch(void **state)
{
    struct reached_watch watch = {0};

    (void)state;
    assert_int_equal(read_once(&watch, "uu", false, 0), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "uu", false, 5000), TRI_YES);
    assert_int_equal(read_once(&watch, "uu", false, 10001), TRI_UNKNOWN);
}

static void reachability_is_assumed_ten_seconds_after_the_last_failure(void **state)
{
    struct reached_watch watch = {0};

    (void)state;
    assert_int_equal(read_once(&watch, "??", false, 0), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "d?", false, 5000), TRI_NO);
    assert_int_equal(read_once(&watch, "??", false, 10000), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "??", false, 14999), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "??", false, 15000), TRI_YES);
    assert_int_equal(read_once(&watch, "u?", false, 15001), TRI_UNKNOWN); /* enough voters respond, so they decide */
}

static void without_tls_any_held_connection_is_proof(void **state)
{
    struct reached_facts facts = {
        .target = {OURS}, .is_plain = true, .voter_count = 1, .voters = {{.id = {1}, .is_up = TRI_YES}}};

    (void)state;
    assert_int_equal(reached_judge(&(struct reached_watch){0}, &facts), TRI_UNKNOWN);
    facts.voters[0].held_ms = 1;
    assert_int_equal(reached_judge(&(struct reached_watch){0}, &facts), TRI_YES);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(enough_voters_must_reach_the_member),
        cmocka_unit_test(a_cleared_metric_resets_the_timer),
        cmocka_unit_test(a_long_gap_or_another_target_resets_the_watch),
        cmocka_unit_test(a_held_connection_proves_reachability_without_waiting),
        cmocka_unit_test(a_lasting_connection_overrides_a_cleared_metric),
        cmocka_unit_test(the_shortest_response_time_is_used),
        cmocka_unit_test(each_voter_has_its_own_timer),
        cmocka_unit_test(a_gap_of_over_five_seconds_resets_the_watch),
        cmocka_unit_test(reachability_is_assumed_ten_seconds_after_the_last_failure),
        cmocka_unit_test(without_tls_any_held_connection_is_proof),
    };
    return cmocka_run_group_tests_name("reached", tests, NULL, NULL);
}
