/* Bootstrap from a snapshot: it never happens without the snapshot, and only where an empty cluster would be
 * bootstrapped. Also tests the cleanup of the volume. */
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
#include "member/join/join_loop.h"
#include "scratch.h"
#include "usher/destructive/destructive.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/plan.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/wal_header.h"

static struct fake_world fake;
static struct usher usher;
static char launch[64 * 1024];

/* No endpoint responds, no cluster is recorded, and this pod is the bootstrap member. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&usher, 0, sizeof usher);
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 1);
    fake.view.live = LIVE_UNREACHABLE;
    fake.view.endpoint_count = fake.view.list.count = 0;
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    fake.world.has_kubernetes = false;
    fake.settings.join.bootstrap = BOOTSTRAP_RECORD;
    fake.settings.join.restores = true;
    fake.settings.restore_bump = 7;
    snprintf(fake.settings.restore_from, sizeof fake.settings.restore_from, "file:/backup.db");
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

static enum reason iterate(void)
{
    struct usher_error err = {0};
    struct join_iteration iteration = {0};

    if (!join_iteration(&usher, &iteration, &err))
        fail_msg("%s", err.text);
    scratch_read(scratch_path("%s/launch", fake.settings.plan_dir), launch, sizeof launch);
    return iteration.decision.reason;
}

static void write_snapshot(void)
{
    scratch_write(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), "x", 1);
}

static void assert_waits(enum reason reason, const char *evidence)
{
    assert_int_equal(iterate(), reason);
    assert_null(strstr(launch, "state=start"));
    assert_non_null(strstr(usher.progress.message.text, evidence));
    assert_int_equal(fake.record.state, RECORD_EMPTY);
}

/* Whatever is wrong with the snapshot, the agent writes neither a claim nor a plan that starts etcd. */
static void no_bootstrap_without_the_snapshot(void **state)
{
    (void)state;
    assert_waits(REASON_SNAPSHOT_COMES, "fetching the snapshot from file:/backup.db");
    assert_string_equal(
        fake.job.command_line,
        scratch_path("fetch-snapshot file:/backup.db %s/" RESTORE_SNAPSHOT " --scheduled", fake.settings.data_dir));
    snprintf(fake.job.result, sizeof fake.job.result, "{\"failure\": \"the folder is empty\"}");
    assert_waits(REASON_NO_SNAPSHOT, "the folder is empty");
    snprintf(fake.job.result, sizeof fake.job.result, "{}");
    assert_waits(REASON_SNAPSHOT_COMES, "fetching the snapshot");

    fake.job.state = JOB_FAILED;
    fake.job.error = "the bucket is closed";
    assert_waits(REASON_NO_SNAPSHOT, "the bucket is closed");
    assert_waits(REASON_NO_SNAPSHOT, "the bucket is closed");
    assert_int_equal(fake.job.starts, 1);

    fake.jumped_ms += 15 * 1000;
    assert_waits(REASON_SNAPSHOT_COMES, "fetching the snapshot");
    fake.job.state = JOB_DONE; /* but its file is gone */
    assert_waits(REASON_SNAPSHOT_COMES, "fetching the snapshot");
    assert_int_equal(fake.job.starts, 3);
}

/* Two downloads would write the same file. */
static void a_sidecar_leaves_the_download_to_init(void **state)
{
    (void)state;
    usher.is_sidecar = true;
    assert_waits(REASON_SNAPSHOT_COMES, "");
    assert_int_equal(fake.job.starts, 0);
}

static struct peer_agent peer;

static void read_agent_states(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                              struct peer_agent *out)
{
    (void)self, (void)client_urls, (void)deadline;
    for (size_t i = 0; i < count; i++)
        out[i] = peer;
}

static void add_peer_machine(void)
{
    fake.world.agents.read_states = read_agent_states;
    fake.settings.endpoint_count = 1;
    snprintf(fake.settings.endpoints[0], URL_BYTES, "http://b:2379");
    fake.view.endpoint_count = 1;
    fake.view.endpoints[0] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .reach = REACH_REFUSED};
    snprintf(fake.view.endpoints[0].address, URL_BYTES, "http://b:2379");
}

/* Whatever prevents an empty bootstrap also prevents a restore, with or without the snapshot, and nothing is
 * downloaded. */
static void other_agents_can_prevent_a_restore(void **state)
{
    (void)state;
    add_peer_machine();
    peer = (struct peer_agent){.state = PEER_AGENT_HAS_CLUSTER, .cluster.value = 0xc2};
    assert_int_equal(iterate(), REASON_CLUSTER_REMEMBERED);
    write_snapshot();
    assert_int_equal(iterate(), REASON_CLUSTER_REMEMBERED);
    assert_int_equal(fake.job.starts, 0);
    peer = (struct peer_agent){.state = PEER_AGENT_EMPTY};
    assert_int_equal(iterate(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
}

/* The plan has format 2, because older launchers accept only format 1. Its cluster state is `existing`, so that an etcd
 * without data exits. */
static void the_plan_makes_the_launcher_restore(void **state)
{
    enum plan_state plan = PLAN_UNKNOWN;
    bool bootstraps = false;

    (void)state;
    write_snapshot();
    assert_int_equal(iterate(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    assert_int_equal(fake.job.starts, 0);
    assert_int_equal(fake.record.state, RECORD_CLAIMED);
    assert_int_equal(strncmp(launch, "format=2\nstate=start\n", 21), 0);
    assert_non_null(strstr(launch, "\ninitial-cluster-state=existing\n"));
    assert_non_null(strstr(launch, scratch_path("\nrestore-from=%s/" RESTORE_SNAPSHOT "\nrestore-bump=7\nend=1\n",
                                                fake.settings.data_dir)));
    assert_non_null(strstr(
        launch, scratch_path("-%s\n", usher.state_file.nonce))); /* a unique cluster token, and thus unique IDs */
    scratch_read(scratch_path("%s/etcd.env", fake.settings.plan_dir), launch, sizeof launch);
    assert_non_null(strstr(launch, "ETCD_INITIAL_CLUSTER_STATE='existing'"));
    assert_int_equal(plan_read(&fake.settings, &plan, &bootstraps), PLAN_FILE_READ);
    assert_true(plan == PLAN_START && bootstraps);
}

/* A problem that would make the first etcd fail is reported before the bootstrap is claimed. */
static void lack_of_space_and_the_last_failure_are_reported(void **state)
{
    const char *end = scratch_path("%s/etcd-end", fake.settings.plan_dir);

    (void)state;
    write_snapshot();
    assert_int_equal(truncate(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), INT64_C(1) << 42), 0);
    assert_int_equal(iterate(), REASON_NO_SNAPSHOT);
    assert_non_null(strstr(usher.progress.message.text, "needs 4398174 MB"));
    assert_int_equal(fake.record.state, RECORD_EMPTY);
    assert_int_equal(truncate(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), 4711), 0);
    scratch_write(end, "Error: no", 9);
    assert_int_equal(iterate(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    assert_non_null(strstr(launch, "\ndatabase-bytes=4711\n"));
    assert_non_null(strstr(usher.progress.message.text, "the last restore attempt failed: Error: no"));
}

/* etcd accepts a snapshot of an older version. A snapshot of a newer version would need a downgrade. */
static void a_snapshot_of_a_newer_etcd_is_refused(void **state)
{
    static const struct {
        const char *ours, *written_by;
        enum reason reason;
    } rows[] = {{"3.5.21", "3.6.0", REASON_SNAPSHOT_TOO_NEW},
                {"3.5.21", "3.5.0", REASON_BOOTSTRAP_FROM_SNAPSHOT},
                {"3.6.4", "3.5.0", REASON_BOOTSTRAP_FROM_SNAPSHOT},
                {"", "3.6.0", REASON_BOOTSTRAP_FROM_SNAPSHOT}}; /* the etcd version is unknown */
    static uint8_t pages[BOLT_BYTES];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(scratch_remove(state) + set_up(state), 0);
        snprintf(fake.settings.etcd_version, VERSION_BYTES, "%s", rows[i].ours);
        bolt_give_text(pages, "cluster", "clusterVersion", rows[i].written_by);
        scratch_write(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), pages, sizeof pages);
        assert_int_equal(iterate(), rows[i].reason);
        if (rows[i].reason == REASON_SNAPSHOT_TOO_NEW)
            assert_non_null(strstr(usher.progress.message.text, "etcd 3.6.0, but this pod runs 3.5.21"));
    }
}

/* Records a cluster with two slots, and an operator's permit to replace it with a snapshot. */
static void permit_restore(void)
{
    fake.record =
        (struct set_record){.state = RECORD_CLUSTER, .cluster.value = FAKE_CLUSTER, .slot_count = 2, .version = "1"};
    snprintf(fake.record.slots[0].name, NAME_BYTES, "etcd-0");
    snprintf(fake.record.slots[1].name, NAME_BYTES, "etcd-1");
    permit_list_parse(&fake.record.permits, "restore=c1", PERMIT_FROM_RECORD);
    usher.observed.record_read_at_ms = -1;
}

/* Clients may still write to a pod that is not known to have terminated. */
static void the_restore_waits_while_an_old_pod_may_run(void **state)
{
    static const struct {
        enum api_answer answer;
        bool is_deleted;
        enum reason reason;
    } rows[] = {{API_FOUND, true, REASON_RESTORE_HELD_UP},
                {API_UNKNOWN, false, REASON_RESTORE_HELD_UP},
                {API_FOUND, false, REASON_RESTORE_BEGINS}, /* the replacement pod */
                {API_NOT_FOUND, false, REASON_RESTORE_BEGINS}};

    (void)state;
    fake.world.has_kubernetes = true;
    write_snapshot();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        permit_restore();
        fake.other_pod = (struct pod_facts){.answer = rows[i].answer, .is_deleted = rows[i].is_deleted};
        fake.other_pod_reads = 0;
        assert_int_equal(iterate(), rows[i].reason);
        assert_int_equal(fake.other_pod_reads, 1); /* only the other pod is read, not our own */
    }
}

/* The pod that delayed the restore has terminated, but the agent on another machine now hangs. That agent responded in
 * the previous poll, and has to be queried again. */
static void other_agents_are_queried_again_after_a_pod_terminates(void **state)
{
    (void)state;
    fake.world.has_kubernetes = true;
    write_snapshot();
    add_peer_machine();
    permit_restore();
    peer = (struct peer_agent){.state = PEER_AGENT_EMPTY};
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .is_deleted = true};
    assert_int_equal(iterate(), REASON_RESTORE_HELD_UP);
    peer = (struct peer_agent){.state = PEER_AGENT_UNKNOWN};
    fake.other_pod = (struct pod_facts){.answer = API_NOT_FOUND};
    assert_int_equal(iterate(), REASON_RESTORE_HELD_UP);
    peer = (struct peer_agent){.state = PEER_AGENT_EMPTY};
    assert_int_equal(iterate(), REASON_RESTORE_BEGINS);
}

/* A sidecar that lacks init's restore settings does not bootstrap an empty cluster instead of the restored one. */
static void a_sidecar_without_restore_settings_keeps_the_plan(void **state)
{
    (void)state;
    write_snapshot();
    assert_int_equal(iterate(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    fake.settings.join.restores = false;
    fake.settings.restore_from[0] = '\0';
    assert_int_equal(iterate(), REASON_BOOTSTRAP_PLANNED);
    assert_int_equal(strncmp(launch, "format=2\n", 9), 0);
}

/* If an empty bootstrap would wait, a restore waits too, and nothing is downloaded. */
static void an_existing_cluster_is_not_restored(void **state)
{
    (void)state;
    fake.record = (struct set_record){.state = RECORD_CLUSTER, .cluster.value = FAKE_CLUSTER};
    assert_int_equal(iterate(), REASON_RECORD_HAS_CLUSTER);
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    scratch_lay_member(fake.settings.data_dir);
    assert_int_equal(iterate(), REASON_START_UNSEEN);
    assert_int_equal(fake.job.starts, 0);
}

/* While the launcher restores the snapshot, the agent behaves as if etcd were running. */
static void a_restore_in_progress_counts_as_a_running_etcd(void **state)
{
    const char *data_dir = fake.settings.data_dir;
    int lock;

    (void)state;
    write_snapshot();
    assert_int_equal(iterate(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    lock = open(scratch_path("%s/" RESTORE_SNAPSHOT, data_dir), O_RDONLY | O_CLOEXEC);
    assert_int_equal(flock(lock, LOCK_EX), 0);
    assert_true(wal_is_being_restored(data_dir));
    assert_int_equal(iterate(), REASON_ETCD_LIVES);
    close(lock);
    assert_false(wal_is_being_restored(data_dir));
    assert_int_equal(iterate(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
}

static void write_file(const char *path) { scratch_write(path, "x", 1); }

/* A kill between the two renames leaves a WAL without its database, which is not yet any member's data. */
static void only_the_leftovers_of_a_restore_are_discarded(void **state)
{
    const char *dir = *state, *data = scratch_path("%s/d", dir), *wal = scratch_path("%s/w/wal", dir);
    struct usher_error err = {0};

    write_file(scratch_path("%s/" RESTORE_SNAPSHOT, data));
    write_file(scratch_path("%s/" RESTORE_FOLDER "/member/snap/db", data));
    write_file(scratch_path("%s" RESTORE_FOLDER "/0.wal", wal));
    write_file(scratch_path("%s/0.wal", wal)); /* of an unrelated etcd */
    assert_true(data_dir_discard_restore(data, wal, &err));
    assert_int_equal(scratch_count(data, ".usher"), 0);
    assert_true(scratch_exists(scratch_path("%s/0.wal", wal)) &&
                !scratch_exists(scratch_path("%s" RESTORE_FOLDER, wal)));
    write_file(scratch_path("%s/" RESTORE_DONE "/member/snap/db", data)); /* only the WAL was renamed */
    assert_true(data_dir_discard_restore(data, wal, &err));
    assert_false(scratch_exists(wal) || scratch_exists(scratch_path("%s/" RESTORE_DONE, data)));
    write_file(scratch_path("%s/0.wal", wal)); /* both renames are done */
    write_file(scratch_path("%s/member/snap/db", data));
    scratch_mkdir(scratch_path("%s/" RESTORE_DONE, data));
    assert_true(data_dir_discard_restore(data, wal, &err));
    assert_true(scratch_exists(scratch_path("%s/0.wal", wal)) &&
                scratch_exists(scratch_path("%s/member/snap/db", data)));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(no_bootstrap_without_the_snapshot, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_sidecar_leaves_the_download_to_init, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(other_agents_can_prevent_a_restore, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(the_plan_makes_the_launcher_restore, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(lack_of_space_and_the_last_failure_are_reported, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_snapshot_of_a_newer_etcd_is_refused, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(the_restore_waits_while_an_old_pod_may_run, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(other_agents_are_queried_again_after_a_pod_terminates, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_sidecar_without_restore_settings_keeps_the_plan, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(an_existing_cluster_is_not_restored, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_restore_in_progress_counts_as_a_running_etcd, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(only_the_leftovers_of_a_restore_are_discarded, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests_name("restore", tests, NULL, NULL);
}
