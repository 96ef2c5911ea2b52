/* Tests the verdict on one voter's dials to one member, from two reads of its metrics. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "usher/cluster/peer_dials.h"

enum { FROM = 1, VOTER = 0xa1, TARGET = 0xa2 };

static struct voter_links earlier, later;

static void read_at(struct voter_links *links, int64_t at_ms, uint64_t samples, double total_s)
{
    *links = (struct voter_links){.was_read = true, .at_ms = at_ms, .members[FROM] = {VOTER}};
    links->of[FROM] = (struct peer_links){.is_known = true, .count = 1, .connected = {{TARGET}}};
    links->of[FROM].round_trips.count = samples > 0 ? 2 : 1;
    links->of[FROM].round_trips.of[0] = (struct round_trip){.to = {0xa0}, .samples = 7, .total_s = 1};
    links->of[FROM].round_trips.of[1] = (struct round_trip){.to = {TARGET}, .samples = samples, .total_s = total_s};
}

static enum peer_dial verdict(void) { return peer_dials_judge(&earlier, &later, FROM, (struct member_id){TARGET}); }

static void the_probes_decide_while_the_gauge_is_set(void **state)
{
    static const struct {
        const char *name;
        uint64_t samples_before, samples;
        double total_before_s, total_s;
        int64_t gap_ms;
        enum peer_dial dial;
    } rows[] = {
        {"a probe has succeeded", 4, 6, 0.5, 0.6, DIALS_GAP_MIN_MS, DIAL_WORKS},
        {"a working URL is sampled only every 30 s", 4, 4, 0.5, 0.5, DIALS_GAP_MAX_MS, DIAL_WORKS},
        {"only zeros were recorded", 4, 6, 0.5, 0.5, DIALS_GAP_MIN_MS, DIAL_FAILS},
        {"the first samples are zeros", 0, 2, 0, 0, DIALS_GAP_MIN_MS, DIAL_FAILS},
        {"the first samples are not", 0, 1, 0, 0.001, DIALS_GAP_MIN_MS, DIAL_WORKS},
        {"nothing was recorded yet", 0, 0, 0, 0, DIALS_GAP_MIN_MS, DIAL_PENDING},
        {"too early for a sample", 4, 4, 0.5, 0.5, DIALS_GAP_MIN_MS - 1, DIAL_PENDING},
        {"the earlier read is too old", 4, 6, 0.5, 0.6, DIALS_GAP_MAX_MS + 1, DIAL_PENDING},
        {"etcd has restarted", 4, 2, 0.5, 0.6, DIALS_GAP_MIN_MS, DIAL_PENDING},
        {"etcd has restarted, and has as many samples", 2, 2, 0.5, 0, DIALS_GAP_MIN_MS, DIAL_PENDING},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        read_at(&earlier, 1000, rows[i].samples_before, rows[i].total_before_s);
        read_at(&later, 1000 + rows[i].gap_ms, rows[i].samples, rows[i].total_s);
        if (verdict() != rows[i].dial)
            fail_msg("%s: verdict %d", rows[i].name, (int)verdict());
    }
}

static void a_missing_read_proves_nothing(void **state)
{
    (void)state;
    read_at(&later, DIALS_GAP_MIN_MS, 4, 0.5);
    earlier = (struct voter_links){0};
    assert_int_equal(verdict(), DIAL_PENDING);
    read_at(&earlier, 0, 4, 0.5);
    earlier.members[FROM].value = TARGET; /* the member list has changed */
    assert_int_equal(verdict(), DIAL_PENDING);
    read_at(&earlier, 0, 0, 0);
    earlier.of[FROM].is_known = false;
    assert_int_equal(verdict(), DIAL_PENDING);
    later.of[FROM].is_known = false;
    assert_int_equal(verdict(), DIAL_UNKNOWN);
}

static void a_lowered_gauge_needs_no_second_read(void **state)
{
    (void)state;
    earlier = (struct voter_links){0};
    read_at(&later, 0, 4, 0.5);
    later.of[FROM].count = 0;
    assert_int_equal(verdict(), DIAL_FAILS);
    assert_true(peer_dials_gap_is_over(&earlier, &later));
}

static void only_a_prober_that_succeeds_contradicts_a_lowered_gauge(void **state)
{
    (void)state;
    read_at(&earlier, 0, 4, 0.5);
    read_at(&later, DIALS_GAP_MIN_MS, 4, 0.5);
    later.of[FROM].count = 0;
    assert_int_equal(verdict(), DIAL_PROBED);
    later.at_ms--; /* too early for a failed probe to show */
    assert_int_equal(verdict(), DIAL_FAILS);
    read_at(&later, DIALS_GAP_MIN_MS, 6, 0.6); /* a prober that fails now records its last round-trip time */
    later.of[FROM].count = 0;
    assert_int_equal(verdict(), DIAL_FAILS);
    read_at(&earlier, 0, 0, 0);
    read_at(&later, DIALS_GAP_MIN_MS, 0, 0);
    later.of[FROM].count = 0;
    assert_int_equal(verdict(), DIAL_FAILS);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_probes_decide_while_the_gauge_is_set),
        cmocka_unit_test(a_missing_read_proves_nothing),
        cmocka_unit_test(a_lowered_gauge_needs_no_second_read),
        cmocka_unit_test(only_a_prober_that_succeeds_contradicts_a_lowered_gauge),
    };
    return cmocka_run_group_tests_name("peer_dials", tests, NULL, NULL);
}
