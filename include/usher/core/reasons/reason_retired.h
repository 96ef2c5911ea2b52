/* What earlier versions gave as a reason, and this one never does: for whoever finds the name in an old log, a metric
 * or a snapshot. Columns as in reason.h. */
#ifndef USHER_CORE_REASON_RETIRED_H
#define USHER_CORE_REASON_RETIRED_H

#define USHER_REASONS_RETIRED(X)                                                                                       \
    X(201, CLAIM, "claim", "-", "no longer used: replaced by `found`", "nothing")                                      \
    X(206, CLAIM_WITHOUT_NONCE, "claim-without-nonce", "-", "no longer used: replaced by `claimed-by-other`", "nothing")

#endif
