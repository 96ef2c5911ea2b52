/* The care for dead members of one kind, by rounds: a look at times, the gauges when one is due, one more look at
 * everything right before its removal. What the kinds differ in comes from ghost.c and janitor.c. */
#ifndef AGENT_SIDECAR_DEAD_H
#define AGENT_SIDECAR_DEAD_H

#include "usher/core/sidecar/dead_member.h"
#include "usher/sidecar/iteration.h"

struct dead_care { /* a part of the duty's memory */
    struct dead_watch watch;
    struct gauge_watch gauge;
    bool is_due; /* the gauges are read, and turns look at everybody */
    int64_t again_at_ms;
    enum reason said;
    struct member_id asked; /* a removal whose answer was lost: when it is off the list, that was it */
    char asked_name[NAME_BYTES];
};

struct dead_kind {
    void *memory; /* the duty's, for the functions */
    /* Cheap, by what is known: false costs no call. */
    bool (*may_care)(const struct turn *turn);
    /* What only this kind must read anew right before a removal; false: not now. */
    bool (*read_again)(const struct turn *turn);
    /* One round; *out_target = whom it is about, 0 = nobody. With GAUGE_DOWN the health of everybody is asked as well.
     */
    struct dead_decision (*look)(void *memory, const struct turn *turn, enum gauge_verdict gauge,
                                 struct member_id *out_target);
    /* Who it is, for people: "etcd-2", say. */
    void (*name)(const void *memory, const struct turn *turn, struct member_id target, char out_name[NAME_BYTES]);
    const char *why, *event; /* "member X was removed: " is followed by why */
    enum reason remove;
    int64_t after_ms;
    bool is_urgent; /* somebody waits for it: rounds follow one another as soon as they may */
    /* A gauge that shows it connected may have leaked (connectivity_watch.h): a second read tells by the leader's
     * silence. Not where only the way between it and the leader may be broken. */
    bool silence_outweighs;
};

/* One turn. */
void dead_take_turn(struct dead_care *care, const struct dead_kind *kind, const struct turn *turn);

/* Which members of the list, ours aside, nothing answers as just now: those that may be of our set (member_owner.h), or
 * all. True: there is one. A member that never started has no address to be asked at, and is down. */
bool dead_find_down(const struct turn *turn, bool only_ours, bool out_is_down[MEMBERS_MAX]);

#endif
