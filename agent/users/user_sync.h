/* Makes one application user in the local etcd match --users-file, and writes only what differs. Safe to interrupt and
 * repeat. The user's permissions are in the role etcd-usher/OWNER/USER, whose name also records who created it. */
#pragma once

#include <jansson.h>

#include "users/rules/user_decision.h"
#include "usher/member/usher.h"

struct user_sync {
    const struct usher *usher;
    const char *owner;
    const json_t *users; /* name -> {"password", "read", "readWrite"} */
    bool has_only_our_voters;
    struct deadline deadline; /* for all calls together */
    struct usher_error *err;  /* set on failure, with etcd's text */
};

/* Creates or updates the user if `users` lists it. Otherwise deletes it if it is ours, and our role for it. Logs what
 * it changes. */
USHER_MUST_CHECK bool user_sync_apply(const struct user_sync *sync, const char *name, enum user_action *out_action);

/* Finds a name that has our role in etcd, but is not listed. `out_name` is "" if there is none. */
USHER_MUST_CHECK bool user_sync_find_unlisted(const struct user_sync *sync, char out_name[NAME_BYTES]);
