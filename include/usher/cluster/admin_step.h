/* One step of an admin command, as its rules decide it. */
#pragma once

#include "usher/cluster/ids.h"
#include "usher/reasons/reason.h"

enum admin_action {
    ADMIN_UNKNOWN = 0, /* no action */
    ADMIN_DONE,
    ADMIN_WAIT,        /* poll again, until the deadline */
    ADMIN_REFUSE,      /* waiting cannot help: an operator must decide */
    ADMIN_MOVE_LEADER, /* transfer the leadership to `target` */
    ADMIN_REMOVE,      /* remove `target` from the member list */
    ADMIN_READ,        /* read the whole database of `target` */
    ADMIN_SKIP,        /* skip `target`, and report that */
    ADMIN_COMPACT,     /* discard the key history */
    ADMIN_RECOUNT,     /* make every member update its database size in use */
    ADMIN_DEFRAGMENT,  /* defragment `target` */
    ADMIN_LOCK,        /* take the lock that one run holds while it pauses or removes a member */
};

struct admin_decision {
    enum admin_action action;
    enum reason reason;
    struct member_id target;
};

/* Return a decision without a target, and one with a target. */
struct admin_decision admin_decided(enum admin_action action, enum reason reason);
struct admin_decision admin_decided_for(enum admin_action action, enum reason reason, struct member_id target);
