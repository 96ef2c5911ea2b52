/* The set record: the state that a StatefulSet, or a group of machines, keeps outside its volumes (docs/design.md,
 * Files). This is a value with pure edits. A store (a file or a ConfigMap) reads it, and writes the edited value by
 * compare-and-swap. Entries are overwritten, not deleted. A slot is the name of a pod or machine. */
#pragma once

#include "usher/cluster/api_facts.h"
#include "usher/cluster/member_list.h"
#include "usher/cluster/permit.h"
#include "usher/cluster/record_users.h"
#include "usher/cluster/restore_request.h"
#include "usher/cluster/taken_snapshot.h"

enum { SLOTS_MAX = 64, FORGOTTEN_MAX = 16 };

enum record_state {
    RECORD_UNKNOWN = 0,    /* not read yet */
    RECORD_NOT_CONFIGURED, /* no --set-record */
    RECORD_UNREADABLE,     /* 403, 404, timeout, invalid JSON, or not ours; never treated as empty */
    RECORD_EMPTY,
    RECORD_CLAIMED, /* a member is bootstrapping; no cluster ID yet */
    RECORD_CLUSTER, /* has a cluster ID, which prevents another bootstrap */
};

struct record_slot {
    char name[NAME_BYTES];
    struct member_id id; /* 0 = the slot never reported one; only `is_empty` is meaningful then */
    bool has_left;       /* its member was removed, so any data on its volume is stale */
    bool is_empty;       /* its pod has since started with an empty volume, while no member responded */
};

enum { PLACE_BYTES = NAME_BYTES + UID_BYTES, OWNER_BYTES = PLACE_BYTES + UID_BYTES };

enum ownership {
    OWNERSHIP_UNKNOWN = 0, /* not read yet, or the store is a file, which has no owner */
    OWNERSHIP_OURS,
    OWNERSHIP_PRESUMED, /* no owner, and our volume has its cluster's data: only the join decision may use it */
    OWNERSHIP_UNPROVEN, /* no owner, and no evidence that it is ours */
    OWNERSHIP_FOREIGN,
};

/* A store fills in the first two fields, and writes the first. record_owner.h derives the others. */
struct record_ownership {
    char owner[OWNER_BYTES]; /* NAMESPACE/CONFIGMAP_UID[/STATEFULSET_UID]; "" = none */
    char place[PLACE_BYTES]; /* NAMESPACE/CONFIGMAP_UID of the object that was read; "" = a file */
    enum ownership verdict;
    bool is_outdated;           /* `owner` differs from the stored one */
    char accepted[PLACE_BYTES]; /* the last place in which this process found its own record */
    char set_uid[UID_BYTES];    /* of our StatefulSet, as last read; "" = unknown */
    struct cluster_id cluster;  /* this and the claim's nonce, as read: a withheld record loses the originals */
    char nonce[NONCE_BYTES];
};

struct set_record {
    enum record_state state;
    struct {
        char slot[NAME_BYTES]; /* empty = no claim */
        char nonce[NONCE_BYTES];
        char time[32]; /* RFC 3339, informational only */
    } claim;
    struct cluster_id cluster;
    size_t slot_count;
    struct record_slot slots[SLOTS_MAX];
    size_t endpoint_count;
    char endpoints[REMEMBERED_MAX][URL_BYTES]; /* client URLs last seen */
    size_t forgotten_count;
    struct cluster_id forgotten[FORGOTTEN_MAX];
    size_t replaced_count;
    /* The clusters in `forgotten` that a restore replaced. Their data is archived without a permit. */
    struct cluster_id replaced[FORGOTTEN_MAX];
    struct permit_list permits;
    /* The set's last member left a cluster that continues elsewhere. An empty volume joins it only with approval. */
    bool has_migrated_away;
    bool has_others; /* The last member list had members without a slot here: those of another set, or machines. */
    /* The last successful scheduled snapshot. It does not affect membership, so an unreadable entry counts as none. */
    struct taken_snapshot snapshot;
    struct restore_request restore; /* the last request; see record_restore.h for its phases and edits */
    struct record_users users;      /* it outlasts the cluster; an unreadable entry counts as none */
    struct record_ownership ownership;
    char version[64]; /* the store's own token for compare-and-swap */
};

/* Derives `state` from the contents (EMPTY, CLAIMED or CLUSTER). */
void set_record_update_state(struct set_record *record);
/* Returns the slot's member ID; 0 if the slot is absent, or the owner is ambiguous because another slot has that ID. */
struct member_id set_record_slot(const struct set_record *record, const char *slot_name);
bool set_record_has_id(const struct set_record *record, struct member_id id);
/* Returns the first slot with this member ID, or NULL. */
const struct record_slot *set_record_find(const struct set_record *record, struct member_id id);
/* Returns true if `cluster` was abandoned, unless an operator has since written it back into the record. */
bool set_record_forgot(const struct set_record *record, struct cluster_id cluster);
/* Likewise, if it was a restore that replaced `cluster`. */
bool set_record_replaced(const struct set_record *record, struct cluster_id cluster);
/* True if the last cluster was abandoned for a restore and no new one is recorded. This forbids an empty bootstrap. */
bool set_record_awaits_restore(const struct set_record *record);
/* Iterates over the slots other than `our_slot`, whose volume is empty, that may still hold the recorded cluster's
 * data. Start with *at = 0; each call advances it past the returned slot. Returns NULL after the last one.
 * A permit replace=ID marks that member's volume as permanently lost, but only together with a permit to forget this
 * cluster. Alone it concerns a single member, and may be left over from an earlier incident. */
const struct record_slot *set_record_next_holder(const struct set_record *record, const char *our_slot,
                                                 const struct permit_list *file_permits, size_t *at);
/* Returns true if every member has a slot in the record. That is false if the cluster has members outside the set, and
 * before a member list was recorded: a member that starts during an outage writes only itself into an emptied record.
 * The client URLs come from the list, so they show that one was recorded. */
bool set_record_names_all(const struct set_record *record);
/* Returns true if no member can bring the recorded cluster back: every other slot has left or has an empty volume, and
 * there was no member outside the set. Returns false if the record lacks the information. */
bool set_record_is_orphaned(const struct set_record *record, const char *our_slot,
                            const struct permit_list *file_permits);

/* Edits. Each returns whether the record changed; if not, no write is needed. */
bool set_record_claim(struct set_record *record, const char *slot_name, const char *nonce, const char *time_text);
/* ADOPT: records the cluster ID, our slot, the endpoints, and which members have left. Returns false without a change
 * if the record names another cluster.
 * A member has only one slot, so other slots with its ID are deleted. A full record reuses the entry of a member that
 * has left. Clears has_migrated_away, and drops a permit to forget this running cluster, which would otherwise fire in
 * the next outage. Given a member list from a quorum, it also drops a permit to restore the cluster. */
bool set_record_adopt(struct set_record *record, struct cluster_id cluster, const char *slot_name, struct member_id id,
                      const struct member_list *list_or_null);
/* forget=ID or forget=nonce: drops cluster ID, claim, slots, endpoints and permit, and adds the ID to `forgotten`.
 * A withheld record becomes ours. */
bool set_record_forget(struct set_record *record);
/* Like set_record_forget(), but for a restore: also lists the cluster as replaced, and drops the restore permit. */
bool set_record_replace(struct set_record *record);
/* Records that all slots have left, and that the cluster continues elsewhere. Releases the application users. */
bool set_record_note_migrated(struct set_record *record);
/* Records that this slot's pod started with an empty volume. */
bool set_record_note_empty(struct set_record *record, const char *slot_name);
bool set_record_note_snapshot(struct set_record *record, const struct taken_snapshot *snapshot);
bool set_record_drop_permit(struct set_record *record, const struct permit *permit);
