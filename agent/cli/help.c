/* The help and the usage of one command. */
#include <stdio.h>
#include <string.h>

#include "usher/cli/command.h"

static void print_lines(FILE *to, const char *lines, const char *first_prefix, const char *prefix)
{
    for (const char *line = lines; line != NULL; line = strchr(line, '\n') != NULL ? strchr(line, '\n') + 1 : NULL)
        fprintf(to, "%s%.*s\n", line == lines ? first_prefix : prefix, (int)strcspn(line, "\n"), line);
}

static void print_usage(FILE *to, const struct command *command)
{
    char first[64], further[64];
    const char *gap = command->usage[0] != '\0' ? " " : "";

    snprintf(first, sizeof first, "usage: etcd-usher %s%s", command->name, gap);
    snprintf(further, sizeof further, "       etcd-usher %s%s", command->name, gap);
    print_lines(to, command->usage, first, further);
}

enum usher_exit help_usage_error(const struct command *command)
{
    print_usage(stderr, command);
    fprintf(stderr, "See `etcd-usher %s -h`.\n", command->name);
    return USHER_EXIT_USAGE;
}

void help_print_command(FILE *to, const struct command *command, enum help_detail detail)
{
    help_print_wrapped(to, command->description, 0);
    fputc('\n', to);
    print_usage(to, command);
    if (command->alias != NULL && help_lists(detail, MARK_DEPRECATED))
        fprintf(to, "\nalias: etcd-usher %s\n", command->alias);
    print_lines(to, command->examples, "\nexamples:\n  ", "  ");
    if (command->settings == SETTINGS_FOR_UNKNOWN) {
        print_lines(to, command->flags, "\nflags:\n  ", "  ");
        return;
    }
    settings_print_flags(to, command->settings, command->flags, detail);
    if (detail == HELP_SHORT)
        fprintf(to, "\nRun `etcd-usher %s --help` for all flags and their environment variables.\n", command->name);
    else
        fputs("\nThe names in brackets are environment variables. A flag overrides them.\n", to);
}
