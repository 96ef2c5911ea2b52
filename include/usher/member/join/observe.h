/* Collects the facts for the join decision from the disk, the plan directory, the set record and etcd. It decides
 * nothing, and what cannot be read stays unknown. Polling etcd is limited to CLUSTER_POLL_MS, or to POLL_WITH_DATA_MS
 * if there is data without the left mark (I10). */
#pragma once

#include "usher/cluster/quorum.h"
#include "usher/io/world.h"
#include "usher/member/survey.h"
#include "usher/member/tasks/rules/peer_connectivity.h"
#include "usher/member/usher.h"

enum {
    POLL_WITH_DATA_MS = 3000,
    CLUSTER_POLL_MS = 5000,
    BRIEF_POLL_MS = 200, /* while clients wait for this member, and a missed response is harmless */
    RECORD_READ_MS = 1000,
    API_READ_MS = 1000,
    CLAIMS_READ_MS = 10 * 1000, /* one call for each PersistentVolumeClaim, once in a cluster's lifetime */
    REACHABILITY_MS = 1000,
    VERSIONS_POLL_MS = 1000,
    VERSIONS_CACHED_MS = 10 * 1000,
    LOG_READ_MS = 1000,
    REFUSAL_KEPT_MS = 60 * 1000 /* then the add is retried: --max-learners may have changed */
};

/* Fills usher->facts: first those that every decision needs, then those that rules/join_needs.h asks for. */
void observe_join(struct usher *usher);

/* The individual steps, which the sidecar also uses. */
void observe_disk(struct usher *usher); /* includes the next two */
void observe_wal(struct usher *usher);
void observe_state_file(struct usher *usher);
/* A record that is not known to be ours counts as unreadable (record_owner.h). */
void observe_record(struct usher *usher);
/* Likewise, but returns false and keeps the previous copy if the record is unreadable. A copy that names the cluster
 * `kept` (0 = none) is also never replaced by one that does not. */
bool observe_record_again(struct usher *usher, struct cluster_id kept);
/* Reads our StatefulSet's UID, which the record's owner gets from its next read on. False if the API did not answer. */
bool observe_set_uid(struct usher *usher, bool *out_is_new);
/* Set facts.etcd_runs_here from the WAL's lock alone, or to unknown. */
void observe_wal_lock(struct usher *usher);
void observe_expire_wal_lock(struct usher *usher);
/* Resets the record to "not read yet", but keeps what is known about its owner. */
void observe_discard_record(struct usher *usher);
/* Makes the next observation read the record, even if the cached one is recent. */
void observe_expire_record(struct usher *usher);
/* Stores etcd's response to our own change, which the next observe_cluster() uses instead of polling. */
void observe_take_list(struct usher *usher, const struct member_list *list);
/* Fills facts.etcd_version, the version that this pod will run (observe_version.c). */
void observe_etcd_version(struct usher *usher);
/* Returns the local etcd's --election-timeout, as its launcher has seen it; 0 = unknown, or etcd's default. */
int64_t observe_election_timeout_ms(const struct usher *usher);
/* True if its launcher has seen that it listens for clients on a single URL; false if that is unknown. */
bool observe_has_one_client_listener(const struct usher *usher);
/* Fills facts.log, if the local etcd version could fail on an old WAL. */
void observe_log(struct usher *usher);
/* Fills facts.has_v2_keys, if the local etcd version would fail on v2 keys. */
void observe_v2_keys(struct usher *usher);
/* Fills facts.proxied: from our etcd's variables and the members' peer URLs, or else from their agents and ours. */
void observe_proxy(struct usher *usher);
/* Reads the proxy variables of the local etcd. Returns false if the launcher has not reported them yet. */
bool observe_proxy_variables(const struct settings *settings, struct proxy_variables *out);
/* Fills facts.snapshot and facts.trial, if a restore request names this pod as its bootstrap member. */
void observe_restore_request(struct usher *usher);
/* Probes the reachability of each peer URL, into facts.reachability. */
void observe_reach(struct usher *usher, struct deadline deadline);
/* Fills facts.here: the members that have our peer URL under another spelling. Resolves only without an exact match. */
void observe_here(struct usher *usher);
/* True if one of `urls` resolves to the same address as one of our peer URLs. */
bool observe_resolves_to_us(const struct usher *usher, const struct url_list *urls, struct deadline deadline);
/* Finds the member whose peer URL resolves to the same address as ours. `except` is our own entry, if any. */
struct url_holder observe_url_holder(const struct usher *usher, struct member_id except, struct deadline deadline);
/* Polls into usher->view. On a local failure, returns false and clears the view, so that stale results are not used. */
USHER_MUST_CHECK bool observe_poll(struct usher *usher, const struct poll_request *request, struct deadline deadline,
                                   struct usher_error *err);
/* Polls all known endpoints: --endpoints and the last seen client URLs. */
void observe_cluster(struct usher *usher, struct deadline deadline);
/* If the last poll suggests that `cluster` lacks the entry `applied_index` of our `member`, asks again within
 * HEALTH_POLL_MS, and updates the view's indexes. That entry must have been applied before the poll began. */
struct rollback observe_rollback(struct usher *usher, struct cluster_id cluster, struct member_id member,
                                 uint64_t applied_index);
/* The same for the data in usher->facts, if the poll has no member list because a quorum has rejected our login. */
struct rollback observe_rollback_without_login(const struct usher *usher);

/* Add addresses to a poll request. The first function adds one, unless it is empty or a duplicate. The second adds
 * --endpoints, and the last seen client URLs from usher.json and the set record. */
void observe_add_address(struct poll_request *request, const char *text, bool is_remembered);
void observe_add_known_addresses(const struct usher *usher, struct poll_request *request);

/* The launcher, in etcd's container, writes etcd's version here as one line. It is more reliable than an image tag. */
#define ETCD_VERSION_FILE "etcd-version"

/* After each poll: caches the reported versions, and copies the known ones into the view's member list. Only with an
 * empty volume does it send requests: in parallel, to the members that have not reported for VERSIONS_CACHED_MS. */
void observe_member_versions(struct usher *usher);

/* Reads the peer metrics of the view's voters, except `target`, once and in parallel, and returns the verdict so far on
 * whether `target` is dead. Without a member list or memory, returns UNKNOWN and leaves the watch unchanged. */
enum peer_connectivity connectivity_watch_read(struct connectivity_watch *watch, const struct world *world,
                                               const struct cluster_view *view, struct member_id target,
                                               struct deadline deadline);
