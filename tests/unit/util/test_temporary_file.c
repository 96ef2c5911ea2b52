/* A temporary file has no name, also on a file system without O_TMPFILE. */
#undef _FORTIFY_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "scratch.h"
#include "usher/util/temporary_file.h"

static bool is_nfs;

/* Overrides libc's open(). Nothing in this program needs a mode other than 0600. */
int open(const char *path, int flags, ...)
{
    if (is_nfs && (flags & O_TMPFILE) == O_TMPFILE) {
        errno = EOPNOTSUPP;
        return -1;
    }
    return (int)syscall(SYS_openat, AT_FDCWD, path, flags, 0600);
}

static void assert_works_without_a_name(const char *directory)
{
    int fd = temporary_file_open(directory);
    char text[4] = "";

    assert_true(fd >= 0);
    assert_int_equal(write(fd, "abc", 3), 3);
    assert_int_equal(pread(fd, text, 3, 0), 3);
    assert_string_equal(text, "abc");
    assert_int_equal(scratch_count(directory, "etcd-usher"), 0);
    assert_int_equal(close(fd), 0);
}

static void the_file_can_be_read_back_and_has_no_name(void **state)
{
    assert_works_without_a_name(*state);
    is_nfs = true;
    assert_works_without_a_name(*state);
    is_nfs = false;
}

static void a_failure_sets_errno(void **state)
{
    const char *file = scratch_path("%s/file", (char *)*state);

    assert_int_equal(temporary_file_open(file), -1);
    assert_int_equal(errno, ENOENT);
    scratch_write(file, "", 0);
    assert_int_equal(temporary_file_open(file), -1);
    assert_int_equal(errno, ENOTDIR);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, scratch_make, scratch_remove)
    static const struct CMUnitTest tests[] = {
        TEST(the_file_can_be_read_back_and_has_no_name),
        TEST(a_failure_sets_errno),
    };
    return cmocka_run_group_tests_name("temporary_file", tests, NULL, NULL);
}
