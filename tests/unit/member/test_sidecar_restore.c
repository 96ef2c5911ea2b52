/* The sidecar's part in a restore, and the steps that it takes on real files: stop, confirm, begin, bootstrap. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/join/join_loop.h"
#include "scratch.h"
#include "usher/cluster/record_restore.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/plan.h"
#include "usher/volume/snapshot_file.h"

#define ID "0123456789abcdef0123456789abcdef"

static const uint64_t OLD = 0xbeb09e27c6e55810, OLD_MEMBER = 0x50ac13cdac01f4c9; /* of scratch_lay_member() */

static struct fake_world fake;
static struct sidecar sidecar;
static char staged[STAGED_PATH_BYTES];
static struct etcd_status trial_status;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 1);
    fake.record.cluster.value = fake.view.cluster.value = OLD;
    fake.record.slots[0].id.value = OLD_MEMBER;
    fake.settings.restore_bump = 1000;
    scratch_lay_member(fake.settings.data_dir);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.iteration.cluster.value = OLD;
    sidecar.iteration.plan = PLAN_START;
    snapshot_file_staged_path(fake.settings.data_dir, ID, staged);
    return 0;
}

/* The file is too short to end in a checksum, so the request names none. */
static void request_trial(void)
{
    static struct restore_request request = {
        .id = ID, .slot = "etcd-0", .min_revision = 5000, .accepts_newer_data = true};

    request.replaces.value = OLD;
    assert_true(set_record_request_restore(&fake.record, &request));
    scratch_write(staged, "x", 1);
}

static void request_restore(void)
{
    request_trial();
    fake.record.restore.state = REQUEST_PENDING;
}

static void launcher_reports(const char *text)
{
    scratch_write(scratch_path("%s/" RESTORE_TRIAL_FILE, fake.settings.plan_dir), text, strlen(text));
}

static bool check_trial(void *self, const char *url, struct deadline deadline, struct etcd_status *out,
                        struct usher_error *err)
{
    (void)self, (void)deadline, (void)err;
    assert_string_equal(url, "http://127.0.0.1:9");
    *out = trial_status;
    return true;
}

static void trial_serves(uint64_t revision, const char *version)
{
    trial_status.revision = revision;
    snprintf(trial_status.version, sizeof trial_status.version, "%s", version);
    fake.world.etcd.check_trial = check_trial;
    launcher_reports("token-" ID "\nserves\nhttp://127.0.0.1:9\n");
}

/* Stands for an etcd that the launcher has started. */
static enum plan_state plan_state(void)
{
    enum plan_state state = PLAN_UNKNOWN;
    bool is_new = false;

    return plan_read(&fake.settings, &state, &is_new) == PLAN_FILE_READ ? state : PLAN_UNKNOWN;
}

static enum join_action join(void)
{
    struct usher_error err = {0};
    struct join_iteration iteration = {0};

    fake.view.live = LIVE_UNREACHABLE;
    fake.view.endpoint_count = fake.view.list.count = 0;
    sidecar.usher.observed.record_read_at_ms = -1;
    if (!join_iteration(&sidecar.usher, &iteration, &err))
        fail_msg("%s", err.text);
    return iteration.decision.action;
}

static void etcd_is_stopped_only_once_it_is_held_back(void **state)
{
    int etcd = scratch_open_socket(fake.settings.plan_dir, ETCD_STOP_SOCKET);
    char datagram;

    (void)state;
    request_restore();
    fake.jumped_ms += 60 * 1000;
    fake.record_reads = 0;
    fake_world_take(&sidecar, &task_restore);
    assert_int_equal(fake.record_reads, 0); /* a healthy member costs the API nothing */
    sidecar.iteration.is_prompted = true;
    fake_world_take(&sidecar, &task_restore);
    assert_true(fake.record_reads == 1 && plan_state() == PLAN_HOLD && recv(etcd, &datagram, 1, 0) == 1);
    sidecar.iteration.plan = PLAN_HOLD;
    fake_world_take(&sidecar, &task_restore);
    assert_true(recv(etcd, &datagram, 1, 0) < 0 && scratch_exists(staged));
    close(etcd);
}

static void a_stop_is_confirmed_only_when_no_etcd_can_start(void **state)
{
    int launcher = scratch_open_socket(fake.settings.plan_dir, ETCD_STOP_SOCKET);

    (void)state;
    request_restore();
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
    assert_non_null(set_record_restore_awaited(&fake.record));
    close(launcher);
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
    assert_true(set_record_restore_awaited(&fake.record) == NULL && plan_state() == PLAN_HOLD);
    fake.record_is_unreadable = true;
    assert_int_equal(join(), JOIN_WAIT);
    fake.record_is_unreadable = false;
    assert_true(set_record_withdraw_restore(&fake.record, "cancelled"));
    assert_int_equal(join(), JOIN_START);
    fake.record_is_unreadable = true;
    assert_int_equal(join(), JOIN_START);
    fake.record_is_unreadable = false;
    sidecar.iteration.is_prompted = true;
    fake.jumped_ms += 60 * 1000;
    fake_world_take(&sidecar, &task_restore);
    assert_false(scratch_exists(staged));
}

static void the_staged_snapshot_is_handed_to_the_launcher(void **state)
{
    (void)state;
    request_restore();
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
    assert_int_equal(join(), JOIN_BEGIN_RESTORE);
    assert_int_equal(join(), JOIN_ARCHIVE);
    scratch_write(scratch_path("%s/" RESTORE_DONE, fake.settings.data_dir), "of an earlier request", 1);
    assert_int_equal(join(), JOIN_BOOTSTRAP);
    assert_true(plan_restores(&fake.settings) &&
                scratch_exists(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir)));
    assert_false(scratch_exists(scratch_path("%s/" RESTORE_DONE, fake.settings.data_dir)));
    assert_string_equal(sidecar.usher.state_file.nonce, ID);
    assert_int_equal(join(), JOIN_BOOTSTRAP); /* until the launcher takes it up */
}

static void another_file_withdraws_the_request(void **state)
{
    (void)state;
    request_restore();
    snprintf(fake.record.restore.sha256, sizeof fake.record.restore.sha256, "5ca1ab1e");
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
    assert_int_equal(join(), JOIN_WITHDRAW_RESTORE);
    assert_true(set_record_restore_phase(&fake.record) == RESTORE_PHASE_WITHDRAWN &&
                fake.record.restore.why[0] != '\0');
    assert_int_equal(join(), JOIN_START);
}

static void assert_withdrawn(const char *why)
{
    assert_int_equal(set_record_restore_phase(&fake.record), RESTORE_PHASE_WITHDRAWN);
    if (strstr(fake.record.restore.why, why) == NULL)
        fail_msg("%s", fake.record.restore.why);
    assert_string_equal(fake.last_event, "RestoreWithdrawn");
}

static void the_others_stop_only_after_the_trial(void **state)
{
    (void)state;
    request_trial();
    assert_int_equal(join(), JOIN_WAIT);
    assert_true(plan_state() == PLAN_HOLD && !plan_restores(&fake.settings));
    assert_true(plan_contains(&fake.settings, staged) && plan_contains(&fake.settings, "-" ID "\n") &&
                plan_contains(&fake.settings, "\ntrial-scheme=http\nrestore-bump=5000\n") &&
                plan_contains(&fake.settings, "\ndatabase-bytes=1\n"));
    launcher_reports("token-ffffffffffffffffffffffffffffffff\nfails\nan earlier request\n");
    assert_int_equal(join(), JOIN_WAIT);
    launcher_reports("token-" ID "\nruns\n\n");
    assert_int_equal(join(), JOIN_WAIT);
    trial_serves(5000, "3.6.18");
    fake.swap_fails = true;
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
    assert_false(plan_contains(&fake.settings, staged));
    launcher_reports(""); /* the trial's etcd has been stopped, and its result still counts */
    fake.swap_fails = false;
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
    assert_int_equal(join(), JOIN_BEGIN_RESTORE);
}

static void a_failed_trial_is_withdrawn_with_etcds_error(void **state)
{
    const char *tried = scratch_path("%s/" RESTORE_TRIED, fake.settings.data_dir);

    (void)state;
    request_trial();
    scratch_write(tried, "data", 4);
    launcher_reports("token-" ID "\nfails\netcd exited with code 1\n{\"level\":\"fatal\",\"msg\":\"no key\"}");
    assert_int_equal(join(), JOIN_WITHDRAW_RESTORE);
    assert_withdrawn("the trial on etcd-0 failed: etcd exited with code 1: no key");
    assert_int_equal(join(), JOIN_START);
    fake_world_take(&sidecar, &task_restore);
    assert_false(scratch_exists(scratch_path("%s/" RESTORE_TRIED, fake.settings.data_dir)));
}

static void a_warning_is_not_quoted_as_the_error_of_a_trial(void **state)
{
    (void)state;
    request_trial();
    launcher_reports("token-" ID "\nfails\netcd exited with code 1\n{\"level\":\"warn\",\"msg\":\"harmless\"}");
    assert_int_equal(join(), JOIN_WITHDRAW_RESTORE);
    assert_withdrawn("possibly unrelated: harmless");
}

static void a_failed_login_is_tried_three_times(void **state)
{
    (void)state;
    request_trial();
    launcher_reports("token-" ID "\nserves\nhttp://127.0.0.1:9\n");
    assert_int_equal(join(), JOIN_WAIT);
    assert_int_equal(join(), JOIN_WAIT);
    assert_int_equal(join(), JOIN_WITHDRAW_RESTORE);
    assert_withdrawn("no response");
}

static void a_low_revision_fails_the_trial(void **state)
{
    (void)state;
    request_trial();
    trial_serves(4999, "3.6.18");
    assert_int_equal(join(), JOIN_WITHDRAW_RESTORE);
    assert_withdrawn("revision 4999 instead of 5000");
}

static void etcd_3_4_need_not_raise_the_revision(void **state)
{
    (void)state;
    request_trial();
    trial_serves(7, "3.4.23");
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
}

static void a_script_skips_the_start_of_etcd(void **state)
{
    (void)state;
    request_trial();
    launcher_reports("token-" ID "\nskipped\n\n");
    assert_int_equal(join(), JOIN_CONFIRM_STOP);
}

static void run_task_after_s(int64_t seconds)
{
    fake.jumped_ms += seconds * 1000;
    sidecar.iteration.is_prompted = true;
    fake_world_take(&sidecar, &task_restore);
}

static void a_request_without_progress_is_withdrawn(void **state)
{
    (void)state;
    request_restore();
    fake.record.slots[fake.record.slot_count++] = (struct record_slot){.name = "etcd-1", .id.value = 2};
    run_task_after_s(10);
    run_task_after_s(50);
    assert_true(set_record_note_stopped(&fake.record, "etcd-0", 1));
    run_task_after_s(20);
    run_task_after_s(50);
    assert_int_equal(set_record_restore_phase(&fake.record), RESTORE_PHASE_STOPPING);
    run_task_after_s(10);
    assert_withdrawn("etcd-1 has not confirmed");
}

static void a_running_member_withdraws_a_trial_that_does_not_end(void **state)
{
    (void)state;
    request_trial();
    snprintf(fake.record.restore.slot, sizeof fake.record.restore.slot, "etcd-1");
    fake.record.restore.snapshot_bytes = 1;
    run_task_after_s(10);
    run_task_after_s(350);
    assert_true(set_record_restore_phase(&fake.record) == RESTORE_PHASE_TRYING && plan_state() != PLAN_HOLD);
    run_task_after_s(10);
    assert_withdrawn("etcd-1 has not finished the trial");
}

static enum tri port_is_closed(void *self, const char *url, struct deadline deadline)
{
    (void)self, (void)url, (void)deadline;
    return TRI_NO;
}

static enum tri port_is_open(void *self, const char *url, struct deadline deadline)
{
    (void)self, (void)url, (void)deadline;
    return TRI_YES;
}

static void etcd_is_killed_once_it_refuses_clients(void **state)
{
    int stop = scratch_open_socket(fake.settings.plan_dir, ETCD_STOP_SOCKET),
        kill = scratch_open_socket(fake.settings.plan_dir, ETCD_KILL_SOCKET);
    char datagram;

    (void)state;
    request_restore();
    fake.world.network.port_accepts = port_is_open;
    run_task_after_s(10);
    run_task_after_s(1);
    run_task_after_s(1);
    fake.world.network.port_accepts = port_is_closed;
    run_task_after_s(1);
    assert_true(recv(kill, &datagram, 1, 0) < 0 && sidecar.rerun_at_ms > 0);
    run_task_after_s(1);
    assert_int_equal(recv(kill, &datagram, 1, 0), 1);
    assert_true(set_record_withdraw_restore(&fake.record, "cancelled"));
    run_task_after_s(1);
    assert_true(recv(kill, &datagram, 1, 0) < 0);
    close(stop);
    close(kill);
}

static void a_terminating_pod_confirms_its_stop(void **state)
{
    (void)state;
    request_restore();
    snprintf(fake.record.restore.slot, sizeof fake.record.restore.slot, "etcd-1");
    sidecar.iteration.own.port_accepts = TRI_NO;
    run_task_after_s(10);
    assert_non_null(set_record_restore_awaited(&fake.record));
    sidecar.iteration.asked = LEAVE_ASKED_SIGNAL;
    run_task_after_s(1);
    assert_null(set_record_restore_awaited(&fake.record));
}

static void a_member_that_was_scaled_away_is_not_awaited(void **state)
{
    static const struct {
        enum api_answer pod;
        int64_t replicas;
        bool accepts_newer_data, is_awaited;
    } rows[] = {{API_FOUND, 1, true, true},
                {API_UNKNOWN, 1, true, true},
                {API_NOT_FOUND, 2, true, true},
                {API_NOT_FOUND, 1, false, true},
                {API_NOT_FOUND, 1, true, false}};

    (void)state;
    request_restore();
    fake.record.slots[fake.record.slot_count++] = (struct record_slot){.name = "etcd-1", .id.value = 2};
    assert_true(restore_request_add(&fake.record.restore, "etcd-1") != NULL &&
                set_record_note_stopped(&fake.record, "etcd-0", 1));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fake.other_pod.answer = rows[i].pod;
        fake.set.replicas = rows[i].replicas;
        fake.record.restore.accepts_newer_data = rows[i].accepts_newer_data;
        run_task_after_s(10);
        assert_int_equal(set_record_restore_awaited(&fake.record) != NULL, rows[i].is_awaited);
    }
}

static void a_long_outage_names_the_command(void **state)
{
    (void)state;
    snprintf(fake.settings.set_record, sizeof fake.settings.set_record, "configmap:etcd-usher");
    snprintf(fake.settings.pod_namespace, sizeof fake.settings.pod_namespace, "shop");
    fake.record.snapshot = (struct taken_snapshot){.at_s = 1, .revision = 7, .location = "file:/it's here/one.db"};
    sidecar.iteration.own.has_quorum = false;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    sidecar.iteration.quorum_read_at_ms = fake.world.clock.now_ms(fake.world.self);
    fake.jumped_ms += 10 * 1000;
    fake_world_take(&sidecar, &task_restore);
    assert_string_equal(sidecar.report.restore_advice, "");
    fake.jumped_ms += 6 * 1000;
    fake_world_take(&sidecar, &task_restore);
    assert_non_null(strstr(sidecar.report.restore_advice,
                           "`kubectl usher restore --from 'file:/it'\\''s here/one.db' -n shop --set etcd`"));
    scratch_write(scratch_path("%s/" ETCD_ELECTION_FILE, fake.settings.plan_dir), "10000", 5);
    fake_world_take(&sidecar, &task_restore);
    assert_string_equal(sidecar.report.restore_advice, ""); /* this may still be an election */
    fake.jumped_ms += 90 * 1000;
    fake_world_take(&sidecar, &task_restore);
    assert_non_null(strstr(sidecar.report.restore_advice, "kubectl usher restore"));
    snprintf(fake.record.snapshot.location, sizeof fake.record.snapshot.location, "file:/b/one.db.gz.age");
    fake.jumped_ms += 90 * 1000;
    fake_world_take(&sidecar, &task_restore);
    assert_non_null(strstr(sidecar.report.restore_advice, "one.db.gz.age --decryption-key=KEY_FILE"));
    sidecar.iteration.own.has_quorum = true;
    fake_world_take(&sidecar, &task_restore);
    assert_string_equal(sidecar.report.restore_advice, "");
}

static enum tri reported_as_writable(void)
{
    fake.jumped_ms += 3000;
    fake_world_take(&sidecar, &task_restore);
    fake_world_take(&sidecar, &task_volume);
    return sidecar.report.status.volume_is_writable;
}

static void a_prompt_renews_the_check_of_the_volume(void **state)
{
    (void)state;
    sidecar.iteration.own.answered = true;
    assert_int_equal(reported_as_writable(), TRI_YES);
    snprintf(fake.settings.data_dir, sizeof fake.settings.data_dir, "/nonexistent");
    assert_int_equal(reported_as_writable(), TRI_YES);
    sidecar.iteration.is_prompted = true;
    assert_int_equal(reported_as_writable(), TRI_UNKNOWN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)
    const struct CMUnitTest tests[] = {
        TEST(etcd_is_stopped_only_once_it_is_held_back),
        TEST(a_stop_is_confirmed_only_when_no_etcd_can_start),
        TEST(the_staged_snapshot_is_handed_to_the_launcher),
        TEST(another_file_withdraws_the_request),
        TEST(the_others_stop_only_after_the_trial),
        TEST(a_failed_trial_is_withdrawn_with_etcds_error),
        TEST(a_failed_login_is_tried_three_times),
        TEST(a_low_revision_fails_the_trial),
        TEST(etcd_3_4_need_not_raise_the_revision),
        TEST(a_script_skips_the_start_of_etcd),
        TEST(a_request_without_progress_is_withdrawn),
        TEST(a_running_member_withdraws_a_trial_that_does_not_end),
        TEST(etcd_is_killed_once_it_refuses_clients),
        TEST(a_terminating_pod_confirms_its_stop),
        TEST(a_warning_is_not_quoted_as_the_error_of_a_trial),
        TEST(a_member_that_was_scaled_away_is_not_awaited),
        TEST(a_long_outage_names_the_command),
        TEST(a_prompt_renews_the_check_of_the_volume),
    };

    return cmocka_run_group_tests_name("sidecar_restore", tests, NULL, NULL);
}
