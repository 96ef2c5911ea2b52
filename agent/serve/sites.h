/*
 * Groups members into sites. A cluster spans several sites during a migration, or permanently across Kubernetes
 * clusters. Members are in the same site if they share our set record, or if their addresses differ only in the ordinal
 * (docs/design.md, Terms: of our set). Used by status_sites.c and metrics_text.c.
 */
#ifndef USHER_SERVE_SITES_H
#define USHER_SERVE_SITES_H

#include <stdbool.h>

#include "usher/core/cluster/member_list.h"

enum { SIDES_MAX = 4, SIDE_BYTES = 64 };

struct side_member { /* as reported; "" = unknown */
    const char *name, *slot, *peer_url;
    bool is_voter;
};

struct sides {
    size_t count;                      /* 1 = a single site, or the sites cannot be distinguished */
    char names[SIDES_MAX][SIDE_BYTES]; /* "" if there is only one site */
    size_t of[MEMBERS_MAX];            /* each member's site, by member index */
    size_t voters[SIDES_MAX];
};

/* Groups at most MEMBERS_MAX members. The sites are sorted by name, so every agent shows the same order. */
void sides_find(const struct side_member *members, size_t count, struct sides *out);
/*
 * Returns the site that holds a quorum of the voters, but not all of them: losing it stops all writes. Returns
 * sides->count if there is none.
 */
size_t sides_who_has_quorum(const struct sides *sides);

#endif
