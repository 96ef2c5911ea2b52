/* A restart that would cost the quorum is held back, and who leads hands the leadership over before it stops. */
#include <string.h>

#include "leave.h"
#include "usher/core/remove/leave_proof.h"
#include "usher/host/log.h"
#include "usher/join/observe.h"
#include "usher/sidecar/duty.h"

enum { PODS_AGAIN_MS = 2000, POD_MS = 500, PODS_MS = 1000, MOVE_MS = 3000, LOOK_AGAIN_MS = 200, EVENTS_MAX = 3 };

static void begin(struct restart_care *care, int64_t asked_since_ms)
{
    if (care->is_holding && care->asked_since_ms == asked_since_ms)
        return;
    *care = (struct restart_care){.is_holding = true, .asked_since_ms = asked_since_ms, .others_end_since_ms = -1};
}

/* What was heard of the pod of this member; a free place where nothing was. NULL: there is none. */
static struct heard_pod *heard_of(struct restart_care *care, struct member_id member)
{
    struct heard_pod *free = NULL;

    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        if (member_id_equals(care->others[i].member, member))
            return &care->others[i];
        if (free == NULL && !member_id_is_known(care->others[i].member))
            free = &care->others[i];
    }
    return free;
}

/* An answer that is missing takes nothing back. */
static void hear(struct heard_pod *heard, struct member_id member, const struct pod_facts *pod, int64_t ordinal, int64_t now_ms)
{
    if (heard == NULL || pod->answer == API_UNKNOWN)
        return;
    if (pod->answer == API_NOT_FOUND && heard->pod.answer != API_NOT_FOUND)
        heard->gone_since_ms = now_ms;
    heard->member = member;
    heard->is_unscheduled = pod->is_unscheduled;
    heard->pod = (struct other_pod){.answer = pod->answer, .is_ending = pod->answer == API_FOUND && pod->is_deleted, .ordinal = ordinal};
}

static bool is_far(const struct turn *turn, const struct member *member)
{
    return !member_id_equals(member->id, turn->id) && set_record_find(&turn->usher->record, member->id) == NULL;
}

static bool has_far_members(const struct turn *turn)
{
    const struct member_list *list = &turn->usher->view.list;

    for (size_t i = 0; i < list->count; i++)
        if (is_far(turn, &list->members[i]))
            return true;
    return false;
}

/* An agent that does not answer takes nothing back. */
static void hear_far(struct heard_pod *heard, struct member_id member, const struct told_end *told, const char *our_set_uid)
{
    if (heard == NULL || !told->was_heard)
        return;
    heard->member = member;
    heard->pod = (struct other_pod){.answer = API_FOUND,
                                    .is_ending = told->end.is_ending,
                                    .set_order = strcmp(told->end.set_uid, our_set_uid),
                                    .ordinal = told->end.ordinal};
}

/* The pods of other sets may be in other Kubernetes clusters: their etcd-ushers tell. */
static void ask_far_pods(struct leaving *leaving, const struct turn *turn)
{
    const struct world *world = turn->usher->world;
    const struct member_list *list = &turn->usher->view.list;
    struct told_end told[MEMBERS_MAX];

    if (world->told_ends == NULL || !has_far_members(turn))
        return;
    world->told_ends(world->self, list, deadline_in_ms(PODS_MS), told);
    for (size_t i = 0; i < list->count; i++)
        if (is_far(turn, &list->members[i]))
            hear_far(heard_of(&leaving->restart, list->members[i].id), list->members[i].id, &told[i], leaving->pod.set_uid);
}

/* Of two pods that end at once each sees the other one healthy, and who is down may have nobody to make his pod: the API alone shows it. */
static void read_other_pods(struct leaving *leaving, const struct turn *turn, const struct restart_facts *facts, int64_t now_ms)
{
    const struct world *world = turn->usher->world;
    const struct member_list *list = &turn->usher->view.list;
    struct restart_care *care = &leaving->restart;
    struct deadline deadline = deadline_in_ms(PODS_MS);

    if (world->read_pod == NULL || facts->leave->pod_is_deleted != TRI_YES || now_ms < care->pods_again_at_ms)
        return;
    care->pods_again_at_ms = now_ms + PODS_AGAIN_MS;
    for (size_t i = 0; i < list->count; i++) {
        const struct record_slot *slot = set_record_find(&turn->usher->record, list->members[i].id);
        struct pod_facts pod = {0};
        struct usher_error err = {0};
        if (slot == NULL || member_id_equals(list->members[i].id, turn->id))
            continue;
        world->read_pod(world->self, slot->name, deadline_earlier(deadline, deadline_in_ms(POD_MS)), &pod, &err);
        hear(heard_of(care, list->members[i].id), list->members[i].id, &pod, stateful_set_ordinal(leaving->pod.set_name, slot->name),
             now_ms);
    }
    ask_far_pods(leaving, turn);
}

static void fill_others(struct leaving *leaving, const struct turn *turn, struct restart_facts *facts, int64_t now_ms)
{
    struct restart_care *care = &leaving->restart;
    const struct member_list *list = &turn->usher->view.list;
    bool is_any = false;

    for (size_t i = 0; i < list->count; i++) {
        const struct heard_pod *heard = heard_of(care, list->members[i].id);
        if (heard == NULL || !member_id_is_known(heard->member))
            continue;
        facts->others[i] = heard->pod;
        facts->others[i].gone_for_ms = heard->pod.answer == API_NOT_FOUND ? now_ms - heard->gone_since_ms : 0;
        is_any |= heard->pod.is_ending && facts->health.is_healthy[i];
    }
    if (!is_any)
        care->others_end_since_ms = -1;
    else if (care->others_end_since_ms < 0)
        care->others_end_since_ms = now_ms;
    facts->others_end_for_ms = is_any ? now_ms - care->others_end_since_ms : 0;
}

/* Reports each new text once. The peer URLs are probed for the text alone, so it is refreshed only as often as the pods are read. */
static void say(struct leaving *leaving, const struct turn *turn, const struct restart_facts *facts,
                const struct restart_decision *decision)
{
    const struct world *world = turn->usher->world;
    struct restart_care *care = &leaving->restart;
    char words[sizeof care->said];

    if (care->said_for == decision->reason && world->now_ms(world->self) < care->say_again_at_ms)
        return;
    restart_describe(turn, care, facts, decision, words, sizeof words);
    care->said_for = decision->reason;
    care->say_again_at_ms = world->now_ms(world->self) + PODS_AGAIN_MS;
    if (strcmp(care->said, words) == 0)
        return;
    memcpy(care->said, words, sizeof words);
    turn_tell_asker(turn, care->said);
    turn_note(turn, "hold", decision->reason, care->said);
    log_line(LOG_LEVEL_WARN, reason_name(decision->reason), "hold: %s", care->said);
    if (decision->reason == REASON_RESTART_QUORUM && care->events < EVENTS_MAX) {
        care->events++;
        usher_event(turn->usher, true, "RestartHeld", care->said);
    }
}

static void move_leader(struct leaving *leaving, const struct turn *turn, const struct restart_decision *decision)
{
    struct usher *usher = turn->usher;
    const struct world *world = usher->world;
    struct etcd_answer answer = {0};

    leaving->leader_moves_tried++;
    turn_say(turn, "move-leader", decision->reason, "");
    world->move_leader(world->self, usher->settings->local_endpoint, decision->target, deadline_in_ms(MOVE_MS), &answer);
    if (answer.outcome == CALL_OK)
        usher->counters.leader_moves++;
    else
        log_warn("the leadership was not moved: %s", answer.message);
}

/* Nobody is asked where no answer could hold us back; who leads hands over, be there an API or not. */
static struct restart_decision judge(struct leaving *leaving, const struct turn *turn, struct restart_facts *restart,
                                     struct leave_facts *leave)
{
    const struct world *world = turn->usher->world;
    int64_t now_ms = world->now_ms(world->self);

    restart->without_quorum_ms = turn->quorum_read_at_ms < 0 ? -1 : now_ms - turn->quorum_read_at_ms;
    restart->has_api = world->read_pod != NULL && !leaving_is_forbidden(leaving);
    restart->set_ends = stateful_set_ends(&leaving->set);
    if (leave->pod_is_deleted == TRI_UNKNOWN && restart->has_api)
        leave->pod_is_deleted = TRI_YES; /* would it matter? */
    if (restart_decide(restart).action == RESTART_GO && (restart->has_api || !member_id_equals(leave->leader, leave->ours)))
        return (struct restart_decision){0};
    observe_health(turn->usher, &restart->health);
    leaving_read_proof(leaving, turn); /* is it our pod's end, and is the set still there? --leave may have had no need to know */
    leave->pod_is_deleted = leave_pod_is_deleted(&leaving->pod, turn->usher->settings->pod_uid);
    leave->ordinal = leaving->pod.ordinal;
    read_other_pods(leaving, turn, restart, now_ms);
    restart->set_ends = stateful_set_ends(&leaving->set);
    restart->is_orphaned = leaving->pod.answer == API_FOUND && leaving->pod.set_name[0] == '\0';
    fill_others(leaving, turn, restart, world->now_ms(world->self));
    return restart_decide(restart);
}

/* Two pods of two sets that end at once each ask what the other one shows: whoever asks only after having shown its own end cannot miss that of the
 * other one. */
static bool shows_its_end(struct leaving *leaving, const struct turn *turn)
{
    if (leaving->end_is_shown || turn->usher->world->told_ends == NULL || !has_far_members(turn))
        return false;
    leaving_read_proof(leaving, turn);
    leaving->end_is_shown = leave_pod_is_deleted(&leaving->pod, turn->usher->settings->pod_uid) == TRI_YES;
    return leaving->end_is_shown;
}

static void say_released(const struct turn *turn, const struct restart_care *care, bool is_deadline_over)
{
    static const char expired[] =
        "the grace period is ending, so etcd stops now; the cluster may have no quorum until more voters are back";

    if (is_deadline_over) {
        log_line(LOG_LEVEL_WARN, reason_name(care->said_for), "%s", expired);
        usher_event(turn->usher, true, "RestartHoldExpired", expired);
    } else {
        log_info("this restart is held back no longer");
    }
}

bool leaving_holds_restart(struct leaving *leaving, const struct turn *turn, const struct leave_facts *facts)
{
    const struct world *world = turn->usher->world;
    struct leave_facts leave = *facts;
    struct restart_facts restart = {.leave = &leave};
    struct restart_decision decision;

    if (shows_its_end(leaving, turn))
        return true;
    begin(&leaving->restart, turn->leaving_since_ms);
    decision = judge(leaving, turn, &restart, &leave);
    switch (decision.action) {
    case RESTART_HOLD:
        say(leaving, turn, &restart, &decision);
        world->wait(world->self, deadline_in_ms(LOOK_AGAIN_MS));
        return true;
    case RESTART_MOVE_LEADER:
        move_leader(leaving, turn, &decision);
        return true;
    case RESTART_GO:
        break;
    }
    if (leaving->restart.said[0] != '\0')
        say_released(turn, &leaving->restart, leave.is_deadline_over);
    leaving->restart.is_holding = false;
    return false;
}
