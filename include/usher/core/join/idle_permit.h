/* A permit that a person gave and that this decision does not act upon: silence would let them wait for it. */
#ifndef USHER_CORE_IDLE_PERMIT_H
#define USHER_CORE_IDLE_PERMIT_H

#include "usher/core/join/join_decision.h"

/* The first one that is about this pod; NULL when there is none, or when a next step may still use it. Points into the
 * facts. */
const struct permit *idle_permit(const struct join_facts *facts, const struct join_decision *decision);

#endif
