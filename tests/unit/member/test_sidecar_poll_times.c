/* Tests the timestamps of poll results. A poll may take seconds if members are unresponsive, and a member list is only
 * as recent as its request. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

static void a_slow_poll_dates_its_results_from_the_request(void **state)
{
    static struct fake_world fake;
    static struct sidecar sidecar;
    const struct iteration *iteration = &sidecar.iteration;
    int64_t ended_ms;

    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.etcd_hangs = true; /* it answers after 2 s */
    sidecar_poll(&sidecar);
    ended_ms = fake.world.clock.now_ms(&fake);
    assert_true(ended_ms - iteration->list_read_at_ms >= 1900);
    assert_true(ended_ms - iteration->quorum_read_at_ms >= 1900);
    assert_true(ended_ms - iteration->port_accepted_at_ms < 1900); /* the connection was held until now */
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_slow_poll_dates_its_results_from_the_request, scratch_make, scratch_remove)};
    return cmocka_run_group_tests_name("sidecar_poll_times", tests, NULL, NULL);
}
