/* `etcd-usher question`: prints the permit that this pod waits for, as one JSON line (usher/join/question.h). */
#include "usher/join/question.h"

#include <stdio.h>
#include <stdlib.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"

static enum usher_exit print_question(const struct settings *settings, const char *name)
{
    struct usher_error err = {0};
    struct bounded_text text;
    enum text_file_state state;

    bounded_text_init(&text, QUESTION_FILE_BYTES);
    state = question_read(settings, &text, &err);
    if (state == TEXT_FILE_READ || state == TEXT_FILE_ABSENT)
        puts(state == TEXT_FILE_READ ? bounded_text_c(&text) : "{\"permit\":null}");
    else
        fprintf(stderr, "etcd-usher %s: %s\n", name, err.text);
    bounded_text_done(&text);
    return state == TEXT_FILE_READ || state == TEXT_FILE_ABSENT ? USHER_EXIT_DONE : USHER_EXIT_FAILED;
}

enum usher_exit command_question(int argc, char *argv[])
{
    return command_run(SETTINGS_FOR_LEAVE, "question", argc, argv, print_question);
}
