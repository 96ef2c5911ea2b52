/* etcd's JSON gateway: text <-> values, no network. 64-bit IDs are decimal strings; zero and empty fields are left out
 * by etcd. A reply with anything odd (a wrong type, a duplicate ID, too many members, a blank in a URL) is rejected
 * whole: half a member list is worse than none. */
#ifndef USHER_ETCD_ETCD_WIRE_H
#define USHER_ETCD_ETCD_WIRE_H

#include "usher/core/cluster/etcd_answer.h"
#include "usher/io/world.h"
#include "usher/util/bounded_text.h"
#include "usher/util/error.h"

struct etcd_header {
    struct cluster_id cluster;
    struct member_id member;
};

USHER_MUST_CHECK bool etcd_wire_read_header(const char *text, size_t bytes, struct etcd_header *out,
                                            struct usher_error *err);
/* JSON, and an object: all that etcd's answer to transfer-leadership is ("{}", without a header, in every version). */
USHER_MUST_CHECK bool etcd_wire_is_object(const char *text, size_t bytes);
/* NULL: only whether it is one, and whose. */
USHER_MUST_CHECK bool etcd_wire_read_list(const char *text, size_t bytes, struct etcd_header *out_header,
                                          struct member_list *out_list_or_null, struct usher_error *err);
/* What `etcd grpc-proxy` answers in the place of a member list: itself, without an ID. */
bool etcd_wire_is_proxys_list(const char *text, size_t bytes);
USHER_MUST_CHECK bool etcd_wire_read_status(const char *text, size_t bytes, struct etcd_status *out,
                                            struct usher_error *err);
/* Member add: the new member's ID. */
USHER_MUST_CHECK bool etcd_wire_read_added(const char *text, size_t bytes, struct etcd_header *out_header,
                                           struct member_id *out_added, struct usher_error *err);
USHER_MUST_CHECK bool etcd_wire_read_token(const char *text, size_t bytes, char *out_token, size_t token_bytes,
                                           struct usher_error *err);
/* Of a reply to auth/user/get. TRI_UNKNOWN: it is none. */
enum tri etcd_wire_has_role(const char *text, size_t bytes, const char *role);

/* Of a reply to maintenance/hashkv. */
USHER_MUST_CHECK bool etcd_wire_read_key_hash(const char *text, size_t bytes, struct key_hash *out);

/* etcd's refusal, by its message text (never by HTTP status: builds differ). out_message gets etcd's words, or the
 * start of a body that is not JSON. */
enum etcd_refusal etcd_wire_read_refusal(const char *text, size_t bytes, char *out_message, size_t message_bytes);
/* Of a write: was the outcome left open by etcd itself (its own time-outs, a leader that went away)? */
bool etcd_refusal_is_ambiguous(enum etcd_refusal refusal);

/* Request bodies. Appended to `out`. */
void etcd_wire_write_urls(struct bounded_text *out, const char *prefix, const struct url_list *urls,
                          const char *suffix);

/* A member's own metrics -> its status, but for cluster, leader, term, alarms and whether it is a learner: 3.5 tells
 * that by a gauge which stays 0 where it came with a snapshot. False: something is missing (etcd_metrics.c). */
bool etcd_wire_read_own_metrics(const char *text, size_t bytes, struct etcd_status *out, bool *out_sees_leader);
/* This much of them holds all that these two read; most of them follows. */
bool etcd_wire_has_own_metrics(const char *text, size_t bytes);

/* To whom it is connected, at their peer URLs: its gauges etcd_network_active_peers. */
struct etcd_links {
    size_t count;
    struct {
        struct member_id id;
        bool is_up;
    } of[MEMBERS_MAX]; /* who is missing was never reached */
};
/* Up to 3.3 etcd does not say whom it is connected to. True also when no version is told. */
bool etcd_wire_counts_peers(const char *text, size_t bytes);
/* False: it does not say so, one of them cannot be read, or they are too many. */
USHER_MUST_CHECK bool etcd_wire_read_links(const char *text, size_t bytes, struct etcd_links *out);

/* How far it says its peers are; none where it has not measured them yet. */
void etcd_wire_read_ways(const char *text, size_t bytes, struct member_ways *out);
/* The quota that a member holds itself to. False: not told, or there is none. */
bool etcd_wire_read_quota(const char *text, size_t bytes, int64_t *out_bytes);

/* Prometheus text -> one reading about `target`. */
void etcd_wire_read_gauges(const char *text, size_t bytes, struct member_id target, struct gauge_reading *out);

#endif
