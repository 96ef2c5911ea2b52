/* Logs to standard error, as text or as JSON lines, and preserves errno. Only the upper layers log. Callers must not
 * pass secrets: no credentials, and no URLs with user info. */
#pragma once

#include "usher/compiler.h"
#include "usher/util/error.h"
#include "usher/util/message.h"

struct json_t;

enum log_level { LOG_LEVEL_UNKNOWN = 0, LOG_LEVEL_DEBUG, LOG_LEVEL_INFO, LOG_LEVEL_WARN, LOG_LEVEL_ERROR };
/* LOG_FORMAT_UNKNOWN selects text on a terminal, else JSON. */
enum log_format { LOG_FORMAT_UNKNOWN = 0, LOG_FORMAT_TEXT, LOG_FORMAT_JSON };

void log_setup(enum log_format format, enum log_level level, const char *component);
/* Logs a message. In JSON its headline becomes the field "message", and the other parts "seen" and "next"; on a
 * terminal each part is a paragraph. `reason` is a reason's name or NULL, and becomes the field "reason". */
void log_message(enum log_level level, const char *reason, const struct message *message);
/* The same, with further fields in a JSON line. Releases `fields`, an object that may be NULL. */
void log_message_with_fields(enum log_level level, const char *reason, struct json_t *fields,
                             const struct message *message);
/* Logs "context: error", with the error's evidence and next step. */
void log_failure(enum log_level level, const struct usher_error *err, const char *format, ...) USHER_PRINTF(3, 4);
/* Logs a message that has only a headline. */
void log_line(enum log_level level, const char *reason, const char *format, ...) USHER_PRINTF(3, 4);
#define log_debug(...) log_line(LOG_LEVEL_DEBUG, NULL, __VA_ARGS__)
#define log_info(...) log_line(LOG_LEVEL_INFO, NULL, __VA_ARGS__)
#define log_warn(...) log_line(LOG_LEVEL_WARN, NULL, __VA_ARGS__)
