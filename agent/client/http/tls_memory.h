/* Certificate rotation. Changed files require new connections. etcd loads its CA only at startup and keeps trusting the
 * previous certificates, so the last working ones are kept, in memory only, as a fallback. */
#pragma once

#include <curl/curl.h>

#include "host_set.h"
#include "usher/client/http/http_client.h"

enum { TLS_SETS_MAX = 4 };

struct tls_copy {
    struct bounded_text ca, cert, key;
    bool had_blank_lines; /* which the copy lacks, and which may keep OpenSSL from reading the files */
    bool has_worked;
};

struct tls_set {
    struct http_tls files;
    uint64_t stamp; /* fingerprint of the files that the pooled connections use */
    struct tls_copy now, previous;
    /* since when the files are unusable, as in mid-rotation or with a mismatched key; 0 = usable */
    int64_t unusable_since_ms;
};

struct tls_memory {
    size_t set_count;
    struct tls_set sets[TLS_SETS_MAX];
    struct host_set hosts; /* servers that trust only the previous certificates */
};

/* Returns the request's TLS set, or NULL for plain HTTP, without TLS files, or if there are too many sets. */
struct tls_set *tls_memory_set(struct tls_memory *memory, const struct http_request *request);
/* Returns true if any files have changed. A set that has worked then becomes the previous set. */
bool tls_memory_renew(struct tls_memory *memory);
bool tls_memory_prefers_previous(const struct tls_memory *memory, const struct tls_set *set, const char *url);
/* Marks the current files as unusable, so that a fallback to the previous ones is not attributed to the server. */
void tls_memory_mark_unusable(struct tls_set *set);
/* Returns true if the files have been unusable for longer than a rotation takes. */
bool tls_memory_files_are_unusable(const struct tls_memory *memory);
/* Records a successful handshake. */
void tls_memory_record_success(struct tls_memory *memory, struct tls_set *set, const char *url, bool with_previous);
USHER_MUST_CHECK bool tls_memory_use(CURL *easy, const struct tls_set *set, bool previous);
void tls_memory_done(struct tls_memory *memory); /* cleanses the keys */
