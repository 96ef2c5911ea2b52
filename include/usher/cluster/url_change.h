/* What agents tell each other about a change of peer URLs: `new_peer_urls` and `reached_peer_urls` in /status. A member
 * publishes the URLs that it wants to register. The other agents try them, and publish which ones they have reached. */
#pragma once

#include "usher/cluster/member_list.h"

struct url_change {         /* zeroed = none */
    struct url_list wanted; /* our own URLs, while the member list has none of them */
    size_t reached_count;
    uint64_t reached[MEMBERS_MAX]; /* url_change_id() of each other member that we have reached at a wanted URL */
};

/* Identifies a member's wanted URLs, so that a confirmation does not count for any others. Never 0. */
uint64_t url_change_id(struct member_id member, const struct url_list *wanted);

bool url_change_has_reached(const struct url_change *change, uint64_t id);
