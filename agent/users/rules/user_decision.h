/* What the agent does with one application user of --users-file (README.md, Application users). */
#pragma once

#include "usher/cluster/cluster_view.h"

/* Who created the etcd user, as its roles show. */
enum user_origin {
    USER_ORIGIN_UNKNOWN = 0,
    USER_ABSENT,
    USER_WITHOUT_ROLES, /* as an interrupted creation leaves it */
    USER_FOREIGN,       /* it has no agent's role, or it has the role root */
    USER_OURS,
    USER_OF_OTHER_OWNER, /* the agents of another release created it */
};

struct user_facts {
    enum user_origin origin;
    bool is_listed;            /* in our file */
    enum tri password_matches; /* unknown while authentication is disabled */
    bool has_only_our_voters;
};

enum user_action {
    USER_LEAVE = 0,
    USER_CREATE,
    USER_UPDATE,       /* give it our role with the listed permissions, and remove other owners' roles */
    USER_SET_PASSWORD, /* the same, and set its password */
    USER_DELETE,       /* with our role */
    USER_DELETE_ROLE,  /* our role outlived its user */
    USER_AWAIT_OWNER,  /* the other owner may still run */
    USER_REFUSE_FOREIGN,
    USER_REFUSE_PASSWORD, /* clients of the other owner would be locked out */
};

enum user_action user_decide(const struct user_facts *facts);
