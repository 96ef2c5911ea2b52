#include "users_file.h"

#include <openssl/crypto.h>
#include <string.h>
#include <strings.h>

#include "usher/cluster/member_list.h"
#include "usher/util/json_fields.h"
#include "usher/util/typed_text.h"

#define DEFAULT_LABEL "default"

enum { FILE_BYTES = 256 * 1024 };

/* Helm passes on an empty list as null. */
static bool is_prefix_list(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (!json_is_string(json_array_get(list, i)))
            return false;
    return json_is_array(list) || json_is_null(list);
}

static bool looks_like_access(const char *key, const json_t *value)
{
    return json_is_array(value) || (json_is_string(value) && json_string_value(value)[0] == '/') ||
           strcmp(key, "password") == 0 || strncasecmp(key, "read", strlen("read")) == 0 ||
           strncasecmp(key, "write", strlen("write")) == 0;
}

/* An unknown field may be misspelt prefixes or a misplaced user. To ignore it would then remove that access. So only a
 * plain value is harmless, or an object of such values, like labels. */
static bool may_grant_access(const char *key, json_t *value)
{
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        const json_t *inner = json_object_iter_value(at);
        if (json_is_object(inner) || looks_like_access(json_object_iter_key(at), inner))
            return true;
    }
    return looks_like_access(key, value);
}

/* `etcd-usher secrets` repeats the user's name in the field `name`. */
static bool check_field(const char *key, json_t *value, const char **ignored, struct usher_error *err)
{
    if (strcmp(key, "password") == 0 || strcmp(key, "name") == 0)
        return json_is_string(value) || usher_error_set(err, "`%s` is not a string", key);
    if (strcmp(key, "read") == 0 || strcmp(key, "readWrite") == 0)
        return is_prefix_list(value) || usher_error_set(err, "`%s` is not a list of strings, such as [\"/app/\"]", key);
    if (may_grant_access(key, value))
        return usher_error_set(err, "the field `%.60s` is unknown (expected `password`, `read` or `readWrite`)", key);
    *ignored = key;
    return true;
}

static bool check_user(json_t *user, const char **ignored, struct usher_error *err)
{
    for (void *at = json_object_iter(user); at != NULL; at = json_object_iter_next(user, at))
        if (!check_field(json_object_iter_key(at), json_object_iter_value(at), ignored, err))
            return false;
    return json_is_object(user) || usher_error_set(err, "its entry is not a JSON object");
}

static bool check_file(json_t *root, const char **ignored, struct usher_error *err)
{
    json_t *users = json_object_get(root, "users");
    const json_t *owner = json_object_get(root, "owner");

    for (void *at = json_object_iter(root); at != NULL; at = json_object_iter_next(root, at)) {
        const char *key = json_object_iter_key(at);
        if (strcmp(key, "users") == 0 || strcmp(key, "owner") == 0)
            continue;
        if (strcmp(key, "generation") == 0 && json_is_integer(json_object_iter_value(at)))
            continue;
        if (owner == NULL || may_grant_access(key, json_object_iter_value(at))) /* it may be a misspelt `owner` */
            return usher_error_set(err, "the field `%.60s` is unknown (expected `users` or `owner`)", key);
        *ignored = key;
    }
    if (!json_is_object(users))
        return usher_error_set(err, "`users` is missing, or is not a JSON object");
    if (owner != NULL && (!json_is_string(owner) || json_string_length(owner) >= NAME_BYTES))
        return usher_error_set(err, "`owner` is not a string of less than %d bytes", NAME_BYTES);
    for (void *at = json_object_iter(users); at != NULL; at = json_object_iter_next(users, at))
        if (!check_user(json_object_iter_value(at), ignored, err))
            return usher_error_wrap(err, "the user %.100s", json_object_iter_key(at));
    return true;
}

/* Returns NULL with err set. jansson's error text is not quoted, because it may contain a password. */
static json_t *parse(const char *path, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    json_error_t problem;
    json_t *root = NULL;

    usher_error_set(err, "%s is missing", path);
    if (typed_text_read(path, FILE_BYTES, &text, err) == TEXT_FILE_READ) {
        root = json_loads(bounded_text_c(&text), JSON_REJECT_DUPLICATES, &problem);
        if (root == NULL)
            usher_error_set(err, "%s is not a JSON object: %s at line %d, column %d", path,
                            json_error_code(&problem) == json_error_duplicate_key ? "repeated key" : "syntax error",
                            problem.line, problem.column);
    }
    if (text.data != NULL)
        OPENSSL_cleanse(text.data, text.length_bytes);
    bounded_text_done(&text);
    return root;
}

bool users_file_read(const char *path, struct users_file *out, struct usher_error *err)
{
    json_t *root = parse(path, err);
    const char *owner = json_get_text(root, "owner"), *ignored = NULL;

    if (root == NULL)
        return false;
    if (!check_file(root, &ignored, err)) {
        json_decref(root);
        return usher_error_wrap(err, "%s", path);
    }
    *out = (struct users_file){.root = root,
                               .label = owner != NULL ? owner : DEFAULT_LABEL,
                               .users = json_object_get(root, "users"),
                               .generation = json_integer_value(json_object_get(root, "generation")),
                               .ignored_field = ignored};
    return true;
}

static const char *find_wildcard(const json_t *prefixes)
{
    for (size_t i = 0; i < json_array_size(prefixes); i++) {
        const char *prefix = json_string_value(json_array_get(prefixes, i));
        if (prefix[0] != '\0' && prefix[strlen(prefix) - 1] == '*')
            return prefix;
    }
    return NULL;
}

const char *users_file_find_wildcard(const struct users_file *file, const char *name)
{
    const json_t *user = json_object_get(file->users, name);
    const char *prefix = find_wildcard(json_object_get(user, "readWrite"));

    return prefix != NULL ? prefix : find_wildcard(json_object_get(user, "read"));
}
