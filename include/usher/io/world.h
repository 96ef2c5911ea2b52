/* The I/O interface of the agent. The same code in join/, sidecar/ and core/ runs against real etcd
 * (agent/world/real_world.c), a simulated cluster (tests/sim) and scripted responses (tests/unit/fake_world.c).
 *
 * Every call has a deadline, and leaves its outputs untouched on failure. Use it from one thread only. Where an
 * optional function is NULL, callers skip the query. */
#ifndef USHER_IO_WORLD_H
#define USHER_IO_WORLD_H

#include "usher/core/cluster/alarms.h"
#include "usher/core/cluster/api_facts.h"
#include "usher/core/cluster/certificate_times.h"
#include "usher/core/cluster/data_health.h"
#include "usher/core/cluster/etcd_answer.h"
#include "usher/core/cluster/key_hash.h"
#include "usher/core/cluster/member_settings.h"
#include "usher/core/cluster/other_cluster.h"
#include "usher/core/cluster/pod_end.h"
#include "usher/core/cluster/port_answer.h"
#include "usher/core/cluster/reach.h"
#include "usher/core/cluster/taken_snapshot.h"
#include "usher/core/join/join_facts.h"
#include "usher/core/net/tcp_callers.h"
#include "usher/core/sidecar/peer_metrics.h"
#include "usher/disk/data_dir.h"
#include "usher/disk/state_file.h"
#include "usher/util/bounded_text.h"
#include "usher/util/deadline.h"

/* The endpoints to poll: client URLs, dns:NAME:PORT or srv:DOMAIN. The world resolves them within the deadline. It
 * skips our own addresses, including loopback, and unresolvable ones (which stay in the view as UNREACHABLE, with the
 * error). */
struct poll_request {
    size_t address_count;
    struct {
        const char *text;
        bool is_remembered;
        /* It did not respond in the last poll. Once all others have responded, it gets only as long again as they
         * took. */
        bool was_unresponsive;
    } addresses[ENDPOINTS_MAX];
    /* Return once one endpoint has served a linearizable read and the others have had a grace period (as long again as
     * the first took, at least 20 ms), so that a black-holed endpoint does not use up the deadline. If false, wait for
     * all endpoints, for callers that need every voter. */
    bool first_linearizable_read_is_enough;
    /* Minimum grace period for the other endpoints, which may be distant; 0 = the default above. */
    int64_t others_grace_ms;
    /* Take the member list only from an endpoint of this cluster (0 = any cluster). Endpoints of other clusters still
     * appear in the view. */
    struct cluster_id wanted;
    /* The first of `addresses` is the local etcd, and is polled too. It gets at least 500 ms, however fast the others
     * are. Only the sidecar sets this: for init, an etcd at that address is not another member. */
    bool includes_own;
    /* `wanted` is the cluster of our own data, or 0 if there is none. When it changes, the tokens of the previous
     * cluster are discarded. */
    bool wanted_is_ours;
};

struct etcd_status { /* as reported by one member */
    struct cluster_id cluster;
    struct member_id member, leader;
    bool is_learner;
    uint64_t raft_term, raft_index, raft_applied_index;
    uint64_t revision; /* of the key-value store; 0 = unknown */
    int64_t db_size_bytes;
    int64_t db_in_use_bytes; /* 0 = unknown */
    struct alarm_members no_space, corrupt;
    bool is_corrupt;                 /* a CORRUPT alarm is active */
    struct member_id corrupt_member; /* the member that the alarm names; 0 = none */
    char version[VERSION_BYTES];
    /* Target of `etcdctl downgrade enable`; "" = no downgrade is enabled, or etcd is older than 3.6. */
    char downgrade_to[VERSION_BYTES];
};

/* Receives a snapshot as it is streamed. */
struct snapshot_sink {
    void *self;
    /* Receives the next chunk; `left_bytes` of the database remain. Returns false and sets err to abort. */
    bool (*take)(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err);
};

struct volume_report; /* core/operate/rescue_decision.h */

enum snapshot_progress {
    SNAPSHOT_PROGRESS_UNKNOWN = 0, /* none was started, or its result was already returned */
    SNAPSHOT_RUNNING,
    SNAPSHOT_DONE,
    SNAPSHOT_FAILED,
};

struct reported_snapshot {
    struct taken_snapshot last; /* the latest one that the agent knows of, from any member */
    bool is_taking;             /* that agent is taking a snapshot now */
};

/* A member's raw HTTP response. */
struct plain_response {
    long status;              /* HTTP status; 0 = no complete response, and `text` has the error */
    struct bounded_text text; /* the caller releases it with bounded_text_done() */
    /* Optional, set by the caller of a GET: receives the body of a 200 response piece by piece, in place of `text`.
     * False ends the call. */
    bool (*take_piece)(void *self, const char *piece, size_t bytes);
    void *self;
};

struct tls_files { /* file names for peer TLS; "" = none */
    const char *authority, *certificate, *key;
};

enum { RESTORE_STATUS_BYTES = 768 };

struct world {
    void *self;

    /* -- etcd -- */
    /* Polls the endpoints with parallel linearizable reads. Returns false only on a local failure (no memory, no
     * socket); the cluster state is then LIVE_UNKNOWN. */
    USHER_MUST_CHECK bool (*poll_cluster)(void *self, const struct poll_request *request, struct deadline deadline,
                                          struct cluster_view *out_view, struct usher_error *err);
    /* Status of several addresses in parallel. out_known[i] says whether out_statuses[i] was filled. */
    void (*statuses)(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out_statuses, bool *out_known);
    /* Reads one member's local member list, which needs no quorum. It may be stale, so it never justifies adding or
     * removing a member. Returns false if there is no valid response. */
    USHER_MUST_CHECK bool (*own_list)(void *self, const char *address, struct deadline deadline,
                                      struct cluster_id *out_cluster, struct member_id *out_from,
                                      struct member_list *out_list);
    /* Reads the peer metrics about `target` from /metrics of each address, in parallel. */
    void (*read_peer_metrics)(void *self, const char *const *addresses, size_t count, struct member_id target,
                              struct deadline deadline, struct peer_metrics *out_readings);
    /* Reads statuses and peer metrics in one round trip. The first address is that of `target`, which has no peer
     * metrics about itself. */
    void (*read_statuses_and_metrics)(void *self, const char *const *addresses, size_t count, struct member_id target,
                                      struct deadline deadline, struct etcd_status *out_statuses, bool *out_known,
                                      struct peer_metrics *out_readings);
    /* Lists the connections to the local peer port, from this machine's TCP table. May be NULL. */
    void (*peer_callers)(void *self, struct tcp_callers *out);
    /* Each write goes to one address, without checking which etcd is there; `out` identifies its cluster. */
    /* `out_list` receives the resulting member list, including the new member; count 0 = etcd returned none. */
    void (*add_learner)(void *self, const char *address, const struct url_list *peer_urls, struct deadline,
                        struct etcd_answer *out, struct member_list *out_list);
    /* For etcd versions without learners. If NULL, such clusters cannot be joined. */
    void (*add_voter)(void *self, const char *address, const struct url_list *peer_urls, struct deadline,
                      struct etcd_answer *out, struct member_list *out_list);
    void (*promote)(void *self, const char *address, struct member_id id, struct deadline, struct etcd_answer *out);
    void (*remove)(void *self, const char *address, struct member_id id, struct deadline, struct etcd_answer *out);
    void (*update_peer_urls)(void *self, const char *address, struct member_id id, const struct url_list *,
                             struct deadline,
                             /* Never call this with an empty list (asserted), or for a learner. */
                             struct etcd_answer *out);
    void (*move_leader)(void *self, const char *address, struct member_id to, struct deadline, struct etcd_answer *out);
    /* Probes the reachability of each client or peer URL, in parallel and without side effects. */
    void (*reach)(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach);
    /* Resolves each URL, in parallel. A name that does not resolve in time has no address. */
    void (*resolve_urls)(void *self, const char *const *urls, size_t count, struct deadline deadline,
                         struct resolved_url *out_places);
    /* Checks whether a peer dials this local peer URL. Listens on its port until the first connection or the deadline,
     * and closes it before returning. TRI_UNKNOWN if the port cannot be bound. May be NULL. */
    enum tri (*peer_port_is_dialed)(void *self, const char *peer_url, struct deadline deadline);
    /* True if an etcd responds at this peer URL and knows one of these members. Has no side effects. */
    bool (*knows_members)(void *self, const char *peer_url, const struct member_list *list, struct deadline deadline);
    /* Checks which members have a responding agent, at the host of their URLs and our own --listen port. May be
     * NULL. */
    void (*agents)(void *self, const struct member_list *list, struct deadline deadline, bool out_has[MEMBERS_MAX]);
    /* Queries the agent next to each client URL, in parallel, whether or not its etcd runs. May be NULL. */
    void (*neighbours)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                       struct peer_agent *out_neighbours);
    /* Asks the agent next to this client URL. Answers from agents of cluster `ours` are ignored. NULL = agents are not
     * asked. */
    void (*identify_agent)(void *self, const char *client_url, struct cluster_id ours, struct deadline deadline,
                           struct agent_identity *out);
    /* Proposes a no-op raft entry (an alarm list request to a voter), to unblock whatever waits for the next entry. */
    void (*propose_noop)(void *self, const char *address, struct deadline deadline, struct etcd_answer *out);
    /* Streams a snapshot, byte for byte what `etcdctl snapshot save` writes. For admin commands only. Aborts after 30 s
     * without data, or on a stop request. Returns true only if the checksum is correct; otherwise sets err, and the
     * received data is not a snapshot. */
    USHER_MUST_CHECK bool (*snapshot)(void *self, const char *address, const struct snapshot_sink *taker,
                                      struct deadline deadline, struct usher_error *err);
    /* Hashes the keys at `revision`. The member reads all keys and applies no writes meanwhile, so never ask a quorum
     * at once. */
    void (*hash_keys)(void *self, const char *address, uint64_t revision, struct deadline deadline,
                      struct key_hash *out);
    /* Compacts the key history before `revision`. Returns once this member has freed the pages inside its database
     * file, even if it refuses with NO_REVISION (already compacted).
     *
     * compact and defragment are for admin commands only. Both take minutes on a large database, and return early on a
     * signal. etcd then continues the operation, as it does after any outcome other than OK or REFUSED. */
    void (*compact)(void *self, const char *address, uint64_t revision, struct deadline, struct etcd_answer *out);
    /* Makes all members update their count of free pages shortly afterwards. They do that on a write, so this grants a
     * lease without keys that expires by itself. */
    void (*refresh_free_pages)(void *self, const char *address, struct deadline, struct etcd_answer *out);
    /* Defragments the member's database. The member serves no requests meanwhile. */
    void (*defragment)(void *self, const char *address, struct deadline, struct etcd_answer *out);
    /* Asks the agents beside these members for the free bytes on their data volumes, by index. Entries stay as they are
     * where no agent reports them. NULL = no agent is asked. */
    void (*free_space)(void *self, const struct member_list *list, struct deadline deadline,
                       int64_t out_bytes[MEMBERS_MAX]);
    /* Checks whether any member has keys in the v2 API. TRI_NO if one responds and has none. TRI_UNKNOWN if that API is
     * disabled (the default), even if v2 data remains. May be NULL. */
    enum tri (*has_v2_keys)(void *self, const char *const *addresses, size_t count, struct deadline deadline);
    /* Reads the cluster version, such as "3.5": the lowest that any address reports, or "" if none does. It does not
     * rise while an older member is in the list, responsive or not. May be NULL. */
    void (*cluster_version)(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                            char out[VERSION_BYTES]);
    /* Sends one request to one member in etcd's own JSON, for `import-v2` and the maintenance lock. A NULL `body` means
     * a GET on the v2 API, which may return the whole store. The request may be sent twice, so writes must be
     * idempotent. */
    void (*ask)(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                struct plain_response *out);
    /* Is etcd's authentication enabled? Sends no credentials. NULL = it is never checked. */
    enum tri (*auth_is_enabled)(void *self, const char *address, struct deadline deadline);
    /* Creates our user and enables authentication (etcd/auth_state.h). NULL only where auth_is_enabled is. */
    bool (*enable_auth)(void *self, const char *address, struct deadline deadline, struct usher_error *err);
    /* Later calls to this address use a token from the etcd there, if that requires one. May be NULL. */
    void (*renew_token)(void *self, const char *address, struct deadline deadline);
    /* Does a TCP connect succeed? TRI_NO only for a refusal; a time-out is TRI_UNKNOWN. */
    enum tri (*port_accepts)(void *self, const char *address, struct deadline deadline);

    /* Reads the validity period of the certificate that each URL serves, in parallel; zeroed = none. May be NULL. */
    void (*certificates)(void *self, const char *const *urls, size_t count, struct deadline deadline,
                         struct certificate_times *out);
    /* Reads each member's startup flags, in parallel. What a member does not report stays zeroed. May be NULL. */
    void (*read_member_flags)(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                              struct member_settings *out);

    /* -- scheduled snapshots (agent/sidecar/snapshot.c); NULL = none are taken -- */
    /* Starts a child process that saves a snapshot of member `from` to --snapshot-to. The child exits with this
     * process, or at the deadline. Only one runs at a time. */
    USHER_MUST_CHECK bool (*begin_snapshot)(void *self, struct member_id from, struct deadline deadline,
                                            struct usher_error *err);
    /* Returns the progress without blocking. DONE fills `out`, and FAILED fills err with the child's last error; each
     * is returned once. */
    enum snapshot_progress (*poll_snapshot)(void *self, struct taken_snapshot *out, struct usher_error *err);
    /* Tells the child to exit; its progress becomes FAILED shortly afterwards. */
    void (*end_snapshot)(void *self);
    /* Reads the snapshot status of each member's agent, by index; zeroed = no snapshot, or no response. */
    void (*read_agent_snapshots)(void *self, const struct member_list *list, struct deadline deadline,
                                 struct reported_snapshot out[MEMBERS_MAX]);

    /* Reads the volume status of the agent next to each client URL, in parallel. Pass `out` zeroed; an entry stays
     * zeroed without a response. Each agent also reads the set record in its next iteration. May be NULL. */
    void (*read_agent_volumes)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                               struct volume_report *out);

    /* -- automatic defragmentation (defrag_schedule.c); NULL = it never runs -- */
    /* Starts `etcd-usher shrink` as a child process, which exits with this process, or at the deadline. Only one runs
     * at a time. */
    USHER_MUST_CHECK bool (*begin_defrag)(void *self, struct deadline deadline, struct usher_error *err);
    /* Returns the result without blocking. TRI_UNKNOWN: running, or not started. TRI_NO: err has its last error. */
    enum tri (*poll_defrag)(void *self, struct usher_error *err);

    /* Clears one alarm; etcd refuses writes until all are cleared. NULL = alarms are never cleared. */
    void (*disarm)(void *self, const char *address, struct alarm alarm, struct deadline, struct etcd_answer *out);

    /* -- for `etcd-usher preflight` only; may be NULL -- */
    /* Identifies what responds at each URL, in parallel. `files_or_null` replaces the client certificate and CA for
     * these requests, and must live as long as the world. */
    void (*probe_ports)(void *self, const char *const *urls, size_t count, const struct tls_files *files_or_null,
                        struct deadline deadline, struct port_answer *out_answers);
    /* Starts listening on this local peer URL, and responds to every request with `greeting` and nothing else. Binds
     * the address that the URL resolves to if that is local, else all addresses. Returns false if the port cannot be
     * bound; *out_is_taken says whether it is in use. */
    USHER_MUST_CHECK bool (*hold_port)(void *self, const char *url, const char *greeting, bool *out_is_taken,
                                       struct usher_error *err);
    /* Returns the distinct addresses that have sent a request to that port since the last call. */
    size_t (*callers)(void *self, char (*out_addresses)[RESOLVED_ADDRESS_BYTES], size_t max);

    /* Reads the flags of the local etcd from our pod's spec, or from the ETCD_* variables that we share with it. Pass
     * `out` zeroed; what is unknown stays zeroed. May be NULL. */
    void (*own_flags)(void *self, struct deadline deadline, struct etcd_flags *out);

    /* -- the Kubernetes API; all NULL without one -- */
    /* A NULL `name` means our own pod. A failed read gives API_UNKNOWN and sets err, which may be NULL. Each read takes
     * at most 3 s. */
    void (*read_pod)(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                     struct usher_error *err);
    void (*read_set)(void *self, const char *name, struct deadline deadline, struct stateful_set_facts *out,
                     struct usher_error *err);
    /* Finds the other pods of the StatefulSet whose volume is older than ours. Returns false if the API does not
     * provide that now. Only the bootstrap member calls this. */
    bool (*elder_volumes)(void *self, const struct stateful_set_facts *set, struct deadline deadline,
                          struct older_volumes *out);
    /* Asks each member's agent whether its pod is terminating, in parallel and by index. For members whose pods the API
     * does not know. May be NULL. */
    void (*read_terminations)(void *self, const struct member_list *list, struct deadline deadline,
                              struct termination_report out[MEMBERS_MAX]);
    /* Records an event on our pod; best effort, 1 s at most. */
    void (*event)(void *self, bool is_warning, const char *reason, const char *message);

    /* Sets whether a signal or a wakeup interrupts API calls, including those of the set record's store. An interrupted
     * call ends as if at its deadline, so the outcome of a write is unknown. Initially off. */
    void (*set_api_interruptible)(void *self, bool is_interruptible);

    /* Downloads the snapshot in --restore-from to `path`, where it appears only once it is complete and verified. The
     * first call starts the download, which runs in the background and may take minutes; each call reports its
     * progress. A failed download is retried after a delay. Never returns READY: check for the file instead. If NULL,
     * nothing is downloaded and no cluster is bootstrapped. */
    enum restore_state (*fetch)(void *self, const char *path, char out_text[RESTORE_STATUS_BYTES]);

    /* Checks the integrity of the data by reading it as etcd would, while no etcd has it open (disk/data_health.h). If
     * NULL, no decision depends on it. */
    enum data_health (*read_data)(const char *data_dir, const char *wal_dir, struct deadline deadline,
                                  struct usher_error *err);

    /* -- time and randomness (the set record has its own interface, record_store.h; tests use real disks) -- */
    int64_t (*now_ms)(void *self); /* monotonic */
    uint64_t (*random)(void *self);
    /* Sleeps until the deadline, a stop signal or a wakeup. Returns true if it was interrupted. */
    bool (*wait)(void *self, struct deadline deadline);
    bool (*is_stopping)(void *self);
};

#endif
