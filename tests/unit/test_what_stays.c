/* What a step leaves standing, whatever becomes of the step itself: the other permits, a used nonce, who we are, and
 * how long we have looked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/join/apply.h"
#include "usher/join/join_loop.h"
#include "usher/util/text_file.h"

static struct fake_world fake;
static struct sidecar sidecar;
static struct usher usher;

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake_world_sidecar(&fake, &sidecar);
    memset(&usher, 0, sizeof usher);
    usher_init(&usher, &fake.settings, &fake.world, &fake.store);
    return 0;
}

static void of_two_permits_in_the_file_the_other_stays(void **state)
{
    const char *path = scratch_path("%s/usher-permit", fake.settings.data_dir);
    struct usher_error err = {0};
    char text[64];

    (void)state;
    permit_list_parse(&usher.facts.file_permits, "start=a0,archive=a1", PERMIT_FROM_FILE);
    assert_true(apply_drop_permit(&usher, &usher.facts.file_permits.permits[0], &err));
    scratch_read(path, text, sizeof text);
    assert_string_equal(text, "archive=a1");
}

/* The note cannot be written: a plan that said `existing` all the same would leave a founder whose nonce may found
 * again. */
static void the_plan_waits_for_the_note_that_the_nonce_is_used(void **state)
{
    (void)state;
    sidecar.iteration.state.start_is_settled = false;
    sidecar.iteration.plan = PLAN_START;
    sidecar.usher.facts.wal = (struct wal_facts){.state = WAL_IDS, .cluster = {FAKE_CLUSTER}, .member = {1}};
    snprintf(sidecar.usher.state_file.nonce, NONCE_BYTES, "00112233445566778899aabbccddeeff");
    scratch_write(scratch_path("%s/usher.json/in-the-way", fake.settings.data_dir), "", 0);
    fake_world_take(&sidecar, &task_reconcile);
    assert_false(sidecar.iteration.state.start_is_settled);
    assert_false(scratch_exists(scratch_path("%s/launch", fake.settings.plan_dir)));
}

/* Our slot's member has started before, this volume is empty, and no gauge tells of it. */
static void a_refusal_does_not_look_for_ten_seconds_again(void **state)
{
    struct join_iteration turn = {0};
    struct usher_error err = {0};

    (void)state;
    fake.settings.join.lost_data = DATA_POLICY_ACT;
    fake.view.endpoints[0] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .address = "http://0"};
    fake.answers_status[0] = false;
    fake.gauges_unread = true;
    assert_true(join_iteration(&usher, &turn, &err));
    assert_int_equal(turn.decision.reason, REASON_LOST_UNPROVEN_WAIT);
    fake.jumped_ms += JOIN_POLL_WINDOW_MS;
    for (int i = 0; i < 3; i++) {
        assert_true(join_iteration(&usher, &turn, &err));
        assert_int_equal(turn.decision.reason, REASON_LOST_UNPROVEN);
        fake.jumped_ms += 1000;
    }
}

static void a_refusal_is_repeated_once_it_can_name_a_permit(void **state)
{
    struct join_iteration turn = {0};
    struct usher_error err = {0};
    unsigned events;

    fake.record.slots[0].id.value = 0x99; /* the record does not prove that the member is ours */
    a_refusal_does_not_look_for_ten_seconds_again(state);
    events = fake.events;
    fake.gauges_unread = fake.shows_connected = false;
    for (int i = 0; i < 5; i++) {
        assert_true(join_iteration(&usher, &turn, &err) && turn.decision.reason == REASON_LOST_UNPROVEN);
        fake.jumped_ms += 1000;
    }
    assert_int_equal(turn.decision.would_help.kind, PERMIT_REPLACE);
    assert_int_equal(fake.events, events + 1);
}

static void data_that_cannot_be_read_any_more_does_not_change_who_we_are(void **state)
{
    const char *wal = scratch_path("%s/member/wal", fake.settings.data_dir);

    (void)state;
    sidecar.iteration.state.start_is_settled = false;
    sidecar.usher.state_file.join_record.member.value = 0xbad;
    scratch_lay_member(fake.settings.data_dir);
    fake.view.endpoints[0] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .address = "http://0"};
    sidecar_poll(&sidecar);
    struct member_id id = sidecar.iteration.id;
    assert_true(member_id_is_known(id) && id.value != 0xbad);
    scratch_write(scratch_only(wal, "0"), "torn", 4);
    sidecar_poll(&sidecar);
    assert_true(member_id_equals(sidecar.iteration.id, id));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, scratch_remove)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(of_two_permits_in_the_file_the_other_stays),
        TEST(the_plan_waits_for_the_note_that_the_nonce_is_used),
        TEST(a_refusal_does_not_look_for_ten_seconds_again),
        TEST(a_refusal_is_repeated_once_it_can_name_a_permit),
        TEST(data_that_cannot_be_read_any_more_does_not_change_who_we_are),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
