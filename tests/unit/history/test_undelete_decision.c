/* `etcd-usher undelete`: the verdict for each key, the quota, and the ranges of its pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "history/rules/undelete_decision.h"

#define MISSING .exists = TRI_NO
#define EXISTS .exists = TRI_YES, .revision = 7
#define LIVE .is_lease_live = TRI_YES

static void each_key_has_its_verdict(void **state)
{
    static const struct {
        const char *name;
        struct undelete_facts facts;
        enum undelete_verdict verdict;
    } rows[] = {
        {"nothing was read", {0}, UNDELETE_UNKNOWN},
        {"the key was not read", {LIVE, .overwrites = true}, UNDELETE_UNKNOWN},
        {"missing", {MISSING, LIVE}, UNDELETE_CREATE},
        {"missing, with an empty value", {MISSING, LIVE, .is_identical = true}, UNDELETE_CREATE},
        {"the lease was not read", {MISSING}, UNDELETE_UNKNOWN},
        {"the lease has expired", {MISSING, .is_lease_live = TRI_NO}, UNDELETE_LEASE_EXPIRED},
        {"identical", {EXISTS, .is_identical = true, .overwrites = true}, UNDELETE_IDENTICAL},
        {"a newer value", {EXISTS, LIVE}, UNDELETE_EXISTS},
        {"--overwrite", {EXISTS, LIVE, .overwrites = true}, UNDELETE_OVERWRITE},
        {"--overwrite, expired", {EXISTS, .overwrites = true, .is_lease_live = TRI_NO}, UNDELETE_LEASE_EXPIRED},
        {"the agent's key", {MISSING, LIVE, .is_agent_key = true}, UNDELETE_AGENT_KEY},
        {"still missing", {MISSING, LIVE, .is_planned = true}, UNDELETE_CREATE},
        {"created since the plan", {EXISTS, LIVE, .overwrites = true, .is_planned = true}, UNDELETE_CHANGED},
        {"our own write", {EXISTS, .is_identical = true, .is_planned = true}, UNDELETE_IDENTICAL},
        {"as planned",
         {EXISTS, LIVE, .overwrites = true, .is_planned = true, .planned_revision = 7},
         UNDELETE_OVERWRITE},
        {"deleted since the plan",
         {MISSING, LIVE, .overwrites = true, .is_planned = true, .planned_revision = 7},
         UNDELETE_CHANGED},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum undelete_verdict verdict = undelete_decide(&rows[i].facts);
        if (verdict != rows[i].verdict)
            fail_msg("%s: verdict %d", rows[i].name, verdict);
        assert_int_equal(undelete_is_write(verdict), verdict == UNDELETE_CREATE || verdict == UNDELETE_OVERWRITE);
    }
}

static void the_quota_counts_whole_pages(void **state)
{
    struct endpoint_view member = {.db_size_bytes = 900, .db_in_use_bytes = 450};

    (void)state;
    assert_int_equal(undelete_database_bytes(100), 4096 / 22);
    assert_int_equal(undelete_database_bytes(1400), 2048);
    assert_int_equal(undelete_database_bytes(2100), 4096);
    assert_in_range(undelete_database_bytes(1500000), 1500000, 1504096);
    assert_int_equal(undelete_fits(&member, 1000, 499), TRI_YES);
    assert_int_equal(undelete_fits(&member, 1000, 500), TRI_NO);
    assert_int_equal(undelete_fits(&member, 900, 1), TRI_NO);
    assert_int_equal(undelete_fits(&member, 0, 1), TRI_UNKNOWN);
    member.db_in_use_bytes = 0;
    assert_int_equal(undelete_fits(&member, 1000, 100), TRI_NO);
    member.db_size_bytes = -1;
    assert_int_equal(undelete_fits(&member, 1000, 1), TRI_UNKNOWN);
    member.no_space.count = 1;
    assert_int_equal(undelete_fits(&member, 0, 1), TRI_NO);
}

static void the_window_follows_the_keys(void **state)
{
    static const struct {
        const char *name;
        struct undelete_window last;
        struct undelete_page page;
        struct undelete_window next;
    } rows[] = {
        {"one key says nothing about the depth", {5, 1}, {1, 100, true, 12}, {5, 2}},
        {"a full page narrows it", {5, 512}, {512, 51200, true, 10}, {10, 512}},
        {"a well filled window keeps its depth", {10, 512}, {129, 12900, false, 10}, {10, 512}},
        {"a sparse one widens", {40, 512}, {128, 12800, false, 40}, {39, 512}},
        {"an empty one widens faster", {40, 512}, {0}, {35, 512}},
        {"but not near the root", {7, 512}, {0}, {6, 512}},
        {"and never past the prefix", {5, 512}, {0}, {5, 512}},
        {"large values shorten the page", {5, 8}, {8, 2 << 20, true, 6}, {6, 4}},
        {"a value above the target", {5, 2}, {2, 3000000, true, 6}, {6, 1}},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct undelete_window next = undelete_next_window(rows[i].last, &rows[i].page, 5);
        if (next.depth != rows[i].next.depth || next.limit != rows[i].next.limit)
            fail_msg("%s: depth %zu, limit %zu", rows[i].name, next.depth, next.limit);
    }
    assert_int_equal(undelete_next_window((struct undelete_window){0, 1}, &(struct undelete_page){0}, 0).depth, 0);
    assert_int_equal(undelete_next_window((struct undelete_window){1, 1}, &(struct undelete_page){0}, 0).depth, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_key_has_its_verdict),
        cmocka_unit_test(the_quota_counts_whole_pages),
        cmocka_unit_test(the_window_follows_the_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
