/* When the local etcd counts as hung. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "member/tasks/rules/hang_decision.h"

enum { STEP_MS = 1000, LIMIT_MS = 3 * STEP_MS };

/* One letter for each observation. r: responds. s: silent. u: not asked. c: closed port. f: responds, but must not run.
 * n: no process. S: silent, and has served before the sidecar started. e: an error. t: the connection attempt times
 * out. w: silent, and the database has changed. x: silent, and the database is not visible. A digit begins another
 * process. */
static struct hang_facts facts_of(char letter, uint64_t process)
{
    return (struct hang_facts){
        .process = letter == 'n' ? 0 : process,
        .port_accepts = strchr("cn", letter) != NULL ? TRI_NO
                        : letter == 't'              ? TRI_UNKNOWN
                                                     : TRI_YES,
        .has_responded = letter == 'r' || letter == 'f',
        .has_timed_out = strchr("sStwx", letter) != NULL ? TRI_YES
                         : letter == 'e'                 ? TRI_NO
                                                         : TRI_UNKNOWN,
        .must_not_run = letter == 'f',
        .has_served = letter == 'S',
    };
}

/* Returns the position of the first observation that ends etcd, or -1. */
static int killed_at(const char *observations)
{
    struct hang_watch watch = {.process = 1};
    uint64_t process = 1, database_stamp = 1;

    for (int i = 0; observations[i] != '\0'; i++) {
        struct hang_facts facts = facts_of(observations[i], process);
        facts.now_ms = (int64_t)i * STEP_MS;
        database_stamp += observations[i] == 'w';
        facts.database_stamp = facts.has_timed_out == TRI_YES && observations[i] != 'x' ? database_stamp : 0;
        if (observations[i] >= '2' && observations[i] <= '9')
            process++;
        else if (hang_watch_add(&watch, &facts, LIMIT_MS))
            return i;
    }
    return -1;
}

static void each_history_gives_its_result(void **state)
{
    static const struct {
        const char *name, *observations;
        int killed_at;
    } rows[] = {
        {"healthy", "rrrrrr", -1},
        {"frozen", "rssss", 4},
        {"frozen before the sidecar started", "SSSS", 3},
        {"only a request confirms the silence", "rsuuus", 5},
        {"no request has failed", "ruuuuu", -1},
        {"one response restarts the time", "rsssrsss", -1},
        {"it waits for a quorum since its start", "ssssss", -1},
        {"so does its successor", "rss2sssss", -1},
        {"the response was the predecessor's", "r2rsssss", -1},
        {"the successor has responded too", "r2rrssss", 7},
        {"it listens at another address", "cccccc", -1},
        {"its port has closed", "rscccc", -1},
        {"its address drops packets", "rttttt", -1},
        {"every handshake fails", "reeeee", -1},
        {"one error restarts the time", "rsssesss", -1},
        {"it writes for its connected clients", "rsswsswssw", -1},
        {"the agent cannot see its database", "rxxxxxxxx", -1},
        {"it stops writing", "rswssss", 6},
        {"it is frozen until its backlog is full", "rsstt", 4},
        {"each start has its own time", "SSS2SSS3SSS", -1},
        {"it listens after a slow start", "cccuuuu", -1},
        {"nothing runs", "rnnnnn", -1},
        {"it ignores the request to stop", "rffff", 4},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (killed_at(rows[i].observations) != rows[i].killed_at)
            fail_msg("%s: killed at %d", rows[i].name, killed_at(rows[i].observations));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_history_gives_its_result)};
    return cmocka_run_group_tests_name("hang_decision", tests, NULL, NULL);
}
