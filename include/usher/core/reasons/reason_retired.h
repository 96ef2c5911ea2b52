/* Reasons that only earlier versions return. They stay defined so that names in old logs, metrics or saved facts can be
 * looked up. Columns as in reason.h. */
#ifndef USHER_CORE_REASON_RETIRED_H
#define USHER_CORE_REASON_RETIRED_H

#define USHER_REASONS_RETIRED(X)                                                                                       \
    X(201, CLAIM, "claim", "-", "no longer used: replaced by `found`", "nothing")                                      \
    X(206, CLAIM_WITHOUT_NONCE, "claim-without-nonce", "-", "no longer used: replaced by `claimed-by-other`", "nothing")

#endif
