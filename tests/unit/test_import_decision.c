/* `etcd-usher import-v2`: what becomes of one key, and when it may begin. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/import/import_decision.h"

/* v2: "-" gone, "v" there. Note: "-" none, "n" of this very value, "o" of an older one, "a" the same, and v3 had that
 * one by itself. v3: "-" not there, "k" as it was with the note, "c" changed since, or never ours; then "=" the same
 * value, "!" another one, "?" not compared. */
static const struct row {
    const char *seen;
    enum import_action action;
    const char *why;
} rows[] = {
    {"v--?", IMPORT_WRITE, "it is new"},
    {"v-c=", IMPORT_ADOPT, "somebody copied it before"},
    {"v-c!", IMPORT_REFUSE, "nothing of others is overwritten"},
    {"v-c?", IMPORT_UNKNOWN, "nobody compared it: nothing is done"},
    {"vnk?", IMPORT_LEAVE, "it is done"},
    {"vnc!", IMPORT_LEAVE, "a client of v3 has the key now"},
    {"vn-?", IMPORT_LEAVE, "a client of v3 deleted it"},
    {"vok?", IMPORT_WRITE, "v2 changed it"},
    {"vo-?", IMPORT_WRITE, "its lease had ended, and v2 keeps it alive"},
    {"voc=", IMPORT_ADOPT, "a client writes to both"},
    {"voc!", IMPORT_REFUSE, "both sides changed it"},
    {"voc?", IMPORT_UNKNOWN, "nobody compared it yet"},
    {"vak=", IMPORT_ADOPT, "v2 renewed its TTL: the lease is that of a client of v3"},
    {"vak!", IMPORT_WRITE, "v2 changed it, and v3 has had a copy alone"},
    {"vak?", IMPORT_UNKNOWN, "nobody compared it yet"},
    {"va-?", IMPORT_WRITE, "its lease had ended, and v2 keeps it alive"},
    {"vac!", IMPORT_REFUSE, "both sides changed it"},
    {"---?", IMPORT_LEAVE, "nobody has it"},
    {"--c!", IMPORT_LEAVE, "it never came from v2"},
    {"-ok?", IMPORT_DELETE, "v2 deleted it"},
    {"-oc!", IMPORT_FORGET, "v2 deleted it, and a client of v3 has it now"},
    {"-o-?", IMPORT_FORGET, "it ended on both sides"},
    {"-ak?", IMPORT_FORGET, "v2 deleted it, and v3 had it by itself"},
};

static void what_becomes_of_a_key(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *seen = rows[i].seen;
        struct import_facts facts = {
            .is_in_v2 = seen[0] == 'v',
            .has_record = seen[1] != '-',
            .matches_record = seen[1] == 'n',
            .is_in_v3 = seen[2] != '-',
            .is_changed = seen[1] != '-' && seen[2] == 'c',
            .is_adopted = seen[1] == 'a',
            .is_same = seen[3] == '='   ? TRI_YES
                       : seen[3] == '!' ? TRI_NO
                                        : TRI_UNKNOWN,
        };
        if (import_decide(&facts) != rows[i].action)
            fail_msg("%s (%s): %d", seen, rows[i].why, (int)import_decide(&facts));
    }
}

static void zeroed_facts_change_nothing(void **state)
{
    (void)state;
    assert_int_equal(import_decide(&(struct import_facts){0}), IMPORT_LEAVE);
}

static void a_clearance_is_no_deletion(void **state)
{
    (void)state;
    assert_false(import_is_mass_deletion(10, 10));
    assert_true(import_is_mass_deletion(11, 11));
    assert_true(import_is_mass_deletion(51, 100));
    assert_false(import_is_mass_deletion(50, 100));
    assert_false(import_is_mass_deletion(0, 0));
}

/* Three members with raft's indexes; 0 = it keeps silent. */
static struct admin_decision await(uint64_t a, uint64_t b, uint64_t c, uint64_t *seen)
{
    static struct cluster_view view;
    const uint64_t indexes[] = {a, b, c};

    view = (struct cluster_view){.live = LIVE_REACHABLE, .cluster = {7}, .list.count = 3, .endpoint_count = 3};
    for (size_t i = 0; i < 3; i++) {
        view.list.members[i].id.value = i + 1;
        if (indexes[i] > 0)
            view.endpoints[i] = (struct endpoint_view){.state = ENDPOINT_SERVING,
                                                       .cluster = {7},
                                                       .member = {i + 1},
                                                       .leader = {1},
                                                       .raft_term = 2,
                                                       .raft_index = indexes[i]};
    }
    return import_decide_start(&view, seen);
}

static void it_begins_when_all_agree(void **state)
{
    uint64_t seen = 0;

    (void)state;
    assert_int_equal(await(100, 99, 100, &seen).action, ADMIN_UNKNOWN);
    seen = 0;
    assert_int_equal(await(100, 98, 100, &seen).reason, REASON_VERIFY_BEHIND);
    assert_int_equal(await(100, 98, 100, &seen).action, ADMIN_WAIT);
    assert_int_equal(seen, 100);
    assert_int_equal(await(1, 100, 100, &seen).reason, REASON_VERIFY_BEHIND);
    assert_int_equal(await(1, 100, 100, &seen).target.value, 1);
    assert_int_equal(await(300, 99, 200, &seen).action,
                     ADMIN_UNKNOWN); /* clients write: it has what all had when the waiting began */
    seen = 0;
    assert_int_equal(await(100, 100, 0, &seen).reason, REASON_VERIFY_SILENT);
    assert_int_equal(await(100, 100, 0, &seen).target.value, 3);
    assert_int_equal(await(0, 100, 100, &seen).reason, REASON_ORDER_NO_LEADER);
    assert_int_equal(import_decide_start(&(struct cluster_view){0}, &seen).action, ADMIN_WAIT);
}

static void the_target_index_is_the_highest_of_our_cluster(void **state)
{
    static const struct cluster_view view = {
        .live = LIVE_REACHABLE,
        .cluster = {7},
        .endpoint_count = 2,
        .endpoints = {{.state = ENDPOINT_SERVING, .cluster = {7}, .member = {1}, .leader = {1}},
                      {.state = ENDPOINT_SERVING, .cluster = {8}, .member = {2}, .raft_index = 900}}};
    uint64_t first = 0, last = 0, none = 0;

    (void)state;
    assert_int_equal(await(102, 100, 101, &first).target.value, 2);
    assert_int_equal(first, 102);
    assert_int_equal(await(100, 101, 102, &last).target.value, 1);
    assert_int_equal(last, 102);
    (void)import_decide_start(&view, &none);
    assert_int_equal(none, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_becomes_of_a_key),
        cmocka_unit_test(zeroed_facts_change_nothing),
        cmocka_unit_test(a_clearance_is_no_deletion),
        cmocka_unit_test(it_begins_when_all_agree),
        cmocka_unit_test(the_target_index_is_the_highest_of_our_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
