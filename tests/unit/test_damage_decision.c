/* Damaged data is a lost volume that is still there: once it is shown, and while the others can spare it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "usher/core/join/join_decision.h"

static void nothing(struct bench *bench) { (void)bench; }
static void etcd_runs(struct bench *bench) { bench->facts.etcd_runs_here = TRI_YES; }
static void lock_unknown(struct bench *bench) { bench->facts.etcd_runs_here = TRI_UNKNOWN; }
static void others_gone(struct bench *bench) { bench_no_quorum(bench); }
static void not_listed(struct bench *bench) { bench->view.list.count--; }
static void other_cluster(struct bench *bench) { bench->view.cluster.value = BENCH_OTHER_CLUSTER; }
static void copy_lives(struct bench *bench) { bench_endpoint(bench, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING); }
static void asks_a_person(struct bench *bench) { bench->facts.settings.lost_data = DATA_POLICY_REFUSE; }
static void newest_of_all(struct bench *bench)
{
    bench->facts.database.applied_index = 9;
    bench->view.endpoints[0].raft_index = 8;
}
static void no_room(struct bench *bench)
{
    bench->facts.free_bytes = 10;
    bench->view.endpoints[0].db_size_bytes = 1000;
}
static void log_of_v2(struct bench *bench)
{
    bench->facts.log = WAL_COMPAT_UP_TO_3_5;
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.6.17");
}
static void permitted(struct bench *bench)
{
    asks_a_person(bench);
    permit_list_parse(&bench->facts.file_permits, "archive=a0", PERMIT_FROM_FILE);
}
static void permitted_for_another(struct bench *bench)
{
    asks_a_person(bench);
    permit_list_parse(&bench->facts.file_permits, "archive=a1", PERMIT_FROM_FILE);
}
static void permitted_without_quorum(struct bench *bench)
{
    permitted(bench);
    others_gone(bench);
}

static void each_case(void **state)
{
    static const struct {
        const char *name;
        void (*bend)(struct bench *bench);
        enum data_health health;
        enum join_action action;
        enum reason reason;
    } rows[] = {
        {"damaged, two others have it all", nothing, DATA_DAMAGED, JOIN_ARCHIVE, REASON_ARCHIVE_DAMAGED},
        {"sound, and the others came back from a backup", newest_of_all, DATA_INTACT, JOIN_REFUSE,
         REASON_CLUSTER_IS_OLDER},
        {"an etcd runs on it", etcd_runs, DATA_DAMAGED, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"whether one runs is not known", lock_unknown, DATA_DAMAGED, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"the others are no quorum", others_gone, DATA_DAMAGED, JOIN_WAIT, REASON_DATA_DAMAGED_WAIT},
        {"not in the list", not_listed, DATA_DAMAGED, JOIN_WAIT, REASON_DATA_DAMAGED_WAIT},
        {"another cluster's list", other_cluster, DATA_DAMAGED, JOIN_WAIT, REASON_DATA_DAMAGED_WAIT},
        {"a copy is the member", copy_lives, DATA_DAMAGED, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"a person is to be asked", asks_a_person, DATA_DAMAGED, JOIN_REFUSE, REASON_DATA_DAMAGED},
        {"no room beside it", no_room, DATA_DAMAGED, JOIN_REFUSE, REASON_NO_SPACE_TO_ARCHIVE},
        {"whole data is never moved by itself", nothing, DATA_INTACT, JOIN_REFUSE, REASON_ETCD_NOT_UP},
        {"whole, and nobody else is there", others_gone, DATA_INTACT, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"intact, but this etcd cannot replay its log", log_of_v2, DATA_INTACT, JOIN_REFUSE, REASON_LOG_OF_V2},
        {"not read", nothing, DATA_HEALTH_UNKNOWN, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"a person says so", permitted, DATA_INTACT, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {"a person named another", permitted_for_another, DATA_INTACT, JOIN_REFUSE, REASON_ETCD_NOT_UP},
        {"no permit outweighs the quorum", permitted_without_quorum, DATA_DAMAGED, JOIN_WAIT, REASON_DATA_DAMAGED_WAIT},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        bench_with_data(bench);
        bench_listed(bench);
        rows[i].bend(bench);
        decision = damage_decide(&bench->facts, rows[i].health);
        if (decision.action != rows[i].action || decision.reason != rows[i].reason)
            fail_msg("%s: %s, %s", rows[i].name, join_action_name(decision.action), reason_name(decision.reason));
        if (decision.reason == REASON_DATA_DAMAGED || decision.reason == REASON_ETCD_NOT_UP)
            assert_true(decision.would_help.kind == PERMIT_ARCHIVE && decision.would_help.id == BENCH_OURS);
        free(bench);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_case)};
    return cmocka_run_group_tests_name("damage_decision", tests, NULL, NULL);
}
