/* Finding the PersistentVolumeClaims that are older than this pod's. A real TLS server acts as the Kubernetes API. */
#include <stdio.h>
#include <string.h>

#include "kube_bench.h"
#include "usher/client/kube/kube_objects.h"

#define CLAIM(created, phase)                                                                                          \
    SAY(200, "{\"kind\":\"PersistentVolumeClaim\",\"metadata\":{\"creationTimestamp\":\"2026-11-25T" created           \
             "Z\"},\"status\":{\"phase\":\"" phase "\"}}")
#define MISSING(name) SAY(404, STATUS_OF("NotFound", "persistentvolumeclaims", name))

static struct older_volumes older;

static bool find_older_than(const char *claim)
{
    const struct stateful_set_facts set = {.answer = API_FOUND, .name = "etcd", .replicas = 3};
    struct usher_error err;

    older.count = 99;
    return kube_older_volumes(&client, claim, "etcd-0", &set, deadline_in_ms(LONG_MS), &older, &err);
}

static void a_new_stateful_set_has_no_older_claim(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("09:00:00", "Bound"), MISSING("data-etcd-2"));
    assert_true(find_older_than("data-etcd-0") && older.count == 0);
    assert_non_null(strstr(tls.requests[1], "/api/v1/namespaces/ns/persistentvolumeclaims/data-etcd-1 "));
    end();
}

static void only_a_bound_older_claim_counts(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("08:59:59", "Pending"), CLAIM("08:59:59", "Bound"));
    assert_true(find_older_than("data-etcd-0") && older.count == 1 && older.ordinals[0] == 2);
    end();
}

static void a_partial_result_is_a_failure(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("08:00:00", "Bound"), SAY(500, "{}"));
    assert_true(!find_older_than("data-etcd-0") && older.count == 99);
    end();
}

static void an_invalid_timestamp_is_a_failure(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("??", "Bound"), CLAIM("09:00:00", "Bound"));
    assert_false(find_older_than("data-etcd-0"));
    end();
}

/* Roles from older releases lack this permission. Their pods behave as before. */
static void a_missing_permission_skips_the_check(void **state)
{
    BEGIN(SAY(403, STATUS_OF("Forbidden", "persistentvolumeclaims", "data-etcd-0")));
    assert_true(find_older_than("data-etcd-0") && older.count == 0);
    end();
}

static void a_claim_not_from_a_template_is_not_compared(void **state)
{
    BEGIN(SAY(500, "{}"));
    assert_true(find_older_than("") && older.count == 0);
    assert_true(find_older_than("one-for-all") && older.count == 0);
    assert_true(find_older_than("etcd-0") && older.count == 0);
    assert_int_equal(requests(), 0);
    end();
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, kube_bench_set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(a_new_stateful_set_has_no_older_claim), TEST(only_a_bound_older_claim_counts),
        TEST(a_partial_result_is_a_failure),         TEST(an_invalid_timestamp_is_a_failure),
        TEST(a_missing_permission_skips_the_check),  TEST(a_claim_not_from_a_template_is_not_compared),
    };
    return cmocka_run_group_tests_name("kube_claims", tests, NULL, NULL);
}
