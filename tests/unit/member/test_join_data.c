/* Rows J1 to J4 of the join table: the data directory holds a WAL with IDs. */
#include "join_cases.h"

static void data_unreachable(struct bench *b) { data(b), bench_unreachable(b); }
static void data_no_quorum(struct bench *b) { data(b), bench_no_quorum(b); }
static void data_no_quorum_copy(struct bench *b)
{
    data_no_quorum(b);
    b->view.endpoints[0].member.value = BENCH_OURS, b->view.endpoints[0].cluster.value = BENCH_CLUSTER;
}
static void stale_unreachable(struct bench *b) { data_unreachable(b), left_mark(b); }
static void single_member_data(struct bench *b)
{
    b->facts.database =
        (struct database_facts){.applied_index = 100, .member_count = 1, .known_count = 1, .known = {{BENCH_OURS}}};
}
static void older_copy(struct bench *b)
{
    data_unreachable(b), bench_recorded(b), single_member_data(b);
    b->record.slot_count = 2;
    b->record.slots[1] = (struct record_slot){.name = "pod-1", .id = {0xa1}};
}
static void older_copy_no_quorum(struct bench *b) { older_copy(b), b->view.live = LIVE_NO_QUORUM; }
static void older_copy_permit(struct bench *b) { older_copy(b), bench_permit(b, "start=a0"); }
static void older_copy_left_over(struct bench *b) { older_copy(b), bench_permit(b, "replace=a1"); }
static void alone_since_the_other_left(struct bench *b)
{
    older_copy(b), b->facts.database.known_count = 2, b->facts.database.known[1].value = 0xa1;
}
static void older_copy_and_a_quorum(struct bench *b) { data(b), single_member_data(b); }
static void left_mark_of_another_member(struct bench *b)
{
    stale_unreachable(b), b->facts.volume.left.member.value = 0xdead;
}
static void copy_responds(struct bench *b) { data(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING); }
static void copy_responds_permit(struct bench *b) { copy_responds(b), bench_permit(b, "start=a0"); }
static void copy_connected(struct bench *b) { data(b), b->facts.our_connectivity = CONNECTIVITY_CONNECTED; }
static void copy_connected_long(struct bench *b) { copy_connected(b), b->facts.polled_for_ms = JOIN_POLL_WINDOW_MS; }
static void copy_has_traffic(struct bench *b) { copy_connected(b), b->facts.our_id_has_traffic = true; }
static void copy_has_traffic_permit(struct bench *b) { copy_has_traffic(b), bench_permit(b, "start=a0"); }
static void url_changed(struct bench *b)
{
    data(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://new:2380");
}
static void entry_elsewhere(struct bench *b)
{
    url_changed(b), b->facts.volume.is_of_other_slot = TRI_YES, bench_permit(b, "start=a0");
}
static void url_changed_learner(struct bench *b) { url_changed(b), b->view.list.members[3].is_learner = true; }
static void url_of_another(struct bench *b)
{
    data(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://pod-1:2380");
}
/* Two volumes were swapped. The other volume's member is already running: it is listed with our URL, but responds at
 * another address. */
static void volumes_swapped(struct bench *b)
{
    url_of_another(b), b->facts.volume.is_of_other_slot = TRI_YES, bench_permit(b, "start=a0");
    bench_set(b->view.list.members[3].client_urls.url[0], URL_BYTES, "http://endpoint-1:2379");
}
static void volumes_swapped_other_is_down(struct bench *b)
{
    volumes_swapped(b), b->view.endpoints[0].member.value = 0;
}
static void url_of_a_member_on_our_host(struct bench *b)
{
    url_of_another(b), bench_set(b->view.endpoints[0].address, URL_BYTES, "http://pod-1:2379");
}
static void url_of_a_member_that_is_down(struct bench *b) { url_of_another(b), b->view.endpoints[0].member.value = 0; }
static void url_one_of_two(struct bench *b)
{
    data(b), b->facts.settings.peer_urls.count = 2;
    bench_set(b->facts.settings.peer_urls.url[1], URL_BYTES, "http://second:2380");
}
static void url_one_of_two_learner(struct bench *b) { url_one_of_two(b), b->view.list.members[3].is_learner = true; }
static void removed(struct bench *b) { bench_with_data(b); }
static void missing_from_older_cluster(struct bench *b)
{
    removed(b), b->facts.database.applied_index = 101, b->view.endpoints[0].raft_index = 100;
}
static void missing_from_older_cluster_permit(struct bench *b)
{
    missing_from_older_cluster(b), bench_permit(b, "archive=a0");
}
static void newer_than_all(struct bench *b)
{
    data(b), b->facts.database.applied_index = 101, b->view.endpoints[0].raft_index = 100;
}
static void newer_than_all_permit(struct bench *b) { newer_than_all(b), bench_permit(b, "archive=a0"); }
static void missing_without_any_index(struct bench *b) { removed(b), b->facts.database.applied_index = 101; }
static void removed_later(struct bench *b) { missing_from_older_cluster(b), b->view.endpoints[1].raft_index = 101; }
static void removed_marked(struct bench *b) { removed(b), left_mark(b); }
static void removed_never(struct bench *b) { removed_marked(b), b->facts.settings.rejoin = REJOIN_NEVER; }
static void removed_refuse(struct bench *b) { removed_marked(b), b->facts.settings.stale_data = DATA_POLICY_REFUSE; }
static void removed_refuse_permit(struct bench *b) { removed_refuse(b), bench_permit(b, "archive=a0"); }
static void removed_no_space(struct bench *b)
{
    removed_marked(b), b->facts.free_bytes = 10, b->view.endpoints[0].db_size_bytes = 11;
}
/* A new member receives the leader's database. Those of the others may be larger. */
static void removed_space_for_the_leaders(struct bench *b)
{
    removed_no_space(b), b->view.endpoints[1].db_size_bytes = 9,
                         b->view.endpoints[1].leader = b->view.endpoints[1].member;
}
static void removed_drop(struct bench *b) { removed_no_space(b), bench_permit(b, "drop=a0"); }
static void data_names_another_single_member(struct bench *b)
{
    older_copy(b), b->facts.database.known[0].value = 0xb0;
}
static void other_slot_has_our_id(struct bench *b) { older_copy(b), b->record.slots[1].id.value = BENCH_OURS; }
static void other_slot_has_no_id(struct bench *b) { older_copy(b), b->record.slots[1].id.value = 0; }
static void older_copy_only_other_slot(struct bench *b)
{
    older_copy(b), b->record.slots[0] = b->record.slots[--b->record.slot_count];
}
static void single_member_without_a_record(struct bench *b) { older_copy(b), b->facts.record = NULL; }
static void left_mark_of_another_cluster(struct bench *b)
{
    stale_unreachable(b), b->facts.volume.left.cluster.value = BENCH_OTHER_CLUSTER;
}
static void volumes_swapped_with_the_last(struct bench *b)
{
    entry_elsewhere(b), bench_set(b->view.endpoints[2].address, URL_BYTES, "http://pod-0:2379");
}
static void another_cluster_at_our_entry(struct bench *b)
{
    volumes_swapped_with_the_last(b), b->view.endpoints[2].cluster.value = BENCH_OTHER_CLUSTER;
}
static void learner_with_a_url_that_resolves_here(struct bench *b)
{
    url_changed_learner(b);
    b->facts.here.ids[b->facts.here.count++] = b->facts.wal.member;
}
static void learner_with_unknown_urls(struct bench *b)
{
    url_changed_learner(b), b->facts.settings.peer_urls.count = 0;
}
static void last_member_has_our_url(struct bench *b) { data(b), bench_member(b, 0xb0, 0); }
static void older_copy_and_three_voters(struct bench *b)
{
    older_copy_and_a_quorum(b), b->view.list.members[0].is_learner = true;
}
/* The other voter has no quorum without us. */
static void older_copy_and_two_voters(struct bench *b)
{
    older_copy_and_three_voters(b), b->view.list.members[1].is_learner = true;
}
static void two_versions_ahead(struct bench *b)
{
    data(b), bench_set(b->facts.etcd_version, VERSION_BYTES, "3.6.17");
    bench_set(b->view.list.members[1].version, VERSION_BYTES, "3.4.23");
}
static void removed_volume_is_full(struct bench *b)
{
    removed_no_space(b), b->facts.free_bytes = 0, b->view.endpoints[0].db_size_bytes = 1;
}

static void rollback_mark(struct bench *b, bool forbids_start)
{
    b->facts.volume.rollback = (struct rollback){{BENCH_CLUSTER}, {BENCH_OURS}, forbids_start};
}
static void overtaken(struct bench *b) { data(b), rollback_mark(b, true); }
static void overtaken_start_permit(struct bench *b) { overtaken(b), bench_permit(b, "start=a0"); }
static void overtaken_both_permits(struct bench *b) { overtaken(b), bench_permit(b, "start=a0,archive=a0"); }
static void overtaken_and_unlisted(struct bench *b) { removed(b), rollback_mark(b, false); }
static void old_copies_are_down(struct bench *b) { data_unreachable(b), rollback_mark(b, true); }
static void old_copies_are_down_permit(struct bench *b) { old_copies_are_down(b), bench_permit(b, "start=a0"); }
static void last_copy_permit(struct bench *b) { old_copies_are_down(b), bench_permit(b, "archive=a0"); }
static void old_copies_without_us_are_down(struct bench *b) { data_unreachable(b), rollback_mark(b, false); }
static void old_copies_refuse_us(struct bench *b) { data_unreachable(b), b->facts.rollback.forbids_start = true; }
static void listed_by_the_newer_members(struct bench *b) { data(b), rollback_mark(b, false); }
static void rollback_of_another_member(struct bench *b) { overtaken(b), b->facts.volume.rollback.member.value++; }
static void rollback_of_another_cluster(struct bench *b) { overtaken(b), b->facts.volume.rollback.cluster.value++; }

static const struct join_case cases[] = {
    CASE(data, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(data_unreachable, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(data_no_quorum, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(data_no_quorum_copy, REFUSE, COPY_LIVES, 0xa0, 0xc1, ""),
    CASE(stale_unreachable, WAIT, DEAD_DATA_WAITS, 0xa0, 0xc1, ""),
    CASE(left_mark_of_another_member, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(older_copy, WAIT, OLDER_THAN_RECORD, 0xa0, 0xc1, ""),
    CASE(older_copy_no_quorum, WAIT, OLDER_THAN_RECORD, 0xa0, 0xc1, ""),
    CASE(older_copy_permit, START, START_UNSEEN, 0xa0, 0xc1, "start=a0"),
    CASE(older_copy_left_over, WAIT, OLDER_THAN_RECORD, 0xa0, 0xc1, ""),
    CASE(alone_since_the_other_left, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(older_copy_and_a_quorum, REMOVE, OLDER_THAN_CLUSTER, 0xa0, 0xc1, ""),
    CASE(copy_responds, REFUSE, COPY_LIVES, 0xa0, 0xc1, ""),
    CASE(copy_responds_permit, REFUSE, COPY_LIVES, 0xa0, 0xc1, ""),
    CASE(copy_connected, WAIT, COPY_CONNECTED_WAIT, 0xa0, 0xc1, ""),
    CASE(copy_connected_long, START, START_LISTED, 0xa0, 0xc1, ""), /* the metric alone is no proof */
    CASE(copy_has_traffic, REFUSE, COPY_CONNECTED, 0xa0, 0xc1, ""),
    CASE(copy_has_traffic_permit, REFUSE, COPY_CONNECTED, 0xa0, 0xc1, ""),
    CASE(url_changed, START, START_LISTED, 0xa0, 0xc1, ""), /* its sidecar corrects the entry */
    CASE(entry_elsewhere, REFUSE, ENTRY_ELSEWHERE, 0xa0, 0xc1, ""),
    CASE(url_changed_learner, REMOVE, LEARNER_URLS_CHANGED, 0xa0, 0xc1, ""),
    CASE(url_of_another, START, START_LISTED, 0xa0, 0xc1, ""), /* that member responds on another host */
    CASE(url_of_a_member_on_our_host, REFUSE, URL_HELD_BY_OTHER, 0xa1, 0xc1, ""),
    CASE(url_of_a_member_that_is_down, REFUSE, URL_HELD_BY_OTHER, 0xa1, 0xc1, ""),
    CASE(volumes_swapped, START, START_LISTED, 0xa0, 0xc1, "start=a0"),
    CASE(volumes_swapped_other_is_down, REFUSE, ENTRY_ELSEWHERE, 0xa0, 0xc1, ""),
    CASE(url_one_of_two, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(url_one_of_two_learner, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(removed, MARK_LEFT, MARK_LEFT, 0xa0, 0xc1, ""),
    CASE(newer_than_all, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(newer_than_all_permit, ARCHIVE, ARCHIVE_BY_PERMIT, 0xa0, 0xc1, "archive=a0"),
    CASE(missing_from_older_cluster, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(overtaken, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(overtaken_start_permit, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(overtaken_both_permits, ARCHIVE, ARCHIVE_BY_PERMIT, 0xa0, 0xc1, "archive=a0"),
    CASE(overtaken_and_unlisted, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(old_copies_are_down, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(old_copies_are_down_permit, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(last_copy_permit, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(old_copies_without_us_are_down, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(listed_by_the_newer_members, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(old_copies_refuse_us, WAIT, CLUSTER_IS_OLDER, 0xa0, 0xc1, ""),
    CASE(rollback_of_another_member, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(rollback_of_another_cluster, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(missing_without_any_index, WAIT, FACTS_INCOMPLETE, 0xa0, 0xc1, ""),
    CASE(missing_from_older_cluster_permit, ARCHIVE, ARCHIVE_BY_PERMIT, 0xa0, 0xc1, "archive=a0"),
    CASE(removed_later, MARK_LEFT, MARK_LEFT, 0xa0, 0xc1, ""),
    CASE(removed_marked, ARCHIVE, ARCHIVE_STALE, 0xa0, 0xc1, ""),
    CASE(removed_never, HOLD_REMOVED, REJOIN_NEVER, 0xa0, 0xc1, ""),
    CASE(removed_refuse, REFUSE, STALE_REFUSED, 0xa0, 0xc1, "archive=a0"),
    CASE(removed_refuse_permit, ARCHIVE, ARCHIVE_STALE, 0xa0, 0xc1, "archive=a0"),
    CASE(removed_space_for_the_leaders, ARCHIVE, ARCHIVE_STALE, 0xa0, 0xc1, ""),
    CASE(removed_no_space, REFUSE, NO_SPACE_TO_ARCHIVE, 0xa0, 0xc1, "drop=a0"),
    CASE(removed_drop, DROP, DROP_BY_PERMIT, 0xa0, 0xc1, "drop=a0"),
    CASE(data_names_another_single_member, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(other_slot_has_our_id, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(other_slot_has_no_id, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(older_copy_only_other_slot, WAIT, OLDER_THAN_RECORD, 0xa0, 0xc1, ""),
    CASE(single_member_without_a_record, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(left_mark_of_another_cluster, START, START_UNSEEN, 0xa0, 0xc1, ""),
    CASE(volumes_swapped_with_the_last, START, START_LISTED, 0xa0, 0xc1, "start=a0"),
    CASE(another_cluster_at_our_entry, REFUSE, ENTRY_ELSEWHERE, 0xa0, 0xc1, ""),
    CASE(learner_with_a_url_that_resolves_here, REMOVE, LEARNER_URLS_CHANGED, 0xa0, 0xc1, ""),
    CASE(learner_with_unknown_urls, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(last_member_has_our_url, REFUSE, URL_HELD_BY_OTHER, 0xb0, 0xc1, ""),
    CASE(older_copy_and_three_voters, REMOVE, OLDER_THAN_CLUSTER, 0xa0, 0xc1, ""),
    CASE(older_copy_and_two_voters, START, START_LISTED, 0xa0, 0xc1, ""),
    CASE(two_versions_ahead, REFUSE, VERSION_TOO_NEW, 0xa2, 0xc1, ""),
    CASE(removed_volume_is_full, REFUSE, NO_SPACE_TO_ARCHIVE, 0xa0, 0xc1, "drop=a0"),
};

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0] };
    struct CMUnitTest tests[CASES];

    join_cases_to_tests(cases, CASES, tests);
    return cmocka_run_group_tests_name("join_data", tests, NULL, NULL);
}
