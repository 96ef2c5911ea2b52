#include "history_source.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define SCRATCH ".usher-scratch-"

/* A user may be slow to start the upload through kubectl. */
enum { STDIN_SILENCE_MS = 10 * 60 * 1000 };

const char *scratch_parent(const struct settings *settings)
{
    const char *temporary = getenv("TMPDIR");

    if (access(settings->data_dir, W_OK | X_OK) == 0)
        return settings->data_dir;
    return temporary != NULL && temporary[0] != '\0' && strlen(temporary) < PATH_BYTES ? temporary : "/tmp";
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *position)
{
    (void)status;
    (void)kind;
    (void)position;
    (void)remove(path);
    return 0;
}

static void remove_tree(const char *path) { (void)nftw(path, remove_entry, 2, FTW_DEPTH | FTW_PHYS | FTW_MOUNT); }

static int open_directory(const char *path) { return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC); }

void scratch_remove_abandoned(const struct settings *settings)
{
    char pattern[PATH_BYTES + 64];
    glob_t found = {0};

    snprintf(pattern, sizeof pattern, "%s/" SCRATCH "??????", scratch_parent(settings));
    (void)glob(pattern, GLOB_NOSORT | GLOB_NOESCAPE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct stat status;
        int fd = open_directory(found.gl_pathv[i]);
        if (fd < 0)
            continue;
        if (fstat(fd, &status) == 0 && status.st_uid == geteuid() && flock(fd, LOCK_EX | LOCK_NB) == 0)
            remove_tree(found.gl_pathv[i]);
        close(fd);
    }
    globfree(&found);
}

bool scratch_open(const struct settings *settings, struct scratch *out, struct usher_error *err)
{
    const char *parent = scratch_parent(settings);

    scratch_remove_abandoned(settings);
    snprintf(out->directory, sizeof out->directory, "%s/" SCRATCH "XXXXXX", parent);
    if (mkdtemp(out->directory) == NULL || (out->fd = open_directory(out->directory)) < 0)
        return usher_error_errno(err, errno, "cannot create a temporary directory in %s", parent);
    (void)flock(out->fd, LOCK_SH); /* where that is not supported, no other command removes the directory either */
    snprintf(out->copy, sizeof out->copy, "%s/etcd.db", out->directory);
    return true;
}

void scratch_close(struct scratch *scratch)
{
    remove_tree(scratch->directory);
    close(scratch->fd);
}

bool history_open_store(const struct settings *settings, const char *from, struct store **out_store,
                        struct usher_error *err)
{
    char location[STORE_TEXT_BYTES], *file = NULL;

    if (!store_location_is_intended(from) && (file = realpath(from, NULL)) == NULL)
        return usher_error_errno(err, errno, "cannot read %s", from);
    snprintf(location, sizeof location, "%s%s", file != NULL ? "file:" : "", file != NULL ? file : from);
    free(file);
    return store_open(location, settings, environ, out_store, err);
}

bool history_receive(const struct admin_command *admin, struct store_limits limits, const char *path,
                     enum reason *out_reason, struct usher_error *err)
{
    struct store_result result = {0};
    bool is_received;

    limits.silence_ms = STDIN_SILENCE_MS;
    is_received = store_receive(STDIN_FILENO, "standard input", admin->settings->encoding.key_file, &limits, path, NULL,
                                &result, err);
    *out_reason = result.reason;
    return is_received;
}
