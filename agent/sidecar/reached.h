/* Checks whether the voters can reach a member at its peer URL. The check repeats until it succeeds, and then not again
 * unless the URL changes. Each caller owns its state. */
#ifndef AGENT_SIDECAR_REACHED_H
#define AGENT_SIDECAR_REACHED_H

#include "member_poll.h"
#include "usher/core/cluster/reach.h"
#include "usher/core/net/tcp_callers.h"
#include "usher/core/sidecar/reached.h"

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

/* Reads the voters' peer metrics, unless reachability is already proven. Also returns UNKNOWN while the member list is
 * unknown. */
enum tri reached_ask(struct reached *reached, const struct iteration *iteration, struct member_id target);
/* Like reached_ask(), but uses the responses in `member_poll` instead of querying the voters. */
enum tri reached_evaluate(struct reached *reached, const struct iteration *iteration,
                          const struct member_poll *member_poll);
/* Formats the message for `reason`, with the voters that cannot reach the member, its URL, and the remedy. */
void reached_describe(const struct reached *reached, const struct iteration *iteration, enum reason reason,
                      struct message *out);
/* Lists the voters that cannot reach the member, as "etcd-0 (http://etcd-0:2379), etcd-1 (...)"; "" if none. */
void reached_name_denied(const struct reached *reached, const struct iteration *iteration, char out[DENIED_BYTES]);

#endif
