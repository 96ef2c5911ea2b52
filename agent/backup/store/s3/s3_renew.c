/* Obtains and renews the temporary credentials of an identity (s3_identity.h). */
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backup/store/store_parts.h"
#include "s3_call.h"
#include "usher/client/http/curl_setup.h"
#include "usher/net/url.h"
#include "usher/util/typed_text.h"

enum {
    IDENTITY_TOKEN_BYTES = 20 * 1000 + 1, /* the most that STS accepts */
    FORM_BYTES = 4 * IDENTITY_TOKEN_BYTES,
    RESPONSE_BYTES = 64 * 1024,
    STS_TIMEOUT_MS = 20 * 1000,
    NODE_TIMEOUT_MS = 5 * 1000, /* the other services run on this node */
    RETRY_RENEWAL_MS = 60 * 1000,
};

/* One attempt to obtain credentials. It is cleansed afterwards. */
struct attempt {
    const struct s3_access *access;
    const struct store_limits *limits;
    char token[IDENTITY_TOKEN_BYTES]; /* what proves our identity to the service; "" = nothing */
    char header[IDENTITY_TOKEN_BYTES + 64];
    /* Of the last request: */
    char url[PATH_BYTES + 64 + S3_ROLE_NAME_BYTES];
    char body[RESPONSE_BYTES], problem[CURL_ERROR_SIZE];
    size_t body_bytes;
    CURLcode result;
    long status;
    int64_t date_s; /* the service's clock, or else ours */
    enum s3_failure failure;
    struct s3_temporary_credentials credentials;
};

/* --- errors ------------------------------------------------------------------------------------------------------- */
static const struct {
    const char *name, *if_unreachable, *if_refused;
} services[] = {
    [S3_IDENTITY_WEB] =
        {"STS",
         "allow HTTPS to STS in firewalls and network policies, or set AWS_ENDPOINT_URL_STS; a private CA goes into "
         "--s3-cacert (chart: snapshots.s3.stsEndpoint and caSecret)",
         "check that the role's trust policy allows sts:AssumeRoleWithWebIdentity for this ServiceAccount, and that "
         "the cluster's OIDC provider is registered in IAM"},
    [S3_IDENTITY_CONTAINER] =
        {"the container credentials endpoint",
         "check that the EKS Pod Identity agent runs on this node, and that network policies allow egress to it",
         "check the Pod Identity association or the ECS task role, and the role's trust policy"},
    [S3_IDENTITY_EC2] =
        {"the instance metadata service",
         "check that IMDSv2 is enabled, with a hop limit of 2 for pods, and that network policies allow egress to it",
         "check that the instance has an instance profile, and that its metadata service is enabled"},
    [S3_IDENTITY_GKE] =
        {"the metadata server",
         "check that this is GKE or Compute Engine, and that network policies allow egress to it",
         "check that the node pool has Workload Identity enabled, and the IAM binding of the ServiceAccount"},
};

/* Only the host is named: on ECS, the path is what authorizes the request. */
static bool fail(const struct attempt *attempt, const char *seen, const char *next, struct usher_error *err)
{
    const struct s3_identity *identity = &attempt->access->identity;
    const char *host = url_split(identity->url).authority.start;

    usher_error_set(err, "cannot get credentials for %.200s from %s at %.*s", s3_identity_name(identity),
                    services[identity->kind].name, (int)strcspn(host, "/?#"), host);
    usher_error_seen(err, "%s", seen);
    return usher_error_next(err, "%s", next);
}

/* STS reports throttling and an unreachable identity provider with status 400. SDKs retry InvalidIdentityToken too. */
static enum s3_failure classify(const struct attempt *attempt)
{
    static const char *const codes[] = {"<Code>IDPCommunicationError<", "<Code>InvalidIdentityToken<",
                                        "<Code>Throttling"};

    if (attempt->result != CURLE_OK)
        return s3_failure_of_result(attempt->result);
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++)
        if (strstr(attempt->body, codes[i]) != NULL)
            return S3_FAILURE_TRANSIENT;
    return s3_failure_of_status(attempt->status);
}

/* Sets err for a request that failed or returned an unusable response. */
static bool explain(struct attempt *attempt, struct usher_error *err)
{
    enum s3_identity_kind kind = attempt->access->identity.kind;
    char refusal[S3_REFUSAL_BYTES], seen[S3_REFUSAL_BYTES + 64];

    attempt->failure = classify(attempt);
    if (attempt->result == CURLE_ABORTED_BY_CALLBACK)
        return fail(attempt, "no response before the command timed out or was interrupted",
                    services[kind].if_unreachable, err);
    if (attempt->result == CURLE_WRITE_ERROR)
        return fail(attempt, "the response is larger than 64 KiB", "check the address of the service", err);
    if (attempt->result != CURLE_OK) { /* the details about a proxy may quote its password */
        bool has_details = attempt->problem[0] != '\0' && attempt->result != CURLE_COULDNT_RESOLVE_PROXY;
        return fail(attempt, has_details ? attempt->problem : curl_easy_strerror(attempt->result),
                    services[kind].if_unreachable, err);
    }
    s3_identity_parse_refusal(attempt->status, attempt->body, attempt->token, refusal);
    snprintf(seen, sizeof seen, "HTTP status %ld%s%s%s", attempt->status,
             attempt->status == 200 ? " without valid credentials" : "", refusal[0] != '\0' ? ", " : "", refusal);
    return fail(attempt, seen,
                attempt->status >= 500 || attempt->status == 429 ? "try again" : services[kind].if_refused, err);
}

/* --- one request -------------------------------------------------------------------------------------------------- */
static size_t collect(char *piece, size_t size, size_t count, void *self)
{
    struct attempt *attempt = self;
    size_t bytes = size * count;

    if (bytes >= sizeof attempt->body - attempt->body_bytes)
        return 0;
    memcpy(attempt->body + attempt->body_bytes, piece, bytes);
    attempt->body_bytes += bytes;
    attempt->body[attempt->body_bytes] = '\0';
    return bytes;
}

static int check_limits(void *self, curl_off_t to_download, curl_off_t downloaded, curl_off_t to_upload,
                        curl_off_t uploaded)
{
    const struct attempt *attempt = self;

    (void)to_download, (void)downloaded, (void)to_upload, (void)uploaded;
    return store_should_abort(attempt->limits, NULL) ? 1 : 0;
}

/* Redirects are not followed. Only STS over HTTPS may use a proxy: it is public, and the proxy sees only a tunnel. */
static bool set_options(CURL *easy, struct attempt *attempt)
{
    const struct s3_access *access = attempt->access;
    bool is_sts = access->identity.kind == S3_IDENTITY_WEB, may_use_proxy = is_sts && url_is_https(attempt->url);

    return s3_set_common_options(easy, access, attempt->problem) &&
           curl_easy_setopt(easy, CURLOPT_URL, attempt->url) == CURLE_OK &&
           (may_use_proxy || curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK) &&
           curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)(is_sts ? STS_TIMEOUT_MS : NODE_TIMEOUT_MS)) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, check_limits) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_XFERINFODATA, attempt) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, collect) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_WRITEDATA, attempt) == CURLE_OK;
}

static int64_t date_of(CURL *easy)
{
    struct curl_header *header = NULL;
    time_t date_s = curl_easy_header(easy, "Date", 0, CURLH_HEADER, -1, &header) == CURLHE_OK
                        ? curl_getdate(header->value, NULL)
                        : 0;

    return date_s > 0 ? date_s : time(NULL);
}

/* Sends attempt->header unless it is empty. `body` is NULL for a GET. True for status 200. */
static bool request(struct attempt *attempt, const char *method, const char *path, const char *body,
                    struct usher_error *err)
{
    struct curl_slist headers = {.data = attempt->header};
    CURL *easy = curl_setup() ? curl_easy_init() : NULL;
    bool is_ready;

    snprintf(attempt->url, sizeof attempt->url, "%s%s", attempt->access->identity.url, path);
    attempt->body[0] = attempt->problem[0] = '\0';
    attempt->body_bytes = 0;
    is_ready = easy != NULL && set_options(easy, attempt) &&
               (attempt->header[0] == '\0' || curl_easy_setopt(easy, CURLOPT_HTTPHEADER, &headers) == CURLE_OK) &&
               (body == NULL || (curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body) == CURLE_OK &&
                                 curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method) == CURLE_OK));
    attempt->result = is_ready ? curl_easy_perform(easy) : CURLE_OUT_OF_MEMORY;
    if (attempt->result == CURLE_OK) {
        (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &attempt->status);
        attempt->date_s = date_of(easy);
    }
    curl_easy_cleanup(easy);
    return (attempt->result == CURLE_OK && attempt->status == 200) || explain(attempt, err);
}

/* --- the four services -------------------------------------------------------------------------------------------- */
/* A container's token may contain spaces ("Basic ..."), but a line break would start another header. */
static bool set_token(struct attempt *attempt, const char *source, const char *text, size_t length,
                      struct usher_error *err)
{
    bool is_valid;

    while (length > 0 && strchr(" \t\r\n", text[0]) != NULL)
        text++, length--;
    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        length--;
    is_valid = length > 0 && length < sizeof attempt->token;
    for (size_t i = 0; i < length && is_valid; i++)
        is_valid = (unsigned char)text[i] >= ' ' && (unsigned char)text[i] <= '~';
    if (!is_valid) {
        usher_error_set(err, "%.1000s does not contain a valid token", source);
        return usher_error_next(err, "it must be one line of at most 20,000 characters");
    }
    memcpy(attempt->token, text, length);
    attempt->token[length] = '\0';
    return true;
}

/* Read for every attempt, because the kubelet rotates it. */
static bool read_token_file(struct attempt *attempt, struct usher_error *err)
{
    const char *path = attempt->access->identity.token_file;
    struct bounded_text text = {.max_bytes = RESPONSE_BYTES};
    enum text_file_state state = typed_text_read(path, RESPONSE_BYTES, &text, err);
    bool is_read;

    if (state == TEXT_FILE_ABSENT) {
        usher_error_set(err, "the token file %.1000s does not exist", path);
        usher_error_next(err, "mount the projected ServiceAccount token there");
    }
    is_read = state == TEXT_FILE_READ && set_token(attempt, path, bounded_text_c(&text), text.length_bytes, err);
    s3_secret_text_done(&text);
    return is_read;
}

static bool request_web(struct attempt *attempt, struct usher_error *err)
{
    const struct s3_identity *identity = &attempt->access->identity;
    struct bounded_text form = {.max_bytes = FORM_BYTES};
    bool is_done;

    if (!read_token_file(attempt, err))
        return false;
    (void)bounded_text_add_c(&form, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=");
    s3_encode(identity->role_arn, "", &form);
    (void)bounded_text_add_c(&form, "&RoleSessionName=");
    s3_encode(identity->session_name, "", &form);
    (void)bounded_text_add_c(&form, "&WebIdentityToken=");
    s3_encode(attempt->token, "", &form);
    is_done = form.overflowed ? usher_error_set(err, "out of memory")
                              : request(attempt, "POST", "", bounded_text_c(&form), err);
    s3_secret_text_done(&form);
    return is_done;
}

static bool request_container(struct attempt *attempt, struct usher_error *err)
{
    const struct s3_identity *identity = &attempt->access->identity;

    if (identity->token_file[0] != '\0') {
        if (!read_token_file(attempt, err))
            return false;
    } else if (identity->token[0] != '\0' && !set_token(attempt, "AWS_CONTAINER_AUTHORIZATION_TOKEN", identity->token,
                                                        strlen(identity->token), err)) {
        return false;
    }
    if (attempt->token[0] != '\0')
        snprintf(attempt->header, sizeof attempt->header, "Authorization: %s", attempt->token);
    return request(attempt, "GET", "", NULL, err);
}

/* IMDSv2 only. */
static bool request_ec2(struct attempt *attempt, struct usher_error *err)
{
    static const char roles[] = "meta-data/iam/security-credentials/";
    char role[S3_ROLE_NAME_BYTES], path[sizeof roles + sizeof role];

    snprintf(attempt->header, sizeof attempt->header, "x-aws-ec2-metadata-token-ttl-seconds: 60");
    if (!request(attempt, "PUT", "api/token", "", err) ||
        !set_token(attempt, "the response of the instance metadata service", attempt->body, attempt->body_bytes, err))
        return false;
    snprintf(attempt->header, sizeof attempt->header, "x-aws-ec2-metadata-token: %s", attempt->token);
    if (!request(attempt, "GET", roles, NULL, err))
        return false;
    if (!s3_identity_parse_role(attempt->body, role))
        return explain(attempt, err);
    snprintf(path, sizeof path, "%s%s", roles, role);
    return request(attempt, "GET", path, NULL, err);
}

static bool request_gke(struct attempt *attempt, struct usher_error *err)
{
    snprintf(attempt->header, sizeof attempt->header, "Metadata-Flavor: Google");
    return request(attempt, "GET", "", NULL, err);
}

static bool obtain(struct attempt *attempt, const struct s3_access *access, const struct store_limits *limits,
                   struct usher_error *err)
{
    static bool (*const requests[])(struct attempt *,
                                    struct usher_error *) = {[S3_IDENTITY_WEB] = request_web,
                                                             [S3_IDENTITY_CONTAINER] = request_container,
                                                             [S3_IDENTITY_EC2] = request_ec2,
                                                             [S3_IDENTITY_GKE] = request_gke};

    memset(attempt, 0, sizeof *attempt);
    attempt->access = access;
    attempt->limits = limits;
    return requests[access->identity.kind](attempt, err) &&
           (s3_identity_parse(access->identity.kind, attempt->body, attempt->date_s, &attempt->credentials) ||
            explain(attempt, err));
}

/* --- renewal ------------------------------------------------------------------------------------------------------ */
static void install(struct s3_access *access, const struct s3_temporary_credentials *credentials)
{
    memcpy(access->key, credentials->key, sizeof access->key);
    memcpy(access->secret, credentials->secret, sizeof access->secret);
    memcpy(access->token, credentials->token, sizeof access->token);
    access->expires = deadline_in_ms(credentials->lifetime_s * 1000);
    access->renewal = deadline_in_ms(s3_identity_renew_after_ms(credentials->lifetime_s * 1000));
}

bool s3_renew(struct s3_access *access, int64_t backoff_ms, const struct store_limits *limits, struct usher_error *err)
{
    struct usher_error problem = {0};
    struct s3_retry retry = {0};
    struct attempt *attempt;
    bool is_obtained;

    if (access->identity.kind == S3_IDENTITY_UNKNOWN || !deadline_is_over(access->renewal))
        return true;
    attempt = malloc(sizeof *attempt);
    if (attempt == NULL)
        return usher_error_set(err, "out of memory");
    do /* while the current credentials are valid, retries would only hold up the transfer */
        is_obtained = obtain(attempt, access, limits, &problem);
    while (!is_obtained && deadline_is_over(access->expires) &&
           s3_retry_wait(&retry, attempt->failure, backoff_ms, limits));
    if (is_obtained)
        install(access, &attempt->credentials);
    else
        access->renewal = deadline_earlier(access->expires, deadline_in_ms(RETRY_RENEWAL_MS));
    OPENSSL_cleanse(attempt, sizeof *attempt);
    free(attempt);
    if (is_obtained || !deadline_is_over(access->expires))
        return true;
    if (deadline_is_over(limits->deadline))
        problem.exit = USHER_EXIT_TIMEOUT;
    if (err != NULL)
        *err = problem;
    return false;
}

void s3_renew_expire(struct s3_access *access) { access->renewal = access->expires = (struct deadline){0}; }
