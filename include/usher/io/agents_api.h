/* Queries to the agents on other hosts, whether or not their etcd is a member. For the agents of listed members, see
 * survey_agents(). */
#pragma once

#include "usher/cluster/agent_report.h"
#include "usher/cluster/join_facts.h"
#include "usher/cluster/other_cluster.h"
#include "usher/cluster/volume_report.h"
#include "usher/util/deadline.h"

struct agents_api {
    /* Queries the agent next to each client URL, in parallel, whether or not its etcd runs. */
    void (*read_states)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                        struct peer_agent *out_neighbours);
    /* Asks the agent next to this client URL. Answers from agents of cluster `ours` are ignored. */
    void (*identify)(void *self, const char *client_url, struct cluster_id ours, struct deadline deadline,
                     struct agent_identity *out);
    /* Reads the volume status of the agent next to each client URL, in parallel. Pass `out` zeroed; an entry stays
     * zeroed without a response. Each agent also reads the set record in its next iteration. */
    void (*read_volumes)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                         struct volume_report *out);
};
