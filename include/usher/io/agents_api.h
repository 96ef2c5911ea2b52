/* Queries to the agents next to other members. */
#pragma once

#include "usher/core/cluster/agent_report.h"
#include "usher/core/cluster/other_cluster.h"
#include "usher/core/cluster/taken_snapshot.h"
#include "usher/core/join/join_facts.h"
#include "usher/util/deadline.h"

struct volume_report; /* core/operate/rescue_decision.h */

struct reported_snapshot {
    struct taken_snapshot last; /* the latest one that the agent knows of, from any member */
    bool is_taking;             /* that agent is taking a snapshot now */
};

struct agents_api {
    /* Checks which members have a responding agent, at the host of their URLs and our own --listen port. */
    void (*find)(void *self, const struct member_list *list, struct deadline deadline, bool out_has[MEMBERS_MAX]);
    /* Queries the agent next to each client URL, in parallel, whether or not its etcd runs. */
    void (*read_states)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                        struct peer_agent *out_neighbours);
    /* Asks the agent next to this client URL. Answers from agents of cluster `ours` are ignored. */
    void (*identify)(void *self, const char *client_url, struct cluster_id ours, struct deadline deadline,
                     struct agent_identity *out);
    /* Reads the free bytes on each member's data volume, by index. Leaves an entry as it is if no agent reports it. */
    void (*read_free_space)(void *self, const struct member_list *list, struct deadline deadline,
                            int64_t out_bytes[MEMBERS_MAX]);
    /* Reads the snapshot status of the agent on each member's host, by index, without checking its member ID. Zeroed =
     * no snapshot, or no response. */
    void (*read_snapshots)(void *self, const struct member_list *list, struct deadline deadline,
                           struct reported_snapshot out[MEMBERS_MAX]);
    /* Reads the volume status of the agent next to each client URL, in parallel. Pass `out` zeroed; an entry stays
     * zeroed without a response. Each agent also reads the set record in its next iteration. */
    void (*read_volumes)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                         struct volume_report *out);
    /* Asks each member's agent, in parallel and by index, whether its pod is terminating. For pods the API lacks. */
    void (*read_terminations)(void *self, const struct member_list *list, struct deadline deadline,
                              struct termination_report out[MEMBERS_MAX]);
};
