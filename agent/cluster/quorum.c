#include "usher/cluster/quorum.h"

#include <string.h>

size_t quorum_size(size_t voters) { return voters / 2 + 1; }

size_t quorum_healthy_voters(const struct member_list *list, const struct quorum_health *health,
                             struct member_id except)
{
    size_t healthy = 0;

    for (size_t i = 0; i < list->count; i++)
        if (!list->members[i].is_learner && health->is_healthy[i] && !member_id_equals(list->members[i].id, except))
            healthy++;
    return healthy;
}

enum quorum_verdict quorum_judge_removal(const struct cluster_view *view, const struct quorum_health *health,
                                         struct member_id target)
{
    size_t voters;
    const struct member *member;

    if (view->live != LIVE_REACHABLE)
        return QUORUM_UNKNOWN;
    member = member_list_find(&view->list, target);
    if (member == NULL)
        return QUORUM_NO_SUCH_MEMBER;
    if (member->is_learner)
        return QUORUM_ALLOWED;
    voters = member_list_voter_count(&view->list);
    if (voters <= 1)
        return QUORUM_LAST_VOTER;
    return quorum_healthy_voters(&view->list, health, target) >= quorum_size(voters - 1) ? QUORUM_ALLOWED
                                                                                         : QUORUM_TOO_FEW_LEFT;
}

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
