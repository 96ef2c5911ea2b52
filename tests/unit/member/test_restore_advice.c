/* The restore command that a cluster prints when its backup location has the data of an earlier cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "usher/member/restore/restore.h"

static void assert_command(const struct settings *settings, const char *expected)
{
    struct bounded_text text = {.max_bytes = MESSAGE_BYTES};

    restore_add_backup_command(&text, settings, "file:/backups/etcd.db", 7);
    assert_string_equal(bounded_text_c(&text), expected);
    bounded_text_done(&text);
}

/* A reinstalled release has generated another password, which the restored data would reject. */
static void a_cluster_with_a_password_keeps_it(void **state)
{
    static struct settings settings;

    (void)state;
    assert_command(&settings, "`etcd-usher restore file:/backups/etcd.db --to-revision=7`");
    snprintf(settings.tls.password_file, sizeof settings.tls.password_file, "/etc/etcd/auth/password");
    assert_command(&settings, "`etcd-usher restore file:/backups/etcd.db --to-revision=7 --reset-root-password`");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_cluster_with_a_password_keeps_it)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
