/* The plan for a target, from the names in a backup location.
 *
 * A location is a list of words. "a10@5" is a snapshot of cluster a, named with revision 10, and taken at time 5.
 * "a10@5=8-12" is one whose file has the revisions 8 to 12; by default it has only 10. "a11-20@6" is a segment, and
 * "a11-20@6!" an unreadable one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "backup/rules/target_decision.h"
#include "usher/backup/rules/timeline_plan.h"
#include "usher/util/bounded_text.h"

enum { FILES_MAX = 16, TEXT_BYTES = 200 };

static struct timeline_snapshot snapshots[FILES_MAX], contents[FILES_MAX];
static struct timeline_segment segments[FILES_MAX];
static struct timeline timeline;
static const struct cluster_id A = {'a'};

/* The number after `mark`, or `otherwise` if the text does not continue with that. */
static uint64_t take(char **text, char mark, uint64_t otherwise)
{
    return **text == mark ? strtoull(*text + 1, text, 10) : otherwise;
}

static void list(const char *location)
{
    char words[TEXT_BYTES] = "";

    text_append(words, sizeof words, "", "%s", location);
    timeline = (struct timeline){.snapshots = snapshots, .segments = segments};
    for (char *at = strtok(words, " "); at != NULL; at = strtok(NULL, " ")) {
        const struct cluster_id cluster = {(uint64_t)*at};
        uint64_t first = take(&at, *at, 0), last = take(&at, '-', 0), time = take(&at, '@', 1);
        if (last > 0) {
            segments[timeline.segment_count++] = (struct timeline_segment){
                .cluster = cluster, .first = first, .last = last, .time = time, .is_unreadable = *at == '!'};
            continue;
        }
        contents[timeline.snapshot_count].compacted = take(&at, '=', first);
        contents[timeline.snapshot_count].revision = take(&at, '-', first);
        snapshots[timeline.snapshot_count++] =
            (struct timeline_snapshot){.name = {.time = time, .revision = first, .cluster = cluster}};
    }
    qsort(segments, timeline.segment_count, sizeof *segments, timeline_segment_compare);
}

static void expect(const char *what, const char *actual, const char *expected)
{
    if (strcmp(actual, expected) != 0)
        fail_msg("%s: \"%s\", expected \"%s\"", what, actual, expected);
}

/* Reads snapshots as the plan asks. Writes the base as "REVISION@TIME" and its segments, or the refusal. */
static void carry_out(const struct timeline_goal *goal, char out[TEXT_BYTES])
{
    struct timeline_plan plan;
    struct timeline_chain chain = {.cluster = A};

    while ((plan = timeline_plan(&timeline, goal)).base != NULL && plan.base->revision == 0) {
        plan.base->revision = contents[plan.base - snapshots].revision;
        plan.base->compacted = contents[plan.base - snapshots].compacted;
    }
    if (plan.base == NULL) {
        text_append(out, TEXT_BYTES, "", "%s %" PRIu64 " %" PRIu64,
                    plan.reason == REASON_TIMELINE_GAP ? "gap" : "outside", plan.below, plan.above);
        return;
    }
    text_append(out, TEXT_BYTES, "", "%" PRIu64 "@%" PRIu64, plan.base->name.revision, plan.base->name.time);
    for (chain.reached = plan.base->revision; chain.reached < goal->revision && timeline.segment_count > 0;) {
        const struct timeline_segment *segment = timeline_chain_next(&timeline, &chain);
        assert_non_null(segment);
        text_append(out, TEXT_BYTES, " ", "%" PRIu64 "-%" PRIu64, segment->first, segment->last);
    }
}

static void a_target_gets_its_files_or_the_nearest_revisions(void **state)
{
    static const struct {
        const char *what, *location;
        uint64_t revision /* 0 = the newest */, time;
        const char *plan;
    } rows[] = {
        {"the newest change", "a10@1 a11-20 a21-30", 0, 0, "10@1 11-20 21-30"},
        {"the newest snapshot is the base", "a10@1 a25@2 a11-20 a21-30", 0, 0, "25@2 21-30"},
        {"a snapshot ahead of the segments", "a10@1 a40@2=42-45 a11-20", 0, 0, "40@2"},
        {"an idle cluster: the latest snapshot", "a10@1 a10@2", 0, 0, "10@2"},
        {"a file behind its name is used as it is", "a10@1=5-5", 0, 0, "10@1"},
        {"within a segment", "a10@1 a11-20 a21-30", 15, 0, "10@1 11-20"},
        {"the snapshot itself", "a10@1 a11-20", 10, 0, "10@1"},
        {"duplicates", "a10@1 a11-20@2 a11-20@3 a21-30", 0, 0, "10@1 11-20 21-30"},
        {"overlaps: the earliest", "a10@1 a5-12@2 a11-25@6 a11-20@4 a14-18@5 a24-30@7", 0, 0,
         "10@1 5-12 11-20 11-25 24-30"},
        {"a missing segment hides newer ones", "a10@1 a11-20 a22-30", 0, 0, "gap 20 0"},
        {"a missing first segment", "a10@1 a12-20", 0, 0, "gap 10 0"},
        {"before the gap", "a10@1 a11-20 a22-30", 20, 0, "10@1 11-20"},
        {"a gap before the newest snapshot", "a10@1 a25@2 a11-15 a22-30", 0, 0, "25@2 22-30"},
        {"a truncated last segment", "a10@1 a11-20 a21-30!", 0, 0, "gap 20 0"},
        {"a truncated segment with an overlap", "a10@1 a11-30! a11-20 a15-30", 0, 0, "10@1 11-20 15-30"},
        {"the file is ahead of its name, and bridges", "a10@1=1-12 a13-20", 0, 0, "10@1 13-20"},
        {"a later snapshot is rewound into the gap", "a10@1 a30@2=15-30 a11-12", 15, 0, "30@2"},
        {"but not past its compaction", "a10@1 a30@2=16-30 a11-12", 15, 0, "gap 12 16"},
        {"the earliest of equal later snapshots", "a30@1=5-30 a30@2=30-30", 15, 0, "30@1"},
        {"compacted past its own name", "a5@1 a10@2=12-14 a6-20", 11, 0, "5@1 6-20"},
        {"only snapshots: between two", "a10@1 a30@2", 15, 0, "outside 10 30"},
        {"before everything", "a10@1=8-10 a11-20", 7, 0, "outside 0 8"},
        {"after everything", "a10@1 a11-20", 21, 0, "outside 20 0"},
        {"another cluster's files never help", "a10@1 b20@2=1-30 b11-30 a21-30", 25, 0, "gap 10 0"},
        {"segments without a snapshot", "a11-20", 15, 0, "outside 0 0"},
        {"the users from before the time", "a10@1 a10@5", 10, 3, "10@1"},
        {"later users if there are no others", "a10@5", 10, 3, "10@5"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct timeline_goal goal = {A, rows[i].revision, rows[i].revision == 0, rows[i].time};
        char actual[TEXT_BYTES] = "";
        list(rows[i].location);
        goal.revision = goal.is_minimum ? timeline_extent_of(&timeline, A).newest : goal.revision;
        carry_out(&goal, actual);
        expect(rows[i].what, actual, rows[i].plan);
    }
}

static void ranges_and_gaps_cover_the_history(void **state)
{
    static const char *const rows[][2] = {
        {"a10@1 a5-20@2 a21-30@3 a25@2", "10-30@1-3"},
        {"a10@1 a11-20@2 a25-40@5 a30@4", "10-20@1-2 (21-29) 30-40@4-5"},
        {"a10@1 a11-20@2 a25-40@5", "10-20@1-2 (21-40)"},
        {"a10@1 a11-20@2 a21@3", "10-20@1-2 21-21@3-3"},
        {"a11-20@2 b5@1", "(11-20)"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char actual[TEXT_BYTES] = "";
        struct timeline_extent extent;
        list(rows[i][0]);
        extent = timeline_extent_of(&timeline, A);
        for (struct timeline_span span = {0}; timeline_next_span(&timeline, &extent, &span);) {
            text_append(actual, TEXT_BYTES, " ", "%s%" PRIu64 "-%" PRIu64 "%s", span.is_gap ? "(" : "", span.first,
                        span.last, span.is_gap ? ")" : "");
            if (!span.is_gap)
                text_append(actual, TEXT_BYTES, "", "@%" PRIu64 "-%" PRIu64, span.first_time, span.last_time);
        }
        expect(rows[i][0], actual, rows[i][1]);
    }
}

#define BUMPED "a10@1 a11-50@4 b1050@6 b1051-1060@8"
#define UNBUMPED "a10@1 a11-50@4 b30@6 b31-40@8"

static void the_cluster_is_chosen_or_left_to_the_user(void **state)
{
    static const struct {
        const char *what, *location;
        uint64_t revision, time;
        char preferred;
        const char *choice; /* the cluster, and its rival */
    } rows[] = {
        {"writes that a restore gave up", BUMPED, 45, 0, 'b', "a"},
        {"before the first snapshot", BUMPED, 5, 0, 0, "a"},
        {"the new timeline", BUMPED, 1055, 0, 0, "b"},
        {"beyond all", BUMPED, 2000, 0, 0, "b"},
        {"both timelines have it", UNBUMPED, 35, 0, 0, "ba"},
        {"the caller prefers the rival", UNBUMPED, 35, 0, 'a', "a"},
        {"the caller prefers the first", UNBUMPED, 35, 0, 'b', "b"},
        {"the caller prefers neither", UNBUMPED, 35, 0, 'c', "ba"},
        {"only the old timeline has it", UNBUMPED, 45, 0, 'b', "a"},
        {"unrelated clusters share the location", "a10@1 b900@2 a20@3 b950@4", 15, 0, 0, "ab"},
        {"time: before the restore", UNBUMPED, 0, 5, 'b', "a"},
        {"time: after it", UNBUMPED, 0, 7, 0, "b"},
        {"time: the clock of the first snapshot was ahead", "a10@1 b1050@9 b1051-1060@6", 0, 7, 0, "b"},
        {"time: before both", "a10@3 b1050@6", 0, 1, 0, "a"},
        {"time: both ran", "a10@1 b900@2 a20@3 b950@4", 0, 3, 0, "ba"},
        {"time: both ran, but long before", "a10@1 b900@2 a20@3 b950@4 c2000@6", 0, 7, 0, "c"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct cluster_id preferred = {(uint64_t)rows[i].preferred};
        struct timeline_choice choice;
        list(rows[i].location);
        choice = rows[i].revision > 0 ? timeline_choose_by_revision(&timeline, rows[i].revision, preferred)
                                      : timeline_choose_by_time(&timeline, rows[i].time, preferred);
        expect(rows[i].what, (char[]){(char)choice.cluster.value, (char)choice.rival.value, '\0'}, rows[i].choice);
    }
}

/* The target is the time 5. The segment that has to be read is taken to have only later changes. */
static void a_time_is_located_unless_it_is_in_a_gap(void **state)
{
    static const char *const rows[][3] = {
        {"between two segments", "a10@1 a11-20@4 a21-30@6", "read 21: 20"},
        {"a segment of that second is read", "a10@1 a11-20@4 a21-30@5", "read 21: 20"},
        {"idle since the snapshot", "a10@1 a11-20@9", "read 11: 10"},
        {"before the backup", "a10@7 a11-20@9", "read 11: 0"},
        {"a snapshot is ahead of late segments", "a10@1 a15@3 a11-20@9", "read 11: 15"},
        {"a later snapshot of another history", "a10@1 a11-20@4 a15@6", "20 open"},
        {"in a gap", "a10@1 a11-20@4 a22-30@6", "read 22: 0"},
        {"after a gap, which a snapshot closed", "a10@1 a25@3 a11-20@2 a26-30@6", "read 26: 25"},
        {"in a truncated segment", "a10@1 a11-20@6! a21-30@7", "read 21: 0"},
        {"a second shipper's times are late", "a10@1 a11-30@8 a15-20@4", "read 11: 20"},
        {"the first shipper's segment is read", "a10@1 a11-20@4 a15-30@9 a21-25@6", "read 21: 20"},
        {"a later shipper's clock is behind", "a10@1 a11-20@4 a21-30@6 a31-40@2", "read 21: 20"},
        {"after the last segment", "a10@1 a11-20@4", "20 open"},
        {"another cluster's segment does not count", "a10@1 a11-20@4 b11-30@4", "20 open"},
        {"a later snapshot shows an idle cluster", "a10@1 a11-20@4 a20@6", "20 confirmed"},
        {"a later snapshot has unshipped changes", "a10@1 a11-20@4 a25@6", "20 unknown"},
        {"a truncated last segment", "a10@1 a11-20@4 a21-30@6!", "20 unknown"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char actual[TEXT_BYTES] = "";
        struct timeline_moment moment;
        list(rows[i][1]);
        moment = timeline_locate(&timeline, A, 5, 0);
        if (moment.next != NULL)
            text_append(actual, TEXT_BYTES, "", "read %" PRIu64 ": %" PRIu64, moment.next->first,
                        timeline_last_before(&moment, 0));
        else
            text_append(actual, TEXT_BYTES, "", "%" PRIu64 " %s", moment.existed,
                        moment.has_later      ? "unknown"
                        : moment.is_confirmed ? "confirmed"
                                              : "open");
        expect(rows[i][0], actual, rows[i][2]);
    }
}

static void a_replay_finds_its_segments_and_snapshots(void **state)
{
    (void)state;
    list("a10@1 a35@2 a11-20 a15-25 a31-40 b26-30");
    assert_int_equal(timeline_run_start(&timeline, A, 25), 11);
    assert_int_equal(timeline_run_start(&timeline, A, 26), 0);
    assert_int_equal(timeline_run_start(&timeline, A, 31), 31);
    assert_int_equal(timeline_gap_end(&timeline, A, 26), 30);
    assert_int_equal(timeline_gap_end(&timeline, A, 41), UINT64_MAX);
    snapshots[0].revision = 10;
    snapshots[1].revision = 36;
    snapshots[1].compacted = 26;
    assert_null(timeline_history_of(&timeline, A, 26));
    assert_ptr_equal(timeline_history_of(&timeline, A, 27), &snapshots[1]);
    assert_ptr_equal(timeline_history_of(&timeline, A, 36), &snapshots[1]);
    assert_null(timeline_history_of(&timeline, A, 37));
}

/* The base is the first snapshot, and the target is revision 40. */
static void overlaps_are_compared_if_they_matter(void **state)
{
    static const char *const rows[][3] = {
        {"no overlap", "a10@1 a11-20 a21-30 b11-30", ""},
        {"a handover", "a10@1 a11-20 a21-30 a11-25@2", "11-20 21-25"},
        {"within a long segment", "a10@1 a11-30 a12-13 a15-16 a30-31", "12-13 15-16 30-30"},
        {"up to the target", "a10@1 a11-50 a35-45 a41-42", "35-40"},
        {"the base's revision", "a20@5 a11-20@2 a15-20@3", "15-20"},
        {"below the base, and earlier", "a20@5 a11-19@2 a15-25@3", ""},
        {"below the base, but later", "a20@5 a11-19@2 a11-12@6", "11-12"},
        {"an unreadable one", "a10@1 a11-30! a11-20 a15-16", "15-16"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char actual[TEXT_BYTES] = "";
        list(rows[i][1]);
        snapshots[0].revision = snapshots[0].name.revision;
        for (struct timeline_overlap overlap = {0}; timeline_next_overlap(&timeline, snapshots, 40, &overlap);)
            text_append(actual, TEXT_BYTES, " ", "%" PRIu64 "-%" PRIu64, overlap.other->first, overlap.last);
        expect(rows[i][0], actual, rows[i][2]);
    }
    list("a10@1 a20@2 b5@3 a15@4");
    assert_null(timeline_went_back(&timeline, &snapshots[0]));
    assert_ptr_equal(timeline_went_back(&timeline, &snapshots[1]), &snapshots[3]);
}

static void a_revision_that_is_not_saved_yet_may_be_the_running_clusters(void **state)
{
    static const struct {
        struct revision_target target;
        char cluster, rival;
    } rows[] = {
        {{.revision = 15}, 'a', 0},
        {{.revision = 15, .own_revision = 15}, 'a', 0},
        {{.revision = 15, .prefers_own = true}, 'a', 0},
        {{.revision = 15, .is_own = true, .own_revision = 14}, 'a', 0},
        {{.revision = 15, .is_own = true, .own_revision = 15}, 'a', 'b'},
        {{.revision = 20, .is_own = true, .own_revision = 30}, 'a', 'b'},
        {{.revision = 21, .is_own = true, .own_revision = 30}, 'b', 0},
        {{.revision = 15, .is_own = true, .own_revision = 15, .prefers_own = true}, 'b', 0},
        {{.revision = 15, .is_named = true}, 'b', 0},
        {{.revision = 15, .head = {'c'}, .is_own = true, .own_revision = 16}, 'a', 0},
        {{.revision = 15, .head = {'c'}, .is_own = true, .own_revision = 16, .own_start = 15}, 'a', 0},
        {{.revision = 15, .head = {'c'}, .is_own = true, .own_revision = 16, .own_start = 14}, 'a', 'c'},
    };

    (void)state;
    list("a10@1 a11-20@2 b12@3");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct revision_target target = rows[i].target;
        struct timeline_choice choice;
        if (!cluster_id_is_known(target.head))
            target.head.value = 'b';
        choice = target_choose_cluster(&timeline, &target);
        if ((char)choice.cluster.value != rows[i].cluster || (char)choice.rival.value != rows[i].rival)
            fail_msg("row %zu", i);
    }
}

static void a_time_after_the_backup_is_refused_if_it_is_known_to_lack_changes(void **state)
{
    static const struct {
        struct backup_end end;
        enum end_verdict expected;
    } rows[] = {
        {{.reader.own = {'a'}, .own_revision = 10, .has_quorum = true}, END_IDLE},
        {{.reader.own = {'a'}, .own_revision = 10}, END_UNKNOWN},
        {{.reader.own = {'a'}, .own_revision = 11}, END_NOT_UPLOADED},
        {{.reader.own = {'a'}, .own_revision = 11, .has_quorum = true, .confirmed = 10}, END_IDLE},
        {{.reader.own = {'b'}, .own_revision = 11, .has_quorum = true, .is_exact = true}, END_UNKNOWN},
        {{.reader.restore = {.replaced = {'a'}, .replaced_revision = 11}, .is_exact = true}, END_OF_AN_ANCESTOR},
        {{.reader.restore = {.replaced = {'a'}, .replaced_revision = 10}, .is_exact = true}, END_UNKNOWN},
        {{.reader.own = {'a'}, .own_revision = 9, .has_quorum = true, .is_exact = true}, END_DIVERGED},
        {{.reader.own = {'a'}, .own_revision = 10, .has_quorum = true, .is_exact = true}, END_IDLE},
        {{.may_have_been_replaced = true}, END_UNKNOWN},
        {{.may_have_been_replaced = true, .is_exact = true}, END_OF_AN_ANCESTOR},
        {{.reader.origin = {.source = {'a'}, .restored_at_s = 99}, .is_exact = true}, END_OF_AN_ANCESTOR},
        {{.reader.origin = {.source = {'a'}, .restored_at_s = 100}, .is_exact = true}, END_UNKNOWN},
        {{.reader = {.named = {'a'}, .origin = {.source = {'a'}, .restored_at_s = 99}}, .is_exact = true}, END_UNKNOWN},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct backup_end end = rows[i].end;
        end.cluster = A;
        end.revision = 10;
        end.time_s = 100;
        if (target_judge_end(&end) != rows[i].expected)
            fail_msg("row %zu", i);
    }
}

static void a_time_before_a_restore_may_belong_to_the_source(void **state)
{
    static struct lineage lineage;
    const struct cluster_id restored = {'b'};
    const struct lineage_marker marker = {.cluster = restored,
                                          .origin = {.source = A, .restored_at_s = backup_time_s(20270101000030)}};

    (void)state;
    list("a10@20270101000010 b20@20270101000020"); /* the clock of b was behind */
    assert_true(lineage_add_marker(&lineage, &marker) && timeline_add_to_lineage(&timeline, &lineage));
    lineage_judge(&lineage);
    lineage_select(&lineage, restored);
    assert_int_equal(timeline_parallel_past(&timeline, &lineage, restored, 20270101000030).value, A.value);
    assert_int_equal(timeline_parallel_past(&timeline, &lineage, restored, 20270101000031).value, 0);
}

static void expect_clusters(bool (*next)(const struct timeline *, struct timeline_extent *), const char *expected)
{
    struct timeline_extent extent = {0};
    char visited[FILES_MAX + 1] = "";

    for (size_t i = 0; i < FILES_MAX && next(&timeline, &extent); i++)
        visited[i] = (char)extent.cluster.value;
    expect("the clusters", visited, expected);
}

static void each_cluster_is_visited_once_by_id_or_by_time(void **state)
{
    (void)state;
    list("a10@1 a11-20@7 b11-20@3 b21-30@9 c10@2 d11-20@3");
    expect_clusters(timeline_next_cluster, "abcd");
    expect_clusters(timeline_next_cluster_by_time, "bda");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_target_gets_its_files_or_the_nearest_revisions),
        cmocka_unit_test(ranges_and_gaps_cover_the_history),
        cmocka_unit_test(the_cluster_is_chosen_or_left_to_the_user),
        cmocka_unit_test(a_time_is_located_unless_it_is_in_a_gap),
        cmocka_unit_test(a_replay_finds_its_segments_and_snapshots),
        cmocka_unit_test(a_revision_that_is_not_saved_yet_may_be_the_running_clusters),
        cmocka_unit_test(a_time_after_the_backup_is_refused_if_it_is_known_to_lack_changes),
        cmocka_unit_test(overlaps_are_compared_if_they_matter),
        cmocka_unit_test(a_time_before_a_restore_may_belong_to_the_source),
        cmocka_unit_test(each_cluster_is_visited_once_by_id_or_by_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
