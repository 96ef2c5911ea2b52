/* The endpoints that admin commands poll, and the reasons that `etcd-usher restore` gives for early failures. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fake_world.h"
#include "scratch.h"
#include "usher/admin/admin.h"
#include "usher/restore/entry_points.h"
#include "usher/util/bounded_text.h"

static struct fake_world fake;
static struct admin_command *admin;
static char printed[8192];

static void record_line(void *self, const char *line)
{
    (void)self;
    text_append(printed, sizeof printed, "\n", "%s", line);
}

static int set_up(void **state)
{
    if (scratch_make(state) != 0)
        return -1;
    fake_world_init(&fake, *state, 3);
    fake.silence_ms = 5000;
    admin = calloc(1, sizeof *admin);
    admin_init(admin, &fake.settings, &fake.world, &fake.store);
    admin->print = record_line;
    printed[0] = '\0';
    return 0;
}

static int tear_down(void **state)
{
    free(admin);
    return scratch_remove(state);
}

static bool record_poll(void *self, const struct poll_request *request, struct deadline deadline,
                        struct cluster_view *out, struct usher_error *err)
{
    char addresses[1024] = "";

    (void)deadline;
    (void)err;
    for (size_t i = 0; i < request->address_count; i++)
        text_append(addresses, sizeof addresses, " ", "%s", request->addresses[i].text);
    record_line(self, addresses);
    *out = fake.view;
    return true;
}

/* The members may advertise URLs that are unreachable from here. */
static void configured_endpoints_are_polled_with_the_members(void **state)
{
    (void)state;
    fake.world.etcd.poll = record_poll;
    snprintf(fake.settings.endpoints[fake.settings.endpoint_count++], URL_BYTES, "http://configured");
    admin_poll(admin);
    assert_string_equal(printed, "http://configured\nhttp://configured http://0 http://1 http://2");
}

static void expect_restore_failure(enum usher_exit exit, enum reason reason)
{
    struct usher_error err = {0};
    char field[128];

    fake.settings.output = STATUS_OUTPUT_JSON;
    assert_int_equal(admin_run(admin, &admin_restore_ops, &err), exit);
    snprintf(field, sizeof field, "\"step\":\"refuse\",\"reason\":\"%s\"", reason_name(reason));
    if (strstr(printed, field) == NULL)
        fail_msg("%s", printed);
    assert_int_equal(fake.record_swaps, 0);
}

static void restore_from_a_missing_file(void **state)
{
    fake.settings.operands[fake.settings.operand_count++] = scratch_path("%s/missing.db", (char *)*state);
    expect_restore_failure(USHER_EXIT_REFUSED, REASON_NO_SNAPSHOT);
}

static void restore_with_an_unknown_gone_member(void **state)
{
    (void)state;
    fake.settings.restore.joins = true;
    snprintf(fake.settings.gone[fake.settings.gone_count++], NAME_BYTES, "etcd-9");
    expect_restore_failure(USHER_EXIT_USAGE, REASON_ORDER_NO_SUCH_MEMBER);
}

static void cancel_with_an_unknown_gone_member(void **state)
{
    fake.settings.restore.cancels = true;
    restore_with_an_unknown_gone_member(state);
}

static void restore_without_a_plan_directory(void **state)
{
    fake.settings.restore.joins = true;
    snprintf(fake.settings.plan_dir, PATH_BYTES, "%s/missing", (char *)*state);
    expect_restore_failure(USHER_EXIT_REFUSED, REASON_COMMAND_FAILED);
}

static bool is_stopping(void *self)
{
    (void)self;
    return true;
}

static void restore_is_interrupted(void **state)
{
    (void)state;
    fake.settings.restore.joins = true;
    fake.world.clock.is_stopping = is_stopping;
    expect_restore_failure(USHER_EXIT_REFUSED, REASON_COMMAND_FAILED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(configured_endpoints_are_polled_with_the_members, set_up, tear_down),
        cmocka_unit_test_setup_teardown(restore_from_a_missing_file, set_up, tear_down),
        cmocka_unit_test_setup_teardown(restore_with_an_unknown_gone_member, set_up, tear_down),
        cmocka_unit_test_setup_teardown(cancel_with_an_unknown_gone_member, set_up, tear_down),
        cmocka_unit_test_setup_teardown(restore_without_a_plan_directory, set_up, tear_down),
        cmocka_unit_test_setup_teardown(restore_is_interrupted, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
