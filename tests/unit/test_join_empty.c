/* Rows J9 to J15 of the join table: the data directory is empty, and a cluster responds. */
#include "join_cases.h"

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
static void fresh_record_unreadable(struct bench *b) { b->record.state = RECORD_UNREADABLE; }
static void fresh_record_long_unreadable(struct bench *b)
{
    fresh_record_unreadable(b), b->facts.record_unread_ms = JOIN_POLL_WINDOW_MS;
}
static void join_only_record_unreadable(struct bench *b)
{
    fresh_record_unreadable(b), b->facts.settings.bootstrap = BOOTSTRAP_NEVER;
}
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

static const struct join_case cases[] = {
    CASE(fresh, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(fresh_state_unreadable, WAIT, NOTES_UNREADABLE, 0, 0xc1, ""),
    CASE(fresh_after_removal, WAIT, REMOVAL_SPACING, 0, 0xc1, ""),
    CASE(fresh_blocked, WAIT, LEARNER_BEFORE_US, 0, 0xc1, ""),
    CASE(fresh_blocker_gone, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(fresh_second_learner, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(fresh_record_unreadable, WAIT, RECORD_UNREAD, 0, 0, ""), /* the set may have migrated */
    CASE(fresh_record_long_unreadable, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(join_only_record_unreadable, ADD, ADD_LEARNER, 0, 0xc1, ""),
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
};

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0] };
    struct CMUnitTest tests[CASES];

    join_cases_to_tests(cases, CASES, tests);
    return cmocka_run_group_tests_name("join_empty", tests, NULL, NULL);
}
