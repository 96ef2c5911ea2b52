/* Explains a failed S3 request: the server's response, what it means, and what to do. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "s3_call.h"
#include "usher/net/url.h"

enum { S3_MESSAGE_BYTES = 512, LINE_BYTES = STORE_TEXT_BYTES + 256 };

/* In `headline` and `next`, %p is the location, %b the bucket, %h the server and %i the identity. */
struct advice {
    const char *headline, *next;
};

/* The request was already retried, and the reader may be looking at a job that the agent repeats by itself. */
#define WAIT_FOR_SERVER "if this lasts, check the status of that server and the network path to it"

#define USE_VIRTUAL_HOSTS "set --s3-addressing=virtual (chart: snapshots.s3.addressing)"

/* A row matches by its error code. If no row does, a row matches by its HTTP status. */
static const struct {
    const char *code; /* NULL = none */
    long status;      /* 0 = none */
    const char *headline, *next;
} by_response[] = {
    {"InvalidAccessKeyId", 0, "%h does not recognize the access key ID",
     "check AWS_ACCESS_KEY_ID, and that it belongs to this server"},
    {"SignatureDoesNotMatch", 0, "%h rejects the signature of the request",
     "check AWS_SECRET_ACCESS_KEY. If it is correct, check that no proxy changes the Host header or the path"},
    {"ExpiredToken", 0, "the session token for S3 has expired", "provide new credentials"},
    {"InvalidToken", 0, "the session token does not match the S3 credentials",
     "check AWS_SESSION_TOKEN: only temporary credentials have one"},
    {"PathStyleDomainForbidden", 0, "%h accepts only virtual-hosted-style requests", USE_VIRTUAL_HOSTS},
    {"SecondLevelDomainForbidden", 0, "%h accepts only virtual-hosted-style requests", USE_VIRTUAL_HOSTS},
    {"InvalidPathAccess", 0, "%h accepts only virtual-hosted-style requests", USE_VIRTUAL_HOSTS},
    {"VirtualHostDomainRequired", 0, "%h accepts only virtual-hosted-style requests", USE_VIRTUAL_HOSTS},
    {"AllAccessDisabled", 0, "all access to the bucket %b is disabled", "contact the provider or the bucket's owner"},
    {"AccountProblem", 0, "the provider has blocked the account of the bucket %b", "contact the provider"},
    {"XMinioAdminBucketQuotaExceeded", 0, "the bucket %b is full",
     "add a lifecycle rule that deletes old snapshots, or raise the bucket's quota"},
    {"NoSuchBucket", 0, "the bucket %b does not exist at %h", "create the bucket, or correct s3://BUCKET/PREFIX"},
    {"NoSuchKey", 0, "%p does not exist", "check its name"},
    {"PreconditionFailed", 412, "%p already exists, and was not overwritten", "give the new snapshot another name"},
    {"ConditionalRequestConflict", 0, "another client is writing %p at the same time",
     "check whether that upload succeeded, or use another name"},
    {"InvalidObjectState", 0, "%p is in an archive storage class, and cannot be read directly",
     "restore the object in S3 first (RestoreObject)"},
    {"EntityTooLarge", 0, "the snapshot exceeds the object size limit of %h",
     "raise that limit, or reduce the database size with `etcd-usher defrag`"},
    {"QuotaExceeded", 0, "the bucket %b is full",
     "add a lifecycle rule that deletes old snapshots, or raise the bucket's quota"},
    {"XMinioStorageFull", 507, "%h is out of storage space",
     "free up space there, for example with a lifecycle rule that deletes old snapshots"},
    {"RequestTimeout", 0, "%h timed out waiting for data",
     "if this recurs, check the load of etcd and of this machine"},
    {"SlowDown", 429, "%h is busy", WAIT_FOR_SERVER},
    {"ServiceUnavailable", 503, "%h is busy", WAIT_FOR_SERVER},
    {"InternalError", 500, "%h reported an internal error", "check the server's log"},
    {NULL, 404, "it is unknown whether %p exists: %h names no missing bucket or object",
     "check --s3-endpoint (chart: snapshots.s3.endpoint), and the routes of any proxy in front of the server"},
    {NULL, 407, "the proxy for %h requires authentication",
     "add the credentials to the proxy variable, or add the server to NO_PROXY"},
    {NULL, 413, "%h, or a proxy in front of it, limits the size of a request",
     "allow at least 9 MB (in nginx: client_max_body_size)"},
    {NULL, 502, "a gateway or proxy cannot reach %h", WAIT_FOR_SERVER},
    {NULL, 504, "a gateway or proxy cannot reach %h", WAIT_FOR_SERVER},
};

static const struct {
    CURLcode result;
    const char *headline, *next;
} by_result[] = {
    {CURLE_COULDNT_RESOLVE_HOST, "cannot resolve %h", "check the S3 endpoint and this machine's DNS"},
    {CURLE_COULDNT_CONNECT, "cannot connect to %h", "check the S3 endpoint, firewalls and network policies"},
    {CURLE_OPERATION_TIMEDOUT, "cannot connect to %h", "check the S3 endpoint, firewalls and network policies"},
    {CURLE_PEER_FAILED_VERIFICATION, "the certificate of %h is not trusted",
     "specify its CA with --s3-cacert or AWS_CA_BUNDLE (chart: snapshots.s3.caSecret)"},
    {CURLE_SSL_CACERT_BADFILE, "cannot read the CA file for %h",
     "check that --s3-cacert or AWS_CA_BUNDLE names a readable PEM file. If a Secret provides it (chart: "
     "snapshots.s3.caSecret), check that this exists, and has a key with the file's name"},
    {CURLE_SSL_CONNECT_ERROR, "the TLS handshake with %h failed",
     "check the S3 endpoint: if the server does not use TLS, it must begin with http://"},
};

struct response {
    const struct s3_call *call;
    const struct store_location *location;
    char code[64], message[S3_MESSAGE_BYTES], region[S3_REGION_BYTES];
};

static void parse_response(struct response *response)
{
    const char *text = bounded_text_c(&response->call->reply);

    (void)s3_element(text, "Code", response->code, sizeof response->code);
    (void)s3_element(text, "Message", response->message, sizeof response->message);
    while (response->message[0] != '\0' && response->message[strlen(response->message) - 1] == '.')
        response->message[strlen(response->message) - 1] = '\0';
    if (!s3_element(text, "Region", response->region, sizeof response->region))
        snprintf(response->region, sizeof response->region, "%s",
                 s3_call_header(response->call, "x-amz-bucket-region"));
}

static void expand_placeholders(const struct response *response, const char *text, char out[LINE_BYTES])
{
    char location[STORE_TEXT_BYTES];
    size_t used = 0;

    store_location_format(response->location, location);
    for (out[0] = '\0'; *text != '\0' && used + 1 < LINE_BYTES; text++) {
        const char *value = text[0] != '%'   ? NULL
                            : text[1] == 'p' ? location
                            : text[1] == 'b' ? response->location->bucket
                            : text[1] == 'i' ? s3_identity_name(&response->call->access->identity)
                                             : response->call->access->host;
        snprintf(out + used, LINE_BYTES - used, value != NULL ? "%s" : "%.1s", value != NULL ? value : text);
        used += strlen(out + used);
        text += value != NULL ? 1 : 0;
    }
}

/* `seen` quotes the server or libcurl. */
static bool report(const struct response *response, const char *headline, const char *seen, const char *next,
                   struct usher_error *err)
{
    char first[LINE_BYTES], last[LINE_BYTES];

    expand_placeholders(response, headline, first);
    expand_placeholders(response, next, last);
    usher_error_set(err, "%s", first);
    usher_error_seen(err, "%s", seen);
    return usher_error_next(err, "%s", last);
}

static bool report_clock_skew(const struct response *response, const char *seen, struct usher_error *err)
{
    time_t server_time = curl_getdate(s3_call_header(response->call, "Date"), NULL);
    long long ahead_s = server_time > 0 ? (long long)(time(NULL) - server_time) : 0;
    char headline[LINE_BYTES] = "this machine's clock differs from that of %h";

    if (ahead_s != 0)
        snprintf(headline, sizeof headline, "this machine's clock is %lld s %s that of %%h", llabs(ahead_s),
                 ahead_s > 0 ? "ahead of" : "behind");
    return report(response, headline, seen, "correct the clock that is wrong, and synchronize it with NTP", err);
}

/* AWS includes the correct region in these responses. */
static bool is_about_region(const struct response *response)
{
    return response->region[0] != '\0' && strcmp(response->region, response->call->access->region) != 0 &&
           ((response->call->status >= 300 && response->call->status < 400) ||
            strcmp(response->code, "AuthorizationHeaderMalformed") == 0 ||
            strcmp(response->code, "IllegalLocationConstraintException") == 0);
}

static bool report_wrong_region(const struct response *response, const char *seen, struct usher_error *err)
{
    char next[LINE_BYTES];

    snprintf(next, sizeof next, "set AWS_REGION=%s, or --s3-region (chart: snapshots.s3.region)", response->region);
    return report(response, "the bucket %b is in another region", seen, next, err);
}

/* A redirect is not followed: it would send a signed request and the backup to a server that is not configured. */
static bool report_redirect(const struct response *response, const char *seen, struct usher_error *err)
{
    struct url_parts target = url_split(s3_call_header(response->call, "Location"));
    char endpoint[S3_MESSAGE_BYTES], evidence[4 * S3_MESSAGE_BYTES];

    if (!s3_element(bounded_text_c(&response->call->reply), "Endpoint", endpoint, sizeof endpoint))
        snprintf(endpoint, sizeof endpoint, "%.*s", (int)target.host.length, target.host.start);
    snprintf(evidence, sizeof evidence, "%s%s%s", seen, endpoint[0] != '\0' ? ". Its endpoint is " : "", endpoint);
    return report(response, "%h redirects the request, and redirects are not followed", evidence,
                  "set --s3-region to the bucket's region, or --s3-endpoint to its server without the bucket's name "
                  "(chart: snapshots.s3.region and endpoint). "
                  "AWS may redirect the requests for a new bucket for a day",
                  err);
}

static bool mentions(const struct response *response, const char *text)
{
    return strcasestr(response->message, text) != NULL;
}

/* Causes that show in the message only. Most share the code AccessDenied, and granting s3:PutObject fixes none of them.
 */
static const struct advice *advice_by_message(const struct response *response, bool reads)
{
    static const struct advice kms = {
        "the KMS key for %p cannot be used",
        "check that the key exists and is enabled; writing needs kms:GenerateDataKey on it, and reading and "
        "multipart uploads need kms:Decrypt"};
    static const struct advice encryption = {"%h rejects the encryption settings for %p",
                                             "make --s3-sse and --s3-sse-kms-key-id match what the server and the "
                                             "bucket support (chart: snapshots.s3.sse and sseKmsKeyId); "
                                             "customer-provided keys (SSE-C) are not supported"};
    static const struct advice denied_write = {
        "a policy explicitly denies writing %p",
        "check its conditions: if it requires encryption, set --s3-sse and --s3-sse-kms-key-id to "
        "match (chart: snapshots.s3.sse and sseKmsKeyId); it may also require HTTPS or a certain network"};
    static const struct advice denied_read = {"a policy explicitly denies reading %p",
                                              "check its conditions, such as the principal, HTTPS or the network"};
    static const struct advice condition = {
        "%h does not support conditional writes, so an existing snapshot could be overwritten",
        "give a prefix instead of a single object name: each snapshot then gets a unique name"};

    if (s3_call_rejects_condition(response->call))
        return &condition;
    if (strncmp(response->code, "KMS", 3) == 0 || mentions(response, "perform: kms:") || mentions(response, "KMS key"))
        return &kms;
    if (mentions(response, "explicit deny"))
        return reads ? &denied_read : &denied_write;
    return mentions(response, "side encryption") || mentions(response, "side-encryption") ||
                   strstr(response->code, "Encryption") != NULL
               ? &encryption
               : NULL;
}

static const char *permissions_for(enum s3_identity_kind kind, bool reads)
{
    if (kind == S3_IDENTITY_GKE)
        return reads ? "grant it roles/storage.objectViewer on the bucket %b"
                     : "grant it roles/storage.objectCreator on the bucket %b; on Compute Engine, also check the "
                       "instance's access scopes";
    return reads ? "allow the role s3:GetObject and s3:ListBucket on the bucket %b"
                 : "allow the role s3:PutObject on the bucket %b; if it has that, check whether the bucket policy "
                   "requires encryption (--s3-sse; chart: snapshots.s3.sse)";
}

static bool report_denied(const struct response *response, bool reads, const char *seen, struct usher_error *err)
{
    if (response->code[0] == '\0')
        return report(
            response, "%h denies access to %p", seen,
            "the response is not from S3: check proxies, firewalls and --s3-endpoint (chart: snapshots.s3.endpoint)",
            err);
    if (response->call->access->identity.kind != S3_IDENTITY_UNKNOWN)
        return report(response, reads ? "%i is not allowed to read %p" : "%i is not allowed to write %p", seen,
                      permissions_for(response->call->access->identity.kind, reads), err);
    if (reads)
        return report(response, "the access keys are not allowed to read %p", seen,
                      "grant them s3:GetObject and s3:ListBucket on the bucket %b", err);
    return report(response, "the access keys are not allowed to write %p", seen,
                  "grant them s3:PutObject on the bucket %b; if they have it, check whether the bucket policy requires "
                  "encryption (--s3-sse; chart: snapshots.s3.sse)",
                  err);
}

static bool report_unconfirmed(const struct response *response, struct usher_error *err)
{
    const struct s3_request *request = &response->call->request;
    char seen[256];

    snprintf(seen, sizeof seen, "HTTP status %ld, but %s%s", response->call->status,
             request->result != NULL ? "the response lacks "
                                     : "not the empty response with an ETag that follows a complete upload",
             request->result != NULL ? request->result : "");
    return report(
        response,
        strcmp(request->method, "GET") == 0 ? "%h did not return a valid S3 object listing"
                                            : "%h did not confirm that it stored %p",
        seen, "check that --s3-endpoint is the S3 API, not a console or a web server (chart: snapshots.s3.endpoint)",
        err);
}

static bool explain_response(const struct response *response, struct usher_error *err)
{
    bool reads = strcmp(response->call->request.method, "GET") == 0;
    long status = response->call->status;
    const struct advice *advice = advice_by_message(response, reads);
    char seen[2 * S3_MESSAGE_BYTES];

    if (response->call->is_unconfirmed)
        return report_unconfirmed(response, err);
    if (response->code[0] != '\0')
        snprintf(seen, sizeof seen, "%s: %s", response->code, response->message);
    else
        snprintf(seen, sizeof seen, "HTTP status %ld", status);
    if (strcmp(response->code, "RequestTimeTooSkewed") == 0)
        return report_clock_skew(response, seen, err);
    if (is_about_region(response))
        return report_wrong_region(response, seen, err);
    if (status == 301 || status == 302 || status == 307 || status == 308)
        return report_redirect(response, seen, err);
    if (s3_call_needs_renewal(response->call))
        return report(
            response, "%h rejects the temporary credentials of %i", seen,
            "check that --s3-endpoint and the identity belong to the same provider (chart: snapshots.s3.endpoint)",
            err);
    if (advice != NULL)
        return report(response, advice->headline, seen, advice->next, err);
    if (status == 404 && response->call->access->host_may_be_bucket)
        return report(response, "%p does not exist", seen,
                      "check its name; if %h is the bucket's own host name, remove \"%b.\" from --s3-endpoint (chart: "
                      "snapshots.s3.endpoint)",
                      err);
    for (size_t i = 0; i < sizeof by_response / sizeof by_response[0]; i++)
        if (by_response[i].code != NULL && strcmp(response->code, by_response[i].code) == 0)
            return report(response, by_response[i].headline, seen, by_response[i].next, err);
    if (status == 401 || status == 403)
        return report_denied(response, reads, seen, err);
    for (size_t i = 0; i < sizeof by_response / sizeof by_response[0]; i++)
        if (status != 0 && status == by_response[i].status && (reads || status != 404)) /* a write needs no object */
            return report(response, by_response[i].headline, seen, by_response[i].next, err);
    return report(response, "%h rejected the request", seen,
                  response->code[0] != '\0' ? "look up this error code in the server's documentation"
                                            : "check that --s3-endpoint is the S3 API (chart: snapshots.s3.endpoint)",
                  err);
}

/* The variable that gives libcurl its proxy for this server, or NULL. Its value may contain a password, and is never
 * shown. */
static const char *proxy_variable(const struct s3_call *call)
{
    static const char *const for_https[] = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY", NULL};
    static const char *const for_http[] = {"http_proxy", "all_proxy", "ALL_PROXY", NULL};

    for (const char *const *name = url_is_https(call->access->base) ? for_https : for_http; *name != NULL; name++) {
        const char *value = getenv(*name);
        if (value != NULL && value[0] != '\0')
            return *name;
    }
    return NULL;
}

/* libcurl before 8.7 does not say if it used the proxy (see NO_PROXY), but its error names the host it dialed. */
static bool dialed_another_host(const struct s3_call *call)
{
    struct url_parts server = url_split(call->access->host);
    int default_port = url_is_https(call->access->base) ? 443 : 80;
    char direct[S3_URL_BYTES + 32];

    snprintf(direct, sizeof direct, "connect to %.*s port %d", (int)server.host.length, server.host.start,
             server.has_port ? server.port : default_port);
    return strstr(call->problem, "connect to ") != NULL && strcasestr(call->problem, direct) == NULL;
}

/* False if the failure is not the proxy's. */
static bool blame_proxy(const struct response *response, struct usher_error *err)
{
    const struct s3_call *call = response->call;
    const char *variable = proxy_variable(call), *seen = call->problem;
    char headline[128];
    long tunnel = 0;

    (void)curl_easy_getinfo(call->easy, CURLINFO_HTTP_CONNECTCODE, &tunnel);
    if (call->result == CURLE_COULDNT_RESOLVE_PROXY) /* its details may quote the variable */
        seen = curl_easy_strerror(call->result);
    else if (tunnel < 300 && call->result != CURLE_PROXY && !dialed_another_host(call))
        return false;
    if (variable == NULL)
        return false;
    snprintf(headline, sizeof headline, "cannot reach %%h through the proxy in %s", variable);
    (void)report(response, headline, seen, "check that proxy, or add the S3 server to NO_PROXY", err);
    return true;
}

static bool explain_transport_error(const struct response *response, struct usher_error *err)
{
    const struct s3_call *call = response->call;
    const char *cause = call->problem[0] != '\0' ? call->problem : curl_easy_strerror(call->result);
    char seen[CURL_ERROR_SIZE + 64];

    if (blame_proxy(response, err))
        return false;
    if (call->result == CURLE_COULDNT_RESOLVE_HOST &&
        strncmp(call->access->host, response->location->bucket, strlen(response->location->bucket)) == 0)
        return report(response, "cannot resolve %h", cause,
                      "check DNS, the region and --s3-endpoint; a server without wildcard DNS needs "
                      "--s3-addressing=path (chart: snapshots.s3.region, endpoint and addressing)",
                      err);
    for (size_t i = 0; i < sizeof by_result / sizeof by_result[0]; i++)
        if (call->result == by_result[i].result)
            return report(response, by_result[i].headline, cause, by_result[i].next, err);
    snprintf(seen, sizeof seen, "after %.1f MB: %s", (double)(call->sent_bytes + call->taken_bytes) / 1e6, cause);
    return report(response, "the connection to %h was lost", seen, WAIT_FOR_SERVER, err);
}

bool s3_call_explain(const struct s3_call *call, const struct store_location *location, struct usher_error *err)
{
    struct response response = {.call = call, .location = location};

    if (call->has_local_error)
        return false;
    if (!call->is_over)
        return usher_error_set(err, "the S3 request failed with an internal libcurl error");
    if (s3_call_has_response(call)) {
        parse_response(&response);
        (void)explain_response(&response, err);
    } else {
        (void)explain_transport_error(&response, err);
    }
    if (err != NULL && deadline_is_over(call->limits->deadline)) /* it ended the retries */
        err->exit = USHER_EXIT_TIMEOUT;
    return false;
}
