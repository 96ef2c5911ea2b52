/* What etcd itself said when it ended, as the launcher left it in the plan directory (core/join/plan.h). It is quoted,
 * and nothing is decided by it. */
#ifndef USHER_JOIN_EXIT_LOG_H
#define USHER_JOIN_EXIT_LOG_H

#include "usher/settings/settings.h"

enum { LAST_WORDS_BYTES = 768 };

/* A line of etcd's log as a sentence: its message and its error, without time and place. */
void last_words_read_line(const char *line, char out[LAST_WORDS_BYTES]);
/* Of the etcd that ended last, after one that never served; "" = none are known. */
void last_words_of_etcd(const struct settings *settings, char out[LAST_WORDS_BYTES]);
/* Our etcd serves: if it ends now and does not come back, its next words are kept. */
void last_words_forget(const struct settings *settings);

#endif
