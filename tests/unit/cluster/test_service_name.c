/* Which names are those of a Kubernetes Service, and which of those is our own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "usher/cluster/service_name.h"

static struct url_span domain_of(const char *name) { return service_name_split(url_split(name).host).cluster_domain; }

static void only_a_full_service_name_has_a_cluster_domain(void **state)
{
    (void)state;
    assert_true(url_span_is(domain_of("peers.west.svc.cluster.local:2379"), "cluster.local"));
    assert_int_equal(domain_of("peers.west.svc:2379").length, 0);
    assert_int_equal(domain_of("etcd-0.peers.west.svc.cluster.local:2379").length, 0);
    assert_int_equal(domain_of("10.0.0.1:2379").length, 0);
    assert_int_equal(domain_of("").length, 0);
}

static void the_source_of_a_migration_is_not_our_service(void **state)
{
    struct join_settings settings = {.slot_name = "etcd-0",
                                     .bootstrap = BOOTSTRAP_NEVER,
                                     .peer_urls = {.count = 1, .url = {"http://etcd-0.peers:2380"}}};

    (void)state;
    assert_true(service_name_is_ours(&settings, "west", "dns:peers:2379", false));
    assert_true(service_name_is_ours(&settings, "west", "dns:etcd-headless.west.svc.cluster.local:2379", false));
    assert_false(service_name_is_ours(&settings, "west", "dns:etcd-headless.east.svc.cluster.local:2379", false));
    assert_false(service_name_is_ours(&settings, "west", "dns:etcd-old.west.svc:2379", true));
    assert_false(service_name_is_ours(&settings, "west", "http://peers:2379", true));
    assert_false(service_name_is_ours(&settings, "", "dns:peers:2379", true));

    settings.bootstrap = BOOTSTRAP_RECORD;
    assert_true(service_name_is_ours(&settings, "west", "dns:any.west.svc:2379", true));
    assert_false(service_name_is_ours(&settings, "west", "dns:any.west.svc:2379", false));
    assert_false(service_name_is_ours(&settings, "west", "dns:etcd.west.example:2379", true));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_full_service_name_has_a_cluster_domain),
                                              cmocka_unit_test(the_source_of_a_migration_is_not_our_service)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
