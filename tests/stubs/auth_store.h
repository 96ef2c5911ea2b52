/* etcd's users and roles behind the /v3/auth/ paths of its JSON API, with etcd's own error texts. */
#pragma once

#include <jansson.h>

#include "usher/io/maintenance_api.h"

struct auth_store {
    json_t *users; /* name -> {"password": text, "roles": [name]} */
    json_t *roles; /* name -> [permission], as etcd's API writes them */
    bool is_enabled;
    unsigned requests;
    unsigned revision; /* raised by each change, even one that sets the same value */
};

void auth_store_init(struct auth_store *store); /* without users or roles; authentication is enabled */
void auth_store_done(struct auth_store *store);

/* Handles one request, as `raw_request` of struct maintenance_api. Aborts on a path that it does not know. */
void auth_store_request(struct auth_store *store, const char *path, const char *body, struct plain_response *out);
/* The result of a request that got no response. */
void auth_store_time_out(struct plain_response *out);

/* Creates a user as an administrator would. `role` may be NULL. A new role has no permissions. */
void auth_store_add_user(struct auth_store *store, const char *name, const char *password, const char *role);

const char *auth_store_password(const struct auth_store *store, const char *user); /* "" = there is no such user */
bool auth_store_has_role(const struct auth_store *store, const char *user, const char *role);

enum key_access { KEY_ACCESS_NONE = 0, KEY_ACCESS_READ, KEY_ACCESS_READ_WRITE };
/* What all roles of the user together allow for this key. */
enum key_access auth_store_access(const struct auth_store *store, const char *user, const char *key);
