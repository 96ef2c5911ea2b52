/* Determines the voters while there is no quorum to provide a linearizable member list. */
#pragma once

#include "member/restore/rules/last_data_decision.h"
#include "usher/member/tasks/iteration.h"

/* Reads the voters from the local etcd's member list, which takes at most a second, or else from usher.json. Both may
 * be outdated, for example on an old copy of the volume. */
void voters_read(const struct iteration *iteration, struct voters *out);
