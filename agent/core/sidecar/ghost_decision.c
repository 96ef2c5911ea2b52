#include "usher/core/sidecar/ghost_decision.h"

#include <string.h>

#include "usher/core/sidecar/leave_proof.h"
#include "usher/core/sidecar/member_owner.h"

/* True if the StatefulSet owns our pod and still wants it, and the pod is not terminating. */
static bool set_is_ours(const struct ghost_facts *facts)
{
    const struct pod_facts *pod = &facts->own_pod;

    return leave_pod_is_deleted(pod, facts->our_uid) == TRI_NO && pod->set_uid[0] != '\0' &&
           facts->set.answer == API_FOUND && strcmp(pod->set_uid, facts->set.uid) == 0 &&
           strcmp(pod->set_name, facts->set.name) == 0 && stateful_set_excludes(&facts->set, pod->ordinal) == TRI_NO;
}

static struct member_id choose(const struct ghost_facts *facts, bool is_proven, int64_t *out_ordinal)
{
    const struct member_owners owners = {.record = facts->record, .set = &facts->set, .peer_urls = facts->peer_urls};
    const struct cluster_view *view = facts->dead.view;
    const struct member *ours = member_list_find(&view->list, facts->ours);

    if (view->live != LIVE_REACHABLE || facts->record->state != RECORD_CLUSTER ||
        !cluster_id_equals(facts->record->cluster, view->cluster) || ours == NULL || ours->is_learner ||
        !set_is_ours(facts))
        return (struct member_id){0};
    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        if (!facts->is_down[i] || member_id_equals(member->id, facts->ours))
            continue;
        if (is_proven ? member_owner_is_scaled_down(&owners, member, out_ordinal)
                      : member_is_started(member) && member_owner_may_be_scaled_down(&owners, member, out_ordinal))
            return member->id;
    }
    return (struct member_id){0};
}

struct member_id ghost_choose(const struct ghost_facts *facts, int64_t *out_ordinal)
{
    return choose(facts, true, out_ordinal);
}
struct member_id ghost_suspect(const struct ghost_facts *facts, int64_t *out_ordinal)
{
    return choose(facts, false, out_ordinal);
}

/* A learner whose pod was deleted before its etcd ever ran. It serves no clients, and blocks every join. */
static bool never_started(const struct cluster_view *view, struct member_id id)
{
    const struct member *member = member_list_find(&view->list, id);
    return member != NULL && member->is_learner && !member_is_started(member);
}

struct dead_decision ghost_decide(struct dead_watch *watch, struct member_id target, const struct ghost_facts *facts,
                                  int64_t after_ms)
{
    static const struct dead_reasons reasons = {REASON_GHOST_WAIT, REASON_GHOST_QUORUM, REASON_GHOST_REMOVE};

    if (!member_id_is_known(target) || facts->pod == API_FOUND || facts->dead.gauge == CONNECTIVITY_CONNECTED)
        return dead_forget(watch);
    if (facts->pod != API_NOT_FOUND) { /* unknown: do nothing, but keep the timer for up to DEAD_GAP_MS */
        dead_watch_set_target(watch, target);
        return (struct dead_decision){DEAD_WAIT, REASON_GHOST_WAIT};
    }
    return dead_decide(watch, target, &facts->dead, never_started(facts->dead.view, target) ? 0 : after_ms, &reasons);
}
