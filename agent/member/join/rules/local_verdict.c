#include "local_verdict.h"

#include <string.h>

bool volume_cluster_is_forgotten(const struct set_record *record, struct cluster_id cluster)
{
    return record->state != RECORD_UNREADABLE && set_record_forgot(record, cluster);
}

bool volume_has_trace(const struct volume_history *history, const struct set_record *record)
{
    if (volume_cluster_is_forgotten(record, history->cluster))
        return false;
    return member_id_is_known(history->joined) || member_id_is_known(history->left) || history->endpoint_count > 0 ||
           history->has_archive == TRI_YES;
}

bool volume_was_emptied(const struct volume_history *history)
{
    return history->has_archive == TRI_YES && !history->was_registered;
}

/* In Kubernetes the name identifies the pod. A renamed machine with the same peer URL has not moved its volume. */
enum tri volume_is_of_other_slot(const struct volume_owner *owner)
{
    if (owner->stored_namespace[0] != '\0' && owner->pod_namespace[0] != '\0' &&
        strcmp(owner->stored_namespace, owner->pod_namespace) != 0)
        return TRI_YES;
    if (owner->stored_slot[0] == '\0' || strcmp(owner->stored_slot, owner->slot) == 0)
        return TRI_NO;
    if (owner->in_kubernetes || owner->has_our_address == TRI_NO)
        return TRI_YES;
    return owner->has_our_address == TRI_YES ? TRI_NO : TRI_UNKNOWN;
}

enum tri local_etcd_runs(enum tri holds_lock, enum tri port_accepts, enum wal_state wal)
{
    if (holds_lock == TRI_YES || port_accepts == TRI_YES)
        return TRI_YES;
    /* Unlocked data starts even if our own address does not resolve (I10). If the lock cannot be checked, the data is
     * unreadable too, and J5 reports that. */
    return port_accepts == TRI_UNKNOWN && !(holds_lock == TRI_NO && wal == WAL_IDS) ? TRI_UNKNOWN : TRI_NO;
}
