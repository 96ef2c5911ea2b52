/* When the launcher is asked to try its etcd, what its word is taken for, and when nobody waits for it. */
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
#include "scratch.h"
#include "usher/core/join/plan.h"
#include "usher/core/join/trial_protocol.h"
#include "usher/join/observe.h"
#include "usher/util/text_file.h"

/* Longer than HEADLINE_BYTES, with a colon at which a terminal would split it. */
#define LONG_HEADLINE                                                                                                  \
    "refused: the data directory on etcd's command line differs from the one in the start plan, so etcd would start "  \
    "without its data"

static struct fake_world fake;
static struct usher usher;
static struct bench *bench;

/* A step of the wait is a real moment of the program's own clock. */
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

static void launcher_says(const char *text)
{
    char path[PATH_BYTES + 32];

    snprintf(path, sizeof path, "%s/" ETCD_TRIAL_FILE, fake.settings.plan_dir);
    assert_true(text_file_write(path, text, strlen(text), 0644, false, NULL));
}

static enum reason decide(void)
{
    usher.facts = bench->facts; /* each look begins anew */
    observe_trial(&usher);
    return join_decide(&usher.facts).reason;
}

static void without_a_launcher_it_joins(void **state)
{
    (void)state;
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

static void each_word_of_the_launcher(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    launcher_says("works\n");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    launcher_says("unknown\n");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    launcher_says("fails\n{\"level\":\"fatal\",\"msg\":\"discovery failed\",\"error\":\"open /x\"}");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_string_equal(usher.observed.etcd_error, "open /x");
    launcher_says("fails\netcd-usher-exec: refused: other name. Seen: \"a\". Next: give it");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_string_equal(usher.observed.etcd_error, "refused: other name: \"a\"");
    launcher_says("fails\netcd-usher-exec: " LONG_HEADLINE ". Seen: b. Next: c");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_string_equal(usher.observed.etcd_error, LONG_HEADLINE ": b");
    launcher_says("fails\n");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    launcher_says("");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    fake.settings.with_init = false; /* a person who calls init by hand has to know who tries it again */
    launcher_says("fails\nx");
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_non_null(strstr(usher.observed.etcd_error, "x (in the test start by `etcd-usher-exec ask-version`"));
}

/* The sidecar comes first, and etcd's container a moment later, or never. */
static void the_launcher_is_awaited(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    for (int i = 0; i < 5; i++)
        assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    fake.jumped_ms += 10 * 1000;
    assert_int_equal(decide(), REASON_ADD_LEARNER); /* nobody says that there is one */
    usher.observed.has_launcher = true;
    usher.observed.trial_since_ms = -1;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    fake.jumped_ms += 3600 * 1000;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED); /* its image cannot be pulled, say */
    launcher_says("works\n");
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

static bool speaks_at_the_third_step(void *self, struct deadline deadline)
{
    if (fake.jumped_ms == 40)
        launcher_says("works\n");
    return wait_a_moment(self, deadline);
}

static int64_t steps_alone(void *self) { return ((const struct fake_world *)self)->jumped_ms; }

/* The trial costs the join no more than it takes. */
static void its_word_ends_the_wait(void **state)
{
    (void)state;
    fake.settings.with_init = true;
    fake.world.clock.wait = speaks_at_the_third_step;
    fake.world.clock.now_ms = steps_alone;
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED);
    assert_int_equal(fake.jumped_ms, 0);
    assert_int_equal(decide(), REASON_ETCD_IS_TRIED); /* the next turn looks at everything else anew */
    assert_int_equal(fake.jumped_ms, 60);
    assert_int_equal(usher.facts.etcd_starts, TRI_UNKNOWN);
    assert_int_equal(decide(), REASON_ADD_LEARNER);
}

static void variables_that_the_launcher_refuses(void **state)
{
    (void)state;
    assert_int_equal(setenv("ETCD_DISCOVERY_TOKEN", "secret", 1), 0);
    assert_int_equal(decide(), REASON_ETCD_CANNOT_START);
    assert_true(strstr(usher.observed.etcd_error, "ETCD_DISCOVERY_TOKEN") != NULL &&
                strstr(usher.observed.etcd_error, "secret") == NULL);
    launcher_says("works\n"); /* its own variables are others */
    assert_int_equal(decide(), REASON_ADD_LEARNER);
    launcher_says("unknown\n");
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

/* Once it is registered, the word has served: the next time another etcd may stand there. */
static void the_word_is_for_one_join(void **state)
{
    char path[PATH_BYTES + 32];
    struct member *ours;

    (void)state;
    launcher_says("works\n");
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
    fake.world.clock.now_ms = steps_alone;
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
        TEST(each_word_of_the_launcher),
        TEST(the_launcher_is_awaited),
        TEST(its_word_ends_the_wait),
        TEST(variables_that_the_launcher_refuses),
        TEST(the_word_is_for_one_join),
        TEST(the_reasons_are_what_the_launcher_looks_for),
        TEST(one_wait_lasts_a_second_unless_it_is_interrupted),
        TEST(each_add_waits_for_the_launcher_again),
        TEST(the_first_refused_variable_is_reported_without_a_trial),
    };
    return cmocka_run_group_tests_name("observe_trial", tests, NULL, NULL);
}
