/* Does the member list still name our own member where it is? A peer URL changes when TLS is switched on, with another
 * machine or network, or when the first member was started with etcd's default http://localhost:2380. etcd then goes by
 * the list alone: the others look for us at the old URL, and the etcd of whoever joins next does not start. So a voter
 * corrects its own entry, through its own etcd, while it has the quorum.
 *
 * Only to where it can be reached, one member at a time, and never with an empty list; a learner's entry is made anew
 * instead (J3). An entry that names some of our URLs is left alone: operators add further ones by hand. */
#ifndef USHER_CORE_URL_DECISION_H
#define USHER_CORE_URL_DECISION_H

#include "usher/compiler.h"
#include "usher/core/join/url_holder.h"
#include "usher/core/reasons/reason.h"
#include "usher/core/sidecar/quorum.h"

struct url_facts {
    const struct cluster_view *view; /* a barrier read of this turn */
    struct cluster_id cluster;
    struct member_id ours;
    const struct url_list *peer_urls;         /* as we were told to advertise them */
    enum reach reach[MEMBER_URLS_MAX];        /* theirs, from here; all UNKNOWN = not asked yet */
    enum reach former_reach[MEMBER_URLS_MAX]; /* of those that the list names */
    struct url_holder holder;                 /* another member that they lead to */
    struct quorum_health health;
};

enum url_action {
    URL_NOTHING = 0, /* or nothing that could be done */
    URL_UPDATE,
    URL_WAIT, /* for what the reason says */
};

struct url_decision {
    enum url_action action;
    enum reason reason;
    bool needs_other_spelling; /* of UPDATE: another member, which lives elsewhere, still has ours in the list, and etcd
                                  takes none twice */
};

/* The same place in other letters: http://Etcd-0:2380, http://[::ffff:10.0.0.1]:2380. False (out untouched) for an IPv6
 * address. */
USHER_MUST_CHECK bool url_respell(const char *url, char out_url[URL_BYTES]);

/* Does the list name our voter, and none of its URLs? The rest needs to be known only then. */
bool url_entry_is_stale(const struct url_facts *facts);

/* True if the entry is stale only in its scheme: TLS was switched on or off at the same hosts and ports. The leader
 * then cannot send this member the snapshot that it may need to catch up, so the entry may be corrected through another
 * member. That is safe only here: the entry cannot belong to a copy of this member that runs at another address. */
bool url_scheme_is_stale(const struct url_facts *facts);

struct url_decision url_decide(const struct url_facts *facts);

/* Was this member registered where it no longer is? `registered`: its entry when it last saw one (usher.json); false
 * while nothing is known. */
bool url_has_moved(const struct url_list *registered, const struct url_list *peer_urls);

#endif
