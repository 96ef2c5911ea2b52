/* Which certificates the HTTP client used, for http_client.c alone. Files that are exchanged in place mean new
 * connections; and an etcd that reads its authority only when it starts goes on trusting the former ones: the last that
 * worked are kept, in memory only, and tried with it. */
#ifndef USHER_HTTP_TLS_MEMORY_H
#define USHER_HTTP_TLS_MEMORY_H

#include <curl/curl.h>

#include "host_set.h"
#include "usher/http/http_client.h"

enum { TLS_SETS_MAX = 4 };

struct tls_copy {
    struct bounded_text ca, cert, key;
    bool has_worked;
};

struct tls_set {
    struct http_tls files;
    uint64_t stamp; /* of the files that the pool's connections were made with */
    struct tls_copy now, former;
    int64_t unusable_since_ms; /* these files: somebody is about to exchange them, or the key is not the certificate's;
                                  0 = they are good */
};

struct tls_memory {
    size_t set_count;
    struct tls_set sets[TLS_SETS_MAX];
    struct host_set hosts; /* who trusts the former certificates alone */
};

/* The set of a request; NULL for plain HTTP, without files, or when there are too many. */
struct tls_set *tls_memory_set(struct tls_memory *memory, const struct http_request *request);
/* Have files changed? Then what worked until now is the former set. */
bool tls_memory_renew(struct tls_memory *memory);
bool tls_memory_prefers_former(const struct tls_memory *memory, const struct tls_set *set, const char *url);
/* Our own files could not be used: who then takes the former ones is not to blame. */
void tls_memory_blame_files(struct tls_set *set);
/* Since so long that nobody is still exchanging them. */
bool tls_memory_files_are_unusable(const struct tls_memory *memory);
/* A handshake succeeded. */
void tls_memory_learn(struct tls_memory *memory, struct tls_set *set, const char *url, bool with_former);
USHER_MUST_CHECK bool tls_memory_use(CURL *easy, const struct tls_set *set, bool former);
void tls_memory_done(struct tls_memory *memory); /* cleanses the keys */

#endif
