/* When a restore may be advised. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "usher/member/restore/rules/advice_decision.h"

static void advice_waits_for_an_election(void **state)
{
    static const struct set_record record = {.state = RECORD_CLUSTER};
    static const struct {
        int64_t outage_ms, election_ms;
        bool is_due;
    } rows[] = {
        {14999, 0, false}, {15000, 0, true}, {14999, 100, false}, {104999, 10000, false}, {105000, 10000, true}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (restore_advice_is_due(&record, rows[i].outage_ms, rows[i].election_ms) != rows[i].is_due)
            fail_msg("row %zu", i);
}

/* The rows are consecutive queries. */
static void advice_waits_for_a_missing_report(void **state)
{
    static const struct {
        const char *name;
        int64_t at_ms;
        uint64_t cluster, applied_index;
        bool is_empty, waits;
    } rows[] = {
        {"another cluster's volume", 100000, 2, 0, false, false},
        {"an empty volume", 101000, 1, 0, true, false},
        {"a reported volume", 102000, 1, 7, false, false},
        {"not reported yet", 103000, 1, 0, false, true},
        {"still not reported", 117999, 1, 0, false, true},
        {"never reported", 118000, 1, 0, false, false},
        {"the next query does not begin a new wait", 138000, 1, 0, false, false},
        {"a later outage does", 158001, 1, 0, false, true},
    };
    static struct volume_report volume;
    struct report_wait wait = {0};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        volume.cluster.value = rows[i].cluster;
        volume.is_empty = rows[i].is_empty;
        volume.data.applied_index = rows[i].applied_index;
        if (restore_advice_awaits_report(&wait, &volume, 1, (struct cluster_id){1}, rows[i].at_ms) != rows[i].waits)
            fail_msg("%s", rows[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(advice_waits_for_an_election),
        cmocka_unit_test(advice_waits_for_a_missing_report),
    };

    return cmocka_run_group_tests_name("advice_decision", tests, NULL, NULL);
}
