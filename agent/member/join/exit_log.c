#include "launcher_link.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "usher/launcher/trial_protocol.h"
#include "usher/member/join/plan.h"
#include "usher/util/json_fields.h"

enum { FILE_BYTES = 8192 };

/* Copies the string after `label`; "" if there is none. `fields` may be truncated, so it is not parsed as a whole. */
static void read_field(const char *fields, const char *label, char out[EXIT_LOG_BYTES])
{
    const char *at = strstr(fields, label);
    json_t *value = at == NULL ? NULL : json_loads(at + strlen(label), JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, NULL);

    snprintf(out, EXIT_LOG_BYTES, "%s", json_is_string(value) ? json_string_value(value) : "");
    json_decref(value);
}

/* The columns are separated by tabs, and the message is the last one before the fields. */
static void read_console_message(const char *line, const char *fields, char out[EXIT_LOG_BYTES])
{
    const char *message = fields;

    while (message > line && message[-1] != '\t')
        message--;
    snprintf(out, EXIT_LOG_BYTES, "%.*s", (int)(fields - message), message);
}

/* Reads a line in etcd's JSON or console format. Only the message and the error are quoted: any other field may hold
 * the user's data, which must not reach our log and events, because `kubectl usher report` copies them whole. */
static bool read_structured(const char *line, char out[EXIT_LOG_BYTES])
{
    const char *fields = line[0] == '{' ? line : strstr(line, "\t{");
    char message[EXIT_LOG_BYTES], error[EXIT_LOG_BYTES], level[EXIT_LOG_BYTES];

    if (fields == NULL)
        return false;
    if (line[0] == '{')
        read_field(fields, "\"msg\":", message);
    else
        read_console_message(line, fields, message);
    read_field(fields, "\"error\":", error);
    read_field(fields, "\"level\":", level);
    if (error[0] != '\0' &&
        strcmp(message, "discovery failed") == 0) /* etcd 3.5 to 3.7 log this for any startup error */
        snprintf(out, EXIT_LOG_BYTES, "%.700s", error);
    else
        snprintf(out, EXIT_LOG_BYTES, "%s%.300s%s%.400s",
                 strcmp(level, "warn") == 0 ? "its last warning, possibly unrelated: " : "", message,
                 error[0] != '\0' ? ": " : "", error);
    return true;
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

/* etcd 3.4 quotes requests in its messages, and so may an error or a panic. */
static void cut_request(char *text)
{
    static const char *const beginnings[] = {"request \"", "key:\"", "key:\\\""};

    for (size_t i = 0; i < sizeof beginnings / sizeof beginnings[0]; i++) {
        char *request = strstr(text, beginnings[i]);
        if (request != NULL)
            *request = '\0';
    }
}

void exit_log_parse_line(const char *line, char out[EXIT_LOG_BYTES])
{
    if (!read_structured(line, out))
        read_plain(line, out);
    cut_request(out);
    for (char *at = out; *at != '\0'; at++)
        if ((unsigned char)*at < ' ')
            *at = ' ';
}

/* Returns the number that follows `word` in the launcher's report; 0 if it begins with another word. */
static long number_after(const char *status, const char *word)
{
    return strncmp(status, word, strlen(word)) == 0 ? strtol(status + strlen(word), NULL, 10) : 0;
}

/* The log of an etcd that was killed does not contain the cause. */
static bool describe_kill(const char *status, char out[EXIT_LOG_BYTES])
{
    long signal_number = number_after(status, ETCD_EXIT_SIGNAL);

    if (strcmp(status, ETCD_EXIT_OUT_OF_MEMORY) == 0)
        snprintf(out, EXIT_LOG_BYTES, "killed by the kernel: out of memory");
    else if (strcmp(status, ETCD_EXIT_WITH_LAUNCHER) == 0)
        snprintf(out, EXIT_LOG_BYTES,
                 "killed together with its launcher; `kubectl describe pod` or the kernel's log shows whether it ran "
                 "out of memory");
    else if (signal_number > 0)
        snprintf(out, EXIT_LOG_BYTES, "killed by signal %ld", signal_number);
    else
        return false;
    return true;
}

/* Outside Kubernetes the launcher is not etcd's parent, so only an error of this level shows that etcd exited itself.
 */
static bool is_final(const char *line)
{
    json_t *root = json_loads(line, 0, NULL);
    bool is_lesser = json_text_is(root, "level", "warn") || json_text_is(root, "level", "error");

    json_decref(root);
    return !is_lesser && strstr(line, " E | ") == NULL && strstr(line, "\terror\t") == NULL;
}

void exit_log_read(const struct settings *settings, char out[EXIT_LOG_BYTES])
{
    char line[FILE_BYTES + 1], status[64], error[EXIT_LOG_BYTES] = "", code[128] = "";

    if (!plan_dir_read_text(settings, ETCD_EXIT_FILE, status, sizeof status))
        status[0] = '\0';
    if (describe_kill(status, out))
        return;
    if (plan_dir_read_text(settings, ETCD_END_FILE, line, sizeof line))
        exit_log_parse_line(line, error);
    if (number_after(status, ETCD_EXIT_CODE) > 0)
        snprintf(code, sizeof code, "exit code %ld%s", number_after(status, ETCD_EXIT_CODE),
                 error[0] != '\0' ? "; " : "");
    else if (error[0] != '\0' && !is_final(line))
        snprintf(code, sizeof code,
                 "status unknown (the service manager's or the kernel's log shows whether it was killed); ");
    snprintf(out, EXIT_LOG_BYTES, "%s%.*s", code, (int)(EXIT_LOG_BYTES - 1 - strlen(code)), error);
}

void exit_log_clear(const struct settings *settings)
{
    char path[PLAN_PATH_BYTES];

    (void)unlink(plan_dir_path(settings, ETCD_STARTS_FILE, path)); /* all are usually absent */
    (void)unlink(plan_dir_path(settings, ETCD_EXIT_FILE, path));
    (void)unlink(plan_dir_path(settings, ETCD_END_FILE, path));
}
