/* One round of questions about a member: what it says itself, and what the others say of themselves and of it. All at
 * once: who lives far away costs one way there and back. */
#ifndef USHER_SIDECAR_MEMBER_POLL_H
#define USHER_SIDECAR_MEMBER_POLL_H

#include "usher/sidecar/iteration.h"

enum { VOICES_MAX = MEMBERS_MAX + 2 };

struct voices {
    struct member_id about;
    bool tells_gauges;
    int64_t took_ms;
    size_t count; /* of those that are asked; the first is the member itself */
    const char *addresses[VOICES_MAX];
    bool known[VOICES_MAX];
    struct etcd_status statuses[VOICES_MAX];
    struct gauge_reading gauges[VOICES_MAX]; /* about the member */
    size_t voter_count;                      /* all voters but the member, be it that nobody knows where to ask them */
    struct member_id voters[MEMBERS_MAX];
};

/* `address`: of the member itself; NULL = not known, and nobody is asked. */
void voices_begin(struct voices *voices, struct member_id about, const char *address);
/* All voters, and what their gauges show. */
void voices_add_voters(struct voices *voices, const struct turn *turn);
/* One more, unless it is asked already. Returns its index. */
size_t voices_add(struct voices *voices, const char *address);
void voices_ask(struct voices *voices, const struct turn *turn);
/* Who answered as this member, and for our cluster; 0 = nobody. A client URL may lead elsewhere, to ourselves even
 * (etcd's default is localhost). */
size_t voices_find(const struct voices *voices, const struct turn *turn, struct member_id id);

#endif
