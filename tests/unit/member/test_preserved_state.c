/* State that must outlast a step, whether or not it succeeds: the other permits, the use of the nonce, our member ID,
 * and the time spent polling. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "member/join/join_loop.h"
#include "scratch.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/apply.h"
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

static void dropping_a_permit_keeps_the_others_in_the_file(void **state)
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

/* The state file cannot be written. If the plan changed to `existing` anyway, the bootstrap member would keep a nonce
 * that allows another bootstrap. */
static void the_plan_waits_until_the_nonce_is_saved_as_used(void **state)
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

/* Our slot's member has started before, this volume is empty, and the peer metrics cannot be read. */
static void a_refusal_does_not_restart_the_poll_window(void **state)
{
    struct join_iteration iteration = {0};
    struct usher_error err = {0};

    (void)state;
    fake.settings.join.lost_data = DATA_POLICY_ACT;
    fake.view.endpoints[0] = (struct endpoint_view){.state = ENDPOINT_UNREACHABLE, .address = "http://0"};
    fake.answers_status[0] = false;
    fake.metrics_unread = true;
    assert_true(join_iteration(&usher, &iteration, &err));
    assert_int_equal(iteration.decision.reason, REASON_LOST_UNPROVEN_WAIT);
    fake.jumped_ms += JOIN_POLL_WINDOW_MS;
    for (int i = 0; i < 3; i++) {
        assert_true(join_iteration(&usher, &iteration, &err));
        assert_int_equal(iteration.decision.reason, REASON_LOST_UNPROVEN);
        fake.jumped_ms += 1000;
    }
}

static void a_refusal_is_repeated_once_it_can_name_a_permit(void **state)
{
    struct join_iteration iteration = {0};
    struct usher_error err = {0};
    unsigned events;

    fake.record.slots[0].id.value = 0x99; /* the record does not prove that the member is ours */
    a_refusal_does_not_restart_the_poll_window(state);
    events = fake.events;
    fake.metrics_unread = fake.shows_connected = false;
    for (int i = 0; i < 5; i++) {
        assert_true(join_iteration(&usher, &iteration, &err) && iteration.decision.reason == REASON_LOST_UNPROVEN);
        fake.jumped_ms += 1000;
    }
    assert_int_equal(iteration.decision.would_help.kind, PERMIT_REPLACE);
    assert_int_equal(fake.events, events + 1);
}

static void a_wal_that_becomes_unreadable_does_not_change_our_id(void **state)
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
        TEST(dropping_a_permit_keeps_the_others_in_the_file),
        TEST(the_plan_waits_until_the_nonce_is_saved_as_used),
        TEST(a_refusal_does_not_restart_the_poll_window),
        TEST(a_refusal_is_repeated_once_it_can_name_a_permit),
        TEST(a_wal_that_becomes_unreadable_does_not_change_our_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
