/* Decides what `etcd-usher import-v2` does in v3 for one v2 key. The import stores a progress record beside each key
 * that it copies. The records distinguish its keys from those of other clients, and let it resume when interrupted. */
#pragma once

#include "usher/admin/rules/admin_decision.h"

/* Zeroed = the key exists nowhere, and nothing is done. */
struct import_facts {
    bool is_in_v2;                   /* the key exists in v2 */
    bool has_record, matches_record; /* a record exists; it matches the current v2 value and expiry */
    bool is_in_v3;                   /* the key exists in v3 */
    bool is_changed;                 /* a client wrote the v3 key after the record */
    bool is_adopted;  /* by the record, v3 already had this value: we must not delete the key or take over its lease */
    enum tri is_same; /* the v2 and v3 values are equal; needed only if we do not own the key */
};

enum import_action {
    IMPORT_UNKNOWN = 0, /* too little is known: do nothing */
    IMPORT_LEAVE,       /* the key is up to date, or belongs to another client */
    IMPORT_WRITE,       /* write the value and the record */
    IMPORT_ADOPT,       /* write only the record: the value exists */
    IMPORT_DELETE,      /* delete the key and the record */
    IMPORT_FORGET,      /* delete only the record */
    IMPORT_REFUSE,      /* v3 has a different value that we did not write */
};

enum import_action import_decide(const struct import_facts *facts);

/* True if so many of the `imported` keys were deleted that the v2 store is probably being cleared, not just used. */
bool import_is_mass_deletion(size_t deletions, size_t imported);

/* Checks that all members are in sync before the import reads anything. Returns ADMIN_WAIT while a member is
 * unresponsive, or more than one Raft entry behind *index. The first call, with *index 0, sets it to the highest index
 * of any member. The target is fixed because, under writes, no two members ever report the same index. */
struct admin_decision import_decide_start(const struct cluster_view *view, uint64_t *index);
