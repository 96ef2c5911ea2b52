#include "admin_process.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OWN_PROGRAM "/proc/self/exe"

enum { SLACK_MS = 5000, ARG_BYTES = 64, ARGS_MAX = 8, ERROR_LINE_BYTES = 3000 };

bool admin_process_begin(struct admin_process **process, const struct settings *settings, const char *const args[],
                         struct deadline deadline, struct usher_error *err)
{
    char texts[ARGS_MAX][PATH_BYTES] = {"etcd-usher"}, *argv[ARGS_MAX + 2] = {texts[0]};
    char **environment = settings_environment(settings, environ);
    size_t count = 1;
    bool is_started;

    if (*process == NULL)
        *process = calloc(1, sizeof **process);
    if (*process == NULL || environment == NULL) {
        free(environment);
        return usher_error_set(err, "out of memory");
    }
    for (size_t i = 0; args[i] != NULL && count < ARGS_MAX - 1; i++, count++) {
        snprintf(texts[count], sizeof texts[count], "%s", args[i]);
        argv[count] = texts[count];
    }
    snprintf(texts[count], ARG_BYTES, "--timeout=%lldms", (long long)deadline_left_ms(deadline) + 1);
    argv[count] = texts[count];
    (*process)->name = args[0];
    is_started = child_start(&(*process)->child, OWN_PROGRAM, argv, environment,
                             deadline_in_ms(deadline_left_ms(deadline) + SLACK_MS), err);
    (*process)->was_started = is_started;
    free(environment);
    return is_started;
}

/* Sets err to the child's last error line, or all lines of a usage error, without the command's prefix. */
static void read_last_error(const struct admin_process *process, struct usher_error *err)
{
    const char *from = process->child.errors;
    char before[ARG_BYTES], text[CHILD_OUTPUT_BYTES];
    struct message message;

    snprintf(before, sizeof before, "etcd-usher %s: ", process->name);
    for (const char *next = from; (next = strstr(next, before)) != NULL;)
        from = next += strlen(before);
    snprintf(text, sizeof text, "%s", from);
    for (size_t length = strlen(text); length > 0 && text[length - 1] == '\n'; length--)
        text[length - 1] = '\0';
    for (char *at = text; *at != '\0'; at++)
        *at = *at == '\n' ? ' ' : *at;
    if (text[0] == '\0') {
        usher_error_set(err, process->child.is_terminating ? "the process timed out"
                                                           : "the process exited without an error message");
        return;
    }
    text[ERROR_LINE_BYTES] = '\0';
    message_parse_line(&message, text);
    usher_error_message(err, &message);
}

enum tri admin_process_poll(struct admin_process *process, struct usher_error *err)
{
    if (process == NULL || !process->was_started || !child_has_exited(&process->child))
        return TRI_UNKNOWN;
    process->was_started = false;
    if (child_succeeded(&process->child))
        return TRI_YES;
    read_last_error(process, err);
    return TRI_NO;
}

void admin_process_stop(struct admin_process *process)
{
    if (process != NULL)
        child_terminate(&process->child);
}

void admin_process_free(struct admin_process *process)
{
    if (process != NULL)
        child_done(&process->child);
    free(process);
}
