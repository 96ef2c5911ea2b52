/* A row of the join table as a test: how the facts differ from a fresh pod beside a healthy cluster, and the one action
 * with its reason. */
#pragma once

#include "join_bench.h"

struct row {
    const char *name;
    void (*bend)(struct bench *bench);
    enum join_action action;
    enum reason reason;
};

/* (clang-format takes the braces for a block.) */
/* clang-format off */
#define ROW(bend, action, reason) {#bend, bend, JOIN_##action, REASON_##reason}
/* clang-format on */

static inline void each_row_decides(void **state)
{
    const struct row *row = *state;
    struct bench *bench = bench_new();
    struct join_decision decision;

    row->bend(bench);
    decision = join_decide(&bench->facts);
    if (decision.action != row->action || decision.reason != row->reason)
        print_error("%s: %s (%s), expected %s (%s)\n", row->name, join_action_name(decision.action),
                    reason_name(decision.reason), join_action_name(row->action), reason_name(row->reason));
    assert_int_equal(decision.action, row->action);
    assert_int_equal(decision.reason, row->reason);
    assert_int_equal(decision.again_in_ms,
                     decision.action == JOIN_WAIT ? bench_again_ms(&bench->facts, decision.reason) : 0);
    free(bench);
}
