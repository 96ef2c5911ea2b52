/* A minimal certificate authority for one etcd cluster: P-256 keys and X.509 certificates, as PEM text. */
#pragma once

#include "usher/util/error.h"

enum { PKI_PEM_BYTES = 32 * 1024, PKI_CA_DAYS = 3650, PKI_LEAF_DAYS = 365, PKI_RENEW_DAYS = 120 };

/* Holds a private key: cleanse it after use. */
struct pki_pair {
    char certificate[PKI_PEM_BYTES], key[PKI_PEM_BYTES];
};

struct pki_request {
    const char *common_name; /* NULL = none. etcd takes the common name of a client certificate as a user name */
    const char *hosts;       /* DNS names and IP addresses, separated by commas. NULL = for a client only */
};

/* Creates a self-signed CA that is valid for PKI_CA_DAYS. */
USHER_MUST_CHECK bool pki_create_ca(const char *common_name, struct pki_pair *out, struct usher_error *err);

/* Issues a certificate with a new key, valid for PKI_LEAF_DAYS. With hosts, it is for a server and a client. Fails if
 * the CA is unusable or has expired, or if a host is neither a DNS name nor an IP address. */
USHER_MUST_CHECK bool pki_issue(const struct pki_pair *ca, const struct pki_request *request, struct pki_pair *out,
                                struct usher_error *err);

/* Why `leaf` has to be issued again, as static text; NULL if it has its key, was signed by `ca`, has all hosts of the
 * request, or else its common name, and is valid for more than PKI_RENEW_DAYS. */
const char *pki_renewal_cause(const struct pki_pair *leaf, const struct pki_pair *ca,
                              const struct pki_request *request);

/* Does the key belong to the first certificate, and has that this common name? */
bool pki_is_pair_of(const struct pki_pair *pair, const char *common_name);

/* Is the first certificate of `certificate` among those of `bundle`? */
bool pki_bundle_contains(const char *bundle, const char *certificate);

/* Copies the certificates of `bundle` that are not in `removed`, and then `added`. Each of those two may be "". Fails
 * if the result is empty or too large. */
USHER_MUST_CHECK bool pki_bundle_edit(const char *bundle, const char *removed, const char *added,
                                      char out[PKI_PEM_BYTES], struct usher_error *err);

/* Why etcd could not load `bundle` or use one of its CAs, as static text about the PEM block at `out_position` (from
 * 1); NULL if no problem is known. Certificates that are also in the bundle `accepted` are not checked. */
const char *pki_bundle_problem(const char *bundle, const char *accepted, int *out_position);
