#include "user_sync.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/io/etcd_json.h"
#include "usher/util/base64.h"
#include "usher/util/json_fields.h"

#define ROLE_PREFIX "etcd-usher/"

enum { ROLE_BYTES = 2 * NAME_BYTES + 16, KEY_BYTES = 4096 };

struct user {
    const struct user_sync *sync;
    const char *name, *password; /* `password` is NULL unless the user is listed */
    char role[ROLE_BYTES];
    json_t *roles; /* as etcd listed them; owned */
    bool is_changed;
};

/* Takes ownership of `request`. Returns the response, which the caller releases, or NULL with the error set. */
static json_t *call(const struct user_sync *sync, const char *name, json_t *request)
{
    const struct usher *usher = sync->usher;
    char path[64], *body = request != NULL ? json_dumps(request, JSON_COMPACT) : NULL;
    json_t *response;

    json_decref(request);
    if (body == NULL) {
        usher_error_set(sync->err, "out of memory");
        return NULL;
    }
    snprintf(path, sizeof path, "/v3/auth/%s", name);
    response = etcd_json_call(usher->world, usher->settings->local_endpoint, path, body, sync->deadline, sync->err);
    OPENSSL_cleanse(body, strlen(body));
    free(body);
    return response;
}

static bool succeeds(const struct user_sync *sync, const char *name, json_t *request)
{
    json_t *response = call(sync, name, request);
    bool is_done = response != NULL;

    json_decref(response);
    return is_done;
}

static bool change(struct user *user, const char *name, json_t *request)
{
    user->is_changed = true;
    return succeeds(user->sync, name, request);
}

static bool failed_with(const struct user_sync *sync, const char *text)
{
    return strstr(sync->err->text, text) != NULL;
}

static json_t *credentials(const struct user *user)
{
    return json_pack("{s:s, s:s}", "name", user->name, "password", user->password);
}

/* Returns the user that an agent created this role for, or NULL for any other role. */
static const char *user_of_role(const char *role)
{
    return role != NULL && strncmp(role, ROLE_PREFIX, strlen(ROLE_PREFIX)) == 0 ? strrchr(role, '/') + 1 : NULL;
}

static void role_of_user(const struct user_sync *sync, const char *name, char out[ROLE_BYTES])
{
    snprintf(out, ROLE_BYTES, ROLE_PREFIX "%s/%s", sync->owner, name);
}

static bool is_role_of_other_owner(const struct user *user, const char *role)
{
    const char *name = user_of_role(role);

    return name != NULL && strcmp(name, user->name) == 0 && strcmp(role, user->role) != 0;
}

static bool has_role(const struct user *user, const char *wanted)
{
    for (size_t i = 0; i < json_array_size(user->roles); i++) {
        const char *role = json_string_value(json_array_get(user->roles, i));
        if (role != NULL && strcmp(role, wanted) == 0)
            return true;
    }
    return false;
}

static enum user_origin read_origin(struct user *user)
{
    json_t *response = call(user->sync, "user/get", json_pack("{s:s}", "name", user->name));

    if (response == NULL)
        return failed_with(user->sync, "user name not found") ? USER_ABSENT : USER_ORIGIN_UNKNOWN;
    user->roles = json_incref(json_object_get(response, "roles"));
    json_decref(response);
    if (has_role(user, "root"))
        return USER_FOREIGN;
    if (has_role(user, user->role))
        return USER_OURS;
    for (size_t i = 0; i < json_array_size(user->roles); i++)
        if (is_role_of_other_owner(user, json_string_value(json_array_get(user->roles, i))))
            return USER_OF_OTHER_OWNER;
    return json_array_size(user->roles) == 0 ? USER_WITHOUT_ROLES : USER_FOREIGN;
}

/* etcd reveals a password only by accepting a login. */
static bool check_password(const struct user *user, enum tri *out_matches)
{
    if (succeeds(user->sync, "authenticate", credentials(user)))
        *out_matches = TRI_YES;
    else if (failed_with(user->sync, "authentication failed"))
        *out_matches = TRI_NO;
    else
        return failed_with(user->sync, "authentication is not enabled");
    return true;
}

/* --- permissions, as the objects of etcd's JSON API --- */
static bool is_same_field(const json_t *one, const json_t *other, const char *key)
{
    const json_t *value = json_object_get(one, key), *other_value = json_object_get(other, key);

    return value == other_value || json_equal(value, other_value);
}

static const json_t *find_range(const json_t *list, const json_t *permission)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        if (is_same_field(entry, permission, "key") && is_same_field(entry, permission, "range_end"))
            return entry;
    }
    return NULL;
}

/* A prefix is UTF-8 and not empty, so its last byte can be incremented. A NULL `type` is READ, which etcd omits. */
static json_t *new_permission(const char *prefix, const char *type)
{
    struct bounded_text key = {.max_bytes = KEY_BYTES}, end = {.max_bytes = KEY_BYTES};
    char next[KEY_BYTES];
    size_t length = strlen(prefix);
    json_t *permission = NULL;

    if (base64_add(&key, prefix, length)) { /* so it also fits `next` */
        memcpy(next, prefix, length + 1);
        next[length - 1] = (char)((unsigned char)next[length - 1] + 1);
        if (base64_add(&end, next, length))
            permission = json_pack("{s:s*, s:s, s:s}", "permType", type, "key", key.data, "range_end", end.data);
    }
    bounded_text_done(&key);
    bounded_text_done(&end);
    return permission;
}

/* Skips a prefix that `permissions` already has. */
static bool add_permissions(const struct user *user, const char *list, const char *type, json_t *permissions)
{
    const json_t *prefixes = json_object_get(json_object_get(user->sync->users, user->name), list);

    for (size_t i = 0; i < json_array_size(prefixes); i++) {
        const char *prefix = json_string_value(json_array_get(prefixes, i));
        json_t *permission = prefix != NULL && prefix[0] != '\0' ? new_permission(prefix, type) : NULL;
        bool is_added = permission != NULL && (find_range(permissions, permission) != NULL ||
                                               json_array_append(permissions, permission) == 0);
        json_decref(permission);
        if (!is_added)
            return usher_error_set(user->sync->err, "prefix %zu of `%s` is empty, too long, or not text", i + 1, list);
    }
    return true;
}

/* Grants before it revokes, so that a key which both lists cover stays accessible. */
static bool write_permissions(struct user *user, const json_t *current, const json_t *wanted)
{
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        json_t *permission = json_array_get(wanted, i);
        const json_t *found = find_range(current, permission);
        if ((found == NULL || !is_same_field(found, permission, "permType")) &&
            !change(user, "role/grant", json_pack("{s:s, s:O}", "name", user->role, "perm", permission)))
            return false;
    }
    for (size_t i = 0; i < json_array_size(current); i++) {
        const json_t *permission = json_array_get(current, i);
        if (find_range(wanted, permission) == NULL &&
            !change(user, "role/revoke",
                    json_pack("{s:s, s:s*, s:s*}", "role", user->role, "key", json_get_text(permission, "key"),
                              "range_end", json_get_text(permission, "range_end"))))
            return false;
    }
    return true;
}

static bool write_role(struct user *user)
{
    json_t *wanted = json_array(), *current = NULL;
    bool is_done =
        add_permissions(user, "readWrite", "READWRITE", wanted) && add_permissions(user, "read", NULL, wanted);

    if (is_done)
        current = call(user->sync, "role/get", json_pack("{s:s}", "role", user->role));
    if (is_done && current == NULL)
        is_done = failed_with(user->sync, "role name not found") &&
                  change(user, "role/add", json_pack("{s:s}", "name", user->role));
    is_done = is_done && write_permissions(user, json_object_get(current, "perm"), wanted);
    json_decref(current);
    json_decref(wanted);
    return is_done;
}

/* --- the user --- */
static bool delete_role(struct user *user, const char *role)
{
    return change(user, "role/delete", json_pack("{s:s}", "role", role));
}

/* The other owner's role goes last, so that the user's clients have access throughout. */
static bool write_user(struct user *user, enum user_action action)
{
    if (!write_role(user) || (action == USER_CREATE && !change(user, "user/add", credentials(user))) ||
        (action == USER_SET_PASSWORD && !change(user, "user/changepw", credentials(user))))
        return false;
    if (!has_role(user, user->role) &&
        !change(user, "user/grant", json_pack("{s:s, s:s}", "user", user->name, "role", user->role)))
        return false;
    for (size_t i = 0; i < json_array_size(user->roles); i++) {
        const char *role = json_string_value(json_array_get(user->roles, i));
        if (is_role_of_other_owner(user, role) && !delete_role(user, role))
            return false;
    }
    return true;
}

static bool act(struct user *user, enum user_action action)
{
    if (action == USER_CREATE || action == USER_UPDATE || action == USER_SET_PASSWORD)
        return write_user(user, action);
    if (action == USER_DELETE && !change(user, "user/delete", json_pack("{s:s}", "name", user->name)))
        return false;
    return (action != USER_DELETE && action != USER_DELETE_ROLE) || delete_role(user, user->role);
}

static void announce(const struct user *user, enum user_action action)
{
    char text[NAME_BYTES + 64];

    snprintf(text, sizeof text, "%s the application user %s",
             action == USER_CREATE         ? "created"
             : action == USER_SET_PASSWORD ? "changed the password of"
             : action == USER_DELETE       ? "deleted"
             : action == USER_DELETE_ROLE  ? "deleted the role of"
                                           : "updated the role of",
             user->name);
    fprintf(stderr, JOB_INFO_PREFIX "%s\n", text);
    usher_event_text(user->sync->usher, false, "UserApplied", text);
}

bool user_sync_apply(const struct user_sync *sync, const char *name, enum user_action *out_action)
{
    const json_t *entry = json_object_get(sync->users, name);
    struct user user = {.sync = sync, .name = name, .password = json_get_text(entry, "password")};
    struct user_facts facts = {.is_listed = entry != NULL, .has_only_our_voters = sync->has_only_our_voters};
    enum user_action action;
    bool is_done;

    if (facts.is_listed && (user.password == NULL || user.password[0] == '\0'))
        return usher_error_set(sync->err, "it has no password");
    role_of_user(sync, name, user.role);
    facts.origin = read_origin(&user);
    is_done = facts.origin != USER_ORIGIN_UNKNOWN &&
              (!facts.is_listed || facts.origin == USER_ABSENT || facts.origin == USER_FOREIGN ||
               check_password(&user, &facts.password_matches));
    action = user_decide(&facts);
    is_done = is_done && act(&user, action);
    json_decref(user.roles);
    if (!is_done)
        return false;
    if (user.is_changed)
        announce(&user, action);
    *out_action = action;
    return true;
}

bool user_sync_find_unlisted(const struct user_sync *sync, char out_name[NAME_BYTES])
{
    json_t *response = call(sync, "role/list", json_object());
    const json_t *roles = json_object_get(response, "roles");
    char ours[ROLE_BYTES];

    if (response == NULL)
        return false;
    out_name[0] = '\0';
    for (size_t i = 0; i < json_array_size(roles); i++) {
        const char *role = json_string_value(json_array_get(roles, i)), *name = user_of_role(role);
        if (name == NULL || strlen(name) >= NAME_BYTES || json_object_get(sync->users, name) != NULL)
            continue;
        role_of_user(sync, name, ours);
        if (strcmp(role, ours) == 0)
            snprintf(out_name, NAME_BYTES, "%s", name);
    }
    json_decref(response);
    return true;
}
