/* `etcd-usher defrag` against a fake cluster: the order of its calls, its retries, and its lock. */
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
#include "usher/maintain/entry_points.h"

enum { MB = 1000 * 1000, FILE_MB = 900, NEWEST = 5000, REVISION = 700 };

static struct fake_world *fake;
static struct admin_command *command;
static struct {
    char log[1024], output[8192]; /* the calls (D2 = member 2 was defragmented), and the command's output */
    size_t fails;                 /* the number of defragmentation requests that will time out */
    bool completes_anyway;        /* a defragmentation that timed out still completes */
    int unresponsive_polls;       /* the number of polls for which the member is unresponsive */
    size_t unresponsive_index;    /* the index of that member */
    int64_t allowed_ms;           /* the timeout of the last defragmentation */
    enum etcd_refusal refusal;    /* the response to the next compaction */
    bool is_stale;                /* member 2 reports a stale size in use */
    bool has_no_space, has_lease; /* etcd's state, for the lock */
    bool is_raced;                /* another run adds its role after this one has polled */
    char other_role[64];
    int64_t free_bytes[3]; /* 0 = no agent answers */
} mock;

#define OTHER_ROLE "etcd-usher-defrag-lock-0123456789abcdef"

/* Three voters. The first one leads, and half of each database file is in use. */
static int set_up(void **state)
{
    memset(&mock, 0, sizeof mock);
    if (scratch_make(state) != 0)
        return -1;
    fake = calloc(1, sizeof *fake);
    command = calloc(1, sizeof *command);
    fake_world_init(fake, *state, 3);
    for (size_t i = 0; i < 3; i++) {
        struct endpoint_view *endpoint = &fake->view.endpoints[i];
        endpoint->raft_index = endpoint->raft_applied_index = NEWEST;
        endpoint->revision = REVISION;
        endpoint->db_size_bytes = (int64_t)FILE_MB * MB;
        endpoint->db_in_use_bytes = (int64_t)FILE_MB / 2 * MB;
    }
    return 0;
}

static int tear_down(void **state)
{
    free(command);
    free(fake);
    return scratch_remove(state);
}

static void log_call(const char *what, uint64_t id)
{
    size_t used = strlen(mock.log);
    snprintf(mock.log + used, sizeof mock.log - used, "%s%s%llu", used > 0 ? " " : "", what, (unsigned long long)id);
}

static size_t index_of(const char *address) { return (size_t)(address[strlen("http://")] - '0'); }

static bool poll_cluster(void *self, const struct poll_request *request, struct deadline deadline,
                         struct cluster_view *out, struct usher_error *err)
{
    (void)self;
    (void)request;
    (void)deadline;
    (void)err;
    *out = fake->view;
    if (mock.unresponsive_polls > 0) {
        out->endpoints[mock.unresponsive_index].state = ENDPOINT_NO_QUORUM;
        mock.unresponsive_polls--;
    }
    return true;
}

static void compact(void *self, const char *address, uint64_t revision, struct deadline deadline,
                    struct etcd_answer *out)
{
    (void)self;
    (void)deadline;
    log_call("C", index_of(address) + 1);
    assert_int_equal(revision, REVISION - command->settings->keep_revisions);
    *out = (struct etcd_answer){.outcome = mock.refusal == REFUSAL_UNKNOWN ? CALL_OK : CALL_REFUSED,
                                .refusal = mock.refusal,
                                .message = "corrupt"};
    mock.refusal = REFUSAL_NO_REVISION;
}

/* Until this call, a member with a stale size reports that its whole file is in use. */
static void refresh_free_pages(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    (void)self;
    (void)address;
    (void)deadline;
    log_call("R", 0);
    if (mock.is_stale)
        fake->view.endpoints[1].db_in_use_bytes /= 2;
    mock.is_stale = false;
    *out = (struct etcd_answer){.outcome = CALL_OK};
}

static void defragment(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    struct endpoint_view *endpoint = &fake->view.endpoints[index_of(address)];
    bool fails = mock.fails > 0;

    (void)self;
    log_call("D", endpoint->member.value);
    assert_true(fake->view.list.count == 1 || mock.has_lease != mock.has_no_space);
    mock.allowed_ms = deadline_left_ms(deadline);
    *out = (struct etcd_answer){.outcome = fails ? CALL_UNKNOWN : CALL_OK, .message = "no answer in time"};
    if (!fails || mock.completes_anyway)
        endpoint->db_size_bytes = endpoint->db_in_use_bytes;
    if (fails) {
        mock.fails--;
        mock.unresponsive_index = index_of(address);
        mock.unresponsive_polls = 10;
    }
}

static void statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out, bool *known)
{
    (void)self;
    (void)deadline;
    assert_int_equal(count, 1);
    out->db_size_bytes = fake->view.endpoints[index_of(addresses[0])].db_size_bytes;
    known[0] = true;
    if (mock.is_raced)
        snprintf(mock.other_role, sizeof mock.other_role, OTHER_ROLE);
}

static void move_leader(void *self, const char *address, struct member_id to, struct deadline deadline,
                        struct etcd_answer *out)
{
    (void)self;
    (void)deadline;
    assert_int_equal(fake->view.endpoints[index_of(address)].member.value, fake->view.endpoints[0].leader.value);
    log_call("M", to.value);
    for (size_t i = 0; i < fake->view.endpoint_count; i++)
        fake->view.endpoints[i].leader = to;
    *out = (struct etcd_answer){.outcome = CALL_OK};
}

static const char *change_lock(const char *path)
{
    if (strcmp(path, "/v3/lease/grant") == 0) {
        if (mock.has_no_space || mock.has_lease)
            return mock.has_no_space ? "etcdserver: mvcc: database space exceeded" : "etcdserver: lease already exists";
        mock.has_lease = true;
    } else if (strcmp(path, "/v3/kv/lease/revoke") == 0) {
        mock.has_lease = false;
    } else if (strstr(path, "/v3/auth/") != NULL) {
        assert_string_equal(path, "/v3/auth/role/list");
    }
    return NULL;
}

static void raw_request(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                        struct plain_response *out)
{
    const char *error = change_lock(path);

    (void)body;
    (void)self;
    (void)address;
    (void)deadline;
    bounded_text_init(&out->text, 1024);
    out->status = error == NULL ? 200 : 400;
    if (error != NULL)
        assert_true(bounded_text_printf(&out->text, "{\"message\":\"%s\"}", error));
    else
        assert_true(bounded_text_printf(&out->text, "{\"header\":{},\"TTL\":\"%d\",\"roles\":[\"root\",\"%s\"]}",
                                        mock.has_lease ? 30 : -1, mock.other_role));
}

static void free_space(void *self, const struct member_list *list, struct deadline deadline,
                       struct agent_report out[MEMBERS_MAX])
{
    (void)self;
    (void)deadline;
    for (size_t i = 0; i < list->count; i++)
        if (mock.free_bytes[i] > 0)
            out[i] = (struct agent_report){.responded = true, .has_free_bytes = true, .free_bytes = mock.free_bytes[i]};
}

static bool advance_clock(void *self, struct deadline deadline)
{
    (void)self;
    fake_clock_advance(deadline_left_ms(deadline));
    return false;
}

static void capture_output(void *self, const char *line)
{
    size_t used = strlen(mock.output);

    (void)self;
    snprintf(mock.output + used, sizeof mock.output - used, "%s\n", line);
}

static enum usher_exit run(struct usher_error *err)
{
    fake->world.etcd.poll = poll_cluster;
    fake->members.read_statuses = statuses;
    fake->destructive.compact = compact;
    fake->world.maintenance.refresh_free_pages = refresh_free_pages;
    fake->world.maintenance.defragment = defragment;
    fake->world.etcd.move_leader = move_leader;
    fake->world.maintenance.raw_request = raw_request;
    fake->members.read_reports = free_space;
    fake->world.clock.wait = advance_clock;
    memset(command, 0, sizeof *command);
    admin_init(command, &fake->settings, &fake->world, NULL);
    command->print = capture_output;
    return admin_run(command, &admin_defrag_ops, err);
}

static void expect(enum usher_exit exit, const char *log, const char *expected_text)
{
    struct usher_error err = {0};
    enum usher_exit result = run(&err);

    if (result != exit || strcmp(mock.log, log) != 0 ||
        (strstr(mock.output, expected_text) == NULL && strstr(err.text, expected_text) == NULL))
        fail_msg("%d, \"%s\" instead of \"%s\"; output:\n%s%s", (int)result, mock.log, log, mock.output, err.text);
    memset(&mock, 0, sizeof mock);
}

/* The result is valid until the next call. */
static const char *with_reason(const char *before, enum reason reason, const char *after)
{
    static char text[1024];

    snprintf(text, sizeof text, "%s%s%s", before, reason_sentence(reason), after);
    return text;
}

static void the_leader_comes_last_as_a_follower(void **state)
{
    (void)state;
    expect(USHER_EXIT_DONE, "D2 D3 M2 D1", "--keep=");
    expect(USHER_EXIT_DONE, "R0 R0 R0", reason_sentence(REASON_SHRINK_LEAN)); /* a second run has nothing to do */
}

static void no_member_is_skipped_for_a_stale_size_in_use(void **state)
{
    (void)state;
    fake->view.endpoints[1].db_in_use_bytes = fake->view.endpoints[1].db_size_bytes;
    mock.is_stale = true;
    expect(USHER_EXIT_DONE, "R0 R0 R0 D2 D3 M2 D1", "defragmenting etcd-1 (2, http://1): 900.0 MB, 450.0 MB in use");
}

/* Every member finishes the compaction before the first defragmentation. A refusal because the revision is already
 * compacted counts as success. */
static void all_members_are_compacted_before_any_is_defragmented(void **state)
{
    (void)state;
    fake->settings.drops_history = true;
    fake->settings.keep_revisions = 200;
    expect(USHER_EXIT_DONE, "C1 C2 C3 D2 D3 M2 D1", "up to revision 500");
    mock.refusal = REFUSAL_CORRUPT;
    expect(USHER_EXIT_DONE, "C1 C1 C2 C3 R0 R0 R0", "retrying"); /* any other refusal is retried */
}

static void the_next_member_waits_until_the_previous_one_has_finished(void **state)
{
    (void)state;
    mock.fails = 1;
    mock.completes_anyway = true;
    expect(USHER_EXIT_DONE, "D2 R0 R0 R0 D3 M2 D1", reason_sentence(REASON_SHRINK_OPEN));
}

static void a_failed_defragmentation_is_retried(void **state)
{
    (void)state;
    mock.fails = 1;
    expect(USHER_EXIT_DONE, "D2 D2 D3 M2 D1", "no answer in time");
}

static void a_second_failure_stops_the_command(void **state)
{
    (void)state;
    mock.fails = 5;
    expect(USHER_EXIT_REFUSED, "D2 D2", "etcd-1 (2, http://1): ");
}

static void nothing_starts_while_a_member_is_unresponsive(void **state)
{
    (void)state;
    fake->settings.drops_history = true;
    mock.unresponsive_index = 2;
    mock.unresponsive_polls = 1000 * 1000;
    expect(USHER_EXIT_TIMEOUT, "", with_reason("etcd-2 (3, http://2): ", REASON_SHRINK_NOT_FIT, ""));
}

static void a_dry_run_changes_nothing(void **state)
{
    (void)state;
    fake->settings.is_dry_run = true;
    fake->settings.drops_history = true;
    mock.free_bytes[0] = mock.free_bytes[1] = mock.free_bytes[2] = (int64_t)2 * FILE_MB * MB;
    expect(USHER_EXIT_DONE, "",
           with_reason("would defragment etcd-0 (1, http://0): 900.0 MB\nexpected result: ", REASON_SHRINK_DONE, ""));
}

static void a_single_member_is_defragmented_after_a_warning(void **state)
{
    (void)state;
    fake->view.list.count = fake->view.endpoint_count = 1;
    expect(USHER_EXIT_DONE, "D1", with_reason("", REASON_SHRINK_ALONE, "\n  now 450.0 MB"));
}

/* Defragmenting 8 GB takes minutes, or much longer on a slow disk. --timeout still applies. */
static void the_timeout_grows_with_the_database_size(void **state)
{
    struct usher_error err = {0};

    (void)state;
    fake->view.list.count = fake->view.endpoint_count = 1;
    fake->view.endpoints[0].db_size_bytes = (int64_t)8000 * MB;
    assert_int_equal(run(&err), USHER_EXIT_DONE);
    assert_in_range(mock.allowed_ms, 20 * 60 * 1000, 60 * 60 * 1000);
    fake->view.endpoints[0].db_size_bytes = (int64_t)8000 * MB;
    fake->settings.timeout_ms = 5000;
    assert_int_equal(run(&err), USHER_EXIT_DONE);
    assert_in_range(mock.allowed_ms, 1, 5000);
}

static void free_space_is_checked_before_the_first_step(void **state)
{
    (void)state;
    mock.free_bytes[0] = (int64_t)567 * MB; /* the leader, which comes last */
    expect(USHER_EXIT_REFUSED, "R0 R0 R0", "567.0 MB are free, and 567.1 MB are needed");
    mock.free_bytes[0] = (int64_t)568 * MB;
    mock.free_bytes[1] = 1;
    fake->view.endpoints[1].db_in_use_bytes = (int64_t)819 * MB; /* 91%, so it is skipped */
    expect(USHER_EXIT_DONE, "R0 R0 R0 D3 M2 D1",
           "450.0 MB in use\n  warning: its free space was not checked (no agent");
}

static void the_lease_of_another_run_is_respected(void **state)
{
    (void)state;
    mock.has_lease = true;
    expect(USHER_EXIT_TIMEOUT, "", "another `defrag` or `replace` holds the lock");
    mock.has_lease = mock.has_no_space = true;
    expect(USHER_EXIT_TIMEOUT, "", "another `defrag` or `replace` holds the lock");
}

static void an_abandoned_role_is_ignored_after_the_ttl(void **state)
{
    (void)state;
    fake->settings.timeout_ms = 29 * 1000;
    snprintf(mock.other_role, sizeof mock.other_role, OTHER_ROLE);
    expect(USHER_EXIT_TIMEOUT, "", "holds the lock");
    fake->view.endpoints[1].db_size_bytes++;
    mock.has_no_space = mock.is_raced = true;
    expect(USHER_EXIT_TIMEOUT, "", "holds the lock");
    fake->settings.timeout_ms = 0;
    snprintf(mock.other_role, sizeof mock.other_role, OTHER_ROLE);
    expect(USHER_EXIT_DONE, "D2 D3 M2 D1", "holds the lock");
}

static void without_a_lease_the_largest_file_comes_first(void **state)
{
    (void)state;
    mock.has_no_space = true;
    fake->view.endpoints[2].db_size_bytes += 2;
    fake->view.endpoints[1].db_size_bytes += 1;
    expect(USHER_EXIT_DONE, "D3 D2 M2 D1", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_leader_comes_last_as_a_follower, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_member_is_skipped_for_a_stale_size_in_use, set_up, tear_down),
        cmocka_unit_test_setup_teardown(all_members_are_compacted_before_any_is_defragmented, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_next_member_waits_until_the_previous_one_has_finished, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_defragmentation_is_retried, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_second_failure_stops_the_command, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nothing_starts_while_a_member_is_unresponsive, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_dry_run_changes_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_single_member_is_defragmented_after_a_warning, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_timeout_grows_with_the_database_size, set_up, tear_down),
        cmocka_unit_test_setup_teardown(free_space_is_checked_before_the_first_step, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_lease_of_another_run_is_respected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_abandoned_role_is_ignored_after_the_ttl, set_up, tear_down),
        cmocka_unit_test_setup_teardown(without_a_lease_the_largest_file_comes_first, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
