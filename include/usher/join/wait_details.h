/* For whom or what a join waits, in words for people: IDs, slots, URLs and numbers that a reason's sentence cannot
 * know. */
#ifndef USHER_JOIN_WAIT_DETAILS_H
#define USHER_JOIN_WAIT_DETAILS_H

#include "usher/join/usher.h"
#include "usher/util/bounded_text.h"

enum { WHOM_BYTES = 768 };

/* "" where the sentence says it all. Asks nobody. */
void whom_describe(const struct usher *usher, const struct join_decision *decision, char *out, size_t out_bytes);

/* etcd, asked at `address`, refused a member add as "unhealthy cluster": which voters are away, and the ways out. Asks
 * the voters, and may take a second or two. */
void whom_describe_away(const struct usher *usher, const char *address, char *out, size_t out_bytes);

/* For two minutes nothing has listened at any peer URL of the learner that we wait for, or they have no name: 0 in any
 * other case, for who copies a large database takes long, too. Asks there every ten seconds. */
struct member_id whom_is_gone(struct usher *usher);

/* Before a cluster is given up: where its keys may still be, as sentences. On a disk that is attached late, or, as they
 * were then, with a member that left. */
void whom_may_have_data(const struct join_facts *facts, struct bounded_text *text);

/* Before a member is taken out as this machine's former one: it may be another machine's, whose --peer-url was copied.
 */
void whom_may_be_another(const struct join_facts *facts, const struct join_decision *decision,
                         struct bounded_text *text);

#endif
