/* Atomic writes of large files: the file appears complete or not at all, and the old file remains until the commit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <fcntl.h>

#include "scratch.h"
#include "usher/util/atomic_file.h"
#include "usher/util/text_file.h"

/* Simulates NFS, which has no O_TMPFILE. This access() overrides libc's. */
static bool is_nfs;

int access(const char *path, int mode)
{
    return is_nfs && strcmp(path, "/proc/self/fd") == 0 ? -1 : faccessat(AT_FDCWD, path, mode, 0);
}

/* The size of the file when its writeback was last started. This sync_file_range() overrides libc's. */
static off_t submitted_bytes;

int sync_file_range(int fd, off_t offset, off_t count, unsigned flags)
{
    assert_true(offset == 0 && count == 0 && flags == SYNC_FILE_RANGE_WRITE);
    submitted_bytes = lseek(fd, 0, SEEK_CUR);
    return 0;
}

static void add(struct atomic_file *file, const char *text)
{
    struct usher_error err = {0};

    if (!atomic_file_write(file, text, strlen(text), &err))
        fail_msg("%s", err.text);
}

static void check_text(const char *path, const char *expected)
{
    char text[64];

    (void)scratch_read(path, text, sizeof text);
    assert_string_equal(text, expected);
}

static void a_commit_replaces_the_file_atomically(void **state)
{
    const char *path = scratch_path("%s/backup.db", (char *)*state);
    struct atomic_file file;

    for (int i = 0; i < 2; i++) {
        assert_true(atomic_file_begin(&file, path, NULL));
        add(&file, "new ");
        add(&file, i == 0 ? "one" : "two");
        if (i == 0)
            assert_false(scratch_exists(path));
        else
            check_text(path, "new one");
        assert_true(atomic_file_commit(&file, NULL));
        check_text(path, i == 0 ? "new one" : "new two");
        assert_int_equal(scratch_mode(path) & 0777, 0600); /* a snapshot contains all of the cluster's secrets */
        atomic_file_close(&file);
        check_text(path, i == 0 ? "new one" : "new two");
        assert_int_equal(scratch_count(*state, ""), 1);
    }
}

/* Both with a named temporary file next to `path`, as on NFS, and with an unnamed one. */
static void commit_new_never_replaces_a_file(void **state)
{
    for (int is_named = 0; is_named < 2; is_named++) {
        const char *path = scratch_path("%s/backup-%d.db", (char *)*state, is_named);
        struct usher_error err = {0};
        struct atomic_file file;

        for (int i = 0; i < 2; i++) {
            assert_true(atomic_file_begin(&file, path, NULL));
            if (is_named) {
                close(file.fd);
                file.fd = text_file_make_temporary(path, file.temporary, NULL);
            }
            add(&file, i == 0 ? "first" : "second");
            assert_int_equal(atomic_file_commit_new(&file, &err), i == 0);
            atomic_file_close(&file);
            check_text(path, "first");
            assert_int_equal(scratch_count(*state, ""), 1 + is_named);
        }
        assert_non_null(strstr(err.text, "File exists"));
    }
}

static void an_uncommitted_file_leaves_nothing(void **state)
{
    const char *path = scratch_path("%s/backup.db", (char *)*state);
    struct atomic_file file;

    scratch_write(path, "old", 3);
    assert_true(atomic_file_begin(&file, path, NULL));
    add(&file, "new");
    atomic_file_close(&file);
    atomic_file_close(&file);
    check_text(path, "old");
    assert_int_equal(scratch_count(*state, "backup"), 1);
}

/* Like kill -9 during the write: no cleanup runs. */
static void a_killed_writer_leaves_nothing(void **state)
{
    const char *path = scratch_path("%s/backup.db", (char *)*state);
    int status = 0;
    pid_t child = fork();

    if (child == 0) {
        struct atomic_file file;
        if (atomic_file_begin(&file, path, NULL) && atomic_file_write(&file, "half", 4, NULL) &&
            file.temporary[0] == '\0')
            _exit(0);
        _exit(file.fd >= 0 ? 77 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    if (WEXITSTATUS(status) == 77)
        skip(); /* this file system has no O_TMPFILE */
    assert_int_equal(status, 0);
    assert_int_equal(scratch_count(*state, "backup"), 0);
}

/* On NFS a killed writer leaves a file, which the next writer deletes. The file of a slow writer is kept, and so is
 * another program's. */
static void a_killed_writers_file_on_nfs_is_deleted(void **state)
{
    const char *paths[] = {scratch_path("%s/dead.db", (char *)*state), scratch_path("%s/slow.db", (char *)*state),
                           scratch_path("%s/next.db", (char *)*state)};
    struct atomic_file dead, slow, next;
    int status = 0;
    pid_t child;

    is_nfs = true;
    scratch_write(scratch_path("%s/dead.db.part", (char *)*state), "x", 1);
    assert_true(atomic_file_begin(&slow, paths[1], NULL));
    add(&slow, "slow");
    child = fork();
    if (child == 0)
        _exit(atomic_file_begin(&dead, paths[0], NULL) && atomic_file_write(&dead, "half", 4, NULL) ? 0 : 1);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_equal(scratch_count(*state, ""), 3);
    assert_true(atomic_file_begin(&next, paths[2], NULL));
    assert_int_equal(scratch_count(*state, ""), 3);
    add(&next, "next");
    assert_true(atomic_file_commit_new(&next, NULL));
    assert_true(atomic_file_commit(&slow, NULL));
    atomic_file_close(&next);
    atomic_file_close(&slow);
    is_nfs = false;
    check_text(paths[1], "slow");
    check_text(paths[2], "next");
    assert_int_equal(scratch_count(*state, ""), 3);
}

static void exceeding_the_file_size_limit_is_an_error(void **state)
{
    const char *path = scratch_path("%s/backup.db", (char *)*state);
    static const char zeros[4096];
    struct rlimit before, limit;
    struct usher_error err = {0};
    struct atomic_file file;
    bool is_written = true;

    scratch_write(path, "old", 3);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_true(atomic_file_begin(&file, path, NULL));
    limit = (struct rlimit){.rlim_cur = 10000, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    for (int i = 0; i < 3 && is_written; i++)
        is_written = atomic_file_write(&file, zeros, sizeof zeros, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    atomic_file_close(&file);
    assert_false(is_written);
    assert_non_null(strstr(err.text, "File too large"));
    check_text(path, "old");
    assert_int_equal(scratch_count(*state, "backup"), 1);
}

static void special_files_and_bad_paths_are_refused(void **state)
{
    const char *fifo = scratch_path("%s/fifo", (char *)*state), *link = scratch_path("%s/link", (char *)*state);
    const char *const paths[] = {*state, fifo, link, "/dev/null", scratch_path("%s/none/x", (char *)*state)};

    assert_int_equal(mkfifo(fifo, 0600), 0);
    assert_int_equal(symlink("/dev/stdout", link), 0);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        struct atomic_file file;
        struct usher_error err = {0};
        if (atomic_file_begin(&file, paths[i], &err) || strstr(err.text, paths[i]) == NULL)
            fail_msg("%s: \"%s\"", paths[i], err.text);
        atomic_file_close(&file);
    }
}

static void lack_of_space_is_detected_in_advance(void **state)
{
    const char *path = scratch_path("%s/backup.db", (char *)*state);
    struct usher_error err = {0};
    struct atomic_file file;

    assert_true(atomic_file_begin(&file, path, NULL));
    assert_false(atomic_file_has_space(&file, UINT64_MAX / 4, &err));
    assert_non_null(strstr(err.text, "not enough free space for "));
    atomic_file_close(&file);
}

static void few_pages_wait_for_their_writeback(void **state)
{
    static const char piece[100 * 1000];
    struct atomic_file file;

    submitted_bytes = 0;
    assert_true(atomic_file_begin(&file, scratch_path("%s/backup.db", (char *)*state), NULL));
    for (int i = 0; i < 160; i++) {
        assert_true(atomic_file_write(&file, piece, sizeof piece, NULL));
        if (file.unsynced_bytes > 3 * 1000 * 1000)
            assert_in_range(lseek(file.fd, 0, SEEK_CUR) - submitted_bytes, 0, 3 * 1000 * 1000);
    }
    atomic_file_close(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_commit_replaces_the_file_atomically, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(commit_new_never_replaces_a_file, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(an_uncommitted_file_leaves_nothing, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_killed_writer_leaves_nothing, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(a_killed_writers_file_on_nfs_is_deleted, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(exceeding_the_file_size_limit_is_an_error, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(special_files_and_bad_paths_are_refused, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(few_pages_wait_for_their_writeback, scratch_make, scratch_remove),
        cmocka_unit_test_setup_teardown(lack_of_space_is_detected_in_advance, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
