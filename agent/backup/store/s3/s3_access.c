#include "s3_access.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/store/store_parts.h"
#include "usher/net/url.h"
#include "usher/util/typed_text.h"

static bool read_region(const char *text, char out[S3_REGION_BYTES], struct usher_error *err)
{
    size_t length = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");

    if (text[length] != '\0' || length >= S3_REGION_BYTES)
        return store_refuse(err, "the S3 region is invalid",
                            "set --s3-region, or AWS_REGION, to a name such as eu-central-1, without quotes (chart: "
                            "snapshots.s3.region)");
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

/* The AWS partition of a region, and the variant of its endpoints that the SDKs' variables select. */
struct aws_variant {
    const char *domain, *dual_stack_domain;
    bool is_fips, is_dual_stack;
};

static bool read_switch(char *const environment[], const char *name, bool *out, struct usher_error *err)
{
    enum tri value = typed_text_switch(s3_variable(environment, name));
    char what[128];

    snprintf(what, sizeof what, "%s is invalid", name);
    *out = value == TRI_YES;
    return value != TRI_UNKNOWN || store_refuse(err, what, "set it to true or false, without quotes");
}

static bool read_variant(const char *region, char *const environment[], struct aws_variant *out,
                         struct usher_error *err)
{
    bool is_china = strncmp(region, "cn-", 3) == 0;

    *out = (struct aws_variant){.domain = "amazonaws.com", .dual_stack_domain = "api.aws"};
    if (is_china)
        *out = (struct aws_variant){.domain = "amazonaws.com.cn", .dual_stack_domain = "api.amazonwebservices.com.cn"};
    if (strncmp(region, "eusc-", 5) == 0)
        *out = (struct aws_variant){.domain = "amazonaws.eu", .dual_stack_domain = "api.amazonwebservices.eu"};
    return read_switch(environment, "AWS_USE_FIPS_ENDPOINT", &out->is_fips, err) &&
           read_switch(environment, "AWS_USE_DUALSTACK_ENDPOINT", &out->is_dual_stack, err) &&
           (!is_china || !out->is_fips ||
            store_refuse(err, "the AWS regions in China have no FIPS endpoints", "unset AWS_USE_FIPS_ENDPOINT"));
}

/* AWS prefers virtual-hosted-style URLs, but a bucket name with a dot would not match its wildcard certificate. */
static void address_of_aws(const char *bucket, const struct aws_variant *aws, enum s3_addressing addressing,
                           struct s3_access *out)
{
    char host[S3_REGION_BYTES + 64];
    struct endpoint endpoint = {.scheme = "https://", .host = host, .path = ""};

    snprintf(host, sizeof host, "s3%s%s.%s.%s", aws->is_fips ? "-fips" : "", aws->is_dual_stack ? ".dualstack" : "",
             out->region, aws->domain);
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
        return store_refuse(err, "the S3 endpoint also contains the bucket name",
                            "remove it from --s3-endpoint (chart: snapshots.s3.endpoint); if the server's own host "
                            "name starts with it, set --s3-addressing=path");
    if (addressing == S3_ADDRESSING_VIRTUAL && is_ip_address(endpoint))
        return store_refuse(err, "--s3-addressing=virtual needs a host name, and --s3-endpoint has an IP address",
                            "use the server's DNS name, or --s3-addressing=path (chart: snapshots.s3.addressing)");
    out->host_may_be_bucket = starts_with_bucket && addressing == S3_ADDRESSING_UNKNOWN;
    write_address(endpoint, bucket, addressing == S3_ADDRESSING_VIRTUAL, out);
    return true;
}

static bool read_endpoint(const char *bucket, const char *text, enum s3_addressing addressing, struct s3_access *out,
                          struct usher_error *err)
{
    struct url_parts url = url_split(text);
    const char *host = url.authority.start, *path = url.path;
    bool is_https = url_span_is(url.scheme, "https");
    size_t length = strlen(text);
    struct endpoint endpoint;

    if (!is_https && !url_span_is(url.scheme, "http"))
        return store_refuse(err, "the S3 endpoint does not begin with http:// or https://",
                            "set --s3-endpoint or AWS_ENDPOINT_URL_S3 to a URL such as https://minio.example:9000, "
                            "without quotes (chart: snapshots.s3.endpoint)");
    while (length > 0 && text[length - 1] == '/')
        length--;
    if (path == host || strpbrk(host, "@?#\\\"' \t\r\n") != NULL)
        return store_refuse(err, "the S3 endpoint is not a valid URL",
                            "set --s3-endpoint to http(s)://HOST:PORT, without credentials or a bucket name (chart: "
                            "snapshots.s3.endpoint)");
    endpoint = (struct endpoint){.scheme = is_https ? "https://" : "http://",
                                 .host = host,
                                 .host_bytes = url.authority.length,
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

/* Google Cloud Storage rejects x-amz-* headers alongside its own, and its bearer token is as secret as a password. */
static bool check_bearer(const struct s3_access *access, struct usher_error *err)
{
    if (access->encryption != NULL)
        return store_refuse(err, "--s3-sse and --s3-sse-kms-key-id cannot be combined with --s3-identity=gke",
                            "remove them: Google Cloud Storage always encrypts, with the bucket's default key");
    return s3_url_is_confidential(access->base) ||
           store_refuse(err, "--s3-identity=gke would send its access token over the network unencrypted",
                        "use https:// in --s3-endpoint (chart: snapshots.s3.endpoint)");
}

/* AWS_ENDPOINT_URL does not apply to STS: the chart sets it to the S3 server. */
static bool select_identity(const struct s3_settings *settings, char *const environment[], struct s3_access *out,
                            struct usher_error *err)
{
    char sts_url[S3_REGION_BYTES + 64] = "";
    struct aws_variant aws;

    if (s3_variable(environment, "AWS_WEB_IDENTITY_TOKEN_FILE")[0] != '\0' &&
        s3_variable(environment, "AWS_ENDPOINT_URL_STS")[0] == '\0') {
        if (!read_variant(out->region, environment, &aws, err))
            return false;
        /* In GovCloud, the standard endpoint of STS is the FIPS endpoint. */
        aws.is_fips &= aws.is_dual_stack || strncmp(out->region, "us-gov-", 7) != 0;
        snprintf(sts_url, sizeof sts_url, "https://sts%s.%s.%s/", aws.is_fips ? "-fips" : "", out->region,
                 aws.is_dual_stack ? aws.dual_stack_domain : aws.domain);
    }
    if (!s3_identity_select(settings->identity, sts_url, environment, &out->identity, err))
        return false;
    if (out->identity.kind == S3_IDENTITY_UNKNOWN)
        return store_refuse(err, "no S3 credentials are configured",
                            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or --s3-credentials=FILE (chart: "
                            "snapshots.s3.secretName); or give the pod an IAM role and restart it; or set "
                            "--s3-identity to ec2 or gke (chart: snapshots.s3.identity)");
    return out->identity.kind != S3_IDENTITY_GKE || check_bearer(out, err);
}

/* --- static credentials ------------------------------------------------------------------------------------------- */
enum { CREDENTIALS_BYTES = 64 * 1024, S3_PROBLEM_BYTES = 1200 };

/* Trims the whitespace that a file, a YAML block or an editor may have added. The value never appears in a message. */
static bool copy_secret(const char *name, const char *text, size_t length, char *out, size_t out_bytes,
                        struct usher_error *err)
{
    char what[S3_PROBLEM_BYTES];

    while (length > 0 && strchr(" \t\r\n", text[0]) != NULL)
        text++, length--;
    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        length--;
    for (size_t i = 0; i < length; i++)
        if ((unsigned char)text[i] <= ' ' || text[i] == '"' || text[i] == '\'') {
            snprintf(what, sizeof what, "%s contains a quote, a space or a line break", name);
            return store_refuse(err, what, "remove that character: the value must be only the credential itself");
        }
    if (length >= out_bytes) {
        snprintf(what, sizeof what, "%s is too long for an S3 credential", name);
        return store_refuse(err, what, "check its value");
    }
    memcpy(out, text, length);
    out[length] = '\0';
    return true;
}

static bool read_variable(char *const environment[], const char *name, char *out, size_t out_bytes,
                          struct usher_error *err)
{
    const char *text = s3_variable(environment, name);
    return copy_secret(name, text, strlen(text), out, out_bytes, err);
}

/* Parses a line NAME = VALUE in the profile's section. */
static bool parse_line(const char *line, size_t length, struct s3_access *out, struct usher_error *err)
{
    static const char *const names[] = {"aws_access_key_id", "aws_secret_access_key", "aws_session_token"};
    const char *equals = memchr(line, '=', length);
    size_t name = equals != NULL ? (size_t)(equals - line) : 0;

    while (name > 0 && strchr(" \t", line[name - 1]) != NULL)
        name--;
    for (size_t i = 0; i < 3 && equals != NULL; i++)
        if (strlen(names[i]) == name && strncasecmp(line, names[i], name) == 0)
            return copy_secret(names[i], equals + 1, length - (size_t)(equals + 1 - line),
                               i == 0   ? out->key
                               : i == 1 ? out->secret
                                        : out->token,
                               i == 2 ? sizeof out->token : sizeof out->secret, err);
    return true;
}

/* If `profile` is NULL, the lines of all sections are used. */
static bool parse_profile(const char *text, const char *profile, struct s3_access *out, struct usher_error *err)
{
    bool is_ours = profile == NULL;
    size_t length;

    for (const char *line = text; *line != '\0'; line += length + (line[length] == '\n' ? 1 : 0)) {
        line += strspn(line, " \t");
        length = strcspn(line, "\n");
        if (line[0] == '[' && profile != NULL)
            is_ours = strncmp(line + 1, profile, strlen(profile)) == 0 && line[1 + strlen(profile)] == ']';
        else if (is_ours && !parse_line(line, length, out, err))
            return false;
    }
    return true;
}

static bool refuse_empty_profile(const char *path, const char *profile, struct usher_error *err)
{
    char what[S3_PROBLEM_BYTES];

    snprintf(what, sizeof what, "%.1000s has no credentials for the profile %.100s", path, profile);
    return store_refuse(err, what,
                        "add aws_access_key_id = KEY and aws_secret_access_key = SECRET under [PROFILE] in that file, "
                        "or select another profile with AWS_PROFILE");
}

static bool read_file(const char *path, const char *profile, struct s3_access *out, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = CREDENTIALS_BYTES};
    enum text_file_state state = typed_text_read(path, CREDENTIALS_BYTES, &text, err);
    bool is_read = state == TEXT_FILE_READ && parse_profile(bounded_text_c(&text), profile, out, err) &&
                   (out->key[0] != '\0' || out->secret[0] != '\0' || refuse_empty_profile(path, profile, err));

    if (state == TEXT_FILE_ABSENT)
        usher_error_set(err, "cannot read the access keys for S3: the credentials file %s does not exist", path);
    s3_secret_text_done(&text);
    return is_read;
}

/* Credentials on standard input override those that this process was started with. They are kept until exit: the input
 * can be read only once, and a restore opens both its source and a location to compare it with. */
static bool read_stdin(struct s3_access *out, struct usher_error *err)
{
    static struct bounded_text text = {.max_bytes = CREDENTIALS_BYTES};

    if (text.data == NULL) {
        char byte;
        while (!text.overflowed && fread(&byte, 1, 1, stdin) == 1)
            (void)bounded_text_add(&text, &byte, 1);
        if (!text.overflowed && !typed_text_decode(&text))
            text.overflowed = true;
    }
    if (text.overflowed)
        return usher_error_set(err, "the S3 credentials on standard input are larger than 64 KiB");
    if (!parse_profile(bounded_text_c(&text), NULL, out, err))
        return false;
    /* The plugin sends empty values for a Secret that lacks the keys. The pod's identity must not stand in for them. */
    return out->key[0] != '\0' || strcasestr(bounded_text_c(&text), "aws_access_key_id") == NULL ||
           store_refuse(err, "the access key ID for S3 on standard input is empty",
                        "give the Secret or file of the credentials both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

static bool read_mounted_file(const char *directory, const char *name, char *out, size_t out_bytes,
                              struct usher_error *err)
{
    char path[PATH_BYTES + 64];
    struct bounded_text text = {.max_bytes = CREDENTIALS_BYTES};
    enum text_file_state state;
    bool is_read;

    snprintf(path, sizeof path, "%s/%s", directory, name);
    state = typed_text_read(path, CREDENTIALS_BYTES, &text, err);
    is_read = (state == TEXT_FILE_READ || state == TEXT_FILE_ABSENT) &&
              copy_secret(path, bounded_text_c(&text), text.length_bytes, out, out_bytes, err);
    s3_secret_text_done(&text);
    return is_read;
}

/* The volume of a Secret that does not exist is empty. */
static bool refuse_mounted_secret(const char *directory, const struct s3_access *access, struct usher_error *err)
{
    usher_error_set(err, "the mounted Secret lacks the credentials for S3, or does not exist");
    usher_error_seen(err, "%s/%s is missing or empty", directory,
                     access->key[0] == '\0' ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY");
    usher_error_next(err, "create that Secret (chart: snapshots.s3.secretName) with the keys AWS_ACCESS_KEY_ID and "
                          "AWS_SECRET_ACCESS_KEY. The pods need no restart");
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

/* The kubelet replaces all files at once, but maybe between two of our reads. Rereading the key ID detects that. */
static bool read_mounted_secret(const char *directory, struct s3_access *out, struct usher_error *err)
{
    char key[S3_KEY_BYTES];

    for (int attempt = 0; attempt < 3; attempt++) {
        if (!read_mounted_file(directory, "AWS_ACCESS_KEY_ID", out->key, sizeof out->key, err) ||
            !read_mounted_file(directory, "AWS_SECRET_ACCESS_KEY", out->secret, sizeof out->secret, err) ||
            !read_mounted_file(directory, "AWS_SESSION_TOKEN", out->token, sizeof out->token, err) ||
            !read_mounted_file(directory, "AWS_ACCESS_KEY_ID", key, sizeof key, err))
            return false;
        if (strcmp(key, out->key) == 0)
            return (out->key[0] != '\0' && out->secret[0] != '\0') || refuse_mounted_secret(directory, out, err);
    }
    return usher_error_set(err, "the credentials in %s keep changing", directory);
}

/* For older images and plugins the chart also passes the Secret as variables, which go stale. An AWS_ACCESS_KEY_ID that
 * differs from its copy S3_SECRET_INITIAL_KEY_ID was set on purpose (`kubectl exec -- env`, `kubectl set env`). */
static bool is_overridden(char *const environment[])
{
    const char *initial = s3_variable(environment, "S3_SECRET_INITIAL_KEY_ID"),
               *key = s3_variable(environment, "AWS_ACCESS_KEY_ID");

    return initial[0] != '\0' && key[0] != '\0' && strcmp(initial, key) != 0;
}

static bool read_default_sources(const struct s3_settings *settings, char *const environment[], struct s3_access *out,
                                 struct usher_error *err)
{
    const char *profile = s3_variable(environment, "AWS_PROFILE"), *home = s3_variable(environment, "HOME");
    const char *file = settings->credentials_file;
    char default_file[PATH_BYTES];
    struct stat entry;

    if (stat(file, &entry) == 0 && S_ISDIR(entry.st_mode) && !is_overridden(environment))
        return read_mounted_secret(file, out, err);
    if (!read_variable(environment, "AWS_ACCESS_KEY_ID", out->key, sizeof out->key, err) ||
        !read_variable(environment, "AWS_SECRET_ACCESS_KEY", out->secret, sizeof out->secret, err) ||
        !read_variable(environment, "AWS_SESSION_TOKEN", out->token, sizeof out->token, err))
        return false;
    snprintf(default_file, sizeof default_file, "%s/.aws/credentials", home);
    if (file[0] == '\0' && home[0] != '\0' && settings->identity == S3_IDENTITY_UNKNOWN &&
        access(default_file, F_OK) == 0)
        file = default_file;
    if (out->key[0] == '\0' && out->secret[0] == '\0' && file[0] != '\0') {
        out->token[0] = '\0'; /* it belongs to different credentials */
        return read_file(file, profile[0] != '\0' ? profile : "default", out, err);
    }
    return true;
}

/* If there are no static credentials, this succeeds and leaves the key empty. */
static bool read_credentials(const struct s3_settings *settings, char *const environment[], struct s3_access *out,
                             struct usher_error *err)
{
    if (!(strcmp(settings->credentials_file, "-") == 0 ? read_stdin(out, err)
                                                       : read_default_sources(settings, environment, out, err)))
        return false;
    return (out->key[0] == '\0') == (out->secret[0] == '\0') ||
           store_refuse(err, "the S3 credentials are incomplete",
                        "set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

bool s3_access_read(const char *bucket, const struct s3_settings *settings, char *const environment[],
                    struct s3_access *out, struct usher_error *err)
{
    bool defaults_to_google = settings->identity == S3_IDENTITY_GKE && settings->endpoint[0] == '\0';
    const char *endpoint = defaults_to_google ? "https://storage.googleapis.com" : settings->endpoint;
    struct aws_variant aws;

    *out = (struct s3_access){0};
    snprintf(out->cacert, sizeof out->cacert, "%s", settings->cacert);
    if (!read_region(settings->region, out->region, err))
        return false;
    if (endpoint[0] == '\0' && !read_variant(out->region, environment, &aws, err))
        return false;
    if (endpoint[0] == '\0')
        address_of_aws(bucket, &aws, settings->addressing, out);
    else if (!read_endpoint(bucket, endpoint, settings->addressing, out, err))
        return false;
    return read_encryption(settings, out, err) && read_credentials(settings, environment, out, err) &&
           (out->key[0] != '\0' || select_identity(settings, environment, out, err));
}

void s3_access_erase(struct s3_access *access) { OPENSSL_cleanse(access, sizeof *access); }

void s3_secret_text_done(struct bounded_text *text)
{
    if (text->data != NULL)
        OPENSSL_cleanse(text->data, text->length_bytes);
    bounded_text_done(text);
}
