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

/* Its data goes with it, all of it: nobody can come back with this member's identity. */
static bool data_goes(const struct pod_facts *pod)
{
    return pod->data_volume == VOLUME_GOES_WITH_POD && pod->wal_volume == VOLUME_GOES_WITH_POD;
}

enum leave_proof leave_prove(const struct pod_facts *pod, const struct stateful_set_facts *set, const char *our_uid)
{
    if (!is_our_pod(pod, our_uid))
        return PROOF_UNKNOWN;
    if (!pod->is_deleted)
        return PROOF_NONE;
    if (data_goes(pod))
        return PROOF_SEAT_GIVEN_UP;
    if (pod->set_uid[0] == '\0' || set->answer == API_UNKNOWN)
        return PROOF_UNKNOWN;   /* orphaned: who knows what was meant */
    if (stateful_set_ends(set)) /* an uninstall keeps the volumes, and an install finds them again: as replicas 0 */
        return PROOF_PAUSED;
    if (strcmp(set->uid, pod->set_uid) !=
        0) /* ours is gone, and another one has its name: a pod in our place finds our volume */
        return stateful_set_gave_up(set, pod->ordinal) == TRI_NO ? PROOF_NONE : PROOF_PAUSED;
    switch (stateful_set_gave_up(set, pod->ordinal)) {
    case TRI_YES:
        return PROOF_SEAT_GIVEN_UP;
    case TRI_NO:
        return PROOF_NONE;
    case TRI_UNKNOWN:
        break;
    }
    return PROOF_UNKNOWN;
}
