/* The member list of a restore request. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/cluster/restore_request.h"

static struct restore_request request;

static int set_up(void **state)
{
    (void)state;
    memset(&request, 0, sizeof request);
    return 0;
}

static void a_slot_name_has_1_to_255_bytes(void **state)
{
    char name[257] = "";

    (void)state;
    assert_null(restore_request_add(&request, ""));
    assert_non_null(restore_request_add(&request, "a"));
    memset(name, 'a', 255);
    assert_non_null(restore_request_add(&request, name));
    name[255] = 'a';
    assert_null(restore_request_add(&request, name));
    assert_int_equal(request.member_count, 2);
}

static void a_full_request_returns_only_existing_entries(void **state)
{
    char name[16];

    (void)state;
    for (int i = 0; i < 32; i++) {
        snprintf(name, sizeof name, "pod-%d", i);
        assert_ptr_equal(restore_request_add(&request, name), &request.members[i]);
    }
    assert_null(restore_request_add(&request, "pod-32"));
    assert_ptr_equal(restore_request_add(&request, "pod-31"), &request.members[31]);
}

static void a_new_entry_has_not_stopped(void **state)
{
    (void)state;
    request.members[0] = (struct restore_member){.slot = "stale", .has_stopped = true, .revision = 7};
    assert_false(restore_request_add(&request, "pod-0")->has_stopped);
    assert_int_equal(restore_request_highest_stopped(&request), 0);
}

static void a_request_without_a_bootstrap_slot_joins_another_site(void **state)
{
    (void)state;
    assert_false(restore_request_joins(&request));
    request.id[0] = 'f';
    assert_true(restore_request_joins(&request));
    request.slot[0] = 'a';
    assert_false(restore_request_joins(&request));
}

static void etcd_is_killed_only_if_its_newest_writes_decide_nothing(void **state)
{
    static struct restore_request pending = {.state = REQUEST_PENDING, .accepts_newer_data = true};

    (void)state;
    assert_true(restore_request_kills(&pending, 400) && !restore_request_kills(&pending, 399));
    pending.accepts_newer_data = false;
    assert_false(restore_request_kills(&pending, 60 * 1000));
    pending.accepts_newer_data = true;
    pending.state = REQUEST_TRYING;
    assert_false(restore_request_kills(&pending, 60 * 1000));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(etcd_is_killed_only_if_its_newest_writes_decide_nothing),
        cmocka_unit_test_setup(a_slot_name_has_1_to_255_bytes, set_up),
        cmocka_unit_test_setup(a_full_request_returns_only_existing_entries, set_up),
        cmocka_unit_test_setup(a_new_entry_has_not_stopped, set_up),
        cmocka_unit_test_setup(a_request_without_a_bootstrap_slot_joins_another_site, set_up),
    };
    return cmocka_run_group_tests_name("restore_request", tests, NULL, NULL);
}
