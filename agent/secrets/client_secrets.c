#include "client_secrets.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "kube_data.h"
#include "random_text.h"
#include "user_certificates.h"
#include "usher/util/json_fields.h"

#define USERS_KEY "users.json"
#define PASSWORD_KEY "ETCDCTL_PASSWORD"

/* bcrypt, with which etcd stores a password, takes 72 bytes. */
enum { PASSWORD_MAX_BYTES = 72, VALUE_BYTES = 256 * 1024 };

struct run {
    struct kube_client *client;
    const char *rotated_user; /* gets a new password; "" = none */
    json_t *publish, *users;  /* owned; `users` is indexed by name */
    char ca[VALUE_BYTES];     /* "" without TLS */
    char value[VALUE_BYTES];
};

static bool read_ca(struct run *run, struct usher_error *err)
{
    const json_t *source = json_object_get(run->publish, "ca");
    const char *kind = json_get_text(source, "kind"), *name = json_get_text(source, "name"),
               *key = json_get_text(source, "key");
    struct kube_data object;
    bool is_read;

    if (kind == NULL || name == NULL || key == NULL)
        return source == NULL || usher_error_set(err, "--publish: `ca` needs `kind`, `name` and `key`");
    is_read =
        kube_data_read(run->client, strcmp(kind, "ConfigMap") == 0 ? KUBE_CONFIG_MAP : KUBE_SECRET, name, &object, err);
    kube_data_get(&object, key, run->ca, sizeof run->ca);
    kube_data_done(&object);
    if (!is_read || (strstr(run->ca, "BEGIN CERTIFICATE") != NULL && strstr(run->ca, "PRIVATE KEY") == NULL))
        return is_read;
    usher_error_set(err, "cannot publish the CA: %s of the %s %s %s", key, kind, name,
                    run->ca[0] == '\0'                       ? "is missing, empty or too large"
                    : strstr(run->ca, "PRIVATE KEY") != NULL ? "contains a private key"
                                                             : "has no PEM certificate");
    return usher_error_next(err,
                            "put only the CA certificates there, or wait for their issuer. Then run this job again");
}

static bool publish_ca(struct run *run, const char *name, struct usher_error *err)
{
    struct kube_data map;
    bool is_done = kube_data_read(run->client, KUBE_CONFIG_MAP, name, &map, err) &&
                   kube_data_ensure(run->client, &map, json_pack("{s:s}", "ca.crt", run->ca), err);

    kube_data_done(&map);
    return is_done;
}

/* Leaves the password in run->value. `known` is that of users.json, or NULL. */
static bool choose_password(struct run *run, const char *user, const struct kube_data *secret, const char *known,
                            struct usher_error *err)
{
    if (strcmp(user, run->rotated_user) == 0)
        return random_text(RANDOM_PASSWORD_BYTES, run->value, err);
    kube_data_get(secret, PASSWORD_KEY, run->value, sizeof run->value);
    if (!secret->exists && known != NULL)
        snprintf(run->value, sizeof run->value, "%s", known);
    for (size_t i = 0; run->value[i] != '\0'; i++) {
        if (i < PASSWORD_MAX_BYTES && run->value[i] >= ' ' && run->value[i] <= '~')
            continue;
        usher_error_set(err, PASSWORD_KEY " of the Secret %s is not a line of at most %d printable ASCII characters",
                        secret->name, PASSWORD_MAX_BYTES);
        return usher_error_next(err,
                                "remove a final newline or a byte-order mark, or empty that key to get a generated "
                                "password. Then run this job again");
    }
    return run->value[0] != '\0' || random_text(RANDOM_PASSWORD_BYTES, run->value, err);
}

/* Writes the user's own Secret, and adds the password to its entry in run->users. */
static bool ensure_user(struct run *run, const char *name, const char *known_password, struct usher_error *err)
{
    const char *prefix = json_get_text(run->publish, "userPrefix");
    char secret_name[NAME_BYTES];
    struct kube_data secret;
    bool is_done;

    if (prefix == NULL || snprintf(secret_name, sizeof secret_name, "%s%s", prefix, name) >= NAME_BYTES)
        return usher_error_set(err, "--publish: `userPrefix` is missing, or too long for the user %.100s", name);
    is_done = kube_data_read(run->client, KUBE_SECRET, secret_name, &secret, err) &&
              choose_password(run, name, &secret, known_password, err) &&
              (json_object_set_new(json_object_get(run->users, name), "password", json_string(run->value)) == 0 ||
               usher_error_set(err, "out of memory"));
    if (is_done) {
        json_t *keys = json_pack("{s:s, s:s, s:s}", "ETCDCTL_USER", name, PASSWORD_KEY, run->value, "ca.crt", run->ca);
        (void)json_object_update(keys, json_object_get(run->publish, "variables")); /* they are optional */
        is_done = kube_data_ensure(run->client, &secret, keys, err);
    }
    kube_data_done(&secret);
    return is_done;
}

/* It follows the clock, so that it also rises after the Secret was deleted. */
static json_int_t next_generation(const struct run *run, const json_t *previous)
{
    json_int_t last = json_integer_value(json_object_get(previous, "generation")), now = time(NULL);

    if (last == INT64_MAX || (last > 0 && json_equal(json_object_get(previous, "users"), run->users)))
        return last;
    return now > last ? now : last + 1;
}

static bool write_users_file(struct run *run, struct kube_data *secret, json_int_t generation, struct usher_error *err)
{
    json_t *file = json_pack("{s:s, s:I, s:O}", "owner", json_get_text(run->publish, "owner"), "generation", generation,
                             "users", run->users);
    char *text = file != NULL ? json_dumps(file, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    bool is_done;

    json_decref(file);
    if (text == NULL)
        return usher_error_set(err, "--publish: `owner` is missing");
    is_done = kube_data_ensure(run->client, secret, json_pack("{s:s}", USERS_KEY, text), err);
    OPENSSL_cleanse(text, strlen(text));
    free(text);
    return is_done;
}

/* users.json comes last, so that etcd never gets a password that the user's own Secret lacks. */
static bool ensure_users(struct run *run, const char *secret_name, struct usher_error *err)
{
    struct kube_data secret;
    bool is_done = kube_data_read(run->client, KUBE_SECRET, secret_name, &secret, err);
    json_t *previous;

    kube_data_get(&secret, USERS_KEY, run->value, sizeof run->value);
    previous = json_loads(run->value, 0, NULL);
    for (void *at = json_object_iter(run->users); is_done && at != NULL; at = json_object_iter_next(run->users, at)) {
        const char *name = json_object_iter_key(at);
        const json_t *known = json_object_get(json_object_get(previous, "users"), name);
        is_done = ensure_user(run, name, json_get_text(known, "password"), err);
    }
    is_done = is_done && write_users_file(run, &secret, next_generation(run, previous), err);
    json_decref(previous);
    kube_data_done(&secret);
    return is_done;
}

static bool check_rotated_user(const struct run *run, struct usher_error *err)
{
    if (run->rotated_user[0] == '\0' || json_object_get(run->users, run->rotated_user) != NULL)
        return true;
    usher_error_set(err, "%s is not in the release's auth.users, so no password was changed", run->rotated_user);
    usher_error_next(err, "check the name. For a user that the chart has not created, run `etcdctl user passwd`");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool publish(struct run *run, struct usher_error *err)
{
    const char *ca_map = json_get_text(run->publish, "caConfigMap"),
               *users_secret = json_get_text(run->publish, "usersSecret");

    if (!json_is_object(run->publish) || (users_secret != NULL && !json_is_object(run->users)))
        return usher_error_set(err,
                               "--publish must be a JSON object, and --users a JSON list of objects with a `name`");
    return read_ca(run, err) && (ca_map == NULL || publish_ca(run, ca_map, err)) &&
           (users_secret == NULL || ensure_users(run, users_secret, err));
}

/* Returns NULL if the text is not a list of named objects. */
static json_t *users_by_name(const char *text)
{
    json_t *list = json_loads(text, 0, NULL), *users = json_is_array(list) ? json_object() : NULL;

    for (size_t i = 0; users != NULL && i < json_array_size(list); i++) {
        json_t *user = json_array_get(list, i);
        const char *name = json_get_text(user, "name");
        if (name == NULL || json_object_set(users, name, user) != 0) {
            json_decref(users);
            users = NULL;
        }
        (void)json_object_del(user, "certificate"); /* not for the sidecars, of which older ones would warn about it */
    }
    json_decref(list);
    return users;
}

bool client_secrets_ensure(struct kube_client *client, const struct secrets_settings *settings, struct usher_error *err)
{
    struct run *run;
    bool is_done;

    if (settings->publish[0] == '\0' && settings->rotate_user[0] == '\0')
        return true;
    run = calloc(1, sizeof *run);
    if (run == NULL)
        return usher_error_set(err, "out of memory");
    run->client = client;
    run->publish = json_loads(settings->publish, 0, NULL);
    run->users = users_by_name(settings->users);
    run->rotated_user = settings->rotate_user;
    is_done = check_rotated_user(run, err) && publish(run, err);
    /* Last, so that a certificate that is not issued yet delays no password, and no user's removal. */
    if (is_done && settings->rotate_user[0] == '\0')
        is_done = user_certificates_ensure(client, settings, json_get_text(run->publish, "userPrefix"), err);
    json_decref(run->publish);
    json_decref(run->users);
    OPENSSL_cleanse(run, sizeof *run);
    free(run);
    return is_done;
}
