/* The sidecar's reconcile task: it keeps the state file, the start plan and the set record up to date, and holds etcd
 * back if another cluster is recorded or the member was removed. */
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
#include "usher/member/join/plan.h"
#include "usher/volume/state_file.h"

#define NONCE "00112233445566778899aabbccddeeff"

static struct fake_world fake;
static struct sidecar sidecar;

/* A voter that was never reconciled: it has no state file, and its plan is not yet settled. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    sidecar.iteration.state.start_is_settled = sidecar.iteration.state.is_recorded = false;
    sidecar.iteration.plan = PLAN_START;
    sidecar.usher.facts.wal.state = WAL_IDS;
    sidecar.usher.facts.wal.cluster.value = FAKE_CLUSTER;
    sidecar.usher.facts.wal.member.value = 1;
    return 0;
}

static struct state_file read_state_file(void)
{
    struct state_file file = {0};
    struct usher_error err = {0};
    assert_int_equal(state_file_read(fake.settings.data_dir, &file, &err), STATE_FILE_READ);
    return file;
}

static enum plan_state plan(bool *out_is_new)
{
    enum plan_state state = PLAN_UNKNOWN;
    return plan_read(&fake.settings, &state, out_is_new) == PLAN_FILE_READ ? state : PLAN_UNKNOWN;
}

static void bootstrap(bool was_voter)
{
    snprintf(sidecar.usher.state_file.nonce, NONCE_BYTES, NONCE);
    sidecar.usher.state_file.was_voter = was_voter;
}

static void record_another_cluster(void)
{
    fake.record.cluster.value = 0xbad;
    set_record_update_state(&fake.record);
}

/* -- the state file and the plan -- */

static void the_state_file_lists_the_voters(void **state)
{
    bool is_new = true;
    struct state_file file;

    (void)state;
    fake_world_take(&sidecar, &task_reconcile);
    file = read_state_file();
    assert_true(file.was_voter && file.cluster.value == FAKE_CLUSTER && file.voter_count == 3);
    assert_string_equal(file.voter_urls[2], "http://etcd-2.peers:2380");
    /* Only the other members: our own endpoint is useless if the cluster is lost. */
    assert_int_equal(file.endpoint_count, 2);
    assert_string_equal(file.endpoints[0], "http://1");
    assert_true(plan(&is_new) == PLAN_START && !is_new);
    assert_true(sidecar.iteration.state.start_is_settled && sidecar.iteration.state.is_recorded);
}

static void a_learner_is_not_saved_as_a_voter(void **state)
{
    (void)state;
    sidecar.iteration.membership = MEMBERSHIP_LEARNER;
    sidecar.usher.view.list.members[0].is_learner = true;
    fake_world_take(&sidecar, &task_reconcile);
    assert_false(read_state_file().was_voter);
    assert_int_equal(read_state_file().voter_count, 2);
}

/* Once the WAL exists, the nonce is marked as used, and the next start uses the cluster state `existing`. */
static void a_bootstrap_is_settled_once_the_wal_exists(void **state)
{
    bool is_new = true;

    (void)state;
    bootstrap(false);
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(read_state_file().nonce_was_used && plan(&is_new) == PLAN_START && !is_new);
    fake_world_take(&sidecar, &task_reconcile); /* the set record is now known to list our member */
    assert_true(read_state_file().was_voter);
}

/* While this process runs, its cluster is abandoned (forget=) and the set record is emptied. Until the record names the
 * new cluster, the member must not count as an established voter, which would keep serving after a competing
 * bootstrap. */
static void a_repeated_bootstrap_starts_unrecorded(void **state)
{
    bool is_new = false;

    (void)state;
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(sidecar.iteration.state.is_recorded);
    fake.settings.join.bootstrap = BOOTSTRAP_RECORD;
    assert_int_equal(remove(scratch_path("%s/usher.json", fake.settings.data_dir)), 0);
    fake.record = (struct set_record){.state = RECORD_EMPTY, .version = "9"};
    fake.view = (struct cluster_view){.live = LIVE_UNREACHABLE};
    sidecar.usher.facts.wal = (struct wal_facts){.state = WAL_NONE};
    sidecar.iteration.own = (struct own_etcd){.port_accepts = TRI_NO};
    for (int i = 0; i < 20; i++, fake.jumped_ms += 1000)
        fake_world_take(&sidecar, &task_join);
    assert_true(plan(&is_new) == PLAN_START && is_new);
    assert_false(sidecar.iteration.state.is_recorded);
}

/* Repeated corruption would otherwise fill the volume with archives during the life of one pod. */
static void archives_are_pruned_after_each_join(void **state)
{
    const char *first, *second;

    (void)state;
    first = scratch_path("%s/usher-archive-20260101T000000Z-damaged-1", fake.settings.data_dir);
    second = scratch_path("%s/usher-archive-20260102T000000Z-damaged-2", fake.settings.data_dir);
    scratch_mkdir(first);
    fake_world_take(&sidecar, &task_reconcile);
    assert_false(scratch_exists(first));
    scratch_mkdir(second);
    sidecar.iteration.membership = MEMBERSHIP_LEARNER;
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(scratch_exists(second));
    sidecar.iteration.membership = MEMBERSHIP_VOTER;
    fake_world_take(&sidecar, &task_reconcile);
    assert_false(scratch_exists(second));
}

static void without_a_wal_nothing_is_settled(void **state)
{
    (void)state;
    bootstrap(false);
    sidecar.usher.facts.wal.state = WAL_NONE;
    fake_world_take(&sidecar, &task_reconcile);
    assert_false(sidecar.iteration.state.start_is_settled);
    assert_false(read_state_file().nonce_was_used);
}

static void nothing_is_written_without_a_confirmed_view(void **state)
{
    struct state_file file = {0};

    (void)state;
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake_world_take(&sidecar, &task_reconcile);
    sidecar.usher.view.live = LIVE_REACHABLE;
    sidecar.iteration.own.answered = false;
    fake_world_take(&sidecar, &task_reconcile);
    sidecar.iteration.own.answered = true;
    sidecar.usher.view.cluster.value = 0xbad;
    fake_world_take(&sidecar, &task_reconcile);
    assert_int_equal(state_file_read(fake.settings.data_dir, &file, NULL), STATE_FILE_ABSENT);
    assert_true(fake.record_reads == 0 && fake.record_swaps == 0);
}

/* -- the set record -- */

static void an_unchanged_record_is_not_rewritten(void **state)
{
    (void)state;
    fake_world_take(&sidecar, &task_reconcile);
    assert_int_equal(fake.record_reads, 1);
    fake.record_swaps = 0;
    for (int i = 0; i < 10; i++)
        fake_world_take(&sidecar, &task_reconcile);
    assert_true(fake.record_reads == 1 && fake.record_swaps == 0);
}

static void a_list_that_changes_is_recorded_at_once(void **state)
{
    unsigned reads;

    (void)state;
    fake_world_take(&sidecar, &task_reconcile);
    reads = fake.record_reads;
    sidecar.usher.view.list.count = 2;
    fake_world_take(&sidecar, &task_reconcile);
    assert_int_equal(fake.record_reads, reads + 1);
    assert_int_equal(read_state_file().voter_count, 2);
}

/* Messages identify a member with a missing volume by its peer URL, and a new URL may belong to another pod. */
static void a_changed_peer_url_is_saved(void **state)
{
    (void)state;
    fake_world_take(&sidecar, &task_reconcile);
    snprintf(sidecar.usher.view.list.members[2].peer_urls.url[0], URL_BYTES, "http://etcd-7.peers:2380");
    fake_world_take(&sidecar, &task_reconcile);
    assert_string_equal(read_state_file().voter_urls[2], "http://etcd-7.peers:2380");
}

/* The set record may have been deleted and recreated empty. */
static void the_record_is_read_again_after_five_minutes(void **state)
{
    (void)state;
    fake_world_take(&sidecar, &task_reconcile);
    fake.record = (struct set_record){.state = RECORD_EMPTY, .version = "9"};
    fake.jumped_ms += 5 * 60 * 1000 + 1;
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(fake.record.cluster.value == FAKE_CLUSTER && fake.record.slots[0].id.value == 1);
}

static void a_record_that_cannot_be_written_is_tried_again(void **state)
{
    (void)state;
    fake.record = (struct set_record){.state = RECORD_EMPTY, .version = "9"};
    fake.swap_fails = true;
    fake_world_take(&sidecar, &task_reconcile);
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(fake.record_swaps == 1 && !sidecar.iteration.state.is_recorded);
    fake.swap_fails = false;
    fake.jumped_ms += 5001;
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(sidecar.iteration.state.is_recorded && fake.record.cluster.value == FAKE_CLUSTER);
}

static void a_leaving_member_does_not_read_the_record(void **state)
{
    (void)state;
    sidecar.iteration.leaving_since_ms = fake.world.clock.now_ms(&fake);
    fake_world_take(&sidecar, &task_reconcile);
    assert_int_equal(fake.record_reads, 0);
}

/* -- the set record names another cluster -- */

static void a_competing_bootstrap_holds_its_etcd_back(void **state)
{
    bool is_new;

    (void)state;
    bootstrap(false);
    record_another_cluster();
    fake_world_take(&sidecar, &task_reconcile);
    assert_int_equal(plan(&is_new), PLAN_REFUSED);
    assert_true(sidecar.iteration.state.other_cluster_is_recorded && !sidecar.iteration.state.is_recorded &&
                sidecar.last.reason == REASON_OTHER_CLUSTER_RECORDED);
    fake_world_take(&sidecar, &task_reconcile); /* and stays held back */
    assert_int_equal(plan(&is_new), PLAN_REFUSED);
    assert_int_equal(fake.record.cluster.value, 0xbad);
}

/* An unavailable API server does not release etcd. */
static void etcd_stays_held_back_while_the_record_is_unreadable(void **state)
{
    bool is_new;

    (void)state;
    bootstrap(false);
    record_another_cluster();
    fake_world_take(&sidecar, &task_reconcile);
    fake.record_is_unreadable = true;
    fake.jumped_ms += 5001;
    fake_world_take(&sidecar, &task_reconcile);
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(fake.record_reads == 2 && sidecar.iteration.state.other_cluster_is_recorded);
    assert_int_equal(plan(&is_new), PLAN_REFUSED);
}

static void an_established_member_keeps_serving(void **state)
{
    bool is_new;

    (void)state;
    bootstrap(true);
    sidecar.usher.state_file.nonce_was_used = true;
    record_another_cluster();
    fake_world_take(&sidecar, &task_reconcile);
    assert_int_equal(plan(&is_new), PLAN_START);
    assert_true(sidecar.iteration.state.other_cluster_is_recorded && fake.record.cluster.value == 0xbad);
}

/* -- removed -- */

static void leave_the_list(void)
{
    sidecar.iteration.membership = MEMBERSHIP_NONE;
    for (size_t i = 1; i < sidecar.usher.view.list.count; i++)
        sidecar.usher.view.list.members[i - 1] = sidecar.usher.view.list.members[i];
    sidecar.usher.view.list.count--;
}

static void a_removed_member_is_held_back(void **state)
{
    bool is_new;

    (void)state;
    leave_the_list();
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(read_state_file().left.cluster.value == FAKE_CLUSTER && read_state_file().left.member.value == 1);
    assert_int_equal(plan(&is_new), PLAN_REMOVED);
    assert_true(sidecar.iteration.state.was_removed && !sidecar.iteration.state.has_left);
    assert_true(plan_was_removed(&fake.settings)); /* also after a restart of this container */
}

static void a_removal_that_we_requested_counts_as_a_leave(void **state)
{
    (void)state;
    leave_the_list();
    sidecar.iteration.state.removal_was_asked = true;
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(sidecar.iteration.state.has_left && !sidecar.iteration.state.was_removed &&
                read_state_file().left.member.value == 1);
}

/* Stale or foreign lists prove nothing. */
static void a_stale_or_foreign_list_proves_no_removal(void **state)
{
    (void)state;
    leave_the_list();
    sidecar.usher.view.live = LIVE_NO_QUORUM;
    fake_world_take(&sidecar, &task_reconcile);
    sidecar.usher.view.live = LIVE_REACHABLE;
    sidecar.usher.view.cluster.value = 0xbad;
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(!sidecar.iteration.state.was_removed && !sidecar.iteration.state.has_left &&
                !scratch_exists(scratch_path("%s/launch", fake.settings.plan_dir)));
}

/* The marker is written to the state file first, because the plan is lost with the pod. */
static void the_plan_does_not_change_without_the_left_marker(void **state)
{
    (void)state;
    scratch_mkdir(scratch_path("%s/usher.json", fake.settings.data_dir));
    leave_the_list();
    fake_world_take(&sidecar, &task_reconcile);
    assert_true(!sidecar.iteration.state.was_removed && !plan_was_removed(&fake.settings));
}

/* Members of a cluster that a restore replaced have restarted together while the set record was unreadable. They are
 * held back even with a quorum, and even if the API server fails again. A member that then joins the restored cluster
 * is released. */
static void a_replaced_cluster_is_held_back_despite_its_quorum(void **state)
{
    bool is_new = false;

    (void)state;
    assert_true(set_record_replace(&fake.record));
    fake.record.cluster.value = 0xc2;
    set_record_update_state(&fake.record);
    sidecar.usher.record = fake.record;
    for (int i = 0; i < 3; i++) {
        fake_world_take(&sidecar, &task_reconcile);
        sidecar.iteration.plan = plan(&is_new);
        assert_int_equal(sidecar.iteration.plan, PLAN_REFUSED); /* and /etcd/livez fails */
        fake.record_is_unreadable = i > 0;
        fake.jumped_ms += 5001;
    }
    sidecar.usher.view.cluster.value = sidecar.iteration.cluster.value = sidecar.usher.facts.wal.cluster.value = 0xc2;
    memset(fake_world_memory(&task_reconcile), 0, task_reconcile.memory_bytes); /* as the loop does */
    fake_world_take(&sidecar, &task_reconcile);
    assert_int_equal(plan(&is_new), PLAN_START);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_state_file_lists_the_voters),
        TEST(a_learner_is_not_saved_as_a_voter),
        TEST(a_bootstrap_is_settled_once_the_wal_exists),
        TEST(a_repeated_bootstrap_starts_unrecorded),
        TEST(archives_are_pruned_after_each_join),
        TEST(without_a_wal_nothing_is_settled),
        TEST(nothing_is_written_without_a_confirmed_view),
        TEST(an_unchanged_record_is_not_rewritten),
        TEST(a_list_that_changes_is_recorded_at_once),
        TEST(a_changed_peer_url_is_saved),
        TEST(the_record_is_read_again_after_five_minutes),
        TEST(a_record_that_cannot_be_written_is_tried_again),
        TEST(a_leaving_member_does_not_read_the_record),
        TEST(a_competing_bootstrap_holds_its_etcd_back),
        TEST(etcd_stays_held_back_while_the_record_is_unreadable),
        TEST(an_established_member_keeps_serving),
        TEST(a_replaced_cluster_is_held_back_despite_its_quorum),
        TEST(a_removed_member_is_held_back),
        TEST(a_removal_that_we_requested_counts_as_a_leave),
        TEST(a_stale_or_foreign_list_proves_no_removal),
        TEST(the_plan_does_not_change_without_the_left_marker),
    };
    return cmocka_run_group_tests_name("sidecar_reconcile", tests, NULL, NULL);
}
