/* The outside world as one struct of functions: the very same join/, sidecar/ and core/ code runs against real etcd
 * (agent/world/real_world.c), a simulated cluster (tests/sim), and what a unit test wrote down
 * (tests/unit/fake_world.c). Every call has a deadline; outputs are untouched on failure. One thread only. */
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

/* Where to look. Addresses are client URLs, dns:NAME:PORT or srv:DOMAIN; the world resolves them (inside the deadline)
 * and leaves out our own, loopback-of-our-own and unresolvable ones (kept in the view as UNREACHABLE with the problem).
 */
struct look_request {
    size_t address_count;
    struct {
        const char *text;
        bool is_remembered;
        bool was_silent; /* in the last look: once all others have answered, it gets as long again as they took, and no
                            more */
    } addresses[ENDPOINTS_MAX];
    /* Return as soon as one endpoint gave a barrier read and the others had a fair chance (as long again as the first
     * took, at least 20 ms): a black-holed seed must not cost its whole deadline. False: wait for all (every voter
     * matters). */
    bool first_barrier_is_enough;
    /* At least so long for the others even then, who may live far away; 0 = the fair chance. */
    int64_t others_get_ms;
    /* Take the list only from an endpoint of this cluster, whoever answers first (0 = from any). Others still appear in
     * the view. */
    struct cluster_id wanted;
    /* The sidecar's own turn: ask our own etcd, too, the first of `addresses` (init never does: an etcd that answers
     * there is not another member). Others that are faster do not end its chance before half a second. */
    bool includes_own;
    /* `wanted` is the cluster of our own data, or 0 if there is none. When it changes, the tokens of the previous
     * cluster are discarded. */
    bool wanted_is_ours;
};

struct etcd_status { /* one member's own word */
    struct cluster_id cluster;
    struct member_id member, leader;
    bool is_learner;
    uint64_t raft_term, raft_index, raft_applied_index;
    uint64_t revision; /* of the keys; 0 = unknown */
    int64_t db_size_bytes;
    int64_t db_in_use_bytes; /* 0 = unknown */
    struct alarm_members no_space, corrupt;
    bool is_corrupt;                 /* an alarm CORRUPT stands */
    struct member_id corrupt_member; /* about whom; 0 = nobody in particular */
    char version[VERSION_BYTES];
    char downgrade_to[VERSION_BYTES]; /* `etcdctl downgrade enable` is on; "" = it is not, or before 3.6 */
};

/* Who takes a snapshot as it comes. */
struct snapshot_taker {
    void *self;
    /* The next piece of the file; `left_bytes` of the database are still to come. False ends it, and err says why. */
    bool (*take)(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err);
};

struct told_volume; /* core/operate/rescue_decision.h */

enum snapshot_progress {
    SNAPSHOT_PROGRESS_UNKNOWN = 0, /* none was begun, or its end was told already */
    SNAPSHOT_GOES_ON,
    SNAPSHOT_DONE,
    SNAPSHOT_FAILED,
};

struct told_snapshot {
    struct taken_snapshot last; /* that it knows of, whoever took it */
    bool is_taking;             /* another one, itself, now */
};

/* What a member said, word for word. */
struct plain_answer {
    long status;              /* of HTTP; 0 = no whole answer came, and `text` says why */
    struct bounded_text text; /* the caller's: bounded_text_done() */
    /* Optional, set by the caller of a GET: receives the body of a 200 response piece by piece, in place of `text`.
     * False ends the call. */
    bool (*take_piece)(void *self, const char *piece, size_t bytes);
    void *self;
};

struct tls_files { /* of a peer; "" = none */
    const char *authority, *certificate, *key;
};

enum { RESTORE_WORDS_BYTES = 768 };

struct world {
    void *self;

    /* -- etcd -- */
    /* Barrier reads in parallel; false only when the look itself could not be done (no memory, no socket):
     * LIVE_UNKNOWN. */
    USHER_MUST_CHECK bool (*look)(void *self, const struct look_request *request, struct deadline deadline,
                                  struct cluster_view *out_view, struct usher_error *err);
    /* Status of several addresses in parallel. out_known[i] says whether out_statuses[i] was filled. */
    void (*statuses)(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                     struct etcd_status *out_statuses, bool *out_known);
    /* The member list as this one member has it, without a quorum: possibly stale, never a ground to remove or add.
     * False: no answer that makes sense. */
    USHER_MUST_CHECK bool (*own_list)(void *self, const char *address, struct deadline deadline,
                                      struct cluster_id *out_cluster, struct member_id *out_from,
                                      struct member_list *out_list);
    /* One read of /metrics of each address in parallel, about `target`. */
    void (*gauges)(void *self, const char *const *addresses, size_t count, struct member_id target,
                   struct deadline deadline, struct gauge_reading *out_readings);
    /* Both in one way there and back. The first address is the target's own, which tells no gauges of itself. */
    void (*hear)(void *self, const char *const *addresses, size_t count, struct member_id target,
                 struct deadline deadline, struct etcd_status *out_statuses, bool *out_known,
                 struct gauge_reading *out_readings);
    /* Who holds a connection to our own peer port, as this machine shows it. NULL = it cannot be seen. */
    void (*peer_callers)(void *self, struct tcp_callers *out);
    /* Writes: to ONE address, whoever answers there; `out` tells of which cluster it is. */
    /* `out_list`: as this change left it, the newcomer included; count 0 = it was not told. */
    void (*add_learner)(void *self, const char *address, const struct url_list *peer_urls, struct deadline,
                        struct etcd_answer *out, struct member_list *out_list);
    /* Where etcd knows no learners. NULL = nobody is added there. */
    void (*add_voter)(void *self, const char *address, const struct url_list *peer_urls, struct deadline,
                      struct etcd_answer *out, struct member_list *out_list);
    void (*promote)(void *self, const char *address, struct member_id id, struct deadline, struct etcd_answer *out);
    void (*remove)(void *self, const char *address, struct member_id id, struct deadline, struct etcd_answer *out);
    void (*update_peer_urls)(void *self, const char *address, struct member_id id, const struct url_list *,
                             struct deadline,
                             struct etcd_answer *out); /* never with an empty list, never for a learner: asserted */
    void (*move_leader)(void *self, const char *address, struct member_id to, struct deadline, struct etcd_answer *out);
    /* How far each URL can be reached from here, peer URLs, too; in parallel. Nothing is changed at who answers. */
    void (*reach)(void *self, const char *const *urls, size_t count, struct deadline deadline, enum reach *out_reach);
    /* Where each URL leads, names looked up in parallel; a name that nobody answered for in time has no address. */
    void (*places)(void *self, const char *const *urls, size_t count, struct deadline deadline,
                   struct url_place *out_places);
    /* Does anybody connect to the port of this peer URL of ours, on this machine? It is held open until somebody does,
     * no longer than to the deadline, and closed before the answer. UNKNOWN: the port cannot be had. NULL = nobody
     * looks. */
    enum tri (*is_called)(void *self, const char *peer_url, struct deadline deadline);
    /* Does an etcd answer at this peer URL that knows one of these members? False also for silence. Nothing is changed
     * there. */
    bool (*knows_members)(void *self, const char *peer_url, const struct member_list *list, struct deadline deadline);
    /* Does an etcd-usher look after each member? Asked at the host of its URLs, and the port that ours listens at
     * (--listen). False also for silence. NULL = nobody is asked. */
    void (*agents)(void *self, const struct member_list *list, struct deadline deadline, bool out_has[MEMBERS_MAX]);
    /* What does the etcd-usher beside each client URL know, whether its etcd runs or not? In parallel. NULL = nobody is
     * asked. */
    void (*neighbours)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                       struct neighbour *out_neighbours);
    /* Asks the agent next to this client URL. Answers from agents of cluster `ours` are ignored. NULL = agents are not
     * asked. */
    void (*identify_agent)(void *self, const char *client_url, struct cluster_id ours, struct deadline deadline,
                           struct agent_identity *out);
    /* One entry in raft's log that changes nothing (a list of the alarms, asked of a voter): what waits for the next
     * entry goes on. */
    void (*nudge)(void *self, const char *address, struct deadline deadline, struct etcd_answer *out);
    /* A person's orders alone: all that a member holds, byte by byte what `etcdctl snapshot save` writes. Ends when
     * nothing came for 30 s, or somebody wants an end. False: what was taken is no snapshot, and err says why; true
     * only when its checksum is right. */
    USHER_MUST_CHECK bool (*snapshot)(void *self, const char *address, const struct snapshot_taker *taker,
                                      struct deadline deadline, struct usher_error *err);
    /* The member reads all its keys for it, and applies no writes meanwhile: never ask a quorum at once. */
    void (*hash_keys)(void *self, const char *address, uint64_t revision, struct deadline deadline,
                      struct key_hash *out);
    /* A person's orders alone. Both take minutes where the database is large, and end early when a signal comes: etcd
     * goes on then, and with any outcome but OK or REFUSED. Drops the history of keys before `revision`; answered when
     * this member has freed the room inside its file, also when it refuses (NO_REVISION: that was dropped before). */
    void (*compact)(void *self, const char *address, uint64_t revision, struct deadline, struct etcd_answer *out);
    /* All members count what is free in their files, a moment later: they do so when something is written, here a lease
     * without keys that ends by itself. */
    void (*recount)(void *self, const char *address, struct deadline, struct etcd_answer *out);
    /* The member writes its file anew, without the room that is free in it, and answers nobody meanwhile. */
    void (*defragment)(void *self, const char *address, struct deadline, struct etcd_answer *out);
    /* Asks the agents beside these members for the free bytes on their data volumes, by index. Entries stay as they are
     * where no agent reports them. NULL = no agent is asked. */
    void (*free_space)(void *self, const struct member_list *list, struct deadline deadline,
                       int64_t out_bytes[MEMBERS_MAX]);
    /* Does any of them show keys of the old v2 API? NO: one answers, and has none. UNKNOWN: it is off, as by default,
     * whatever it left behind. NULL = nobody is asked. */
    enum tri (*has_v2_keys)(void *self, const char *const *addresses, size_t count, struct deadline deadline);
    /* The version that the cluster has agreed on, "3.5": the lowest that one of them tells; "" = none does. It does not
     * rise while a member of an older one is in the list, silent or not. NULL = nobody is asked. */
    void (*cluster_version)(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                            char out[VERSION_BYTES]);
    /* For `import-v2` and the maintenance lock: one call to one member, in etcd's own JSON. `body` NULL = a GET, of the
     * v2 API; it may bring all that etcd holds. Whatever it writes has to bear being sent twice. */
    void (*ask)(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                struct plain_answer *out);
    /* Is etcd's authentication enabled? Sends no credentials. NULL = it is never checked. */
    enum tri (*auth_is_enabled)(void *self, const char *address, struct deadline deadline);
    /* Creates our user and enables authentication (etcd/auth_state.h). NULL only where auth_is_enabled is. */
    bool (*enable_auth)(void *self, const char *address, struct deadline deadline, struct usher_error *err);
    /* Later calls to this address use a token from the etcd there, if that requires one. May be NULL. */
    void (*renew_token)(void *self, const char *address, struct deadline deadline);
    /* Does a TCP connect succeed? TRI_NO only for a refusal; a time-out is TRI_UNKNOWN. */
    enum tri (*port_accepts)(void *self, const char *address, struct deadline deadline);

    /* Of the certificate that is shown at each URL now, in parallel; zeroed = none was. NULL = nobody is asked. */
    void (*certificates)(void *self, const char *const *urls, size_t count, struct deadline deadline,
                         struct certificate_times *out);
    /* How each was started, in parallel; what a member does not tell stays zeroed. May be NULL. */
    void (*ask_flags)(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                      struct started_how *out);

    /* -- for the schedule alone (agent/sidecar/snapshot.c); NULL = no snapshot is ever taken -- */
    /* One of this member goes to --snapshot-to, in a process of its own, which ends with ours and at the deadline. One
     * at a time. */
    USHER_MUST_CHECK bool (*begin_snapshot)(void *self, struct member_id from, struct deadline deadline,
                                            struct usher_error *err);
    /* How far it is; never waits. DONE fills `out`, FAILED err with its last words, each once. */
    enum snapshot_progress (*ask_snapshot)(void *self, struct taken_snapshot *out, struct usher_error *err);
    /* It is told to end, and soon has failed. */
    void (*end_snapshot)(void *self);
    /* What the etcd-ushers beside these members say, by index; zeroed = nothing, or nobody answers. */
    void (*told_snapshots)(void *self, const struct member_list *list, struct deadline deadline,
                           struct told_snapshot out[MEMBERS_MAX]);

    /* What the etcd-ushers beside these client URLs say of their volumes, in parallel; `out` comes zeroed, and stays so
     * where nobody answers. Each of them also reads the set record in its next iteration. NULL = nobody is asked. */
    void (*told_volumes)(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                         struct told_volume *out);

    /* -- for defrag_schedule.c alone; NULL = no database is ever made small by itself -- */
    /* `etcd-usher shrink` begins in a process of its own, which ends with ours and at the deadline. One at a time. */
    USHER_MUST_CHECK bool (*begin_shrink)(void *self, struct deadline deadline, struct usher_error *err);
    /* UNKNOWN: it goes on, or none was begun; NO: err has its last words. Never waits. */
    enum tri (*ask_shrink)(void *self, struct usher_error *err);

    /* Clears one alarm; etcd refuses writes until all are cleared. NULL = alarms are never cleared. */
    void (*disarm)(void *self, const char *address, struct alarm alarm, struct deadline, struct etcd_answer *out);

    /* -- for `etcd-usher preflight` alone; may be NULL -- */
    /* What answers at each URL, in parallel. `files_or_null`: shown and trusted there, in the place of a client's. They
     * live as long as the world. */
    void (*ask_ports)(void *self, const char *const *urls, size_t count, const struct tls_files *files_or_null,
                      struct deadline deadline, struct port_answer *out_answers);
    /* From now on who asks at this peer URL of ours is answered `greeting`: at the address that it leads to, if that is
     * this machine's, else at all. No one is let into anything. False: the port cannot be had; *out_is_taken says
     * whether something else has it. */
    USHER_MUST_CHECK bool (*hold_port)(void *self, const char *url, const char *greeting, bool *out_is_taken,
                                       struct usher_error *err);
    /* The addresses that asked there since the last time, each once. */
    size_t (*callers)(void *self, char (*out_addresses)[PLACE_BYTES], size_t max);

    /* How the etcd beside us is to be started, by our pod or by the ETCD_ variables that we share with it. `out` comes
     * zeroed, and stays so where nothing tells. NULL = nobody can be asked. */
    void (*own_flags)(void *self, struct deadline deadline, struct etcd_flags *out);

    /* -- the Kubernetes API; all NULL where there is none -- */
    /* `name` NULL = our own pod. What could not be read is API_UNKNOWN, with err, which may be NULL. At most 3 s each.
     */
    void (*read_pod)(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                     struct usher_error *err);
    void (*read_set)(void *self, const char *name, struct deadline deadline, struct stateful_set_facts *out,
                     struct usher_error *err);
    /* Which of the set's other pods have a volume that is older than ours? False: the API does not say now. Asked by a
     * founder alone. */
    bool (*elder_volumes)(void *self, const struct stateful_set_facts *set, struct deadline deadline,
                          struct elder_volumes *out);
    /* Do the pods of these members end, as the etcd-ushers beside them tell? By index, in parallel. For members whose
     * pods the API does not know. NULL = nobody is asked. */
    void (*told_ends)(void *self, const struct member_list *list, struct deadline deadline,
                      struct told_end out[MEMBERS_MAX]);
    /* An event on our pod; best effort, a second at most. */
    void (*event)(void *self, bool is_warning, const char *reason, const char *message);

    /* From now on what waits for the API, the set record's store there included, ends early when a signal or a poke
     * comes: as if at its deadline, a write's outcome unknown. Not at first. */
    void (*api_gives_way)(void *self, bool gives_way);

    /* The snapshot that --restore-from names to the file `path`: whole and checked, or not there. The first call begins
     * it; it goes on by itself, for minutes where it is large, and each call tells how far it is. After a failure it
     * begins anew a while later. Never READY: the file says that. NULL = nothing can be fetched, and nobody founds. */
    enum restore_state (*fetch)(void *self, const char *path, char out_words[RESTORE_WORDS_BYTES]);

    /* Is the data sound? Read as etcd reads it, while none holds it (disk/data_health.h). NULL = nobody reads it, and
     * nothing is decided about it. */
    enum data_health (*read_data)(const char *data_dir, const char *wal_dir, struct deadline deadline,
                                  struct usher_error *err);

    /* -- time and chance (the set record has its own seam, record_store.h; disks are real in tests, too) -- */
    int64_t (*now_ms)(void *self); /* monotonic */
    uint64_t (*random)(void *self);
    /* Sleeps until the deadline, a stop signal or a poke; true = something came. */
    bool (*wait)(void *self, struct deadline deadline);
    bool (*is_stopping)(void *self);
};

#endif
