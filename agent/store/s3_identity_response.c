/* Parses the responses of the credential services: XML from STS, JSON from the others. */
#include <jansson.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "s3_identity.h"
#include "s3_xml.h"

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

/* RFC 3339, such as 2026-12-31T23:59:59Z or 2026-12-31T23:59:59.123+00:00. */
static bool parse_expiration(const char *text, int64_t now_s, int64_t *out_lifetime_s)
{
    struct tm time = {0}, zone = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &time);

    if (rest != NULL && rest[0] == '.')
        rest += 1 + strspn(rest + 1, "0123456789");
    rest = rest != NULL ? strptime(rest, "%z", &zone) : NULL;
    if (rest == NULL || rest[0] != '\0')
        return false;
    *out_lifetime_s = clamp_lifetime(timegm(&time) - zone.tm_gmtoff - now_s);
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
    if (status >= 400 && object == NULL &&
        strchr(body, '<') == NULL) /* the Pod Identity agent and GKE respond in plain text */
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
