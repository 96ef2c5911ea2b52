/* An etcd that ends again and again without ever serving: is it its data? A wrong flag or certificate looks the same
 * from outside and must never cost a volume, so the data itself is read, as etcd reads it, while no etcd holds it.
 * etcd's own last words are quoted, and decide nothing. */
#include <stdio.h>
#include <string.h>

#include "usher/core/join/damage_decision.h"
#include "usher/join/apply.h"
#include "usher/join/exit_log.h"
#include "usher/join/observe.h"
#include "usher/join/question.h"
#include "usher/sidecar/task.h"
#include "usher/util/log.h"
#include "usher/util/text_parts.h"

struct memory {
    bool is_down; /* etcd should run and does not serve */
    int64_t again_at_ms;
    enum data_health health; /* as read in this time of silence */
    bool was_read;
    struct usher_error what;
    enum reason said;
    char words[LAST_WORDS_BYTES]; /* with it: etcd may end of something else the next time */
};

/* An etcd that replays a long log holds its lock meanwhile and is not down; one that the kubelet starts again comes
 * within seconds at first. */
enum { DOWN_MS = 20 * 1000, LOOK_AGAIN_MS = 5 * 1000, READ_MS = 10 * 1000, LITTLE_ROOM_BYTES = 64 * 1000 * 1000 };

static bool is_down(struct memory *memory, const struct turn *turn)
{
    int64_t now_ms = turn->usher->world->now_ms(turn->usher->world->self);
    bool should_run = turn->plan == PLAN_START && turn->usher->facts.wal.state == WAL_IDS && !turn->is_stopping &&
                      !turn->standing.was_removed && !turn->standing.has_left;

    if (turn->own.answered) {
        last_words_forget(turn->usher->settings);
        question_withdraw(turn->usher);
    }
    if (!should_run || turn->own.answered) {
        memory->is_down = memory->was_read = false;
        memory->said = REASON_UNKNOWN;
        return false;
    }
    if (!memory->is_down) {
        memory->is_down = true;
        memory->again_at_ms = now_ms + DOWN_MS;
    }
    return now_ms >= memory->again_at_ms;
}

/* What was read of damaged data; else what etcd itself said, and room that is gone, which it may not have named. */
static void describe(const struct memory *memory, const struct usher *usher, char *out, size_t out_bytes)
{
    char room[64] = "";

    if (usher->facts.free_bytes >= 0 && usher->facts.free_bytes < LITTLE_ROOM_BYTES)
        snprintf(room, sizeof room, "only %lld KB are free on the volume; ",
                 (long long)(usher->facts.free_bytes / 1000));
    if (memory->health == DATA_DAMAGED)
        snprintf(out, out_bytes, TEXT_SEEN "%.400s", memory->what.text);
    else if (memory->words[0] != '\0')
        snprintf(out, out_bytes, TEXT_SEEN "%setcd's last log output: %s", room, memory->words);
    else
        snprintf(out, out_bytes, TEXT_SEEN "%sno output was captured; see etcd's log", room);
}

static void say(struct memory *memory, const struct turn *turn, const struct join_decision *decision,
                const char words[LAST_WORDS_BYTES])
{
    bool is_repeated = memory->said == decision->reason && strcmp(memory->words, words) == 0;
    char text[2000], seen[1000], hex[ID_TEXT_BYTES];

    memory->said = decision->reason;
    memcpy(memory->words, words, LAST_WORDS_BYTES);
    describe(memory, turn->usher, seen, sizeof seen);
    id_to_hex(decision->target.value, hex);
    snprintf(text, sizeof text, "%s%s" TEXT_NEXT "%s. The member ID is %s", reason_sentence(decision->reason), seen,
             reason_remedy(decision->reason), hex);
    question_publish(turn->usher, decision, text);
    if (is_repeated)
        return;
    turn_note(turn, join_action_name(decision->action), decision->reason, text);
    log_line(LOG_LEVEL_ERROR, reason_name(decision->reason), "%s", text);
    usher_event(turn->usher, true, "EtcdDoesNotComeUp", text);
}

static void carry_out(struct memory *memory, const struct turn *turn, const struct join_decision *decision)
{
    struct usher_error err = {0};
    int64_t again_in_ms = 0;

    if (apply_join(turn->usher, decision, &again_in_ms, &err) != APPLY_DONE) {
        log_warn("cannot archive the data: %s", err.text);
        return;
    }
    memory->is_down = false;
    turn_again_in(turn, 1); /* the join table goes on: a lost volume */
}

static void take_turn(void *own, const struct turn *turn)
{
    struct memory *memory = own;
    struct usher *usher = turn->usher;
    struct join_decision decision;
    char words[LAST_WORDS_BYTES];

    if (usher->world->read_data == NULL || !is_down(memory, turn))
        return;
    memory->again_at_ms = usher->world->now_ms(usher->world->self) + LOOK_AGAIN_MS;
    observe_disk(usher); /* what was read of it before etcd's last try may be old */
    observe_log(usher);
    if (usher->facts.etcd_lives_here != TRI_NO) {
        question_withdraw(usher);
        return;
    }
    if (!memory->was_read) {
        memory->what = (struct usher_error){0};
        memory->health = usher->world->read_data(usher->settings->data_dir, usher->settings->wal_dir,
                                                 deadline_in_ms(READ_MS), &memory->what);
        memory->was_read = memory->health != DATA_HEALTH_UNKNOWN;
    }
    last_words_of_etcd(usher->settings, words);
    decision = damage_decide(&usher->facts, memory->health);
    if (decision.action == JOIN_UNKNOWN && memory->health == DATA_SOUND &&
        words[0] != '\0') /* nothing to decide, and something to tell */
        decision =
            (struct join_decision){.action = JOIN_WAIT, .reason = REASON_ETCD_ENDS, .target = usher->facts.wal.member};
    if (decision.action == JOIN_UNKNOWN) {
        question_withdraw(usher);
        return;
    }
    say(memory, turn, &decision, words);
    if (decision.action == JOIN_ARCHIVE || decision.action == JOIN_DROP)
        carry_out(memory, turn, &decision);
}

const struct duty duty_data = {take_turn, NULL, sizeof(struct memory)};
