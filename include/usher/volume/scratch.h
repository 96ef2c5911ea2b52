/* A directory for a command's temporary copy of a database, which may have been decrypted. The command keeps it locked,
 * so another process can remove one that a SIGKILL left behind. */
#pragma once

#include "usher/settings/settings.h"
#include "usher/util/error.h"

struct scratch {
    int fd;
    char directory[PATH_BYTES + 64];
    char copy[PATH_BYTES + 96]; /* a free name in it, for a snapshot */
};

/* Best effort. Removes only those of this user. */
void scratch_remove_abandoned(const char *parent);
/* Removes the abandoned ones first. After a success, call scratch_close(), which removes the directory and its files.
 */
USHER_MUST_CHECK bool scratch_create(const char *parent, struct scratch *out, struct usher_error *err);
void scratch_close(struct scratch *scratch);
