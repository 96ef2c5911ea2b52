#include "usher/core/join/idle_permit.h"

#include <string.h>

/* Every pod reads the set record's permits. We report only those that name our data, our slot or the subject of this
 * decision. */
static bool is_about_us(const struct join_facts *facts, const struct join_decision *decision,
                        const struct permit *permit)
{
    if (permit->source == PERMIT_FROM_FILE || permit->kind == PERMIT_RESCUE ||
        strcmp(permit->name, facts->settings.slot_name) == 0)
        return true;
    if (permit->kind == PERMIT_FORGET && permit->id != 0)
        return permit->id == decision->cluster.value;
    return permit->id != 0 && (permit->id == facts->wal.member.value || permit->id == decision->target.value);
}

static bool is_used(const struct join_decision *decision, const struct permit *permit)
{
    return permit->kind == decision->used_permit.kind && strcmp(permit->name, decision->used_permit.name) == 0;
}

static const struct permit *first_idle(const struct join_facts *facts, const struct join_decision *decision,
                                       const struct permit_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        if (is_about_us(facts, decision, &list->permits[i]) && !is_used(decision, &list->permits[i]))
            return &list->permits[i];
    return NULL;
}

const struct permit *idle_permit(const struct join_facts *facts, const struct join_decision *decision)
{
    const struct permit *idle;

    /* Any other decision is an intermediate step, or waits for something that may need the permit. */
    if (decision->action != JOIN_START && decision->action != JOIN_START_JOINING && decision->action != JOIN_REFUSE &&
        decision->reason != REASON_RECORD_HAS_CLUSTER)
        return NULL;
    idle = first_idle(facts, decision, &facts->file_permits);
    if (idle == NULL && facts->record != NULL && facts->record->state != RECORD_UNREADABLE)
        idle = first_idle(facts, decision, &facts->record->permits);
    return idle;
}
