/* A set that does not count from 0 (spec.ordinals.start): which pods are its own, when it is scaled to 0. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/core/sidecar/leave_decision.h"

enum { CLUSTER = 0xc1, THIRD = 0xa3, FOURTH = 0xa4, OUTSIDER = 0xb0 };

static struct cluster_view view;
static struct set_record record;
static struct stateful_set_facts set;
static struct url_list peer_urls;
static struct leave_facts facts;

static void add(uint64_t id, const char *name)
{
    struct member *member = &view.list.members[view.list.count];
    struct endpoint_view *endpoint = &view.endpoints[view.endpoint_count++];

    facts.cluster.health.is_healthy[view.list.count++] = true;
    member->id.value = endpoint->member.value = id;
    member->client_urls.count = member->peer_urls.count = 1;
    snprintf(member->name, NAME_BYTES, "%s", name);
    snprintf(member->peer_urls.url[0], URL_BYTES, "http://%s:2380", name);
    endpoint->cluster.value = CLUSTER;
    endpoint->state = ENDPOINT_SERVING;
}

/* etcd-3 and etcd-4 (start 3) of a move are scaled to 0 beside an outsider that can carry the cluster. */
static int set_up(void **state)
{
    (void)state;
    memset(&view, 0, sizeof view);
    memset(&record, 0, sizeof record);
    memset(&facts, 0, sizeof facts);
    view.live = LIVE_REACHABLE;
    view.cluster.value = record.cluster.value = CLUSTER;
    set = (struct stateful_set_facts){.answer = API_FOUND, .name = "etcd", .uid = "u", .start = 3, .created = 2};
    peer_urls.count = 1;
    snprintf(peer_urls.url[0], URL_BYTES, "http://etcd-3.old:2380");
    facts = (struct leave_facts){.policy = LEAVE_PROVEN,
                                 .asked = LEAVE_ASKED_HTTP,
                                 .proof = PROOF_PAUSED,
                                 .pod_is_deleted = TRI_YES,
                                 .client_port_accepts = TRI_YES,
                                 .cluster.set = &set,
                                 .ordinal = 3,
                                 .cluster.peer_urls = &peer_urls,
                                 .cluster.view = &view,
                                 .cluster.record = &record,
                                 .cluster.cluster = {CLUSTER},
                                 .cluster.ours = {THIRD},
                                 .cluster.leader = {OUTSIDER}};
    add(THIRD, "etcd-3.old");
    add(OUTSIDER, "east-0.new");
    record.slot_count = 1;
    record.slots[0] = (struct record_slot){.name = "etcd-3", .id = {THIRD}};
    return 0;
}

static void a_pod_that_the_record_lacks_may_be_the_outsider(void **state)
{
    (void)state;
    add(FOURTH, "renamed.old"); /* etcd-4's, which has not told the record yet */
    set_record_update_state(&record);
    assert_int_not_equal(leave_decide(&facts).action, LEAVE_REMOVE);
}

static void a_set_whose_pods_are_all_recorded_leaves(void **state)
{
    (void)state;
    record.slots[record.slot_count++] = (struct record_slot){.name = "etcd-4", .id = {FOURTH}};
    set_record_update_state(&record);
    assert_int_equal(leave_decide(&facts).action, LEAVE_REMOVE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_pod_that_the_record_lacks_may_be_the_outsider, set_up),
        cmocka_unit_test_setup(a_set_whose_pods_are_all_recorded_leaves, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
