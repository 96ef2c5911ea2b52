/* Decides whether to update our member's peer URLs in the member list (tasks/rules/README.md, Peer URLs).
 *
 * A peer URL changes when TLS is enabled, when the machine or network changes, or when the first member was started
 * with etcd's default http://localhost:2380. etcd uses only the list, so peers keep dialling the old URL.
 *
 * Only etcd's own traffic proves a URL (cluster/peer_dials.h), and etcd keeps its connections after an update. So the
 * entry changes only before our etcd starts, or while no voter can dial it. The pod is ready once all voters can.
 *
 * A learner's entry is recreated instead (J3). An entry that has any of our URLs is left alone, because operators add
 * further URLs by hand. */
#pragma once

#include "usher/cluster/peer_dials.h"
#include "usher/cluster/quorum.h"
#include "usher/cluster/url_holder.h"
#include "usher/reasons/reason.h"

/* Both depend on DNS: a new pod's name appears after a few seconds, and CoreDNS caches its absence for up to 30 s. */
enum {
    URL_START_DELAY_MS = 35 * 1000, /* the longest that a start waits for the update */
    URL_NAME_FAILED_MS = 60 * 1000, /* a registered name that fails for this long is not merely late */
};

struct url_facts {
    const struct cluster_view *view; /* from a linearizable read in this iteration */
    struct cluster_id cluster;
    struct member_id ours;
    const struct url_list *peer_urls;  /* the URLs that we are configured to advertise */
    enum reach reach[MEMBER_URLS_MAX]; /* of peer_urls, from here; all REACH_UNKNOWN = not probed yet */
    const struct url_list *proven;     /* the last entry that the voters have dialled (usher.json); NULL = unknown */
    enum reach former_reach[MEMBER_URLS_MAX];       /* of the registered URLs */
    struct url_holder holder;                       /* another member to which peer_urls resolve */
    enum peer_dial dials[MEMBERS_MAX][MEMBERS_MAX]; /* [from][to], by index in the list; only from other voters */
    bool is_pod;                                    /* its IP address may change whenever it is recreated */

    bool is_proxied; /* only before the start: a proxy variable applies to a peer URL */

    /* -- only while our etcd runs -- */
    struct quorum_health health;
    bool is_rejected;   /* one of peer_urls speaks another protocol, or has a certificate that a peer would reject */
    bool was_connected; /* url_is_connected() has been TRI_YES at some time */
    int64_t disconnected_ms; /* how long url_is_connected() has been TRI_NO */
};

enum url_action {
    URL_NOTHING = 0, /* nothing needs to be done, or nothing can be */
    URL_UPDATE,
    URL_WAIT, /* see `reason` */
};

struct url_decision {
    enum url_action action;
    enum reason reason;
    bool holds_pod; /* URL_WAIT: the pod is unready, so that a rollout stops */
    /* URL_UPDATE: a member that has moved is still listed with our URL, and etcd rejects duplicates. */
    bool needs_other_spelling;
};

/* True if our member is listed as a voter, but with none of our URLs. Only then are the other facts needed. */
bool url_entry_is_stale(const struct url_facts *facts);

/* Returns whether any other voter may be connected to our member; TRI_UNKNOWN if none has reported its connections. */
enum tri url_is_connected(const struct url_facts *facts);

/* Judges a changed entry: DIAL_FAILS or DIAL_PENDING if that holds for any other voter, and DIAL_WORKS otherwise. A
 * voter that does not report its connections may be down, and is not waited for. DIAL_PROBED counts as DIAL_WORKS if
 * another voter reports that, and else as DIAL_FAILS. */
enum peer_dial url_judge_entry(const struct url_facts *facts);

/* Decides while our etcd is stopped, and may start. URL_WAIT delays that start; it has been delayed for `delayed_ms`.
 */
struct url_decision url_decide_before_start(const struct url_facts *facts, int64_t delayed_ms);

/* Decides while our etcd runs. */
struct url_decision url_decide(const struct url_facts *facts);

/* True if none of `peer_urls` is in `registered`, the member's entry as last seen (usher.json). False if either list is
 * empty. */
bool url_has_moved(const struct url_list *registered, const struct url_list *peer_urls);
