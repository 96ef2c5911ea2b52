/* What a look may believe, and what it remembers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/join/observe.h"
#include "usher/join/wait_details.h"

static struct fake_world fake;
static struct usher usher;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

static enum tri nobody_knows(void *self, const char *address, struct deadline deadline)
{
    (void)self;
    (void)address;
    assert_in_range(deadline_left_ms(deadline), 0, 500); /* of the three seconds that a start may take */
    return TRI_UNKNOWN;
}

/* Our own address is a name that does not resolve: nothing is known about an empty volume, but data that nobody holds
 * starts (I10). */
static void data_starts_whatever_our_name_resolves_to(void **state)
{
    (void)state;
    fake.world.network.port_accepts = nobody_knows;
    observe_disk(&usher);
    assert_int_equal(usher.facts.etcd_runs_here, TRI_UNKNOWN);
    scratch_lay_member(fake.settings.data_dir);
    observe_disk(&usher);
    assert_int_equal(usher.facts.wal.state, WAL_IDS);
    assert_int_equal(usher.facts.etcd_runs_here, TRI_NO);
}

/* Each of them decides something, and none is asked for anywhere else. */
static void what_lies_beside_the_data_is_a_fact(void **state)
{
    static const char permits[] = "archive=a0, drop=etcd-0";
    char path[PATH_BYTES + 32];
    FILE *file;

    (void)state;
    observe_disk(&usher);
    assert_int_equal(usher.facts.file_permits.count, 0);
    assert_false(usher.facts.has_wal_dir || usher.facts.has_plan || usher.facts.pod_turned_removed);
    assert_true(usher.facts.free_bytes > 0);
    snprintf(path, sizeof path, "%s/usher-permit", fake.settings.data_dir);
    file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(permits, 1, sizeof permits - 1, file), sizeof permits - 1);
    assert_int_equal(fclose(file), 0);
    snprintf(fake.settings.wal_dir, sizeof fake.settings.wal_dir, "%.1000s/wal", fake.settings.data_dir);
    observe_disk(&usher);
    assert_non_null(permit_find(&usher.facts.file_permits, PERMIT_ARCHIVE, 0xa0, NULL));
    assert_non_null(permit_find(&usher.facts.file_permits, PERMIT_DROP, 0, "etcd-0"));
    assert_true(usher.facts.has_wal_dir);
}

static enum tri somebody_listens(void *self, const char *address, struct deadline deadline)
{
    (void)self, (void)address, (void)deadline;
    return TRI_YES;
}

/* What was read of the log before this etcd ran is of another day. */
static void an_etcd_that_runs_writes_on(void **state)
{
    (void)state;
    fake.world.network.port_accepts = somebody_listens;
    usher.facts.log = WAL_COMPAT_ALL;
    observe_join(&usher);
    assert_int_equal(usher.facts.etcd_runs_here, TRI_YES);
    assert_int_equal(usher.facts.log, WAL_COMPAT_UNKNOWN);
}

static int64_t gone_after(int64_t passed_ms)
{
    fake.jumped_ms += passed_ms;
    (void)usher_probe_learner(&usher);
    return usher_learner_gone_ms(&usher) / 1000;
}

/* Whoever is taken out for it was asked all the while: what was seen long ago says nothing. */
static void a_learner_is_gone_for_as_long_as_somebody_asks(void **state)
{
    (void)state;
    usher.view = fake.view;
    usher.other_learner.id = fake.view.list.members[2].id;
    fake.reach = REACH_REFUSED;
    assert_int_equal(gone_after(60 * 1000), 0);
    assert_int_equal(gone_after(10 * 1000), 10);
    assert_int_equal(gone_after(10 * 1000), 20);
    fake.jumped_ms += 60 * 1000;
    assert_int_equal(usher_learner_gone_ms(&usher), 0);
    assert_int_equal(gone_after(0), 0);
    assert_int_equal(gone_after(10 * 1000), 10);
    fake.reach = REACH_ACCEPTS;
    assert_int_equal(gone_after(10 * 1000), 0);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(data_starts_whatever_our_name_resolves_to),
        TEST(what_lies_beside_the_data_is_a_fact),
        TEST(an_etcd_that_runs_writes_on),
        TEST(a_learner_is_gone_for_as_long_as_somebody_asks),
    };
    return cmocka_run_group_tests_name("observe", tests, NULL, NULL);
}
