/* What members said of their etcd is known from look to look; who did not say it is asked. */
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
#include "usher/join/observe.h"

static struct fake_world fake;
static struct usher usher;

/* By index; NULL = it keeps silent. */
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
    fake.world.etcd.read_statuses = statuses;
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    usher.facts.wal.state = WAL_NONE;
    snprintf(usher.facts.etcd_version, VERSION_BYTES, "3.6.17");
    runs[0] = runs[1] = runs[2] = NULL;
    return 0;
}

/* One look: the endpoints of the first `answers` members are heard, and tell `version`. */
static void look(size_t answers, const char *version)
{
    usher.view = fake.view;
    usher.view.endpoint_count = answers;
    for (size_t i = 0; i < answers; i++)
        snprintf(usher.view.endpoints[i].version, VERSION_BYTES, "%s", version);
    observe_member_versions(&usher);
}

static const char *known(size_t member) { return usher.view.list.members[member].version; }

static void what_a_look_told_is_known_in_the_next(void **state)
{
    (void)state;
    look(3, "3.4.23");
    look(1, "3.5.36");
    assert_string_equal(known(0), "3.5.36");
    assert_string_equal(known(2), "3.4.23");
    assert_int_equal(fake.status_calls, 0);
}

/* The list came before the status: such an endpoint has a name, and no version. */
static void who_answered_without_its_version_is_asked(void **state)
{
    (void)state;
    runs[1] = "3.4.23";
    look(2, "");
    assert_int_equal(fake.status_calls, 1);
    assert_string_equal(known(1), "3.4.23");
    assert_string_equal(known(0), "");
    assert_true(usher.view.list.members[0].was_asked_version);
}

static size_t asked_for_the_cluster;

static void cluster_version(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                            char out[VERSION_BYTES])
{
    (void)self, (void)addresses, (void)deadline;
    asked_for_the_cluster = count;
    snprintf(out, VERSION_BYTES, "3.4");
}

static void the_cluster_is_asked_where_one_never_told(void **state)
{
    (void)state;
    fake.world.etcd.read_cluster_version = cluster_version;
    look(3, "3.5.36");
    assert_int_equal(asked_for_the_cluster, 0);
    assert_string_equal(usher.view.version, "");
    memset(&usher.observed.versions, 0, sizeof usher.observed.versions);
    look(2, "3.5.36");
    assert_int_equal(asked_for_the_cluster, 2);
    assert_string_equal(usher.view.version, "3.4");
}

static void who_falls_silent_runs_what_it_ran(void **state)
{
    (void)state;
    look(3, "3.4.23");
    fake.jumped_ms += 3 * VERSIONS_CACHED_MS;
    look(1, "3.5.36");
    assert_int_equal(fake.status_calls, 1);
    assert_string_equal(known(1), "3.4.23");
    look(1, "3.5.36");
    assert_int_equal(fake.status_calls, 1); /* not in each turn */
    runs[1] = "3.5.36";
    fake.jumped_ms += VERSIONS_CACHED_MS;
    look(1, "3.5.36");
    assert_string_equal(known(1), "3.5.36");
}

/* Too slow for the look, and alive: nobody may take its seat. */
static void who_answers_by_itself_is_in_the_view(void **state)
{
    (void)state;
    runs[2] = "3.6.17";
    look(1, "3.6.17");
    assert_non_null(cluster_view_find_endpoint(&usher.view, usher.view.cluster, fake.view.list.members[2].id));
    assert_null(cluster_view_find_endpoint(&usher.view, usher.view.cluster, fake.view.list.members[1].id));
    look(1, "3.6.17");
    assert_non_null(cluster_view_find_endpoint(&usher.view, usher.view.cluster, fake.view.list.members[2].id));
    assert_int_equal(fake.status_calls, 1);
}

static void the_first_of_the_list_may_be_the_slow_one(void **state)
{
    (void)state;
    runs[0] = "3.5.9";
    look(0, "");
    assert_string_equal(known(0), "3.5.9");
    assert_int_equal(usher.view.endpoint_count, 1);
    assert_int_equal(usher.view.endpoints[0].member.value, 1);
}

/* Whether --endpoints named it decides how much its word weighs where clusters disagree. */
static void as_given_or_as_remembered(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        runs[2] = "3.5.9";
        fake.view.endpoints[0].is_remembered = i == 1;
        snprintf(fake.view.endpoints[0].address, URL_BYTES,
                 "http://2"); /* a name behind which the first answers, too */
        fake.jumped_ms += 60 * 1000;
        look(1, "3.5.9");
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
    look(1, "3.5.9");
    assert_true(usher.view.endpoints[1].is_remembered); /* it is somebody else that was given */
    runs[2] = NULL;
    fake.jumped_ms += 60 * 1000;
    look(1, "3.5.9");
    assert_int_equal(usher.view.endpoint_count, 1); /* it does not answer any more */
}

/* 3.6 and newer tell it, and older ones cannot take it back. */
static void a_downgrade_is_known_while_it_is_on(void **state)
{
    (void)state;
    snprintf(fake.view.endpoints[0].downgrade_to, VERSION_BYTES, "3.5");
    look(1, "3.6.1");
    assert_string_equal(usher.facts.downgrade_to, "3.5");
    fake.view.endpoints[0].downgrade_to[0] = '\0';
    look(1, "3.5.9");
    assert_string_equal(usher.facts.downgrade_to, "3.5");
    look(1, "3.6.1");
    assert_string_equal(usher.facts.downgrade_to, "");
    snprintf(fake.view.endpoints[0].downgrade_to, VERSION_BYTES, "3.5");
    look(1, "3.6.1");
    fake.view.cluster.value = fake.view.endpoints[0].cluster.value = 9;
    look(1, "3.5.9");
    assert_string_equal(usher.facts.downgrade_to, ""); /* of another cluster */
}

static void an_unknown_version_is_told_once(void **state)
{
    (void)state;
    log_bench_begin();
    look(1, "3.6.1");
    assert_int_equal(log_bench_count("USHER_ETCD_VERSION"), 0);
    usher.facts.etcd_version[0] = '\0';
    look(1, "3.6.1");
    look(1, "3.6.1");
    assert_int_equal(log_bench_count("USHER_ETCD_VERSION"), 1);
    assert_true(log_bench_count("local etcd is unknown") == 1 && log_bench_count(" warn ") == 1);
    log_bench_end();
}

static void another_clusters_members_are_others(void **state)
{
    (void)state;
    look(3, "3.4.23");
    fake.view.cluster.value++;
    look(0, "");
    assert_string_equal(known(0), "");
}

static void data_asks_nobody(void **state)
{
    (void)state;
    usher.facts.wal.state = WAL_IDS;
    look(1, "3.5.36");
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
    look(2, "3.5.9");
    assert_false(usher.view.list.members[2].was_asked_version);
}

static void the_cluster_version_comes_only_from_our_cluster(void **state)
{
    (void)state;
    fake.world.etcd.read_cluster_version = cluster_version;
    fake.view.endpoints[1].cluster.value = 0xbad;
    look(2, "3.5.9");
    assert_int_equal(asked_for_the_cluster, 1);
    snprintf(fake.view.version, VERSION_BYTES, "3.3"); /* stale */
    look(0, "");
    assert_string_equal(usher.view.version, "");
}

static void without_a_quorum_only_a_local_list_gets_versions(void **state)
{
    (void)state;
    fake.view.live = LIVE_NO_QUORUM;
    look(3, "3.5.9");
    assert_string_equal(known(0), "");
    usher.facts.has_own_list = true;
    look(3, "3.5.9");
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
        TEST(what_a_look_told_is_known_in_the_next),
        TEST(who_answered_without_its_version_is_asked),
        TEST(the_cluster_is_asked_where_one_never_told),
        TEST(who_falls_silent_runs_what_it_ran),
        TEST(who_answers_by_itself_is_in_the_view),
        TEST(the_first_of_the_list_may_be_the_slow_one),
        TEST(as_given_or_as_remembered),
        TEST(an_unknown_version_is_told_once),
        TEST(a_downgrade_is_known_while_it_is_on),
        TEST(another_clusters_members_are_others),
        TEST(data_asks_nobody),
        TEST(the_launchers_version_overrides_the_flag),
        TEST(a_member_that_never_started_is_not_queried),
        TEST(the_cluster_version_comes_only_from_our_cluster),
        TEST(without_a_quorum_only_a_local_list_gets_versions),
        TEST(only_members_before_3_6_are_queried_for_v2_keys),
        TEST(an_empty_volume_has_no_wal_to_judge),
    };
    return cmocka_run_group_tests_name("observe_version", tests, NULL, NULL);
}
