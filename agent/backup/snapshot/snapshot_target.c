#include "snapshot_target.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "usher/util/text_file.h"

enum { SHOW_EVERY_MS = 250, NAMES_MAX = 10 };

static bool open_standard_output(struct usher_error *err)
{
    sigset_t signals;

    if (isatty(STDOUT_FILENO) == 1) {
        usher_error_set(err, "cannot write a binary snapshot to a terminal: give a file name, or redirect standard "
                             "output with `> FILE`");
        return usher_error_exit(err, USHER_EXIT_USAGE);
    }
    /* There is nothing to clean up, and signals must be able to end a write that is blocked on a stalled reader. */
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
    return true;
}

/* A user who names a directory wants to add a snapshot to it. */
static bool is_directory(const char *path, struct usher_error *err)
{
    char *absolute;
    struct stat entry;

    if (stat(path, &entry) != 0 || !S_ISDIR(entry.st_mode))
        return false;
    absolute = realpath(path, NULL);
    usher_error_set(err, "%.200s is a directory", path);
    usher_error_next(err, "to add a snapshot to that directory, use file:%.800s", absolute != NULL ? absolute : "/DIR");
    err->exit = USHER_EXIT_USAGE;
    free(absolute);
    return true;
}

/* Pods set the variable, and installed plugins verify the checksum of `snapshot -`. So only the flag is refused there.
 */
static bool may_write_plain(const struct snapshot_target *target, const struct settings *settings,
                            struct usher_error *err)
{
    static const char flag[] = "--snapshot-recipients";
    enum snapshot_encoding named = snapshot_encoding_of(target->path);
    bool encrypts = settings->encoding.recipients[0] != '\0', is_asked = target->kind == TO_FILE;

    for (int i = 1; i < settings->argument_count; i++)
        is_asked |= strncmp(settings->arguments[i], flag, strlen(flag)) == 0;
    if (!(encrypts && is_asked) && named != SNAPSHOT_AGE && !(named == SNAPSHOT_GZIP && settings->encoding.compresses))
        return true;
    usher_error_set(err, "%s would be neither compressed nor encrypted: only a backup location is",
                    snapshot_target_text(target));
    usher_error_next(err, "use file:/DIR, or file:/DIR/NAME.db.gz%s. For a plain file, %s", encrypts ? ".age" : "",
                     encrypts ? "add --snapshot-recipients= with no value" : "end the name in .db");
    return usher_error_exit(err, USHER_EXIT_USAGE);
}

bool snapshot_target_open(struct snapshot_target *target, const char *path, const struct settings *settings,
                          struct usher_error *err)
{
    *target = (struct snapshot_target){
        .path = path, .file = {.fd = -1, .directory = -1}, .shows_progress = isatty(STDERR_FILENO) == 1};
    target->kind = strcmp(path, "-") == 0 ? TO_OUTPUT : store_location_is_intended(path) ? TO_STORE : TO_FILE;
    if (target->kind == TO_STORE)
        return store_open(path, settings, environ, &target->store, err) &&
               store_choose_encoding(target->store, &(enum snapshot_encoding){0}, err);
    if (!may_write_plain(target, settings, err))
        return false;
    if (target->kind == TO_OUTPUT)
        return open_standard_output(err);
    return !is_directory(path, err) && atomic_file_begin(&target->file, path, err);
}

void snapshot_target_close(struct snapshot_target *target)
{
    bolt_stream_free(target->check);
    atomic_file_close(&target->file);
    store_close(target->store);
}

static bool note_write(struct snapshot_target *target, bool is_written)
{
    target->has_write_failed = !is_written;
    return is_written;
}

static bool begin(struct snapshot_target *target, uint64_t database_bytes, struct usher_error *err)
{
    target->database_bytes = database_bytes;
    target->check = bolt_stream_new(err);
    if (target->check == NULL)
        return false;
    if (target->kind == TO_STORE)
        return note_write(target, store_write_begin(target->store, &target->name, database_bytes + STORE_SUM_BYTES,
                                                    &target->limits, err));
    return target->kind == TO_OUTPUT || atomic_file_has_space(&target->file, database_bytes, err);
}

static bool write_bytes(struct snapshot_target *target, const void *piece, size_t bytes, struct usher_error *err)
{
    if (target->kind == TO_STORE)
        return note_write(target, store_write_add(target->store, piece, bytes, err));
    if (target->kind == TO_FILE)
        return atomic_file_write(&target->file, piece, bytes, err);
    return text_file_write_all(STDOUT_FILENO, piece, bytes) ||
           usher_error_errno(err, errno, "cannot write to standard output");
}

static void show_progress(struct snapshot_target *target, uint64_t left_bytes)
{
    int64_t now_ms = monotonic_ms();

    if (!target->shows_progress || (now_ms - target->shown_at_ms < SHOW_EVERY_MS && left_bytes > 0))
        return;
    target->shown_at_ms = now_ms;
    fprintf(stderr, "\r%.1f of %.1f MB", (double)target->bytes / 1e6, (double)(target->bytes + left_bytes) / 1e6);
}

void snapshot_target_clear_progress(const struct snapshot_target *target)
{
    if (target->shows_progress && target->bytes > 0)
        fputs("\r\033[K", stderr);
}

/* The first piece announces the database's size. The checksum follows the database as a piece of its own. */
bool snapshot_target_take(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err)
{
    struct snapshot_target *target = self;

    if (bytes == 0)
        return true;
    if (target->check == NULL && !begin(target, bytes + left_bytes, err))
        return false;
    if (target->bytes == target->database_bytes && bytes == STORE_SUM_BYTES) {
        memcpy(target->sum, piece, STORE_SUM_BYTES);
    } else if (target->bytes + bytes <= target->database_bytes) {
        bolt_stream_add(target->check, piece, bytes);
        if (!write_bytes(target, piece, bytes, err))
            return false;
    } else {
        return usher_error_set(err, "etcd sent more than the %llu bytes that it announced",
                               (unsigned long long)target->database_bytes);
    }
    target->bytes += bytes;
    show_progress(target, left_bytes);
    store_note_progress(&target->limits);
    return true;
}

enum data_health snapshot_target_verify(struct snapshot_target *target, struct usher_error *err)
{
    if (target->check != NULL && target->bytes == target->database_bytes + STORE_SUM_BYTES)
        return bolt_stream_end(target->check, err);
    usher_error_set(err, "the database is truncated: etcd sent %llu of the %llu bytes that it announced",
                    (unsigned long long)target->bytes, (unsigned long long)target->database_bytes + STORE_SUM_BYTES);
    return DATA_DAMAGED;
}

bool snapshot_target_commit(struct snapshot_target *target, struct usher_error *err)
{
    if (!write_bytes(target, target->sum, STORE_SUM_BYTES, err))
        return false;
    if (target->kind == TO_STORE)
        return note_write(target, store_write_commit(target->store, err));
    return target->kind == TO_OUTPUT || atomic_file_commit(&target->file, err);
}

bool snapshot_target_restart(struct snapshot_target *target)
{
    struct usher_error ignored;

    if (target->kind == TO_OUTPUT)
        return false;
    bolt_stream_free(target->check);
    target->check = NULL;
    target->bytes = 0;
    target->has_write_failed = false;
    if (target->kind == TO_STORE) {
        store_write_end(target->store);
        return true;
    }
    atomic_file_close(&target->file);
    return atomic_file_begin(&target->file, target->path, &ignored);
}

/* A snapshot is taken again if its upload must restart, or another of the same second and revision has its name. */
bool snapshot_target_rename(struct snapshot_target *target)
{
    const struct timespec pause = {.tv_nsec = 10 * 1000 * 1000};

    if (target->kind != TO_STORE || !store_write_may_restart(target->store) || ++target->name_count == NAMES_MAX ||
        !snapshot_target_restart(target))
        return false;
    while (snapshot_time_now() == target->name.time)
        nanosleep(&pause, NULL);
    target->name.time = snapshot_time_now();
    return true;
}

bool snapshot_target_is_series(const struct snapshot_target *target)
{
    return target->kind == TO_STORE && !store_location(target->store)->is_single;
}

const char *snapshot_target_text(const struct snapshot_target *target)
{
    return target->kind == TO_OUTPUT ? "standard output"
           : target->kind == TO_FILE ? target->path
                                     : store_written(target->store);
}
