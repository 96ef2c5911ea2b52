/* All that a look takes from the disk, and that nothing of it outlives what lay there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "bolt_bench.h"
#include "fake_world.h"
#include "scratch.h"
#include "usher/join/observe.h"
#include "usher/join/plan.h"

#define NONCE "0123456789abcdef0123456789abcdef"

static struct fake_world fake;
static struct usher usher;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

static const char *notes_path(void) { return scratch_path("%s/usher.json", fake.settings.data_dir); }

/* "readable owner left join-record cluster nonce", each ID as "cluster/member". */
static const char *volume(void)
{
    static char text[1024];
    const struct volume_facts *facts = &usher.facts.volume;

    observe_disk(&usher);
    snprintf(text, sizeof text, "%d '%s' %llx/%llx %llx/%llx %llx '%.3s'%s%s", (int)facts->is_readable,
             facts->owner_slot, (unsigned long long)facts->left.cluster.value,
             (unsigned long long)facts->left.member.value, (unsigned long long)facts->join_record.cluster.value,
             (unsigned long long)facts->join_record.member.value, (unsigned long long)facts->cluster.value,
             facts->nonce, facts->nonce_was_used ? " used" : "", facts->has_trace ? " trace" : "");
    return text;
}

static void what_the_notes_say(void **state)
{
    struct state_file notes = {.slot = "etcd-9",
                               .left = {{1}, {2}},
                               .join_record = {{3}, {4}},
                               .cluster = {5},
                               .nonce = NONCE,
                               .nonce_was_used = true};
    struct usher_error err = {0};

    (void)state;
    assert_string_equal(volume(), "2 '' 0/0 0/0 0 ''");
    assert_true(state_file_write(fake.settings.data_dir, &notes, &err));
    assert_string_equal(volume(), "2 'etcd-9' 1/2 3/4 5 '012' used trace");
    assert_int_equal(usher.facts.volume.is_of_other_slot, TRI_YES);
    scratch_write(notes_path(), "torn", 4);
    assert_string_equal(volume(), "1 '' 0/0 0/0 0 ''");
    assert_true(usher.observed.state_file_problem.text[0] != '\0');
    assert_true(state_file_write(fake.settings.data_dir, &notes, &err));
    assert_string_equal(volume(), "2 'etcd-9' 1/2 3/4 5 '012' used trace");
    assert_string_equal(usher.observed.state_file_problem.text, "");
    assert_int_equal(unlink(notes_path()), 0);
    assert_string_equal(volume(), "2 '' 0/0 0/0 0 ''");
    assert_string_equal(usher.state_file.slot, "");
}

/* An empty directory beside a WAL is a wrong path, unless we emptied it ourselves: never a voter's, nor one that the
 * others know. */
static void a_wal_beside_it(void **state)
{
    struct state_file notes = {.was_voter = true};
    struct usher_error err = {0};

    (void)state;
    scratch_write(scratch_path("%s/../wal/0.wal", fake.settings.data_dir), "x", 1);
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_WAL_ELSEWHERE);
    assert_non_null(strstr(usher.observed.data_dir_detail, "wal"));
    scratch_mkdir(scratch_path("%s/usher-archive-1", fake.settings.data_dir));
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_GOOD);
    assert_true(state_file_write(fake.settings.data_dir, &notes, &err));
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_WAL_ELSEWHERE);
    notes.was_voter = false;
    notes.registered = fake.settings.join.peer_urls;
    assert_true(state_file_write(fake.settings.data_dir, &notes, &err));
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_WAL_ELSEWHERE);
    scratch_lay_member(fake.settings.data_dir); /* beside good data it is a backup */
    observe_disk(&usher);
    assert_int_equal(usher.facts.data_dir_state, DATA_DIR_GOOD);
}

static void what_the_database_says(void **state)
{
    static uint8_t pages[BOLT_BYTES];

    (void)state;
    bolt_make(pages);
    bolt_give_bucket(pages, "key", "k", 1);
    scratch_write(scratch_path("%s/member/snap/db", fake.settings.data_dir), pages, sizeof pages);
    observe_disk(&usher);
    assert_int_equal(usher.facts.wal.state, WAL_REMAINS);
    assert_int_equal(usher.facts.remains_hold_keys, TRI_YES);
    scratch_lay_member(fake.settings.data_dir);
    bolt_lay_applied(fake.settings.data_dir, 5);
    observe_disk(&usher);
    assert_int_equal(usher.facts.remains_hold_keys, TRI_UNKNOWN);
    assert_int_equal(usher.facts.database.applied_index, 5);
    snprintf(fake.settings.data_dir, PATH_BYTES, "%s", fake.settings.plan_dir); /* an empty one */
    observe_disk(&usher);
    assert_int_equal(usher.facts.database.applied_index, 0);
}

static void what_this_pod_was_told_to_do(void **state)
{
    static struct plan plan = {.state = PLAN_START, .reason = "start-listed"};
    struct usher_error err = {0};

    (void)state;
    snprintf(fake.settings.etcd_version, VERSION_BYTES, "3.5.21");
    assert_true(plan_write(&fake.settings, &plan, &err));
    observe_disk(&usher);
    assert_true(usher.facts.has_plan);
    assert_false(usher.facts.pod_turned_removed);
    assert_string_equal(usher.facts.etcd_version, "3.5.21");
    plan.state = PLAN_HOLD;
    assert_true(plan_write(&fake.settings, &plan, &err));
    assert_true(plan_remember_removed(&fake.settings, &err));
    observe_disk(&usher);
    assert_false(usher.facts.has_plan);
    assert_true(usher.facts.pod_turned_removed);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {TEST(what_the_notes_say), TEST(a_wal_beside_it),
                                              TEST(what_the_database_says), TEST(what_this_pod_was_told_to_do)};
    return cmocka_run_group_tests_name("observe_disk", tests, NULL, NULL);
}
