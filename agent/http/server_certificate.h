/* Records the validity periods of server certificates, because OpenSSL reports an expired certificate without its
 * dates. Internal to the HTTP client. */
#pragma once

#include <openssl/ssl.h>

#include "host_set.h"
#include "usher/util/certificate.h"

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
