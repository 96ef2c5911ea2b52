/* Rows J9 to J15 of the join table: the data directory is empty, and a cluster responds. */
#include "join_cases.h"
#include "restore_scene.h"

static void fresh(struct bench *b) { (void)b; }
static void fresh_state_unreadable(struct bench *b) { b->facts.volume.is_readable = TRI_NO; }
static void fresh_after_removal(struct bench *b) { b->facts.since_our_removal_ms = JOIN_AFTER_REMOVAL_MS - 1; }
static void fresh_blocked(struct bench *b)
{
    bench_member(b, 0xe0, 9)->is_learner = true, b->facts.learners_refused = 1;
}
static void fresh_blocker_gone(struct bench *b)
{
    fresh_blocked(b), b->view.list.members[b->view.list.count - 1].is_learner = false;
}
static void fresh_second_learner(struct bench *b) { fresh_blocked(b), b->facts.learners_refused = 2; }
static void own_unstarted_url_moved(struct bench *b)
{
    own_unstarted(b), bench_recorded(b);
    bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://moved:2380");
}
static void own_unstarted_responds(struct bench *b)
{
    own_unstarted(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_LEARNER);
}
static void others_unstarted(struct bench *b) { unstarted(b); }
static void twin(struct bench *b) { bench_listed(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING); }
static void twin_permit(struct bench *b) { twin(b), bench_permit(b, "replace=a0"); }
static void lost(struct bench *b)
{
    bench_listed(b), bench_recorded(b), b->facts.our_connectivity = CONNECTIVITY_DISCONNECTED;
}
static void lost_in_record_of_another_set(struct bench *b)
{
    lost(b), only_remembered(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://staging:2380");
}
static void lost_elsewhere(struct bench *b)
{
    lost(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://new:2380");
}
static void lost_elsewhere_long(struct bench *b) { lost_elsewhere(b), b->facts.polled_for_ms = JOIN_MACHINE_GONE_MS; }
static void lost_elsewhere_unclear(struct bench *b)
{
    lost_elsewhere_long(b), b->facts.our_connectivity = CONNECTIVITY_UNKNOWN;
}
static void lost_elsewhere_pod(struct bench *b) { lost_elsewhere(b), b->facts.has_api = true; }
static void lost_elsewhere_permit(struct bench *b) { lost_elsewhere(b), bench_permit(b, "replace=a0"); }
static void lost_and_only_remembered(struct bench *b) { lost(b), only_remembered(b); }
/* The agent stores the cluster ID on its volume before it removes the lost member. */
static void removed_a_moment_ago(struct bench *b)
{
    only_remembered(b), bench_recorded(b), b->facts.volume.has_trace = true;
}
static void configured_member_is_down(struct bench *b)
{
    only_remembered(b),
        bench_set(b->view.endpoints[b->view.endpoint_count - 1].address, URL_BYTES, "http://pod-3:2379");
}
static void remembered_in_kubernetes(struct bench *b) { only_remembered(b), b->facts.has_api = true; }
static void remembered_by_another_set(struct bench *b)
{
    remembered_in_kubernetes(b), bench_recorded(b), bench_set(b->record.slots[0].name, NAME_BYTES, "events-0");
}
static void remembered_by_our_set(struct bench *b)
{
    remembered_by_another_set(b), b->record.slot_count = 2,
                                  b->record.slots[1] = (struct record_slot){.name = "pod-7", .id = {0xa1}};
}
static void lost_no_record(struct bench *b) { lost(b), b->record.slot_count = 0; }
/* The set has returned to this cluster with `restore --join`. */
static void left_behind(struct bench *b)
{
    lost_no_record(b), restore_request_name_cluster(&b->record.restore, b->record.cluster);
    bench_set(b->record.restore.id, NONCE_BYTES, "ab");
}
static void left_behind_connected(struct bench *b)
{
    left_behind(b), b->facts.our_connectivity = CONNECTIVITY_CONNECTED;
}
static void left_but_since_replaced(struct bench *b)
{
    left_behind(b), b->record.slot_count = 1, b->record.slots[0].id.value = 0xee;
}
static void left_with_another_name(struct bench *b)
{
    left_behind(b), bench_set(b->facts.settings.name, NAME_BYTES, "x");
}
static void left_in_another_cluster(struct bench *b)
{
    left_behind(b), restore_request_name_cluster(&b->record.restore, (struct cluster_id){BENCH_OTHER_CLUSTER});
}
static void lost_no_metrics(struct bench *b) { lost(b), b->facts.our_connectivity = CONNECTIVITY_UNKNOWN; }
static void lost_no_metrics_long(struct bench *b) { lost_no_metrics(b), b->facts.polled_for_ms = JOIN_POLL_WINDOW_MS; }
static void lost_connected_long(struct bench *b)
{
    lost_no_metrics_long(b), b->facts.our_connectivity = CONNECTIVITY_CONNECTED;
}
static void lost_permit(struct bench *b) { lost_no_metrics_long(b), bench_permit(b, "replace=a0"); }
static void lost_permit_connected(struct bench *b) { lost_connected_long(b), bench_permit(b, "replace=a0"); }
static void lost_refuse(struct bench *b) { lost(b), b->facts.settings.lost_data = DATA_POLICY_REFUSE; }
static void lost_record_unreadable(struct bench *b) { lost(b), b->record.state = RECORD_UNREADABLE; }
static void two_by_url(struct bench *b)
{
    bench_listed(b), b->facts.settings.peer_urls.count = 2;
    bench_set(b->facts.settings.peer_urls.url[1], URL_BYTES, "http://pod-1:2380");
}
static void slot_of_a_running_member(struct bench *b)
{
    bench_listed(b), bench_recorded(b), b->record.slots[0].id.value = BENCH_OURS + 1;
}
static void url_and_record_differ(struct bench *b)
{
    slot_of_a_running_member(b), b->view.endpoints[0].member.value = 0;
}
static void no_quorum(struct bench *b) { bench_no_quorum(b); }
/* Two of three volumes are empty, including ours. */
static void no_quorum_lost(struct bench *b)
{
    no_quorum(b), bench_recorded(b), b->record.slot_count = 3;
    b->record.slots[1] = (struct record_slot){.name = "pod-1", .id = {BENCH_OURS + 1}, .is_empty = true};
    b->record.slots[2] = (struct record_slot){.name = "pod-2", .id = {BENCH_OURS + 2}};
}
static void no_quorum_record_names_some(struct bench *b) { no_quorum_lost(b), b->record.endpoint_count = 0; }
static void no_quorum_one_is_empty(struct bench *b) { no_quorum_lost(b), b->record.slots[1].is_empty = false; }
/* A member's local list has two voters, and ours is lost. The learner that it lists may really be a voter. */
static void no_quorum_by_a_list(struct bench *b)
{
    no_quorum_one_is_empty(b), b->facts.has_own_list = true, b->view.cluster.value = BENCH_CLUSTER;
    bench_member(b, BENCH_OURS, 0), bench_member(b, BENCH_OURS + 1, 1),
        bench_member(b, BENCH_OURS + 2, 2)->is_learner = true;
}
static void no_quorum_beside_a_learner(struct bench *b)
{
    no_quorum_by_a_list(b), bench_endpoint(b, BENCH_OURS + 2, BENCH_CLUSTER, ENDPOINT_LEARNER)->is_learner = true;
}
static void no_quorum_refused(struct bench *b)
{
    no_quorum(b), b->view.endpoint_count = 1, b->view.endpoints[0].state = ENDPOINT_REFUSES;
}
static void no_quorum_unknown(struct bench *b)
{
    no_quorum(b), b->view.endpoint_count = 1, b->view.endpoints[0].state = ENDPOINT_UNKNOWN;
}
static void last_voter_of_a_full_record_is_lost(struct bench *b)
{
    no_quorum_lost(b);
    for (size_t i = 3; i < SLOTS_MAX; i++)
        b->record.slots[b->record.slot_count++] = (struct record_slot){.id = {BENCH_OURS + i}, .is_empty = i >= 34};
}
static void no_quorum_one_of_two_lost(struct bench *b) { no_quorum_one_is_empty(b), b->record.slot_count = 2; }
static void no_quorum_third_has_left(struct bench *b) { no_quorum_one_is_empty(b), b->record.slots[2].has_left = true; }
static void no_quorum_third_has_no_id(struct bench *b) { no_quorum_one_is_empty(b), b->record.slots[2].id.value = 0; }
static void no_quorum_refused_or_down(struct bench *b) { no_quorum_refused(b), b->view.endpoint_count = 3; }
static void no_quorum_access_denied(struct bench *b) { no_quorum_refused(b), b->view.access = REASON_ACCESS_NO_USER; }
static void read_only_access(struct bench *b) { b->view.access = REASON_ACCESS_NO_USER; }
static void new_url(struct bench *b) { bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://new:2380"); }
static void added_in_another_cluster(struct bench *b)
{
    own_unstarted(b), b->facts.volume.join_record.cluster.value = BENCH_OTHER_CLUSTER;
}
static void added_in_another_cluster_elsewhere(struct bench *b) { added_in_another_cluster(b), new_url(b); }
static void own_entry_started_elsewhere(struct bench *b)
{
    own_unstarted(b), new_url(b), b->view.list.members[3].client_urls.count = 1;
}
static void own_unstarted_shares_its_url(struct bench *b) { own_unstarted(b), bench_member(b, 0xb0, 0); }
static void own_unstarted_responds_too_new(struct bench *b)
{
    own_unstarted_responds(b), bench_set(b->facts.etcd_version, VERSION_BYTES, "3.6.17");
    bench_set(b->view.list.members[0].version, VERSION_BYTES, "3.4.23");
}
/* The entry's peer URL is spelled differently, but resolves to our address. */
static void resolves_here(struct bench *b)
{
    unstarted(b), new_url(b), b->facts.here = (struct members_here){1, {{BENCH_OURS}}};
}
static void resolves_here_but_responds(struct bench *b)
{
    resolves_here(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_LEARNER);
}
static void resolves_here_but_of_another_slot(struct bench *b)
{
    resolves_here(b), bench_recorded(b), bench_set(b->record.slots[0].name, NAME_BYTES, "pod-7");
}
/* Several machines have our name, so the recorded member may be another machine's. */
static void name_is_shared(struct bench *b) { lost_elsewhere(b), bench_member(b, 0xb0, 0); }
static void name_is_shared_with_unstarted(struct bench *b)
{
    name_is_shared(b), b->view.list.members[4].client_urls.count = 0;
}
static void name_is_shared_and_recorded_responds(struct bench *b)
{
    name_is_shared(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING);
}
static void first_member_is_configured(struct bench *b)
{
    only_remembered(b), bench_set(b->view.endpoints[3].address, URL_BYTES, "http://pod-1:2379");
}
static void first_endpoint_is_configured(struct bench *b)
{
    only_remembered(b), b->view.endpoints[0].is_remembered = false;
}
static void no_endpoint_is_configured(struct bench *b) { only_remembered(b), b->view.endpoint_count--; }
static void remembered_and_expected(struct bench *b)
{
    only_remembered(b), b->facts.settings.expected_cluster.value = BENCH_CLUSTER;
}
static void remembered_and_on_our_volume(struct bench *b)
{
    only_remembered(b), b->facts.volume.cluster.value = BENCH_CLUSTER;
}
/* The restore has emptied the record's slots, but its request lists pod-0. */
static void remembered_after_a_restore(struct bench *b)
{
    bench_recorded(b), scene_restored(b, 1), only_remembered(b);
    b->view.list.members[0].peer_urls.count = 0, b->facts.wal = (struct wal_facts){.state = WAL_NONE};
    bench_set(b->record.slots[0].name, NAME_BYTES, "pod-1");
}
static void remembered_after_a_restore_without_us(struct bench *b)
{
    remembered_after_a_restore(b), bench_set(b->facts.settings.slot_name, NAME_BYTES, "other");
}

static const struct join_case cases[] = {
    CASE(fresh, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(fresh_state_unreadable, WAIT, NOTES_UNREADABLE, 0, 0xc1, ""),
    CASE(fresh_after_removal, WAIT, REMOVAL_SPACING, 0, 0xc1, ""),
    CASE(fresh_blocked, WAIT, LEARNER_BEFORE_US, 0, 0xc1, ""),
    CASE(fresh_blocker_gone, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(fresh_second_learner, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(own_unstarted, START_JOINING, START_JOINING, 0xa0, 0xc1, ""),
    CASE(own_unstarted_url_moved, REMOVE, REPLACE_UNSTARTED, 0xa0, 0xc1, ""),
    CASE(own_unstarted_responds, REFUSE, LIVE_TWIN, 0xa0, 0xc1, ""),
    CASE(others_unstarted, REMOVE, REPLACE_UNSTARTED, 0xa0, 0xc1, ""),
    CASE(twin, REFUSE, LIVE_TWIN, 0xa0, 0xc1, ""),
    CASE(twin_permit, REFUSE, LIVE_TWIN, 0xa0, 0xc1, ""),
    CASE(lost, REMOVE, REPLACE_LOST, 0xa0, 0xc1, ""),
    CASE(lost_elsewhere, WAIT, LOST_ELSEWHERE_WAIT, 0xa0, 0xc1, ""),
    CASE(lost_elsewhere_long, REMOVE, REPLACE_LOST, 0xa0, 0xc1, ""),
    CASE(lost_elsewhere_unclear, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""), /* for another 10 s */
    CASE(lost_elsewhere_pod, REMOVE, REPLACE_LOST, 0xa0, 0xc1, ""),
    CASE(lost_elsewhere_permit, REMOVE, REPLACE_LOST, 0xa0, 0xc1, "replace=a0"),
    CASE(lost_in_record_of_another_set, WAIT, RECORD_OF_ANOTHER, 0xa0, 0xc1, ""),
    CASE(lost_and_only_remembered, REMOVE, REPLACE_LOST, 0xa0, 0xc1, ""),
    CASE(only_remembered, WAIT, RECORD_OF_ANOTHER, 0, 0xc1, ""),
    CASE(removed_a_moment_ago, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(configured_member_is_down, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(remembered_in_kubernetes, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(remembered_by_another_set, WAIT, RECORD_OF_ANOTHER, 0, 0xc1, ""),
    CASE(remembered_by_our_set, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(lost_no_record, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(left_behind, REMOVE, REPLACE_LOST, 0xa0, 0xc1, ""),
    CASE(left_behind_connected, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(left_but_since_replaced, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(left_with_another_name, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(left_in_another_cluster, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(lost_no_metrics, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(lost_no_metrics_long, REFUSE, LOST_UNPROVEN, 0xa0, 0xc1, ""),
    CASE(lost_connected_long, REFUSE, LOST_UNPROVEN, 0xa0, 0xc1, ""),
    CASE(lost_permit, REMOVE, REPLACE_LOST, 0xa0, 0xc1, "replace=a0"),
    CASE(lost_permit_connected, REFUSE, LOST_UNPROVEN, 0xa0, 0xc1, ""),
    CASE(lost_refuse, REFUSE, LOST_REFUSED, 0xa0, 0xc1, "replace=a0"),
    CASE(lost_record_unreadable, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(two_by_url, REFUSE, TWO_ENTRIES, 0, 0xc1, ""),
    CASE(url_and_record_differ, REFUSE, TWO_ENTRIES, 0, 0xc1, ""),
    CASE(slot_of_a_running_member, WAIT, LOST_UNPROVEN_WAIT, 0xa0, 0xc1, ""),
    CASE(no_quorum, WAIT, NO_QUORUM_WAIT, 0, 0, ""),
    CASE(no_quorum_lost, WAIT, QUORUM_LOST, 0, 0, ""),
    CASE(no_quorum_record_names_some, WAIT, NO_QUORUM_WAIT, 0, 0, ""),
    CASE(no_quorum_one_is_empty, WAIT, NO_QUORUM_WAIT, 0, 0, ""),
    CASE(no_quorum_by_a_list, WAIT, NO_QUORUM_WAIT, 0, 0xc1, ""),
    CASE(no_quorum_beside_a_learner, WAIT, QUORUM_LOST, 0, 0xc1, ""),
    CASE(no_quorum_refused, WAIT, SOMETHING_ANSWERS, 0, 0, ""),
    CASE(no_quorum_unknown, WAIT, ENDPOINTS_UNKNOWN, 0, 0, ""),
    CASE(last_voter_of_a_full_record_is_lost, WAIT, QUORUM_LOST, 0, 0, ""),
    CASE(no_quorum_one_of_two_lost, WAIT, QUORUM_LOST, 0, 0, ""),
    CASE(no_quorum_third_has_left, WAIT, QUORUM_LOST, 0, 0, ""),
    CASE(no_quorum_third_has_no_id, WAIT, QUORUM_LOST, 0, 0, ""),
    CASE(no_quorum_refused_or_down, WAIT, SOMETHING_ANSWERS, 0, 0, ""),
    CASE(no_quorum_access_denied, WAIT, ACCESS_NO_USER, 0, 0, ""),
    CASE(read_only_access, WAIT, ACCESS_NO_USER, 0, 0xc1, ""),
    CASE(added_in_another_cluster, REMOVE, REPLACE_UNSTARTED, 0xa0, 0xc1, ""),
    CASE(added_in_another_cluster_elsewhere, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(own_entry_started_elsewhere, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(own_unstarted_shares_its_url, REFUSE, TWO_ENTRIES, 0, 0xc1, ""),
    CASE(own_unstarted_responds_too_new, REFUSE, VERSION_TOO_NEW, 0xa1, 0xc1, ""),
    CASE(resolves_here, REMOVE, REPLACE_UNSTARTED, 0xa0, 0xc1, ""),
    CASE(resolves_here_but_responds, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(resolves_here_but_of_another_slot, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(name_is_shared, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(name_is_shared_with_unstarted, WAIT, LOST_ELSEWHERE_WAIT, 0xa0, 0xc1, ""),
    CASE(name_is_shared_and_recorded_responds, REFUSE, LIVE_TWIN, 0xa0, 0xc1, ""),
    CASE(first_member_is_configured, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(first_endpoint_is_configured, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(no_endpoint_is_configured, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(remembered_and_expected, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(remembered_and_on_our_volume, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(remembered_after_a_restore, ADD, ADD_LEARNER, 0, 0xc2, ""),
    CASE(remembered_after_a_restore_without_us, WAIT, RECORD_OF_ANOTHER, 0, 0xc2, ""),
};

/* With a WAL, it does not matter which member has our URL. */
static void our_entry_is_the_one_in_the_wal(void **state)
{
    struct bench *bench = bench_new();
    struct member *named;

    (void)state;
    data(bench);
    assert_int_equal(our_entry_find(&bench->facts).state, OUR_ENTRY_STARTED);
    assert_false(our_entry_find(&bench->facts).is_in_record);
    bench_recorded(bench);
    assert_true(our_entry_find(&bench->facts).is_in_record);
    named = bench_member(bench, 0xb0, 7);
    bench->facts.wal.member.value = 0xb0;
    assert_ptr_equal(our_entry_find(&bench->facts).member, named);
    bench->facts.wal.member.value = 0xb1;
    assert_int_equal(our_entry_find(&bench->facts).state, OUR_ENTRY_ABSENT);
    bench->view.live = LIVE_NO_QUORUM;
    assert_int_equal(our_entry_find(&bench->facts).state, OUR_ENTRY_UNKNOWN);
    free(bench);
}

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0], OTHERS = 1 };
    struct CMUnitTest tests[OTHERS + CASES] = {
        cmocka_unit_test(our_entry_is_the_one_in_the_wal),
    };

    join_cases_to_tests(cases, CASES, tests + OTHERS);
    return cmocka_run_group_tests_name("join_empty", tests, NULL, NULL);
}
