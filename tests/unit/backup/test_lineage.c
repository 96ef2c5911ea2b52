/* Whose history a restore reads, and the names of the markers.
 *
 * A location is a list of words. "p5@100" is a snapshot of cluster p with revision 5 at time 100, and "p+5@100" is a
 * segment. "r<p@200" says that r was restored from the backup of p at 200, and "r<p@200!" that it was marked as a copy.
 * "q=p" says that q has replaced p, and "q=p@200" when. "~150" after a marker is the store's date of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "backup/store/store_lineage.h"

static struct lineage lineage;

static struct cluster_id id(char letter) { return (struct cluster_id){(uint64_t)letter}; }

static void add_word(const char *word)
{
    const char *at = strchr(word, '@'), *stored = strchr(word, '~');
    int64_t at_s = at != NULL ? strtoll(at + 1, NULL, 10) : 0;
    struct lineage_marker marker = {.cluster = id(word[0]), .is_copy = strchr(word, '!') != NULL};

    marker.stored_s = stored != NULL ? strtoll(stored + 1, NULL, 10) : 0;
    if (word[1] == '=') {
        marker.origin.replaced = id(word[2]);
        marker.replaced_at_s = at_s;
    }
    if (word[1] == '<')
        marker.origin = (struct cluster_origin){.source = id(word[2]), .restored_at_s = at_s};
    if (cluster_origin_is_known(&marker.origin))
        assert_true(lineage_add_marker(&lineage, &marker));
    else
        assert_true(lineage_add_file(
            &lineage, &(struct lineage_file){id(word[0]), strtoull(word + 1, NULL, 10), at_s, word[1] == '+'}));
}

static void list(const char *location)
{
    char words[200];

    memset(&lineage, 0, sizeof lineage);
    snprintf(words, sizeof words, "%s", location);
    for (const char *word = strtok(words, " "); word != NULL; word = strtok(NULL, " "))
        add_word(word);
    lineage_judge(&lineage);
}

#define RECOVERED "p5@100 r<p@200 r9@201 "

static void a_history_is_chosen_or_left_to_the_user(void **state)
{
    static const struct {
        const char *what, *location;
        char own, named, latest; /* 0 = none */
    } rows[] = {
        {"the only chain", RECOVERED "q=r q12@300", 0, 0, 'q'},
        {"a link without files", "p5@100 q=p r=q r9@300", 0, 0, 'r'},
        {"a successor without files", "p5@100 r<p@200", 0, 0, 'p'},
        {"a successor whose clock is behind", "p5@100 q=p q3@90", 0, 0, 'q'},
        {"a split brain", "p5@100 q=p q9@200 p+6@300", 0, 0, 0},
        {"the lost site repeats a segment", RECOVERED "p+5@99 p+5@300", 0, 0, 'r'},
        {"the parent's clock is set back", RECOVERED "p+6@300 p+7@50", 0, 0, 0},
        {"the lost site takes a snapshot", RECOVERED "p5@300", 0, 0, 0},
        {"that snapshot has writes of an unknown time", RECOVERED "p6@300", 0, 0, 0},
        {"the parent has changed between two later snapshots", RECOVERED "p5@300 p6@400 r9@500", 0, 0, 'p'},
        {"the parent has the last change", RECOVERED "p+6@300", 0, 0, 'p'},
        {"the child has the last change", RECOVERED "p+6@300 r+10@301", 0, 0, 0},
        {"both changed in one second", RECOVERED "p+6@300 r+10@300", 0, 0, 0},
        {"the parent was restored in place", RECOVERED "q=p q7@300 q+8@301", 0, 0, 'q'},
        {"an older agent has seen the fork", RECOVERED "r<p@200!", 0, 0, 0},
        {"the child's clock was ahead", "p5@100 r<p@900~400 r<p@900~200 r<p@900~500 r<p@900 r9@201 p+6@300", 0, 0, 0},
        {"the fork was ended", "r<p@200! r9@201", 0, 0, 'r'},
        {"two recoveries", RECOVERED "s<p@300 s9@301 s+10@400", 0, 0, 0},
        {"a stranger", "p5@100 z50@200", 0, 0, 0},
        {"a stranger beside a fork", RECOVERED "p+6@300 z2@50", 0, 0, 0},
        {"a restore without a marker", "p5@100 q1000000005@200", 0, 0, 'q'},
        {"the same, but it lacks the last revision", "p5@100 q1000000004@200", 0, 0, 0},
        {"a restored stranger", "p5@100 z=y z1000000005@200", 0, 0, 0},
        {"an empty cluster after the disaster", "p5@100 e1@150", 0, 0, 0},
        {"it was given up", RECOVERED "e1@150", 0, 0, 'r'},
        {"a cycle", "a=b b=a a2@100 b3@110", 0, 0, 0},
        {"a rescued site has rejoined, and its files were moved out", "a=b b=a a2@100", 0, 0, 'a'},
        {"a restore after that", "a=b b=a a2@100 c=a c3@200", 0, 0, 'c'},
        {"own: the child", RECOVERED "p+6@300", 'r', 0, 'r'},
        {"own: the parent", RECOVERED, 'p', 0, 'p'},
        {"own: beside a stranger", "p5@100 z50@200", 'p', 0, 'p'},
        {"own: before its first snapshot", "p5@100 q=p z50@200", 'q', 0, 'p'},
        {"own: one foreign history", RECOVERED, 'x', 0, 'r'},
        {"own: its files were moved out", "p5@100 q=p r<q@200 r9@201", 'q', 0, 'r'},
        {"own: a foreign fork", RECOVERED "p+6@300", 'x', 0, 0},
        {"own: empty after a reinstall", "p5@100 e1@150", 'e', 0, 0},
        {"own: empty and alone", "e1@150", 'e', 0, 'e'},
        {"named", "p5@100 z50@200", 'p', 'z', 'z'},
        {"named, and absent", "p5@100 q=p", 'p', 'q', 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct lineage_cluster *latest;
        list(rows[i].location);
        latest = lineage_choose(&lineage, (struct lineage_reader){.named = id(rows[i].named), .own = id(rows[i].own)})
                     .latest;
        if (latest != lineage_find(&lineage, id(rows[i].latest)))
            fail_msg("%s: %c", rows[i].what, latest != NULL ? (char)latest->id.value : '-');
    }
}

static void only_a_reader_outside_any_cluster_takes_the_parent_at_a_fork(void **state)
{
    (void)state;
    list(RECOVERED);
    assert_int_equal(lineage_choose(&lineage, (struct lineage_reader){0}).copies_changed_s, 0);
    assert_non_null(lineage_choose(&lineage, (struct lineage_reader){.is_member = true}).head);
    list(RECOVERED "r+10@250 p+6@300");
    assert_int_equal(lineage_choose(&lineage, (struct lineage_reader){0}).copies_changed_s, 250);
    assert_null(lineage_choose(&lineage, (struct lineage_reader){.is_member = true}).head);
}

static void a_history_has_its_source_only_up_to_the_restore(void **state)
{
    (void)state;
    list("p=o o2@50 " RECOVERED "q=r q12@300 p+6@400 d<q@500 d20@501");
    lineage_select(&lineage, id('q'));
    assert_int_equal(lineage_find(&lineage, id('r'))->selected_until_s, INT64_MAX);
    assert_int_equal(lineage_find(&lineage, id('p'))->selected_until_s, 200);
    assert_int_equal(lineage_find(&lineage, id('o'))->selected_until_s, 200);
    assert_int_equal(lineage_find(&lineage, id('d'))->selected_until_s, 0);
    list("p5@100 r<p@200 p9@300"); /* r has left the location, so it reads all of p */
    assert_int_equal(lineage_choose(&lineage, (struct lineage_reader){.own = id('r')}).head->id.value, 'p');
}

static void a_replaced_cluster_has_no_time_after_the_restore(void **state)
{
    (void)state;
    list("p5@100 p+9@900 q=p@200~250 q6@300 r=q~400 r7@500 s=r s8@600 x=s@700");
    lineage_select(&lineage, id('s'));
    assert_false(lineage_was_replaced(&lineage, id('p'), 200));
    assert_true(lineage_was_current(&lineage, id('p'), 200));
    assert_true(lineage_was_replaced(&lineage, id('p'), 201));
    assert_false(lineage_was_current(&lineage, id('p'), 201));
    assert_true(lineage_was_replaced(&lineage, id('q'), 401));
    assert_false(lineage_was_replaced(&lineage, id('r'), 900));
    assert_false(lineage_was_replaced(&lineage, id('s'), 900));

    list("a=b b=a a2@100 b3@110");
    lineage_select(&lineage, id('a'));
    assert_int_equal(lineage_find(&lineage, id('b'))->selected_until_s, 0);
}

static void a_copy_is_a_cluster_whose_source_went_on(void **state)
{
    static const char *const rows[][2] = {
        {RECOVERED, ""},
        {RECOVERED "p5@201 s=r t<s@400", "rst"},
        {RECOVERED "q=p q7@300", "r"},
        {RECOVERED "r=e p5@250", "r"},
        {RECOVERED "p5@250 q=p q<r@300 q12@301 r10@400", "r"}, /* production has taken the copy's data */
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char copies[27] = "";
        list(rows[i][0]);
        for (char letter = 'a'; letter <= 'z'; letter++)
            if (lineage_is_copy(&lineage, id(letter)))
                copies[strlen(copies)] = letter;
        assert_string_equal(copies, rows[i][1]);
    }
}

static void only_a_restore_gives_the_record_an_origin(void **state)
{
    static struct set_record record = {.state = RECORD_CLUSTER,
                                       .cluster = {'c'},
                                       .forgotten_count = 2,
                                       .forgotten = {{'a'}, {'b'}},
                                       .replaced_count = 2,
                                       .replaced = {{'a'}, {'b'}}};
    struct lineage_marker restores[FORGOTTEN_MAX];

    (void)state;
    assert_int_equal(lineage_recorded_restores(&record, id('c'), restores), 2);
    assert_true(restores[1].cluster.value == 'b' && restores[1].origin.replaced.value == 'a');
    assert_int_equal(lineage_recorded_restores(&record, id('b'), restores), 1);
    assert_int_equal(lineage_recorded_restores(&record, id('z'), restores), 0);
    assert_int_equal(lineage_recorded_origin(&record, id('c')).replaced.value, 'b');
    assert_int_equal(lineage_recorded_origin(&record, id('b')).replaced.value, 0);
    record.replaced_count = 1; /* 'b' was given up by the permit forget= */
    assert_int_equal(lineage_recorded_restores(&record, id('c'), restores), 0);
    assert_int_equal(lineage_recorded_origin(&record, id('c')).replaced.value, 0);
}

static void the_record_has_the_revisions_of_the_last_restore(void **state)
{
    static struct set_record record = {
        .cluster = {'q'},
        .replaced = {{'p'}},
        .forgotten = {{'p'}},
        .forgotten_count = 1,
        .restore = {
            .replaces = {'p'}, .revision = 3, .member_count = 2, .members = {{.revision = 9}, {.revision = 8}}}};
    struct last_restore restore = lineage_last_restore(&record);

    (void)state;
    assert_int_equal(lineage_start_revision(&restore, 2000000000), 0);
    record.replaced_count = 1;
    restore = lineage_last_restore(&record);
    assert_int_equal(restore.replaced_revision, 9);
    assert_int_equal(lineage_start_revision(&restore, 4), 3);
    assert_int_equal(lineage_start_revision(&restore, 1000000003), 1000000003);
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

static void a_parent_must_prove_that_it_has_the_last_change(void **state)
{
    static const struct {
        const char *what, *location;
        bool has_unread_segments;
        char recovery; /* of p; 0 = none */
        int64_t changed_s;
    } rows[] = {
        {"it is continued", RECOVERED, false, 'r', 0},
        {"its snapshot may have an old write", RECOVERED "p6@300", false, 'r', 201},
        {"it has changed between two snapshots", RECOVERED "p6@300 p7@400", false, 0, 201},
        {"the caller reads its later segment", RECOVERED "p+6@300", false, 0, 201},
        {"that segment may be a late upload", RECOVERED "p+6@300", true, 'r', 201},
        {"another site has replaced it", "p5@100 q=p q9@200 p+6@300", true, 'q', 200},
        {"it has replaced the other", "q5@100 p=q p9@200 q+6@300", true, 0, 0},
        {"the other is unrelated", "p5@100 q9@200", true, 0, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        list(rows[i].location);
        if (lineage_possible_recovery(&lineage, id('p'), rows[i].has_unread_segments).value !=
                id(rows[i].recovery).value ||
            lineage_copies_changed_s(&lineage, lineage_find(&lineage, id('p'))) != rows[i].changed_s)
            fail_msg("%s", rows[i].what);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_history_is_chosen_or_left_to_the_user),
        cmocka_unit_test(only_a_reader_outside_any_cluster_takes_the_parent_at_a_fork),
        cmocka_unit_test(a_history_has_its_source_only_up_to_the_restore),
        cmocka_unit_test(a_replaced_cluster_has_no_time_after_the_restore),
        cmocka_unit_test(a_copy_is_a_cluster_whose_source_went_on),
        cmocka_unit_test(only_a_restore_gives_the_record_an_origin),
        cmocka_unit_test(the_record_has_the_revisions_of_the_last_restore),
        cmocka_unit_test(a_parent_must_prove_that_it_has_the_last_change),
        cmocka_unit_test(marker_names_are_a_stored_format),
    };
    return cmocka_run_group_tests_name("lineage", tests, NULL, NULL);
}
