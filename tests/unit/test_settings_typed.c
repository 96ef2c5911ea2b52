/* Values with artifacts from files, editors and shells. Each is either read as intended or gives an error that names
 * the cause. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/settings/settings.h"

static struct settings settings;

static bool read_variable(const char *variable, struct usher_error *err)
{
    char name[] = "USHER_NAME=a", peer[] = "USHER_PEER_URL=http://a:2380",
         endpoints[] = "USHER_ENDPOINTS=http://b:2379", text[200], program[] = "x";
    char *environment[] = {text, name, peer, endpoints, NULL},
         *argv[] = {program, NULL}; /* the first variable with a given name wins */

    snprintf(text, sizeof text, "%s", variable);
    memset(&settings, 0, sizeof settings);
    *err = (struct usher_error){.text = ""};
    return settings_read(SETTINGS_FOR_SIDECAR, 1, argv, environment, &settings, err);
}

static void letter_case_does_not_matter(void **state)
{
    struct usher_error err;

    (void)state;
    assert_true(read_variable("USHER_LEAVE=Never", &err));
    assert_int_equal(settings.leave, LEAVE_NEVER);
    assert_true(read_variable("USHER_WITH_INIT=True", &err));
    assert_true(settings.with_init);
}

static void the_cause_is_named(void **state)
{
    static const struct {
        const char *variable, *cause;
    } rows[] = {
        {"USHER_PEER_URL=http://a:2380\r", "Windows line ending"},
        {"USHER_LEAVE=asked\r", "Windows line ending"},
        {"USHER_NAME=a\r", "Windows line ending"},
        {"USHER_PEER_URL=\"http://a:2380\"", "quotes"},
        {"USHER_LEAVE='asked'", "quotes"},
        {"USHER_ENDPOINTS=\xef\xbb\xbfhttp://b:2379", "byte-order mark"},
        {"USHER_LEAVE=asked ", "whitespace"},
    };
    struct usher_error err;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (read_variable(rows[i].variable, &err) || strstr(err.text, rows[i].cause) == NULL)
            fail_msg("%s: %s", rows[i].variable, err.text);
    assert_false(read_variable("USHER_LEAVE=sometimes", &err));
    assert_null(strchr(err.text, ';'));
}

/* Other programs use these variables too. A value that is invalid for S3 must not keep a member from starting. */
static void invalid_s3_variables_do_not_block_the_start(void **state)
{
    struct usher_error err;

    (void)state;
    assert_true(read_variable("AWS_REGION=eu-central-1\n", &err));
    assert_string_equal(settings.s3.region, "eu-central-1");
    assert_true(read_variable("AWS_ENDPOINT_URL= no\xff URL\r\n", &err));
    assert_string_equal(settings.s3.endpoint, "no\xff URL");
}

/* An empty --dest-prefix differs from an unset one: it strips --prefix from the keys. */
static void import_v2_flags_are_parsed(void **state)
{
    char program[] = "import-v2", prefix[] = "--prefix=/old/",
         dest[] = "--dest-prefix=", transformer[] = "--transformer=./mine", moved[] = "--writers-moved",
         endpoints[] = "--endpoints=http://a:2379", no_slash[] = "--prefix=old/";
    char *argv[] = {program, endpoints, prefix, transformer, moved, dest, NULL}, *environment[] = {NULL};
    struct usher_error err = {0};

    (void)state;
    for (int argc = 5; argc <= 6; argc++) {
        memset(&settings, 0, sizeof settings);
        assert_true(settings_read(SETTINGS_FOR_IMPORT_V2, argc, argv, environment, &settings, &err));
        assert_string_equal(settings.prefix, "/old/");
        assert_string_equal(settings.transformer, "./mine");
        assert_true(settings.writers_moved);
        assert_int_equal(settings.has_dest_prefix, argc == 6);
    }
    argv[2] = no_slash;
    assert_false(settings_read(SETTINGS_FOR_IMPORT_V2, 5, argv, environment, &settings, &err));
    assert_non_null(strstr(err.text, "starts with \"/\""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(letter_case_does_not_matter), cmocka_unit_test(the_cause_is_named),
        cmocka_unit_test(invalid_s3_variables_do_not_block_the_start), cmocka_unit_test(import_v2_flags_are_parsed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
