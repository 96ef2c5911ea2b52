/* A bucket's address and credentials, as users configure them. Each input either works or gives an error that names the
 * cause and never the secret. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "backup/store/s3/s3_call.h"
#include "scratch.h"

static struct s3_access access;
static struct usher_error err;

static bool read_access(const char *bucket, const struct s3_settings *settings, const char *key, const char *secret,
                        const char *token)
{
    static char texts[3][200];
    char *environment[] = {texts[0], texts[1], texts[2], NULL};

    snprintf(texts[0], sizeof texts[0], "AWS_ACCESS_KEY_ID=%s", key);
    snprintf(texts[1], sizeof texts[1], "AWS_SECRET_ACCESS_KEY=%s", secret);
    snprintf(texts[2], sizeof texts[2], "%s", token);
    err = (struct usher_error){0};
    return s3_access_read(bucket, settings, environment, &access, &err);
}

/* `expected` is the bucket's address, or a part of the error. */
static const struct {
    const char *bucket, *endpoint, *region;
    bool is_valid;
    const char *expected;
} servers[] = {
    {"backups", "", "", true, "https://backups.s3.us-east-1.amazonaws.com"},
    {"backups", "", "eu-central-1", true, "https://backups.s3.eu-central-1.amazonaws.com"},
    {"backups", "", "cn-north-1", true, "https://backups.s3.cn-north-1.amazonaws.com.cn"},
    {"my.backups", "", "eu-central-1", true, "https://s3.eu-central-1.amazonaws.com/my.backups"},
    {"backups", "https://minio.example:9000", "", true, "https://minio.example:9000/backups"},
    {"backups", "http://[fd00::1]:9000/", "", true, "http://[fd00::1]:9000/backups"},
    {"backups", "https://x.example/storage/v1/s3//", "", true, "https://x.example/storage/v1/s3/backups"},
    {"backups", "minio.example:9000", "", false, "does not begin with http:// or https://"},
    {"backups", "\"https://minio.example\"", "", false, "does not begin with http:// or https://"},
    {"backups", "s3://backups", "", false, "does not begin with http:// or https://"},
    {"backups", "https://", "", false, "is not a valid URL"},
    {"backups", "https:///backups", "", false, "is not a valid URL"},
    {"backups", "https://key:secret@minio.example", "", false, "is not a valid URL"},
    {"backups", "https://minio.example/backups", "", false, "also contains the bucket name"},
    {"backups", "https://minio.example/backups/", "", false, "also contains the bucket name"},
    {"backups", "https://backups.s3.eu-central-1.amazonaws.com", "", false, "also contains the bucket name"},
    {"backups", "https://backups.example.com", "", true, "https://backups.example.com/backups"},
    {"backups", "https://minio.example:443", "", true, "https://minio.example/backups"},
    {"backups", "https://minio.example/old-backups", "", true, "https://minio.example/old-backups/backups"},
    {"backups", "", "eusc-de-east-1", true, "https://backups.s3.eusc-de-east-1.amazonaws.eu"},
    {"backups", "https://backups", "", true, "https://backups/backups"},
    {"backups", "", "\"eu-central-1\"", false, "region is invalid"},
    {"backups", "", "eu:s3", false, "region is invalid"},
};

static void the_bucket_address_is_derived(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof servers / sizeof servers[0]; i++) {
        struct s3_settings settings = {0};
        bool is_valid;

        snprintf(settings.endpoint, sizeof settings.endpoint, "%s", servers[i].endpoint);
        snprintf(settings.region, sizeof settings.region, "%s", servers[i].region);
        is_valid = read_access(servers[i].bucket, &settings, "key", "secret", "");
        if (is_valid != servers[i].is_valid ||
            (is_valid ? strcmp(access.base, servers[i].expected) != 0 : strstr(err.text, servers[i].expected) == NULL))
            fail_msg("%s %s %s: %s%s", servers[i].bucket, servers[i].endpoint, servers[i].region, access.base,
                     err.text);
        if (!is_valid && (err.exit != USHER_EXIT_USAGE || strstr(err.text, "secret") != NULL))
            fail_msg("%s", err.text);
    }
}

/* The names are those of the AWS SDKs' endpoint rules. */
static void fips_and_dual_stack_select_the_endpoints(void **state)
{
    static const struct {
        const char *region, *fips, *dual_stack, *s3, *sts; /* without `sts`, `s3` is a part of the error */
    } rows[] = {
        {"us-east-2", "false", "", "b.s3.us-east-2.amazonaws.com", "sts.us-east-2.amazonaws.com"},
        {"us-east-2", "true", "0", "b.s3-fips.us-east-2.amazonaws.com", "sts-fips.us-east-2.amazonaws.com"},
        {"us-east-2", "", "True\r", "b.s3.dualstack.us-east-2.amazonaws.com", "sts.us-east-2.api.aws"},
        {"us-east-2", "1", "true", "b.s3-fips.dualstack.us-east-2.amazonaws.com", "sts-fips.us-east-2.api.aws"},
        {"us-gov-west-1", "true", "", "b.s3-fips.us-gov-west-1.amazonaws.com", "sts.us-gov-west-1.amazonaws.com"},
        {"cn-north-1", "", "true", "b.s3.dualstack.cn-north-1.amazonaws.com.cn",
         "sts.cn-north-1.api.amazonwebservices.com.cn"},
        {"eusc-de-east-1", "", "true", "b.s3.dualstack.eusc-de-east-1.amazonaws.eu",
         "sts.eusc-de-east-1.api.amazonwebservices.eu"},
        {"cn-north-1", "true", "", "no FIPS endpoints", NULL},
        {"us-east-2", "\"true\"", "", "AWS_USE_FIPS_ENDPOINT is invalid", NULL},
        {"us-east-2", "", "truer", "AWS_USE_DUALSTACK_ENDPOINT is invalid", NULL},
    };
    char fips[64], dual_stack[64], token[] = "AWS_WEB_IDENTITY_TOKEN_FILE=/token", role[] = "AWS_ROLE_ARN=arn",
                                   url[128];
    char *environment[] = {fips, dual_stack, token, role, NULL};
    struct s3_settings settings = {0};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(settings.region, sizeof settings.region, "%s", rows[i].region);
        snprintf(fips, sizeof fips, "AWS_USE_FIPS_ENDPOINT=%s", rows[i].fips);
        snprintf(dual_stack, sizeof dual_stack, "AWS_USE_DUALSTACK_ENDPOINT=%s", rows[i].dual_stack);
        assert_int_equal(s3_access_read("b", &settings, environment, &access, &err), rows[i].sts != NULL);
        if (rows[i].sts == NULL) {
            assert_non_null(strstr(err.text, rows[i].s3));
            continue;
        }
        snprintf(url, sizeof url, "https://%s/", rows[i].sts);
        assert_string_equal(access.host, rows[i].s3);
        assert_string_equal(access.identity.url, url);
    }
    snprintf(settings.endpoint, sizeof settings.endpoint, "https://minio.example");
    assert_true(read_access("b", &settings, "key", "secret", "AWS_USE_FIPS_ENDPOINT=maybe"));
    assert_string_equal(access.host, "minio.example");
}

static void addressing_styles(void **state)
{
    static const struct {
        enum s3_addressing addressing;
        const char *endpoint, *expected;
    } rows[] = {
        {S3_ADDRESSING_VIRTUAL, "https://oss.example:9000/", "https://backups.oss.example:9000"},
        {S3_ADDRESSING_VIRTUAL, "https://10.0.0.1:9000", "needs a host name"},
        {S3_ADDRESSING_VIRTUAL, "https://[fd00::1]", "needs a host name"},
        {S3_ADDRESSING_PATH, "", "https://s3.us-east-1.amazonaws.com/backups"},
        {S3_ADDRESSING_PATH, "https://backups.s3.example", "https://backups.s3.example/backups"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct s3_settings settings = {.addressing = rows[i].addressing};

        snprintf(settings.endpoint, sizeof settings.endpoint, "%s", rows[i].endpoint);
        if (read_access("backups", &settings, "key", "secret", "") ? strcmp(access.base, rows[i].expected) != 0
                                                                   : strstr(err.text, rows[i].expected) == NULL)
            fail_msg("%s: %s%s", rows[i].endpoint, access.base, err.text);
    }
}

static void credentials_are_read_from_the_home_directory(void **state)
{
    static const char text[] = "[default]\naws_access_key_id = AKIA\naws_secret_access_key = wJalr\n";
    const struct s3_settings settings = {0};
    char home[200];

    snprintf(home, sizeof home, "HOME=%s", (char *)*state);
    assert_false(read_access("b", &settings, "", "", home));
    assert_int_equal(mkdir(scratch_path("%s/.aws", (char *)*state), 0700), 0);
    scratch_write(scratch_path("%s/.aws/credentials", (char *)*state), text, strlen(text));
    assert_true(read_access("b", &settings, "", "", home));
    assert_string_equal(access.secret, "wJalr");
}

static void whitespace_from_a_kubernetes_secret_is_trimmed(void **state)
{
    const struct s3_settings settings = {0};

    (void)state;
    assert_true(read_access("b", &settings, "AKIA\n", " wJalr/XU+tnFEMI=\r\n", "AWS_SESSION_TOKEN=tok/en==\n"));
    assert_string_equal(access.key, "AKIA");
    assert_string_equal(access.secret, "wJalr/XU+tnFEMI=");
    assert_string_equal(access.token, "tok/en==");
    s3_access_erase(&access);
    assert_string_equal(access.secret, "");
}

static void invalid_credentials_are_explained(void **state)
{
    static const struct {
        const char *key, *secret, *more, *expected;
    } rows[] = {
        {"", "", "",
         "no S3 credentials are configured. Next: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or "
         "--s3-credentials=FILE"},
        {"", "", "AWS_WEB_IDENTITY_TOKEN_FILE=/x", "needs both AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE"},
        {"", "", "AWS_CONTAINER_CREDENTIALS_FULL_URI=x", "AWS_CONTAINER_CREDENTIALS_FULL_URI does not give a valid"},
        {"AKIA", "", "", "credentials are incomplete"},
        {"", "wJalr", "", "credentials are incomplete"},
        {"AKIA", "\"wJalr\"", "", "AWS_SECRET_ACCESS_KEY contains a quote, a space or a line break"},
        {"AKIA", "wJalr\nwJalr", "", "AWS_SECRET_ACCESS_KEY contains a quote, a space or a line break"},
    };
    const struct s3_settings settings = {0};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (read_access("b", &settings, rows[i].key, rows[i].secret, rows[i].more) ||
            strstr(err.text, rows[i].expected) == NULL || strstr(err.text, "wJalr") != NULL)
            fail_msg("%s", err.text);
}

static void credentials_are_read_from_a_file(void **state)
{
    static const char text[] =
        "# comment\n[other]\naws_access_key_id = no\n[default]\r\naws_access_key_id = "
        "AKIA\r\nAWS_SECRET_ACCESS_KEY=wJalr/X=\n\n"
        "[west]\naws_access_key_id=WEST\naws_secret_access_key=west\naws_session_token = token\n";
    static const char windows_text[] =
        "\xef\xbb\xbf[default]\r\n  aws_access_key_id = AKIA\r\n  aws_secret_access_key = wJalr/X=\r\n";
    struct s3_settings settings = {0};

    snprintf(settings.credentials_file, sizeof settings.credentials_file, "%s",
             scratch_path("%s/credentials", (char *)*state));
    assert_false(read_access("b", &settings, "", "", ""));
    assert_non_null(strstr(err.text, "does not exist"));
    assert_non_null(strstr(err.text, " keys ")); /* installed plugins match this */
    scratch_write(settings.credentials_file, text, strlen(text));
    assert_true(read_access("b", &settings, "", "", ""));
    assert_string_equal(access.key, "AKIA");
    assert_string_equal(access.secret, "wJalr/X=");
    assert_true(read_access("b", &settings, "", "", "AWS_PROFILE=west"));
    assert_string_equal(access.key, "WEST");
    assert_string_equal(access.token, "token");
    assert_false(read_access("b", &settings, "", "", "AWS_PROFILE=wes"));
    assert_non_null(strstr(err.text, "/credentials has no credentials for the profile wes. Next: "));
    assert_true(read_access("b", &settings, "AKIA2", "x", "")); /* variables take precedence over the file */
    assert_string_equal(access.key, "AKIA2");
    scratch_write(settings.credentials_file, windows_text, strlen(windows_text));
    assert_true(read_access("b", &settings, "", "", ""));
    assert_string_equal(access.secret, "wJalr/X=");
}

static void xml_elements_are_extracted(void **state)
{
    static const char text[] =
        "<Error><Code>A&amp;B &lt;x&gt; &unknown; &</Code><Code>second</Code><Message></Message><Open>";
    const char *at = text;
    char word[32], small[4];

    (void)state;
    assert_true(s3_element(text, "Code", word, sizeof word));
    assert_string_equal(word, "A&B <x> &unknown; &");
    assert_true(s3_next_element(&at, "Code", word, sizeof word));
    assert_string_equal(word, "A&amp;B &lt;x&gt; &unknown; &");
    assert_true(s3_element(at, "Code", small, sizeof small));
    assert_string_equal(small, "sec");
    assert_true(s3_next_element(&at, "Code", word, sizeof word));
    assert_false(s3_element(at, "Code", word, sizeof word));
    assert_true(s3_element(at, "Message", word, sizeof word));
    assert_string_equal(word, "");
    assert_false(s3_element(at, "Open", word, sizeof word));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bucket_address_is_derived),
        cmocka_unit_test(whitespace_from_a_kubernetes_secret_is_trimmed),
        cmocka_unit_test(invalid_credentials_are_explained),
        cmocka_unit_test_setup_teardown(credentials_are_read_from_a_file, scratch_make, scratch_remove),
        cmocka_unit_test(xml_elements_are_extracted),
        cmocka_unit_test(addressing_styles),
        cmocka_unit_test(fips_and_dual_stack_select_the_endpoints),
        cmocka_unit_test_setup_teardown(credentials_are_read_from_the_home_directory, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
