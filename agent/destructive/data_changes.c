/* Archives and deletes the data on the volume. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "usher/destructive/destructive.h"
#include "usher/launcher/trial_protocol.h"
#include "usher/util/utc_time.h"
#include "usher/volume/data_paths.h"
#include "usher/volume/wal_header.h"

static bool is_absent(const char *path) { return access(path, F_OK) != 0 && errno == ENOENT; }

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

/* Start scripts, such as Bitnami's, cache the member ID beside member/. If they run again after the agent is removed,
 * they fail on an outdated ID, but not on a missing file. A failure here must not prevent a rejoin or a restore. */
static void remove_cached_member_id(const char *data_dir)
{
    char path[PATH_TEXT_BYTES + 16];

    snprintf(path, sizeof path, "%s/member_id", data_dir);
    (void)unlink(path);
}

/* --- Archiving --- */
/* Archives are pruned by the time in their names, so a new one must sort last even if the clock was set back. */
static int64_t time_of_archive(const char *newest)
{
    int64_t now_s = time(NULL), newest_s;

    if (newest[0] == '\0' || utc_time_read_compact(newest + strlen(USHER_ARCHIVE_PREFIX), &newest_s) == NULL)
        return now_s;
    return newest_s >= now_s ? newest_s + 1 : now_s;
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

    if (data_dir_newest_archive(data_dir, newest) == TRI_UNKNOWN)
        return usher_error_errno(err, errno, "the data was left unchanged: cannot list %s", data_dir);
    lock = lock_database(data_dir, err);
    if (lock == -1)
        return false;
    remove_cached_member_id(data_dir);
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
    remove_cached_member_id(data_dir);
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

/* --- Deleting archives --- */
/* The WAL half goes first, because only the data half is listed. */
static bool delete_halves(const struct archive_halves *halves, struct usher_error *err)
{
    return (halves->wal[0] == '\0' || data_dir_remove_tree(halves->wal, err)) &&
           data_dir_remove_tree(halves->data, err);
}

bool archive_delete(const char *data_dir, const char *wal_dir, const struct archive *archive, struct usher_error *err)
{
    struct archive_halves halves = {0};

    archive_find_halves(data_dir, wal_dir, archive->name, &halves);
    return delete_halves(&halves, err);
}

/* `wal_dir` "": look inside the archive. */
static bool has_wal_in(const char *archive, const char *wal_dir)
{
    struct wal_facts wal;

    wal_header_read(archive, wal_dir, &wal, NULL);
    return wal.state == WAL_IDS || wal.state == WAL_TORN || wal.state == WAL_UNREADABLE;
}

/* An archive from before the WAL directory was separate has its WAL inside. */
static bool has_wal(const struct archive_halves *halves)
{
    char wal_dir[PATH_TEXT_BYTES + 8];

    snprintf(wal_dir, sizeof wal_dir, "%s/wal", halves->wal);
    return has_wal_in(halves->data, "") || (halves->wal[0] != '\0' && has_wal_in(halves->data, wal_dir));
}

bool data_dir_prune_archives(const char *data_dir, const char *wal_dir, unsigned keep, struct usher_error *err)
{
    struct dirent **entries = NULL;
    int count = data_dir_scan_archives(data_dir, &entries);
    unsigned kept = 0;
    bool is_done = true;

    if (count < 0)
        return usher_error_errno(err, errno, "cannot list %s", data_dir);
    for (int i = 0; i < count && is_done; i++) {
        struct archive_halves halves = {0};
        if (archive_is_replaced(entries[i]->d_name))
            continue;
        archive_find_halves(data_dir, wal_dir, entries[i]->d_name, &halves);
        if (kept < keep && has_wal(&halves))
            kept++;
        else
            is_done = delete_halves(&halves, err);
    }
    data_dir_free_entries(entries, count);
    return is_done;
}
