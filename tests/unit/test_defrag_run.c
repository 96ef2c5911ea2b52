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
#include "usher/operate/admin.h"

enum { MB = 1000 * 1000, FAT = 900, NEWEST = 5000, REVISION = 700 };

static struct fake_world *fake;
static struct admin_command *order;
static struct {
    char log[1024], said[8192];   /* D2 = member 2 was defragmented; what a person reads */
    size_t fails;                 /* so many defragmentations end without an answer ... */
    bool works_on;                /* ... and go on by themselves */
    int silent_looks;             /* for so many looks the member keeps silent then */
    size_t silent;                /* who, by index */
    int64_t allowed_ms;           /* for the last one */
    enum etcd_refusal refusal;    /* of the next compactions */
    bool is_stale;                /* what member 2 tells of its file */
    bool has_no_space, has_lease; /* etcd's state, for the lock */
    bool is_raced;                /* another run adds its role just before this one */
    char role[64], other_role[64];
    int64_t free_bytes[3]; /* 0 = no agent answers */
} was;

#define OTHER_ROLE "etcd-usher-defrag-lock-0123456789abcdef"

/* Three voters, the first of them leads; each file is half empty. */
static int set_up(void **state)
{
    memset(&was, 0, sizeof was);
    if (scratch_make(state) != 0)
        return -1;
    fake = calloc(1, sizeof *fake);
    order = calloc(1, sizeof *order);
    fake_world_init(fake, *state, 3);
    for (size_t i = 0; i < 3; i++) {
        struct endpoint_view *endpoint = &fake->view.endpoints[i];
        endpoint->raft_index = endpoint->raft_applied_index = NEWEST;
        endpoint->revision = REVISION;
        endpoint->db_size_bytes = (int64_t)FAT * MB;
        endpoint->db_in_use_bytes = (int64_t)FAT / 2 * MB;
    }
    return 0;
}

static int tear_down(void **state)
{
    free(order);
    free(fake);
    return scratch_remove(state);
}

static void note(const char *what, uint64_t id)
{
    size_t used = strlen(was.log);
    snprintf(was.log + used, sizeof was.log - used, "%s%s%llu", used > 0 ? " " : "", what, (unsigned long long)id);
}

static size_t index_of(const char *address) { return (size_t)(address[strlen("http://")] - '0'); }

static bool look(void *self, const struct poll_request *request, struct deadline deadline, struct cluster_view *out,
                 struct usher_error *err)
{
    (void)self;
    (void)request;
    (void)deadline;
    (void)err;
    *out = fake->view;
    if (was.silent_looks > 0) {
        out->endpoints[was.silent].state = ENDPOINT_NO_QUORUM;
        was.silent_looks--;
    }
    return true;
}

static void compact(void *self, const char *address, uint64_t revision, struct deadline deadline,
                    struct etcd_answer *out)
{
    (void)self;
    (void)deadline;
    note("C", index_of(address) + 1);
    assert_int_equal(revision, REVISION - order->settings->keep_revisions);
    *out = (struct etcd_answer){.outcome = was.refusal == REFUSAL_UNKNOWN ? CALL_OK : CALL_REFUSED,
                                .refusal = was.refusal,
                                .message = "corrupt"};
    was.refusal = REFUSAL_NO_REVISION;
}

/* Until then a member tells of a file that is full. */
static void refresh_free_pages(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    (void)self;
    (void)address;
    (void)deadline;
    note("R", 0);
    if (was.is_stale)
        fake->view.endpoints[1].db_in_use_bytes /= 2;
    was.is_stale = false;
    *out = (struct etcd_answer){.outcome = CALL_OK};
}

static void defragment(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    struct endpoint_view *endpoint = &fake->view.endpoints[index_of(address)];
    bool fails = was.fails > 0;

    (void)self;
    note("D", endpoint->member.value);
    assert_true(fake->view.list.count == 1 || was.has_lease != (was.role[0] != '\0'));
    assert_string_equal(was.other_role, "");
    was.allowed_ms = deadline_left_ms(deadline);
    *out = (struct etcd_answer){.outcome = fails ? CALL_UNKNOWN : CALL_OK, .message = "no answer in time"};
    if (!fails || was.works_on)
        endpoint->db_size_bytes = endpoint->db_in_use_bytes;
    if (fails) {
        was.fails--;
        was.silent = index_of(address);
        was.silent_looks = 10;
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
}

static void move_leader(void *self, const char *address, struct member_id to, struct deadline deadline,
                        struct etcd_answer *out)
{
    (void)self;
    (void)deadline;
    assert_int_equal(fake->view.endpoints[index_of(address)].member.value, fake->view.endpoints[0].leader.value);
    note("M", to.value);
    for (size_t i = 0; i < fake->view.endpoint_count; i++)
        fake->view.endpoints[i].leader = to;
    *out = (struct etcd_answer){.outcome = CALL_OK};
}

static const char *change_lock(const char *path, const char *body)
{
    if (strcmp(path, "/v3/lease/grant") == 0) {
        if (was.has_no_space || was.has_lease)
            return was.has_no_space ? "etcdserver: mvcc: database space exceeded" : "etcdserver: lease already exists";
        was.has_lease = true;
    } else if (strcmp(path, "/v3/kv/lease/revoke") == 0) {
        was.has_lease = false;
    } else if (strcmp(path, "/v3/auth/role/add") == 0) {
        assert_int_equal(sscanf(body, "{\"name\":\"%63[^\"]", was.role), 1);
        snprintf(was.other_role, sizeof was.other_role, "%s", was.is_raced ? OTHER_ROLE : "");
        was.is_raced = false;
    } else if (strcmp(path, "/v3/auth/role/delete") == 0 && strstr(body, OTHER_ROLE) != NULL) {
        note("X", 0);
        was.other_role[0] = '\0';
    } else if (strcmp(path, "/v3/auth/role/delete") == 0) {
        was.role[0] = '\0';
    }
    return NULL;
}

static void ask(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                struct plain_response *out)
{
    const char *error = change_lock(path, body);

    (void)self;
    (void)address;
    (void)deadline;
    bounded_text_init(&out->text, 1024);
    out->status = error == NULL ? 200 : 400;
    if (error != NULL)
        assert_true(bounded_text_printf(&out->text, "{\"message\":\"%s\"}", error));
    else
        assert_true(bounded_text_printf(&out->text, "{\"header\":{},\"TTL\":\"%d\",\"roles\":[\"root\",\"%s\",\"%s\"]}",
                                        was.has_lease ? 30 : -1, was.role, was.other_role));
}

static void free_space(void *self, const struct member_list *list, struct deadline deadline,
                       int64_t out_bytes[MEMBERS_MAX])
{
    (void)self;
    (void)deadline;
    for (size_t i = 0; i < list->count; i++)
        if (was.free_bytes[i] > 0)
            out_bytes[i] = was.free_bytes[i];
}

static bool let_pass(void *self, struct deadline deadline)
{
    (void)self;
    fake_world_let_pass(deadline_left_ms(deadline));
    return false;
}

static void say(void *self, const char *line)
{
    size_t used = strlen(was.said);

    (void)self;
    snprintf(was.said + used, sizeof was.said - used, "%s\n", line);
}

static enum usher_exit run(struct usher_error *err)
{
    fake->world.etcd.poll = look;
    fake->world.etcd.read_statuses = statuses;
    fake->world.maintenance.compact = compact;
    fake->world.maintenance.refresh_free_pages = refresh_free_pages;
    fake->world.maintenance.defragment = defragment;
    fake->world.etcd.move_leader = move_leader;
    fake->world.maintenance.raw_request = ask;
    fake->world.agents.read_free_space = free_space;
    fake->world.clock.wait = let_pass;
    memset(order, 0, sizeof *order);
    admin_init(order, &fake->settings, &fake->world, NULL);
    order->print = say;
    return admin_run(order, &admin_defrag_ops, err);
}

static void expect(enum usher_exit exit, const char *log, const char *words)
{
    struct usher_error err = {0};
    enum usher_exit result = run(&err);

    if (result != exit || strcmp(was.log, log) != 0 ||
        (strstr(was.said, words) == NULL && strstr(err.text, words) == NULL))
        fail_msg("%d, \"%s\" instead of \"%s\"; it said:\n%s%s", (int)result, was.log, log, was.said, err.text);
    assert_string_equal(was.role, "");
    memset(&was, 0, sizeof was);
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
    expect(USHER_EXIT_DONE, "R0 R0", reason_sentence(REASON_SHRINK_LEAN)); /* once more: there is nothing left to do */
}

static void nobody_is_left_alone_for_what_was_counted_long_ago(void **state)
{
    (void)state;
    fake->view.endpoints[1].db_in_use_bytes = fake->view.endpoints[1].db_size_bytes;
    was.is_stale = true;
    expect(USHER_EXIT_DONE, "R0 R0 D2 D3 M2 D1", "defragmenting etcd-1 (2, http://1): 900.0 MB, 450.0 MB in use");
}

/* All of them have freed the room inside their files before the first one is written anew, and a refusal means just
 * that. */
static void the_history_goes_first_everywhere(void **state)
{
    (void)state;
    fake->settings.drops_history = true;
    fake->settings.keep_revisions = 200;
    expect(USHER_EXIT_DONE, "C1 C2 C3 D2 D3 M2 D1", "up to revision 500");
    was.refusal = REFUSAL_CORRUPT;
    expect(USHER_EXIT_DONE, "C1 C1 C2 C3 R0 R0", "retrying"); /* another refusal is none */
}

static void nobody_begins_before_the_last_one_is_known_to_be_done(void **state)
{
    (void)state;
    was.fails = 1;
    was.works_on = true;
    expect(USHER_EXIT_DONE, "D2 R0 R0 D3 M2 D1", reason_sentence(REASON_SHRINK_OPEN));
}

static void once_more_where_it_was_in_vain(void **state)
{
    (void)state;
    was.fails = 1;
    expect(USHER_EXIT_DONE, "D2 D2 D3 M2 D1", "no answer in time");
}

static void and_nobody_else_where_it_is_in_vain_again(void **state)
{
    (void)state;
    was.fails = 5;
    expect(USHER_EXIT_REFUSED, "D2 D2", "etcd-1 (2, http://1): ");
}

static void nothing_begins_while_a_member_is_away(void **state)
{
    (void)state;
    fake->settings.drops_history = true;
    was.silent = 2;
    was.silent_looks = 1000 * 1000;
    expect(USHER_EXIT_TIMEOUT, "", with_reason("etcd-2 (3, http://2): ", REASON_SHRINK_NOT_FIT, ""));
}

static void a_plan_changes_nothing(void **state)
{
    (void)state;
    fake->settings.is_dry_run = true;
    fake->settings.drops_history = true;
    was.free_bytes[0] = was.free_bytes[1] = was.free_bytes[2] = (int64_t)2 * FAT * MB;
    expect(USHER_EXIT_DONE, "",
           with_reason("would defragment etcd-0 (1, http://0): 900.0 MB\nexpected result: ", REASON_SHRINK_DONE, ""));
}

static void who_is_alone_is_told_before(void **state)
{
    (void)state;
    fake->view.list.count = fake->view.endpoint_count = 1;
    expect(USHER_EXIT_DONE, "D1", with_reason("", REASON_SHRINK_ALONE, "\n  now 450.0 MB"));
}

/* 8 GB take minutes, on a slow disk many; --timeout counts all the same. */
static void a_large_file_gets_its_time(void **state)
{
    struct usher_error err = {0};

    (void)state;
    fake->view.list.count = fake->view.endpoint_count = 1;
    fake->view.endpoints[0].db_size_bytes = (int64_t)8000 * MB;
    assert_int_equal(run(&err), USHER_EXIT_DONE);
    assert_in_range(was.allowed_ms, 20 * 60 * 1000, 60 * 60 * 1000);
    fake->view.endpoints[0].db_size_bytes = (int64_t)8000 * MB;
    fake->settings.timeout_ms = 5000;
    assert_int_equal(run(&err), USHER_EXIT_DONE);
    assert_in_range(was.allowed_ms, 1, 5000);
}

static void free_space_is_checked_before_the_first_step(void **state)
{
    (void)state;
    was.free_bytes[0] = (int64_t)567 * MB; /* the leader, which comes last */
    expect(USHER_EXIT_REFUSED, "R0 R0", "567.0 MB are free, and 567.1 MB are needed");
    was.free_bytes[0] = (int64_t)568 * MB;
    was.free_bytes[1] = 1;
    fake->view.endpoints[1].db_in_use_bytes = (int64_t)819 * MB; /* 91%, so it is skipped */
    expect(USHER_EXIT_DONE, "R0 R0 D3 M2 D1", "450.0 MB in use\n  warning: its free space was not checked (no agent");
}

static void the_lease_of_another_run_is_respected(void **state)
{
    (void)state;
    was.has_lease = true;
    expect(USHER_EXIT_TIMEOUT, "", "another `defrag` or `replace` holds the lock");
    was.has_lease = was.has_no_space = true;
    expect(USHER_EXIT_TIMEOUT, "", "another `defrag` or `replace` holds the lock");
}

static void an_abandoned_role_is_deleted_after_the_ttl(void **state)
{
    (void)state;
    fake->settings.timeout_ms = 29 * 1000;
    snprintf(was.other_role, sizeof was.other_role, OTHER_ROLE);
    expect(USHER_EXIT_TIMEOUT, "", "holds the lock");
    fake->settings.timeout_ms = 0;
    was.has_no_space = was.is_raced = true;
    expect(USHER_EXIT_DONE, "X0 D2 D3 M2 D1", "holds the lock");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_leader_comes_last_as_a_follower, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nobody_is_left_alone_for_what_was_counted_long_ago, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_history_goes_first_everywhere, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nobody_begins_before_the_last_one_is_known_to_be_done, set_up, tear_down),
        cmocka_unit_test_setup_teardown(once_more_where_it_was_in_vain, set_up, tear_down),
        cmocka_unit_test_setup_teardown(and_nobody_else_where_it_is_in_vain_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nothing_begins_while_a_member_is_away, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_plan_changes_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_is_alone_is_told_before, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_large_file_gets_its_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(free_space_is_checked_before_the_first_step, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_lease_of_another_run_is_respected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_abandoned_role_is_deleted_after_the_ttl, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
