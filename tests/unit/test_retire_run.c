/* The whole order to take members out, in a cluster that answers badly. */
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

static struct fake_world fake;
static struct admin_command *order;
static struct usher_error err;
static char said[16384];
static unsigned looks_at_write, lost_answers, refusals, new_members, agents_at;
static char written_through[64];

static void say(void *self, const char *line)
{
    size_t length = strlen(said);

    (void)self;
    snprintf(said + length, sizeof said - length, "%s\n", line);
}

/* I8: no two writes without a look between them. */
static void note_write(const char *address)
{
    if (fake.looks == looks_at_write)
        fail_msg("a write without a new look: %s", said);
    looks_at_write = fake.looks;
    snprintf(written_through + strlen(written_through), sizeof written_through - strlen(written_through), "%s",
             address + strlen("http://"));
}

static void silence(size_t index)
{
    fake.view.endpoints[index].state = ENDPOINT_UNREACHABLE;
    fake.view.endpoints[index].member.value = 0;
}

static void drop(struct member_id id)
{
    struct member_list *list = &fake.view.list;
    size_t at = (size_t)(member_list_find(list, id) - list->members);

    list->count--;
    memmove(&list->members[at], &list->members[at + 1], (list->count - at) * sizeof list->members[0]);
    for (size_t i = 0; i < fake.view.endpoint_count; i++)
        if (member_id_equals(fake.view.endpoints[i].member, id))
            silence(i);
}

static void remove_for_real(void *self, const char *address, struct member_id id, struct deadline deadline,
                            struct etcd_answer *out)
{
    (void)self;
    (void)deadline;
    note_write(address);
    *out = (struct etcd_answer){.outcome = CALL_OK};
    if (refusals > 0) {
        refusals--;
        *out = (struct etcd_answer){
            .outcome = CALL_REFUSED, .refusal = REFUSAL_UNHEALTHY_CLUSTER, .message = "unhealthy cluster"};
        return;
    }
    drop(id);
    if (lost_answers > 0) {
        lost_answers--;
        *out = (struct etcd_answer){.outcome = CALL_UNKNOWN, .message = "timed out"};
    }
    if (new_members > 0) { /* a pod of our own set joins meanwhile, and the record does not know it yet */
        struct member *member = &fake.view.list.members[fake.view.list.count++];
        new_members--;
        *member = (struct member){.id = {0x77}, .client_urls.count = 1, .client_urls.url = {"http://9"}};
    }
}

static void move_for_real(void *self, const char *address, struct member_id to, struct deadline deadline,
                          struct etcd_answer *out)
{
    (void)self;
    (void)deadline;
    note_write(address);
    for (size_t i = 0; i < fake.view.endpoint_count; i++)
        fake.view.endpoints[i].leader = to;
    *out = (struct etcd_answer){.outcome = CALL_OK};
}

static bool wait_for(void *self, struct deadline deadline)
{
    (void)self;
    fake_world_let_pass(deadline_left_ms(deadline));
    return false;
}

static void agents(void *self, const struct member_list *list, struct deadline deadline, bool out_has[MEMBERS_MAX])
{
    (void)self;
    (void)deadline;
    for (size_t i = 0; i < list->count; i++)
        out_has[i] = (agents_at >> i & 1) != 0;
}

/* Three old machines with the IDs 1 to 3, the first one leads; three pods of this set, 4 to 6, whom the record knows.
 */
static int begin(void **state)
{
    if (scratch_make(state) != 0)
        return 1;
    fake_world_init(&fake, *state, 6);
    fake.world.etcd.remove = remove_for_real;
    fake.world.etcd.move_leader = move_for_real;
    fake.world.clock.wait = wait_for;
    fake.world.agents.find = agents;
    for (size_t i = 0; i < 3; i++) {
        snprintf(fake.view.list.members[i].name, NAME_BYTES, "vm-%zu", i);
        snprintf(fake.view.list.members[i].peer_urls.url[0], URL_BYTES, "http://vm-%zu:2380", i);
        fake.record.slots[i] = fake.record.slots[i + 3];
        fake.record.slots[i].id.value = i + 4;
    }
    fake.record.slot_count = 3;
    snprintf(fake.settings.pod_name, NAME_BYTES, "etcd-3");
    order = calloc(1, sizeof *order);
    admin_init(order, &fake.settings, &fake.world, &fake.store);
    order->print = say;
    said[0] = written_through[0] = '\0';
    looks_at_write = lost_answers = refusals = new_members = agents_at = 0;
    err = (struct usher_error){0};
    return 0;
}

static int end(void **state)
{
    free(order);
    return scratch_remove(state);
}

static void name(const char *word) { fake.settings.words[fake.settings.word_count++] = word; }

static void assert_members(const char *ids)
{
    char text[64] = "";

    for (size_t i = 0; i < fake.view.list.count; i++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "%llx",
                 (unsigned long long)fake.view.list.members[i].id.value);
    if (strcmp(text, ids) != 0)
        fail_msg("%s instead of %s: %s%s", text, ids, said, err.text);
}

static void assert_said(const char *text, const char *words)
{
    if (strstr(text, words) == NULL)
        fail_msg("\"%s\" is not said: %s", words, text);
}

static void the_other_side_goes(void **state)
{
    (void)state;
    fake.settings.other_side = true;
    lost_answers = new_members = 1;
    silence(1);
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_DONE);
    assert_members("45677");
    assert_string_equal(written_through, "0333"); /* who led hands over, and who leads then takes out the rest */
    assert_said(said,
                "removing vm-1 (2, http://1), which does not respond. Remaining voters: 5; failures tolerated: 2");
    assert_said(
        said,
        "removing vm-0 (1, http://0). Remaining voters: 5; failures tolerated: 1"); /* the new one is silent yet */
    assert_said(said, reason_remedy(REASON_RETIRE_DONE));
}

static bool was_asked; /* in the last look */

static bool look_where(void *self, const struct poll_request *request, struct deadline deadline,
                       struct cluster_view *out, struct usher_error *problem)
{
    (void)self;
    (void)deadline;
    (void)problem;
    was_asked = false;
    for (size_t i = 0; i < request->address_count; i++)
        was_asked |= strcmp(request->addresses[i].text, "http://vm-0:2379") == 0;
    *out = fake.view;
    return true;
}

/* An old machine often advertises an address that leads nowhere from here. */
static void the_given_endpoints_are_asked_each_time(void **state)
{
    (void)state;
    fake.settings.endpoint_count = 1;
    snprintf(fake.settings.endpoints[0], URL_BYTES, "http://vm-0:2379");
    fake.world.etcd.poll = look_where;
    admin_poll(order);
    assert_true(was_asked);
    admin_poll(order);
    assert_true(was_asked);
}

static char skipped[16]; /* of each look at all members: does it wait for nobody who was silent in the last one? */

static bool look_for_skipped(void *self, const struct poll_request *request, struct deadline deadline,
                             struct cluster_view *out, struct usher_error *problem)
{
    bool skips = false;

    (void)self;
    (void)deadline;
    (void)problem;
    for (size_t i = 0; i < request->address_count; i++) {
        if (request->addresses[i].was_unresponsive)
            assert_string_equal(request->addresses[i].text, "http://1");
        skips |= request->addresses[i].was_unresponsive;
    }
    if (!request->first_linearizable_read_is_enough)
        snprintf(skipped + strlen(skipped), sizeof skipped - strlen(skipped), "%d", skips);
    fake.looks++;
    *out = fake.view;
    return true;
}

/* A dead machine costs the first look its whole time, and each that the order itself has to wait upon. */
static void the_silent_are_waited_for_once(void **state)
{
    (void)state;
    fake.world.etcd.poll = look_for_skipped;
    skipped[0] = '\0';
    silence(1);
    refusals = 1;
    name("vm-2");
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_DONE);
    assert_string_equal(skipped, "0101"); /* at first, behind the check, when etcd has refused, when it is done */
}

static bool says_yes;

static bool answer(void *self, const char *question)
{
    say(self, question);
    return says_yes;
}

/* Typed on the side that was to go, it would cost the other one. */
static void a_person_is_asked_which_side_goes(void **state)
{
    (void)state;
    fake.settings.other_side = true;
    order->confirm = answer;
    says_yes = false;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_REFUSED);
    assert_members("123456");
    assert_said(said, "keep    etcd-5 (6, http://5)\nremove  vm-0 (1, http://0)\n");
    assert_said(err.text, "nothing was changed");
    says_yes = true;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_DONE);
    assert_members("456");
    said[0] = '\0';
    order->target_count = 0, order->was_checked = false;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err),
                     USHER_EXIT_DONE); /* nobody is left to be asked about */
    assert_null(strstr(said, "keep  "));
}

static void a_dry_run_tells_all_of_it(void **state)
{
    (void)state;
    fake.settings.other_side = fake.settings.is_dry_run = true;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_DONE);
    assert_members("123456");
    assert_string_equal(written_through, "");
    assert_said(said, "would transfer leadership from vm-0 (1, http://0) to etcd-3 (4, http://3)\nwould remove vm-0 ");
    assert_said(said, "would remove vm-2 (3, http://2). Remaining voters: 3; failures tolerated: 1\nexpected result: "
                      "the selected members");
}

static void a_dry_run_ends_where_it_would_wait(void **state)
{
    (void)state;
    fake.settings.is_dry_run = true;
    for (size_t i = 1; i < 6; i += i == 1 ? 3 : 1) { /* vm-1, and two that stay */
        fake.view.list.members[i].is_learner = fake.view.endpoints[i].is_learner = true;
        fake.view.endpoints[i].state = ENDPOINT_LEARNER;
    }
    name("vm-0"), name("vm-1"), name("vm-2");
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_TIMEOUT);
    assert_string_equal(said, "would remove vm-1 (2, http://1). Remaining voters: 3; failures tolerated: 1\n");
    assert_said(err.text, reason_sentence(REASON_RETIRE_LEARNER_FIRST));
}

static void etcd_may_refuse_for_a_while(void **state)
{
    (void)state;
    name("vm-2");
    refusals = 5;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_DONE);
    assert_members("12456");
    char expected[1024];
    snprintf(expected, sizeof expected,
             "removing vm-2 (3, http://2). Remaining voters: 5; failures tolerated: 2\n  retrying: unhealthy "
             "cluster\n%s. Next: %s\n",
             reason_sentence(REASON_RETIRE_DONE), reason_remedy(REASON_RETIRE_DONE));
    assert_string_equal(said, expected);
}

static void but_not_for_ever(void **state)
{
    (void)state;
    name("vm-2");
    refusals = 1000000;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_TIMEOUT);
    assert_members("123456");
    assert_true(1000000 - refusals < 200);
    assert_said(err.text, "unhealthy cluster");
}

static void who_is_gone_is_told(void **state)
{
    (void)state;
    name("8e9e05c52164694d"), name("vm-2"), name("3");
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_DONE);
    assert_members("12456");
    assert_said(said, "member 8e9e05c52164694d is not a member of this cluster: it was already removed, or the ID is "
                      "wrong\nremoving vm-2 ");
}

static void who_is_waited_for_is_named(void **state)
{
    (void)state;
    fake.settings.other_side = true;
    silence(4), silence(5);
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_TIMEOUT);
    assert_members("123456");
    assert_said(said, reason_sentence(REASON_RETIRE_QUORUM));
    assert_said(said, "\n"
                      "  etcd-4 (5, http://4) does not respond\n  etcd-5 (6, http://5) does not respond\n");
}

/* Once, after 20 s: where to look, and from which side. */
static void who_does_not_reach_whom_is_told(void **state)
{
    const char *told;

    (void)state;
    fake.settings.other_side = true;
    silence(4), silence(5);
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_TIMEOUT);
    assert_said(said, "\nvm-0 (1, http://0) has no peer connection to http://etcd-4.peers:2380\n");
    assert_said(said, "\nthis pod gets no response from etcd-4 (5, http://4)\n");
    told = strstr(said, "`kubectl usher hosts`");
    assert_true(told != NULL && strstr(told + 1, "`kubectl usher hosts`") == NULL);
}

/* Who would come back is refused before anything is changed, all at once. */
static void who_has_an_agent_stays(void **state)
{
    (void)state;
    name("vm-1"), name("etcd-4"), name("etcd-5");
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_REFUSED);
    assert_members("123456");
    assert_said(err.text, "(5, http://4), ");
    assert_said(err.text, "(6, http://5): ");
    assert_said(err.text, "kubectl scale");
    assert_null(strstr(err.text, "vm-1"));
}

static void so_does_one_of_the_other_side(void **state)
{
    (void)state;
    fake.settings.other_side = true;
    agents_at = 1 << 2;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_REFUSED);
    assert_members("123456");
    assert_said(err.text, "vm-2 (3, http://2): ");
    assert_said(err.text, reason_sentence(REASON_RETIRE_NEWER_SIDE));
}

/* Only what the gauges show twice is death. */
static void but_our_dead_may_go(void **state)
{
    (void)state;
    name("etcd-5");
    silence(5);
    fake.shows_connected = true;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_REFUSED);
    assert_members("123456");
    fake.shows_connected = false;
    order->target_count = 0;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_DONE);
    assert_members("12345");
}

static void sides_are_never_guessed(void **state)
{
    (void)state;
    fake.settings.other_side = true;
    fake.record_is_unreadable = true;
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_REFUSED);
    assert_said(err.text, "the test's record is not readable");
    fake.record_is_unreadable = false;
    snprintf(fake.view.list.members[1].peer_urls.url[0], URL_BYTES, "http://etcd-9.example.com:2380");
    snprintf(fake.settings.join.peer_urls.url[0], URL_BYTES, "http://etcd-3.example.com:2380");
    assert_int_equal(admin_run(order, &admin_remove_member_ops, &err), USHER_EXIT_REFUSED);
    assert_said(err.text, "vm-1 (2, http://1): ");
    assert_said(err.text, reason_sentence(REASON_RETIRE_SIDE_UNKNOWN));
    assert_members("123456");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_other_side_goes, begin, end),
        cmocka_unit_test_setup_teardown(the_given_endpoints_are_asked_each_time, begin, end),
        cmocka_unit_test_setup_teardown(the_silent_are_waited_for_once, begin, end),
        cmocka_unit_test_setup_teardown(a_person_is_asked_which_side_goes, begin, end),
        cmocka_unit_test_setup_teardown(a_dry_run_tells_all_of_it, begin, end),
        cmocka_unit_test_setup_teardown(a_dry_run_ends_where_it_would_wait, begin, end),
        cmocka_unit_test_setup_teardown(etcd_may_refuse_for_a_while, begin, end),
        cmocka_unit_test_setup_teardown(but_not_for_ever, begin, end),
        cmocka_unit_test_setup_teardown(who_is_gone_is_told, begin, end),
        cmocka_unit_test_setup_teardown(who_is_waited_for_is_named, begin, end),
        cmocka_unit_test_setup_teardown(who_does_not_reach_whom_is_told, begin, end),
        cmocka_unit_test_setup_teardown(who_has_an_agent_stays, begin, end),
        cmocka_unit_test_setup_teardown(so_does_one_of_the_other_side, begin, end),
        cmocka_unit_test_setup_teardown(but_our_dead_may_go, begin, end),
        cmocka_unit_test_setup_teardown(sides_are_never_guessed, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
