/* Finds a permit that the decision does not use, so that the operator can be told instead of waiting for its effect. */
#ifndef USHER_CORE_IDLE_PERMIT_H
#define USHER_CORE_IDLE_PERMIT_H

#include "usher/core/join/join_decision.h"

/* Returns the first unused permit that concerns this pod, or NULL if there is none or a later step may still use it.
 * The result points into `facts`. */
const struct permit *idle_permit(const struct join_facts *facts, const struct join_decision *decision);

#endif
