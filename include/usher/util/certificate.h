/* Inspects a certificate that etcd will present: its validity period, host names and key usage. */
#pragma once

#include <openssl/types.h>

#include "usher/cluster/certificate_times.h"
#include "usher/util/error.h"

enum { CERTIFICATE_DATES_BYTES = 192 };

/* Returns the first certificate of a PEM text, which the caller frees, or NULL. */
X509 *certificate_parse(const char *pem, size_t pem_bytes);
USHER_MUST_CHECK bool certificate_times_read(const X509 *certificate, struct certificate_times *out);
/* X509_verify_cert(), with Go's choice of the issuer. Among trusted CAs with one subject, OpenSSL tries only the first,
 * unless the certificate has an authority key identifier. `context` needs a store, and can verify only once. */
int certificate_verify(X509_STORE_CTX *context);
/* Returns the times of the certificate that expires first in the chain that a verification has built, whether or not it
 * succeeded. CAs that are trusted but not part of the chain do not count. */
struct certificate_times certificate_chain_times(const X509_STORE_CTX *verified);
/* The same for the certificate in a PEM file, with the intermediates that follow it and the CAs in `ca_path`. Either
 * path may be "". Zeroed if there is no certificate. */
struct certificate_times certificate_read_chain(const char *path, const char *ca_path);
/* Returns true if the certificate is valid now. Otherwise `out` says when it expired or becomes valid, and gives the
 * local time, because the clock may be wrong. */
bool certificate_is_valid_now(const struct certificate_times *times, const char *subject,
                              char out[CERTIFICATE_DATES_BYTES]);

/* Reads the first certificate of a PEM file. `host` is the name or address (IPv6 without brackets) to check it for, or
 * "" for no check. On failure the state in `out` is UNREADABLE, with a description of the problem. */
void certificate_read(const char *path, const char *host, struct certificate_facts *out);
