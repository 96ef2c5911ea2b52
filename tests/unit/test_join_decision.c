/* Every row of the join table, and what may not happen beside it. One row a case: how the facts differ from a fresh pod
 * beside a healthy cluster, and the one action with its reason. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_row.h"

/* -- guards -- */
static void zeroed(struct bench *b) { memset(&b->facts, 0, sizeof b->facts); }
static void etcd_lives(struct bench *b) { b->facts.etcd_runs_here = TRI_YES, b->facts.has_plan = true; }
static void etcd_lives_unplanned(struct bench *b) { b->facts.etcd_runs_here = TRI_YES; }
static void etcd_unknown(struct bench *b) { b->facts.etcd_runs_here = TRI_UNKNOWN; }
static void pod_removed(struct bench *b) { b->facts.pod_turned_removed = true; }
static void pod_removed_always(struct bench *b) { pod_removed(b), b->facts.settings.rejoin = REJOIN_ALWAYS; }
static void place_missing(struct bench *b) { b->facts.data_dir_state = DATA_DIR_MISSING; }
static void place_unmounted(struct bench *b) { b->facts.data_dir_state = DATA_DIR_NOT_MOUNTED; }
static void wal_is_mount(struct bench *b) { b->facts.data_dir_state = DATA_DIR_WAL_IS_MOUNT; }
static void place_elsewhere(struct bench *b) { b->facts.data_dir_state = DATA_DIR_WAL_ELSEWHERE; }
static void place_unknown(struct bench *b) { b->facts.data_dir_state = DATA_DIR_UNKNOWN; }
static void wal_unknown(struct bench *b) { b->facts.wal.state = WAL_UNKNOWN; }
static void not_looked(struct bench *b) { b->facts.view = NULL; }
static void data(struct bench *b) { bench_with_data(b), bench_listed(b); }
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
static void forgotten_by_a_quorum_s_member(struct bench *b)
{
    data(b), b->record.forgotten_count = 1, b->record.forgotten[0].value = BENCH_CLUSTER;
}
static void forgotten(struct bench *b) { forgotten_by_a_quorum_s_member(b), bench_unreachable(b); }
static void unreadable_record_is_no_ground(struct bench *b)
{
    foreign_by_record(b), b->record.state = RECORD_UNREADABLE;
}
static void two_clusters(struct bench *b) { b->view.endpoints[1].cluster.value = BENCH_OTHER_CLUSTER; }
static void last_of_another_cluster(struct bench *b)
{
    b->view.endpoints[b->view.endpoint_count - 1].cluster.value = BENCH_OTHER_CLUSTER;
}
static void last_is_not_the_recorded(struct bench *b) { bench_recorded(b), last_of_another_cluster(b); }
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
static void stray_seed_and_our_notes(struct bench *b)
{
    bench_set(b->facts.volume.owner_slot, NAME_BYTES, "pod-0"), stray_seed_in_an_outage(b),
        b->facts.volume.cluster.value = BENCH_CLUSTER;
}
static void stray_seed_and_others_notes(struct bench *b)
{
    stray_seed_and_our_notes(b);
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

/* -- data with ids -- */
static void data_unreachable(struct bench *b) { data(b), bench_unreachable(b); }
static void data_no_quorum(struct bench *b) { data(b), bench_no_quorum(b); }
static void data_no_quorum_copy(struct bench *b)
{
    data_no_quorum(b);
    b->view.endpoints[0].member.value = BENCH_OURS, b->view.endpoints[0].cluster.value = BENCH_CLUSTER;
}
static void mark(struct bench *b)
{
    b->facts.volume.left.cluster.value = BENCH_CLUSTER, b->facts.volume.left.member.value = BENCH_OURS;
}
static void dead_unreachable(struct bench *b) { data_unreachable(b), mark(b); }
static void alone_in_the_past(struct bench *b)
{
    b->facts.database =
        (struct database_facts){.applied_index = 100, .member_count = 1, .known_count = 1, .known = {{BENCH_OURS}}};
}
static void older_copy(struct bench *b)
{
    data_unreachable(b), bench_recorded(b), alone_in_the_past(b);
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
static void older_copy_and_a_quorum(struct bench *b) { data(b), alone_in_the_past(b); }
static void older_mark(struct bench *b) { dead_unreachable(b), b->facts.volume.left.member.value = 0xdead; }
static void copy_answers(struct bench *b) { data(b), bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_SERVING); }
static void copy_answers_permit(struct bench *b) { copy_answers(b), bench_permit(b, "start=a0"); }
static void copy_connected(struct bench *b) { data(b), b->facts.our_connectivity = CONNECTIVITY_CONNECTED; }
static void copy_connected_long(struct bench *b) { copy_connected(b), b->facts.polled_for_ms = JOIN_POLL_WINDOW_MS; }
static void copy_heard(struct bench *b) { copy_connected(b), b->facts.our_id_has_traffic = true; }
static void copy_heard_permit(struct bench *b) { copy_heard(b), bench_permit(b, "start=a0"); }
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
/* Two volumes changed places, and the other one's member runs already: under our URL in the list, and at another
 * address. */
static void volumes_swapped(struct bench *b)
{
    url_of_another(b), b->facts.volume.is_of_other_slot = TRI_YES, bench_permit(b, "start=a0");
    bench_set(b->view.list.members[3].client_urls.url[0], URL_BYTES, "http://endpoint-1:2379");
}
static void volumes_swapped_silent(struct bench *b) { volumes_swapped(b), b->view.endpoints[0].member.value = 0; }
static void url_of_one_on_our_host(struct bench *b)
{
    url_of_another(b), bench_set(b->view.endpoints[0].address, URL_BYTES, "http://pod-1:2379");
}
static void url_of_one_that_is_silent(struct bench *b) { url_of_another(b), b->view.endpoints[0].member.value = 0; }
static void url_one_of_two(struct bench *b)
{
    data(b), b->facts.settings.peer_urls.count = 2;
    bench_set(b->facts.settings.peer_urls.url[1], URL_BYTES, "http://second:2380");
}
static void url_one_of_two_learner(struct bench *b) { url_one_of_two(b), b->view.list.members[3].is_learner = true; }
static void removed(struct bench *b) { bench_with_data(b); }
static void removed_by_the_past(struct bench *b)
{
    removed(b), b->facts.database.applied_index = 101, b->view.endpoints[0].raft_index = 100;
}
static void removed_by_the_past_permit(struct bench *b) { removed_by_the_past(b), bench_permit(b, "archive=a0"); }
static void newer_than_all(struct bench *b)
{
    data(b), b->facts.database.applied_index = 101, b->view.endpoints[0].raft_index = 100;
}
static void newer_than_all_permit(struct bench *b) { newer_than_all(b), bench_permit(b, "archive=a0"); }
static void removed_later(struct bench *b) { removed_by_the_past(b), b->view.endpoints[1].raft_index = 101; }
static void removed_marked(struct bench *b) { removed(b), mark(b); }
static void removed_never(struct bench *b) { removed_marked(b), b->facts.settings.rejoin = REJOIN_NEVER; }
static void removed_refuse(struct bench *b) { removed_marked(b), b->facts.settings.stale_data = DATA_POLICY_REFUSE; }
static void removed_refuse_permit(struct bench *b) { removed_refuse(b), bench_permit(b, "archive=a0"); }
static void removed_no_space(struct bench *b)
{
    removed_marked(b), b->facts.free_bytes = 10, b->view.endpoints[0].db_size_bytes = 11;
}
/* The leader's database is what comes, wherever it stands among the endpoints; others may hold more that is free. */
static void removed_space_for_the_leaders(struct bench *b)
{
    removed_no_space(b), b->view.endpoints[1].db_size_bytes = 9,
                         b->view.endpoints[1].leader = b->view.endpoints[1].member;
}
static void removed_drop(struct bench *b) { removed_no_space(b), bench_permit(b, "drop=a0"); }

/* -- unreadable and remains -- */
static void torn(struct bench *b) { b->facts.wal.state = WAL_TORN; }
static void torn_archive(struct bench *b) { torn(b), b->facts.settings.unreadable_data = DATA_POLICY_ACT; }
static void torn_permit(struct bench *b) { torn(b), bench_permit(b, "archive=pod-0"); }
static void torn_dead(struct bench *b) { removed_marked(b), torn(b); }
static void torn_dead_unreachable(struct bench *b) { dead_unreachable(b), torn(b); }
static void torn_marked_and_listed(struct bench *b) { data(b), mark(b), torn(b); }
static void unreadable(struct bench *b) { b->facts.wal.state = WAL_UNREADABLE; }
static void unreadable_archive(struct bench *b) { unreadable(b), b->facts.settings.unreadable_data = DATA_POLICY_ACT; }
static void unreadable_permit(struct bench *b) { unreadable(b), bench_permit(b, "archive=pod-0"); }
static void remains(struct bench *b) { b->facts.wal.state = WAL_REMAINS; }
static void unstarted(struct bench *b) { bench_listed(b)->client_urls.count = 0; }
static void own_record(struct bench *b)
{
    b->facts.volume.join_record.cluster.value = BENCH_CLUSTER, b->facts.volume.join_record.member.value = BENCH_OURS;
    b->facts.volume.has_trace = true;
}
static void remains_own_join(struct bench *b) { remains(b), unstarted(b), own_record(b); }
static void remains_of_another_join(struct bench *b)
{
    remains_own_join(b), b->facts.volume.join_record.member.value = 0xdead;
}
static void remains_started(struct bench *b) { remains(b), bench_listed(b), own_record(b); }
static void remains_nonce(struct bench *b)
{
    remains(b), bench_unreachable(b), bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1"),
        b->facts.remains_hold_keys = TRI_NO;
}
static void remains_without_nonce(struct bench *b) { remains_nonce(b), b->facts.volume.nonce[0] = '\0'; }
static void remains_with_keys(struct bench *b) { remains_nonce(b), b->facts.remains_hold_keys = TRI_YES; }
static void remains_unread(struct bench *b) { remains_nonce(b), b->facts.remains_hold_keys = TRI_UNKNOWN; }
static void remains_used_nonce(struct bench *b) { remains_nonce(b), b->facts.volume.nonce_was_used = true; }
static void remains_no_quorum(struct bench *b) { remains(b), bench_no_quorum(b); }

/* -- empty volume, cluster reachable -- */
static void fresh(struct bench *b) { (void)b; }
static void fresh_bad_notes(struct bench *b) { b->facts.volume.is_readable = TRI_NO; }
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
static void told_to_join_record_unreadable(struct bench *b)
{
    fresh_record_unreadable(b), b->facts.settings.bootstrap = BOOTSTRAP_NEVER;
}
static void own_unstarted(struct bench *b) { unstarted(b), own_record(b); }
static void own_unstarted_url_moved(struct bench *b)
{
    own_unstarted(b), bench_recorded(b);
    bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://moved:2380");
}
static void own_unstarted_answers(struct bench *b)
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
static void led_by_the_record(struct bench *b)
{
    for (size_t i = 0; i < b->view.endpoint_count; i++)
        b->view.endpoints[i].is_remembered = true;
    bench_endpoint(b, 0, 0, ENDPOINT_UNREACHABLE);
}
static void lost_by_anothers_record(struct bench *b)
{
    lost(b), led_by_the_record(b), bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://staging:2380");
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
static void lost_and_only_remembered(struct bench *b) { lost(b), led_by_the_record(b); }
/* Its volume notes the cluster before the lost member is taken out. */
static void removed_a_moment_ago(struct bench *b)
{
    led_by_the_record(b), bench_recorded(b), b->facts.volume.has_trace = true;
}
static void given_and_down(struct bench *b)
{
    led_by_the_record(b),
        bench_set(b->view.endpoints[b->view.endpoint_count - 1].address, URL_BYTES, "http://pod-3:2379");
}
static void led_in_kubernetes(struct bench *b) { led_by_the_record(b), b->facts.has_api = true; }
static void led_by_another_sets_record(struct bench *b)
{
    led_in_kubernetes(b), bench_recorded(b), bench_set(b->record.slots[0].name, NAME_BYTES, "events-0");
}
static void led_by_our_sets_record(struct bench *b)
{
    led_by_another_sets_record(b), b->record.slot_count = 2,
                                   b->record.slots[1] = (struct record_slot){.name = "pod-7", .id = {0xa1}};
}
static void lost_no_record(struct bench *b) { lost(b), b->record.slot_count = 0; }
static void lost_no_gauge(struct bench *b) { lost(b), b->facts.our_connectivity = CONNECTIVITY_UNKNOWN; }
static void lost_no_gauge_long(struct bench *b) { lost_no_gauge(b), b->facts.polled_for_ms = JOIN_POLL_WINDOW_MS; }
static void lost_connected_long(struct bench *b)
{
    lost_no_gauge_long(b), b->facts.our_connectivity = CONNECTIVITY_CONNECTED;
}
static void lost_permit(struct bench *b) { lost_no_gauge_long(b), bench_permit(b, "replace=a0"); }
static void lost_permit_connected(struct bench *b) { lost_connected_long(b), bench_permit(b, "replace=a0"); }
static void lost_refuse(struct bench *b) { lost(b), b->facts.settings.lost_data = DATA_POLICY_REFUSE; }
static void lost_record_unreadable(struct bench *b) { lost(b), b->record.state = RECORD_UNREADABLE; }
static void two_by_url(struct bench *b)
{
    bench_listed(b), b->facts.settings.peer_urls.count = 2;
    bench_set(b->facts.settings.peer_urls.url[1], URL_BYTES, "http://pod-1:2380");
}
static void url_and_name_of_who_lives(struct bench *b)
{
    bench_listed(b), bench_recorded(b), b->record.slots[0].id.value = BENCH_OURS + 1;
}
static void url_and_record_differ(struct bench *b)
{
    url_and_name_of_who_lives(b), b->view.endpoints[0].member.value = 0;
}
static void no_quorum(struct bench *b) { bench_no_quorum(b); }
/* Ours is empty, and so was another's of three. */
static void no_quorum_lost(struct bench *b)
{
    no_quorum(b), bench_recorded(b), b->record.slot_count = 3;
    b->record.slots[1] = (struct record_slot){.name = "pod-1", .id = {BENCH_OURS + 1}, .is_empty = true};
    b->record.slots[2] = (struct record_slot){.name = "pod-2", .id = {BENCH_OURS + 2}};
}
static void no_quorum_record_names_some(struct bench *b) { no_quorum_lost(b), b->record.endpoint_count = 0; }
static void no_quorum_one_is_empty(struct bench *b) { no_quorum_lost(b), b->record.slots[1].is_empty = false; }

/* By the list of one that answers: of two voters ours is lost, and the third member may be one, too, whatever that list
 * calls it. */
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

/* -- a set that moved away -- */
static void moved(struct bench *b) { bench_recorded(b), b->record.has_migrated_away = true; }
static void moved_forget(struct bench *b) { moved(b), bench_permit(b, "forget=c1"); }
static void forgotten_lives(struct bench *b)
{
    b->record.forgotten_count = 1, b->record.forgotten[0].value = BENCH_CLUSTER;
}
/* Nobody could write that down: the API of a cluster that was being shut down took no more writes. */
static void moved_untold(struct bench *b) { bench_recorded(b), led_by_the_record(b); }
static void moved_untold_told_to_join(struct bench *b) { moved_untold(b), b->view.endpoints[0].is_remembered = false; }
static void moved_untold_but_for_one(struct bench *b)
{
    moved_untold(b), b->record.slots[b->record.slot_count++].id.value = BENCH_OURS + 1;
}
static void moved_untold_names_nobody(struct bench *b)
{
    moved_untold(b), b->record.slots[0].id.value = 0, b->facts.has_api = true;
}
static void moved_alone(struct bench *b) { moved(b), bench_unreachable(b); }
static void moved_back_by_setting(struct bench *b) { moved(b), b->facts.settings.bootstrap = BOOTSTRAP_NEVER; }
static void moved_back_with_its_volume(struct bench *b) { moved(b), b->facts.volume.has_trace = true; }
static void moved_and_added(struct bench *b) { moved(b), own_unstarted(b), b->facts.volume.has_trace = false; }

static const struct row rows[] = {
    ROW(zeroed, WAIT, FACTS_INCOMPLETE),
    ROW(etcd_lives, KEEP, ETCD_LIVES),
    ROW(etcd_lives_unplanned, WAIT, ETCD_LIVES_UNPLANNED),
    ROW(etcd_unknown, WAIT, FACTS_INCOMPLETE),
    ROW(pod_removed, HOLD_REMOVED, POD_WAS_REMOVED),
    ROW(pod_removed_always, ADD, ADD_LEARNER),
    ROW(wal_is_mount, REFUSE, WAL_IS_MOUNT),
    ROW(place_missing, REFUSE, DATA_DIR_MISSING),
    ROW(place_unmounted, REFUSE, DATA_DIR_NOT_MOUNTED),
    ROW(place_elsewhere, REFUSE, WAL_ELSEWHERE),
    ROW(place_unknown, WAIT, FACTS_INCOMPLETE),
    ROW(wal_unknown, WAIT, FACTS_INCOMPLETE),
    ROW(not_looked, WAIT, FACTS_INCOMPLETE),
    ROW(foreign_by_record, START, START_LISTED), /* its own quorum lists it, at our address */
    ROW(foreign_elsewhere, REFUSE, FOREIGN_CLUSTER),
    ROW(foreign_removed, REFUSE, FOREIGN_CLUSTER),
    ROW(foreign_unreachable, REFUSE, FOREIGN_CLUSTER),
    ROW(foreign_by_expected, REFUSE, FOREIGN_CLUSTER),
    ROW(foreign_slot, REFUSE, FOREIGN_SLOT),
    ROW(foreign_slot_empty, REFUSE, FOREIGN_SLOT),
    ROW(foreign_archive_permit, ARCHIVE, ARCHIVE_BY_PERMIT),
    ROW(foreign_wrong_permit, REFUSE, FOREIGN_SLOT),
    ROW(foreign_start_permit, START, START_LISTED),
    ROW(forgotten, REFUSE, FORGOTTEN_CLUSTER),
    ROW(forgotten_by_a_quorum_s_member, START, START_LISTED),
    ROW(unreadable_record_is_no_ground, START, START_LISTED),
    ROW(two_clusters, REFUSE, CLUSTERS_DISAGREE),
    ROW(last_of_another_cluster, REFUSE, CLUSTERS_DISAGREE),
    ROW(last_is_not_the_recorded, REFUSE, CLUSTERS_DISAGREE),
    ROW(another_remembered, ADD, ADD_LEARNER),
    ROW(other_than_recorded, REFUSE, CLUSTERS_DISAGREE),
    ROW(other_than_recorded_and_each_other, REFUSE, CLUSTERS_DISAGREE),
    ROW(other_than_expected, REFUSE, CLUSTERS_DISAGREE),
    ROW(other_than_recorded_forget, FORGET, FORGET),
    ROW(stray_seed_with_data, START, START_LISTED),
    ROW(stray_seed_in_an_outage, REFUSE, CLUSTERS_DISAGREE),
    ROW(stray_seed_permit, START, START_UNSEEN),
    ROW(stray_seed_permit_for_another, REFUSE, CLUSTERS_DISAGREE),
    ROW(stray_seed_and_our_notes, START, START_UNSEEN),
    ROW(stray_seed_and_others_notes, REFUSE, CLUSTERS_DISAGREE),
    ROW(stray_seed_with_record, START, START_LISTED),
    ROW(stray_remembered, START, START_LISTED),
    ROW(stray_forgotten, REFUSE, FORGOTTEN_ANSWERS),
    ROW(stray_forgotten_remembered, START, START_LISTED),
    ROW(data, START, START_LISTED),
    ROW(data_unreachable, START, START_UNSEEN),
    ROW(data_no_quorum, START, START_UNSEEN),
    ROW(data_no_quorum_copy, REFUSE, COPY_LIVES),
    ROW(dead_unreachable, WAIT, DEAD_DATA_WAITS),
    ROW(older_mark, START, START_UNSEEN),
    ROW(older_copy, WAIT, OLDER_THAN_RECORD),
    ROW(older_copy_no_quorum, WAIT, OLDER_THAN_RECORD),
    ROW(older_copy_permit, START, START_UNSEEN),
    ROW(older_copy_left_over, WAIT, OLDER_THAN_RECORD),
    ROW(alone_since_the_other_left, START, START_UNSEEN),
    ROW(older_copy_and_a_quorum, REMOVE, OLDER_THAN_CLUSTER),
    ROW(copy_answers, REFUSE, COPY_LIVES),
    ROW(copy_answers_permit, REFUSE, COPY_LIVES),
    ROW(copy_connected, WAIT, COPY_CONNECTED_WAIT),
    ROW(copy_connected_long, START, START_LISTED), /* a gauge alone refuses nobody */
    ROW(copy_heard, REFUSE, COPY_CONNECTED),
    ROW(copy_heard_permit, REFUSE, COPY_CONNECTED),
    ROW(url_changed, START, START_LISTED), /* its sidecar corrects the entry */
    ROW(entry_elsewhere, REFUSE, ENTRY_ELSEWHERE),
    ROW(url_changed_learner, REMOVE, LEARNER_URLS_CHANGED),
    ROW(url_of_another, START, START_LISTED), /* that one is shown to live elsewhere */
    ROW(url_of_one_on_our_host, REFUSE, URL_HELD_BY_OTHER),
    ROW(url_of_one_that_is_silent, REFUSE, URL_HELD_BY_OTHER),
    ROW(volumes_swapped, START, START_LISTED),
    ROW(volumes_swapped_silent, REFUSE, ENTRY_ELSEWHERE),
    ROW(url_one_of_two, START, START_LISTED),
    ROW(url_one_of_two_learner, START, START_LISTED),
    ROW(removed, MARK_LEFT, MARK_LEFT),
    ROW(newer_than_all, WAIT, CLUSTER_IS_OLDER),
    ROW(newer_than_all_permit, ARCHIVE, ARCHIVE_BY_PERMIT),
    ROW(removed_by_the_past, WAIT, CLUSTER_IS_OLDER),
    ROW(removed_by_the_past_permit, ARCHIVE, ARCHIVE_BY_PERMIT),
    ROW(removed_later, MARK_LEFT, MARK_LEFT),
    ROW(removed_marked, ARCHIVE, ARCHIVE_STALE),
    ROW(removed_never, HOLD_REMOVED, REJOIN_NEVER),
    ROW(removed_refuse, REFUSE, STALE_REFUSED),
    ROW(removed_refuse_permit, ARCHIVE, ARCHIVE_STALE),
    ROW(removed_space_for_the_leaders, ARCHIVE, ARCHIVE_STALE),
    ROW(removed_no_space, REFUSE, NO_SPACE_TO_ARCHIVE),
    ROW(removed_drop, DROP, DROP_BY_PERMIT),
    ROW(torn, REFUSE, DATA_TORN),
    ROW(torn_archive, ARCHIVE, ARCHIVE_UNREADABLE),
    ROW(torn_permit, ARCHIVE, ARCHIVE_UNREADABLE),
    ROW(torn_dead, ARCHIVE, ARCHIVE_STALE), /* the power failed while it was moved aside */
    ROW(torn_dead_unreachable, WAIT, DEAD_DATA_WAITS),
    ROW(torn_marked_and_listed, REFUSE, DATA_TORN),
    ROW(unreadable, REFUSE, DATA_UNREADABLE),
    ROW(unreadable_archive, REFUSE, DATA_UNREADABLE),
    ROW(unreadable_permit, ARCHIVE, ARCHIVE_UNREADABLE),
    ROW(remains, ARCHIVE, ARCHIVE_REMAINS),
    ROW(remains_own_join, DELETE_REMAINS, DELETE_OWN_REMAINS),
    ROW(remains_of_another_join, ARCHIVE, ARCHIVE_REMAINS),
    ROW(remains_started, ARCHIVE, ARCHIVE_REMAINS),
    ROW(remains_nonce, DELETE_REMAINS, DELETE_OWN_REMAINS),
    ROW(remains_without_nonce, WAIT, REMAINS_WAIT),
    ROW(remains_with_keys, WAIT, REMAINS_WAIT),
    ROW(remains_unread, WAIT, REMAINS_WAIT),
    ROW(remains_used_nonce, WAIT, REMAINS_WAIT),
    ROW(remains_no_quorum, WAIT, REMAINS_WAIT),
    ROW(fresh, ADD, ADD_LEARNER),
    ROW(fresh_bad_notes, WAIT, NOTES_UNREADABLE),
    ROW(fresh_after_removal, WAIT, REMOVAL_SPACING),
    ROW(fresh_blocked, WAIT, LEARNER_BEFORE_US),
    ROW(fresh_blocker_gone, ADD, ADD_LEARNER),
    ROW(fresh_second_learner, ADD, ADD_LEARNER),
    ROW(fresh_record_unreadable, WAIT, RECORD_UNREAD), /* it may say that this set moved away */
    ROW(fresh_record_long_unreadable, ADD, ADD_LEARNER),
    ROW(told_to_join_record_unreadable, ADD, ADD_LEARNER),
    ROW(own_unstarted, START_JOINING, START_JOINING),
    ROW(own_unstarted_url_moved, REMOVE, REPLACE_UNSTARTED),
    ROW(own_unstarted_answers, REFUSE, LIVE_TWIN),
    ROW(others_unstarted, REMOVE, REPLACE_UNSTARTED),
    ROW(twin, REFUSE, LIVE_TWIN),
    ROW(twin_permit, REFUSE, LIVE_TWIN),
    ROW(lost, REMOVE, REPLACE_LOST),
    ROW(lost_elsewhere, WAIT, LOST_ELSEWHERE_WAIT),
    ROW(lost_elsewhere_long, REMOVE, REPLACE_LOST),
    ROW(lost_elsewhere_unclear, WAIT, LOST_UNPROVEN_WAIT), /* it is looked at again, for 10 s more */
    ROW(lost_elsewhere_pod, REMOVE, REPLACE_LOST),
    ROW(lost_elsewhere_permit, REMOVE, REPLACE_LOST),
    ROW(lost_by_anothers_record, WAIT, RECORD_OF_ANOTHER),
    ROW(lost_and_only_remembered, REMOVE, REPLACE_LOST),
    ROW(led_by_the_record, WAIT, RECORD_OF_ANOTHER),
    ROW(removed_a_moment_ago, ADD, ADD_LEARNER),
    ROW(given_and_down, ADD, ADD_LEARNER),
    ROW(led_in_kubernetes, ADD, ADD_LEARNER),
    ROW(led_by_another_sets_record, WAIT, RECORD_OF_ANOTHER),
    ROW(led_by_our_sets_record, ADD, ADD_LEARNER),
    ROW(lost_no_record, WAIT, LOST_UNPROVEN_WAIT),
    ROW(lost_no_gauge, WAIT, LOST_UNPROVEN_WAIT),
    ROW(lost_no_gauge_long, REFUSE, LOST_UNPROVEN),
    ROW(lost_connected_long, REFUSE, LOST_UNPROVEN),
    ROW(lost_permit, REMOVE, REPLACE_LOST),
    ROW(lost_permit_connected, REFUSE, LOST_UNPROVEN),
    ROW(lost_refuse, REFUSE, LOST_REFUSED),
    ROW(lost_record_unreadable, WAIT, LOST_UNPROVEN_WAIT),
    ROW(two_by_url, REFUSE, TWO_ENTRIES),
    ROW(url_and_record_differ, REFUSE, TWO_ENTRIES),
    ROW(url_and_name_of_who_lives, WAIT, LOST_UNPROVEN_WAIT),
    ROW(no_quorum, WAIT, NO_QUORUM_WAIT),
    ROW(no_quorum_lost, WAIT, QUORUM_LOST),
    ROW(no_quorum_record_names_some, WAIT, NO_QUORUM_WAIT),
    ROW(no_quorum_one_is_empty, WAIT, NO_QUORUM_WAIT),
    ROW(no_quorum_by_a_list, WAIT, NO_QUORUM_WAIT),
    ROW(no_quorum_beside_a_learner, WAIT, QUORUM_LOST),
    ROW(no_quorum_refused, WAIT, SOMETHING_ANSWERS),
    ROW(no_quorum_unknown, WAIT, ENDPOINTS_UNKNOWN),
    ROW(moved, REFUSE, MOVED_AWAY),
    ROW(moved_forget, FORGET, FORGET),
    ROW(moved_untold, REFUSE, MOVED_AWAY),
    ROW(moved_untold_told_to_join, ADD, ADD_LEARNER),
    ROW(moved_untold_but_for_one, ADD, ADD_LEARNER),
    ROW(moved_untold_names_nobody, ADD, ADD_LEARNER),
    ROW(forgotten_lives, REFUSE, FORGOTTEN_ANSWERS),
    ROW(moved_alone, REFUSE, MOVED_AWAY),
    ROW(moved_back_by_setting, ADD, ADD_LEARNER),
    ROW(moved_back_with_its_volume, ADD, ADD_LEARNER),
    ROW(moved_and_added, START_JOINING, START_JOINING),
};

static void removals_name_a_member(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        rows[i].bend(bench);
        decision = join_decide(&bench->facts);
        if (decision.action == JOIN_REMOVE || decision.action == JOIN_START_JOINING)
            assert_true(decision.target.value == BENCH_OURS);
        free(bench);
    }
}

/* A refusal that a permit lets pass says which, by kind and name. */
static void refusals_name_their_permit(void **state)
{
    static const struct {
        void (*bend)(struct bench *);
        enum permit_kind kind;
        uint64_t id;
        const char *name;
    } cases[] = {
        {foreign_slot, PERMIT_START, BENCH_OURS, ""},    {foreign_slot_empty, PERMIT_ARCHIVE, 0, "pod-0"},
        {removed_no_space, PERMIT_DROP, BENCH_OURS, ""}, {unreadable, PERMIT_ARCHIVE, 0, "pod-0"},
        {moved, PERMIT_FORGET, BENCH_CLUSTER, ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bench *bench = bench_new();
        struct join_decision decision;
        cases[i].bend(bench);
        decision = join_decide(&bench->facts);
        assert_int_equal(decision.would_help.kind, cases[i].kind);
        assert_true(decision.would_help.id == cases[i].id);
        assert_string_equal(decision.would_help.name, cases[i].name);
        free(bench);
    }
}

/* What was done upon a permit names it, so that it is taken out: it is for once. */
static void used_permits_are_named(void **state)
{
    static const struct {
        void (*bend)(struct bench *);
        enum permit_kind kind;
    } cases[] = {
        {removed_refuse_permit, PERMIT_ARCHIVE}, {removed_drop, PERMIT_DROP},          {torn_permit, PERMIT_ARCHIVE},
        {unreadable_permit, PERMIT_ARCHIVE},     {foreign_start_permit, PERMIT_START}, {removed_marked, PERMIT_UNKNOWN},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bench *bench = bench_new();
        cases[i].bend(bench);
        assert_int_equal(join_decide(&bench->facts).used_permit.kind, cases[i].kind);
        free(bench);
    }
}

/* A person reads it beside the refusal. */
static void two_clusters_name_the_data_between_them(void **state)
{
    struct bench *bench = bench_new();
    struct join_decision decision;

    (void)state;
    stray_forgotten(bench);
    decision = join_decide(&bench->facts);
    assert_int_equal(decision.target.value, BENCH_OURS);
    assert_int_equal(decision.cluster.value, BENCH_CLUSTER);
    free(bench);
}

/* With a WAL the entry is the one that it names, whoever has our URL. */
static void our_entry_is_the_wals(void **state)
{
    struct bench *bench = bench_new();
    struct member *named;

    (void)state;
    data(bench);
    assert_int_equal(our_entry_find(&bench->facts).state, OUR_ENTRY_STARTED);
    named = bench_member(bench, 0xb0, 7);
    bench->facts.wal.member.value = 0xb0;
    assert_ptr_equal(our_entry_find(&bench->facts).member, named);
    bench->facts.wal.member.value = 0xb1;
    assert_int_equal(our_entry_find(&bench->facts).state, OUR_ENTRY_ABSENT);
    bench->view.live = LIVE_NO_QUORUM;
    assert_int_equal(our_entry_find(&bench->facts).state, OUR_ENTRY_UNKNOWN);
    free(bench);
}

/* Each action has a name of its own, and those that change nothing are these. */
static void actions_are_told_apart(void **state)
{
    static const char *const names[] = {
        "unknown",       "wait",      "refuse",  "keep",         "hold-removed",     "start",
        "start-joining", "mark-left", "archive", "drop",         "delete-remains",   "add",
        "remove",        "found",     "forget",  "confirm-stop", "withdraw-restore", "begin-restore"};

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        enum join_action action = (enum join_action)i;
        bool changes_nothing = action <= JOIN_START_JOINING;
        assert_string_equal(join_action_name(action), names[i]);
        assert_int_equal(join_action_mutates(action), !changes_nothing);
    }
    assert_string_equal(join_action_name((enum join_action)(JOIN_BEGIN_RESTORE + 1)), "unknown");
    assert_false(join_action_mutates((enum join_action)(JOIN_BEGIN_RESTORE + 1)));
}

int main(void)
{
    static struct CMUnitTest tests[sizeof rows / sizeof rows[0] + 6];
    size_t count = 0;

    for (; count < sizeof rows / sizeof rows[0]; count++)
        tests[count] =
            (struct CMUnitTest){rows[count].name, each_row_decides, NULL, NULL, (void *)(uintptr_t)&rows[count]};
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(removals_name_a_member);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(refusals_name_their_permit);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(used_permits_are_named);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(two_clusters_name_the_data_between_them);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(our_entry_is_the_wals);
    tests[count++] = (struct CMUnitTest)cmocka_unit_test(actions_are_told_apart);
    return cmocka_run_group_tests_name("join_decision", tests, NULL, NULL);
}
