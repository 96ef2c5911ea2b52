/* Shared by the two files of restore_decide(). */
#pragma once

#include <string.h>

#include "restore_decision.h"

/* The step if the record has a request that is in progress, or that this command repeats. Else STEP_UNKNOWN. */
struct restore_decision restore_with_earlier_request(const struct restore_facts *facts);

static inline struct restore_decision step(enum restore_step next, enum reason reason, const char *slot)
{
    return (struct restore_decision){.step = next, .reason = reason, .slot = slot};
}

static inline struct restore_decision refuse(enum reason reason) { return step(STEP_REFUSE, reason, NULL); }

static inline bool is_abandoned(const struct restore_facts *facts)
{
    return facts->local->record->state != RECORD_CLUSTER;
}

static inline bool is_local(const struct restore_facts *facts, const char *slot)
{
    return strcmp(slot, facts->local->settings.slot_name) == 0;
}

static inline bool is_gone(const struct restore_facts *facts, const char *slot)
{
    size_t at = restore_members_find(&facts->members, slot);

    return at < facts->members.list.count && facts->members.of[at].is_gone;
}
