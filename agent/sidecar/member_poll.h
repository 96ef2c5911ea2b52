/* One round of requests about a member: its own status, and the other members' status and peer metrics about it. The
 * requests run concurrently, so distant members cost only one round trip. */
#ifndef USHER_SIDECAR_MEMBER_POLL_H
#define USHER_SIDECAR_MEMBER_POLL_H

#include "usher/sidecar/iteration.h"

enum { MEMBER_POLL_MAX = MEMBERS_MAX + 2 };

struct member_poll {
    struct member_id about;
    bool reads_metrics;
    int64_t took_ms;
    size_t count; /* number of addresses; the first is the member itself */
    const char *addresses[MEMBER_POLL_MAX];
    bool known[MEMBER_POLL_MAX];
    struct etcd_status statuses[MEMBER_POLL_MAX];
    struct peer_metrics gauges[MEMBER_POLL_MAX]; /* about the member */
    size_t voter_count; /* all voters except the member, including those without a known address */
    struct member_id voters[MEMBERS_MAX];
};

/* Like usher_address_of(), but returns --local-endpoint for our own member. */
const char *member_poll_address_of(const struct iteration *iteration, struct member_id id);
/* Starts a round about the member at `address`. If that is NULL (unknown), the round sends no requests. */
void member_poll_begin(struct member_poll *member_poll, struct member_id about, const char *address);
/* Adds all voters, and requests their peer metrics too. */
void member_poll_add_voters(struct member_poll *member_poll, const struct iteration *iteration);
/* Adds an address unless it is already present. Returns its index, or 0 if the round is full. */
size_t member_poll_add(struct member_poll *member_poll, const char *address);
void member_poll_run(struct member_poll *member_poll, const struct iteration *iteration);
/* Returns the index of the address that responded as member `id` of our cluster, or 0 if none did. A client URL may
 * lead to another member, even the local one (etcd's default is localhost). */
size_t member_poll_find(const struct member_poll *member_poll, const struct iteration *iteration, struct member_id id);

#endif
