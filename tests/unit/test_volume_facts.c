/* What the notes beside the data say of this volume: whose it was, and whether it has a past. Each row changes one
 * thing of a volume that is ours. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/join/observe.h"

enum { FORGOTTEN = 0xf0 };

static void our_own(struct state_file *notes) { snprintf(notes->slot, sizeof notes->slot, "etcd-0"); }
static void of_nobody(struct state_file *notes) { notes->slot[0] = '\0'; }
static void of_another_slot(struct state_file *notes) { snprintf(notes->slot, sizeof notes->slot, "etcd-1"); }
static void of_a_former_name(struct state_file *notes)
{
    of_another_slot(notes), notes->registered.count = 1;
    snprintf(notes->registered.url[0], URL_BYTES, "http://etcd-0.peers:2380"); /* ours */
}
static void of_our_namespace(struct state_file *notes)
{
    snprintf(notes->pod_namespace, sizeof notes->pod_namespace, "ours");
}
static void of_another_namespace(struct state_file *notes)
{
    snprintf(notes->pod_namespace, sizeof notes->pod_namespace, "theirs");
}
static void that_was_added(struct state_file *notes)
{
    notes->join_record.member.value = 7, notes->join_record.cluster.value = FAKE_CLUSTER;
}
static void that_was_left(struct state_file *notes)
{
    notes->left.member.value = 7, notes->left.cluster.value = FAKE_CLUSTER;
}
static void with_a_nonce(struct state_file *notes) { snprintf(notes->nonce, sizeof notes->nonce, "0123"); }
static void that_founded(struct state_file *notes) { with_a_nonce(notes), notes->nonce_was_used = true; }

static void that_knew_others(struct state_file *notes)
{
    notes->endpoint_count = 1;
    snprintf(notes->endpoints[0], sizeof notes->endpoints[0], "http://1");
}

static void of_a_forgotten_cluster(struct state_file *notes)
{
    that_was_added(notes), that_founded(notes), that_knew_others(notes);
    notes->cluster.value = FORGOTTEN;
}

static const struct {
    const char *name;
    void (*change)(struct state_file *notes);
    enum tri is_of_other_slot;
    bool has_trace, has_nonce, nonce_was_used;
} cases[] = {
    {"our own", our_own, TRI_NO, false, false, false},
    {"nobody's yet", of_nobody, TRI_NO, false, false, false},
    {"another slot's", of_another_slot, TRI_YES, false, false, false},
    {"of this machine under another name", of_a_former_name, TRI_NO, false, false, false},
    {"of our namespace", of_our_namespace, TRI_NO, false, false, false},
    {"of another namespace", of_another_namespace, TRI_YES, false, false, false},
    {"added once", that_was_added, TRI_NO, true, false, false},
    {"left once", that_was_left, TRI_NO, true, false, false},
    {"about to found", with_a_nonce, TRI_NO, false, true, false},
    {"has founded", that_founded, TRI_NO, false, true, true},
    {"knew other members", that_knew_others, TRI_NO, true, false, false},
    {"all of a cluster that a person gave up", of_a_forgotten_cluster, TRI_NO, false, false, false},
};

static void each_note_says_its_part(void **state)
{
    static struct fake_world fake;
    static struct usher usher;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct state_file notes = {0};
        struct usher_error err = {0};
        const struct volume_facts *volume = &usher.facts.volume;

        fake_world_init(&fake, scratch_path("%s/%zu", (const char *)*state, i), 3);
        snprintf(fake.settings.pod_namespace, sizeof fake.settings.pod_namespace, "ours");
        our_own(&notes);
        cases[i].change(&notes);
        assert_true(state_file_write(fake.settings.data_dir, &notes, &err));
        memset(&usher, 0, sizeof usher);
        usher_init(&usher, &fake.settings, &fake.world, &fake.store);
        usher.record = fake.record;
        usher.record.forgotten[usher.record.forgotten_count++].value = FORGOTTEN;
        observe_disk(&usher);
        if (volume->is_readable != TRI_YES || volume->is_of_other_slot != cases[i].is_of_other_slot ||
            volume->has_trace != cases[i].has_trace || (volume->nonce[0] != '\0') != cases[i].has_nonce ||
            volume->nonce_was_used != cases[i].nonce_was_used)
            fail_msg("%s", cases[i].name);
        assert_int_equal(volume->join_record.member.value, notes.join_record.member.value);
        assert_int_equal(volume->left.member.value, notes.left.member.value);
    }
}

static void notes_that_cannot_be_read_say_nothing(void **state)
{
    static struct fake_world fake;
    static struct usher usher;

    fake_world_init(&fake, *state, 3);
    scratch_write(scratch_path("%s/usher.json", fake.settings.data_dir), "{", 1);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    observe_disk(&usher);
    assert_int_equal(usher.facts.volume.is_readable, TRI_NO);
    assert_int_equal(usher.facts.volume.is_of_other_slot, TRI_UNKNOWN);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, scratch_make, scratch_remove)
    static const struct CMUnitTest tests[] = {TEST(each_note_says_its_part),
                                              TEST(notes_that_cannot_be_read_say_nothing)};
    return cmocka_run_group_tests_name("volume_facts", tests, NULL, NULL);
}
