/* Tests what the Kubernetes API proves about whether a pod will return. Each row states how its facts differ from those
 * of a pod deleted by a scale-down. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/member/tasks/rules/leave_decision.h"

struct fixture {
    struct pod_facts pod;
    struct stateful_set_facts set;
    const char *our_uid;
};

static struct fixture scaled_down(void)
{
    return (struct fixture){
        .pod = {.answer = API_FOUND,
                .uid = "pod-uid",
                .is_deleted = true,
                .set_name = "etcd",
                .set_uid = "set-uid",
                .ordinal = 2,
                .data_volume = VOLUME_PERSISTENT,
                .wal_volume = VOLUME_PERSISTENT},
        .set = {.answer = API_FOUND, .name = "etcd", .uid = "set-uid", .replicas = 2, .created = 3},
        .our_uid = "pod-uid",
    };
}

static void plain(struct fixture *b) { (void)b; }
static void pod_unknown(struct fixture *b) { b->pod.answer = API_UNKNOWN; }
static void pod_not_found(struct fixture *b) { b->pod.answer = API_NOT_FOUND; }
static void another_pod(struct fixture *b) { b->our_uid = "earlier-uid"; }
static void uid_not_known(struct fixture *b) { b->our_uid = "", b->pod.uid[0] = '\0'; }
static void not_deleted(struct fixture *b) { b->pod.is_deleted = false; }
static void set_unknown(struct fixture *b) { b->set.answer = API_UNKNOWN; }
static void set_not_found(struct fixture *b) { b->set.answer = API_NOT_FOUND; }
static void another_set(struct fixture *b) { snprintf(b->set.uid, UID_BYTES, "new-uid"); }
static void another_set_includes_the_pod(struct fixture *b) { another_set(b), b->set.replicas = 3; }
static void orphaned(struct fixture *b) { b->pod.set_uid[0] = b->set.uid[0] = '\0'; }
static void set_is_deleted(struct fixture *b) { b->set.is_deleted = true; }
static void within_replicas(struct fixture *b) { b->pod.ordinal = 1; }
static void first_ordinal(struct fixture *b) { b->pod.ordinal = 0; }
static void below_start(struct fixture *b) { b->set.start = 3, b->set.replicas = 3; }
static void at_start(struct fixture *b) { b->set.start = 2; }
static void last_ordinal_in_range(struct fixture *b) { b->set.start = 1, b->pod.ordinal = 2; }
static void above_the_range(struct fixture *b) { b->set.start = 1, b->pod.ordinal = 3; }
static void no_ordinal(struct fixture *b) { b->pod.ordinal = -1; }
static void scaled_to_zero(struct fixture *b) { b->set.replicas = 0; }
static void replicas_unknown(struct fixture *b) { b->set.replicas = -1; }
static void ephemeral_data(struct fixture *b)
{
    within_replicas(b), b->pod.data_volume = b->pod.wal_volume = VOLUME_EPHEMERAL;
}
static void ephemeral_data_set_unknown(struct fixture *b) { ephemeral_data(b), b->set.answer = API_UNKNOWN; }
static void ephemeral_data_not_deleted(struct fixture *b) { ephemeral_data(b), b->pod.is_deleted = false; }
static void ephemeral_data_persistent_wal(struct fixture *b)
{
    ephemeral_data(b), b->pod.wal_volume = VOLUME_PERSISTENT;
}
static void volume_unknown(struct fixture *b)
{
    within_replicas(b), b->pod.data_volume = b->pod.wal_volume = VOLUME_UNKNOWN;
}

static const struct row {
    const char *name;
    void (*modify)(struct fixture *fixture);
    enum leave_proof proof;
} rows[] = {
#define ROW(modify, proof)                                                                                             \
    {                                                                                                                  \
#modify, modify, proof                                                                                         \
    }
    ROW(plain, PROOF_WILL_NOT_RETURN),
    ROW(pod_unknown, PROOF_UNKNOWN),
    ROW(pod_not_found, PROOF_UNKNOWN),
    ROW(another_pod, PROOF_UNKNOWN),
    ROW(uid_not_known, PROOF_UNKNOWN),
    ROW(not_deleted, PROOF_NONE),
    ROW(set_unknown, PROOF_UNKNOWN),
    ROW(set_not_found, PROOF_PAUSED),
    ROW(another_set, PROOF_PAUSED),
    ROW(another_set_includes_the_pod, PROOF_NONE),
    ROW(orphaned, PROOF_UNKNOWN),
    ROW(set_is_deleted, PROOF_PAUSED),
    ROW(within_replicas, PROOF_NONE),
    ROW(first_ordinal, PROOF_NONE),
    ROW(below_start, PROOF_WILL_NOT_RETURN),
    ROW(at_start, PROOF_NONE),
    ROW(last_ordinal_in_range, PROOF_NONE),
    ROW(above_the_range, PROOF_WILL_NOT_RETURN),
    ROW(no_ordinal, PROOF_UNKNOWN),
    ROW(scaled_to_zero, PROOF_PAUSED),
    ROW(replicas_unknown, PROOF_UNKNOWN),
    ROW(ephemeral_data, PROOF_WILL_NOT_RETURN),
    ROW(ephemeral_data_set_unknown, PROOF_WILL_NOT_RETURN),
    ROW(ephemeral_data_not_deleted, PROOF_NONE),
    ROW(ephemeral_data_persistent_wal, PROOF_NONE),
    ROW(volume_unknown, PROOF_NONE),
};

static void each_row_has_the_expected_proof(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fixture fixture = scaled_down();
        enum leave_proof proof;
        rows[i].modify(&fixture);
        proof = leave_prove(&fixture.pod, &fixture.set, fixture.our_uid);
        if (proof != rows[i].proof)
            fail_msg("%s: %d", rows[i].name, (int)proof);
    }
}

static void empty_facts_prove_nothing(void **state)
{
    const struct pod_facts no_pod = {0};
    const struct stateful_set_facts no_set = {0};

    (void)state;
    assert_int_equal(leave_prove(&no_pod, &no_set, ""), PROOF_UNKNOWN);
    assert_int_equal(leave_pod_is_deleted(&no_pod, ""), TRI_UNKNOWN);
    assert_int_equal(stateful_set_excludes(&no_set, 0), TRI_UNKNOWN);
}

static void ordinals_are_parsed_from_pod_names(void **state)
{
    (void)state;
    assert_int_equal(stateful_set_ordinal("etcd", "etcd-0"), 0);
    assert_int_equal(stateful_set_ordinal("etcd", "etcd-12"), 12);
    assert_int_equal(stateful_set_ordinal("etcd", "etcd-"), -1);
    assert_int_equal(stateful_set_ordinal("etcd", "etcd-x"), -1);
    assert_int_equal(stateful_set_ordinal("etcd", "etcd-01"), -1);
    assert_int_equal(stateful_set_ordinal("etcd", "etcd-1-2"), -1);
    assert_int_equal(stateful_set_ordinal("etcd-1", "etcd-1-2"), 2);
    assert_int_equal(stateful_set_ordinal("etc", "etcd-0"), -1);
    assert_int_equal(stateful_set_ordinal("", "-0"), -1);
    assert_int_equal(stateful_set_ordinal("etcd", "etcd-99999999999999999999"), -1);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_row_has_the_expected_proof),
        cmocka_unit_test(empty_facts_prove_nothing),
        cmocka_unit_test(ordinals_are_parsed_from_pod_names),
    };
    return cmocka_run_group_tests_name("leave_proof", tests, NULL, NULL);
}
