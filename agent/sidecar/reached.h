/* Do the voters reach a member at its peer URL? Asked until it is shown, and never again while its URL stays. Whoever
 * wants to know owns one. */
#ifndef AGENT_SIDECAR_REACHED_H
#define AGENT_SIDECAR_REACHED_H

#include "member_poll.h"
#include "usher/core/cluster/reach.h"
#include "usher/core/net/tcp_callers.h"
#include "usher/core/sidecar/reached.h"

struct reached { /* zeroed = nothing is shown */
    struct reached_watch watch;
    struct tcp_callers callers;   /* at our own member's peer port */
    char url[URL_BYTES];          /* its peer URL in the list, as was asked about; another one is asked anew */
    enum reach from_here;         /* how far we ourselves reach it there */
    size_t reached_count, needed; /* by the last read, for people */
    size_t denied_count;
    struct member_id denied[MEMBERS_MAX]; /* those that said, when they were last asked, that they do not reach it */
    int64_t since_ms;
    bool is_shown;
    bool was_said; /* the owner's: people were told that it is not */
};

/* Costs a look at the voters' metrics; nothing once it is shown. UNKNOWN, too, while the list is not. */
enum tri reached_ask(struct reached *reached, const struct turn *turn, struct member_id target);
/* The same by what voters said just now of that member; nobody is asked. */
enum tri reached_hear(struct reached *reached, const struct turn *turn, const struct voices *voices);
/* What `reason` means, who does not reach the member, at which URL, and what to do. */
void reached_describe(const struct reached *reached, const struct turn *turn, enum reason reason, char *out,
                      size_t out_bytes);
/* "etcd-0 (http://etcd-0:2379), etcd-1 (...)": who said so; "" = nobody. */
void reached_name_denied(const struct reached *reached, const struct turn *turn, char *out, size_t out_bytes);

#endif
