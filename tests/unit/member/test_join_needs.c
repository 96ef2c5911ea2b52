/* Which facts the join's rules ask for, and in which order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "join_bench.h"
#include "member/join/rules/join_needs.h"

static struct bench *bench;

static int set_up(void **state)
{
    (void)state;
    bench = bench_new();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(bench);
    return 0;
}

/* No read changes a fact here. The list omits the two facts that are always read, and ends with JOIN_FACT_NONE. */
static void assert_needs_from(enum join_fact last, const enum join_fact *expected)
{
    do {
        last = join_next_need(&bench->facts, last).fact;
        if (last != JOIN_FACT_VERSIONS && last != JOIN_FACT_TIMES)
            assert_int_equal(last, *expected++);
    } while (last != JOIN_FACT_NONE);
}

#define ASSERT_NEEDS(...) assert_needs_from(JOIN_FACT_NONE, (const enum join_fact[]){__VA_ARGS__, JOIN_FACT_NONE})

static void an_add_needs_every_check_before_it(void **state)
{
    (void)state;
    ASSERT_NEEDS(JOIN_FACT_QUOTA, JOIN_FACT_REACHABILITY, JOIN_FACT_URL_LISTENER, JOIN_FACT_V2_KEYS, JOIN_FACT_TRIAL,
                 JOIN_FACT_PROXY);
    bench->facts.quota_bytes = INT64_C(1) << 31;
    ASSERT_NEEDS(JOIN_FACT_REACHABILITY, JOIN_FACT_URL_LISTENER, JOIN_FACT_V2_KEYS, JOIN_FACT_TRIAL, JOIN_FACT_PROXY);
}

static void an_objection_ends_the_checks(void **state)
{
    struct join_need need;

    (void)state;
    bench->facts.reachability.is_asked = true;
    bench->facts.reachability.ours[0] = REACH_NO_NAME;
    need = join_next_need(&bench->facts, JOIN_FACT_REACHABILITY);
    assert_int_equal(need.fact, JOIN_FACT_NONE);
    assert_int_equal(need.decision.reason, REASON_OWN_URL_UNKNOWN);
}

static void a_restart_needs_only_our_connectivity_and_the_log(void **state)
{
    (void)state;
    bench_with_data(bench);
    bench_listed(bench);
    bench->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
    ASSERT_NEEDS(JOIN_FACT_OUR_CONNECTIVITY, JOIN_FACT_LOG);
    bench->facts.log = WAL_COMPAT_ALL;
    ASSERT_NEEDS(JOIN_FACT_OUR_CONNECTIVITY);
}

static void a_bootstrap_needs_the_other_agents(void **state)
{
    (void)state;
    bench_unreachable(bench);
    ASSERT_NEEDS(JOIN_FACT_OTHER_AGENTS);
    bench->facts.has_plan = true;
    ASSERT_NEEDS(JOIN_FACT_OTHER_AGENTS, JOIN_FACT_PLAN);
    bench->facts.settings.restores = true;
    ASSERT_NEEDS(JOIN_FACT_OTHER_AGENTS, JOIN_FACT_SNAPSHOT);
}

static void a_wait_for_the_recorded_cluster_asks_no_agent(void **state)
{
    (void)state;
    bench_unreachable(bench);
    bench_recorded(bench);
    ASSERT_NEEDS(JOIN_FACT_CANDIDACY);
    bench->facts.has_api = true;
    ASSERT_NEEDS(JOIN_FACT_STATEFUL_SET, JOIN_FACT_CANDIDACY);
}

static void an_empty_volume_needs_a_local_list_without_a_quorum(void **state)
{
    (void)state;
    bench_no_quorum(bench);
    assert_int_equal(join_next_need(&bench->facts, JOIN_FACT_NONE).fact, JOIN_FACT_LOCAL_LIST);
    bench_with_data(bench);
    assert_int_equal(join_next_need(&bench->facts, JOIN_FACT_NONE).fact, JOIN_FACT_VERSIONS);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    static const struct CMUnitTest tests[] = {
        TEST(an_add_needs_every_check_before_it),
        TEST(an_objection_ends_the_checks),
        TEST(a_restart_needs_only_our_connectivity_and_the_log),
        TEST(a_bootstrap_needs_the_other_agents),
        TEST(a_wait_for_the_recorded_cluster_asks_no_agent),
        TEST(an_empty_volume_needs_a_local_list_without_a_quorum),
    };
    return cmocka_run_group_tests_name("join_needs", tests, NULL, NULL);
}
