#include "rotation_steps.h"

#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "pki.h"
#include "random_text.h"

#define NEXT_CERTIFICATE "next.crt"
#define NEXT_KEY "next.key"
#define PREVIOUS_CERTIFICATE "previous.crt"
#define PREVIOUS_PASSWORD "password.previous"

struct buffers {
    struct pki_pair ca;
    char bundle[PKI_PEM_BYTES], changed_bundle[PKI_PEM_BYTES];
    char password[RANDOM_TEXT_BYTES];
};

enum rotation_step rotation_step_in(const struct kube_data *secret)
{
    if (kube_data_has(secret, NEXT_CERTIFICATE))
        return ROTATION_CA_TRUST;
    if (kube_data_has(secret, PREVIOUS_CERTIFICATE))
        return ROTATION_CA_SIGN;
    return kube_data_has(secret, PREVIOUS_PASSWORD) ? ROTATION_PASSWORD : ROTATION_NONE;
}

/* The name differs from the old CA's, because some clients select a CA by its name alone. */
static bool trust_new_ca(struct kube_data *secret, struct buffers *buffers, struct usher_error *err)
{
    char name[NAME_BYTES];

    snprintf(name, sizeof name, "etcd CA %lld", (long long)time(NULL));
    kube_data_get(secret, kube_data_has(secret, "ca.crt") ? "ca.crt" : "tls.crt", buffers->bundle, PKI_PEM_BYTES);
    return pki_create_ca(name, &buffers->ca, err) &&
           pki_bundle_edit(buffers->bundle, "", buffers->ca.certificate, buffers->changed_bundle, err) &&
           kube_data_put(secret, "ca.crt", buffers->changed_bundle, err) &&
           kube_data_put(secret, NEXT_CERTIFICATE, buffers->ca.certificate, err) &&
           kube_data_put(secret, NEXT_KEY, buffers->ca.key, err);
}

static bool sign_with_new_ca(struct kube_data *secret, struct buffers *buffers, struct usher_error *err)
{
    kube_data_get(secret, "ca.crt", buffers->bundle, PKI_PEM_BYTES);
    kube_data_get(secret, NEXT_CERTIFICATE, buffers->ca.certificate, PKI_PEM_BYTES);
    if (!pki_bundle_contains(buffers->bundle, buffers->ca.certificate)) {
        usher_error_set(err, "ca.crt of the Secret %s no longer has the new CA. Nothing was changed", secret->name);
        return usher_error_next(err,
                                "remove " NEXT_CERTIFICATE " and " NEXT_KEY " there, and start the rotation again");
    }
    return kube_data_rename(secret, "tls.crt", PREVIOUS_CERTIFICATE, err) &&
           kube_data_rename(secret, NEXT_CERTIFICATE, "tls.crt", err) &&
           kube_data_rename(secret, NEXT_KEY, "tls.key", err);
}

static bool distrust_old_ca(struct kube_data *secret, struct buffers *buffers, struct usher_error *err)
{
    kube_data_get(secret, "ca.crt", buffers->bundle, PKI_PEM_BYTES);
    kube_data_get(secret, PREVIOUS_CERTIFICATE, buffers->ca.certificate, PKI_PEM_BYTES);
    kube_data_remove(secret, PREVIOUS_CERTIFICATE);
    return pki_bundle_edit(buffers->bundle, buffers->ca.certificate, "", buffers->changed_bundle, err) &&
           kube_data_put(secret, "ca.crt", buffers->changed_bundle, err);
}

static bool add_new_password(struct kube_data *secret, struct buffers *buffers, struct usher_error *err)
{
    return random_text(RANDOM_PASSWORD_BYTES, buffers->password, err) &&
           kube_data_rename(secret, "password", PREVIOUS_PASSWORD, err) &&
           kube_data_put(secret, "password", buffers->password, err);
}

static bool apply(struct kube_data *secret, enum rotation_step step, struct buffers *buffers, struct usher_error *err)
{
    switch (step) {
    case ROTATION_CA_TRUST: return trust_new_ca(secret, buffers, err);
    case ROTATION_CA_SIGN: return sign_with_new_ca(secret, buffers, err);
    case ROTATION_CA_FINISH: return distrust_old_ca(secret, buffers, err);
    case ROTATION_PASSWORD: return add_new_password(secret, buffers, err);
    case ROTATION_NONE: break;
    }
    return true;
}

bool rotation_step_apply(struct kube_data *secret, enum rotation_step step, struct usher_error *err)
{
    struct buffers *buffers = calloc(1, sizeof *buffers);
    bool is_done;

    if (buffers == NULL)
        return usher_error_set(err, "out of memory");
    is_done = apply(secret, step, buffers, err);
    OPENSSL_cleanse(buffers, sizeof *buffers);
    free(buffers);
    return is_done;
}
