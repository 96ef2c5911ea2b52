#include "host_set.h"

#include <string.h>

#include "usher/cluster/fnv1a.h"
#include "usher/net/url.h"

static uint64_t host_fingerprint(const char *url)
{
    const char *end = url_split(url).path;

    return fnv1a(FNV1A_INITIAL, url, (size_t)(end - url));
}

static size_t find(const struct host_set *set, uint64_t host)
{
    size_t at = 0;

    while (at < set->count && set->hosts[at] != host)
        at++;
    return at;
}

bool host_set_has(const struct host_set *set, const char *url) { return find(set, host_fingerprint(url)) < set->count; }

void host_set_add(struct host_set *set, const char *url)
{
    uint64_t host = host_fingerprint(url);

    if (find(set, host) < set->count)
        return;
    if (set->count == HOSTS_MAX)
        memmove(set->hosts, set->hosts + 1, --set->count * sizeof set->hosts[0]);
    set->hosts[set->count++] = host;
}

void host_set_drop(struct host_set *set, const char *url)
{
    size_t at = find(set, host_fingerprint(url));

    if (at < set->count)
        set->hosts[at] = set->hosts[--set->count];
}

static struct server_certificate *entry_for(struct server_certificates *seen, uint64_t host)
{
    for (size_t i = 0; i < seen->count; i++)
        if (seen->of[i].host == host)
            return &seen->of[i];
    if (seen->count < HOSTS_MAX)
        return &seen->of[seen->count++];
    return &seen->of[seen->next++ % HOSTS_MAX];
}

static int verify(X509_STORE_CTX *store, void *self)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    const SSL_CTX *context = ssl != NULL ? SSL_get_SSL_CTX(ssl) : NULL;
    uint64_t host = context != NULL ? (uintptr_t)SSL_CTX_get_app_data(context) : 0;
    struct server_certificate *out = entry_for(self, host);
    int is_good = certificate_verify(store), error = X509_STORE_CTX_get_error(store);

    *out = (struct server_certificate){.host = host};
    out->times = certificate_chain_times(store);
    if (error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID) {
        struct certificate_times times = {0};
        const char *whose =
            X509_STORE_CTX_get_error_depth(store) > 0 ? "the server's CA certificate" : "the server's certificate";
        if (certificate_times_read(X509_STORE_CTX_get_current_cert(store), &times))
            (void)certificate_is_valid_now(&times, whose, out->problem);
    }
    return is_good;
}

void server_certificate_watch(struct server_certificates *seen, SSL_CTX *context, const char *url)
{
    SSL_CTX_set_app_data(context, (void *)(uintptr_t)host_fingerprint(url));
    SSL_CTX_set_cert_verify_callback(context, verify, seen);
}

const struct server_certificate *server_certificate_of(const struct server_certificates *seen, const char *url)
{
    uint64_t host = (uintptr_t)host_fingerprint(url);

    for (size_t i = 0; i < seen->count; i++)
        if (seen->of[i].host == host)
            return &seen->of[i];
    return NULL;
}

void server_certificate_forget(struct server_certificates *seen, const char *url)
{
    uint64_t host = (uintptr_t)host_fingerprint(url);

    *entry_for(seen, host) = (struct server_certificate){.host = host};
}
