#include "usher/core/join/join_decision.h"

#include <string.h>

#include "usher/core/sidecar/quorum.h"

bool quorum_is_lost(const struct set_record *record, const char *empty_slot, const struct member_id *voters,
                    size_t voter_count, size_t *out_lost)
{
    size_t lost = 0;

    if (record == NULL || record->state != RECORD_CLUSTER)
        return false;
    for (size_t i = 0; i < voter_count; i++) {
        const struct record_slot *slot = set_record_find(record, voters[i]);
        lost += slot != NULL && (slot->is_empty || (empty_slot != NULL && strcmp(slot->name, empty_slot) == 0)) ? 1 : 0;
    }
    *out_lost = lost;
    return voter_count > 0 && voter_count - lost < quorum_size(voter_count);
}
