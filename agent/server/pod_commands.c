/* The commands that address the agent in the same pod. */
#include <stdio.h>
#include <stdlib.h>

#include "usher/cli/command.h"
#include "usher/member/join/question.h"
#include "usher/server/control.h"
#include "usher/server/entry_points.h"

/* `etcd-usher leave`: asks the sidecar, over the control socket, to remove its member. */
enum { LEAVE_SLACK_MS = 5000 };

static void print_line(FILE *to, const char *line)
{
    struct message message;

    message_parse_line(&message, line);
    message_print(to, "", &message, "");
}

static void print_progress(void *self, const char *text)
{
    (void)self;
    print_line(stderr, text);
}

static enum usher_exit request_leave(const struct settings *settings, const char *name)
{
    struct deadline deadline = deadline_in_ms(settings->leave_timeout_ms + LEAVE_SLACK_MS);
    struct control_verdict verdict = {.exit = USHER_EXIT_FAILED};
    struct usher_error err = {0};
    struct bounded_text text = {.max_bytes = CONTROL_ANSWER_BYTES};

    if (!control_ask(settings->plan_dir, CONTROL_LEAVE_ADMIN, deadline, print_progress, NULL, &verdict, &text, &err)) {
        bounded_text_done(&text);
        return command_end(name, err.exit, &err);
    }
    print_line(stdout, bounded_text_c(&text));
    bounded_text_done(&text);
    return verdict.exit;
}

enum usher_exit command_leave(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, request_leave);
}

/* `etcd-usher question`: prints the permit that this pod waits for, as one JSON line (usher/member/join/question.h). */
static enum usher_exit print_question(const struct settings *settings, const char *name)
{
    struct usher_error err = {0};
    struct bounded_text text = {.max_bytes = QUESTION_FILE_BYTES};
    enum text_file_state state = question_read(settings, &text, &err);

    if (state == TEXT_FILE_READ || state == TEXT_FILE_ABSENT)
        puts(state == TEXT_FILE_READ ? bounded_text_c(&text) : "{\"permit\":null}");
    else
        fprintf(stderr, "etcd-usher %s: %s\n", name, err.text);
    bounded_text_done(&text);
    return state == TEXT_FILE_READ || state == TEXT_FILE_ABSENT ? USHER_EXIT_DONE : USHER_EXIT_FAILED;
}

enum usher_exit command_question(const struct command *command, int argc, char *argv[])
{
    return command_run(command, argc, argv, print_question);
}
