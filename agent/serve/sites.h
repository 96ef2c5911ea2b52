/* One etcd may live on several sides: both of a move, or several Kubernetes clusters for good. A side is who shares a
 * set record with us, or whose address differs in the number alone (docs/design.md, Words: of our set). Shared by what
 * shows them (status_sites.c) and counts them (metrics_text.c). */
#ifndef USHER_SERVE_SITES_H
#define USHER_SERVE_SITES_H

#include <stdbool.h>

#include "usher/core/cluster/member_list.h"

enum { SIDES_MAX = 4, SIDE_BYTES = 64 };

struct side_member { /* as told; "" = not known */
    const char *name, *slot, *peer_url;
    bool is_voter;
};

struct sides {
    size_t count;                      /* 1 = there is one, or nothing tells them apart */
    char names[SIDES_MAX][SIDE_BYTES]; /* "" where there is one */
    size_t of[MEMBERS_MAX];            /* whose side, by the member's index */
    size_t voters[SIDES_MAX];
};

/* At most MEMBERS_MAX members. The names are in the same order for whoever looks, and from wherever. */
void sides_find(const struct side_member *members, size_t count, struct sides *out);
/* The side without which no write goes through, whoever else lives: it has a quorum's voters, and others have some,
 * too. sides->count = there is none. */
size_t sides_who_has_quorum(const struct sides *sides);

#endif
