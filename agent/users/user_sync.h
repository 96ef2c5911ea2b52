/* Makes one application user in the local etcd match --users-file, and writes only what differs. Safe to interrupt and
 * repeat. The user's permissions are in the role etcd-usher/LABEL/USER, which marks it as managed by an agent. A role
 * is never renamed, because each change of a role invalidates all JWTs. */
#pragma once

#include "ownership.h"

struct user_sync {
    const struct usher *usher;
    const struct users_file *file;
    struct ownership_state *ownership;
    struct deadline deadline; /* for all calls together */
    struct usher_error *err;  /* set on failure, with etcd's text */
};

/* Creates or updates a listed user. Logs what it changes. */
USHER_MUST_CHECK bool user_sync_apply(const struct user_sync *sync, const char *name, enum user_action *out_action);

/* Returns a new array of the agents' roles whose users are not listed, or NULL on failure. */
json_t *user_sync_list_unlisted(const struct user_sync *sync);
/* Deletes such a role and its user, if they are ours. Logs what it changes. */
USHER_MUST_CHECK bool user_sync_remove(const struct user_sync *sync, const char *role, enum user_action *out_action);

/* Returns the user that an agent created this role for, or NULL for any other role. */
const char *user_sync_user_of_role(const char *role);
