/* The variables and default addresses are those of the AWS and Google Cloud SDKs. */
#include "s3_identity.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <jansson.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "backup/store/store_parts.h"
#include "s3_call.h"
#include "usher/util/typed_text.h"
#include "usher/util/utc_time.h"

enum { HOST_BYTES = 256, RENEW_MARGIN_MS = 15 * 60 * 1000 };

const char *s3_variable(char *const environment[], const char *name)
{
    size_t length = strlen(name);

    for (; *environment != NULL; environment++)
        if (strncmp(*environment, name, length) == 0 && (*environment)[length] == '=')
            return typed_text_skip_mark(*environment + length + 1);
    return "";
}

/* --- addresses ---------------------------------------------------------------------------------------------------- */
struct origin {
    bool is_https;
    char host[HOST_BYTES];
};

/* libcurl's own parser, so that the host that is checked is the host that it connects to. */
static bool parse_origin(const char *url, struct origin *out)
{
    CURLU *parsed = curl_url();
    char *scheme = NULL, *host = NULL;
    bool is_valid = parsed != NULL && curl_url_set(parsed, CURLUPART_URL, url, CURLU_DISALLOW_USER) == CURLUE_OK &&
                    curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
                    curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK && strlen(host) < sizeof out->host &&
                    (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0);

    if (is_valid) {
        out->is_https = strcmp(scheme, "https") == 0;
        snprintf(out->host, sizeof out->host, "%s", host);
    }
    curl_free(scheme);
    curl_free(host);
    curl_url_cleanup(parsed);
    return is_valid;
}

static bool is_loopback(const char *host)
{
    struct in_addr address;

    if (inet_pton(AF_INET, host, &address) == 1)
        return ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0;
}

bool s3_url_is_confidential(const char *url)
{
    struct origin origin;

    return parse_origin(url, &origin) && (origin.is_https || is_loopback(origin.host));
}

/* The agents of ECS and of EKS Pod Identity, which run on the same node. */
static bool is_container_agent(const char *url)
{
    struct origin origin;

    return parse_origin(url, &origin) &&
           (strcmp(origin.host, "169.254.170.2") == 0 || strcmp(origin.host, "169.254.170.23") == 0 ||
            strcasecmp(origin.host, "[fd00:ec2::23]") == 0);
}

/* The value is not shown: it may contain a password. */
static bool set_url(const char *variable, const char *first, const char *second, const char *third,
                    struct s3_identity *out, struct usher_error *err)
{
    int length = snprintf(out->url, sizeof out->url, "%s%s%s", first, second, third);
    struct origin origin;
    char what[128];

    if (length > 0 && (size_t)length < sizeof out->url && parse_origin(out->url, &origin))
        return true;
    snprintf(what, sizeof what, "%s does not give a valid http:// or https:// URL", variable);
    return store_refuse(err, what, "correct the variable; it must not contain quotes, spaces or a user name");
}

/* --- the four services -------------------------------------------------------------------------------------------- */
static bool copy_variable(char *const environment[], const char *name, char *out, size_t out_bytes,
                          struct usher_error *err)
{
    const char *text = s3_variable(environment, name);
    char what[128];

    snprintf(what, sizeof what, "%s is too long", name);
    return (size_t)snprintf(out, out_bytes, "%s", text) < out_bytes || store_refuse(err, what, "check its value");
}

static bool select_web(const char *default_url, char *const environment[], struct s3_identity *out,
                       struct usher_error *err)
{
    const char *url = s3_variable(environment, "AWS_ENDPOINT_URL_STS");

    if (!copy_variable(environment, "AWS_WEB_IDENTITY_TOKEN_FILE", out->token_file, sizeof out->token_file, err) ||
        !copy_variable(environment, "AWS_ROLE_ARN", out->role_arn, sizeof out->role_arn, err) ||
        !copy_variable(environment, "AWS_ROLE_SESSION_NAME", out->session_name, sizeof out->session_name, err))
        return false;
    if (out->token_file[0] == '\0' || out->role_arn[0] == '\0')
        return store_refuse(
            err, "web identity needs both AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE",
            "on EKS, annotate the ServiceAccount with eks.amazonaws.com/role-arn, then restart the pods: the variables "
            "are injected only when a pod is created");
    if (out->session_name[0] == '\0')
        snprintf(out->session_name, sizeof out->session_name, "etcd-usher");
    return set_url("AWS_ENDPOINT_URL_STS", url[0] != '\0' ? url : default_url, "", "", out, err);
}

static bool select_container(char *const environment[], struct s3_identity *out, struct usher_error *err)
{
    const char *relative = s3_variable(environment, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const char *full = s3_variable(environment, "AWS_CONTAINER_CREDENTIALS_FULL_URI");

    if (relative[0] == '\0' && full[0] == '\0')
        return store_refuse(
            err, "neither AWS_CONTAINER_CREDENTIALS_FULL_URI nor AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is set",
            "on EKS, create a Pod Identity association for the ServiceAccount, then restart the pods: the variables "
            "are injected only when a pod is created. On ECS, give the task a role");
    if (relative[0] != '\0' && relative[0] != '/')
        return store_refuse(err, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI does not start with a slash",
                            "set it to a path");
    if (!(relative[0] != '\0'
              ? set_url("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "http://169.254.170.2", relative, "", out, err)
              : set_url("AWS_CONTAINER_CREDENTIALS_FULL_URI", full, "", "", out, err)))
        return false;
    if (!s3_url_is_confidential(out->url) && !is_container_agent(out->url))
        return store_refuse(err,
                            "AWS_CONTAINER_CREDENTIALS_FULL_URI would send credentials over the network unencrypted",
                            "use https://; plain HTTP is allowed only for loopback addresses and for the ECS and EKS "
                            "Pod Identity agents");
    return copy_variable(environment, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", out->token_file, sizeof out->token_file,
                         err) &&
           copy_variable(environment, "AWS_CONTAINER_AUTHORIZATION_TOKEN", out->token, sizeof out->token, err);
}

static bool select_ec2(char *const environment[], struct s3_identity *out, struct usher_error *err)
{
    const char *url = s3_variable(environment, "AWS_EC2_METADATA_SERVICE_ENDPOINT");

    if (strcasecmp(s3_variable(environment, "AWS_EC2_METADATA_DISABLED"), "true") == 0)
        return store_refuse(
            err, "--s3-identity=ec2 needs the instance metadata service, but AWS_EC2_METADATA_DISABLED is true",
            "unset that variable, or use other credentials");
    if (url[0] == '\0')
        url = strcasecmp(s3_variable(environment, "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "IPv6") == 0
                  ? "http://[fd00:ec2::254]"
                  : "http://169.254.169.254";
    return set_url("AWS_EC2_METADATA_SERVICE_ENDPOINT", url, url[strlen(url) - 1] == '/' ? "" : "/", "latest/", out,
                   err);
}

static bool select_gke(char *const environment[], struct s3_identity *out, struct usher_error *err)
{
    const char *host = s3_variable(environment, "GCE_METADATA_HOST");

    if (strpbrk(host, "/?#") != NULL)
        return store_refuse(err, "GCE_METADATA_HOST is not a host name",
                            "set it to HOST or HOST:PORT, without http://");
    return set_url("GCE_METADATA_HOST", "http://", host[0] != '\0' ? host : "metadata.google.internal",
                   "/computeMetadata/v1/instance/service-accounts/default/token", out, err);
}

static enum s3_identity_kind kind_in_variables(char *const environment[])
{
    if (s3_variable(environment, "AWS_WEB_IDENTITY_TOKEN_FILE")[0] != '\0')
        return S3_IDENTITY_WEB;
    if (s3_variable(environment, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")[0] != '\0' ||
        s3_variable(environment, "AWS_CONTAINER_CREDENTIALS_FULL_URI")[0] != '\0')
        return S3_IDENTITY_CONTAINER;
    return S3_IDENTITY_UNKNOWN;
}

bool s3_identity_select(enum s3_identity_kind wanted, const char *default_sts_url, char *const environment[],
                        struct s3_identity *out, struct usher_error *err)
{
    *out = (struct s3_identity){.kind = wanted != S3_IDENTITY_UNKNOWN ? wanted : kind_in_variables(environment)};
    switch (out->kind) {
    case S3_IDENTITY_WEB: return select_web(default_sts_url, environment, out, err);
    case S3_IDENTITY_CONTAINER: return select_container(environment, out, err);
    case S3_IDENTITY_EC2: return select_ec2(environment, out, err);
    case S3_IDENTITY_GKE: return select_gke(environment, out, err);
    case S3_IDENTITY_UNKNOWN: break;
    }
    return true;
}

const char *s3_identity_name(const struct s3_identity *identity)
{
    static const char *const names[] = {[S3_IDENTITY_UNKNOWN] = "the access key",
                                        [S3_IDENTITY_CONTAINER] = "the role of this pod or task",
                                        [S3_IDENTITY_EC2] = "the EC2 instance role",
                                        [S3_IDENTITY_GKE] = "the Google Cloud workload identity"};

    return identity->kind == S3_IDENTITY_WEB ? identity->role_arn : names[identity->kind];
}

int64_t s3_identity_renew_after_ms(int64_t lifetime_ms)
{
    return lifetime_ms > 2 * (int64_t)RENEW_MARGIN_MS ? lifetime_ms - RENEW_MARGIN_MS : lifetime_ms / 2;
}

/* --- responses ---------------------------------------------------------------------------------------------------- */
/* STS responds in XML, the other services in JSON. */
enum { LIFETIME_MAX_S = 24 * 60 * 60, UNSTATED_LIFETIME_S = 15 * 60, TIME_BYTES = 64, ECHO_BYTES = 24 };

static bool is_token(const char *text)
{
    for (const char *at = text; *at != '\0'; at++)
        if ((unsigned char)*at <= ' ' || (unsigned char)*at > '~')
            return false;
    return text[0] != '\0';
}

static int64_t clamp_lifetime(int64_t seconds)
{
    return seconds < 0 ? 0 : seconds > LIFETIME_MAX_S ? LIFETIME_MAX_S : seconds;
}

static bool parse_expiration(const char *text, int64_t now_s, int64_t *out_lifetime_s)
{
    int64_t expires_s;

    if (!utc_time_parse_rfc3339(text, &expires_s))
        return false;
    *out_lifetime_s = clamp_lifetime(expires_s - now_s);
    return true;
}

/* A value that fills the buffer may have been truncated. */
static bool copy_element(const char *xml, const char *name, char *out, size_t out_bytes)
{
    return s3_element(xml, name, out, out_bytes) && strlen(out) + 1 < out_bytes && is_token(out);
}

static bool copy_field(const json_t *object, const char *name, char *out, size_t out_bytes)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL && is_token(text) && (size_t)snprintf(out, out_bytes, "%s", text) < out_bytes;
}

static void cleanse_and_release(json_t *object)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        const json_t *value = json_object_iter_value(at);
        if (json_is_string(value))
            OPENSSL_cleanse((char *)json_string_value(value), json_string_length(value));
    }
    json_decref(object);
}

static bool parse_sts(const char *body, int64_t now_s, struct s3_temporary_credentials *out)
{
    char expiration[TIME_BYTES];

    return copy_element(body, "AccessKeyId", out->key, sizeof out->key) &&
           copy_element(body, "SecretAccessKey", out->secret, sizeof out->secret) &&
           copy_element(body, "SessionToken", out->token, sizeof out->token) &&
           copy_element(body, "Expiration", expiration, sizeof expiration) &&
           parse_expiration(expiration, now_s, &out->lifetime_s);
}

/* A container endpoint may also serve long-term keys, without Token and Expiration. */
static bool parse_aws_json(const json_t *object, int64_t now_s, struct s3_temporary_credentials *out)
{
    const json_t *token = json_object_get(object, "Token"), *expires = json_object_get(object, "Expiration");
    bool has_token = token != NULL && !json_is_null(token) && (!json_is_string(token) || json_string_length(token) > 0);
    char expiration[TIME_BYTES];

    out->lifetime_s = UNSTATED_LIFETIME_S;
    return copy_field(object, "AccessKeyId", out->key, sizeof out->key) &&
           copy_field(object, "SecretAccessKey", out->secret, sizeof out->secret) &&
           (!has_token || copy_field(object, "Token", out->token, sizeof out->token)) &&
           (expires == NULL || json_is_null(expires) ||
            (copy_field(object, "Expiration", expiration, sizeof expiration) &&
             parse_expiration(expiration, now_s, &out->lifetime_s)));
}

static bool parse_google_json(const json_t *object, struct s3_temporary_credentials *out)
{
    const json_t *expires_in = json_object_get(object, "expires_in");

    out->lifetime_s = clamp_lifetime(json_integer_value(expires_in));
    return json_is_integer(expires_in) && copy_field(object, "access_token", out->token, sizeof out->token);
}

bool s3_identity_parse(enum s3_identity_kind kind, const char *body, int64_t now_s,
                       struct s3_temporary_credentials *out)
{
    json_t *object = kind == S3_IDENTITY_WEB ? NULL : json_loads(body, 0, NULL);
    bool is_parsed;

    *out = (struct s3_temporary_credentials){0};
    is_parsed = kind == S3_IDENTITY_WEB   ? parse_sts(body, now_s, out)
                : kind == S3_IDENTITY_GKE ? parse_google_json(object, out)
                                          : parse_aws_json(object, now_s, out);
    cleanse_and_release(object);
    if (!is_parsed)
        OPENSSL_cleanse(out, sizeof *out);
    return is_parsed;
}

bool s3_identity_parse_role(const char *body, char out[S3_ROLE_NAME_BYTES])
{
    size_t length = strspn(body, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+=,.@_-");

    if (length <= strspn(body, ".") || length >= S3_ROLE_NAME_BYTES ||
        body[length + strspn(body + length, "\r\n")] != '\0')
        return false;
    memcpy(out, body, length);
    out[length] = '\0';
    return true;
}

/* --- errors ------------------------------------------------------------------------------------------------------- */
static void copy_either(const json_t *object, const char *name, const char *other_name, char *out, size_t out_bytes)
{
    const json_t *value = json_is_string(json_object_get(object, name)) ? json_object_get(object, name)
                                                                        : json_object_get(object, other_name);

    if (json_is_string(value))
        snprintf(out, out_bytes, "%s", json_string_value(value));
}

/* The beginning is enough: a service may truncate the token that it quotes. */
static bool repeats(const char *body, const char *token)
{
    return token[0] != '\0' && memmem(body, strlen(body), token, strnlen(token, ECHO_BYTES)) != NULL;
}

void s3_identity_parse_refusal(long status, const char *body, const char *sent_token, char out[S3_REFUSAL_BYTES])
{
    json_t *object = json_loads(body, 0, NULL);
    char code[64] = "", message[S3_REFUSAL_BYTES - sizeof code - 2] = "";
    size_t length;

    (void)s3_element(body, "Code", code, sizeof code);
    (void)s3_element(body, "Message", message, sizeof message);
    copy_either(object, "Code", "code", code, sizeof code);
    copy_either(object, "Message", "message", message, sizeof message);
    if (status >= 400 && object == NULL && strchr(body, '<') == NULL) /* Pod Identity and GKE use plain text */
        snprintf(message, sizeof message, "%s", body);
    cleanse_and_release(object);
    snprintf(out, S3_REFUSAL_BYTES, "%s%s%s", code, code[0] != '\0' && message[0] != '\0' ? ": " : "", message);
    length = repeats(body, sent_token) ? 0 : strlen(out);
    for (size_t i = 0; i < length; i++)
        if ((unsigned char)out[i] < ' ' || (unsigned char)out[i] > '~')
            out[i] = ' ';
    while (length > 0 && (out[length - 1] == ' ' || out[length - 1] == '.'))
        length--;
    memset(out + length, 0, S3_REFUSAL_BYTES - length);
}
