#include "usher/record/record_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "usher/cluster/fnv1a.h"
#include "usher/record/record_json.h"
#include "usher/util/text_file.h"

/* FNV-1a and the length are enough to detect a concurrent write. A cryptographic hash would add nothing, since any
 * writer controls the file, and OpenSSL's first digest costs `init` 1 ms to load providers. */
static void fingerprint(const char *bytes, size_t length, char out_version[64])
{
    snprintf(out_version, 64, "%zu-%016" PRIx64, length, fnv1a(FNV1A_INITIAL, bytes, length));
}

static bool directory_is_readable(const char *path, struct usher_error *err)
{
    char directory[4096];

    text_file_directory_of(path, directory, sizeof directory);
    return access(directory, R_OK | X_OK) == 0 ||
           usher_error_errno(err, errno, "cannot read the set record's directory %s (is it mounted?)", directory);
}

/* Reads the raw contents. They are empty if the file is missing and its directory exists. */
static bool read_bytes(const char *path, struct bounded_text *out_text, char out_version[64], struct usher_error *err)
{
    switch (text_file_read(path, RECORD_FILE_BYTES, out_text, err)) {
    case TEXT_FILE_READ:
        if (out_text->length_bytes == 0) /* truncated by a writer, so the previous contents are unknown */
            return usher_error_set(
                err,
                "the file is empty; delete it only if the members that share it have never bootstrapped a cluster");
        break;
    case TEXT_FILE_ABSENT:
        if (!directory_is_readable(path, err))
            return false;
        bounded_text_reset(out_text);
        break;
    case TEXT_FILE_UNREADABLE:
    case TEXT_FILE_UNKNOWN: return false;
    }
    fingerprint(bounded_text_c(out_text), out_text->length_bytes, out_version);
    return true;
}

bool record_file_read(const char *path, struct deadline deadline, struct set_record *out, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = RECORD_FILE_BYTES};
    char version[64] = "";
    bool is_read;

    if (deadline_is_over(deadline))
        return usher_error_set(err, "timed out before reading the set record");
    is_read = read_bytes(path, &text, version, err);
    if (is_read && text.length_bytes == 0)
        *out = (struct set_record){.state = RECORD_EMPTY};
    else
        is_read = is_read && record_json_read(bounded_text_c(&text), text.length_bytes, out, err);
    if (is_read)
        memcpy(out->version, version, sizeof version);
    bounded_text_done(&text);
    return is_read || usher_error_wrap(err, "set record %s", path);
}

/* Returns the lock's descriptor, or -1 if it cannot be acquired by the deadline. */
static int acquire_lock(const char *path, struct deadline deadline, struct usher_error *err)
{
    char lock_path[4096];
    struct timespec pause = {.tv_nsec = 5 * 1000 * 1000};
    int fd;

    snprintf(lock_path, sizeof lock_path, "%s.lock", path);
    fd = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0660);
    if (fd < 0) {
        usher_error_errno(err, errno, "cannot open the lock file %s", lock_path);
        return -1;
    }
    while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        if ((errno != EWOULDBLOCK && errno != EINTR) || deadline_is_over(deadline)) {
            usher_error_errno(err, errno, "cannot lock %s", lock_path);
            close(fd);
            return -1;
        }
        nanosleep(&pause, NULL);
    }
    return fd;
}

static bool compare_and_write(const char *path, const struct set_record *record, bool *out_conflict,
                              struct usher_error *err)
{
    struct bounded_text old_text = {.max_bytes = RECORD_FILE_BYTES}, new_text = {.max_bytes = RECORD_FILE_BYTES};
    char version[64] = "";
    bool is_written = false;

    if (read_bytes(path, &old_text, version, err)) {
        *out_conflict = strcmp(version, record->version) != 0;
        if (*out_conflict)
            usher_error_set(err, "another process updated the set record concurrently");
        else
            is_written = record_json_write(record, bounded_text_c(&old_text), old_text.length_bytes, &new_text, err) &&
                         text_file_write(path, bounded_text_c(&new_text), new_text.length_bytes, 0660, true, err);
    }
    bounded_text_done(&old_text);
    bounded_text_done(&new_text);
    return is_written;
}

bool record_file_swap(const char *path, const struct set_record *record, struct deadline deadline, bool *out_conflict,
                      struct usher_error *err)
{
    int lock = acquire_lock(path, deadline, err);
    bool is_written;

    *out_conflict = false;
    if (lock < 0)
        return false;
    is_written = compare_and_write(path, record, out_conflict, err);
    close(lock);
    return is_written;
}

/* Writes in place, because others wait for the lock on this inode. After a crash, the next agent rewrites the file. */
static bool write_readers(int lock, const char *ids)
{
    size_t length = strlen(ids);

    return ftruncate(lock, 0) == 0 && pwrite(lock, ids, length, 0) == (ssize_t)length;
}

static bool register_reader(int lock, const char *ours, char out_ids[READERS_BYTES])
{
    char ids[READERS_BYTES];
    ssize_t count = pread(lock, ids, sizeof ids - READER_BYTES, 0);
    const char *kept = ids;

    if (count < 0)
        return false;
    ids[count] = '\0';
    if (strstr(ids, ours) == NULL) {
        while (strlen(kept) + 2 * READER_BYTES > sizeof ids - READER_BYTES && strchr(kept, '\n') != NULL)
            kept = strchr(kept, '\n') + 1;
        snprintf(out_ids, READERS_BYTES, "%s%s\n", kept, ours);
        return write_readers(lock, out_ids);
    }
    memcpy(out_ids, ids, (size_t)count + 1);
    return true;
}

bool record_file_readers(const char *path, const char *ours, struct deadline deadline, char out_ids[READERS_BYTES],
                         struct usher_error *err)
{
    int lock = acquire_lock(path, deadline, err);
    bool is_registered;

    if (lock < 0)
        return false;
    is_registered = register_reader(lock, ours, out_ids) ||
                    usher_error_errno(err, errno, "cannot write to the lock file %s.lock", path);
    close(lock);
    return is_registered;
}
