/* Row J9 without a quorum: a second voter was added manually to a single-member cluster, which has no quorum until our
 * etcd starts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"

struct row {
    const char *name;
    void (*arrange)(struct bench *bench);
    enum reason reason;
};

/* The first voter's local member list: that voter has started, and ours has not. */
static struct bench *awaited(void)
{
    struct bench *bench = bench_new();

    bench_no_quorum(bench);
    bench->view.cluster.value = bench->view.endpoints[0].cluster.value = BENCH_CLUSTER;
    bench->view.endpoints[0].member.value = bench->view.list_from.value = BENCH_OURS + 1;
    bench->view.list.count = 0;
    bench_member(bench, BENCH_OURS + 1, 1);
    bench_listed(bench)->client_urls.count = 0;
    bench->facts.has_own_list = true;
    return bench;
}

static void unchanged(struct bench *b) { (void)b; }
static void list_was_not_read(struct bench *b) { b->facts.has_own_list = false; }
static void a_third_voter_is_unavailable(struct bench *b) { bench_member(b, BENCH_OURS + 2, 2); }
static void ours_has_started(struct bench *b) { b->view.list.members[1].client_urls.count = 1; }
static void ours_is_a_learner(struct bench *b) { b->view.list.members[1].is_learner = true; }
static void the_other_never_started(struct bench *b) { b->view.list.members[0].client_urls.count = 0; }
static void the_list_is_our_own(struct bench *b) { b->view.list_from.value = BENCH_OURS; }
static void the_entry_has_another_url(struct bench *b)
{
    bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://other:2380");
}
static void an_etcd_responds_with_our_id(struct bench *b)
{
    bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_NO_QUORUM);
}
static void peer_port_is_dialed(struct bench *b) { b->facts.is_dialed = TRI_YES; }
static void peer_port_is_not_dialed(struct bench *b) { b->facts.is_dialed = TRI_NO; }
static void dial_wait_has_expired(struct bench *b)
{
    b->facts.is_dialed = TRI_NO;
    b->facts.polled_for_ms = JOIN_DIAL_WAIT_MS;
}
static void the_source_is_not_listed(struct bench *b) { b->view.list_from.value = 0xb0; }
static void a_downgrade_is_enabled(struct bench *b) { bench_set(b->facts.downgrade_to, VERSION_BYTES, "3.5"); }
static void a_downgrade_was_cancelled(struct bench *b) { a_downgrade_is_enabled(b), b->facts.downgrade_to[0] = '\0'; }
static void our_url_is_held(struct bench *b) { b->facts.reachability.holder.is_held = true; }
static void state_file_is_unreadable(struct bench *b) { b->facts.volume.is_readable = TRI_NO; }

/* clang-format off */
static const struct row rows[] = {
    {"the awaited voter starts", unchanged, REASON_START_AWAITED},
    {"a peer connects to this machine", peer_port_is_dialed, REASON_START_AWAITED},
    {"a copied machine may have our URL", peer_port_is_not_dialed, REASON_NOBODY_CALLS},
    {"no peer has connected before the timeout", dial_wait_has_expired, REASON_START_AWAITED},
    {"no local member list was read", list_was_not_read, REASON_NO_QUORUM_WAIT},
    {"a third voter may have newer data", a_third_voter_is_unavailable, REASON_NO_QUORUM_WAIT},
    {"our member has started before, so its data is lost", ours_has_started, REASON_NO_QUORUM_WAIT},
    {"a learner does not count towards the quorum", ours_is_a_learner, REASON_NO_QUORUM_WAIT},
    {"the other voter never started", the_other_never_started, REASON_NO_QUORUM_WAIT},
    {"the list comes from our own member ID", the_list_is_our_own, REASON_NO_QUORUM_WAIT},
    {"the entry is for another URL", the_entry_has_another_url, REASON_NO_QUORUM_WAIT},
    {"another etcd runs with our member ID", an_etcd_responds_with_our_id, REASON_NO_QUORUM_WAIT},
    {"the member state file is unreadable", state_file_is_unreadable, REASON_NO_QUORUM_WAIT},
    {"the list's source is not a member", the_source_is_not_listed, REASON_NO_QUORUM_WAIT},
    {"no member joins during a downgrade", a_downgrade_is_enabled, REASON_DOWNGRADE_IS_ON},
    {"a cancelled downgrade is no obstacle", a_downgrade_was_cancelled, REASON_START_AWAITED},
    {"our URL resolves to another member", our_url_is_held, REASON_OWN_URL_HELD},
};
/* clang-format on */

static void row_gives_its_decision(void **state)
{
    const struct row *row = *state;
    struct bench *bench = awaited();
    struct join_decision decision;

    row->arrange(bench);
    decision = join_decide(&bench->facts);
    assert_string_equal(reason_name(decision.reason), reason_name(row->reason));
    assert_int_equal(decision.action, row->reason == REASON_START_AWAITED ? JOIN_START_JOINING : JOIN_WAIT);
    assert_int_equal(decision.target.value,
                     row->reason == REASON_START_AWAITED || row->reason == REASON_NOBODY_CALLS ? BENCH_OURS : 0);
    free(bench);
}

int main(void)
{
    struct CMUnitTest tests[sizeof rows / sizeof rows[0]];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        tests[i] = (struct CMUnitTest){rows[i].name, row_gives_its_decision, NULL, NULL, (void *)(uintptr_t)&rows[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
