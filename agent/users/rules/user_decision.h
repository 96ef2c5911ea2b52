/* What the agent does with one application user of --users-file (README.md, Application users). */
#pragma once

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/record_users.h"

/* Who created the etcd user, as its roles show. */
enum user_origin {
    USER_ORIGIN_UNKNOWN = 0,
    USER_ABSENT,
    USER_WITHOUT_ROLES, /* as an interrupted creation leaves it */
    USER_FOREIGN,       /* it has no agent's role, or it has the role root */
    USER_MANAGED,       /* an agent of any site created it */
};

/* What is the same for all users of a pass. The last four fields are from the set record. */
struct user_site {
    bool has_only_our_voters;
    bool has_record; /* --set-record */
    bool is_first_pass;
    bool is_after_restore; /* the last complete pass was in another cluster */
    bool is_sole_manager, has_joined;
};

struct user_facts {
    struct user_site site;
    enum user_origin origin;
    enum user_claim claim;
    bool is_listed;            /* in our file */
    bool has_our_label;        /* in its role's name; another site may have the same label */
    enum tri password_matches; /* unknown while authentication is disabled */
};

enum user_action {
    USER_LEAVE = 0,
    USER_CREATE,
    USER_UPDATE,       /* give its role the listed permissions */
    USER_SET_PASSWORD, /* the same, and set its password */
    USER_DELETE,       /* with its role */
    USER_DELETE_ROLE,  /* the role outlived its user */
    USER_POSTPONE,     /* it is deleted if the other voters prove to be ours, as while a lost record is refilled */
    USER_REFUSE_FOREIGN,
    USER_REFUSE_PASSWORD, /* clients of another site would be locked out */
    USER_REFUSE_DELETE,   /* a site without voters may still list it */
};

enum user_action user_decide(const struct user_facts *facts);
