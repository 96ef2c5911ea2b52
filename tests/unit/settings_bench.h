/* Reads settings from strings of arguments and variables, for test_settings.c and test_settings_errors.c. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "usher/settings/settings.h"

enum { WORDS_MAX = 64 };

/* The struct is large, so the tests share one. */
static struct settings settings;

/* `arguments` and `variables` are separated by spaces. */
static inline bool read_arguments(enum settings_command command, const char *arguments, const char *variables,
                                  struct usher_error *err)
{
    char word_text[4096], variable_text[4096], *argv[WORDS_MAX] = {NULL}, *environment[WORDS_MAX] = {NULL};
    static char name[] = "command";
    int argc = 0, variable_count = 0;

    snprintf(word_text, sizeof word_text, "%s", arguments);
    snprintf(variable_text, sizeof variable_text, "%s", variables);
    argv[argc++] = name;
    for (char *word = strtok(word_text, " "); word != NULL && argc < WORDS_MAX - 1; word = strtok(NULL, " "))
        argv[argc++] = word;
    for (char *word = strtok(variable_text, " "); word != NULL && variable_count < WORDS_MAX - 1;
         word = strtok(NULL, " "))
        environment[variable_count++] = word;
    memset(&settings, 0, sizeof settings);
    *err = (struct usher_error){.text = ""};
    return settings_read(command, argc, argv, environment, &settings, err);
}

#define REQUIRED "--name=a --peer-url=http://a:2380 --endpoints=http://b:2379 "
