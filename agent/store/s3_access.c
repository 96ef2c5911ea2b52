#include "s3_access.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "store_parts.h"

static bool read_region(const char *text, char out[S3_REGION_BYTES], struct usher_error *err)
{
    size_t length = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");

    if (text[length] != '\0' || length >= S3_REGION_BYTES)
        return store_refuse(err, "the S3 region is invalid",
                            "set --s3-region, or AWS_REGION, to a name such as eu-central-1, without quotes");
    snprintf(out, S3_REGION_BYTES, "%.*s", S3_REGION_BYTES - 1, length > 0 ? text : "us-east-1");
    return true;
}

struct endpoint {
    const char *scheme, *host, *path; /* the last two are not terminated */
    size_t host_bytes, path_bytes;
};

static void write_address(const struct endpoint *endpoint, const char *bucket, bool is_virtual, struct s3_access *out)
{
    snprintf(out->host, sizeof out->host, "%s%s%.*s", is_virtual ? bucket : "", is_virtual ? "." : "",
             (int)endpoint->host_bytes, endpoint->host);
    out->origin_bytes = strlen(endpoint->scheme) + strlen(out->host);
    snprintf(out->base, sizeof out->base, "%s%s%s%.*s%.*s%s%s", endpoint->scheme, is_virtual ? bucket : "",
             is_virtual ? "." : "", (int)endpoint->host_bytes, endpoint->host, (int)endpoint->path_bytes,
             endpoint->path, is_virtual ? "" : "/", is_virtual ? "" : bucket);
}

static const char *domain_of_aws(const char *region)
{
    static const struct {
        const char *prefix, *domain;
    } partitions[] = {{"cn-", "amazonaws.com.cn"}, {"eusc-", "amazonaws.eu"}};

    for (size_t i = 0; i < sizeof partitions / sizeof partitions[0]; i++)
        if (strncmp(region, partitions[i].prefix, strlen(partitions[i].prefix)) == 0)
            return partitions[i].domain;
    return "amazonaws.com";
}

/* AWS prefers virtual-hosted-style URLs, but a bucket name with a dot would not match its wildcard certificate. */
static void address_of_aws(const char *bucket, enum s3_addressing addressing, struct s3_access *out)
{
    char host[S3_REGION_BYTES + 32];
    struct endpoint endpoint = {.scheme = "https://", .host = host, .path = ""};

    snprintf(host, sizeof host, "s3.%s.%s", out->region, domain_of_aws(out->region));
    endpoint.host_bytes = strlen(host);
    write_address(
        &endpoint, bucket,
        addressing == S3_ADDRESSING_UNKNOWN ? strpbrk(bucket, "._") == NULL : addressing == S3_ADDRESSING_VIRTUAL, out);
}

static bool ends_with(const char *text, size_t length, const char *end)
{
    return length >= strlen(end) && strncmp(text + length - strlen(end), end, strlen(end)) == 0;
}

static bool is_ip_address(const struct endpoint *endpoint)
{
    return endpoint->host[0] == '[' || strspn(endpoint->host, "0123456789.:") >= endpoint->host_bytes;
}

static bool address_of_endpoint(const char *bucket, struct endpoint *endpoint, enum s3_addressing addressing,
                                struct s3_access *out, struct usher_error *err)
{
    const char *usual_port = strcmp(endpoint->scheme, "https://") == 0 ? ":443" : ":80";
    size_t name = strlen(bucket);
    bool starts_with_bucket = strncmp(endpoint->host, bucket, name) == 0 && endpoint->host[name] == '.';

    /* Proxies drop the default port from the Host header, which is signed. */
    if (ends_with(endpoint->host, endpoint->host_bytes, usual_port))
        endpoint->host_bytes -= strlen(usual_port);
    if ((starts_with_bucket && addressing != S3_ADDRESSING_PATH && strncmp(endpoint->host + name, ".s3.", 4) == 0) ||
        (ends_with(endpoint->path, endpoint->path_bytes, bucket) &&
         endpoint->path[endpoint->path_bytes - name - 1] == '/'))
        return store_refuse(
            err, "the S3 endpoint also contains the bucket name",
            "remove it from --s3-endpoint; if the server's own host name starts with it, set --s3-addressing=path");
    if (addressing == S3_ADDRESSING_VIRTUAL && is_ip_address(endpoint))
        return store_refuse(err, "--s3-addressing=virtual needs a host name, and --s3-endpoint has an IP address",
                            "use the server's DNS name, or --s3-addressing=path");
    out->host_may_be_bucket = starts_with_bucket && addressing == S3_ADDRESSING_UNKNOWN;
    write_address(endpoint, bucket, addressing == S3_ADDRESSING_VIRTUAL, out);
    return true;
}

static bool read_endpoint(const char *bucket, const char *text, enum s3_addressing addressing, struct s3_access *out,
                          struct usher_error *err)
{
    const char *host = strstr(text, "://"), *path;
    size_t length = strlen(text);
    struct endpoint endpoint;

    if (host == NULL || (strncasecmp(text, "http://", 7) != 0 && strncasecmp(text, "https://", 8) != 0))
        return store_refuse(
            err, "the S3 endpoint does not begin with http:// or https://",
            "set --s3-endpoint or AWS_ENDPOINT_URL_S3 to a URL such as https://minio.example:9000, without quotes");
    host += 3;
    while (length > 0 && text[length - 1] == '/')
        length--;
    path = host + strcspn(host, "/");
    if (path == host || strpbrk(host, "@?#\\\"' \t\r\n") != NULL)
        return store_refuse(err, "the S3 endpoint is not a valid URL",
                            "set --s3-endpoint to http(s)://HOST:PORT, without credentials or a bucket name");
    endpoint = (struct endpoint){.scheme = strncasecmp(text, "https", 5) == 0 ? "https://" : "http://",
                                 .host = host,
                                 .host_bytes = (size_t)(path - host),
                                 .path = path,
                                 .path_bytes = text + length > path ? (size_t)(text + length - path) : 0};
    return address_of_endpoint(bucket, &endpoint, addressing, out, err);
}

static bool read_encryption(const struct s3_settings *settings, struct s3_access *out, struct usher_error *err)
{
    for (const char *at = settings->kms_key_id; *at != '\0'; at++)
        if ((unsigned char)*at <= ' ' || *at == '"' || *at == '\'')
            return store_refuse(err, "--s3-sse-kms-key-id contains a quote, a space or a line break",
                                "give only the key's ID, alias or ARN");
    snprintf(out->kms_key_id, sizeof out->kms_key_id, "%s", settings->kms_key_id);
    if (settings->encryption == S3_ENCRYPTION_KMS || out->kms_key_id[0] != '\0')
        out->encryption = "aws:kms";
    else if (settings->encryption == S3_ENCRYPTION_AES256)
        out->encryption = "AES256";
    return true;
}

/* Google Cloud Storage rejects x-amz-* headers alongside its own, and its bearer token is as sensitive as a
 * password. */
static bool check_bearer(const struct s3_access *access, struct usher_error *err)
{
    if (access->encryption != NULL)
        return store_refuse(err, "--s3-sse and --s3-sse-kms-key-id cannot be combined with --s3-identity=gke",
                            "remove them: Google Cloud Storage always encrypts, with the bucket's default key");
    return s3_url_is_confidential(access->base) ||
           store_refuse(err, "--s3-identity=gke would send its access token over the network unencrypted",
                        "use https:// in --s3-endpoint");
}

/* AWS_ENDPOINT_URL does not apply to STS: the chart sets it to the S3 server. */
static bool select_identity(const struct s3_settings *settings, char *const environment[], struct s3_access *out,
                            struct usher_error *err)
{
    char sts_url[S3_REGION_BYTES + 64];

    snprintf(sts_url, sizeof sts_url, "https://sts.%s.%s/", out->region, domain_of_aws(out->region));
    if (!s3_identity_select(settings->identity, sts_url, environment, &out->identity, err))
        return false;
    if (out->identity.kind == S3_IDENTITY_UNKNOWN)
        return store_refuse(err, "no S3 credentials are configured",
                            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or --s3-credentials=FILE; or give the "
                            "pod an IAM role and restart it; or set --s3-identity to ec2 or gke");
    return out->identity.kind != S3_IDENTITY_GKE || check_bearer(out, err);
}

bool s3_access_read(const char *bucket, const struct s3_settings *settings, char *const environment[],
                    struct s3_access *out, struct usher_error *err)
{
    bool defaults_to_google = settings->identity == S3_IDENTITY_GKE && settings->endpoint[0] == '\0';
    const char *endpoint = defaults_to_google ? "https://storage.googleapis.com" : settings->endpoint;

    *out = (struct s3_access){0};
    snprintf(out->cacert, sizeof out->cacert, "%s", settings->cacert);
    if (!read_region(settings->region, out->region, err))
        return false;
    if (endpoint[0] == '\0')
        address_of_aws(bucket, settings->addressing, out);
    else if (!read_endpoint(bucket, endpoint, settings->addressing, out, err))
        return false;
    return read_encryption(settings, out, err) && s3_credentials_read(settings, environment, out, err) &&
           (out->key[0] != '\0' || select_identity(settings, environment, out, err));
}

void s3_secret_text_done(struct bounded_text *text)
{
    if (text->data != NULL)
        OPENSSL_cleanse(text->data, text->length_bytes);
    bounded_text_done(text);
}
