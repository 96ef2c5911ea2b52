#include "s3_call.h"

#include <inttypes.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>

#include "backup/store/store_parts.h"
#include "usher/client/http/curl_setup.h"
#include "usher/util/utc_time.h"

enum { POLL_MS = 200, CONNECT_MS = 30 * 1000, KEEPALIVE_S = 15, RESPONSE_TIMEOUT_FACTOR = 5 };

static void note_progress(struct s3_call *call)
{
    call->last_progress_ms = monotonic_ms();
    store_note_progress(call->limits);
}

/* --- encoding ----------------------------------------------------------------------------------------------------- */
void s3_encode(const char *text, const char *also_kept, struct bounded_text *out)
{
    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;
        bool is_plain = (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') || (byte >= '0' && byte <= '9') ||
                        strchr("-._~", byte) != NULL || strchr(also_kept, byte) != NULL;
        bounded_text_printf(out, is_plain ? "%c" : "%%%02X", byte);
    }
}

/* --- signing ------------------------------------------------------------------------------------------------------ */
/* AWS Signature Version 4, with an unsigned payload. libcurl can sign too, but before 8.10 it misorders two headers
 * when one name is a prefix of the other, as with x-amz-server-side-encryption and
 * x-amz-server-side-encryption-aws-kms-key-id. */
#define S3_UNSIGNED_PAYLOAD "UNSIGNED-PAYLOAD"

enum { S3_AUTHORIZATION_BYTES = 1280, NAMES_BYTES = 384, CANONICAL_BYTES = 64 * 1024 };

struct s3_header {
    const char *name;  /* in lower case */
    const char *value; /* NULL = the header is not sent */
};

struct s3_signed_request {
    const char *method, *path, *query; /* percent-encoded; the query's parameters are sorted */
    const char *time;                  /* the value of x-amz-date: 20261231T235959Z */
    const struct s3_header *headers;   /* sorted by name */
    size_t header_count;
};

static bool hash_canonical_request(const struct s3_signed_request *request, char out_names[NAMES_BYTES],
                                   char out_hash[STORE_SUM_TEXT_BYTES])
{
    unsigned char digest[SHA256_DIGEST_LENGTH] = {0};
    struct bounded_text text = {.max_bytes = CANONICAL_BYTES};
    bool is_done;

    out_names[0] = '\0';
    (void)bounded_text_printf(&text, "%s\n%s\n%s\n", request->method, request->path, request->query);
    for (size_t i = 0; i < request->header_count; i++) {
        const struct s3_header *header = &request->headers[i];
        if (header->value == NULL)
            continue;
        (void)bounded_text_printf(&text, "%s:%s\n", header->name, header->value);
        text_append(out_names, NAMES_BYTES, ";", "%s", header->name);
    }
    is_done = bounded_text_printf(&text, "\n%s\n" S3_UNSIGNED_PAYLOAD, out_names) && /* fails if any addition did */
              EVP_Digest(text.data, text.length_bytes, digest, NULL, EVP_sha256(), NULL) == 1;
    store_sum_text(digest, out_hash);
    s3_secret_text_done(&text); /* it holds the session token */
    return is_done;
}

/* Each HMAC is the key of the next. */
static bool chain_hmacs(const char *secret, const char *const texts[], size_t count, char out[STORE_SUM_TEXT_BYTES])
{
    unsigned char key[S3_KEY_BYTES + 8], digest[SHA256_DIGEST_LENGTH] = {0};
    int key_bytes = snprintf((char *)key, sizeof key, "AWS4%s", secret);
    bool is_done = true;

    for (size_t i = 0; i < count && is_done; i++) {
        is_done =
            HMAC(EVP_sha256(), key, key_bytes, (const unsigned char *)texts[i], strlen(texts[i]), digest, NULL) != NULL;
        memcpy(key, digest, sizeof digest);
        key_bytes = sizeof digest;
    }
    store_sum_text(digest, out);
    OPENSSL_cleanse(key, sizeof key);
    return is_done;
}

/* Computes the value of the Authorization header. Returns false if out of memory. */
static bool sign(const struct s3_access *access, const struct s3_signed_request *request,
                 char out[S3_AUTHORIZATION_BYTES])
{
    char names[NAMES_BYTES], hash[STORE_SUM_TEXT_BYTES], signature[STORE_SUM_TEXT_BYTES], date[9],
        scope[S3_REGION_BYTES + 32], to_sign[256];
    const char *const texts[] = {date, access->region, "s3", "aws4_request", to_sign};

    if (!hash_canonical_request(request, names, hash))
        return false;
    snprintf(date, sizeof date, "%.8s", request->time);
    snprintf(scope, sizeof scope, "%s/%s/s3/aws4_request", date, access->region);
    snprintf(to_sign, sizeof to_sign, "AWS4-HMAC-SHA256\n%.16s\n%s\n%s", request->time, scope, hash);
    if (!chain_hmacs(access->secret, texts, sizeof texts / sizeof texts[0], signature))
        return false;
    snprintf(out, S3_AUTHORIZATION_BYTES, "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s",
             access->key, scope, names, signature);
    return true;
}

/* --- libcurl callbacks -------------------------------------------------------------------------------------------- */
static size_t read_callback(char *buffer, size_t size, size_t count, void *self)
{
    struct s3_call *call = self;
    size_t bytes = size * count < call->piece_bytes ? size * count : call->piece_bytes;

    if (bytes == 0) {
        call->is_paused = true;
        return CURL_READFUNC_PAUSE;
    }
    memcpy(buffer, call->piece, bytes);
    call->piece += bytes;
    call->piece_bytes -= bytes;
    call->sent_bytes += bytes;
    note_progress(call);
    return bytes;
}

/* Returns how much of the piece an earlier attempt has delivered already. */
static size_t skip_repeated(struct s3_call *call, size_t bytes)
{
    uint64_t left_bytes = call->request.resume_offset - call->skipped_bytes;
    size_t now = left_bytes < bytes ? (size_t)left_bytes : bytes;

    call->skipped_bytes += now;
    return now;
}

static size_t take(char *piece, size_t size, size_t count, void *self)
{
    struct s3_call *call = self;
    size_t bytes = size * count, skipped;
    curl_off_t length = 0;
    long status = 0;

    note_progress(call);
    (void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &status);
    if (call->request.skips_body && status == 200)
        return 0;
    if (call->request.take == NULL || (status != 200 && status != 206)) {
        (void)bounded_text_add(&call->reply, piece, bytes); /* a long error page may be truncated */
        return bytes;
    }
    skipped = status == 200 ? skip_repeated(call, bytes) : 0;
    if (skipped == bytes)
        return bytes;
    (void)curl_easy_getinfo(call->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    call->has_local_error = !call->request.take(call->request.self, piece + skipped, bytes - skipped,
                                                length > 0 ? (uint64_t)length : 0, call->err);
    call->taken_bytes += bytes - skipped;
    return call->has_local_error ? 0 : bytes;
}

/* --- building the request ----------------------------------------------------------------------------------------- */
static bool add_header(struct s3_call *call, const char *name, const char *value)
{
    char line[S3_TOKEN_BYTES + 64];
    struct curl_slist *longer;

    snprintf(line, sizeof line, "%s: %s", name, value);
    longer = curl_slist_append(call->headers, line);
    OPENSSL_cleanse(line, sizeof line);
    if (longer != NULL)
        call->headers = longer;
    return longer != NULL;
}

static const char *unless_empty(const char *text) { return text[0] != '\0' ? text : NULL; }

/* Google Cloud Storage with an OAuth token. Only a single PUT can have a precondition there. */
static bool set_bearer_headers(struct s3_call *call)
{
    const struct s3_request *request = &call->request;
    char authorization[S3_TOKEN_BYTES + 8];
    bool is_set;

    snprintf(authorization, sizeof authorization, "Bearer %s", call->access->token);
    is_set = add_header(call, "Authorization", authorization) &&
             (request->sum == NULL || add_header(call, "Content-MD5", request->sum)) &&
             (request->body == NULL || add_header(call, "Content-Type", "application/xml")) &&
             (!request->is_conditional || strcmp(request->method, "PUT") != 0 ||
              add_header(call, "x-goog-if-generation-match", "0")) &&
             curl_easy_setopt(call->easy, CURLOPT_HTTPHEADER, call->headers) == CURLE_OK;
    OPENSSL_cleanse(authorization, sizeof authorization);
    return is_set;
}

/* `path` is that of the URL. All headers that are set here are signed. */
static bool set_signed_headers(struct s3_call *call, const char *path)
{
    const struct s3_request *request = &call->request;
    const struct s3_access *access = call->access;
    char now[UTC_TIME_BYTES], authorization[S3_AUTHORIZATION_BYTES];
    const struct s3_header headers[] = {
        {"content-md5", request->sum},
        {"content-type", request->body != NULL ? "application/xml" : NULL},
        {"host", access->host},
        {"if-none-match", request->is_conditional ? "*" : NULL},
        {"x-amz-content-sha256", S3_UNSIGNED_PAYLOAD},
        {"x-amz-date", now},
        {"x-amz-security-token", unless_empty(access->token)},
        {"x-amz-server-side-encryption", request->sets_encryption ? access->encryption : NULL},
        {"x-amz-server-side-encryption-aws-kms-key-id",
         request->sets_encryption ? unless_empty(access->kms_key_id) : NULL},
    };
    const struct s3_signed_request to_sign = {.method = request->method,
                                              .path = path,
                                              .query = request->query != NULL ? request->query : "",
                                              .time = now,
                                              .headers = headers,
                                              .header_count = sizeof headers / sizeof headers[0]};

    utc_time_text(time(NULL), UTC_COMPACT, now);
    for (size_t i = 0; i < to_sign.header_count; i++)
        if (headers[i].value != NULL && !add_header(call, headers[i].name, headers[i].value))
            return false;
    return sign(access, &to_sign, authorization) && add_header(call, "Authorization", authorization) &&
           curl_easy_setopt(call->easy, CURLOPT_HTTPHEADER, call->headers) == CURLE_OK;
}

static bool set_url_and_headers(struct s3_call *call)
{
    struct bounded_text url = {.max_bytes = 32 * 1024};
    bool is_set;

    (void)bounded_text_printf(&url, "%s/", call->access->base);
    s3_encode(call->request.key, "/", &url);
    is_set = !url.overflowed &&
             (call->access->identity.kind == S3_IDENTITY_GKE
                  ? set_bearer_headers(call)
                  : set_signed_headers(call, bounded_text_c(&url) + call->access->origin_bytes)) &&
             (call->request.query == NULL || bounded_text_printf(&url, "?%s", call->request.query)) &&
             curl_easy_setopt(call->easy, CURLOPT_URL, bounded_text_c(&url)) == CURLE_OK;
    bounded_text_done(&url);
    return is_set;
}

static bool set_method(struct s3_call *call)
{
    const struct s3_request *request = &call->request;
    CURL *easy = call->easy;
    char range[32];

    if (strcmp(request->method, "PUT") == 0)
        return curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L) == CURLE_OK &&
               curl_easy_setopt(easy, CURLOPT_READFUNCTION, read_callback) == CURLE_OK &&
               curl_easy_setopt(easy, CURLOPT_READDATA, call) == CURLE_OK &&
               curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, (curl_off_t)request->length_bytes) == CURLE_OK;
    if (strcmp(request->method, "POST") == 0)
        return curl_easy_setopt(easy, CURLOPT_POST, 1L) == CURLE_OK &&
               curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->body) == CURLE_OK;
    snprintf(range, sizeof range, "%" PRIu64 "-", request->resume_offset);
    if (request->resume_offset > 0 && curl_easy_setopt(easy, CURLOPT_RANGE, range) != CURLE_OK)
        return false;
    return strcmp(request->method, "GET") == 0 ||
           curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK;
}

bool s3_set_common_options(CURL *easy, const struct s3_access *access, char problem[CURL_ERROR_SIZE])
{
    return curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) == CURLE_OK &&
           (access->cacert[0] == '\0' || curl_easy_setopt(easy, CURLOPT_CAINFO, access->cacert) == CURLE_OK) &&
           curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, &problem[0]) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_USERAGENT, "etcd-usher") == CURLE_OK;
}

static int note_socket(void *self, curl_socket_t socket, curlsocktype purpose)
{
    struct s3_call *call = self;

    (void)purpose;
    call->socket = socket;
    return CURL_SOCKOPT_OK;
}

/* libcurl honors the standard proxy variables here, because the bucket may be outside the local network. */
static bool set_transport_options(struct s3_call *call)
{
    CURL *easy = call->easy;

    return s3_set_common_options(easy, call->access, call->problem) &&
           curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, note_socket) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SOCKOPTDATA, call) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, (long)KEEPALIVE_S) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, (long)KEEPALIVE_S) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_PRIVATE, call) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEDATA, call) == CURLE_OK;
}

bool s3_call_begin(struct s3_call *call, const struct s3_access *access, const struct store_limits *limits,
                   const struct s3_request *request, struct usher_error *err)
{
    *call = (struct s3_call){.access = access,
                             .limits = limits,
                             .request = *request,
                             .socket = CURL_SOCKET_BAD,
                             .last_progress_ms = monotonic_ms()};
    bounded_text_init(&call->reply, request->max_reply_bytes);
    call->multi = request->connections != NULL ? request->connections : curl_multi_init();
    call->easy = curl_setup() ? curl_easy_init() : NULL;
    call->has_local_error = call->multi == NULL || call->easy == NULL || !set_transport_options(call) ||
                            !set_url_and_headers(call) || !set_method(call) ||
                            curl_multi_add_handle(call->multi, call->easy) != CURLM_OK;
    return !call->has_local_error || usher_error_set(err, "cannot create the S3 request: out of memory");
}

void s3_call_end(struct s3_call *call)
{
    if (call->multi != NULL && call->easy != NULL)
        curl_multi_remove_handle(call->multi, call->easy);
    curl_easy_cleanup(call->easy);
    if (call->request.connections == NULL)
        curl_multi_cleanup(call->multi);
    for (struct curl_slist *header = call->headers; header != NULL; header = header->next)
        OPENSSL_cleanse(header->data, strlen(header->data));
    curl_slist_free_all(call->headers);
    bounded_text_done(&call->reply);
    *call = (struct s3_call){0};
}

const char *s3_call_header(const struct s3_call *call, const char *name)
{
    struct curl_header *header = NULL;
    return curl_easy_header(call->easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value : "";
}

/* --- running the request ------------------------------------------------------------------------------------------ */
/* Calls that share their connections also run together. */
static void record_completions(CURLM *multi)
{
    const CURLMsg *message;
    int left;

    while ((message = curl_multi_info_read(multi, &left)) != NULL) {
        char *owner = NULL;
        struct s3_call *call;

        if (message->msg != CURLMSG_DONE ||
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &owner) != CURLE_OK)
            continue;
        call = (void *)owner;
        call->is_over = true;
        call->result = message->data.result;
        (void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &call->status);
    }
}

/* CompleteMultipartUpload, which can take minutes for a large object. etcd's snapshot stream has ended by then. */
static bool awaits_assembly(const struct s3_call *call)
{
    return call->request.stores_object && strcmp(call->request.method, "POST") == 0;
}

/* Returns false, and sets err, if the call must be aborted. The idle timeout is longer once the whole body has been
 * handed over: libcurl and the kernel must still flush their buffers, and the server may be assembling large parts. */
static bool may_continue(struct s3_call *call)
{
    int64_t silence_ms = call->limits->silence_ms > 0 ? call->limits->silence_ms : STORE_SILENCE_MS;
    double megabytes = (double)(call->sent_bytes + call->taken_bytes) / 1e6;

    if (strcmp(call->request.method, "GET") != 0 && call->piece_bytes == 0)
        silence_ms *= RESPONSE_TIMEOUT_FACTOR;
    if (awaits_assembly(call))
        store_note_progress(call->limits); /* or the sidecar would end its job before this timeout */
    if (store_should_abort(call->limits, call->err)) {
        usher_error_seen(call->err, "it was waiting for %s, after %.1f MB", call->access->host, megabytes);
        call->has_local_error = true;
    } else if (monotonic_ms() - call->last_progress_ms >= silence_ms) {
        usher_error_set(call->err, "%s has stopped %s", call->access->host,
                        call->piece_bytes > 0 ? "reading" : "responding");
        usher_error_seen(call->err, "no progress for %lld s, after %.1f MB", (long long)silence_ms / 1000, megabytes);
        usher_error_next(call->err, "try again; if it recurs, check that server and the network");
        call->has_local_error = call->has_stalled = true;
    }
    return !call->has_local_error;
}

/* The kernel queues megabytes, which take minutes on a slow link. libcurl sees nothing of that progress. */
static void check_send_queue(struct s3_call *call)
{
    int queued_bytes = 0;

    if (call->socket == CURL_SOCKET_BAD || ioctl(call->socket, TIOCOUTQ, &queued_bytes) != 0)
        return;
    if (queued_bytes < call->queued_bytes)
        note_progress(call);
    call->queued_bytes = queued_bytes;
}

/* Runs one iteration of the transfer. Returns false if the call failed before libcurl completed it. */
static bool step(struct s3_call *call)
{
    int running = 0;
    size_t before = call->piece_bytes;

    if (curl_multi_perform(call->multi, &running) != CURLM_OK) {
        call->has_local_error = true;
        return usher_error_set(call->err, "the S3 request failed with an internal libcurl error");
    }
    record_completions(call->multi);
    if (call->is_over || (before > 0 && call->piece_bytes == 0))
        return true;
    check_send_queue(call);
    return may_continue(call) && curl_multi_poll(call->multi, NULL, 0, POLL_MS, NULL) == CURLM_OK;
}

bool s3_call_push(struct s3_call *call, const void *data, size_t bytes, struct usher_error *err)
{
    call->err = err;
    call->piece = data;
    call->piece_bytes = bytes;
    call->last_progress_ms = monotonic_ms(); /* the caller may have been waiting for etcd */
    if (call->is_paused) {
        call->is_paused = false;
        (void)curl_easy_pause(call->easy, CURLPAUSE_CONT);
    }
    while (call->piece_bytes > 0 && !call->is_over)
        if (!step(call))
            return false;
    /* The server cannot have stored data that it did not read. */
    call->is_unconfirmed = call->piece_bytes > 0 && call->status >= 200 && call->status < 300;
    return call->piece_bytes == 0;
}

/* Any web server can answer 200, and a static one adds its page's ETag. S3 answers a PUT with an ETag and no body. */
static bool is_confirmed(const struct s3_call *call)
{
    const char *reply = bounded_text_c(&call->reply);

    if (call->request.result != NULL)
        return strstr(reply, call->request.result) != NULL;
    return strcmp(call->request.method, "PUT") != 0 ||
           (s3_call_header(call, "ETag")[0] != '\0' && !call->reply.overflowed &&
            reply[strspn(reply, " \t\r\n")] == '\0');
}

bool s3_call_finish(struct s3_call *call, struct usher_error *err)
{
    call->err = err;
    while (!call->is_over)
        if (!step(call))
            return false;
    if (call->request.skips_body && call->status == 200 && call->result == CURLE_WRITE_ERROR)
        return true;
    if (call->result != CURLE_OK || call->status < 200 || call->status >= 300 ||
        strstr(bounded_text_c(&call->reply), "<Error>") != NULL)
        return false;
    call->is_unconfirmed = !is_confirmed(call);
    return !call->is_unconfirmed;
}
