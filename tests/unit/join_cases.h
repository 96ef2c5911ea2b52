/* Table-driven tests of join_decide(). Each case changes the facts of bench_new(), and states the whole decision. */
#pragma once

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "join_bench.h"

struct join_case {
    const char *name;
    void (*arrange)(struct bench *bench);
    enum join_action action;
    enum reason reason;
    uint64_t target, cluster;
    const char *permit; /* that a WAIT or REFUSE suggests, or that another action uses; "" = none */
};

/* clang-format off */
#define CASE(arrange, action, reason, target, cluster, permit) \
    {#arrange, arrange, JOIN_##action, REASON_##reason, target, cluster, permit}
/* clang-format on */

static inline void assert_permit(const struct permit *permit, const char *expected)
{
    char text[2 * NAME_BYTES] = "";

    if (permit->id != 0)
        snprintf(text, sizeof text, "%s=%" PRIx64, permit_kind_name(permit->kind), permit->id);
    else if (permit->kind != PERMIT_UNKNOWN)
        snprintf(text, sizeof text, "%s=%s", permit_kind_name(permit->kind), permit->name);
    assert_string_equal(text, expected);
}

static inline void run_join_case(void **state)
{
    const struct join_case *expected = *state;
    bool is_blocked = expected->action == JOIN_WAIT || expected->action == JOIN_REFUSE;
    struct bench *bench = bench_new();
    struct join_decision decision;

    expected->arrange(bench);
    decision = join_decide(&bench->facts);
    assert_string_equal(reason_name(decision.reason), reason_name(expected->reason));
    assert_string_equal(join_action_name(decision.action), join_action_name(expected->action));
    assert_int_equal(decision.target.value, expected->target);
    assert_int_equal(decision.cluster.value, expected->cluster);
    assert_permit(&decision.would_help, is_blocked ? expected->permit : "");
    assert_permit(&decision.used_permit, is_blocked ? "" : expected->permit);
    assert_int_equal(decision.again_in_ms,
                     decision.action == JOIN_WAIT ? bench_again_ms(&bench->facts, decision.reason) : 0);
    free(bench);
}

/* Stores one test for each of the `count` cases in `out_tests`. */
static inline void join_cases_to_tests(const struct join_case *cases, size_t count, struct CMUnitTest *out_tests)
{
    for (size_t i = 0; i < count; i++)
        out_tests[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = run_join_case, .initial_state = (void *)(uintptr_t)&cases[i]};
}

/* -- facts that several test files start from -- */

/* Our volume has the data of a listed member. */
static inline void data(struct bench *b) { bench_with_data(b), bench_listed(b); }

static inline void left_mark(struct bench *b)
{
    b->facts.volume.left.cluster.value = BENCH_CLUSTER, b->facts.volume.left.member.value = BENCH_OURS;
}

static inline void unstarted(struct bench *b) { bench_listed(b)->client_urls.count = 0; }

/* Our entry was added for this volume, and has not started. */
static inline void own_unstarted(struct bench *b)
{
    unstarted(b), b->facts.volume.has_trace = true;
    b->facts.volume.join_record.cluster.value = BENCH_CLUSTER, b->facts.volume.join_record.member.value = BENCH_OURS;
}

/* The members were found through remembered URLs. The only configured endpoint is down. */
static inline void only_remembered(struct bench *b)
{
    for (size_t i = 0; i < b->view.endpoint_count; i++)
        b->view.endpoints[i].is_remembered = true;
    bench_endpoint(b, 0, 0, ENDPOINT_UNREACHABLE);
}
