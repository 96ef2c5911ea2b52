/* Damaged data is treated like a lost volume, but only if the damage is proven and the other members have a quorum. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "usher/member/join/rules/join_decision.h"

static void unchanged(struct bench *bench) { (void)bench; }
static void etcd_runs(struct bench *bench) { bench->facts.etcd_runs_here = TRI_YES; }
static void lock_unknown(struct bench *bench) { bench->facts.etcd_runs_here = TRI_UNKNOWN; }
static void no_quorum(struct bench *bench) { bench_no_quorum(bench); }
static void not_listed(struct bench *bench) { bench->view.list.count--; }
static void other_cluster(struct bench *bench) { bench->view.cluster.value = BENCH_OTHER_CLUSTER; }
static void copy_responds(struct bench *bench) { bench_endpoint(bench, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING); }
static void policy_refuses(struct bench *bench) { bench->facts.settings.lost_data = DATA_POLICY_REFUSE; }
static void newest_of_all(struct bench *bench)
{
    bench->facts.database.applied_index = 9;
    bench->view.endpoints[0].raft_index = 8;
}
static void no_free_space(struct bench *bench)
{
    bench->facts.free_bytes = 10;
    bench->view.endpoints[0].db_size_bytes = 1000;
}
static void wal_has_v2_entries(struct bench *bench)
{
    bench->facts.log = WAL_COMPAT_UP_TO_3_5;
    bench_set(bench->facts.etcd_version, VERSION_BYTES, "3.6.17");
}
static void permitted(struct bench *bench)
{
    policy_refuses(bench);
    permit_list_parse(&bench->facts.file_permits, "archive=a0", PERMIT_FROM_FILE);
}
static void permitted_for_another(struct bench *bench)
{
    policy_refuses(bench);
    permit_list_parse(&bench->facts.file_permits, "archive=a1", PERMIT_FROM_FILE);
}
static void permitted_without_quorum(struct bench *bench)
{
    permitted(bench);
    no_quorum(bench);
}

static void each_row_gives_its_decision(void **state)
{
    static const struct {
        const char *name;
        void (*arrange)(struct bench *bench);
        enum data_health health;
        enum join_action action;
        enum reason reason;
    } rows[] = {
        {"damaged, and the other members have a quorum", unchanged, DATA_DAMAGED, JOIN_ARCHIVE, REASON_ARCHIVE_DAMAGED},
        {"intact, and the other members were restored from a backup", newest_of_all, DATA_INTACT, JOIN_REFUSE,
         REASON_CLUSTER_IS_OLDER},
        {"etcd is running on the data", etcd_runs, DATA_DAMAGED, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"unknown whether etcd is running", lock_unknown, DATA_DAMAGED, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"the other members have no quorum", no_quorum, DATA_DAMAGED, JOIN_WAIT, REASON_DATA_DAMAGED_WAIT},
        {"not in the member list", not_listed, DATA_DAMAGED, JOIN_WAIT, REASON_DATA_DAMAGED_WAIT},
        {"the member list is of another cluster", other_cluster, DATA_DAMAGED, JOIN_WAIT, REASON_DATA_DAMAGED_WAIT},
        {"a copy of the data runs as this member", copy_responds, DATA_DAMAGED, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"the lost-data policy is to refuse", policy_refuses, DATA_DAMAGED, JOIN_REFUSE, REASON_DATA_DAMAGED},
        {"no free space for an archive", no_free_space, DATA_DAMAGED, JOIN_REFUSE, REASON_NO_SPACE_TO_ARCHIVE},
        {"intact data is never archived automatically", unchanged, DATA_INTACT, JOIN_REFUSE, REASON_ETCD_NOT_UP},
        {"intact, and there is no quorum", no_quorum, DATA_INTACT, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"intact, but this etcd cannot replay the WAL", wal_has_v2_entries, DATA_INTACT, JOIN_REFUSE, REASON_LOG_OF_V2},
        {"the data was not checked", unchanged, DATA_HEALTH_UNKNOWN, JOIN_UNKNOWN, REASON_UNKNOWN},
        {"a permit names this member", permitted, DATA_INTACT, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT},
        {"a permit names another member", permitted_for_another, DATA_INTACT, JOIN_REFUSE, REASON_ETCD_NOT_UP},
        {"a permit does not override the quorum check", permitted_without_quorum, DATA_DAMAGED, JOIN_WAIT,
         REASON_DATA_DAMAGED_WAIT},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        bench_with_data(bench);
        bench_listed(bench);
        rows[i].arrange(bench);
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
    static const struct CMUnitTest tests[] = {cmocka_unit_test(each_row_gives_its_decision)};
    return cmocka_run_group_tests_name("damage_decision", tests, NULL, NULL);
}
