#include "usher/volume/data_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "data_paths.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/util/text_file.h"
#include "usher/util/utc_time.h"
#include "usher/volume/wal_header.h"

static bool is_directory(const char *path)
{
    struct stat entry;
    return stat(path, &entry) == 0 && S_ISDIR(entry.st_mode);
}

static bool is_absent(const char *path) { return access(path, F_OK) != 0 && errno == ENOENT; }

enum mount_relation { MOUNT_UNKNOWN = 0, MOUNT_NONE, MOUNT_ABOVE, MOUNT_EXACT };

/* Finds the nearest mount point at or above `path`, other than the root. */
static enum mount_relation find_mount(const char *path)
{
    char resolved[PATH_TEXT_BYTES], line[PATH_TEXT_BYTES * 2];
    size_t longest = 0;
    FILE *mounts;

    if (realpath(path, resolved) == NULL)
        return MOUNT_NONE;
    mounts = fopen("/proc/self/mountinfo", "re");
    if (mounts == NULL)
        return MOUNT_UNKNOWN;
    while (fgets(line, sizeof line, mounts) != NULL) {
        char point[PATH_TEXT_BYTES];
        size_t length;
        if (sscanf(line, "%*s %*s %*s %*s %4095s", point) != 1)
            continue;
        length = strlen(point);
        if (length > 1 && strncmp(resolved, point, length) == 0 &&
            (resolved[length] == '/' || resolved[length] == '\0') && length > longest)
            longest = length;
    }
    fclose(mounts);
    return longest == 0 ? MOUNT_NONE : resolved[longest] == '\0' ? MOUNT_EXACT : MOUNT_ABOVE;
}

/* An unreadable mount table is no reason to refuse. */
static bool is_on_mounted_volume(const char *path) { return find_mount(path) != MOUNT_NONE; }

bool data_dir_wal_is_mount_point(const char *data_dir, const char *wal_dir, char *out_detail, size_t detail_bytes)
{
    char path[PATH_TEXT_BYTES];
    struct stat entry;

    data_path_of_wal(data_dir, wal_dir, path);
    if (lstat(path, &entry) != 0 || !S_ISDIR(entry.st_mode) || find_mount(path) != MOUNT_EXACT)
        return false;
    snprintf(out_detail, detail_bytes, "a volume is mounted at %s", path);
    return true;
}

/* Returns the directory itself if it exists, or else the parent in which etcd will create it. */
static void directory_or_parent(const char *path, char out[PATH_TEXT_BYTES])
{
    if (is_directory(path))
        snprintf(out, PATH_TEXT_BYTES, "%s", path);
    else
        text_file_directory_of(path, out, PATH_TEXT_BYTES);
}

enum data_dir_state data_dir_check_location(const char *data_dir, const char *wal_dir, bool needs_mount,
                                            char *out_detail, size_t detail_bytes)
{
    bool has_wal_dir = wal_dir != NULL && wal_dir[0] != '\0';
    char wal_parent[PATH_TEXT_BYTES];

    out_detail[0] = '\0';
    if (!is_directory(data_dir)) {
        snprintf(out_detail, detail_bytes, "%s is not a directory", data_dir);
        return DATA_DIR_MISSING;
    }
    directory_or_parent(has_wal_dir ? wal_dir : data_dir, wal_parent);
    if (!is_directory(wal_parent)) {
        snprintf(out_detail, detail_bytes, "%s, the parent of the WAL directory, is not a directory", wal_parent);
        return DATA_DIR_MISSING;
    }
    /* If only etcd's container mounted the WAL volume, the agent would see leftover data without a WAL. */
    if (needs_mount && (!is_on_mounted_volume(data_dir) || !is_on_mounted_volume(wal_parent))) {
        snprintf(out_detail, detail_bytes, "%s is in the container's file system, not on a volume",
                 is_on_mounted_volume(data_dir) ? wal_dir : data_dir);
        return DATA_DIR_NOT_MOUNTED;
    }
    return DATA_DIR_GOOD;
}

int64_t data_dir_free_bytes(const char *data_dir)
{
    struct statvfs volume;

    return statvfs(data_dir, &volume) == 0 ? (int64_t)(volume.f_bavail * volume.f_frsize) : -1;
}

int64_t data_dir_snap_bytes(const char *data_dir)
{
    char path[PATH_TEXT_BYTES];
    DIR *directory;
    const struct dirent *entry;
    int64_t sum = 0;

    (void)snprintf(path, sizeof path, "%s/member/snap", data_dir);
    directory = opendir(path);
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        struct stat file;
        if (fstatat(dirfd(directory), entry->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(file.st_mode))
            sum += (int64_t)(file.st_blocks * 512 < file.st_size ? file.st_blocks * 512
                                                                 : file.st_size); /* a new database is sparse */
    }
    if (directory != NULL)
        (void)closedir(directory);
    return sum;
}

static int is_archive(const struct dirent *entry)
{
    return strncmp(entry->d_name, USHER_ARCHIVE_PREFIX, strlen(USHER_ARCHIVE_PREFIX)) == 0;
}

bool archive_is_replaced(const char *name) { return strstr(name, "-" ARCHIVE_WHY_REPLACED "-") != NULL; }

static int newest_first(const struct dirent **a, const struct dirent **b) { return strcmp((*b)->d_name, (*a)->d_name); }

/* Names begin with the time, so sorting by name is sorting by age. Frees nothing on failure (-1). */
int data_dir_scan_archives(const char *data_dir, struct dirent ***out_entries)
{
    return scandir(data_dir, out_entries, is_archive, newest_first);
}

void data_dir_free_entries(struct dirent **entries, int count)
{
    for (int i = 0; i < count; i++)
        free(entries[i]);
    free(entries);
}

/* Returns TRI_UNKNOWN, with errno set, if the directory cannot be listed. `out_name` is written only for TRI_YES. */
static enum tri find_newest_archive(const char *data_dir, char out_name[NAME_MAX + 1])
{
    struct dirent **entries = NULL;
    int count = data_dir_scan_archives(data_dir, &entries);

    if (count < 0)
        return TRI_UNKNOWN;
    if (count > 0)
        snprintf(out_name, NAME_MAX + 1, "%s", entries[0]->d_name);
    data_dir_free_entries(entries, count);
    return count > 0 ? TRI_YES : TRI_NO;
}

enum tri data_dir_has_archive(const char *data_dir)
{
    char name[NAME_MAX + 1];

    return find_newest_archive(data_dir, name);
}

static bool sync_directory(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_done = fd >= 0 && fsync(fd) == 0;

    if (fd >= 0)
        close(fd);
    return is_done;
}

/* Takes etcd's lock on the database, and returns its descriptor. Returns -1 and sets err on failure, as when etcd holds
 * it, and -2 if there is no database. */
static int lock_database(const char *data_dir, struct usher_error *err)
{
    char path[PATH_TEXT_BYTES];
    int fd;

    data_path_of_database(data_dir, path);
    fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
        return -2;
    if (fd < 0) {
        usher_error_errno(err, errno, "the data was left unchanged: cannot open %s", path);
        return -1;
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        usher_error_errno(err, errno, "the data was left unchanged: cannot lock %s, which etcd may be using", path);
        close(fd);
        return -1;
    }
    return fd;
}

/* Archives are pruned by the time in their names, so a new one must sort last even if the clock was set back. */
static int64_t time_of_archive(const char *newest)
{
    int64_t now_s = time(NULL), newest_s;

    if (newest[0] == '\0' || utc_time_read_compact(newest + strlen(USHER_ARCHIVE_PREFIX), &newest_s) == NULL)
        return now_s;
    return newest_s >= now_s ? newest_s + 1 : now_s;
}

/* The WAL half of an archive is a sibling of the WAL directory, because etcd deletes that whole directory when it
 * creates a WAL (wal.go, renameWAL). etcd needs write access to the parent too. */
void data_dir_wal_archive_path(const char *wal_dir, const char *archive_name, char out[PATH_TEXT_BYTES])
{
    const char *slash = strrchr(wal_dir, '/');

    snprintf(out, PATH_TEXT_BYTES, "%.*s/%s", slash == NULL ? 1 : (int)(slash - wal_dir), slash == NULL ? "." : wal_dir,
             archive_name);
}

/* Finds an interrupted archive: the newest one, if it lacks member/ and does not already hold a WAL that the current
 * one would overwrite. `wal_dir` is empty if the WAL is inside member/. */
static bool find_interrupted_archive(const char *data_dir, const char *wal_dir, const char *newest,
                                     char out[PATH_TEXT_BYTES])
{
    char member[PATH_TEXT_BYTES + 16], wal_parent[PATH_TEXT_BYTES] = "", wal[PATH_TEXT_BYTES + 8];

    if (newest[0] == '\0')
        return false;
    snprintf(out, PATH_TEXT_BYTES, "%s/%s", data_dir, newest);
    snprintf(member, sizeof member, "%s/member", out);
    if (wal_dir[0] != '\0')
        data_dir_wal_archive_path(wal_dir, newest, wal_parent);
    snprintf(wal, sizeof wal, "%s/wal", wal_parent);
    return is_absent(member) && (access(wal_dir, F_OK) != 0 || access(wal, F_OK) != 0);
}

/* `newest` is the name of the newest archive; "" = there is none. */
static void name_archive(const char *data_dir, const char *wal_dir, const char *newest, const char *why,
                         struct member_id id, char out[PATH_TEXT_BYTES])
{
    char hex[ID_TEXT_BYTES] = "unknown", stamp[UTC_TIME_BYTES];
    int64_t time_s = time_of_archive(newest);

    /* Data that a restore replaced must not end up under a name that --keep-archives deletes. */
    if (find_interrupted_archive(data_dir, wal_dir, newest, out) &&
        (strcmp(why, ARCHIVE_WHY_REPLACED) != 0 || archive_is_replaced(strrchr(out, '/') + 1)))
        return;
    if (member_id_is_known(id))
        id_to_hex(id.value, hex);
    if (utc_time_text(time_s, UTC_COMPACT, stamp)[0] == '\0')
        snprintf(stamp, sizeof stamp, "%lld", (long long)time_s);
    snprintf(out, PATH_TEXT_BYTES, "%s/" USHER_ARCHIVE_PREFIX "%s-%s-%s", data_dir, stamp, why, hex);
    for (unsigned n = 2; access(out, F_OK) == 0 && n < 100; n++)
        snprintf(out, PATH_TEXT_BYTES, "%s/" USHER_ARCHIVE_PREFIX "%s-%s-%s-%u", data_dir, stamp, why, hex, n);
}

/* The WAL is moved before the database. A power failure in between leaves data without a WAL, which identifies no
 * member and is archived at the next start. */
static bool archive_wal_dir(const char *wal_dir, const char *archive_name, struct usher_error *err)
{
    char parent[PATH_TEXT_BYTES], target[PATH_TEXT_BYTES + 8];

    if (rmdir(wal_dir) == 0 || errno == ENOENT)
        return true; /* it was empty, or is already gone */
    data_dir_wal_archive_path(wal_dir, archive_name, parent);
    snprintf(target, sizeof target, "%s/wal", parent);
    if ((mkdir(parent, 0700) == 0 || errno == EEXIST) && rename(wal_dir, target) == 0 && sync_directory(parent))
        return true;
    usher_error_errno(err, errno, "cannot move %s to %s", wal_dir, target);
    (void)rmdir(parent);
    return false;
}

bool data_dir_has_separate_wal(const char *data_dir, const char *wal_dir)
{
    size_t length = strlen(data_dir);

    return wal_dir != NULL && wal_dir[0] != '\0' &&
           !(strncmp(wal_dir, data_dir, length) == 0 && strncmp(wal_dir + length, "/member/", 8) == 0);
}

/* `wal_dir` is empty if the WAL is inside member/. */
static bool move_into_archive(const char *data_dir, const char *wal_dir, const char *archive, struct usher_error *err)
{
    char member[PATH_TEXT_BYTES], target[PATH_TEXT_BYTES + 16];

    snprintf(member, sizeof member, "%s/member", data_dir);
    snprintf(target, sizeof target, "%s/member", archive);
    if (mkdir(archive, 0700) == 0 || errno == EEXIST) {
        if (wal_dir[0] != '\0' && !archive_wal_dir(wal_dir, strrchr(archive, '/') + 1, err))
            return false;
        if ((rename(member, target) == 0 || errno == ENOENT) && sync_directory(archive) && sync_directory(data_dir))
            return true;
    }
    return usher_error_errno(err, errno, "cannot move %s to %s", member, archive);
}

bool data_dir_archive(const char *data_dir, const char *wal_dir, const char *why, struct member_id id,
                      char *out_archive_path, size_t path_bytes, struct usher_error *err)
{
    const char *separate_wal = data_dir_has_separate_wal(data_dir, wal_dir) ? wal_dir : "";
    char archive[PATH_TEXT_BYTES], newest[NAME_MAX + 1] = "";
    int lock;
    bool is_done;

    if (find_newest_archive(data_dir, newest) == TRI_UNKNOWN)
        return usher_error_errno(err, errno, "the data was left unchanged: cannot list %s", data_dir);
    lock = lock_database(data_dir, err);
    if (lock == -1)
        return false;
    name_archive(data_dir, separate_wal, newest, why, id, archive);
    is_done = move_into_archive(data_dir, separate_wal, archive, err);
    /* An empty archive would count as evidence of an earlier cluster. If the WAL was moved, it stays for the retry. */
    if (is_done)
        snprintf(out_archive_path, path_bytes, "%s", archive);
    else if (separate_wal[0] == '\0' || access(separate_wal, F_OK) == 0)
        (void)rmdir(archive);
    if (lock >= 0)
        close(lock);
    return is_done;
}

static int remove_entry(const char *path, const struct stat *entry, int type, struct FTW *where)
{
    (void)entry, (void)type, (void)where;
    return remove(path);
}

bool data_dir_remove_tree(const char *path, struct usher_error *err)
{
    if (!is_absent(path) && nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS) != 0)
        return usher_error_errno(err, errno, "cannot delete %s", path);
    return true;
}

/* Removes the WAL first, and atomically: otherwise etcd could start on a partial log with a valid member ID. */
static bool drop_wal(const char *data_dir, const char *wal_dir, struct usher_error *err)
{
    static const char name[] = USHER_ARCHIVE_PREFIX "dropped";
    char from[PATH_TEXT_BYTES], target[PATH_TEXT_BYTES];

    if (data_dir_has_separate_wal(data_dir, wal_dir)) {
        data_dir_wal_archive_path(wal_dir, name, target);
        return archive_wal_dir(wal_dir, name, err) && data_dir_remove_tree(target, err);
    }
    snprintf(from, sizeof from, "%s/member/wal", data_dir);
    snprintf(target, sizeof target, "%s/member/snap/dropped-wal", data_dir);
    return rename(from, target) == 0 || errno == ENOENT || usher_error_errno(err, errno, "cannot move %s", from);
}

bool data_dir_delete_member(const char *data_dir, const char *wal_dir, bool even_with_wal, struct usher_error *err)
{
    char member[PATH_TEXT_BYTES];
    struct wal_facts wal;
    bool is_done;
    int lock;

    wal_header_read(data_dir, wal_dir, &wal, NULL);
    if (!even_with_wal && wal.state != WAL_REMAINS && wal.state != WAL_NONE)
        return usher_error_set(err, "%s now contains a WAL, so nothing was deleted", data_dir);
    lock = lock_database(data_dir, err);
    if (lock == -1)
        return false;
    snprintf(member, sizeof member, "%s/member", data_dir);
    is_done = drop_wal(data_dir, wal_dir, err) && data_dir_remove_tree(member, err);
    if (lock >= 0)
        close(lock);
    return is_done;
}

/* Detects an interruption between the last two steps of a restore: moving the WAL into place, then member/. */
static bool is_restore_interrupted(const char *data_dir, const char *restored_wal)
{
    char done[PATH_TEXT_BYTES + 32], database[PATH_TEXT_BYTES];

    snprintf(done, sizeof done, "%s/" RESTORE_DONE "/member", data_dir);
    data_path_of_database(data_dir, database);
    return access(done, F_OK) == 0 && is_absent(restored_wal) && is_absent(database);
}

bool data_dir_discard_restore(const char *data_dir, const char *wal_dir, struct usher_error *err)
{
    static const char *const names[] = {RESTORE_DONE, RESTORE_FOLDER, RESTORE_SNAPSHOT,
                                        RESTORE_SNAPSHOT RESTORE_UNFINISHED};
    char path[PATH_TEXT_BYTES + 32], restored_wal[PATH_TEXT_BYTES + 32] = "";

    if (data_dir_has_separate_wal(data_dir, wal_dir)) {
        snprintf(restored_wal, sizeof restored_wal, "%s" RESTORE_FOLDER, wal_dir);
        if (is_restore_interrupted(data_dir, restored_wal) && rename(wal_dir, restored_wal) != 0 && errno != ENOENT)
            return usher_error_errno(err, errno, "cannot roll back an interrupted restore: cannot move %s", wal_dir);
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", data_dir, names[i]);
        if (!data_dir_remove_tree(path, err))
            return false;
    }
    return restored_wal[0] == '\0' || data_dir_remove_tree(restored_wal, err);
}
