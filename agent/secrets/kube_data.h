/* Secrets and ConfigMaps in the agent's namespace, as keys with text values, and the generated Secrets. */
#pragma once

#include "usher/client/kube/kube_client.h"

enum kube_data_kind { KUBE_DATA_UNKNOWN = 0, KUBE_CONFIG_MAP, KUBE_SECRET, KUBE_TLS_SECRET };

struct kube_data {
    enum kube_data_kind kind;
    const char *name; /* borrowed */
    bool exists;      /* on the API server */
    json_t *object;   /* owned */
};

/* An object that the API server reports as missing is returned empty, with `exists` false. Any other failure returns
 * false. Call kube_data_done() either way. */
USHER_MUST_CHECK bool kube_data_read(struct kube_client *client, enum kube_data_kind kind, const char *name,
                                     struct kube_data *out, struct usher_error *err);
void kube_data_done(struct kube_data *data);

bool kube_data_has(const struct kube_data *data, const char *key);
/* `out` is "" if the key is missing or its value does not fit. */
void kube_data_get(const struct kube_data *data, const char *key, char *out, size_t out_bytes);
/* Changes only the local copy. False: out of memory. */
USHER_MUST_CHECK bool kube_data_put(struct kube_data *data, const char *key, const char *text, struct usher_error *err);
/* Likewise. It replaces the key `to`, and fails if `from` is missing. */
USHER_MUST_CHECK bool kube_data_rename(struct kube_data *data, const char *from, const char *to,
                                       struct usher_error *err);
void kube_data_remove(struct kube_data *data, const char *key);
/* Its resourceVersion, borrowed until the next write; "" = it does not exist. */
const char *kube_data_version(const struct kube_data *data);

/* Creates the object, or replaces the version that was read. Fails if it was created or changed meanwhile. */
USHER_MUST_CHECK bool kube_data_write(struct kube_client *client, struct kube_data *data, struct usher_error *err);

/* Sets the keys of the JSON object `keys`, leaves all others alone, and writes and logs only if that changes the
 * object. An empty value creates no key. Takes ownership of `keys`; NULL fails as out of memory. */
USHER_MUST_CHECK bool kube_data_ensure(struct kube_client *client, struct kube_data *data, json_t *keys,
                                       struct usher_error *err);

/* Creates the Secrets of a cluster (agent/secrets/rules/README.md, Generated Secrets). The CA and the password are
 * never replaced; a certificate is issued again when pki_renewal_cause() says so. Safe to interrupt, repeat and run
 * concurrently. Logs what it finds and changes. Fails with USHER_EXIT_REFUSED if going on would lock the members out of
 * their cluster. */
USHER_MUST_CHECK bool generated_secrets_ensure(struct kube_client *client, const struct secrets_settings *settings,
                                               struct usher_error *err);
