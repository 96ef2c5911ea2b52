/* A cluster that is founded from a snapshot: never without it, only where an empty one would be founded, and what is
 * left on the volume. */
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
#include "usher/core/join/trial_protocol.h"
#include "usher/disk/data_dir.h"
#include "usher/disk/wal_header.h"
#include "usher/join/join_loop.h"
#include "usher/join/plan.h"

static struct fake_world fake;
static struct usher usher;
static enum restore_state fetched; /* what the world says */
static unsigned fetches;
static char launch[64 * 1024];

static enum restore_state fetch(void *self, const char *path, char out_words[RESTORE_STATUS_BYTES])
{
    (void)self;
    fetches++;
    assert_string_equal(path, scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir));
    snprintf(out_words, RESTORE_STATUS_BYTES, "the bucket is closed");
    return fetched;
}

/* Nobody answers, nobody has founded, and this pod is the one that does. */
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
    fake.world.host.fetch_snapshot = fetch;
    fake.settings.join.bootstrap = BOOTSTRAP_RECORD;
    fake.settings.join.restores = true;
    fake.settings.restore_bump = 7;
    snprintf(fake.settings.restore_from, sizeof fake.settings.restore_from, "file:/backup.db");
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    fetches = 0;
    fetched = RESTORE_FETCHING;
    return 0;
}

static enum reason turn(void)
{
    struct usher_error err = {0};
    struct join_iteration turn = {0};

    if (!join_iteration(&usher, &turn, &err))
        fail_msg("%s", err.text);
    scratch_read(scratch_path("%s/launch", fake.settings.plan_dir), launch, sizeof launch);
    return turn.decision.reason;
}

static void lay_snapshot(void) { scratch_write(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), "x", 1); }

/* Whatever is wrong with the snapshot: neither a claim nor a plan that starts. */
static void nothing_is_founded_without_it(void **state)
{
    static const struct {
        enum restore_state state;
        enum reason reason;
    } rows[] = {{RESTORE_FETCHING, REASON_SNAPSHOT_COMES},
                {RESTORE_UNKNOWN, REASON_SNAPSHOT_COMES},
                {RESTORE_FAILED, REASON_NO_SNAPSHOT},
                {RESTORE_TOO_NEW, REASON_SNAPSHOT_TOO_NEW}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        fetched = rows[i].state;
        assert_int_equal(turn(), rows[i].reason);
        assert_null(strstr(launch, "state=start"));
        assert_non_null(strstr(usher.progress.message.text, "the bucket is closed"));
        assert_int_equal(fake.record.state, RECORD_EMPTY);
    }
    fake.world.host.fetch_snapshot = stub_world(NULL).host.fetch_snapshot;
    assert_int_equal(turn(), REASON_SNAPSHOT_COMES);
}

static struct peer_agent neighbour;

static void tell(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                 struct peer_agent *out)
{
    (void)self, (void)client_urls, (void)deadline;
    for (size_t i = 0; i < count; i++)
        out[i] = neighbour;
}

static void lay_machine_beside_us(void)
{
    fake.world.agents.read_states = tell;
    fake.settings.endpoint_count = 1;
    snprintf(fake.settings.endpoints[0], URL_BYTES, "http://b:2379");
    fake.view.endpoint_count = 1;
    fake.view.endpoints[0] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .reach = REACH_REFUSED};
    snprintf(fake.view.endpoints[0].address, URL_BYTES, "http://b:2379");
}

/* What speaks against an empty cluster speaks against a restored one, be the snapshot here or not, and nothing is
 * fetched for it. */
static void the_others_are_heard_as_well(void **state)
{
    (void)state;
    lay_machine_beside_us();
    neighbour = (struct peer_agent){.word = PEER_AGENT_HAS_CLUSTER, .cluster.value = 0xc2};
    assert_int_equal(turn(), REASON_CLUSTER_REMEMBERED);
    lay_snapshot();
    assert_int_equal(turn(), REASON_CLUSTER_REMEMBERED);
    assert_int_equal(fetches, 0);
    neighbour = (struct peer_agent){.word = PEER_AGENT_EMPTY};
    assert_int_equal(turn(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
}

/* Launchers of before know format 1 alone, and an etcd without data must end by itself: `existing`. */
static void what_the_launcher_is_told(void **state)
{
    enum plan_state plan = PLAN_UNKNOWN;
    bool founds = false;

    (void)state;
    lay_snapshot();
    assert_int_equal(turn(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    assert_int_equal(fetches, 0);
    assert_int_equal(fake.record.state, RECORD_CLAIMED);
    assert_int_equal(strncmp(launch, "format=2\nstate=start\n", 21), 0);
    assert_non_null(strstr(launch, "\ninitial-cluster-state=existing\n"));
    assert_non_null(strstr(launch, scratch_path("\nrestore-from=%s/" RESTORE_SNAPSHOT "\nrestore-bump=7\nend=1\n",
                                                fake.settings.data_dir)));
    assert_non_null(strstr(launch, scratch_path("-%s\n", usher.state_file.nonce))); /* a token of its own, and so IDs */
    scratch_read(scratch_path("%s/etcd.env", fake.settings.plan_dir), launch, sizeof launch);
    assert_non_null(strstr(launch, "ETCD_INITIAL_CLUSTER_STATE='existing'"));
    assert_int_equal(plan_read(&fake.settings, &plan, &founds), PLAN_FILE_READ);
    assert_true(plan == PLAN_START && founds);
}

/* What its first etcd would fail by is told before anybody claims anything. */
static void what_speaks_against_a_snapshot(void **state)
{
    const char *end = scratch_path("%s/etcd-end", fake.settings.plan_dir);

    (void)state;
    lay_snapshot();
    assert_int_equal(truncate(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), INT64_C(1) << 42), 0);
    assert_int_equal(turn(), REASON_NO_SNAPSHOT);
    assert_non_null(strstr(usher.progress.message.text, "needs 4398174 MB"));
    assert_int_equal(fake.record.state, RECORD_EMPTY);
    assert_int_equal(truncate(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), 4711), 0);
    scratch_write(end, "Error: no", 9);
    assert_int_equal(turn(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    assert_non_null(strstr(launch, "\ndatabase-bytes=4711\n"));
    assert_non_null(strstr(usher.progress.message.text, "the last restore attempt failed: Error: no"));
}

/* An etcd goes on with what an older one wrote, and would have to downgrade a newer one's cluster. */
static void whose_snapshot_it_may_be(void **state)
{
    static const struct {
        const char *ours, *written_by;
        enum reason reason;
    } rows[] = {{"3.5.21", "3.6.0", REASON_SNAPSHOT_TOO_NEW},
                {"3.5.21", "3.5.0", REASON_BOOTSTRAP_FROM_SNAPSHOT},
                {"3.6.4", "3.5.0", REASON_BOOTSTRAP_FROM_SNAPSHOT},
                {"", "3.6.0", REASON_BOOTSTRAP_FROM_SNAPSHOT}}; /* nobody knows which etcd will run */
    static uint8_t pages[BOLT_BYTES];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(scratch_remove(state) + set_up(state), 0);
        snprintf(fake.settings.etcd_version, VERSION_BYTES, "%s", rows[i].ours);
        bolt_give_text(pages, "cluster", "clusterVersion", rows[i].written_by);
        scratch_write(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), pages, sizeof pages);
        assert_int_equal(turn(), rows[i].reason);
        if (rows[i].reason == REASON_SNAPSHOT_TOO_NEW)
            assert_non_null(strstr(usher.progress.message.text, "etcd 3.6.0, but this pod runs 3.5.21"));
    }
}

/* A person did, by the permit in the record of our two slots. */
static void give_up_cluster(void)
{
    fake.record =
        (struct set_record){.state = RECORD_CLUSTER, .cluster.value = FAKE_CLUSTER, .slot_count = 2, .version = "1"};
    snprintf(fake.record.slots[0].name, NAME_BYTES, "etcd-0");
    snprintf(fake.record.slots[1].name, NAME_BYTES, "etcd-1");
    permit_list_parse(&fake.record.permits, "restore=c1", PERMIT_FROM_RECORD);
    usher.observed.record_read_at_ms = -1;
}

/* A set gives its cluster up, and clients may still write to a pod that nobody has seen end. */
static void nothing_is_given_up_while_a_pod_may_run(void **state)
{
    static const struct {
        enum api_answer answer;
        bool is_deleted;
        enum reason reason;
    } rows[] = {{API_FOUND, true, REASON_RESTORE_HELD_UP},
                {API_UNKNOWN, false, REASON_RESTORE_HELD_UP},
                {API_FOUND, false, REASON_RESTORE_BEGINS}, /* the new one */
                {API_NOT_FOUND, false, REASON_RESTORE_BEGINS}};

    (void)state;
    fake.world.has_kubernetes = true;
    lay_snapshot();
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        give_up_cluster();
        fake.other_pod = (struct pod_facts){.answer = rows[i].answer, .is_deleted = rows[i].is_deleted};
        fake.other_pod_reads = 0;
        assert_int_equal(turn(), rows[i].reason);
        assert_int_equal(fake.other_pod_reads, 1); /* we run ourselves, and hold no data back */
    }
}

/* The pod that held it up has ended, and another machine's etcd-usher hangs: it was asked in the look before, and is
 * asked again. */
static void whoever_held_it_up_hides_nobody(void **state)
{
    (void)state;
    fake.world.has_kubernetes = true;
    lay_snapshot();
    lay_machine_beside_us();
    give_up_cluster();
    neighbour = (struct peer_agent){.word = PEER_AGENT_EMPTY};
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .is_deleted = true};
    assert_int_equal(turn(), REASON_RESTORE_HELD_UP);
    neighbour = (struct peer_agent){.word = PEER_AGENT_UNKNOWN};
    fake.other_pod = (struct pod_facts){.answer = API_NOT_FOUND};
    assert_int_equal(turn(), REASON_RESTORE_HELD_UP);
    neighbour = (struct peer_agent){.word = PEER_AGENT_EMPTY};
    assert_int_equal(turn(), REASON_RESTORE_BEGINS);
}

/* A sidecar that was told less than init does not found an empty cluster in the place of the restored one. */
static void who_was_told_less_keeps_the_plan(void **state)
{
    (void)state;
    lay_snapshot();
    assert_int_equal(turn(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    fake.settings.join.restores = false;
    fake.settings.restore_from[0] = '\0';
    assert_int_equal(turn(), REASON_BOOTSTRAP_PLANNED);
    assert_int_equal(strncmp(launch, "format=2\n", 9), 0);
}

/* Where an empty founding would wait, this one does, and nothing is fetched. */
static void a_set_that_exists_is_left_alone(void **state)
{
    (void)state;
    fake.record = (struct set_record){.state = RECORD_CLUSTER, .cluster.value = FAKE_CLUSTER};
    assert_int_equal(turn(), REASON_RECORD_HAS_CLUSTER);
    fake.record = (struct set_record){.state = RECORD_EMPTY};
    scratch_lay_member(fake.settings.data_dir);
    assert_int_equal(turn(), REASON_START_UNSEEN);
    assert_int_equal(fetches, 0);
}

/* Its launcher is at work: as if an etcd lived here. */
static void while_it_is_restored(void **state)
{
    const char *data_dir = fake.settings.data_dir;
    int lock;

    (void)state;
    lay_snapshot();
    assert_int_equal(turn(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    lock = open(scratch_path("%s/" RESTORE_SNAPSHOT, data_dir), O_RDONLY | O_CLOEXEC);
    assert_int_equal(flock(lock, LOCK_EX), 0);
    assert_true(wal_is_being_restored(data_dir));
    assert_int_equal(turn(), REASON_ETCD_LIVES);
    close(lock);
    assert_false(wal_is_being_restored(data_dir));
    assert_int_equal(turn(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
}

static void write_file(const char *path) { scratch_write(path, "x", 1); }

/* A kill between the two renames leaves a WAL without its database: no member's data, and not yet anybody's. */
static void what_a_restore_left(void **state)
{
    const char *folder = *state, *data = scratch_path("%s/d", folder), *wal = scratch_path("%s/w/wal", folder);
    struct usher_error err = {0};

    write_file(scratch_path("%s/" RESTORE_SNAPSHOT, data));
    write_file(scratch_path("%s/" RESTORE_FOLDER "/member/snap/db", data));
    write_file(scratch_path("%s" RESTORE_FOLDER "/0.wal", wal));
    write_file(scratch_path("%s/0.wal", wal)); /* of an etcd that is none of ours */
    assert_true(data_dir_discard_restore(data, wal, &err));
    assert_int_equal(scratch_count(data, ".usher"), 0);
    assert_true(scratch_exists(scratch_path("%s/0.wal", wal)) &&
                !scratch_exists(scratch_path("%s" RESTORE_FOLDER, wal)));
    write_file(scratch_path("%s/" RESTORE_DONE "/member/snap/db", data)); /* half in place */
    assert_true(data_dir_discard_restore(data, wal, &err));
    assert_false(scratch_exists(wal) || scratch_exists(scratch_path("%s/" RESTORE_DONE, data)));
    write_file(scratch_path("%s/0.wal", wal)); /* all in place */
    write_file(scratch_path("%s/member/snap/db", data));
    scratch_mkdir(scratch_path("%s/" RESTORE_DONE, data));
    assert_true(data_dir_discard_restore(data, wal, &err));
    assert_true(scratch_exists(scratch_path("%s/0.wal", wal)) &&
                scratch_exists(scratch_path("%s/member/snap/db", data)));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nothing_is_founded_without_it, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(the_others_are_heard_as_well, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(what_the_launcher_is_told, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(what_speaks_against_a_snapshot, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(whose_snapshot_it_may_be, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(nothing_is_given_up_while_a_pod_may_run, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(whoever_held_it_up_hides_nobody, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(who_was_told_less_keeps_the_plan, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(a_set_that_exists_is_left_alone, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(while_it_is_restored, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(what_a_restore_left, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests_name("restore", tests, NULL, NULL);
}
