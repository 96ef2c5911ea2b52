/* Which credential service is selected, and how its responses are parsed. Nothing here sends a request: the addresses
 * are only compared. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "backup/store/s3/s3_access.h"

#define WEB "AWS_ROLE_ARN=arn:aws:iam::1:role/r", "AWS_WEB_IDENTITY_TOKEN_FILE=/token"
#define FULL "AWS_CONTAINER_CREDENTIALS_FULL_URI="
#define RELATIVE "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI="
#define GKE_PATH "/computeMetadata/v1/instance/service-accounts/default/token"

enum { NOW_S = 1798761600 /* 2027-01-01T00:00:00Z */, MINUTE_MS = 60 * 1000 };

static struct s3_access access;
static struct usher_error err;

/* `expected` is the service's URL, "" for static credentials, or else a part of the error. */
static const struct {
    enum s3_identity_kind wanted;
    const char *environment[5], *expected;
} selections[] = {
    {S3_IDENTITY_UNKNOWN, {NULL}, "no S3 credentials"},
    {S3_IDENTITY_UNKNOWN,
     {"AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1", "GCE_METADATA_HOST=127.0.0.1"},
     "no S3 credentials"},
    {S3_IDENTITY_UNKNOWN, {WEB, "AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b"}, ""},
    {S3_IDENTITY_EC2, {"AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b"}, ""},
    {S3_IDENTITY_UNKNOWN, {WEB, "AWS_ACCESS_KEY_ID=a"}, "credentials are incomplete"},
    {S3_IDENTITY_UNKNOWN, {WEB}, "https://sts.us-east-1.amazonaws.com/"},
    {S3_IDENTITY_UNKNOWN, {WEB, "AWS_ENDPOINT_URL=https://minio.example"}, "https://sts.us-east-1.amazonaws.com/"},
    {S3_IDENTITY_UNKNOWN,
     {WEB, "AWS_ENDPOINT_URL_STS=https://sts.example", FULL "http://127.0.0.1/"},
     "https://sts.example"},
    {S3_IDENTITY_UNKNOWN, {WEB, "AWS_ENDPOINT_URL_STS=sts.example"}, "AWS_ENDPOINT_URL_STS does not give a valid"},
    {S3_IDENTITY_UNKNOWN,
     {WEB, "AWS_ENDPOINT_URL_STS=https://user:password@sts.example"},
     "AWS_ENDPOINT_URL_STS does not give a valid"},
    {S3_IDENTITY_WEB, {FULL "http://127.0.0.1/"}, "eks.amazonaws.com/role-arn"},
    {S3_IDENTITY_CONTAINER, {WEB}, "Pod Identity association"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://169.254.170.23/v1/credentials"}, "http://169.254.170.23/v1/credentials"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://[fd00:ec2::23]/v1/credentials"}, "http://[fd00:ec2::23]/v1/credentials"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://localhost:80/c"}, "http://localhost:80/c"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://127.9.9.9/c"}, "http://127.9.9.9/c"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://[::1]/c"}, "http://[::1]/c"},
    {S3_IDENTITY_UNKNOWN, {FULL "https://vault.example/c"}, "https://vault.example/c"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://vault.example/c"}, "unencrypted"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://169.254.169.254/c"}, "unencrypted"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://169.254.170.230/c"}, "unencrypted"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://127.0.0.1.example/c"}, "unencrypted"},
    {S3_IDENTITY_UNKNOWN, {FULL "http://127.0.0.1:password@vault.example/c"}, "does not give a valid"},
    {S3_IDENTITY_UNKNOWN, {FULL "file:///etc/passwd"}, "does not give a valid"},
    {S3_IDENTITY_UNKNOWN,
     {FULL "http://127.0.0.1/", RELATIVE "/v2/credentials/id"},
     "http://169.254.170.2/v2/credentials/id"},
    {S3_IDENTITY_UNKNOWN, {RELATIVE ".example/c"}, "does not start with a slash"},
    {S3_IDENTITY_EC2, {WEB}, "http://169.254.169.254/latest/"},
    {S3_IDENTITY_EC2, {"AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE=IPv6"}, "http://[fd00:ec2::254]/latest/"},
    {S3_IDENTITY_EC2, {"AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:1/"}, "http://127.0.0.1:1/latest/"},
    {S3_IDENTITY_EC2, {"AWS_EC2_METADATA_DISABLED=True"}, "AWS_EC2_METADATA_DISABLED is true"},
    {S3_IDENTITY_GKE, {NULL}, "http://metadata.google.internal" GKE_PATH},
    {S3_IDENTITY_GKE, {"GCE_METADATA_HOST=127.0.0.1:1"}, "http://127.0.0.1:1" GKE_PATH},
    {S3_IDENTITY_GKE, {"GCE_METADATA_HOST=http://127.0.0.1"}, "is not a host name"},
};

static bool read_access(const struct s3_settings *settings, const char *const environment[])
{
    err = (struct usher_error){0};
    return s3_access_read("backups", settings, (char *const *)environment, &access, &err);
}

static void selects_the_service(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof selections / sizeof selections[0]; i++) {
        const struct s3_settings settings = {.identity = selections[i].wanted};
        const char *expected = selections[i].expected;
        bool is_valid = expected[0] == '\0' || strncmp(expected, "http", 4) == 0;

        if (read_access(&settings, selections[i].environment) != is_valid ||
            (is_valid ? strcmp(access.identity.url, expected) != 0
                      : strstr(err.text, expected) == NULL || err.exit != USHER_EXIT_USAGE ||
                            strstr(err.text, "password") != NULL))
            fail_msg("row %zu: %s %s", i, access.identity.url, err.text);
    }
}

static void sts_is_in_the_partition_of_the_region(void **state)
{
    const struct s3_settings settings = {.region = "cn-north-1"};

    (void)state;
    assert_true(read_access(&settings, (const char *const[]){WEB, NULL}));
    assert_string_equal(access.identity.url, "https://sts.cn-north-1.amazonaws.com.cn/");
}

static void a_google_token_goes_to_google_over_https(void **state)
{
    const char *const none[] = {NULL};

    (void)state;
    assert_true(read_access(&(struct s3_settings){.identity = S3_IDENTITY_GKE}, none));
    assert_string_equal(access.base, "https://storage.googleapis.com/backups");
    assert_false(read_access(
        &(struct s3_settings){.identity = S3_IDENTITY_GKE, .endpoint = "http://storage.googleapis.com"}, none));
    assert_non_null(strstr(err.text, "unencrypted"));
    assert_false(
        read_access(&(struct s3_settings){.identity = S3_IDENTITY_GKE, .encryption = S3_ENCRYPTION_AES256}, none));
    assert_non_null(strstr(err.text, "--s3-sse"));
}

#define STS(token, expiration)                                                                                         \
    "<AccessKeyId>A</AccessKeyId><SecretAccessKey>S</SecretAccessKey><SessionToken>" token                             \
    "</SessionToken><Expiration>" expiration "</Expiration>"
#define AWS(more) "{\"AccessKeyId\":\"A\",\"SecretAccessKey\":\"S\"" more "}"

static void parses_credentials(void **state)
{
    static const struct {
        enum s3_identity_kind kind;
        const char *body, *token; /* NULL = rejected */
        int64_t lifetime_s;
    } rows[] = {
        {S3_IDENTITY_WEB, STS("T+/=", "2027-01-01T01:00:00Z"), "T+/=", 3600},
        {S3_IDENTITY_WEB, STS("T", "2027-01-01T03:00:00.123+02:00"), "T", 3600},
        {S3_IDENTITY_WEB, STS("T", "2026-01-01T00:00:00Z"), "T", 0},
        {S3_IDENTITY_WEB, STS("T", "9999-01-01T00:00:00Z"), "T", 86400},
        {S3_IDENTITY_WEB, STS("T", "2027-01-01T01:00:00"), NULL, 0},
        {S3_IDENTITY_WEB, STS("", "2027-01-01T01:00:00Z"), NULL, 0},
        {S3_IDENTITY_WEB, STS("T\r\nX:y", "2027-01-01T01:00:00Z"), NULL, 0},
        {S3_IDENTITY_WEB, "<html>Welcome</html>", NULL, 0},
        {S3_IDENTITY_CONTAINER, AWS(",\"Token\":\"T\\/\",\"Expiration\":\"2027-01-01T06:00:00Z\""), "T/", 21600},
        {S3_IDENTITY_CONTAINER, AWS(""), "", 900},
        {S3_IDENTITY_CONTAINER, AWS(",\"Token\":7"), NULL, 0},
        {S3_IDENTITY_EC2, AWS(",\"Token\":\"T\",\"Expiration\":\"soon\""), NULL, 0},
        {S3_IDENTITY_EC2, "{\"AccessKeyId\":\"A\"}", NULL, 0},
        {S3_IDENTITY_GKE, "{\"access_token\":\"ya29.x\",\"expires_in\":3599}", "ya29.x", 3599},
        {S3_IDENTITY_GKE, "{\"access_token\":\"ya29.x\"}", NULL, 0},
        {S3_IDENTITY_GKE, "[]", NULL, 0},
    };
    static struct s3_temporary_credentials credentials;
    static char body[2 * S3_TOKEN_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (s3_identity_parse(rows[i].kind, rows[i].body, NOW_S, &credentials) != (rows[i].token != NULL) ||
            strcmp(credentials.token, rows[i].token != NULL ? rows[i].token : "") != 0 ||
            credentials.lifetime_s != rows[i].lifetime_s)
            fail_msg("%s: %s, %lld s", rows[i].body, credentials.token, (long long)credentials.lifetime_s);
    snprintf(body, sizeof body, STS("%0*d", "2027-01-01T01:00:00Z"), S3_TOKEN_BYTES, 0);
    assert_false(s3_identity_parse(S3_IDENTITY_WEB, body, NOW_S, &credentials));
    snprintf(body, sizeof body, AWS(",\"Token\":\"%0*d\""), S3_TOKEN_BYTES, 0);
    assert_false(s3_identity_parse(S3_IDENTITY_EC2, body, NOW_S, &credentials));
}

static void parses_the_role_name(void **state)
{
    static const char *const invalid[] = {"", "..", "a/b", "a?b", "a\nb", "<html>"};
    char role[S3_ROLE_NAME_BYTES];

    (void)state;
    assert_true(s3_identity_parse_role("eks-node_1.a@b\n", role));
    assert_string_equal(role, "eks-node_1.a@b");
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++)
        assert_false(s3_identity_parse_role(invalid[i], role));
}

static void renews_15_minutes_early_or_at_half_time(void **state)
{
    (void)state;
    assert_int_equal(s3_identity_renew_after_ms((int64_t)60 * MINUTE_MS), 45 * MINUTE_MS);
    assert_int_equal(s3_identity_renew_after_ms((int64_t)4 * MINUTE_MS), 2 * MINUTE_MS);
    assert_int_equal(s3_identity_renew_after_ms(0), 0);
}

/* The renewal fails at the missing token file, and there is no URL to send anything to. */
static void a_failed_renewal_keeps_valid_credentials(void **state)
{
    const struct store_limits limits = {.deadline = deadline_never()};

    (void)state;
    access = (struct s3_access){.key = "A",
                                .identity = {.kind = S3_IDENTITY_WEB, .token_file = "/nonexistent/token"},
                                .expires = deadline_never()};
    assert_true(s3_renew(&access, 1, &limits, &err));
    assert_string_equal(access.key, "A");
    assert_in_range(deadline_left_ms(access.renewal), 1, MINUTE_MS);
    s3_renew_expire(&access);
    assert_false(s3_renew(&access, 1, &limits, &err));
    assert_non_null(strstr(err.text, "/nonexistent/token does not exist"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(selects_the_service),
        cmocka_unit_test(sts_is_in_the_partition_of_the_region),
        cmocka_unit_test(a_google_token_goes_to_google_over_https),
        cmocka_unit_test(parses_credentials),
        cmocka_unit_test(parses_the_role_name),
        cmocka_unit_test(renews_15_minutes_early_or_at_half_time),
        cmocka_unit_test(a_failed_renewal_keeps_valid_credentials),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
