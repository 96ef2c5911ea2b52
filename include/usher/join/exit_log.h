/* Reads etcd's last error, which the launcher saves in the plan directory (core/join/plan.h). It is only quoted in
 * messages; no decision depends on it. */
#pragma once

#include "usher/settings/settings.h"

enum { EXIT_LOG_BYTES = 768 };

/* Extracts the message and the error from a line of etcd's log, without the timestamp and the caller. */
void exit_log_parse_line(const char *line, char out[EXIT_LOG_BYTES]);
/* Reads the error of the last etcd to exit; "" if unknown. It is captured only if the previous etcd never served. */
void exit_log_read(const struct settings *settings, char out[EXIT_LOG_BYTES]);
/* Once the local etcd serves: clears the saved error and the start marker, so that a later crash loop is captured. */
void exit_log_clear(const struct settings *settings);
