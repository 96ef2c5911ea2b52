/* What an agent with an empty volume learns from the other agents before it bootstraps
 * (agent/member/join/rules/README.md, Bootstrap). member/join/observe_bootstrap.c collects it only if all other checks
 * pass. Zeroed = no agent was queried. */
#pragma once

#include "usher/cluster/ids.h"
#include "usher/cluster/member_list.h"

/* The report of another machine's agent, whether or not its etcd is running. */
enum peer_agent_state {
    PEER_AGENT_UNKNOWN = 0, /* it accepted the connection but gave no usable response: a cluster may exist */
    PEER_AGENT_ABSENT,      /* no agent listens there */
    PEER_AGENT_NO_CLUSTER,  /* it knows of no cluster; older agents report no more than this */
    /* Its volume is empty too, and its etcd has the queried URL: a load balancer may pick any agent, even ours. */
    PEER_AGENT_EMPTY,
    PEER_AGENT_HAS_CLUSTER, /* its volume holds a member of `cluster` */
};

enum { READER_BYTES = 17, READERS_BYTES = 2048 };

struct peer_agent {
    enum peer_agent_state state;
    struct cluster_id cluster;
    char client_url[URL_BYTES];              /* of its etcd */
    char name[NAME_BYTES], slot[NAME_BYTES]; /* as it reports them; "" = not reported */
    /* It is first in its own --endpoints. Unknown until it has polled; TRI_NO from older agents, which omit it. */
    enum tri is_first_endpoint;
    char reader[READER_BYTES]; /* its signature at the set record that lets it bootstrap; "" = not reported */
};

/* The signatures stored with the set record. Each agent that may bootstrap adds its own, so agents that share a record
 * find each other's. Signatures are per process, so a copy of the file names no running agent. */
struct record_readers {
    bool ours_is_published; /* ours was written in an earlier poll, so the others may have seen it */
    char ids[READERS_BYTES];
};

struct bootstrap_facts {
    /* A cluster that does not respond, but is on another agent's volume; 0 = none known. */
    struct cluster_id remembered;
    /* An endpoint whose agent accepted our connection and may know of a cluster, but has not responded; "" = none. */
    char unresponsive[URL_BYTES];
    /* Outside Kubernetes: an earlier entry of --endpoints that may bootstrap; "" = none. */
    char bootstrapper[URL_BYTES];
    bool has_older_volume; /* another pod's volume is older than ours, and its contents have not been reported */
    int64_t older_ordinal; /* that pod's ordinal */
    /* An endpoint whose agent would also bootstrap: each of us is first in its own --endpoints, and once:NAME matches
     * both, or we read different set records. */
    char rival[URL_BYTES];
    /* A peer URL of ETCD_INITIAL_CLUSTER at which a member may run; "" = none. */
    char listed_peer[URL_BYTES];
};
