#include "user_certificates.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>

#include "kube_data.h"
#include "pki.h"
#include "usher/util/json_fields.h"
#include "usher/util/log.h"

struct run {
    struct kube_client *client;
    const char *ca_secret, *user_prefix;
    const char *source_prefix; /* NULL = the CA signs */
    const json_t *variables;
    struct pki_pair source; /* the CA, or the certificate of another issuer */
    struct pki_pair leaf;
};

static void get_pair(const struct kube_data *secret, struct pki_pair *out)
{
    kube_data_get(secret, "tls.crt", out->certificate, sizeof out->certificate);
    kube_data_get(secret, "tls.key", out->key, sizeof out->key);
}

static bool read_source(struct run *run, const char *name, struct usher_error *err)
{
    struct kube_data secret;
    bool is_read = kube_data_read(run->client, KUBE_TLS_SECRET, name, &secret, err);

    get_pair(&secret, &run->source);
    kube_data_done(&secret);
    return is_read;
}

static bool name_secret(const char *prefix, const char *user, char out[NAME_BYTES], struct usher_error *err)
{
    return snprintf(out, NAME_BYTES, "%s%s", prefix, user) < NAME_BYTES ||
           usher_error_set(err, "the name of its Secret would exceed %d bytes", NAME_BYTES - 1);
}

/* Replaces run->leaf if it is due. */
static bool issue(struct run *run, const char *user, struct usher_error *err)
{
    const struct pki_request request = {.common_name = user};
    const char *cause;

    if (!read_source(run, run->ca_secret, err))
        return false;
    cause = run->leaf.certificate[0] != '\0' ? pki_renewal_cause(&run->leaf, &run->source, &request) : "it had none";
    if (cause == NULL)
        return true;
    log_info("issuing a client certificate for the user %s: %s", user, cause);
    return pki_issue(&run->source, &request, &run->leaf, err);
}

static bool copy(struct run *run, const char *user, struct usher_error *err)
{
    char name[NAME_BYTES];

    if (!name_secret(run->source_prefix, user, name, err) || !read_source(run, name, err))
        return false;
    if (!pki_is_pair_of(&run->source, user))
        return usher_error_set(err,
                               "the Secret %s has no certificate and key with that common name. `kubectl describe "
                               "certificate %s` shows whether cert-manager has issued them",
                               name, name);
    run->leaf = run->source;
    return true;
}

static bool write_leaf(struct run *run, struct kube_data *secret, struct usher_error *err)
{
    json_t *keys = json_pack("{s:s, s:s}", "tls.crt", run->leaf.certificate, "tls.key", run->leaf.key);

    (void)json_object_update(keys, (json_t *)run->variables); /* they are optional */
    return kube_data_ensure(run->client, secret, keys, err);
}

/* The user's Secret is read before the CA. If a rotation runs between the two, this run's write then fails. */
static bool ensure_user(struct run *run, const char *user, struct usher_error *err)
{
    char name[NAME_BYTES];
    struct kube_data secret;
    bool is_done;

    if (!name_secret(run->user_prefix, user, name, err))
        return false;
    is_done = kube_data_read(run->client, KUBE_SECRET, name, &secret, err) &&
              (secret.exists || usher_error_set(err, "the Secret %s was deleted just now", name));
    get_pair(&secret, &run->leaf);
    is_done = is_done && (run->source_prefix != NULL ? copy(run, user, err) : issue(run, user, err)) &&
              write_leaf(run, &secret, err);
    kube_data_done(&secret);
    return is_done;
}

static bool ensure_users(struct run *run, const json_t *users, struct usher_error *err)
{
    int failures = 0;

    for (size_t i = 0; i < json_array_size(users); i++) {
        const json_t *user = json_array_get(users, i);
        const char *name = json_get_text(user, "name");
        struct usher_error failure = {0};
        if (name == NULL || !json_is_true(json_object_get(user, "certificate")) || ensure_user(run, name, &failure))
            continue;
        log_warn("no current client certificate for the user %s: %s", name, failure.text);
        failures++;
    }
    if (failures == 0)
        return true;
    usher_error_set(err, "%d of the application users did not get a current client certificate", failures);
    return usher_error_next(err, "correct the cause that is logged above, and run this job again");
}

bool user_certificates_ensure(struct kube_client *client, const struct secrets_settings *settings,
                              const char *user_prefix, struct usher_error *err)
{
    json_t *wanted, *users;
    struct run *run;
    bool is_done;

    if (settings->user_certificates[0] == '\0')
        return true;
    run = calloc(1, sizeof *run);
    if (run == NULL)
        return usher_error_set(err, "out of memory");
    wanted = json_loads(settings->user_certificates, 0, NULL);
    users = json_loads(settings->users, 0, NULL);
    run->client = client;
    run->ca_secret = settings->ca_secret;
    run->user_prefix = user_prefix;
    run->source_prefix = json_get_text(wanted, "copyFrom");
    run->variables = json_object_get(wanted, "variables");
    if (!json_is_object(wanted) || user_prefix == NULL || (run->source_prefix == NULL && run->ca_secret[0] == '\0'))
        is_done = usher_error_set(err, "--user-certificates must be a JSON object. It needs `userPrefix` in --publish, "
                                       "and either `copyFrom` or --ca-secret");
    else
        is_done = ensure_users(run, users, err);
    json_decref(wanted);
    json_decref(users);
    OPENSSL_cleanse(run, sizeof *run);
    free(run);
    return is_done;
}
