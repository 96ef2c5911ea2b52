/* The evidence in the messages of a restore. */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "usher/cluster/record_restore.h"
#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/restore_objection.h"

enum { MB = 1000 * 1000, MINUTE_S = 60, HOUR_S = 60 * MINUTE_S, DAY_S = 24 * HOUR_S };

static const char *describe_volume(const struct join_facts *facts)
{
    if (facts->wal.is_denied)
        return "permission denied on the data directory: run etcd-usher as the user that owns it";
    if (facts->volume.is_readable != TRI_YES)
        return "usher.json in the data directory cannot be read";
    return "this volume holds the data of another cluster or pod: restore on another member (the plugin skips a pod "
           "named by --gone)";
}

static void describe(const struct join_facts *facts, enum restore_objection objection, char *out, size_t out_bytes)
{
    const char *text = "";

    switch (objection) {
    case OBJECTION_TOO_NEW:
        snprintf(out, out_bytes, "the snapshot is from etcd %s, but this pod runs %s", facts->snapshot.version,
                 facts->etcd_version);
        return;
    case OBJECTION_QUOTA:
        snprintf(out, out_bytes,
                 "the snapshot is %" PRId64 " MB, and etcd's quota here is %" PRId64
                 " MB: raise --quota-backend-bytes on all members",
                 facts->snapshot.bytes / MB, facts->quota_bytes / MB);
        return;
    case OBJECTION_SPACE:
        snprintf(out, out_bytes,
                 "the restore needs %" PRId64 " MB on the data volume, but only %" PRId64
                 " MB are free: enlarge the volume, or delete old data (`etcd-usher archives`)",
                 restore_needed_bytes(facts) / MB, facts->free_bytes / MB);
        return;
    case OBJECTION_NO_SNAPSHOT: text = "the verified snapshot is no longer on this volume"; break;
    case OBJECTION_NO_TOOL:
        text = "the etcd image has no etcdutl next to etcd (up to etcd 3.5, etcdctl also works): use an image that "
               "includes it";
        break;
    case OBJECTION_CREDENTIALS:
        text = facts->can_reset_password
                   ? "authentication is enabled in the snapshot, and it does not accept the agent's password"
                   : "authentication is enabled in the snapshot, and it has no password for the agent's user: set "
                     "--user and --password-file (chart: auth.*) for a user that it has, such as root. If its root "
                     "has no password, remove both, and use a client certificate with the common name root";
        break;
    case OBJECTION_VOLUME: text = describe_volume(facts); break;
    case OBJECTION_NONE: break;
    }
    snprintf(out, out_bytes, "%s", text);
}

void restore_describe_objection(const struct join_facts *facts, char *out, size_t out_bytes)
{
    describe(facts, restore_object(facts), out, out_bytes);
}

bool restore_needs_password_reset(const struct join_facts *facts)
{
    return facts->can_reset_password && restore_object(facts) == OBJECTION_CREDENTIALS;
}

/* A StatefulSet does not roll pods that were never ready, and gives a single deleted pod its old template again. */
void restore_describe_configured(const struct usher *usher, char *out, size_t out_bytes)
{
    restore_describe_objection(&usher->facts, out, out_bytes);
    if (restore_needs_password_reset(&usher->facts))
        text_append(out, out_bytes, ". ", "To give root that password in the restored data, %s",
                    usher->settings->in_kubernetes
                        ? "upgrade the release with restore.resetRootPassword=true (without the chart, set "
                          "USHER_RESET_ROOT_PASSWORD=true), and then delete all pods of this StatefulSet at once"
                        : "restart the agent with --reset-root-password");
}

static void describe_unusable(const struct usher *usher, char *out, size_t out_bytes)
{
    const struct join_facts *facts = &usher->facts;
    const char *slot = usher->settings->join.slot_name;

    if (restore_object_beyond_trial(facts) != OBJECTION_NONE)
        describe(facts, restore_object_beyond_trial(facts), out, out_bytes);
    else if (facts->trial.state == RESTORE_TRIAL_FAILED)
        snprintf(out, out_bytes, "the trial on %s failed: %s", slot, usher->observed.restore_trial.problem);
    else
        snprintf(out, out_bytes, "in the trial on %s, etcd served revision %" PRIu64 " instead of %" PRIu64, slot,
                 facts->trial.revision, restore_trial_expected_revision(facts));
}

static void describe_stopping(const struct usher *usher, char *out, size_t out_bytes)
{
    const char *awaited = set_record_restore_awaited(&usher->record);

    if (awaited != NULL) {
        snprintf(out, out_bytes, "%s has not confirmed that its etcd has stopped", awaited);
        return;
    }
    for (size_t i = 0; i < usher->view.endpoint_count; i++)
        if (cluster_id_equals(usher->view.endpoints[i].cluster, usher->record.cluster))
            snprintf(out, out_bytes, "a member of the old cluster still responds at %s",
                     usher->view.endpoints[i].address);
}

void restore_describe_decision(const struct usher *usher, const struct join_decision *decision, char *out,
                               size_t out_bytes)
{
    const struct restore_request *request = &usher->record.restore;

    out[0] = '\0';
    if (!set_record_is_restoring(&usher->record))
        return;
    if (decision->reason == REASON_RESTORE_UNUSABLE)
        describe_unusable(usher, out, out_bytes);
    else if (decision->reason == REASON_RESTORE_CHANGED)
        snprintf(out, out_bytes, "the restore was confirmed during an outage, and the cluster has a quorum again");
    else if (decision->reason == REASON_RESTORE_OLDER)
        snprintf(out, out_bytes, "a member has revision %" PRIu64 ", and the snapshot has revision %" PRIu64,
                 join_highest_old_revision(&usher->facts), request->revision);
    else if (decision->reason == REASON_RESTORE_STOPPING || decision->reason == REASON_RESTORE_SITE_RUNS)
        describe_stopping(usher, out, out_bytes);
    else if (decision->reason == REASON_RESTORE_AWAITED)
        snprintf(out, out_bytes, "%s bootstraps the restored cluster from %.600s", request->slot, request->location);
}

const char *restore_age_text(int64_t at_s, char out[24])
{
    int64_t now_s = time(NULL), age_s = now_s > at_s ? now_s - at_s : 0;

    if (at_s <= 0)
        snprintf(out, 24, "unknown");
    else if (age_s < 2 * MINUTE_S)
        snprintf(out, 24, "%" PRId64 "s", age_s);
    else if (age_s < 2 * HOUR_S)
        snprintf(out, 24, "%" PRId64 "m", age_s / MINUTE_S);
    else if (age_s < 2 * DAY_S)
        snprintf(out, 24, "%" PRId64 "h", age_s / HOUR_S);
    else
        snprintf(out, 24, "%" PRId64 "d", age_s / DAY_S);
    return out;
}

void restore_describe_source(const struct restore_source *source, char *out, size_t out_bytes)
{
    char age[24];

    if (source->is_volume)
        snprintf(out, out_bytes, "the volume of %.300s (revision %" PRIu64 ")", source->name, source->revision);
    else
        snprintf(out, out_bytes, "%s %.300s (revision %" PRIu64 ", age %s)",
                 source->is_continuous ? "the continuous backup in" : "snapshot", source->name, source->revision,
                 restore_age_text(source->at_s, age));
}
