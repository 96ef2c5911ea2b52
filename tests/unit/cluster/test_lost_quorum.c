/* When lost volumes mean that the quorum is permanently lost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/cluster/quorum.h"

static const struct lost_row {
    const char *name, *empty_slot;
    size_t voters, marked, lost; /* the first `marked` slots have empty volumes */
    enum record_state state;
    bool is_lost;
} rows[] = {
    {"no volume is lost", NULL, 3, 0, 0, RECORD_CLUSTER, false},
    {"one of three", NULL, 3, 1, 1, RECORD_CLUSTER, false},
    {"two of three", NULL, 3, 2, 2, RECORD_CLUSTER, true},
    {"one of three, and ours", "etcd-2", 3, 1, 2, RECORD_CLUSTER, true},
    {"ours, which is already recorded as empty", "etcd-0", 3, 1, 1, RECORD_CLUSTER, false},
    {"the only voter", NULL, 1, 1, 1, RECORD_CLUSTER, true},
    {"one of two", NULL, 2, 1, 1, RECORD_CLUSTER, true},
    {"two of four", NULL, 4, 2, 2, RECORD_CLUSTER, true},
    {"two of five", NULL, 5, 2, 2, RECORD_CLUSTER, false},
    {"no list", NULL, 0, 3, 0, RECORD_CLUSTER, false},
    {"a record that cannot be read", NULL, 3, 3, 0, RECORD_UNREADABLE, false},
};

static void quorum_is_lost_unless_a_majority_has_data(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct lost_row *row = &rows[i];
        struct set_record record = {.state = row->state, .slot_count = 5};
        struct member_id voters[5];
        size_t lost = 0;
        for (size_t k = 0; k < 5; k++) {
            snprintf(record.slots[k].name, NAME_BYTES, "etcd-%zu", k);
            voters[k].value = record.slots[k].id.value = 0xa0 + k;
            record.slots[k].is_empty = k < row->marked;
        }
        if (quorum_is_lost(&record, row->empty_slot, voters, row->voters, &lost) != row->is_lost || lost != row->lost)
            fail_msg("%s: %zu lost", row->name, lost);
    }
    assert_false(quorum_is_lost(NULL, "etcd-0", (struct member_id[]){{1}}, 1, &(size_t){0}));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(quorum_is_lost_unless_a_majority_has_data)};
    return cmocka_run_group_tests_name("lost_quorum", tests, NULL, NULL);
}
