/* Members in their own word. One may have several client URLs, an inner and an outer one say, of which some lead
 * nowhere from here, or to somebody else: all are asked at once, and who answers as its ID is believed. */
#ifndef USHER_JOIN_ASK_MEMBERS_H
#define USHER_JOIN_ASK_MEMBERS_H

#include "usher/io/world.h"

/* By the index of the view's list; the addresses are the view's own. */
struct member_answers {
    const char *address[MEMBERS_MAX]; /* where it answered as its ID; NULL = nobody did */
    struct etcd_status status[MEMBERS_MAX];
};

void ask_members(const struct world *world, const struct cluster_view *view, const bool wanted[MEMBERS_MAX],
                 struct deadline deadline, struct member_answers *out);

#endif
