#include "auth_store.h"

#include <stdlib.h>
#include <string.h>

#include "usher/util/base64.h"
#include "usher/util/json_fields.h"

#define NO_USER "etcdserver: user name not found"
#define NO_ROLE "etcdserver: role name not found"

enum { RESPONSE_BYTES = 64 * 1024, KEY_BYTES = 256 };

void auth_store_init(struct auth_store *store)
{
    *store = (struct auth_store){.users = json_object(), .roles = json_object(), .is_enabled = true};
}

void auth_store_done(struct auth_store *store)
{
    json_decref(store->users);
    json_decref(store->roles);
    *store = (struct auth_store){0};
}

static json_t *roles_of(const struct auth_store *store, const char *user)
{
    return json_object_get(json_object_get(store->users, user), "roles");
}

/* Returns the array's size if the name is not in it. */
static size_t find_name(const json_t *names, const char *name)
{
    size_t i = 0;

    while (i < json_array_size(names) && strcmp(json_string_value(json_array_get(names, i)), name) != 0)
        i++;
    return i;
}

/* Returns false if no permission has this range. */
static bool remove_range(json_t *permissions, const json_t *range)
{
    for (size_t i = 0; i < json_array_size(permissions); i++) {
        const json_t *permission = json_array_get(permissions, i);
        if (json_text_is(permission, "key", json_text_of(range, "key")) &&
            json_text_is(permission, "range_end", json_text_of(range, "range_end")))
            return json_array_remove(permissions, i) == 0;
    }
    return false;
}

/* --- The requests. Each returns etcd's error text, or NULL after a success. --- */
struct call {
    struct auth_store *store;
    const json_t *request;
    json_t *response;
};

static const char *field(const struct call *call, const char *key) { return json_text_of(call->request, key); }

static const char *authenticate(const struct call *call)
{
    const json_t *user = json_object_get(call->store->users, field(call, "name"));

    if (!call->store->is_enabled)
        return "etcdserver: authentication is not enabled";
    if (!json_text_is(user, "password", field(call, "password")))
        return "etcdserver: authentication failed, invalid user ID or password";
    return NULL;
}

static const char *get_user(const struct call *call)
{
    json_t *roles = roles_of(call->store, field(call, "name"));

    if (json_array_size(roles) > 0) /* etcd omits empty lists */
        json_object_set(call->response, "roles", roles);
    return roles == NULL ? NO_USER : NULL;
}

static const char *add_user(const struct call *call)
{
    if (json_object_get(call->store->users, field(call, "name")) != NULL)
        return "etcdserver: user name already exists";
    auth_store_add_user(call->store, field(call, "name"), field(call, "password"), NULL);
    return NULL;
}

static const char *change_password(const struct call *call)
{
    json_t *user = json_object_get(call->store->users, field(call, "name"));

    if (user == NULL)
        return NO_USER;
    json_object_set_new(user, "password", json_string(field(call, "password")));
    return NULL;
}

static const char *grant_role(const struct call *call)
{
    json_t *roles = roles_of(call->store, field(call, "user"));

    if (roles == NULL)
        return NO_USER;
    if (json_object_get(call->store->roles, field(call, "role")) == NULL)
        return NO_ROLE;
    if (!auth_store_has_role(call->store, field(call, "user"), field(call, "role")))
        json_array_append_new(roles, json_string(field(call, "role")));
    return NULL;
}

static const char *delete_user(const struct call *call)
{
    return json_object_del(call->store->users, field(call, "name")) == 0 ? NULL : NO_USER;
}

static const char *list_roles(const struct call *call)
{
    json_t *roles = call->store->roles, *names = json_array();

    for (void *role = json_object_iter(roles); role != NULL; role = json_object_iter_next(roles, role))
        json_array_append_new(names, json_string(json_object_iter_key(role)));
    json_object_set_new(call->response, "roles", names);
    return NULL;
}

static const char *get_role(const struct call *call)
{
    json_t *permissions = json_object_get(call->store->roles, field(call, "role"));

    if (json_array_size(permissions) > 0)
        json_object_set(call->response, "perm", permissions);
    return permissions == NULL ? NO_ROLE : NULL;
}

static const char *add_role(const struct call *call)
{
    if (json_object_get(call->store->roles, field(call, "name")) != NULL)
        return "etcdserver: role name already exists";
    json_object_set_new(call->store->roles, field(call, "name"), json_array());
    return NULL;
}

/* A permission replaces one with the same range. */
static const char *grant_permission(const struct call *call)
{
    json_t *permissions = json_object_get(call->store->roles, field(call, "name"));
    json_t *permission = json_object_get(call->request, "perm");

    if (permissions == NULL)
        return NO_ROLE;
    (void)remove_range(permissions, permission);
    json_array_append(permissions, permission);
    return NULL;
}

static const char *revoke_permission(const struct call *call)
{
    json_t *permissions = json_object_get(call->store->roles, field(call, "role"));

    if (permissions == NULL)
        return NO_ROLE;
    return remove_range(permissions, call->request) ? NULL : "etcdserver: permission is not granted to the role";
}

/* The role's users lose it. */
static const char *delete_role(const struct call *call)
{
    json_t *users = call->store->users;

    if (json_object_del(call->store->roles, field(call, "role")) != 0)
        return NO_ROLE;
    for (void *user = json_object_iter(users); user != NULL; user = json_object_iter_next(users, user)) {
        json_t *roles = roles_of(call->store, json_object_iter_key(user));
        (void)json_array_remove(roles, find_name(roles, field(call, "role")));
    }
    return NULL;
}

static const struct route {
    const char *path;
    const char *(*handle)(const struct call *call);
    bool is_change;
} routes[] = {
    {"/v3/auth/authenticate", authenticate, false},
    {"/v3/auth/user/get", get_user, false},
    {"/v3/auth/user/add", add_user, true},
    {"/v3/auth/user/changepw", change_password, true},
    {"/v3/auth/user/grant", grant_role, true},
    {"/v3/auth/user/delete", delete_user, true},
    {"/v3/auth/role/list", list_roles, false},
    {"/v3/auth/role/get", get_role, false},
    {"/v3/auth/role/add", add_role, true},
    {"/v3/auth/role/grant", grant_permission, true},
    {"/v3/auth/role/revoke", revoke_permission, true},
    {"/v3/auth/role/delete", delete_role, true},
};

static const struct route *find_route(const char *path)
{
    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++)
        if (strcmp(path, routes[i].path) == 0)
            return &routes[i];
    abort();
}

static void respond(long status, const char *text, struct plain_response *out)
{
    out->status = status;
    bounded_text_init(&out->text, RESPONSE_BYTES);
    if (text == NULL || !bounded_text_add_c(&out->text, text))
        abort();
}

void auth_store_request(struct auth_store *store, const char *path, const char *body, struct plain_response *out)
{
    const struct route *route = find_route(path);
    json_t *request = json_loads(body, 0, NULL), *response = json_object();
    const char *error = route->handle(&(struct call){store, request, response});
    char *text;

    store->requests++;
    if (error != NULL)
        json_object_set_new(response, "message", json_string(error));
    else if (route->is_change)
        store->revision++;
    text = json_dumps(response, JSON_COMPACT);
    respond(error == NULL ? 200 : 400, text, out);
    free(text);
    json_decref(response);
    json_decref(request);
}

void auth_store_time_out(struct plain_response *out) { respond(0, "Timeout was reached", out); }

/* --- For the tests --- */
void auth_store_add_user(struct auth_store *store, const char *name, const char *password, const char *role)
{
    json_object_set_new(store->users, name, json_pack("{s:s, s:[s*]}", "password", password, "roles", role));
    if (role != NULL && json_object_get(store->roles, role) == NULL)
        json_object_set_new(store->roles, role, json_array());
}

const char *auth_store_password(const struct auth_store *store, const char *user)
{
    return json_text_of(json_object_get(store->users, user), "password");
}

bool auth_store_has_role(const struct auth_store *store, const char *user, const char *role)
{
    return find_name(roles_of(store, user), role) < json_array_size(roles_of(store, user));
}

/* Compares like strcmp(). */
static int compare_key(const char *key, const char *base64)
{
    unsigned char decoded[KEY_BYTES] = {0};

    if (strlen(base64) >= sizeof decoded || base64_read(base64, strlen(base64), decoded) < 0)
        abort();
    return strcmp(key, (const char *)decoded);
}

enum key_access auth_store_access(const struct auth_store *store, const char *user, const char *key)
{
    const json_t *roles = roles_of(store, user);
    enum key_access access = KEY_ACCESS_NONE;

    for (size_t i = 0; i < json_array_size(roles); i++) {
        const json_t *permissions = json_object_get(store->roles, json_string_value(json_array_get(roles, i)));
        for (size_t k = 0; k < json_array_size(permissions); k++) {
            const json_t *permission = json_array_get(permissions, k);
            if (compare_key(key, json_text_of(permission, "key")) < 0 ||
                compare_key(key, json_text_of(permission, "range_end")) >= 0)
                continue;
            if (json_text_is(permission, "permType", "READWRITE"))
                return KEY_ACCESS_READ_WRITE;
            access = KEY_ACCESS_READ;
        }
    }
    return access;
}
