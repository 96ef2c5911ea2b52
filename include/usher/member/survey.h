/* Surveys the members: asks each for its status, its metrics and its agent's report, and collects the signs that
 * cluster/member_health.h judges. It uses only world->etcd.ask and the clock. */
#pragma once

#include "usher/cluster/member_health.h"
#include "usher/cluster/quorum.h"
#include "usher/io/world.h"

/* Deadlines for one round of requests. A member that takes longer counts as unhealthy, which only delays a change. */
enum { HEALTH_POLL_MS = 1000, PEER_METRICS_READ_MS = 1000 };
enum { HEALTH_SURVEY_MS = 5000 }; /* more than all steps of survey_health() together */

struct surveyed_member {
    struct member_id id;
    bool is_started_voter;
    /* Where it may respond, the most likely first. Some URLs may be unreachable from here, or lead to another member.
     */
    size_t url_count;
    const char *urls[1 + MEMBER_URLS_MAX];
    const char *peer_url;     /* its first; NULL = unknown */
    bool has_missed_read;     /* it has responded to the poll, but has not served the linearizable read */
    struct agent_query agent; /* set `report` to ask its agent too */

    const char *address;       /* where it responded to survey_ask() with its own ID; NULL = nowhere */
    struct etcd_status status; /* valid with an `address` */
    struct peer_links links;   /* likewise, with STATUS_FROM_METRICS */
    struct member_signs signs;
};

/* The addresses are borrowed. */
struct survey {
    enum status_source source;
    struct cluster_id cluster;
    struct member_id leader;
    /* What some member had committed before this survey; 0 = unknown. A decision takes it from its poll, and can ask
     * again. A display takes it from its previous survey, so that a moment's lag is not shown for long. */
    uint64_t committed_index;
    size_t count;
    struct surveyed_member of[MEMBERS_MAX]; /* only `count` of them are initialized */
};

/* Whether a poll has already given every endpoint its full time, so that a silent one need not be waited for again. */
enum poll_extent { POLL_ENDED_EARLY = 0, POLL_WAITED_FOR_ALL };

/* Begins a survey of the view's members, by index, with what the poll has shown. */
void survey_begin(struct survey *survey, const struct cluster_view *view, enum poll_extent extent);
/* Asks the wanted members (NULL = all) at all their URLs, and their agents, in one parallel round. Updates the signs.
 */
void survey_ask(struct survey *survey, const struct world *world, const bool *wanted_or_null, struct deadline deadline);
/* Returns the highest commit index that a member has reported to survey_ask(); 0 = none has. */
uint64_t survey_highest_index(const struct survey *survey);
/* Measures the leader's traffic and replication for the voters whose health depends on them. That takes one request for
 * a member that has exited, 100 ms for one that runs, and a second if it is behind or etcd has not noticed its loss
 * yet. */
void survey_measure_traffic(struct survey *survey, const struct world *world, struct deadline by);

/* survey_begin() and survey_ask() in one. */
void survey_members(const struct world *world, const struct cluster_view *view, const bool wanted[MEMBERS_MAX],
                    struct deadline deadline, struct survey *out);

/* Judges the view's members. Sends requests only about those that the poll has not shown to be healthy. */
void survey_health(const struct world *world, const struct cluster_view *view, enum poll_extent extent,
                   struct quorum_health *out);
/* The same, but a member that is not shown to be healthy by the deadline counts as unhealthy. */
void survey_health_by(const struct world *world, const struct cluster_view *view, enum poll_extent extent,
                      struct deadline by, struct quorum_health *out);

/* -- single questions -- */
/* Returns true if some etcd at `address` has reported its status. */
USHER_MUST_CHECK bool survey_status(const struct world *world, const char *address, struct deadline deadline,
                                    struct etcd_status *out);
/* Reads what the etcd at each address reports about its connection to member `about`. At most MEMBERS_MAX. */
void survey_peer_metrics(const struct world *world, const char *const *addresses, size_t count, struct member_id about,
                         struct deadline deadline, struct peer_metrics *out_readings);
/* The same for one address, within PEER_METRICS_READ_MS. */
struct peer_metrics survey_peer(const struct world *world, const char *address, struct member_id about);
/* Asks the agent of each listed member, by index. Only list->count reports are written. */
void survey_agents(const struct world *world, const struct member_list *list, struct deadline deadline,
                   struct agent_report out[MEMBERS_MAX]);
/* The same for the member `only`, or for all if that is 0. The other reports are zeroed. */
void survey_agent(const struct world *world, const struct member_list *list, struct member_id only,
                  struct deadline deadline, struct agent_report out[MEMBERS_MAX]);
