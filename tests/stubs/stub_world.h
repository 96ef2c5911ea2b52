/* Default I/O functions for the simulator and the unit tests, which replace those that they need. */
#pragma once

#include "usher/destructive/destructive.h"
#include "usher/member/survey.h"

/* Returns a world without Kubernetes, in which every read and write has an unknown result. There are two exceptions,
 * because an unknown result would block a bootstrap: other agents are absent, and no volume is older than ours. The
 * caller must set `clock`. */
struct world stub_world(void *self);
extern const struct destructive_api stub_destructive_calls; /* its `destructive`. To change a call, use a copy */

/* A test or the simulator answers each kind of question of etcd_api.ask separately, by address or by member. */
struct stub_members {
    void (*read_statuses)(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                          struct etcd_status *out_statuses, bool *out_known);
    void (*read_peer_metrics)(void *self, const char *const *addresses, size_t count, struct member_id target,
                              struct deadline deadline, struct peer_metrics *out_readings);
    /* `list` has each member's ID, and the queried URL as its peer URL. `out` is zeroed. */
    void (*read_reports)(void *self, const struct member_list *list, struct deadline deadline,
                         struct agent_report out[MEMBERS_MAX]);
};

/* Implements etcd_api.ask with these functions. Those that are NULL give no response. */
void stub_ask(const struct stub_members *members, void *self, struct member_query *queries, size_t count,
              struct deadline deadline);

/* Judges the members by the poll alone. */
static inline struct quorum_health stub_health_in_view(const struct cluster_view *view)
{
    struct quorum_health health = {0};

    for (size_t i = 0; i < view->list.count; i++) {
        struct member_signs signs = member_signs_in_view(view, view->list.members[i].id);
        health.is_healthy[i] = member_health_judge(&signs) == MEMBER_HEALTHY;
    }
    return health;
}
