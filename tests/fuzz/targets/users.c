/* The file of --users-file. */
#include <string.h>

#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "users/users_file.h"
#include "usher/cluster/member_list.h"

/* The seeds use this password. */
#define PASSWORD "s3cret-pw"

static void check_prefixes(const json_t *list)
{
    fuzz_require(list == NULL || json_is_null(list) || json_is_array(list), "the prefixes are a list");
    for (size_t i = 0; i < json_array_size(list); i++)
        fuzz_require(json_is_string(json_array_get(list, i)), "a prefix is a string");
}

static void check_user(const struct users_file *file, const char *name)
{
    const json_t *user = json_object_get(file->users, name), *password = json_object_get(user, "password");
    const char *wildcard = users_file_find_wildcard(file, name);

    fuzz_require(json_is_object(user), "a user is an object");
    fuzz_require(password == NULL || json_is_string(password), "a password is a string");
    check_prefixes(json_object_get(user, "read"));
    check_prefixes(json_object_get(user, "readWrite"));
    fuzz_require(wildcard == NULL || wildcard[strlen(wildcard) - 1] == '*', "a wildcard ends with an asterisk");
}

/* Errors quote the names of fields and users, and a mutation can copy the password there. */
static bool may_quote_password(const struct usher_error *err)
{
    return strstr(err->text, "the field `") != NULL || strstr(err->text, "the user ") != NULL;
}

void fuzz_users(const char *bytes, size_t length)
{
    struct usher_error err = {0};
    struct users_file file;
    char path[PATH_MAX];

    fuzz_write_file("users.json", bytes, length);
    memset(&file, FUZZ_UNTOUCHED, sizeof file);
    if (!users_file_read(fuzz_path("users.json", path), &file, &err)) {
        fuzz_require(fuzz_is_untouched(&file, sizeof file), "a failure leaves the output untouched");
        fuzz_require(strstr(err.text, PASSWORD) == NULL || may_quote_password(&err),
                     "a syntax error quotes no password");
        return;
    }
    fuzz_require(json_is_object(file.users) && strlen(file.label) < NAME_BYTES,
                 "a file has users, and a label that fits");
    for (void *at = json_object_iter(file.users); at != NULL; at = json_object_iter_next(file.users, at))
        check_user(&file, json_object_iter_key(at));
    json_decref(file.root);
}
