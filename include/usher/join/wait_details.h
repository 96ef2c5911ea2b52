/* Describes what a join waits for, with the IDs, slots, URLs and numbers that a reason's fixed text lacks. */
#ifndef USHER_JOIN_WAIT_DETAILS_H
#define USHER_JOIN_WAIT_DETAILS_H

#include "usher/join/usher.h"
#include "usher/util/bounded_text.h"

enum { WAIT_DETAILS_BYTES = 768 };

/* Writes the details of a decision, or "" if the reason's text is enough. Sends no requests. */
void wait_details_describe(const struct usher *usher, const struct join_decision *decision, char *out,
                           size_t out_bytes);

/* After etcd at `address` has refused a member add with "unhealthy cluster": describes the unavailable voters and the
 * remedies. Queries the voters, which may take a second or two. */
void wait_details_describe_unavailable(const struct usher *usher, const char *address, char *out, size_t out_bytes);

/* Returns the learner that blocks us if its peer URLs have refused connections, or not resolved, for two minutes.
 * Otherwise returns 0, because copying a large database also takes long. Probes every 10 s. */
struct member_id wait_details_gone_learner(struct usher *usher);

/* Appends where the keys may still be, before a cluster is abandoned: on a disk that is mounted late or, in an older
 * state, on the volume of a removed member. */
void wait_details_add_data_hint(const struct join_facts *facts, struct bounded_text *text);

/* Appends a warning, before a member is removed as this machine's previous one, that it may belong to another machine
 * whose --peer-url was copied. */
void wait_details_add_owner_warning(const struct join_facts *facts, const struct join_decision *decision,
                                    struct bounded_text *text);

#endif
