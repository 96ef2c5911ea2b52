/* How old is what a look brought? It may take seconds when others keep silent, and a list tells of the moment in which
 * it was asked for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"

static void a_slow_look_brings_old_news(void **state)
{
    static struct fake_world fake;
    static struct sidecar sidecar;
    const struct iteration *turn = &sidecar.iteration;
    int64_t ended_ms;

    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    fake.etcd_hangs = true; /* it answers after 2 s */
    sidecar_poll(&sidecar);
    ended_ms = fake.world.clock.now_ms(&fake);
    assert_true(ended_ms - turn->list_read_at_ms >= 1900);
    assert_true(ended_ms - turn->quorum_read_at_ms >= 1900);
    assert_true(ended_ms - turn->port_accepted_at_ms < 1900); /* the connection was held until now */
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_slow_look_brings_old_news, scratch_make, scratch_remove)};
    return cmocka_run_group_tests_name("sidecar_poll_times", tests, NULL, NULL);
}
