/* J9 without a quorum: a cluster of one got a second voter by hand, and our start is what its quorum waits for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"

struct row {
    const char *name;
    void (*bend)(struct bench *bench);
    enum reason reason;
};

/* One voter that ran, and ours, which did not: as the first one's own list has it. */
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

static void as_it_is(struct bench *b) { (void)b; }
static void list_was_not_read(struct bench *b) { b->facts.has_own_list = false; }
static void a_third_voter_is_away(struct bench *b) { bench_member(b, BENCH_OURS + 2, 2); }
static void ours_has_run(struct bench *b) { b->view.list.members[1].client_urls.count = 1; }
static void ours_is_a_learner(struct bench *b) { b->view.list.members[1].is_learner = true; }
static void the_other_never_ran(struct bench *b) { b->view.list.members[0].client_urls.count = 0; }
static void the_list_is_our_own(struct bench *b) { b->view.list_from.value = BENCH_OURS; }
static void the_entry_is_anothers(struct bench *b)
{
    bench_set(b->facts.settings.peer_urls.url[0], URL_BYTES, "http://other:2380");
}
static void somebody_runs_as_ours(struct bench *b) { bench_endpoint(b, BENCH_OURS, BENCH_CLUSTER, ENDPOINT_NO_QUORUM); }
static void it_calls_here(struct bench *b) { b->facts.is_dialed = TRI_YES; }
static void it_calls_elsewhere(struct bench *b) { b->facts.is_dialed = TRI_NO; }
static void it_has_not_called_for_long(struct bench *b)
{
    b->facts.is_dialed = TRI_NO;
    b->facts.polled_for_ms = JOIN_DIAL_WAIT_MS;
}
static void the_source_is_not_listed(struct bench *b) { b->view.list_from.value = 0xb0; }
static void a_downgrade_is_enabled(struct bench *b) { bench_set(b->facts.downgrade_to, VERSION_BYTES, "3.5"); }
static void a_downgrade_was_cancelled(struct bench *b) { a_downgrade_is_enabled(b), b->facts.downgrade_to[0] = '\0'; }
static void our_url_is_held(struct bench *b) { b->facts.reachability.holder.is_held = true; }
static void notes_cannot_be_read(struct bench *b) { b->facts.volume.is_readable = TRI_NO; }

/* clang-format off */
static const struct row rows[] = {
    {"it starts", as_it_is, REASON_START_AWAITED},
    {"it is looked for at this machine", it_calls_here, REASON_START_AWAITED},
    {"a copied machine may have our URL", it_calls_elsewhere, REASON_NOBODY_CALLS},
    {"no call comes through here", it_has_not_called_for_long, REASON_START_AWAITED},
    {"nobody's list was read", list_was_not_read, REASON_NO_QUORUM_WAIT},
    {"a third voter may know more", a_third_voter_is_away, REASON_NO_QUORUM_WAIT},
    {"our entry has run: its data is lost", ours_has_run, REASON_NO_QUORUM_WAIT},
    {"a learner brings no quorum", ours_is_a_learner, REASON_NO_QUORUM_WAIT},
    {"the other one never ran", the_other_never_ran, REASON_NO_QUORUM_WAIT},
    {"the list is told by our own entry", the_list_is_our_own, REASON_NO_QUORUM_WAIT},
    {"the entry is for another URL", the_entry_is_anothers, REASON_NO_QUORUM_WAIT},
    {"somebody runs as our entry", somebody_runs_as_ours, REASON_NO_QUORUM_WAIT},
    {"what this volume was cannot be read", notes_cannot_be_read, REASON_NO_QUORUM_WAIT},
    {"the list's source is not a member", the_source_is_not_listed, REASON_NO_QUORUM_WAIT},
    {"no member joins during a downgrade", a_downgrade_is_enabled, REASON_DOWNGRADE_IS_ON},
    {"a cancelled downgrade is no obstacle", a_downgrade_was_cancelled, REASON_START_AWAITED},
    {"our URL resolves to another member", our_url_is_held, REASON_OWN_URL_HELD},
};
/* clang-format on */

static void a_row_decides(void **state)
{
    const struct row *row = *state;
    struct bench *bench = awaited();
    struct join_decision decision;

    row->bend(bench);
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
        tests[i] = (struct CMUnitTest){rows[i].name, a_row_decides, NULL, NULL, (void *)(uintptr_t)&rows[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
