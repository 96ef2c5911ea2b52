/* The safety conditions that turn one pod's observations into facts for a decision. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "member/join/rules/bootstrap_peers.h"
#include "member/join/rules/local_verdict.h"
#include "usher/member/restore/rules/restore_objection.h"
#include "usher/member/tasks/rules/health_verdict.h"

static void a_trace_forbids_a_bootstrap(void **state)
{
    static const struct {
        const char *name;
        struct volume_history history;
        enum record_state record;
        bool has_trace, was_emptied;
    } rows[] = {
        {"a new volume", {.has_archive = TRI_NO}, RECORD_EMPTY, false, false},
        {"it joined", {.joined = {1}}, RECORD_EMPTY, true, false},
        {"it left", {.left = {1}}, RECORD_EMPTY, true, false},
        {"it remembers endpoints", {.endpoint_count = 1}, RECORD_EMPTY, true, false},
        {"it archived its data", {.has_archive = TRI_YES}, RECORD_EMPTY, true, true},
        {"it has been a member since", {.has_archive = TRI_YES, .was_registered = true}, RECORD_EMPTY, true, false},
        {"its cluster was abandoned", {.cluster = {7}, .joined = {1}}, RECORD_EMPTY, false, false},
        {"another cluster was abandoned", {.cluster = {8}, .joined = {1}}, RECORD_EMPTY, true, false},
        {"an unreadable record abandons nothing", {.cluster = {7}, .joined = {1}}, RECORD_UNREADABLE, true, false},
    };
    static struct set_record record = {.forgotten_count = 1, .forgotten = {{7}}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        record.state = rows[i].record;
        if (volume_has_trace(&rows[i].history, &record) != rows[i].has_trace ||
            volume_was_emptied(&rows[i].history) != rows[i].was_emptied)
            fail_msg("%s", rows[i].name);
    }
}

static void a_volume_belongs_to_its_slot(void **state)
{
    static const struct {
        const char *name;
        struct volume_owner owner;
        enum tri is_of_other;
    } rows[] = {
        {"no owner yet", {"", "a", "", "n", true, TRI_UNKNOWN}, TRI_NO},
        {"the same pod", {"a", "a", "n", "n", true, TRI_UNKNOWN}, TRI_NO},
        {"our namespace is not set", {"a", "a", "n", "", true, TRI_UNKNOWN}, TRI_NO},
        {"another namespace", {"a", "a", "m", "n", true, TRI_UNKNOWN}, TRI_YES},
        {"another pod", {"b", "a", "n", "n", true, TRI_YES}, TRI_YES},
        {"another name needs a lookup", {"b", "a", "", "", false, TRI_UNKNOWN}, TRI_UNKNOWN},
        {"a renamed machine", {"b", "a", "", "", false, TRI_YES}, TRI_NO},
        {"another machine", {"b", "a", "", "", false, TRI_NO}, TRI_YES},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (volume_is_of_other_slot(&rows[i].owner) != rows[i].is_of_other)
            fail_msg("%s", rows[i].name);
    }
}

static void the_lock_or_the_port_shows_a_running_etcd(void **state)
{
    static const struct {
        const char *name;
        enum tri lock, port;
        enum wal_state wal;
        enum tri runs;
    } rows[] = {
        {"locked", TRI_YES, TRI_UNKNOWN, WAL_IDS, TRI_YES},
        {"the port accepts", TRI_NO, TRI_YES, WAL_IDS, TRI_YES},
        {"the port refuses", TRI_UNKNOWN, TRI_NO, WAL_UNREADABLE, TRI_NO},
        {"unlocked data", TRI_NO, TRI_UNKNOWN, WAL_IDS, TRI_NO},
        {"no data to lock", TRI_NO, TRI_UNKNOWN, WAL_NONE, TRI_UNKNOWN},
        {"nothing is known", TRI_UNKNOWN, TRI_UNKNOWN, WAL_IDS, TRI_UNKNOWN},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (local_etcd_runs(rows[i].lock, rows[i].port, rows[i].wal) != rows[i].runs)
            fail_msg("%s", rows[i].name);
    }
}

static void agents_stand_in_only_for_ports_without_etcd(void **state)
{
    static const struct {
        const char *name;
        enum wal_state wal;
        enum live_cluster live;
        uint64_t cluster;
        bool is_unclear;
    } rows[] = {
        {"a port mapping", WAL_NONE, LIVE_NO_QUORUM, 0, true},
        {"an etcd responds", WAL_NONE, LIVE_NO_QUORUM, 1, false},
        {"we have data", WAL_IDS, LIVE_NO_QUORUM, 0, false},
        {"not polled", WAL_NONE, LIVE_UNKNOWN, 0, false},
    };
    static struct cluster_view view = {.endpoint_count = 1};
    static struct join_facts facts = {.view = &view};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        facts.wal.state = rows[i].wal;
        view.live = rows[i].live;
        view.endpoints[0].cluster.value = rows[i].cluster;
        if (bootstrap_peers_ports_are_unclear(&facts) != rows[i].is_unclear)
            fail_msg("%s", rows[i].name);
    }
}

static void only_etcdutl_raises_the_revision(void **state)
{
    static const struct {
        const char *name;
        uint64_t bump;
        enum restore_tool tool;
        const char *version;
        bool raises;
    } rows[] = {
        {"etcdutl", 1, RESTORE_TOOL_ETCDUTL, "3.6.0", true},
        {"an unknown tool is held to it", 1, RESTORE_TOOL_UNKNOWN, "3.6.0", true},
        {"not asked to", 0, RESTORE_TOOL_ETCDUTL, "3.6.0", false},
        {"etcdctl", 1, RESTORE_TOOL_ETCDCTL, "3.6.0", false},
        {"too old", 1, RESTORE_TOOL_ETCDUTL, "3.5.0", false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (restore_raises_revision(rows[i].bump, rows[i].tool, rows[i].version) != rows[i].raises)
            fail_msg("%s", rows[i].name);
    }
}

static void a_restore_needs_proof_that_a_pod_is_gone(void **state)
{
    static const struct {
        const char *name;
        enum api_answer pod, set;
        int64_t replicas;
        bool is_deleted, is_scaled_away, may_run;
    } rows[] = {
        {"scaled down", API_NOT_FOUND, API_FOUND, 2, false, true, false},
        {"to be recreated", API_NOT_FOUND, API_FOUND, 3, false, false, false},
        {"paused", API_NOT_FOUND, API_FOUND, 0, false, false, false},
        {"the StatefulSet is unknown", API_NOT_FOUND, API_UNKNOWN, 2, false, false, false},
        {"terminating", API_FOUND, API_FOUND, 2, true, false, true},
        {"present", API_FOUND, API_FOUND, 2, false, false, false},
        {"the pod is unknown", API_UNKNOWN, API_FOUND, 2, false, false, true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct pod_facts pod = {.answer = rows[i].pod, .is_deleted = rows[i].is_deleted};
        const struct stateful_set_facts set = {.answer = rows[i].set, .replicas = rows[i].replicas};
        if (restore_slot_is_scaled_away("etcd-2", &pod, &set) != rows[i].is_scaled_away ||
            restore_pod_may_run(&pod) != rows[i].may_run)
            fail_msg("%s", rows[i].name);
    }
}

static void a_serving_member_may_be_kept_unready(void **state)
{
    static const struct {
        const char *name;
        struct hold_facts facts;
        enum reason reason;
    } rows[] = {
        {"nothing", {.is_reached = true}, REASON_UNKNOWN},
        {"replaced", {.is_replaced = true, .is_stopping_for_restore = true}, REASON_ARCHIVE_REPLACED},
        {"stopping", {.is_stopping_for_restore = true, .is_reached = true}, REASON_RESTORE_STOPPING},
        {"a peer URL", {.peer_url_problem = REASON_URL_TAKEN, .is_reached = true}, REASON_URL_TAKEN},
        {"alarms", {.may_have_inherited_alarms = true, .is_reached = true}, REASON_ALARMS_INHERITED},
        {"alarms that cannot be read",
         {.may_have_inherited_alarms = true, .access = REASON_ACCESS_LOGIN, .is_reached = true},
         REASON_ACCESS_LOGIN},
        {"rejected from the start", {.access = REASON_ACCESS_LOGIN}, REASON_ACCESS_LOGIN},
        {"rejected later", {.access = REASON_ACCESS_LOGIN, .is_reached = true}, REASON_UNKNOWN},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (health_held_for(&rows[i].facts) != rows[i].reason)
            fail_msg("%s", rows[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_trace_forbids_a_bootstrap),
        cmocka_unit_test(a_volume_belongs_to_its_slot),
        cmocka_unit_test(the_lock_or_the_port_shows_a_running_etcd),
        cmocka_unit_test(agents_stand_in_only_for_ports_without_etcd),
        cmocka_unit_test(only_etcdutl_raises_the_revision),
        cmocka_unit_test(a_restore_needs_proof_that_a_pod_is_gone),
        cmocka_unit_test(a_serving_member_may_be_kept_unready),
    };

    return cmocka_run_group_tests_name("local_verdict", tests, NULL, NULL);
}
