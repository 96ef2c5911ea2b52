/* A quorum that no waiting brings back: the volumes of too many voters are lost. Their pods are there, and say so (the
 * set record's marks `empty`). Pure. */
#ifndef USHER_CORE_LOST_QUORUM_H
#define USHER_CORE_LOST_QUORUM_H

#include "usher/core/cluster/set_record.h"

/* `voters`: of the last list that one of them has. `empty_slot`: ours, when our own volume is empty; else NULL. False
 * also while the record does not know. */
bool quorum_is_lost(const struct set_record *record, const char *empty_slot, const struct member_id *voters,
                    size_t voter_count, size_t *out_lost);

#endif
