/* `etcd-usher import-v2`: what becomes in v3 of one key of the v2 API. Beside each key that it brought there it leaves
 * a note, which tells its own keys from those of others, and what it has done already from what is still to do, also
 * after a kill. */
#ifndef USHER_CORE_IMPORT_DECISION_H
#define USHER_CORE_IMPORT_DECISION_H

#include "usher/core/operate/admin_decision.h"

/* Zeroed: nobody has it, and nothing is done. */
struct import_facts {
    bool is_wanted;          /* the v2 API has it */
    bool has_note, is_noted; /* there is a note; and it is of the very value and end that the v2 API has now */
    bool is_there;           /* v3 has it */
    bool is_changed;         /* there, and somebody wrote it after the note */
    bool is_adopted;  /* by the note: v3 had this value already. It is not ours to delete, nor to take its lease */
    enum tri is_same; /* v3 has the value that the v2 API has; needed only where it is not ours to write */
};

enum import_action {
    IMPORT_UNKNOWN = 0, /* nothing: too little is known */
    IMPORT_LEAVE,       /* all is as it should be, or it is somebody else's */
    IMPORT_WRITE,       /* value and note */
    IMPORT_ADOPT,       /* the note alone: the value is there */
    IMPORT_DELETE,      /* key and note */
    IMPORT_FORGET,      /* the note alone */
    IMPORT_REFUSE,      /* v3 has another value, and it is not ours */
};

enum import_action import_decide(const struct import_facts *facts);

/* Would so many deletions, of all keys that were brought to v3, be somebody who clears the v2 API rather than a client
 * who works with it? */
bool import_is_clearance(size_t deletions, size_t brought);

/* Before anything is read: do all members agree? WAIT while one keeps silent, or is more than one entry of raft's log
 * behind the newest that anybody had at the first look, which is kept in *index (0 before it). Under writes no two
 * members ever tell the same number. */
struct order_decision import_awaits(const struct cluster_view *view, uint64_t *index);

#endif
