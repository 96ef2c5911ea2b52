/* The variables and default addresses are those of the AWS and Google Cloud SDKs. */
#include "s3_identity.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "store_parts.h"

enum { HOST_BYTES = 256, RENEW_MARGIN_MS = 15 * 60 * 1000 };

const char *s3_variable(char *const environment[], const char *name)
{
    size_t length = strlen(name);

    for (; *environment != NULL; environment++)
        if (strncmp(*environment, name, length) == 0 && (*environment)[length] == '=')
            return *environment + length + 1;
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
            "are "
            "injected only when a pod is created. On ECS, give the task a role");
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
    case S3_IDENTITY_WEB:
        return select_web(default_sts_url, environment, out, err);
    case S3_IDENTITY_CONTAINER:
        return select_container(environment, out, err);
    case S3_IDENTITY_EC2:
        return select_ec2(environment, out, err);
    case S3_IDENTITY_GKE:
        return select_gke(environment, out, err);
    case S3_IDENTITY_UNKNOWN:
        break;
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
