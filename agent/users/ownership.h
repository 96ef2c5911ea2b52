/* Reads the facts that show which application users are this site's, and keeps its claims in the set record
 * (rules/README.md, Ownership). Each function returns false with err set if a read or a write failed. */
#pragma once

#include "users/rules/user_decision.h"
#include "users_file.h"
#include "usher/member/usher.h"

struct ownership_state {
    struct usher *usher;
    struct user_site site;
    struct record_users recorded; /* as ownership_observe() has read it */
};

/* The users that a pass has left in etcd without a claim. */
struct unclaimed_users {
    bool has_refused, has_postponed;
};

/* Reads the member list and the set record. If another site has voters, records that. */
USHER_MUST_CHECK bool ownership_observe(struct ownership_state *state, struct usher_error *err);

/* Records the file's generation, after ownership_observe(). Fails if an agent has applied a later one: each pod
 * receives a new file at another time, and the old one would delete new users and bring back old passwords. */
USHER_MUST_CHECK bool ownership_accept_file(struct ownership_state *state, const struct users_file *file,
                                            struct usher_error *err);

/* Records that this site manages the user. It precedes every write to that user, which may be interrupted. */
USHER_MUST_CHECK bool ownership_claim(struct ownership_state *state, const char *name, struct usher_error *err);

/* Records a complete pass over `file`. */
USHER_MUST_CHECK bool ownership_finish(struct ownership_state *state, const struct users_file *file,
                                       struct unclaimed_users left, struct usher_error *err);
