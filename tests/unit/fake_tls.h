/* An HTTPS server for tests, built on fake_server.h. It generates its own certificates, and answers each request with
 * the next entry of `replies`. The last entry is repeated. */
#pragma once

#include <openssl/ssl.h>

#include "fake_server.h"

enum { FAKE_TLS_KEPT = 8 };

struct fake_tls_reply {
    int status;                /* 0 = no response until the peer closes */
    const char *body, *header; /* header: extra lines with their CRLF; NULL = none */
    size_t claims, repeats;    /* a false Content-Length, or 0; extra copies of the body */
    void (*first)(void *self); /* called before the response is sent */
};

struct fake_tls {
    struct fake_server server;
    SSL_CTX *context;
    const struct fake_tls_reply *replies;
    size_t reply_count;
    void *self;                                       /* the argument of `first` */
    char requests[FAKE_TLS_KEPT][FAKE_REQUEST_BYTES]; /* the first requests, in full */
};

/* Starts the server with a certificate for `address` from a new CA, whose certificate is written to `ca_file`. */
void fake_tls_start(struct fake_tls *tls, const char *ca_file, const char *address,
                    const struct fake_tls_reply *replies, size_t count);
/* Writes a client certificate and its private key. */
void fake_tls_write_client(const char *certificate_file, const char *key_file);
void fake_tls_stop(struct fake_tls *tls);
unsigned fake_tls_port(const struct fake_tls *tls);
