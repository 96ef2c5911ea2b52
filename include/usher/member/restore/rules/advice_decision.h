/* When an agent may advise a restore during an outage. An operator who follows premature advice loses writes. */
#pragma once

#include "usher/member/restore/rules/rescue_decision.h"

/* Between two queries of the other agents. Our own poll interval: an operator waits this long for new advice. */
enum { ADVICE_ASK_EVERY_MS = 10 * 1000 };

/* When an agent's report of its volume was first and last missing. Starts zeroed. */
struct report_wait {
    int64_t missing_since_ms, missed_at_ms;
};

/* True if an election would be over, and no restore is under way. `election_timeout_ms` is 0 if unknown. */
bool restore_advice_is_due(const struct set_record *record, int64_t outage_ms, int64_t election_timeout_ms);

/* True if the outage has outlasted an ordinary restart of all members. Only then is a rescue named although the volumes
 * of a quorum are intact. */
bool restore_advice_outage_lasts(int64_t outage_ms, int64_t election_timeout_ms);

/* True while an agent with data of `cluster` has yet to report its volume. Until then a snapshot would pass for the
 * newest data. A damaged volume is never reported, so the wait ends. Call it after each query. */
bool restore_advice_awaits_report(struct report_wait *wait, const struct volume_report *volumes, size_t count,
                                  struct cluster_id cluster, int64_t now_ms);
