/* Operations on the data directory: it is archived atomically, is never touched while etcd holds its lock, and pruning
 * keeps the right archives. */
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "scratch.h"
#include "usher/destructive/destructive.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/wal_header.h"

static const struct member_id id = {0xabc};

static void create_member(const char *data_dir)
{
    scratch_write(scratch_path("%s/member/wal/0.wal", data_dir), "wal", 3);
    scratch_write(scratch_path("%s/member/snap/db", data_dir), "db", 2);
}

static void an_archive_is_one_rename(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};
    char path[512] = "";
    struct stat before, after;

    create_member(data_dir);
    assert_int_equal(stat(scratch_path("%s/member", data_dir), &before), 0);
    assert_int_equal(data_dir_has_archive(data_dir), TRI_NO);
    assert_true(data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err));
    assert_int_equal(data_dir_has_archive(data_dir), TRI_YES);
    assert_false(scratch_exists(scratch_path("%s/member", data_dir)));
    assert_string_equal(path, scratch_only(data_dir, USHER_ARCHIVE_PREFIX));
    assert_string_equal(path + strlen(path) - 9, "-left-abc");
    assert_int_equal(stat(scratch_path("%s/member", path), &after), 0);
    assert_true(before.st_ino == after.st_ino); /* moved, not copied */
    assert_int_equal(scratch_mode(path), 0700);
    /* A second archive in the same second gets another name. */
    create_member(data_dir);
    assert_true(data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err));
    create_member(data_dir);
    assert_true(data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err));
    assert_int_equal(scratch_count(data_dir, USHER_ARCHIVE_PREFIX), 3);
    assert_true(scratch_exists(scratch_path("%s/member/wal/0.wal", path)));
}

static void a_cached_member_id_goes_with_its_data(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};
    char path[512] = "";

    create_member(data_dir);
    scratch_write(scratch_path("%s/member_id", data_dir), "abc", 3);
    assert_true(data_dir_archive(data_dir, "", "replaced", id, path, sizeof path, &err));
    assert_false(scratch_exists(scratch_path("%s/member_id", data_dir)));

    create_member(data_dir);
    scratch_write(scratch_path("%s/member_id", data_dir), "abc", 3);
    assert_true(data_dir_delete_member(data_dir, "", true, &err));
    assert_false(scratch_exists(scratch_path("%s/member_id", data_dir)));
}

static void a_separate_wal_moves_inside_its_volume(void **state)
{
    const char *data_dir = scratch_path("%s/data", (const char *)*state),
               *wal_dir = scratch_path("%s/wal", (const char *)*state);
    struct usher_error err = {0};
    char path[512] = "";
    const char *moved;

    scratch_write(scratch_path("%s/member/snap/db", data_dir), "db", 2);
    scratch_write(scratch_path("%s/0.wal", wal_dir), "wal", 3);
    scratch_write(scratch_path("%s/1.wal", wal_dir), "wal", 3);
    assert_true(data_dir_archive(data_dir, wal_dir, "stale", id, path, sizeof path, &err));
    assert_true(scratch_exists(scratch_path("%s/member/snap/db", path)));
    assert_false(scratch_exists(
        wal_dir)); /* etcd deletes this directory before it creates it, so the archive must not be inside */
    moved = scratch_only(*state, USHER_ARCHIVE_PREFIX);
    assert_string_equal(strrchr(moved, '/'), strrchr(path, '/')); /* the same name on both volumes */
    assert_int_equal(scratch_count(scratch_path("%s/wal", moved), ""), 2);
    /* A WAL without a database (after a crash between the moves, or a lost data volume) can be archived too. */
    scratch_write(scratch_path("%s/2.wal", wal_dir), "wal", 3);
    assert_true(data_dir_archive(data_dir, wal_dir, "stale", id, path, sizeof path, &err));
    assert_int_equal(scratch_count(*state, USHER_ARCHIVE_PREFIX), 2);
}

/* The WAL was moved first, so the remaining data has no member ID. It is moved into the same archive. */
static void an_interrupted_archive_is_completed(void **state)
{
    const char *data_dir = scratch_path("%s/data", (const char *)*state),
               *wal_dir = scratch_path("%s/wal", (const char *)*state);
    static const char name[] = USHER_ARCHIVE_PREFIX "20260101T000000Z-damaged-abc";
    struct usher_error err = {0};
    struct wal_facts wal;
    char path[512] = "";

    scratch_write(scratch_path("%s/member/snap/db", data_dir), "db", 2);
    scratch_mkdir(scratch_path("%s/%s", data_dir, name));
    scratch_write(scratch_path("%s/%s/wal/0.wal", (const char *)*state, name), "wal", 3);
    wal_header_read(data_dir, wal_dir, &wal, NULL);
    assert_int_equal(wal.state, WAL_REMAINS);
    assert_true(data_dir_archive(data_dir, wal_dir, "remains", id, path, sizeof path, &err));
    assert_string_equal(strrchr(path, '/') + 1, name);
    assert_true(scratch_exists(scratch_path("%s/member/snap/db", path)));
    assert_int_equal(scratch_count(*state, USHER_ARCHIVE_PREFIX), 1);
}

static void a_running_etcd_is_left_alone(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};
    char path[512] = "untouched";
    int fd;

    create_member(data_dir);
    fd = open(scratch_path("%s/member/snap/db", data_dir), O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0);
    assert_false(data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err));
    assert_non_null(strstr(err.text, "member/snap/db, which etcd may be using"));
    assert_string_equal(path, "untouched");
    assert_int_equal(data_dir_has_archive(data_dir), TRI_NO);
    assert_false(data_dir_delete_member(data_dir, "", true, &err));
    assert_true(scratch_exists(scratch_path("%s/member/wal/0.wal", data_dir)));
    close(fd);
    assert_true(data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err));
}

static void data_that_cannot_be_locked_is_not_touched(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};
    char path[512];

    scratch_mkdir(scratch_path("%s/member/snap", data_dir));
    assert_int_equal(symlink("db", scratch_path("%s/member/snap/db", data_dir)), 0);
    assert_false(data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err));
    assert_non_null(strstr(err.text, "cannot open"));
    assert_non_null(strstr(err.text, "left unchanged: cannot open"));
    assert_true(scratch_exists(scratch_path("%s/member/snap/db", data_dir)));
}

/* Otherwise every attempt would leave an archive, and an archive prevents a bootstrap. */
static void an_archive_that_fails_leaves_nothing(void **state)
{
    const char *data_dir = *state, *member = scratch_path("%s/member", data_dir);
    struct usher_error err = {0};
    char path[512];

    create_member(data_dir);
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) != 0)
        skip();                                                        /* not root */
    assert_int_equal(mount(member, member, "none", MS_BIND, NULL), 0); /* a mount point cannot be renamed */
    assert_false(data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err));
    assert_non_null(strstr(err.text, "cannot move"));
    assert_int_equal(data_dir_has_archive(data_dir), TRI_NO);
    assert_int_equal(umount(member), 0);
}

static void data_with_a_wal_is_deleted_only_with_a_permit(void **state)
{
    const char *data_dir = scratch_path("%s/data", (const char *)*state),
               *wal_dir = scratch_path("%s/wal", (const char *)*state);
    struct usher_error err = {0};

    create_member(data_dir);
    assert_false(data_dir_delete_member(data_dir, "", false, &err));
    assert_non_null(strstr(err.text, "contains a WAL"));
    assert_true(scratch_exists(scratch_path("%s/member/snap/db", data_dir)));
    unlink(scratch_path("%s/member/wal/0.wal", data_dir));
    scratch_write(scratch_path("%s/0.wal", wal_dir), "wal", 3);
    assert_false(data_dir_delete_member(data_dir, wal_dir, false, &err));
    assert_true(data_dir_delete_member(data_dir, "", false, &err));
    assert_false(scratch_exists(scratch_path("%s/member", data_dir)));
    assert_true(data_dir_delete_member(data_dir, "", false, &err)); /* again: nothing to do */
    /* With a permit, the WAL is deleted too, wherever it is. Symbolic links are not followed. */
    create_member(data_dir);
    scratch_write(scratch_path("%s/outside/kept", (const char *)*state), "x", 1);
    assert_int_equal(symlink("../../outside", scratch_path("%s/member/link", data_dir)), 0);
    assert_true(data_dir_delete_member(data_dir, wal_dir, true, &err));
    assert_false(scratch_exists(scratch_path("%s/member", data_dir)));
    assert_int_equal(scratch_count(wal_dir, ""), 0);
    assert_true(scratch_exists(scratch_path("%s/outside/kept", (const char *)*state)));
}

static void create_archive(const char *data_dir, const char *name, bool has_wal)
{
    scratch_write(scratch_path("%s/" USHER_ARCHIVE_PREFIX "%s/member/snap/db", data_dir, name), "db", 2);
    if (has_wal)
        scratch_write(scratch_path("%s/" USHER_ARCHIVE_PREFIX "%s/member/wal/0.wal", data_dir, name), "wal", 3);
}

static bool has_archive(const char *directory, const char *name)
{
    return scratch_exists(scratch_path("%s/" USHER_ARCHIVE_PREFIX "%s", directory, name));
}

static void the_newest_archives_with_a_wal_stay(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};

    create_archive(data_dir, "20260101T000000Z-left-a", true);
    create_archive(data_dir, "20260102T000000Z-left-b", true);
    create_archive(data_dir, "20260103T000000Z-left-c", true);
    create_archive(data_dir, "20260104T000000Z-torn-d", false);
    scratch_write(scratch_path("%s/usher.json", data_dir), "{}", 2);
    assert_true(data_dir_prune_archives(data_dir, "", 2, &err));
    assert_false(has_archive(data_dir, "20260101T000000Z-left-a"));
    assert_true(has_archive(data_dir, "20260102T000000Z-left-b"));
    assert_true(has_archive(data_dir, "20260103T000000Z-left-c"));
    assert_false(has_archive(data_dir, "20260104T000000Z-torn-d"));
    assert_true(data_dir_prune_archives(data_dir, "", 0, &err));
    assert_int_equal(scratch_count(data_dir, ""), 1); /* usher.json */
    assert_false(data_dir_prune_archives(scratch_path("%s/absent", data_dir), "", 1, &err));
}

static void data_that_a_restore_replaced_is_neither_pruned_nor_counted(void **state)
{
    const char *root = *state, *data_dir = scratch_path("%s/data", root), *wal_dir = scratch_path("%s/wal", root);
    struct usher_error err = {0};

    create_archive(data_dir, "20260101T000000Z-removed-a", true);
    create_archive(data_dir, "20260102T000000Z-replaced-b", false);
    scratch_write(scratch_path("%s/" USHER_ARCHIVE_PREFIX "20260102T000000Z-replaced-b/wal/0.wal", root), "wal", 3);
    create_archive(data_dir, "20260103T000000Z-replaced-unknown-2", false);
    assert_true(data_dir_prune_archives(data_dir, wal_dir, 1, &err));
    assert_int_equal(scratch_count(data_dir, USHER_ARCHIVE_PREFIX), 3);
    assert_true(data_dir_prune_archives(data_dir, wal_dir, 0, &err));
    assert_false(has_archive(data_dir, "20260101T000000Z-removed-a"));
    assert_int_equal(scratch_count(data_dir, USHER_ARCHIVE_PREFIX), 2);
    assert_true(has_archive(root, "20260102T000000Z-replaced-b"));
}

static void replaced_data_does_not_complete_an_unfinished_archive_of_another_kind(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};
    char path[4096];

    scratch_mkdir(scratch_path("%s/" USHER_ARCHIVE_PREFIX "20260101T000000Z-damaged-a", data_dir));
    create_member(data_dir);
    assert_true(data_dir_archive(data_dir, "", ARCHIVE_WHY_REPLACED, id, path, sizeof path, &err));
    assert_true(data_dir_prune_archives(data_dir, "", 0, &err));
    assert_true(scratch_exists(scratch_path("%s/member/snap/db", path)));
}

static void both_halves_of_an_archive_are_measured_and_deleted(void **state)
{
    const char *root = *state, *data_dir = scratch_path("%s/data", root), *wal_dir = scratch_path("%s/wal", root);
    struct archive_list inside, both;
    struct archive_usage usage;
    struct usher_error err = {0};

    create_archive(data_dir, "20260101T000000Z-by-permit-a", true);
    create_archive(data_dir, "20260102T030405Z-replaced-b", false);
    scratch_write(scratch_path("%s/" USHER_ARCHIVE_PREFIX "20260102T030405Z-replaced-b/wal/0.wal", root), "wal", 3);
    assert_true(archive_list_read(data_dir, "", &inside, &err));
    assert_true(archive_list_read(data_dir, wal_dir, &both, &err));
    assert_int_equal(both.count, 2);
    assert_string_equal(both.archives[0].time, "2026-01-02T03:04:05Z");
    assert_string_equal(both.archives[0].why, "replaced");
    assert_string_equal(both.archives[1].why, "by-permit");
    assert_true(both.archives[0].bytes > inside.archives[0].bytes);
    usage = archive_list_usage(&both);
    assert_int_equal(usage.replaced_count, 1);
    assert_int_equal(usage.replaced_bytes, both.archives[0].bytes);
    assert_int_equal(usage.bytes, both.archives[0].bytes + both.archives[1].bytes);
    assert_true(archive_delete(data_dir, wal_dir, &both.archives[0], &err));
    assert_int_equal(scratch_count(root, USHER_ARCHIVE_PREFIX), 0);
    assert_int_equal(scratch_count(data_dir, USHER_ARCHIVE_PREFIX), 1);
    archive_list_done(&inside);
    archive_list_done(&both);
    assert_false(archive_list_read(scratch_path("%s/absent", root), "", &both, &err));
}

static void pruning_keeps_the_new_archive_after_the_clock_was_set_back(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};
    char path[4096];

    create_archive(data_dir, "20990101T000000Z-left-a", true);
    scratch_lay_member(data_dir);
    assert_true(data_dir_archive(data_dir, "", "left", (struct member_id){0xb}, path, sizeof path, &err));
    assert_true(data_dir_prune_archives(data_dir, "", 1, &err));
    assert_true(scratch_exists(path));
    assert_false(has_archive(data_dir, "20990101T000000Z-left-a"));
}

/* With a separate WAL directory an archive has two halves. They are kept or deleted together. */
static void pruning_keeps_the_halves_together(void **state)
{
    const char *root = *state, *data_dir = scratch_path("%s/data", root), *wal_dir = scratch_path("%s/wal", root);
    struct usher_error err = {0};

    for (int i = 1; i <= 3; i++) {
        scratch_write(scratch_path("%s/" USHER_ARCHIVE_PREFIX "2026010%d-left-a/member/snap/db", data_dir, i), "db", 2);
        scratch_write(scratch_path("%s/" USHER_ARCHIVE_PREFIX "2026010%d-left-a/wal/0.wal", root, i), "wal", 3);
    }
    scratch_write(scratch_path("%s/0.wal", wal_dir), "wal", 3);
    assert_true(data_dir_prune_archives(data_dir, wal_dir, 1, &err));
    assert_true(has_archive(data_dir, "20260103-left-a"));
    assert_true(has_archive(root, "20260103-left-a"));
    assert_int_equal(scratch_count(data_dir, USHER_ARCHIVE_PREFIX), 1);
    assert_int_equal(scratch_count(root, USHER_ARCHIVE_PREFIX), 1);
    assert_true(scratch_exists(scratch_path("%s/0.wal", wal_dir)));
}

static void a_bad_location_is_reported(void **state)
{
    const char *root = *state, *data_dir = scratch_path("%s/data", root);
    char detail[512];

    assert_int_equal(data_dir_check_location(data_dir, "", false, detail, sizeof detail), DATA_DIR_MISSING);
    assert_non_null(strstr(detail, "/data is not a directory"));
    scratch_mkdir(data_dir);
    assert_int_equal(data_dir_check_location(data_dir, "", false, detail, sizeof detail), DATA_DIR_GOOD);
    assert_string_equal(detail, "");
    assert_int_equal(
        data_dir_check_location(data_dir, scratch_path("%s/absent/wal", root), false, detail, sizeof detail),
        DATA_DIR_MISSING);
    assert_non_null(strstr(detail, "/absent, the parent of the WAL directory, is not a directory"));
    assert_int_equal(data_dir_check_location(data_dir, scratch_path("%s/wal", root), false, detail, sizeof detail),
                     DATA_DIR_GOOD);
    assert_int_equal(data_dir_check_location("/proc", "", true, detail, sizeof detail),
                     DATA_DIR_GOOD); /* a separate mount */
    assert_int_equal(data_dir_check_location("/proc", "/proc/wal", true, detail, sizeof detail), DATA_DIR_GOOD);
    assert_int_equal(data_dir_check_location("/proc", "/wal-of-another-container", true, detail, sizeof detail),
                     DATA_DIR_NOT_MOUNTED);
    assert_string_equal(detail, "/wal-of-another-container is in the container's file system, not on a volume");
    assert_true(data_dir_free_bytes(data_dir) > 0);
    assert_int_equal(data_dir_free_bytes(scratch_path("%s/absent", root)), -1);
}

#define ROW(test) cmocka_unit_test_setup_teardown(test, scratch_make, scratch_remove)
/* Without the listing, an interrupted archive would be split, and the new one might be pruned as the oldest. */
static void nothing_is_archived_without_a_listing(void **state)
{
    const char *data_dir = *state;
    struct usher_error err = {0};
    char path[512] = "";
    bool is_done;

    if (geteuid() != 0)
        skip();
    create_member(data_dir);
    assert_int_equal(chown(scratch_path("%s/member", data_dir), 65534, 0), 0);
    assert_int_equal(chown(scratch_path("%s/member/snap", data_dir), 65534, 0), 0);
    assert_int_equal(chown(scratch_path("%s/member/snap/db", data_dir), 65534, 0), 0);
    assert_int_equal(chmod(data_dir, 0333), 0);
    assert_int_equal(seteuid(65534), 0);
    is_done = data_dir_archive(data_dir, "", "left", id, path, sizeof path, &err);
    assert_int_equal(seteuid(0), 0);
    assert_false(is_done);
    assert_true(scratch_exists(scratch_path("%s/member/wal/0.wal", data_dir)));
    assert_non_null(strstr(err.text, "cannot list"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROW(an_archive_is_one_rename),
        ROW(a_cached_member_id_goes_with_its_data),
        ROW(a_separate_wal_moves_inside_its_volume),
        ROW(an_interrupted_archive_is_completed),
        ROW(a_running_etcd_is_left_alone),
        ROW(data_that_cannot_be_locked_is_not_touched),
        ROW(an_archive_that_fails_leaves_nothing),
        ROW(data_with_a_wal_is_deleted_only_with_a_permit),
        ROW(the_newest_archives_with_a_wal_stay),
        ROW(pruning_keeps_the_new_archive_after_the_clock_was_set_back),
        ROW(data_that_a_restore_replaced_is_neither_pruned_nor_counted),
        ROW(replaced_data_does_not_complete_an_unfinished_archive_of_another_kind),
        ROW(both_halves_of_an_archive_are_measured_and_deleted),
        ROW(pruning_keeps_the_halves_together),
        ROW(a_bad_location_is_reported),
        ROW(nothing_is_archived_without_a_listing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
