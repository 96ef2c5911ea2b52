/* Tests the parsers with responses of a real Kubernetes API server (kube/, recorded by record_kube.py). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "usher/client/kube/kube_objects.h"
#include "usher/client/kube/kube_record.h"
#include "usher/member/tasks/rules/leave_decision.h"

#define DATA_DIR "/var/lib/etcd"

struct recorded {
    json_t *root, *body;
    const char *path;
    long status;
};

static struct recorded load(const char *name)
{
    struct recorded recorded = {0};
    char path[512];

    snprintf(path, sizeof path, "%s/kube/%s.json", USHER_WIRE_DIR, name);
    recorded.root = json_load_file(path, 0, NULL);
    if (recorded.root == NULL)
        fail_msg("%s is missing: tests/wire/record_kube.py makes it", path);
    recorded.path = json_string_value(json_object_get(recorded.root, "path"));
    recorded.status = (long)json_integer_value(json_object_get(recorded.root, "status"));
    recorded.body = json_loads(json_string_value(json_object_get(recorded.root, "body")), JSON_REJECT_DUPLICATES, NULL);
    assert_non_null(recorded.body);
    return recorded;
}

static void done(struct recorded *recorded)
{
    json_decref(recorded->body);
    json_decref(recorded->root);
}

static struct pod_facts pod(const char *name)
{
    struct recorded recorded = load(name);
    struct pod_facts facts;

    kube_pod_from_json(recorded.body, DATA_DIR, "", &facts);
    done(&recorded);
    return facts;
}

static struct stateful_set_facts set(const char *name)
{
    struct recorded recorded = load(name);
    struct stateful_set_facts facts;

    kube_stateful_set_from_json(recorded.body, &facts);
    done(&recorded);
    return facts;
}

static void pods_are_parsed(void **state)
{
    struct pod_facts facts = pod("pod"), terminating = pod("pod-terminating"), orphan = pod("pod-orphaned");

    (void)state;
    assert_true(facts.answer == API_FOUND && !facts.is_deleted && facts.deletion_grace_ms == -1);
    assert_string_equal(facts.set_name, "etcd");
    assert_string_equal(facts.set_uid, set("statefulset").uid);
    assert_int_equal(facts.ordinal, 1);
    assert_int_equal(facts.data_volume, VOLUME_PERSISTENT);
    assert_int_equal(facts.wal_volume, VOLUME_PERSISTENT);
    assert_true(terminating.answer == API_FOUND && terminating.is_deleted);
    assert_string_equal(terminating.uid, facts.uid);
    assert_int_equal(terminating.deletion_grace_ms, 30000);
    assert_true(orphan.answer == API_FOUND && !orphan.is_deleted);
    assert_string_equal(orphan.set_uid, "");
}

static void stateful_sets_are_parsed(void **state)
{
    struct stateful_set_facts facts = set("statefulset"), scaled = set("statefulset-scaled"),
                              deleted = set("statefulset-deleted");

    (void)state;
    assert_true(facts.answer == API_FOUND && !facts.is_deleted && facts.replicas == 2 && facts.created == 2 &&
                facts.start == 0);
    assert_true(scaled.answer == API_FOUND && scaled.replicas == 1 && scaled.created == 2);
    assert_true(deleted.answer == API_FOUND && deleted.is_deleted);
}

static void leave_proof_follows_from_pod_and_stateful_set(void **state)
{
    struct pod_facts facts = pod("pod"), terminating = pod("pod-terminating"), orphan = pod("pod-orphaned");
    struct stateful_set_facts before = set("statefulset"), scaled = set("statefulset-scaled"),
                              deleted = set("statefulset-deleted");

    (void)state;
    assert_int_equal(leave_prove(&facts, &scaled, facts.uid), PROOF_NONE);
    assert_int_equal(leave_prove(&terminating, &before, facts.uid), PROOF_NONE);
    assert_int_equal(leave_prove(&terminating, &scaled, facts.uid), PROOF_WILL_NOT_RETURN);
    assert_int_equal(leave_prove(&terminating, &scaled, orphan.uid), PROOF_UNKNOWN);
    assert_int_equal(leave_prove(&terminating, &deleted, facts.uid), PROOF_PAUSED);
    orphan.is_deleted = true;
    assert_int_equal(leave_prove(&orphan, &scaled, orphan.uid), PROOF_UNKNOWN);
}

static bool record(const char *name, struct set_record *out)
{
    struct recorded recorded = load(name);
    struct usher_error err = {0};
    bool is_read = kube_record_from_json(recorded.body, out, &err);

    done(&recorded);
    return is_read;
}

static void set_records_are_parsed(void **state)
{
    struct set_record out, written;

    (void)state;
    assert_true(record("configmap-empty", &out) && out.state == RECORD_EMPTY);
    assert_true(record("configmap", &out) && out.state == RECORD_CLUSTER && out.slot_count == 2 &&
                out.endpoint_count == 2);
    assert_true(member_id_is_known(set_record_slot(&out, "etcd-1")));
    assert_true(record("configmap-written", &written) && written.state == RECORD_CLUSTER);
    assert_string_not_equal(out.version, written.version);
}

/* No other response is parsed as a pod, a StatefulSet or a set record. */
static void other_responses_are_rejected(void **state)
{
    static const char *const names[] = {
        "configmap-missing", "configmap-conflict", "pod-missing", "pod-gone",     "pods",  "statefulset-missing",
        "no-such-resource",  "no-such-namespace",  "forbidden",   "unauthorized", "event", "event-exists",
        "event-elsewhere"};

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct set_record out;
        if (pod(names[i]).answer != API_UNKNOWN || set(names[i]).answer != API_UNKNOWN || record(names[i], &out))
            fail_msg("%s", names[i]);
    }
}

static void only_404_for_the_object_means_missing(void **state)
{
    static const struct {
        const char *name;
        long status;
        bool is_missing;
    } rows[] = {
        {"pod-missing", 404, true},         {"pod-gone", 404, true},
        {"configmap-missing", 404, true},   {"statefulset-missing", 404, true},
        {"no-such-namespace", 404, true},   {"no-such-resource", 404, false},
        {"forbidden", 403, false},          {"unauthorized", 401, false},
        {"configmap-conflict", 409, false}, {"pod", 200, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct recorded recorded = load(rows[i].name);
        assert_int_equal(recorded.status, rows[i].status);
        if (kube_status_is_not_found(recorded.body, recorded.path) != rows[i].is_missing)
            fail_msg("%s", rows[i].name);
        done(&recorded);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(pods_are_parsed),
        cmocka_unit_test(stateful_sets_are_parsed),
        cmocka_unit_test(set_records_are_parsed),
        cmocka_unit_test(leave_proof_follows_from_pod_and_stateful_set),
        cmocka_unit_test(other_responses_are_rejected),
        cmocka_unit_test(only_404_for_the_object_means_missing),
    };
    return cmocka_run_group_tests_name("kube_replies", tests, NULL, NULL);
}
