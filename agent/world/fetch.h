/* Downloads the snapshot to bootstrap from. That may take minutes, so it runs on its own thread while the caller's loop
 * continues. */
#pragma once

#include "usher/io/world.h"
#include "usher/settings/settings.h"

struct fetch; /* one per process */

/* Implements `fetch_snapshot` of struct host_api. *fetch is initially NULL; the new object borrows `settings`. */
enum restore_state fetch_snapshot(struct fetch **fetch, const struct settings *settings, const char *path,
                                  char out_text[RESTORE_STATUS_BYTES]);

/* Cancels an unfinished download, and waits for the thread. */
void fetch_free(struct fetch *fetch);
