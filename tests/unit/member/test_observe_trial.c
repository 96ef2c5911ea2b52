/* Tests when the launcher is asked for a test start of etcd, how its result is interpreted, and when the agent does not
 * wait for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "fake_world.h"
#include "join_bench.h"
#include "member/join/observe_needs.h"
#include "scratch.h"
#include "usher/cluster/plan_state.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/observe.h"
#include "usher/util/text_file.h"

/* Longer than HEADLINE_BYTES, with a colon at which a terminal would split it. */
#define LONG_HEADLINE                                                                                                  \
    "refused: the data directory on etcd's command line differs from the one in the start plan, so etcd would start "  \
    "without its data"

static struct fake_world fake;
static struct usher usher;
static struct bench *bench;

/* Each step of the wait advances the fake clock by 20 ms. */
static bool wait_a_moment(void *self, struct deadline deadline)
{
    (void)self;
    (void)deadline;
    fake.jumped_ms += 20;
    return false;
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.world.clock.wait = wait_a_moment;
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, NULL);
    bench = bench_new();
    return 0;
}

static int tear_down(void **state)
{
    free(bench);
    return scratch_remove(state);
}

static void launcher_reports(const char *text)
{
    char path[PATH_BYTES + 32];

    snprintf(path, sizeof path, "%s/" ETCD_TRIAL_FILE, fake.settings.plan_dir);
    assert_true(text_file_write(path, text, strlen(text), 0644, false, NULL));
}

static enum reason decide(void)
{
    usher.facts = bench->facts; /* each poll starts with fresh facts */
    observe_needed_facts(&usher, JOIN_FACT_TRIAL - 1);
    return join_decide(&usher.facts).reason;
}

static void without_a_launcher_it_joins(void **state)
{
    (void)state;
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

static void each_launcher_result_is_interpreted(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    launcher_reports("works\n");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    launcher_reports("unknown\n");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    launcher_reports("fails\n{\"level\":\"fatal\",\"msg\":\"discovery failed\",\"error\":\"open /x\"}");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_string_equal(usher.observed.etcd_error, "open /x");
    launcher_reports("fails\netcd-usher-exec: refused: other name. Seen: \"a\". Next: give it");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_string_equal(usher.observed.etcd_error, "refused: other name: \"a\"");
    launcher_reports("fails\n");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    launcher_reports("");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    fake.settings.with_init = false; /* a user who runs init by hand must learn what repeats the test */
    launcher_reports("fails\nx");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_non_null(strstr(usher.observed.etcd_error, "x (in the test start by `etcd-usher-exec ask-version`"));
}

/* The sidecar starts first. etcd's container starts a moment later, or never. */
static void the_launcher_is_awaited(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    for (int i = 0; i < 5; i++)
        assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    fake.jumped_ms += 10 * 1000;
    assert_int_equal(decide(), REASON_ADD_LEARNER); /* there is no sign of a launcher */
    usher.observed.has_launcher = true;
    usher.observed.trial_since_ms = -1;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    fake.jumped_ms += 3600 * 1000;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED); /* for example, its image cannot be pulled */
    launcher_reports("works\n");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

/* After a restore, the sidecar of a pod with an init container joins while etcd's container runs. */
static void a_sidecar_awaits_the_launcher_and_an_init_container_does_not(void **state)
{
    (void)state;
    usher.observed.has_launcher = true;
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    usher.is_sidecar = true;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    usher.observed.has_launcher = false;
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

static bool reports_at_the_third_step(void *self, struct deadline deadline)
{
    if (fake.jumped_ms == 40)
        launcher_reports("works\n");
    return wait_a_moment(self, deadline);
}

static int64_t fake_time_only(void *self) { return ((const struct fake_world *)self)->jumped_ms; }

/* The test start delays the join only for as long as it runs. */
static void the_launchers_result_ends_the_wait(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    fake.world.clock.wait = reports_at_the_third_step;
    fake.world.clock.now_ms = fake_time_only;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    assert_int_equal(fake.jumped_ms, 0);
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED); /* the next iteration repeats all other checks */
    assert_int_equal(fake.jumped_ms, 60);
    assert_int_equal(usher.facts.etcd_starts, TRI_UNKNOWN);
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

static void variables_that_the_launcher_refuses_block_the_join(void **state)
{
    (void)state;
    assert_int_equal(setenv("ETCD_DISCOVERY_TOKEN", "secret", 1), 0);
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_true(strstr(usher.observed.etcd_error, "ETCD_DISCOVERY_TOKEN") != NULL &&
                strstr(usher.observed.etcd_error, "secret") == NULL);
    launcher_reports("works\n"); /* the launcher has a different environment */
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    launcher_reports("unknown\n");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_int_equal(unsetenv("ETCD_DISCOVERY_TOKEN"), 0);
    assert_int_equal(setenv("ETCD_CONFIG_FILE", "/etc/etcd.yml", 1), 0);
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_non_null(strstr(usher.observed.etcd_error, "ETCD_CONFIG_FILE=/etc/etcd.yml"));
    assert_int_equal(setenv("ETCD_CONFIG_FILE", scratch_path("%s/" ETCD_CONFIG_NAME, fake.settings.plan_dir), 1), 0);
    assert_int_equal(decide(), REASON_ADD_LEARNER); /* the plan's own */
    assert_int_equal(setenv("ETCD_CONFIG_FILE", "", 1), 0);
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    assert_int_equal(unsetenv("ETCD_CONFIG_FILE"), 0);
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

/* The result is deleted once the member is added, because the next join may use a different etcd. */
static void a_result_is_valid_for_one_join(void **state)
{
    char path[PATH_BYTES + 32];
    struct member *ours;

    (void)state;
    launcher_reports("works\n");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    ours = bench_listed(bench);
    ours->is_learner = true;
    ours->client_urls.count = 0;
    bench->facts.volume.join_record.cluster.value = BENCH_CLUSTER;
    bench->facts.volume.join_record.member = ours->id;
    assert_int_equal(decide(), REASON_START_JOINING);
    snprintf(path, sizeof path, "%s/" ETCD_TRIAL_FILE, fake.settings.plan_dir);
    assert_int_not_equal(access(path, F_OK), 0);
}

/* The launcher compares with the names that the plan is given. */
static void the_reasons_are_what_the_launcher_looks_for(void **state)
{
    (void)state;
    assert_string_equal(reason_name(REASON_ETCD_IS_TRIED), PLAN_ASKS_FOR_TRIAL);
    assert_string_equal(reason_name(REASON_ETCD_CANNOT_START), PLAN_TRIAL_FAILED);
}

static bool wait_a_short_step(void *self, struct deadline deadline)
{
    assert_in_range(deadline_left_ms(deadline), 0, 20);
    (void)wait_a_moment(self, deadline);
    return fake.is_poked;
}

static void one_wait_lasts_a_second_unless_it_is_interrupted(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    fake.world.clock.wait = wait_a_short_step;
    fake.world.clock.now_ms = fake_time_only;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    assert_int_equal(fake.jumped_ms, 1000);
    fake.is_poked = true;
    fake.jumped_ms = 9999;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    assert_int_equal(fake.jumped_ms, 10019);
    fake.jumped_ms = 10000; /* no launcher has appeared */
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

static void each_add_waits_for_the_launcher_again(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    fake.jumped_ms += 60 * 1000;
    bench->view.live = LIVE_NO_QUORUM;
    assert_int_equal(decide(), REASON_NO_QUORUM_WAIT);
    bench->view.live = LIVE_REACHABLE;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
}

static void the_first_refused_variable_is_reported_without_a_trial(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    assert_int_equal(setenv("ETCD_CONFIG_FILE", "x", 1), 0);
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_false(usher.facts.etcd_is_tried);
    assert_int_equal(setenv("ETCD_DISCOVERY_TOKEN", "a", 1) + setenv("ETCD_DISCOVERY", "b", 1), 0);
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_non_null(strstr(usher.observed.etcd_error, "ETCD_DISCOVERY_TOKEN is set"));
    assert_int_equal(unsetenv("ETCD_CONFIG_FILE") + unsetenv("ETCD_DISCOVERY_TOKEN") + unsetenv("ETCD_DISCOVERY"), 0);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)
    static const struct CMUnitTest tests[] = {
        TEST(without_a_launcher_it_joins),
        TEST(each_launcher_result_is_interpreted),
        TEST(the_launcher_is_awaited),
        TEST(a_sidecar_awaits_the_launcher_and_an_init_container_does_not),
        TEST(the_launchers_result_ends_the_wait),
        TEST(variables_that_the_launcher_refuses_block_the_join),
        TEST(a_result_is_valid_for_one_join),
        TEST(the_reasons_are_what_the_launcher_looks_for),
        TEST(one_wait_lasts_a_second_unless_it_is_interrupted),
        TEST(each_add_waits_for_the_launcher_again),
        TEST(the_first_refused_variable_is_reported_without_a_trial),
    };
    return cmocka_run_group_tests_name("observe_trial", tests, NULL, NULL);
}
