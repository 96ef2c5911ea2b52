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
    const char *name, *password;    /* `password` is NULL unless the user is listed */
    const char *role;               /* the one that has its permissions, or will have them */
    char labelled_role[ROLE_BYTES]; /* the name that we would give to a new role */
    json_t *roles;                  /* as etcd listed them; owned */
    bool is_changed, has_lost_prefix;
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

const char *user_sync_user_of_role(const char *role)
{
    return role != NULL && strncmp(role, ROLE_PREFIX, strlen(ROLE_PREFIX)) == 0 &&
                   strchr(role + strlen(ROLE_PREFIX), '/') != NULL
               ? strrchr(role, '/') + 1
               : NULL;
}

static bool is_managed_role(const struct user *user, const char *role)
{
    const char *name = user_sync_user_of_role(role);

    return name != NULL && strcmp(name, user->name) == 0;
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

/* Prefers our label, and returns it too if the user has no agent's role. */
static const char *choose_role(const struct user *user)
{
    for (size_t i = 0; !has_role(user, user->labelled_role) && i < json_array_size(user->roles); i++) {
        const char *role = json_string_value(json_array_get(user->roles, i));
        if (is_managed_role(user, role))
            return role;
    }
    return user->labelled_role;
}

/* Also chooses the user's role, unless the caller has set one. */
static enum user_origin read_origin(struct user *user)
{
    json_t *response = call(user->sync, "user/get", json_pack("{s:s}", "name", user->name));

    user->roles = json_incref(json_object_get(response, "roles"));
    if (user->role == NULL)
        user->role = choose_role(user);
    if (response == NULL)
        return failed_with(user->sync, "user name not found") ? USER_ABSENT : USER_ORIGIN_UNKNOWN;
    json_decref(response);
    if (has_role(user, "root"))
        return USER_FOREIGN;
    if (has_role(user, user->role))
        return USER_MANAGED;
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
    const json_t *prefixes = json_object_get(json_object_get(user->sync->file->users, user->name), list);

    for (size_t i = 0; i < json_array_size(prefixes); i++) {
        const char *prefix = json_string_value(json_array_get(prefixes, i));
        json_t *permission = prefix[0] != '\0' ? new_permission(prefix, type) : NULL;
        bool is_added = permission != NULL && (find_range(permissions, permission) != NULL ||
                                               json_array_append(permissions, permission) == 0);
        json_decref(permission);
        if (!is_added)
            return usher_error_set(
                user->sync->err, "prefix %zu of `%s` is %s", i + 1, list,
                prefix[0] == '\0' ? "empty (\"\"), but must have at least one character, such as \"/\"" : "too long");
    }
    return true;
}

static bool grant_missing(struct user *user, const json_t *current, const json_t *wanted)
{
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        json_t *permission = json_array_get(wanted, i);
        const json_t *found = find_range(current, permission);
        if ((found == NULL || !is_same_field(found, permission, "permType")) &&
            !change(user, "role/grant", json_pack("{s:s, s:O}", "name", user->role, "perm", permission)))
            return false;
    }
    return true;
}

static bool revoke_unwanted(struct user *user, const json_t *current, const json_t *wanted)
{
    for (size_t i = 0; i < json_array_size(current); i++) {
        const json_t *permission = json_array_get(current, i);
        if (find_range(wanted, permission) != NULL)
            continue;
        user->has_lost_prefix = true;
        if (!change(user, "role/revoke",
                    json_pack("{s:s, s:s*, s:s*}", "role", user->role, "key", json_get_text(permission, "key"),
                              "range_end", json_get_text(permission, "range_end"))))
            return false;
    }
    return true;
}

/* An agent with another version of the file may have revoked our prefixes while we revoked its own. */
static bool grant_again(struct user *user, const json_t *wanted)
{
    json_t *current = call(user->sync, "role/get", json_pack("{s:s}", "role", user->role));
    bool is_done = current != NULL && grant_missing(user, json_object_get(current, "perm"), wanted);

    json_decref(current);
    return is_done;
}

/* Grants before it revokes, so that a key which both lists cover stays accessible. */
static bool write_permissions(struct user *user, const json_t *current, const json_t *wanted)
{
    return grant_missing(user, current, wanted) && revoke_unwanted(user, current, wanted) &&
           (!user->has_lost_prefix || grant_again(user, wanted));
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

/* Agents up to efef1dad rename roles, and leave two if they are interrupted. The second goes last, so that the user's
 * clients have access throughout. */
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
        if (is_managed_role(user, role) && strcmp(role, user->role) != 0 && !delete_role(user, role))
            return false;
    }
    return true;
}

static bool act(struct user *user, enum user_action action)
{
    if (action == USER_CREATE || action == USER_UPDATE || action == USER_SET_PASSWORD)
        return ownership_claim(user->sync->ownership, user->name, user->sync->err) && write_user(user, action);
    if (action == USER_DELETE && !change(user, "user/delete", json_pack("{s:s}", "name", user->name)))
        return false;
    return (action != USER_DELETE && action != USER_DELETE_ROLE) || delete_role(user, user->role);
}

/* etcd checks a watch only when it is created. */
static void announce(const struct user *user, enum user_action action)
{
    struct message message;

    message_set(&message, "%s the application user %s",
                action == USER_CREATE         ? "created"
                : action == USER_SET_PASSWORD ? "changed the password of"
                : action == USER_DELETE       ? "deleted"
                : action == USER_DELETE_ROLE  ? "deleted the role of"
                : user->has_lost_prefix       ? "revoked a prefix of"
                                              : "updated the role of",
                user->name);
    if (action != USER_CREATE && (action != USER_UPDATE || user->has_lost_prefix))
        message_next(&message, "its open watches still receive data. To end them, restart every etcd member, one at a "
                               "time: `kubectl rollout restart` at each site (docs/applications.md)");
    fprintf(stderr, JOB_INFO_PREFIX "%s\n", message.text);
    usher_event(user->sync->usher, false, "UserApplied", &message);
}

static bool read_facts(struct user *user, struct user_facts *out)
{
    const struct ownership_state *ownership = user->sync->ownership;

    snprintf(user->labelled_role, ROLE_BYTES, ROLE_PREFIX "%s/%s", user->sync->file->label, user->name);
    out->site = ownership->site;
    out->claim = record_users_claim(&ownership->recorded, user->name);
    out->is_listed = user->password != NULL;
    out->origin = read_origin(user);
    out->has_our_label = strcmp(user->role, user->labelled_role) == 0;
    if (out->is_listed && (out->origin == USER_MANAGED || out->origin == USER_WITHOUT_ROLES))
        return check_password(user, &out->password_matches);
    return out->origin != USER_ORIGIN_UNKNOWN;
}

static bool sync_user(struct user *user, enum user_action *out_action)
{
    struct user_facts facts = {0};
    bool is_done = read_facts(user, &facts);
    enum user_action action = user_decide(&facts);

    is_done = is_done && act(user, action);
    json_decref(user->roles);
    if (!is_done)
        return false;
    if (user->is_changed)
        announce(user, action);
    *out_action = action;
    return true;
}

bool user_sync_apply(const struct user_sync *sync, const char *name, enum user_action *out_action)
{
    struct user user = {
        .sync = sync, .name = name, .password = json_text_of(json_object_get(sync->file->users, name), "password")};

    if (strlen(name) >= NAME_BYTES || strchr(name, '/') != NULL)
        return usher_error_set(sync->err, "the name is too long, or contains a slash");
    if (user.password[0] == '\0')
        return usher_error_set(sync->err, "it has no password");
    return sync_user(&user, out_action);
}

bool user_sync_remove(const struct user_sync *sync, const char *role, enum user_action *out_action)
{
    struct user user = {.sync = sync, .name = user_sync_user_of_role(role), .role = role};

    return sync_user(&user, out_action);
}

json_t *user_sync_list_unlisted(const struct user_sync *sync)
{
    json_t *response = call(sync, "role/list", json_object()), *roles = json_object_get(response, "roles");

    if (response == NULL)
        return NULL;
    roles = json_is_array(roles) ? json_incref(roles) : json_array();
    json_decref(response);
    for (size_t i = json_array_size(roles); i-- > 0;) {
        const char *name = user_sync_user_of_role(json_string_value(json_array_get(roles, i)));
        if (name == NULL || name[0] == '\0' || strlen(name) >= NAME_BYTES ||
            json_object_get(sync->file->users, name) != NULL)
            (void)json_array_remove(roles, i); /* the index is valid */
    }
    if (roles == NULL)
        usher_error_set(sync->err, "out of memory");
    return roles;
}
