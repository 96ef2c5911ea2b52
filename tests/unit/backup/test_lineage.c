/* Which clusters of a backup location are copies, and the names of the markers that tell. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "backup/store/store_lineage.h"

static struct lineage lineage;

static struct cluster_id id(char letter) { return (struct cluster_id){(uint64_t)letter}; }

static int set_up(void **state)
{
    (void)state;
    memset(&lineage, 0, sizeof lineage);
    return 0;
}

static void writes(char cluster, int64_t at_s) { lineage_add_write(&lineage, id(cluster), at_s); }

static void is_restored(char cluster, char parent, int64_t at_s)
{
    assert_true(
        lineage_add_marker(&lineage, &(struct lineage_marker){id(cluster), at_s + 1, {{0}, id(parent), at_s}, false}));
}

static void replaces(char cluster, char parent, int64_t at_s)
{
    assert_true(
        lineage_add_marker(&lineage, &(struct lineage_marker){id(cluster), at_s, {.replaced = id(parent)}, false}));
}

/* The letters of the copies, in alphabetical order. */
static void assert_copies(const char *expected)
{
    char actual[27] = "";

    lineage_judge(&lineage);
    for (char letter = 'a'; letter <= 'z'; letter++)
        if (lineage_is_copy(&lineage, id(letter)))
            actual[strlen(actual)] = letter;
    assert_string_equal(actual, expected);
}

static void a_cluster_is_a_copy_once_its_parent_writes_again(void **state)
{
    (void)state;
    writes('p', 100);
    is_restored('d', 'p', 100);
    assert_copies("");
    assert_true(lineage_is_open(&lineage));
    writes('p', 101);
    assert_copies("d");
    assert_false(lineage_is_open(&lineage));
}

static void the_children_of_the_running_cluster_are_copies(void **state)
{
    (void)state;
    writes('p', 100);
    is_restored('r', 'p', 200);
    is_restored('d', 'r', 300);
    lineage.running = id('r');
    assert_copies("d");
}

static void a_cluster_that_replaced_its_parent_is_no_copy(void **state)
{
    (void)state;
    replaces('q', 'p', 200);
    writes('p', 300); /* a split brain, or a clock that is ahead */
    assert_copies("");
}

static void a_parent_goes_on_in_the_clusters_that_replace_it(void **state)
{
    (void)state;
    writes('p', 100);
    is_restored('d', 'p', 200);
    replaces('q', 'p', 150);
    assert_copies("");
    replaces('r', 'q', 250);
    assert_copies("d");
}

static void what_descends_from_a_copy_is_a_copy(void **state)
{
    (void)state;
    is_restored('d', 'p', 200);
    replaces('e', 'd', 300);
    is_restored('f', 'e', 400);
    writes('p', 250);
    assert_copies("def");
}

static void of_two_children_of_a_lost_cluster_neither_is_a_copy(void **state)
{
    (void)state;
    writes('p', 100);
    is_restored('d', 'p', 200);
    is_restored('r', 'p', 300);
    writes('d', 400);
    assert_copies("");
    assert_int_equal(lineage_other_writer(&lineage, id('r'))->id.value, 'd');
    assert_int_equal(lineage_other_writer(&lineage, id('d'))->id.value, 'r');
}

static void a_restore_in_place_from_another_clusters_backup_may_be_a_rehearsal(void **state)
{
    (void)state;
    writes('p', 100);
    replaces('d', 'e', 201);
    is_restored('d', 'p', 200);
    assert_copies("");
    writes('p', 250);
    assert_copies("d");
    replaces('q', 'p', 301); /* production takes the copy's data */
    is_restored('q', 'd', 300);
    writes('d', 400);
    assert_copies("d");
}

static void a_second_recovery_supersedes_one_that_was_given_up(void **state)
{
    (void)state;
    writes('z', 50);
    writes('p', 100);
    is_restored('r', 'p', 200);
    is_restored('s', 'p', 300);
    assert_copies("");
    assert_true(lineage_supersedes(&lineage, id('s'), id('r')));
    assert_false(lineage_supersedes(&lineage, id('r'), id('s')) || lineage_supersedes(&lineage, id('s'), id('z')));
}

static void a_marker_outlasts_the_parents_files(void **state)
{
    (void)state;
    is_restored('d', 'p', 200);
    assert_true(lineage_add_marker(&lineage, &(struct lineage_marker){id('d'), 201, {{0}, id('p'), 200}, true}));
    assert_copies("d");
    assert_false(lineage_needs_copy_marker(lineage_find(&lineage, id('d'))));
    writes('d', 201 + 6 * 60 * 60);
    assert_true(lineage_needs_copy_marker(lineage_find(&lineage, id('d'))));
}

static void an_ancestor_is_no_second_writer(void **state)
{
    (void)state;
    writes('z', 50);
    replaces('q', 'p', 200);
    writes('p', 210);
    lineage_judge(&lineage);
    assert_null(lineage_other_writer(&lineage, id('q')));
}

static void a_cycle_ends(void **state)
{
    (void)state;
    replaces('a', 'b', 100);
    replaces('b', 'a', 200);
    assert_copies("");
    assert_false(lineage_supersedes(&lineage, id('a'), id('z')));
}

static void revisions_are_not_compared_with_an_ancestors(void **state)
{
    const struct snapshot_name names[] = {{20261231100000, 900, {'p'}, SNAPSHOT_PLAIN},
                                          {20261231110000, 500, {'q'}, SNAPSHOT_PLAIN}};
    size_t at = 0, other = 0;

    (void)state;
    assert_int_equal(snapshot_series_newest(names, 2, &lineage, &at, &other), SNAPSHOT_NEWEST_LACKS_WRITES);
    replaces('p', 'q', 100); /* the successor's clock is behind */
    lineage_judge(&lineage);
    assert_int_equal(snapshot_series_newest(names, 2, &lineage, &at, &other), SNAPSHOT_NEWEST_LACKS_WRITES);
    (void)set_up(state);
    replaces('q', 'p', 100);
    lineage_judge(&lineage);
    assert_int_equal(snapshot_series_newest(names, 2, &lineage, &at, &other), SNAPSHOT_NEWEST_FOUND);
    assert_int_equal(at, 1);
}

static void only_a_restore_gives_the_record_an_origin(void **state)
{
    static struct set_record record = {.state = RECORD_CLUSTER,
                                       .cluster = {'c'},
                                       .forgotten_count = 2,
                                       .forgotten = {{'a'}, {'b'}},
                                       .replaced_count = 2,
                                       .replaced = {{'a'}, {'b'}}};

    (void)state;
    assert_int_equal(lineage_recorded_origin(&record, id('c')).replaced.value, 'b');
    assert_int_equal(lineage_recorded_origin(&record, id('b')).replaced.value, 0);
    record.replaced_count = 1; /* 'b' was given up by the permit forget= */
    assert_int_equal(lineage_recorded_origin(&record, id('c')).replaced.value, 0);
}

static void marker_names_are_a_stored_format(void **state)
{
    static const char *const invalid[] = {
        "",
        "00000000000000c1-20261231T235959Z-replaces-00000000000000a1",
        "00000000000000c1-20261231T235959Z-replaces-00000000000000a1.gz.tmp",
        "00000000000000c1-20261231T235959Z.gz",
        "00000000000000c1-20261231T235959Z-replaces-0000000000000000.gz",
        "00000000000000c1-20261231T235959Z-from-00000000000000a1.gz",
        "00000000000000c1-20261331T235959Z-replaces-00000000000000a1.gz",
        "c1-20261231T235959Z-replaces-a1.gz",
    };
    struct lineage_marker marker;

    (void)state;
    assert_true(marker_name_read("00000000000000c1-20261231T235959Z-replaces-00000000000000a1.gz", &marker));
    assert_true(marker.cluster.value == 0xc1 && marker.at_s == 1798761599 && !marker.is_copy);
    assert_true(marker.origin.source.value == 0 && marker.origin.replaced.value == 0xa1);
    assert_true(marker_name_read("00000000000000c1-20261231T235959Z-from-00000000000000a1-20261231T235900Z-copy.gz.age",
                                 &marker));
    assert_true(marker.origin.source.value == 0xa1 && marker.origin.restored_at_s == 1798761540 && marker.is_copy);
    assert_true(marker_name_read("00000000000000c1-20261231T235959Z-replaces-00000000000000b1-from-00000000000000a1-"
                                 "20261231T235900Z-copy.gz.age",
                                 &marker));
    assert_true(marker.origin.replaced.value == 0xb1 && marker.origin.source.value == 0xa1);
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++)
        if (marker_name_read(invalid[i], &marker))
            fail_msg("%s was accepted", invalid[i]);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_cluster_is_a_copy_once_its_parent_writes_again, set_up),
        cmocka_unit_test_setup(the_children_of_the_running_cluster_are_copies, set_up),
        cmocka_unit_test_setup(a_cluster_that_replaced_its_parent_is_no_copy, set_up),
        cmocka_unit_test_setup(a_parent_goes_on_in_the_clusters_that_replace_it, set_up),
        cmocka_unit_test_setup(what_descends_from_a_copy_is_a_copy, set_up),
        cmocka_unit_test_setup(of_two_children_of_a_lost_cluster_neither_is_a_copy, set_up),
        cmocka_unit_test_setup(a_restore_in_place_from_another_clusters_backup_may_be_a_rehearsal, set_up),
        cmocka_unit_test_setup(a_second_recovery_supersedes_one_that_was_given_up, set_up),
        cmocka_unit_test_setup(a_marker_outlasts_the_parents_files, set_up),
        cmocka_unit_test_setup(an_ancestor_is_no_second_writer, set_up),
        cmocka_unit_test_setup(a_cycle_ends, set_up),
        cmocka_unit_test_setup(revisions_are_not_compared_with_an_ancestors, set_up),
        cmocka_unit_test(only_a_restore_gives_the_record_an_origin),
        cmocka_unit_test(marker_names_are_a_stored_format),
    };
    return cmocka_run_group_tests_name("lineage", tests, NULL, NULL);
}
