/* What `etcd-usher restore` prints: text for people, and one JSON line for the plugin. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "restore_parts.h"
#include "usher/backup/snapshot/snapshot_location.h"
#include "usher/cluster/record_restore.h"
#include "usher/cluster/version.h"
#include "usher/util/json_fields.h"
#include "usher/volume/data_survey.h"

enum { SURVEY_MS = 60 * 1000 };

static void report_row(const struct restore_run *run, bool is_chosen, const char *kind, uint64_t revision, int64_t at_s,
                       const char *name)
{
    static const struct terminal plain = {0};
    char age[24], clean[LOCATION_TEXT_BYTES];

    terminal_text_clean(&plain, name, clean, sizeof clean);
    admin_print(run->admin, "%c %-8s  %12" PRIu64 "  %7s  %s", is_chosen ? '>' : ' ', kind, revision,
                restore_age_text(at_s, age), clean);
}

static bool is_chosen(const struct restore_run *run, const struct restore_source *source)
{
    const struct restore_source *chosen = &run->facts.chosen;

    return run->facts.is_staged && source->is_volume == chosen->is_volume && !run->history.is_folded &&
           strcmp(source->name, chosen->is_volume ? run->admin->settings->join.slot_name : chosen->name) == 0;
}

static bool has_target(const struct restore_run *run)
{
    const struct history_target *target = &run->admin->settings->history.to;

    return target->revision != 0 || target->time_ms != 0;
}

/* For a chosen source that has no row among the others. "changes" is the row of the whole continuous backup. */
static const char *chosen_kind(const struct restore_run *run)
{
    if (run->facts.chosen.is_volume)
        return "volume";
    if (has_target(run))
        return "target";
    return run->history.segment_count > 0 ? "replayed" : "snapshot";
}

void restore_report_sources(const struct restore_run *run)
{
    const struct restore_facts *facts = &run->facts;
    bool is_listed = false;

    if (facts->mode == RESTORE_BY_JOINING || (facts->sources.count == 0 && !facts->is_staged))
        return;
    admin_print(run->admin, "  %-8s  %12s  %7s  %s", "SOURCE", "REVISION", "AGE", "NAME");
    if (facts->live_revision > 0)
        admin_print(run->admin, "  %-8s  %12" PRIu64 "  %7s  %s", "cluster", facts->live_revision, "now",
                    "the running cluster");
    else if (restore_has_quorum(facts))
        admin_print(run->admin, "  %-8s  %12s  %7s  %s", "cluster", "unknown", "now",
                    "the running cluster, which refuses the agent's credentials");
    for (size_t i = 0; i < facts->sources.count; i++) {
        const struct restore_source *source = &facts->sources.list[i];
        bool is_it = is_chosen(run, source);
        report_row(run, is_it,
                   source->is_volume       ? "volume"
                   : source->is_continuous ? "changes"
                                           : "snapshot",
                   is_it ? facts->chosen.revision : source->revision, source->at_s, source->name);
        is_listed |= is_it;
    }
    if (facts->is_staged && !is_listed)
        report_row(run, true, chosen_kind(run), facts->chosen.revision, facts->chosen.at_s, facts->chosen.name);
}

/* Applications with their own users go on writing, while an agent without a login backs nothing up. */
static void warn_of_refused_login(const struct restore_run *run)
{
    if (run->facts.live_revision == 0 && restore_has_quorum(&run->facts) && !run->facts.chosen.is_volume)
        admin_print(run->admin, "warning: a backup may lack all writes since etcd began to refuse the agent's "
                                "credentials. A new snapshot with --from-volume has them "
                                "(docs/security.md#if-roots-password-is-lost)");
}

static void report_warnings(const struct restore_run *run)
{
    const struct settings *settings = run->admin->settings;
    const struct join_facts *local = run->facts.local;
    const struct restore_source *newer = restore_newer_source(&run->facts);
    struct etcd_version version = version_parse(local->etcd_version);
    /* The user who names a revision or a time wants to go back, but not further than that. */
    bool is_older_on_purpose = has_target(run) && run->history.ends_before_target[0] == '\0';
    char source[SOURCE_TEXT_BYTES];

    if (run->facts.mode == RESTORE_FROM_VOLUME && local->record->state == RECORD_CLUSTER &&
        rescue_has_quorum_of_volumes(&run->facts.volumes))
        admin_print(run->admin, "warning: " RESCUE_PREFER_REPAIR);
    warn_of_refused_login(run);
    if (newer != NULL && !is_older_on_purpose) {
        restore_describe_source(newer, source, sizeof source);
        admin_print(run->admin, "warning: %s %s newer than the chosen source", source,
                    restore_source_is_unordered(&run->facts) ? "may be" : "is");
    }
    if (cluster_id_differs(run->facts.chosen.cluster, restore_target_cluster(local->record)))
        admin_print(run->admin, "warning: this snapshot is from cluster %" PRIx64 ", %s",
                    run->facts.chosen.cluster.value,
                    set_record_forgot(local->record, run->facts.chosen.cluster) ? "which ran here before"
                                                                                : "which never ran here");
    if (local->snapshot.has_auth == TRI_YES && local->has_credentials == TRI_UNKNOWN)
        admin_print(run->admin, "warning: not checked whether the agent's etcd user exists in this snapshot");
    if (local->snapshot.has_auth == TRI_NO && settings->tls.user[0] != '\0')
        admin_print(run->admin, "warning: authentication is disabled in this snapshot: the restored cluster accepts "
                                "anonymous clients until --enable-auth (the chart's auth.autoEnable) enables it, or "
                                "you run `etcdctl auth enable`");
    if (settings->restore_bump == 0 || (version_is_known(version) && !etcd_has(version, ETCD_BUMPS_REVISION)))
        admin_print(run->admin,
                    "warning: the revision will decrease (%s): restart all clients that watch keys after the restore",
                    settings->restore_bump == 0 ? "--restore-bump is 0" : "a revision bump needs etcd 3.5.10 or later");
    if (local->quota_bytes == 0 || local->restore_tool == RESTORE_TOOL_UNKNOWN)
        admin_print(run->admin, "warning: not checked, because etcd's container has not reported it: %s",
                    local->quota_bytes == 0 ? "etcd's quota" : "whether etcd's image has etcdutl");
}

static void report_join(const struct restore_run *run, const char *ours)
{
    struct cluster_id kept = restore_cluster_to_join(&run->facts);

    if (cluster_id_is_known(kept))
        admin_print(
            run->admin,
            "All members of this site will stop, leave cluster %s, and join cluster %" PRIx64
            ". Writes that only %s has will be lost. Restart its clients afterwards: the revision may decrease.",
            ours, kept.value, ours);
    else
        admin_print(
            run->admin,
            "All members of this site will stop, leave cluster %s, and join the cluster that another site restores.",
            ours);
}

/* A member that was cut off before the outage has missed all writes since then. */
static void report_rescued_volume(const struct restore_run *run)
{
    char age[24];

    for (size_t i = 0; i < run->facts.sources.count; i++) {
        const struct restore_source *source = &run->facts.sources.list[i];
        if (!source->is_volume || !is_chosen(run, source))
            continue;
        if (source->at_s > 0)
            admin_print(
                run->admin,
                "%s last had a quorum %s ago. Writes that the other members accepted after that are not on its volume.",
                source->name, restore_age_text(source->at_s, age));
        else
            admin_print(run->admin,
                        "warning: it is unknown when %s last had a quorum. Writes that the other members "
                        "accepted while it was down or cut off are not on its volume",
                        source->name);
    }
}

/* Only the database is restored, and the WAL beside it may be far ahead. */
static void report_rescued_log(const struct restore_run *run)
{
    const struct settings *settings = run->admin->settings;
    struct data_survey survey;
    struct message loss;

    data_survey_read(settings->data_dir, settings->wal_dir, version_parse(run->facts.local->etcd_version),
                     deadline_in_ms(SURVEY_MS), &survey);
    if (data_survey_describe_loss(&survey, &loss))
        admin_print(run->admin, "warning: the rescue keeps only the database of %s, and %s", settings->join.slot_name,
                    loss.text);
    else
        admin_print(run->admin, "The database of %s has every write that is in its WAL.", settings->join.slot_name);
}

static void report_lost_members(const struct restore_run *run)
{
    const struct restore_members *members = &run->facts.members;

    for (size_t i = 0; i < members->list.count; i++)
        if (members->of[i].is_ours && restore_member_is_lost(&run->facts, i))
            admin_print(run->admin, "%s %s. The restore does not wait for it; it joins when it starts again.",
                        members->list.members[i].name, members->of[i].is_gone ? "is declared lost" : "is not running");
}

void restore_report_plan(const struct restore_run *run)
{
    const struct settings *settings = run->admin->settings;
    char cluster[ID_TEXT_BYTES];

    id_to_hex(restore_target_cluster(run->facts.local->record).value, cluster);
    if (run->facts.mode == RESTORE_BY_JOINING) {
        report_join(run, cluster);
    } else {
        report_warnings(run);
        report_rescued_volume(run);
        if (run->facts.mode == RESTORE_FROM_VOLUME)
            report_rescued_log(run);
        snapshot_print_history(run->admin, &run->history);
        admin_print(run->admin,
                    "All members will stop, and %s will replace cluster %s with the data at revision %" PRIu64
                    ". All later writes will be lost. Clients are not served until the new cluster is up.",
                    settings->join.slot_name, cluster, run->facts.chosen.revision);
    }
    report_lost_members(run);
    if (run->reset_users[0] != '\0')
        admin_print(
            run->admin,
            "In the restored data, the password of %s will be the agent's current one (--reset-root-password). "
            "Application users (auth.users) get their current passwords too. Any other user keeps the snapshot's.",
            run->reset_users);
    else if (settings->resets_root_password)
        admin_print(run->admin, "--reset-root-password changes nothing: this snapshot has no other password for root.");
    admin_print(run->admin, "The old data stays on each volume, in usher-archive-*-replaced-*.");
    if (cluster_id_is_known(settings->join.expected_cluster))
        admin_print(run->admin, "warning: the cluster ID changes: update --expect-cluster-id afterwards. Until then, a "
                                "member starts only while it can read the set record. If you use an adoption file, run "
                                "`kubectl usher inject --check --adoption FILE` again");
}

/* --- The result --- */
void restore_plan_id(const struct restore_run *run, char out[RESTORE_PLAN_ID_BYTES])
{
    const struct usher *usher = &run->admin->usher;
    char revision[22] = "";

    if (run->history.has_segments || run->is_from_cluster)
        snprintf(revision, sizeof revision, ".%" PRIu64, run->history.revision);
    snprintf(out, RESTORE_PLAN_ID_BYTES, "%" PRIx64 "-%.16s%s-%s", restore_target_cluster(&usher->record).value,
             run->is_from_cluster ? RESTORE_PLAN_LIVE : usher->facts.snapshot.sha256, revision,
             restore_has_quorum(&run->facts) ? "quorum" : "outage");
}

static const char *step_name(enum restore_step step)
{
    static const char *const names[] = {
        [STEP_REFUSE] = "refuse",   [STEP_WAIT] = "wait",   [STEP_ELSEWHERE] = "elsewhere",
        [STEP_REQUEST] = "confirm", [STEP_PAUSE] = "pause", [STEP_DONE] = "done"};

    return names[step] != NULL ? names[step] : "fail";
}

/* The message comes last: it is the only field that can hold arbitrary text. */
static void print_json(const struct restore_run *run, const struct restore_decision *decision, const char *text)
{
    const struct usher *usher = &run->admin->usher;
    bool has_request = set_record_restore_phase(&usher->record) != RESTORE_PHASE_NONE;
    char cluster[ID_TEXT_BYTES], plan[RESTORE_PLAN_ID_BYTES];
    json_t *result;

    id_to_hex(usher->record.cluster.value, cluster);
    restore_plan_id(run, plan);
    result = json_pack(
        "{s:s, s:s, s:o, s:s, s:s, s:s, s:b, s:s, s:I, s:o}", "step", step_name(decision->step), "reason",
        reason_name(decision->reason), "pod", foreign_text(decision->slot != NULL ? decision->slot : ""), "request",
        has_request ? usher->record.restore.id : "", "plan", plan, "sha256", usher->facts.snapshot.sha256,
        "snapshot_ok", (int)(run->facts.is_staged && restore_object(&usher->facts) == OBJECTION_NONE), "cluster_id",
        cluster_id_is_known(usher->record.cluster) ? cluster : "", "revision",
        (json_int_t)cluster_view_revision(&usher->view, usher->record.cluster), "message", foreign_text(text));
    admin_print_json(run->admin, result);
}

enum usher_exit restore_finish(const struct restore_run *run, const struct restore_decision *decision,
                               const struct message *message, enum usher_exit exit, struct usher_error *err)
{
    if (admin_wants_json(run->admin))
        print_json(run, decision, message->text);
    if (exit == USHER_EXIT_DONE)
        admin_print(run->admin, "%s", message->text);
    else if (message != &err->message)
        usher_error_message(err, message);
    return err->exit = exit;
}
