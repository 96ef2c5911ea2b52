/* A restore request: the key `restore` of the set record (agent/member/restore/rules/README.md, Restore). `etcd-usher
 * restore` writes it after its checks, and the agents carry it out. It names the cluster that it replaces, so it can be
 * carried out only once. Afterwards it stays as a receipt. */
#pragma once

#include "usher/cluster/member_list.h"
#include "usher/cluster/taken_snapshot.h"

enum { NONCE_BYTES = 33, REMEMBERED_MAX = 32, RESTORE_WHY_BYTES = 512 };

/* Follows the folder in the location, if the running cluster had the target and the folder did not. */
#define RESTORE_LIVE " and the running cluster"
/* Ends the location of a restore with --to-revision or --to-time. */
#define RESTORE_TARGETED " up to the target"

/* As stored. set_record_restore_phase() says what it means for the record's present cluster. */
enum restore_request_state {
    REQUEST_NONE = 0,
    REQUEST_TRYING,    /* the bootstrap member tries the restored data; the others keep running */
    REQUEST_PENDING,   /* the members are stopping; the old cluster can still continue */
    REQUEST_STARTED,   /* the old cluster was abandoned */
    REQUEST_VERIFIED,  /* the new cluster was seen to be complete and to accept a write */
    REQUEST_WITHDRAWN, /* before it was started; the old cluster continues */
};

/* A pod or machine of this set that takes part. */
struct restore_member {
    char slot[NAME_BYTES];
    bool is_lost;      /* named by --gone, or its pod is missing: the restore does not wait for it */
    bool has_stopped;  /* its agent confirmed that its etcd has exited and stays down */
    uint64_t revision; /* of its volume at that moment; 0 = empty or unreadable */
};

struct restore_request {
    enum restore_request_state state;
    char id[NONCE_BYTES];  /* also the nonce of the bootstrap claim; "" = a restore by the permit restore=, which uses
                              only min_revision */
    int64_t at_s;          /* when it was made, in seconds since 1970 */
    char slot[NAME_BYTES]; /* the pod that holds the snapshot and bootstraps; "" = this set joins a cluster restored at
                              another site */
    struct cluster_id replaces;
    char location[LOCATION_TEXT_BYTES]; /* where the snapshot came from: s3://..., file:/..., "stdin" or "volume:POD" */
    char sha256[SHA256_TEXT_BYTES];
    uint64_t revision;     /* of the snapshot */
    uint64_t min_revision; /* the new cluster starts at this revision or higher; never decreases from one request to the
                              next */
    int64_t snapshot_bytes;  /* 0 = unknown */
    bool is_for_outage;      /* the cluster had no quorum when the user confirmed; false = it had, or unknown */
    bool accepts_newer_data; /* the user agreed to discard writes that are newer than the snapshot */
    bool awaits_sites;       /* the replaced cluster had members at other sites, and none has joined the new one yet */
    size_t member_count;
    struct restore_member members[MEMBERS_MAX];
    size_t old_endpoint_count; /* client URLs of the cluster that was replaced last, to detect a split brain */
    char old_endpoints[REMEMBERED_MAX][URL_BYTES];
    char why[RESTORE_WHY_BYTES]; /* REQUEST_WITHDRAWN: the cause, as human-readable text */
};

/* NULL if the request does not list this slot. */
const struct restore_member *restore_request_find(const struct restore_request *request, const char *slot);
/* Returns the entry of this slot, and adds one if needed. NULL if the list is full or the name does not fit. */
struct restore_member *restore_request_add(struct restore_request *request, const char *slot);
/* The highest revision that a stopped member reported; 0 = none did. */
uint64_t restore_request_highest_stopped(const struct restore_request *request);
/* True if the set bootstraps no cluster of its own, and joins the one that another site restored. */
bool restore_request_joins(const struct restore_request *request);
/* True if an etcd that got SIGTERM for this request, and has refused clients for `closed_for_ms`, is to be killed. Its
 * shutdown waits a request timeout for open requests, and as long for a leadership transfer to a member that is
 * stopping too. */
bool restore_request_kills(const struct restore_request *request, int64_t closed_for_ms);
