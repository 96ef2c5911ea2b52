/* What the set record remembers about application users (agent/users/rules/README.md, Ownership). It is kept outside
 * etcd's data, so a restore does not take it back, and no other site shares it. A name contains no slash. */
#pragma once

#include "usher/cluster/member_list.h"

enum { RECORD_USERS_BYTES = 8192 };

enum user_claim {
    CLAIM_UNKNOWN = 0,
    CLAIM_HELD,   /* this set manages the user */
    CLAIM_FORMER, /* it did, until it deleted the user or left the cluster */
};

struct record_users {
    struct cluster_id cluster;       /* of the last complete pass; 0 = there was none */
    int64_t generation;              /* the highest of any users file that was applied; 0 = none had one */
    bool is_sole_manager;            /* no other site has voters, or has left application users behind */
    bool has_joined;                 /* the set began as a further site, so each user that it created has a claim */
    char claims[RECORD_USERS_BYTES]; /* for the functions below; oldest first */
};

enum user_claim record_users_claim(const struct record_users *users, const char *name);
/* Iterates over the claims. Start with *at = 0. Returns CLAIM_UNKNOWN after the last one. */
enum user_claim record_users_next(const struct record_users *users, size_t *at, char out_name[NAME_BYTES]);
/* Drops the oldest former claims if it needs their space. Returns false if the name is invalid or still does not fit.
 * `claim` must be known. */
bool record_users_set(struct record_users *users, const char *name, enum user_claim claim);
/* Makes all claims former ones, because the remaining sites may take the users over. */
void record_users_release(struct record_users *users);
