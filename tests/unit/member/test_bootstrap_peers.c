/* What the other agents' reports mean for a bootstrap. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"
#include "member/join/rules/bootstrap_peers.h"

static struct peer_agent agents[ENDPOINTS_MAX];

/* Three endpoints that refuse connections, and have no agents. */
static struct bench *without_agents(void)
{
    struct bench *bench = bench_new();

    bench_unreachable(bench);
    for (size_t i = 0; i < 3; i++)
        agents[i] = (struct peer_agent){.state = PEER_AGENT_ABSENT};
    return bench;
}

static void any_endpoint_can_show_that_etcd_responded(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        struct bench *bench = without_agents();
        assert_false(bootstrap_peers_etcd_responded(&bench->view));
        bench->view.endpoints[i].has_quorum = true;
        assert_true(bootstrap_peers_etcd_responded(&bench->view));
        free(bench);
    }
}

static void an_open_port_may_be_an_etcd_until_its_agent_reports_an_empty_volume(void **state)
{
    struct bench *bench = without_agents();

    (void)state;
    bench_no_quorum(bench);
    bootstrap_peers_trust_empty(&bench->view, agents);
    assert_int_equal(bench->view.live, LIVE_NO_QUORUM);
    agents[0].state = PEER_AGENT_EMPTY;
    bootstrap_peers_trust_empty(&bench->view, agents);
    assert_int_equal(bench->view.live, LIVE_UNREACHABLE);
    free(bench);
}

static void an_agent_that_would_also_bootstrap_is_a_rival(void **state)
{
    struct bench *bench = without_agents();
    struct join_settings *settings = &bench->facts.settings;

    (void)state;
    agents[2] = (struct peer_agent){
        .state = PEER_AGENT_NO_CLUSTER, .is_first_endpoint = TRI_YES, .name = "x", .slot = "y", .reader = "1"};
    assert_string_equal(bootstrap_peers_evaluate(&bench->facts, agents, NULL, NULL, 0).rival, "http://endpoint-3:2379");
    agents[2].reader[0] = '\0';
    settings->bootstrap = BOOTSTRAP_ONCE;
    settings->has_set_record = false;
    bench_set(settings->bootstrap_once_name, NAME_BYTES, "y");
    assert_string_equal(bootstrap_peers_evaluate(&bench->facts, agents, NULL, NULL, 0).rival, "http://endpoint-3:2379");
    bench_set(settings->bootstrap_once_name, NAME_BYTES, "z");
    assert_string_equal(bootstrap_peers_evaluate(&bench->facts, agents, NULL, NULL, 0).rival, "");
    free(bench);
}

static void assert_bootstrapper(const struct bench *bench, const struct peer_agent *reports, const char *first,
                                const char *expected)
{
    const char *const before_us[] = {first, "second"};

    assert_string_equal(bootstrap_peers_evaluate(&bench->facts, reports, NULL, before_us, 2).bootstrapper, expected);
}

static void the_first_earlier_endpoint_bootstraps_unless_once_names_another(void **state)
{
    struct bench *bench = without_agents();
    char too_long[URL_BYTES + 8] = "", truncated[URL_BYTES] = "";

    (void)state;
    bench_set(bench->view.endpoints[2].address, URL_BYTES, "a");
    bench_set(agents[2].name, NAME_BYTES, "other");
    bench_set(bench->facts.settings.bootstrap_once_name, NAME_BYTES, "pod-0");
    assert_bootstrapper(bench, agents, "a", "a");
    bench->facts.settings.bootstrap = BOOTSTRAP_ONCE;
    assert_bootstrapper(bench, agents, "a", "second");
    assert_bootstrapper(bench, NULL, "a", "a");
    memset(too_long, 'x', sizeof too_long - 1);
    memset(truncated, 'x', sizeof truncated - 1);
    assert_bootstrapper(bench, agents, too_long, truncated);
    free(bench);
}

static void every_pod_with_an_older_volume_must_report(void **state)
{
    const struct older_volumes older = {2, {1, 2}};
    struct bench *bench = without_agents();
    int64_t ordinal = -1;

    (void)state;
    bench_set(bench->facts.set.name, NAME_BYTES, "pod");
    assert_true(bootstrap_peers_older_volume_unreported(&bench->facts, agents, &older, &ordinal));
    assert_int_equal(ordinal, 1);
    agents[0] = (struct peer_agent){.state = PEER_AGENT_NO_CLUSTER, .slot = "pod-1"};
    assert_true(bootstrap_peers_older_volume_unreported(&bench->facts, agents, &older, &ordinal));
    assert_int_equal(ordinal, 2);
    agents[2] = (struct peer_agent){.state = PEER_AGENT_EMPTY, .slot = "pod-2"};
    assert_false(bootstrap_peers_older_volume_unreported(&bench->facts, agents, &older, &ordinal));
    free(bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_endpoint_can_show_that_etcd_responded),
        cmocka_unit_test(an_open_port_may_be_an_etcd_until_its_agent_reports_an_empty_volume),
        cmocka_unit_test(an_agent_that_would_also_bootstrap_is_a_rival),
        cmocka_unit_test(the_first_earlier_endpoint_bootstraps_unless_once_names_another),
        cmocka_unit_test(every_pod_with_an_older_volume_must_report),
    };

    return cmocka_run_group_tests_name("bootstrap_peers", tests, NULL, NULL);
}
