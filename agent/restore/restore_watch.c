/* Follows a restore request to its verified result. The agents do the work, so this may be interrupted at any time. */
#include <stdio.h>
#include <string.h>

#include "restore_parts.h"
#include "usher/cluster/record_restore.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/rules/member_owner.h"

/* PAUSE_AFTER_MS: where the other site's cluster serves already, the members find it within this time. */
enum { RETRY_MS = 250, JSON_WAIT_MS = 3000, PAUSE_AFTER_MS = 10 * 1000, WRITE_MS = 5000 };
/* GIVE_UP_MS: a member that reports for this long that it cannot join has observed the new cluster several times. */
enum { ASK_AGENTS_MS = 2000, GIVE_UP_MS = 10 * 1000 };

static void find_unwanted(struct restore_run *run)
{
    const struct restore_request *request = &run->admin->usher.record.restore;
    struct stateful_set_facts set;

    restore_observe_set(run, &set);
    for (size_t i = 0; i < request->member_count; i++) {
        int64_t ordinal = stateful_set_ordinal(set.name, request->members[i].slot);
        run->progress.is_unwanted[i] =
            set.answer == API_FOUND && ordinal >= 0 && (ordinal < set.start || ordinal >= set.start + set.replicas);
    }
}

/* Other sites' pods have the same names. A slot without a member in the record has not joined the new cluster yet. */
static const struct volume_report *find_report(const struct restore_run *run, const char *slot)
{
    const struct set_record *record = &run->admin->usher.record;
    struct member_id id = set_record_slot(record, slot);

    for (size_t i = 0; i < run->asked.count; i++) {
        const struct volume_report *volume = &run->asked.volumes[i];
        if (volume->has_agent && strcmp(volume->slot, slot) == 0 &&
            (member_id_equals(volume->member, id) || !cluster_id_equals(volume->cluster, record->cluster)))
            return volume;
    }
    return NULL;
}

static void ask_agents(struct restore_run *run)
{
    const struct restore_request *request = &run->admin->usher.record.restore;

    if (deadline_is_over(run->ask_agents_at)) {
        observe_volumes(&run->admin->usher, &run->asked);
        run->ask_agents_at = deadline_in_ms(ASK_AGENTS_MS);
    }
    for (size_t i = 0; i < request->member_count; i++)
        run->progress.reports[i] = find_report(run, request->members[i].slot);
}

/* --gone also applies to a request that was made without it. */
static void note_lost(struct restore_run *run)
{
    struct usher *usher = &run->admin->usher;

    for (size_t i = 0; i < usher->settings->gone_count && !usher->settings->is_dry_run; i++)
        if (set_record_note_lost(apply_record_edit(usher), usher->settings->gone[i]) &&
            apply_record_swap(usher, deadline_never(), NULL))
            observe_record(usher);
}

/* A lease without keys goes through Raft, is refused under NOSPACE and CORRUPT like any write, and leaves no trace. */
static enum tri probe_write(struct restore_run *run)
{
    const struct world *world = run->admin->world;
    const char *address = usher_some_voter(&run->admin->usher, (struct member_id){0});
    struct etcd_answer answer = {0};

    if (address != NULL)
        world->maintenance.refresh_free_pages(world->self, address, deadline_in_ms(WRITE_MS), &answer);
    if (answer.outcome == CALL_OK && cluster_id_equals(answer.cluster, run->admin->usher.record.cluster))
        return TRI_YES;
    snprintf(run->write_problem, sizeof run->write_problem, "%.200s",
             answer.message[0] != '\0' ? answer.message : "no response");
    return TRI_NO;
}

static struct restore_decision decide(struct restore_run *run)
{
    struct usher *usher = &run->admin->usher;
    struct restore_progress *progress = &run->progress;
    struct restore_decision decision;
    enum restore_phase phase;

    observe_record(usher);
    note_lost(run);
    phase = set_record_restore_phase(&usher->record);
    *progress = (struct restore_progress){
        .record = &usher->record, .view = &usher->view, .raises_revisions = usher->settings->restore_bump > 0};
    run->write_problem[0] = '\0';
    if (phase == RESTORE_PHASE_JOINING || phase == RESTORE_PHASE_COMPLETE) {
        restore_observe_cluster(run);
        progress->health = run->admin->facts.health;
        find_unwanted(run);
    }
    decision = restore_follow(progress);
    if (decision.reason == REASON_RESTORE_JOINING && decision.slot != NULL) {
        ask_agents(run);
        return restore_follow(progress);
    }
    if (decision.step != STEP_PROBE)
        return decision;
    progress->accepts_writes = probe_write(run);
    return restore_follow(progress);
}

/* Conflicts with the last member to join are usual at this time. If all tries fail, the next run verifies again. */
static void note_verified(struct restore_run *run)
{
    struct usher *usher = &run->admin->usher;

    run->verified = usher->record;
    for (unsigned tries = 0; tries < RESTORE_WRITE_TRIES && !usher->settings->is_dry_run; tries++) {
        if (tries > 0)
            observe_record(usher);
        if (strcmp(usher->record.restore.id, run->verified.restore.id) != 0 ||
            !set_record_note_verified(apply_record_edit(usher)))
            break;
        if (apply_record_swap(usher, deadline_never(), NULL)) {
            usher_event_text(usher, false, "RestoreComplete",
                             "the restored cluster has all its voters, and accepts writes");
            break;
        }
    }
    usher->record = run->verified; /* the result describes what was verified, whatever a later read returned */
}

enum usher_exit restore_watch(struct restore_run *run, struct usher_error *err)
{
    const struct settings *settings = run->admin->settings;
    struct deadline by = admin_timeout(run->admin);
    struct deadline report_by =
        admin_wants_json(run->admin) || settings->is_dry_run ? deadline_in_ms(JSON_WAIT_MS) : deadline_never();
    struct deadline pause_at = deadline_in_ms(PAUSE_AFTER_MS), give_up_at = deadline_in_ms(GIVE_UP_MS);
    struct message message, last = {0};

    run->ask_agents_at = deadline_in_ms(0);
    for (;;) {
        struct restore_decision decision = decide(run);
        bool is_blocked = decision.reason == REASON_RESTORE_CANNOT_JOIN;
        restore_explain(run, &decision, &message);
        if (decision.step == STEP_DONE)
            note_verified(run);
        if (decision.step != STEP_PAUSE)
            pause_at = deadline_in_ms(PAUSE_AFTER_MS);
        if (!is_blocked)
            give_up_at = deadline_in_ms(GIVE_UP_MS);
        if (decision.step == STEP_FAIL && (!is_blocked || deadline_is_over(give_up_at)))
            return restore_finish(run, &decision, &message, USHER_EXIT_FAILED, err);
        if (decision.step == STEP_DONE ||
            (!is_blocked && deadline_is_over(decision.step == STEP_PAUSE ? pause_at : report_by)))
            return restore_finish(run, &decision, &message, USHER_EXIT_DONE, err);
        if (deadline_is_over(by) || admin_is_interrupted(run->admin)) {
            message_prepend(
                &message,
                "no longer waiting; the restore continues, and `etcd-usher restore` follows it again. Its state: ");
            decision.step = STEP_WAIT;
            return restore_finish(run, &decision, &message,
                                  deadline_is_over(by) ? USHER_EXIT_TIMEOUT : USHER_EXIT_FAILED, err);
        }
        if (!admin_wants_json(run->admin) && decision.step == STEP_WAIT && strcmp(message.text, last.text) != 0)
            admin_print(run->admin, "%s", message.text);
        last = message;
        (void)admin_sleep(run->admin, RETRY_MS, deadline_never());
    }
}
