/* The set record: what a slot set remembers outside its volumes (docs/design.md, Files), as a value with pure edits.
 * The stores (a file, a ConfigMap) read it, and write the edited value by compare-and-swap. Entries are overwritten,
 * not deleted. */
#ifndef USHER_CORE_SET_RECORD_H
#define USHER_CORE_SET_RECORD_H

#include "usher/core/cluster/member_list.h"
#include "usher/core/cluster/restore_request.h"
#include "usher/core/cluster/taken_snapshot.h"
#include "usher/core/join/permit.h"

enum { SLOTS_MAX = 64, FORGOTTEN_MAX = 16 };

enum record_state {
    RECORD_UNKNOWN = 0,    /* not read yet */
    RECORD_NOT_CONFIGURED, /* no --set-record */
    RECORD_UNREADABLE,     /* 403, 404, time-out, bad JSON: never "empty" */
    RECORD_EMPTY,
    RECORD_CLAIMED, /* somebody is founding, no cluster ID yet */
    RECORD_CLUSTER, /* holds a cluster ID: never founds again */
};

struct record_slot {
    char name[NAME_BYTES];
    struct member_id id; /* unknown: it never told one; only `is_empty` is known of it */
    bool has_left;       /* its member is off the list: whatever its volume holds is dead */
    bool is_empty;       /* its pod came up with an empty volume since, while nobody answered */
};

struct set_record {
    enum record_state state;
    struct {
        char slot[NAME_BYTES]; /* empty = no claim */
        char nonce[NONCE_BYTES];
        char time[32]; /* RFC 3339, for people only */
    } claim;
    struct cluster_id cluster;
    size_t slot_count;
    struct record_slot slots[SLOTS_MAX];
    size_t endpoint_count;
    char endpoints[REMEMBERED_MAX][URL_BYTES]; /* client URLs last seen */
    size_t forgotten_count;
    struct cluster_id forgotten[FORGOTTEN_MAX];
    size_t replaced_count;
    struct cluster_id replaced[FORGOTTEN_MAX]; /* those of `forgotten` that gave way to a snapshot: their data is moved
                                                  aside, and nobody is asked */
    struct permit_list permits;
    bool has_moved_away; /* its last member left for a cluster that others carry on: an empty volume asks a person
                            before it joins them */
    bool has_others;     /* as the list was last told, it held members of no slot here: another set's, or machines */
    struct taken_snapshot snapshot; /* the last good one by the schedule. It decides nothing about members: what cannot
                                       be read of it is no snapshot */
    struct restore_request restore; /* the last one; record_restore.h has its phases and edits */
    char version[64];               /* the store's own token for compare-and-swap */
};

/* Derives `state` from the contents (EMPTY, CLAIMED or CLUSTER). */
void set_record_settle(struct set_record *record);
/* Unknown when absent, or when another slot stands for the same member: then nobody knows whose it is. */
struct member_id set_record_slot(const struct set_record *record, const char *slot_name);
bool set_record_has_id(const struct set_record *record, struct member_id id);
/* The slot that names this member, the first of several; NULL: none does. */
const struct record_slot *set_record_find(const struct set_record *record, struct member_id id);
bool set_record_forgot(const struct set_record *record, struct cluster_id cluster);
/* Did that one give way to a snapshot? No more, where a person wrote it back into the record. */
bool set_record_replaced(const struct set_record *record, struct cluster_id cluster);
/* The last cluster was given up for a snapshot, and none stands yet: an empty one must not be founded. */
bool set_record_awaits_restore(const struct set_record *record);
/* For a pod of `our_slot` with an empty volume: which other slot's volume may still hold the recorded cluster, from
 * `*at` on? NULL: none that the record knows of. `*at` begins at 0 and is moved behind the slot. Beside a permit to
 * forget this cluster, replace=ID says that this member's volume is lost for good; alone it is about one member, and
 * may be left over from another day. */
const struct record_slot *set_record_next_holder(const struct set_record *record, const char *our_slot,
                                                 const struct permit_list *file_permits, size_t *at);
/* Has every member a slot here? Not where others are in the cluster, nor before a list was told: who starts in an
 * outage, beside a record that was emptied, writes itself down alone. The client URLs come from the list. */
bool set_record_names_all(const struct set_record *record);
/* Nobody is left who could bring the recorded cluster back: every other slot left it or came up empty, and there was no
 * member outside the set. False whenever the record does not know. */
bool set_record_is_orphaned(const struct set_record *record, const char *our_slot,
                            const struct permit_list *file_permits);

/* Edits. Each returns whether anything changed (unchanged = no write). */
bool set_record_claim(struct set_record *record, const char *slot_name, const char *nonce, const char *time_text);
/* ADOPT: cluster ID (only when none stands there; another one is left alone and false returned), own slot, endpoints,
 * who left. A member has one slot: its ID goes from any other. A full record gives the place of a slot whose member
 * left. The set has not moved away any more, and a permit to forget this cluster, which lives, would only wait for the
 * next outage: it goes; so does one to restore it, where a quorum told the list. */
bool set_record_adopt(struct set_record *record, struct cluster_id cluster, const char *slot_name, struct member_id id,
                      const struct member_list *list_or_null);
/* forget=ID or forget=nonce: drops cluster ID, claim, slots, endpoints and the permit, and remembers the ID under
 * `forgotten`. */
bool set_record_forget(struct set_record *record);
/* As set_record_forget(), for a snapshot: the permit for it goes, too. */
bool set_record_replace(struct set_record *record);
/* All slots have left, and others carry the cluster on. */
bool set_record_note_moved(struct set_record *record);
/* That slot's pod came up with an empty volume. */
bool set_record_note_empty(struct set_record *record, const char *slot_name);
bool set_record_note_snapshot(struct set_record *record, const struct taken_snapshot *snapshot);
bool set_record_drop_permit(struct set_record *record, const struct permit *permit);

#endif
