/* Until when the certificates of servers hold, for the HTTP client alone: OpenSSL says that one is out of date, and not
 * since when. */
#ifndef USHER_HTTP_SERVER_CERTIFICATE_H
#define USHER_HTTP_SERVER_CERTIFICATE_H

#include <openssl/ssl.h>

#include "host_set.h"
#include "usher/util/certificate.h"

struct server_certificate {
    uint64_t host; /* host_fingerprint() */
    struct certificate_times times;
    char problem[CERTIFICATE_DATES_BYTES]; /* a certificate of its chain holds no more, or not yet; "" = all do */
};

/* By host, of the last handshake with each; the oldest gives way. Lives longer than any connection: a server may ask
 * for a new handshake at any time. */
struct server_certificates {
    size_t count, next;
    struct server_certificate of[HOSTS_MAX];
};

/* For libcurl's hook, before a handshake with this URL. The verdict is OpenSSL's own. */
void server_certificate_watch(struct server_certificates *seen, SSL_CTX *context, const char *url);
/* NULL: there was no handshake in which it showed one. */
const struct server_certificate *server_certificate_of(const struct server_certificates *seen, const char *url);

#endif
