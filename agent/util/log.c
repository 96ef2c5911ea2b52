#include "usher/util/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "usher/util/json_fields.h"
#include "usher/util/utc_time.h"

static struct {
    enum log_format format;
    enum log_level level;
    const char *component;
} logger = {LOG_FORMAT_TEXT, LOG_LEVEL_INFO, "etcd-usher"};

void log_setup(enum log_format format, enum log_level level, const char *component)
{
    logger.format = format != LOG_FORMAT_UNKNOWN ? format : isatty(STDERR_FILENO) ? LOG_FORMAT_TEXT : LOG_FORMAT_JSON;
    logger.level = level != LOG_LEVEL_UNKNOWN ? level : LOG_LEVEL_INFO;
    logger.component = component;
}

static const char *const level_names[] = {
    [LOG_LEVEL_DEBUG] = "debug", [LOG_LEVEL_INFO] = "info", [LOG_LEVEL_WARN] = "warn", [LOG_LEVEL_ERROR] = "error"};

static void time_text(char out[UTC_TIME_BYTES])
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    utc_time_text_ms((int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000, out);
}

static void write_json(enum log_level level, const char *reason, json_t *fields, const char *time_of_line,
                       const struct message *message)
{
    const struct message_parts parts = message_parts(message);
    json_t *line = json_pack("{s:s, s:s, s:s, s:o}", "time", time_of_line, "level", level_names[level], "component",
                             logger.component, "message", foreign_text_part(parts.headline));
    char *dump;

    if (line == NULL) {
        fprintf(stderr, "{\"level\":\"%s\",\"message\":\"(log line dropped: out of memory)\"}\n", level_names[level]);
        return;
    }
    if (reason != NULL)
        json_object_set_new(line, "reason", json_string(reason));
    if (parts.seen.bytes > 0)
        json_object_set_new(line, "seen", foreign_text_part(parts.seen));
    if (parts.next.bytes > 0)
        json_object_set_new(line, "next", foreign_text_part(parts.next));
    if (fields != NULL)
        json_object_update(line, fields);
    dump = json_dumps(line, JSON_COMPACT | JSON_PRESERVE_ORDER);
    json_decref(line);
    if (dump != NULL)
        fprintf(stderr, "%s\n", dump);
    free(dump);
}

static void write_text(enum log_level level, const char *reason, const char *time_of_line,
                       const struct message *message)
{
    char before[128], after[96] = "";

    snprintf(before, sizeof before, "%s %-5s %s: ", time_of_line, level_names[level], logger.component);
    if (reason != NULL)
        snprintf(after, sizeof after, " [%s]", reason);
    message_print(stderr, before, message, after);
}

void log_message_with_fields(enum log_level level, const char *reason, json_t *fields, const struct message *message)
{
    int saved_errno = errno;
    char time_of_line[UTC_TIME_BYTES];

    if (level >= logger.level) {
        time_text(time_of_line);
        if (logger.format == LOG_FORMAT_JSON)
            write_json(level, reason, fields, time_of_line, message);
        else
            write_text(level, reason, time_of_line, message);
    }
    json_decref(fields);
    errno = saved_errno;
}

void log_message(enum log_level level, const char *reason, const struct message *message)
{
    log_message_with_fields(level, reason, NULL, message);
}

void log_failure(enum log_level level, const struct usher_error *err, const char *format, ...)
{
    struct message message = err->message;
    va_list values;

    message_prepend(&message, ": ");
    va_start(values, format);
    message_vadd(&message, MESSAGE_BEFORE_HEADLINE, format, values);
    va_end(values);
    log_message(level, NULL, &message);
}

void log_line(enum log_level level, const char *reason, const char *format, ...)
{
    struct message message;
    va_list values;

    if (level < logger.level)
        return;
    va_start(values, format);
    message_vset(&message, format, values);
    va_end(values);
    log_message(level, reason, &message);
}
