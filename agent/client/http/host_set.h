/* What the HTTP client remembers about servers, keyed by a hash of scheme, host and port. */
#pragma once

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "usher/util/certificate.h"

enum { HOSTS_MAX = 64 };

struct host_set {
    size_t count;
    uint64_t hosts[HOSTS_MAX];
};

bool host_set_has(const struct host_set *set, const char *url);
/* A full set forgets an old host, because the addresses of deleted pods are never dropped. */
void host_set_add(struct host_set *set, const char *url);
void host_set_drop(struct host_set *set, const char *url);

/* Recorded during the handshake, because OpenSSL reports an expired certificate without its dates. */
struct server_certificate {
    uint64_t host; /* host_fingerprint() */
    struct certificate_times times;
    char problem[CERTIFICATE_DATES_BYTES]; /* set if a certificate in the chain is expired or not yet valid */
};

/* The certificate from the last handshake with each host; when full, the oldest is replaced. It must outlive all
 * connections, because a server may renegotiate at any time. */
struct server_certificates {
    size_t count, next;
    struct server_certificate of[HOSTS_MAX];
};

/* Call from libcurl's SSL context hook, before the handshake. It does not change OpenSSL's verification result. */
void server_certificate_watch(struct server_certificates *seen, SSL_CTX *context, const char *url);
/* Returns NULL if this server has not presented a certificate. */
const struct server_certificate *server_certificate_of(const struct server_certificates *seen, const char *url);
/* Discards what is known about this host's certificate. */
void server_certificate_forget(struct server_certificates *seen, const char *url);
