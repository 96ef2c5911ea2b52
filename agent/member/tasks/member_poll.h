/* One round of requests about a member: its own status, and the other members' status and peer metrics about it. The
 * requests run concurrently, so distant members cost only one round trip. */
#pragma once

#include "member/tasks/rules/reached.h"
#include "usher/cluster/probe_result.h"
#include "usher/member/tasks/iteration.h"
#include "usher/member/tasks/rules/promote_decision.h"
#include "usher/net/tcp_clients.h"

enum { MEMBER_POLL_MAX = MEMBERS_MAX + 2 };

struct member_poll {
    struct member_id about;
    int64_t took_ms;
    size_t count; /* number of queries; the first goes to the member itself */
    struct member_query queries[MEMBER_POLL_MAX];
    bool reads_metrics;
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

/* --- progress --- */
/* Measures a learner's progress, for our own learner or another. The result is the input of promote_decision.h. */

/* State for watching one learner, owned by the caller. Zero it before the first use. */
struct leader_watch {
    struct traffic_watch traffic;
    /* A leader that does not respond at its client URL, which may be unreachable from here or lead to another member.
     * For a few seconds a voter that follows it is queried instead. 0 = the leader itself is queried. */
    struct member_id unreachable_leader;
    int64_t unreachable_since_ms, noop_at_ms;
};

/* Adds the leader, or its substitute, to the round that was begun for the learner, and sends the requests. Fills
 * `facts` with the two statuses that show whether the learner has caught up. */
void progress_read(const struct iteration *iteration, struct leader_watch *watch, struct member_poll *member_poll,
                   struct promote_facts *facts);
/* Returns whether the leader has received traffic from the learner or, if the leader cannot be queried, whether the
 * learner has applied new entries. `facts` and `member_poll` must come from the same round. */
enum tri progress_leader_has_traffic(const struct iteration *iteration, struct leader_watch *watch,
                                     const struct member_poll *member_poll, const struct promote_facts *facts);
/* Asks the leader to promote the learner, or else another voter, which forwards the request. */
void progress_promote(const struct iteration *iteration, const struct leader_watch *watch, struct member_id learner,
                      struct etcd_answer *out);

/* --- reachability --- */
/* Checks whether the voters can reach a member at its peer URL. The check repeats until it succeeds, and then not again
 * unless the URL changes. Each caller owns its state. */

enum { DENIED_BYTES = 400 };

struct reached { /* zeroed = nothing proven yet */
    struct reached_watch watch;
    struct tcp_callers callers;   /* connections to our member's peer port */
    char url[URL_BYTES];          /* the peer URL that is checked; a change restarts the check */
    enum reach from_here;         /* result of our own connection attempt to it */
    size_t reached_count, needed; /* from the last read, for messages */
    size_t denied_count;
    struct member_id denied[MEMBERS_MAX]; /* the voters that last reported no connection to it */
    int64_t since_ms;
    bool is_shown;
    bool was_reported; /* for the owner: the failure was reported */
};

/* Reads the voters' peer metrics, unless reachability is proven. Also returns UNKNOWN without a member list. */
enum tri reached_ask(struct reached *reached, const struct iteration *iteration, struct member_id target);
/* Like reached_ask(), but uses the responses in `member_poll` instead of querying the voters. */
enum tri reached_evaluate(struct reached *reached, const struct iteration *iteration,
                          const struct member_poll *member_poll);
/* Formats the message for `reason`, with the voters that cannot reach the member, its URL, and the remedy. */
void reached_describe(const struct reached *reached, const struct iteration *iteration, enum reason reason,
                      struct message *out);
/* Lists the voters that cannot reach the member, as "etcd-0 (http://etcd-0:2379), etcd-1 (...)"; "" if none. */
void reached_name_denied(const struct reached *reached, const struct iteration *iteration, char out[DENIED_BYTES]);
