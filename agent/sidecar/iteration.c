/* The functions through which a task reports decisions, and changes state other than its own (task.h). */
#include <stdio.h>
#include <string.h>

#include "usher/join/observe.h"
#include "usher/sidecar/sidecar.h"
#include "usher/util/log.h"

bool iteration_is_listed(const struct turn *turn)
{
    const struct cluster_view *view = &turn->usher->view;

    return view->live == LIVE_REACHABLE && cluster_id_equals(view->cluster, turn->cluster) &&
           member_id_is_known(turn->id) && turn->own.answered &&
           (turn->membership == MEMBERSHIP_LEARNER || turn->membership == MEMBERSHIP_VOTER);
}

void iteration_note(const struct turn *turn, const char *action, enum reason reason, const char *text)
{
    struct reported_decision *last = &turn->sidecar->last;

    last->reason = reason;
    snprintf(last->action, sizeof last->action, "%s", action);
    snprintf(last->text, sizeof last->text, "%s", text[0] != '\0' ? text : reason_sentence(reason));
}

void iteration_report(const struct turn *turn, const char *action, enum reason reason, const char *text)
{
    const struct reported_decision *last = &turn->sidecar->last;
    bool is_new = last->reason != reason || strcmp(last->action, action) != 0;

    iteration_note(turn, action, reason, text);
    if (is_new)
        log_line(LOG_LEVEL_INFO, reason_name(reason), "%s: %s", action, last->text);
}

void iteration_again_in(const struct turn *turn, int64_t again_in_ms)
{
    int64_t *soonest_ms = &turn->sidecar->again_in_ms;

    if (*soonest_ms == 0 || again_in_ms < *soonest_ms)
        *soonest_ms = again_in_ms;
}

void iteration_rerun_task_at(const struct turn *turn, int64_t at_ms)
{
    turn->sidecar->alone = turn->sidecar->task_index;
    turn->sidecar->rerun_at_ms = at_ms;
}

void iteration_set_wide_poll(const struct turn *turn, bool looks_wide)
{
    turn->sidecar->looks_wide[turn->sidecar->task_index] = looks_wide;
}

void iteration_poll_local_next(const struct turn *turn) { turn->sidecar->look.local_is_enough = true; }

void iteration_poll_again(const struct turn *turn) { sidecar_look(turn->sidecar); }

void iteration_poll_all(const struct turn *turn)
{
    turn->sidecar->look.is_patient = true;
    sidecar_look(turn->sidecar);
    turn->sidecar->look.is_patient = false;
}

void iteration_change_state(const struct turn *turn, enum standing_change change)
{
    standing_change(&turn->sidecar->turn.standing, change);
}

bool iteration_read_record(const struct turn *turn)
{
    struct usher *usher = turn->usher;

    usher->edited = usher->record;
    observe_record(usher);
    if (usher->record.state != RECORD_UNREADABLE)
        return true;
    usher->record = usher->edited;
    return false;
}

void iteration_update_record_at(const struct turn *turn, int64_t at_ms)
{
    turn->sidecar->turn.record_again_at_ms = at_ms;
}

void iteration_defer_record_read(const struct turn *turn, int64_t at_ms)
{
    turn->sidecar->look.seeds_again_at_ms = at_ms;
}

void iteration_send_progress(const struct turn *turn, const char *text)
{
    const struct leave_door *door = &turn->sidecar->door;
    door->say(door->self, text);
}

void iteration_answer_leave(const struct turn *turn, enum usher_exit exit, enum reason reason, const char *text,
                            bool is_final)
{
    const struct leave_door *door = &turn->sidecar->door;

    door->done(door->self, exit, reason, text, is_final);
    turn->sidecar->turn.leaving_since_ms = -1;
}

void iteration_limit_leave(const struct turn *turn, int64_t limit_ms) { turn->sidecar->turn.leave_limit_ms = limit_ms; }
