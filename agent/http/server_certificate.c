#include "server_certificate.h"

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
    int is_good = X509_verify_cert(store), error = X509_STORE_CTX_get_error(store);

    *out = (struct server_certificate){.host = host};
    if (!certificate_times_read(X509_STORE_CTX_get0_cert(store), &out->times))
        out->times = (struct certificate_times){0, 0};
    if (error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID) {
        struct certificate_times times = {0, 0};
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
