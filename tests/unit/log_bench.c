/* Captures and checks log output in tests. */
#include "log_bench.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/util/message.h"

enum { PREFIX_BYTES = 24 }; /* "waiting for 1234567 s: " */

char *log_bench_line(enum log_format format, const char *reason, const char *text)
{
    FILE *kept = stderr;
    char *line = NULL;
    size_t bytes = 0;
    struct message message;

    message_parse_line(&message, text);
    stderr = open_memstream(&line, &bytes);
    assert_non_null(stderr);
    log_setup(format, LOG_LEVEL_INFO, "test");
    log_message(LOG_LEVEL_WARN, reason, &message);
    fclose(stderr);
    stderr = kept;
    return line;
}

static void assert_field(const json_t *line, const char *key, const struct message_part *part)
{
    const char *value = json_string_value(json_object_get(line, key));

    if (part->bytes == 0 ? value != NULL
                         : value == NULL || strlen(value) != part->bytes || strncmp(value, part->at, part->bytes) != 0)
        fail_msg("\"%s\" is %s, not %.*s", key, value == NULL ? "missing" : value, (int)part->bytes, part->at);
}

void log_bench_assert_parts(const char *text)
{
    struct message message;
    struct message_parts parts;
    char *written = log_bench_line(LOG_FORMAT_JSON, "why", text);
    json_t *line = json_loads(written, 0, NULL);

    message_parse_line(&message, text);
    parts = message_parts(&message);
    if (strchr(text, '\n') != NULL || parts.headline.bytes == 0 || parts.headline.bytes > HEADLINE_BYTES - PREFIX_BYTES)
        fail_msg("it does not begin with one short sentence: %s", text);
    assert_non_null(line);
    assert_field(line, "message", &parts.headline);
    assert_field(line, "seen", &parts.seen);
    assert_field(line, "next", &parts.next);
    assert_string_equal(json_string_value(json_object_get(line, "reason")), "why");
    json_decref(line);
    free(written);
}

static struct {
    FILE *kept_stderr;
    char *text;
    size_t bytes;
} log_kept;

void log_bench_begin(void)
{
    log_kept.kept_stderr = stderr;
    stderr = open_memstream(&log_kept.text, &log_kept.bytes);
    assert_non_null(stderr);
}

unsigned log_bench_count(const char *words)
{
    unsigned count = 0;

    fflush(stderr);
    for (const char *at = log_kept.text; (at = strstr(at, words)) != NULL; at++)
        count++;
    return count;
}

void log_bench_end(void)
{
    fclose(stderr);
    stderr = log_kept.kept_stderr;
    free(log_kept.text);
}
