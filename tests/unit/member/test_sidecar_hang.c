/* The observations from which the sidecar concludes that its etcd is hung. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/entry_points.h"

enum { LIMIT_MS = 60 * 1000, TIMEOUT_MS = 2000, BETWEEN_MS = 10 * 1000 };

static struct fake_world fake;
static struct sidecar sidecar;
static int64_t request_ms;

static void time_out(void *self, struct member_query *queries, size_t count, struct deadline deadline)
{
    (void)self, (void)count, (void)deadline;
    fake.jumped_ms += request_ms;
    queries[0].has_timed_out = true;
}

static bool is_killed_after_request(int kill_socket, int64_t took_ms)
{
    char datagram;

    fake.jumped_ms += BETWEEN_MS;
    request_ms = took_ms;
    fake_world_take(&sidecar, &task_hang);
    return recv(kill_socket, &datagram, 1, 0) == 1;
}

static void a_timeout_during_our_own_pause_kills_nothing(void **state)
{
    int stop_socket, kill_socket;

    fake_world_init(&fake, *state, 1);
    fake.settings.restart_hung_after_ms = LIMIT_MS;
    fake.world.etcd.ask = time_out;
    scratch_lay_member(fake.settings.data_dir);
    stop_socket = scratch_open_socket(fake.settings.plan_dir, ETCD_STOP_SOCKET);
    kill_socket = scratch_open_socket(fake.settings.plan_dir, ETCD_KILL_SOCKET);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.iteration.own.port_accepts = TRI_YES;
    sidecar.iteration.own.answered = true;
    fake_world_take(&sidecar, &task_hang);
    sidecar.iteration.own.answered = false;

    assert_false(is_killed_after_request(kill_socket, TIMEOUT_MS));
    assert_false(is_killed_after_request(kill_socket, LIMIT_MS));
    assert_true(is_killed_after_request(kill_socket, TIMEOUT_MS));
    close(stop_socket);
    close(kill_socket);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_timeout_during_our_own_pause_kills_nothing, scratch_make, scratch_remove)};

    return cmocka_run_group_tests_name("sidecar_hang", tests, NULL, NULL);
}
