/* A set that has data goes back to a snapshot: who waits for whom, and that nothing is given up too early. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "fake_world.h"
#include "join_bench.h"
#include "scratch.h"
#include "usher/core/join/trial_protocol.h"
#include "usher/disk/data_dir.h"
#include "usher/join/join_loop.h"
#include "usher/kube/kube_record.h"
#include "usher/record/record_json.h"

static const uint64_t OLD = 0xbeb09e27c6e55810, OLD_MEMBER = 0x50ac13cdac01f4c9; /* of scratch_lay_member() */

static struct fake_world fake;
static struct usher usher;

static void permit(const char *text) { permit_list_parse(&fake.record.permits, text, PERMIT_FROM_RECORD); }

/* The volume has data of the recorded cluster, nobody answers, the permit is given, and the snapshot lies there. */
static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    memset(&usher, 0, sizeof usher);
    memset(&fake, 0, sizeof fake);
    fake_world_init(&fake, *state, 1);
    fake.view.live = LIVE_UNREACHABLE;
    fake.view.endpoint_count = fake.view.list.count = 0;
    fake.record = (struct set_record){.state = RECORD_CLUSTER, .cluster.value = OLD, .slot_count = 1};
    fake.record.slots[0] = (struct record_slot){.name = "etcd-0", .id.value = OLD_MEMBER};
    permit("restore=beb09e27c6e55810");
    fake.world.has_kubernetes = false;
    fake.settings.join.bootstrap = BOOTSTRAP_RECORD;
    fake.settings.join.restores = true;
    scratch_lay_member(fake.settings.data_dir);
    scratch_write(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir), "x", 1);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    usher.record_store.keep_ms = 0;
    return 0;
}

static enum reason turn(void)
{
    struct usher_error err = {0};
    struct join_iteration turn = {0};

    if (!join_iteration(&usher, &turn, &err))
        fail_msg("%s", err.text);
    return turn.decision.reason;
}

static bool has_data(void) { return scratch_exists(scratch_path("%s/member", fake.settings.data_dir)); }

/* One step a turn, each with the record read anew. */
static void from_the_old_cluster_to_the_new(void **state)
{
    (void)state;
    assert_int_equal(turn(), REASON_RESTORE_BEGINS);
    assert_true(fake.record.state == RECORD_EMPTY && set_record_replaced(&fake.record, (struct cluster_id){OLD}));
    assert_true(fake.record.permits.count == 0 && has_data());
    assert_int_equal(turn(), REASON_ARCHIVE_REPLACED);
    assert_true(!has_data() && scratch_count(fake.settings.data_dir, "usher-archive-") == 1);
    assert_int_equal(turn(), REASON_BOOTSTRAP_FROM_SNAPSHOT);
    assert_int_equal(fake.record.state, RECORD_CLAIMED);
}

static void somebody_lives(void)
{
    fake.view.live = LIVE_NO_QUORUM;
    fake.view.endpoint_count = 1;
    fake.view.endpoints[0] =
        (struct endpoint_view){.state = ENDPOINT_NO_QUORUM, .cluster.value = OLD, .member.value = 7};
}
static void no_snapshot(void) { remove(scratch_path("%s/" RESTORE_SNAPSHOT, fake.settings.data_dir)); }
static void no_setting(void) { fake.settings.join.restores = false; }
static void another_founds(void)
{
    fake.settings.join.bootstrap = BOOTSTRAP_ONCE;
    snprintf(fake.settings.join.bootstrap_once_name, NAME_BYTES, "another");
}
static void another_cluster(void)
{
    fake.record.permits.count = 0;
    permit("restore=c1");
}
static void in_a_file(void)
{
    fake.record.permits.count = 0;
    scratch_write(scratch_path("%s/usher-permit", fake.settings.data_dir), "restore=beb09e27c6e55810", 24);
}

/* In each case the record and the data stay as they are. */
static void nothing_is_given_up_too_early(void **state)
{
    static const struct {
        void (*bend)(void);
        enum reason reason;
    } rows[] = {{somebody_lives, REASON_RESTORE_HELD_UP}, {no_snapshot, REASON_SNAPSHOT_COMES},
                {no_setting, REASON_START_UNSEEN},        {another_founds, REASON_RESTORE_AWAITED},
                {another_cluster, REASON_START_UNSEEN},   {in_a_file, REASON_START_UNSEEN}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum reason reason;
        rows[i].bend();
        reason = turn();
        if (reason != rows[i].reason || fake.record.cluster.value != OLD || !has_data())
            fail_msg("case %zu: %s", i, reason_name(reason));
        scratch_remove(state);
        assert_int_equal(set_up(state), 0);
    }
}

/* Whoever comes when it is over, and whoever was never told from what: data makes way for a cluster that stands, and no
 * empty one is founded. */
static void who_comes_later(void **state)
{
    (void)state;
    assert_true(set_record_replace(&fake.record));
    another_founds();
    assert_int_equal(turn(), REASON_RESTORE_AWAITED);
    assert_true(has_data());
    fake.record.cluster.value = 0xc2;
    set_record_update_state(&fake.record);
    fake.view.live = LIVE_REACHABLE; /* a quorum of the old one lives all the same */
    fake.view.cluster.value = OLD;
    fake.view.list.count = 1;
    fake.view.list.members[0] = (struct member){.id.value = OLD_MEMBER, .peer_urls = fake.settings.join.peer_urls};
    assert_int_not_equal(turn(), REASON_ARCHIVE_REPLACED);
    assert_true(has_data());
    fake.view.live = LIVE_UNREACHABLE;
    fake.view.list.count = 0;
    fake.view.cluster.value = 0;
    assert_int_equal(turn(), REASON_ARCHIVE_REPLACED);
    fake.record.cluster.value = 0;
    set_record_update_state(&fake.record);
    fake.settings.join.bootstrap = BOOTSTRAP_RECORD;
    no_setting();
    assert_int_equal(turn(), REASON_RESTORE_UNSAID);
    assert_int_equal(fake.record.state, RECORD_EMPTY);
}

static void the_record_keeps_it(void **state)
{
    struct set_record back = {0};
    struct bounded_text text;
    struct usher_error err = {0};
    json_t *config_map;

    (void)state;
    assert_true(set_record_replace(&fake.record) && !set_record_replace(&fake.record));
    bounded_text_init(&text, 8192);
    assert_true(record_json_write(&fake.record, "", 0, &text, &err));
    assert_non_null(strstr(bounded_text_c(&text),
                           "\"claim\"")); /* programs that know nothing of a restore found upon an empty record */
    assert_true(record_json_read(bounded_text_c(&text), text.length_bytes, &back, &err));
    bounded_text_done(&text);
    assert_true(set_record_replaced(&back, (struct cluster_id){OLD}) && set_record_awaits_restore(&back));
    assert_int_equal(back.state, RECORD_EMPTY);
    back.cluster.value = 0xc2;
    set_record_update_state(&back);
    assert_false(set_record_awaits_restore(&back));
    assert_true(set_record_forget(&back)); /* given up for an empty one */
    assert_false(set_record_awaits_restore(&back));
    assert_false(record_json_read("{\"replaced\": \"x\"}", 17, &back, &err));
    config_map = json_pack("{s:s, s:{s:s}}", "kind", "ConfigMap", "metadata", "resourceVersion", "7");
    assert_true(kube_record_onto_json(&fake.record, config_map, &err) &&
                kube_record_from_json(config_map, &back, &err));
    json_decref(config_map);
    assert_true(set_record_replaced(&back, (struct cluster_id){OLD}) && set_record_awaits_restore(&back));
}

/* Who regrets the restore puts the old data back and names its cluster in the record: it is not moved aside again, and
 * a person says the rest. */
static void the_record_names_it_again(void **state)
{
    (void)state;
    assert_true(set_record_replace(&fake.record));
    fake.record.cluster.value = OLD;
    set_record_update_state(&fake.record);
    assert_int_equal(turn(), REASON_FORGOTTEN_CLUSTER);
    assert_true(has_data());
}

/* It could not make way: the set would have neither the old cluster nor a new one. */
static void data_that_cannot_be_read(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    bench_unreachable(bench);
    bench_recorded(bench);
    bench->facts.settings.restores = true;
    bench->facts.restore = RESTORE_READY;
    bench->facts.wal.state = WAL_UNREADABLE;
    permit_list_parse(&bench->record.permits, "restore=c1", PERMIT_FROM_RECORD);
    assert_int_equal(join_decide(&bench->facts).reason, REASON_RESTORE_BEGINS);
    bench->facts.wal.is_denied = true;
    assert_int_equal(join_decide(&bench->facts).reason, REASON_DATA_UNREADABLE);
    free(bench);
}

/* Its former data was another slot's, and went aside by a permit. It may not found, so the old cluster is not given up
 * for nobody. */
static void a_founder_with_another_past(void **state)
{
    struct usher_error err = {0};
    char moved[PATH_BYTES + 128];

    (void)state;
    assert_true(
        data_dir_archive(fake.settings.data_dir, "", "by-permit", (struct member_id){1}, moved, sizeof moved, &err));
    assert_int_equal(turn(), REASON_VOLUME_HAS_TRACE);
    assert_int_equal(fake.record.cluster.value, OLD);
}

/* Between its first start and its entry in the record. To stop all members then would stop the new ones. */
static void the_restored_cluster_is_not_recorded_yet(void **state)
{
    (void)state;
    somebody_lives();
    assert_true(set_record_replace(&fake.record) && set_record_claim(&fake.record, "etcd-1", "77", ""));
    assert_int_equal(turn(), REASON_RESTORE_HELD_UP);
    fake.view.endpoints[0].cluster.value = 0xc2;
    assert_int_equal(turn(), REASON_RESTORE_AWAITED);
    assert_true(has_data());
}

/* A node is cut off, from us and from the API server: the pod that it shall end runs on. */
static void whose_pod_has_not_ended_may_run(void **state)
{
    (void)state;
    fake.world.has_kubernetes = true;
    fake.record.slots[fake.record.slot_count++] = (struct record_slot){.name = "etcd-1", .id.value = OLD_MEMBER + 1};
    fake.other_pod = (struct pod_facts){.answer = API_FOUND, .is_deleted = true};
    assert_int_equal(turn(), REASON_RESTORE_HELD_UP);
    fake.other_pod.answer = API_UNKNOWN;
    assert_int_equal(turn(), REASON_RESTORE_HELD_UP);
    assert_int_equal(fake.record.cluster.value, OLD);
    fake.other_pod = (struct pod_facts){.answer = API_FOUND}; /* a new one, which waits for us */
    assert_int_equal(turn(), REASON_RESTORE_BEGINS);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(from_the_old_cluster_to_the_new, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(nothing_is_given_up_too_early, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(who_comes_later, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(whose_pod_has_not_ended_may_run, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(the_record_names_it_again, set_up, scratch_remove),
        cmocka_unit_test(data_that_cannot_be_read),
        cmocka_unit_test_setup_teardown(a_founder_with_another_past, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(the_restored_cluster_is_not_recorded_yet, set_up, scratch_remove),
        cmocka_unit_test_setup_teardown(the_record_keeps_it, set_up, scratch_remove),
    };
    return cmocka_run_group_tests_name("restore_permit_loop", tests, NULL, NULL);
}
