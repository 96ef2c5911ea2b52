/* Whose volume is older than ours? Asked of a real TLS server that answers as the Kubernetes API. */
#include <stdio.h>
#include <string.h>

#include "kube_bench.h"
#include "usher/kube/kube_objects.h"

#define CLAIM(created, phase)                                                                                          \
    SAY(200, "{\"kind\":\"PersistentVolumeClaim\",\"metadata\":{\"creationTimestamp\":\"2026-11-25T" created           \
             "Z\"},\"status\":{\"phase\":\"" phase "\"}}")
#define MISSING(name) SAY(404, STATUS_OF("NotFound", "persistentvolumeclaims", name))

static struct older_volumes elders;

static bool look_from(const char *claim)
{
    const struct stateful_set_facts set = {.answer = API_FOUND, .name = "etcd", .replicas = 3};
    struct usher_error err;

    elders.count = 99;
    return kube_older_volumes(&client, claim, "etcd-0", &set, deadline_in_ms(LONG_MS), &elders, &err);
}

static void in_a_new_set_nobodys_is(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("09:00:00", "Bound"), MISSING("data-etcd-2"));
    assert_true(look_from("data-etcd-0") && elders.count == 0);
    assert_non_null(strstr(tls.requests[1], "/api/v1/namespaces/ns/persistentvolumeclaims/data-etcd-1 "));
    end();
}

static void one_that_was_there_before(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("08:59:59", "Pending"), CLAIM("08:59:59", "Bound"));
    assert_true(look_from("data-etcd-0") && elders.count == 1 && elders.ordinals[0] == 2);
    end();
}

static void half_an_answer_is_none(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("08:00:00", "Bound"), SAY(500, "{}"));
    assert_true(!look_from("data-etcd-0") && elders.count == 99);
    end();
}

static void no_time_is_no_answer(void **state)
{
    BEGIN(CLAIM("09:00:00", "Bound"), CLAIM("??", "Bound"), CLAIM("09:00:00", "Bound"));
    assert_false(look_from("data-etcd-0"));
    end();
}

/* Roles of before do not have this right: they go on as they did. */
static void who_may_not_look_goes_on(void **state)
{
    BEGIN(SAY(403, STATUS_OF("Forbidden", "persistentvolumeclaims", "data-etcd-0")));
    assert_true(look_from("data-etcd-0") && elders.count == 0);
    end();
}

static void a_volume_of_another_kind_has_no_fellows(void **state)
{
    BEGIN(SAY(500, "{}"));
    assert_true(look_from("") && elders.count == 0);
    assert_true(look_from("one-for-all") && elders.count == 0);
    assert_true(look_from("etcd-0") && elders.count == 0);
    assert_int_equal(requests(), 0);
    end();
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, kube_bench_set_up, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(in_a_new_set_nobodys_is), TEST(one_that_was_there_before), TEST(half_an_answer_is_none),
        TEST(no_time_is_no_answer),    TEST(who_may_not_look_goes_on),  TEST(a_volume_of_another_kind_has_no_fellows),
    };
    return cmocka_run_group_tests_name("kube_claims", tests, NULL, NULL);
}
