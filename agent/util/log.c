#include "usher/util/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "usher/util/foreign_text.h"
#include "usher/util/text_parts.h"

enum { MESSAGE_BYTES = 4096 };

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

static const char *level_name(enum log_level level)
{
    switch (level) {
    case LOG_LEVEL_DEBUG:
        return "debug";
    case LOG_LEVEL_WARN:
        return "warn";
    case LOG_LEVEL_ERROR:
        return "error";
    case LOG_LEVEL_INFO:
    case LOG_LEVEL_UNKNOWN:
        break;
    }
    return "info";
}

static void time_text(char out[64])
{
    struct timespec now;
    struct tm parts;
    char seconds[32];

    clock_gettime(CLOCK_REALTIME, &now);
    if (gmtime_r(&now.tv_sec, &parts) == NULL || strftime(seconds, sizeof seconds, "%Y-%m-%dT%H:%M:%S", &parts) == 0)
        seconds[0] = '\0';
    snprintf(out, 64, "%s.%03ldZ", seconds, now.tv_nsec / 1000000);
}

static json_t *part_json(const struct text_part *part)
{
    char text[MESSAGE_BYTES];

    snprintf(text, sizeof text, "%.*s", (int)part->bytes, part->at);
    return foreign_text(text);
}

static void write_json(enum log_level level, const char *reason, json_t *fields, const char *time_of_line,
                       const char *message)
{
    const struct text_parts parts = text_parts_read(message);
    json_t *line = json_pack("{s:s, s:s, s:s, s:o}", "time", time_of_line, "level", level_name(level), "component",
                             logger.component, "message", part_json(&parts.headline));
    char *dump;

    if (line == NULL) {
        fprintf(stderr, "{\"level\":\"%s\",\"message\":\"(log line dropped: out of memory)\"}\n", level_name(level));
        return;
    }
    if (reason != NULL)
        json_object_set_new(line, "reason", json_string(reason));
    if (parts.seen.bytes > 0)
        json_object_set_new(line, "seen", part_json(&parts.seen));
    if (parts.next.bytes > 0)
        json_object_set_new(line, "next", part_json(&parts.next));
    if (fields != NULL)
        json_object_update(line, fields);
    dump = json_dumps(line, JSON_COMPACT | JSON_PRESERVE_ORDER);
    json_decref(line);
    if (dump != NULL)
        fprintf(stderr, "%s\n", dump);
    free(dump);
}

static void write_text(enum log_level level, const char *reason, const char *time_of_line, const char *message)
{
    char before[128], after[96] = "";

    snprintf(before, sizeof before, "%s %-5s %s: ", time_of_line, level_name(level), logger.component);
    if (reason != NULL)
        snprintf(after, sizeof after, " [%s]", reason);
    text_parts_print(stderr, before, message, after);
}

static USHER_PRINTF(4, 0) void write_line(enum log_level level, const char *reason, json_t *fields, const char *format,
                                          va_list values)
{
    int saved_errno = errno;
    char message[MESSAGE_BYTES], time_of_line[64];

    if (level >= logger.level) {
        vsnprintf(message, sizeof message, format, values);
        time_text(time_of_line);
        if (logger.format == LOG_FORMAT_JSON)
            write_json(level, reason, fields, time_of_line, message);
        else
            write_text(level, reason, time_of_line, message);
    }
    json_decref(fields);
    errno = saved_errno;
}

void log_line(enum log_level level, const char *reason, const char *format, ...)
{
    va_list values;

    va_start(values, format);
    write_line(level, reason, NULL, format, values);
    va_end(values);
}

void log_with_fields(enum log_level level, const char *reason, json_t *fields, const char *format, ...)
{
    va_list values;

    va_start(values, format);
    write_line(level, reason, fields, format, values);
    va_end(values);
}
