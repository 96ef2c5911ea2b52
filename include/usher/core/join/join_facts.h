/* Everything that the join decision may look at (docs/design.md, Join). Built by join/observe.c, never edited by a
 * decision. A zeroed struct is all-unknown and leads to WAIT. Pointers are borrowed and may be NULL (= not read). */
#ifndef USHER_CORE_JOIN_FACTS_H
#define USHER_CORE_JOIN_FACTS_H

#include "usher/core/cluster/api_facts.h"
#include "usher/core/cluster/cluster_view.h"
#include "usher/core/cluster/set_record.h"
#include "usher/core/join/bootstrap_facts.h"
#include "usher/core/join/permit.h"
#include "usher/core/join/url_holder.h"

enum wal_state {
    WAL_UNKNOWN = 0, /* not read: decide nothing */
    WAL_NONE,        /* no *.wal, member/snap empty too */
    WAL_IDS,
    WAL_REMAINS, /* member/snap holds something and there is no *.wal; or etcd made its WAL and never wrote to it */
    WAL_TORN,
    WAL_UNREADABLE, /* EACCES, EIO, or ids (which are told) without member/snap/db */
};

struct wal_facts {
    enum wal_state state;
    struct cluster_id cluster;
    struct member_id member;
    bool is_denied; /* WAL_UNREADABLE: this user may not read it */
};

/* Who can read the requests in etcd's log on our volume that are newer than its last snapshot? Anybody older than that,
 * too. */
enum log_language {
    LOG_UNKNOWN = 0, /* not read */
    LOG_FOR_ALL,
    LOG_UP_TO_3_6, /* 3.5 wrote who its members are as requests of the v2 API */
    LOG_UP_TO_3_5, /* somebody used that API */
};

enum { KNOWN_MEMBERS_MAX = 64 };

/* What etcd's database says of its cluster: as of the last moment that this data has seen. Zeroed = not read. */
struct database_facts {
    uint64_t applied_index; /* of raft's log */
    size_t
        member_count; /* how many of `known` are members; those after them were removed, and may not be all that were */
    size_t known_count;
    struct member_id known[KNOWN_MEMBERS_MAX];
    struct member_id corrupt; /* whom an alarm CORRUPT names, the last of several; 0 = nobody */
};

enum data_place {
    PLACE_UNKNOWN = 0,
    PLACE_GOOD,
    PLACE_MISSING,       /* the data directory or its parent is not there */
    PLACE_NOT_MOUNTED,   /* in Kubernetes: not on a mounted volume */
    PLACE_WAL_ELSEWHERE, /* it is empty, and a *.wal lies one level up or down */
    PLACE_WAL_IS_MOUNT,  /* there is no WAL yet, and the WAL directory is a mount point */
};

/* usher.json beside the data: what this very volume remembers. */
struct volume_facts {
    enum tri is_readable;      /* TRI_NO: there but unreadable: founding and adding must wait */
    enum tri is_another_slots; /* TRI_YES: it was another pod's, or machine's, by the name kept beside the data */
    char owner_slot[NAME_BYTES];
    struct { /* an etcd with these ids was seen removed by a barrier read: this data is dead */
        struct cluster_id cluster;
        struct member_id member;
    } left;
    struct { /* the ID that we were given for this very volume */
        struct cluster_id cluster;
        struct member_id member;
    } join_record;
    struct cluster_id cluster;   /* that it was part of when its member last ran; 0 = none */
    char nonce[NONCE_BYTES];     /* of our own founding; empty = none */
    bool nonce_was_used;         /* a WAL was seen since */
    bool is_stopped_for_restore; /* its agent confirmed a stop to a restore request, and has not started it since */
    bool has_trace;              /* join record, mark, remembered URLs or an archive: no right to found here */
};

enum bootstrap_mode { BOOTSTRAP_UNKNOWN = 0, BOOTSTRAP_NEVER, BOOTSTRAP_RECORD, BOOTSTRAP_ONCE };
/* The snapshot that --restore-from names, while this one would found: in time the founder has it, or says why not. It
 * never founds without. */
enum restore_state {
    RESTORE_UNKNOWN = 0, /* not looked yet */
    RESTORE_COMES,       /* it is being fetched */
    RESTORE_FAILED,      /* it could not be had; it is tried again */
    RESTORE_TOO_NEW,     /* our etcd could not start on it */
    RESTORE_READY,       /* it lies on our volume, whole */
};

/* A snapshot file on our volume. Zeroed = there is none. */
struct snapshot_file {
    int64_t bytes;
    uint64_t revision;           /* that etcd would serve from it; 0 = unknown */
    uint64_t key_revision;       /* of its newest key */
    char version[VERSION_BYTES]; /* of its cluster; "" = unknown */
    char sha256[SHA256_TEXT_BYTES];
    enum tri has_auth;
};

/* What etcd's image can restore a snapshot with. */
enum restore_tool { RESTORE_TOOL_UNKNOWN = 0, RESTORE_TOOL_NONE, RESTORE_TOOL_ETCDCTL, RESTORE_TOOL_ETCDUTL };

enum data_policy { DATA_POLICY_UNKNOWN = 0, DATA_POLICY_REFUSE, DATA_POLICY_ACT }; /* act: archive, replace */
enum rejoin_policy { REJOIN_UNKNOWN = 0, REJOIN_AT_START, REJOIN_ALWAYS, REJOIN_NEVER };

struct join_settings {
    char slot_name[NAME_BYTES];
    char name[NAME_BYTES]; /* etcd's --name */
    struct url_list peer_urls;
    enum bootstrap_mode bootstrap;
    char bootstrap_once_name[NAME_BYTES];
    struct cluster_id expected_cluster; /* 0 = any */
    enum rejoin_policy rejoin;
    enum data_policy stale_data, lost_data, unreadable_data;
    bool has_set_record;
    bool restores; /* --restore-from: whoever founds does so from a snapshot */
};

/* Does our ID look alive in the voters' gauges (etcd_network_active_peers{Remote=ID})? */
enum gauge_verdict {
    GAUGE_UNKNOWN = 0, /* not read, or fewer than a quorum of the voters' gauges could be read twice */
    GAUGE_CONNECTED,   /* some voter shows it connected, in the last read */
    GAUGE_DOWN,        /* a quorum of voters read twice, 2 s apart: 0 or absent in each */
};

/* How far the peer URLs that our etcd would be given can be reached from here. Asked only where all else says ADD;
 * zeroed = not asked, and nothing speaks against anything. */
struct way_facts {
    bool is_asked;
    int64_t asked_for_ms;                             /* since the first time of an unbroken row */
    enum reach ours[MEMBER_URLS_MAX];                 /* settings.peer_urls */
    enum reach members[MEMBERS_MAX][MEMBER_URLS_MAX]; /* as in the view's list */
    struct url_holder holder;                         /* who lives where one of ours leads */
};

struct join_facts {
    enum tri remains_hold_keys; /* WAL_REMAINS: member/snap/db has keys, or anything else of a cluster's */
    enum tri etcd_lives_here;   /* G1: lock held, or the local port accepts */
    bool has_plan;              /* a start plan of this life stands in the plan directory */
    bool pod_turned_removed;    /* G2: this pod UID */
    enum data_place data_place; /* G3 */
    struct wal_facts wal;
    struct database_facts database; /* WAL_IDS */
    enum log_language log;          /* WAL_IDS, for an etcd of 3.6 or newer */
    enum tri has_v2_keys; /* the members show keys of the v2 API; asked only where an etcd of 3.6 or newer would be
                             added beside 3.5 */
    struct volume_facts volume;
    const struct cluster_view *view; /* NULL = not looked yet */
    struct members_here here; /* whose registered URL is another spelling of ours; found where no URL of the list is
                                 ours to the letter */
    bool has_own_list;  /* no quorum, yet `view` has the list as its member list_from keeps it: a ground for J9 alone */
    enum tri is_called; /* somebody connects to our peer port, where no etcd runs yet; asked only where all else says
                           START_AWAITED */
    const struct set_record *record; /* NULL = not read yet */
    int64_t record_unread_ms;        /* for so long it could not be read; 0 = it was, or this is the first try */
    struct permit_list file_permits;
    bool is_start_permitted; /* a permit start= has said that this data is ours, and may lead: join_ask_permits() alone
                                sets it, in a copy */
    bool has_api;            /* there is a Kubernetes API to ask */
    bool set_was_ready; /* since this process looks, a pod of our StatefulSet has been ready: a cluster lives, or did a
                           moment ago */
    struct founding_facts founding;
    enum restore_state restore;
    struct snapshot_file snapshot; /* to bootstrap from; this and the next two are read only where this member would */
    enum restore_tool restore_tool;
    enum tri has_credentials; /* the agent could log in to a cluster restored from it */
    struct {                  /* the cluster that has replaced ours, according to its agents; 0 = none, or not asked */
        struct cluster_id cluster;
        char address[URL_BYTES];
    } restored;
    bool is_cluster_restored; /* the cluster that answers came from a snapshot; determined only while the record is
                                 unreadable */
    bool is_record_denied;    /* the record is unreadable because it is forbidden or does not exist */
    bool plan_restores;       /* the current start plan bootstraps from a snapshot */
    bool others_may_run; /* of a set that gives its cluster up: a pod still ends, and where its node is cut off, its
                            etcd goes on; or nobody says */
    struct stateful_set_facts set;    /* ours; asked only where an empty volume could found */
    char etcd_version[VERSION_BYTES]; /* that this pod will run: "3.6.17", "3.6" or "" = not known */
    char downgrade_to[VERSION_BYTES]; /* members of 3.6 or newer say that a downgrade is on; "" = none said so */
    enum gauge_verdict our_gauge;     /* for our entry's ID (J3, J13) */
    bool our_id_is_heard;  /* the leader goes on receiving bytes from that ID: an etcd runs as it (gauge_hears) */
    int64_t looked_for_ms; /* since the first look that found this state: J3's and J14's 10 s */
    int64_t since_our_removal_ms; /* since our last REMOVE of this run; -1 = none. ADD waits until > 1 s */
    size_t learners_refused; /* etcd refused our ADD with so many learners in the list; 0 = it did not, or long ago */
    int64_t learner_gone_ms; /* for so long nothing has listened where the list's learner should be; 0 = not so */
    enum gauge_verdict learner_gauge; /* for that learner, once it has been so for long */
    int64_t free_bytes;               /* on the data volume; -1 unknown */
    int64_t quota_bytes;              /* of the etcd that will run here (etcd_flags_quota); 0 = not known */
    bool has_wal_dir;                 /* etcd's log lies elsewhere than the database */
    bool etcd_is_tried;               /* the launcher is to let it start alone, and has not said how that went */
    bool sync_is_asked;               /* where we would be added as a voter; else the next is not known */
    size_t voters_in_sync;            /* who answer, and have applied what the others have */
    enum tri etcd_starts;             /* what it said; unknown where nobody could try */
    struct way_facts ways;
    struct join_settings settings;
};

#endif
