/* Without a set record: the warning that our member could bootstrap a second cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/member/entry_points.h"

static struct fake_world fake;
static struct sidecar sidecar;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 1);
    fake_world_sidecar(&fake, &sidecar);
    return 0;
}

/* Other voters have joined, but only the bootstrap member's own volume prevents it from bootstrapping again. */
static void a_member_that_could_bootstrap_again_warns(void **state)
{
    static const struct {
        const char *what, *bootstrapper;
        enum bootstrap_mode bootstrap;
        size_t voters;
        bool has_record, warns;
    } rows[] = {
        {"the bootstrap member, with three voters", "etcd-0", BOOTSTRAP_ONCE, 3, false, true},
        {"bootstrapping was disabled", "etcd-0", BOOTSTRAP_NEVER, 3, false, false},
        {"another member bootstraps", "etcd-9", BOOTSTRAP_ONCE, 3, false, false},
        {"the bootstrap member is the only voter", "etcd-0", BOOTSTRAP_ONCE, 1, false, false},
        {"a set record exists", "etcd-0", BOOTSTRAP_ONCE, 3, true, false},
    };

    (void)state;
    snprintf(fake.settings.join.slot_name, NAME_BYTES, "etcd-0");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        sidecar.report.may_bootstrap_again = false;
        sidecar.usher.record_store.read = rows[i].has_record ? fake.store.read : NULL;
        fake.settings.join.bootstrap = rows[i].bootstrap;
        snprintf(fake.settings.join.bootstrap_once_name, NAME_BYTES, "%s", rows[i].bootstrapper);
        sidecar.usher.view.list.count = rows[i].voters;
        fake_world_take(&sidecar, &task_clusters);
        if (sidecar.report.may_bootstrap_again != rows[i].warns)
            fail_msg("%s", rows[i].what);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_member_that_could_bootstrap_again_warns),
    };
    return cmocka_run_group_tests_name("sidecar_clusters", tests, NULL, NULL);
}
