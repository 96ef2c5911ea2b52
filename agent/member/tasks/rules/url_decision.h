/* Decides whether to correct our member's peer URLs in the member list.
 *
 * A peer URL changes when TLS is enabled, when the machine or network changes, or when the first member was started
 * with etcd's default http://localhost:2380. etcd uses only the list, so peers keep dialling the old URL, and the next
 * joining etcd fails to start. A voter therefore updates its own entry, through the local etcd, while it has a quorum.
 * A URL that may work is replaced only after other voters have reached the new one (README.md, Peer URLs). A learner's
 * entry is recreated instead (J3). An entry that has any of our URLs is left alone, because operators add further URLs
 * by hand. */
#pragma once

#include "usher/cluster/quorum.h"
#include "usher/cluster/url_holder.h"
#include "usher/compiler.h"
#include "usher/reasons/reason.h"

struct url_facts {
    const struct cluster_view *view; /* from a linearizable read in this iteration */
    struct cluster_id cluster;
    struct member_id ours;
    const struct url_list *peer_urls;         /* the URLs that we are configured to advertise */
    enum reach reach[MEMBER_URLS_MAX];        /* of peer_urls, from here; all REACH_UNKNOWN = not probed yet */
    enum reach former_reach[MEMBER_URLS_MAX]; /* of the URLs in the member list */
    struct url_holder holder;                 /* another member to which peer_urls resolve */
    struct quorum_health health;
    bool is_pod;          /* its IP address may change whenever it is recreated */
    bool is_rejected;     /* one of peer_urls speaks another protocol, or has a certificate that a peer would reject */
    size_t witness_count; /* the other voters whose agents have reached us at peer_urls */
    bool is_disconnected; /* a voter's peer metrics show no connection to us, and none shows one */
};

enum url_action {
    URL_NOTHING = 0, /* nothing needs to be done, or nothing can be */
    URL_UPDATE,
    URL_WAIT, /* see `reason` */
};

struct url_decision {
    enum url_action action;
    enum reason reason;
    /* URL_UPDATE: a member that has moved is still listed with our URL, and etcd rejects duplicates. */
    bool needs_other_spelling;
};

/* Writes an equivalent URL with a different spelling: http://Etcd-0:2380, http://[::ffff:10.0.0.1]:2380. Returns false,
 * and leaves out_url untouched, for an IPv6 address or a URL that is malformed or too long. */
USHER_MUST_CHECK bool url_respell(const char *url, char out_url[URL_BYTES]);

/* True if our member is listed as a voter, but with none of our URLs. Only then are the other facts needed. */
bool url_entry_is_stale(const struct url_facts *facts);

/* True if the entry is stale only in its scheme: TLS was switched on or off at the same hosts and ports. The leader
 * then cannot send this member the snapshot that it may need to catch up, so the entry may be corrected through another
 * member. That is safe only here: the entry cannot belong to a copy of this member that runs at another address. */
bool url_scheme_is_stale(const struct url_facts *facts);

struct url_decision url_decide(const struct url_facts *facts);

/* True if none of `peer_urls` is in `registered`, the member's entry as last seen (usher.json). False if either list is
 * empty. */
bool url_has_moved(const struct url_list *registered, const struct url_list *peer_urls);
