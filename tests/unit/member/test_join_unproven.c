/* Row G7 of the join table: a cluster responds at our own headless Service. */
#include "join_cases.h"

/* The members have the names of our pods, as those of any namespace may. */
static void new_release(struct bench *b)
{
    b->facts.has_api = true;
    b->facts.set.answer = API_FOUND;
    bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://pod-0.peers.west.svc.cluster.local:2380");
    for (size_t i = 0; i < b->view.endpoint_count; i++)
        b->view.endpoints[i].is_from_own_service = true;
}
static void member_at(struct bench *b, const char *url)
{
    new_release(b), bench_set(b->view.list.members[2].peer_urls.url[0], URL_BYTES, url);
}
static void our_service(struct bench *b) { member_at(b, "http://pod-3.peers.west:2380"); }
static void other_namespace(struct bench *b) { member_at(b, "http://pod-3.peers.east.svc.cluster.local:2380"); }
static void other_service(struct bench *b) { member_at(b, "http://pod-3.store.west.svc.cluster.local:2380"); }
static void no_namespace(struct bench *b)
{
    member_at(b, "http://pod-3.peers:2380");
    bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://pod-0.peers:2380");
}
static void adoption(struct bench *b) { new_release(b), b->facts.set.ready = 1; }
static void adoption_with_other_names(struct bench *b)
{
    adoption(b);
    for (size_t i = 0; i < b->view.list.count; i++)
        bench_set(b->view.list.members[i].name, NAME_BYTES, "default");
}
static void ready_pod_and_other_namespace(struct bench *b)
{
    adoption_with_other_names(b);
    other_namespace(b);
    bench_set(b->view.list.members[2].name, NAME_BYTES, "pod-3");
}
static void api_is_down(struct bench *b) { new_release(b), b->facts.set.answer = API_UNKNOWN; }
static void no_api(struct bench *b) { api_is_down(b), b->facts.has_api = false; }
static void is_expected(struct bench *b) { new_release(b), b->facts.settings.expected_cluster = b->view.cluster; }
static void is_recorded(struct bench *b) { new_release(b), bench_recorded(b); }
static void is_on_volume(struct bench *b) { new_release(b), b->facts.volume.cluster = b->view.cluster; }
static void is_configured(struct bench *b) { new_release(b), b->view.endpoints[2].is_from_own_service = false; }
static void source_is_down(struct bench *b) { is_configured(b), b->view.endpoints[2].cluster.value = 0; }
static void database_without_wal(struct bench *b) { new_release(b), b->facts.wal.state = WAL_REMAINS; }

static const struct join_case cases[] = {
    CASE(new_release, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(other_namespace, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(other_service, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(no_namespace, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(adoption_with_other_names, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(ready_pod_and_other_namespace, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(api_is_down, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(source_is_down, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(database_without_wal, WAIT, CLUSTER_UNPROVEN, 0, 0xc1, ""),
    CASE(our_service, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(adoption, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(no_api, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(is_expected, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(is_recorded, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(is_on_volume, ADD, ADD_LEARNER, 0, 0xc1, ""),
    CASE(is_configured, ADD, ADD_LEARNER, 0, 0xc1, ""),
};

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0] };
    struct CMUnitTest tests[CASES];

    join_cases_to_tests(cases, CASES, tests);
    return cmocka_run_group_tests_name("join_data", tests, NULL, NULL);
}
