#include "usher/member/messages/message.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "usher/cluster/cluster_view.h"
#include "usher/member/tasks/rules/member_owner.h"

/* --- the evidence --- */
/* Appends `before` and the ID as etcdctl prints it; nothing if the ID is 0. */
static void add_hex(struct bounded_text *text, const char *before, uint64_t id)
{
    if (id != 0)
        bounded_text_printf(text, "%s%" PRIx64, before, id);
}

static bool has_text(const char *text) { return text != NULL && text[0] != '\0'; }

static bool another_cluster_serves(const struct join_facts *facts)
{
    for (size_t i = 0; i < facts->view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &facts->view->endpoints[i];
        if (endpoint->state == ENDPOINT_SERVING && cluster_id_differs(endpoint->cluster, join_wanted_cluster(facts)))
            return true;
    }
    return false;
}

static const char *live_text(const struct join_facts *facts)
{
    const struct cluster_view *view = facts->view;

    switch (view->live) {
    case LIVE_UNREACHABLE: return "no endpoint responds";
    case LIVE_NO_QUORUM:
        if (view->access != REASON_UNKNOWN)
            return reason_sentence(view->access);
        if (another_cluster_serves(facts))
            return "only another cluster has served a linearizable read";
        return cluster_view_any_reachable(view) ? "an endpoint responds, but no linearizable read succeeded"
                                                : "no endpoint responds, and some could not be checked";
    case LIVE_REACHABLE: return "the cluster has quorum";
    case LIVE_UNKNOWN: break;
    }
    return "the cluster has not been checked yet";
}

static const char *endpoint_state_text(enum endpoint_state state)
{
    static const char *const texts[] = {
        [ENDPOINT_UNKNOWN] = "unknown",     [ENDPOINT_UNREACHABLE] = "unreachable",
        [ENDPOINT_NO_QUORUM] = "no quorum", [ENDPOINT_LEARNER] = "learner",
        [ENDPOINT_SERVING] = "serving",     [ENDPOINT_REFUSES] = "running, but requests fail",
    };

    return texts[(size_t)state < sizeof texts / sizeof texts[0] ? state : ENDPOINT_UNKNOWN];
}

void message_add_endpoints(struct bounded_text *text, const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count && i < 8; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        bounded_text_printf(text, "%s%s: %s", i == 0 ? "" : "; ", endpoint->address,
                            endpoint_state_text(endpoint->state));
        add_hex(text, ", member ", endpoint->member.value);
        add_hex(text, " of cluster ", endpoint->cluster.value);
        if (endpoint->version[0] != '\0')
            bounded_text_printf(text, ", etcd %.32s", endpoint->version);
        if (endpoint->problem[0] != '\0' && (endpoint->state != ENDPOINT_SERVING || endpoint->access != REASON_UNKNOWN))
            bounded_text_printf(text, " (%.160s)", endpoint->problem);
    }
}

static void add_seen_disk(struct bounded_text *text, const struct join_facts *facts,
                          const struct message_details *details)
{
    if (text->length_bytes > 0)
        bounded_text_add_c(text, "; ");
    switch (facts->wal.state) {
    case WAL_IDS:
        add_hex(text, "local data of member ", facts->wal.member.value);
        add_hex(text, " of cluster ", facts->wal.cluster.value);
        break;
    case WAL_NONE:
        bounded_text_add_c(text, has_text(details->data_dir_detail) ? "no data" : "an empty data directory");
        break;
    case WAL_REMAINS: bounded_text_add_c(text, "member/snap without a WAL"); break;
    case WAL_TORN:
    case WAL_UNREADABLE:
        bounded_text_printf(text, "%s", details->wal_problem != NULL ? details->wal_problem : "unreadable data");
        break;
    case WAL_UNKNOWN: bounded_text_add_c(text, "the data directory was not read"); break;
    }
    if (facts->volume.is_of_other_slot == TRI_YES)
        bounded_text_printf(text, " on the volume of \"%s\"", facts->volume.owner_slot);
    if (has_text(details->data_dir_detail))
        bounded_text_printf(text, " (%s)", details->data_dir_detail);
}

static void add_seen_record(struct bounded_text *text, const struct join_facts *facts,
                            const struct message_details *details)
{
    const struct set_record *record = facts->record;

    if (record == NULL || record->state == RECORD_NOT_CONFIGURED)
        return;
    if (record->state == RECORD_UNREADABLE)
        bounded_text_printf(text, "; the set record cannot be read (%s)",
                            details->record_problem != NULL ? details->record_problem : "?");
    else if (record->state == RECORD_CLAIMED)
        bounded_text_printf(text, "; the set record has a bootstrap claim by \"%s\" (nonce %s%s%s)", record->claim.slot,
                            record->claim.nonce, record->claim.time[0] != '\0' ? ", " : "", record->claim.time);
    else if (record->state == RECORD_CLUSTER)
        add_hex(text, "; the set record names cluster ", record->cluster.value);
    else
        bounded_text_add_c(text, "; the set record is empty");
}

static void add_connectivity(struct bounded_text *text, enum reason reason, enum peer_connectivity connectivity)
{
    if (reason != REASON_LOST_UNPROVEN && reason != REASON_LOST_UNPROVEN_WAIT)
        return;
    bounded_text_printf(
        text, ". State of that member: %s",
        connectivity == CONNECTIVITY_CONNECTED ? "a voter still reports a peer connection to it"
        : connectivity == CONNECTIVITY_DISCONNECTED
            ? "a quorum of voters reports it as disconnected, but the set record does not assign it to this pod"
            : "the peer connection metrics of a quorum of voters could not be read twice");
}

/* Names the address of the copy that prevents the start, so that the operator can find it. */
static void add_running_copy(struct bounded_text *text, const struct join_facts *facts,
                             const struct join_decision *decision)
{
    const struct endpoint_view *copy = NULL;
    const struct member *listed = NULL;

    if (facts->view == NULL || facts->wal.state != WAL_IDS || decision->action != JOIN_REFUSE)
        return;
    copy = cluster_view_find_endpoint(facts->view, facts->wal.cluster, facts->wal.member);
    if (facts->view->live == LIVE_REACHABLE && cluster_id_equals(facts->view->cluster, facts->wal.cluster))
        listed = member_list_find(&facts->view->list, facts->wal.member);
    if (copy != NULL)
        bounded_text_printf(text, "; that member is running at %s", copy->address);
    else if ((decision->reason == REASON_ENTRY_ELSEWHERE || decision->reason == REASON_COPY_CONNECTED) &&
             listed != NULL && listed->peer_urls.count > 0)
        bounded_text_printf(text, "; the member list has it at %s", listed->peer_urls.url[0]);
}

/* Warn when the first newer member joins: the cluster version rises once the last older member has left. */
static void add_newer_version(struct bounded_text *text, const struct join_facts *facts,
                              const struct join_decision *decision)
{
    struct version_range members;
    char theirs[VERSION_BYTES];

    if (decision->action != JOIN_ADD || facts->view == NULL)
        return;
    member_versions(facts->view, &members);
    if (!version_is_known(members.lowest) || version_parse(facts->etcd_version).minor <= members.lowest.minor)
        return;
    version_text(members.lowest, theirs, sizeof theirs);
    bounded_text_printf(text,
                        "; this pod runs etcd %.32s and another member runs %s: the upgrade cannot be rolled back once "
                        "the last older member has left",
                        facts->etcd_version, theirs);
}

/* Names the bootstrap member, and why it is chosen. Both names are shown, because they are case-sensitive. */
static void add_bootstrap_member(struct bounded_text *text, const struct join_facts *facts)
{
    if (facts->bootstrap.bootstrapper[0] != '\0')
        bounded_text_printf(text, "; %s comes before this member in --endpoints", facts->bootstrap.bootstrapper);
    else if (facts->settings.bootstrap == BOOTSTRAP_ONCE)
        bounded_text_printf(text, "; the bootstrap member is \"%s\", and this member is \"%s\"",
                            facts->settings.bootstrap_once_name, facts->settings.name);
    else
        bounded_text_printf(text, "; the first pod, %s-%lld, bootstraps the cluster", facts->set.name,
                            (long long)facts->set.start);
}

/* Appends the evidence: what was seen on the volume, in the set record and at the endpoints. */
static void add_seen(struct bounded_text *text, const struct join_facts *facts, const struct join_decision *decision,
                     const struct message_details *details)
{
    if (has_text(details->wait_details))
        bounded_text_add_c(text, details->wait_details);
    if (message_misses_expected_cluster(facts, decision->reason) && has_text(details->data_dir))
        bounded_text_printf(text, "%s--data-dir is %.300s", text->length_bytes > 0 ? "; " : "", details->data_dir);
    add_seen_disk(text, facts, details);
    add_seen_record(text, facts, details);
    add_hex(text, "; --expect-cluster-id is ", facts->settings.expected_cluster.value);
    add_hex(text, "; another member's volume holds cluster ", facts->bootstrap.remembered.value);
    if (facts->bootstrap.unresponsive[0] != '\0')
        bounded_text_printf(text, "; the agent port of %s accepted a connection but did not respond",
                            facts->bootstrap.unresponsive);
    if (facts->bootstrap.has_older_volume)
        bounded_text_printf(
            text, "; the volume of %s-%lld is older than this pod's, and its agent has not reported what it holds",
            facts->set.name, (long long)facts->bootstrap.older_ordinal);
    if (facts->bootstrap.rival[0] != '\0')
        bounded_text_printf(text, "; the agent at %s would also bootstrap a cluster", facts->bootstrap.rival);
    add_running_copy(text, facts, decision);
    if (facts->etcd_runs_here == TRI_UNKNOWN)
        bounded_text_add_c(text,
                           "; cannot determine whether etcd is running at --local-endpoint (does its name resolve?)");
    if (facts->view != NULL) {
        bounded_text_printf(text, "; %s%s", live_text(facts), facts->view->endpoint_count > 0 ? " [" : "");
        message_add_endpoints(text, facts->view);
        bounded_text_add_c(text, facts->view->endpoint_count > 0 ? "]" : "");
    }
    if (!has_text(details->wait_details))
        add_hex(text, "; affected member: ", decision->target.value);
    add_connectivity(text, decision->reason, facts->our_connectivity);
    if (decision->reason == REASON_VERSION_TOO_NEW || decision->reason == REASON_VERSION_NEEDS_PATCH ||
        decision->reason == REASON_VERSION_TOO_OLD)
        bounded_text_printf(text, "; this pod runs etcd %.32s", facts->etcd_version);
    if (decision->reason == REASON_VERSION_TOO_NEW)
        bounded_text_printf(text, ", which requires all members to run 3.%u or later",
                            version_parse(facts->etcd_version).minor - 1);
    if (decision->reason == REASON_NOT_THE_ONE)
        add_bootstrap_member(text, facts);
    add_newer_version(text, facts, decision);
    if (decision->reason == REASON_ADD_VOTER) /* an even number tolerates no more failures than one voter fewer */
        bounded_text_printf(text, "; %zu of the voters may fail after this change",
                            member_list_voter_count(&facts->view->list) / 2);
    if (has_text(details->state_file_problem))
        bounded_text_printf(text, ". usher.json: %s", details->state_file_problem);
}

/* --- the next step --- */
/* Each piece of the remedy is its own sentence. */
static void begin_sentence(struct bounded_text *text)
{
    if (text->length_bytes > 0)
        bounded_text_add_c(text, ". ");
}

/* Describes what the operator gives up by granting the permit. */
static const char *cost_of(const struct join_facts *facts, const struct join_decision *decision)
{
    switch (decision->would_help.kind) {
    case PERMIT_ARCHIVE: return "archive this data on the same volume and let the pod join as a new member";
    case PERMIT_REPLACE: return "permanently remove that member, so that its old volume can never rejoin";
    case PERMIT_START: return "start etcd on this data as it is";
    case PERMIT_DROP: return "delete the old data and let the pod join as a new member";
    case PERMIT_FORGET:
        if (decision->reason == REASON_MOVED_AWAY)
            return "bootstrap a new, empty cluster here, without affecting the migrated cluster";
        if (decision->would_help.id == 0)
            return "restart the bootstrap and abandon any data on the lost volume";
        return facts->settings.restores
                   ? "permanently abandon that cluster and bootstrap a new one from the snapshot in --restore-from"
                   : "permanently abandon that cluster and bootstrap a new, empty one; no volume in the set record "
                     "still holds its data";
    case PERMIT_RESTORE:
    case PERMIT_RESCUE:
    case PERMIT_UNKNOWN: break;
    }
    return "allow this step";
}

static bool needs_operator(const struct join_decision *decision)
{
    return decision->action == JOIN_REFUSE || decision->action == JOIN_WAIT || decision->action == JOIN_HOLD_REMOVED;
}

bool message_offered_permit(const struct join_decision *decision, char out[PERMIT_TEXT_BYTES])
{
    const struct permit *permit = &decision->would_help;
    char hex[ID_TEXT_BYTES];

    if (!needs_operator(decision) || permit->kind == PERMIT_UNKNOWN || (permit->id == 0 && permit->name[0] == '\0'))
        return false;
    id_to_hex(permit->id, hex);
    snprintf(out, PERMIT_TEXT_BYTES, "%s=%s", permit_kind_name(permit->kind), permit->id != 0 ? hex : permit->name);
    return true;
}

/* Before abandoning a cluster: its keys may be on a disk that mounts late, older ones on a removed member's volume. */
static void add_data_hint(const struct join_facts *facts, struct bounded_text *text)
{
    const char *before =
        "The volumes of removed members may hold older data that can be restored (docs/disaster-recovery.md): ";

    if (!facts->has_api)
        bounded_text_add_c(text, "First check that the data disk of each machine is mounted. ");
    for (size_t i = 0; facts->record != NULL && i < facts->record->slot_count; i++) {
        const struct record_slot *slot = &facts->record->slots[i];
        if (!slot->has_left || slot->is_empty || strcmp(slot->name, facts->settings.slot_name) == 0)
            continue;
        bounded_text_printf(text, "%s%s", before, slot->name);
        before = ", ";
    }
    if (before[0] == ',')
        bounded_text_add_c(text, ". ");
}

/* The member that is taken for this machine's previous one may be another machine's, whose --peer-url was copied. */
static void add_owner_warning(const struct join_facts *facts, const struct join_decision *decision,
                              struct bounded_text *text)
{
    const struct member *member = member_list_find(&facts->view->list, decision->target);

    if (member != NULL && member->name[0] != '\0' && strcmp(member->name, facts->settings.name) != 0)
        bounded_text_printf(text,
                            "That member is named \"%.100s\" and has the peer URL %.300s: if it is a different "
                            "machine, give this one its own --peer-url. ",
                            member->name, member->peer_urls.count > 0 ? member->peer_urls.url[0] : "(none)");
}

static void add_permit(struct bounded_text *text, const struct join_facts *facts, const struct join_decision *decision)
{
    begin_sentence(text);
    if (decision->would_help.kind == PERMIT_FORGET && decision->reason == REASON_RECORD_HAS_CLUSTER)
        add_data_hint(facts, text);
    if (decision->would_help.kind == PERMIT_REPLACE)
        add_owner_warning(facts, decision, text);
    bounded_text_printf(text, "A permit (one-time approval) would %s. ", cost_of(facts, decision));
}

/* A pod may have no shell, so there the permit goes into the set record. The patch is YAML: operators copy it from the
 * log, and a JSON log would escape its quotes. The permit file works wherever the data directory is writable. */
static void add_permit_command(struct message *message, const char *permit, const struct message_details *details)
{
    static const char in_configmap[] = "configmap:";
    const char *record = details->set_record != NULL ? details->set_record : "";
    char command[MESSAGE_BYTES];

    if (strncmp(record, in_configmap, sizeof in_configmap - 1) == 0)
        snprintf(command, sizeof command, "kubectl -n %s patch configmap %s --type=merge -p 'data: {permit: %s}'",
                 details->pod_namespace, record + sizeof in_configmap - 1, permit);
    else
        snprintf(command, sizeof command, "echo '%s' > '%s/usher-permit'", permit,
                 details->data_dir != NULL ? details->data_dir : "DATA-DIR");
    message_next_command(message, command);
}

/* Appends the slots whose volumes may hold the recorded cluster, optionally with member IDs. False if none is known. */
static bool add_awaited_slots(struct bounded_text *text, const struct join_facts *facts, const char *before,
                              bool with_ids)
{
    const struct record_slot *slot;
    size_t at = 0, count = 0;

    if (facts->record == NULL || facts->record->state != RECORD_CLUSTER)
        return false;
    while ((slot = set_record_next_holder(facts->record, facts->settings.slot_name, &facts->file_permits, &at)) !=
           NULL) {
        bounded_text_printf(text, "%s%s", count++ == 0 ? before : ", ", slot->name);
        if (with_ids)
            add_hex(text, " = ", slot->id.value);
    }
    return count > 0;
}

static void add_idle_permit(struct bounded_text *text, const struct join_facts *facts,
                            const struct join_decision *decision)
{
    static const char *const uses[] = {
        [PERMIT_ARCHIVE] = "it only archives data that was refused or is unreadable",
        [PERMIT_REPLACE] = "it only applies to a member whose volume is lost",
        [PERMIT_START] =
            "it only applies to another pod's or machine's volume, and never starts a running member twice",
        [PERMIT_DROP] = "it only deletes old data when there is no space to archive it",
        [PERMIT_FORGET] =
            "it only applies to a recorded cluster or bootstrap claim whose data is on no remaining volume",
        [PERMIT_RESTORE] = "it must be in the set record and name the cluster that is recorded there",
        [PERMIT_RESCUE] =
            "it is not implemented; to recover from a permanent loss of quorum, see docs/disaster-recovery.md",
    };
    const struct permit *idle = idle_permit(facts, decision);

    if (idle == NULL || idle->kind == PERMIT_UNKNOWN || (size_t)idle->kind >= sizeof uses / sizeof uses[0])
        return;
    begin_sentence(text);
    if (idle->kind == PERMIT_FORGET &&
        add_awaited_slots(text, facts,
                          "The forget= permit is not used while the cluster's data may still be on the volumes of ",
                          true))
        bounded_text_add_c(text, "; for each volume that is permanently lost, add the permit replace=ID");
    else if (idle->kind == PERMIT_START && decision->reason == REASON_CLUSTER_IS_OLDER)
        bounded_text_add_c(text, "The start= permit is not used, because etcd would mix the two histories. Remove it");
    else if (idle->kind == PERMIT_ARCHIVE && decision->reason == REASON_CLUSTER_IS_OLDER)
        bounded_text_add_c(text, "The archive= permit applies only with this member's ID, and while a quorum serves");
    else
        bounded_text_printf(
            text, "The permit %s=%.64s has no effect here: %s", permit_kind_name(idle->kind), idle->name,
            idle->kind == decision->would_help.kind ? "it names a different ID or pod" : uses[idle->kind]);
}

/* Finds the smallest scale-up that gives a pod to each slot that may hold the data. False if unneeded or unknown. */
static bool find_scale(const struct join_facts *facts, int64_t *out_start, int64_t *out_replicas)
{
    const struct stateful_set_facts *set = &facts->set;
    const struct record_slot *slot;
    int64_t start = set->start, end = set->start + set->replicas;
    size_t at = 0;

    if (set->answer != API_FOUND || set->replicas < 0 || facts->record == NULL ||
        facts->record->state != RECORD_CLUSTER)
        return false;
    while ((slot = set_record_next_holder(facts->record, facts->settings.slot_name, &facts->file_permits, &at)) !=
           NULL) {
        int64_t ordinal = stateful_set_ordinal(set->name, slot->name);
        start = ordinal >= 0 && ordinal < start ? ordinal : start;
        end = ordinal >= end ? ordinal + 1 : end;
    }
    *out_start = start;
    *out_replicas = end - start;
    return end - start > set->replicas;
}

static void add_scale(struct bounded_text *text, const struct join_facts *facts, int64_t start, int64_t replicas)
{
    bounded_text_printf(text, "scale the StatefulSet to at least %lld", (long long)replicas);
    if (start != facts->set.start)
        bounded_text_printf(text, " with ordinals.start %lld", (long long)start);
}

struct voter_names {
    char url[MEMBERS_MAX][URL_BYTES];
};

/* For a cluster without quorum: advises a scale-up if the missing voters, taken from one member's local list, are on
 * the volumes of scaled-down pods. Returns false if they are not, or that is unknown. */
static bool add_scale_for_missing_voters(struct bounded_text *text, const struct join_facts *facts)
{
    const struct url_list *ours = &facts->settings.peer_urls;
    const struct member_owners owners = {.record = facts->record,
                                         .set = &facts->set,
                                         .peer_urls = ours,
                                         .view = facts->view,
                                         .cluster = facts->view->cluster};
    struct member_id voters[MEMBERS_MAX];
    struct voter_names names = {0};
    const struct voter_names *known = &names;
    struct missing_voters missing;
    size_t count = 0;

    for (size_t i = 0; facts->has_own_list && i < facts->view->list.count; i++) {
        const struct member *member = &facts->view->list.members[i];
        if (member->is_learner)
            continue;
        if (member->peer_urls.count > 0 && !url_list_overlaps(&member->peer_urls, ours)) /* our volume is empty */
            memcpy(names.url[count], member->peer_urls.url[0], URL_BYTES);
        voters[count++] = member->id;
    }
    if (!member_owner_find_missing(&owners, voters, known->url, count, &missing))
        return false;
    add_scale(text, facts, missing.start, missing.replicas);
    bounded_text_add_c(text, ": the missing voters are on the volumes of pods that were scaled down");
    if (missing.is_guess)
        bounded_text_add_c(text, " (matched by name; first check that no other StatefulSet has a pod of that name)");
    return true;
}

/* Advises a scale-up if, according to the set record, the pods that may have the data were scaled down. */
static bool add_scale_for_recorded_slots(struct bounded_text *text, const struct join_facts *facts)
{
    int64_t start, replicas;

    if (!find_scale(facts, &start, &replicas))
        return false;
    add_scale(text, facts, start, replicas);
    return add_awaited_slots(text, facts, ": the cluster's data may be on the volumes of ", false);
}

/* The slot that claimed the bootstrap may have completed it. False unless its pod is known to be scaled down. */
static bool add_claimant(struct bounded_text *text, const struct join_facts *facts)
{
    const struct stateful_set_facts *set = &facts->set;
    int64_t ordinal = stateful_set_ordinal(set->name, facts->record->claim.slot), end = set->start + set->replicas;

    if (set->answer != API_FOUND || set->replicas < 0 || ordinal < 0 || (ordinal >= set->start && ordinal < end))
        return false;
    if (ordinal < set->start)
        add_scale(text, facts, ordinal, end - ordinal);
    else
        add_scale(text, facts, set->start, ordinal + 1 - set->start);
    bounded_text_printf(text, ": the cluster's data may be on the volume of %s", facts->record->claim.slot);
    return true;
}

/* The bootstrap member can stop before it has written its slot, although another pod has recorded its cluster. */
static bool lacks_claimant(const struct set_record *record)
{
    if (record == NULL || record->state != RECORD_CLUSTER || !record->has_others)
        return false;
    for (size_t i = 0; i < record->slot_count; i++)
        if (strcmp(record->slots[i].name, record->claim.slot) == 0)
            return false;
    return true;
}

/* Names the members that must start while the recorded cluster is unavailable. False if the record names none. */
static bool add_members_to_start(struct bounded_text *text, const struct join_facts *facts)
{
    if (lacks_claimant(facts->record) && add_claimant(text, facts))
        return true;
    if (add_scale_for_recorded_slots(text, facts))
        return true;
    if (!add_awaited_slots(text, facts, "start these members first: ", false))
        return false;
    bounded_text_add_c(text, "; their volumes may hold the cluster's data, and this pod then joins them automatically");
    return true;
}

static bool waits_for_cluster(enum reason reason)
{
    return reason == REASON_RECORD_HAS_CLUSTER || reason == REASON_DEAD_DATA_WAITS || reason == REASON_REMAINS_WAIT ||
           reason == REASON_OLDER_THAN_RECORD;
}

bool message_misses_expected_cluster(const struct join_facts *facts, enum reason reason)
{
    return reason == REASON_WAIT_FOR_CLUSTER && cluster_id_is_known(facts->settings.expected_cluster) &&
           facts->settings.bootstrap != BOOTSTRAP_NEVER;
}

static void add_ways_to_expected_cluster(struct bounded_text *text, const struct join_facts *facts)
{
    if (!facts->has_api) {
        bounded_text_add_c(text,
                           "start the existing members, or correct --endpoints. If this member had the data, check "
                           "--data-dir, and that its disk is mounted. If the data is lost, see "
                           "docs/disaster-recovery.md. To start a new, empty cluster, remove --expect-cluster-id");
        return;
    }
    bounded_text_add_c(text,
                       "start the other members, if there are any, or bring the data back. The usual causes are a "
                       "hostPath on another node, an emptyDir and a wrong data directory. If the data is lost, "
                       "restore a snapshot with `kubectl usher restore`. To start a new, empty cluster, remove "
                       "--expect-cluster-id (with an adoption file: `kubectl usher inject --new-cluster`), and "
                       "delete the waiting pods, because no rollout replaces them");
}

static bool only_the_expected_id_differs(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    bool record_differs =
        record != NULL && record->state == RECORD_CLUSTER && cluster_id_differs(facts->wal.cluster, record->cluster);

    return cluster_id_differs(facts->wal.cluster, facts->settings.expected_cluster) && !record_differs;
}

static void add_remedy(struct bounded_text *text, const struct join_facts *facts, const struct join_decision *decision,
                       const struct message_details *details)
{
    enum reason reason = decision->reason;

    if (details->restore_advice != NULL && details->restore_advice[0] != '\0') {
        bounded_text_add_c(text, details->restore_advice);
        return;
    }
    if (message_misses_expected_cluster(facts, reason)) {
        add_ways_to_expected_cluster(text, facts);
        return;
    }
    if (reason == REASON_LEARNER_BEFORE_US && member_id_is_known(details->gone_learner)) {
        bounded_text_add_c(text, "start the learner's pod again or, if it is permanently gone, remove the learner: ");
        bounded_text_printf(text, "`etcd-usher remove-member %" PRIx64 "`", details->gone_learner.value);
        return;
    }
    if (reason == REASON_DATA_UNREADABLE && member_id_is_known(facts->wal.member)) { /* a WAL without a database */
        bounded_text_add_c(text, "check that the right volume is mounted at --data-dir. If the database is lost, the "
                                 "pod must join as a new member, which needs a quorum. Without one, start the other "
                                 "members, or see docs/disaster-recovery.md");
        return;
    }
    if (reason == REASON_NO_QUORUM_WAIT && facts->view != NULL && add_scale_for_missing_voters(text, facts))
        return;
    if (reason == REASON_NO_QUORUM_WAIT && !facts->has_own_list && add_scale_for_recorded_slots(text, facts))
        return; /* only learners respond, and they serve no member list */
    if (reason == REASON_CLAIMED_BY_OTHER && add_claimant(text, facts))
        return;
    if (waits_for_cluster(reason) && (add_members_to_start(text, facts) || decision->would_help.kind != PERMIT_UNKNOWN))
        return; /* if a permit would help, no member is left to start */
    if (reason == REASON_FOREIGN_CLUSTER && only_the_expected_id_differs(facts))
        bounded_text_add_c(text, "if a restore or a new installation has replaced the expected cluster with this one, "
                                 "set --expect-cluster-id (in an adoption file: clusterID) to the new ID, and restart "
                                 "this member before any other. Otherwise ");
    if (reason_has_remedy(reason))
        bounded_text_add_c(text,
                           facts->view == NULL ? reason_remedy(reason) : cluster_view_remedy(facts->view, reason));
}

/* With ordered pod management, the pods that this one waits for may be waiting for it. */
static void add_pod_order_note(struct bounded_text *text, const struct join_facts *facts,
                               const struct join_decision *decision)
{
    bool waits_for_voters = waits_for_cluster(decision->reason) || decision->reason == REASON_NO_QUORUM_WAIT;

    if (!waits_for_voters || decision->would_help.kind != PERMIT_UNKNOWN || !stateful_set_waits_for_us(&facts->set))
        return;
    begin_sentence(text);
    bounded_text_printf(text, "Note: %s; %s", reason_sentence(REASON_PODS_WAIT_FOR_US),
                        reason_remedy(REASON_PODS_WAIT_FOR_US));
}

static void add_what_to_do(struct bounded_text *text, const struct join_facts *facts,
                           const struct join_decision *decision, const struct message_details *details)
{
    bool is_access_denied =
        decision->action != JOIN_HOLD_REMOVED && facts->view != NULL && facts->view->access != REASON_UNKNOWN;
    /* Any other wait may end once the agent has access. */
    bool needs_own_remedy = decision->action == JOIN_REFUSE || decision->reason == REASON_CLUSTER_IS_OLDER;

    if (is_access_denied)
        bounded_text_printf(text, "%s%s", reason_remedy(facts->view->access), needs_own_remedy ? ". Also: " : "");
    if (!is_access_denied || needs_own_remedy) {
        add_remedy(text, facts, decision, details);
        add_pod_order_note(text, facts, decision);
    }
    if (!facts->file_permits.has_bad_entry && (facts->record == NULL || !facts->record->permits.has_bad_entry))
        return;
    begin_sentence(text);
    bounded_text_add_c(text, "A permit was ignored: it is malformed, or there are too many permits");
}

void message_for_join(const struct join_facts *facts, const struct join_decision *decision,
                      const struct message_details *details, struct message *out)
{
    struct bounded_text seen USHER_CLEANUP(bounded_text_done) = {.max_bytes = 8192};
    struct bounded_text next USHER_CLEANUP(bounded_text_done) = {.max_bytes = 4096};
    char permit[PERMIT_TEXT_BYTES];
    bool offers_permit = message_offered_permit(decision, permit);

    if (facts->record != NULL &&
        (decision->reason == REASON_FOREIGN_RECORD || decision->reason == REASON_OWNER_UNPROVEN)) {
        message_for_owner(facts->record, details->set_record, &facts->settings.peer_urls, out);
        return;
    }
    add_seen(&seen, facts, decision, details);
    if (needs_operator(decision))
        add_what_to_do(&next, facts, decision, details);
    add_idle_permit(&next, facts, decision);
    if (offers_permit)
        add_permit(&next, facts, decision);
    if (next.length_bytes > 0) /* it follows a colon */
        next.data[0] = (char)tolower((unsigned char)next.data[0]);
    if (message_misses_expected_cluster(facts, decision->reason))
        message_set(out, "this member has no data of the expected cluster %" PRIx64 ", and no member of it responds",
                    facts->settings.expected_cluster.value);
    else
        message_set(out, "%s", reason_sentence(decision->reason));
    message_seen(out, "%s", bounded_text_c(&seen));
    message_next(out, "%s", bounded_text_c(&next));
    if (offers_permit) /* last, so that it is easy to copy */
        add_permit_command(out, permit, details);
}
