/* Applies permits. Table rows do not look for them: an override is looked up only after a REFUSE or WAIT. So a leftover
 * permit blocks nothing, and a step that needs none does not consume it (README.md, Permits). */
#include <string.h>

#include "join_rows.h"
#include "usher/cluster/record_owner.h"

/* The first matching row whose permit exists applies. `needs_space`: the new data must fit next to the archive. */
static const struct override {
    enum reason blocked_by;
    enum permit_kind kind;
    enum join_action action;
    enum reason then;
    bool needs_space;
} overrides[] = {
    {REASON_FOREIGN_CLUSTER, PERMIT_START, JOIN_START, REASON_UNKNOWN, false},
    {REASON_FOREIGN_SLOT, PERMIT_START, JOIN_START, REASON_UNKNOWN, false},
    {REASON_FORGOTTEN_CLUSTER, PERMIT_START, JOIN_START, REASON_UNKNOWN, false},
    {REASON_CLUSTERS_DISAGREE, PERMIT_START, JOIN_START, REASON_UNKNOWN, false},
    {REASON_FORGOTTEN_ANSWERS, PERMIT_START, JOIN_START, REASON_UNKNOWN, false},
    {REASON_OLDER_THAN_RECORD, PERMIT_START, JOIN_START, REASON_UNKNOWN, false},
    {REASON_FOREIGN_CLUSTER, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT, false},
    {REASON_FOREIGN_SLOT, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT, false},
    {REASON_FORGOTTEN_CLUSTER, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT, false},
    {REASON_DATA_UNREADABLE, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_UNREADABLE, false},
    {REASON_DATA_TORN, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_UNREADABLE, false},
    {REASON_STALE_REFUSED, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_STALE, true},
    {REASON_CLUSTER_IS_OLDER, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT, true},
    {REASON_DATA_DAMAGED, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT, true},
    {REASON_ETCD_NOT_UP, PERMIT_ARCHIVE, JOIN_ARCHIVE, REASON_ARCHIVE_BY_PERMIT, true},
    {REASON_NO_SPACE_TO_ARCHIVE, PERMIT_DROP, JOIN_DROP, REASON_DROP_BY_PERMIT, false},
    {REASON_LOST_ELSEWHERE_WAIT, PERMIT_REPLACE, JOIN_REMOVE, REASON_REPLACE_LOST, false},
    {REASON_LOST_UNPROVEN_WAIT, PERMIT_REPLACE, JOIN_REMOVE, REASON_REPLACE_LOST, false},
    {REASON_LOST_UNPROVEN, PERMIT_REPLACE, JOIN_REMOVE, REASON_REPLACE_LOST, false},
    {REASON_LOST_REFUSED, PERMIT_REPLACE, JOIN_REMOVE, REASON_REPLACE_LOST, false},
    {REASON_CLUSTERS_DISAGREE, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
    {REASON_FORGOTTEN_ANSWERS, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
    {REASON_RECORD_OF_ANOTHER, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
    {REASON_RECORD_HAS_CLUSTER, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
    {REASON_FOREIGN_RECORD, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
    {REASON_OWNER_UNPROVEN, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
    {REASON_MOVED_AWAY, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
    {REASON_CLAIMED_BY_OTHER, PERMIT_FORGET, JOIN_FORGET, REASON_FORGET, false},
};

static const struct permit *find_granted(const struct join_facts *facts, enum permit_kind kind, uint64_t id,
                                         const char *name)
{
    const struct permit *found = permit_find(&facts->file_permits, kind, id, name);
    if (found == NULL && facts->record != NULL && facts->record->state != RECORD_UNREADABLE)
        found = permit_find(&facts->record->permits, kind, id, name);
    return found;
}

/* Returns the permit of this kind that names the decision's subject, or NULL. */
static const struct permit *find(const struct join_facts *facts, const struct join_decision *blocked,
                                 enum permit_kind kind)
{
    const struct set_record *record = facts->record;

    /* It substitutes for a missing record or unreadable peer metrics, but never overrides a sign of life. */
    if (kind == PERMIT_REPLACE)
        return facts->our_connectivity != CONNECTIVITY_CONNECTED
                   ? find_granted(facts, kind, blocked->target.value, NULL)
                   : NULL;
    if (kind == PERMIT_START && facts->wal.state != WAL_IDS)
        return NULL;
    /* Without a quorum to rejoin, ours may be the last copy. */
    if (blocked->reason == REASON_CLUSTER_IS_OLDER && !join_has_list_of(facts, facts->wal.cluster))
        return NULL;
    if (kind != PERMIT_FORGET) /* data without an ID, or with nothing else readable, is named by the slot */
        return find_granted(facts, kind, facts->wal.member.value,
                            facts->wal.state == WAL_IDS ? NULL : facts->settings.slot_name);
    if (blocked->reason == REASON_FOREIGN_RECORD || blocked->reason == REASON_OWNER_UNPROVEN)
        return facts->wal.state == WAL_NONE && !record_owner_urls_are_copied(record, &facts->settings.peer_urls)
                   ? record_owner_find_forget(record, &record->permits)
                   : NULL;
    if (blocked->reason == REASON_CLAIMED_BY_OTHER)
        return find_granted(facts, kind, 0, record->claim.nonce);
    return blocked->reason == REASON_MOVED_AWAY || join_set_has_no_data(facts)
               ? find_granted(facts, kind, record->cluster.value, NULL)
               : NULL;
}

static struct join_decision apply_override(const struct join_facts *facts, const struct join_decision *blocked,
                                           const struct override *override)
{
    struct join_decision objection;
    struct join_facts permitted;

    /* It confirms that the data is ours and may become leader. The rows may still refuse for another reason. */
    if (override->action == JOIN_START) {
        permitted = *facts;
        permitted.is_start_permitted = true;
        return join_decide_by_rows(&permitted);
    }
    if (override->needs_space)
        return join_archive_or_refuse(facts, override->then);
    /* Otherwise the cluster would lose a voter and get no replacement. */
    if (override->action == JOIN_REMOVE && join_object_to_etcd(facts, &objection))
        return objection;
    if (override->action == JOIN_REMOVE)
        return join_about(join_act(JOIN_REMOVE, override->then), blocked->target, blocked->cluster);
    if (override->action == JOIN_FORGET)
        return join_about(join_act(JOIN_FORGET, override->then), (struct member_id){0}, facts->record->cluster);
    return join_about_data(facts, join_act(override->action, override->then));
}

struct join_decision join_apply_permits(const struct join_facts *facts, struct join_decision decision)
{
    /* One override may need another: a permitted archive may lack space. Each row is tried once. */
    for (size_t i = 0; i < sizeof overrides / sizeof overrides[0]; i++) {
        bool is_blocked = decision.action == JOIN_REFUSE || decision.action == JOIN_WAIT;
        const struct permit *permit =
            is_blocked && decision.reason == overrides[i].blocked_by ? find(facts, &decision, overrides[i].kind) : NULL;
        if (permit == NULL)
            continue;
        decision = apply_override(facts, &decision, &overrides[i]);
        if (decision.action != JOIN_REFUSE && decision.action != JOIN_WAIT)
            decision.used_permit = *permit;
    }
    return decision;
}

struct join_decision join_decide(const struct join_facts *facts)
{
    return join_apply_permits(facts, join_decide_by_rows(facts));
}

/* All pods read the set record's permits. Report only those that name our data, our slot or this decision's subject. */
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
        decision->reason != REASON_RECORD_HAS_CLUSTER && decision->reason != REASON_CLUSTER_IS_OLDER)
        return NULL;
    idle = first_idle(facts, decision, &facts->file_permits);
    if (idle == NULL && facts->record != NULL && facts->record->state != RECORD_UNREADABLE)
        idle = first_idle(facts, decision, &facts->record->permits);
    return idle;
}
