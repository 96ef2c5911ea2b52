#include "admin_process.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OWN_PROGRAM "/proc/self/exe"

enum { SLACK_MS = 5000, WORD_BYTES = 64, WORDS_MAX = 8 };

bool order_process_begin(struct order_process **process, const struct settings *settings, const char *const words[],
                         struct deadline deadline, struct usher_error *err)
{
    char texts[WORDS_MAX][PATH_BYTES] = {"etcd-usher"}, *argv[WORDS_MAX + 2] = {texts[0]};
    char **environment = settings_environment(settings, environ);
    size_t count = 1;
    bool is_started;

    if (*process == NULL)
        *process = calloc(1, sizeof **process);
    if (*process == NULL || environment == NULL) {
        free(environment);
        return usher_error_set(err, "out of memory");
    }
    for (size_t i = 0; words[i] != NULL && count < WORDS_MAX - 1; i++, count++) {
        snprintf(texts[count], sizeof texts[count], "%s", words[i]);
        argv[count] = texts[count];
    }
    snprintf(texts[count], WORD_BYTES, "--timeout=%lldms", (long long)deadline_left_ms(deadline) + 1);
    argv[count] = texts[count];
    (*process)->name = words[0];
    is_started = child_start(&(*process)->child, OWN_PROGRAM, argv, environment,
                             deadline_in_ms(deadline_left_ms(deadline) + SLACK_MS), err);
    (*process)->was_begun = is_started;
    free(environment);
    return is_started;
}

/* Sets err to the child's last error line, or all lines of a usage error, without the command's prefix. */
static void last_words(const struct order_process *process, struct usher_error *err)
{
    const char *from = process->child.errors;
    char before[WORD_BYTES], text[CHILD_WORDS_BYTES];

    snprintf(before, sizeof before, "etcd-usher %s: ", process->name);
    for (const char *next = from; (next = strstr(next, before)) != NULL;)
        from = next += strlen(before);
    snprintf(text, sizeof text, "%s", from);
    for (size_t length = strlen(text); length > 0 && text[length - 1] == '\n'; length--)
        text[length - 1] = '\0';
    for (char *at = text; *at != '\0'; at++)
        *at = *at == '\n' ? ' ' : *at;
    usher_error_set(err, "%.3000s",
                    text[0] != '\0'           ? text
                    : process->child.was_told ? "the process timed out"
                                              : "the process exited without an error message");
}

enum tri order_process_ask(struct order_process *process, struct usher_error *err)
{
    if (process == NULL || !process->was_begun || !child_has_ended(&process->child))
        return TRI_UNKNOWN;
    process->was_begun = false;
    if (child_did_well(&process->child))
        return TRI_YES;
    last_words(process, err);
    return TRI_NO;
}

void order_process_end(struct order_process *process)
{
    if (process != NULL)
        child_tell_to_end(&process->child);
}

void order_process_free(struct order_process *process)
{
    if (process != NULL)
        child_done(&process->child);
    free(process);
}
