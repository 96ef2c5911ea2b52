#include "kube_data.h"

#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "pki.h"
#include "random_text.h"
#include "secrets/rules/secret_decision.h"
#include "usher/util/log.h"

enum { SERVER = 0, PEER, LEAVES };

/* A Secret with one random value, in hexadecimal. */
static const struct random_kind {
    const char *key, *noun;
    size_t bytes;
} password_kind = {"password", "password", RANDOM_PASSWORD_BYTES},
  jwt_kind = {"jwt.key", "JWT key", RANDOM_JWT_KEY_BYTES};

struct run {
    struct kube_client *client;
    const struct secrets_settings *settings;
    struct kube_data inventory, password, jwt, ca, leaves[LEAVES];
    struct pki_pair signer, leaf;
    char bundle[PKI_PEM_BYTES], leaf_bundle[PKI_PEM_BYTES]; /* ca.crt of the CA's Secret, and of a certificate's */
    char listed[PKI_PEM_BYTES];                             /* a value of the inventory */
};

static bool refuse_deleted(const struct run *run, const struct kube_data *secret, struct usher_error *err)
{
    usher_error_set(
        err, "the Secret %s was generated earlier and is now missing; a new one would lock out the running members",
        secret->name);
    usher_error_next(
        err,
        "restore it from a backup. If that cluster is permanently gone, delete the ConfigMap %s and run this job again",
        run->inventory.name);
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool add_to_inventory(struct run *run, const struct kube_data *secret, const char *text, struct usher_error *err)
{
    kube_data_get(&run->inventory, secret->name, run->listed, sizeof run->listed);
    return strcmp(run->listed, text) == 0 || (kube_data_put(&run->inventory, secret->name, text, err) &&
                                              kube_data_write(run->client, &run->inventory, err));
}

static bool refuse_untrusted(const struct run *run, struct usher_error *err)
{
    usher_error_set(err,
                    "the Secret %s has a CA that the members do not trust yet; members would reject its certificates",
                    run->ca.name);
    usher_error_next(
        err,
        "put the previous CA back. To change the CA, first add the new one to ca.crt of that Secret, run this job, and "
        "restart the members");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool create_random(const struct run *run, const struct random_kind *kind, struct kube_data *secret,
                          struct usher_error *err)
{
    char text[RANDOM_TEXT_BYTES];
    bool is_created = random_text(kind->bytes, text, err) && kube_data_put(secret, kind->key, text, err) &&
                      kube_data_write(run->client, secret, err);

    OPENSSL_cleanse(text, sizeof text);
    if (is_created)
        log_info("created the Secret %s with a new %s", secret->name, kind->noun);
    return is_created;
}

static enum secret_action decide_random(const struct run *run, const struct random_kind *kind,
                                        const struct kube_data *secret)
{
    return secret_decide(&(struct secret_facts){.kind = SECRET_PASSWORD,
                                                .exists = secret->exists,
                                                .is_listed = kube_data_has(&run->inventory, secret->name),
                                                .is_complete = kube_data_has(secret, kind->key)});
}

static bool ensure_random(struct run *run, const struct random_kind *kind, const char *name, struct kube_data *secret,
                          struct usher_error *err)
{
    enum secret_action action;

    if (name[0] == '\0')
        return true;
    if (!kube_data_read(run->client, KUBE_SECRET, name, secret, err))
        return false;
    if (decide_random(run, kind, secret) == SECRET_CREATE && !create_random(run, kind, secret, err))
        return false;
    action = decide_random(run, kind, secret); /* a new Secret is checked as the API server stored it */
    if (action == SECRET_REFUSE_DELETED)
        return refuse_deleted(run, secret, err);
    if (action == SECRET_REFUSE_INCOMPLETE) {
        usher_error_set(err, "the Secret %s has no key `%s`", secret->name, kind->key);
        usher_error_next(err, "add that key, or use another Secret");
        return usher_error_exit(err, USHER_EXIT_REFUSED);
    }
    return add_to_inventory(run, secret, "in use", err);
}

static bool write_pair(struct run *run, struct kube_data *secret, const struct pki_pair *pair, struct usher_error *err)
{
    return kube_data_put(secret, "tls.crt", pair->certificate, err) &&
           kube_data_put(secret, "tls.key", pair->key, err) && kube_data_put(secret, "ca.crt", run->bundle, err) &&
           kube_data_write(run->client, secret, err);
}

static void read_pair(const struct kube_data *secret, struct pki_pair *out_pair, char out_bundle[PKI_PEM_BYTES])
{
    kube_data_get(secret, "tls.crt", out_pair->certificate, sizeof out_pair->certificate);
    kube_data_get(secret, "tls.key", out_pair->key, sizeof out_pair->key);
    kube_data_get(secret, "ca.crt", out_bundle, PKI_PEM_BYTES);
}

static bool refuse_ca_missing(const struct run *run, struct usher_error *err)
{
    usher_error_set(err,
                    "the Secret %s has a certificate, but the Secret %s with its CA is missing; members would reject "
                    "certificates of a new CA",
                    run->leaves[run->leaves[SERVER].exists ? SERVER : PEER].name, run->ca.name);
    usher_error_next(err, "restore that Secret, or manage the certificates yourself (chart: tls.*.existingSecret)");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool create_ca(struct run *run, struct usher_error *err)
{
    if (!pki_create_ca("etcd CA", &run->signer, err))
        return false;
    memcpy(run->bundle, run->signer.certificate, sizeof run->bundle);
    if (!write_pair(run, &run->ca, &run->signer, err))
        return false;
    log_info("created the Secret %s with a new CA", run->ca.name);
    return true;
}

/* Also loads the CA's Secret into run->signer and run->bundle. */
static enum secret_action decide_ca(struct run *run)
{
    read_pair(&run->ca, &run->signer, run->bundle);
    if (!kube_data_has(&run->ca, "ca.crt")) /* as `kubectl create secret tls` makes it */
        memcpy(run->bundle, run->signer.certificate, sizeof run->bundle);
    kube_data_get(&run->inventory, run->ca.name, run->listed, sizeof run->listed);
    return secret_decide(&(struct secret_facts){
        .kind = SECRET_CA,
        .exists = run->ca.exists,
        .is_listed = kube_data_has(&run->inventory, run->ca.name),
        .is_complete = pki_bundle_contains(run->bundle, run->signer.certificate),
        .has_certificates = run->leaves[SERVER].exists || run->leaves[PEER].exists,
        .is_signer_trusted = run->listed[0] == '\0' || pki_bundle_contains(run->listed, run->signer.certificate)});
}

/* CAs that the members already have are not checked: a refusal would only stop the renewals. */
static bool check_new_cas(const struct run *run, struct usher_error *err)
{
    int position;
    const char *problem = pki_bundle_problem(run->bundle, run->listed, &position);

    if (problem == NULL)
        return true;
    usher_error_set(err, "etcd cannot use CA certificate %d of the Secret %s: it %s. No certificate was changed",
                    position, run->ca.name, problem);
    usher_error_next(
        err,
        "remove it from that Secret, and create the CA as in docs/rotate-certificates.md, \"Rotate the CA by hand\". "
        "Certificates are not renewed until then");
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool ensure_ca(struct run *run, struct usher_error *err)
{
    enum secret_action action;

    if (!kube_data_read(run->client, KUBE_TLS_SECRET, run->settings->ca_secret, &run->ca, err))
        return false;
    if (decide_ca(run) == SECRET_CREATE && !create_ca(run, err))
        return false;
    action = decide_ca(run); /* a new Secret is checked as the API server stored it */
    if (action == SECRET_REFUSE_CA_MISSING)
        return refuse_ca_missing(run, err);
    if (action == SECRET_REFUSE_DELETED)
        return refuse_deleted(run, &run->ca, err);
    if (action == SECRET_REFUSE_INCOMPLETE) {
        usher_error_set(err, "ca.crt of the Secret %s does not contain the certificate of its tls.crt", run->ca.name);
        usher_error_next(err, "add it there");
        return usher_error_exit(err, USHER_EXIT_REFUSED);
    }
    return action == SECRET_REFUSE_UNTRUSTED ? refuse_untrusted(run, err) : check_new_cas(run, err);
}

static bool ensure_leaf(struct run *run, struct kube_data *secret, const char *common_name, struct usher_error *err)
{
    const struct pki_request request = {.common_name = common_name, .hosts = run->settings->hosts};
    enum secret_action action;
    const char *cause;

    read_pair(secret, &run->leaf, run->leaf_bundle);
    cause = secret->exists ? pki_renewal_cause(&run->leaf, &run->signer, &request) : "it did not exist";
    action = secret_decide(
        &(struct secret_facts){.kind = SECRET_CERTIFICATE,
                               .exists = secret->exists,
                               .is_signer_trusted = pki_bundle_contains(run->leaf_bundle, run->signer.certificate),
                               .needs_renewal = cause != NULL,
                               .has_current_ca = strcmp(run->leaf_bundle, run->bundle) == 0});
    if (action == SECRET_REFUSE_UNTRUSTED)
        return refuse_untrusted(run, err);
    if (action == SECRET_KEEP) {
        if (run->settings->rotate == ROTATION_NONE) /* a rotation may be about to change it */
            log_info("the Secret %s is up to date", secret->name);
        return true;
    }
    if (action != SECRET_COPY_CA && !pki_issue(&run->signer, &request, &run->leaf, err))
        return usher_error_wrap(err, "cannot issue the certificate of %s with the CA of %s", secret->name,
                                run->ca.name);
    if (!write_pair(run, secret, &run->leaf, err))
        return false;
    if (action == SECRET_COPY_CA)
        log_info("updated ca.crt of the Secret %s; etcd reads it when it restarts", secret->name);
    else
        log_info("issued the certificate of the Secret %s: %s", secret->name, cause);
    return true;
}

/* No common name: the agent may use the server's certificate as a client, and etcd would take the name as its user. */
static bool ensure_certificates(struct run *run, struct usher_error *err)
{
    const char *const names[LEAVES] = {run->settings->server_secret, run->settings->peer_secret};

    for (size_t i = 0; i < LEAVES; i++)
        if (names[i][0] != '\0' && !kube_data_read(run->client, KUBE_TLS_SECRET, names[i], &run->leaves[i], err))
            return false;
    if (!ensure_ca(run, err))
        return false;
    for (size_t i = 0; i < LEAVES; i++)
        if (names[i][0] != '\0' && !ensure_leaf(run, &run->leaves[i], i == PEER ? "etcd-peer" : NULL, err))
            return false;
    /* The inventory outlives certificates that are deleted for renewal. */
    return add_to_inventory(run, &run->ca, run->bundle, err);
}

/* Certificates come first, so that a problem with the password does not let them expire. */
bool generated_secrets_ensure(struct kube_client *client, const struct secrets_settings *settings,
                              struct usher_error *err)
{
    struct run *run = calloc(1, sizeof *run);
    bool is_done;

    if (run == NULL)
        return usher_error_set(err, "out of memory");
    run->client = client;
    run->settings = settings;
    is_done = kube_data_read(client, KUBE_CONFIG_MAP, settings->inventory, &run->inventory, err) &&
              (settings->ca_secret[0] == '\0' || ensure_certificates(run, err)) &&
              ensure_random(run, &password_kind, settings->password_secret, &run->password, err) &&
              ensure_random(run, &jwt_kind, settings->jwt_secret, &run->jwt, err);
    kube_data_done(&run->inventory);
    kube_data_done(&run->password);
    kube_data_done(&run->jwt);
    kube_data_done(&run->ca);
    for (size_t i = 0; i < LEAVES; i++)
        kube_data_done(&run->leaves[i]);
    OPENSSL_cleanse(run, sizeof *run);
    free(run);
    return is_done;
}
