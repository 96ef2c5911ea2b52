/* `etcd-usher leave`: asks the sidecar, over the control socket, to remove its member. */
#include <stdlib.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"
#include "usher/serve/control.h"
#include "usher/util/text_parts.h"

enum { LEAVE_SLACK_MS = 5000 };

static void print_progress(void *self, const char *text)
{
    (void)self;
    text_parts_print(stderr, "", text, "");
}

static enum usher_exit ask(const struct settings *settings)
{
    struct deadline deadline = deadline_in_ms(settings->leave_timeout_ms + LEAVE_SLACK_MS);
    struct control_verdict verdict = {.exit = USHER_EXIT_FAILED};
    struct usher_error err = {0};
    struct bounded_text text;

    bounded_text_init(&text, CONTROL_ANSWER_BYTES);
    if (!control_ask(settings->plan_dir, CONTROL_LEAVE_ADMIN, deadline, print_progress, NULL, &verdict, &text, &err)) {
        bounded_text_done(&text);
        return command_end("leave", err.exit, &err);
    }
    text_parts_print(stdout, "", bounded_text_c(&text), "");
    bounded_text_done(&text);
    return verdict.exit;
}

enum usher_exit command_leave(int argc, char *argv[])
{
    struct settings *settings = calloc(1, sizeof *settings);
    enum usher_exit result = USHER_EXIT_FAILED;

    if (settings != NULL && command_settings(SETTINGS_FOR_LEAVE, "leave", argc, argv, settings, &result))
        result = ask(settings);
    free(settings);
    return result;
}
