/* Row J16 of the join table: which member bootstraps a cluster, and what prevents it. */
#include "join_cases.h"

static void alone(struct bench *b) { bench_unreachable(b); }
static void alone_timeout(struct bench *b) { alone(b), b->view.endpoints[2].reach = REACH_TIMEOUT; }
static void alone_no_names(struct bench *b) { alone(b), b->view.endpoints[2].reach = REACH_NO_NAME; }
static void api_reports(struct bench *b, enum api_answer answer, int64_t ready)
{
    alone_timeout(b), b->facts.has_api = true, b->facts.set.answer = answer, b->facts.set.ready = ready;
}
static void set_has_no_ready_pod(struct bench *b)
{
    api_reports(b, API_FOUND, 0), bench_set(b->facts.set.name, NAME_BYTES, "pod");
}
static void not_the_first_pod(struct bench *b) { set_has_no_ready_pod(b), b->facts.set.start = 1; }
static void not_the_first_pod_of_another_set(struct bench *b)
{
    not_the_first_pod(b), bench_set(b->facts.set.name, NAME_BYTES, "other");
}
static void set_has_a_ready_pod(struct bench *b) { api_reports(b, API_FOUND, 1); }
/* For example, the only member is restarting. */
static void set_had_a_ready_pod(struct bench *b) { set_has_no_ready_pod(b), b->facts.set_was_ready = true; }
static void set_without_ready_count(struct bench *b) { api_reports(b, API_FOUND, -1); }
static void set_unknown(struct bench *b) { api_reports(b, API_UNKNOWN, 0); }
static void no_set_timeout(struct bench *b) { api_reports(b, API_NOT_FOUND, 0); }
static void no_set(struct bench *b) { no_set_timeout(b), b->view.endpoints[2].reach = REACH_REFUSED; }
static void alone_never(struct bench *b) { alone(b), b->facts.settings.bootstrap = BOOTSTRAP_NEVER; }
static void alone_planned(struct bench *b)
{
    alone_never(b), b->record.state = RECORD_NOT_CONFIGURED, b->facts.has_plan = true,
                    bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1");
}
static void alone_planned_trace(struct bench *b) { alone_planned(b), b->facts.volume.has_trace = true; }
static void alone_planned_recorded(struct bench *b) { alone_planned(b), bench_recorded(b); }
static void alone_planned_otherwise(struct bench *b)
{
    alone_planned(b), b->facts.volume.nonce[0] = '\0';
} /* the plan is to join */
static void alone_trace(struct bench *b) { alone(b), b->facts.volume.has_trace = true; }
static void alone_nonce_used(struct bench *b)
{
    alone(b), bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1"), b->facts.volume.nonce_was_used = true;
}
static void alone_state_unreadable(struct bench *b) { alone(b), b->facts.volume.is_readable = TRI_NO; }
static void alone_record_unreadable(struct bench *b) { alone(b), b->record.state = RECORD_UNREADABLE; }
static void alone_record_null(struct bench *b) { alone(b), b->facts.record = NULL; }
static void alone_recorded(struct bench *b) { alone(b), bench_recorded(b); }
static void alone_misspelt(struct bench *b)
{
    alone_recorded(b), b->record.state = RECORD_EMPTY, b->record.cluster.value = 0;
}
static void alone_misspelt_with_slots_alone(struct bench *b) { alone_misspelt(b), b->record.endpoint_count = 0; }
static void alone_misspelt_with_urls_alone(struct bench *b) { alone_misspelt(b), b->record.slot_count = 0; }
static void alone_with_an_empty_slot(struct bench *b)
{
    alone_misspelt_with_slots_alone(b), b->record.slots[0].id.value = 0, b->record.slots[0].is_empty = true;
}
static void alone_recorded_forget(struct bench *b) { alone_recorded(b), bench_permit(b, "forget=c1"); }
static void alone_recorded_forget_other(struct bench *b) { alone_recorded(b), bench_permit(b, "forget=c2"); }
static void claim(struct bench *b, const char *slot, const char *nonce)
{
    b->record.state = RECORD_CLAIMED;
    bench_set(b->record.claim.slot, NAME_BYTES, slot), bench_set(b->record.claim.nonce, NONCE_BYTES, nonce);
}
static void alone_claimed(struct bench *b)
{
    alone(b), claim(b, "pod-0", "n1"), bench_set(b->facts.volume.nonce, NONCE_BYTES, "n1");
}
static void not_the_first_pod_and_claimed(struct bench *b) { alone_claimed(b), not_the_first_pod(b); }
static void alone_claimed_misspelt(struct bench *b) { alone_misspelt(b), claim(b, "pod-0", "n1"); }
static void alone_claimed_used(struct bench *b) { alone_claimed(b), b->facts.volume.nonce_was_used = true; }
static void alone_claimed_lost(struct bench *b) { alone(b), claim(b, "pod-0", "n1"); }
static void alone_claimed_other(struct bench *b) { alone(b), claim(b, "pod-1", "n1"); }
static void alone_claimed_other_same_nonce(struct bench *b) { alone_claimed(b), claim(b, "pod-1", "n1"); }
static void alone_claimed_forget(struct bench *b) { alone_claimed_other(b), bench_permit(b, "forget=n1"); }
static void not_the_first_machine(struct bench *b)
{
    alone(b), bench_set(b->facts.bootstrap.bootstrapper, URL_BYTES, "http://a:2379");
}
static void an_agent_does_not_respond(struct bench *b)
{
    alone(b), bench_set(b->facts.bootstrap.unresponsive, URL_BYTES, "http://a:2379");
}
static void an_agent_remembers_a_cluster(struct bench *b)
{
    alone(b), b->facts.bootstrap.remembered.value = BENCH_CLUSTER;
}
static void an_older_volume(struct bench *b) { alone(b), b->facts.bootstrap.has_older_volume = true; }
static void alone_expected(struct bench *b) { alone(b), b->facts.settings.expected_cluster.value = BENCH_CLUSTER; }
static void alone_tls(struct bench *b) { alone(b), b->view.endpoints[0].state = ENDPOINT_REFUSES; }
static void alone_unasked(struct bench *b) { alone(b), b->view.endpoints[0].state = ENDPOINT_UNKNOWN; }
static void once(struct bench *b)
{
    alone(b), b->facts.settings.bootstrap = BOOTSTRAP_ONCE, b->facts.settings.has_set_record = false;
    b->record.state = RECORD_NOT_CONFIGURED, bench_set(b->facts.settings.bootstrap_once_name, NAME_BYTES, "pod-0");
}
static void once_namesake(struct bench *b)
{
    once(b), bench_set(b->facts.bootstrap.bootstrapper, URL_BYTES, "http://a:2379");
}
static void once_other(struct bench *b)
{
    once(b), bench_set(b->facts.settings.bootstrap_once_name, NAME_BYTES, "pod-1");
}
static void once_recorded(struct bench *b) { once(b), b->facts.settings.has_set_record = true, bench_recorded(b); }
static void once_record_unreadable(struct bench *b)
{
    once(b), b->facts.settings.has_set_record = true, b->record.state = RECORD_UNREADABLE;
}
static void once_timeout(struct bench *b) { once(b), b->view.endpoints[1].reach = REACH_TIMEOUT; }
static void once_not_tried(struct bench *b) { once(b), b->view.endpoints[1].reach = REACH_UNKNOWN; }
static void once_trace(struct bench *b) { once(b), b->facts.volume.has_trace = true; }
static void last_endpoint_unasked(struct bench *b) { alone(b), b->view.endpoints[2].state = ENDPOINT_UNKNOWN; }
static void first_endpoint_times_out(struct bench *b) { alone(b), b->view.endpoints[0].reach = REACH_TIMEOUT; }
static void not_the_first_without_a_set(struct bench *b) { not_the_first_machine(b), no_set(b); }
static void another_agent_would_bootstrap(struct bench *b)
{
    alone(b), bench_set(b->facts.bootstrap.rival, URL_BYTES, "http://a:2379");
}
static void objections_were_cleared(struct bench *b)
{
    not_the_first_machine(b), an_agent_does_not_respond(b), another_agent_would_bootstrap(b);
    b->facts.bootstrap.bootstrapper[0] = b->facts.bootstrap.unresponsive[0] = b->facts.bootstrap.rival[0] = '\0';
}
static void another_slot_has_data(struct bench *b)
{
    alone_recorded(b), b->record.slots[b->record.slot_count++] = (struct record_slot){.name = "pod-1", .id = {0xa1}};
}
static void claimed_with_a_short_nonce(struct bench *b)
{
    alone(b), claim(b, "pod-0", "1"), bench_set(b->facts.volume.nonce, NONCE_BYTES, "1");
}
static void used_nonce_was_cleared(struct bench *b) { alone_nonce_used(b), b->facts.volume.nonce[0] = '\0'; }
static void permit_names_another_claim(struct bench *b) { alone_claimed_other(b), bench_permit(b, "forget=1"); }
static void init_planned_a_restore(struct bench *b) { alone(b), b->facts.plan_restores = true; }
static void snapshot_is_ready(struct bench *b)
{
    init_planned_a_restore(b), b->facts.settings.restores = true, b->facts.restore = RESTORE_READY;
}
static void planned_with_our_claim(struct bench *b) { alone_planned(b), claim(b, "pod-0", "n1"); }
static void planned_with_another_claim(struct bench *b) { alone_planned(b), claim(b, "pod-0", "n2"); }
static void planned_without_a_record(struct bench *b) { alone_planned(b), b->facts.record = NULL; }
static void once_with_an_empty_record(struct bench *b)
{
    once(b), b->facts.settings.has_set_record = true, b->record.state = RECORD_EMPTY;
}

static const struct join_case cases[] = {
    CASE(alone, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(alone_timeout, WAIT, SILENT_ENDPOINTS, 0, 0, ""),
    CASE(alone_no_names, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(set_has_no_ready_pod, BOOTSTRAP, BOOTSTRAP, 0, 0, ""), /* despite a timeout */
    CASE(set_has_a_ready_pod, WAIT, SET_IS_READY, 0, 0, ""),
    CASE(set_had_a_ready_pod, WAIT, SET_IS_READY, 0, 0, ""),
    CASE(set_without_ready_count, WAIT, SET_NOT_KNOWN, 0, 0, ""),
    CASE(set_unknown, WAIT, SET_NOT_KNOWN, 0, 0, ""),
    CASE(no_set_timeout, WAIT, SILENT_ENDPOINTS, 0, 0, ""),
    CASE(no_set, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(alone_never, WAIT, WAIT_FOR_CLUSTER, 0, 0, ""),
    CASE(alone_planned, KEEP, BOOTSTRAP_PLANNED, 0, 0, ""),
    CASE(alone_planned_trace, WAIT, WAIT_FOR_CLUSTER, 0, 0, ""),
    CASE(alone_planned_recorded, WAIT, RECORD_HAS_CLUSTER, 0, 0xc1, "forget=c1"),
    CASE(alone_planned_otherwise, WAIT, WAIT_FOR_CLUSTER, 0, 0, ""),
    CASE(alone_trace, WAIT, VOLUME_HAS_TRACE, 0, 0, ""),
    CASE(alone_nonce_used, WAIT, NONCE_USED, 0, 0, ""),
    CASE(alone_state_unreadable, WAIT, NOTES_UNREADABLE, 0, 0, ""),
    CASE(alone_record_unreadable, WAIT, RECORD_NOT_READABLE, 0, 0, ""),
    CASE(alone_record_null, WAIT, RECORD_NOT_READABLE, 0, 0, ""),
    CASE(alone_recorded, WAIT, RECORD_HAS_CLUSTER, 0, 0xc1, "forget=c1"),
    CASE(alone_misspelt, WAIT, RECORD_LACKS_CLUSTER, 0, 0, ""),
    CASE(alone_misspelt_with_slots_alone, WAIT, RECORD_LACKS_CLUSTER, 0, 0, ""),
    CASE(alone_misspelt_with_urls_alone, WAIT, RECORD_LACKS_CLUSTER, 0, 0, ""),
    CASE(alone_with_an_empty_slot, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(alone_claimed_misspelt, WAIT, RECORD_LACKS_CLUSTER, 0, 0, ""),
    CASE(alone_recorded_forget, FORGET, FORGET, 0, 0xc1, "forget=c1"),
    CASE(alone_recorded_forget_other, WAIT, RECORD_HAS_CLUSTER, 0, 0xc1, "forget=c1"),
    CASE(alone_claimed, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(alone_claimed_used, WAIT, NONCE_USED, 0, 0, ""),
    CASE(alone_claimed_lost, WAIT, CLAIMED_BY_OTHER, 0, 0, "forget=n1"),
    CASE(alone_claimed_other, WAIT, CLAIMED_BY_OTHER, 0, 0, ""),
    CASE(alone_claimed_other_same_nonce, WAIT, CLAIMED_BY_OTHER, 0, 0, ""),
    CASE(alone_claimed_forget, FORGET, FORGET, 0, 0, "forget=n1"),
    CASE(alone_expected, WAIT, WAIT_FOR_CLUSTER, 0, 0, ""),
    CASE(alone_tls, WAIT, SOMETHING_ANSWERS, 0, 0, ""),
    CASE(alone_unasked, WAIT, SOMETHING_ANSWERS, 0, 0, ""),
    CASE(once, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(once_other, WAIT, NOT_THE_ONE, 0, 0, ""),
    CASE(once_namesake, WAIT, NOT_THE_ONE, 0, 0, ""),
    CASE(not_the_first_pod, WAIT, NOT_THE_ONE, 0, 0, ""),
    CASE(not_the_first_pod_of_another_set, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(not_the_first_pod_and_claimed, BOOTSTRAP, BOOTSTRAP, 0, 0, ""), /* by an agent up to 0.1 */
    CASE(not_the_first_machine, WAIT, NOT_THE_ONE, 0, 0, ""),
    CASE(an_agent_does_not_respond, WAIT, SILENT_ENDPOINTS, 0, 0, ""),
    CASE(an_agent_remembers_a_cluster, WAIT, CLUSTER_REMEMBERED, 0, 0, ""),
    CASE(an_older_volume, WAIT, ELDER_VOLUME, 0, 0, ""),
    CASE(once_recorded, WAIT, RECORD_HAS_CLUSTER, 0, 0xc1, "forget=c1"),
    CASE(once_record_unreadable, WAIT, RECORD_NOT_READABLE, 0, 0, ""),
    CASE(once_trace, WAIT, VOLUME_HAS_TRACE, 0, 0, ""),
    CASE(once_timeout, WAIT, SILENT_ENDPOINTS, 0, 0, ""),
    CASE(once_not_tried, WAIT, SILENT_ENDPOINTS, 0, 0, ""),
    CASE(last_endpoint_unasked, WAIT, SOMETHING_ANSWERS, 0, 0, ""),
    CASE(first_endpoint_times_out, WAIT, SILENT_ENDPOINTS, 0, 0, ""),
    CASE(not_the_first_without_a_set, WAIT, NOT_THE_ONE, 0, 0, ""),
    CASE(another_agent_would_bootstrap, WAIT, BOOTSTRAPPERS_DISAGREE, 0, 0, ""),
    CASE(objections_were_cleared, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(another_slot_has_data, WAIT, RECORD_HAS_CLUSTER, 0, 0xc1, ""),
    CASE(claimed_with_a_short_nonce, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(used_nonce_was_cleared, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
    CASE(permit_names_another_claim, WAIT, CLAIMED_BY_OTHER, 0, 0, ""),
    CASE(init_planned_a_restore, KEEP, BOOTSTRAP_PLANNED, 0, 0, ""),
    CASE(snapshot_is_ready, BOOTSTRAP, BOOTSTRAP_FROM_SNAPSHOT, 0, 0, ""),
    CASE(planned_with_our_claim, KEEP, BOOTSTRAP_PLANNED, 0, 0, ""),
    CASE(planned_with_another_claim, WAIT, WAIT_FOR_CLUSTER, 0, 0, ""),
    CASE(planned_without_a_record, KEEP, BOOTSTRAP_PLANNED, 0, 0, ""),
    CASE(once_with_an_empty_record, BOOTSTRAP, BOOTSTRAP, 0, 0, ""),
};

static void only_the_bootstrap_member_may_claim(void **state)
{
    static const struct {
        void (*arrange)(struct bench *bench);
        bool may_claim;
    } rows[] = {
        {alone, true},
        {alone_claimed, true},
        {once_with_an_empty_record, true},
        {alone_never, false},
        {alone_claimed_other, false},
        {alone_recorded, false},
        {alone_record_null, false},
        {not_the_first_pod, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bench *bench = bench_new();
        rows[i].arrange(bench);
        if (bootstrap_may_claim(&bench->facts) != rows[i].may_claim)
            fail_msg("row %zu", i);
        free(bench);
    }
}

static void a_bootstrap_needs_an_empty_volume_and_no_cluster(void **state)
{
    struct bench *bench = bench_new();

    (void)state;
    assert_int_equal(bootstrap_decide(&bench->facts).reason, REASON_FACTS_INCOMPLETE);
    alone(bench);
    bench_with_data(bench);
    assert_int_equal(bootstrap_decide(&bench->facts).reason, REASON_FACTS_INCOMPLETE);
    free(bench);
}

int main(void)
{
    enum { CASES = sizeof cases / sizeof cases[0], OTHERS = 2 };
    struct CMUnitTest tests[OTHERS + CASES] = {
        cmocka_unit_test(only_the_bootstrap_member_may_claim),
        cmocka_unit_test(a_bootstrap_needs_an_empty_volume_and_no_cluster),
    };

    join_cases_to_tests(cases, CASES, tests + OTHERS);
    return cmocka_run_group_tests_name("bootstrap_decision", tests, NULL, NULL);
}
