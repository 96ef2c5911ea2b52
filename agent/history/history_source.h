/* What `undelete` and `changes` need to read a backup: a directory for the temporary copy, and standard input. */
#pragma once

#include "usher/admin/admin.h"
#include "usher/backup/store/store.h"
#include "usher/volume/scratch.h"

/* The data directory if it is writable, else TMPDIR. In a pod, /tmp may count as memory. */
const char *scratch_parent(const struct settings *settings);
/* scratch_create() in scratch_parent(). */
USHER_MUST_CHECK bool scratch_open(const struct settings *settings, struct scratch *out, struct usher_error *err);

/* Saves the snapshot on standard input as `path`. Sets *out_reason even on failure. */
USHER_MUST_CHECK bool history_receive(const struct admin_command *admin, struct store_limits limits, const char *path,
                                      enum reason *out_reason, struct usher_error *err);
