/* Tests that the members' etcd versions are cached between polls, and that a member with an unknown version is queried.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "log_bench.h"
#include "scratch.h"
#include "usher/member/join/observe.h"

static struct fake_world fake;
static struct usher usher;

/* The version of each member, by index. NULL = it does not respond. */
static const char *runs[3];

static void statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out, bool *known)
{
    (void)self;
    (void)deadline;
    fake.status_calls++;
    for (size_t i = 0; i < count; i++) {
        size_t at = (size_t)(addresses[i][strlen("http://")] - '0');
        known[i] = runs[at] != NULL;
        out[i] = (struct etcd_status){.cluster = fake.view.cluster, .member = fake.view.list.members[at].id};
        snprintf(out[i].version, VERSION_BYTES, "%s", known[i] ? runs[at] : "");
    }
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.members.read_statuses = statuses;
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    usher.facts.wal.state = WAL_NONE;
    snprintf(usher.facts.etcd_version, VERSION_BYTES, "3.6.17");
    runs[0] = runs[1] = runs[2] = NULL;
    return 0;
}

/* Simulates one poll in which the first `answers` members respond and report `version`. */
static void simulate_poll(size_t answers, const char *version)
{
    usher.view = fake.view;
    usher.view.endpoint_count = answers;
    for (size_t i = 0; i < answers; i++)
        snprintf(usher.view.endpoints[i].version, VERSION_BYTES, "%s", version);
    observe_member_versions(&usher);
}

static const char *known(size_t member) { return usher.view.list.members[member].version; }

static void versions_are_cached_between_polls(void **state)
{
    (void)state;
    simulate_poll(3, "3.4.23");
    simulate_poll(1, "3.5.36");
    assert_string_equal(known(0), "3.5.36");
    assert_string_equal(known(2), "3.4.23");
    assert_int_equal(fake.status_calls, 0);
}

/* The member list arrived before the status, so the endpoint has an ID but no version. */
static void a_member_that_responded_without_a_version_is_queried(void **state)
{
    (void)state;
    runs[1] = "3.4.23";
    simulate_poll(2, "");
    assert_int_equal(fake.status_calls, 1);
    assert_string_equal(known(1), "3.4.23");
    assert_string_equal(known(0), "");
    assert_true(usher.view.list.members[0].was_asked_version);
}

static size_t cluster_version_addresses;

static void cluster_version(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                            char out[VERSION_BYTES])
{
    (void)self, (void)addresses, (void)deadline;
    cluster_version_addresses = count;
    snprintf(out, VERSION_BYTES, "3.4");
}

static void the_cluster_version_is_read_if_a_members_version_is_unknown(void **state)
{
    (void)state;
    fake.world.etcd.read_cluster_version = cluster_version;
    simulate_poll(3, "3.5.36");
    assert_int_equal(cluster_version_addresses, 0);
    assert_string_equal(usher.view.version, "");
    memset(&usher.observed.versions, 0, sizeof usher.observed.versions);
    simulate_poll(2, "3.5.36");
    assert_int_equal(cluster_version_addresses, 2);
    assert_string_equal(usher.view.version, "3.4");
}

static void an_unresponsive_member_keeps_its_last_version(void **state)
{
    (void)state;
    simulate_poll(3, "3.4.23");
    fake.jumped_ms += 3 * VERSIONS_CACHED_MS;
    simulate_poll(1, "3.5.36");
    assert_int_equal(fake.status_calls, 1);
    assert_string_equal(known(1), "3.4.23");
    simulate_poll(1, "3.5.36");
    assert_int_equal(fake.status_calls, 1); /* not in every iteration */
    runs[1] = "3.5.36";
    fake.jumped_ms += VERSIONS_CACHED_MS;
    simulate_poll(1, "3.5.36");
    assert_string_equal(known(1), "3.5.36");
}

/* The member is too slow for the poll but is running, so it must not be replaced. */
static void a_member_that_responds_to_the_version_query_is_added_to_the_endpoints(void **state)
{
    (void)state;
    runs[2] = "3.6.17";
    simulate_poll(1, "3.6.17");
    assert_non_null(cluster_view_find_endpoint(&usher.view, usher.view.cluster, fake.view.list.members[2].id));
    assert_null(cluster_view_find_endpoint(&usher.view, usher.view.cluster, fake.view.list.members[1].id));
    simulate_poll(1, "3.6.17");
    assert_non_null(cluster_view_find_endpoint(&usher.view, usher.view.cluster, fake.view.list.members[2].id));
    assert_int_equal(fake.status_calls, 1);
}

static void the_first_member_may_be_the_slow_one(void **state)
{
    (void)state;
    runs[0] = "3.5.9";
    simulate_poll(0, "");
    assert_string_equal(known(0), "3.5.9");
    assert_int_equal(usher.view.endpoint_count, 1);
    assert_int_equal(usher.view.endpoints[0].member.value, 1);
}

/* If clusters disagree, the weight of a response depends on whether --endpoints lists its address. */
static void an_added_endpoint_is_marked_as_given_or_remembered(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        runs[2] = "3.5.9";
        fake.view.endpoints[0].is_remembered = i == 1;
        snprintf(fake.view.endpoints[0].address, URL_BYTES,
                 "http://2"); /* an address at which the first member responds too */
        fake.jumped_ms += 60 * 1000;
        simulate_poll(1, "3.5.9");
        assert_int_equal(usher.view.endpoint_count, 2);
        assert_int_equal(usher.view.endpoints[1].member.value, 3);
        assert_int_equal(usher.view.endpoints[1].is_remembered, i == 1);
        assert_string_equal(usher.view.endpoints[1].address, "http://2");
        assert_string_equal(usher.view.endpoints[1].version, "3.5.9");
        assert_int_equal(usher.view.endpoints[1].db_size_bytes, -1);
    }
    snprintf(fake.view.endpoints[0].address, URL_BYTES, "http://0");
    fake.view.endpoints[0].is_remembered = false;
    fake.jumped_ms += 60 * 1000;
    simulate_poll(1, "3.5.9");
    assert_true(usher.view.endpoints[1].is_remembered); /* the given address is another member's */
    runs[2] = NULL;
    fake.jumped_ms += 60 * 1000;
    simulate_poll(1, "3.5.9");
    assert_int_equal(usher.view.endpoint_count, 1); /* it does not answer any more */
}

/* Only 3.6 and newer report a downgrade, so the status of an older member does not clear it. */
static void a_downgrade_is_remembered_while_it_is_enabled(void **state)
{
    (void)state;
    snprintf(fake.view.endpoints[0].downgrade_to, VERSION_BYTES, "3.5");
    simulate_poll(1, "3.6.1");
    assert_string_equal(usher.facts.downgrade_to, "3.5");
    fake.view.endpoints[0].downgrade_to[0] = '\0';
    simulate_poll(1, "3.5.9");
    assert_string_equal(usher.facts.downgrade_to, "3.5");
    simulate_poll(1, "3.6.1");
    assert_string_equal(usher.facts.downgrade_to, "");
    snprintf(fake.view.endpoints[0].downgrade_to, VERSION_BYTES, "3.5");
    simulate_poll(1, "3.6.1");
    fake.view.cluster.value = fake.view.endpoints[0].cluster.value = 9;
    simulate_poll(1, "3.5.9");
    assert_string_equal(usher.facts.downgrade_to, ""); /* of another cluster */
}

static void an_unknown_version_is_logged_once(void **state)
{
    (void)state;
    log_bench_begin();
    simulate_poll(1, "3.6.1");
    assert_int_equal(log_bench_count("USHER_ETCD_VERSION"), 0);
    usher.facts.etcd_version[0] = '\0';
    simulate_poll(1, "3.6.1");
    simulate_poll(1, "3.6.1");
    assert_int_equal(log_bench_count("USHER_ETCD_VERSION"), 1);
    assert_true(log_bench_count("local etcd is unknown") == 1 && log_bench_count(" warn ") == 1);
    log_bench_end();
}

static void cached_versions_do_not_apply_to_another_cluster(void **state)
{
    (void)state;
    simulate_poll(3, "3.4.23");
    fake.view.cluster.value++;
    simulate_poll(0, "");
    assert_string_equal(known(0), "");
}

static void a_member_with_data_queries_no_versions(void **state)
{
    (void)state;
    usher.facts.wal.state = WAL_IDS;
    simulate_poll(1, "3.5.36");
    assert_int_equal(fake.status_calls, 0);
    assert_string_equal(known(0), "3.5.36");
    assert_false(usher.view.list.members[1].was_asked_version);
}

/* The launcher has queried the binary that will run. --etcd-version applies without a launcher. */
static void the_launchers_version_overrides_the_flag(void **state)
{
    static const struct {
        const char *given, *launcher, *version;
    } cases[] = {{"3.5.9", NULL, "3.5.9"},
                 {"3.5.9", "3.6.1", "3.6.1"},
                 {"3.5.9", "no version", "3.5.9"},
                 {"", "3.6.1", "3.6.1"},
                 {"", NULL, ""}};
    const char *path = scratch_path("%s/" ETCD_VERSION_FILE, fake.settings.plan_dir);

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        remove(path);
        if (cases[i].launcher != NULL)
            scratch_write(path, cases[i].launcher, strlen(cases[i].launcher));
        snprintf(fake.settings.etcd_version, VERSION_BYTES, "%s", cases[i].given);
        observe_etcd_version(&usher);
        assert_string_equal(usher.facts.etcd_version, cases[i].version);
    }
}

static void a_member_that_never_started_is_not_queried(void **state)
{
    (void)state;
    fake.view.list.members[2].client_urls.count = 0;
    simulate_poll(2, "3.5.9");
    assert_false(usher.view.list.members[2].was_asked_version);
}

static void the_cluster_version_comes_only_from_our_cluster(void **state)
{
    (void)state;
    fake.world.etcd.read_cluster_version = cluster_version;
    fake.view.endpoints[1].cluster.value = 0xbad;
    simulate_poll(2, "3.5.9");
    assert_int_equal(cluster_version_addresses, 1);
    snprintf(fake.view.version, VERSION_BYTES, "3.3"); /* stale */
    simulate_poll(0, "");
    assert_string_equal(usher.view.version, "");
}

static void without_a_quorum_only_a_local_list_gets_versions(void **state)
{
    (void)state;
    fake.view.live = LIVE_NO_QUORUM;
    simulate_poll(3, "3.5.9");
    assert_string_equal(known(0), "");
    usher.facts.has_own_list = true;
    simulate_poll(3, "3.5.9");
    assert_string_equal(known(0), "3.5.9");
}

static enum tri has_v2_keys(void *self, const char *const *addresses, size_t count, struct deadline deadline)
{
    (void)self, (void)deadline;
    assert_int_equal(count, 1);
    assert_string_equal(addresses[0], "http://2");
    return TRI_YES;
}

static void only_members_before_3_6_are_queried_for_v2_keys(void **state)
{
    struct member *members = usher.view.list.members;

    (void)state;
    fake.world.maintenance.has_v2_keys = has_v2_keys;
    usher.view = fake.view;
    snprintf(members[1].version, VERSION_BYTES, "3.6.0");
    snprintf(members[2].version, VERSION_BYTES, "3.5.9");
    observe_v2_keys(&usher);
    assert_int_equal(usher.facts.has_v2_keys, TRI_YES);
    usher.view.endpoint_count = members[2].client_urls.count = 0;
    observe_v2_keys(&usher);
    assert_int_equal(usher.facts.has_v2_keys, TRI_UNKNOWN);
}

static void an_empty_volume_has_no_wal_to_judge(void **state)
{
    (void)state;
    usher.facts.log = WAL_COMPAT_ALL;
    observe_log(&usher);
    assert_int_equal(usher.facts.log, WAL_COMPAT_UNKNOWN);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(versions_are_cached_between_polls),
        TEST(a_member_that_responded_without_a_version_is_queried),
        TEST(the_cluster_version_is_read_if_a_members_version_is_unknown),
        TEST(an_unresponsive_member_keeps_its_last_version),
        TEST(a_member_that_responds_to_the_version_query_is_added_to_the_endpoints),
        TEST(the_first_member_may_be_the_slow_one),
        TEST(an_added_endpoint_is_marked_as_given_or_remembered),
        TEST(an_unknown_version_is_logged_once),
        TEST(a_downgrade_is_remembered_while_it_is_enabled),
        TEST(cached_versions_do_not_apply_to_another_cluster),
        TEST(a_member_with_data_queries_no_versions),
        TEST(the_launchers_version_overrides_the_flag),
        TEST(a_member_that_never_started_is_not_queried),
        TEST(the_cluster_version_comes_only_from_our_cluster),
        TEST(without_a_quorum_only_a_local_list_gets_versions),
        TEST(only_members_before_3_6_are_queried_for_v2_keys),
        TEST(an_empty_volume_has_no_wal_to_judge),
    };
    return cmocka_run_group_tests_name("observe_version", tests, NULL, NULL);
}
