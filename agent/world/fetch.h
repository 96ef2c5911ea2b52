/* Fetches the snapshot that a cluster is founded from, on a thread of its own: it may take minutes, and who asks for it
 * turns on. */
#ifndef USHER_WORLD_FETCH_H
#define USHER_WORLD_FETCH_H

#include "usher/io/world.h"
#include "usher/settings/settings.h"

struct fetch; /* one a process */

/* As struct world has it. *fetch: NULL at first; then it borrows `settings`. */
enum restore_state fetch_snapshot(struct fetch **fetch, const struct settings *settings, const char *path,
                                  char out_words[RESTORE_WORDS_BYTES]);

/* What is not whole by now never comes; waits for the thread. */
void fetch_free(struct fetch *fetch);

#endif
