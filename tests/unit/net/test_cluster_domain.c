#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/net/cluster_domain.h"

static void the_domain_is_found(void **state)
{
    static const struct {
        bool (*find)(const char *text, char out[URL_BYTES]);
        const char *text, *domain;
    } rows[] = {
        {cluster_domain_of_url, "http://etcd-0.etcd.shop.svc.cluster.local:2380", "cluster.local"},
        {cluster_domain_of_url, "dns:etcd.shop.svc.corp.test.:2379", "corp.test"},
        {cluster_domain_of_url, "http://etcd.shop.svc:2380", ""},
        {cluster_domain_of_url, "http://etcd.shop.svc.:2380", ""},
        {cluster_domain_of_url, "http://etcd.shop.svc.clusterset.local:2380", ""},
        {cluster_domain_of_resolver, "# search svc.old\n\nsearch shop.svc.corp svc.corp corp\n", "corp"},
        {cluster_domain_of_resolver, "search corp\n# svc.old", ""},
        {cluster_domain_of_resolver, "options ndots:5", ""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char domain[URL_BYTES] = "";
        assert_int_equal(rows[i].find(rows[i].text, domain), rows[i].domain[0] != '\0');
        assert_string_equal(domain, rows[i].domain);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_domain_is_found)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
