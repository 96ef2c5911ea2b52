#include "usher/util/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

#include "usher/util/pem.h"
#include "usher/util/text_file.h"
#include "usher/util/utc_time.h"

enum { CERTIFICATES_BYTES = 512 * 1024 };

X509 *certificate_parse(const char *pem, size_t pem_bytes)
{
    BIO *in = pem_open(pem, pem_bytes);
    X509 *certificate = in != NULL ? PEM_read_bio_X509(in, NULL, NULL, NULL) : NULL;

    BIO_free(in);
    return certificate;
}

static bool read_time(const ASN1_TIME *time, int64_t *out_s)
{
    struct tm when = {0};

    if (time == NULL || ASN1_TIME_to_tm(time, &when) != 1)
        return false;
    *out_s = (int64_t)timegm(&when);
    return true;
}

bool certificate_times_read(const X509 *certificate, struct certificate_times *out)
{
    struct certificate_times times = {0};
    bool is_read = certificate != NULL && read_time(X509_get0_notBefore(certificate), &times.from_s) &&
                   read_time(X509_get0_notAfter(certificate), &times.until_s);

    if (is_read)
        *out = times;
    return is_read;
}

static bool has_namesake(const X509 *ca, const STACK_OF(X509) * trusted)
{
    for (int i = 0; i < sk_X509_num(trusted); i++)
        if (sk_X509_value(trusted, i) != ca && X509_subject_name_cmp(sk_X509_value(trusted, i), ca) == 0)
            return true;
    return false;
}

/* True if a presented certificate names the CA's subject as its issuer, but the CA has signed none of them. */
static bool is_wrong_issuer(const X509 *ca, const STACK_OF(X509) * presented, const STACK_OF(X509) * trusted)
{
    bool is_named = false;

    for (int i = 0; i < sk_X509_num(presented); i++) {
        X509 *link = sk_X509_value(presented, i);
        if (X509_NAME_cmp(X509_get_issuer_name(link), X509_get_subject_name(ca)) != 0)
            continue;
        if (!has_namesake(ca, trusted) || X509_verify(link, X509_get0_pubkey(ca)) == 1)
            return false;
        is_named = true;
    }
    return is_named;
}

int certificate_verify(X509_STORE_CTX *context)
{
    STACK_OF(X509) *trusted = X509_STORE_get1_all_certs(X509_STORE_CTX_get0_store(context));
    STACK_OF(X509) *candidates = trusted != NULL ? sk_X509_dup(trusted) : NULL;
    int result;

    (void)ERR_set_mark(); /* libcurl would report a mismatched signature as its own error */
    for (int i = sk_X509_num(candidates) - 1; i >= 0; i--)
        if (is_wrong_issuer(sk_X509_value(candidates, i), X509_STORE_CTX_get0_untrusted(context), trusted))
            (void)sk_X509_delete(candidates, i);
    (void)ERR_pop_to_mark();
    if (candidates != NULL && sk_X509_num(candidates) < sk_X509_num(trusted))
        X509_STORE_CTX_set0_trusted_stack(context, candidates);
    result = X509_verify_cert(context);
    sk_X509_free(candidates);
    sk_X509_pop_free(trusted, X509_free);
    return result;
}

/* A wrong date, purpose or name is another fault, and OpenSSL and Go do not agree on all of those. */
static bool lacks_trusted_issuer(int error)
{
    return error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT || error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
           error == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE || error == X509_V_ERR_CERT_SIGNATURE_FAILURE ||
           error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT || error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN;
}

struct certificate_times certificate_chain_times(const X509_STORE_CTX *verified)
{
    const STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(verified);
    struct certificate_times first = {0}, times;

    for (int i = 0; i < sk_X509_num(chain); i++)
        if (certificate_times_read(sk_X509_value(chain, i), &times) &&
            (first.until_s == 0 || times.until_s < first.until_s)) {
            first = times;
            first.is_of_issuer = i > 0;
        }
    first.is_untrusted = lacks_trusted_issuer(X509_STORE_CTX_get_error(verified));
    return first;
}

/* Returns all certificates of a PEM file, or NULL. Free them with sk_X509_pop_free(). */
static STACK_OF(X509) * read_all(const char *path)
{
    struct bounded_text text USHER_CLEANUP(bounded_text_done) = {.max_bytes = CERTIFICATES_BYTES};
    bool is_read = path[0] != '\0' && text_file_read(path, CERTIFICATES_BYTES, &text, NULL) == TEXT_FILE_READ;
    BIO *in = is_read ? pem_open(bounded_text_c(&text), text.length_bytes) : NULL;
    STACK_OF(X509) *all = in != NULL ? sk_X509_new_null() : NULL;
    X509 *next;

    while (all != NULL && (next = PEM_read_bio_X509(in, NULL, NULL, NULL)) != NULL)
        if (sk_X509_push(all, next) <= 0)
            X509_free(next);
    BIO_free(in);
    if (is_read) /* the file may have the key too */
        OPENSSL_cleanse(text.data, text.length_bytes);
    return all;
}

struct certificate_times certificate_read_chain(const char *path, const char *ca_path)
{
    STACK_OF(X509) *presented = read_all(path), *trusted = sk_X509_num(presented) > 0 ? read_all(ca_path) : NULL;
    X509_STORE *store = sk_X509_num(presented) > 0 ? X509_STORE_new() : NULL;
    X509_STORE_CTX *context = store != NULL ? X509_STORE_CTX_new() : NULL;
    struct certificate_times times = {0};

    for (int i = 0; store != NULL && i < sk_X509_num(trusted); i++)
        (void)X509_STORE_add_cert(store, sk_X509_value(trusted, i));
    if (context != NULL && X509_STORE_CTX_init(context, store, sk_X509_value(presented, 0), presented) == 1) {
        (void)certificate_verify(context); /* even a failure leaves the chain as far as it could be built */
        times = certificate_chain_times(context);
    }
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    sk_X509_pop_free(presented, X509_free);
    sk_X509_pop_free(trusted, X509_free);
    if (path[0] != '\0')
        ERR_clear_error(); /* the end of a file is queued as an error, which libcurl would report as its own */
    return times;
}

bool certificate_is_valid_now(const struct certificate_times *times, const char *subject,
                              char out[CERTIFICATE_DATES_BYTES])
{
    int64_t now_s = (int64_t)time(NULL);
    bool has_begun = times->from_s <= now_s;
    char date[UTC_TIME_BYTES], now[UTC_TIME_BYTES];

    if (has_begun && now_s < times->until_s)
        return true;
    utc_time_text(has_begun ? times->until_s : times->from_s, UTC_MINUTES, date);
    utc_time_text(now_s, UTC_MINUTES, now);
    snprintf(out, CERTIFICATE_DATES_BYTES, "%.90s %s %s (it is now %s)", subject,
             has_begun ? "expired on" : "is not valid before", date, now);
    return false;
}

/* Like Go, and therefore etcd: only subject alternative names count, never the common name. */
static enum tri matches_host(X509 *certificate, const char *host)
{
    int as_address = X509_check_ip_asc(certificate, host, 0);

    if (as_address == -2) /* not an IP address */
        return X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1 ? TRI_YES : TRI_NO;
    return as_address == 1 ? TRI_YES : TRI_NO;
}

/* Go requires the serverAuth usage. A certificate without extended key usages is valid for all purposes. */
static enum tri allows_server_auth(X509 *certificate)
{
    return (X509_get_extended_key_usage(certificate) & (XKU_SSL_SERVER | XKU_ANYEKU)) != 0 ? TRI_YES : TRI_NO;
}

static void inspect(X509 *certificate, const char *host, struct certificate_facts *out)
{
    struct certificate_times times;
    int64_t now_s = (int64_t)time(NULL);

    if (!certificate_times_read(certificate, &times)) {
        snprintf(out->problem, sizeof out->problem, "invalid validity dates");
        return;
    }
    out->state = CERTIFICATE_READ;
    out->times = times;
    out->left_s = times.from_s > now_s ? 0 : times.until_s - now_s;
    out->serves = allows_server_auth(certificate);
    if (host[0] != '\0')
        out->holds_host = matches_host(certificate, host);
}

void certificate_read(const char *path, const char *host, struct certificate_facts *out)
{
    struct bounded_text text = {.max_bytes = CERTIFICATES_BYTES};
    struct usher_error err = {.text = "no such file"};
    X509 *certificate = NULL;

    *out = (struct certificate_facts){.state = CERTIFICATE_UNREADABLE};
    if (text_file_read(path, CERTIFICATES_BYTES, &text, &err) != TEXT_FILE_READ)
        snprintf(out->problem, sizeof out->problem, "%.200s", err.text);
    else if ((certificate = certificate_parse(bounded_text_c(&text), text.length_bytes)) == NULL)
        snprintf(out->problem, sizeof out->problem, "no PEM certificate found");
    else
        inspect(certificate, host, out);
    X509_free(certificate);
    bounded_text_done(&text);
}
