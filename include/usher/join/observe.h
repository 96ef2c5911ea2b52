/* Fills the facts of the join decision from disk, plan directory, set record and etcd. Decides nothing; a part that
 * could not be read stays unknown. Looks at etcd for at most `look` of time; when data exists that we did not leave,
 * that is LOOK_WITH_DATA_MS (I10). */
#ifndef USHER_JOIN_OBSERVE_H
#define USHER_JOIN_OBSERVE_H

#include "usher/core/sidecar/quorum.h"
#include "usher/join/usher.h"

enum {
    LOOK_WITH_DATA_MS = 3000,
    LOOK_MS = 5000,
    AWAITED_LOOK_MS = 200, /* long enough to see that somebody lives there */
    RECORD_READ_MS = 1000,
    GAUGE_READ_MS = 1000,
    API_READ_MS = 1000,
    CLAIMS_READ_MS = 10 * 1000, /* a call for each pod of the set, one after another, once in a cluster's life */
    HEALTH_LOOK_MS = 1000,
    WAYS_MS = 1000,
    REFUSAL_KEPT_MS = 60 * 1000 /* then etcd is asked again: its --max-learners may be another */
};

/* After this usher->facts is whole. Reads the gauges only where a row asks for them. */
void observe_join(struct usher *usher);

/* The parts, for the sidecar's own turns. */
void observe_disk(struct usher *usher);
void observe_record(struct usher *usher);
/* facts.etcd_version: what this pod will run (observe_version.c). */
void observe_etcd_version(struct usher *usher);
/* facts.log, for an etcd that may end on it. */
void observe_log(struct usher *usher);
/* facts.has_v2_keys, for an etcd that would end on them; nobody is asked otherwise. */
void observe_v2_keys(struct usher *usher);
/* facts.founding, where the facts so far say that this pod founds, or nobody has said a word; nobody is asked
 * otherwise. */
void observe_founding(struct usher *usher);
/* facts.restore, where the facts so far say that this one founds from a snapshot: begins to fetch that, and tells how
 * far it is (observe_restore.c). */
void observe_restore(struct usher *usher);
/* facts.quota_bytes, where the facts so far say ADD; nobody is asked otherwise. */
void observe_quota(struct usher *usher);
/* facts.ways, where the facts so far say ADD; nobody is asked otherwise (observe_reachability.c). */
void observe_ways(struct usher *usher);
/* Its first part, whatever the facts say: how far each peer URL can be reached from here. */
void observe_reach(struct usher *usher, struct deadline deadline);
/* facts.etcd_starts, where all else says that this pod is registered (observe_trial.c). */
void observe_trial(struct usher *usher);
/* facts.voters_in_sync, where all else says that this pod is added as a voter (observe_sync.c). */
void observe_sync(struct usher *usher);
/* facts.here: who of the view's list is registered at our peer URL under another spelling. Names are looked up only
 * where none is ours to the letter. */
void observe_here(struct usher *usher);
/* Does one of these lead where our peer URLs lead? */
bool observe_leads_here(const struct usher *usher, const struct url_list *urls, struct deadline deadline);
/* Whose registered peer URL do ours lead to? `except`: our own entry, if there is one. */
struct url_holder observe_url_holder(const struct usher *usher, struct member_id except, struct deadline deadline);
/* Into usher->view. False: the look itself could not be done, and the view holds nothing: what was seen before is no
 * answer. */
USHER_MUST_CHECK bool observe_look(struct usher *usher, const struct look_request *request, struct deadline deadline,
                                   struct usher_error *err);
/* Everybody that we know of: --endpoints and the client URLs last seen. */
void observe_cluster(struct usher *usher, struct deadline deadline);

/* For a look: one address (a second time, or an empty one: ignored), and all that we know of: --endpoints, and the
 * client URLs last seen as the notes beside the data and the set record hold them. */
void observe_add_address(struct look_request *request, const char *text, bool is_remembered);
void observe_add_known_addresses(const struct usher *usher, struct look_request *request);

/* Which members of the view's list are healthy (quorum rule); asks those that the look did not ask, in parallel. */
void observe_health(const struct usher *usher, struct quorum_health *out);
/* Adds those voters whose client URLs lead nowhere from here, and whom the leader hears (observe_peer_traffic.c). */
void observe_heard(const struct usher *usher, struct quorum_health *health);

#endif
