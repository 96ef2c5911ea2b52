/* Groups members into sites. A cluster spans several sites during a migration, or permanently across Kubernetes
 * clusters. Members are in the same site if they share our set record, or if their addresses differ only in the ordinal
 * (docs/design.md, Terms: of our set). Used by the status display and metrics_text.c. */
#pragma once

#include <stdbool.h>

#include "usher/cluster/member_list.h"

enum { SITES_MAX = 4, SITE_NAME_BYTES = 64 };

struct site_member { /* as reported; "" = unknown */
    const char *name, *slot, *peer_url;
    bool is_voter;
};

struct sites {
    size_t count;                           /* 1 = a single site, or the sites cannot be distinguished */
    char names[SITES_MAX][SITE_NAME_BYTES]; /* "" if there is only one site */
    size_t of[MEMBERS_MAX];                 /* each member's site, by member index */
    size_t voters[SITES_MAX];
};

/* Groups at most MEMBERS_MAX members. The sites are sorted by name, so every agent shows the same order. */
void sites_find(const struct site_member *members, size_t count, struct sites *out);
/* Returns the site that holds a quorum of the voters, but not all of them: losing it stops all writes. Returns
 * sites->count if there is none. */
size_t sites_find_majority(const struct sites *sites);
