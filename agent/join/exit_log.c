#include "usher/join/launcher_link.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "usher/core/join/trial_protocol.h"
#include "usher/join/plan.h"

enum { FILE_BYTES = 8192 };

static const char *text_of(const json_t *line, const char *key)
{
    const char *text = json_string_value(json_object_get(line, key));
    return text != NULL ? text : "";
}

static bool read_json(const char *text, char out[EXIT_LOG_BYTES])
{
    json_t *line = json_loads(text, 0, NULL);
    const char *error = text_of(line, "error"), *message = text_of(line, "msg");
    bool is_line = message[0] != '\0';

    if (error[0] != '\0' &&
        strcmp(message, "discovery failed") == 0) /* etcd 3.5 to 3.7 log this for any startup error */
        snprintf(out, EXIT_LOG_BYTES, "%.700s", error);
    else if (is_line)
        snprintf(out, EXIT_LOG_BYTES, "%.300s%s%.400s", message, error[0] != '\0' ? ": " : "", error);
    json_decref(line);
    return is_line;
}

/* A launcher refusal is a message in its one-line form. Flatten it, since it becomes part of another message. */
static void read_plain(const char *text, char out[EXIT_LOG_BYTES])
{
    static const char launcher[] = "etcd-usher-exec: ";
    const char *behind_time = strstr(text, " | ");
    struct message message;

    text = behind_time != NULL && text[0] >= '0' && text[0] <= '9' ? behind_time + 3 : text;
    text += strncmp(text, launcher, sizeof launcher - 1) == 0 ? sizeof launcher - 1 : 0;
    message_parse_line(&message, text);
    message_quote(&message, out, EXIT_LOG_BYTES);
}

void exit_log_parse_line(const char *line, char out[EXIT_LOG_BYTES])
{
    if (!read_json(line, out))
        read_plain(line, out);
    for (char *at = out; *at != '\0'; at++)
        if ((unsigned char)*at < ' ')
            *at = ' ';
}

void exit_log_read(const struct settings *settings, char out[EXIT_LOG_BYTES])
{
    char line[FILE_BYTES + 1];

    out[0] = '\0';
    if (plan_dir_read_text(settings, ETCD_END_FILE, line, sizeof line))
        exit_log_parse_line(line, out);
}

void exit_log_clear(const struct settings *settings)
{
    char path[PLAN_PATH_BYTES];

    (void)unlink(plan_dir_path(settings, ETCD_STARTS_FILE, path)); /* both are usually absent */
    (void)unlink(plan_dir_path(settings, ETCD_END_FILE, path));
}
