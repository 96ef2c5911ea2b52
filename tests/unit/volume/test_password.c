/* The agent's password against the users in a snapshot: the check, and --reset-root-password. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "bolt_bench.h"
#include "scratch.h"
#include "usher/volume/data_health.h"
#include "usher/volume/password.h"

/* The fields of authpb.User. The hash is that of "old". */
#define NAME "\x0a\x04root"
#define HASH "\x12\x3c$2a$04$abcdefghijklmnopqrstuu3C6u2sQjFttrT16nmXgxlk/de0mfCmu"
#define ROLE "\x1a\x04root"
#define NO_PASSWORD "\x22\x02\x08\x01"

enum { FILE_BYTES = BOLT_BYTES + SHA256_DIGEST_LENGTH };

static uint8_t written[FILE_BYTES], found[FILE_BYTES + 2];
static char path[PATH_BYTES];

static void write_snapshot(void **state, const char *user, const char *value)
{
    memset(written, 0, sizeof written);
    bolt_give_text(written, "authUsers", user, value);
    SHA256(written, BOLT_BYTES, written + BOLT_BYTES);
    snprintf(path, sizeof path, "%s/snapshot.db", (char *)*state);
    scratch_write(path, written, sizeof written);
}

static const struct tls_settings *login(const char *user, const char *password)
{
    static struct tls_settings settings;

    snprintf(settings.user, sizeof settings.user, "%s", user);
    snprintf(settings.password, sizeof settings.password, "%s", password);
    return &settings;
}

static bool is_unchanged(void)
{
    assert_int_equal(scratch_read(path, (char *)found, sizeof found), FILE_BYTES);
    return memcmp(found, written, FILE_BYTES) == 0;
}

static void the_password_is_checked(void **state)
{
    static const struct {
        const char *name, *stored_user, *value, *password;
        enum tri matches;
    } rows[] = {
        {"the same", "root", NAME HASH ROLE, "old", TRI_YES},
        {"another", "root", NAME HASH ROLE, "new", TRI_NO},
        {"the agent has none", "root", NAME HASH, "", TRI_UNKNOWN},
        {"a shorter name", "roo", NAME HASH, "old", TRI_NO},
        {"a longer name", "root.of.a.rather.long.domain.example.org", NAME HASH, "old", TRI_NO},
        {"no hash", "root", NAME ROLE, "old", TRI_NO},
        {"a hash that etcd ignores", "root", NAME HASH ROLE NO_PASSWORD, "old", TRI_NO},
        {"no bcrypt hash", "root", NAME "\x12\x03old", "old", TRI_UNKNOWN},
        {"a field beyond the value", "root", NAME HASH "\x1a\x05root", "old", TRI_UNKNOWN},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        write_snapshot(state, rows[i].stored_user, rows[i].value);
        if (password_matches_snapshot(login("root", rows[i].password), path) != rows[i].matches)
            fail_msg("%s", rows[i].name);
    }
}

#define BYTES(text) text, sizeof text - 1
#define MARK "\xef\xbb\xbf"

static const struct tls_settings *login_with_file(void **state, const char *bytes, size_t length)
{
    static struct tls_settings settings = {.user = "root"};

    snprintf(settings.password_file, sizeof settings.password_file, "%s/password", (char *)*state);
    scratch_write(settings.password_file, bytes, length);
    return &settings;
}

static void a_file_gives_the_password_that_an_editor_shows(void **state)
{
    static const struct {
        const char *name, *bytes;
        size_t length;
        const char *shown, *other; /* NULL = refused; NULL = none */
    } rows[] = {
        {"CRLF", BYTES("old\r\nmore"), "old", NULL},
        {"a mark", BYTES(MARK "old\r\n"), "old", MARK "old"},
        {"UTF-16LE", BYTES("\xff\xfeo\0l\0d\0\r\0\n\0"), "old", NULL},
        {"UTF-16BE", BYTES("\xfe\xff\0o\0l\0d"), "old", NULL},
        {"UTF-16LE without a mark", BYTES("o\0l\0d\0"), "old", "o"},
        {"UTF-16BE without a mark", BYTES("\0o\0l\0d"), "old", NULL},
        {"UTF-16 and a shell's newline", BYTES("\xff\xfeo\0l\0d\0\n"), "old", NULL},
        {"beyond ASCII", BYTES("\xff\xfe\xe4\0\xac\x20\x3d\xd8\x11\xdd"), "\xc3\xa4\xe2\x82\xac\xf0\x9f\x94\x91", NULL},
        {"spaces", BYTES(" old \n"), " old ", NULL},
        {"half a surrogate pair", BYTES("\xff\xfeo\0\x3d\xd8"), NULL, NULL},
        {"UTF-32", BYTES("\xff\xfe\0\0o\0\0\0"), NULL, NULL},
        {"Latin-1", BYTES("\xe4old"), NULL, NULL},
        {"an empty first line", BYTES("\nold"), NULL, NULL},
        {"only a mark", BYTES(MARK), NULL, NULL},
    };
    struct password_forms forms;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct usher_error err = {0};
        bool is_read = password_forms_read(login_with_file(state, rows[i].bytes, rows[i].length), &forms, &err);

        if (rows[i].shown == NULL ? is_read || strstr(err.text, "first line is empty") == NULL
                                  : !is_read || strcmp(forms.form[0], rows[i].shown) != 0 ||
                                        forms.count != (rows[i].other != NULL ? 2 : 1) ||
                                        (rows[i].other != NULL && strcmp(forms.form[1], rows[i].other) != 0))
            fail_msg("%s", rows[i].name);
    }
}

static void the_previous_password_counts_only_for_logins(void **state)
{
    const struct tls_settings *settings = login_with_file(state, BYTES("new"));
    char previous[PATH_BYTES + 16], users[PASSWORD_USERS_BYTES];
    struct password_forms forms;

    snprintf(previous, sizeof previous, "%.*s.previous", PATH_BYTES, settings->password_file);
    scratch_write(previous, BYTES(""));
    assert_true(password_logins_read(settings, &forms, NULL));
    assert_int_equal(forms.count, 1);

    scratch_write(previous, BYTES(MARK "old"));
    assert_true(password_logins_read(settings, &forms, NULL));
    assert_int_equal(forms.count, 3);
    assert_string_equal(forms.form[0], "new");
    assert_string_equal(forms.form[1], "old");
    assert_string_equal(forms.form[2], MARK "old");

    write_snapshot(state, "root", NAME HASH ROLE);
    assert_int_equal(password_matches_snapshot(settings, path), TRI_NO);
    assert_true(password_reset_in_snapshot(settings, path, users, NULL));
    assert_string_equal(users, "root");
    assert_int_equal(remove(previous), 0);
}

/* Clients that read the same Secret byte for byte must still be able to log in after a restore. */
static void a_stored_password_with_a_mark_is_accepted_and_kept(void **state)
{
    char users[PASSWORD_USERS_BYTES];

    write_snapshot(state, "root", NAME HASH ROLE);
    assert_int_equal(password_matches_snapshot(login_with_file(state, BYTES(MARK "old")), path), TRI_YES);
    assert_int_equal(password_matches_snapshot(login("root", MARK "old\r"), path), TRI_YES);
    assert_true(password_reset_in_snapshot(login("root", MARK "new"), path, users, NULL));
    assert_int_equal(password_matches_snapshot(login("root", "new"), path), TRI_NO);
    assert_int_equal(password_matches_snapshot(login_with_file(state, BYTES(MARK "new")), path), TRI_YES);
    assert_true(password_reset_in_snapshot(login_with_file(state, BYTES(MARK "new")), path, users, NULL));
    assert_string_equal(users, "");
    assert_true(password_reset_in_snapshot(login_with_file(state, BYTES(MARK "third")), path, users, NULL));
    assert_int_equal(password_matches_snapshot(login("root", "third"), path), TRI_YES);
}

static void a_reset_renews_the_checksum_and_is_repeatable(void **state)
{
    uint8_t sum[SHA256_DIGEST_LENGTH], first[FILE_BYTES];
    char users[PASSWORD_USERS_BYTES];
    struct stored_password stored;

    write_snapshot(state, "root", NAME HASH ROLE);
    assert_true(password_reset_in_snapshot(login("root", "new"), path, users, NULL));
    assert_string_equal(users, "root");
    assert_int_equal(password_matches_snapshot(login("root", "new"), path), TRI_YES);
    assert_false(is_unchanged());
    assert_memory_equal(SHA256(found, BOLT_BYTES, sum), found + BOLT_BYTES, sizeof sum);
    memcpy(first, found, sizeof first);
    assert_int_equal(data_file_password(path, "root", &stored), TRI_YES);
    memcpy(written + stored.at, stored.hash, PASSWORD_HASH_BYTES - 1);
    assert_memory_equal(first, written, BOLT_BYTES); /* nothing but the hash has changed */

    write_snapshot(state, "root", NAME HASH ROLE);
    assert_true(password_reset_in_snapshot(login("root", "new"), path, users, NULL));
    assert_false(is_unchanged());
    assert_memory_equal(first, found, FILE_BYTES);
}

static void only_root_and_the_agents_user_are_reset(void **state)
{
    static const struct {
        const char *name, *stored_user, *value, *user, *password;
        const char *changed; /* NULL: an error */
    } rows[] = {
        {"the agent's user", "usher", HASH, "usher", "new", "usher"},
        {"root beside it", "root", HASH, "usher", "new", "root"},
        {"another user", "app", HASH, "root", "new", ""},
        {"the same password", "root", HASH, "root", "old", ""},
        {"no password", "root", NAME NO_PASSWORD, "root", "new", ""},
        {"an agent without a user", "root", HASH, "", "", ""},
        {"an agent without a password", "root", HASH, "root", "", NULL},
        {"no bcrypt hash", "root", "\x12\x03old", "root", "new", NULL},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *expected = rows[i].changed != NULL ? rows[i].changed : "";
        char users[PASSWORD_USERS_BYTES] = "";
        bool is_done;
        write_snapshot(state, rows[i].stored_user, rows[i].value);
        is_done = password_reset_in_snapshot(login(rows[i].user, rows[i].password), path, users, NULL);
        if (is_done != (rows[i].changed != NULL) || strcmp(users, expected) != 0 ||
            is_unchanged() != (expected[0] == '\0'))
            fail_msg("%s: \"%s\"", rows[i].name, users);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_password_is_checked, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_file_gives_the_password_that_an_editor_shows, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(the_previous_password_counts_only_for_logins, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_stored_password_with_a_mark_is_accepted_and_kept, scratch_make,
                                        scratch_remove),
        cmocka_unit_test_setup_teardown(a_reset_renews_the_checksum_and_is_repeatable, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(only_root_and_the_agents_user_are_reset, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests_name("password", tests, NULL, NULL);
}
