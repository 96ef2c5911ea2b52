#include "transfer.h"

#include <openssl/crypto.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/net/url.h"

enum { GRPC_MARGIN_MS = 50 };
/* libcurl 7.88 reads 32 KB at a time, and delays data that does not fit its receive buffer until the next event. */
enum { GRPC_BUFFER_BYTES = 64 * 1024 };
/* A restarted pod has a new address, and by default libcurl caches the old one for a minute. */
enum { DNS_CACHE_S = 1 };
enum { REUSE_MAX_AGE_S = 2 };
enum { HEADER_BYTES = 8 * 1024 + 64 };          /* a service account token has 1 to 2 KiB */
enum { GRPC_REQUEST_BYTES = 16 * 1024 * 1024 }; /* etcd's default request limit is 1.5 MB */
enum { LONG_CALL_MS = 30 * 1000, KEEPALIVE_S = 15 };

static bool copy(const char **text)
{
    const char *own = *text == NULL ? NULL : strdup(*text);
    bool is_done = own != NULL || *text == NULL;

    *text = own;
    return is_done;
}

static void cleanse_and_free(const char *text)
{
    char *own = (char *)text;

    if (own != NULL)
        OPENSSL_cleanse(own, strlen(own));
    free(own);
}

struct transfer *transfer_new(struct http_batch *batch, const struct http_request *request)
{
    struct transfer *transfer = calloc(1, sizeof *transfer);
    bool is_copied;

    if (transfer == NULL)
        return NULL;
    transfer->batch = batch;
    transfer->request = *request;
    is_copied = copy(&transfer->request.url);
    is_copied &= copy(&transfer->request.body);
    is_copied &= copy(&transfer->request.authorization);
    bounded_text_init(&transfer->reply, request->max_body_bytes);
    bounded_text_init(&transfer->grpc_body, GRPC_REQUEST_BYTES);
    grpc_reader_init(&transfer->grpc, request->grpc, request->max_body_bytes);
    transfer->began_ms = monotonic_ms();
    transfer->easy = curl_easy_init();
    if (is_copied && transfer->easy != NULL)
        return transfer;
    transfer_free(transfer);
    return NULL;
}

void transfer_free(struct transfer *transfer)
{
    if (transfer == NULL)
        return;
    curl_easy_cleanup(transfer->easy);
    curl_slist_free_all(transfer->headers);
    curl_slist_free_all(transfer->connect_to);
    bounded_text_done(&transfer->reply);
    bounded_text_done(&transfer->refusal_text);
    if (transfer->grpc_body.data != NULL)
        OPENSSL_cleanse(transfer->grpc_body.data, transfer->grpc_body.length_bytes);
    bounded_text_done(&transfer->grpc_body);
    grpc_reader_done(&transfer->grpc);
    cleanse_and_free(transfer->request.url);
    cleanse_and_free(transfer->request.body);
    cleanse_and_free(transfer->request.authorization);
    free(transfer);
}

static bool is_set(const char *text) { return text != NULL && text[0] != '\0'; }

static bool add_header(struct transfer *transfer, const char *line)
{
    struct curl_slist *longer = curl_slist_append(transfer->headers, line);

    if (longer != NULL)
        transfer->headers = longer;
    return longer != NULL;
}

/* Puts the name to verify in the URL, and directs the connection to the real host. */
static bool use_server_name(struct transfer *transfer, const char *url, const char *server_name)
{
    struct url_parts parts = url_split(url);
    char rewritten[HTTP_URL_BYTES], target[HTTP_URL_BYTES];

    if (parts.port < 0)
        return false;
    snprintf(rewritten, sizeof rewritten, "https://%s:%d%s", server_name, parts.port, parts.path);
    snprintf(target, sizeof target, "::%.*s", (int)parts.authority.length, parts.authority.start);
    transfer->connect_to = curl_slist_append(NULL, target);
    return transfer->connect_to != NULL &&
           curl_easy_setopt(transfer->easy, CURLOPT_CONNECT_TO, transfer->connect_to) == CURLE_OK &&
           curl_easy_setopt(transfer->easy, CURLOPT_URL, rewritten) == CURLE_OK;
}

static bool expect_host(SSL_CTX *context, const char *url)
{
    X509_VERIFY_PARAM *expected = SSL_CTX_get0_param(context);
    struct url_parts parts = url_split(url);
    char host[URL_BYTES];

    if (parts.host.length > 1 && parts.host.start[parts.host.length - 1] == '.')
        parts.host.length--;
    if (!url_span_copy(parts.host, host, sizeof host))
        return false;
    X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    return X509_VERIFY_PARAM_set1_ip_asc(expected, host) == 1 || X509_VERIFY_PARAM_set1_host(expected, host, 0) == 1;
}

/* Called once the TCP connection is established. libcurl 8.x gives no other sign of that while a handshake hangs. */
static CURLcode on_ssl_context(CURL *easy, void *context, void *self)
{
    struct transfer *transfer = self;

    (void)easy;
    transfer->began_tls = true;
    server_certificate_watch(transfer->certificates, context, transfer->request.url);
    if (transfer->verifies_host_first && !expect_host(context, transfer->request.url))
        return CURLE_SSL_CONNECT_ERROR;
    return CURLE_OK;
}

static bool set_tls(struct transfer *transfer, const char *url, const struct http_tls *tls)
{
    CURL *easy = transfer->easy;

    if (!url_is_https(url))
        return true;
    if (curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_ssl_context) != CURLE_OK ||
        curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, transfer) != CURLE_OK)
        return false;
    if (tls == NULL)
        return true;
    transfer->verifies_host_first = tls->verifies_host_first;
    if (!tls_memory_use(easy, transfer->tls != NULL ? transfer->tls : &(struct tls_set){.files = *tls},
                        transfer->uses_previous))
        return false;
    if (curl_easy_setopt(easy, CURLOPT_SSLVERSION,
                         (long)CURL_SSLVERSION_TLSv1_2 |
                             (tls->limits_to_tls12 ? (long)CURL_SSLVERSION_MAX_TLSv1_2 : 0L)) != CURLE_OK)
        return false;
    return !is_set(tls->server_name) || use_server_name(transfer, url, tls->server_name);
}

/* A call may be silent for minutes. Keepalives stop middleboxes from dropping it, and detect a dead machine. */
static bool keep_alive(CURL *easy, int64_t left_ms)
{
    return left_ms < LONG_CALL_MS || (curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L) == CURLE_OK &&
                                      curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, (long)KEEPALIVE_S) == CURLE_OK &&
                                      curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, (long)KEEPALIVE_S) == CURLE_OK);
}

/* Makes etcd cancel the call shortly before the client gives up, so that a late change is less likely. */
static bool set_timeout(struct transfer *transfer, int64_t left_ms)
{
    char value[GRPC_TIMEOUT_BYTES], header[64];

    grpc_write_timeout(left_ms > 2 * GRPC_MARGIN_MS ? left_ms - GRPC_MARGIN_MS : left_ms, value);
    snprintf(header, sizeof header, "Grpc-Timeout: %s", value);
    return add_header(transfer, header);
}

/* Offers only gzip, because some other decoders need megabytes of memory. */
static bool accept_gzip(CURL *easy)
{
    return (curl_version_info(CURLVERSION_NOW)->features & CURL_VERSION_LIBZ) == 0 ||
           curl_easy_setopt(easy, CURLOPT_ACCEPT_ENCODING, "gzip") == CURLE_OK;
}

static size_t read_body(char *to, size_t size, size_t count, void *self)
{
    struct transfer *transfer = self;
    const char *rest = transfer->request.body + transfer->sent_bytes;
    size_t bytes = strnlen(rest, size * count);

    memcpy(to, rest, bytes);
    transfer->sent_bytes += bytes;
    return bytes;
}

/* libcurl cannot resend a body that comes from a read callback, so the call fails if a reused connection dies. */
static bool set_body(struct transfer *transfer)
{
    CURL *easy = transfer->easy;

    if (!transfer->request.reuses_connection)
        return curl_easy_setopt(easy, CURLOPT_POSTFIELDS, transfer->request.body) == CURLE_OK;
    return curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)strlen(transfer->request.body)) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_READFUNCTION, read_body) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_READDATA, transfer) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, (long)REUSE_MAX_AGE_S) == CURLE_OK;
}

static bool set_http1(struct transfer *transfer, int64_t left_ms)
{
    const struct http_request *request = &transfer->request;
    CURL *easy = transfer->easy;

    return curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) == CURLE_OK &&
           (!request->accepts_gzip || accept_gzip(easy)) &&
           (request->body == NULL ||
            (add_header(transfer, "Content-Type: application/json") && add_header(transfer, "Expect:") &&
             set_timeout(transfer, left_ms) && curl_easy_setopt(easy, CURLOPT_POST, 1L) == CURLE_OK &&
             set_body(transfer) &&
             (request->method == NULL || curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK)));
}

/* One connection per call: libcurl 7.88 fails the second call on an HTTP/2 connection, and sends HTTP/2 over reused
 * HTTP/1.1 ones. Also, a timeout ends only its stream, so later calls would use a connection to a dead machine. */
static bool set_grpc(struct transfer *transfer, int64_t left_ms)
{
    const struct http_request *request = &transfer->request;
    CURL *easy = transfer->easy;
    long version = url_is_https(request->url) ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE;

    bounded_text_reset(&transfer->grpc_body);
    return grpc_write(request->grpc, request->body, &transfer->grpc_body) &&
           curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, version) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, (long)GRPC_BUFFER_BYTES) == CURLE_OK &&
           add_header(transfer, "Content-Type: application/grpc") && add_header(transfer, "TE: trailers") &&
           add_header(transfer, "Expect:") && set_timeout(transfer, left_ms) &&
           curl_easy_setopt(easy, CURLOPT_POST, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)transfer->grpc_body.length_bytes) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_POSTFIELDS, transfer->grpc_body.data) == CURLE_OK;
}

static bool set_authorization(struct transfer *transfer)
{
    const char *name = transfer->speaks_grpc ? transfer->request.grpc->token : "Authorization";
    char header[HEADER_BYTES];
    int length;
    bool is_done;

    length = snprintf(header, sizeof header, "%s: %s", name, transfer->request.authorization);
    is_done = length > 0 && (size_t)length < sizeof header && add_header(transfer, header);
    OPENSSL_cleanse(header, sizeof header);
    return is_done;
}

static bool set_url(struct transfer *transfer)
{
    const struct http_request *request = &transfer->request;
    struct url_parts parts = url_split(request->url);
    char url[HTTP_URL_BYTES];
    int length = snprintf(url, sizeof url, "%s", request->url);

    if (transfer->speaks_grpc && parts.scheme.length > 0)
        length =
            snprintf(url, sizeof url, "%.*s%s", (int)(parts.path - request->url), request->url, request->grpc->path);
    return length > 0 && (size_t)length < sizeof url &&
           curl_easy_setopt(transfer->easy, CURLOPT_URL, url) == CURLE_OK && set_tls(transfer, url, request->tls);
}

/* Clears the options of an earlier attempt. */
static void reset_transfer(struct transfer *transfer)
{
    curl_easy_reset(transfer->easy);
    curl_slist_free_all(transfer->headers);
    curl_slist_free_all(transfer->connect_to);
    transfer->headers = transfer->connect_to = NULL;
    transfer->problem[0] = '\0';
    transfer->sent_bytes = 0;
    transfer->rejection = HTTP_REJECTION_UNKNOWN;
    bounded_text_reset(&transfer->reply);
}

bool transfer_set(struct transfer *transfer, int64_t left_ms)
{
    CURL *easy = transfer->easy;
    bool is_done;

    reset_transfer(transfer);
    is_done =
        set_url(transfer) && curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
        /* abandon a hanging resolver at the deadline */
        curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, (long)DNS_CACHE_S) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT,
                         transfer->request.needs_handshake ||
                                 (transfer->request.is_write && !transfer->request.reuses_connection)
                             ? 1L
                             : 0L) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, transfer->request.needs_handshake ? 0L : 1L) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, transfer->problem) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, transfer_on_body) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_WRITEDATA, transfer) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer) == CURLE_OK && keep_alive(easy, left_ms) &&
        curl_easy_setopt(easy, CURLOPT_USERAGENT, "etcd-usher") == CURLE_OK;
    return is_done && (transfer->speaks_grpc ? set_grpc(transfer, left_ms) : set_http1(transfer, left_ms)) &&
           (!is_set(transfer->request.authorization) || set_authorization(transfer)) &&
           (transfer->headers == NULL || curl_easy_setopt(easy, CURLOPT_HTTPHEADER, transfer->headers) == CURLE_OK);
}
