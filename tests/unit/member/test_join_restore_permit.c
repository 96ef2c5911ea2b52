/* Row B1 of the join table: the permit restore= replaces the recorded cluster with a snapshot. */
#include "join_cases.h"

/* Our volume has data of the recorded cluster, which is down. The snapshot is ready. */
static void permitted(struct bench *b)
{
    bench_unreachable(b), bench_with_data(b), bench_recorded(b);
    b->facts.settings.restores = true, b->facts.restore = RESTORE_READY;
    permit_list_parse(&b->record.permits, "restore=c1", PERMIT_FROM_RECORD);
}
static void archive_would_clear_the_trace(struct bench *b) { permitted(b), b->facts.volume.has_trace = true; }
static void empty_with_an_unknown_trace(struct bench *b)
{
    archive_would_clear_the_trace(b), b->facts.wal = (struct wal_facts){.state = WAL_NONE};
}
static void empty_with_a_trace_of_the_old_cluster(struct bench *b)
{
    empty_with_an_unknown_trace(b), b->facts.volume.cluster.value = BENCH_CLUSTER;
}
static void an_agent_has_the_old_cluster(struct bench *b)
{
    permitted(b), b->facts.bootstrap.remembered.value = BENCH_CLUSTER;
}
static void an_agent_has_another_cluster(struct bench *b)
{
    permitted(b), b->facts.bootstrap.remembered.value = BENCH_OTHER_CLUSTER;
}
static void snapshot_is_too_new(struct bench *b) { permitted(b), b->facts.restore = RESTORE_TOO_NEW; }
static void state_is_unreadable(struct bench *b) { permitted(b), b->facts.volume.is_readable = TRI_NO; }
static void data_of_another_cluster(struct bench *b) { permitted(b), b->facts.wal.cluster.value = BENCH_OTHER_CLUSTER; }
static void only_the_state_file_names_the_cluster(struct bench *b)
{
    permitted(b), (void)set_record_replace(&b->record);
    b->facts.wal.cluster.value = 0, b->facts.volume.cluster.value = BENCH_CLUSTER;
}
static void no_record(struct bench *b) { permitted(b), b->facts.record = NULL; }
static void replaced(struct bench *b) { permitted(b), (void)set_record_replace(&b->record); }
static void replaced_without_the_setting(struct bench *b) { replaced(b), b->facts.settings.restores = false; }
static void replaced_with_only_a_plan(struct bench *b)
{
    replaced_without_the_setting(b), b->facts.plan_restores = true;
}
static void replaced_but_has_a_quorum(struct bench *b)
{
    data(b), bench_recorded(b), (void)set_record_replace(&b->record);
    b->record.state = RECORD_CLUSTER, b->record.cluster.value = BENCH_OTHER_CLUSTER;
}
/* After a restore request, that quorum is the other half of a split brain. */
static void replaced_by_request_but_has_a_quorum(struct bench *b)
{
    replaced_but_has_a_quorum(b), bench_set(b->record.restore.id, sizeof b->record.restore.id, "1");
}

static const struct join_case cases[] = {
    CASE(permitted, FORGET, RESTORE_BEGINS, 0, 0xc1, "restore=c1"),
    CASE(archive_would_clear_the_trace, FORGET, RESTORE_BEGINS, 0, 0xc1, "restore=c1"),
    CASE(empty_with_an_unknown_trace, WAIT, VOLUME_HAS_TRACE, 0, 0, ""),
    CASE(empty_with_a_trace_of_the_old_cluster, FORGET, RESTORE_BEGINS, 0, 0xc1, "restore=c1"),
    CASE(an_agent_has_the_old_cluster, FORGET, RESTORE_BEGINS, 0, 0xc1, "restore=c1"),
    CASE(an_agent_has_another_cluster, WAIT, RESTORE_HELD_UP, 0xa0, 0xc1, ""),
    CASE(snapshot_is_too_new, REFUSE, SNAPSHOT_TOO_NEW, 0, 0, ""),
    CASE(state_is_unreadable, WAIT, NOTES_UNREADABLE, 0, 0, ""),
    CASE(data_of_another_cluster, REFUSE, FOREIGN_CLUSTER, 0xa0, 0xc2, ""),
    CASE(no_record, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(replaced, ARCHIVE, ARCHIVE_REPLACED, 0xa0, 0xc1, ""),
    CASE(only_the_state_file_names_the_cluster, ARCHIVE, ARCHIVE_REPLACED, 0xa0, 0, ""),
    CASE(replaced_without_the_setting, WAIT, RESTORE_UNSAID, 0xa0, 0xc1, ""),
    CASE(replaced_with_only_a_plan, WAIT, RESTORE_UNSAID, 0xa0, 0xc1, ""),
    CASE(replaced_but_has_a_quorum, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(replaced_by_request_but_has_a_quorum, ARCHIVE, ARCHIVE_REPLACED, 0xa0, 0xc1, ""),
};

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0] };
    struct CMUnitTest tests[CASES];

    join_cases_to_tests(cases, CASES, tests);
    return cmocka_run_group_tests_name("join_restore_permit", tests, NULL, NULL);
}
