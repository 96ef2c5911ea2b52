#include "usher/member/restore/rules/restore_objection.h"

#include "usher/cluster/version.h"
#include "usher/member/tasks/rules/member_owner.h"

enum { FIRST_MINOR_WITHOUT_ETCDCTL_RESTORE = 6 };

int64_t restore_needed_bytes(const struct join_facts *facts)
{
    return facts->snapshot.bytes + (facts->has_wal_dir ? 0 : RESTORE_LOG_BYTES);
}

static bool lacks_tool(const struct join_facts *facts, struct etcd_version ours)
{
    return facts->restore_tool == RESTORE_TOOL_NONE ||
           (facts->restore_tool == RESTORE_TOOL_ETCDCTL && ours.minor >= FIRST_MINOR_WITHOUT_ETCDCTL_RESTORE);
}

/* Only the data of the recorded cluster, or of one that a restore has replaced or just created, is ours to archive. */
static bool volume_is_foreign(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;

    return facts->volume.is_of_other_slot == TRI_YES ||
           (facts->wal.state == WAL_IDS && record != NULL && cluster_id_differs(facts->wal.cluster, record->cluster) &&
            !set_record_replaced(record, facts->wal.cluster));
}

enum restore_objection restore_object_beyond_trial(const struct join_facts *facts)
{
    if (facts->snapshot.bytes <= 0)
        return OBJECTION_NO_SNAPSHOT;
    if (facts->wal.is_denied || facts->volume.is_readable != TRI_YES || volume_is_foreign(facts))
        return OBJECTION_VOLUME;
    return OBJECTION_NONE;
}

bool restore_raises_revision(uint64_t configured_bump, enum restore_tool tool, const char *version)
{
    return configured_bump > 0 && tool != RESTORE_TOOL_ETCDCTL && etcd_has(version_parse(version), ETCD_BUMPS_REVISION);
}

bool restore_slot_is_scaled_away(const char *slot, const struct pod_facts *pod, const struct stateful_set_facts *set)
{
    const struct stateful_set_facts named = stateful_set_named(slot);

    return pod->answer == API_NOT_FOUND &&
           stateful_set_excludes(set, stateful_set_ordinal(named.name, slot)) == TRI_YES;
}

bool restore_pod_may_run(const struct pod_facts *pod)
{
    return pod->answer != API_NOT_FOUND && (pod->answer != API_FOUND || pod->is_deleted);
}

uint64_t restore_trial_expected_revision(const struct join_facts *facts)
{
    const struct restore_request *request = &facts->record->restore;

    return facts->trial.was_raised ? request->min_revision : request->revision;
}

enum restore_objection restore_object(const struct join_facts *facts)
{
    const struct snapshot_file *snapshot = &facts->snapshot;
    struct etcd_version ours = version_parse(facts->etcd_version);

    if (snapshot->bytes <= 0)
        return OBJECTION_NO_SNAPSHOT;
    if (version_is_known(ours) && ours.minor < version_parse(snapshot->version).minor)
        return OBJECTION_TOO_NEW;
    if (facts->quota_bytes > 0 && facts->quota_bytes <= snapshot->bytes)
        return OBJECTION_QUOTA;
    if (facts->free_bytes >= 0 && facts->free_bytes < restore_needed_bytes(facts))
        return OBJECTION_SPACE;
    if (lacks_tool(facts, ours))
        return OBJECTION_NO_TOOL;
    if (snapshot->has_auth == TRI_YES && facts->has_credentials == TRI_NO)
        return OBJECTION_CREDENTIALS;
    return restore_object_beyond_trial(facts);
}

/* etcdutl bumps the newest key's revision, which after a compaction can be below the one that etcd serves. */
uint64_t restore_revision_bump(const struct snapshot_file *snapshot, uint64_t min_revision, uint64_t configured)
{
    uint64_t target = snapshot->revision + configured > min_revision ? snapshot->revision + configured : min_revision;

    return configured == 0 ? 0 : target - snapshot->key_revision;
}
