#include "usher/core/sidecar/leave_proof.h"

#include <string.h>

#include "usher/core/sidecar/member_owner.h"

static bool is_our_pod(const struct pod_facts *pod, const char *our_uid)
{
    return pod->answer == API_FOUND && our_uid[0] != '\0' && strcmp(pod->uid, our_uid) == 0;
}

enum tri leave_pod_is_deleted(const struct pod_facts *pod, const char *our_uid)
{
    if (!is_our_pod(pod, our_uid))
        return TRI_UNKNOWN;
    return pod->is_deleted ? TRI_YES : TRI_NO;
}

/* True if both data and WAL are deleted with the pod, so that this member can never return. */
static bool data_is_ephemeral(const struct pod_facts *pod)
{
    return pod->data_volume == VOLUME_EPHEMERAL && pod->wal_volume == VOLUME_EPHEMERAL;
}

enum leave_proof leave_prove(const struct pod_facts *pod, const struct stateful_set_facts *set, const char *our_uid)
{
    if (!is_our_pod(pod, our_uid))
        return PROOF_UNKNOWN;
    if (!pod->is_deleted)
        return PROOF_NONE;
    if (data_is_ephemeral(pod))
        return PROOF_WILL_NOT_RETURN;
    if (pod->set_uid[0] == '\0' || set->answer == API_UNKNOWN)
        return PROOF_UNKNOWN;            /* an orphaned pod, or no response: the intent is unknown */
    if (stateful_set_wants_no_pods(set)) /* like zero replicas: an uninstall keeps the volumes for the next install */
        return PROOF_PAUSED;
    if (strcmp(set->uid, pod->set_uid) !=
        0) /* The StatefulSet was recreated under the same name, and our successor would find our volume. */
        return stateful_set_excludes(set, pod->ordinal) == TRI_NO ? PROOF_NONE : PROOF_PAUSED;
    switch (stateful_set_excludes(set, pod->ordinal)) {
    case TRI_YES:
        return PROOF_WILL_NOT_RETURN;
    case TRI_NO:
        return PROOF_NONE;
    case TRI_UNKNOWN:
        break;
    }
    return PROOF_UNKNOWN;
}
