/* Queries /status of the agents that run beside other members: whether one exists, and the state of its volume. */
#pragma once

#include <jansson.h>

#include "usher/core/cluster/agent_report.h"
#include "usher/core/operate/rescue_decision.h"
#include "usher/etcd/etcd_client.h"

/* Builds the status URL of a member's agent: "https://etcd-1.etcd:2379" -> "http://etcd-1.etcd:2383/status?own".
 * Returns false if `member_url` has no port, or `port` is 0. */
bool etcd_agent_url(const char *member_url, unsigned long port, char out_url[HTTP_URL_BYTES]);

/* These implement struct agents_api. etcd_agents(), _free_space() and _terminations() count an agent only if its
 * /status reports that member's ID. The others take any agent on that host, and return the IDs that it reports. */
void etcd_agents(void *client, const struct member_list *list, struct deadline deadline, bool out_has[MEMBERS_MAX]);
void etcd_agents_snapshots(void *client, const struct member_list *list, struct deadline deadline,
                           struct reported_snapshot out[MEMBERS_MAX]);
void etcd_agents_free_space(void *client, const struct member_list *list, struct deadline deadline,
                            int64_t out_bytes[MEMBERS_MAX]);
void etcd_agents_terminations(void *client, const struct member_list *list, struct deadline deadline,
                              struct termination_report out[MEMBERS_MAX]);
void etcd_agents_volumes(void *client, const char *const *client_urls, size_t count, struct deadline deadline,
                         struct volume_report *out);
void etcd_neighbours(void *client, const char *const *client_urls, size_t count, struct deadline deadline,
                     struct peer_agent *out_neighbours);
void etcd_identify_agent(void *client, const char *client_url, struct cluster_id ours, struct deadline deadline,
                         struct agent_identity *out);

/* Returns the verdict on its own disk from an agent's /status; zeroed if it has none. */
struct disk_report etcd_agent_disk(const json_t *status);
