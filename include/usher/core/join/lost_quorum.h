/* Detects a permanent quorum loss: too many voters have lost their volumes. Their pods run, and have marked their slots
 * as `empty` in the set record. Pure. */
#pragma once

#include "usher/core/cluster/set_record.h"

/* Returns true if the voters that may still have data are no quorum, and false if the record names no cluster. `voters`
 * comes from the last list that one of them has. `empty_slot` is our slot if our own volume is empty, else NULL. If the
 * record names a cluster, *out_lost receives the number of lost voters. */
bool quorum_is_lost(const struct set_record *record, const char *empty_slot, const struct member_id *voters,
                    size_t voter_count, size_t *out_lost);
