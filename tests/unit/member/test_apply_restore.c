/* The steps of a restore request that change the set record and this member's volume. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include <cmocka.h>

#include "bolt_bench.h"
#include "fake_world.h"
#include "scratch.h"
#include "usher/cluster/record_restore.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/plan.h"
#include "usher/member/restore/restore.h"
#include "usher/volume/snapshot_file.h"

#define REQUEST_ID "0123456789abcdef0123456789abcdef"

enum { RESTORED = 0xc2 };

static struct fake_world fake;
static struct usher usher;
static struct usher_error err;
static struct volume_report other_site;

static void read_volumes(void *self, const char *const *urls, size_t count, struct deadline deadline,
                         struct volume_report *out)
{
    (void)self;
    assert_int_equal(count, 1);
    assert_string_equal(urls[0], "http://other-site");
    assert_in_range(deadline_left_ms(deadline), 0, 2000);
    *out = other_site;
}

/* A pending request that this pod, etcd-0, bootstraps. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.world.agents.read_volumes = read_volumes;
    fake.settings.restore_bump = 1000;
    fake.record.restore = (struct restore_request){
        .state = REQUEST_PENDING, .id = REQUEST_ID, .slot = "etcd-0", .replaces = {FAKE_CLUSTER}};
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    usher.record = fake.record;
    usher.facts.record = &usher.record;
    usher.facts.view = &usher.view;
    usher.facts.settings = fake.settings.join;
    err = (struct usher_error){0};
    return 0;
}

static bool step(enum join_action action, enum reason reason)
{
    struct join_decision decision = {.action = action, .reason = reason, .cluster = {FAKE_CLUSTER}};

    return apply_restore_step(&usher, &decision, &err);
}

static bool confirm_stop(void) { return step(JOIN_CONFIRM_STOP, REASON_RESTORE_STOPPING); }

static bool begin(void) { return step(JOIN_BEGIN_RESTORE, REASON_RESTORE_BEGINS); }

static const char *in_data_dir(const char *name) { return scratch_path("%s/%s", fake.settings.data_dir, name); }

/* A database without keys has revision 1. */
static void lay_data(uint64_t cluster)
{
    bolt_lay_applied(fake.settings.data_dir, 5);
    usher.facts.wal = (struct wal_facts){.state = WAL_IDS, .cluster = {cluster}, .member = {1}};
}

static struct state_file *stored_state(void)
{
    static struct state_file file;

    assert_int_equal(state_file_read(fake.settings.data_dir, &file, &err), STATE_FILE_READ);
    return &file;
}

static void a_stop_is_durable_before_it_is_confirmed(void **state)
{
    char plan[4096];

    (void)state;
    lay_data(FAKE_CLUSTER);
    message_set(&usher.progress.message, "stopped for the test");
    fake.swap_fails = true;
    assert_false(confirm_stop());
    assert_true(stored_state()->is_stopped_for_restore);
    scratch_read(scratch_path("%s/launch", fake.settings.plan_dir), plan, sizeof plan);
    assert_non_null(strstr(plan, "state=hold\n"));
    assert_non_null(strstr(plan, "stopped for the test"));
    fake.swap_fails = false;
    assert_true(confirm_stop());
    assert_string_equal(fake.record.restore.members[0].slot, "etcd-0");
    assert_true(fake.record.restore.members[0].has_stopped);
    assert_int_equal(fake.record.restore.members[0].revision, 1);
}

static void data_of_another_cluster_reports_no_revision(void **state)
{
    (void)state;
    lay_data(0xbad);
    assert_true(confirm_stop());
    assert_true(fake.record.restore.members[0].has_stopped);
    assert_int_equal(fake.record.restore.members[0].revision, 0);
    assert_false(usher.state_file.is_stopped_for_restore);
}

static void a_running_etcd_is_not_confirmed_as_stopped(void **state)
{
    int fd;

    (void)state;
    lay_data(FAKE_CLUSTER);
    fd = open(in_data_dir("member/snap/db"), O_RDWR | O_CLOEXEC);
    assert_int_equal(flock(fd, LOCK_EX), 0);
    assert_false(confirm_stop());
    assert_non_null(strstr(err.text, "still running"));
    close(fd);
    assert_int_equal(fake.record_swaps, 0);
}

static void a_stop_that_cannot_be_stored_is_not_confirmed(void **state)
{
    usher.record.restore.member_count = MEMBERS_MAX;
    assert_false(confirm_stop());
    assert_non_null(strstr(err.text, "maximum number"));
    usher.record.restore.member_count = 0;
    scratch_write(scratch_path("%s/not-a-directory", (const char *)*state), "", 0);
    lay_data(FAKE_CLUSTER);
    scratch_write(in_data_dir("usher.json/in-the-way"), "", 0);
    assert_false(confirm_stop());
    usher.facts.wal = (struct wal_facts){.state = WAL_NONE};
    snprintf(fake.settings.plan_dir, PATH_BYTES, "%s/not-a-directory", (const char *)*state);
    assert_false(confirm_stop());
    assert_int_equal(fake.record_swaps, 0);
}

static void a_withdrawal_is_stored_with_its_cause_and_then_reported(void **state)
{
    (void)state;
    usher.record.restore.revision = 41;
    fake.swap_fails = true;
    assert_false(step(JOIN_WITHDRAW_RESTORE, REASON_RESTORE_OLDER));
    assert_int_equal(fake.events, 0);
    fake.swap_fails = false;
    assert_true(step(JOIN_WITHDRAW_RESTORE, REASON_RESTORE_OLDER));
    assert_int_equal(set_record_restore_phase(&fake.record), RESTORE_PHASE_WITHDRAWN);
    assert_non_null(strstr(fake.record.restore.why, reason_sentence(REASON_RESTORE_OLDER)));
    assert_non_null(strstr(fake.record.restore.why, "revision 41"));
    assert_string_equal(fake.last_event, "RestoreWithdrawn");
    assert_true(fake.last_event_is_warning);
    assert_true(step(JOIN_WITHDRAW_RESTORE, REASON_RESTORE_OLDER));
    assert_int_equal(fake.record_swaps, 2);
}

static void a_restore_begins_once(void **state)
{
    (void)state;
    fake.swap_fails = true;
    assert_false(begin());
    assert_int_equal(fake.events, 0);
    fake.swap_fails = false;
    assert_true(begin());
    assert_int_equal(set_record_restore_phase(&fake.record), RESTORE_PHASE_BOOTSTRAPPING);
    assert_int_equal(fake.record.restore.min_revision, 1000);
    assert_string_equal(fake.last_event, "RestoreStarted");
    assert_false(fake.last_event_is_warning);
    assert_false(begin());
    assert_non_null(strstr(err.text, "no longer has a request"));
    assert_int_equal(fake.record_swaps, 2);
}

static void another_site_is_joined_only_while_it_confirms_its_cluster(void **state)
{
    (void)state;
    usher.record.restore.slot[0] = '\0';
    usher.facts.restored.cluster.value = RESTORED;
    snprintf(usher.facts.restored.address, URL_BYTES, "http://other-site");
    other_site = (struct volume_report){
        .cluster = {0xc3}, .min_revision = 77, .replaced_count = 2, .replaced = {{0xa1}, {0xa2}}};
    assert_false(begin());
    assert_non_null(strstr(err.text, "http://other-site"));
    assert_int_equal(fake.record_swaps, 0);
    other_site.cluster.value = RESTORED;
    assert_true(begin());
    assert_true(fake.record.cluster.value == RESTORED && fake.record.restore.min_revision == 77);
    assert_true(set_record_replaced(&fake.record, (struct cluster_id){0xa1}));
    assert_true(set_record_replaced(&fake.record, (struct cluster_id){0xa2}));
    assert_false(begin());
    assert_non_null(strstr(err.text, "no longer has a request"));
    assert_int_equal(fake.record_swaps, 1);
}

static bool bootstrap(void)
{
    struct join_decision decision = {.action = JOIN_BOOTSTRAP, .reason = REASON_BOOTSTRAP_FROM_SNAPSHOT};

    return apply_bootstrap(&usher, &decision, &err);
}

static void stage_snapshot(void)
{
    char path[STAGED_PATH_BYTES];

    assert_true(begin());
    snapshot_file_staged_path(fake.settings.data_dir, REQUEST_ID, path);
    scratch_write(path, "x", 1);
}

static void the_bootstrap_member_takes_the_request_id_as_its_nonce(void **state)
{
    const struct state_file *file;

    (void)state;
    stage_snapshot();
    usher.state_file = (struct state_file){.nonce = "1",
                                           .nonce_was_used = true,
                                           .was_voter = true,
                                           .is_stopped_for_restore = true,
                                           .cluster = {FAKE_CLUSTER},
                                           .endpoint_count = 1,
                                           .endpoints = {"http://1"}};
    scratch_mkdir(in_data_dir(RESTORE_FOLDER)); /* of an earlier request */
    assert_true(bootstrap());
    file = stored_state();
    assert_string_equal(file->nonce, REQUEST_ID);
    assert_false(file->nonce_was_used || file->was_voter || file->is_stopped_for_restore);
    assert_true(file->cluster.value == 0 && file->endpoint_count == 0);
    assert_false(scratch_exists(in_data_dir(RESTORE_FOLDER)));
    assert_true(scratch_exists(in_data_dir(RESTORE_SNAPSHOT)));
    scratch_mkdir(in_data_dir(RESTORE_FOLDER)); /* of this one */
    assert_true(bootstrap());
    assert_true(scratch_exists(in_data_dir(RESTORE_FOLDER)));
    assert_int_equal(fake.record_swaps, 1);
}

static void no_plan_is_written_if_the_volume_cannot_be_prepared(void **state)
{
    stage_snapshot();
    snprintf(fake.settings.wal_dir, PATH_BYTES, "%s/%0300d", (const char *)*state, 0); /* too long to be cleared */
    assert_false(bootstrap());
    assert_string_equal(usher.state_file.nonce, "");
    fake.settings.wal_dir[0] = '\0';
    scratch_write(in_data_dir("usher.json/in-the-way"), "", 0);
    assert_false(bootstrap());
    assert_false(scratch_exists(in_data_dir(RESTORE_SNAPSHOT)));
    snprintf(usher.state_file.nonce, NONCE_BYTES, REQUEST_ID);
    scratch_write(in_data_dir(RESTORE_SNAPSHOT "/in-the-way"), "", 0);
    assert_false(bootstrap());
    assert_false(scratch_exists(scratch_path("%s/launch", fake.settings.plan_dir)));
}

static void only_the_cluster_of_the_request_is_recorded(void **state)
{
    const struct cluster_id cluster = {RESTORED};

    (void)state;
    assert_true(begin());
    assert_false(apply_record_adopt(&usher, cluster, (struct member_id){9}, NULL, deadline_never(), &err));
    assert_non_null(strstr(err.text, "restore is in progress"));
    snprintf(usher.state_file.nonce, NONCE_BYTES, REQUEST_ID);
    assert_true(apply_record_adopt(&usher, cluster, (struct member_id){9}, NULL, deadline_never(), &err));
    assert_int_equal(fake.record.cluster.value, RESTORED);
    usher.view = (struct cluster_view){.live = LIVE_REACHABLE,
                                       .cluster = cluster,
                                       .endpoint_count = 1,
                                       .endpoints = {{.cluster = cluster, .revision = 5000}}};
    assert_true(apply_record_adopt(&usher, cluster, (struct member_id){9}, NULL, deadline_never(), &err));
    assert_int_equal(fake.record.restore.min_revision, 5000); /* a later restore starts above it */
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_stop_is_durable_before_it_is_confirmed),
        TEST(data_of_another_cluster_reports_no_revision),
        TEST(a_running_etcd_is_not_confirmed_as_stopped),
        TEST(a_stop_that_cannot_be_stored_is_not_confirmed),
        TEST(a_withdrawal_is_stored_with_its_cause_and_then_reported),
        TEST(a_restore_begins_once),
        TEST(another_site_is_joined_only_while_it_confirms_its_cluster),
        TEST(the_bootstrap_member_takes_the_request_id_as_its_nonce),
        TEST(no_plan_is_written_if_the_volume_cannot_be_prepared),
        TEST(only_the_cluster_of_the_request_is_recorded),
    };
    return cmocka_run_group_tests_name("apply_restore", tests, NULL, NULL);
}
