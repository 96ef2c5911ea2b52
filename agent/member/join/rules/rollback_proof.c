#include "rollback_proof.h"

enum { REPORTS_MIN = 2 };

static bool has_reported(struct member_id member, const struct reported_index *reports, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (member_id_equals(reports[i].member, member) && reports[i].committed != 0)
            return true;
    return false;
}

bool rollback_is_proven(const struct database_facts *ours, const struct reported_index *reports, size_t count)
{
    size_t older = 0;

    /* etcd updates the gauge of the commit index only after a WAL write, so that of the applied index can be ahead. */
    for (size_t i = 0; i < count; i++)
        if (reports[i].committed >= ours->applied_index || reports[i].applied >= ours->applied_index)
            return false;
    for (size_t i = 0; i < ours->member_count; i++)
        older += has_reported(ours->known[i], reports, count) ? 1 : 0;
    return older >= REPORTS_MIN;
}

bool rollback_forbids_start(const struct member_list *old_copies, struct member_id ours)
{
    return member_list_find(old_copies, ours) != NULL || member_list_voter_count(old_copies) > 1;
}
