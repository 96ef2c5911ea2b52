#include "dead.h"

#include <stdio.h>
#include <string.h>

#include "usher/core/sidecar/member_owner.h"
#include "usher/join/apply.h"
#include "usher/join/ask_members.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"
#include "usher/util/log.h"

enum {
    STATUS_MS = 1000,
    ROUNDS_IN_AFTER = 10,
    ROUND_LEAST_MS = 5000,
    ROUND_MOST_MS = 30 * 1000,
    GAUGES_MS = 10 * 1000
};

bool dead_find_down(const struct turn *turn, bool only_ours, bool out_is_down[MEMBERS_MAX])
{
    const struct stateful_set_facts set = stateful_set_named(turn->usher->settings->pod_name);
    const struct seat_book book = {
        .record = &turn->usher->record, .set = &set, .peer_urls = &turn->usher->settings->join.peer_urls};
    const struct usher *usher = turn->usher;
    const struct member_list *list = &usher->view.list;
    struct member_answers answers;
    bool some_down = false;

    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        out_is_down[i] = !member_id_equals(member->id, turn->id) && (!only_ours || seat_may_be_ours(&book, member));
    }
    ask_members(usher->world, &usher->view, out_is_down, deadline_in_ms(STATUS_MS), &answers);
    for (size_t i = 0; i < list->count; i++) {
        out_is_down[i] &= answers.address[i] == NULL;
        some_down |= out_is_down[i];
    }
    return some_down;
}

static void say(struct dead_care *care, const struct dead_kind *kind, const struct turn *turn,
                const struct dead_decision *decision)
{
    char name[NAME_BYTES];

    if (care->said == decision->reason)
        return;
    care->said = decision->reason;
    if (decision->reason == REASON_UNKNOWN)
        return;
    kind->name(kind->memory, turn, care->watch.target, name);
    log_line(LOG_LEVEL_INFO, reason_name(decision->reason), "%s: %s", name, reason_sentence(decision->reason));
}

static void tell_removed(struct dead_care *care, const struct dead_kind *kind, const struct turn *turn,
                         struct member_id id, const char *name)
{
    char hex[ID_TEXT_BYTES], text[NAME_BYTES + 256];

    care->asked = (struct member_id){0};
    turn->usher->counters.removals++;
    id_to_hex(id.value, hex);
    snprintf(text, sizeof text, "member %s (%.200s) was removed: %s", hex, name, kind->why);
    usher_warn(turn->usher, kind->remove, kind->event, text);
}

static void remove_dead(struct dead_care *care, const struct dead_kind *kind, const struct turn *turn,
                        struct member_id target)
{
    struct usher *usher = turn->usher;
    const struct world *world = usher->world;
    struct etcd_answer answer = {0};
    char hex[ID_TEXT_BYTES], name[NAME_BYTES];

    kind->name(kind->memory, turn, target, name);
    id_to_hex(target.value, hex);
    world->remove(world->self, usher->settings->local_endpoint, target, deadline_in_ms(WRITE_CALL_MS), &answer);
    if (answer.outcome != CALL_OK) {
        log_line(LOG_LEVEL_INFO, reason_name(kind->remove), "removing member %s failed: %s", hex, answer.message);
        if (answer.outcome == CALL_UNKNOWN) {
            care->asked = target;
            memcpy(care->asked_name, name, sizeof name);
        }
        return;
    }
    care->watch = (struct dead_watch){0}; /* one removal at a time: the next member's timer starts now */
    tell_removed(care, kind, turn, target, name);
}

static void set_due(struct dead_care *care, const struct turn *turn, bool is_due)
{
    care->is_due = is_due;
    turn_look_wide(turn, is_due);
}

/*
 * Runs when a removal is due. Reads the peer metrics twice, polling all members meanwhile, and then checks everything
 * again right before the removal.
 */
static void read_gauges(struct dead_care *care, const struct dead_kind *kind, const struct turn *turn, int64_t now_ms)
{
    struct usher *usher = turn->usher;
    struct member_id asked = care->watch.target, target = asked; /* the metrics are only about `asked` */
    bool is_second = gauge_is_second(&care->gauge, asked, now_ms);
    enum gauge_verdict gauge =
        gauge_watch_read(&care->gauge, usher->world, &usher->view, asked, deadline_in_ms(GAUGE_READ_MS));
    struct dead_decision decision;

    if (gauge == GAUGE_CONNECTED && !is_second && kind->silence_outweighs)
        gauge = GAUGE_UNKNOWN;
    set_due(care, turn, gauge == GAUGE_UNKNOWN && now_ms - care->watch.seen_ms < GAUGES_MS);
    if (gauge == GAUGE_CONNECTED)
        care->watch = (struct dead_watch){0};
    if (gauge != GAUGE_DOWN)
        return;
    turn_look_again(turn); /* the quorum rule needs a fresh member list */
    if (!kind->read_again(turn) || !kind->may_care(turn))
        return;
    decision = kind->look(kind->memory, turn, gauge, &target);
    say(care, kind, turn, &decision);
    if (decision.action == DEAD_REMOVE && member_id_equals(target, asked))
        remove_dead(care, kind, turn, target);
}

static int64_t round_ms(int64_t after_ms)
{
    int64_t part_ms = after_ms / ROUNDS_IN_AFTER;

    return part_ms < ROUND_LEAST_MS ? ROUND_LEAST_MS : part_ms > ROUND_MOST_MS ? ROUND_MOST_MS : part_ms;
}

void dead_take_turn(struct dead_care *care, const struct dead_kind *kind, const struct turn *turn)
{
    const struct world *world = turn->usher->world;
    int64_t now_ms = world->now_ms(world->self);
    struct dead_decision decision;
    struct member_id target;

    if (!kind->may_care(turn)) {
        set_due(care, turn, false);
        return;
    }
    if (member_id_is_known(care->asked) && member_list_find(&turn->usher->view.list, care->asked) == NULL)
        tell_removed(care, kind, turn, care->asked, care->asked_name);
    if (kind->is_urgent && care->again_at_ms > now_ms + ROUND_LEAST_MS)
        care->again_at_ms = now_ms + ROUND_LEAST_MS;
    if (care->is_due) {
        read_gauges(care, kind, turn, now_ms);
        return;
    }
    if (care->again_at_ms > now_ms)
        return;
    care->again_at_ms = now_ms + round_ms(kind->is_urgent ? 0 : kind->after_ms);
    decision = kind->look(kind->memory, turn, GAUGE_UNKNOWN, &target);
    say(care, kind, turn, &decision);
    set_due(care, turn, decision.action == DEAD_READ_GAUGES);
}
