/* When the sidecar asks the launcher to restart a learner's etcd. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "bolt_bench.h"
#include "fake_world.h"
#include "scratch.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/entry_points.h"

static struct fake_world fake;
static struct sidecar sidecar;
static int launcher;
static enum { UNRESPONSIVE, RESPONDS, REFUSES } etcd;

static void statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out_statuses, bool *out_known)
{
    (void)self, (void)addresses, (void)count, (void)out_statuses;
    *out_known = etcd == RESPONDS;
    if (etcd == UNRESPONSIVE)
        fake_clock_advance(deadline_left_ms(deadline) + 1);
}

/* An unresponsive learner that is listed in its own database, under a launcher that can restart it. */
static int set_up(void **state)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    uint8_t pages[BOLT_BYTES] = {0};

    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 3);
    fake.members.read_statuses = statuses;
    fake_world_sidecar(&fake, &sidecar);
    bolt_give_bucket(pages, "members", "a0", 0);
    scratch_write(scratch_path("%s/member/snap/db", fake.settings.data_dir), pages, sizeof pages);
    sidecar.iteration.id.value = 0xa0;
    sidecar.iteration.membership = MEMBERSHIP_LEARNER;
    sidecar.iteration.plan = PLAN_START;
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_YES};
    etcd = UNRESPONSIVE;
    snprintf(address.sun_path, sizeof address.sun_path, "%.80s/" ETCD_RESTART_SOCKET, fake.settings.plan_dir);
    launcher = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    return launcher < 0 ? -1 : bind(launcher, (const struct sockaddr *)&address, sizeof address);
}

static int tear_down(void **state)
{
    close(launcher);
    return scratch_remove(state);
}

static bool is_restarted(void)
{
    char byte;

    fake_world_take(&sidecar, &task_missed_publish);
    return recv(launcher, &byte, 1, 0) == 1;
}

static void an_unresponsive_learner_with_its_data_is_restarted(void **state)
{
    (void)state;
    assert_true(is_restarted());
}

static void an_etcd_that_responds_or_refuses_is_left_alone(void **state)
{
    (void)state;
    etcd = RESPONDS;
    assert_false(is_restarted());
    etcd = REFUSES;
    assert_false(is_restarted());
}

static void a_voter_or_a_possible_voter_is_left_alone(void **state)
{
    (void)state;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    assert_false(is_restarted());
    sidecar.usher.view.live = LIVE_REACHABLE;
    sidecar.iteration.membership = MEMBERSHIP_VOTER;
    assert_false(is_restarted());
}

static void a_large_database_is_left_alone(void **state)
{
    int fd = open(scratch_path("%s/member/snap/db", fake.settings.data_dir), O_WRONLY);

    (void)state;
    assert_int_equal(posix_fallocate(fd, 0, (off_t)65 * 1024 * 1024), 0);
    close(fd);
    assert_false(is_restarted());
}

static void a_learner_that_still_receives_its_data_is_left_alone(void **state)
{
    (void)state;
    sidecar.iteration.id.value++;
    assert_false(is_restarted());
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    static const struct CMUnitTest tests[] = {
        TEST(an_unresponsive_learner_with_its_data_is_restarted),
        TEST(an_etcd_that_responds_or_refuses_is_left_alone),
        TEST(a_voter_or_a_possible_voter_is_left_alone),
        TEST(a_large_database_is_left_alone),
        TEST(a_learner_that_still_receives_its_data_is_left_alone),
    };
    return cmocka_run_group_tests_name("sidecar_missed_publish", tests, NULL, NULL);
}
