/* The join loop's last decision and current wait. agent/join/join_loop.c writes them; other modules only read. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/util/message.h"

struct join_progress {
    struct message message;  /* of the last decision */
    bool is_held;            /* the last decision waits, refuses or holds etcd: nothing is urgent */
    enum reason waiting_for; /* reason of the current wait; UNKNOWN = not waiting */
    int64_t waiting_since_ms, last_wait_line_ms;
    int64_t observing_since_ms;  /* start of the state that J3 and J14 time; -1 = none */
    enum reason facts_saved_for; /* the decision that facts.json in the plan directory shows */
    enum reason last_logged;     /* the last decision that was logged; UNKNOWN after a wait */
    bool last_logged_had_permit; /* that message named a permit that would help */
};
