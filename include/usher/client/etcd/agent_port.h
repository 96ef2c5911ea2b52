/* Queries /status of the agents that run beside other members: whether one exists, and the state of its volume. */
#pragma once

#include "usher/client/etcd/etcd_client.h"
#include "usher/cluster/agent_report.h"
#include "usher/cluster/volume_report.h"

/* Builds the status URL of a member's agent: "https://etcd-1.etcd:2379" -> "http://etcd-1.etcd:2383/status?own".
 * Returns false if `member_url` has no port, or `port` is 0. */
bool etcd_agent_url(const char *member_url, unsigned long port, char out_url[HTTP_URL_BYTES]);

/* For etcd_client_ask(): adds the requests to the agent on the host of `member_url`, and takes each reply. */
void etcd_agent_request(const struct etcd_client *client, struct http_batch *batch, const struct agent_query *query,
                        void *tag);
void etcd_agent_take_reply(const struct agent_query *query, const struct http_reply *reply);

/* These implement struct agents_api. They take any agent on that host, and return the IDs that it reports. */
void etcd_agents_volumes(void *client, const char *const *client_urls, size_t count, struct deadline deadline,
                         struct volume_report *out);
void etcd_neighbours(void *client, const char *const *client_urls, size_t count, struct deadline deadline,
                     struct peer_agent *out_neighbours);
void etcd_identify_agent(void *client, const char *client_url, struct cluster_id ours, struct deadline deadline,
                         struct agent_identity *out);
