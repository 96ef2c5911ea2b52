/* Do the others reach a member at its peer URL? A row a case: what each of the other voters shows, read by read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/reached.h"

enum { OURS = 0xa0, STEP_MS = 100 };

/* One read: a letter a voter: u up, d down, ? not to be asked. */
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
    int64_t for_ms; /* the same read again and again */
    enum tri verdict;
} rows[] = {
    {"alone: there is nobody else", "", false, 0, TRI_YES},
    {"one read shows nothing: our own dial sets the gauge, too", "uu", false, 0, TRI_UNKNOWN},
    {"both reach us", "uu", false, 300, TRI_YES},
    {"one of two is enough: with us a quorum", "ud", false, 300, TRI_YES},
    {"the other one is down", "u?", false, 300, TRI_YES},
    {"nobody reaches us", "dd", false, 60000, TRI_NO},
    {"one says no, the other cannot be asked", "d?", false, 60000, TRI_NO},
    {"of four others two have to", "uddd", false, 60000, TRI_NO},
    {"of four others two do", "uudd", false, 300, TRI_YES},
    {"an address that keeps silent: a dial hangs for up to two seconds", "uu", true, 2000, TRI_UNKNOWN},
    {"and then it would have failed", "uu", true, 2500, TRI_YES},
    {"nobody can be asked: not at once", "??", false, 9000, TRI_UNKNOWN},
    {"nobody can be asked: not for ever", "??", false, 10000, TRI_YES},
};

static void each_row_is_judged(void **state)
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

/* As measured: up when we have dialled them, down with their own dial, a tenth of a second later. */
static void a_gauge_that_falls_begins_anew(void **state)
{
    struct reached_watch watch = {0};

    (void)state;
    assert_int_equal(read_once(&watch, "uu", false, 1000), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "dd", false, 1200), TRI_NO);
    assert_int_equal(read_once(&watch, "uu", false, 1400), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "uu", false, 1600), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "uu", false, 1700), TRI_YES);
}

static void reads_far_apart_and_other_members_begin_anew(void **state)
{
    struct reached_watch watch = {0};

    (void)state;
    assert_int_equal(read_once(&watch, "uu", false, 1000), TRI_UNKNOWN);
    assert_int_equal(read_once(&watch, "uu", false, 1000 + REACHED_GAP_MS + 1), TRI_UNKNOWN);
    watch.target.value = OURS + 1;
    assert_int_equal(read_once(&watch, "uu", false, 1000 + REACHED_GAP_MS + 500), TRI_UNKNOWN);
    assert_int_equal(reached_judge(&watch, &(struct reached_facts){0}), TRI_UNKNOWN);
}

/* What one voter shows for so long, beside a member whose address may swallow a dial. */
static const struct {
    const char *name;
    struct reached_voter voter;
    bool is_plain;
    int64_t for_ms;
    enum tri verdict;
} seen[] = {
    {"its connection was there the last time, too", {.held_ms = 50}, true, 0, TRI_YES},
    {"it has just come: a stranger's port may have been its own", {.held_ms = 0}, true, 0, TRI_UNKNOWN},
    {"with TLS it may still refuse our certificate", {.held_ms = 50}, false, 0, TRI_UNKNOWN},
    {"no handshake takes so long", {.held_ms = 250}, false, 0, TRI_YES},
    {"but for one with a member far away", {.held_ms = 250, .response_ms = 200}, false, 0, TRI_UNKNOWN},
    {"nor that", {.held_ms = 450, .response_ms = 200}, false, 0, TRI_YES},
    {"beside us no dial hangs", {.is_here = true}, true, 300, TRI_YES},
    {"far away an election timeout is longer, and a dial with it", {.response_ms = 200}, true, 3400, TRI_UNKNOWN},
    {"until it is over", {.response_ms = 200}, true, 3500, TRI_YES},
};

static void a_connection_of_its_own_needs_no_time(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof seen / sizeof seen[0]; i++) {
        struct reached_facts facts = {
            .target = {OURS}, .may_hang = true, .is_plain = seen[i].is_plain, .voter_count = 1};
        struct reached_watch watch = {0};
        enum tri verdict = TRI_UNKNOWN;
        facts.voters[0] = seen[i].voter;
        facts.voters[0].id.value = 1;
        facts.voters[0].is_up = TRI_YES;
        for (facts.now_ms = 5000; facts.now_ms <= 5000 + seen[i].for_ms; facts.now_ms += STEP_MS)
            verdict = reached_judge(&watch, &facts);
        if (verdict != seen[i].verdict)
            fail_msg("%s: %d", seen[i].name, (int)verdict);
        facts.voters[0].is_up = TRI_NO; /* whatever it holds: its own word counts */
        assert_int_equal(reached_judge(&watch, &facts), TRI_NO);
    }
}

/* The first answer came over a new connection, and took two ways. */
static void the_shortest_way_counts(void **state)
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
        cmocka_unit_test(each_row_is_judged),
        cmocka_unit_test(a_gauge_that_falls_begins_anew),
        cmocka_unit_test(reads_far_apart_and_other_members_begin_anew),
        cmocka_unit_test(a_connection_of_its_own_needs_no_time),
        cmocka_unit_test(the_shortest_way_counts),
        cmocka_unit_test(each_voter_has_its_own_timer),
        cmocka_unit_test(a_gap_of_over_five_seconds_resets_the_watch),
        cmocka_unit_test(reachability_is_assumed_ten_seconds_after_the_last_failure),
        cmocka_unit_test(without_tls_any_held_connection_is_proof),
    };
    return cmocka_run_group_tests_name("reached", tests, NULL, NULL);
}
