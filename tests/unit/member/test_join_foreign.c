/* G4, G5 and D4 of the join table: data or endpoints of another cluster, and a set that has migrated away. */
#include "join_cases.h"

static void foreign_by_record(struct bench *b)
{
    data(b), bench_recorded(b), b->record.cluster.value = BENCH_OTHER_CLUSTER;
}
static void foreign_unreachable(struct bench *b) { foreign_by_record(b), bench_unreachable(b); }
static void foreign_elsewhere(struct bench *b)
{
    foreign_by_record(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://new:2380");
}
static void foreign_removed(struct bench *b) { foreign_by_record(b), b->view.list.count--; }
static void foreign_by_expected(struct bench *b)
{
    data(b), b->facts.settings.expected_cluster.value = BENCH_OTHER_CLUSTER;
}
static void foreign_slot(struct bench *b) { data(b), b->facts.volume.is_of_other_slot = TRI_YES; }
static void foreign_slot_empty(struct bench *b) { b->facts.volume.is_of_other_slot = TRI_YES; }
static void foreign_archive_permit(struct bench *b) { foreign_slot(b), bench_permit(b, "archive=a0"); }
static void foreign_wrong_permit(struct bench *b) { foreign_slot(b), bench_permit(b, "archive=a1"); }
static void foreign_start_permit(struct bench *b) { foreign_slot(b), bench_permit(b, "start=00000000000000A0"); }
static void forgotten_but_listed(struct bench *b)
{
    data(b), b->record.forgotten_count = 1, b->record.forgotten[0].value = BENCH_CLUSTER;
}
static void forgotten(struct bench *b) { forgotten_but_listed(b), bench_unreachable(b); }
static void foreign_by_unreadable_record(struct bench *b) { foreign_by_record(b), b->record.state = RECORD_UNREADABLE; }
static void two_clusters(struct bench *b) { b->view.endpoints[1].cluster.value = BENCH_OTHER_CLUSTER; }
static void last_of_another_cluster(struct bench *b)
{
    b->view.endpoints[b->view.endpoint_count - 1].cluster.value = BENCH_OTHER_CLUSTER;
}
static void last_is_not_the_recorded(struct bench *b)
{
    bench_recorded(b), b->record.has_others = true, last_of_another_cluster(b);
}
static void another_remembered(struct bench *b) { two_clusters(b), b->view.endpoints[1].is_remembered = true; }
static void other_than_recorded(struct bench *b) { bench_recorded(b), b->record.cluster.value = BENCH_OTHER_CLUSTER; }
static void other_than_recorded_and_each_other(struct bench *b)
{
    other_than_recorded(b), b->view.endpoints[1].cluster.value = 0xc3;
}
static void other_than_expected(struct bench *b) { b->facts.settings.expected_cluster.value = BENCH_OTHER_CLUSTER; }
static void other_than_recorded_forget(struct bench *b) { other_than_recorded(b), bench_permit(b, "forget=c2"); }
static void stray_seed_with_data(struct bench *b) { data(b), two_clusters(b); }
static void stray_seed_in_an_outage(struct bench *b)
{
    data(b), bench_unreachable(b), two_clusters(b), b->record.state = RECORD_UNREADABLE;
}
static void stray_seed_permit(struct bench *b) { stray_seed_in_an_outage(b), bench_permit(b, "start=a0"); }
static void stray_seed_permit_for_another(struct bench *b) { stray_seed_in_an_outage(b), bench_permit(b, "start=a1"); }
static void stray_seed_and_our_volume_state(struct bench *b)
{
    bench_set(b->facts.volume.owner_slot, NAME_BYTES, "pod-0"), stray_seed_in_an_outage(b),
        b->facts.volume.cluster.value = BENCH_CLUSTER;
}
static void stray_seed_and_foreign_volume_state(struct bench *b)
{
    stray_seed_and_our_volume_state(b);
    b->facts.volume.cluster.value = BENCH_OTHER_CLUSTER;
}
static void stray_seed_with_record(struct bench *b) { stray_seed_with_data(b), bench_recorded(b); }
static void stray_remembered(struct bench *b) { data(b), two_clusters(b), b->view.endpoints[1].is_remembered = true; }
static void stray_forgotten(struct bench *b)
{
    stray_seed_with_record(b);
    b->record.forgotten_count = 1, b->record.forgotten[0].value = BENCH_OTHER_CLUSTER;
}
static void stray_forgotten_remembered(struct bench *b)
{
    stray_forgotten(b), b->view.endpoints[1].is_remembered = true;
}
static void moved(struct bench *b) { bench_recorded(b), b->record.has_migrated_away = true; }
static void moved_with_old_volume(struct bench *b) { moved(b), bench_with_data(b); }
static void moved_with_old_volume_forget(struct bench *b) { moved_with_old_volume(b), bench_permit(b, "forget=c1"); }
static void moved_with_trace_forget(struct bench *b)
{
    moved(b), b->facts.volume.has_trace = true, permit_list_parse(&b->record.permits, "forget=c1", PERMIT_FROM_RECORD);
}
static void moved_forget(struct bench *b) { moved(b), bench_permit(b, "forget=c1"); }
static void forgotten_responds(struct bench *b)
{
    b->record.forgotten_count = 1, b->record.forgotten[0].value = BENCH_CLUSTER;
}
/* The migration was not recorded, because the old Kubernetes API no longer accepted writes. */
static void moved_unrecorded(struct bench *b) { bench_recorded(b), only_remembered(b); }
static void moved_unrecorded_but_configured(struct bench *b)
{
    moved_unrecorded(b), b->view.endpoints[0].is_remembered = false;
}
static void moved_unrecorded_but_one_stays(struct bench *b)
{
    moved_unrecorded(b), b->record.slots[b->record.slot_count++].id.value = BENCH_OURS + 1;
}
static void moved_unrecorded_without_ids(struct bench *b)
{
    moved_unrecorded(b), b->record.slots[0].id.value = 0, b->facts.has_api = true;
}
static void moved_alone(struct bench *b) { moved(b), bench_unreachable(b); }
static void moved_back_by_setting(struct bench *b) { moved(b), b->facts.settings.bootstrap = BOOTSTRAP_NEVER; }
static void moved_back_with_its_volume(struct bench *b) { moved(b), b->facts.volume.has_trace = true; }
static void moved_and_added(struct bench *b) { moved(b), own_unstarted(b), b->facts.volume.has_trace = false; }
static void moved_back_by_expected_id(struct bench *b)
{
    moved(b), b->facts.settings.expected_cluster.value = BENCH_CLUSTER;
}
static void moved_with_data(struct bench *b) { moved_alone(b), bench_with_data(b); }
static void another_set_moved(struct bench *b)
{
    moved_unrecorded(b), bench_set(b->record.slots[0].name, NAME_BYTES, "other");
}
static void moved_unrecorded_but_last_configured(struct bench *b)
{
    moved_unrecorded(b), b->view.endpoints[3].cluster.value = BENCH_CLUSTER;
}
static void no_record(struct bench *b) { b->facts.record = NULL; }
/* The record may show that the set has migrated away. */
static void record_unreadable(struct bench *b)
{
    b->record.state = RECORD_UNREADABLE, b->facts.record_unread_ms = 9999;
}
static void record_long_unreadable(struct bench *b) { record_unreadable(b), b->facts.record_unread_ms = 10000; }
static void record_unreadable_join_only(struct bench *b)
{
    record_unreadable(b), b->facts.settings.bootstrap = BOOTSTRAP_NEVER;
}
static void first_of_another_cluster(struct bench *b) { b->view.endpoints[0].cluster.value = BENCH_OTHER_CLUSTER; }
static void first_is_not_the_expected(struct bench *b)
{
    first_of_another_cluster(b), b->facts.settings.expected_cluster.value = BENCH_CLUSTER;
}
static void two_clusters_around_one_down(struct bench *b)
{
    last_of_another_cluster(b), b->view.endpoints[1].cluster.value = 0;
}
static void our_successor_responds(struct bench *b)
{
    other_than_recorded(b), b->facts.restored.cluster.value = BENCH_CLUSTER;
}
static void stray_seed_recorded_in_an_outage(struct bench *b) { stray_seed_in_an_outage(b), bench_recorded(b); }
static void replaced_by_permit_responds(struct bench *b)
{
    bench_recorded(b), two_clusters(b), b->record.has_others = true;
    b->record.forgotten[b->record.forgotten_count++].value = BENCH_OTHER_CLUSTER;
    b->record.replaced[b->record.replaced_count++].value = BENCH_OTHER_CLUSTER;
}
static void replaced_by_request_responds(struct bench *b)
{
    replaced_by_permit_responds(b), bench_set(b->record.restore.id, sizeof b->record.restore.id, "1");
}
static void third_cluster_after_a_restore(struct bench *b)
{
    replaced_by_request_responds(b), b->view.endpoints[1].cluster.value = 0xc3;
}
static void foreign_slot_removed(struct bench *b) { foreign_slot(b), b->view.list.count--; }
static void foreign_slot_copy_responds(struct bench *b)
{
    foreign_slot(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING);
}
static void foreign_slot_connected(struct bench *b)
{
    foreign_slot(b), b->facts.our_connectivity = CONNECTIVITY_CONNECTED;
}
/* A permit is not used up while the start has to wait. */
static void foreign_slot_connected_permit(struct bench *b) { foreign_slot_connected(b), bench_permit(b, "start=a0"); }

static const struct join_case cases[] = {
    CASE(foreign_by_record, START, START_LISTED, 0xa0, 0xc1, ""), /* its own quorum lists it, at our address */
    CASE(foreign_elsewhere, REFUSE, FOREIGN_CLUSTER, 0xa0, 0xc1, ""),
    CASE(foreign_removed, REFUSE, FOREIGN_CLUSTER, 0xa0, 0xc1, "archive=a0"),
    CASE(foreign_unreachable, REFUSE, FOREIGN_CLUSTER, 0xa0, 0xc1, ""),
    CASE(foreign_by_expected, REFUSE, FOREIGN_CLUSTER, 0xa0, 0xc1, ""),
    CASE(foreign_slot, REFUSE, FOREIGN_SLOT, 0xa0, 0xc1, "start=a0"),
    CASE(foreign_slot_empty, REFUSE, FOREIGN_SLOT, 0, 0, "archive=pod-0"),
    CASE(foreign_archive_permit, ARCHIVE, ARCHIVE_BY_PERMIT, 0xa0, 0xc1, "archive=a0"),
    CASE(foreign_wrong_permit, REFUSE, FOREIGN_SLOT, 0xa0, 0xc1, "start=a0"),
    CASE(foreign_start_permit, START, START_LISTED, 0xa0, 0xc1, "start=a0"),
    CASE(forgotten, REFUSE, FORGOTTEN_CLUSTER, 0xa0, 0xc1, ""),
    CASE(forgotten_but_listed, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(foreign_by_unreadable_record, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(two_clusters, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(last_of_another_cluster, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(last_is_not_the_recorded, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(another_remembered, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(other_than_recorded, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, "forget=c2"),
    CASE(other_than_recorded_and_each_other, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, "forget=c2"),
    CASE(other_than_expected, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(other_than_recorded_forget, FORGET, FORGET, 0, 0xc2, "forget=c2"),
    CASE(stray_seed_with_data, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(stray_seed_in_an_outage, REFUSE, CLUSTERS_DISAGREE, 0xa0, 0, ""),
    CASE(stray_seed_permit, START, START_UNSEEN, 0xa0, 0xc1, "start=a0"),
    CASE(stray_seed_permit_for_another, REFUSE, CLUSTERS_DISAGREE, 0xa0, 0, ""),
    CASE(stray_seed_and_our_volume_state, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(stray_seed_and_foreign_volume_state, REFUSE, CLUSTERS_DISAGREE, 0xa0, 0, ""),
    CASE(stray_seed_with_record, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(stray_remembered, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(stray_forgotten, REFUSE, FORGOTTEN_ANSWERS, 0xa0, 0xc1, ""),
    CASE(stray_forgotten_remembered, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(moved, REFUSE, MOVED_AWAY, 0, 0xc1, "forget=c1"),
    CASE(moved_with_old_volume, MARK_LEFT, MARK_LEFT, 0xa0, 0xc1, ""),
    CASE(moved_with_old_volume_forget, MARK_LEFT, MARK_LEFT, 0xa0, 0xc1, ""),
    CASE(moved_with_trace_forget, FORGET, FORGET, 0, 0xc1, "forget=c1"),
    CASE(moved_forget, FORGET, FORGET, 0, 0xc1, "forget=c1"),
    CASE(moved_unrecorded, REFUSE, MOVED_AWAY, 0, 0xc1, "forget=c1"),
    CASE(moved_unrecorded_but_configured, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(moved_unrecorded_but_one_stays, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(moved_unrecorded_without_ids, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(forgotten_responds, REFUSE, FORGOTTEN_ANSWERS, 0, 0xc1, ""),
    CASE(moved_alone, REFUSE, MOVED_AWAY, 0, 0xc1, "forget=c1"),
    CASE(moved_back_by_setting, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(moved_back_with_its_volume, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(moved_and_added, START_JOINING, START_JOINING, 0xa0, 0xc1, ""),
    CASE(moved_back_by_expected_id, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(moved_with_data, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(another_set_moved, WAIT, RECORD_OF_ANOTHER, 0, 0xc1, ""),
    CASE(moved_unrecorded_but_last_configured, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(no_record, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(record_unreadable, WAIT, RECORD_UNREAD, 0, 0, ""),
    CASE(record_long_unreadable, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(record_unreadable_join_only, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(first_of_another_cluster, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(first_is_not_the_expected, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(two_clusters_around_one_down, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(our_successor_responds, WAIT, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(stray_seed_recorded_in_an_outage, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(replaced_by_permit_responds, REFUSE, FORGOTTEN_ANSWERS, 0, 0xc1, ""),
    CASE(replaced_by_request_responds, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(third_cluster_after_a_restore, REFUSE, CLUSTERS_DISAGREE, 0, 0xc1, ""),
    CASE(foreign_slot_removed, REFUSE, FOREIGN_SLOT, 0xa0, 0xc1, ""),
    CASE(foreign_slot_copy_responds, REFUSE, FOREIGN_SLOT, 0xa0, 0xc1, ""),
    CASE(foreign_slot_connected, REFUSE, FOREIGN_SLOT, 0xa0, 0xc1, ""),
    CASE(foreign_slot_connected_permit, WAIT, COPY_CONNECTED_WAIT, 0xa0, 0xc1, ""),
};

static enum stray_verdict judge(const struct bench *bench, uint64_t cluster)
{
    return stray_judge(&bench->facts, &(struct endpoint_view){.cluster = {cluster}});
}

/* The record names c2, and the data is of c1. */
static void only_a_quorum_overrides_the_recorded_cluster(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    foreign_by_record(bench);
    bench_set(bench->facts.volume.owner_slot, NAME_BYTES, "pod-0");
    assert_int_equal(judge(bench, 0xc1), STRAY_NONE);
    assert_int_equal(judge(bench, 0xc2), STRAY_DROP);
    bench_unreachable(bench);
    assert_int_equal(judge(bench, 0xc1), STRAY_REFUSE);
    assert_int_equal(judge(bench, 0xc2), STRAY_NONE);
    assert_int_equal(judge(bench, 0), STRAY_NONE);
    free(bench);
}

static void the_wanted_cluster_is_the_wals_then_the_expected_then_the_recorded(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    other_than_recorded(bench);
    bench->record.state = RECORD_UNREADABLE;
    assert_int_equal(join_wanted_cluster(&bench->facts).value, 0);
    bench->record.state = RECORD_CLUSTER;
    assert_int_equal(join_wanted_cluster(&bench->facts).value, 0xc2);
    bench->facts.settings.expected_cluster.value = 0xc3;
    assert_int_equal(join_wanted_cluster(&bench->facts).value, 0xc3);
    bench_with_data(bench);
    assert_int_equal(join_wanted_cluster(&bench->facts).value, 0xc1);
    free(bench);
}

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0], OTHERS = 2 };
    struct CMUnitTest tests[OTHERS + CASES] = {
        cmocka_unit_test(only_a_quorum_overrides_the_recorded_cluster),
        cmocka_unit_test(the_wanted_cluster_is_the_wals_then_the_expected_then_the_recorded),
    };

    join_cases_to_tests(cases, CASES, tests + OTHERS);
    return cmocka_run_group_tests_name("join_foreign", tests, NULL, NULL);
}
