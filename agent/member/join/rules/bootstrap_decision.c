/* J16: no endpoint responds and this volume is empty. Decides whether this member may bootstrap a cluster. A second
 * bootstrap destroys data, so any doubt leads to WAIT. */
#include <string.h>

#include "join_rows.h"
#include "usher/member/tasks/rules/member_owner.h"

static struct join_decision wait_here(enum reason reason) { return join_wait(reason, JOIN_AGAIN_MS); }

/* False only if every endpoint is certainly unreachable. An endpoint whose query did not finish, or that rejects us
 * (TLS, authentication, a web server), may be a member. */
static bool any_endpoint_may_run(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state != ENDPOINT_UNREACHABLE)
            return true;
    return false;
}

/* Only a refused connection or a nonexistent name proves absence. A timeout may be a partition or a stopped machine. */
static bool any_endpoint_is_unresponsive(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].reach != REACH_REFUSED && view->endpoints[i].reach != REACH_NO_NAME)
            return true;
    return false;
}

/* The bootstrap member does not depend on start order. It is the pod with the first desired ordinal or, on machines,
 * the first in --endpoints. once:NAME selects it by name; if several have that name, again the first. */
static bool another_slot_bootstraps(const struct join_facts *facts)
{
    const struct join_settings *settings = &facts->settings;

    if (settings->bootstrap == BOOTSTRAP_ONCE) {
        if (strcmp(settings->bootstrap_once_name, settings->slot_name) != 0 &&
            strcmp(settings->bootstrap_once_name, settings->name) != 0)
            return true;
    } else if (facts->has_api && facts->set.answer == API_FOUND) {
        int64_t ordinal = stateful_set_ordinal(facts->set.name, settings->slot_name);
        return ordinal >= 0 && ordinal != facts->set.start;
    }
    return facts->bootstrap.bootstrapper[0] != '\0';
}

/* Returns the evidence from outside this pod against a bootstrap, or REASON_UNKNOWN. The pods of a new StatefulSet have
 * no DNS names yet, or packets to them are dropped. So in Kubernetes the API, an independent source, must show that no
 * pod of the set is ready. */
static enum reason outside_objection(const struct join_facts *facts)
{
    if (cluster_id_is_known(facts->bootstrap.remembered))
        return REASON_CLUSTER_REMEMBERED;
    if (facts->bootstrap.listed_peer[0] != '\0')
        return REASON_SOMETHING_ANSWERS;
    if (facts->bootstrap.rival[0] != '\0')
        return REASON_BOOTSTRAPPERS_DISAGREE;
    if (facts->bootstrap.unresponsive[0] != '\0')
        return REASON_SILENT_ENDPOINTS;
    if (facts->bootstrap.has_older_volume)
        return REASON_ELDER_VOLUME;
    if (facts->has_api && facts->set.answer == API_FOUND) {
        if (facts->set.ready == 0 && !facts->set_was_ready)
            return REASON_UNKNOWN;
        return facts->set.ready >= 0 ? REASON_SET_IS_READY : REASON_SET_NOT_KNOWN;
    }
    if (facts->has_api && facts->set.answer != API_NOT_FOUND)
        return REASON_SET_NOT_KNOWN;
    return any_endpoint_is_unresponsive(facts->view) ? REASON_SILENT_ENDPOINTS : REASON_UNKNOWN;
}

/* The permit is suggested only if `is_safe`, which means that it cannot lose data. A permit that an operator has given
 * applies in any case (join_permits.c). */
static struct join_decision forget_or_wait(enum reason reason, uint64_t id, const char *nonce, bool is_safe)
{
    struct join_decision decision = wait_here(reason);

    if (is_safe)
        decision = join_suggest_permit(decision, PERMIT_FORGET, id, nonce);
    decision.cluster.value = id;
    return decision;
}

/* The recorded cluster is down. The first pod to start after a power failure must not advise forgetting data that the
 * others still have, and a leftover permit must not do that either. */
static struct join_decision wait_for_recorded(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;

    if (!join_may_forget(facts))
        return join_about(wait_here(REASON_RECORD_HAS_CLUSTER), (struct member_id){0}, record->cluster);
    /* Advise restoring the recorded backup: forget= would bootstrap empty, or from an outdated --restore-from. */
    return forget_or_wait(REASON_RECORD_HAS_CLUSTER, record->cluster.value, NULL,
                          record->snapshot.at_s == 0 &&
                              set_record_is_orphaned(record, facts->settings.slot_name, &facts->file_permits));
}

/* The record's claim belongs to this volume: its agent was stopped just before the bootstrap. */
static bool holds_our_claim(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;

    return record != NULL && record->state == RECORD_CLAIMED &&
           strcmp(record->claim.slot, facts->settings.slot_name) == 0 && facts->volume.nonce[0] != '\0' &&
           strcmp(record->claim.nonce, facts->volume.nonce) == 0;
}

/* Returns the evidence on this volume against a bootstrap, or REASON_UNKNOWN. */
static enum reason volume_objection(const struct join_facts *facts)
{
    if (facts->volume.is_readable != TRI_YES)
        return REASON_NOTES_UNREADABLE;
    if (facts->volume.nonce[0] != '\0' && facts->volume.nonce_was_used)
        return REASON_NONCE_USED;
    if (facts->volume.has_trace)
        return REASON_VOLUME_HAS_TRACE;
    return REASON_UNKNOWN;
}

/* Returns true if the record is empty, or claimed by this volume. Otherwise stores a WAIT in *out. */
static bool record_allows_bootstrap(const struct join_facts *facts, struct join_decision *out)
{
    const struct set_record *record = facts->record;
    enum record_state state = record == NULL ? RECORD_UNKNOWN : record->state;

    if (facts->settings.bootstrap == BOOTSTRAP_ONCE && !facts->settings.has_set_record)
        return true;
    if (state == RECORD_EMPTY || holds_our_claim(facts))
        return true;
    if (state == RECORD_CLUSTER)
        *out = wait_for_recorded(facts);
    else if (state == RECORD_CLAIMED)
        /* The claimant may be bootstrapping right now. Only its own slot can tell that the volume has changed. */
        *out = forget_or_wait(REASON_CLAIMED_BY_OTHER, 0, record->claim.nonce,
                              strcmp(record->claim.slot, facts->settings.slot_name) == 0 &&
                                  outside_objection(facts) == REASON_UNKNOWN);
    else
        *out = wait_here(REASON_RECORD_NOT_READABLE);
    return false;
}

bool bootstrap_may_claim(const struct join_facts *facts)
{
    bool may_bootstrap = facts->settings.bootstrap == BOOTSTRAP_RECORD || facts->settings.bootstrap == BOOTSTRAP_ONCE;
    bool is_free = facts->record != NULL && (facts->record->state == RECORD_EMPTY || holds_our_claim(facts));

    return may_bootstrap && is_free && !another_slot_bootstraps(facts);
}

/* All other checks allow the bootstrap. A cluster that is meant to start from a snapshot is never bootstrapped empty,
 * even by a sidecar that has fewer settings than init. */
static struct join_decision bootstrap_now(const struct join_facts *facts)
{
    if (!facts->settings.restores && facts->plan_restores)
        return join_act(JOIN_KEEP, REASON_BOOTSTRAP_PLANNED);
    if (!facts->settings.restores)
        return facts->record != NULL && set_record_awaits_restore(facts->record)
                   ? wait_here(REASON_RESTORE_UNSAID)
                   : join_act(JOIN_BOOTSTRAP, REASON_BOOTSTRAP);
    switch (facts->restore) {
    case RESTORE_READY: return join_act(JOIN_BOOTSTRAP, REASON_BOOTSTRAP_FROM_SNAPSHOT);
    case RESTORE_FAILED: return wait_here(REASON_NO_SNAPSHOT);
    case RESTORE_TOO_NEW: return join_refuse(REASON_SNAPSHOT_TOO_NEW);
    case RESTORE_UNKNOWN:
    case RESTORE_FETCHING: break;
    }
    return wait_here(REASON_SNAPSHOT_COMES);
}

static struct join_decision try_bootstrap(const struct join_facts *facts)
{
    enum reason objection = REASON_UNKNOWN;
    struct join_decision decision;

    if (!record_allows_bootstrap(facts, &decision))
        return decision;
    if (!holds_our_claim(facts) && another_slot_bootstraps(facts)) /* up to 0.1 any pod could claim; the claim wins */
        objection = REASON_NOT_THE_ONE;
    if (objection == REASON_UNKNOWN)
        objection = volume_objection(facts);
    if (objection == REASON_UNKNOWN)
        objection = outside_objection(facts);
    return objection != REASON_UNKNOWN ? wait_here(objection) : bootstrap_now(facts);
}

/* The sidecar may lack init's --bootstrap, so it keeps a planned bootstrap unless there is evidence against it. */
static bool bootstrap_is_planned(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    bool record_agrees = record == NULL || record->state == RECORD_NOT_CONFIGURED ||
                         (record->state == RECORD_CLAIMED && strcmp(record->claim.nonce, facts->volume.nonce) == 0);

    return facts->has_plan && facts->volume.nonce[0] != '\0' && volume_objection(facts) == REASON_UNKNOWN &&
           record_agrees;
}

/* The agent records members only together with their cluster ID. Members without one mean that the key was misspelt or
 * deleted, not that no cluster was ever bootstrapped. */
static bool record_lacks_cluster(const struct set_record *record)
{
    bool names_members = record != NULL && record->endpoint_count > 0;

    for (size_t i = 0; record != NULL && i < record->slot_count; i++)
        names_members |= member_id_is_known(record->slots[i].id); /* an empty slot may have no ID */
    return names_members && (record->state == RECORD_EMPTY || record->state == RECORD_CLAIMED);
}

struct join_decision bootstrap_decide(const struct join_facts *facts)
{
    if (join_cluster_state(facts) != LIVE_UNREACHABLE || facts->wal.state != WAL_NONE)
        return wait_here(REASON_FACTS_INCOMPLETE);
    if (any_endpoint_may_run(facts->view))
        return wait_here(REASON_SOMETHING_ANSWERS);
    if (cluster_id_is_known(facts->settings.expected_cluster)) /* the operator says that it already exists */
        return wait_here(REASON_WAIT_FOR_CLUSTER);
    if (record_lacks_cluster(facts->record) && facts->settings.bootstrap != BOOTSTRAP_NEVER)
        return wait_here(REASON_RECORD_LACKS_CLUSTER);
    if (facts->settings.bootstrap == BOOTSTRAP_RECORD || facts->settings.bootstrap == BOOTSTRAP_ONCE)
        return try_bootstrap(facts);
    if (facts->record != NULL && facts->record->state == RECORD_CLUSTER)
        return wait_for_recorded(facts);
    return bootstrap_is_planned(facts) ? join_act(JOIN_KEEP, REASON_BOOTSTRAP_PLANNED)
                                       : wait_here(REASON_WAIT_FOR_CLUSTER);
}
